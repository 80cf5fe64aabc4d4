//! Parses a question. Only its key words and numbers count, so `why does node 3 not lead?` and `node 3 leads` are the same.
//!
//! The answer says *why* or *why not*, whichever is true.

use std::fmt;
use std::str::FromStr;

use ftqueue::{Operation, QueueId};
use raft_core::{Instant, LogIndex, NodeId};

/// One question of each kind.
pub const EXAMPLES: [&str; 21] = [
    "state of the cluster",
    "state of node 2",
    "role of node 2",
    "node 2 leads",
    "term of node 2",
    "vote of node 2",
    "timer of node 2",
    "commit index of node 2",
    "entry 7 on node 2",
    "entry 7 is committed",
    "entry 7 is overwritten on node 2",
    "nextIndex of node 1 for node 2",
    "item 42 in queue 1 on node 2",
    "nothing is lost on node 2",
    "node 2 has caught up from entry 7",
    "verdict",
    "slowest call",
    "last call: pop 1",
    "unanswered call",
    "call at 1.25",
    "detour of the call: push 1 42",
];
/// The longest question without its operation, in bytes.
const BYTES_MAX: usize = 1_000;

/// What a question is about.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Topic {
    /// The state of the whole cluster, as the headline says it.
    Cluster,
    /// What the ring calls a node: crashed, paused, no member, a learner, or else its role.
    State(NodeId),
    /// The role of a node, or that it is down.
    Role(NodeId),
    /// Whether a node leads.
    Leads(NodeId),
    /// The term of a node.
    Term(NodeId),
    /// The vote of a node.
    Vote(NodeId),
    /// The timer of a node.
    Timer(NodeId),
    /// The commit index of a node.
    CommitIndex(NodeId),
    /// Whether a node has an entry.
    Entry(NodeId, LogIndex),
    /// Why a node has just replaced an entry. If it has not, the same as [`Topic::Entry`].
    Overwritten(NodeId, LogIndex),
    /// Whether a node knows that an entry is committed; without a node, the leader.
    Committed(Option<NodeId>, LogIndex),
    /// The `nextIndex` of the first node for the second.
    NextIndex(NodeId, NodeId),
    /// Whether a node has an item in a queue; without a queue, in any.
    Item(NodeId, Option<QueueId>, i64),
    /// The same for one of several equal items, counted from 1 at the front of the queue.
    Occurrence(NodeId, QueueId, i64, usize),
    /// How a node has got the entries from this one on, which it had missed.
    CaughtUp(NodeId, LogIndex),
    /// Whether a node has every committed entry.
    NothingLost(NodeId),
    /// What a new leader or a retry has done to the last call of this operation. If nothing, the same as [`Topic::Call`].
    Detour(Operation),
    /// The verdict of the checkers.
    Verdict,
    /// A client call, of this operation if there is one.
    Call(WhichCall, Option<Operation>),
}

/// Chooses a client call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WhichCall {
    /// The one that began or ended nearest to an instant.
    At(Instant),
    /// The oldest one that has no answer.
    Unanswered,
    /// The one that took longest in the whole run.
    Slowest,
    /// The one that began last.
    Last,
}

impl Topic {
    /// Returns the node whose value it is.
    pub fn node(&self) -> Option<NodeId> {
        match *self {
            Topic::State(node)
            | Topic::Role(node)
            | Topic::Leads(node)
            | Topic::Term(node)
            | Topic::Vote(node)
            | Topic::Timer(node)
            | Topic::CommitIndex(node)
            | Topic::Entry(node, _)
            | Topic::Overwritten(node, _)
            | Topic::NothingLost(node)
            | Topic::CaughtUp(node, _)
            | Topic::NextIndex(node, _)
            | Topic::Item(node, ..)
            | Topic::Occurrence(node, ..) => Some(node),
            Topic::Committed(node, _) => node,
            Topic::Cluster | Topic::Verdict | Topic::Call(..) | Topic::Detour(_) => None,
        }
    }
}

/// The words of a question, in lower case.
struct Words(Vec<String>);

/// Returns the instant that a question is about, if it names one with `instant 1.25`.
pub(super) fn instant_in(text: &str) -> Option<Instant> {
    let question = text.split_once(':').map_or(text, |(question, _)| question);
    Words::of(question).instant_after("instant").ok()?
}

impl Words {
    fn of(question: &str) -> Words {
        let parts = question.split(|sign: char| !(sign.is_alphanumeric() || sign == '-' || sign == '.'));
        let parts = parts.map(|word| word.trim_end_matches('.').to_lowercase());
        Words(parts.filter(|word| !word.is_empty()).collect())
    }

    /// Returns the instant whose seconds follow a word.
    fn instant_after(&self, key: &str) -> Result<Option<Instant>, String> {
        let seconds = self.after::<f64>(key)?;
        Ok(seconds.first().map(|seconds| Instant((seconds * 1e6).round() as u64)))
    }

    fn has(&self, keys: &[&str]) -> bool {
        self.0.iter().any(|word| keys.contains(&word.as_str()))
    }

    /// Returns the numbers that follow a word.
    fn after<T: FromStr>(&self, key: &str) -> Result<Vec<T>, String> {
        let is_number = |word: &str| word.starts_with(|sign: char| sign.is_ascii_digit() || sign == '-');
        let pairs = self.0.windows(2).filter(|pair| pair[0] == key && is_number(&pair[1]));
        let parse = |pair: &[String]| {
            let wrong = format!("“{} {}” has no valid number.", pair[0], pair[1]);
            pair[1].parse().map_err(|_| wrong)
        };
        pairs.map(parse).collect()
    }

