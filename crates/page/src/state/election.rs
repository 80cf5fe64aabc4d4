//! Explains an election: which nodes voted for a leader or candidate, and why the others did not.

use raft_core::{LogIndex, NodeId, Standing, Term};

use super::cluster::{Cluster, Node};
use super::quorum::Tally;

/// The vote of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vote {
    /// The voter.
    pub voter: NodeId,
    /// Whether it voted for this candidate.
    pub is_for: bool,
    /// The term and the index of the last entry in the voter's log, as it is now. A node does not vote for a candidate
    /// whose log ends earlier than its own (§5.4.1).
    pub log_end: (Term, LogIndex),
    /// Why it did or did not vote for this candidate.
    pub why: String,
}

/// Returns the votes of all voters for `candidate` in its current term. Empty if the node is neither leader nor
/// candidate.
pub fn votes(cluster: &Cluster, candidate: NodeId) -> Vec<Vote> {
    let stands = cluster
        .node(candidate)
        .filter(|node| matches!(node.role(), Some(raft_core::Role::Leader | raft_core::Role::Candidate)));
    let Some((node, status)) = stands.and_then(|node| Some((node, node.status.as_ref()?))) else {
        return Vec::new();
    };
    let vote = |voter: &Node| {
        let is_for = status.votes.contains(&voter.id);
        Vote {
            voter: voter.id,
            is_for,
            log_end: log_end(voter),
            why: if is_for {
                voted(node, voter)
            } else {
                did_not(node, voter)
            },
        }
    };
    let counts =
        |voter: &&Node| status.configuration.standing(voter.id) == Standing::Voter || status.votes.contains(&voter.id);
    cluster.nodes().filter(counts).map(vote).collect()
}

/// Counts the votes for a leader or candidate. Returns `None` if the members may have changed since its election.
pub fn tally(candidate: &Node) -> Option<Tally> {
    let status = candidate.status.as_ref()?;
    let is_older = status.configuration_index == LogIndex::ZERO
        || status.role != raft_core::Role::Leader
        || candidate
            .entry(status.configuration_index)
            .is_some_and(|entry| entry.term < status.term);
    is_older.then(|| Tally::of(&status.configuration, &|id| status.votes.contains(&id)))
}

fn voted(candidate: &Node, voter: &Node) -> String {
    if voter.id == candidate.id {
        "voted for itself when it became a candidate".to_owned()
    } else {
        "had not voted yet, and its own log is not newer".to_owned()
    }
}

fn did_not(candidate: &Node, voter: &Node) -> String {
    let term = candidate.term();
    let choice = voter
        .status
        .as_ref()
        .and_then(|status| status.durable_hard_state.voted_for);
    match choice {
        Some(NodeId::NOBODY) => "has lost its disk, and may not vote yet".to_owned(),
        _ if voter.term() < term && !voter.is_up() => format!("is down and does not know {term}"),
        _ if voter.term() < term => format!("does not know {term} yet"),
        _ if voter.term() > term => format!("is already in {}", voter.term()),
        Some(other) if other == candidate.id => "its vote arrived too late".to_owned(),
        Some(other) if other == voter.id => "voted for itself".to_owned(),
        Some(other) => format!("voted for {other}"),
        None if log_end(voter) > log_end(candidate) => "its own log is newer".to_owned(),
        None if tally(candidate).is_none() => "gave no vote in this term".to_owned(),
        None => "has not answered".to_owned(),
    }
}

fn log_end(node: &Node) -> (Term, LogIndex) {
    let last = node.last_index();
    (node.entry(last).map(|entry| entry.term).unwrap_or_default(), last)
}

#[cfg(test)]
mod tests {
    use raft_core::Role;

    use super::*;
    use crate::state::cluster::{RunState, example};

    #[test]
    fn each_node_says_why_it_did_or_did_not_vote() {
        let mut cluster = example(&[
            (Role::Leader, 3),
            (Role::Follower, 3),
            (Role::Follower, 3),
            (Role::Follower, 2),
            (Role::Follower, 3),
        ]);
        let id = NodeId;
        cluster.set(id(1), |node| {
            node.status.as_mut().unwrap().votes = vec![id(1), id(2), id(5)];
        });
        cluster.set(id(3), |node| {
            node.status.as_mut().unwrap().durable_hard_state.voted_for = Some(id(3));
        });
        cluster.set(id(5), |node| node.power = RunState::Off);
        let said: Vec<String> = votes(&cluster, id(1)).into_iter().map(|vote| vote.why).collect();
        assert_eq!(
            said,
            [
                "voted for itself when it became a candidate",
                "had not voted yet, and its own log is not newer",
                "voted for itself",
                "does not know term 3 yet",
                "had not voted yet, and its own log is not newer",
            ]
        );
        assert!(votes(&cluster, id(2)).is_empty(), "a follower was not elected");
    }
}
