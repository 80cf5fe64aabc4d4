//! The fingerprints of all states that a search has seen.

use hashbrown::HashTable;

/// The number of tables. A table that grows needs its old and its new memory at once, so each is small.
const TABLES: usize = 256;

/// A set of fingerprints.
pub(crate) struct Visited {
    tables: Vec<HashTable<u64>>,
    bytes: usize,
}

/// A table would have to grow beyond the allowed memory.
pub(crate) struct Full;

/// Chooses the table by bits that a table itself does not use.
fn table_of(fingerprint: u64) -> usize {
    (fingerprint >> 40) as usize % TABLES
}

impl Visited {
    pub(crate) fn new() -> Visited {
        Visited {
            tables: vec![HashTable::new(); TABLES],
            bytes: 0,
        }
    }

    pub(crate) fn bytes(&self) -> usize {
        self.bytes
    }

    #[inline]
    pub(crate) fn contains(&self, fingerprint: u64) -> bool {
        let table = &self.tables[table_of(fingerprint)];
        table.find(fingerprint, |known| *known == fingerprint).is_some()
    }

    /// Adds a fingerprint, and returns whether it is new.
    #[inline]
    pub(crate) fn insert(&mut self, fingerprint: u64, bytes_max: usize) -> Result<bool, Full> {
        if self.contains(fingerprint) {
            return Ok(false);
        }
        let table = &mut self.tables[table_of(fingerprint)];
        if table.len() == table.capacity() {
            let before = table.allocation_size();
            if self.bytes + 2 * before > bytes_max || table.try_reserve(1, |known| *known).is_err() {
                return Err(Full);
            }
            self.bytes += table.allocation_size() - before;
        }
        table.insert_unique(fingerprint, fingerprint, |known| *known);
        Ok(true)
    }
}