    fn which_call(&self) -> Result<WhichCall, String> {
        Ok(match self.instant_after("at")? {
            Some(at) => WhichCall::At(at),
            None if self.has(&["slowest", "slow"]) => WhichCall::Slowest,
            None if self.has(&["unanswered", "no", "not"]) => WhichCall::Unanswered,
            None => WhichCall::Last,
        })
    }
}

impl FromStr for Topic {
    type Err = String;

    fn from_str(text: &str) -> Result<Topic, String> {
        let unknown = || format!("This is no question that has an answer. Ask one of these: {}.", EXAMPLES.join("; "));
        let (question, operation) = text.split_once(':').unwrap_or((text, ""));
        if question.len() > BYTES_MAX {
            return Err(unknown());
        }
        let words = Words::of(question);
        if words.has(&["call", "operation"]) {
            let operation = Some(operation.trim()).filter(|operation| !operation.is_empty());
            let operation = operation.map(node::command_line::parse).transpose()?;
            return Ok(match operation {
                Some(operation) if words.has(&["detour"]) => Topic::Detour(operation),
                _ => Topic::Call(words.which_call()?, operation),
            });
        }
        if words.has(&["verdict"]) {
            return Ok(Topic::Verdict);
        }
        let nodes: Vec<NodeId> = words.after("node")?.into_iter().map(NodeId).collect();
        let node = || nodes.first().copied().ok_or_else(unknown);
        let is_about_commit = words.has(&["commit", "committed", "commitindex"]);
        if let Some(item) = words.after("item")?.first() {
            let queue = words.after("queue")?.first().copied().map(QueueId);
            return Ok(match (queue, words.after("occurrence")?.first()) {
                (Some(queue), Some(number)) => Topic::Occurrence(node()?, queue, *item, *number),
                _ => Topic::Item(node()?, queue, *item),
            });
        }
        Ok(match words.after("entry")?.first().copied().map(LogIndex) {
            Some(LogIndex::ZERO) => return Err("The first entry has the index 1.".to_owned()),
            Some(index) if is_about_commit => Topic::Committed(node().ok(), index),
            Some(index) if words.has(&["overwrite", "overwrites", "overwritten"]) => Topic::Overwritten(node()?, index),
            Some(index) if words.has(&["caught", "catch"]) => Topic::CaughtUp(node()?, index),
            Some(index) => Topic::Entry(node()?, index),
            None if nodes.is_empty() && words.has(&["cluster"]) => Topic::Cluster,
            None if words.has(&["nextindex", "next"]) => Topic::NextIndex(node()?, *nodes.get(1).ok_or_else(unknown)?),
            None if is_about_commit => Topic::CommitIndex(node()?),
            None if words.has(&["vote", "voted", "votes"]) => Topic::Vote(node()?),
            None if words.has(&["timer", "timeout"]) => Topic::Timer(node()?),
            None if words.has(&["lead", "leads", "leader"]) => Topic::Leads(node()?),
            None if words.has(&["term"]) => Topic::Term(node()?),
            None if words.has(&["role", "follower", "candidate", "crashed", "run", "down"]) => Topic::Role(node()?),
            None if words.has(&["state", "paused", "learner"]) => Topic::State(node()?),
            None if words.has(&["lost"]) => Topic::NothingLost(node()?),
            None => return Err(unknown()),
        })
    }
}

/// Writes a question that is parsed as the same topic.
impl fmt::Display for Topic {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Topic::Cluster => f.write_str("state of the cluster"),
            Topic::State(NodeId(node)) => write!(f, "state of node {node}"),
            Topic::Role(NodeId(node)) => write!(f, "role of node {node}"),
            Topic::Leads(NodeId(node)) => write!(f, "node {node} leads"),
            Topic::Term(NodeId(node)) => write!(f, "term of node {node}"),
            Topic::Vote(NodeId(node)) => write!(f, "vote of node {node}"),
            Topic::Timer(NodeId(node)) => write!(f, "timer of node {node}"),
            Topic::CommitIndex(NodeId(node)) => write!(f, "commit index of node {node}"),
            Topic::Entry(NodeId(node), index) => write!(f, "entry {index} on node {node}"),
            Topic::Overwritten(NodeId(node), index) => write!(f, "entry {index} is overwritten on node {node}"),
            Topic::Committed(None, index) => write!(f, "entry {index} is committed"),
            Topic::Committed(Some(NodeId(node)), index) => write!(f, "entry {index} is committed on node {node}"),
            Topic::NextIndex(NodeId(leader), NodeId(other)) => write!(f, "nextIndex of node {leader} for node {other}"),
            Topic::Occurrence(NodeId(node), queue, item, number) => {
                write!(f, "item {item} in queue {queue} on node {node}, occurrence {number}")
            }
            Topic::Item(NodeId(node), None, item) => write!(f, "item {item} on node {node}"),
            Topic::Item(NodeId(node), Some(queue), item) => write!(f, "item {item} in queue {queue} on node {node}"),
            Topic::NothingLost(NodeId(node)) => write!(f, "nothing is lost on node {node}"),
            Topic::Detour(operation) => write!(f, "detour of the call: {operation}"),
            Topic::CaughtUp(NodeId(node), index) => write!(f, "node {node} has caught up from entry {index}"),
            Topic::Verdict => f.write_str("verdict"),
            Topic::Call(which, operation) => {
                match which {
                    WhichCall::At(at) => write!(f, "call at {at}")?,
                    WhichCall::Unanswered => f.write_str("unanswered call")?,
                    WhichCall::Slowest => f.write_str("slowest call")?,
                    WhichCall::Last => f.write_str("last call")?,
                }
                operation.iter().try_for_each(|operation| write!(f, ": {operation}"))
            }
        }
    }
}
