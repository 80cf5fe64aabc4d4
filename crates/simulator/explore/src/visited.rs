//! The fingerprints of all states that a search has seen.
//!
//! The set is far larger than the caches of a processor, so nearly every look-up waits for the memory. A general hash table waits
//! twice for each, and for one after the other. Here a look-up reads one slot, and many of them wait at the same time.

use std::hint::black_box;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

use rayon::prelude::*;

/// The number of tables. Each thread works on its own. A table that grows needs its old and its new memory at once, so each is small.
const TABLES: usize = 32;
/// Marks a free slot. The fingerprint with this value counts as the next one.
const FREE: u64 = 0;

/// A set of fingerprints.
pub(crate) struct Visited {
    tables: Vec<Table>,
}

/// A table would have to grow beyond the allowed memory.
pub(crate) struct Full;

/// Fingerprints that wait for [`Visited::insert`].
pub(crate) struct Candidates {
    /// For each table, its fingerprints with their positions.
    by_table: Vec<Vec<(u64, usize)>>,
    /// For each position, whether the set lacked this fingerprint.
    are_new: Vec<AtomicBool>,
}

impl Default for Candidates {
    fn default() -> Candidates {
        Candidates { by_table: vec![Vec::new(); TABLES], are_new: Vec::new() }
    }
}

impl Candidates {
    /// Forgets the fingerprints, and keeps their memory.
    pub(crate) fn clear(&mut self) {
        self.by_table.iter_mut().for_each(Vec::clear);
        self.are_new.clear();
    }

    #[inline]
    pub(crate) fn push(&mut self, fingerprint: u64) {
        let fingerprint = fingerprint.max(FREE + 1);
        self.by_table[fingerprint as usize % TABLES].push((fingerprint, self.are_new.len()));
        self.are_new.push(AtomicBool::new(false));
    }

    /// Returns the positions of those fingerprints that the set lacked.
    pub(crate) fn new_positions(&self) -> impl Iterator<Item = usize> {
        (0..self.are_new.len()).filter(|position| self.are_new[*position].load(Relaxed))
    }
}

impl Visited {
    pub(crate) fn new() -> Visited {
        Visited { tables: vec![Table::default(); TABLES] }
    }

    pub(crate) fn bytes(&self) -> usize {
        self.tables.iter().map(|table| size_of_val(&table.slots[..])).sum()
    }

    /// Adds fingerprints, and marks the new ones. Of equal fingerprints, it marks the first, on any number of threads.
    pub(crate) fn insert(&mut self, all: &[&Candidates], bytes_max: usize) -> Result<(), Full> {
        let waiting = |table: usize| all.iter().map(|some| some.by_table[table].len()).sum();
        // All tables fill up at about the same time, and the rest of the search grows, too. Near the limit, they take small steps.
        let has_room = self.bytes() < bytes_max / 3;
        let size = |(number, table): (usize, &Table)| table.size_with(waiting(number), has_room);
        let sizes: Vec<usize> = self.tables.iter().enumerate().map(size).collect();
        if sizes.iter().sum::<usize>() > bytes_max / size_of::<u64>() {
            return Err(Full);
        }
        self.tables.par_iter_mut().enumerate().try_for_each(|(number, table)| {
            table.grow_to(sizes[number])?;
            for some in all {
                let fingerprints = &some.by_table[number];
                // These reads do not depend on each other, so the processor fetches all their slots at once.
                black_box((fingerprints.iter()).fold(0, |read, (it, _)| read ^ table.slots[table.home_of(*it)]));
                for &(fingerprint, position) in fingerprints {
                    if table.insert(fingerprint) {
                        some.are_new[position].store(true, Relaxed);
                    }
                }
            }
            Ok(())
        })
    }
}

/// A hash table. Each fingerprint stands in the first free slot from its home on.
#[derive(Clone, Default)]
struct Table {
    slots: Vec<u64>,
    count: usize,
}

impl Table {
    /// Returns the number of slots that the table needs for so many further fingerprints. A quarter stays free, so look-ups are short.
    fn size_with(&self, further: usize, has_room: bool) -> usize {
        let count = self.count + further;
        if count * 4 <= self.slots.len() * 3 {
            self.slots.len()
        } else if has_room {
            count * 7 / 3
        } else {
            (count * 8).div_ceil(5)
        }
    }

    fn grow_to(&mut self, size: usize) -> Result<(), Full> {
        if size > self.slots.len() {
            let mut slots = Vec::new();
            slots.try_reserve_exact(size).map_err(|_| Full)?;
            slots.resize(size, FREE);
            let old = std::mem::replace(self, Table { slots, count: 0 });
            for fingerprint in old.slots.into_iter().filter(|slot| *slot != FREE) {
                self.insert(fingerprint);
            }
        }
        Ok(())
    }

    /// Scales a fingerprint to a slot. This keeps the order, so a table that grows is written from its start to its end.
    #[inline]
    fn home_of(&self, fingerprint: u64) -> usize {
        ((u128::from(fingerprint) * self.slots.len() as u128) >> 64) as usize
    }

    /// Adds a fingerprint, and returns whether it is new.
    #[inline]
    fn insert(&mut self, fingerprint: u64) -> bool {
        let mut slot = self.home_of(fingerprint);
        loop {
            match self.slots.get(slot) {
                None => slot = 0,
                Some(&FREE) => break,
                Some(known) if *known == fingerprint => return false,
                Some(_) => slot += 1,
            }
        }
        self.slots[slot] = fingerprint;
        self.count += 1;
        true
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use rand::rngs::ChaCha8Rng;
    use rand::{RngExt, SeedableRng};

    use super::*;

    #[test]
    fn exactly_the_first_of_equal_fingerprints_is_new() {
        let mut random = ChaCha8Rng::seed_from_u64(1);
        // The highest values have their home in the last slot of a table.
        let edges = (0..200).map(|below| u64::MAX - below).chain([FREE]);
        let values: Vec<u64> = edges.chain((0..20_000).map(|_| random.random())).collect();
        let (mut visited, mut known) = (Visited::new(), BTreeSet::new());
        for _ in 0..50 {
            let parts = [0, 1, 700, 2_000].map(|count| {
                let (mut candidates, mut new) = (Candidates::default(), Vec::new());
                for position in 0..count {
                    let value = values[random.random_range(0..values.len())];
                    candidates.push(value);
                    new.extend(known.insert(value).then_some(position));
                }
                (candidates, new)
            });
            assert!(visited.insert(&parts.each_ref().map(|it| &it.0), usize::MAX).is_ok());
            for (candidates, new) in parts {
                assert_eq!(Vec::from_iter(candidates.new_positions()), new);
            }
        }
    }
}
