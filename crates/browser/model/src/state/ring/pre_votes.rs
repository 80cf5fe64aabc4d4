//! Says which pre-votes the folded page passes over: those that only precede an election.

use node::protocol::MessageSummary;
use raft_core::Role;
use story::cluster::{Cluster, Node};
use story::diagnosis::reaches_majority;
use story::flights::Flight;

/// Reports whether a node asks for pre-votes, and neither a cut nor a working leader is in its way.
pub fn will_pass_pre_vote(cluster: &Cluster, node: &Node) -> bool {
    node.role() == Some(Role::PreCandidate) && may_be_elected(cluster, node)
}

/// Reports whether a message belongs to such a pre-vote. A refusal is always worth its word.
pub fn is_passing_pre_vote(cluster: &Cluster, flight: &Flight) -> bool {
    match flight.summary {
        MessageSummary::PreVote { .. } => (cluster.node(flight.id.from))
            .is_some_and(|node| node.role() != Some(Role::PreCandidate) || may_be_elected(cluster, node)),
        MessageSummary::PreVoteAnswer { granted, .. } => granted,
        _ => false,
    }
}

fn may_be_elected(cluster: &Cluster, node: &Node) -> bool {
    let is_led = || {
        cluster
            .nodes()
            .any(|leader| leader.role() == Some(Role::Leader) && !leader.paused && reaches_majority(cluster, leader))
    };
    reaches_majority(cluster, node) && !is_led()
}

#[cfg(test)]
mod tests {
    use raft_core::NodeId;
    use story::cluster::example;

    use super::*;

    #[test]
    fn only_a_pre_vote_that_nothing_stops_is_passed_over() {
        let passes = |cluster: &Cluster| will_pass_pre_vote(cluster, cluster.node(NodeId(1)).unwrap());
        let mut cluster = example(&[(Role::PreCandidate, 1), (Role::Follower, 1), (Role::Follower, 1)]);
        assert!(passes(&cluster));
        cluster.set(NodeId(1), |node| node.cut = vec![NodeId(2), NodeId(3)]);
        assert!(!passes(&cluster));
        assert!(!passes(&example(&[(Role::PreCandidate, 1), (Role::Leader, 1), (Role::Follower, 1)])));
    }
}
