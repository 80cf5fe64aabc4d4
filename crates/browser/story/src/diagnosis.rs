//! Says which nodes work, which of them reach each other, and what is short. The story, the headline, the status line,
//! the explanation of an entry and *Why?* all ask here.

use raft_core::{NodeId, Role, Standing};
use serde::{Deserialize, Serialize};

use crate::cluster::{Cluster, Node};
use crate::quorum::Tally;

/// Why a cluster has no majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Shortage {
    /// Too few voters run, are not paused, and have their data.
    TooFew {
        /// The voters that can take part. If there is none, the other numbers may be a guess, and no text has them.
        count: usize,
        /// The size of a majority.
        needed: usize,
        /// All voters.
        all: usize,
    },
    /// Enough voters can take part, but none of them reaches a majority.
    Apart,
    /// One of these two in an edited run, whose nodes may need more than a majority, or less.
    Edited {
        /// The most voters that a node reaches, itself included.
        count: usize,
        /// The voters that the next commit needs.
        needed: usize,
        /// All voters.
        all: usize,
    },
}

/// Why a node exchanges messages with no majority.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Lack {
    /// It is paused, or has no disk space.
    Stalls,
    /// Its messages reach too few voters.
    Unheard,
    /// They reach enough, but the messages of too few voters reach it.
    HearsTooFew,
    /// Enough hear it, and it hears enough, but too few do both.
    OneWay,
}

/// Why messages do not pass between two nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Obstacle {
    /// This node does not run.
    Down(NodeId),
    /// This node is paused, or has no disk space.
    Stalls(NodeId),
    /// The link from the first node to the second is cut.
    Cut(NodeId, NodeId),
}

/// Reports whether the page may say what cannot happen. Each such statement rests on the rules of Raft, so it needs all of them.
///
/// It also rests on the cluster's configuration. After a loss of data, a node with another one may win by that.
pub fn can_foresee(cluster: &Cluster) -> bool {
    let may_win_otherwise = |node: &Node| {
        let end = |node: &Node| (node.last_term(), node.last_index());
        let may_vote =
            |voter: &Node| takes_part(voter) && cluster.are_linked(node.id, voter.id) && end(voter) <= end(node);
        (node.status.as_ref()).is_some_and(|own| own.configuration != *cluster.configuration())
            && takes_part(node)
            && cluster.tally_for(node, &may_vote).is_enough()
    };
    cluster.follows_raft() && (shortage(cluster).is_none() || !cluster.nodes().any(may_win_otherwise))
}

/// Reports whether a node handles messages.
pub fn works(node: &Node) -> bool {
    node.is_up() && !node.paused && node.lacks_room.is_none()
}

/// Returns why a node handles no messages, if it does not.
pub fn halt(node: &Node) -> Option<Obstacle> {
    match works(node) {
        true => None,
        false if node.is_up() => Some(Obstacle::Stalls(node.id)),
        false => Some(Obstacle::Down(node.id)),
    }
}

/// Returns what keeps the messages of one node from another. A node that the page does not observe counts as working.
pub fn obstacle(cluster: &Cluster, from: NodeId, to: NodeId) -> Option<Obstacle> {
    let halted = [to, from].into_iter().find_map(|id| halt(cluster.node(id)?));
    halted.or(cluster.is_cut(from, to).then_some(Obstacle::Cut(from, to)))
}

/// Returns what keeps two nodes from exchanging messages.
pub fn obstacle_between(cluster: &Cluster, one: NodeId, other: NodeId) -> Option<Obstacle> {
    obstacle(cluster, one, other).or_else(|| obstacle(cluster, other, one))
}

/// Returns the node that shows a leader to be outdated: the cluster's leader if its term is later, or else the node with
/// the latest term. The cluster's leader itself is never outdated.
pub fn outdated_by<'a>(cluster: &'a Cluster, leader: &Node) -> Option<&'a Node> {
    let present = cluster.leader().map(|present| present.id);
    let later = cluster.nodes().filter(|other| other.term() > leader.term());
    let witness = later.max_by_key(|other| (Some(other.id) == present, other.term()));
    witness.filter(|_| present != Some(leader.id))
}

/// Reports whether a node can vote and acknowledge entries.
pub fn takes_part(node: &Node) -> bool {
    works(node) && !node.is_rejoining()
}

/// Reports whether a node was started, and has not reported its state yet.
pub(crate) fn is_starting(node: &Node) -> bool {
    node.runs() && !node.paused && (!node.is_up() || node.status.is_none())
}

/// Reports whether the cluster has voters that the page does not observe.
pub(crate) fn has_unseen(cluster: &Cluster) -> bool {
    cluster.configuration().voters().any(|id| cluster.node(id).is_none())
}

/// Counts the voters that can take part and for which `has` is true, and those that the page does not observe.
///
/// Nodes that have lost their disks count only while all members work and the others are too few: then only data is missing.
pub(crate) fn count(cluster: &Cluster, has: &dyn Fn(&Node) -> bool) -> Tally {
    let is_only_data = cluster.members_only().all(works) && lacks_data(cluster);
    count_with_unseen(cluster, &|node| (takes_part(node) || is_only_data && works(node)) && has(node))
}

