//! `ftq store`: inspects, checks, copies, recovers and converts the data of nodes.

mod archive;
mod backup;
mod recover;
mod restore;
mod show;

use std::path::PathBuf;

use clap::Subcommand;
use raft_core::{MEMBERS_MAX, NodeId};
use server::config::{ClusterConfig, StorageKind};
use server::store::{self, ReadError};

use crate::cluster_file::{ClusterFile, DataFolder};
use crate::exit::Exit;
use crate::out;

const EXAMPLES: &str = "Examples:
  ftq store show --id 1 --entries 5
  ftq store show --id 1 --committed --json
                                       the committed entries that no snapshot
                                       has replaced, with outcomes
  ftq store backup --to monday
  ftq store restore --from monday
  ftq store recover --dry-run          if no leader can be elected any more
  ftq store convert --to log           then set storage = \"log\" in cluster.toml

Stop the nodes first. Only `show` and `backup` also work with running nodes.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Store {
    #[command(subcommand)]
    what: StoreCommand,
}

#[derive(Debug, Subcommand)]
enum StoreCommand {
    /// Prints the term, the vote, the snapshot and the entries of the log
    ///
    /// Entries that a snapshot has replaced are not listed.
    ///
    /// The nodes can run meanwhile. A committed entry has an outcome: `applied`, `refused`, or `duplicate` for a
    /// write that a client has sent again. Only an applied one has changed the queues. A node stores how far its log
    /// is committed up to a second late, and a node that was killed or cut off can know less than the others.
    #[command(after_help = show::EXAMPLES)]
    Show {
        #[command(flatten)]
        selection: NodeSelection,
        #[command(flatten)]
        flags: show::Flags,
    },
    /// Reads everything and verifies every checksum. Exit code 1: something is damaged
    #[command(after_help = "Example, when the nodes are stopped:\n  ftq store check")]
    Check {
        #[command(flatten)]
        selection: NodeSelection,
    },
    /// Moves the data to another kind of storage; then set `storage` in cluster.toml to match
    #[command(after_help = "Example, when the nodes are stopped:\n  ftq store convert --to log")]
    Convert {
        #[command(flatten)]
        selection: NodeSelection,
        /// The new kind of storage
        #[arg(long, value_name = "KIND", value_parser = ["sqlite", "log"])]
        to: String,
    },
    /// Copies the data of each node into a new folder
    ///
    /// The nodes can run meanwhile. `ftq store show --data DIR` reads the copy. To go back to the copy,
    /// use `ftq store restore`. The command fails if it finds only nodes that were removed or still catch up.
    #[command(after_help = "Example:\n  ftq store backup --to monday")]
    Backup {
        #[command(flatten)]
        selection: NodeSelection,
        /// The folder for the copies; each node gets a new folder in it. With `-`, a tar archive goes to standard output
        #[arg(long, value_name = "DIR")]
        to: PathBuf,
    },
    /// Replaces the data of all nodes by what `ftq store backup` copied
    ///
    /// Stop all nodes first. Operations that were acknowledged after the backup are lost. The replaced data is
    /// moved to a folder `replaced-1` in the folder of each node. If the nodes run on several machines, put
    /// the copies of all nodes into one folder, and restore from it on every machine before you start any node.
    /// The restored cluster has the nodes of cluster.toml as its members.
    #[command(after_help = restore::EXAMPLES)]
    Restore {
        #[command(flatten)]
        config: ClusterFile,
        #[command(flatten)]
        data: DataFolder,
        /// The node, if each node runs on its own machine (default: all nodes)
        #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=MEMBERS_MAX as i64))]
        id: Option<u8>,
        /// The folder with the copies. With `-`, the archives of `backup --to -` come from standard input
        #[arg(long, value_name = "DIR")]
        from: PathBuf,
        /// The epoch that the restore on the first machine has printed (default: a new one)
        #[arg(long, value_name = "N")]
        epoch: Option<u64>,
    },
    /// Founds a new history from the best data that is left, if no leader can be elected any more
    ///
    /// Use it when a majority of the nodes has lost or damaged data. It shows what each copy has and what may
    /// be lost, and asks before it changes anything. It takes the latest log, and merges the intact records of
    /// damaged log files. All nodes of cluster.toml get this log in a new epoch, and are the only members
    /// afterwards. The replaced data is kept. If the command is interrupted, run it again.
    ///
    /// As long as a majority has its data, you do not need this command: the other nodes rejoin by themselves.
    #[command(after_help = recover::EXAMPLES)]
    Recover(recover::Recover),
}

