//! The sentences that only the run of a changed Raft has: where an edit first decides otherwise, which guard stands in its way, and
//! what a search does to a disk.

use std::fmt;

use raft_core::{Edit, IgnoreReason, Line, NodeId, Role, Term, ValueKind};
use serde::{Deserialize, Serialize};
use trace::edits::{FirstDifference, value, with_values};

use crate::cluster::{Cluster, Node};

/// The most characters of an edit with its values that a sentence quotes. *Why?* shows a longer one.
const QUOTED_MAX: usize = 32;

/// A statement about nodes that follow an edit, or lack a rule.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the comment of each variant explains its fields")]
pub enum OfChange {
    /// The node comes to the line of this edit.
    Asks { node: NodeId, edit: Edit },
    /// The line has these arguments there. [`OfChange::Decides`] follows.
    Sees { node: NodeId, edit: Edit, arguments: Vec<u64> },
    /// With these arguments, the edit gives the node another result than Raft, and that has an effect.
    Decides { node: NodeId, edit: Edit, arguments: Vec<u64> },
    /// The node ignores a message of `from`, because of a check that figure 2 does not have.
    Guards { node: NodeId, from: NodeId, guard: Guard },
    /// The leader becomes a follower because of a message, whose term need not be newer.
    StopsLeading { node: NodeId },
    /// The node has just crashed, and its disk keeps only the first part of its unfinished writes.
    Torn { node: NodeId },
    /// The node has just crashed, and a bit of its log has flipped.
    Flipped { node: NodeId },
    /// From now on, a flush of the node fails.
    FlushFails { node: NodeId },
    /// From now on, its disk stores less than it is given.
    StoresLess { node: NodeId },
    /// From now on, none of its flushes ends.
    FlushHangs { node: NodeId },
    /// The disks go back to an earlier instant, except that of this node.
    RolledBack { except: Option<NodeId> },
    /// Since the sentence before, so many further elections were won, and no action has come.
    GoesOnSo { elections: usize },
    /// No node leads at the end of a stall, and this is the highest term.
    Leaderless { term: Term },
    /// At the end of a stall, so many nodes are candidates in one term that the other running nodes can give none of them a majority.
    VotesSplit { candidates: usize, term: Term },
}

/// A check of FTQueue that never fails with Raft's own lines.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Guard {
    /// The message contradicts an entry that the node has committed.
    Committed,
    /// The node leads this term, or follows another leader of it.
    OneLeader,
    /// No correct node sends such a message.
    Malformed,
}

impl Guard {
    /// Returns the guard that ignores a message for this reason, if one does.
    pub fn of(reason: IgnoreReason) -> Option<Guard> {
        match reason {
            IgnoreReason::ContradictsCommitted { .. } => Some(Guard::Committed),
            IgnoreReason::SecondLeader { .. } => Some(Guard::OneLeader),
            IgnoreReason::Malformed { .. } => Some(Guard::Malformed),
            _ => None,
        }
    }
}

impl OfChange {
    /// Returns the statements about the first difference, which this edit has made.
    pub fn of_difference(first: &FirstDifference, edit: &Edit) -> Vec<OfChange> {
        let (node, values) = (first.node, || (edit.clone(), first.arguments.clone()));
        let mut all = vec![OfChange::Asks { node, edit: edit.clone() }];
        // The picture shows the number of voters, so only an edit that is too long to quote needs it in words.
        let is_plain = matches!(edit.line(), Line::VotesNeeded | Line::CopiesNeeded)
            && with_values(edit, &first.arguments).len() <= QUOTED_MAX;
        if !is_plain && situation(node, edit.line(), &first.arguments).is_some() {
            let (edit, arguments) = values();
            all.push(OfChange::Sees { node, edit, arguments });
        }
        let (edit, arguments) = values();
        all.push(OfChange::Decides { node, edit, arguments });
        all
    }

    /// Returns the statements about a stall without a leader.
    pub(crate) fn of_leaderless(cluster: &Cluster) -> Vec<OfChange> {
        let term = cluster.term();
        let stands = |node: &&Node| node.role() == Some(Role::Candidate) && node.term() == term;
        let candidates = cluster.nodes().filter(stands).count();
        let others = cluster.nodes().filter(|node| node.is_up()).count() - candidates;
        let is_split = candidates > 1 && 2 * (others + 1) <= cluster.nodes().count();
        let split = is_split.then_some(OfChange::VotesSplit { candidates, term });
        split.into_iter().chain([OfChange::Leaderless { term }]).collect()
    }

