//! The events that a node reports to its observer.

use ftqueue::Operation;
use netem::Fate;
use raft_core::{Event, IgnoreReason, Instant, LeadershipEvent, LogIndex, MembershipEvent, NodeId, Source, Term};
use serde::{Deserialize, Serialize};

use super::{AdminRequest, Reply, Report, RequestId};

impl Report {
    /// Drops the events that the page does not use. It follows single requests, but not those of a busy node.
    pub fn keep_shown_events(&mut self) {
        const REQUESTS_MAX: usize = 16;
        let is_of_client = |event: &NodeEvent| matches!(event, NodeEvent::Requested { .. } | NodeEvent::Replied { .. });
        let is_calm = self.events.iter().filter(|(_, event)| is_of_client(event)).count() <= REQUESTS_MAX;
        self.events.retain(|(_, event)| event.is_shown_live() || (is_calm && is_of_client(event)));
    }
}

impl NodeEvent {
    /// Reports whether this event is routine. Activity logs omit such events.
    pub fn is_routine(&self) -> bool {
        matches!(self, NodeEvent::Sent { .. } | NodeEvent::Received { .. } | NodeEvent::Synced { .. })
    }

    /// Reports whether the page uses this event for the present. Workers report no others: most events belong to single
    /// operations, and the recorder gets them by replaying the inputs.
    pub fn is_shown_live(&self) -> bool {
        matches!(
            self,
            NodeEvent::Sent { .. }
                | NodeEvent::Altered { .. }
                | NodeEvent::Dropped { .. }
                | NodeEvent::Raft(
                    Event::BecameLeader { .. }
                        | Event::BecameFollower { .. }
                        | Event::CommitAdvanced { .. }
                        | Event::CommitHeld { .. }
                        | Event::AppendRefused { .. }
                        | Event::Backtracked { .. }
                        | Event::PersistCompleted { .. }
                        | Event::PersistStale { .. }
                        | Event::WriteOutlastedTimeout { .. }
                        | Event::ElectionTimedOut { .. }
                        | Event::BecamePreCandidate { .. }
                        | Event::BecameCandidate { .. }
                        | Event::VoteRefused { .. }
                        | Event::Truncated { .. }
                        | Event::Ignored { reason: IgnoreReason::ContradictsCommitted { .. }, .. }
                        | Event::SnapshotInstalled { .. }
                        | Event::ReadConfirmed { .. }
                        | Event::Leadership(
                            LeadershipEvent::PreVoteAnswered { .. }
                                | LeadershipEvent::TransferStarted { .. }
                                | LeadershipEvent::TransferFailed(_)
                        )
                        | Event::Membership(
                            MembershipEvent::ConfigurationAdopted { .. }
                                | MembershipEvent::ChangeRefused(_)
                                | MembershipEvent::RejoinStarted
                        )
                )
        )
    }
}

/// The id of a message between nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct MessageId {
    /// The sender.
    pub from: NodeId,
    /// The number of the sender's boot.
    pub boot: u32,
    /// The number of the message within that boot, from 1.
    pub number: u64,
}

/// An event in a node. Reports have its virtual time with it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum NodeEvent {
    /// The core made a decision.
    Raft(Event),
    /// The node sent a message.
    Sent {
        /// The message.
        message: MessageId,
        /// The receiver.
        to: NodeId,
        /// The contents of the message, without entries.
        summary: MessageSummary,
        /// Whether and when it arrives, as the link decided.
        fate: Fate,
    },
    /// A message arrived, and the core processed it.
    Received {
        /// The message.
        message: MessageId,
    },
    /// The node dropped a message before its core received it.
    Dropped {
        /// The message, if its id could be decoded.
        message: Option<MessageId>,
        /// The node it came from.
        from: NodeId,
        /// The reason.
        why: DropReason,
    },
    /// A client's request arrived.
    Requested {
        /// The request.
        request: RequestId,
        /// The operation. `None`: the client opens a session.
        operation: Option<Operation>,
    },
    /// The node answered a client's request.
    Replied {
        /// The request.
        request: RequestId,
        /// The reply.
        reply: Reply,
    },
    /// A person altered a message in flight to this node.
    Altered {
        /// The message.
        message: MessageId,
        /// The action.
        #[serde(rename = "surgery")]
        action: MessageAction,
    },
    /// The disk flushed bytes of the log.
    Synced {
        /// The number of bytes.
        bytes: u64,
        /// How long the flush took, in wall microseconds. 0 in a simulation.
        wall_us: u64,
    },
    /// There were more events than one report can contain.
    Omitted {
        /// The number of events that are missing.
        count: u64,
    },
    /// A request about the members or the leader arrived.
    AdminRequested {
        /// The id of the request.
        request: RequestId,
        /// The request.
        body: Box<AdminRequest>,
    },
}

