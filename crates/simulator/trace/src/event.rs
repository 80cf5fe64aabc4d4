//! The events of a run, as exports and the timeline receive them.

use std::fmt;

use ftqueue::{Answer, Operation, QueueError};
use node::protocol::{NodeEvent, Recovery};
use raft_core::{Instant, LogIndex, NodeId, Role, Term};
use serde::Serialize;

use crate::changes::NodeChange;
use crate::membership::Membership;

/// One event of a run.
#[derive(Clone, Debug, PartialEq, Serialize)]
pub struct RunEvent {
    /// Virtual time of the event.
    #[serde(rename = "at_us")]
    pub at: Instant,
    /// The event itself.
    #[serde(flatten)]
    pub what: RunEventKind,
}

/// The number of a client operation. It counts the operations of all clients of a run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
pub struct CallNumber(pub u64);

/// The kinds of events. Their names in JSON lines are the variants in snake case.
#[derive(Clone, Debug, PartialEq, Serialize)]
#[serde(tag = "kind", rename_all = "snake_case")]
pub enum RunEventKind {
    /// A node reported what it did. For a sent message, the event has what really became of it, which its sender cannot know.
    #[serde(rename = "told")]
    Reported {
        /// The node.
        node: NodeId,
        /// What it did.
        #[serde(rename = "fact")]
        event: NodeEvent,
    },
    /// A node has recovered from its disk, or from a stored state, and takes part.
    Started {
        /// The node.
        node: NodeId,
        /// The number of this boot; the first is 1.
        boot: u32,
        /// What the node found on its disk.
        recovery: Recovery,
        /// Its first role: follower after a boot. A node that continues from a stored state can be the leader.
        role: Role,
        /// Its place among the members.
        #[serde(skip_serializing)]
        membership: Membership,
    },
    /// A node stopped running.
    Crashed {
        /// The node.
        node: NodeId,
    },
    /// A node refused to start, or its disk was wiped.
    Lost {
        /// The node.
        node: NodeId,
    },
    /// A recovery gives all nodes the log of one. Only a simulation reports this.
    Recovered {
        /// The node whose log they get.
        source: NodeId,
    },
    /// A fault begins.
    FaultBegan {
        /// The number of the fault within the run.
        fault: usize,
        /// The fault in words. JSON lines have it within their field `text`.
        #[serde(skip_serializing)]
        text: String,
    },
    /// A fault ends.
    FaultEnded {
        /// The number of the fault.
        fault: usize,
    },
    /// A client calls an operation.
    Invoked {
        /// The client.
        client: u16,
        /// The number of the call.
        call: CallNumber,
        /// The operation.
        #[serde(serialize_with = "as_text")]
        operation: Operation,
    },
    /// A client received the answer to its call.
    Returned {
        /// The client.
        client: u16,
        /// The number of the call.
        call: CallNumber,
        /// The answer.
        result: Result<Answer, QueueError>,
    },
    /// A client stopped waiting for its call. The operation may have been applied, or may still be.
    GaveUp {
        /// The client.
        client: u16,
        /// The number of the call.
        call: CallNumber,
    },
    /// A guarantee was violated.
    Violated {
        /// The guarantee, and how it was violated. JSON lines have it within their field `text`.
        #[serde(skip_serializing)]
        text: String,
    },
    /// The state of a node after a step. Only a simulation that is asked for it reports this.
    State {
        /// The node.
        node: NodeId,
        /// Its state.
        state: NodeState,
    },
    /// A step has changed a node's role, log or commit index. Only a replay that is asked for it reports this.
    Changed {
        /// The node.
        node: NodeId,
        /// The changes.
        change: Box<NodeChange>,
    },
}

/// What a node has in memory.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
pub struct NodeState {
    /// Its term.
    pub term: Term,
    /// Its vote; [`NodeId::NOBODY`] while it rejoins.
    pub voted_for: Option<NodeId>,
    /// Whether it is a leader.
    pub leads: bool,
    /// The index of its last entry.
    pub last_index: LogIndex,
}

fn as_text<T: fmt::Display, S: serde::Serializer>(value: &T, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_str(value)
}

impl fmt::Display for RunEventKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            RunEventKind::Reported { node, event } => write!(f, "{node}  {event}"),
            RunEventKind::Started { node, recovery, .. } => {
                write!(f, "{node}  started: {}, log up to {}", recovery.hard_state.term, recovery.last_index)
            }
            RunEventKind::Crashed { node } => write!(f, "{node}  crashed"),
            RunEventKind::Lost { node } => write!(f, "{node}  refused to start, or its disk was wiped"),
            RunEventKind::Recovered { source } => write!(f, "the cluster is recovered from the log of {source}"),
            RunEventKind::FaultBegan { text, .. } => write!(f, "fault begins: {text}"),
            RunEventKind::FaultEnded { fault } => write!(f, "fault {fault} ends"),
            RunEventKind::Invoked { client, operation, .. } => {
                write!(f, "client {client}  calls: {}", operation.short())
            }
            RunEventKind::Returned { client, result: Ok(answer), .. } => {
                write!(f, "client {client}  receives: {answer}")
            }
            RunEventKind::Returned { client, result: Err(error), .. } => {
                write!(f, "client {client}  receives: {error}")
            }
            RunEventKind::GaveUp { client, .. } => write!(f, "client {client}  gives up waiting"),
            RunEventKind::Violated { text } => f.write_str(text),
            RunEventKind::Changed { node, .. } => write!(f, "{node}"),
            RunEventKind::State { node, state } => {
                let role = if state.leads { "leads" } else { "is in" };
                let vote = state.voted_for.map_or("no vote".to_owned(), |id| format!("a vote for {id}"));
                write!(f, "{node}  {role} {}, with {vote} and a log up to {}", state.term, state.last_index)
            }
        }
    }
}

impl fmt::Display for RunEvent {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}  {}", self.at, self.what)
    }
}
