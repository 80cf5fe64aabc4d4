//! The messages between nodes: the remote procedure calls of figures 2 and 13 of the paper, and their replies.

use serde::{Deserialize, Serialize};

use crate::{Configuration, Instant, LogIndex, Term};

/// An entry of the log (§5.3).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Entry<C> {
    /// The term of the leader that created the entry.
    pub term: Term,
    /// The command, if it has one.
    pub payload: Payload<C>,
}

/// The content of an entry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Payload<C> {
    /// No command. A leader starts its term with such an entry, so that it can commit the entries before it (§8).
    NoOp,
    /// A command for the state machine.
    Command(C),
    /// The members of the cluster from this entry on (§6).
    Configuration(Box<Configuration>),
}

/// The number of a round in which a leader asks its followers whether it is still the leader (ReadIndex, §8).
///
/// Each leader counts from 0 in each of its terms, so a round is only unique together with the term of its message. A reply
/// contains the round of the message that it answers. It confirms this round only if it accepts the message; then both have the
/// same term. A refusal because of an older term contains the follower's term, which is a different one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ReadRound(pub u64);

impl ReadRound {
    /// The round of an append for which no read waits. Rounds that reads start count from 1.
    pub const NONE: ReadRound = ReadRound(0);
}

/// A message from one node to another.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Message<C> {
    /// A candidate asks for a vote (§5.2).
    RequestVote(RequestVote),
    /// The reply to [`Message::RequestVote`].
    RequestVoteReply(RequestVoteReply),
    /// A leader replicates entries (§5.3). Without entries, it is a heartbeat, which shows that the leader is alive.
    AppendEntries(AppendEntries<C>),
    /// The reply to [`Message::AppendEntries`].
    AppendEntriesReply(AppendEntriesReply),
    /// A leader sends a part of its snapshot (§7).
    InstallSnapshot(InstallSnapshot),
    /// The reply to [`Message::InstallSnapshot`].
    InstallSnapshotReply(InstallSnapshotReply),
    /// A node asks whether it would get a vote (dissertation 9.6).
    PreVote(PreVote),
    /// The reply to [`Message::PreVote`].
    PreVoteReply(PreVoteReply),
    /// A leader asks its successor to start an election at once (dissertation 3.10).
    TimeoutNow {
        /// The leader's term.
        term: Term,
    },
    /// This successor asks for a vote, also of nodes that hear the leader (dissertation 4.2.3).
    RequestVoteNow(RequestVote),
    /// A node that may have lost its disk asks for the state of another.
    Rejoin(Rejoin),
    /// The reply to [`Message::Rejoin`].
    RejoinReply(Box<RejoinReply>),
}

/// A candidate's request for a vote (§5.2, §5.4.1).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestVote {
    /// The candidate's term.
    pub term: Term,
    /// The index of the candidate's last entry.
    pub last_log_index: LogIndex,
    /// The term of the candidate's last entry.
    pub last_log_term: Term,
}

/// The reply to a request for a vote.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestVoteReply {
    /// The voter's term. If it is higher than the candidate's, the candidate adopts it.
    pub term: Term,
    /// Whether the candidate got the vote.
    pub granted: bool,
}

/// An append: a leader's entries for a follower (§5.3).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppendEntries<C> {
    /// The leader's term.
    pub term: Term,
    /// The index before the first of `entries`.
    pub prev_log_index: LogIndex,
    /// The term of the leader's entry at `prev_log_index`; 0 if this is 0.
    pub prev_log_term: Term,
    /// The entries to store; none in a heartbeat.
    pub entries: Vec<Entry<C>>,
    /// The leader's commit index.
    pub leader_commit: LogIndex,
    /// The latest round in which the leader asks for confirmation that it is still the leader (§8). With
    /// [`crate::Features::quiet_commit`], it is [`ReadRound::NONE`] while no read waits.
    pub read_round: ReadRound,
}

/// The reply to an append.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct AppendEntriesReply {
    /// The follower's term. If it is higher than the leader's, the leader adopts it and becomes a follower.
    pub term: Term,
    /// Whether the follower accepted the append.
    pub outcome: AppendOutcome,
    /// The round of the append that this answers.
    pub read_round: ReadRound,
}

/// A follower's answer to an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendOutcome {
    /// The follower's log agrees with the leader's up to this index, and is durable up to there.
    Matched {
        /// At most `prev_log_index` plus the number of entries in the append, never the follower's own last index.
        match_index: LogIndex,
    },
    /// The follower has no entry of the right term at `prev_log_index` (§5.3, fast backtracking).
    Conflict {
        /// The `prev_log_index` of the refused append. From it, the leader recognizes an old refusal.
        prev_log_index: LogIndex,
        /// The term of the follower's entry at that index, if it has one.
        conflict_term: Option<Term>,
        /// The first index of `conflict_term`, or the index after the follower's last entry.
        conflict_index: LogIndex,
    },
    /// The append came from a leader of an older term.
    StaleTerm,
}

