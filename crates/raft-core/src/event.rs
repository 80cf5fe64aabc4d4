//! The events of a step, each with its reason. Everything that a page or a log file explains about Raft comes from them.

mod leadership;
mod membership;

use serde::{Deserialize, Serialize};

use crate::{Duration, LogIndex, NodeId, ReadRound, Term};

pub use leadership::{Delay, LeadershipEvent, TransferReason};
pub use membership::{ChangeHold, MembershipEvent, RejoinEnd};

/// A decision of the core, with its reason.
///
/// `Display` formats it as one line, which reads on after the name of the node. [`Event::paper`] returns the section of the
/// paper that explains it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Event {
    /// The node started its election timer with a new timeout. Heartbeats restart the timer without this event.
    ElectionTimerSet {
        /// The duration of the timeout.
        timeout: Duration,
    },
    /// The election timeout passed without a message from a leader and without a granted vote.
    ElectionTimedOut {
        /// The duration of the timeout.
        timeout: Duration,
    },
    /// The election timeout passed during a write. The node becomes candidate after the write, unless it receives a message from a
    /// leader first.
    ElectionPutOff {
        /// The duration of the timeout.
        timeout: Duration,
    },
    /// The node became a follower, or a follower of another leader or term.
    BecameFollower {
        /// The node's new term.
        term: Term,
        /// The leader, if the node knows it.
        leader: Option<NodeId>,
        /// The reason.
        reason: FollowReason,
    },
    /// The node became a candidate.
    BecameCandidate {
        /// The term of the election.
        term: Term,
    },
    /// The node won the election.
    BecameLeader {
        /// The leader's term.
        term: Term,
        /// The nodes that voted for it, in ascending order.
        votes: Vec<NodeId>,
    },
    /// The node granted its vote. It sends the reply when the vote is durable.
    VoteGranted {
        /// The candidate.
        candidate: NodeId,
        /// The term of the vote.
        term: Term,
    },
    /// The node refused its vote.
    VoteRefused {
        /// The candidate.
        candidate: NodeId,
        /// The term of the request.
        term: Term,
        /// The reason.
        reason: VoteRefusal,
    },
    /// A candidate received the answer of a voter, or its own vote became durable.
    VoteCounted {
        /// The voter.
        voter: NodeId,
        /// The term of the election.
        term: Term,
        /// Whether the voter granted its vote.
        granted: bool,
        /// The number of votes that the candidate has now.
        votes: u8,
        /// The number of votes that it needs.
        needed: u8,
    },
    /// The node appended entries to its log.
    Appended {
        /// The index of the first new entry.
        first: LogIndex,
        /// The index of the last new entry.
        last: LogIndex,
        /// The term of the last new entry.
        term: Term,
    },
    /// The node dropped entries, because its entry at `from` conflicts with the leader's.
    Truncated {
        /// The index of the first dropped entry.
        from: LogIndex,
        /// The index of the last dropped entry.
        last: LogIndex,
        /// The term of the dropped entry at `from`.
        our_term: Term,
        /// The term of the leader's entry at `from`.
        leader_term: Term,
    },
    /// A follower refused an append, or a part of a snapshot.
    AppendRefused {
        /// The sender.
        leader: NodeId,
        /// The reason.
        reason: AppendRefusal,
    },
    /// A follower refused an append because of a conflict, and the leader retries from an earlier entry.
    Backtracked {
        /// The follower.
        follower: NodeId,
        /// The index at which the logs differ.
        refused: LogIndex,
        /// The index of the entry that the leader sends next.
        next_index: LogIndex,
        /// The term of the follower's entry at `refused`, if it has one.
        conflict_term: Option<Term>,
    },
    /// A follower acknowledged more of the log as durable.
    Matched {
        /// The follower.
        follower: NodeId,
        /// The index of the last acknowledged entry.
        match_index: LogIndex,
    },
    /// The commit index increased.
    CommitAdvanced {
        /// The old commit index.
        from: LogIndex,
        /// The new commit index.
        to: LogIndex,
        /// On a leader, the members that have entry `to` durably, in ascending order; on a follower, none.
        copies: Vec<NodeId>,
    },
    /// The leader cannot commit an entry yet. It reports this when the entry or the reason changes.
    CommitHeld {
        /// The index of the last entry, or of the last one that a majority has.
        index: LogIndex,
        /// The reason.
        reason: CommitHold,
    },
    /// The machine applied entries.
    Applied {
        /// The index of the first applied entry.
        first: LogIndex,
        /// The index of the last applied entry.
        last: LogIndex,
    },
    /// The node took a snapshot. It replaces the entries before it later (see [`crate::Config::compact_after`]).
    SnapshotTaken {
        /// The index of the last entry that the snapshot contains.
        last_included_index: LogIndex,
        /// The size of the snapshot.
        bytes: u64,
    },
    /// The node dropped entries from the beginning of its log, because a snapshot replaces them.
    Compacted {
        /// The index of the first dropped entry.
        first: LogIndex,
        /// The index of the last dropped entry.
        last: LogIndex,
    },
    /// A follower needs an entry that the leader has already dropped, so the leader starts to send a snapshot.
    SnapshotNeeded {
        /// The follower.
        follower: NodeId,
        /// The index of the entry that the follower needs next.
        next_index: LogIndex,
        /// The index of the last entry that the snapshot replaces.
        last_included_index: LogIndex,
    },
    /// The node installed a leader's snapshot, which replaced its machine and its log.
    SnapshotInstalled {
        /// The sender.
        leader: NodeId,
        /// The index of the last entry that the snapshot replaces.
        last_included_index: LogIndex,
        /// The term of that entry.
        last_included_term: Term,
        /// The last index of the log that the node dropped.
        dropped_to: LogIndex,
    },
    /// The node requested a write.
    PersistRequested {
        /// The number of the write.
        sequence: u64,
    },
    /// A write is durable.
    PersistCompleted {
        /// The number of the write.
        sequence: u64,
        /// The index up to which the log is durable now.
        durable_index: LogIndex,
    },
    /// A write has finished, but some of its entries were overwritten meanwhile. These do not count as durable.
    PersistStale {
        /// The number of the write.
        sequence: u64,
    },
    /// A write took at least as long as the shortest election timeout. If this happens on a majority of the nodes, the cluster may
    /// be unable to elect a leader: election timeouts must be much longer than it takes to write and send a vote.
    WriteOutlastedTimeout {
        /// The number of the write.
        sequence: u64,
        /// The time from the request until the write was durable.
        took: Duration,
    },
    /// A leader received a read, and waits until a majority confirms that it is still the leader.
    ReadStarted {
        /// The round that a majority must confirm.
        round: ReadRound,
        /// The index of the last entry that the machine must have applied.
        read_index: LogIndex,
    },
    /// A majority confirmed a round. The leader may answer the reads that wait for this round or an earlier one.
    ReadConfirmed {
        /// The round.
        round: ReadRound,
    },
    /// The node ignored a message, or an input of its host: a finished write or new timing.
    Ignored {
        /// The sender of the message; the node itself for an input of its host.
        from: NodeId,
        /// The reason.
        reason: IgnoreReason,
    },
    /// The node asks whether it could win an election.
    BecamePreCandidate {
        /// The node's term, which stays as it is.
        term: Term,
    },
    /// A pre-vote, a stretched timeout, or a step of a transfer.
    Leadership(LeadershipEvent),
    /// A step of a change of the members, or of a node that rejoins.
    Membership(MembershipEvent),
    /// The state of the machine exceeds [`crate::SNAPSHOT_BYTES_MAX`]. The node keeps its log, and tries again when that has doubled.
    SnapshotTooLarge {
        /// The size that the snapshot would have.
        bytes: u64,
    },
}

