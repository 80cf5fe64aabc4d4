//! A list by time that takes little memory.
//!
//! The latest items are stored as they are, because they may still change. Older ones are packed in blocks: the time of
//! each item in four bytes, the rest in a *cell* of a few more, as differences from what the block has in common. An
//! item that does not fit into a cell is stored as it is, so nothing is lost.

use std::collections::VecDeque;
use std::fmt;
use std::ops::Range;
use std::rc::Rc;

use raft_core::Instant;

/// The number of items in a block.
const BLOCK: usize = 512;

/// An item of a compact list.
pub(crate) trait CompactItem: Clone + fmt::Debug {
    /// The values that the items of a block have in common.
    type Base: Clone + fmt::Debug;
    /// The size of a packed item without its time, in bytes.
    const CELL_BYTES: usize;
    /// The number of latest items that are never packed.
    const RECENT: usize;

    /// Returns the time of the item.
    fn at(&self) -> Instant;
    /// Returns the common values of these items.
    fn base(items: &[Self]) -> Self::Base;
    /// Writes the item into an empty cell, without its time. Returns `None` if it does not fit.
    fn pack(&self, base: &Self::Base, cell: &mut Cell<'_>) -> Option<()>;
    /// Reads an item from its cell.
    fn unpack(at: Instant, base: &Self::Base, cell: Packed<'_>) -> Self;
}

/// The space of a packed item: numbers of a given size, one after the other.
pub(crate) struct Cell<'a>(&'a mut [u8]);

impl Cell<'_> {
    /// Writes a number of so many bytes. Returns `None` if it is too large.
    pub(crate) fn put(&mut self, bytes: usize, number: u64) -> Option<()> {
        if bytes < 8 && number >> (8 * bytes) != 0 {
            return None;
        }
        let (room, rest) = std::mem::take(&mut self.0).split_at_mut_checked(bytes)?;
        room.copy_from_slice(&number.to_le_bytes()[..bytes]);
        self.0 = rest;
        Some(())
    }

    /// Writes the difference between two numbers. Returns `None` if it is too large.
    pub(crate) fn put_from(&mut self, bytes: usize, number: u64, base: u64) -> Option<()> {
        self.put(bytes, number.wrapping_sub(base).wrapping_add(half(bytes)))
    }
}

/// The packed item.
pub(crate) struct Packed<'a>(&'a [u8]);

impl Packed<'_> {
    /// Reads a number.
    pub(crate) fn get(&mut self, bytes: usize) -> u64 {
        let (read, rest) = self.0.split_at(bytes);
        self.0 = rest;
        read.iter().rev().fold(0, |number, byte| number << 8 | u64::from(*byte))
    }

    /// Reads a number that was written as its difference from `base`.
    pub(crate) fn get_from(&mut self, bytes: usize, base: u64) -> u64 {
        self.get(bytes).wrapping_sub(half(bytes)).wrapping_add(base)
    }
}

/// Returns the stored value that means no difference.
fn half(bytes: usize) -> u64 {
    1 << (8 * bytes - 1)
}

/// A packed part of the list.
struct Block<T: CompactItem> {
    first: Instant,
    base: T::Base,
    /// The time of each item after the first one, in microseconds.
    offsets: Box<[u32]>,
    cells: Box<[u8]>,
    /// The items that do not fit into a cell, by their positions in the block.
    odd: Box<[(u32, T)]>,
}

impl<T: CompactItem> Block<T> {
    /// Packs the first of these items: as many as fit into a block, but at least one.
    fn of(items: &[T]) -> Block<T> {
        let first = items.first().map_or(Instant(0), T::at);
        let near = |item: &T| u32::try_from(item.at().0 - first.0).ok();
        let offsets: Box<[u32]> = items.iter().take(BLOCK).map_while(near).collect();
        let items = &items[..offsets.len()];
        let base = T::base(items);
        let mut cells = vec![0; items.len() * T::CELL_BYTES].into_boxed_slice();
        let mut odd = Vec::new();
        for ((item, bytes), position) in items.iter().zip(cells.chunks_exact_mut(T::CELL_BYTES)).zip(0..) {
            if item.pack(&base, &mut Cell(bytes)).is_none() {
                odd.push((position, item.clone()));
            }
        }
        Block { first, base, offsets, cells, odd: odd.into_boxed_slice() }
    }

