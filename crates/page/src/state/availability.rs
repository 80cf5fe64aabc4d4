//! Decides whether the cluster can commit anything. It checks which nodes can reach each other, not only how many run.

use raft_core::{Role, Standing};

use super::cluster::{Cluster, Node};
use super::quorum::Tally;

/// Whether writes can be committed, with the reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Availability {
    /// Whether they can be committed now, or as soon as there is a leader.
    pub is_available: bool,
    /// A sentence with the numbers that decide it.
    pub text: String,
}

/// Returns what nodes and links allow: some node must reach a majority in both directions, itself included (§5.2,
/// §5.3).
pub fn availability(cluster: &Cluster) -> Availability {
    let Tally {
        count: runs,
        needed,
        all,
    } = cluster.tally(&takes_part);
    let may_lead =
        |node: &&Node| takes_part(node) && (node.standing == Standing::Voter || node.role() == Some(Role::Leader));
    let running: Vec<&Node> = cluster.nodes().filter(may_lead).collect();
    let has_majority = |node: &&Node| {
        cluster
            .tally(&|other| takes_part(other) && cluster.are_linked(node.id, other.id))
            .is_enough()
    };
    let hidden = cluster
        .configuration()
        .voters()
        .filter(|id| cluster.node(*id).is_none())
        .count();
    let (is_available, text) = if hidden > 0 {
        (
            runs + hidden >= needed,
            format!("{runs} of {all} run, {hidden} not shown, {needed} needed"),
        )
    } else if runs < needed && cluster.nodes().any(Node::is_rejoining) {
        (
            false,
            format!("unavailable: {runs} of {all} run with their data, {needed} needed"),
        )
    } else if runs < needed {
        (
            false,
            format!("unavailable: {runs} of {all} run, {needed} needed; pushes wait"),
        )
    } else if !running.iter().any(has_majority) {
        (
            false,
            format!("unavailable: {runs} of {all} run, no {needed} reach each other; pushes wait"),
        )
    } else if !running
        .iter()
        .any(|node| node.role() == Some(Role::Leader) && has_majority(node))
    {
        (true, format!("no leader yet: {runs} of {all} run, {needed} needed"))
    } else {
        (true, format!("available: {runs} of {all} run, {needed} needed"))
    };
    Availability { is_available, text }
}

/// Reports whether a node can acknowledge anything.
fn takes_part(node: &Node) -> bool {
    node.is_up() && !node.paused && node.lacks_room.is_none() && !node.is_rejoining()
}

/// Describes a node that leads beside the leader: it does not know a later term yet, or both were elected in one term.
pub fn deposed_leader(cluster: &Cluster) -> Option<String> {
    let leader = cluster.leader();
    let leads = leader.map(|leader| leader.id);
    let old = cluster
        .nodes()
        .find(|node| node.role() == Some(Role::Leader) && Some(node.id) != leads)?;
    if let Some(leader) = leader.filter(|leader| leader.term() == old.term()) {
        return Some(format!(
            "{} and {} both lead {}: a node voted twice",
            leader.id,
            old.id,
            old.term()
        ));
    }
    let also = if leads.is_some() { "also " } else { "" };
    let would_follow =
        |node: &Node| takes_part(node) && node.term() <= old.term() && cluster.are_linked(old.id, node.id);
    let outlook = if cluster.tally_for(old, &would_follow).is_enough() {
        "a majority may still follow it"
    } else {
        "it can commit nothing"
    };
    Some(format!(
        "{} ({}) {also}believes that it leads; {outlook}",
        old.id,
        old.term()
    ))
}

#[cfg(test)]
mod tests {
    use raft_core::{NodeId, Term};

    use super::*;
    use crate::state::cluster::example;

    fn five() -> Cluster {
        example(&[
            (Role::Leader, 2),
            (Role::Follower, 2),
            (Role::Follower, 2),
            (Role::Follower, 2),
            (Role::Follower, 2),
        ])
    }

    fn cut(cluster: &mut Cluster, one: u8, other: u8) {
        cluster.set(NodeId(one), |node| node.cut.push(NodeId(other)));
    }

    fn said(cluster: &Cluster) -> String {
        availability(cluster).text
    }

    #[test]
    fn a_majority_that_runs_is_enough() {
        let mut cluster = five();
        assert_eq!(said(&cluster), "available: 5 of 5 run, 3 needed");
        for id in [4, 5] {
            cluster.stopped(NodeId(id), raft_core::Instant(0), None);
        }
        assert_eq!(said(&cluster), "available: 3 of 5 run, 3 needed");
        cluster.set(NodeId(3), |node| node.paused = true);
        assert_eq!(said(&cluster), "unavailable: 2 of 5 run, 3 needed; pushes wait");
    }