/// The reason why a node became a follower.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum FollowReason {
    /// The node booted.
    Booted,
    /// The node received a message of a higher term.
    NewerTerm {
        /// The sender.
        from: NodeId,
    },
    /// The node received the first message from the leader of its term.
    LeaderAppeared,
    /// The node was leader, and no majority answered it.
    NoMajority {
        /// For how long.
        silence: Duration,
    },
    /// The node was leader, and committed a configuration in which it is not a voter.
    Removed,
    /// The node was pre-candidate, and voted for another node.
    Voted,
    /// The node has lost its disk, and moved past all terms in which it may have voted.
    SkippedTerm,
    /// The node has learned that it may have lost its disk.
    Rejoins,
    /// The node was leader, and its host did not let it wait for the commit of its removal: see [`crate::Raft::step_down_early`].
    RemovedEarly,
}

/// The reason why a node refused its vote.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum VoteRefusal {
    /// The candidate's term is lower than the voter's.
    StaleTerm {
        /// The voter's term.
        ours: Term,
    },
    /// The node has voted for another candidate in this term.
    AlreadyVoted {
        /// That candidate.
        voted_for: NodeId,
    },
    /// The node is itself the leader of this term.
    Leading,
    /// The voter's log is more up to date: its last term is later, or the last terms are equal and its log is longer.
    LogBehind {
        /// The term of the voter's last entry.
        our_last_term: Term,
        /// The index of the voter's last entry.
        our_last_index: LogIndex,
        /// The term of the candidate's last entry.
        their_last_term: Term,
        /// The index of the candidate's last entry.
        their_last_index: LogIndex,
    },
    /// The node is the leader, or has heard it within the shortest election timeout.
    HearsLeader {
        /// The leader.
        leader: NodeId,
    },
    /// The node may have lost its disk, and has not caught up.
    Rejoining,
}