#[derive(Debug, clap::Args)]
struct NodeSelection {
    #[command(flatten)]
    config: ClusterFile,
    #[command(flatten)]
    data: DataFolder,
    /// The node (default: all nodes that have data on this machine)
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u8).range(1..=MEMBERS_MAX as i64))]
    id: Option<u8>,
}

impl NodeSelection {
    /// Returns the configuration, with the folder of `--data`, and the selected nodes.
    fn nodes(&self) -> Result<(ClusterConfig, Vec<NodeId>), String> {
        let config = self.data.config(&self.config)?;
        let here = store::Store::of(&config).nodes();
        let nodes = match self.id.map(NodeId) {
            Some(id) if here.contains(&id) => vec![id],
            Some(id) => vec![config.node(id).map_err(|error| error.to_string())?.id],
            None => here,
        };
        if config.storage == StorageKind::Memory && !store::Store::of(&config).has_any_data() {
            return Err(format!(
                "nodes with storage = \"memory\" have no files. Set storage = \"sqlite\" in {}, and start the nodes again: they start \
                 empty. Until then, debug/node-N.log has the events of each node",
                self.config.file.display()
            ));
        }
        if nodes.is_empty() {
            return Err(format!(
                "no node of {} has data on this machine. Start one with `ftq cluster` or `ftq node`, or name its folder with --data",
                self.config.file.display()
            ));
        }
        Ok((config, nodes))
    }
}

/// Runs the command.
///
/// # Errors
/// A node runs or has no data, or the system refuses.
pub(crate) fn store(args: &Store) -> Result<Exit, String> {
    match &args.what {
        StoreCommand::Show { selection, flags } => {
            let (config, nodes) = selection.nodes()?;
            show::show(&config, &nodes, flags)?;
        }
        StoreCommand::Check { selection } => {
            let (config, nodes) = selection.nodes()?;
            let mut exit = Exit::Clean;
            for node in nodes {
                let result = match store::Store::of(&config).read(node) {
                    Ok(state) => format!("{node}: no damage, {}\n", out::counted(state.log.len() as u64, "entry")),
                    Err(ReadError::Damaged(why)) => {
                        exit = Exit::Violation;
                        format!("{node}: {why}\n")
                    }
                    Err(ReadError::Unavailable(why)) => return Err(why),
                };
                out::print(&result)?;
            }
            return Ok(exit);
        }
        StoreCommand::Convert { selection, to } => {
            let (config, nodes) = selection.nodes()?;
            let kind: StorageKind = to.parse()?;
            for node in nodes {
                let result = match store::Store::of(&config).convert(node, kind)? {
                    true => "converted",
                    false => "nothing to convert",
                };
                out::print(&format!("{node}: {result}\n"))?;
            }
            if config.storage != kind {
                let file = selection.config.file.display();
                out::print(&format!(
                    "Now change this line of {file}, or the nodes refuse to start:  storage = \"{kind}\"\n"
                ))?;
            }
        }
        StoreCommand::Backup { selection, to } => {
            let (config, nodes) = selection.nodes()?;
            backup::backup(&config, &nodes, to)?;
        }
        StoreCommand::Restore { config, data, id, from, epoch } => {
            out::print(&restore::restore(&data.config(config)?, *id, from, *epoch)?)?;
        }
        StoreCommand::Recover(args) => return recover::recover(args),
    }
    Ok(Exit::Clean)
}
