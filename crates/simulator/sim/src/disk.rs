//! A simulated disk with two log files. It knows which bytes are flushed, and can fail, report wrong counts, and lose
//! or damage data.

use std::collections::VecDeque;

use node::disk::{DiskError, Flushing, RawFile, Refusal};
use node::{OpenDisk, WriteId};
use raft_core::{Duration, Instant, Rules, Term};
use serde::{Deserialize, Serialize};

/// One node's disk: the disk code of the Workers ([`node::disk::Disk`]) over simulated files.
///
/// 1. `append` writes data, and `flush` starts a flush with the time at which it completes.
/// 2. `next_done` returns the time of the next completion. At that time, `take_done` returns the flush; its write is
///    durable.
/// 3. `crash` ends all flushes and applies an [`UnflushedTail`]. `boot` then prepares the disk for the next boot of its
///    node.
#[derive(Clone, Debug)]
pub(crate) struct SimulatedDisk {
    disk: node::disk::Disk<File>,
    /// Flushes in progress. They complete in the order in which they were requested.
    flushes: VecDeque<Flush>,
    /// A bit of flushed data has flipped.
    damaged: bool,
}

/// A file as the cache shows it, and which part of it is on the disk.
#[derive(Clone, Debug, Default)]
struct File {
    bytes: Vec<u8>,
    /// Everything before this offset is flushed, as far as the system knows.
    flushed: usize,
    /// Parts before `flushed` that only the cache has.
    holes: Vec<Hole>,
    /// The wrong count that writes return, if any.
    miscounts: Option<WriteCountFault>,
    /// Whether writes find no space.
    is_full: bool,
}

/// Bytes whose flush failed. The cache has them and takes them for flushed.
#[derive(Clone, Copy, Debug)]
struct Hole {
    begin: usize,
    end: usize,
    /// They have been written again since, so the next flush writes them to the disk.
    rewritten: bool,
}

/// A wrong count that a write returns.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum WriteCountFault {
    /// The write stores nothing and returns −8 as an unsigned 32-bit number.
    Minus8,
    /// The write stores nothing and returns 0, every time.
    Zero,
    /// The write stores nothing and returns no number.
    NotANumber,
    /// The write stores half of the data and reports all of it.
    HalfForAll,
    /// The write stores half of the data and reports that correctly. This is allowed.
    Half,
}

impl WriteCountFault {
    /// All kinds.
    pub(crate) const ALL: [WriteCountFault; 5] = [
        WriteCountFault::Minus8,
        WriteCountFault::Zero,
        WriteCountFault::NotANumber,
        WriteCountFault::HalfForAll,
        WriteCountFault::Half,
    ];
}

/// What a crash leaves of data that was written and not flushed.
#[allow(missing_docs, reason = "each variant says what its numbers are")]
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum UnflushedTail {
    /// All of it: the process crashed, and the system still writes its cache to the disk.
    Kept,
    /// Nothing.
    Lost,
    /// The first `per_mille` thousandths of it.
    Torn { per_mille: u16 },
    /// All of it, with one wrong bit at `per_mille` thousandths of its length.
    Flipped { per_mille: u16, bit: u8 },
}

/// A flush in progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Flush {
    pub(crate) write: WriteId,
    asked_at: Instant,
    pub(crate) done_at: Instant,
    /// The node's term when it requested the flush.
    pub(crate) term: Term,
    /// The data that it writes to the disk.
    part: Flushing,
}

/// What a crash did to data that was not flushed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Harm {
    None,
    Lost,
    Torn,
    Flipped,
}

impl SimulatedDisk {
    /// Creates an empty disk.
    pub(crate) fn new(rules: &Rules) -> SimulatedDisk {
        SimulatedDisk::of([File::default(), File::default()], rules)
    }

    /// Creates a disk whose first file has these contents, of which the first `flushed` bytes are flushed.
    pub(crate) fn holding(file: Vec<u8>, flushed: usize, rules: &Rules) -> SimulatedDisk {
        let file = File { flushed, bytes: file, ..File::default() };
        SimulatedDisk::of([file, File::default()], rules)
    }