/// The reason why a follower refused an append.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AppendRefusal {
    /// The leader's term is lower than the follower's.
    StaleTerm {
        /// The follower's term.
        ours: Term,
    },
    /// The follower's log ends before the previous entry.
    Gap {
        /// The index of the previous entry.
        prev_log_index: LogIndex,
        /// The index of the follower's last entry.
        last_index: LogIndex,
    },
    /// The previous entry has another term in the follower's log.
    Mismatch {
        /// The index of the previous entry.
        prev_log_index: LogIndex,
        /// Its term in the leader's log.
        prev_log_term: Term,
        /// Its term in the follower's log.
        our_term: Term,
    },
}

/// The reason why a leader cannot commit an entry yet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum CommitHold {
    /// Too few members have the entry durably.
    LacksCopies {
        /// The number of members that have it.
        copies: u8,
        /// The number of members that a majority needs.
        needed: u8,
    },
    /// A majority has the entry, but it is of an older term. Leaders commit such entries only together with one of their own term
    /// (figure 8).
    OlderTerm {
        /// The term of the entry.
        term: Term,
    },
}

/// The reason why a node ignored a message or an input of its host.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum IgnoreReason {
    /// The sender is not a member, or is this node itself.
    NotAMember,
    /// The message is of an older term.
    StaleTerm {
        /// The term of the message.
        theirs: Term,
        /// The term of the node.
        ours: Term,
    },
    /// The message answers a request that this node has not sent in its present role.
    NotAsked,
    /// The message contains nothing that the node does not know already.
    Outdated,
    /// No correct node can send this message.
    Malformed {
        /// What is wrong with it.
        what: Malformed,
    },
    /// The message completes a snapshot that contains no valid state of the machine.
    UnreadableSnapshot,
    /// The message contradicts an entry that is committed on this node.
    ContradictsCommitted {
        /// The index of the first such entry.
        index: LogIndex,
    },
    /// The sender claims to be leader, but this node is the leader of the term or follows another one.
    SecondLeader {
        /// The leader that this node knows.
        leader: NodeId,
    },
    /// The host reported a finished write that this node did not request.
    UnknownWrite {
        /// The number of the write.
        sequence: u64,
    },
    /// The host reported a finished write again, or after a later one. A later write includes all writes before it.
    RepeatedWrite {
        /// The number of the write.
        sequence: u64,
    },
}

/// What is wrong with a message that no correct node sends, or with an input that no correct host gives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Malformed {
    /// The terms of the entries decrease, or exceed the leader's term.
    EntryTerms,
    /// An index and a term contradict each other, for example index 0 with a term.
    PreviousEntry,
    /// The message has more entries or bytes than allowed, or its indexes are too large to count on.
    TooLarge,
    /// A follower acknowledges entries that the leader does not have.
    MatchBeyondLog,
    /// The message answers a request or a round that this node never started.
    NeverAsked,
    /// The term is 0, in which no node votes or leads, or too large to count on.
    Term,
    /// [`crate::Timing::check`] refuses the timing.
    Timing,
    /// The members of a configuration are not in ascending order, or exceed a limit.
    Configuration,
}
