//! What could have gone otherwise in an episode, and how that ends: as data, and in words.

use std::fmt;

use ftqueue::Operation;
use node::protocol::QueueSummary;
use page_protocol::{Harm, restates_rule};
use raft_core::{Duration, Instant, NodeId, Rule, Standing, Term};
use serde::{Deserialize, Serialize};
use trace::Guarantee;

use crate::cluster::{Cluster, Node};
use crate::diagnosis::{is_reached, queue_source, reaches_majority, rival_leader, takes_part, works};
use crate::episodes::{NAMED_MAX, call_name, listed, named};
use crate::quorum::Tally;

/// A kind of [`Change`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "`Change` explains them")]
pub enum Kind {
    First,
    Tie,
    Lost,
    Earlier,
    Without,
    Crash,
    CutOff,
}

impl Kind {
    /// All kinds, in the order in which the page tries them.
    pub const ALL: [Kind; 7] =
        [Kind::First, Kind::Tie, Kind::Without, Kind::Lost, Kind::Earlier, Kind::Crash, Kind::CutOff];

    /// Returns its name in the list of what was tried.
    pub fn name(self) -> &'static str {
        match self {
            Kind::First => "Another node is first",
            Kind::Tie => "The votes are split",
            Kind::Lost => "Messages get lost",
            Kind::Earlier => "The crash comes earlier",
            Kind::Without => "Raft lacks a rule",
            Kind::Crash => "The leader crashes meanwhile",
            Kind::CutOff => "The leader is cut off before",
        }
    }
}

/// One thing that goes otherwise. Links store it, so a new variant comes last.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Change {
    /// The timer of this node runs out at this instant, and those of the others later.
    First(NodeId, Instant),
    /// The messages of this kind that a node sends at this instant get lost.
    Lost(NodeId, Instant, Messages),
    /// The crash of this node comes so much earlier.
    Earlier(NodeId, Duration),
    /// The nodes do not follow this rule.
    Without(Rule),
    /// This node crashes at this instant.
    Crash(NodeId, Instant),
    /// This node is cut off just before the episode.
    CutOff(NodeId),
    /// The timers of these nodes run out together at this instant, without pre-vote.
    Tie(Candidates, Instant),
    /// The nodes follow this rule, which the run has switched off.
    With(Rule),
    /// The nodes follow Raft: no line is edited, and no rule is ever off.
    AllRules,
}

/// Some of the first 64 nodes, as one bit for each.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Candidates(u64);

impl Candidates {
    /// Returns the nodes in ascending order.
    pub fn iter(self) -> impl Iterator<Item = NodeId> {
        (0..64).filter(move |bit| self.0 >> bit & 1 == 1).map(|bit| NodeId(bit + 1))
    }
}

impl FromIterator<NodeId> for Candidates {
    fn from_iter<I: IntoIterator<Item = NodeId>>(nodes: I) -> Candidates {
        let bits = nodes.into_iter().filter_map(|id| 1_u64.checked_shl(u32::from(id.0).checked_sub(1)?));
        Candidates(bits.fold(0, |all, bit| all | bit))
    }
}

/// What a node sends to all others at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Messages {
    /// Requests for votes.
    Votes,
    /// Requests for pre-votes.
    PreVotes,
    /// New entries.
    Copies,
}

impl Change {
    /// Returns its question. `title` returns the title of a rule.
    pub fn question(self, title: &dyn Fn(Rule) -> String) -> String {
        match self {
            Change::First(node, _) => format!("What if {node} had been first?"),
            Change::Lost(node, _, Messages::Votes) => format!("What if {node}’s requests for votes had been lost?"),
            Change::Lost(node, _, Messages::PreVotes) => {
                format!("What if {node}’s requests for pre-votes had been lost?")
            }
            Change::Lost(node, _, Messages::Copies) => format!("What if the copies from {node} had been lost?"),
            Change::Earlier(node, by) => format!("What if {node} had crashed {} ms earlier?", by.0 / 1_000),
            Change::Without(rule) => format!("What if Raft lacked the rule “{}”?", title(rule)),
            Change::Crash(node, _) => format!("What if the leader, {node}, had crashed meanwhile?"),
            Change::CutOff(node) => format!("What if the leader, {node}, had been cut off before?"),
            Change::Tie(..) => "What if the votes had been split?".to_owned(),
            Change::With(rule) => format!("The same moves with the rule “{}”", title(rule)),
            Change::AllRules => "The same moves with the rule".to_owned(),
        }
    }

    /// Returns the sentence that tells it, unless the story does.
    pub fn sentence(self) -> Option<String> {
        match self {
            Change::Lost(node, ..) => Some(format!("These messages of {node} get lost. No node receives them.")),
            Change::With(rule) => Some(refusal_of(rule).to_owned()),
            Change::AllRules => Some("Here Raft goes another way.".to_owned()),
            _ => None,
        }
    }
}

