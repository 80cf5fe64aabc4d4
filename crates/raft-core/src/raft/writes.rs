//! Requests writes from the host, and tracks which of them have finished.
//!
//! The core continues to work during a write. `figure2::state` says what must wait for it.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use super::log::copied;
use super::{Out, Raft, RoleState};
use crate::{
    AppendOutcome, Delay, Duration, Event, HardState, IgnoreReason, InstallOutcome, Instant, LogIndex, Machine,
    Message, NodeId, Persist, PersistId,
};

/// Most unfinished writes. Further changes wait, and share one write later.
const WRITES_UNDER_WAY_MAX: usize = 64;

/// The node's knowledge of its disk.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct DiskState {
    /// The durable term and vote.
    pub(super) durable_hard_state: HardState,
    /// The index up to which the logs on the disk and in memory are equal.
    pub(super) durable_index: LogIndex,
    /// The term and vote that the disk will have after all requested writes.
    requested_hard_state: HardState,
    /// The index of the last entry that the disk will have after all requested writes.
    requested_last_index: LogIndex,
    /// Whether the next write must contain the snapshot.
    pub(super) snapshot_due: bool,
    /// The first index at which the log in memory differs from the requested writes.
    changed_from: Option<LogIndex>,
    /// The unfinished writes, oldest first.
    pub(super) writes: VecDeque<Write>,
    /// The number of the last requested write.
    pub(super) last_sequence: u64,
    /// The duration of the last finished write.
    pub(super) last_took: Duration,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct Write {
    pub(super) id: PersistId,
    /// The instant of the request.
    pub(super) asked: Instant,
    hard_state: HardState,
    /// Whether the write replaces the contents of the disk with a snapshot.
    is_snapshot: bool,
    /// The first index that the write changes.
    changes_from: Option<LogIndex>,
}

/// A message that the node sends as soon as its term and vote are durable, and its log up to `rests_on`.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Withheld<C> {
    pub(super) to: NodeId,
    pub(super) message: Message<C>,
    pub(super) rests_on: LogIndex,
}

impl<C> Withheld<C> {
    /// Reports whether it asks for a vote. All other messages that wait are replies.
    pub(super) fn is_request(&self) -> bool {
        matches!(self.message, Message::RequestVote(_) | Message::RequestVoteNow(_))
    }
}

impl DiskState {
    pub(super) fn new(hard_state: HardState, last_index: LogIndex) -> DiskState {
        DiskState {
            durable_hard_state: hard_state,
            durable_index: last_index,
            requested_hard_state: hard_state,
            requested_last_index: last_index,
            snapshot_due: false,
            changed_from: None,
            writes: VecDeque::new(),
            last_sequence: 0,
            last_took: Duration::default(),
        }
    }

    /// Records that the log in memory has changed from index `from` on.
    #[inline]
    pub(super) fn log_changed(&mut self, from: LogIndex) {
        self.durable_index = self.durable_index.min(from.prev());
        self.changed_from = Some(self.changed_from.map_or(from, |earlier| earlier.min(from)));
    }

    /// Returns the start of the oldest unfinished write.
    pub(super) fn writing_since(&self) -> Option<Instant> {
        self.writes.front().map(|write| write.asked)
    }

    /// Returns the last index that neither an unfinished write nor an unwritten change affects.
    #[inline]
    fn untouched_through(&self) -> LogIndex {
        let under_way = self.writes.iter().filter_map(|write| write.changes_from);
        under_way
            .chain(self.changed_from)
            .min()
            .map_or(LogIndex(u64::MAX), LogIndex::prev)
    }
}

impl<M: Machine> Raft<M> {
    /// Reports whether anything has changed since the last requested write.
    #[inline]
    pub(super) fn has_unwritten_changes(&self) -> bool {
        self.disk.changed_from.is_some()
            || self.disk.snapshot_due
            || self.recorded_hard_state() != self.disk.requested_hard_state
    }

    /// Requests one write for all changes since the last request, if there are any.
    #[inline(never)]
    pub(super) fn request_write(&mut self, out: &mut Out<M>) {
        // The disk needs its old contents until the previous snapshot is completely written.
        let replaces = self.disk.snapshot_due && self.disk.writes.iter().any(|write| write.is_snapshot);
        if self.disk.writes.len() >= WRITES_UNDER_WAY_MAX || replaces {
            return;
        }
        let (old_hard_state, old_last_index) = (self.disk.requested_hard_state, self.disk.requested_last_index);
        let Some(write) = self.start_write() else { return };
        let (snapshot, truncate_from, append_from) = if write.is_snapshot {
            (self.snapshot.clone(), None, Some(self.log.base().next()))
        } else {
            (
                None,
                write.changes_from.filter(|&from| from <= old_last_index),
                write.changes_from,
            )
        };
        let hard_state = (write.is_snapshot || write.hard_state != old_hard_state).then_some(write.hard_state);
        let append = append_from.map_or_default(|from| copied(self.log.tail(from)));
        self.reporter
            .report(out, Event::PersistRequested { sequence: write.id.sequence });
        out.persist
            .push(Persist { id: write.id, snapshot, hard_state, truncate_from, append });
    }