fn count_with_unseen(cluster: &Cluster, has: &dyn Fn(&Node) -> bool) -> Tally {
    let is_counted = |id| cluster.node(id).is_none_or(has);
    cluster.threshold().count(cluster.configuration(), &is_counted).weakest()
}

/// Reports whether the voters that work and have kept their data are no majority.
pub fn lacks_data(cluster: &Cluster) -> bool {
    !count_with_unseen(cluster, &takes_part).is_enough()
}

/// Reports whether term and links let a node follow a leader.
pub fn may_follow(cluster: &Cluster, leader: &Node, node: &Node) -> bool {
    node.term() <= leader.term() && cluster.are_linked(leader.id, node.id)
}

/// Reports whether a node works and exchanges messages with a majority.
pub fn reaches_majority(cluster: &Cluster, node: &Node) -> bool {
    works(node) && count(cluster, &|other| cluster.are_linked(node.id, other.id)).is_enough()
}

/// Returns what is short for a node that reaches no majority.
pub fn lack(cluster: &Cluster, node: &Node) -> Lack {
    if !works(node) {
        Lack::Stalls
    } else if !count(cluster, &|other| !cluster.is_cut(node.id, other.id)).is_enough() {
        Lack::Unheard
    } else if !count(cluster, &|other| !cluster.is_cut(other.id, node.id)).is_enough() {
        Lack::HearsTooFew
    } else {
        Lack::OneWay
    }
}

/// Counts the voters that can take part on one side of a cut.
pub fn strength(cluster: &Cluster, side: &[NodeId]) -> Tally {
    count(cluster, &|node| side.contains(&node.id))
}

/// Returns why no majority can work together, if none can.
pub fn shortage(cluster: &Cluster) -> Option<Shortage> {
    let working = count(cluster, &|_| true);
    if !cluster.edits.is_empty() {
        let reach = |node: &Node| count(cluster, &|other| cluster.are_linked(node.id, other.id));
        let best = cluster.nodes().filter(|node| works(node)).map(reach).max_by_key(|it| it.count);
        let Tally { count, needed, all } = best.unwrap_or(working);
        return (count < needed).then_some(Shortage::Edited { count, needed, all });
    }
    let Tally { count, needed, all } = working;
    if count < needed {
        return Some(Shortage::TooFew { count, needed, all });
    }
    let may_lead = |node: &&Node| node.standing == Standing::Voter || node.role() == Some(Role::Leader);
    let has_centre = cluster.nodes().filter(may_lead).any(|node| reaches_majority(cluster, node));
    (!has_centre && !has_unseen(cluster)).then_some(Shortage::Apart)
}

/// Reports whether a node works and exchanges messages with the leader.
pub(crate) fn is_reached(cluster: &Cluster, leader: &Node, node: &Node) -> bool {
    works(node) && cluster.are_linked(leader.id, node.id)
}

/// Reports whether a node knows this leader of this term, and counts for it.
pub(crate) fn follows(leader: &Node, node: &Node) -> bool {
    let known = node.status.as_ref().and_then(|status| status.leader);
    known == Some(leader.id) && node.term() == leader.term() && !node.is_rejoining()
}

/// Counts the voters that work with a leader, itself included.
pub(crate) fn team(cluster: &Cluster, leader: &Node) -> Tally {
    cluster.tally_for(leader, &|node| is_reached(cluster, leader, node) && follows(leader, node))
}

/// Returns the leader if a majority works with it, and it has committed an entry of its term or has none to commit.
pub(crate) fn steady_leader(cluster: &Cluster) -> Option<&Node> {
    let leader = cluster.leader().filter(|leader| works(leader))?;
    let status = leader.status.as_ref()?;
    let has_committed = status.commit_index == status.last_index
        || leader.entry(status.commit_index).is_some_and(|entry| entry.term == status.term);
    (has_committed && team(cluster, leader).is_enough()).then_some(leader)
}

/// Returns the member that works and has the most up-to-date log.
pub fn best_log(cluster: &Cluster) -> Option<NodeId> {
    let end = |node: &&Node| (node.entry(node.last_index()).map(|last| last.term), node.last_index());
    let best = cluster.members_only().filter(|node| works(node)).max_by_key(end);
    best.map(|node| node.id)
}

/// Returns a second leader that can commit. There is one only if the nodes do not follow Raft.
pub(crate) fn rival_leader(cluster: &Cluster) -> Option<&Node> {
    let first = steady_leader(cluster)?;
    cluster.nodes().find(|node| {
        node.id != first.id && node.role() == Some(Role::Leader) && works(node) && team(cluster, node).is_enough()
    })
}

/// Returns the node whose queues stand for those of the cluster: it has applied the most entries, and runs if possible. Without a rule,
/// nodes can apply different entries. Then it is the leader, so that the queue agrees with the headline.
pub fn queue_source(cluster: &Cluster) -> Option<&Node> {
    if !cluster.follows_raft()
        && let Some(leader) = steady_leader(cluster)
    {
        return Some(leader);
    }
    let applied = |node: &Node| node.status.as_ref().map(|status| status.last_applied);
    cluster.nodes().max_by_key(|node| (applied(node), node.is_up(), node.role() == Some(Role::Leader)))
}
