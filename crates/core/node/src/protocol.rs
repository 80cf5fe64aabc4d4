//! The messages between a node and its observer, which is a page or a supervisor, and between a node and its clients.
//!
//! Messages are encoded by [`crate::codec`]. A `MessagePort` that belongs to a message is transferred together with its bytes.

mod node_event;
mod status;

use ftqueue::{Answer, QueueError, Read, Sequence, SessionId, Write};
use netem::LinkSettings;
use raft_core::{Change, HardState, Instant, LogIndex, NodeId, Options, Refusal, Rules, Term, Timing};
use serde::{Deserialize, Serialize};

use crate::Epoch;
use crate::clock::ClockSetting;

pub use node_event::*;
pub use status::*;

/// The version of all messages between nodes, clients, the page and the recorder.
pub const PROTOCOL_VERSION: u8 = 3;

/// The largest number of nodes in one browser or in a simulation. Clusters of processes can have more, and the page shows them too.
pub const WORKERS_MAX: usize = 15;

/// A message from the page to a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum ToNode {
    /// Boot as this node. The page sends it once, after [`FromNode::Ready`]. If a port comes with it, the host posts all inputs of the
    /// node to that port, before any message that results from them leaves the node.
    Boot(Box<Boot>),
    /// Use the transferred port to reach a peer. It replaces an earlier port to the same peer.
    Connect {
        /// The peer at the other end.
        peer: NodeId,
    },
    /// Change the settings of the link from this node to a peer.
    SetLink {
        /// The peer.
        peer: NodeId,
        /// The new settings.
        settings: LinkSettings,
    },
    /// Cut or restore the link from a peer to this node. While it is cut, messages in flight do not arrive.
    SetInbound {
        /// The peer.
        peer: NodeId,
        /// Whether it is cut.
        cut: bool,
    },
    /// Change how virtual time runs. All nodes receive the same setting.
    SetClock(ClockSetting),
    /// Use these timers, which a person has changed.
    SetTiming(Timing),
    /// Pause like a stopped process, or resume. Messages wait meanwhile.
    SetPaused(bool),
    /// Alter a message in flight to this node.
    AlterMessage {
        /// The message.
        message: MessageId,
        /// The action.
        #[serde(rename = "surgery")]
        action: MessageAction,
    },
    /// Make the election or heartbeat timer expire now.
    FireTimer,
    /// Process the request of a client.
    Request {
        /// The id that the reply will have.
        request: RequestId,
        /// The request.
        body: Request,
    },
    /// Send [`FromNode::Recorded`] for the current state.
    Describe {
        /// The id that the answer will have.
        request: RequestId,
    },
    /// The page has detached. Only processes receive this: they keep running without a page.
    PageDetached,
    /// Follow these rules of Raft from now on. Processes ignore this: they keep real data.
    SetRules(Rules),
    /// Use these features and priorities from now on. Processes ignore this: they have their `cluster.toml`.
    SetOptions(Box<Options>),
}

