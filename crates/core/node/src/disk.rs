//! The disk of a node: two log files, of which one is in use (see [`crate::wal`]).
//!
//! **Wrong answers.** The platform's answers are checked. A browser with a full disk answered a write with −8, which reads as 4,294,967,288
//! written bytes. So the disk accepts a count only if it is possible, and reports a flush only if the file is as long as everything that was
//! written to it.
//!
//! **Errors.** Do not use a [`Disk`] again after it returned an error: its contents are unknown until they are opened and read again. A failed
//! flush can leave data in a cache that takes it for written, so a later flush could succeed without it.
//!
//! **A full disk** is not an error. All unflushed data stays in memory, and each flush writes it again from its first byte. This overwrites what
//! an interrupted write left, and what a failed flush may have dropped from a cache. Until then, nothing of this data is reported as flushed,
//! so the node acknowledges nothing that depends on it.

use std::fmt;

use crate::node::OpenDisk;

/// The largest log file that a node reads, in bytes.
pub const LOG_BYTES_MAX: u64 = 1 << 30;
/// After this many writes in a row without a written byte, the disk reports an error.
const EMPTY_WRITES_MAX: u32 = 3;

/// Why the platform refused an operation on a file, in its own words.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Refusal {
    /// The disk is full. The operation can succeed later.
    NoRoom(String),
    /// Any other reason.
    Failed(String),
}

/// The operations that a log needs from a file. They return the counts of the platform unchecked; [`Disk`] checks them.
pub trait RawFile {
    /// Writes some of the bytes at this offset, and returns how many.
    ///
    /// # Errors
    /// The platform refused.
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal>;

    /// Reads some bytes from this offset, and returns how many.
    ///
    /// # Errors
    /// The platform refused.
    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal>;

    /// Returns the length of the file, in bytes.
    ///
    /// # Errors
    /// The platform refused.
    fn size(&mut self) -> Result<f64, Refusal>;

    /// Shortens the file to this length.
    ///
    /// # Errors
    /// The platform refused.
    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal>;

    /// Makes the file durable, at least its first `end` bytes.
    ///
    /// # Errors
    /// The platform refused. Which bytes are durable is then unknown.
    fn flush(&mut self, end: u64) -> Result<(), Refusal>;
}

impl<F: RawFile + ?Sized> RawFile for Box<F> {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        (**self).write_at(at, bytes)
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        (**self).read_at(at, into)
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        (**self).size()
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        (**self).truncate(bytes)
    }

    fn flush(&mut self, end: u64) -> Result<(), Refusal> {
        (**self).flush(end)
    }
}

/// A log file in memory. It is lost when the node ends.
#[derive(Clone, Debug, Default)]
pub struct MemoryLog {
    bytes: Vec<u8>,
}

impl From<Vec<u8>> for MemoryLog {
    fn from(bytes: Vec<u8>) -> MemoryLog {
        MemoryLog { bytes }
    }
}

impl RawFile for MemoryLog {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        let at = at as usize;
        let end = at + bytes.len();
        self.bytes.resize(self.bytes.len().max(end), 0);
        self.bytes[at..end].copy_from_slice(bytes);
        Ok(bytes.len() as f64)
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        let there = self.bytes.get(at as usize..).unwrap_or_default();
        let count = there.len().min(into.len());
        into[..count].copy_from_slice(&there[..count]);
        Ok(count as f64)
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        Ok(self.bytes.len() as f64)
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.bytes.resize(bytes as usize, 0);
        Ok(())
    }

    fn flush(&mut self, _end: u64) -> Result<(), Refusal> {
        Ok(())
    }
}

/// Why a disk failed.
#[derive(Clone, Debug, PartialEq)]
pub enum DiskError {
    /// The platform refused an operation.
    Refused {
        /// The operation, as an infinitive.
        what: &'static str,
        /// The reason of the platform.
        why: String,
    },
    /// The disk is full. A [`Disk`] returns this only from [`Disk::replace`]; all other writes wait (see [`Disk::out_of_space`]).
    NoRoom {
        /// The reason of the platform.
        why: String,
    },
    /// The platform returned an impossible count.
    Implausible {
        /// The operation, as an infinitive.
        what: &'static str,
        /// The largest possible count.
        bytes_max: u64,
        /// The count that it returned.
        returned: f64,
    },
    /// The file took no bytes, several times in a row.
    NothingWritten,
    /// The file returned no bytes before its end.
    NothingRead {
        /// The offset, in bytes.
        at: u64,
    },
    /// The file does not have the length of everything that was written to it.
    WrongSize {
        /// The length of the file, in bytes.
        found: u64,
        /// The length that it should have.
        expected: u64,
    },
    /// The file is longer than [`LOG_BYTES_MAX`].
    TooLong {
        /// Its length, in bytes.
        bytes: u64,
    },
}

