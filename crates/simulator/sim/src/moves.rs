//! The end of a run that was found or constructed: single moves, each at its instant. Nothing else happens between them.

use ftqueue::{Label, Operation, QueueId, Read, Write};
use raft_core::{Duration, EmptyDisk, LogIndex, NodeId, Rules, Standing, Timing};
use serde::{Deserialize, Serialize};

/// The most moves of a run.
pub const MOVES_MAX: usize = 20_000;

/// The timers of nodes between two moves. They are so long that none ends by itself.
pub const SLOW_TIMING: Timing = Timing {
    heartbeat: Duration::from_millis(40_000),
    election_min: Duration::from_millis(50_000),
    election_max: Duration::from_millis(60_000),
};

/// One thing that happens in the cluster. An impossible move has no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Move {
    /// All faults end, all writes finish, and all messages in flight are lost. From now on, the nodes have [`SLOW_TIMING`] and these
    /// rules, and wiped nodes boot with this [`EmptyDisk`]. This is always the first move.
    TakeOver(Rules, EmptyDisk),
    /// A node gets other timers.
    SetTiming(NodeId, Timing),
    /// The timer of a node ends.
    FireTimer(NodeId),
    /// A message arrives. It can arrive again later.
    Deliver {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// Counts the messages from this sender to this receiver since the last [`Move::TakeOver`], from 0.
        number: u32,
    },
    /// The oldest unfinished write of a node finishes.
    Flush(NodeId),
    /// A node crashes, loses its unfinished writes, and starts again.
    Restart(NodeId),
    /// A node crashes, and starts again with an empty disk.
    Wipe(NodeId),
    /// A node is asked for a command: it opens a session with this nonce.
    Propose(NodeId, u64),
    /// The first node is asked to make the second one leader.
    Transfer(NodeId, NodeId),
    /// The first node is asked to give the second one this place among the members.
    Change(NodeId, NodeId, Standing),
    /// Only the first entries of an append arrive, as if its leader had sent a smaller batch. Any other message arrives whole.
    DeliverPart {
        /// The sender.
        from: NodeId,
        /// The receiver.
        to: NodeId,
        /// The number of the message, as in [`Move::Deliver`].
        number: u32,
        /// The last entry that arrives.
        last: LogIndex,
    },
    /// A node crashes, loses its unfinished writes, and stays down until a [`Move::Restart`].
    Crash(NodeId),
    /// The client with this number begins a call at a node, unless it still waits for an earlier one.
    Call(u16, NodeId, QueueCall),
    /// The client with this number sends its unanswered call again, to this node.
    Retry(u16, NodeId),
    /// A node is asked to make these nodes the only members, all of them voters. Node 1 has the lowest bit.
    SetVoters(NodeId, u16),
    /// A node crashes in the middle of its unfinished writes, so its disk keeps their first three quarters. It stays down.
    Tear(NodeId),
    /// A node crashes, and a bit flips in the middle of its log. It stays down. A log of less than 4 kB is not damaged.
    FlipBit(NodeId),
}

/// What a client asks of the first queue in a [`Move::Call`].
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum QueueCall {
    /// Creates it.
    Create,
    /// Pushes this item.
    Push(i64),
    /// Pops an item.
    Pop,
    /// Reads its size.
    Size,
}

impl QueueCall {
    /// Returns the operation.
    pub fn operation(self) -> Operation {
        let qid = QueueId(1);
        match self {
            QueueCall::Create => Operation::Write(Write::CreateQueue { label: Label(1) }),
            QueueCall::Push(item) => Operation::Write(Write::Push { qid, item }),
            QueueCall::Pop => Operation::Write(Write::Pop { qid }),
            QueueCall::Size => Operation::Read(Read::Qsize { qid }),
        }
    }
}

impl Move {
    /// Returns the nodes that the move names.
    pub(crate) fn nodes(self) -> Vec<NodeId> {
        match self {
            Move::TakeOver(..) => Vec::new(),
            Move::SetTiming(node, _)
            | Move::FireTimer(node)
            | Move::Flush(node)
            | Move::Restart(node)
            | Move::Crash(node)
            | Move::Wipe(node)
            | Move::Tear(node)
            | Move::FlipBit(node)
            | Move::Call(_, node, _)
            | Move::Retry(_, node)
            | Move::SetVoters(node, _)
            | Move::Propose(node, _) => vec![node],
            Move::Deliver { from: one, to: other, .. }
            | Move::DeliverPart { from: one, to: other, .. }
            | Move::Transfer(one, other)
            | Move::Change(one, other, _) => {
                vec![one, other]
            }
        }
    }
}