    fn of(files: [File; 2], rules: &Rules) -> SimulatedDisk {
        let mut disk = node::disk::Disk::new(files).expect("these files know their size");
        if !rules.believe_only_plausible_counts {
            disk.trust_write_counts();
        }
        SimulatedDisk { disk, flushes: VecDeque::new(), damaged: false }
    }

    /// Reports whether a bit of flushed data has flipped since a node last started from this disk.
    pub(crate) fn is_damaged(&self) -> bool {
        self.damaged
    }

    /// Reports whether both files are empty.
    pub(crate) fn is_empty(&self) -> bool {
        self.disk.files().iter().all(|file| file.bytes.is_empty())
    }

    pub(crate) fn files(&self) -> [&[u8]; 2] {
        self.disk.files().each_ref().map(|file| &file.bytes[..])
    }

    /// Prepares the disk for a node that boots: continues where `open` says, appends `bytes`, and flushes everything at
    /// once.
    pub(crate) fn boot(&mut self, open: Option<&OpenDisk>, bytes: &[u8]) -> Result<(), DiskError> {
        self.flushes.clear();
        self.disk.measure()?;
        if let Some(open) = open {
            self.disk.resume_at(open)?;
        }
        self.disk.append(bytes)?;
        if !self.disk.flush()? {
            let why = "the disk is full".to_owned();
            return Err(DiskError::NoRoom { why });
        }
        self.damaged = false;
        Ok(())
    }

    /// Continues at the start of the other file.
    pub(crate) fn switch(&mut self) -> Result<(), DiskError> {
        self.disk.switch()
    }

    pub(crate) fn append(&mut self, bytes: &[u8]) -> Result<(), DiskError> {
        self.disk.append(bytes)
    }

    /// Sets the wrong count that writes return from now on, or none.
    pub(crate) fn set_miscount(&mut self, miscounts: Option<WriteCountFault>) {
        for file in self.disk.files_mut() {
            file.miscounts = miscounts;
        }
    }

    /// Sets whether writes find space from now on. When there is space again, waiting flushes are retried at `now`.
    pub(crate) fn set_full(&mut self, is_full: bool, now: Instant) {
        for file in self.disk.files_mut() {
            file.is_full = is_full;
        }
        if is_full {
            return;
        }
        let part = self.disk.begin_flush();
        for flush in self.flushes.iter_mut().filter(|flush| flush.done_at == Instant::NEVER) {
            (flush.done_at, flush.part) = (now, part);
        }
    }

    /// Starts a flush that completes at `done_at`, but not before the previous flush. Returns when it completes.
    pub(crate) fn flush(&mut self, write: WriteId, now: Instant, done_at: Instant, term: Term) -> Instant {
        let done_at = self.flushes.back().map_or(done_at, |last| done_at.max(last.done_at));
        self.flushes.push_back(Flush { write, asked_at: now, done_at, term, part: self.disk.begin_flush() });
        done_at
    }

    /// Completes all flushes that are due, and returns the last of them; it confirms the earlier ones, too. A flush
    /// that finds no space keeps waiting, and so do all after it.
    ///
    /// # Errors
    /// A write or a flush failed.
    pub(crate) fn take_done(&mut self, now: Instant) -> Result<Option<Flush>, DiskError> {
        let mut last = None;
        while let Some(flush) = self.flushes.pop_front_if(|flush| flush.done_at <= now) {
            // A flush that waited for space also takes what was written since.
            let part = match self.disk.out_of_space() {
                Some(_) => self.disk.begin_flush(),
                None => flush.part,
            };
            if self.disk.finish_flush(part)? {
                last = Some(flush);
                continue;
            }
            self.flushes.push_front(flush);
            for waiting in &mut self.flushes {
                waiting.done_at = Instant::NEVER;
            }
        }
        Ok(last)
    }