    #[test]
    fn all_run_and_none_reaches_enough() {
        let mut cluster = five();
        // Two pairs and one node alone. One cut direction is enough, because then no answer arrives.
        for (one, other) in [(1, 3), (1, 4), (5, 1), (2, 3), (4, 2), (2, 5), (3, 5), (5, 4)] {
            cut(&mut cluster, one, other);
        }
        assert_eq!(
            said(&cluster),
            "unavailable: 5 of 5 run, no 3 reach each other; pushes wait"
        );
    }

    /// A node whose disk was wiped votes again, and then two leaders have the same term.
    #[test]
    fn of_two_leaders_of_one_term_the_one_with_more_followers_counts() {
        for (leader, other, followers) in [(1, 4, [1, 1, 1, 4, 4]), (4, 1, [1, 1, 4, 4, 4])] {
            let mut cluster = five();
            for (id, followed) in (1..).zip(followers) {
                cluster.set(NodeId(id), |node| {
                    let Some(status) = &mut node.status else { return };
                    status.leader = Some(NodeId(followed));
                    if id == followed {
                        status.role = Role::Leader;
                    }
                });
            }
            assert_eq!(cluster.leader().map(|node| node.id), Some(NodeId(leader)));
            assert_eq!(
                deposed_leader(&cluster),
                Some(format!(
                    "Node {leader} and Node {other} both lead term 2: a node voted twice"
                ))
            );
        }
    }

    /// Node 3 has elected Node 4, and then lost its disk. With it, the old leader has a majority again.
    #[test]
    fn a_leader_with_a_majority_counts_although_another_has_a_later_term() {
        let mut cluster = example(&[
            (Role::Leader, 2),
            (Role::Follower, 2),
            (Role::Follower, 0),
            (Role::Leader, 3),
            (Role::Follower, 3),
        ]);
        let follow = |cluster: &mut Cluster, id, leader, term| {
            cluster.set(NodeId(id), |node| {
                if let Some(status) = &mut node.status {
                    (status.leader, status.term) = (Some(NodeId(leader)), Term(term));
                }
            });
        };
        for (id, leader, term) in [(1, 1, 2), (2, 1, 2), (4, 4, 3), (5, 4, 3)] {
            follow(&mut cluster, id, leader, term);
        }
        for one in 1..=3 {
            cut(&mut cluster, one, 4);
            cut(&mut cluster, one, 5);
        }
        assert_eq!(
            deposed_leader(&cluster).as_deref(),
            Some("Node 1 (term 2) also believes that it leads; a majority may still follow it")
        );
        follow(&mut cluster, 3, 1, 2);
        assert_eq!(cluster.leader().map(|node| node.id), Some(NodeId(1)));
        assert_eq!(
            deposed_leader(&cluster).as_deref(),
            Some("Node 4 (term 3) also believes that it leads; it can commit nothing")
        );
    }

    /// The old leader reaches only one other node. The other three could elect a leader, but have not yet.
    #[test]
    fn a_leader_without_a_majority_leads_nobody() {
        let mut cluster = five();
        for one in [1, 2] {
            for other in [3, 4, 5] {
                cut(&mut cluster, one, other);
            }
        }
        assert_eq!(said(&cluster), "no leader yet: 5 of 5 run, 3 needed");
        assert_eq!(deposed_leader(&cluster), None);
        cluster.set(NodeId(4), |node| {
            if let Some(status) = &mut node.status {
                (status.role, status.term) = (Role::Leader, Term(3));
            }
        });
        assert_eq!(said(&cluster), "available: 5 of 5 run, 3 needed");
        assert_eq!(
            deposed_leader(&cluster).as_deref(),
            Some("Node 1 (term 2) also believes that it leads; it can commit nothing")
        );
        // The new leader crashes. The others still know its term, so the old leader has no followers.
        for id in [3, 5] {
            cluster.set(NodeId(id), |node| {
                if let Some(status) = &mut node.status {
                    status.term = Term(3);
                }
            });
        }
        cluster.stopped(NodeId(4), raft_core::Instant(0), None);
        assert!(cluster.leader().is_none());
        assert_eq!(
            deposed_leader(&cluster).as_deref(),
            Some("Node 1 (term 2) believes that it leads; it can commit nothing")
        );
    }
}
