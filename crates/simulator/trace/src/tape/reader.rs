//! Reads the part of a tape between two instants, segment by segment. A reader shares the bytes with the tape, which may grow meanwhile.

use std::collections::{BTreeMap, VecDeque};
use std::rc::Rc;

use node::codec;
use node::record::{NodeSegment, Origin, Step, TapeSegment};
use raft_core::{Instant, NodeId};

use super::store::StoredChunks;

/// An iterator over the segments of a part of a run, in the order of time.
#[derive(Debug, Default)]
pub struct TapeReader {
    slots: Vec<NodeSlot>,
    returned: usize,
    remaining: usize,
}

#[derive(Debug)]
struct NodeSlot {
    id: NodeId,
    incarnations: VecDeque<IncarnationReader>,
    /// For each incarnation, the earliest start of those after it. The clock of a Worker can be ahead when the page ends
    /// it, so its last steps can have later instants than the next boot.
    later_starts: VecDeque<Instant>,
    /// No later segment of the first incarnation has anything before `last`. The member with the lowest `reached` is next.
    last: Instant,
    reached: Instant,
}

/// The part of one incarnation between the two instants.
#[derive(Debug)]
pub(super) struct IncarnationReader {
    pub(super) boot: u32,
    pub(super) slices: VecDeque<Slice>,
}

/// A segment that is not decoded yet.
#[derive(Debug)]
pub(super) enum Slice {
    Began {
        at: Instant,
        state: StartState,
    },
    /// The steps in `bytes` without the first `skipped`, `count` in number. `from` is the first instant in them; a
    /// flush before it has the instant of the step before.
    Steps {
        from: Instant,
        flushes_first: bool,
        bytes: Rc<[u8]>,
        skipped: usize,
        count: usize,
    },
    Ended {
        at: Instant,
    },
    /// A [`TapeSegment::Down`].
    Down {
        at: Instant,
        segment: TapeSegment,
    },
}

/// The state from which an incarnation starts.
#[derive(Debug)]
pub(super) enum StartState {
    Stored(StoredChunks),
    Origin(Origin),
}

impl Slice {
    fn at(&self) -> Instant {
        match self {
            Slice::Began { at, .. } | Slice::Ended { at } | Slice::Down { at, .. } => *at,
            Slice::Steps { from, .. } => *from,
        }
    }

    fn into_segment(self) -> TapeSegment {
        match self {
            Slice::Began { at, state } => TapeSegment::Began {
                at,
                origin: match state {
                    StartState::Stored(state) => Origin::State(state.bytes()),
                    StartState::Origin(origin) => origin,
                },
            },
            Slice::Steps { bytes, skipped, count, .. } => {
                let steps: Vec<Step> = codec::decode(&bytes).unwrap_or_default();
                TapeSegment::Steps(steps.into_iter().skip(skipped).take(count).collect())
            }
            Slice::Ended { at } => TapeSegment::Ended { at },
            Slice::Down { segment, .. } => segment,
        }
    }

    fn bytes(&self) -> usize {
        match self {
            Slice::Began { state, .. } => match state {
                StartState::Stored(state) => state.len(),
                StartState::Origin(Origin::State(bytes)) => bytes.len(),
                StartState::Origin(Origin::Disk { files, .. }) => files.iter().map(Vec::len).sum(),
            },
            Slice::Steps { bytes, .. } => bytes.len(),
            Slice::Down { segment: TapeSegment::Down { starts_as: Some(state), .. }, .. } => state.len(),
            Slice::Ended { .. } | Slice::Down { .. } => 0,
        }
    }
}

impl IncarnationReader {
    /// Returns a reader of the changes of a member's disk while the member is down.
    pub(super) fn down(boot: u32, at: Instant, segments: impl IntoIterator<Item = TapeSegment>) -> IncarnationReader {
        let slices = segments.into_iter().map(|segment| Slice::Down { at, segment });
        IncarnationReader { boot, slices: slices.collect() }
    }
}

impl TapeReader {
    /// Adds a member with its incarnations, in their order.
    pub(super) fn add(&mut self, id: NodeId, incarnations: VecDeque<IncarnationReader>) {
        self.remaining += incarnations.iter().map(|one| one.slices.len()).sum::<usize>();
        let mut later_starts = VecDeque::new();
        let mut earliest = Instant::NEVER;
        for incarnation in incarnations.iter().rev() {
            later_starts.push_front(earliest);
            earliest = earliest.min(incarnation.slices.front().map_or(Instant::NEVER, Slice::at));
        }
        let mut slot = NodeSlot { id, incarnations, later_starts, last: Instant(0), reached: Instant(0) };
        slot.advance();
        self.slots.push(slot);
    }

    /// Returns the share of the segments that were returned, from 0 to 1.
    pub fn done(&self) -> f64 {
        self.returned as f64 / (self.returned + self.remaining).max(1) as f64
    }

    /// Returns about how many bytes are left.
    pub fn bytes(&self) -> usize {
        let incarnations = self.slots.iter().flat_map(|slot| &slot.incarnations);
        incarnations.flat_map(|one| &one.slices).map(Slice::bytes).sum()
    }

    /// Returns an instant before which no remaining segment has anything; `None` if none is left.
    pub fn earliest(&self) -> Option<Instant> {
        self.slots.iter().filter_map(|slot| Some(slot.last.min(*slot.later_starts.front()?))).min()
    }

