//! The state of a node for observers: a short form that is sent often, and the complete form that a person can save.

use ftqueue::{Command, Label, QueueId, Sequence};
use raft_core::{Configuration, Duration, Entry, HardState, Instant, LogIndex, NodeId, Progress, Role, Term};
use serde::{Deserialize, Serialize};

/// A change of the log: `entries` replace everything from `from` on. Entries up to `snapshot_index` of the status are gone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LogPatch {
    /// The first index that changed.
    pub from: LogIndex,
    /// All entries from there on.
    pub entries: Vec<Entry<Command>>,
}

/// The state of a node, small enough to send often.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Status {
    /// Its role: follower, pre-candidate, candidate or leader.
    pub role: Role,
    /// Its term.
    pub term: Term,
    /// Its vote in that term.
    pub voted_for: Option<NodeId>,
    /// The leader of its term, if the node knows it.
    pub leader: Option<NodeId>,
    /// The last entry that its snapshot replaces.
    pub snapshot_index: LogIndex,
    /// The last entry of its log.
    pub last_index: LogIndex,
    /// The last entry that is on its disk.
    pub durable_index: LogIndex,
    /// The term and vote on its disk.
    pub durable_hard_state: HardState,
    /// The last entry that the node knows to be committed.
    pub commit_index: LogIndex,
    /// The last entry that it has applied. At most `commit_index`.
    pub last_applied: LogIndex,
    /// When its timer expires.
    pub deadline: Instant,
    /// The duration for which the timer was started.
    pub timeout: Duration,
    /// The votes that it received, as candidate or leader.
    pub votes: Vec<NodeId>,
    /// As leader, what it knows about each follower.
    pub progress: Vec<Progress>,
    /// Whether the node is paused.
    pub paused: bool,
    /// The number of open client sessions.
    pub sessions: u32,
    /// The size of its write-ahead log, in bytes.
    pub disk_bytes: u64,
    /// The number of frames since the boot that could not be decoded.
    pub bad_frames: u64,
    /// The configuration in force on this node.
    pub configuration: Configuration,
    /// The index of its entry; 0 for the founders.
    pub configuration_index: LogIndex,
    /// Whether the node may have lost its disk, and acts as a learner.
    pub is_rejoining: bool,
    /// The factor of its election timeouts, in tenths: 10 to 100.
    pub stretch_tenths: u8,
    /// The node to which it transfers its leadership.
    pub transfer_to: Option<NodeId>,
}

impl Status {
    /// Reports whether two states of a node differ at most in its timer.
    pub fn differs_only_by_timer(&self, other: &Status) -> bool {
        let with_same_timer = Status { deadline: self.deadline, timeout: self.timeout, ..other.clone() };
        *self == with_same_timer
    }
}

/// The queues, shortened for display.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueuesSummary {
    /// The number of all queues.
    pub count: u64,
    /// By id: the first [`QUEUES_SHOWN_MAX`] queues, and a few of the others: the newest, and those written to last.
    pub queues: Vec<QueueSummary>,
}

/// One queue, shortened for display.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct QueueSummary {
    /// Its label.
    pub label: Label,
    /// Its id.
    pub qid: QueueId,
    /// The number of its items.
    pub size: u64,
    /// Its first items: at most [`ITEMS_SHOWN_MAX`] in a summary, all in a [`Description`].
    pub items: Vec<i64>,
}

/// The number of the first queues, which a summary always has.
pub const QUEUES_SHOWN_MAX: usize = 50;
/// The largest number of items of one queue in a summary.
pub const ITEMS_SHOWN_MAX: usize = 24;

/// The complete state of a node, for a person to save. Its JSON is readable: terms and indexes are plain numbers, and commands are
/// written as a person types them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Description {
    /// The node.
    pub node: NodeId,
    /// The virtual time, in microseconds.
    pub at_us: Instant,
    /// Its role: follower, pre-candidate, candidate or leader.
    pub role: Role,
    /// Its term.
    pub term: Term,
    /// Its vote in that term.
    pub voted_for: Option<NodeId>,
    /// The leader of its term, if the node knows it.
    pub leader: Option<NodeId>,
    /// The last entry that the node knows to be committed.
    pub commit_index: LogIndex,
    /// The last entry that it has applied.
    pub last_applied: LogIndex,
    /// The state on its disk.
    pub durable: DurableState,
    /// As leader, what it knows about each follower.
    pub followers: Vec<Progress>,
    /// The number of open client sessions.
    pub sessions: u32,
    /// Its queues, with all items.
    pub queues: Vec<QueueSummary>,
    /// The last entry that its snapshot replaces.
    pub snapshot_index: LogIndex,
    /// All entries after the snapshot.
    pub log: Vec<DescribedEntry>,
    /// The configuration in force on this node.
    pub configuration: Configuration,
    /// The index of its entry; 0 for the founders.
    pub configuration_index: LogIndex,
    /// Whether the node may have lost its disk, and acts as a learner.
    pub is_rejoining: bool,
}

/// The state that a node would still have after a crash at this moment.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DurableState {
    /// The term.
    pub term: Term,
    /// The vote in that term.
    pub voted_for: Option<NodeId>,
    /// The last entry of the log.
    pub last_index: LogIndex,
    /// The size of the write-ahead log, in bytes.
    pub disk_bytes: u64,
}

/// A log entry, for a person to read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DescribedEntry {
    /// Its log index.
    pub index: LogIndex,
    /// The term of the leader that appended it.
    pub term: Term,
    /// `push 1 42`, `open_session`, `no-op`.
    pub command: String,
    /// The id of the client session that wrote it. `None` for entries that no session wrote.
    pub session: Option<String>,
    /// The number of the write within its session.
    pub sequence: Option<Sequence>,
    /// Whether the node knows that it is committed.
    pub committed: bool,
}
