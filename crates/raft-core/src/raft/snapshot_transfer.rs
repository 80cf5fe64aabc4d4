//! Tracks the parts of a snapshot on their way to a follower: which are sent, which have arrived, and which are lost.
//!
//! The leader never sends a part again only because time has passed. With each heartbeat that has no part to send, it asks how much the
//! follower has received, and numbers these questions. A part is lost if the follower answers a later question without having it.

use std::collections::VecDeque;

use serde::{Deserialize, Serialize};

use crate::{LogIndex, Revision, SNAPSHOT_PART_BYTES, SNAPSHOT_PART_BYTES_MAX, SNAPSHOT_PARTS_INFLIGHT_MAX};

/// A part is lost if the follower answers the third question after it without having it. If no message could overtake another, one
/// question would be enough. The others come with later heartbeats, and no message is delayed by that much.
const QUESTIONS_UNTIL_LOST: u64 = 3;

/// How a revision of the core divides a snapshot.
#[derive(Clone, Copy)]
pub(super) struct Parts {
    /// The size of a part.
    pub(super) bytes: usize,
    /// Most parts in flight.
    pub(super) window: usize,
    /// Most parts in flight until the follower has said how much it has. It may have the beginning from an earlier term.
    pub(super) first_window: usize,
    /// Most parts that the leader sends again at once. It knows only that the first of them is lost, but with small parts, a round trip for
    /// each loss would take too long.
    repeated: usize,
}

impl Parts {
    pub(super) fn of(revision: Revision) -> Parts {
        if revision < Revision::SmallSnapshotParts {
            return Parts { bytes: SNAPSHOT_PART_BYTES_MAX, window: 8, first_window: 8, repeated: 1 };
        }
        Parts {
            bytes: SNAPSHOT_PART_BYTES,
            window: SNAPSHOT_PARTS_INFLIGHT_MAX,
            first_window: SNAPSHOT_PART_BYTES_MAX / SNAPSHOT_PART_BYTES,
            repeated: SNAPSHOT_PARTS_INFLIGHT_MAX,
        }
    }
}

/// The transfer of a snapshot to a follower.
///
/// Call [`SnapshotTransfer::next_offset`] until it returns `None`, and send a part from each returned offset. Call [`SnapshotTransfer::note_received`]
/// for each reply.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct SnapshotTransfer {
    pub(super) last_included_index: LogIndex,
    /// The number of bytes that the follower has received without a gap.
    pub(super) received: usize,
    /// The number of bytes that have been sent at least once.
    sent: usize,
    /// The sent parts after `received`, in the order of their offsets.
    parts: VecDeque<SentPart>,
    /// The number of the last question when the leader learned `received`. A follower that answers a later question with fewer bytes has
    /// lost its parts.
    asked_before: u64,
}

/// A part that is in flight, waits after a gap, or is lost.
#[derive(Debug, Serialize, Deserialize)]
struct SentPart {
    offset: usize,
    /// The number of the last question before the part was sent for the last time.
    asked_before: u64,
    lost: bool,
}

impl SnapshotTransfer {
    pub(super) fn new(last_included_index: LogIndex) -> SnapshotTransfer {
        SnapshotTransfer { last_included_index, received: 0, sent: 0, parts: VecDeque::new(), asked_before: 0 }
    }

    /// Records that the follower has this many bytes without a gap. It replied to this question, or to a part that was sent after it. `asked`
    /// is the number of the last question so far.
    pub(super) fn note_received(&mut self, bytes: usize, question: u64, asked: u64, parts: Parts) {
        if bytes < self.received && question > self.asked_before {
            // The follower has lost its parts, and starts again.
            self.parts.clear();
            (self.received, self.sent, self.asked_before) = (bytes, bytes, asked);
        } else if bytes > self.received {
            (self.received, self.asked_before) = (bytes, asked);
            self.sent = self.sent.max(bytes);
            while self.parts.pop_front_if(|part| part.offset < bytes).is_some() {}
        }
        let is_overdue = |part: &SentPart| question >= part.asked_before.saturating_add(QUESTIONS_UNTIL_LOST);
        if self.parts.front().is_some_and(is_overdue) {
            for part in self.parts.iter_mut().take(parts.repeated) {
                part.lost |= is_overdue(part);
            }
        }
    }

    /// Returns the offset of the next part to send: first a lost one, then a new one. Returns `None` if `window` parts are in flight or all
    /// are sent.
    pub(super) fn next_offset(&mut self, length: usize, part_bytes: usize, window: usize, asked: u64) -> Option<usize> {
        if let Some(missing) = self.parts.iter_mut().find(|part| part.lost) {
            (missing.lost, missing.asked_before) = (false, asked);
            return Some(missing.offset.min(length));
        }
        let offset = self.sent;
        let is_empty = length == 0 && self.parts.is_empty();
        if self.parts.len() >= window || (offset >= length && !is_empty) {
            return None;
        }
        self.sent = offset.saturating_add(part_bytes).min(length);
        self.parts
            .push_back(SentPart { offset, asked_before: asked, lost: false });
        Some(offset)
    }
}