    /// Reports whether the next segment says how a member starts, running or not. Such a segment comes by itself.
    pub fn begins(&self) -> bool {
        self.next_slot().is_some_and(|position| self.slots[position].begins())
    }

    fn next_slot(&self) -> Option<usize> {
        let slots = self.slots.iter().enumerate();
        let waiting = slots.filter(|(_, slot)| !slot.incarnations.is_empty());
        // Starts come before the steps of the same instant, so that a replay knows whose messages to wait for.
        Some(waiting.min_by_key(|(_, slot)| (slot.reached, !slot.begins()))?.0)
    }

    /// Returns all segments, member by member.
    pub(super) fn into_segments_by_member(self) -> Vec<NodeSegment> {
        let mut all = Vec::with_capacity(self.remaining);
        for NodeSlot { id, incarnations, .. } in self.slots {
            for IncarnationReader { boot, slices } in incarnations {
                all.extend(slices.into_iter().map(|slice| NodeSegment {
                    node: id,
                    boot,
                    segment: slice.into_segment(),
                }));
            }
        }
        all
    }
}

/// Sorts segments from elsewhere by time.
impl FromIterator<NodeSegment> for TapeReader {
    fn from_iter<I: IntoIterator<Item = NodeSegment>>(segments: I) -> TapeReader {
        let mut slots: BTreeMap<NodeId, VecDeque<IncarnationReader>> = BTreeMap::new();
        let mut reached: BTreeMap<NodeId, Instant> = BTreeMap::new();
        for NodeSegment { node, boot, segment } in segments {
            let reached = reached.entry(node).or_default();
            let slice = match segment {
                TapeSegment::Began { origin, at } => Slice::Began { at, state: StartState::Origin(origin) },
                TapeSegment::Ended { at } => Slice::Ended { at },
                TapeSegment::Down { at, .. } => Slice::Down { at, segment },
                TapeSegment::Steps(steps) => Slice::Steps {
                    from: steps.iter().find_map(Step::at).unwrap_or(*reached),
                    flushes_first: steps.first() == Some(&Step::Flush),
                    skipped: 0,
                    count: steps.len(),
                    bytes: codec::encode(&steps).into(),
                },
            };
            *reached = slice.at().max(*reached);
            let incarnations = slots.entry(node).or_default();
            match incarnations.back_mut().filter(|incarnation| incarnation.boot == boot) {
                Some(incarnation) => incarnation.slices.push_back(slice),
                None => incarnations.push_back(IncarnationReader { boot, slices: VecDeque::from([slice]) }),
            }
        }
        let mut reader = TapeReader::default();
        slots.into_iter().for_each(|(id, incarnations)| reader.add(id, incarnations));
        reader
    }
}

/// Segments of one member come in their order, those of several members by the instants at which they begin.
impl Iterator for TapeReader {
    type Item = NodeSegment;

    fn next(&mut self) -> Option<NodeSegment> {
        let position = self.next_slot()?;
        let slot = &mut self.slots[position];
        let incarnation = slot.incarnations.front_mut()?;
        let (boot, slice) = (incarnation.boot, incarnation.slices.pop_front()?);
        self.returned += 1;
        self.remaining -= 1;
        let segment = slice.into_segment();
        let last = match &segment {
            TapeSegment::Began { at, .. } | TapeSegment::Ended { at } | TapeSegment::Down { at, .. } => Some(*at),
            TapeSegment::Steps(steps) => steps.iter().rev().find_map(Step::at),
        };
        slot.last = last.map_or(slot.last, |at| at.max(slot.last));
        slot.advance();
        Some(NodeSegment { node: slot.id, boot, segment })
    }
}

impl NodeSlot {
    fn begins(&self) -> bool {
        let next = self.incarnations.front().and_then(|one| one.slices.front());
        matches!(next, Some(Slice::Began { .. } | Slice::Down { .. }))
    }

    /// Moves on to the member's next segment.
    fn advance(&mut self) {
        while self.incarnations.pop_front_if(|one| one.slices.is_empty()).is_some() {
            self.last = self.last.min(self.later_starts.pop_front().unwrap_or(Instant::NEVER));
        }
        if let Some(slice) = self.incarnations.front().and_then(|one| one.slices.front()) {
            self.reached = self.reached.max(slice.at());
            if !matches!(slice, Slice::Steps { flushes_first: true, .. }) {
                self.last = self.last.max(slice.at());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn instant_of(segment: &NodeSegment) -> Instant {
        match segment.segment {
            TapeSegment::Began { at, .. } | TapeSegment::Ended { at } => at,
            _ => unreachable!(),
        }
    }

    #[test]
    fn no_remaining_segment_is_before_the_earliest_instant_however_the_boots_overlap() {
        // Each digit is the start or the length of one of three boots.
        for digits in 0..4_u64.pow(6) {
            let digit = |position: u32| digits / 4_u64.pow(position) % 4;
            let segments = (0..3).flat_map(|boot| {
                let start = digit(2 * boot);
                let began = TapeSegment::Began { at: Instant(start), origin: Origin::State(Vec::new()) };
                let ended = TapeSegment::Ended { at: Instant(start + digit(2 * boot + 1)) };
                [began, ended].map(|segment| NodeSegment { node: NodeId(1), boot, segment })
            });
            let mut reader: TapeReader = segments.collect();
            let mut promised = Instant(0);
            while let Some(earliest) = reader.earliest() {
                promised = promised.max(earliest);
                assert!(instant_of(&reader.next().unwrap()) >= promised, "{digits}");
            }
            assert!(reader.next().is_none());
        }
    }
}
