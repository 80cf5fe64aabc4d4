//! What can happen to a node, and what the search assumes about time.
//!
//! Any timer can end at any step. Other deadlines, such as the time for which a node protects its leader, are measured with the node's
//! [`Timing`]. So each step exists twice: with timers so long that no deadline has passed, and with timers so short that all have.

use ftqueue::Command;
use raft_core::{Duration, Instant, LogIndex, Message, NodeId, Standing, Timing};

use crate::bounds::Cost;

/// The instant of everything that a node remembers.
pub(crate) const PAST: Instant = Instant(1_000_000_000);
/// The time between two steps.
pub(crate) const STEP: Duration = Duration::from_millis(20);

/// The timers of a [late](Step::is_late) step. Every earlier step is longer ago than all of them.
pub(crate) const FAST_TIMING: Timing =
    Timing { heartbeat: Duration(10), election_min: Duration(20), election_max: Duration(40) };

/// One step of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Step {
    pub(crate) action: Action,
    /// Whether all deadlines of the node have passed.
    pub(crate) is_late: bool,
}

/// The cause of a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Action {
    /// Only time passes.
    Wait,
    /// The timer ends.
    Timer,
    /// A message arrives.
    Receive(Packet),
    /// The oldest write finishes.
    Flush,
    /// The node crashes and starts again. A node that is down is one to which nothing happens.
    Restart,
    /// The node starts again with an empty disk.
    Wipe,
    /// The node starts again with an earlier copy of its disk.
    PutBack,
    /// The process from before the wipe continues in the place of the node, with its memory and its disk.
    Thaw,
    /// A leader gets a command with this nonce.
    Propose(u64),
    /// A leader is asked to hand over to this node.
    Transfer(NodeId),
    /// A leader is asked to give a node this place.
    Change(NodeId, Standing),
}

impl Action {
    pub(crate) fn cost(self) -> Option<Cost> {
        match self {
            Action::Wait | Action::Timer | Action::Receive(_) | Action::Flush | Action::Thaw => None,
            Action::Restart => Some(Cost::Crash),
            Action::Wipe | Action::PutBack => Some(Cost::Wipe),
            Action::Propose(_) => Some(Cost::Command),
            Action::Transfer(_) => Some(Cost::Transfer),
            Action::Change(..) => Some(Cost::Change),
        }
    }

    /// Returns the same action in a cluster whose nodes have other ids.
    pub(crate) fn renamed(self, rename: impl Fn(NodeId) -> NodeId) -> Action {
        match self {
            Action::Receive(packet) => Action::Receive(packet.renamed(rename)),
            Action::Transfer(to) => Action::Transfer(rename(to)),
            Action::Change(node, goal) => Action::Change(rename(node), goal),
            Action::Wait | Action::Timer | Action::Flush | Action::Restart | Action::Wipe => self,
            Action::PutBack | Action::Thaw | Action::Propose(_) => self,
        }
    }
}

/// A message, and the [disk](node::identity) for which it is meant.
pub(crate) type Content = (Message<Command>, LogIndex);

/// A message in flight: the number of its content, and four bits each for its sender and its receiver.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Packet(pub(crate) u32);

impl Packet {
    pub(crate) fn new(content: u32, from: NodeId, to: NodeId) -> Packet {
        Packet(content << 8 | u32::from(from.0) << 4 | u32::from(to.0))
    }

    pub(crate) fn content(self) -> u32 {
        self.0 >> 8
    }

    pub(crate) fn from(self) -> NodeId {
        NodeId((self.0 >> 4) as u8 & 0xf)
    }

    pub(crate) fn to(self) -> NodeId {
        NodeId(self.0 as u8 & 0xf)
    }

    pub(crate) fn renamed(self, rename: impl Fn(NodeId) -> NodeId) -> Packet {
        Packet::new(self.content(), rename(self.from()), rename(self.to()))
    }
}
