//! Explains why a node has no queues.

use ftqueue::{Command, Write};
use raft_core::{Entry, Payload};
use story::cluster::{Cluster, Node};

/// The claim about a node without queues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NoQueues {
    /// No node has a queue, or an entry that creates one.
    Nowhere,
    /// The node's log has an entry that creates a queue.
    NotApplied,
    /// Only other nodes have a queue, or such an entry.
    Elsewhere,
    /// The answer depends on a node that has not reported its log.
    Unreported,
    /// The answer depends on the beginning of a long log, which the page lacks in the past.
    Unseen,
}

/// Returns why a node has no queues.
pub fn no_queues(cluster: &Cluster, node: Option<&Node>) -> NoQueues {
    let creates = |entry: &Entry<Command>| {
        matches!(entry.payload, Payload::Command(Command::Write { write: Write::CreateQueue { .. }, .. }))
    };
    let has_queue = |node: &Node| node.queues.count > 0 || node.log.iter().any(creates);
    if node.is_some_and(has_queue) {
        NoQueues::NotApplied
    } else if cluster.nodes().any(|node| node.hides(node.snapshot_index)) {
        NoQueues::Unseen
    } else if !cluster.nodes().any(has_queue) {
        // A leader has every committed entry.
        if cluster.leader().is_some() || cluster.nodes().all(|node| node.status.is_some()) {
            NoQueues::Nowhere
        } else {
            NoQueues::Unreported
        }
    } else if node.is_some_and(|node| node.status.is_some()) {
        NoQueues::Elsewhere
    } else {
        NoQueues::Unreported
    }
}

impl NoQueues {
    /// Returns the claim in words.
    pub fn text(self) -> &'static str {
        match self {
            NoQueues::Nowhere => "No queue yet. Try create_queue 7.",
            NoQueues::NotApplied => {
                "The queues are in the log. This node applies its entries when it knows that they are committed."
            }
            NoQueues::Unseen => "This node has no queue now.",
            NoQueues::Unreported => "Each node shows its queues when it runs.",
            NoQueues::Elsewhere => "This node has no queue. The entry that creates one is only on other nodes.",
        }
    }
}