/// A message in flight: the receiver's host has it, and it is not due yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Arriving {
    /// The message.
    pub message: MessageId,
    /// When it was sent.
    pub sent: Instant,
    /// When it arrives; [`Instant::NEVER`] while a person holds it back.
    pub arrives: Instant,
    /// The contents of the message, without entries.
    pub summary: MessageSummary,
}

/// What a person does to a message in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MessageAction {
    /// Drop it: it never arrives.
    Drop,
    /// Hold it back until it is released.
    Hold,
    /// Release it: it arrives at its original time, or now if that has passed.
    Release,
    /// Duplicate it: it arrives twice.
    Duplicate,
    /// Deliver it now.
    Deliver,
}

/// Why a node dropped a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum DropReason {
    /// The link was cut while the message was in flight.
    Cut,
    /// The frame could not be decoded, for this reason.
    BadFrame(String),
    /// The sender is not a member, or is this node itself.
    NotAMember,
    /// The sender is in another epoch of the cluster. One of the two nodes has not been moved to the new epoch yet.
    OtherEpoch,
    /// The message names another sender than the node that it came from.
    WrongSender {
        /// The sender that it names.
        claimed: NodeId,
    },
    /// Too many bytes from that node are in flight already.
    Full,
    /// A person dropped it.
    ByHand,
    /// The sender lacks the name of the node's [history](crate::history).
    OtherHistory {
        /// Whether the sender belongs to another history. Otherwise it may only be behind.
        is_certain: bool,
    },
    /// The message is meant for a [disk](crate::identity) that has replaced the one of this node.
    OtherDisk,
}

/// The contents of a message, without its entries.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MessageSummary {
    /// A candidate asks for a vote.
    RequestVote {
        /// The candidate's term.
        term: Term,
        /// The last entry of the candidate's log.
        last_log_index: LogIndex,
        /// The term of that entry.
        last_log_term: Term,
    },
    /// The answer to a candidate.
    Vote {
        /// The voter's term.
        term: Term,
        /// Whether the candidate gets the vote.
        granted: bool,
    },
    /// A heartbeat: an append without entries.
    Heartbeat {
        /// The leader's term.
        term: Term,
        /// The entry that the follower compares with its own log.
        prev_log_index: LogIndex,
        /// The last entry that the leader knows to be committed.
        leader_commit: LogIndex,
    },
    /// An append with the entries from `first` to `last`.
    Append {
        /// The leader's term.
        term: Term,
        /// The index of the first entry.
        first: LogIndex,
        /// The index of the last entry.
        last: LogIndex,
        /// The last entry that the leader knows to be committed.
        leader_commit: LogIndex,
    },
    /// The follower's log matches the leader's.
    Matched {
        /// The follower's term.
        term: Term,
        /// The last entry that matches.
        match_index: LogIndex,
    },
    /// The follower refused an append, because the logs differ.
    Refused {
        /// The follower's term.
        term: Term,
        /// The entry at which they differ.
        prev_log_index: LogIndex,
        /// The entry from which the leader should try next.
        conflict_index: LogIndex,
    },
    /// The follower refused an append, or a part of a snapshot, because its term is older.
    StaleTerm {
        /// The follower's term.
        term: Term,
    },
    /// A part of a snapshot. Without bytes, it asks the follower how much has arrived.
    Snapshot {
        /// The leader's term.
        term: Term,
        /// The last entry that the snapshot replaces.
        last_included_index: LogIndex,
        /// The size of the part, in bytes.
        bytes: u64,
        /// Whether this is the last part.
        done: bool,
    },
    /// The follower says how much of a snapshot has arrived.
    SnapshotReceived {
        /// The follower's term.
        term: Term,
        /// The last entry that the snapshot replaces.
        last_included_index: LogIndex,
        /// The number of bytes that have arrived.
        bytes: u64,
    },
    /// A node asks whether it would get a vote in its next term.
    PreVote {
        /// Its current term.
        term: Term,
        /// The last entry of its log.
        last_log_index: LogIndex,
        /// The term of that entry.
        last_log_term: Term,
    },
    /// The answer to a pre-vote.
    PreVoteAnswer {
        /// The term of the question, or the voter's if that is higher.
        term: Term,
        /// Whether the node would get the vote.
        granted: bool,
    },
    /// A leader asks its successor to start an election.
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
    /// A node that may have lost its disk asks for the state of another.
    Rejoin {
        /// Its term.
        term: Term,
    },
    /// The answer to such a node.
    RejoinAnswer {
        /// The sender's term.
        term: Term,
        /// From a leader: the entry that the node needs before it votes.
        admitted_at: Option<LogIndex>,
    },
}

