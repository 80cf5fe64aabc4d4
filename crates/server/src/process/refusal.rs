//! Explains why a node does not start from its data.

use std::path::Path;

use cluster::host::Remedy;
use raft_core::NodeId;

/// Returns the message of a node that refuses to start, with the advice that fits.
pub(super) fn refusal(id: NodeId, why: &str, remedy: Remedy, folder: &Path) -> String {
    let refuses = format!("{id} refuses to start: {why}");
    if remedy != Remedy::Wipe {
        return refuses;
    }
    format!(
        "{refuses}. It may have acknowledged data that it cannot read, and could now help to elect a leader that lacks this data. If the data \
         belongs to another version of FTQueue or to an earlier cluster.toml, use that one. Only if the data is damaged: make sure that the \
         other nodes have a leader, then delete {} and start this node. It votes again when the leader has sent it everything",
        folder.display()
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A node whose data is intact but has another version must not lose it.
    #[test]
    fn only_a_node_with_unusable_data_is_told_to_delete_it() {
        let message = |remedy| refusal(NodeId(2), "why", remedy, Path::new("/there/node-2"));
        assert_eq!(message(Remedy::Restart), "Node 2 refuses to start: why");
        let unusable = message(Remedy::Wipe);
        assert!(unusable.contains("Only if the data is damaged") && unusable.contains("delete /there/node-2"));
    }
}
