//! Finds out whether a cluster can continue only after a recovery.

use std::fmt;

use raft_core::{LogIndex, Role};

use super::cluster::{Cluster, Node};

/// The claim that no leader can be elected, because so many of all voters have lost their disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DataLoss {
    /// The voters that wait for a leader before they vote.
    pub lost: usize,
    /// All voters.
    pub all: usize,
}

impl fmt::Display for DataLoss {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let DataLoss { lost, all } = self;
        write!(f, "Voters without their data: {lost} of {all}. No leader can be elected.")
    }
}

/// Returns the claim, if the cluster would have no majority even with all nodes that are down.
pub fn data_loss(cluster: &Cluster) -> Option<DataLoss> {
    loss_of(cluster, has_lost_data)
}

/// Returns the claim, if the nodes that run and say that they have lost their disks suffice for it.
pub fn reported_loss(cluster: &Cluster) -> Option<DataLoss> {
    loss_of(cluster, Node::is_rejoining)
}

/// Reports whether empty founders still wait for each other, as servers do. They vote as little as wiped nodes, but have lost nothing.
pub(crate) fn is_being_founded(cluster: &Cluster) -> bool {
    let is_unsure = |node: &Node| node.empty_disk.without_guesses().is_unknown();
    cluster.nodes().any(is_unsure) && cluster.nodes().all(|node| node.last_index() == LogIndex::ZERO)
}

fn loss_of(cluster: &Cluster, has_lost_data: fn(&Node) -> bool) -> Option<DataLoss> {
    // A leader can still tell a node that its admission is committed.
    if cluster.nodes().any(|node| node.role() == Some(Role::Leader)) || is_being_founded(cluster) {
        return None;
    }
    let has_data = |id| !cluster.node(id).is_some_and(has_lost_data);
    let kept = cluster.threshold().count(cluster.configuration(), &has_data).weakest();
    // An edit can ask for more nodes than there are.
    (!kept.is_enough() && kept.count < kept.all).then_some(DataLoss { lost: kept.all - kept.count, all: kept.all })
}

/// Reports whether the cluster needs a recovery, and waiting can bring no better log: a majority runs in memory, or all run and are empty.
pub fn has_nothing_to_decide(cluster: &Cluster) -> bool {
    let has_reported = |node: &Node| node.is_up() && node.status.is_some();
    let is_empty = |node: &Node| has_reported(node) && node.last_index() == LogIndex::ZERO;
    data_loss(cluster).is_some()
        && cluster.nodes().all(|node| has_reported(node) || !node.runs())
        && match cluster.nodes().any(Node::is_in_memory) {
            true => cluster.tally(&has_reported).is_enough(),
            false => cluster.nodes().all(is_empty),
        }
}

/// Reports whether the cluster continues without a person, as soon as enough nodes run.
pub fn recovers_by_itself(cluster: &Cluster) -> bool {
    // The nodes of a branch have simulated disks.
    cluster.moment.is_none()
        && (cluster.nodes().any(Node::is_in_memory) || (!cluster.are_processes() && has_nothing_to_decide(cluster)))
}

fn has_lost_data(node: &Node) -> bool {
    node.status.as_ref().is_some_and(|status| status.is_rejoining) || (node.is_in_memory() && !node.runs())
}

#[cfg(test)]
mod tests {
    use raft_core::EmptyDisk;

    use node::protocol::Storage;
    use raft_core::{Instant, NodeId};

    use super::*;
    use crate::cluster::example;

    /// Returns four followers, of which the first `wiped` rejoin.
    fn four(wiped: u8, storage: Storage) -> Cluster {
        let mut cluster = example(&[(Role::Follower, 2); 4]);
        for id in 1..=4 {
            cluster.set(NodeId(id), |node| {
                node.storage = Some(storage.clone());
                node.snapshot_index = LogIndex(u64::from(id > wiped));
                node.status.as_mut().unwrap().is_rejoining = id <= wiped;
            });
        }
        cluster
    }

    #[test]
    fn founders_that_wait_for_each_other_have_lost_nothing() {
        for (wiped, empty_disk, is_loss) in
            [(4, EmptyDisk::Unknown, false), (4, EmptyDisk::Wiped, true), (3, EmptyDisk::Unknown, true)]
        {
            let mut cluster = four(wiped, Storage::Opfs);
            (1..=4).for_each(|id| cluster.set(NodeId(id), |node| node.empty_disk = empty_disk));
            assert_eq!(data_loss(&cluster).is_some(), is_loss, "{wiped} {empty_disk:?}");
        }
    }

    #[test]
    fn a_person_decides_unless_no_disk_has_an_entry() {
        let mut cluster = four(1, Storage::Opfs);
        cluster.stopped(NodeId(4), Instant(0), None);
        assert_eq!(data_loss(&cluster), None, "the node that is down has its disk");
        for (wiped, is_automatic) in [(2, false), (3, false), (4, true)] {
            let cluster = four(wiped, Storage::Opfs);
            assert_eq!(data_loss(&cluster).map(|loss| loss.lost), Some(wiped.into()));
            assert_eq!(has_nothing_to_decide(&cluster), is_automatic);
        }
    }

    #[test]
    fn logs_in_memory_are_recovered_while_a_majority_runs() {
        let mut cluster = four(1, Storage::Memory { why: String::new() });
        for (crashed, is_automatic) in [(4, true), (3, false)] {
            cluster.stopped(NodeId(crashed), Instant(0), None);
            assert_eq!(has_nothing_to_decide(&cluster), is_automatic);
        }
    }
}