    fn len(&self) -> usize {
        self.offsets.len()
    }

    fn at(&self, position: usize) -> Instant {
        Instant(self.first.0 + u64::from(self.offsets[position]))
    }

    fn last(&self) -> Instant {
        self.offsets.last().map_or(self.first, |us| Instant(self.first.0 + u64::from(*us)))
    }

    fn get(&self, position: usize) -> T {
        if let Ok(found) = self.odd.binary_search_by_key(&(position as u32), |(position, _)| *position) {
            return self.odd[found].1.clone();
        }
        let cell = &self.cells[position * T::CELL_BYTES..][..T::CELL_BYTES];
        T::unpack(self.at(position), &self.base, Packed(cell))
    }

    fn items(&self) -> Vec<T> {
        (0..self.len()).map(|position| self.get(position)).collect()
    }

    fn bytes(&self) -> usize {
        // Two reference counts, and the allocator's data.
        const OVERHEAD_BYTES: usize = 64;
        let odd = size_of_val(&*self.odd);
        size_of::<Block<T>>() + OVERHEAD_BYTES + size_of_val(&*self.offsets) + self.cells.len() + odd
    }
}

/// A list by time. Positions count from the oldest item that is kept.
#[derive(Clone)]
pub(crate) struct CompactList<T: CompactItem> {
    /// The blocks. Each has the number of items before it, by an internal count.
    blocks: VecDeque<(usize, Rc<Block<T>>)>,
    /// The first item that is kept, by the same count.
    gone: usize,
    recent: VecDeque<T>,
    packed_bytes: usize,
}

impl<T: CompactItem> CompactList<T> {
    /// Creates an empty list.
    pub(crate) fn new() -> CompactList<T> {
        CompactList { blocks: VecDeque::new(), gone: 0, recent: VecDeque::new(), packed_bytes: 0 }
    }

    /// Returns the number of items.
    pub(crate) fn len(&self) -> usize {
        self.packed_end() - self.gone + self.recent.len()
    }

    /// Returns the memory that the items take, in bytes.
    pub(crate) fn bytes(&self) -> usize {
        self.packed_bytes + self.recent.capacity() * size_of::<T>()
    }

    /// Inserts an item by its time, after the items of the same instant.
    pub(crate) fn insert(&mut self, item: T) {
        let at = item.at();
        if self.recent.back().is_none_or(|last| last.at() <= at) && self.is_behind_packed(at) {
            self.recent.push_back(item);
        } else if self.is_behind_packed(at) {
            let position = self.recent.partition_point(|known| known.at() <= at);
            self.recent.insert(position, item);
        } else {
            self.insert_late(item);
        }
        if self.recent.len() >= T::RECENT + BLOCK {
            self.pack();
        }
    }

    /// Returns the latest item.
    pub(crate) fn last(&self) -> Option<T> {
        self.len().checked_sub(1).map(|position| self.get(position))
    }

    /// Returns the number of items before an instant.
    #[inline(never)]
    pub(crate) fn before(&self, at: Instant) -> usize {
        if self.recent.front().is_some_and(|first| first.at() < at) {
            let recent = self.recent.partition_point(|item| item.at() < at);
            return self.packed_end() - self.gone + recent;
        }
        let blocks = self.blocks.partition_point(|(_, block)| block.first < at);
        let Some((before, block)) = blocks.checked_sub(1).map(|position| &self.blocks[position]) else {
            return 0;
        };
        let later_us = at.0 - block.first.0;
        let inside = block.offsets.partition_point(|us| u64::from(*us) < later_us);
        (before + inside).saturating_sub(self.gone)
    }

    /// Returns the number of items up to an instant, including those at that instant.
    pub(crate) fn until(&self, at: Instant) -> usize {
        self.before(Instant(at.0.saturating_add(1)))
    }

