//! Caches when each disk, each node timer and each client timer is due next.
//!
//! Asking all of them at every event would be most of the world's own work. So the world keeps their last answers, and
//! asks only those again that an event has touched.

use raft_core::Instant;

use super::World;

/// The last known deadlines.
#[derive(Debug, Default)]
pub(super) struct DeadlineCache {
    /// For each member: the end of its next flush, and its timer.
    slots: Vec<(Instant, Instant)>,
    callers: Vec<Instant>,
    /// The earliest of `callers`.
    first_caller: Instant,
    /// Whether all deadlines must be read again.
    pub(super) is_stale: bool,
}

/// What an event touches. `Many` stands for everything.
#[derive(Clone, Copy, Debug)]
pub(super) enum Touched {
    Node(usize),
    Client(usize),
    Many,
}

/// The next thing that happens.
pub(super) enum Next {
    Coming,
    FaultBegins,
    Operation,
    Flushed(usize),
    Timer(usize),
    Client(usize),
}

impl DeadlineCache {
    /// Creates a cache that reads all deadlines at its first use.
    pub(super) fn not_asked() -> DeadlineCache {
        DeadlineCache { is_stale: true, ..DeadlineCache::default() }
    }

    fn find_first_caller(&mut self) {
        self.first_caller = self.callers.iter().copied().fold(Instant::NEVER, Instant::min);
    }
}

impl World<'_> {
    /// Reads the deadlines again of what an event touched.
    pub(super) fn refresh_deadlines(&mut self, touched: Touched) {
        match touched {
            _ if self.due.is_stale => {}
            Touched::Node(position) => self.due.slots[position] = self.node_deadlines(position),
            Touched::Client(position) => {
                self.due.callers[position] = self.callers[position].client.deadline();
                self.due.find_first_caller();
            }
            Touched::Many => self.due.is_stale = true,
        }
    }

    /// Returns the next flush or timer, and when it is due, if that is before `before`.
    pub(super) fn next_due(&mut self, before: Instant) -> Option<(Instant, Next)> {
        if std::mem::take(&mut self.due.is_stale) {
            self.due.slots = (0..self.slots.len()).map(|position| self.node_deadlines(position)).collect();
            self.due.callers = self.callers.iter().map(|caller| caller.client.deadline()).collect();
            self.due.find_first_caller();
        }
        // Only now and then, because reading all deadlines is what the cache avoids.
        const EVENTS_BETWEEN_CHECKS: u64 = 61;
        debug_assert!(
            !self.events.is_multiple_of(EVENTS_BETWEEN_CHECKS)
                || (0..self.slots.len()).all(|position| self.due.slots[position] == self.node_deadlines(position))
                    && (self.callers.iter().zip(&self.due.callers))
                        .all(|(caller, due)| caller.client.deadline() == *due),
            "the deadlines of everything that changed were read again"
        );
        // Mostly a frame comes first. Then the earliest time is all that is needed.
        let of_nodes = self.due.slots.iter().map(|(flushed, timer)| flushed.0.min(timer.0));
        let at = Instant(of_nodes.fold(self.due.first_caller.0, u64::min));
        if at >= before {
            return None;
        }
        let mut slots = self.due.slots.iter();
        let next = match slots.position(|(flushed, timer)| *flushed == at || *timer == at) {
            Some(position) if self.due.slots[position].0 == at => Next::Flushed(position),
            Some(position) => Next::Timer(position),
            None => Next::Client(self.due.callers.iter().position(|due| *due == at)?),
        };
        Some((at, next))
    }

    fn node_deadlines(&self, position: usize) -> (Instant, Instant) {
        let slot = &self.slots[position];
        match &slot.node {
            Some(node) if self.is_disk_stalled(slot.id) => (Instant::NEVER, node.deadline()),
            Some(node) => (slot.disk.next_done(), node.deadline()),
            None => (Instant::NEVER, Instant::NEVER),
        }
    }
}