/// A message from a node to the page.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum FromNode {
    /// The host is ready. The page compares `build` with its own build and answers with [`ToNode::Boot`].
    Ready {
        /// A hash of the sources of the host's build.
        build: String,
        /// The wall clock of the host, in milliseconds.
        wall_ms: f64,
        /// The number of the next boot, if a supervisor counts the boots for all pages. `None`: the page counts them.
        boot: Option<u32>,
    },
    /// The node has recovered and takes part in the cluster.
    Booted {
        /// Where its log is stored.
        storage: Storage,
        /// What it found there.
        recovery: Recovery,
    },
    /// The node refuses to start, because its disk is damaged or its configuration is wrong. It sends nothing to its peers.
    Refused {
        /// The reason.
        why: String,
        /// What helps.
        remedy: Remedy,
    },
    /// The events and changes since the last report. A server or a busy Worker sends one at most every [`REPORT_INTERVAL_MS`].
    Report(Box<Report>),
    /// The reply to the request of a client.
    Reply {
        /// The id of the request.
        request: RequestId,
        /// The reply.
        reply: Reply,
    },
    /// The answer to [`ToNode::Describe`].
    Recorded {
        /// The id of the request.
        request: RequestId,
        /// The position in the recording, and a fingerprint of the state.
        recorded: Recorded,
    },
    /// The node has become leader, so clients can send their requests to it without a search.
    Leading {
        /// The term.
        term: Term,
    },
    /// The node ends because of a panic or a failed disk.
    Died {
        /// The reason. For a panic, its message and place.
        message: String,
    },
    /// A timer of the host ran late although the host was idle: the computer is busy.
    Late {
        /// The delay, in wall microseconds.
        wall_us: u64,
    },
    /// The disk became full, or has space again. While it is full, the node keeps running but acknowledges no new writes.
    Room {
        /// The reason of the platform while the disk is full. `None`: there is space again.
        lacking: Option<String>,
    },
    /// The browser refuses to store files, so the node does not start. The page decides whether logs in memory are acceptable.
    NoFiles {
        /// The browser's reason.
        why: String,
    },
}

/// The shortest time between two reports, in wall milliseconds.
pub const REPORT_INTERVAL_MS: u32 = 16;

/// The configuration with which a host boots a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Boot {
    /// The id of the node.
    pub id: NodeId,
    /// The founders of the cluster, in rising order. A node that joins later is not among them.
    pub members: Vec<NodeId>,
    /// The durations of the timers.
    pub timing: Timing,
    /// The rules of Raft that are in force. All of them, except in runs that show what a rule is for.
    pub rules: Rules,
    /// The node takes a snapshot after this many applied entries.
    pub compact_after: u64,
    /// The number of this boot of the member. It distinguishes the messages of different boots.
    pub boot: u32,
    /// The epoch of the cluster.
    pub epoch: Epoch,
    /// The seed of the node's random numbers. It must be new for every boot.
    pub seed: u64,
    /// How virtual time runs against the page's wall clock.
    pub clock: ClockSetting,
    /// The lower bound for the time by which the Worker's wall clock is ahead of the page's, in milliseconds. See
    /// [`crate::batch::ClockOffset`].
    pub ahead_ms_least: f64,
    /// The directory of the node's log files in the Origin Private File System, or the reason why the tab keeps its log. All nodes of
    /// a cluster must have the same kind: a single node that forgets its votes at a reload could break the guarantees of the others.
    pub directory: Result<String, String>,
    /// The settings of the outgoing links.
    pub links: Vec<(NodeId, LinkSettings)>,
    /// The state to continue from. `None`: the node boots from its directory.
    pub resume: Option<Resume>,
    /// The extensions of Raft that the node uses, and the priorities.
    pub options: Options,
}

/// A past state from which a node continues, instead of the contents of its directory.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Resume {
    /// The log file to write first. `None`: the file is already there.
    pub file: Option<Vec<u8>>,
    /// The state of the node, as [`crate::node::Node::save`] wrote it. `None`: the node did not run then, so it boots from the file.
    pub state: Option<Vec<u8>>,
}

/// A position in the recording of a node, with a fingerprint of the node's state there. It serves to check a replay.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Recorded {
    /// The number of the member's boot.
    pub boot: u32,
    /// The number of steps since that boot, or since the page attached to the running node.
    pub steps: u64,
    /// The fingerprint of the complete state.
    pub fingerprint: u32,
}

/// What a person can do about a node that does not run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Remedy {
    /// Start it again, after the cause is removed. The reason says how, if the node knows.
    Restart,
    /// Wipe its disk: data is damaged, and another start would find the same damage.
    Wipe,
    /// Reload the page: the page and its Workers have different versions.
    Reload,
}

