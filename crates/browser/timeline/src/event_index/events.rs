//! The events of a run, as the timeline shows them.

use ftqueue::{Answer, Operation, QueueError};
use node::protocol::{MessageId, MessageSummary};
use raft_core::{
    Duration, Event, FollowReason, Instant, LeadershipEvent, LogIndex, MembershipEvent, NodeId, Refusal, RejoinEnd,
    Role, Term, TransferReason,
};
use trace::NonVoter;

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
    /// The node stopped running while it was not a member.
    Stopped,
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
    /// Another configuration is in force on the node.
    Configured {
        /// The index of its entry.
        index: LogIndex,
        /// Its place in a change.
        step: ChangeStep,
        /// The number of its voters, and their number after the change.
        voters: (u8, u8),
    },
    /// A leader stepped down, because no majority answered it.
    LostMajority {
        /// For how long.
        silence: Duration,
    },
    /// A leader stepped down, because it is no longer a voter.
    Resigned,
    /// A leader began to transfer its leadership.
    Transfers {
        /// Its successor.
        to: NodeId,
        /// The reason.
        reason: TransferReason,
    },
    /// A transfer did not start, or did not succeed.
    TransferFailed(Refusal),
    /// The node changed the length of its election timeouts.
    Stretched {
        /// The new factor, in tenths.
        tenths: u8,
    },
    /// The node had lost its disk, and has caught up.
    Rejoined,
}

impl MarkKind {
    /// Reports whether a node seeks, wins, transfers or loses the leadership.
    pub(crate) fn is_about_leadership(self) -> bool {
        matches!(
            self,
            MarkKind::Candidate { .. }
                | MarkKind::Elected { .. }
                | MarkKind::Deposed { .. }
                | MarkKind::LostMajority { .. }
                | MarkKind::Resigned
                | MarkKind::Transfers { .. }
                | MarkKind::TransferFailed(_)
        )
    }
}

/// The place of a configuration in a change of the members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ChangeStep {
    /// The future voters catch up.
    Plan,
    /// The old and the new voters decide together.
    Joint,
    /// No change is in progress.
    Final,
    /// The node dropped a later configuration from its log.
    Undone,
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
    /// Why the follower does not count, if that is so.
    pub non_voter: Option<NonVoter>,
}

impl Span {
    /// Returns the role in one word.
    pub fn word(&self) -> String {
        self.non_voter.map_or(self.role.to_string(), |non_voter| non_voter.to_string())
    }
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
pub enum CallOutcome {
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
    pub outcome: CallOutcome,
}

impl ClientOperation {
    /// Returns the operation and its answer in words.
    pub fn text(&self) -> String {
        let operation = self.operation.short();
        match self.outcome {
            CallOutcome::Waits => format!("{operation} → no answer yet"),
            CallOutcome::Answered(Ok(answer)) => format!("{operation} → {answer}"),
            CallOutcome::Answered(Err(error)) => format!("{operation} → {error}"),
            CallOutcome::GivenUp => format!("{operation} → the client gave up"),
            CallOutcome::Unknown => format!("{operation} → no answer"),
        }
    }

    /// Reports whether the operation succeeded, or may still succeed.
    pub fn is_well(&self) -> bool {
        !matches!(self.outcome, CallOutcome::Answered(Err(_)) | CallOutcome::GivenUp)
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
        Event::BecameLeader { term, votes } => MarkKind::Elected { term: *term, votes: votes.len() as u8 },
        Event::BecameFollower { term, reason: FollowReason::NewerTerm { .. }, .. } if led => {
            MarkKind::Deposed { term: *term }
        }
        Event::CommitAdvanced { to, copies, .. } if !copies.is_empty() => MarkKind::Committed { to: *to },
        Event::CommitAdvanced { to, .. } => MarkKind::Learned { to: *to },
        Event::Appended { first, last, .. } => MarkKind::Appended { first: *first, last: *last },
        Event::Truncated { from, .. } => MarkKind::Truncated { from: *from },
        Event::BecameFollower { reason: FollowReason::NoMajority { silence }, .. } => {
            MarkKind::LostMajority { silence: *silence }
        }
        Event::BecameFollower { reason: FollowReason::Removed, .. } if led => MarkKind::Resigned,
        Event::Leadership(event) => match *event {
            LeadershipEvent::TransferStarted { to, reason } => MarkKind::Transfers { to, reason },
            LeadershipEvent::TransferFailed(refusal) => MarkKind::TransferFailed(refusal),
            LeadershipEvent::TimeoutsStretched { tenths, .. } => MarkKind::Stretched { tenths },
            _ => return None,
        },
        Event::Membership(MembershipEvent::RejoinEnded(RejoinEnd::CaughtUp)) => MarkKind::Rejoined,
        Event::Membership(MembershipEvent::ConfigurationAdopted { index, configuration, went_back }) => {
            MarkKind::Configured {
                index: *index,
                step: match (went_back, configuration.is_joint, configuration.is_changing()) {
                    (true, ..) => ChangeStep::Undone,
                    (_, true, _) => ChangeStep::Joint,
                    (.., true) => ChangeStep::Plan,
                    _ => ChangeStep::Final,
                },
                voters: (configuration.voters().count() as u8, configuration.next_voters().count() as u8),
            }
        }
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
