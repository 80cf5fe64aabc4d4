//! The storage in two log files, with a third file that says how much of them was flushed.
//!
//! A log file that has lost its end looks like one whose last write was interrupted. The third file tells the two apart. It has a
//! [`FlushCounter`], and data of earlier versions lacks it. Its note says how far the node has applied the log.

use node::Epoch;
use node::OpenDisk;
use node::disk::{Disk, DiskError, MemoryLog, RawFile, refused};
use node::protocol::Remedy;
use node::storage::{Storage, StorageReadError};
use node::wal::{self, HEADER_BYTES, Identity};
use raft_core::{LogIndex, NodeId};

use crate::flush_counter::{CounterError, FlushCounter};

/// The name of the third file.
pub(crate) const FLUSHED_FILE: &str = "flushed";

/// The end of the last flush.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Flushed {
    /// Grows with each new log file. Its lowest byte is the generation of the file, which starts again after 255.
    file: u32,
    bytes: u32,
}

impl Flushed {
    /// Parses the contents of [`FLUSHED_FILE`].
    ///
    /// # Errors
    /// They are damaged.
    pub(crate) fn parse(contents: Vec<u8>) -> Result<Flushed, StorageReadError> {
        Flushed::read(&mut FlushCounter::new(Box::new(MemoryLog::from(contents))))
    }

    fn read(counter: &mut FlushCounter) -> Result<Flushed, StorageReadError> {
        let number = counter.read().map_err(|error| match error {
            CounterError::Disk(error) => StorageReadError::Disk(error),
            CounterError::Damaged => {
                damaged(format!("the file `{FLUSHED_FILE}`, with the length of the log, is damaged in both places"))
            }
        })?;
        Ok(number.map_or_else(Flushed::default, |number| Flushed {
            file: (number >> u32::BITS) as u32,
            bytes: number as u32,
        }))
    }

    /// Returns the flushed length that a number of the counter has.
    pub(crate) fn bytes_of(number: u64) -> u64 {
        u64::from(number as u32)
    }

    fn number(self) -> u64 {
        u64::from(self.file) << u32::BITS | u64::from(self.bytes)
    }

    /// Returns by how many generations a file is later than the flushed one. An earlier file gives a negative number.
    fn lead_of(self, generation: u8) -> i8 {
        generation.wrapping_sub(self.file as u8).cast_signed()
    }

    /// Checks that log files have everything up to this end. Leaves all other damage to [`wal::recover`].
    ///
    /// # Errors
    /// They lack a part.
    pub(crate) fn check(self, files: &[Vec<u8>; 2]) -> Result<(), StorageReadError> {
        let [first, second] = files;
        // A person can delete the log files to get a node without data.
        if self.bytes == 0 || first.len() + second.len() == 0 {
            return Ok(());
        }
        let nobody = Identity::new(NodeId::NOBODY, &[], Epoch::default());
        let Ok(found) = wal::recover(owner_of(files).unwrap_or(nobody), [first, second]) else {
            return Ok(());
        };
        match self.lead_of(found.generation) {
            _ if found.valid_bytes == 0 => Err(damaged("the write-ahead log has lost all its records".to_owned())),
            0 if found.valid_bytes < u64::from(self.bytes) => Err(damaged(format!(
                "the end of the write-ahead log is lost: {} bytes were acknowledged, but only {} can be read",
                self.bytes, found.valid_bytes
            ))),
            ..0 => Err(damaged("the newer file of the write-ahead log is lost".to_owned())),
            _ => Ok(()),
        }
    }

    /// Fills log files up with zeros, so that they show where an acknowledged part is missing.
    pub(crate) fn mark_lost_end(self, files: &mut [Vec<u8>; 2]) {
        let leads = files.each_ref().map(|file| Some(self.lead_of(wal::generation_in(file)?)));
        let has_newest = leads.iter().any(|lead| *lead >= Some(0));
        for (file, lead) in files.iter_mut().zip(leads).filter(|(file, _)| !file.is_empty()) {
            match lead {
                Some(..0) if !has_newest && self.bytes > 0 => file.push(0),
                Some(0) => file.resize(file.len().max(self.bytes as usize), 0),
                None if !has_newest => file.resize(file.len().max(self.bytes as usize), 0),
                _ => {}
            }
        }
    }
}