/// A part of a leader's snapshot, for a follower that needs entries which the leader has already dropped (§7, figure 13).
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstallSnapshot {
    /// The leader's term.
    pub term: Term,
    /// The index of the last entry that the snapshot replaces. It identifies the snapshot.
    pub last_included_index: LogIndex,
    /// The term of that entry.
    pub last_included_term: Term,
    /// The position of `data` in the snapshot, in bytes.
    pub offset: u64,
    /// The bytes of this part. Without bytes, the message is a question: how much of the snapshot has the follower received?
    pub data: Vec<u8>,
    /// Whether this is the last part.
    pub done: bool,
    /// The number of this question, or of the last question before this part. The leader counts its questions to each follower in
    /// each term.
    pub question: u64,
    /// The latest round in which the leader asks for confirmation that it is still the leader (§8).
    pub read_round: ReadRound,
}

/// The reply to a part of a snapshot.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InstallSnapshotReply {
    /// The follower's term. If it is higher than the leader's, the leader adopts it and becomes a follower.
    pub term: Term,
    /// The `last_included_index` of the snapshot.
    pub last_included_index: LogIndex,
    /// The `question` of the message that this answers.
    pub question: u64,
    /// How much of the snapshot the follower has.
    pub outcome: InstallOutcome,
    /// The round of the message that this answers.
    pub read_round: ReadRound,
}

/// A follower's progress with a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum InstallOutcome {
    /// The follower has the beginning of the snapshot in memory, and perhaps parts after a gap.
    Received {
        /// The number of bytes before the first gap.
        bytes: u64,
    },
    /// The follower has everything that the snapshot contains, and it is durable.
    Installed,
    /// The part came from a leader of an older term.
    StaleTerm,
}

/// The question whether the sender would get a vote in its next term.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreVote {
    /// The sender's current term. The receiver does not adopt it.
    pub term: Term,
    /// The index of the sender's last entry.
    pub last_log_index: LogIndex,
    /// The term of the sender's last entry.
    pub last_log_term: Term,
    /// The sender's time. The receiver only returns it.
    pub asked_at: Instant,
}

/// The reply to a pre-vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PreVoteReply {
    /// The term of the question, or the voter's if that is higher.
    pub term: Term,
    /// Whether the voter would give its vote.
    pub granted: bool,
    /// The `asked_at` of the question.
    pub asked_at: Instant,
}

/// The question of a node that may have lost its disk.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Rejoin {
    /// The sender's term. The receiver does not adopt it.
    pub term: Term,
    /// A random number of this boot, by which the sender recognizes answers from after the loss.
    pub nonce: u64,
    /// Whether the leader of `term` must stop counting the sender until it has caught up.
    pub needs_admission: bool,
}

/// The state of a node, for one that may have lost its disk.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct RejoinReply {
    /// The sender's term.
    pub term: Term,
    /// The nonce of the question.
    pub nonce: u64,
    /// The index of the sender's last entry.
    pub last_log_index: LogIndex,
    /// The term of the sender's last entry.
    pub last_log_term: Term,
    /// Whether the sender rejoins, too.
    pub is_rejoining: bool,
    /// The sender's configuration.
    pub configuration: Configuration,
    /// From a leader: the entry that must be committed and on the receiver's disk before the receiver votes.
    pub admitted_at: Option<LogIndex>,
}

impl<C> Entry<C> {
    /// Returns the configuration in this entry, if it has one.
    pub fn configuration(&self) -> Option<&Configuration> {
        match &self.payload {
            Payload::Configuration(configuration) => Some(configuration),
            _ => None,
        }
    }
}

impl AppendOutcome {
    /// Reports whether the follower accepted the sender as the leader of its term. It also does so when its log conflicts.
    pub fn accepts_leader(&self) -> bool {
        !matches!(self, AppendOutcome::StaleTerm)
    }
}

impl InstallOutcome {
    /// Reports whether the follower accepted the sender as the leader of its term.
    pub fn accepts_leader(&self) -> bool {
        !matches!(self, InstallOutcome::StaleTerm)
    }
}

impl<C> Message<C> {
    /// Returns the sender's term.
    pub fn term(&self) -> Term {
        match self {
            Message::RequestVote(m) | Message::RequestVoteNow(m) => m.term,
            Message::PreVote(m) => m.term,
            Message::PreVoteReply(m) => m.term,
            Message::TimeoutNow { term } => *term,
            Message::Rejoin(m) => m.term,
            Message::RejoinReply(m) => m.term,
            Message::RequestVoteReply(m) => m.term,
            Message::AppendEntries(m) => m.term,
            Message::AppendEntriesReply(m) => m.term,
            Message::InstallSnapshot(m) => m.term,
            Message::InstallSnapshotReply(m) => m.term,
        }
    }
}
