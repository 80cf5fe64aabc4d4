//! `ftq store restore`, and the steps that `ftq store recover` shares with it.

use std::path::Path;

use raft_core::NodeId;
use server::config::ClusterConfig;
use server::store::{Restored, Store};

use super::archive;
use crate::out;

pub(super) const EXAMPLES: &str = "Examples:
  ftq store restore --from monday                when all nodes are stopped
  ftq store restore --from monday --data drill   tries the backup in a spare
                                                 folder, while the nodes run";

/// Returns the nodes whose data is replaced: all, or one if no other has data on this machine, it joins a named epoch, or a drill is repeated.
pub(super) fn targets(config: &ClusterConfig, id: Option<u8>, epoch: Option<u64>) -> Result<Vec<NodeId>, String> {
    let nodes = config.members();
    let Some(id) = id else { return Ok(nodes) };
    let id = config.member(NodeId(id)).map_err(|error| error.to_string())?.id;
    if epoch.is_some() || Store::of(config).began_with(id) {
        return Ok(vec![id]);
    }
    let is_here = |node: &&NodeId| **node != id && config.folder_of(**node).exists();
    match nodes.iter().find(is_here) {
        Some(other) => Err(format!(
            "{other} has data on this machine, too. A single node must not go back in time: omit --id to include all nodes"
        )),
        None => Ok(vec![id]),
    }
}

/// Restores the data of nodes. Returns the text for the person.
pub(super) fn restore(
    config: &ClusterConfig,
    id: Option<u8>,
    from: &Path,
    epoch: Option<u64>,
) -> Result<String, String> {
    let nodes = targets(config, id, epoch)?;
    let unpacked = archive::is_stream(from).then(|| archive::read(config)).transpose()?;
    let (store, from) = (Store::of(config), unpacked.as_ref().map_or(from, |folder| folder.path()));
    store.check_stopped(&store.latest_copy(from)?.0, &nodes, epoch)?.iter().for_each(|warning| out::warn(warning));
    let restored = store.restore(&nodes, from, epoch)?;
    if restored.was_other_history {
        out::warn(
            "the backup is from another cluster than the replaced data, or from before its last restore. Check --from before you start the nodes",
        );
    }
    let mut text = whereabouts(config, &nodes, &restored);
    text += &format!(
        "restored {} from the copy of {}, up to entry {}, in epoch {}\n",
        out::counted(nodes.len() as u64, "node"),
        restored.copy_of,
        restored.last_index.0,
        restored.epoch
    );
    if id.is_some() && epoch.is_none() && config.nodes.len() > 1 {
        text += &format!("Restore each other node from the same copies, with --epoch {}\n", restored.epoch);
    }
    text += &next_steps(&restored);
    let members = restored.members;
    if 2 * restored.copies <= members {
        text += &format!(
            "Only {} of {members} nodes were copied, so operations that were acknowledged shortly before the backup can be missing\n",
            restored.copies
        );
    }
    Ok(text)
}

/// Returns where the old and the new data of `nodes` are. It stands first, because scripts take the epoch from the end of the output.
pub(super) fn whereabouts(config: &ClusterConfig, nodes: &[NodeId], restored: &Restored) -> String {
    let mut text = String::new();
    for folder in &restored.replaced {
        text += &format!("The replaced data is in {}\n", folder.display());
    }
    if !config.has_several_hosts() && config.nodes.iter().all(|node| node.is_local()) {
        return text;
    }
    if nodes.len() > 1 {
        text += "The folders of all nodes are on this machine. If a node runs elsewhere, move its node-N there, in the place of its old one, \
                 and leave no copy here\n";
    }
    // The copies know nothing of nodes that have joined since.
    text + "The new history starts when every node of cluster.toml is restored and runs. Until you restore them, \
            nodes on other machines can continue the old cluster\n"
}

/// Returns what a person must do about the former members on other machines.
pub(super) fn next_steps(restored: &Restored) -> String {
    let mut text = String::new();
    for node in &restored.dropped {
        text += &format!("{node} is no longer a member\n");
    }
    for node in &restored.left_out {
        text += &format!("{} at {} is no longer a member\n", node.id, node.address());
    }
    if !(restored.left_out.is_empty() && restored.dropped.is_empty()) {
        text += "With their data, these nodes can continue the old cluster. If the new one replaces it, stop each, move its node-N, \
                 joined and members.json away, and run `ftq node --join` again. Delete the members.json of clients and front ends, too\n";
    }
    text
}