    /// Marks all changes since the last request as requested, and returns the id of this write, or `None` without changes. This is for
    /// a host that stores the whole state itself, instead of carrying out the single writes. It copies no entry.
    pub fn write_all(&mut self) -> Option<PersistId> {
        self.start_write().map(|write| write.id)
    }

    /// Records a write of all changes since the last one, if there are any.
    #[inline]
    fn start_write(&mut self) -> Option<Write> {
        if !self.has_unwritten_changes() {
            return None;
        }
        self.disk.last_sequence += 1;
        let id = PersistId {
            sequence: self.disk.last_sequence,
            term: self.hard_state.term,
            last_index: self.log.last_index(),
            last_term: self.log.last_term(),
        };
        let write = Write {
            id,
            asked: self.now,
            hard_state: self.recorded_hard_state(),
            is_snapshot: std::mem::take(&mut self.disk.snapshot_due),
            changes_from: self.disk.changed_from.take(),
        };
        self.disk.requested_hard_state = write.hard_state;
        self.disk.requested_last_index = id.last_index;
        self.disk.writes.push_back(write);
        Some(write)
    }

    /// Handles a finished write, and with it all writes that were requested before it.
    #[inline(never)]
    pub(super) fn persisted(&mut self, id: PersistId, out: &mut Out<M>) {
        let (own, sequence) = (self.config.id, id.sequence);
        if sequence == 0 || sequence > self.disk.last_sequence {
            return self.ignore(own, IgnoreReason::UnknownWrite { sequence }, out);
        }
        let Some(position) = self.disk.writes.iter().position(|write| write.id.sequence == sequence) else {
            return self.ignore(own, IgnoreReason::RepeatedWrite { sequence }, out);
        };
        if self.disk.writes[position].id != id {
            return self.ignore(own, IgnoreReason::UnknownWrite { sequence }, out);
        }
        let took = self
            .disk
            .writing_since()
            .map_or(Duration(0), |since| self.now.since(since));
        let hard_state_is_new = self.disk.durable_hard_state != self.disk.writes[position].hard_state;
        self.disk.durable_hard_state = self.disk.writes[position].hard_state;
        for _ in 0..=position {
            self.disk.writes.pop_front();
        }
        self.disk.last_took = took;

        let untouched = self.disk.untouched_through();
        self.note_durable(id.last_index, untouched);
        if id.last_index > untouched {
            self.reporter.report(out, Event::PersistStale { sequence: id.sequence });
        } else {
            let durable_index = self.disk.durable_index;
            self.reporter
                .report(out, Event::PersistCompleted { sequence: id.sequence, durable_index });
        }
        if took >= self.config.timing.election_min {
            self.reporter
                .report(out, Event::WriteOutlastedTimeout { sequence: id.sequence, took });
        }
        match &mut self.role {
            RoleState::Leader(leader) => leader.recount = true,
            _ => self.reset_timer_after_write(hard_state_is_new),
        }
        self.measured(Delay::Flush, took, out);
    }

    /// Reports whether the node must not become candidate, because its vote and its requests would have to wait for an unfinished
    /// write.
    pub(super) fn waits_for_disk(&self) -> bool {
        self.config.rules.wait_for_fsync && (!self.disk.writes.is_empty() || !self.hard_state_counts())
    }

    /// Drops the waiting messages, because the node leaves its term: they are outdated, and may depend on entries that will be
    /// overwritten. Replies that have become durable since the last flush are still valid, and the next flush sends them, because
    /// their receivers need them.
    pub(super) fn drop_withheld(&mut self) {
        if self.withheld.is_empty() {
            return;
        }
        let durable = if self.hard_state_counts() {
            Some(self.counted_index())
        } else {
            None
        };
        let waiting = std::mem::take(&mut self.withheld).into_iter();
        let ready = waiting
            .filter(|waiting| !waiting.is_request() && durable.is_some_and(|durable| waiting.rests_on <= durable));
        self.released.extend(ready.map(|waiting| (waiting.to, waiting.message)));
    }
}

/// Reports whether a newer reply includes everything of a waiting one. Both are of the same term, because a new term drops the waiting
/// messages. Requests for votes never replace each other, because a candidate sends each node only one in a term.
pub(super) fn includes_reply<C>(waiting: &Message<C>, newer: &Message<C>) -> bool {
    match (waiting, newer) {
        (Message::RequestVoteReply(a), Message::RequestVoteReply(b)) => !a.granted || b.granted,
        (Message::AppendEntriesReply(a), Message::AppendEntriesReply(b)) => match (a.outcome, b.outcome) {
            (AppendOutcome::Matched { match_index: a }, AppendOutcome::Matched { match_index: b }) => a == b,
            (AppendOutcome::Conflict { .. }, AppendOutcome::Conflict { .. }) => true,
            (AppendOutcome::StaleTerm, AppendOutcome::StaleTerm) => true,
            _ => false,
        },
        (Message::InstallSnapshotReply(a), Message::InstallSnapshotReply(b)) => {
            b.outcome == InstallOutcome::Installed || a.outcome != InstallOutcome::Installed
        }
        _ => false,
    }
}
