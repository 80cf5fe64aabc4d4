//! The part of the log that a node has in memory: the entries after its snapshot.

use std::fmt;

use serde::{Deserialize, Serialize};

use crate::{Entry, LogIndex, Machine, Payload, Term};

/// The entries after the *base*: the index and term of the last entry that the snapshot replaces, or 0 without a snapshot.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Log<C> {
    base: LogIndex,
    base_term: Term,
    entries: Vec<Entry<C>>,
    #[serde(skip)]
    counted: Counted,
}

/// The first entries of a log, which [`Log::bytes_until`] need not add again. This is not part of a node's state.
#[derive(Default)]
struct Counted {
    entries: usize,
    bytes: u64,
}

impl fmt::Debug for Counted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Counted")
    }
}

impl<C> Log<C> {
    pub(super) fn new(base: LogIndex, base_term: Term, entries: Vec<Entry<C>>) -> Log<C> {
        Log { base, base_term, entries, counted: Counted::default() }
    }

    pub(super) fn base(&self) -> LogIndex {
        self.base
    }

    pub(super) fn entries(&self) -> &[Entry<C>] {
        &self.entries
    }

    pub(super) fn last_index(&self) -> LogIndex {
        LogIndex(self.base.0 + self.entries.len() as u64)
    }

    /// Returns the term of the last entry, or 0 if there never was one.
    pub(super) fn last_term(&self) -> Term {
        self.entries.last().map_or(self.base_term, |entry| entry.term)
    }

    pub(super) fn get(&self, index: LogIndex) -> Option<&Entry<C>> {
        let offset = index.0.checked_sub(self.base.0)?.checked_sub(1)?;
        self.entries.get(usize::try_from(offset).ok()?)
    }

    /// Returns the term of the entry at `index`, or `None` before the base and after the last entry.
    pub(super) fn term_at(&self, index: LogIndex) -> Option<Term> {
        if index == self.base {
            Some(self.base_term)
        } else {
            self.get(index).map(|entry| entry.term)
        }
    }

    /// Returns the entries from `from` on.
    pub(super) fn tail(&self, from: LogIndex) -> &[Entry<C>] {
        &self.entries[self.offset(from)..]
    }

    /// Returns the index of the first entry of `term` or a later term, or the index after the last entry if there is none.
    pub(super) fn first_of_term(&self, term: Term) -> LogIndex {
        self.index_at(self.entries.partition_point(|entry| entry.term < term))
    }

    /// Returns the index of the last entry of `term`, if there is one. No entry is of term 0.
    pub(super) fn last_of_term(&self, term: Term) -> Option<LogIndex> {
        let last = self
            .index_at(self.entries.partition_point(|entry| entry.term <= term))
            .prev();
        (self.term_at(last) == Some(term)).then_some(last)
    }

    /// Returns the approximate size of all entries up to `last`, in bytes.
    pub(super) fn bytes_until<M: Machine<Command = C>>(&mut self, last: LogIndex) -> u64 {
        let end = self.offset(last.next());
        if self.counted.entries > end {
            self.counted = Counted::default();
        }
        for entry in &self.entries[self.counted.entries..end] {
            self.counted.bytes = self.counted.bytes.saturating_add(entry.wire_bytes::<M>() as u64);
        }
        self.counted.entries = end;
        self.counted.bytes
    }

    pub(super) fn push(&mut self, entry: Entry<C>) {
        self.entries.push(entry);
    }

    pub(super) fn extend(&mut self, entries: impl IntoIterator<Item = Entry<C>>) {
        self.entries.extend(entries);
    }

    /// Removes and returns the entries from `from` on.
    pub(super) fn split_off(&mut self, from: LogIndex) -> Vec<Entry<C>> {
        self.counted = Counted::default();
        self.entries.split_off(self.offset(from))
    }

    /// Drops the entries from `from` on.
    pub(super) fn truncate(&mut self, from: LogIndex) {
        self.counted = Counted::default();
        self.entries.truncate(self.offset(from));
    }

    /// Drops the entries up to `base`, which a snapshot now replaces.
    pub(super) fn compact(&mut self, base: LogIndex, base_term: Term) {
        self.counted = Counted::default();
        self.entries.drain(..self.offset(base.next()));
        (self.base, self.base_term) = (base, base_term);
    }

    /// Returns the position of the entry at `index` in the vector, limited to the vector's range.
    fn offset(&self, index: LogIndex) -> usize {
        usize::try_from(index.0.saturating_sub(self.base.0).saturating_sub(1))
            .unwrap_or(usize::MAX)
            .min(self.entries.len())
    }

    /// Returns the index of the entry at this position in the vector.
    fn index_at(&self, offset: usize) -> LogIndex {
        LogIndex(self.base.0 + offset as u64 + 1)
    }

    /// Returns the next index to try after a follower has refused an append after `refused` (§5.3): the one after the leader's last entry
    /// of the conflicting term, or the follower's first entry of this term if the leader has none.
    pub(super) fn retry_at(
        &self,
        refused: LogIndex,
        conflict_term: Option<Term>,
        conflict_index: LogIndex,
    ) -> LogIndex {
        let shared = conflict_term.and_then(|term| self.last_of_term(term));
        shared
            .map_or(conflict_index, |last| last.next().max(conflict_index))
            .min(refused)
    }
}

impl<C> Entry<C> {
    /// Returns the approximate size of the entry's command in a message.
    pub(super) fn wire_bytes<M: Machine<Command = C>>(&self) -> usize {
        match &self.payload {
            Payload::NoOp => 0,
            Payload::Configuration(configuration) => configuration.wire_bytes(),
            Payload::Command(command) => M::wire_bytes(command),
        }
    }
}

/// Returns a copy of entries.
///
/// Nearly all entries are commands. A loop that knows this writes each straight to its place, which is faster than a loop for all kinds.
#[inline]
pub(super) fn copied<C: Clone>(entries: &[Entry<C>]) -> Vec<Entry<C>> {
    if !entries.iter().all(|entry| matches!(entry.payload, Payload::Command(_))) {
        return entries.to_vec();
    }
    let copy = |entry: &Entry<C>| match &entry.payload {
        Payload::Command(command) => Entry { term: entry.term, payload: Payload::Command(command.clone()) },
        _ => unreachable!("all entries are commands"),
    };
    entries.iter().map(copy).collect()
}
