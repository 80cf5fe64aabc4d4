//! Explains an election: which nodes voted for a leader or candidate, and why the others did not.

use std::fmt::{self, Display, Formatter};

use raft_core::{LogIndex, NodeId, Standing, Term};
use story::cluster::{Cluster, Node};
use story::quorum::Tally;

/// The vote of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Vote {
    /// The voter.
    pub voter: NodeId,
    /// Whether it voted for this candidate.
    pub is_for: bool,
    /// The term and the index of the last entry in the voter's log, as it is now. A node does not vote for a candidate
    /// whose log ends earlier than its own (§5.4.1). Nodes do not report the term of an entry in a snapshot.
    pub log_end: (Option<Term>, LogIndex),
    /// Why it did or did not vote for this candidate.
    pub why: VoteClaim,
}

/// What the page claims about a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum VoteClaim {
    /// It is the candidate, and has counted its own vote.
    OwnVote,
    /// The candidate has counted its vote.
    Counted,
    /// It has voted for the candidate, which has not counted this vote.
    NotCounted,
    /// It has lost its disk.
    Rejoining,
    /// It is down, and in a term before this one.
    DownBefore(Term),
    /// It runs, and is in a term before this one.
    Before(Term),
    /// It is in this later term.
    Later(Term),
    /// It has voted for itself.
    ForItself,
    /// It has voted for this other node.
    For(NodeId),
    /// It has not voted, and its log is newer than the candidate's.
    NewerLog,
    /// It has not voted in the candidate's term.
    NoVote,
}

impl Display for VoteClaim {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        match self {
            VoteClaim::OwnVote => f.write_str("voted for itself when it became a candidate"),
            VoteClaim::Counted => f.write_str("gave its vote"),
            VoteClaim::NotCounted => f.write_str("gave its vote, but it has not been counted"),
            VoteClaim::Rejoining => f.write_str("has lost its disk, and has not caught up"),
            VoteClaim::DownBefore(term) => write!(f, "is down and does not know {term}"),
            VoteClaim::Before(term) => write!(f, "does not know {term} yet"),
            VoteClaim::Later(term) => write!(f, "is already in {term}"),
            VoteClaim::ForItself => f.write_str("voted for itself"),
            VoteClaim::For(other) => write!(f, "voted for {other}"),
            VoteClaim::NewerLog => f.write_str("its own log is newer"),
            VoteClaim::NoVote => f.write_str("knows of no vote of its own in this term"),
        }
    }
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
            why: match is_for {
                true if voter.id == node.id => VoteClaim::OwnVote,
                true => VoteClaim::Counted,
                false => did_not(node, voter),
            },
        }
    };
    let counts =
        |voter: &&Node| status.configuration.standing(voter.id) == Standing::Voter || status.votes.contains(&voter.id);
    cluster.nodes().filter(counts).map(vote).collect()
}

/// Counts the votes for a leader or candidate. Returns `None` if the members or the rules may have changed since its
/// election.
pub fn tally(candidate: &Node) -> Option<Tally> {
    let status = candidate.status.as_ref()?;
    let is_older = status.configuration_index == LogIndex::ZERO
        || status.role != raft_core::Role::Leader
        || candidate.entry(status.configuration_index).is_some_and(|entry| entry.term < status.term);
    let votes = (candidate.vote_threshold).count(&status.configuration, &|id| status.votes.contains(&id));
    let is_won_otherwise = status.role == raft_core::Role::Leader && !votes.weakest().is_enough();
    (is_older && !is_won_otherwise).then(|| votes.weakest())
}

fn did_not(candidate: &Node, voter: &Node) -> VoteClaim {
    let term = candidate.term();
    // A node that is down has only what it had flushed.
    let (known, choice) = match &voter.status {
        Some(status) if voter.is_up() => (status.term, status.voted_for),
        Some(status) => (status.durable_hard_state.term, status.durable_hard_state.voted_for),
        None => (voter.term(), None),
    };
    let is_newer = |own: (Option<Term>, LogIndex), other: (Option<Term>, LogIndex)| other.0.is_some() && own > other;
    match choice.filter(|choice| *choice != NodeId::NOBODY) {
        _ if voter.is_rejoining() => VoteClaim::Rejoining,
        _ if known < term && !voter.is_up() => VoteClaim::DownBefore(term),
        _ if known < term => VoteClaim::Before(term),
        _ if known > term => VoteClaim::Later(known),
        Some(other) if other == candidate.id => VoteClaim::NotCounted,
        Some(other) if other == voter.id => VoteClaim::ForItself,
        Some(other) => VoteClaim::For(other),
        None if voter.is_up() && is_newer(log_end(voter), log_end(candidate)) => VoteClaim::NewerLog,
        None => VoteClaim::NoVote,
    }
}

fn log_end(node: &Node) -> (Option<Term>, LogIndex) {
    let last = node.last_index();
    let of_empty_log = (last == LogIndex::ZERO).then_some(Term(0));
    (node.entry(last).map(|entry| entry.term).or(of_empty_log), last)
}

#[cfg(test)]
mod tests {
    use raft_core::Role;
    use story::cluster::{RunState, example};

    use super::*;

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
            node.status.as_mut().unwrap().voted_for = Some(id(3));
        });
        cluster.set(id(5), |node| node.power = RunState::Off);
        let said: Vec<String> = votes(&cluster, id(1)).into_iter().map(|vote| vote.why.to_string()).collect();
        assert_eq!(
            said,
            [
                "voted for itself when it became a candidate",
                "gave its vote",
                "voted for itself",
                "does not know term 3 yet",
                "gave its vote",
            ]
        );
        assert!(votes(&cluster, id(2)).is_empty(), "a follower was not elected");
    }
}
