//! The commands that run servers: `ftq node`, `page`, `front` and `health`, and [`cluster`].

pub(crate) mod cluster;
mod ports;

use std::io::Write as _;
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use std::{env, fs, thread};

use raft_core::{MEMBERS_MAX, NodeId, PRIORITY_MAX, Standing};
use server::config::{self, ClusterConfig, Encryption, StorageKind};
use server::join::{Entrance, Join};
use server::output::{self, Log};
use server::page_server::{self, Nodes, RemoteStart};
use server::process::{self, PlannedStop, Supervised};
use server::shutdown::Shutdown;
use server::supervisor::Supervisor;
use server::{cluster_client, front, probe, system};

use crate::cluster_file::{self, ClusterFile, Contacts, DataFolder};
use crate::exit::Exit;
use crate::signals::{self, Signals};
use crate::{out, page_files};

/// The interval at which a command checks for signals and ended nodes.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The number of ports that are tried after the requested one.
const MORE_PORTS: usize = 100;

const NODE_EXAMPLES: &str = "Examples:
  ftq configure 127.0.0.1:7101 127.0.0.1:7102 127.0.0.1:7103
  ftq node --id 1             and 2 and 3, each in its own terminal

The elections of the Raft paper, in which a lone node raises its term:
  ftq configure --paper 127.0.0.1:7101 127.0.0.1:7102 127.0.0.1:7103
  ftq node --id 1

Other machines, and further nodes:
  ftq node --config cluster.toml --id 1 --listen 0.0.0.0
  ftq node --join 127.0.0.1   a further node for the cluster of this machine
  ftq node --join one --secret-file secret --listen 0.0.0.0
  ftq node --id 4 --join one --advertise new-host --listen 0.0.0.0
                              moves a member to another address

A node prints each change of its role, term or leader. It keeps its state in state/node-1.json and at /health/state, and its events in debug/node-1.log.

A join that was interrupted continues with the same command.
A node that has joined starts again with the same command, or without --join.
On Ctrl-C or SIGTERM, a node first answers the requests that it has accepted,
and a leader makes another node the leader.";

#[derive(Debug, clap::Args)]
#[command(after_help = NODE_EXAMPLES)]
pub(crate) struct Node {
    #[command(flatten)]
    config: ClusterFile,
    #[command(flatten)]
    data: DataFolder,
    #[command(flatten)]
    which: WhichNode,
    /// The address to listen on (default: this machine only)
    ///
    /// 0.0.0.0 is every address of this machine. Other machines can reach the node only if
    /// cluster.toml has a secret.
    #[arg(long, value_name = "ADDRESS")]
    listen: Option<IpAddr>,
    /// Joins the cluster of the node at this address (default port: 7101)
    ///
    /// The node gets a free number, catches up and becomes a voter. If cluster.toml is missing, the
    /// node fetches it.
    #[arg(long, value_name = "HOST[:PORT]", value_parser = cluster_file::address)]
    join: Option<(String, u16)>,
    /// Where the others reach the node that joins (default: its own address, and a free port)
    ///
    /// With --id, it moves this member to the address.
    #[arg(long, value_name = "HOST[:PORT]", value_parser = config::parse_address, requires = "join")]
    advertise: Option<(String, Option<u16>)>,
    /// A file with the secret, to join without cluster.toml (default: the variable FTQUEUE_SECRET)
    ///
    /// Copy the line `secret = "…"` from the cluster.toml of a member into it, or only its value.
    #[arg(long, value_name = "FILE", requires = "join")]
    secret_file: Option<PathBuf>,
    /// Joins without cluster.toml, although the cluster is not encrypted
    #[arg(long, requires = "join")]
    no_tls: bool,
    /// Joins as a learner, which receives the log and does not vote
    #[arg(long, requires = "join")]
    learner: bool,
    /// The priority in elections of the node that joins, 0 to 100 (default: 50)
    #[arg(long, value_name = "N", requires = "join", value_parser = clap::value_parser!(u8).range(0..=i64::from(PRIORITY_MAX)))]
    priority: Option<u8>,
    /// States that this founder has never run, so it may vote at once
    ///
    /// A new cluster waits until all its founders run. Pass this once to start it with a majority, or if
    /// a founder starts late and the others have no leader without it. Never pass it for a node that
    /// has lost its data, because acknowledged operations could be lost.
    #[arg(long, conflicts_with = "join")]
    new: bool,
    /// Without data, waits for the cluster instead of founding an empty one
    ///
    /// Set this once the cluster has run. Otherwise founders that have all lost their data start again with no queues.
    #[arg(long, env = "FTQUEUE_NEVER_FOUND", value_parser = clap::builder::BoolishValueParser::new())]
    never_found: bool,
    /// The format of the log on standard error
    #[arg(long, value_name = "text|json", default_value = "text", value_parser = ["text", "json"])]
    log_format: String,
    /// The number of the boot, if a supervisor starts the node. Standard input and output are then sockets to the supervisor
    #[arg(long, hide = true, value_name = "BOOT")]
    supervised: Option<u32>,
    /// Waits for a page that sends the settings for the boot
    #[arg(long, hide = true, requires = "supervised")]
    waits: bool,
    /// Sends all inputs of the node to the supervisor
    #[arg(long, hide = true, requires = "supervised")]
    taped: bool,
}

