//! Stores a number that grows with each flush of a storage, in a file of its own. A storage that ends before this number has lost data.
//!
//! Only one flush of the storage in a few hundred flushes this file. After a crash of the process, the system still has the last number. After a
//! power failure, the file may have an earlier one.
//!
//! The file has two places for the number, in different blocks of the disk. The node writes to one until it flushes the file, and then to the other.
//! So a power failure damages at most one of them.
//!
//! A third block has a note of the storage, which is never flushed.

use node::disk::{DiskError, MemoryLog, RawFile, refused};

/// The length of a place, in bytes: a number of 8 bytes and its CRC-32.
const SLOT_BYTES: usize = 12;
/// The position of the second place, in bytes.
const SECOND_AT: u64 = 4096;
/// The length of the file after the first flush, in bytes.
const FILE_BYTES: u64 = 2 * SECOND_AT;
/// The position of the note, in bytes.
const NOTE_AT: u64 = FILE_BYTES;
/// The file is flushed after this many flushes of the storage.
const FLUSHES_UNSURE_MAX: u64 = 256;

/// Why the number cannot be read.
pub(crate) enum CounterError {
    Disk(DiskError),
    /// Both places are damaged.
    Damaged,
}

/// The file with the number.
///
/// Call [`FlushCounter::read`] first, [`FlushCounter::create`] before the first flush of a new storage, and [`FlushCounter::write`] after each flush.
pub(crate) struct FlushCounter {
    file: Box<dyn RawFile>,
    last: u64,
    /// How many further numbers are stored without a flush.
    unsure_left: u64,
    /// The position of the place that is written, in bytes.
    at: u64,
    /// The place that this process has last written, and its bytes.
    written: Option<(u64, [u8; SLOT_BYTES])>,
}

impl FlushCounter {
    pub(crate) fn new(file: Box<dyn RawFile>) -> FlushCounter {
        FlushCounter { file, last: 0, unsure_left: 0, at: 0, written: None }
    }

    /// Returns the number in the contents of such a file, unless it is new or damaged.
    pub(crate) fn last_in(contents: Vec<u8>) -> Option<u64> {
        FlushCounter::new(Box::new(MemoryLog::from(contents))).read().ok()?
    }

    /// Returns the number of the last acknowledged flush, 0 before the first one. Returns `None` if the file is new.
    pub(crate) fn read(&mut self) -> Result<Option<u64>, CounterError> {
        let (mut numbers, mut has_any) = (Vec::new(), false);
        for at in [0, SECOND_AT] {
            let mut slot = [0; SLOT_BYTES];
            let read = self
                .file
                .read_at(at, &mut slot)
                .map_err(refused("read the number of the last flush"))
                .map_err(CounterError::Disk)?;
            has_any |= slot.iter().any(|byte| *byte != 0);
            if read == SLOT_BYTES as f64 {
                numbers.extend(number_in(slot).map(|number| (number, at)));
            }
        }
        let last = numbers.into_iter().max();
        if last.is_none() && has_any {
            return Err(CounterError::Damaged);
        }
        (self.last, self.at) = last.map_or((0, 0), |(last, at)| (last, SECOND_AT - at));
        Ok(last.map(|(last, _)| last))
    }

    /// Empties the file, durably.
    pub(crate) fn clear(&mut self) -> Result<(), DiskError> {
        let emptied = self.file.truncate(0).and_then(|()| self.file.flush(0));
        (self.last, self.unsure_left, self.at) = (0, 0, 0);
        self.written = None;
        emptied.map_err(refused("delete the number of the last flush"))
    }

    /// Makes the next number durable at once.
    pub(crate) fn flush_next(&mut self) {
        self.unsure_left = 0;
    }

    /// Creates the file with the number 0.
    pub(crate) fn create(&mut self) -> Result<(), DiskError> {
        self.put(0)
    }

    /// Stores the number of a flush. The first number that a process stores is durable at once.
    pub(crate) fn write(&mut self, flush: u64) -> Result<(), DiskError> {
        if flush == self.last {
            return Ok(());
        }
        self.put(flush)
    }

    /// Stores a number that a crash or a full disk may lose.
    pub(crate) fn write_note(&mut self, note: u64) {
        // A torn note has a wrong checksum, and the next flush finds a broken disk.
        let _ = self.file.write_at(NOTE_AT, &slot_of(note));
    }

    /// Returns the last note, if it is intact.
    pub(crate) fn read_note(&mut self) -> Option<u64> {
        let mut slot = [0; SLOT_BYTES];
        self.file.read_at(NOTE_AT, &mut slot).ok()?;
        number_in(slot)
    }

    fn put(&mut self, flush: u64) -> Result<(), DiskError> {
        const WHAT: &str = "write the number of the last flush";
        self.check_untouched()?;
        let (at, slot) = (self.at, slot_of(flush));
        let written = self.file.write_at(at, &slot).map_err(refused(WHAT))?;
        if written != SLOT_BYTES as f64 {
            return Err(DiskError::Implausible { what: WHAT, bytes_max: SLOT_BYTES as u64, returned: written });
        }
        if self.unsure_left == 0 {
            self.file.flush(FILE_BYTES).map_err(refused(WHAT))?;
            (self.unsure_left, self.at) = (FLUSHES_UNSURE_MAX, SECOND_AT - self.at);
        }
        (self.last, self.unsure_left) = (flush, self.unsure_left - 1);
        self.written = Some((at, slot));
        Ok(())
    }

    /// Checks that the last number is still there. The next one would hide that a person has copied a folder into the open files.
    fn check_untouched(&mut self) -> Result<(), DiskError> {
        const WHAT: &str = "keep the number of the last flush";
        let Some((at, expected)) = self.written.take() else {
            return Ok(());
        };
        let mut found = [0; SLOT_BYTES];
        self.file.read_at(at, &mut found).map_err(refused(WHAT))?;
        if found == expected {
            return Ok(());
        }
        Err(DiskError::Refused {
            what: WHAT,
            why: "the files of the node were overwritten while it was running".to_owned(),
        })
    }
}

fn slot_of(number: u64) -> [u8; SLOT_BYTES] {
    let mut slot = [0; SLOT_BYTES];
    slot[..8].copy_from_slice(&number.to_le_bytes());
    slot[8..].copy_from_slice(&crc32fast::hash(&number.to_le_bytes()).to_le_bytes());
    slot
}

/// Returns the number in a place, if its checksum is right.
fn number_in(slot: [u8; SLOT_BYTES]) -> Option<u64> {
    let number = u64::from_le_bytes(*slot.first_chunk()?);
    (slot_of(number) == slot).then_some(number)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::files::Files;

    #[test]
    fn no_number_is_written_over_an_earlier_copy_of_the_file() {
        for (copied_at, put_back_at) in [(1, 2), (1, 300), (256, 257), (257, 258), (10, 600)] {
            let folder = tempfile::tempdir().unwrap();
            let path = folder.path().join("counter");
            let mut counter = FlushCounter::new(Files::REAL.create(&path).unwrap());
            (1..=copied_at).for_each(|flush| counter.write(flush).unwrap());
            let copy = fs::read(&path).unwrap();
            (copied_at..=put_back_at).for_each(|flush| counter.write(flush).unwrap());
            fs::write(&path, copy).unwrap();
            assert!(counter.write(put_back_at + 1).is_err(), "{copied_at}, {put_back_at}");
        }
    }
}
