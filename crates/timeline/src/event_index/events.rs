//! The events of a run, as the timeline shows them.

use cluster::host::{MessageId, MessageSummary};
use ftqueue::{Answer, Operation, QueueError};
use raft_core::{Event, FollowReason, Instant, LogIndex, NodeId, Role, Term};

/// A message from its sending to its end.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Flight {
    /// The name of the message.
    pub id: MessageId,
    /// Its receiver.
    pub to: NodeId,
    /// The time of sending.
    pub sent: Instant,
    /// The time of arrival. For a lost message, the time at which it would have arrived.
    pub ends: Instant,
    /// The time of the second arrival, if the message is duplicated.
    pub again: Option<Instant>,
    /// How it ends.
    pub end: FlightEnd,
    /// Its contents in short.
    pub summary: MessageSummary,
}

/// How a message ends.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FlightEnd {
    /// It arrives, or has arrived.
    Arrives,
    /// It is lost on the way.
    Lost,
    /// A cut link stops it.
    Cut,
    /// Its receiver is down.
    Down,
    /// A person holds it.
    Held,
}

/// An event on one node.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Mark {
    /// The time.
    pub at: Instant,
    /// The node.
    pub node: NodeId,
    /// The kind of event.
    pub kind: MarkKind,
}

/// The kinds of events on a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum MarkKind {
    /// The node has started from its disk.
    Booted {
        /// The last entry of its log.
        last_index: LogIndex,
    },
    /// The node stopped running.
    Crashed,
    /// The node refused to start, or its disk was wiped.
    Lost,
    /// The node started an election.
    Candidate {
        /// The new term.
        term: Term,
    },
    /// The node won an election.
    Elected {
        /// The term that it leads.
        term: Term,
        /// The number of its votes.
        votes: u8,
    },
    /// The node was the leader and became a follower, because there is a newer term.
    Deposed {
        /// The newer term.
        term: Term,
    },
    /// A leader committed entries.
    Committed {
        /// The last of them.
        to: LogIndex,
    },
    /// A follower learned that entries are committed.
    Learned {
        /// The last of them.
        to: LogIndex,
    },
    /// The node appended entries to its log.
    Appended {
        /// The first of them.
        first: LogIndex,
        /// The last of them.
        last: LogIndex,
    },
    /// The node flushed data to its disk.
    Synced {
        /// The size of the data.
        bytes: u64,
    },
    /// The node removed entries because its log differed from the leader's.
    Truncated {
        /// The first of them.
        from: LogIndex,
    },
}

/// A stretch in which a node had one role and one term.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Span {
    /// The start.
    pub from: Instant,
    /// The end; `None` while it lasts.
    pub until: Option<Instant>,
    /// The role.
    pub role: Role,
    /// The term.
    pub term: Term,
}

/// A fault, for as long as it lasted.
#[derive(Clone, Debug, PartialEq)]
pub struct Fault {
    /// The number of the fault.
    pub number: usize,
    /// The start.
    pub from: Instant,
    /// The end; `None` while it lasts.
    pub until: Option<Instant>,
    /// The fault in words.
    pub text: String,
}

/// The outcome of an operation.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// The client is waiting for the answer.
    Waits,
    /// The client received an answer, which may be an error.
    Answered(Result<Answer, QueueError>),
    /// The client stopped waiting.
    GivenUp,
    /// The answer belongs to the run from which this one branched.
    Unknown,
}

/// A client operation from call to answer.
#[derive(Clone, Debug, PartialEq)]
pub struct ClientOperation {
    /// The client.
    pub client: u16,
    /// The time of the call.
    pub invoked: Instant,
    /// The time of the answer; `None` without one.
    pub returned: Option<Instant>,
    /// The operation.
    pub operation: Operation,
    /// The outcome.
    pub outcome: Outcome,
}

impl ClientOperation {
    /// Returns the operation and its answer in words.
    pub fn text(&self) -> String {
        let operation = self.operation.short();
        match self.outcome {
            Outcome::Waits => format!("{operation} → no answer yet"),
            Outcome::Answered(Ok(answer)) => format!("{operation} → {answer}"),
            Outcome::Answered(Err(error)) => format!("{operation} → {error}"),
            Outcome::GivenUp => format!("{operation} → the client gave up"),
            Outcome::Unknown => format!("{operation} → no answer"),
        }
    }

    /// Reports whether the operation succeeded, or may still succeed.
    pub fn is_well(&self) -> bool {
        !matches!(self.outcome, Outcome::Answered(Err(_)) | Outcome::GivenUp)
    }

    /// Returns the end of the operation, or `now` if it has none.
    pub fn end(&self, now: Instant) -> Instant {
        self.returned.unwrap_or(now)
    }
}

/// Returns the mark of a node's event, if it has one. It depends on whether the node was the leader.
pub(super) fn mark_of(event: &Event, led: bool) -> Option<MarkKind> {
    Some(match event {
        Event::BecameCandidate { term } => MarkKind::Candidate { term: *term },
        Event::BecameLeader { term, votes } => MarkKind::Elected {
            term: *term,
            votes: votes.len() as u8,
        },
        Event::BecameFollower {
            term,
            reason: FollowReason::NewerTerm { .. },
            ..
        } if led => MarkKind::Deposed { term: *term },
        Event::CommitAdvanced { to, copies, .. } if !copies.is_empty() => MarkKind::Committed { to: *to },
        Event::CommitAdvanced { to, .. } => MarkKind::Learned { to: *to },
        Event::Appended { first, last, .. } => MarkKind::Appended {
            first: *first,
            last: *last,
        },
        Event::Truncated { from, .. } => MarkKind::Truncated { from: *from },
        _ => return None,
    })
}

/// Returns the role and term that begin with an event, if they change.
pub(super) fn role_of(event: &Event) -> Option<(Role, Term)> {
    match event {
        Event::BecameFollower { term, .. } => Some((Role::Follower, *term)),
        Event::BecamePreCandidate { term } => Some((Role::PreCandidate, *term)),
        Event::BecameCandidate { term } => Some((Role::Candidate, *term)),
        Event::BecameLeader { term, .. } => Some((Role::Leader, *term)),
        _ => None,
    }
}
