//! Finds out from the reports which nodes can work together.

use raft_core::{LogIndex, Role, Standing};

use super::claim::{Shortage, Statement};
use crate::state::cluster::{Cluster, Node};
use crate::state::quorum::Tally;
use crate::state::recovery::{DataLoss, recovers_by_itself, reported_loss};

/// Reports whether a node handles messages.
pub(super) fn works(node: &Node) -> bool {
    node.is_up() && !node.paused && node.lacks_room.is_none()
}

/// Reports whether a node was started, and has not reported its state yet.
pub(super) fn is_starting(node: &Node) -> bool {
    node.runs() && !node.paused && (!node.is_up() || node.status.is_none())
}

/// Reports whether the cluster has voters that the page does not observe.
pub(super) fn has_unseen(cluster: &Cluster) -> bool {
    cluster.configuration().voters().any(|id| cluster.node(id).is_none())
}

/// Counts the voters that can take part and for which `has` is true, and those that the page does not observe.
///
/// Nodes that have lost their disks count only while all members work: then only their data is missing.
pub(super) fn count(cluster: &Cluster, has: &dyn Fn(&Node) -> bool) -> Tally {
    let all_work = cluster.members_only().all(works);
    let counts = |node: &Node| works(node) && (all_work || !node.is_rejoining()) && has(node);
    let is_counted = |id| cluster.node(id).is_none_or(counts);
    let majorities = cluster.threshold().count(cluster.configuration(), &is_counted);
    majorities.weakest()
}

/// Reports whether the voters that work and have kept their data are no majority.
pub(super) fn lacks_data(cluster: &Cluster) -> bool {
    !count(cluster, &|node| !node.is_rejoining()).is_enough()
}

/// Returns the statement that the cluster waits for a person to recover it, if it does.
pub(super) fn awaited_recovery(cluster: &Cluster) -> Option<Statement> {
    let DataLoss { lost, all } = reported_loss(cluster)?;
    // Servers that found a cluster are all empty, and also wait for a moment.
    let has_entries = cluster.nodes().any(|node| node.last_index() > LogIndex::ZERO);
    (has_entries && !recovers_by_itself(cluster) && !cluster.nodes().any(is_starting))
        .then_some(Statement::LacksData { lost, all })
}

/// Reports whether a node works and exchanges messages with a majority.
pub(super) fn reaches_majority(cluster: &Cluster, node: &Node) -> bool {
    works(node) && count(cluster, &|other| cluster.are_linked(node.id, other.id)).is_enough()
}

/// Returns why no majority can work together, if none can.
pub(super) fn shortage(cluster: &Cluster) -> Option<Shortage> {
    let Tally { count, needed, all } = count(cluster, &|_| true);
    if count < needed {
        return Some(Shortage::TooFew { count, needed, all });
    }
    let may_lead = |node: &&Node| node.standing == Standing::Voter || node.role() == Some(Role::Leader);
    let has_centre = cluster
        .nodes()
        .filter(may_lead)
        .any(|node| reaches_majority(cluster, node));
    (!has_centre && !has_unseen(cluster)).then_some(Shortage::Apart)
}

/// Reports whether a node works and exchanges messages with the leader.
pub(super) fn is_reached(cluster: &Cluster, leader: &Node, node: &Node) -> bool {
    works(node) && cluster.are_linked(leader.id, node.id)
}

/// Reports whether a node knows this leader of this term, and counts for it.
pub(super) fn follows(leader: &Node, node: &Node) -> bool {
    let known = node.status.as_ref().and_then(|status| status.leader);
    known == Some(leader.id) && node.term() == leader.term() && !node.is_rejoining()
}

/// Counts the voters that work with a leader, itself included.
pub(super) fn team(cluster: &Cluster, leader: &Node) -> Tally {
    cluster.tally_for(leader, &|node| {
        is_reached(cluster, leader, node) && follows(leader, node)
    })
}

/// Returns the leader if a majority works with it, and it has committed an entry of its term or has none to commit.
pub(super) fn steady_leader(cluster: &Cluster) -> Option<&Node> {
    let leader = cluster.leader().filter(|leader| works(leader))?;
    let status = leader.status.as_ref()?;
    let has_committed = status.commit_index == status.last_index
        || leader
            .entry(status.commit_index)
            .is_some_and(|entry| entry.term == status.term);
    (has_committed && team(cluster, leader).is_enough()).then_some(leader)
}
