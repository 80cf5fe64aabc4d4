//! Finds the node that lacks the most log entries, and explains how it will get them.

use raft_core::{LogIndex, NodeId};

use super::cluster::{Cluster, Node};

/// How many entries a node must lack before the page mentions it.
const LACKS_MIN: u64 = 50;

/// A node that lacks many log entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LaggingNode {
    /// The node.
    pub node: NodeId,
    /// The number of entries that it lacks.
    pub lacks: u64,
    /// Whether the leader has already deleted some of them, so it will send its snapshot (§7).
    pub needs_snapshot: bool,
}

/// Returns the node that lacks the most entries, if it lacks many.
pub fn behind(cluster: &Cluster) -> Option<LaggingNode> {
    let leader = cluster.leader()?;
    let lacks = |node: &Node| leader.last_index().0.saturating_sub(node.last_index().0);
    // Under load, a working follower is always slightly late. It catches up soon.
    let follows = |node: &Node| is_reached(cluster, leader, node) && node.last_index() >= leader.snapshot_end();
    let last = cluster.members_only().filter(|node| !follows(node)).max_by_key(|node| lacks(node))?;
    (lacks(last) >= LACKS_MIN).then(|| LaggingNode {
        node: last.id,
        lacks: lacks(last),
        needs_snapshot: last.last_index() < leader.snapshot_end(),
    })
}

/// Reports whether a node can take entries from the leader.
pub fn is_reached(cluster: &Cluster, leader: &Node, node: &Node) -> bool {
    node.is_up() && !node.paused && !cluster.is_isolated(node.id) && cluster.are_linked(leader.id, node.id)
}

/// Notices when a node that needed a snapshot has received one.
#[derive(Clone, Copy, Debug, Default)]
pub struct SnapshotWatch {
    /// The node that needs a snapshot, and the last entry of its log.
    needs: Option<(NodeId, LogIndex)>,
}

impl SnapshotWatch {
    /// Looks at the cluster again. Returns the node if it has received its snapshot since the last call.
    pub fn look(&mut self, cluster: &Cluster) -> Option<NodeId> {
        let known = self.needs.and_then(|(id, last)| Some((cluster.node(id)?, last)));
        // Only a snapshot can replace entries that a node never had.
        let helped = known.filter(|(node, last)| node.is_up() && node.snapshot_end() > *last);
        // Without a leader, nobody is behind, but the node still needs its snapshot.
        let needs = behind(cluster).filter(|behind| behind.needs_snapshot);
        let needs = needs.and_then(|behind| Some((behind.node, cluster.node(behind.node)?.last_index())));
        let still = known.filter(|(node, last)| node.last_index() <= *last);
        self.needs = needs.or(still.map(|(node, last)| (node.id, last)));
        helped.map(|(node, _)| node.id)
    }
}

impl LaggingNode {
    /// Describes it in a sentence.
    ///
    /// A leader takes a snapshot after `snapshot_entries` entries, and deletes them after the same number once more.
    pub fn text(self, snapshot_entries: u64) -> String {
        let LaggingNode { node, lacks, needs_snapshot } = self;
        if needs_snapshot {
            format!("{node} lacks {lacks} entries and needs a snapshot")
        } else {
            let dropped_after = snapshot_entries.saturating_mul(2);
            format!("{node} lacks {lacks} entries. At about {dropped_after} missing entries it will need a snapshot")
        }
    }
}

#[cfg(test)]
mod tests {
    use raft_core::{Entry, Payload, Role, Term};

    use super::*;
    use crate::cluster::example;

    /// Gives a node a log of entries after its snapshot.
    fn set_log(cluster: &mut Cluster, id: u8, snapshot: u64, last: u64) {
        cluster.set(NodeId(id), |node| {
            node.snapshot_index = LogIndex(snapshot);
            node.status.as_mut().unwrap().snapshot_index = LogIndex(snapshot);
            let entry = |_| Entry { term: Term(2), payload: Payload::NoOp };
            node.log = (snapshot + 1..=last).map(entry).collect();
        });
    }

    #[test]
    fn only_the_node_that_received_the_snapshot_is_named() {
        let mut cluster = example(&[(Role::Leader, 2), (Role::Follower, 2), (Role::Follower, 2)]);
        let mut watch = SnapshotWatch::default();
        set_log(&mut cluster, 1, 900, 1_000);
        set_log(&mut cluster, 2, 0, 100);
        set_log(&mut cluster, 3, 0, 200);
        assert_eq!(watch.look(&cluster), None);
        // Now the other one lacks more.
        set_log(&mut cluster, 2, 0, 300);
        assert_eq!(watch.look(&cluster), None);
        cluster.stopped(NodeId(1), raft_core::Instant(0), None);
        assert_eq!(watch.look(&cluster), None, "no leader sends anything");
        set_log(&mut cluster, 3, 900, 1_000);
        assert_eq!(watch.look(&cluster), Some(NodeId(3)));
        assert_eq!(watch.look(&cluster), None);
    }

    #[test]
    fn who_lacks_much_is_named_with_what_it_will_get() {
        let mut cluster = example(&[(Role::Leader, 2), (Role::Follower, 2), (Role::Follower, 2)]);
        cluster.set(NodeId(3), |node| node.paused = true);
        let mut ends = |node, last, snapshot| {
            set_log(&mut cluster, node, snapshot, last);
            behind(&cluster).map(|behind| behind.text(4_096))
        };
        assert_eq!(ends(1, 49, 0), None);
        ends(2, 49, 0);
        assert_eq!(
            ends(1, 100, 0).as_deref(),
            Some("Node 3 lacks 100 entries. At about 8192 missing entries it will need a snapshot")
        );
        assert_eq!(ends(1, 100, 10).as_deref(), Some("Node 3 lacks 100 entries and needs a snapshot"));
    }
}