/// Runs one node until a signal ends the program.
///
/// # Errors
/// The node refuses to start, or its disk has failed.
pub(crate) fn node(args: &Node) -> Result<Exit, String> {
    let stop = PlannedStop::default();
    let planned = stop.clone();
    signals::prepare_and_exit_on_signal(move || planned.finish())?;
    output::start(if args.log_format == "json" { Log::Json } else { Log::Text })?;
    if args.join.is_none() {
        let exists = args.config.check_exists();
        exists.map_err(|why| format!("{why}. To start nodes one by one, begin with `ftq configure --help`"))?;
    }
    let id = args.which.id()?;
    let options = process::Options {
        config: args.config.file.clone(),
        data: args.data.folder.clone(),
        id,
        join: args.join.clone().map(|contact| Join {
            contact,
            advertise: args.advertise.clone(),
            entrance: Entrance { secret_file: args.secret_file.clone(), no_tls: args.no_tls },
            goal: if args.learner { Standing::Learner } else { Standing::Voter },
            priority: args.priority,
        }),
        is_new: args.new,
        never_founds: args.never_found,
        listen: args.listen,
        supervised: args.supervised.map(|boot| Supervised { boot, waits: args.waits, is_recorded: args.taped }),
    };
    process::run(&options, &stop).map(|()| Exit::Clean)
}

/// The flags that select one node.
#[derive(Debug, clap::Args)]
struct WhichNode {
    /// The number of the node (default: the node that has joined with this folder)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=MEMBERS_MAX as i64))]
    id: Option<u8>,
    /// Uses the number at the end of this machine's name: ftqueue-3 is node 3
    #[arg(long, conflicts_with = "id")]
    id_from_hostname: bool,
}

impl WhichNode {
    fn id(&self) -> Result<Option<NodeId>, String> {
        if !self.id_from_hostname {
            return Ok(self.id.map(NodeId));
        }
        let name = system::name()?;
        let digits = name.rfind(|letter: char| !letter.is_ascii_digit()).map_or(name.as_str(), |at| &name[at + 1..]);
        let id = digits.parse().map(|id| Some(NodeId(id)));
        id.map_err(|_| format!("the name of this machine, {name:?}, does not end in the number of a node: use --id N"))
    }
}

const HEALTH_EXAMPLES: &str = "Example:
  ftq health --id 1 --ready

It prints `ok`, or else the reason, with exit code 2. /health/state at the address of a node has its role and its term.";

#[derive(Debug, clap::Args)]
#[command(after_help = HEALTH_EXAMPLES)]
pub(crate) struct Health {
    #[command(flatten)]
    config: ClusterFile,
    #[command(flatten)]
    data: DataFolder,
    #[command(flatten)]
    which: WhichNode,
    /// Also checks that the node follows a leader or leads, and can write
    #[arg(long)]
    ready: bool,
}

/// Connects to a node of this machine as a client does, and prints `ok`.
///
/// # Errors
/// The node does not accept clients, or is not ready although `--ready` asks for it. The error has the reason.
pub(crate) fn health(args: &Health) -> Result<Exit, String> {
    let config = args.data.config(&args.config)?;
    let id = match (args.which.id()?, &config.joined()[..]) {
        (Some(id), _) | (None, &[id]) => id,
        _ => return Err("name the node with --id N".to_owned()),
    };
    cluster_client::check_node(&config, id).map_err(|why| {
        let data = args.data.folder.as_deref().map(|folder| format!(" --data {}", out::quoted(folder)));
        format!(
            "{id} does not accept clients: {why}. If it does not run, start it:  {}{}",
            start_command(&args.config.file, id),
            data.unwrap_or_default()
        )
    })?;
    if args.ready {
        probe::check_ready(&config, id).map_err(|why| format!("{id} is not ready: {why}"))?;
    }
    out::print("ok\n")?;
    Ok(Exit::Clean)
}

