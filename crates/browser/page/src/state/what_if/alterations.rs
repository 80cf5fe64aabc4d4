//! What a person can alter at an instant, and what each alteration can lead to.

use raft_core::{LogIndex, NodeId};
use story::cluster::{Cluster, Node};
use trace::Alteration;

/// The alterations that are possible at an instant.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Offer {
    /// The leader.
    pub leader: Option<NodeId>,
    /// Why the leader cannot be removed, if it cannot.
    pub refusal: Option<&'static str>,
    /// Its `nextIndex` for each follower.
    pub followers: Vec<Choice>,
    /// The end of each log that has entries after its snapshot.
    pub logs: Vec<Choice>,
}

/// An index of a node that a person can change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Choice {
    /// The node.
    pub node: NodeId,
    /// Whether the person has pointed at this node.
    pub is_preferred: bool,
    /// The present value.
    pub now: LogIndex,
    /// The lowest value that can be set.
    pub least: LogIndex,
    /// The highest value that can be set.
    pub most: LogIndex,
    /// The value that the field has at first.
    pub suggested: LogIndex,
}

impl Offer {
    /// Returns the alterations of the shown cluster. A person has pointed at the node `preferred`.
    pub fn at(cluster: &Cluster, preferred: NodeId) -> Offer {
        let choice = |node: NodeId, now: LogIndex, least: LogIndex, most: LogIndex| Choice {
            node,
            is_preferred: node == preferred,
            now,
            least,
            most,
            suggested: now.prev().clamp(least, most),
        };
        let log = |node: &Node| {
            let status = node.status.as_ref().filter(|it| it.durable_index > it.snapshot_index)?;
            Some(choice(node.id, status.durable_index, status.snapshot_index, status.durable_index.prev()))
        };
        let leader = cluster.leader();
        let followers = leader.and_then(|node| node.status.as_ref()).into_iter().flat_map(|status| {
            let progress = status.progress.iter();
            progress.map(|it| choice(it.id, it.next_index, LogIndex(1), status.last_index.next()))
        });
        let refusal = match cluster.configuration().voters().count() {
            _ if !cluster.options.features.change_members => Some("The members of this cluster are fixed."),
            0 | 1 => Some("The last voter cannot be removed."),
            _ => None,
        };
        Offer {
            leader: leader.map(|node| node.id),
            refusal,
            followers: followers.collect(),
            logs: cluster.nodes().filter_map(log).collect(),
        }
    }
}

/// Returns what an alteration can and cannot break. The tests in `crates/browser/recorder/tests/all/alterations.rs` hold these sentences against runs.
pub fn consequence(alteration: Alteration) -> &'static str {
    match alteration {
        Alteration::NextIndex { .. } => {
            "A wrong nextIndex costs messages, never safety. If it is too high, the follower refuses the append, and the leader goes back. If it \
             is too low, the follower skips the entries that it has."
        }
        Alteration::CutLog(..) => {
            "A cut log can cost safety. If fewer than a majority still have a committed entry, a node without it can win an election. A leader \
             that has the entry sends it again."
        }
        Alteration::EarlyStepDown => {
            "An early step-down costs time, never safety. Nobody leads until a timer runs out. If only the removed node has the new \
             configuration, it can win again and step down again."
        }
    }
}
