//! Whether the cluster can commit anything, by the [diagnosis](story::diagnosis).

use std::fmt::{self, Display, Formatter};

use raft_core::{NodeId, Role, Term};
use story::cluster::{Cluster, Node};
use story::diagnosis::{can_foresee, lacks_data, may_follow, shortage, takes_part};
use story::quorum::{Majorities, Tally};

/// Whether writes can be committed, with the reason.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Availability {
    /// Whether they can be committed now, or as soon as there is a leader.
    pub is_available: bool,
    /// The claim in words.
    pub text: String,
    /// The claim as data.
    pub claim: AvailabilityClaim,
}

/// The claim that the cluster is in a condition, while so many voters work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AvailabilityClaim {
    /// The condition.
    pub condition: Condition,
    /// The voters that run, are not paused, and have their data and disk space.
    pub working: Majorities,
    /// Whether it also says that pushes wait, if there is no majority. With a rule off, fewer nodes may suffice.
    pub foresees: bool,
    /// Whether the nodes follow an edit. They may need other numbers than a majority then, and these may not suffice.
    pub is_edited: bool,
}

/// What working nodes and open links allow.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Condition {
    /// The page does not observe so many voters.
    PartlyShown(usize),
    /// No node runs, and none has reported which nodes are voters.
    NoneHasRun,
    /// Too few voters work.
    TooFew,
    /// Too few voters work, and some that run have lost their disks.
    TooFewWithData,
    /// No node reaches a majority.
    Split,
    /// A node reaches a majority, but none leads.
    NoLeader,
    /// This leader is paused, or has no disk space.
    LeaderStalls(NodeId),
    /// This leader reaches no majority that would follow it.
    LeaderLacksMajority(NodeId),
    /// This leader reaches a majority that would follow it.
    Led(NodeId),
}

/// Returns what nodes and links allow: some node must reach a majority in both directions, itself included (§5.2,
/// §5.3).
pub fn availability(cluster: &Cluster) -> Availability {
    let configuration = cluster.configuration();
    let working = (cluster.threshold()).count(configuration, &|id| cluster.node(id).is_some_and(takes_part));
    let hidden = configuration.voters().filter(|id| cluster.node(*id).is_none()).count();
    let lacking = working.weakest();
    let condition = match cluster.leader() {
        _ if cluster.nodes().all(|node| !node.is_up() && node.status.is_none()) => Condition::NoneHasRun,
        _ if hidden > 0 => Condition::PartlyShown(hidden),
        _ if lacks_data(cluster) && cluster.nodes().any(Node::is_rejoining) => Condition::TooFewWithData,
        _ if lacks_data(cluster) => Condition::TooFew,
        _ if shortage(cluster).is_some() => Condition::Split,
        None => Condition::NoLeader,
        Some(leader) if !takes_part(leader) => Condition::LeaderStalls(leader.id),
        Some(leader) if !would_follow(cluster, leader).is_enough() => Condition::LeaderLacksMajority(leader.id),
        Some(leader) => Condition::Led(leader.id),
    };
    let claim =
        AvailabilityClaim { condition, working, foresees: can_foresee(cluster), is_edited: !cluster.edits.is_empty() };
    Availability {
        is_available: match condition {
            Condition::PartlyShown(hidden) => lacking.count + hidden >= lacking.needed,
            Condition::NoneHasRun | Condition::TooFew | Condition::TooFewWithData | Condition::Split => false,
            _ => true,
        },
        text: claim.to_string(),
        claim,
    }
}

impl Display for AvailabilityClaim {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let Majorities { voters, new_voters } = self.working;
        let Tally { count: runs, needed, all } = self.working.weakest();
        let working = match new_voters {
            None => format!("{runs} of {all} run, {needed} needed"),
            Some(new) => format!(
                "{} of {} old and {} of {} new run, {} and {} needed",
                voters.count, voters.all, new.count, new.all, voters.needed, new.needed
            ),
        };
        match (self.condition, new_voters) {
            (Condition::PartlyShown(hidden), _) => {
                write!(f, "{runs} of {all} run, {hidden} not shown, {needed} needed")
            }
            (Condition::NoneHasRun, _) => f.write_str("unavailable: no node runs; pushes wait"),
            _ if self.is_edited => f.write_str(&working),
            (Condition::TooFew | Condition::TooFewWithData | Condition::Split, _) if !self.foresees => {
                write!(f, "no majority: {working}")
            }
            (Condition::TooFewWithData, None) => {
                write!(f, "unavailable: {runs} of {all} run with their data, {needed} needed")
            }
            (Condition::TooFew | Condition::TooFewWithData, _) => write!(f, "unavailable: {working}; pushes wait"),
            (Condition::Split, None) => {
                write!(f, "unavailable: {runs} of {all} run, no {needed} reach each other; pushes wait")
            }
            (Condition::Split, Some(_)) => f.write_str("unavailable: no node reaches both majorities; pushes wait"),
            (Condition::NoLeader, _) => write!(f, "no leader yet: {working}"),
            (Condition::LeaderStalls(_), _) => write!(f, "the leader stalls: {working}"),
            (Condition::LeaderLacksMajority(_), _) => write!(f, "the leader has no majority: {working}"),
            (Condition::Led(_), _) => write!(f, "available: {working}"),
        }
    }
}

