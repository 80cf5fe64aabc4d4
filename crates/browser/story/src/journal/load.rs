//! Tells a load from single calls, and sums it up. A journal cannot have an entry for each of 10,000 calls a second.

use ftqueue::{Answer, QueueError};
use node::client::Failure;
use raft_core::{Duration, Instant};

use super::{Author, Record};

/// A call belongs to a load if so many others began shortly before it.
const CROWD: usize = 3;
const SHORTLY: Duration = Duration::from_millis(1_000);
/// While the load lasts, its calls are summed up this often.
const SUM_EVERY: Duration = Duration::from_millis(5_000);

/// When the last calls of scripts began, the oldest first.
#[derive(Debug, Default)]
pub struct RecentCalls([Option<Instant>; CROWD]);

impl RecentCalls {
    /// Counts a call, and reports whether it belongs to a load. The calls of a lesson follow each other closely, and are no load.
    pub fn is_load(&mut self, at: Instant, author: Author) -> bool {
        let shortly = match author {
            Author::Person => return false,
            Author::Lesson => Duration(0),
            _ => SHORTLY,
        };
        let [oldest, older, last] = self.0;
        self.0 = [older, last, Some(at)];
        oldest.is_some_and(|oldest| at.since(oldest) <= shortly)
    }
}

/// The calls of a load that have ended since its last record.
#[derive(Debug, Default)]
pub struct LoadSum {
    first: Instant,
    /// When the last of them ended.
    pub last: Instant,
    /// Their number.
    pub count: u32,
    failed: u32,
}

impl LoadSum {
    /// Reports whether a refusal is part of a healthy load: its pop can overtake its push, and its queue can exist already.
    pub fn expects(refusal: &QueueError) -> bool {
        matches!(refusal, QueueError::Empty | QueueError::LabelTaken { .. })
    }

    /// Reports whether a result is a failure of the load.
    pub fn is_failure(result: &Result<Answer, Failure>) -> bool {
        match result {
            Err(Failure::Queue(refusal)) => !LoadSum::expects(refusal),
            result => result.is_err(),
        }
    }

    /// Counts a call that has ended.
    pub fn add(&mut self, at: Instant, has_failed: bool) {
        if self.count == 0 {
            self.first = at;
        }
        self.last = at;
        self.count += 1;
        self.failed += u32::from(has_failed);
    }

    /// Reports whether it is time for a record, because the load has paused or has lasted long.
    pub fn is_due(&self, now: Instant) -> bool {
        self.count > 0 && (now.since(self.last) > SHORTLY || now.since(self.first) >= SUM_EVERY)
    }

    /// Returns the record, and begins a new sum.
    pub fn take(&mut self) -> Record {
        let sum = std::mem::take(self);
        Record::Load(sum.count, sum.failed)
    }
}