    /// Returns the item at a position, which must be less than [`CompactList::len`].
    pub(crate) fn get(&self, position: usize) -> T {
        self.get_near(position, &mut 0)
    }

    /// Does the same, and first looks in `block`, which contained the last item.
    #[inline(never)]
    fn get_near(&self, position: usize, block: &mut usize) -> T {
        let position = position + self.gone;
        if let Some(recent) = position.checked_sub(self.packed_end()) {
            return self.recent[recent].clone();
        }
        let is_there = |(before, block): &(usize, Rc<Block<T>>)| (*before..before + block.len()).contains(&position);
        if !self.blocks.get(*block).is_some_and(is_there) {
            *block = self.block_of(position);
        }
        let (before, block) = &self.blocks[*block];
        block.get(position - before)
    }

    /// Returns the items at these positions, as far as they exist.
    pub(crate) fn range(&self, positions: Range<usize>) -> Items<'_, T> {
        Items { positions: positions.start..positions.end.min(self.len()), list: self, blocks: [0; 2] }
    }

    /// Returns the items from a position on.
    pub(crate) fn from(&self, position: usize) -> Items<'_, T> {
        self.range(position..self.len())
    }

    /// Returns all items.
    pub(crate) fn iter(&self) -> Items<'_, T> {
        self.range(0..self.len())
    }

    /// Returns the latest items, beginning with the last one: [`CompactItem::RECENT`], if there are so many.
    pub(crate) fn recent_mut(&mut self) -> impl Iterator<Item = &mut T> {
        self.recent.iter_mut().rev().take(T::RECENT)
    }

    /// Replaces those items in a range for which `change` returns a new value. It must not change their times.
    pub(crate) fn change(&mut self, positions: Range<usize>, change: impl Fn(&T) -> Option<T>) {
        let positions = positions.start + self.gone..positions.end.min(self.len()) + self.gone;
        let end = self.packed_end();
        for (before, block) in &mut self.blocks {
            let inside = *before < positions.end && *before + block.len() > positions.start;
            if !inside {
                continue;
            }
            let mut items = block.items();
            let mut is_changed = false;
            for (item, position) in items.iter_mut().zip(*before..) {
                if let Some(other) = change(item).filter(|_| positions.contains(&position)) {
                    *item = other;
                    is_changed = true;
                }
            }
            if is_changed {
                self.packed_bytes -= block.bytes();
                *block = Rc::new(Block::of(&items));
                self.packed_bytes += block.bytes();
            }
        }
        for (item, position) in self.recent.iter_mut().zip(end..) {
            if let Some(other) = change(item).filter(|_| positions.contains(&position)) {
                *item = other;
            }
        }
    }

    /// Drops the items before an instant.
    pub(crate) fn forget_before(&mut self, at: Instant) {
        self.gone += self.before(at);
        while let Some((_, block)) = self.blocks.pop_front_if(|(before, block)| *before + block.len() <= self.gone) {
            self.packed_bytes -= block.bytes();
        }
        let more = self.recent.partition_point(|item| item.at() < at);
        self.recent.drain(..more);
        // The count starts from the first block that is kept, so it does not grow forever.
        let first = self.blocks.front().map_or(self.gone, |(before, _)| *before);
        self.gone -= first;
        for (before, _) in &mut self.blocks {
            *before -= first;
        }
    }

    /// Keeps only the first `len` items.
    pub(crate) fn truncate(&mut self, len: usize) {
        let end = self.gone + len.min(self.len());
        while self.packed_end() > end {
            self.recent.clear();
            self.unpack_last();
        }
        self.recent.truncate(end - self.packed_end());
        while self.recent.len() < T::RECENT && !self.blocks.is_empty() {
            self.unpack_last();
        }
    }

    /// Returns the end of the last block, by the internal count.
    fn packed_end(&self) -> usize {
        self.blocks.back().map_or(self.gone, |(before, block)| before + block.len())
    }

    /// Reports whether no packed item is later than `at`.
    fn is_behind_packed(&self, at: Instant) -> bool {
        self.blocks.back().is_none_or(|(_, block)| block.last() <= at)
    }

    /// Returns the block that contains a packed item, by the internal count.
    fn block_of(&self, position: usize) -> usize {
        self.blocks.partition_point(|(before, _)| *before <= position) - 1
    }

    fn pack(&mut self) {
        let oldest: Vec<T> = self.recent.iter().take(BLOCK).cloned().collect();
        let block = Block::of(&oldest);
        self.recent.drain(..block.len());
        self.packed_bytes += block.bytes();
        self.blocks.push_back((self.packed_end(), Rc::new(block)));
    }

    fn unpack_last(&mut self) {
        let Some((before, block)) = self.blocks.pop_back() else {
            return;
        };
        self.packed_bytes -= block.bytes();
        let gone = self.gone.saturating_sub(before);
        for position in (gone..block.len()).rev() {
            self.recent.push_front(block.get(position));
        }
    }

    /// Inserts an item among the packed ones, because it was reported very late.
    fn insert_late(&mut self, item: T) {
        let at = item.at();
        let position = self.blocks.partition_point(|(_, block)| block.first <= at).saturating_sub(1);
        let Some((before, block)) = self.blocks.remove(position) else {
            return;
        };
        self.packed_bytes -= block.bytes();
        // No item is inserted among those that were dropped.
        let mut items = block.items();
        let gone = self.gone.saturating_sub(before);
        items.drain(..gone);
        items.insert(items.partition_point(|known| known.at() <= at), item);
        let mut rest = &items[..];
        let (mut into, mut count) = (position, before + gone);
        while !rest.is_empty() {
            let block = Block::of(rest);
            rest = &rest[block.len()..];
            self.packed_bytes += block.bytes();
            let len = block.len();
            self.blocks.insert(into, (count, Rc::new(block)));
            (into, count) = (into + 1, count + len);
        }
        for (before, _) in self.blocks.range_mut(into..) {
            *before += 1;
        }
    }
}

