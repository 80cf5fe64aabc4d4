//! `ftq configure`: writes `cluster.toml` for nodes that a person starts one by one.

use std::path::{Path, PathBuf};

use server::config::{ClusterConfig, Encryption, Member, StorageKind};
use server::permission::Permission;

use crate::exit::Exit;
use crate::{cluster_file, out, servers};

const EXAMPLE: &str = "Examples:
  ftq configure 127.0.0.1:7101 127.0.0.1:7102 127.0.0.1:7103
  ftq node --id 1     and likewise 2 and 3, each in its own terminal

The elections of the Raft paper, in which a lone node raises its term:
  ftq configure --paper 127.0.0.1:7101 127.0.0.1:7102 127.0.0.1:7103
  ftq node --id 1

For three machines, copy cluster.toml to each, and start its node there:
  ftq configure one two three
  ftq node --id 1 --listen 0.0.0.0

A cluster across machines uses TLS. Its certificates are derived from its secret, so nodes and `ftq client` need no \
further file. The command also writes cluster-ca.pem for HTTP clients, and prints a curl command that uses it.";

/// The section of `cluster.toml` that `--paper` adds.
const PAPER: &str = "
# Elections as in the Raft paper. A node whose disk was wiped votes at once, which can lose acknowledged items.
[extensions]
pre_vote = false
check_quorum = false
rejoin_as_learner = false
";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLE)]
pub(crate) struct Configure {
    /// The host of each node, numbered from 1: a name or an address (default port: 7101)
    #[arg(required = true, value_name = "HOST[:PORT]", value_parser = cluster_file::address)]
    addresses: Vec<(String, u16)>,
    /// The storage of the nodes (default: sqlite)
    ///
    /// sqlite  a database for each node, which any SQLite tool reads
    /// log     log files, as in the browser
    /// memory  no files: a node that restarts has forgotten everything
    #[arg(long, value_name = "sqlite|log|memory", verbatim_doc_comment)]
    storage: Option<StorageKind>,
    /// Elects as the Raft paper does, which is unsafe if a disk is wiped
    ///
    /// It switches pre_vote, check_quorum and rejoin_as_learner off, in the section `[extensions]`.
    #[arg(long)]
    paper: bool,
    /// Does not encrypt, so others on the network can read the token and all items
    #[arg(long)]
    no_tls: bool,
    /// The file to write
    ///
    /// A file that already lists the same nodes stays as it is. Other files are refused.
    #[arg(long, value_name = "FILE", env = "FTQUEUE_CONFIG", default_value = "cluster.toml")]
    config: PathBuf,
}

/// Runs the command.
///
/// # Errors
/// The file exists and lists other nodes, an address is not possible, or the system refuses.
pub(crate) fn configure(args: &Configure) -> Result<Exit, String> {
    let file = &args.config;
    let read = || ClusterConfig::read(file).map_err(|error| error.to_string());
    if file.exists() {
        let existing = read()?;
        servers::check_storage(file, &existing, args.storage, "--config")?;
        let features = existing.features;
        if args.paper && (features.pre_vote || features.check_quorum || features.rejoin_as_learner) {
            return Err(format!(
                "{} exists, and does not elect as the paper does. Run this command in an empty folder, or stop all nodes and put this into the file:\n{}",
                file.display(),
                PAPER.trim()
            ));
        }
        if args.no_tls && existing.tls.is_some() {
            return Err(format!(
                "{} exists, and uses TLS. To turn TLS off, stop all nodes and remove the section [tls] on every \
                 machine",
                file.display()
            ));
        }
        let addresses = existing.nodes.iter().map(|node| (node.host.clone(), node.port));
        if !addresses.eq(args.addresses.iter().cloned()) {
            return Err(format!(
                "{} lists other nodes. To change the members of its cluster, use `ftq node --join` and `ftq client members`. Use another file for a new cluster, and other folders for its nodes",
                file.display()
            ));
        }
        out::print(&format!("{} already lists these nodes\n{}", file.display(), plaintext_notice(&existing)))?;
        return Ok(Exit::Clean);
    }
    if let Some(folder) = file.parent() {
        std::fs::create_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    }
    let encryption = if args.no_tls { Encryption::Off } else { Encryption::AcrossMachines };
    let text = servers::new_config_text(&args.addresses, args.storage.unwrap_or_default(), encryption)?;
    servers::write_config(file, &(text + if args.paper { PAPER } else { "" }))?;
    // The new file can have an impossible value, such as a wrong host.
    let config = read().inspect_err(|_| drop(std::fs::remove_file(file)))?;
    permit_staged_start(file, &config).inspect_err(|_| drop(std::fs::remove_file(file)))?;
    if let Some(tls) = &config.tls {
        let authority = authority_file(file);
        let written = std::fs::write(&authority, tls.authority_pem()?);
        written
            .inspect_err(|_| drop(std::fs::remove_file(file)))
            .map_err(|error| format!("{}: {error}", authority.display()))?;
    }
    out::print(&format!(
        "Created {} with the secret of a new cluster.\n{}{}{}",
        file.display(),
        how_to_start(file, &config),
        how_to_use_http(file, &config),
        plaintext_notice(&config)
    ))?;
    Ok(Exit::Clean)
}

