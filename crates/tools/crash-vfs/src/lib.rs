//! For tests: simulates a power failure after any write of SQLite.
//!
//! [`CrashDisk`] is a disk in memory that records every step. [`register`] gives SQLite a file system on it. After the test
//! has run once, [`CrashDisk::after_crash`] returns the disk as it may be found after a power failure at any step: each
//! block that was not flushed is there or not, in any order. So is each change of a name whose folder was not flushed (`man 2 fsync`).
//!
//! A killed process loses nothing that it has written, because the system still has it. Only a power failure does.
//!
//! [`CrashDisk::fail_next`] causes an I/O error. Like Linux, the disk then keeps the data of a failed flush in its cache, and never writes it.

mod shared;
mod tree;
mod vfs;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use shared::Shared;
use tree::{Change, Tree};
pub use vfs::register;

/// The size of a block in bytes. A disk writes a block completely or not at all.
pub const BLOCK_BYTES: usize = 512;

/// A step in the history of a disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Bytes were written to a file.
    Write {
        /// The file name.
        file: String,
        /// The offset in the file.
        at: usize,
        /// The data.
        bytes: Vec<u8>,
    },
    /// The length of a file was changed.
    Truncate {
        /// The file name.
        file: String,
        /// The new length in bytes.
        length: usize,
    },
    /// An empty file or folder was created.
    Create {
        /// Its path.
        file: String,
    },
    /// A file or folder got another path.
    Rename {
        /// The old path.
        from: String,
        /// The new path.
        to: String,
    },
    /// A file or folder was flushed. The path of the top folder is empty.
    Flush {
        /// The file name.
        file: String,
    },
    /// A flush failed. No later flush makes the bytes durable that were written since the last one.
    FailedFlush {
        /// The file name.
        file: String,
    },
    /// A file was deleted, or a folder with everything in it.
    Delete {
        /// The file name.
        file: String,
    },
    /// The program acknowledged something that depends on the steps before, such as a vote. It is marked with
    /// [`CrashDisk::promise`].
    Promise(u64),
}

/// An operation of SQLite that can fail with an I/O error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Operation {
    /// A write to a file.
    Write,
    /// A flush of a file.
    Flush,
}

/// A disk with its history. Clones share the same disk.
#[derive(Clone, Debug, Default)]
pub struct CrashDisk(Arc<Mutex<State>>);

#[derive(Debug, Default)]
struct State {
    /// The files as a process sees them.
    files: Tree,
    steps: Vec<Step>,
    /// The number of steps from which on the disk is full.
    full_from: Option<usize>,
    is_over_quota: bool,
    /// The operation that fails next, and its file.
    failure: Option<(Operation, String)>,
    /// What the connections to each open file share.
    shared: BTreeMap<String, Weak<Mutex<Shared>>>,
    checkpoints: usize,
}

impl CrashDisk {
    /// Returns all steps, in order.
    pub fn steps(&self) -> Vec<Step> {
        self.state().steps.clone()
    }

    /// Records that the program acknowledged this number.
    pub fn promise(&self, number: u64) {
        self.state().steps.push(Step::Promise(number));
    }

    /// Sets whether later writes fail because the disk is full.
    pub fn set_full(&self, is_full: bool) {
        self.state().full_from = is_full.then_some(0);
    }

    /// Lets the disk become full after so many further steps.
    pub fn fill_after(&self, steps: usize) {
        let mut state = self.state();
        state.full_from = Some(state.steps.len() + steps);
    }

    fn has_space(&self) -> bool {
        let state = self.state();
        !state.is_over_quota && state.full_from.is_none_or(|from| state.steps.len() < from)
    }

    /// Sets whether later writes fail because the user has used up a quota.
    pub fn set_over_quota(&self, is_over_quota: bool) {
        self.state().is_over_quota = is_over_quota;
    }

    /// Reports whether writes fail because of a quota.
    fn is_over_quota(&self) -> bool {
        self.state().is_over_quota
    }

    /// Lets the next such operation of SQLite on this file fail, in any thread.
    pub fn fail_next(&self, operation: Operation, file: &str) {
        self.state().failure = Some((operation, file.to_owned()));
    }

    /// Reports whether the failure of [`CrashDisk::fail_next`] is still to come.
    pub fn will_fail(&self) -> bool {
        self.state().failure.is_some()
    }

    /// Reports whether this operation fails.
    fn fails(&self, operation: Operation, file: &str) -> bool {
        let is_due = |(next, of): &mut (Operation, String)| *next == operation && of == file;
        self.state().failure.take_if(is_due).is_some()
    }

    /// Returns the number of checkpoints that have ended, also with an error.
    pub fn checkpoints(&self) -> usize {
        self.state().checkpoints
    }

