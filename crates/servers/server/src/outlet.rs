//! Passes lines to a thread that writes them, so that no other thread waits for a pipe, a terminal or a disk.
//!
//! `tracing-appender` has such a queue, too. But it drops the newest lines, and so the error with which a process ends.

use std::collections::VecDeque;
use std::io;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use prometheus_client::metrics::counter::Counter;

use crate::system;

/// The longest time that [`Outlet::drain`] spends on earlier lines before it turns to the last ones.
const BACKLOG_MAX: Duration = Duration::from_millis(500);

/// A bounded queue in front of a writer. If the writer falls behind, the outlet leaves out the oldest lines and counts them.
///
/// Call [`Outlet::send`] from any thread, and [`Outlet::drain`] before the process ends. After a drop, the thread writes the rest and ends.
pub(crate) struct Outlet<T>(Arc<Shared<T>>);

struct Shared<T> {
    queue: Mutex<Queue<T>>,
    changed: Condvar,
    lines_max: u64,
    /// All lines that were left out.
    omitted: Counter,
}

struct Queue<T> {
    waiting: VecDeque<Waiting<T>>,
    /// The number of lines that wait.
    lines: u64,
    /// The number of lines that were left out since the last successful write.
    gap: u64,
    is_writing: bool,
    is_closed: bool,
}

struct Waiting<T> {
    item: T,
    lines: u64,
    /// Whether the item must not be left out.
    is_kept: bool,
}

impl<T: Send + 'static> Outlet<T> {
    /// Starts the thread. It calls `write` with each item, and with the number of lines that are missing before it. The lines of a failed write count
    /// as missing.
    ///
    /// # Errors
    /// The system starts no thread.
    pub(crate) fn start(
        name: &str,
        lines_max: u64,
        omitted: Counter,
        write: impl FnMut(&T, u64) -> io::Result<()> + Send + 'static,
    ) -> Result<Outlet<T>, String> {
        let shared = Arc::new(Shared {
            queue: Mutex::new(Queue {
                waiting: VecDeque::new(),
                lines: 0,
                gap: 0,
                is_writing: false,
                is_closed: false,
            }),
            changed: Condvar::new(),
            lines_max,
            omitted,
        });
        let writer = Arc::clone(&shared);
        system::spawn(name, move || writer.write_all(write))?;
        Ok(Outlet(shared))
    }

    /// Queues an item of so many lines. Never waits for the writer.
    pub(crate) fn send(&self, item: T, lines: u64) {
        self.0.push(Waiting { item, lines, is_kept: false });
    }

    /// Queues the reason why the process ends. The outlet never leaves it out.
    pub(crate) fn send_last(&self, item: T, lines: u64) {
        self.0.push(Waiting { item, lines, is_kept: true });
    }

    /// Waits until everything is written, or the deadline has passed. A slow writer skips to the last item.
    pub(crate) fn drain(&self, deadline: Instant) {
        let left = || deadline.saturating_duration_since(Instant::now());
        let mut queue = self.0.wait_until_written(self.0.lock(), BACKLOG_MAX.min(left() / 2));
        self.0.shorten(&mut queue, 0);
        drop(self.0.wait_until_written(queue, left()));
    }
}

impl<T> Drop for Outlet<T> {
    fn drop(&mut self) {
        self.0.lock().is_closed = true;
        self.0.changed.notify_all();
    }
}

impl<T> Shared<T> {
    /// Locks the queue. No code panics or writes while it is locked.
    fn lock(&self) -> MutexGuard<'_, Queue<T>> {
        self.queue.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn push(&self, next: Waiting<T>) {
        let mut queue = self.lock();
        let is_full = queue.lines + next.lines > self.lines_max;
        if is_full && !next.is_kept && queue.waiting.front().is_some_and(|first| first.is_kept) {
            return self.leave_out(&mut queue, next.lines);
        }
        queue.lines += next.lines;
        queue.waiting.push_back(next);
        if is_full {
            // A few large gaps leave more to read than a gap before each line.
            self.shorten(&mut queue, self.lines_max / 2);
        }
        self.changed.notify_all();
    }

    /// Leaves out the oldest items until so many lines remain. The newest item always remains.
    fn shorten(&self, queue: &mut Queue<T>, lines: u64) {
        while queue.lines > lines
            && queue.waiting.len() > 1
            && let Some(oldest) = queue.waiting.pop_front_if(|oldest| !oldest.is_kept)
        {
            queue.lines -= oldest.lines;
            self.leave_out(queue, oldest.lines);
        }
    }

