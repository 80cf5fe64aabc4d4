//! A list of timed items that grows often and is read seldom. Only the latest items are kept as they are; the others are packed, a few hundred
//! at a time.

use std::collections::VecDeque;
use std::rc::Rc;

use node::codec;
use raft_core::Instant;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

/// How many items are packed together.
const PART: usize = 256;
/// The approximate memory that a part takes in addition to its packed items.
const PART_OVERHEAD_BYTES: usize = 64;

/// Timed items in the order in which they were added, which is almost the order of time.
#[derive(Clone, Debug)]
pub(crate) struct PackedLog<T> {
    parts: VecDeque<PackedPart>,
    recent: Vec<(Instant, T)>,
    packed_bytes: usize,
}

#[derive(Clone, Debug)]
struct PackedPart {
    /// The latest instant of its items.
    last: Instant,
    bytes: Rc<[u8]>,
}

/// The content of a part. The times are relative to the first one, in microseconds.
#[derive(Serialize, Deserialize)]
struct Packed<T> {
    first: Instant,
    items: Vec<(i64, T)>,
}

impl<T> Default for PackedLog<T> {
    fn default() -> PackedLog<T> {
        PackedLog { parts: VecDeque::new(), recent: Vec::new(), packed_bytes: 0 }
    }
}

impl<T: Clone + Serialize + DeserializeOwned> PackedLog<T> {
    /// Appends an item.
    pub(crate) fn push(&mut self, at: Instant, item: T) {
        self.recent.push((at, item));
        if self.recent.len() == PART {
            let items = std::mem::replace(&mut self.recent, Vec::with_capacity(PART));
            self.pack(items);
        }
    }

    /// Returns all items in the order in which they were added.
    pub(crate) fn iter(&self) -> impl Iterator<Item = (Instant, T)> {
        let packed = self.parts.iter().flat_map(PackedPart::items);
        packed.chain(self.recent.iter().cloned())
    }

    /// Returns how much memory the list takes, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.packed_bytes + self.recent.capacity() * size_of::<(Instant, T)>()
    }

    /// Drops the items before an instant, as far as whole parts contain only such items. `select` gets the dropped items in order and returns
    /// those that have to stay.
    pub(crate) fn forget_before(
        &mut self,
        at: Instant,
        mut select: impl FnMut(Vec<(Instant, T)>) -> Vec<(Instant, T)>,
    ) {
        let whole = self.parts.iter().take_while(|part| part.last < at).count();
        if whole == 0 {
            return;
        }
        let gone: Vec<PackedPart> = self.parts.drain(..whole).collect();
        self.packed_bytes -= gone.iter().map(PackedPart::bytes).sum::<usize>();
        let stay = select(gone.iter().flat_map(PackedPart::items).collect());
        if !stay.is_empty() {
            let part = PackedPart::of(stay);
            self.packed_bytes += part.bytes();
            self.parts.push_front(part);
        }
    }

    fn pack(&mut self, items: Vec<(Instant, T)>) {
        let part = PackedPart::of(items);
        self.packed_bytes += part.bytes();
        self.parts.push_back(part);
    }
}

impl PackedPart {
    fn of<T: Serialize>(items: Vec<(Instant, T)>) -> PackedPart {
        let times = || items.iter().map(|(at, _)| *at);
        let first = times().next().unwrap_or_default();
        let last = times().max().unwrap_or_default();
        let near = |(at, item): (Instant, T)| (at.0.wrapping_sub(first.0) as i64, item);
        let packed = Packed { first, items: items.into_iter().map(near).collect() };
        let bytes = codec::encode(&packed);
        PackedPart { last, bytes: bytes.into() }
    }

    fn items<T: DeserializeOwned>(&self) -> impl Iterator<Item = (Instant, T)> {
        let packed: Option<Packed<T>> = codec::decode(&self.bytes).ok();
        packed.into_iter().flat_map(|Packed { first, items }| {
            let far = move |(after, item): (i64, T)| (Instant(first.0.wrapping_add(after as u64)), item);
            items.into_iter().map(far)
        })
    }

    fn bytes(&self) -> usize {
        self.bytes.len() + PART_OVERHEAD_BYTES
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn packed_items_read_back_as_they_were_added() {
        let mut log = PackedLog::default();
        let all: Vec<(Instant, String)> = (0..1_000_u64)
            .map(|position| (Instant(5_000 + position * 10 - position % 7), position.to_string()))
            .collect();
        for (at, item) in all.clone() {
            log.push(at, item);
        }
        assert_eq!(log.iter().collect::<Vec<_>>(), all);
    }

    /// Dropped items free memory, and selected ones stay.
    #[test]
    fn the_oldest_items_are_dropped() {
        let mut log = PackedLog::default();
        for at in 0..100_000_u64 {
            log.push(Instant(at), at);
        }
        let before = log.bytes();
        log.forget_before(Instant(90_000), |gone| gone.into_iter().filter(|(_, item)| *item == 17).collect());
        assert!(log.bytes() < before / 5, "{} of {before}", log.bytes());
        assert_eq!(log.iter().next(), Some((Instant(17), 17)));
        assert!(log.iter().skip(1).all(|(at, _)| at.0 > 90_000 - PART as u64));
        // A selected item can be dropped later.
        log.forget_before(Instant(99_000), |_| Vec::new());
        assert!(log.iter().all(|(at, _)| at.0 > 99_000 - PART as u64));
    }
}