    /// Releases the locks and the shared memory of all connections, as the end of their process does. They must never be used again.
    pub fn end_process(&self) {
        self.state().shared.clear();
    }

    /// Returns what the connections to a file share.
    fn shared(&self, file: &str) -> Arc<Mutex<Shared>> {
        let mut state = self.state();
        let shared = state.shared.get(file).and_then(Weak::upgrade).unwrap_or_default();
        state.shared.insert(file.to_owned(), Arc::downgrade(&shared));
        shared
    }

    /// Creates a file or folder if it is missing. Returns false if the disk has no space, or the folder above is missing.
    pub fn create(&self, file: &str) -> bool {
        self.length(file).is_some() || (self.has_space() && self.record(Step::Create { file: file.to_owned() }))
    }

    /// Writes to a file. Returns false if the disk has no space, or the file is missing.
    pub fn write(&self, file: &str, at: usize, bytes: &[u8]) -> bool {
        let (file, bytes) = (file.to_owned(), bytes.to_vec());
        self.has_space() && self.record(Step::Write { file, at, bytes })
    }

    /// Gives a file or folder another path. Returns false if the disk has no space for the name, or something is missing.
    pub fn rename(&self, from: &str, to: &str) -> bool {
        let (from, to) = (from.to_owned(), to.to_owned());
        self.has_space() && self.record(Step::Rename { from, to })
    }

    /// Reads from a file. Returns the number of bytes that were read.
    pub fn read(&self, file: &str, at: usize, into: &mut [u8]) -> usize {
        let state = self.state();
        let there = state.files.get(file).and_then(|bytes| bytes.get(at..)).unwrap_or_default();
        let count = there.len().min(into.len());
        into[..count].copy_from_slice(&there[..count]);
        count
    }

    /// Returns the length of a file, or `None` if it does not exist.
    pub fn length(&self, file: &str) -> Option<usize> {
        self.state().files.get(file).map(Vec::len)
    }

    /// Flushes a file or folder, so that its data or its names survive a power failure.
    pub fn flush(&self, file: &str) {
        self.record(Step::Flush { file: file.to_owned() });
    }

    /// Sets the length of a file.
    pub fn truncate(&self, file: &str, length: usize) {
        let file = file.to_owned();
        self.record(Step::Truncate { file, length });
    }

    /// Deletes a file.
    pub fn delete(&self, file: &str) {
        self.record(Step::Delete { file: file.to_owned() });
    }

    /// Carries out a step. Returns false if its file is missing.
    fn record(&self, step: Step) -> bool {
        let mut state = self.state();
        let Some(change) = state.files.change_of(&step) else {
            return false;
        };
        state.files.apply(change);
        state.steps.push(step);
        true
    }

    /// Replaces all files by those of another disk, and clears the history.
    pub fn become_like(&self, other: &CrashDisk) {
        let files = other.state().files.clone();
        *self.state() = State { files, ..State::default() };
    }

    /// Returns a disk as it may be found after a power failure at the end of `steps`. For each block and each name that was changed and not
    /// flushed, `survives` decides whether the change is there.
    pub fn after_crash(steps: &[Step], mut survives: impl FnMut() -> bool) -> CrashDisk {
        let (mut cached, mut changes, mut last_flushes) = (Tree::default(), Vec::<Change<'_>>::new(), BTreeMap::new());
        let mut forgotten = BTreeSet::new();
        for step in steps {
            let Some(change) = cached.change_of(step) else { continue };
            if let Change::Flush(inode) = change {
                last_flushes.insert(inode, changes.len());
            }
            if let Change::Forget(inode) = change {
                let is_its_write = |place: &usize| matches!(changes[*place], Change::Write(of, ..) if of == inode);
                let since = last_flushes.get(&inode).copied().unwrap_or(0);
                forgotten.extend((since..changes.len()).filter(is_its_write));
            }
            cached.apply(change);
            changes.push(change);
        }
        let mut files = cached.emptied();
        for (place, change) in changes.into_iter().enumerate() {
            match change {
                _ if last_flushes.get(&change.inode()) >= Some(&place) && !forgotten.contains(&place) => {
                    files.apply(change)
                }
                Change::Write(inode, mut at, mut bytes) => {
                    while !bytes.is_empty() {
                        let (block, rest) = bytes.split_at(bytes.len().min(BLOCK_BYTES - at % BLOCK_BYTES));
                        if survives() {
                            files.apply(Change::Write(inode, at, block));
                        }
                        (at, bytes) = (at + block.len(), rest);
                    }
                }
                _ if survives() => files.apply(change),
                _ => {}
            }
        }
        CrashDisk(Arc::new(Mutex::new(State { files, ..State::default() })))
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