    /// Returns the node that it is about.
    pub(crate) fn actor(&self) -> Option<NodeId> {
        match *self {
            OfChange::Asks { node, .. }
            | OfChange::Sees { node, .. }
            | OfChange::Decides { node, .. }
            | OfChange::Guards { node, .. }
            | OfChange::FlushFails { node }
            | OfChange::StoresLess { node }
            | OfChange::FlushHangs { node }
            | OfChange::Torn { node }
            | OfChange::Flipped { node }
            | OfChange::StopsLeading { node } => Some(node),
            OfChange::RolledBack { except } => except,
            OfChange::GoesOnSo { .. } | OfChange::Leaderless { .. } | OfChange::VotesSplit { .. } => None,
        }
    }
}

impl fmt::Display for OfChange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            OfChange::Asks { node, edit } => format!("{node} reaches the edited line: {}", edit.line().question()),
            OfChange::Sees { node, edit, arguments } => situation(*node, edit.line(), arguments).unwrap_or_default(),
            OfChange::Leaderless { term } => format!("No node leads, although the elections have come to {term}."),
            OfChange::VotesSplit { candidates, term } => {
                format!("{candidates} nodes stand in {term} at once. Each votes for itself, so the votes split.")
            }
            OfChange::Decides { node, edit, arguments } => decision(*node, edit, arguments),
            OfChange::Guards { node, from, guard } => match guard {
                Guard::Committed => {
                    format!("FTQueue’s own guard: {node} never drops a committed entry, so it ignores {from}.")
                }
                Guard::OneLeader => {
                    format!("FTQueue’s own guard: {node} knows another leader of this term, so it ignores {from}.")
                }
                Guard::Malformed => {
                    format!("FTQueue’s own guard: {node} ignores a message of {from} that no correct node sends.")
                }
            },
            OfChange::StopsLeading { node } => format!("{node} gets a message, and stops leading."),
            OfChange::Torn { node } => format!("{node} was writing. Only the first part of that reaches its disk."),
            OfChange::Flipped { node } => format!("On the disk of {node}, a bit flips in the middle of the log."),
            OfChange::FlushFails { node } => format!("The disk of {node} gets a fault: it fails to flush."),
            OfChange::StoresLess { node } => {
                format!("The disk of {node} gets a fault: it stores less than it is given.")
            }
            OfChange::FlushHangs { node } => format!("The disk of {node} gets a fault: its flushes do not end."),
            OfChange::RolledBack { except: None } => {
                "The cluster is rolled back, and begins another history.".to_owned()
            }
            OfChange::RolledBack { except: Some(node) } => {
                format!("The cluster is rolled back, but {node} keeps the data of the old history.")
            }
            OfChange::GoesOnSo { elections } => format!("It goes on like this, with {elections} more elections."),
        })
    }
}

/// Returns the arguments of a line in words, if they are numbers that the sentence about its decision would not explain.
fn situation(node: NodeId, line: Line, arguments: &[u64]) -> Option<String> {
    use Line as L;
    Some(match (line, arguments) {
        (L::IsUpToDate, [0, 0, 0, 0]) => "Both logs are still empty.".to_owned(),
        (L::IsUpToDate, [their_term, their_index, our_term, our_index]) => format!(
            "The candidate’s last entry is {their_index}, from term {their_term}. {node}’s is {our_index}, from term {our_term}."
        ),
        (L::StepsDown | L::ForgetsVote | L::CountsVote | L::ObeysLeader | L::CountsReply, [theirs, ours]) => {
            format!("The message is from term {theirs}, and {node} is in term {ours}.")
        }
        (L::VotesNeeded | L::CopiesNeeded, [voters]) => format!("The cluster has {voters} voters."),
        (L::ElectionTimeout, [_, shortest, longest]) => {
            format!("Raft draws each timeout between {shortest} and {longest} ms.")
        }
        (L::MatchIndex, [_, confirmed, ours]) => {
            format!("The follower confirms its log up to index {confirmed}. The leader’s log ends at {ours}.")
        }
        (L::MayCommit, [entry, oldest, ours]) => {
            format!(
                "The leader’s term is {ours}, the entry’s {entry}, and that of the oldest uncommitted one {oldest}."
            )
        }
        _ => return None,
    })
}

fn decision(node: NodeId, edit: &Edit, arguments: &[u64]) -> String {
    let (line, result) = (edit.line(), edit.decide(arguments));
    let body = with_values(edit, arguments);
    let quoted = if body == value(line.result(), result) || body.len() > QUOTED_MAX {
        String::new()
    } else if body.contains(char::is_alphabetic) {
        // A translation leaves a quotation as it is.
        [": “", &body, "”"].concat()
    } else {
        [": ", &body].concat()
    };
    match (line.result(), result, line.decide(arguments)) {
        (ValueKind::Bool, 0, _) => format!("{node} says no{quoted}. Raft would say yes."),
        (ValueKind::Bool, ..) => format!("{node} says yes{quoted}. Raft would say no."),
        (ValueKind::Number, _, raft) => format!("{node} says {result}{quoted}. Raft would say {raft}."),
    }
}
