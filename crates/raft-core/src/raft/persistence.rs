//! Requests writes, and withholds the messages that depend on them.
//!
//! The core continues to work during a write. A vote, an acknowledgement and the node's own copy of an entry count only when the host
//! has reported their write as durable.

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
pub(super) struct Disk {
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
    writes: VecDeque<Write>,
    /// The number of the last requested write.
    last_sequence: u64,
    /// The duration of the last finished write.
    pub(super) last_took: Duration,
}

#[derive(Debug, Serialize, Deserialize)]
struct Write {
    id: PersistId,
    /// The instant of the request.
    asked: Instant,
    hard_state: HardState,
    /// Whether the write replaces the contents of the disk with a snapshot.
    is_snapshot: bool,
    /// The first index that the write changes.
    changes_from: Option<LogIndex>,
}

/// A message that the node sends as soon as its term and vote are durable, and its log up to `rests_on`.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Withheld<C> {
    to: NodeId,
    message: Message<C>,
    rests_on: LogIndex,
}

impl Disk {
    pub(super) fn new(hard_state: HardState, last_index: LogIndex) -> Disk {
        Disk {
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
        if let Some(persist) = self.next_write() {
            out.events.push(Event::PersistRequested {
                sequence: persist.id.sequence,
            });
            out.persist.push(persist);
        }
    }

    /// Marks all changes since the last request as requested, and returns the id of this write, or `None` without changes. This is for
    /// a host that stores the whole state itself, instead of carrying out the single writes.
    pub fn write_all(&mut self) -> Option<PersistId> {
        self.next_write().map(|persist| persist.id)
    }

    fn next_write(&mut self) -> Option<Persist<M::Command>> {
        let hard_state = self.recorded_hard_state();
        let is_snapshot = std::mem::take(&mut self.disk.snapshot_due);
        let new_hard_state = (is_snapshot || hard_state != self.disk.requested_hard_state).then_some(hard_state);
        if new_hard_state.is_none() && self.disk.changed_from.is_none() {
            return None;
        }
        let changes_from = self.disk.changed_from.take();
        let (snapshot, truncate_from, append_from) = if is_snapshot {
            (self.snapshot.clone(), None, Some(self.log.base().next()))
        } else {
            let truncate_from = changes_from.filter(|&from| from <= self.disk.requested_last_index);
            (None, truncate_from, changes_from)
        };
        let append = append_from.map_or_else(Vec::new, |from| copied(self.log.tail(from)));
        self.disk.last_sequence += 1;
        let id = PersistId {
            sequence: self.disk.last_sequence,
            term: self.hard_state.term,
            last_index: self.log.last_index(),
            last_term: self.log.last_term(),
        };
        self.disk.requested_hard_state = hard_state;
        self.disk.requested_last_index = id.last_index;
        self.disk.writes.push_back(Write {
            id,
            asked: self.now,
            hard_state,
            is_snapshot,
            changes_from,
        });
        Some(Persist {
            id,
            snapshot,
            hard_state: new_hard_state,
            truncate_from,
            append,
        })
    }

    /// Handles a finished write, and with it all writes that were requested before it.
    #[inline(never)]
    pub(super) fn persisted(&mut self, id: PersistId, out: &mut Out<M>) {
        let (own, sequence) = (self.config.id, id.sequence);
        if sequence == 0 || sequence > self.disk.last_sequence {
            return self.ignore(own, IgnoreReason::UnknownWrite { sequence }, out);
        }
        let Some(place) = self.disk.writes.iter().position(|write| write.id.sequence == sequence) else {
            return self.ignore(own, IgnoreReason::RepeatedWrite { sequence }, out);
        };
        if self.disk.writes[place].id != id {
            return self.ignore(own, IgnoreReason::UnknownWrite { sequence }, out);
        }
        let took = self
            .disk
            .writing_since()
            .map_or(Duration(0), |since| self.now.since(since));
        let hard_state_is_new = self.disk.durable_hard_state != self.disk.writes[place].hard_state;
        self.disk.durable_hard_state = self.disk.writes[place].hard_state;
        for _ in 0..=place {
            self.disk.writes.pop_front();
        }
        self.disk.last_took = took;

        // The disk now has the log as it was at the request. Entries that have changed in memory since then are not durable, although the
        // disk has older entries at the same indexes.
        let untouched = self.disk.untouched_through();
        self.disk.durable_index = if self.config.rules.ignore_late_fsync {
            id.last_index.min(untouched)
        } else {
            id.last_index.min(self.log.last_index())
        };
        if id.last_index > untouched {
            out.events.push(Event::PersistStale { sequence: id.sequence });
        } else {
            let durable_index = self.disk.durable_index;
            out.events.push(Event::PersistCompleted {
                sequence: id.sequence,
                durable_index,
            });
        }
        if took >= self.config.timing.election_min {
            out.events.push(Event::WriteOutlastedTimeout {
                sequence: id.sequence,
                took,
            });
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

    /// Sends `message` as soon as the term and vote are durable, and the log up to `rests_on`.
    ///
    /// A new reply replaces a waiting one that it includes. Otherwise the waiting replies would fill the memory while a disk stands
    /// still.
    #[inline]
    pub(super) fn send_once_durable(&mut self, to: NodeId, message: Message<M::Command>, rests_on: LogIndex) {
        let outdone = self
            .withheld
            .iter_mut()
            .find(|waiting| waiting.to == to && same_reply(&waiting.message, &message));
        match outdone {
            Some(waiting) => *waiting = Withheld { to, message, rests_on },
            None => self.withheld.push(Withheld { to, message, rests_on }),
        }
    }

    /// Sends the messages that no longer depend on unfinished writes.
    #[inline]
    pub(super) fn release_withheld(&mut self, out: &mut Out<M>) {
        if !self.released.is_empty() {
            out.messages.append(&mut self.released);
        }
        if self.withheld.is_empty() || !self.hard_state_counts() {
            return;
        }
        let durable = self.counted_index();
        // Most of the time a single reply waits.
        if self.withheld.len() == 1 {
            if let Some(waiting) = self.withheld.pop_if(|waiting| waiting.rests_on <= durable) {
                out.messages.push((waiting.to, waiting.message));
            }
            return;
        }
        let ready = self.withheld.extract_if(.., |waiting| waiting.rests_on <= durable);
        out.messages.extend(ready.map(|waiting| (waiting.to, waiting.message)));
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
        let ready = waiting.filter(|waiting| {
            let asks = matches!(waiting.message, Message::RequestVote(_) | Message::RequestVoteNow(_));
            !asks && durable.is_some_and(|durable| waiting.rests_on <= durable)
        });
        self.released.extend(ready.map(|waiting| (waiting.to, waiting.message)));
    }

    /// Reports whether the current term and vote are durable, or need not be.
    pub(super) fn hard_state_counts(&self) -> bool {
        !self.config.rules.wait_for_fsync || self.disk.durable_hard_state == self.recorded_hard_state()
    }

    /// Returns the index up to which the node's own log counts as a copy.
    pub(super) fn counted_index(&self) -> LogIndex {
        if self.config.rules.wait_for_fsync {
            self.disk.durable_index
        } else {
            self.log.last_index()
        }
    }

    /// Returns the term and vote as the node stores them.
    pub fn recorded_hard_state(&self) -> HardState {
        let voted_for = match self.rejoining {
            Some(_) => Some(NodeId::NOBODY),
            None => self.hard_state.voted_for.filter(|_| self.config.rules.persist_vote),
        };
        HardState {
            voted_for,
            ..self.hard_state
        }
    }
}

/// Reports whether a newer reply includes everything of a waiting one. Both are of the same term, because a new term drops the waiting
/// messages. Requests for votes never replace each other, because a candidate sends each node only one in a term.
fn same_reply<C>(waiting: &Message<C>, newer: &Message<C>) -> bool {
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
