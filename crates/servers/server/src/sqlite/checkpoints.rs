//! Moves pages from SQLite's write-ahead log to the database file, on a thread of its own, so that no flush waits for it.
//!
//! SQLite starts the log again only if a transaction finds all of it moved (<https://sqlite.org/wal.html#ckpt>). Under steady load, the thread
//! never gets that far. So when the log is long, the node itself moves the few pages that it has written during the thread's last checkpoint.
//!
//! A checkpoint flushes the database file only if it has moved the whole log. If that flush fails, the pages of earlier checkpoints may be lost, and
//! SQLite never moves them again. So an error counts as a failed flush of the log.

use std::sync::mpsc::{Receiver, Sender, channel};
use std::thread::{self, JoinHandle};

use node::disk::DiskError;
use rusqlite::Connection;

use super::can_wait;

/// A checkpoint starts after this many flushes.
const FLUSHES: u32 = 256;
/// A checkpoint also starts after this many bytes of records. Their rows are several times as long.
const RECORD_BYTES: usize = 64 << 10;
/// The number of pages from which the log must start again. A flush is faster in a part of the file that already exists.
const LOG_PAGES_MAX: i64 = 4_096;

/// The checkpoints of one database. Call [`Checkpoints::after_flush`] after each transaction. Dropping it waits for the thread.
#[derive(Default)]
pub(super) struct Checkpoints {
    /// The flushes since the last checkpoint started.
    flushes: u32,
    /// The bytes of records in these flushes.
    record_bytes: usize,
    worker: Option<Worker>,
    is_running: bool,
}

struct Worker {
    requests: Sender<()>,
    /// The length of the log at each checkpoint, in pages.
    results: Receiver<Result<i64, DiskError>>,
    thread: JoinHandle<()>,
}

impl Checkpoints {
    /// Starts a checkpoint if one is due. `connect` opens the connection of the thread. Without one, the node's `own` connection does the work.
    ///
    /// # Errors
    /// The disk failed in a checkpoint.
    pub(super) fn after_flush(
        &mut self,
        record_bytes: usize,
        own: &Connection,
        connect: impl FnOnce() -> Option<Connection>,
    ) -> Result<(), DiskError> {
        self.flushes = self.flushes.saturating_add(1);
        self.record_bytes = self.record_bytes.saturating_add(record_bytes);
        if let Some(pages) = self.worker.as_ref().and_then(|worker| worker.results.try_recv().ok()) {
            self.is_running = false;
            if pages? >= LOG_PAGES_MAX {
                return self.run_on(own);
            }
        }
        if self.is_running || (self.flushes < FLUSHES && self.record_bytes < RECORD_BYTES) {
            return Ok(());
        }
        self.worker = self.worker.take().or_else(|| Worker::start(connect()?));
        self.is_running = self.worker.as_ref().is_some_and(|it| it.requests.send(()).is_ok());
        if !self.is_running {
            return self.run_on(own);
        }
        (self.flushes, self.record_bytes) = (0, 0);
        Ok(())
    }

    /// Waits until no checkpoint runs.
    ///
    /// # Errors
    /// The disk failed in the last checkpoint.
    pub(super) fn wait(&mut self) -> Result<(), DiskError> {
        if let (Some(worker), true) = (&self.worker, std::mem::take(&mut self.is_running)) {
            worker.results.recv().unwrap_or(Ok(0))?;
        }
        Ok(())
    }

    fn run_on(&mut self, connection: &Connection) -> Result<(), DiskError> {
        (self.flushes, self.record_bytes) = (0, 0);
        checkpoint(connection).map(drop)
    }
}

impl Worker {
    fn start(connection: Connection) -> Option<Worker> {
        let ((requests, requested), (done, results)) = (channel(), channel());
        let work = move || {
            for () in requested {
                let _ = done.send(checkpoint(&connection));
            }
        };
        let thread = thread::Builder::new().name("checkpoints".to_owned()).spawn(work);
        Some(Worker { requests, results, thread: thread.ok()? })
    }
}

impl Drop for Checkpoints {
    fn drop(&mut self) {
        if let Some(worker) = self.worker.take() {
            drop(worker.requests);
            let _ = worker.thread.join();
        }
    }
}

/// Moves all pages that no reader still needs. Returns the length of the log, in pages.
fn checkpoint(connection: &Connection) -> Result<i64, DiskError> {
    can_wait(connection.query_row("PRAGMA wal_checkpoint(PASSIVE)", [], |row| row.get(1)))
}
