//! `ftq cluster`: runs the founders of a cluster as processes of this machine, and says what happens to them.

use std::path::{Path, PathBuf};
use std::process::ExitStatus;
use std::sync::{Arc, Mutex, PoisonError};
use std::{env, thread};

use node::node_names;
use raft_core::{MEMBERS_MAX, NodeId};
use server::address_book::AddressBook;
use server::cluster_client::{ClusterClient, ClusterEvent};
use server::config::{ClusterConfig, StorageKind};
use server::output::{self, Log};
use server::page_server::{self, Nodes};
use server::supervisor::Supervisor;
use server::{join, term_name};

use super::{POLL_INTERVAL, check_storage, create_local_config, listen_from, open_browser, ports, start_command};
use crate::cluster_run::ClusterRun;
use crate::exit::Exit;
use crate::signals::Signals;
use crate::{cluster_file, folder_lock, out, page_files};

const CLUSTER_EXAMPLES: &str = "Examples:
  ftq cluster --open                   five nodes, and the page that shows them
  ftq cluster --nodes 3 --dir test     a second cluster in the folder `test`

In another terminal:
  ftq client create_queue 7            prints the id of the queue: 1
  ftq client push 1 42
  ftq client pop 1

Ctrl-C stops all nodes. Their data remains, and the next `ftq cluster` starts them again. The folder also has the recorded run, run.ftq, which `ftq open` \
shows.";

#[derive(Debug, clap::Args)]
#[command(after_help = CLUSTER_EXAMPLES)]
pub(crate) struct ClusterArgs {
    /// The number of nodes of a new cluster, 1 to 99 (default: 5)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=MEMBERS_MAX as i64))]
    nodes: Option<u8>,
    /// The storage of a new cluster (default: sqlite)
    ///
    /// sqlite  a database for each node, which any SQLite tool reads
    /// log     log files, as in the browser
    /// memory  no files: a node that restarts has forgotten everything
    #[arg(long, value_name = "sqlite|log|memory", verbatim_doc_comment)]
    storage: Option<StorageKind>,
    /// The folder of the cluster; it is created if it is missing
    #[arg(long, value_name = "DIR", default_value = cluster_file::DIR)]
    dir: PathBuf,
    /// The folder of a page that `cargo xtask dist` built, instead of the program's own
    #[arg(long, value_name = "DIR")]
    site: Option<PathBuf>,
    /// The port of the page; if it is in use, the next free one
    ///
    /// 0 takes any free port.
    #[arg(long, value_name = "PORT", default_value_t = 8100)]
    port: u16,
    /// Demands a token, which the printed address has; it is new at each start
    ///
    /// The page always demands a token if cluster.toml has an http_token. Otherwise any program
    /// of this machine can control the nodes.
    #[arg(long)]
    token: bool,
    /// Opens the page in the browser
    #[arg(long)]
    open: bool,
}

/// Runs all nodes of a cluster until a signal ends the program.
///
/// # Errors
/// Another `ftq cluster` uses the folder, the ports are taken, the configuration cannot be read or created, a process cannot be started, or the run cannot be written.
pub(crate) fn cluster(args: &ClusterArgs, packed: &[u8]) -> Result<Exit, String> {
    let signals = Signals::listen_as_server()?;
    output::start(Log::Off)?;
    let _lock = folder_lock::lock(&args.dir, "a cluster", "--dir")?;
    let file = args.dir.join(cluster_file::FILE);
    let config = Arc::new(read_or_create(&file, args.nodes, args.storage)?);
    ports::check(&file, &config)?;
    server::store::Store::of(&config).check_members()?;
    let program = env::current_exe().map_err(|error| format!("the path of this program is unknown: {error}"))?;
    let mut supervisor = Supervisor::new(&program, &file);
    let run = match ClusterRun::start(&config) {
        Ok((recorder, run)) => {
            supervisor = supervisor.with_recorder(recorder);
            Some(run)
        }
        Err(why) => {
            out::warn(&why);
            None
        }
    };
    let mut removed = removed_founders(&config);
    let mut members = config.members();
    members.retain(|id| !removed.contains(id));
    for id in &members {
        supervisor.start(*id)?;
    }
    let supervisor = Arc::new(Mutex::new(supervisor));
    let nodes = Nodes::Local(Arc::clone(&supervisor));
    let page = page_files::find(args.site.as_deref(), packed).and_then(|site| {
        listen_from(args.port, |address| page_server::serve(&site, address, &config, nodes.clone(), args.token))
    });
    if let (Ok(address), true) = (&page, args.open) {
        open_browser(address);
    }
    let page = page.map_or_else(|why| format!("There is no page: {why}"), |address| format!("The page:    {address}"));
    out::announce(&format!(
        "Started {} of {}.\n{page}\nA client:    ftq client --config {}\nCtrl-C stops these nodes. Their data remains in {}\n",
        out::counted(members.len() as u64, "node"),
        file.display(),
        out::quoted(&file),
        args.dir.display()
    ));
    if !removed.is_empty() {
        out::announce(&format!("Not started, because no longer a member: {}\n", node_names(&removed)));
    }
    let print_event = |event: &ClusterEvent| match event {
        ClusterEvent::NewLeader(node, term) => {
            out::announce(&format!("{node} is the leader of {}\n", term_name(*term)))
        }
        ClusterEvent::Disconnected(..) => {}
    };
    let client = ClusterClient::open(&config, Box::new(print_event))?;
    let mut waiting = Vec::new();
    while !signals.received() {
        for (id, why) in client.waiting() {
            if !waiting.contains(&id) {
                waiting.push(id);
                out::announce(&format!("{id}: {why}\n"));
            }
        }
        announce_members(&file, &config, client.book(), &mut members);
        let mut running = supervisor.lock().unwrap_or_else(PoisonError::into_inner);
        // The founder was added again, or the file with the members was outdated.
        for id in removed.extract_if(.., |id| members.contains(id)) {
            if !running.runs(id) && !join::runs(&config, id) {
                running.start(id)?;
                out::announce(&format!("Started {id}\n"));
            }
        }
        let ended = running.take_ended().into_iter();
        let ended: Vec<_> = ended.map(|(id, status)| (id, status, running.last_error_line(id))).collect();
        drop(running);
        for (id, status, why) in ended {
            if !members.contains(&id) {
                out::announce(&format!("{id}, which is no longer a member, has ended\n"));
                continue;
            }
            out::announce(&format!("{id} has ended {}. {why}\n", how_ended(status)));
            if !join::runs(&config, id) {
                out::announce(&format!("Start it again:  {}\n", start_command(&file, id)));
            }
        }
        thread::sleep(POLL_INTERVAL);
    }
    supervisor.lock().unwrap_or_else(PoisonError::into_inner).stop();
    out::announce(&what_has_stopped(&config, &members));
    if let Some(file) = run.map_or(Ok(None), ClusterRun::finish)? {
        out::announce(&format!("The recorded run:  ftq open {}\n", out::quoted(&file)));
    }
    Ok(Exit::Clean)
}