/// Returns what the rule of a dare demands. It is about Raft in general, because any moves can lead there.
fn refusal_of(rule: Rule) -> &'static str {
    match rule {
        Rule::FullMajority => "The rule says no: only more than half of all nodes can decide.",
        Rule::DeduplicateInMachine => "The rule says no: a write that has already counted changes nothing.",
        Rule::CompareLogsBeforeVoting => "The rule says no: a candidate with an older log gets no vote.",
        Rule::WaitForFsync => "The rule says no: a copy that is not on disk does not count.",
        Rule::CommitOwnTermOnly => "The rule says no: copies of an entry from an earlier term commit nothing.",
        _ => "Here the rule says no.",
    }
}

/// What a run has come to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Outcome {
    /// The leader that reaches a majority, with its term.
    pub leader: Option<(NodeId, Term)>,
    /// A second leader that can commit.
    pub rival: Option<NodeId>,
    /// The queues with items, as the stage shows them. `None` if no running node has applied anything.
    pub queues: Option<Vec<QueueSummary>>,
    /// The first guarantee that was violated.
    pub violation: Option<Guarantee>,
    /// The most telling harm that its end shows.
    pub harm: Option<Harm>,
    /// A call without an answer.
    pub waiting: Option<Operation>,
    /// Whether the checkers have judged it, and all rules are on.
    pub is_judged: bool,
}

impl Outcome {
    /// Returns the outcome of a cluster with this verdict.
    pub fn of(cluster: &Cluster, violation: Option<Guarantee>, is_judged: bool, waiting: Option<Operation>) -> Outcome {
        // An edit can ask for more than a majority.
        let has_majority = |leader: &Node| {
            let counts = |id| (cluster.node(id)).is_some_and(|it| takes_part(it) && is_reached(cluster, leader, it));
            reaches_majority(cluster, leader) || Tally::of(cluster.configuration(), &counts).is_enough()
        };
        let leader = cluster.leader().filter(|node| works(node) && has_majority(node));
        let applied = |node: &&Node| node.status.as_ref().map_or(0, |status| status.last_applied.0);
        let informed = queue_source(cluster).filter(|node| node.is_up() && applied(node) > 0);
        Outcome {
            leader: leader.map(|node| (node.id, node.term())),
            queues: informed.map(|node| node.queues.queues.iter().filter(|it| it.size > 0).cloned().collect()),
            rival: rival_leader(cluster).map(|node| node.id),
            violation,
            harm: None,
            waiting,
            is_judged: is_judged && cluster.follows_raft(),
        }
    }

    /// Counts the items in all queues.
    pub fn items(&self) -> Option<u64> {
        Some(self.queues.as_ref()?.iter().map(|queue| queue.size).sum())
    }
}

/// The outcomes of a run and of its what-if.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ending {
    /// That of the run.
    pub real: Outcome,
    /// That of the what-if.
    pub other: Outcome,
}

impl Ending {
    /// Returns a sentence for each difference, the most important first.
    pub fn differences(&self) -> Vec<String> {
        let Ending { real, other } = self;
        if let Some(harm) = real.harm.filter(|_| other.is_judged && other.violation.is_none() && other.harm.is_none()) {
            return vec!["With the rule, the same moves do no harm.".to_owned(), format!("Without it: {harm}")];
        }
        let verdict = match (real.violation, other.violation) {
            (was, Some(now)) if was != Some(now) && restates_rule(now) => {
                Some(format!("A wrong step violates “{}”.", now.name()))
            }
            (was, Some(now)) if was != Some(now) => Some(format!("The run violates the guarantee “{}”.", now.name())),
            (Some(Guarantee::CommitsInTime), None) if other.is_judged => {
                Some("With the rule, the cluster is not stuck: the test write gets through.".to_owned())
            }
            (Some(Guarantee::Converges), None) if other.is_judged => {
                Some("With the rule, the cluster finishes its work.".to_owned())
            }
            (Some(was), None) if other.is_judged => Some(format!("The guarantee “{}” holds.", was.name())),
            _ => None,
        };
        let leader = match (real.leader, other.leader) {
            (Some((was, _)), _) if other.rival == Some(was) && real.rival.is_none() => None,
            (Some((was, _)), Some((now, _))) if was != now => Some(format!("{now} leads instead of {was}.")),
            (Some((_, was)), Some((node, now))) if was != now => {
                Some(format!("{node} leads in {now} instead of {was}."))
            }
            (Some(_), None) => Some("No leader has a majority.".to_owned()),
            (None, Some((now, _))) => {
                Some(format!("{now} leads. At the end of the episode itself, no leader had a majority."))
            }
            _ => None,
        };
        let counts = real.items().zip(other.items()).filter(|(was, now)| was != now);
        let items = counts.map(|(was, now)| match (&other.waiting, real.queues.as_deref(), other.queues.as_deref()) {
            (Some(call @ Operation::Write(_)), ..) if real.waiting.is_none() => {
                format!("“{}” has no answer yet, and no effect.", call_name(call))
            }
            (_, Some([one]), Some([two])) if was.max(now) <= 5 => {
                format!("The queue has {} instead of {}.", listed(&two.items), listed(&one.items))
            }
            _ => format!("The number of items is {now} instead of {was}."),
        });
        let harm = (other.harm.filter(|_| other.harm != real.harm)).map(|harm| harm.to_string());
        let rivals = other.leader.zip(other.rival).filter(|_| real.rival.is_none());
        let rivals = rivals.map(|((one, _), two)| format!("{one} and {two} both lead, and both can commit."));
        [harm, rivals, verdict, leader, items].into_iter().flatten().collect()
    }