    /// Makes the oldest flush due at `now`, and lets all others wait. Returns whether there is one.
    pub(crate) fn make_only_oldest_due(&mut self, now: Instant) -> bool {
        for (number, flush) in self.flushes.iter_mut().enumerate() {
            flush.done_at = if number == 0 { now } else { Instant::NEVER };
        }
        !self.flushes.is_empty()
    }

    /// Reports whether a write waits for space.
    pub(crate) fn out_of_space(&self) -> bool {
        self.disk.out_of_space().is_some()
    }

    /// Makes all present flushes fail. The kernel reports the error once, and takes the pages for written.
    pub(crate) fn fail_flush(&mut self) {
        self.flushes.clear();
        for file in self.disk.files_mut() {
            file.forget_unflushed();
        }
    }

    /// Returns when the next flush completes, or [`Instant::NEVER`].
    pub(crate) fn next_done(&self) -> Instant {
        self.flushes.front().map_or(Instant::NEVER, |flush| flush.done_at)
    }

    /// Returns the duration of the longest flush in progress.
    pub(crate) fn longest_under_way(&self) -> Duration {
        let takes = self.flushes.iter().map(|flush| flush.done_at.since(flush.asked_at));
        takes.max().unwrap_or_default()
    }

    /// Returns when the last flush in progress completes.
    pub(crate) fn last_done(&self) -> Option<Instant> {
        self.flushes.back().map(|flush| flush.done_at).filter(|at| *at != Instant::NEVER)
    }

    /// Returns the number of bytes that are written and not flushed.
    pub(crate) fn unflushed(&self) -> usize {
        self.disk.files().iter().map(File::unflushed).sum()
    }

    /// Applies a crash of the node, or a power failure.
    pub(crate) fn crash(&mut self, tail: UnflushedTail) -> Harm {
        self.flushes.clear();
        let harms = self.disk.files_mut().each_mut().map(|file| file.crash(tail));
        harms.into_iter().find(|harm| *harm != Harm::None).unwrap_or(Harm::None)
    }

    /// Flips one bit of data that later records confirm as flushed. Returns false if there is no such data.
    pub(crate) fn flip_acknowledged(&mut self, per_mille: u16, bit: u8) -> bool {
        /// The last records may have no later record that confirms them.
        const LAST_BYTES: usize = 4096;
        let in_use = self.disk.in_use();
        let file = &mut self.disk.files_mut()[in_use];
        let Some(old) = file.flushed.checked_sub(LAST_BYTES).filter(|old| *old > 0) else {
            return false;
        };
        file.flip(old * usize::from(per_mille) / 1000, bit);
        self.damaged = true;
        true
    }
}

impl RawFile for File {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        let half = bytes.len().div_ceil(2);
        if self.is_full {
            // There may have been space for a part.
            self.write(at as usize, &bytes[..half]);
            return Err(Refusal::NoRoom("the disk is full".to_owned()));
        }
        let (written, reported) = match self.miscounts {
            None => (bytes.len(), bytes.len() as f64),
            Some(WriteCountFault::Minus8) => (0, f64::from(u32::MAX - 7)),
            Some(WriteCountFault::Zero) => (0, 0.0),
            Some(WriteCountFault::NotANumber) => (0, f64::NAN),
            Some(WriteCountFault::HalfForAll) => (half, bytes.len() as f64),
            Some(WriteCountFault::Half) => (half, half as f64),
        };
        self.write(at as usize, &bytes[..written]);
        Ok(reported)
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
        let length = bytes as usize;
        self.bytes.truncate(length);
        self.flushed = self.flushed.min(length);
        self.holes.retain_mut(|hole| {
            hole.end = hole.end.min(length);
            hole.begin < hole.end
        });
        Ok(())
    }

    fn flush(&mut self, end: u64) -> Result<(), Refusal> {
        self.flushed = self.flushed.max((end as usize).min(self.bytes.len()));
        self.holes.retain(|hole| !hole.rewritten);
        Ok(())
    }
}

impl File {
    fn unflushed(&self) -> usize {
        self.bytes.len() - self.flushed
    }