/// Returns the founders that are not among the last known members. A cluster in memory starts again with all its founders.
fn removed_founders(config: &Arc<ClusterConfig>) -> Vec<NodeId> {
    let members = AddressBook::open(config).members();
    let mut founders = config.members();
    founders.retain(|id| config.storage != StorageKind::Memory && members.iter().all(|member| member.id != *id));
    founders
}

/// Returns `with exit code 2`, or `by signal 9 (SIGKILL)`.
fn how_ended(status: ExitStatus) -> String {
    match status.code() {
        Some(code) => format!("with exit code {code}"),
        None => format!("by {}", status.to_string().replace(": ", " ")),
    }
}

/// Returns the lines for the end of the command. Nodes that were started in another way keep running.
fn what_has_stopped(config: &ClusterConfig, members: &[NodeId]) -> String {
    let mut others = String::new();
    for id in (1..=MEMBERS_MAX as u8).map(NodeId) {
        let has_joined_elsewhere = config.member(id).is_err() && !config.folder_of(id).exists();
        if join::runs(config, id) {
            others +=
                &format!("{id} still runs, because it was started separately. Stop it with Ctrl-C in its terminal\n");
        } else if has_joined_elsewhere && members.contains(&id) {
            others += &format!("{id} has joined from another folder, and may still run\n");
        }
    }
    if others.is_empty() {
        "All nodes have stopped\n".to_owned()
    } else {
        format!("The nodes of this command have stopped\n{others}")
    }
}

/// Prints how the members differ from those that were `known`. The command supervises only the founders.
fn announce_members(file: &Path, config: &ClusterConfig, book: &AddressBook, known: &mut Vec<NodeId>) {
    let members = book.members();
    for node in members.iter().filter(|node| !known.contains(&node.id)) {
        out::announce(&format!("{} at {} is a member\n", node.id, node.address()));
        if config.member(node.id).is_err() && config.folder_of(node.id).exists() && !join::runs(config, node.id) {
            out::announce(&format!("Start it:  {}\n", start_command(file, node.id)));
        }
    }
    let members: Vec<NodeId> = members.iter().map(|node| node.id).collect();
    for id in known.iter().filter(|id| !members.contains(id)) {
        out::announce(&format!("{id} was removed from the cluster\n"));
    }
    *known = members;
}

/// Reads `cluster.toml`, or creates it for a new cluster.
///
/// # Errors
/// The file cannot be read or created, or `--nodes` or `--storage` do not fit the existing cluster.
fn read_or_create(file: &Path, nodes: Option<u8>, storage: Option<StorageKind>) -> Result<ClusterConfig, String> {
    if !file.exists() {
        create_local_config(file, nodes.unwrap_or(5).into(), storage.unwrap_or_default())?;
        out::announce(&format!("Created a new cluster: {}\n", file.display()));
    }
    let config = ClusterConfig::read(file).map_err(|error| error.to_string())?;
    check_storage(file, &config, storage, "--dir")?;
    match nodes {
        Some(nodes) if usize::from(nodes) != config.nodes.len() => Err(format!(
            "{} has {}, not {nodes}. Leave --nodes out, or create another cluster with --dir",
            file.display(),
            out::counted(config.nodes.len() as u64, "node")
        )),
        _ => Ok(config),
    }
}