/// Returns the node and cluster that log files name. A file of an earlier version names no members, and fits the identity of the other file.
pub(crate) fn owner_of(files: &[Vec<u8>; 2]) -> Option<Identity> {
    let identities = files.iter().filter_map(|file| wal::identity_in(file));
    identities.max_by_key(|identity| identity.member_set.0)
}

/// Returns how far the node has applied its log, if these contents of [`FLUSHED_FILE`] say that.
pub(crate) fn last_applied(flushed: Vec<u8>) -> Option<LogIndex> {
    FlushCounter::new(Box::new(MemoryLog::from(flushed))).read_note().map(LogIndex)
}

fn damaged(why: String) -> StorageReadError {
    StorageReadError::Refused(why, Remedy::Wipe)
}

/// The log files of a server.
pub(crate) struct LogFiles {
    disk: Disk<Box<dyn RawFile>>,
    counter: FlushCounter,
    flushed: Flushed,
    /// Whether the file in use may be another than at the last flush.
    has_switched: bool,
    /// Why the disk had no space for the counter.
    out_of_space: Option<String>,
}

impl LogFiles {
    /// Returns the storage on this disk. `flushed` is the file [`FLUSHED_FILE`].
    pub(crate) fn new(disk: Disk<Box<dyn RawFile>>, flushed: Box<dyn RawFile>) -> LogFiles {
        LogFiles {
            disk,
            counter: FlushCounter::new(flushed),
            flushed: Flushed::default(),
            has_switched: true,
            out_of_space: None,
        }
    }

    /// Stores the end of the flush that has just succeeded.
    fn note_flush(&mut self) -> Result<(), DiskError> {
        if self.has_switched {
            let (mut header, in_use) = ([0; HEADER_BYTES], self.disk.in_use());
            let file = &mut self.disk.files_mut()[in_use];
            file.read_at(0, &mut header).map_err(refused("read the log"))?;
            let Some(generation) = wal::generation_in(&header) else {
                return Ok(()); // Nothing was written yet.
            };
            self.flushed.file += u32::from(self.flushed.lead_of(generation).cast_unsigned());
            self.has_switched = false;
            // After a power failure, the generation must not seem to have run back.
            self.counter.flush_next();
        }
        self.flushed.bytes = u32::try_from(self.disk.flushed_bytes()).unwrap_or(u32::MAX);
        self.counter.write(self.flushed.number())
    }
}

impl Storage for LogFiles {
    fn read(&mut self) -> Result<[Vec<u8>; 2], StorageReadError> {
        let files = Storage::read(&mut self.disk)?;
        self.flushed = Flushed::read(&mut self.counter)?;
        self.flushed.check(&files)?;
        Ok(files)
    }

    fn resume_at(&mut self, open: &OpenDisk) -> Result<(), DiskError> {
        if open.keep == 0 && self.flushed.bytes > 0 {
            // Somebody has deleted the log files, and the new ones start with the first generation.
            self.counter.clear()?;
            self.flushed = Flushed::default();
        }
        self.disk.resume_at(open)
    }

    fn switch(&mut self) -> Result<(), DiskError> {
        self.has_switched = true;
        self.disk.switch()
    }

    fn append(&mut self, records: &[u8]) -> Result<(), DiskError> {
        self.disk.append(records)
    }

    fn flush(&mut self) -> Result<bool, DiskError> {
        self.out_of_space = None;
        if !self.disk.flush()? {
            return Ok(false);
        }
        match self.note_flush() {
            Err(DiskError::NoRoom { why }) => self.out_of_space = Some(why),
            noted => noted?,
        }
        Ok(self.out_of_space.is_none())
    }

    fn out_of_space(&self) -> Option<&str> {
        self.disk.out_of_space().or(self.out_of_space.as_deref())
    }

    fn applied(&mut self, last: LogIndex) {
        // Without space, the files may still have entries that the applied ones have replaced.
        if self.out_of_space().is_none() {
            self.counter.write_note(last.0);
        }
    }
}