/// Returns the command that starts a node of the cluster with this file.
fn start_command(file: &Path, id: NodeId) -> String {
    format!("ftq node --config {} --id {}", out::quoted(file), id.0)
}

const FRONT_EXAMPLES: &str = "Example, while a cluster runs:
  ftq front

In another terminal, create a queue, which gets the id 1. Then push and pop:
  curl --json '{\"label\": 7}' 127.0.0.1:8200/v1/queues
  curl --json '{\"items\": [42]}' 127.0.0.1:8200/v1/queues/1/items
  curl -X POST -H 'Idempotency-Key: pop-1' 127.0.0.1:8200/v1/queues/1/pop

Each pop needs a new key. If its answer is lost, the same key gets it again.

Each node answers HTTP, too. /openapi.json describes all routes. For a cluster with TLS and a token, see `ftq \
credentials --help`.";

#[derive(Debug, clap::Args)]
#[command(after_help = FRONT_EXAMPLES)]
pub(crate) struct Front {
    #[command(flatten)]
    config: ClusterFile,
    #[command(flatten)]
    contacts: Contacts,
    /// The address to listen on; other machines need the http_token of cluster.toml
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:8200")]
    listen: SocketAddr,
    /// Accepts requests to localhost without a token
    ///
    /// Any program that reaches the port can claim that name. So use this only behind a proxy or
    /// a firewall that decides who gets in.
    #[arg(long)]
    no_token: bool,
}

/// Answers HTTP until a signal ends the program.
///
/// # Errors
/// The configuration cannot be read, or the address cannot be used.
pub(crate) fn front(args: &Front) -> Result<Exit, String> {
    let shutdown = Shutdown::default();
    let planned = shutdown.clone();
    signals::prepare_and_exit_on_signal(move || planned.finish())?;
    output::start(Log::Text)?;
    let config = args.contacts.config(&args.config)?;
    let scheme = if config.tls.is_some() { "https" } else { "http" };
    let ready = |mut address: SocketAddr| {
        if address.ip().is_unspecified() {
            // Clients cannot connect to 0.0.0.0, which stands for every address of this machine.
            address.set_ip(Ipv4Addr::LOCALHOST.into());
        }
        let text =
            format!("Queues over HTTP:  {scheme}://{address}\nAll routes:        {scheme}://{address}/openapi.json\n");
        out::announce(&text);
        if config.tls.is_some() || (config.http_token.is_some() && !args.no_token) {
            out::announce("An example:        ftq credentials --help\n");
        }
    };
    front::serve(&config, args.listen, !args.no_token, shutdown, ready).map(|()| Exit::Clean)
}

const PAGE_EXAMPLES: &str = "Example, for nodes that `ftq node` has started:
  ftq page --open

One page at a time can show a cluster. A click on a node ends its process.";

#[derive(Debug, clap::Args)]
#[command(after_help = PAGE_EXAMPLES)]
pub(crate) struct Page {
    #[command(flatten)]
    config: ClusterFile,
    /// The folder of a page that `cargo xtask dist` built, instead of the program's own
    #[arg(long, value_name = "DIR")]
    site: Option<PathBuf>,
    /// The address of the page; browsers reach it only as 127.0.0.1 or localhost
    #[arg(long, value_name = "ADDRESS:PORT", default_value = "127.0.0.1:8100")]
    listen: SocketAddr,
    /// The command that starts a stopped node, with {} for its number; the page shows it
    #[arg(long, value_name = "COMMAND")]
    start_with: Option<String>,
    /// Demands a token, which the printed address has; it is new at each start
    ///
    /// The page always demands a token if cluster.toml has an http_token, or if other machines
    /// can reach the page or the nodes. Otherwise any program of this machine can control them.
    #[arg(long)]
    token: bool,
    /// Opens the page in the browser
    #[arg(long)]
    open: bool,
}

/// Serves the page until a signal ends the program.
///
/// # Errors
/// The configuration or the page cannot be read, or the address cannot be used.
pub(crate) fn page(args: &Page, packed: &[u8]) -> Result<Exit, String> {
    let signals = Signals::listen_as_server()?;
    output::start(Log::Off)?;
    let config = args.config.read()?;
    let start = RemoteStart { config: args.config.file.clone(), command: args.start_with.clone() };
    let address = page_server::serve(
        &page_files::find(args.site.as_deref(), packed)?,
        args.listen,
        &config,
        Nodes::Remote(start),
        args.token,
    )?;
    if args.open {
        open_browser(&address);
    }
    out::announce(&format!("The page:  {address}\n"));
    while !signals.received() {
        thread::sleep(POLL_INTERVAL);
    }
    Ok(Exit::Clean)
}