/// Where the log of a node is stored.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Storage {
    /// In the Origin Private File System: it survives a crash and a reload.
    Opfs,
    /// In memory. The log is lost when the Worker ends. Only the runs of earlier releases have such nodes.
    Memory {
        /// The reason why it is not in a file.
        why: String,
    },
    /// In files on the machine of the node, which is a process.
    Process {
        /// The process id.
        pid: u32,
        /// Whether `cluster.toml` says that the log is in memory only. It is then lost when the process ends.
        in_memory: bool,
    },
    /// In the memory of another Worker of the page: it survives a crash, but no reload.
    Tab {
        /// The reason why it is not in a file.
        why: String,
    },
}

/// What a node found on its disk at boot.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Recovery {
    /// The term and vote.
    pub hard_state: HardState,
    /// The last entry that the snapshot replaces.
    pub snapshot_index: LogIndex,
    /// The last entry of the log.
    pub last_index: LogIndex,
    /// The number of bytes that were read.
    pub bytes: u64,
    /// The number of bytes that were dropped: the end of a write that was never acknowledged.
    pub dropped_bytes: u64,
    /// The time that the node needed to open and read its files, in wall milliseconds.
    pub wall_ms: f64,
}

/// The id of a client's request. It is unique on the page, or on the connection, from which the request came.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct RequestId(pub u64);

/// A request from a client to a node.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Request {
    /// Open a session.
    OpenSession {
        /// A random number that the client draws for this request. It becomes part of the session's id.
        nonce: u64,
    },
    /// Apply a write once.
    Write {
        /// The session.
        session: SessionId,
        /// The number of the write within the session. It stays the same when the client sends the write again.
        sequence: Sequence,
        /// The operation.
        write: Write,
    },
    /// Answer a linearizable read.
    Read(Read),
    /// Open the session of a write with a key. See [`ftqueue::Command::OpenKeyedSession`].
    OpenKeyedSession {
        /// The name of the write.
        nonce: u64,
        /// Its key.
        key: u64,
        /// The time since the previous request of this kind. A client sends 0, and the leader's host fills it in.
        elapsed_ms: u32,
    },
    /// Change the members or the leader.
    Admin(Box<AdminRequest>),
}

/// A request about the cluster itself. [`crate::admin::Admin`] sends it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AdminRequest {
    /// Change the members. The reply comes when the plan is committed. The change has ended when a committed configuration has the goals.
    ChangeMembers(Change),
    /// Make this node leader, or with `None` any other. The reply comes when it leads.
    TransferLeadership(Option<NodeId>),
}

/// A reply from a node to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reply {
    /// The session is open.
    SessionOpened(SessionId),
    /// The final result of the operation: an answer, or the reason why the queues refused it.
    Answered(Result<Answer, QueueError>),
    /// The cluster no longer knows the session. An earlier attempt of the same write may have been applied.
    SessionExpired,
    /// The session expects another write.
    OutOfSequence {
        /// The number of the write that it expects.
        next: Sequence,
    },
    /// This node is not the leader. It did nothing.
    NotLeader {
        /// The leader, if the node knows it.
        leader: Option<NodeId>,
    },
    /// This node was the leader when it received the request, and may not be now. Send the request again: a write is still applied once.
    Lost {
        /// The new leader, if the node knows it.
        leader: Option<NodeId>,
    },
    /// Too many requests are in progress. The node did nothing.
    Busy,
    /// The key of the session belongs to another write. The node did nothing.
    KeyReused,
    /// The final result of an [`AdminRequest`].
    Admin(Result<(), Refusal>),
}

/// What happened in a node since its last report.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Report {
    /// The virtual time of the report.
    pub now: Instant,
    /// The state of the node at that time.
    pub status: Status,
    /// What happened, in order.
    pub events: Vec<(Instant, NodeEvent)>,
    /// The change of the log, if there was one.
    pub log: Option<LogPatch>,
    /// The queues as the node has applied them, if they have changed.
    pub queues: Option<QueuesSummary>,
}