/// The two log files of a node. [`crate::storage::Storage`] says in which order to call its functions.
#[derive(Clone, Debug)]
pub struct Disk<F> {
    files: [F; 2],
    /// The length that each file should have, from what was written to it.
    ends: [u64; 2],
    /// The file in use, 0 or 1.
    current: usize,
    /// Whether to empty the other file after the next flush.
    other_is_stale: bool,
    /// The length to which the file in use must be shortened before the next write. `None`: no need.
    cut_to: Option<u64>,
    /// The offset up to which the file in use is known to be flushed.
    unflushed_at: u64,
    /// Everything that belongs into the file from that offset on.
    unflushed: Vec<u8>,
    /// Why the disk was full at the last attempt to write. `None`: it was not.
    out_of_space: Option<String>,
    /// Whether to accept impossible counts. Only for runs that show why this is wrong.
    trusts_counts: bool,
}

/// A flush in progress, of one file up to an offset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Flushing {
    file: usize,
    end: u64,
}

impl<F: RawFile> Disk<F> {
    /// Creates a disk from two files.
    ///
    /// # Errors
    /// The length of a file cannot be determined.
    pub fn new(files: [F; 2]) -> Result<Disk<F>, DiskError> {
        let mut disk = Disk {
            files,
            ends: [0; 2],
            current: 0,
            other_is_stale: false,
            cut_to: None,
            unflushed_at: 0,
            unflushed: Vec::new(),
            out_of_space: None,
            trusts_counts: false,
        };
        disk.measure()?;
        Ok(disk)
    }

    /// Accepts impossible counts from now on. Only for runs that show why this is wrong.
    pub fn trust_write_counts(&mut self) {
        self.trusts_counts = true;
    }

    /// Returns the files.
    pub fn files(&self) -> &[F; 2] {
        &self.files
    }

    /// Returns the files for a host that changes them. Call [`Disk::measure`] before the disk is used again.
    pub fn files_mut(&mut self) -> &mut [F; 2] {
        &mut self.files
    }

    /// Returns which file is in use, 0 or 1.
    pub fn in_use(&self) -> usize {
        self.current
    }

    /// Returns how many bytes of the file in use are known to be flushed.
    pub fn flushed_bytes(&self) -> u64 {
        self.unflushed_at
    }

    /// Adopts the files as they are now. Call this at a boot.
    ///
    /// # Errors
    /// The length of a file cannot be determined.
    pub fn measure(&mut self) -> Result<(), DiskError> {
        for file in 0..2 {
            self.ends[file] = self.size(file)?;
        }
        self.set_unflushed(self.ends[self.current], None, &[]);
        self.out_of_space = None;
        Ok(())
    }

    /// Returns the reason if the disk was full at the last attempt to write. Appended data then waits in memory, and each [`Disk::flush`]
    /// tries again.
    pub fn out_of_space(&self) -> Option<&str> {
        self.out_of_space.as_deref()
    }

    /// Reads both files.
    ///
    /// # Errors
    /// The files cannot be read.
    pub fn read_all(&mut self) -> Result<[Vec<u8>; 2], DiskError> {
        Ok([self.read(0)?, self.read(1)?])
    }

    /// Replaces both files by this single one, and makes it durable.
    ///
    /// # Errors
    /// The disk failed, or it is full ([`DiskError::NoRoom`]). If it is full, call this again later.
    pub fn replace(&mut self, file: &[u8]) -> Result<(), DiskError> {
        for old in 0..2 {
            self.truncate(old, 0)?;
        }
        (self.current, self.other_is_stale, self.out_of_space) = (0, false, None);
        self.set_unflushed(0, None, &[]);
        self.append(file)?;
        if self.flush()? {
            return Ok(());
        }
        let why = self.out_of_space.clone().unwrap_or_default();
        Err(DiskError::NoRoom { why })
    }

    /// Prepares the files for the writes of a node that boots.
    ///
    /// # Errors
    /// The disk failed.
    pub fn resume_at(&mut self, open: &OpenDisk) -> Result<(), DiskError> {
        self.current = open.file.min(1);
        self.other_is_stale = true;
        let from = open.keep.saturating_sub(open.again.len() as u64);
        self.set_unflushed(from, Some(open.keep), &open.again);
        self.try_write_unflushed()
    }

