//! Finds the latest message, the lasting faults and the calls around an instant.

use raft_core::{Instant, NodeId};

use super::{ClientOperation, EventIndex, Fault, Flight};

/// The most messages of each kind that are examined.
const EXAMINED_MAX: usize = 20_000;

impl EventIndex {
    /// Returns the last message that one node has sent to another up to an instant, unless that is long ago.
    pub fn last_flight(&self, from: NodeId, to: NodeId, at: Instant) -> Option<Flight> {
        let lists = [&self.informative, &self.routine].into_iter();
        let latest = lists.filter_map(|list| {
            let mut sent = list.range(0..list.until(at)).rev().take(EXAMINED_MAX);
            sent.find(|flight| (flight.id.from, flight.to) == (from, to))
        });
        latest.max_by_key(|flight| (flight.sent, flight.id))
    }

    /// Returns the faults that have begun by an instant and not ended before it, latest first.
    pub fn faults_at(&self, at: Instant) -> impl Iterator<Item = &Fault> {
        let lasts = move |fault: &&Fault| fault.from <= at && fault.until.is_none_or(|until| until >= at);
        self.faults.iter().rev().filter(lasts)
    }

    /// Returns the calls that have ended between two instants, in the order of their ends.
    pub fn ended_calls(&self, from: Instant, until: Instant) -> impl DoubleEndedIterator<Item = ClientOperation> {
        self.operations.range(self.operations.before(from)..self.operations.until(until))
    }

    /// Returns the calls that have not ended in the whole run.
    pub fn open_calls(&self) -> impl Iterator<Item = ClientOperation> {
        self.waiting.values().cloned()
    }
}