/// Lets the nodes of one machine elect a leader as soon as a majority of them runs.
fn permit_staged_start(file: &Path, config: &ClusterConfig) -> Result<(), String> {
    if config.storage == StorageKind::Memory || !config.nodes.iter().all(Member::is_local) {
        return Ok(());
    }
    let granted = config.nodes.iter().try_for_each(|node| Permission::of(file, node.id).grant());
    granted.map_err(|error| format!("the folder of {}: {error}", file.display()))
}

/// Returns the next step, with commands to paste.
fn how_to_start(file: &Path, config: &ClusterConfig) -> String {
    let command = |node: &Member| format!("  ftq node --config {} --id {}", out::quoted(file), node.id.0);
    if config.nodes.iter().all(Member::is_local) {
        let commands: String = config.nodes.iter().map(|node| command(node) + "\n").collect();
        return format!("All nodes are on this machine. Start each in a terminal of its own:\n{commands}");
    }
    let first = &config.nodes[0];
    let everywhere = if first.name().contains(':') { "::" } else { "0.0.0.0" };
    format!(
        "Copy it to each machine over an encrypted connection, and start the node there:\n{} --listen {everywhere}\n",
        command(first)
    )
}

/// Returns the path of the authority's certificate, such as `cluster-ca.pem` beside `cluster.toml`.
fn authority_file(file: &Path) -> PathBuf {
    let mut name = file.file_stem().unwrap_or_default().to_owned();
    name.push("-ca.pem");
    file.with_file_name(name)
}

/// Returns a curl command for a cluster that needs a token. The command reads the token, so that no log of this output
/// has it.
fn how_to_use_http(file: &Path, config: &ClusterConfig) -> String {
    if config.http_token.is_none() {
        return String::new();
    }
    let (how, curl, scheme) = match config.tls {
        Some(_) => (
            "All connections are encrypted with TLS. ",
            format!("curl --cacert {}", out::quoted(&authority_file(file))),
            "https",
        ),
        None => ("", "curl".to_owned(), "http"),
    };
    format!(
        "{how}When the nodes run, this creates a queue:\n  \
         {curl} --oauth2-bearer $(ftq credentials token --config {}) --json '{{\"label\": 7}}' \
         '{scheme}://{}/v1/queues'\n",
        out::quoted(file),
        config.nodes[0].address()
    )
}

/// Returns a notice if the cluster sends its data between machines without encryption.
fn plaintext_notice(config: &ClusterConfig) -> &'static str {
    if config.tls.is_some() || config.nodes.iter().all(Member::is_local) {
        return "";
    }
    "Connections are not encrypted, so others on the network can read the token and all items. To encrypt them, stop \
     all nodes, and add a section [tls] with `from_secret = true` to the file on every machine.\n"
}