    fn write(&mut self, at: usize, bytes: &[u8]) {
        if at > self.bytes.len() {
            self.bytes.resize(at, 0);
        }
        let end = at + bytes.len();
        if !self.holes.is_empty() {
            self.rewrite_holes(at, end);
        }
        let over = (self.bytes.len() - at).min(bytes.len());
        self.bytes[at..at + over].copy_from_slice(&bytes[..over]);
        self.bytes.extend_from_slice(&bytes[over..]);
    }

    /// Marks the holes in this range as rewritten: the next flush writes them to the disk.
    fn rewrite_holes(&mut self, at: usize, end: usize) {
        for hole in std::mem::take(&mut self.holes) {
            let (begin, until) = (hole.begin.max(at), hole.end.min(end));
            if begin >= until {
                self.holes.push(hole);
                continue;
            }
            let mut part = |begin, end, rewritten| {
                if begin < end {
                    self.holes.push(Hole { begin, end, rewritten });
                }
            };
            part(hole.begin, begin, hole.rewritten);
            part(begin, until, true);
            part(until, hole.end, hole.rewritten);
        }
    }

    /// Applies a failed flush: the cache takes all unflushed data for flushed, and the disk does not have it.
    fn forget_unflushed(&mut self) {
        for hole in &mut self.holes {
            hole.rewritten = false;
        }
        if self.unflushed() > 0 {
            self.holes.push(Hole { begin: self.flushed, end: self.bytes.len(), rewritten: false });
            self.flushed = self.bytes.len();
        }
    }

    fn crash(&mut self, tail: UnflushedTail) -> Harm {
        self.miscounts = None;
        let unflushed = self.unflushed();
        let (left, harm) = match tail {
            _ if unflushed == 0 => (0, Harm::None),
            UnflushedTail::Kept => (unflushed, Harm::None),
            UnflushedTail::Lost => (0, Harm::Lost),
            UnflushedTail::Torn { per_mille } => (unflushed * usize::from(per_mille) / 1000, Harm::Torn),
            UnflushedTail::Flipped { .. } => (unflushed, Harm::Flipped),
        };
        self.bytes.truncate(self.flushed + left);
        if let (UnflushedTail::Flipped { per_mille, bit }, Harm::Flipped) = (tail, harm) {
            self.flip(self.flushed + unflushed * usize::from(per_mille) / 1000, bit);
        }
        if tail != UnflushedTail::Kept {
            // The power failed, so the data that only the cache had is gone.
            for hole in self.holes.drain(..) {
                self.bytes[hole.begin..hole.end].fill(0);
            }
        }
        harm
    }

    fn flip(&mut self, position: usize, bit: u8) {
        if let Some(byte) = self.bytes.get_mut(position) {
            *byte ^= 1 << (bit % 8);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(bytes: &[u8]) -> File {
        let mut file = File::default();
        file.write(0, bytes);
        file
    }

    /// The flush after a failed one succeeds, and a power failure shows what the disk really has.
    #[test]
    fn a_flush_after_one_that_failed_makes_only_what_was_rewritten_durable() {
        let mut there = file(b"acknowledged");
        there.flush(12).unwrap();
        there.write(12, b" lost, kept");
        there.forget_unflushed();
        there.write(18, b"kept!");
        there.flush(23).unwrap();
        assert_eq!(there.bytes, b"acknowledged lost,kept!");
        assert_eq!(there.crash(UnflushedTail::Lost), Harm::None);
        assert_eq!(there.bytes, b"acknowledged\0\0\0\0\0\0kept!");
    }

    #[test]
    fn a_crashed_process_leaves_the_cache_to_the_system() {
        let mut there = file(b"shown");
        there.forget_unflushed();
        assert_eq!(there.crash(UnflushedTail::Kept), Harm::None);
        assert_eq!(there.bytes, b"shown");
        there.flush(5).unwrap();
        there.crash(UnflushedTail::Lost);
        assert_eq!(there.bytes, [0; 5]);
    }
}
