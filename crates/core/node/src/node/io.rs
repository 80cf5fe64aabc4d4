//! The inputs and outputs of a node.

use std::fmt;

use netem::LinkSettings;
use raft_core::{Config, Edits, ExtendedConfig, LogIndex, NodeId, Options, Revision, Rules, Term, Timing};
use serde::{Deserialize, Serialize};

use crate::Epoch;
use crate::history::Naming;
use crate::protocol::{Boot, MessageAction, MessageId, Reply, Request, RequestId};
use crate::wal;

/// The configuration of a node at boot.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(from = "StoredConfig", into = "StoredConfig")]
pub struct NodeConfig {
    /// The configuration of its core.
    pub raft: Config,
    /// The number of this boot of the member. It distinguishes the messages of different boots.
    pub boot: u32,
    /// The epoch of the cluster. The node refuses a log and messages of any other epoch.
    pub epoch: Epoch,
    /// The settings of the outgoing links. A link that is not listed is perfect.
    pub links: Vec<(NodeId, LinkSettings)>,
    /// The extensions of Raft that the node uses, and the priorities.
    pub options: Options,
}

/// A [`NodeConfig`] as runs store it. Those of earlier releases have no options, so their nodes use no extension.
#[derive(Serialize, Deserialize)]
struct StoredConfig(ExtendedConfig<Options>, u32, Epoch, Vec<(NodeId, LinkSettings)>);

impl From<NodeConfig> for StoredConfig {
    fn from(config: NodeConfig) -> StoredConfig {
        let options = Some(config.options).filter(|options| *options != Options::BASIC);
        StoredConfig(ExtendedConfig(config.raft, options), config.boot, config.epoch, config.links)
    }
}

impl From<StoredConfig> for NodeConfig {
    fn from(StoredConfig(ExtendedConfig(raft, options), boot, epoch, links): StoredConfig) -> NodeConfig {
        NodeConfig { raft, boot, epoch, links, options: options.unwrap_or(Options::BASIC) }
    }
}

/// The number of a write that has to be flushed, counted from 1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct WriteId(pub u64);

/// An input of a node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum NodeInput {
    /// Time has passed: the node processes messages that are due, and then expired timers. Has an effect only at or after
    /// [`Node::deadline`](super::Node::deadline).
    Tick,
    /// A frame arrived from a peer. The node itself holds the message until it is due.
    Arrive {
        /// The peer at the other end of the connection.
        from: NodeId,
        /// The frame, as in that peer's outbox.
        bytes: Vec<u8>,
    },
    /// All bytes up to and including this write are flushed.
    Synced {
        /// The write.
        write: WriteId,
        /// How long the flush took, in wall microseconds. The node only reports this.
        wall_us: u64,
    },
    /// A client sent a request.
    Request {
        /// The id that the reply will have.
        request: RequestId,
        /// The request.
        body: Request,
    },
    /// Changes the settings of the link to a peer.
    SetLink {
        /// The peer.
        peer: NodeId,
        /// The new settings.
        settings: LinkSettings,
    },
    /// Cuts or restores the link from a peer. While it is cut, messages in flight do not arrive.
    SetInbound {
        /// The peer.
        peer: NodeId,
        /// Whether it is cut.
        cut: bool,
    },
    /// A person changed the timers.
    SetTiming(Timing),
    /// Pauses the node like a stopped process, or resumes it. Frames and requests wait meanwhile.
    SetPaused(bool),
    /// A person alters a message in flight to this node.
    AlterMessage {
        /// The message. Nothing happens if it has already arrived.
        message: MessageId,
        /// The action.
        #[serde(rename = "surgery")]
        action: MessageAction,
    },
    /// Makes the timer expire now: a follower starts an election, a leader sends heartbeats.
    FireTimer,
    /// A person switched rules of Raft off or on.
    SetRules(Rules),
    /// A person or the host changed the features or the priorities.
    SetOptions(Box<Options>),
    /// Whether the node must not raise the limit of queues. Only recorded runs of earlier releases have this input.
    KeepQueueLimit(bool),
    /// The connection from this peer has closed.
    Disconnected(NodeId),
    /// The name that the node proposes when it leads a [history](crate::history) without one.
    NameHistory(Option<Naming>),
    /// Makes the node behave like an earlier revision of the core, because its scenario was saved with that one.
    SetRevision(Revision),
    /// A person overwrites a leader's `nextIndex` for this follower.
    SetNextIndex(NodeId, LogIndex),
    /// A person makes a removed leader step down before its removal is committed.
    StepDownEarly,
    /// Whether the node gives each disk that it admits an [identity](crate::identity).
    NameDisks(bool),
    /// This disk is an outdated copy. The node votes again only when a leader has admitted it.
    Rejoin,
    /// Nothing keeps a node whose folder was [put back](crate::put_back) from going on without a leader. It had reached this term.
    GoOnAfter(Term),
    /// Makes a node without edits follow these. Only the simulator gives this input.
    SetEdits(Edits),
}

/// What the host has to do after a step. Each step adds to the fields, so one outbox can serve many steps.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeOutbox {
    /// Continue in this log file. Present only after a boot. Do this before anything is appended.
    pub open_disk: Option<OpenDisk>,
    /// Switch to the other log file: empty it, then append `disk` to it.
    pub switch_disk: bool,
    /// Bytes to append to the log file in use.
    pub disk: Vec<u8>,
    /// Flush the log file after `disk` is appended, then empty the other file, and give the node [`NodeInput::Synced`].
    pub sync: Option<WriteId>,
    /// Frames for peers, to be sent at once: the links have already decided when they arrive.
    pub frames: Vec<(NodeId, Vec<u8>)>,
    /// Replies to requests of clients.
    pub replies: Vec<(RequestId, Reply)>,
    /// The node has become leader of this term.
    pub leading: Option<Term>,
}

/// The log file in which a node continues after a boot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenDisk {
    /// The file, 0 or 1.
    pub file: usize,
    /// The length to keep, in bytes. Cut off the rest.
    pub keep: u64,
    /// The last of the bytes to keep. Write them again in their place: an earlier flush of them may have failed. They can then be in a
    /// cache only, and another flush alone would not make them durable.
    pub again: Vec<u8>,
}

impl NodeOutbox {
    /// Empties the outbox and keeps its memory for later steps.
    pub fn clear(&mut self) {
        let NodeOutbox { open_disk, switch_disk, disk, sync, frames, replies, leading } = self;
        disk.clear();
        frames.clear();
        replies.clear();
        (*open_disk, *switch_disk) = (None, false);
        (*sync, *leading) = (None, None);
    }
}

/// Why a node cannot boot.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum BootError {
    /// The log is damaged or belongs to another node.
    Log(wal::Damage),
    /// The core refuses the configuration or the contents of the log.
    Core(raft_core::BootError),
}

impl From<&Boot> for NodeConfig {
    fn from(boot: &Boot) -> NodeConfig {
        let raft = Config {
            id: boot.id,
            members: boot.members.clone(),
            timing: boot.timing,
            seed: boot.seed,
            rules: boot.rules,
            compact_after: boot.compact_after,
        };
        NodeConfig {
            raft,
            boot: boot.boot,
            epoch: boot.epoch,
            links: boot.links.clone(),
            options: boot.options.clone(),
        }
    }
}

impl fmt::Display for BootError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            BootError::Log(damage) => write!(f, "{damage}"),
            BootError::Core(error) => write!(f, "{error}"),
        }
    }
}

impl std::error::Error for BootError {}