    fn leave_out(&self, queue: &mut Queue<T>, lines: u64) {
        queue.gap += lines;
        self.omitted.inc_by(lines);
    }

    fn wait_until_written<'a>(&self, queue: MutexGuard<'a, Queue<T>>, limit: Duration) -> MutexGuard<'a, Queue<T>> {
        let is_busy = |queue: &mut Queue<T>| queue.is_writing || !queue.waiting.is_empty();
        let waited = self.changed.wait_timeout_while(queue, limit, is_busy);
        waited.unwrap_or_else(PoisonError::into_inner).0
    }

    fn write_all(&self, mut write: impl FnMut(&T, u64) -> io::Result<()>) {
        loop {
            let is_idle = |queue: &mut Queue<T>| queue.waiting.is_empty() && !queue.is_closed;
            let waited = self.changed.wait_while(self.lock(), is_idle);
            let mut queue = waited.unwrap_or_else(PoisonError::into_inner);
            let Some(next) = queue.waiting.pop_front() else { return };
            queue.lines -= next.lines;
            queue.is_writing = true;
            let gap = std::mem::take(&mut queue.gap);
            drop(queue);
            let written = write(&next.item, gap);
            let mut queue = self.lock();
            if written.is_err() {
                queue.gap += gap;
                self.leave_out(&mut queue, next.lines);
            }
            queue.is_writing = false;
            self.changed.notify_all();
        }
    }
}

/// Returns the sentence that stands in the place of missing lines.
pub(crate) fn gap_notice(lines: u64) -> String {
    let missing = if lines == 1 { "line is" } else { "lines are" };
    format!("{lines} {missing} missing here, because this output was blocked or could not be written")
}

#[cfg(test)]
mod tests {
    use std::sync::mpsc;

    use proptest::prelude::*;

    use super::*;

    const LINES_MAX: u64 = 16;

    #[derive(Clone, Copy, Debug)]
    enum Step {
        Send { lines: u64 },
        Write { succeeds: bool },
    }

    fn step() -> impl Strategy<Value = Step> {
        prop_oneof![
            3 => (1..2 * LINES_MAX).prop_map(|lines| Step::Send { lines: lines * lines / 48 + 1 }),
            1 => any::<bool>().prop_map(|succeeds| Step::Write { succeeds }),
        ]
    }

    proptest! {
        /// The writer is blocked except for the steps that let it write, so a send that waited would hang.
        #[test]
        fn each_line_is_written_or_counted_in_its_place(steps in prop::collection::vec(step(), 0..80), later in 0..40_usize) {
            let (permit, permits) = mpsc::channel();
            let (output, written) = mpsc::channel();
            let omitted = Counter::default();
            let write = move |item: &(u64, u64), gap| {
                if permits.recv() == Ok(false) && item.1 > 0 {
                    return Err(io::ErrorKind::StorageFull.into());
                }
                output.send((*item, gap)).map_err(io::Error::other)
            };
            let outlet = Outlet::start("test", LINES_MAX, omitted.clone(), write).unwrap();
            // An item has the number of its first line and its length. That of the last error is given as 0.
            let mut sent = 0;
            for step in steps {
                match step {
                    Step::Send { lines } => {
                        outlet.send((sent, lines), lines);
                        sent += lines;
                    }
                    Step::Write { succeeds } => permit.send(succeeds).unwrap(),
                }
                let queue = outlet.0.lock();
                prop_assert!(queue.lines <= LINES_MAX || queue.waiting.len() == 1);
            }
            outlet.send_last((sent, 0), 1);
            let omitted_before_later = |written: &[((u64, u64), u64)]| sent - written.iter().map(|(item, _)| item.1).sum::<u64>();
            (0..later).for_each(|_| outlet.send((u64::MAX, 1), 1));
            outlet.drain(Instant::now());
            drop((permit, outlet));

            let written = Vec::from_iter(written);
            let last = written.iter().position(|(item, _)| item.1 == 0);
            prop_assert!(last.is_some(), "the last error is missing");
            let (before, after) = written.split_at(last.unwrap());
            let mut next = 0;
            for ((first, lines), gap) in before {
                prop_assert_eq!(*first, next + gap);
                next = first + lines;
            }
            prop_assert!(after[0].1 >= sent - next);
            prop_assert_eq!(omitted.get(), omitted_before_later(before) + (later + 1 - after.len()) as u64);
        }
    }
}