    /// Switches to the other file and starts it again from offset 0.
    ///
    /// # Errors
    /// The disk failed.
    pub fn switch(&mut self) -> Result<(), DiskError> {
        self.current = 1 - self.current;
        self.other_is_stale = true;
        self.set_unflushed(0, Some(0), &[]);
        self.try_write_unflushed()
    }

    /// Appends bytes to the file in use. A crash can lose them until the next flush.
    ///
    /// # Errors
    /// The disk failed.
    pub fn append(&mut self, bytes: &[u8]) -> Result<(), DiskError> {
        let waits = self.out_of_space.is_some();
        if !waits && !self.unflushed.is_empty() {
            // Check that the bytes of the last write are really there. After a flush, this has been checked already.
            self.check_size(self.current)?;
        }
        let at = self.ends[self.current];
        self.ends[self.current] += bytes.len() as u64;
        self.unflushed.extend_from_slice(bytes);
        if waits {
            return Ok(());
        }
        let written = self.write(at, bytes);
        self.check_space(written).map(drop)
    }

    /// Makes the file in use durable, and returns true. If it replaces the other file, that one is then emptied. Returns false if the disk is
    /// full: the data waits, and the next flush tries again.
    ///
    /// # Errors
    /// The disk failed. Which bytes are durable is then unknown.
    pub fn flush(&mut self) -> Result<bool, DiskError> {
        let flushing = self.begin_flush();
        self.finish_flush(flushing)
    }

    /// Starts a flush, for a host whose flushes take time. Bytes that are written later do not belong to it.
    pub fn begin_flush(&self) -> Flushing {
        Flushing { file: self.current, end: self.ends[self.current] }
    }

    /// Finishes a flush. See [`Disk::flush`] for the result.
    ///
    /// # Errors
    /// The disk failed. Which bytes are durable is then unknown.
    pub fn finish_flush(&mut self, flushing: Flushing) -> Result<bool, DiskError> {
        let flushed = self.try_flush(flushing);
        self.check_space(flushed)
    }

    fn try_flush(&mut self, Flushing { file, end }: Flushing) -> Result<(), DiskError> {
        if self.out_of_space.is_some() {
            self.write_unflushed()?;
        }
        self.files[file].flush(end).map_err(refused("flush the log"))?;
        self.check_size(file)?;
        if file != self.current {
            return Ok(());
        }
        let done = end.saturating_sub(self.unflushed_at) as usize;
        self.unflushed.drain(..done.min(self.unflushed.len()));
        self.unflushed_at = end;
        if self.other_is_stale {
            let other = 1 - file;
            self.truncate(other, 0)?;
            self.files[other].flush(0).map_err(refused("flush the log"))?;
            self.other_is_stale = false;
        }
        Ok(())
    }

    /// Sets the unflushed data of the file in use: `bytes` from this offset on. If `cut_to` is given, the next write first shortens the file.
    fn set_unflushed(&mut self, at: u64, cut_to: Option<u64>, bytes: &[u8]) {
        self.unflushed_at = at;
        self.unflushed.clear();
        self.unflushed.extend_from_slice(bytes);
        self.cut_to = cut_to;
        self.ends[self.current] = at + bytes.len() as u64;
    }

    /// Writes all unflushed data in its place. It overwrites the old bytes and does not remove them first, because after a boot they may have been
    /// acknowledged.
    fn write_unflushed(&mut self) -> Result<(), DiskError> {
        if let Some(bytes) = self.cut_to {
            let end = self.ends[self.current];
            self.truncate(self.current, bytes)?;
            (self.ends[self.current], self.cut_to) = (end, None);
        }
        let bytes = std::mem::take(&mut self.unflushed);
        let written = self.write(self.unflushed_at, &bytes);
        self.unflushed = bytes;
        written
    }

    /// Writes all unflushed data, unless the disk is full.
    fn try_write_unflushed(&mut self) -> Result<(), DiskError> {
        if self.out_of_space.is_some() {
            return Ok(());
        }
        let written = self.write_unflushed();
        self.check_space(written).map(drop)
    }

    /// Returns whether the operation was done. If the disk is full, remembers the reason and returns false.
    fn check_space(&mut self, done: Result<(), DiskError>) -> Result<bool, DiskError> {
        self.out_of_space = match done {
            Ok(()) => None,
            Err(DiskError::NoRoom { why }) => Some(why),
            Err(error) => return Err(error),
        };
        Ok(self.out_of_space.is_none())
    }

