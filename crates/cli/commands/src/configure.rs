//! `ftq configure`: writes `cluster.toml` for nodes on several machines or in containers.

use std::path::{Path, PathBuf};

use server::config::{ClusterConfig, Member, StorageKind};

use crate::exit::Exit;
use crate::{cluster_file, out, servers};

const EXAMPLE: &str = "Example:
  ftq configure one two three

Then copy cluster.toml to each machine, and start node 1 on the machine `one`:
  ftq node --config cluster.toml --id 1 --listen 0.0.0.0";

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
        let existing = existing.nodes.into_iter().map(|node| (node.host, node.port));
        if !existing.eq(args.addresses.iter().cloned()) {
            return Err(format!(
                "{} lists other nodes. To change the members of its cluster, use `ftq node --join` and `ftq client members`. Use another file for a new cluster, and other folders for its nodes",
                file.display()
            ));
        }
        out::print(&format!("{} already lists these nodes\n", file.display()))?;
        return Ok(Exit::Clean);
    }
    if let Some(folder) = file.parent() {
        std::fs::create_dir_all(folder).map_err(|error| format!("{}: {error}", folder.display()))?;
    }
    servers::create_config(file, &args.addresses, args.storage.unwrap_or_default())?;
    // The new file can have an impossible value, such as a wrong host.
    let config = read().inspect_err(|_| drop(std::fs::remove_file(file)))?;
    out::print(&format!(
        "Created {} with the secret of a new cluster.\n{}",
        file.display(),
        how_to_start(file, &config)
    ))?;
    Ok(Exit::Clean)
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
