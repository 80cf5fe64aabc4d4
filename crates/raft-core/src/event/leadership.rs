//! The events that keep a leader in place or move it: pre-votes, stretched timeouts, transfers.

use serde::{Deserialize, Serialize};

use super::VoteRefusal;
use crate::{Duration, NodeId, Refusal};

/// A pre-vote, a stretched timeout, a step of a transfer of leadership, or a heartbeat without an answer.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum LeadershipEvent {
    /// The node answered a pre-vote. Its term and its vote stay as they are.
    PreVoteAnswered {
        /// The node that asked.
        candidate: NodeId,
        /// The reason why it would not get the vote; `None` if it would.
        refusal: Option<VoteRefusal>,
    },
    /// A pre-candidate received an answer.
    PreVoteCounted {
        /// The node that answered.
        voter: NodeId,
        /// Whether it would give its vote.
        granted: bool,
        /// The number of such nodes so far, with the pre-candidate itself.
        votes: u8,
        /// The number that it needs.
        needed: u8,
    },
    /// The node made its election timeouts longer, or shorter again.
    TimeoutsStretched {
        /// The new factor, in tenths: 10 to 100.
        tenths: u8,
        /// The delay that the node measured; `None` if the factor fell.
        cause: Option<(Delay, Duration)>,
    },
    /// The election timer ran out while the node itself was held up. It waits once more, because the leader may have been held up, too.
    WokeLate {
        /// The time since the timer ran out.
        late: Duration,
    },
    /// The leader accepts no further requests, and brings another node up to date to make it leader.
    TransferStarted {
        /// That node.
        to: NodeId,
        /// The reason.
        reason: TransferReason,
    },
    /// The node received TimeoutNow, and starts an election at once.
    AskedToLead {
        /// The sender.
        leader: NodeId,
    },
    /// The former leader received a message from its successor.
    TransferSucceeded {
        /// The successor.
        to: NodeId,
    },
    /// A transfer did not start, or did not succeed before its deadline.
    TransferFailed(Refusal),
    /// A follower did not answer a heartbeat, because it only advanced the commit index.
    HeartbeatUnanswered,
}

/// A kind of delay that stretches election timeouts.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Delay {
    /// A write to the node's own disk.
    Flush,
    /// The time until other nodes answered.
    RoundTrip,
    /// The time by which a message of the leader was overdue.
    LateHeartbeat,
    /// The time by which the host's tick was overdue.
    LateTimer,
}

/// The reason why a leader transfers its leadership.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum TransferReason {
    /// The host requested it.
    Requested,
    /// The leader's own write is unfinished after this time, while a majority has finished it.
    StalledDisk(Duration),
    /// The leader is not a voter of the new configuration.
    Removed,
}
