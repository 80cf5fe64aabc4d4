//! A read-only view of a node's state, for checkers, the page and tests.

use serde::{Deserialize, Serialize};

use crate::{Configuration, Duration, Entry, HardState, Instant, LogIndex, NodeId, Snapshot, Term};

/// The role of a node (§5.1).
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Role {
    /// The node follows a leader, or waits for one.
    Follower,
    /// The node asks the others for their votes.
    Candidate,
    /// The node is the leader of its term.
    Leader,
    /// The node asks the others whether they would vote for it (dissertation 9.6).
    PreCandidate,
}

/// A node's state, read-only. It borrows everything, because checkers read it after every event.
#[derive(Debug)]
pub struct View<'a, M: crate::Machine> {
    /// This node.
    pub id: NodeId,
    /// The role of the node.
    pub role: Role,
    /// The current term. It never decreases.
    pub term: Term,
    /// The node's vote in this term.
    pub voted_for: Option<NodeId>,
    /// The leader of this term, if the node knows it. It can be the node itself.
    pub leader: Option<NodeId>,
    /// The snapshot that replaces the beginning of the log.
    pub snapshot: Option<&'a Snapshot>,
    /// The entries after the snapshot; without a snapshot, the first entry has index 1.
    pub log: &'a [Entry<M::Command>],
    /// The index of the last entry that the node knows to be committed. It never decreases.
    pub commit_index: LogIndex,
    /// The index of the last entry that the machine has applied, at most `commit_index`.
    pub last_applied: LogIndex,
    /// The index of the last entry that is durable on this node.
    pub durable_index: LogIndex,
    /// The term and vote that are durable on this node.
    pub durable_hard_state: HardState,
    /// The instant at which the running timer ends.
    pub deadline: Instant,
    /// The duration for which this timer was set.
    pub timeout: Duration,
    /// The duration of the last write, from the request until the host reported it as durable; 0 before the first. If it reaches
    /// `election_min` on a majority of the members, the cluster may be unable to elect a leader (§5.6).
    pub last_write_took: Duration,
    /// The nodes that voted for this candidate or leader in this term, or would vote for this pre-candidate, in ascending order.
    pub votes: &'a [NodeId],
    /// The leader's knowledge of each other member, and of removed nodes that it still informs, in ascending order; empty in other roles.
    pub progress: &'a [Progress],
    /// The configuration in force.
    pub configuration: &'a Configuration,
    /// The index of its entry; 0 for the founders.
    pub configuration_index: LogIndex,
    /// Whether the node may have lost its disk, and acts as a learner. It stores [`NodeId::NOBODY`] as its vote meanwhile.
    pub is_rejoining: bool,
    /// The factor of the node's election timeouts, in tenths: 10 to 100.
    pub stretch_tenths: u8,
    /// The node to which this one transfers its leadership.
    pub transfer_to: Option<NodeId>,
    /// The machine.
    pub machine: &'a M,
}

impl<M: crate::Machine> View<'_, M> {
    /// Returns the index of the last entry that the snapshot replaces; 0 without a snapshot.
    pub fn snapshot_index(&self) -> LogIndex {
        self.snapshot
            .map_or(LogIndex::ZERO, |snapshot| snapshot.last_included_index)
    }

    /// Returns the index of the last entry.
    pub fn last_index(&self) -> LogIndex {
        LogIndex(self.snapshot_index().0 + self.log.len() as u64)
    }

    /// Returns the entry at `index`, or `None` if a snapshot has replaced it or the log ends before it.
    pub fn entry(&self, index: LogIndex) -> Option<&Entry<M::Command>> {
        let offset = index.0.checked_sub(self.snapshot_index().0 + 1)?;
        self.log.get(usize::try_from(offset).ok()?)
    }
}

/// A leader's knowledge of a follower.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Progress {
    /// The follower.
    pub id: NodeId,
    /// The index of the next entry that the leader sends to it.
    pub next_index: LogIndex,
    /// The index up to which its log agrees with the leader's, and is durable. It decreases only if the follower has lost its disk.
    pub match_index: LogIndex,
    /// The number of bytes of commands that the leader has sent to it and that it has not acknowledged.
    pub inflight_bytes: usize,
}
