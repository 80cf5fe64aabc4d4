//! Tells how far the page is behind with the messages of this Worker.
//!
//! A browser queues messages without a limit. In a storm of elections on a busy computer, nodes can report faster than the page reads, and it
//! would never get to a click. So some messages ask for a receipt, and a node holds its reports back while too many are unread.

use std::cell::Cell;

/// One in so many messages asks for a receipt.
const ASKS_EVERY: u32 = 16;
/// The page is behind if it may have so many messages unread. A click can wait behind as many from each node.
const UNREAD_MAX: u32 = 4 * ASKS_EVERY;

/// The count of the messages that were posted to the page, and of those that it has read.
#[derive(Debug, Default)]
pub(crate) struct Receipts {
    posted: Cell<u32>,
    read: Cell<u32>,
}

impl Receipts {
    /// Counts a message. Returns its number if it should ask for a receipt.
    pub(crate) fn count(&self) -> Option<u32> {
        self.posted.set(self.posted.get().wrapping_add(1));
        Some(self.posted.get()).filter(|number| number.is_multiple_of(ASKS_EVERY))
    }

    /// Notes that the page has read the message with this number, and so all earlier ones.
    pub(crate) fn confirm(&self, number: u32) {
        self.read.set(number);
    }

    /// Reports whether the node should hold its reports back. A receipt is then due, and ends that.
    pub(crate) fn is_page_behind(&self) -> bool {
        self.posted.get().wrapping_sub(self.read.get()) >= UNREAD_MAX
    }
}

#[cfg(test)]
mod tests {
    use std::collections::VecDeque;

    use super::*;

    #[test]
    fn a_slow_page_has_a_bounded_queue_and_never_waits_for_a_node() {
        for (first, posts_for_a_read) in [(0, 1), (0, 2), (17, 100), (u32::MAX - 500, 7)] {
            let (receipts, mut queue) = (Receipts::default(), VecDeque::new());
            receipts.posted.set(first);
            receipts.confirm(first);
            for _ in 0..2_000 {
                for _ in 0..posts_for_a_read {
                    if !receipts.is_page_behind() {
                        queue.push_back(receipts.count());
                    }
                }
                assert!(queue.len() <= UNREAD_MAX as usize);
                assert!(posts_for_a_read > 1 || !receipts.is_page_behind());
                if let Some(number) = queue.pop_front().expect("the node goes on reporting") {
                    receipts.confirm(number);
                }
            }
        }
    }
}