    fn write(&mut self, mut at: u64, mut rest: &[u8]) -> Result<(), DiskError> {
        let mut empty_writes = 0;
        while !rest.is_empty() {
            let returned = self.files[self.current].write_at(at, rest).map_err(refused("write to the log"))?;
            let written = self.count("write to the log", returned, rest.len())?;
            empty_writes = if written == 0 { empty_writes + 1 } else { 0 };
            if empty_writes == EMPTY_WRITES_MAX {
                return Err(DiskError::NothingWritten);
            }
            at += written as u64;
            rest = &rest[written..];
        }
        Ok(())
    }

    fn read(&mut self, file: usize) -> Result<Vec<u8>, DiskError> {
        let bytes = self.ends[file];
        if bytes > LOG_BYTES_MAX {
            return Err(DiskError::TooLong { bytes });
        }
        let mut all = vec![0; bytes as usize];
        let mut read = 0;
        while read < all.len() {
            let rest = &mut all[read..];
            let bytes_max = rest.len();
            let returned = self.files[file].read_at(read as u64, rest).map_err(refused("read the log"))?;
            match self.count("read the log", returned, bytes_max)? {
                0 => return Err(DiskError::NothingRead { at: read as u64 }),
                count => read += count,
            }
        }
        Ok(all)
    }

    fn truncate(&mut self, file: usize, bytes: u64) -> Result<(), DiskError> {
        self.files[file].truncate(bytes).map_err(refused("shorten the log"))?;
        self.ends[file] = bytes;
        Ok(())
    }

    fn size(&mut self, file: usize) -> Result<u64, DiskError> {
        let what = "find the size of the log";
        let returned = self.files[file].size().map_err(refused(what))?;
        // Above this, a floating-point number is not exact.
        plausible(returned, 1 << 53).ok_or(DiskError::Implausible { what, bytes_max: 1 << 53, returned })
    }

    /// Checks the length of a file. A shorter file has lost data, and a longer one is not the file that was written.
    fn check_size(&mut self, file: usize) -> Result<(), DiskError> {
        if self.trusts_counts {
            return Ok(());
        }
        let (found, expected) = (self.size(file)?, self.ends[file]);
        if found == expected { Ok(()) } else { Err(DiskError::WrongSize { found, expected }) }
    }

    /// Returns the count of the platform if it is possible.
    fn count(&self, what: &'static str, returned: f64, bytes_max: usize) -> Result<usize, DiskError> {
        if self.trusts_counts {
            return Ok((returned as usize).min(bytes_max));
        }
        match plausible(returned, bytes_max as u64) {
            Some(count) => Ok(count as usize),
            None => Err(DiskError::Implausible { what, bytes_max: bytes_max as u64, returned }),
        }
    }
}

/// Returns a count if it is an integer from 0 to `bytes_max`.
fn plausible(returned: f64, bytes_max: u64) -> Option<u64> {
    let count = returned as i64;
    u64::try_from(count).ok().filter(|bytes| count as f64 == returned && *bytes <= bytes_max)
}

/// Returns a function that turns a refusal of this operation into an error. `what` is an infinitive.
pub fn refused(what: &'static str) -> impl Fn(Refusal) -> DiskError {
    move |refusal| match refusal {
        Refusal::NoRoom(why) => DiskError::NoRoom { why },
        Refusal::Failed(why) => DiskError::Refused { what, why },
    }
}

impl DiskError {
    /// Returns the message for a person. `platform` is its subject: `the browser` or `the system`.
    pub fn message_for(&self, platform: &str) -> String {
        match self {
            DiskError::Refused { what, why } => format!("{platform} refused to {what}: {why}"),
            DiskError::NoRoom { why } => format!("{platform} has no space for the log: {why}"),
            DiskError::Implausible { what, bytes_max, returned } => {
                let returned = crate::text::decimal(*returned);
                format!(
                    "{platform} was asked to {what} and returned an impossible number of bytes: {returned} of at most {bytes_max}; \
                     its storage may be full"
                )
            }
            DiskError::NothingWritten => format!("{platform} wrote nothing to the log; its storage may be full"),
            DiskError::NothingRead { at } => format!("the log cannot be read from byte {at} on"),
            DiskError::WrongSize { found, expected } => {
                format!("the log has {found} bytes, but {expected} were written; its storage may be full")
            }
            DiskError::TooLong { bytes } => {
                format!("the log has {bytes} bytes, but at most {LOG_BYTES_MAX} can be read")
            }
        }
    }
}

impl fmt::Display for DiskError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message_for("the browser"))
    }
}

impl std::error::Error for DiskError {}
