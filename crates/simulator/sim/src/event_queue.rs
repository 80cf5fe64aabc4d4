//! A queue of events, ordered by time. Events of the same time leave it in the order in which they were added.

use std::cmp::Ordering;
use std::collections::BinaryHeap;

use raft_core::Instant;

/// The most events in the short list.
const SOON_MAX: usize = 32;

/// An event queue. Its lists hold only times and indexes, so they move little data.
///
/// Most events happen within milliseconds, while a few wait for minutes. So the next ones have a short list of their own,
/// and need not pass the others in the heap.
#[derive(Clone, Debug)]
pub(crate) struct EventQueue<T> {
    /// Events that are before all of `later`, the next one last.
    soon: Vec<Time>,
    later: BinaryHeap<Time>,
    events: Vec<Option<T>>,
    free: Vec<usize>,
    pushed: u64,
}

/// When an event happens, and where it is stored. The earliest is the greatest.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Time {
    at: Instant,
    /// Counts the events in the order in which they were added.
    number: u64,
    cell: usize,
}

impl Ord for Time {
    fn cmp(&self, other: &Time) -> Ordering {
        // One wide number is compared without a branch.
        let key = |time: &Time| u128::from(time.at.0) << 64 | u128::from(time.number);
        key(other).cmp(&key(self))
    }
}

impl PartialOrd for Time {
    fn partial_cmp(&self, other: &Time) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<T> EventQueue<T> {
    pub(crate) fn new() -> EventQueue<T> {
        EventQueue { soon: Vec::new(), later: BinaryHeap::new(), events: Vec::new(), free: Vec::new(), pushed: 0 }
    }

    #[inline]
    pub(crate) fn push(&mut self, at: Instant, event: T) {
        let cell = self.free.pop().unwrap_or_else(|| {
            self.events.push(None);
            self.events.len() - 1
        });
        self.events[cell] = Some(event);
        self.pushed += 1;
        let number = self.pushed;
        let time = Time { at, number, cell };
        if self.later.peek().is_some_and(|first| first.at <= at) {
            return self.later.push(time);
        }
        let mut position = self.soon.len();
        self.soon.push(time);
        while position > 0 && self.soon[position - 1].at <= at {
            self.soon[position] = self.soon[position - 1];
            position -= 1;
        }
        self.soon[position] = time;
        if self.soon.len() > SOON_MAX {
            self.later.push(self.soon.remove(0));
        }
    }

    /// Returns the time of the next event, or [`Instant::NEVER`].
    pub(crate) fn next(&self) -> Instant {
        self.soon.last().or(self.later.peek()).map_or(Instant::NEVER, |time| time.at)
    }

    /// Removes all events for which `is_kept` is false.
    pub(crate) fn retain(&mut self, is_kept: impl Fn(&T) -> bool) {
        let (events, free) = (&mut self.events, &mut self.free);
        let mut keeps = |Time { cell, .. }: &Time| {
            let keeps = events[*cell].as_ref().is_some_and(&is_kept);
            if !keeps {
                events[*cell] = None;
                free.push(*cell);
            }
            keeps
        };
        self.soon.retain(&mut keeps);
        self.later.retain(keeps);
    }

    /// Removes and returns the next event.
    pub(crate) fn pop(&mut self) -> Option<T> {
        let Time { cell, .. } = self.soon.pop().or_else(|| self.later.pop())?;
        self.free.push(cell);
        self.events[cell].take()
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn events_leave_by_time_and_then_in_the_order_of_adding(steps in prop::collection::vec((0..40, 0..20u64), 0..400)) {
            let (mut queue, mut sorted) = (EventQueue::new(), BTreeSet::new());
            for (number, (kind, at)) in steps.into_iter().enumerate() {
                match kind {
                    0 => {
                        queue.retain(|number| number % 3 != 0);
                        sorted.retain(|(_, number)| number % 3 != 0);
                    }
                    1..14 => prop_assert_eq!(queue.pop(), sorted.pop_first().map(|(_, number)| number)),
                    _ => {
                        queue.push(Instant(at), number);
                        sorted.insert((Instant(at), number));
                    }
                }
                prop_assert_eq!(queue.next(), sorted.first().map_or(Instant::NEVER, |(at, _)| *at));
            }
        }
    }
}
