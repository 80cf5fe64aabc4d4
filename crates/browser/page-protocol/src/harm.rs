//! Defines harm, for dares, comparisons, the story and the verdict: an answer that a single queue could not have given, two leaders of
//! one term, or two different entries committed at one index.
//!
//! A leader's queue that contradicts earlier answers counts, too: its next pops are such answers. Any other failed check is only a
//! *wrong step*. For example, a leader without a committed entry violates Leader Completeness at once, but does harm only when it commits.

mod answers;
mod evidence;
mod finding;

use std::fmt;

use ftqueue::{Answer, Operation, QueueError};
use node::Node;
use raft_core::{Instant, LogIndex, NodeId, Role, Term};
use serde::{Deserialize, Serialize};

use self::answers::Calls;
pub use self::evidence::{Earlier, Evidence};
pub use self::finding::{Check, Finding, restates_rule, violation_text};

/// What has gone wrong for the users of a cluster. `Display` says it in at most 16 English words.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the comment of each variant explains its fields")]
pub enum Harm {
    /// A pop or a read has returned `got`, or found the queue empty. But `item` was confirmed earlier, and no pop can have taken it.
    Skipped { item: i64, got: Option<i64> },
    /// Pops have returned the item more often than it was `pushed`.
    Twice { item: i64, pushed: usize },
    /// A read has returned `size`. The `nearest` size that the other calls allow is another one.
    WrongSize { size: u64, nearest: u64 },
    /// Two equal reads have different answers, although no write was in progress.
    Differ,
    /// The push of the item was confirmed and no pop can have taken it, but the queue of this leader lacks it.
    Lost { item: i64, leader: NodeId },
    /// The queue of this leader has the item more often than it was `pushed`, less the times that it was `popped`.
    Surplus { item: i64, pushed: usize, popped: usize, leader: NodeId },
    /// The checkers have found no order of the calls that explains their answers.
    Unexplained,
    /// Two nodes have won the same term.
    TwoLeaders { term: Term, first: NodeId, second: NodeId },
    /// Entries of different terms were committed at one index, by two nodes or by one.
    TwoCommits { index: LogIndex, first: NodeId, second: NodeId },
}

/// A call, as its client knows it.
#[derive(Clone, Copy, Debug)]
pub struct Receipt<'a> {
    /// The operation.
    pub operation: &'a Operation,
    /// When the client began it.
    pub sent: Instant,
    /// The answer with its instant. A call that waits or was given up has none.
    pub answer: Option<(Instant, Result<Answer, QueueError>)>,
}

/// The nodes at an instant.
#[derive(Clone, Debug, Default)]
pub struct Witnesses<'a> {
    /// Each node, and whether it runs. One that is down has the state in which it would start.
    pub nodes: Vec<(&'a Node, bool)>,
    /// The node on whose side of a cut the last call was made.
    pub beside: Option<NodeId>,
}

impl<'a> Witnesses<'a> {
    /// Returns the leader that must have every confirmed write, if it is on the client's side of a cut. It has applied an entry of its own
    /// term, and no log has a later one.
    fn answering_leader(&self) -> Option<&'a Node> {
        let all = || self.nodes.iter().map(|(node, _)| *node);
        let leaders = (self.nodes.iter()).filter(|(node, runs)| *runs && node.view().role == Role::Leader);
        let (leader, _) = leaders.max_by_key(|(node, _)| node.view().term)?;
        let (view, ids) = (leader.view(), Vec::from_iter(all().map(|node| node.view().id)));
        let is_cut = |from, to| {
            let links = all().filter(|node| node.view().id == from).flat_map(Node::links);
            links.into_iter().any(|(peer, link)| peer == to && link.cut)
        };
        let is_near = (self.beside).is_none_or(|id| trace::side_of(id, &ids, &is_cut).contains(&view.id));
        let is_latest = all().all(|node| term_at(node, node.view().last_index()) <= Some(view.term));
        (is_near && is_latest && term_at(leader, view.last_applied) == Some(view.term)).then_some(*leader)
    }
}

/// Returns the term of an entry in the log, or of the last one in the snapshot.
fn term_at(node: &Node, index: LogIndex) -> Option<Term> {
    let view = node.view();
    let snapshot = view.snapshot.filter(|snapshot| snapshot.last_included_index == index);
    (view.entry(index).map(|entry| entry.term)).or(snapshot.map(|snapshot| snapshot.last_included_term))
}

