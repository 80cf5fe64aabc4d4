//! Notices a disk that does not answer. The thread of the node is blocked then, so it cannot say that itself.

use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use node::OpenDisk;
use node::disk::DiskError;
use node::storage::{Storage, StorageReadError};
use raft_core::LogIndex;

/// The time after which a write counts as stalled.
const WRITE_MAX: Duration = Duration::from_secs(2);

/// Knows since when a write is in progress. Clones belong to the same disk.
#[derive(Clone, Default)]
pub(crate) struct StallWatch(Arc<Mutex<Option<Instant>>>);

impl StallWatch {
    /// Returns the storage with each of its writes watched.
    pub(crate) fn around(&self, disk: Box<dyn Storage>) -> Box<dyn Storage> {
        Box::new(Watched { disk, watch: self.clone() })
    }

    /// Returns the text for a person, if a write is stalled at `now`.
    pub(crate) fn warning(&self, now: Instant) -> Option<String> {
        let waited = now - (*self.0.lock().unwrap_or_else(PoisonError::into_inner))?;
        (waited >= WRITE_MAX).then(|| {
            format!(
                "the disk of this node has not finished a write for {} s. The node continues when it does",
                waited.as_secs()
            )
        })
    }

    fn during<T>(&self, write: impl FnOnce() -> T) -> T {
        let set = |since| *self.0.lock().unwrap_or_else(PoisonError::into_inner) = since;
        set(Some(Instant::now()));
        let result = write();
        set(None);
        result
    }
}

struct Watched {
    disk: Box<dyn Storage>,
    watch: StallWatch,
}

impl Storage for Watched {
    fn read(&mut self) -> Result<[Vec<u8>; 2], StorageReadError> {
        self.disk.read()
    }

    fn resume_at(&mut self, open: &OpenDisk) -> Result<(), DiskError> {
        self.watch.during(|| self.disk.resume_at(open))
    }

    fn switch(&mut self) -> Result<(), DiskError> {
        self.watch.during(|| self.disk.switch())
    }

    fn append(&mut self, records: &[u8]) -> Result<(), DiskError> {
        self.watch.during(|| self.disk.append(records))
    }

    fn flush(&mut self) -> Result<bool, DiskError> {
        self.watch.during(|| self.disk.flush())
    }

    fn out_of_space(&self) -> Option<&str> {
        self.disk.out_of_space()
    }

    fn applied(&mut self, last: LogIndex) {
        self.watch.during(|| self.disk.applied(last));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_long_write_in_progress_is_a_stall() {
        let (watch, before) = (StallWatch::default(), Instant::now());
        let is_stalled_later = || watch.warning(Instant::now() + WRITE_MAX).is_some();
        assert!(watch.during(|| watch.warning(before).is_none() && is_stalled_later()));
        assert!(!is_stalled_later());
    }
}