/// Some items of a list, from both ends.
pub(crate) struct Items<'a, T: CompactItem> {
    list: &'a CompactList<T>,
    positions: Range<usize>,
    /// The blocks of the last items from the front and from the back.
    blocks: [usize; 2],
}

impl<T: CompactItem> Iterator for Items<'_, T> {
    type Item = T;

    fn next(&mut self) -> Option<T> {
        self.nth(0)
    }

    /// Skipped items are not unpacked.
    fn nth(&mut self, more: usize) -> Option<T> {
        let position = self.positions.nth(more)?;
        Some(self.list.get_near(position, &mut self.blocks[0]))
    }
}

impl<T: CompactItem> DoubleEndedIterator for Items<'_, T> {
    fn next_back(&mut self) -> Option<T> {
        let position = self.positions.next_back()?;
        Some(self.list.get_near(position, &mut self.blocks[1]))
    }
}

impl<T: CompactItem> fmt::Debug for CompactList<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} by time in {} bytes", self.len(), self.bytes())
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// A number with a time. Most of them fit into a cell.
    #[derive(Clone, Copy, Debug, PartialEq)]
    struct Numbered(Instant, u64);

    impl CompactItem for Numbered {
        type Base = u64;
        const CELL_BYTES: usize = 2;
        const RECENT: usize = 40;

        fn at(&self) -> Instant {
            self.0
        }
        fn base(items: &[Numbered]) -> u64 {
            items[0].1
        }
        fn pack(&self, base: &u64, cell: &mut Cell<'_>) -> Option<()> {
            cell.put_from(2, self.1, *base)
        }
        fn unpack(at: Instant, base: &u64, mut cell: Packed<'_>) -> Numbered {
            Numbered(at, cell.get_from(2, *base))
        }
    }

    /// The operations on a list.
    #[derive(Clone, Debug)]
    enum Action {
        /// Adds items, each a little later or earlier than the one before.
        Come(Vec<(i16, u64)>),
        /// Adds an item that belongs at this part of the list.
        Late(u8),
        /// Drops a part.
        Forget(u8),
        /// Keeps a part.
        Truncate(u8),
        /// Changes a part.
        Change(u8, u8),
        /// Lets the next item come hours later.
        Sleep,
    }

    fn action() -> impl Strategy<Value = Action> {
        let number = prop_oneof![8 => 0_u64..1_000, 1 => any::<u64>()];
        prop_oneof![
            6 => prop::collection::vec((-20_i16..400, number), 0..900).prop_map(Action::Come),
            2 => any::<u8>().prop_map(Action::Late),
            2 => (0_u8..80).prop_map(Action::Forget),
            1 => (150_u8..).prop_map(Action::Truncate),
            1 => (any::<u8>(), any::<u8>()).prop_map(|(one, other)| Action::Change(one, other)),
            1 => Just(Action::Sleep),
        ]
    }

    fn part(of: usize, part: u8) -> usize {
        of * usize::from(part) / 255
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(sweep::size(30, 200)))]

        /// A compact list behaves like a plain sorted list.
        #[test]
        fn a_packed_list_is_a_list(actions in prop::collection::vec(action(), 1..14)) {
            let mut list = CompactList::new();
            let mut plain: Vec<Numbered> = Vec::new();
            let mut now = 1_000_000_u64;
            let insert = |list: &mut CompactList<Numbered>, plain: &mut Vec<Numbered>, item: Numbered| {
                list.insert(item);
                plain.insert(plain.partition_point(|known| known.0 <= item.0), item);
            };
            for action in actions {
                match action {
                    Action::Come(items) => for (later, number) in items {
                        now = now.saturating_add_signed(i64::from(later));
                        insert(&mut list, &mut plain, Numbered(Instant(now), number));
                    },
                    Action::Late(late) => {
                        let position = part(plain.len(), late);
                        let at = plain.get(position).map_or(Instant(5), |item| item.0);
                        insert(&mut list, &mut plain, Numbered(at, 7));
                    }
                    Action::Forget(gone) => {
                        if let Some(first) = plain.get(part(plain.len(), gone)).map(|item| item.0) {
                            list.forget_before(first);
                            plain.retain(|item| item.0 >= first);
                        }
                    }
                    Action::Truncate(kept) => {
                        let kept = part(plain.len(), kept);
                        list.truncate(kept);
                        plain.truncate(kept);
                    }
                    Action::Change(one, other) => {
                        let (one, other) = (part(plain.len(), one), part(plain.len(), other));
                        let positions = one.min(other)..one.max(other);
                        let odd = |item: &Numbered| (item.1 % 2 == 1).then_some(Numbered(item.0, item.1 / 2));
                        list.change(positions.clone(), odd);
                        for item in &mut plain[positions] {
                            *item = odd(item).unwrap_or(*item);
                        }
                    }
                    Action::Sleep => now += 3 * 3_600_000_000,
                }
                prop_assert_eq!(list.len(), plain.len());
                prop_assert_eq!(list.iter().collect::<Vec<_>>(), plain.clone());
                prop_assert_eq!(list.last(), plain.last().copied());
                for position in (0..plain.len()).step_by(97) {
                    prop_assert_eq!(list.get(position), plain[position]);
                    let at = plain[position].0;
                    prop_assert_eq!(list.before(at), plain.partition_point(|item| item.0 < at));
                    prop_assert_eq!(list.until(at), plain.partition_point(|item| item.0 <= at));
                    let back: Vec<_> = list.range(position / 2..position).rev().collect();
                    let plain_back: Vec<_> = plain[position / 2..position].iter().rev().copied().collect();
                    prop_assert_eq!(back, plain_back);
                    let some: Vec<_> = list.range(position / 2..position).step_by(7).collect();
                    let plain_some: Vec<_> = plain[position / 2..position].iter().step_by(7).copied().collect();
                    prop_assert_eq!(some, plain_some);
                }
                let counted: usize = list.blocks.iter().map(|(_, block)| block.bytes()).sum();
                prop_assert_eq!(list.packed_bytes, counted);
                let recent = list.recent_mut().count();
                prop_assert!(recent >= Numbered::RECENT.min(list.len()) || recent == list.len(), "{} of {}", recent, list.len());
            }
        }
    }
}
