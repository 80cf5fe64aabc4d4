//! The events of members that change, and of nodes that come back without their data.

use serde::{Deserialize, Serialize};

use crate::{Configuration, LogIndex, NodeId, Refusal};

/// A decision about who belongs to the cluster, and who counts.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MembershipEvent {
    /// Another configuration is in force on this node. A node reports this at its boot too, if the members have ever changed.
    ConfigurationAdopted {
        /// The index of its entry; 0 for the founders.
        index: LogIndex,
        /// The configuration.
        configuration: Box<Configuration>,
        /// Whether the node returned to it, because a later one was dropped from the log.
        went_back: bool,
    },
    /// A change of the members has to wait.
    ChangeHeld(ChangeHold),
    /// The leader refused a change of the members.
    ChangeRefused(Refusal),
    /// The election timeout passed, but the node is no voter and starts no election. It reports this once for each leader.
    StayedOut,
    /// The node may have lost its disk, and acts as a learner.
    RejoinStarted,
    /// The leader does not count a node that has lost its disk, until an entry is committed without it and the node has this entry.
    RejoinAdmitted {
        /// The node.
        node: NodeId,
        /// The index of the entry.
        index: LogIndex,
    },
    /// The members that still have their data are no majority. So the node asked all members for their logs, and may vote for the most up to date.
    RejoinWithoutLeader,
    /// The node votes again.
    RejoinEnded(RejoinEnd),
}

/// The reason why a change of the members waits.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChangeHold {
    /// The leader has not committed an entry of its own term, so it does not know whether its configuration is committed.
    NoCommitInTerm,
    /// An earlier change is in progress.
    InProgress,
    /// This future voter has not caught up.
    CatchingUp(NodeId),
}

/// The reason why a node that may have lost its disk votes again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum RejoinEnd {
    /// It has flushed every entry that it can have acknowledged before.
    CaughtUp,
    /// The cluster is new, so the node cannot have promised anything.
    NewCluster,
    /// The feature is off, or some members do not know it.
    Unsupported,
}
