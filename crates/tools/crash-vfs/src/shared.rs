//! The locks and the memory that the connections to one database share (<https://sqlite.org/walformat.html>). Neither is on the disk.

use std::ffi::{c_int, c_void};
use std::ops::Range;
use std::sync::atomic::AtomicU64;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use rusqlite::ffi;

/// The number of locks in the shared memory.
const LOCKS: usize = ffi::SQLITE_SHM_NLOCK as usize;

/// What all connections to a file share.
#[derive(Debug, Default)]
pub(crate) struct Shared {
    file: Holders,
    locks: [Holders; LOCKS],
    /// Only SQLite reads and writes these bytes.
    regions: Vec<Box<[AtomicU64]>>,
}

/// The connections that hold a lock.
#[derive(Clone, Copy, Debug, Default)]
struct Holders {
    count: usize,
    is_exclusive: bool,
}

/// How one connection holds a lock.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Hold {
    #[default]
    None,
    Shared,
    Exclusive,
}

impl Holders {
    fn allows(self, from: Hold, to: Hold) -> bool {
        let others = self.count - usize::from(from != Hold::None);
        to == Hold::None || others == 0 || (to == Hold::Shared && !self.is_exclusive)
    }

    fn change(&mut self, held: &mut Hold, to: Hold) {
        self.count = self.count + usize::from(to != Hold::None) - usize::from(*held != Hold::None);
        self.is_exclusive = to == Hold::Exclusive || (self.is_exclusive && *held != Hold::Exclusive);
        *held = to;
    }
}

/// The part that one connection has in [`Shared`]. SQLite releases its locks before it closes the file.
pub(crate) struct Share {
    all: Arc<Mutex<Shared>>,
    file: Hold,
    locks: [Hold; LOCKS],
}

impl Share {
    pub(crate) fn new(all: Arc<Mutex<Shared>>) -> Share {
        Share { all, file: Hold::None, locks: [Hold::None; LOCKS] }
    }

    /// Changes the lock of the file. Returns false if another connection prevents this.
    pub(crate) fn lock_file(&mut self, to: Hold) -> bool {
        let mut all = enter(&self.all);
        let is_allowed = all.file.allows(self.file, to);
        if is_allowed {
            all.file.change(&mut self.file, to);
        }
        is_allowed
    }

    /// Changes all of these locks in the shared memory, or none. Returns false if another connection prevents this.
    pub(crate) fn lock_memory(&mut self, locks: Range<usize>, to: Hold) -> bool {
        let mut all = enter(&self.all);
        let is_allowed = locks.clone().all(|lock| all.locks[lock].allows(self.locks[lock], to));
        for lock in locks.filter(|_| is_allowed) {
            all.locks[lock].change(&mut self.locks[lock], to);
        }
        is_allowed
    }

    /// Returns the address of a region, or null if it is missing and must not be created. It is valid as long as this value exists.
    pub(crate) fn map(&self, region: usize, bytes: usize, creates: bool) -> *mut c_void {
        let regions = &mut enter(&self.all).regions;
        if creates && regions.len() <= region {
            regions.resize_with(region + 1, || (0..bytes / 8).map(|_| AtomicU64::new(0)).collect());
        }
        let region = regions.get(region);
        region.map_or(std::ptr::null_mut(), |region| region.as_ptr().cast_mut().cast())
    }
}

fn enter(all: &Mutex<Shared>) -> MutexGuard<'_, Shared> {
    all.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the result for SQLite of an attempt to lock.
pub(crate) fn unless_busy(is_locked: bool) -> c_int {
    if is_locked { ffi::SQLITE_OK } else { ffi::SQLITE_BUSY }
}