    /// Returns a sentence about what is true in both, if anything is.
    pub fn common(&self) -> Option<String> {
        let Ending { real, other } = self;
        let holds = |it: &Outcome| it.is_judged && it.violation.is_none();
        // After a violation, the nodes of one run can have different queues.
        let are_equal = real.queues == other.queues && real.violation.or(other.violation).is_none();
        match real.queues.as_deref().filter(|_| are_equal) {
            Some([queue]) if queue.size == 1 => Some(format!("In both, {} is kept.", listed(&queue.items))),
            Some([queue]) if queue.size <= NAMED_MAX as u64 => {
                Some(format!("In both, {} are kept.", listed(&queue.items)))
            }
            Some([_, ..]) => Some(format!("In both, {} items are kept.", real.items()?)),
            _ if holds(real) && holds(other) => Some("In both, every guarantee of Raft holds.".to_owned()),
            _ if real.rival.or(other.rival).is_some() => None,
            _ => {
                (real.leader.filter(|_| real.leader == other.leader)).map(|(node, _)| format!("In both, {node} leads."))
            }
        }
    }
}

/// Why a node does not win an election even if it is first.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Hindrance {
    /// It has crashed or is paused.
    Halted(NodeId),
    /// It has no vote.
    NoVoter(NodeId),
    /// It reaches no majority.
    Apart(NodeId),
    /// These voters have newer logs, and the others are no majority.
    OlderLog(NodeId, Vec<NodeId>),
    /// A majority still hears this leader.
    Led(NodeId, NodeId),
    /// It has won already.
    HasWon(NodeId),
    /// Nothing forbids it, but the run in which it is first ends otherwise.
    Unlucky(NodeId),
    /// The run in which it is first ends otherwise. The nodes follow an edit, so no rule of Raft need be the reason.
    Edited(NodeId),
}

impl Hindrance {
    /// Returns what is in the way of a node at the beginning of an election.
    pub fn of(cluster: &Cluster, id: NodeId) -> Hindrance {
        let Some(node) = cluster.node(id).filter(|node| works(node)) else {
            return Hindrance::Halted(id);
        };
        let end = |node: &Node| (node.last_term(), node.last_index());
        let votes =
            |voter: &Node| voter.standing == Standing::Voter && takes_part(voter) && is_reached(cluster, node, voter);
        let leader = cluster.leader().filter(|leader| works(leader) && reaches_majority(cluster, leader));
        if node.non_voter().is_some() {
            Hindrance::NoVoter(id)
        } else if !cluster.edits.is_empty() {
            Hindrance::Edited(id)
        } else if !reaches_majority(cluster, node) {
            Hindrance::Apart(id)
        } else if !cluster.tally_for(node, &|voter| votes(voter) && end(voter) <= end(node)).is_enough() {
            let newer = cluster.nodes().filter(|voter| votes(voter) && end(voter) > end(node));
            Hindrance::OlderLog(id, newer.map(|voter| voter.id).collect())
        } else {
            leader
                .filter(|leader| leader.id != id)
                .map_or(Hindrance::Unlucky(id), |leader| Hindrance::Led(id, leader.id))
        }
    }
}

impl fmt::Display for Hindrance {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Hindrance::Halted(node) => write!(f, "{node} cannot win: it is crashed or paused during this election."),
            Hindrance::NoVoter(node) => write!(f, "{node} cannot win: it is no voter."),
            Hindrance::Apart(node) => write!(f, "{node} cannot win: it reaches no majority."),
            Hindrance::OlderLog(node, newer) => write!(
                f,
                "{node} cannot win: its log is older than that of {}. No node votes for an older log, and the rest is no majority.",
                named(newer)
            ),
            Hindrance::Led(node, leader) => {
                write!(f, "{node} does not win: {leader} still leads, and reaches a majority.")
            }
            Hindrance::Edited(node) => write!(f, "In this edited run, being first does not make {node} the leader."),
            Hindrance::HasWon(node) => write!(f, "{node} has won this election. Choose another node."),
            Hindrance::Unlucky(node) => {
                write!(f, "The log of {node} is good enough, but being first does not make it the leader here.")
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_leader_that_still_leads_beside_another_is_not_called_replaced() {
        let led_by = |id, rival| Outcome {
            leader: Some((NodeId(id), Term(2))),
            rival,
            queues: None,
            violation: None,
            harm: None,
            waiting: None,
            is_judged: false,
        };
        let ending = Ending { real: led_by(1, None), other: led_by(2, Some(NodeId(1))) };
        assert_eq!(ending.differences(), ["Node 2 and Node 1 both lead, and both can commit."]);
        assert_eq!(ending.common(), None);
    }
}