/// Listens for browsers of this machine, on `port` or the next free port. Calls `listen` with one address after the other until it succeeds. Prints a warning
/// if the page gets another port.
///
/// # Errors
/// The error of the first call, if all fail.
pub(crate) fn listen_from<T>(port: u16, listen: impl Fn(SocketAddr) -> Result<T, String>) -> Result<T, String> {
    let listen = |port| listen(SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
    listen(port).or_else(|why| {
        let mut next = (port..=u16::MAX).skip(1).take(MORE_PORTS);
        let found = next.find_map(|next| Some((listen(next).ok()?, next)));
        let (listening, next) = found.ok_or(why)?;
        out::warn(&format!("port {port} is not free, so the page has port {next}"));
        Ok(listening)
    })
}

/// Opens a page in the browser. If that fails, prints a warning, because the person can open the address.
pub(crate) fn open_browser(address: &str) {
    if let Err(error) = open::that_detached(address) {
        out::warn(&format!("the browser could not be opened: {error}"));
    }
}

/// Writes `cluster.toml` for a new cluster on this machine, with nodes at these hosts and ports.
///
/// # Errors
/// The file exists, or the system refuses.
pub(crate) fn create_config(file: &Path, addresses: &[(String, u16)], storage: StorageKind) -> Result<(), String> {
    write_config(file, &new_config_text(addresses, storage, Encryption::Off)?)
}

/// Returns the text of `cluster.toml` for a cluster that is created now.
///
/// # Errors
/// The system provides no random numbers.
pub(crate) fn new_config_text(
    addresses: &[(String, u16)],
    storage: StorageKind,
    encryption: Encryption,
) -> Result<String, String> {
    let since_1970 = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    config::new_cluster_toml(addresses, since_1970.as_millis() as u64, storage, encryption)
        .map_err(|error| error.to_string())
}

/// Writes a new `cluster.toml` with this text.
///
/// # Errors
/// The file exists, or the system refuses.
pub(crate) fn write_config(file: &Path, text: &str) -> Result<(), String> {
    // The file has the secret of the cluster, so only its owner may read it.
    let created = os::private_file().write(true).create_new(true).open(file);
    let written = created.and_then(|mut created| {
        let written = created.write_all(text.as_bytes()).and_then(|()| created.sync_all());
        // The next start would refuse a part of the file.
        written.inspect_err(|_| drop(fs::remove_file(file)))
    });
    written.map_err(|error| format!("{}: {error}", file.display()))
}

/// Writes `cluster.toml` for a new cluster on this machine.
///
/// # Errors
/// As [`create_config`], or too few ports are free.
fn create_local_config(file: &Path, nodes: usize, storage: StorageKind) -> Result<(), String> {
    let addresses = config::free_addresses(nodes).map_err(|error| error.to_string())?;
    create_config(file, &addresses, storage)
}

/// Creates a cluster for a measurement, in a folder without one. Returns it with a supervisor that has started no node yet.
///
/// # Errors
/// As [`create_local_config`].
pub(crate) fn new_cluster(
    folder: &Path,
    nodes: usize,
    storage: StorageKind,
) -> Result<(Arc<ClusterConfig>, Supervisor), String> {
    let file = folder.join(cluster_file::FILE);
    let addresses = config::spare_addresses(nodes).map_err(|error| error.to_string())?;
    create_config(&file, &addresses, storage)?;
    let config = ClusterConfig::read(&file).map_err(|error| error.to_string())?;
    let program = env::current_exe().map_err(|error| format!("the path of this program is unknown: {error}"))?;
    Ok((Arc::new(config), Supervisor::new(&program, &file)))
}

/// Checks that `--storage` fits an existing cluster. `flag` is the flag with which the command creates another cluster.
///
/// # Errors
/// The cluster has another kind of storage.
pub(crate) fn check_storage(
    file: &Path,
    config: &ClusterConfig,
    requested: Option<StorageKind>,
    flag: &str,
) -> Result<(), String> {
    match requested {
        Some(storage) if storage != config.storage => Err(format!(
            "{} has storage = \"{}\", not {storage}. Convert the data with `ftq store convert --config {} --to {storage}`, or create another cluster with {flag}",
            file.display(),
            config.storage,
            out::quoted(file)
        )),
        _ => Ok(()),
    }
}