impl Harm {
    /// Returns all harm at an instant, the most telling first: what the answers show, what the leader's queue shows, and then the
    /// conflicts between nodes that were decided `earlier`.
    pub fn find(calls: &[Receipt<'_>], earlier: &Earlier, witnesses: &Witnesses<'_>) -> Vec<Harm> {
        let calls = Calls::new(calls, &earlier.items);
        let in_queue = witnesses.answering_leader().and_then(|leader| {
            calls.harm_in_queue(leader.view().id, &|qid| {
                let queue = leader.queues().queues().find(|queue| queue.qid == qid)?;
                Some(queue.items.iter().copied().collect())
            })
        });
        let mut all = calls.harm_in_answers();
        all.extend(in_queue.into_iter().chain(earlier.conflicts.iter().copied()));
        all
    }

    /// Reports whether it fulfils the condition “the client is harmed” of lessons.
    pub fn harms_client(self) -> bool {
        matches!(self, Harm::Lost { .. } | Harm::Surplus { .. } | Harm::Twice { .. } | Harm::Differ)
    }

    /// Reports whether it is a conflict between nodes, which a client need not have noticed.
    pub fn is_conflict(self) -> bool {
        matches!(self, Harm::TwoLeaders { .. } | Harm::TwoCommits { .. })
    }

    /// Returns the item that it is about.
    pub fn item(self) -> Option<i64> {
        match self {
            Harm::Skipped { item, .. } | Harm::Twice { item, .. } => Some(item),
            Harm::Lost { item, .. } | Harm::Surplus { item, .. } => Some(item),
            _ => None,
        }
    }

    /// Returns the leader whose pops would prove it, if only its queue shows it so far.
    pub fn leader(self) -> Option<NodeId> {
        match self {
            Harm::Lost { leader, .. } | Harm::Surplus { leader, .. } => Some(leader),
            _ => None,
        }
    }

    /// Returns its few words for the top line.
    pub fn headline(self) -> &'static str {
        match self {
            Harm::Skipped { .. } => "An answer skips a confirmed item",
            Harm::Twice { .. } => "An item comes twice",
            Harm::WrongSize { .. } => "A read gets a wrong answer",
            Harm::Differ => "Two reads get different answers",
            Harm::Lost { .. } => "The leader lacks a confirmed item",
            Harm::Surplus { .. } => "The leader has an item too many",
            Harm::Unexplained => "The answers fit no single queue",
            Harm::TwoLeaders { .. } => "One term has two leaders",
            Harm::TwoCommits { .. } => "Different entries are committed",
        }
    }
}

impl fmt::Display for Harm {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match *self {
            Harm::Skipped { item, got: None } => {
                format!("The answer is “empty”, but {item} was confirmed, and no pop has returned it.")
            }
            Harm::Skipped { item, got: Some(got) } => {
                format!("The answer is {got}, but {item} was confirmed earlier, and no pop has returned it.")
            }
            Harm::Twice { item, pushed: 1 } => format!("{item} was pushed once, but pops have returned it twice."),
            Harm::Twice { item, .. } => format!("Pops have returned {item} more often than it was pushed."),
            Harm::WrongSize { size, nearest } if size < nearest => {
                format!("The answer is size {size}, but the confirmed calls leave at least {nearest}.")
            }
            Harm::WrongSize { size, nearest } => {
                format!("The answer is size {size}, but the calls leave at most {nearest}.")
            }
            Harm::Differ => "Two equal reads got different answers, although no write ran in between.".to_owned(),
            Harm::Lost { item, leader } => {
                format!("{item} was confirmed, but the queue of the leader, {leader}, lacks it.")
            }
            Harm::Surplus { item, pushed, popped, leader } => match (pushed, popped) {
                (1, 0) => format!("{item} was pushed once, but the queue of {leader} has it more than once."),
                (1, _) => format!("{item} was pushed once and popped, but the queue of {leader} still has it."),
                _ => format!("The queue of {leader} has {item} more often than the pushes and pops allow."),
            },
            Harm::Unexplained => "No single queue could have given these answers.".to_owned(),
            Harm::TwoLeaders { term, first, second } => format!("{first} and {second} have both won {term}."),
            Harm::TwoCommits { index, first, second } if first == second => {
                format!("{first} has committed two different entries at index {index}.")
            }
            Harm::TwoCommits { index, first, second } => {
                format!("{first} and {second} have committed different entries at index {index}.")
            }
        })
    }
}