/// Counts the voters that would take new entries from a leader, and whose answers would reach it.
fn would_follow(cluster: &Cluster, leader: &Node) -> Tally {
    cluster.tally_for(leader, &|node| takes_part(node) && may_follow(cluster, leader, node))
}

/// The claim that a node believes that it leads a term, although it is not the cluster's leader.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SecondLeader {
    /// The node.
    pub node: NodeId,
    /// Its term.
    pub term: Term,
    /// The cluster's leader, if there is one.
    pub beside: Option<NodeId>,
    /// What it can still do, as long as nodes and links stay as they are.
    pub outlook: Outlook,
}

/// What a second leader can still do.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outlook {
    /// It has the same term as the cluster's leader.
    SameTerm,
    /// It reaches a majority that knows of no later term.
    MayBeFollowed,
    /// It cannot commit entries that it appends from now on. Acknowledgements of earlier ones may still arrive.
    MayFinish,
    /// It has committed its whole log, and cannot commit entries that it appends from now on.
    NothingNew,
    /// A rule is off or a line is edited, so the page cannot say.
    Unknown,
}

/// Describes a node that leads beside the leader: it does not know a later term yet, or both were elected in one term.
pub fn deposed_leader(cluster: &Cluster) -> Option<String> {
    second_leader(cluster).map(|claim| claim.to_string())
}

/// Returns the claim that [`deposed_leader`] puts into words.
pub fn second_leader(cluster: &Cluster) -> Option<SecondLeader> {
    let leader = cluster.leader();
    let beside = leader.map(|leader| leader.id);
    let old = cluster.nodes().find(|node| node.role() == Some(Role::Leader) && Some(node.id) != beside)?;
    let outlook = if leader.is_some_and(|leader| leader.term() == old.term()) {
        Outlook::SameTerm
    } else if !cluster.follows_raft() {
        Outlook::Unknown
    } else if would_follow(cluster, old).is_enough() {
        Outlook::MayBeFollowed
    } else if old.status.as_ref()?.commit_index < old.last_index() {
        Outlook::MayFinish
    } else {
        Outlook::NothingNew
    };
    Some(SecondLeader { node: old.id, term: old.term(), beside, outlook })
}

impl Display for SecondLeader {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let SecondLeader { node, term, .. } = self;
        let outlook = match (self.outlook, self.beside) {
            (Outlook::SameTerm, Some(leader)) => return write!(f, "{leader} and {node} both lead {term}"),
            (Outlook::SameTerm | Outlook::MayBeFollowed, _) => "a majority may still follow it",
            (Outlook::MayFinish, _) => "it can at most finish earlier writes",
            (Outlook::NothingNew, _) => "it cannot commit a new write",
            (Outlook::Unknown, _) => "Raft is changed",
        };
        let also = if self.beside.is_some() { "also " } else { "" };
        write!(f, "{node} ({term}) {also}believes that it leads; {outlook}")
    }
}

#[cfg(test)]
mod tests {
    use story::cluster::example;

    use super::*;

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
    fn half_of_the_voters_suffice_without_the_rule_for_majorities() {
        let mut cluster = five();
        cluster.set_rules(raft_core::Rules::without(raft_core::Rule::FullMajority));
        for id in [3, 4, 5].map(NodeId) {
            cluster.stopped(id, raft_core::Instant(0), None);
        }
        assert_eq!(said(&cluster), "available: 2 of 5 run, 2 needed");
    }

    #[test]
    fn all_run_and_none_reaches_enough() {
        let mut cluster = five();
        // Two pairs and one node alone. One cut direction is enough, because then no answer arrives.
        for (one, other) in [(1, 3), (1, 4), (5, 1), (2, 3), (4, 2), (2, 5), (3, 5), (5, 4)] {
            cut(&mut cluster, one, other);
        }
        assert_eq!(said(&cluster), "unavailable: 5 of 5 run, no 3 reach each other; pushes wait");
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
            assert_eq!(deposed_leader(&cluster), Some(format!("Node {leader} and Node {other} both lead term 2")));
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
            Some("Node 4 (term 3) also believes that it leads; it cannot commit a new write")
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
        assert_eq!(said(&cluster), "the leader has no majority: 5 of 5 run, 3 needed");
        assert_eq!(deposed_leader(&cluster), None);
        cluster.set(NodeId(4), |node| {
            if let Some(status) = &mut node.status {
                (status.role, status.term) = (Role::Leader, Term(3));
            }
        });
        assert_eq!(said(&cluster), "available: 5 of 5 run, 3 needed");
        assert_eq!(
            deposed_leader(&cluster).as_deref(),
            Some("Node 1 (term 2) also believes that it leads; it cannot commit a new write")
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
            Some("Node 1 (term 2) believes that it leads; it cannot commit a new write")
        );
    }
}