impl MessageSummary {
    /// Returns the place that describes the message.
    pub fn source(&self) -> Source {
        use MessageSummary as M;
        match self {
            M::RequestVote { .. } | M::Vote { .. } => Source::RequestVote,
            M::Heartbeat { .. } | M::Append { .. } | M::Matched { .. } | M::Refused { .. } | M::StaleTerm { .. } => {
                Source::AppendEntries
            }
            M::Snapshot { .. } | M::SnapshotReceived { .. } => Source::InstallSnapshot,
            M::PreVote { .. } | M::PreVoteAnswer { .. } => Source::PreVote,
            M::TimeoutNow { .. } => Source::Transfer,
            M::Rejoin { .. } | M::RejoinAnswer { .. } => Source::FtQueue,
        }
    }

    /// Returns the sender's term.
    pub fn term(&self) -> Term {
        match *self {
            MessageSummary::RequestVote { term, .. }
            | MessageSummary::Vote { term, .. }
            | MessageSummary::Heartbeat { term, .. }
            | MessageSummary::Append { term, .. }
            | MessageSummary::Matched { term, .. }
            | MessageSummary::Refused { term, .. }
            | MessageSummary::StaleTerm { term }
            | MessageSummary::PreVote { term, .. }
            | MessageSummary::PreVoteAnswer { term, .. }
            | MessageSummary::TimeoutNow { term }
            | MessageSummary::Rejoin { term }
            | MessageSummary::RejoinAnswer { term, .. }
            | MessageSummary::Snapshot { term, .. }
            | MessageSummary::SnapshotReceived { term, .. } => term,
        }
    }

    /// Returns the kind of the message, as metrics name it: the paper's name of the call, with `_answer` for its answer.
    pub fn kind(&self) -> &'static str {
        match self {
            MessageSummary::RequestVote { .. } => "request_vote",
            MessageSummary::Vote { .. } => "request_vote_answer",
            MessageSummary::Heartbeat { .. } => "heartbeat",
            MessageSummary::Append { .. } => "append_entries",
            MessageSummary::Matched { .. } | MessageSummary::Refused { .. } | MessageSummary::StaleTerm { .. } => {
                "append_entries_answer"
            }
            MessageSummary::Snapshot { .. } => "install_snapshot",
            MessageSummary::SnapshotReceived { .. } => "install_snapshot_answer",
            MessageSummary::PreVote { .. } => "pre_vote",
            MessageSummary::PreVoteAnswer { .. } => "pre_vote_answer",
            MessageSummary::TimeoutNow { .. } => "timeout_now",
            MessageSummary::Rejoin { .. } => "rejoin",
            MessageSummary::RejoinAnswer { .. } => "rejoin_answer",
        }
    }

    /// Returns a short label for drawings. A heartbeat has an empty one.
    pub fn label(&self) -> String {
        match *self {
            MessageSummary::RequestVote { .. } => "RequestVote".into(),
            MessageSummary::Vote { granted: true, .. } => "granted".into(),
            MessageSummary::Vote { granted: false, .. } | MessageSummary::Refused { .. } => "refused".into(),
            MessageSummary::Heartbeat { .. } => String::new(),
            MessageSummary::Append { first, last, .. } if first == last => format!("append {first}"),
            MessageSummary::Append { first, last, .. } => format!("append {first}–{last}"),
            MessageSummary::Matched { match_index, .. } => format!("has {match_index}"),
            MessageSummary::StaleTerm { .. } => "stale term".into(),
            MessageSummary::Snapshot { bytes: 0, done: false, .. } => "snapshot?".into(),
            MessageSummary::Snapshot { bytes, .. } => format!("snapshot, {bytes} B"),
            MessageSummary::SnapshotReceived { bytes, .. } => format!("{bytes} B of snapshot"),
            MessageSummary::PreVote { .. } => "PreVote".into(),
            MessageSummary::PreVoteAnswer { granted: true, .. } => "would vote".into(),
            MessageSummary::PreVoteAnswer { granted: false, .. } => "would not".into(),
            MessageSummary::TimeoutNow { .. } => "TimeoutNow".into(),
            MessageSummary::Rejoin { .. } => "Rejoin".into(),
            MessageSummary::RejoinAnswer { admitted_at: Some(index), .. } => format!("catch up to {index}"),
            MessageSummary::RejoinAnswer { .. } => "its state".into(),
        }
    }
}
