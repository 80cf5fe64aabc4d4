//! The epoch record of a cluster: a small file that names the epoch in force.
//!
//! A rollback first writes the logs of a new [`Epoch`] for every member, and then this record. Writing the record is the commit
//! point: before it, the whole cluster is in the old epoch; after it, in the new one. The next visit reads the record and opens the
//! epoch that it names.
//!
//! The file has two copies of the record, each with a checksum, in different sectors. The first copy is flushed before the second is
//! written. So an interrupted write damages at most one copy, and so does a bit that flips later.

use crate::Epoch;

/// The offsets of the two copies in the file, in bytes.
pub const COPIES_AT: [u64; 2] = [0, 4_096];
/// The length of a copy, in bytes.
pub const COPY_BYTES: usize = 44;

const MAGIC: &[u8; 8] = b"FTQSTAND";
/// The number that encodes `None` in place of an epoch.
const NONE: u64 = u64::MAX;

/// The contents of the epoch record.
///
/// To change the epoch, write [`EpochRecord::encode`] of the next record to both places of [`COPIES_AT`], with a flush after each.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct EpochRecord {
    /// Grows by 1 with each record. If the copies differ, the one with the greater number is valid.
    number: u64,
    /// The epoch in force.
    pub present: Epoch,
    /// The epoch before it, as long as the rollback can be undone. Its files are retained until then.
    pub previous: Option<Epoch>,
    /// The highest epoch that was ever in force. No number is used twice, even after an undo.
    pub last: Epoch,
}

/// Both copies of the record are damaged, so the epoch in force is unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct DamagedEpochRecord;

impl std::fmt::Display for DamagedEpochRecord {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("both copies of the cluster's epoch record are damaged")
    }
}

impl std::error::Error for DamagedEpochRecord {}

impl EpochRecord {
    /// Reads the record from the bytes of its file. Returns `None` if the record was never written completely: the cluster was never
    /// rolled back, and epoch 0 is in force.
    ///
    /// # Errors
    /// The record was once complete, and now both copies are damaged.
    pub fn read(file: &[u8]) -> Result<Option<EpochRecord>, DamagedEpochRecord> {
        let copies = COPIES_AT.map(|at| {
            let at = at as usize;
            file.get(at..at + COPY_BYTES)
        });
        let read = copies.map(|copy| copy.and_then(EpochRecord::decode));
        let later = read.into_iter().flatten().max_by_key(|record| record.number);
        // The second copy is written after the first is flushed. Without it, no record was ever in force.
        let was_whole = copies[1].is_some_and(|copy| copy.iter().any(|byte| *byte != 0));
        match later {
            Some(record) => Ok(Some(record)),
            None if was_whole => Err(DamagedEpochRecord),
            None => Ok(None),
        }
    }

    /// Returns the bytes of one copy.
    pub fn encode(&self) -> [u8; COPY_BYTES] {
        let mut copy = [0; COPY_BYTES];
        copy[..8].copy_from_slice(MAGIC);
        let previous = self.previous.map_or(NONE, |epoch| epoch.0);
        for (position, word) in [self.number, self.present.0, previous, self.last.0].into_iter().enumerate() {
            copy[8 + 8 * position..16 + 8 * position].copy_from_slice(&word.to_le_bytes());
        }
        let sum = crc32fast::hash(&copy[..COPY_BYTES - 4]);
        copy[COPY_BYTES - 4..].copy_from_slice(&sum.to_le_bytes());
        copy
    }

    fn decode(copy: &[u8]) -> Option<EpochRecord> {
        let (body, sum) = copy.split_last_chunk::<4>()?;
        let body = body.strip_prefix(MAGIC)?;
        if crc32fast::hash(&copy[..COPY_BYTES - 4]) != u32::from_le_bytes(*sum) {
            return None;
        }
        let (words, _) = body.as_chunks::<8>();
        let [number, present, previous, last] = words else {
            return None;
        };
        let previous = u64::from_le_bytes(*previous);
        Some(EpochRecord {
            number: u64::from_le_bytes(*number),
            present: Epoch(u64::from_le_bytes(*present)),
            previous: (previous != NONE).then_some(Epoch(previous)),
            last: Epoch(u64::from_le_bytes(*last)),
        })
    }

    /// Returns the record after a rollback: a new epoch is in force, and the rollback can be undone.
    #[must_use]
    pub fn after_rollback(self) -> EpochRecord {
        let last = Epoch(self.last.0 + 1);
        EpochRecord { number: self.number + 1, present: last, previous: Some(self.present), last }
    }

    /// Returns the record after the last rollback was undone: the epoch before it is in force again. Returns `None` if the rollback can
    /// no longer be undone.
    #[must_use]
    pub fn after_undo(self) -> Option<EpochRecord> {
        Some(EpochRecord { number: self.number + 1, present: self.previous?, previous: None, last: self.last })
    }

    /// Returns the record with the last rollback made final: it can no longer be undone.
    #[must_use]
    pub fn without_undo(self) -> EpochRecord {
        EpochRecord { number: self.number + 1, previous: None, ..self }
    }

    /// Reports whether the files of this epoch must be retained.
    pub fn keeps(&self, epoch: Epoch) -> bool {
        self.present == epoch || self.previous == Some(epoch)
    }
}

/// Returns the directory of an epoch's logs. Epoch 0 uses the directory of the cluster itself.
pub fn directory_of(cluster: &str, epoch: Epoch) -> String {
    match epoch {
        Epoch(0) => cluster.to_owned(),
        Epoch(number) => format!("{cluster}/{EPOCH_PREFIX}{number}"),
    }
}

/// The start of the name of an epoch's directory. The number of the epoch follows.
pub const EPOCH_PREFIX: &str = "epoch-";
/// The name of the record's file in the directory of the cluster.
pub const STANDING_FILE: &str = "standing";

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the file after both copies were written.
    fn file(record: EpochRecord) -> Vec<u8> {
        let mut file = vec![0; COPIES_AT[1] as usize + COPY_BYTES];
        for at in COPIES_AT {
            put(&mut file, at, &record.encode());
        }
        file
    }

    fn put(file: &mut [u8], at: u64, bytes: &[u8]) {
        file[at as usize..at as usize + bytes.len()].copy_from_slice(bytes);
    }

    #[test]
    fn a_written_record_can_be_read() {
        let first = EpochRecord::default();
        let back = first.after_rollback();
        let again = back.after_undo().unwrap().after_rollback();
        assert_eq!((again.present, again.last), (Epoch(2), Epoch(2)), "a number is used once");
        assert_eq!(again.previous, Some(Epoch(0)));
        assert!(back.without_undo().after_undo().is_none());
        for record in [first, back, again, again.without_undo()] {
            assert_eq!(EpochRecord::read(&file(record)), Ok(Some(record)));
        }
    }

    #[test]
    fn one_flipped_bit_changes_nothing() {
        let record = EpochRecord::default().after_rollback().after_rollback();
        let whole = file(record);
        for at in 0..whole.len() * 8 {
            let mut damaged = whole.clone();
            damaged[at / 8] ^= 1 << (at % 8);
            assert_eq!(EpochRecord::read(&damaged), Ok(Some(record)), "bit {at}");
        }
    }

    /// Wherever a write stops, the old epoch or the new one is in force; the new one only if its first copy is complete.
    #[test]
    fn an_interrupted_write_leaves_the_old_epoch_or_the_new_one() {
        let (old, new) =
            (EpochRecord::default().after_rollback(), EpochRecord::default().after_rollback().after_rollback());
        let copy = new.encode();
        let differs = (0..COPY_BYTES).rev().find(|at| copy[*at] != old.encode()[*at]).unwrap();
        for written in 0..=COPY_BYTES {
            let mut first = file(old);
            put(&mut first, COPIES_AT[0], &copy[..written]);
            let in_force = if written > differs { new } else { old };
            assert_eq!(EpochRecord::read(&first), Ok(Some(in_force)), "{written} bytes of the first copy");
            let mut second = file(old);
            put(&mut second, COPIES_AT[0], &copy);
            put(&mut second, COPIES_AT[1], &copy[..written]);
            assert_eq!(EpochRecord::read(&second), Ok(Some(new)), "{written} bytes of the second copy");
        }
    }

    #[test]
    fn a_record_that_was_never_complete_is_none() {
        let copy = EpochRecord::default().encode();
        for written in 0..COPY_BYTES {
            assert_eq!(EpochRecord::read(&copy[..written]), Ok(None));
            let mut with_hole = vec![0; COPIES_AT[1] as usize + COPY_BYTES];
            put(&mut with_hole, 0, &copy[..written]);
            assert_eq!(EpochRecord::read(&with_hole), Ok(None), "{written} bytes, then zeros");
        }
    }

    #[test]
    fn two_damaged_copies_are_an_error() {
        let mut damaged = file(EpochRecord::default().after_rollback());
        for at in COPIES_AT {
            damaged[at as usize + 9] ^= 4;
        }
        assert_eq!(EpochRecord::read(&damaged), Err(DamagedEpochRecord));
    }
}
