//! Merges the intact records of damaged log files into the latest log that they prove.
//!
//! A record does not name the index of its entries, so the entries after a gap have no place at first. They get one in two ways:
//!
//! - The gap is rebuilt from another copy, and the remains of the damaged record prove the result.
//! - The entries overlap with the known log in exactly one place. Two logs with the same entry at an index are equal up to there (Log Matching).
//!
//! Entries without a place are left out, so the result never has a hole.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use ftqueue::Command;
use raft_core::{Entry, HardState, LogIndex, MEMBERS_MAX, NodeId, Payload, Snapshot, Term};

use super::remains::{Gap, Piece};
use crate::codec;
use crate::wal::{RECORD_ENTRIES_MAX, RECORD_SNAPSHOT_BYTES_MAX, Record};

/// The most bytes of a batch that are not its entries.
const BATCH_START_BYTES_MAX: usize = 20;
/// The number of entries in which two logs must overlap. A single one can be a client's retry of an earlier entry.
const OVERLAP_MIN: usize = 2;

/// The term and the index of an entry. The later of two logs has the greater last entry.
pub type TermAndIndex = (Term, LogIndex);

/// A log without holes.
#[derive(Clone, Debug, Default)]
pub struct Log {
    /// The snapshot that replaces its start.
    pub snapshot: Option<Rc<Snapshot>>,
    /// The entries after the snapshot.
    pub entries: Vec<Entry<Command>>,
}

/// What a damaged file gives together with the other copies.
#[derive(Debug)]
pub struct Reach {
    /// The last entry that has a place.
    pub last: TermAndIndex,
    /// Whether this is the end of the file, and its node had caught up.
    pub is_complete: bool,
}

/// The complete snapshots, by their last entry.
type Snapshots = BTreeMap<TermAndIndex, Rc<Snapshot>>;

/// Returns the latest log, and what each file gives. `best` is the latest log of the intact copies.
pub fn merge(mut best: Log, files: &[&[Piece]]) -> (Log, Vec<Reach>) {
    let mut snapshots = snapshots_in(files);
    snapshots.extend(best.snapshot.clone().map(|snapshot| (best.base(), snapshot)));
    loop {
        let (before, mut reaches) = (best.last(), Vec::new());
        for file in files {
            let (log, is_complete) = Replay::new(&best, &snapshots).run(file);
            let last = log.last();
            reaches.push(Reach { last, is_complete });
            if last > best.last() {
                best = log;
            }
        }
        if best.last() == before {
            return (best, reaches);
        }
    }
}

/// Returns the snapshots of which each part is intact in some file.
fn snapshots_in(files: &[&[Piece]]) -> Snapshots {
    let mut parts = BTreeMap::<TermAndIndex, BTreeMap<usize, (&[u8], bool)>>::new();
    for piece in files.iter().copied().flatten() {
        if let Piece::Record(offset, Record::Snapshot { last_included_index, last_included_term, data, done }) = piece {
            let parts = parts.entry((*last_included_term, *last_included_index)).or_default();
            parts.insert(part_at(*offset), (&data[..], *done));
        }
    }
    let complete = parts.into_iter().filter(|(_, parts)| {
        let last = parts.last_key_value();
        last.is_some_and(|(number, (_, done))| *done && number + 1 == parts.len())
    });
    let joined = complete.map(|(last, parts)| {
        let snapshot = Snapshot {
            last_included_term: last.0,
            last_included_index: last.1,
            data: parts.into_values().flat_map(|(data, _)| data).copied().collect(),
        };
        (last, Rc::new(snapshot))
    });
    joined.collect()
}

/// Returns the number of the snapshot's part at an offset of a file. All frames of a snapshot together are far shorter than one part.
fn part_at(offset: usize) -> usize {
    offset / RECORD_SNAPSHOT_BYTES_MAX
}

impl Log {
    fn of(snapshot: &Rc<Snapshot>) -> Log {
        Log { snapshot: Some(Rc::clone(snapshot)), entries: Vec::new() }
    }

    /// Returns the last entry that the snapshot replaces.
    fn base(&self) -> TermAndIndex {
        let snapshot = self.snapshot.as_ref();
        snapshot.map_or_else(TermAndIndex::default, |it| (it.last_included_term, it.last_included_index))
    }

    /// Returns the last entry.
    pub fn last(&self) -> TermAndIndex {
        let (term, index) = self.base();
        let term = self.entries.last().map_or(term, |entry| entry.term);
        (term, LogIndex(index.0 + self.entries.len() as u64))
    }

    /// Returns the entries after an index, or none if the snapshot replaces the first of them.
    fn after(&self, index: LogIndex) -> &[Entry<Command>] {
        let skipped = index.0.checked_sub(self.base().1.0);
        let entries = skipped.and_then(|skipped| self.entries.get(skipped as usize..));
        entries.unwrap_or_default()
    }

    /// Removes the entries from an index on. Returns `None` if the log has no place for this index.
    fn truncated(mut self, from: LogIndex) -> Option<Log> {
        let kept = from.0.checked_sub(self.base().1.0 + 1)? as usize;
        self.entries.truncate(kept);
        (self.entries.len() == kept).then_some(self)
    }

    /// Returns the log that ends with these entries, if they overlap with this log in exactly one place.
    fn continued_by(&self, loose: &[Entry<Command>]) -> Option<Log> {
        let is_command = |(_, entry): &(usize, &Entry<Command>)| matches!(entry.payload, Payload::Command(_));
        let mut positions = BTreeMap::<Vec<u8>, Vec<usize>>::new();
        for (ours, entry) in self.entries.iter().enumerate().filter(is_command) {
            positions.entry(codec::encode(entry)).or_default().push(ours);
        }
        // The first entry of the overlap, in this log and in the loose entries. One of the two numbers is 0.
        let mut starts = BTreeSet::new();
        for (theirs, entry) in loose.iter().enumerate().filter(is_command) {
            let equal = positions.get(&codec::encode(entry)).into_iter().flatten();
            starts.extend(equal.map(|ours| (ours.saturating_sub(theirs), theirs.saturating_sub(*ours))));
        }
        starts.retain(|&(ours, theirs)| {
            let pairs = || self.entries[ours..].iter().zip(&loose[theirs..]);
            let same = pairs().take_while(|(a, b)| a == b).count();
            // Logs can part only where their terms differ.
            same >= OVERLAP_MIN
                && pairs().take(same).map(|(a, _)| a).enumerate().any(|it| is_command(&it))
                && pairs().nth(same).is_none_or(|(a, b)| a.term != b.term)
                && loose[..theirs].last().is_none_or(|entry| entry.term == self.base().0)
        });
        let (ours, theirs) = starts.pop_first().filter(|_| starts.is_empty())?;
        Some(Log { snapshot: self.snapshot.clone(), entries: [&self.entries[..ours], &loose[theirs..]].concat() })
    }
}

/// Reads the pieces of one file in their order, and fills its gaps from the best log that is known.
struct Replay<'a> {
    best: &'a Log,
    snapshots: &'a Snapshots,
    /// The log of the node after the pieces so far. `None`: a gap hides it.
    log: Option<Log>,
    /// The entries since that gap.
    loose: Vec<Entry<Command>>,
    /// The latest log before a gap.
    latest: Log,
    hard_state: Option<HardState>,
}

impl<'a> Replay<'a> {
    fn new(best: &'a Log, snapshots: &'a Snapshots) -> Replay<'a> {
        Replay {
            best,
            snapshots,
            log: Some(Log::default()),
            loose: Vec::new(),
            latest: Log::default(),
            hard_state: None,
        }
    }

    /// Returns the latest log that the file proves, and whether it has everything that the node has acknowledged.
    fn run(mut self, file: &[Piece]) -> (Log, bool) {
        for (number, piece) in file.iter().enumerate() {
            match piece {
                Piece::Gap(gap) if gap.is_marker() => {}
                Piece::Gap(gap) => {
                    self.settle();
                    self.log = self.bridge(gap, file[number..].iter().find_map(Piece::entry_term));
                }
                Piece::Record(_, Record::Acknowledged | Record::Sealed) => {}
                Piece::Record(_, Record::Snapshot { last_included_index, last_included_term, .. }) => {
                    let snapshot = self.snapshots.get(&(*last_included_term, *last_included_index));
                    self.log = snapshot.map(Log::of);
                }
                Piece::Record(_, Record::Batch { hard_state, truncate_from, append }) => {
                    self.hard_state = hard_state.or(self.hard_state);
                    if let Some(from) = truncate_from {
                        self.place_loose_entries();
                        self.log = self.log.take().and_then(|log| log.truncated(*from));
                    }
                    let entries = self.log.as_mut().map_or(&mut self.loose, |log| &mut log.entries);
                    entries.extend_from_slice(append);
                }
            }
        }
        self.settle();
        let has_end = matches!(file.last(), Some(Piece::Record(_, Record::Acknowledged)));
        let has_caught_up = self.hard_state.is_some_and(|it| it.voted_for != Some(NodeId::NOBODY));
        (self.latest, self.log.is_some() && has_end && has_caught_up)
    }

    fn place_loose_entries(&mut self) {
        if !self.loose.is_empty() {
            self.log = self.best.continued_by(&std::mem::take(&mut self.loose));
        }
    }

    /// Remembers the log before a gap or the end of the file.
    fn settle(&mut self) {
        self.place_loose_entries();
        if let Some(log) = self.log.as_ref().filter(|log| log.last() > self.latest.last()) {
            self.latest = log.clone();
        }
    }

    /// Returns the log after a gap, if the gap is one record that can be rebuilt. `next_term` is the term of the next intact entry.
    fn bridge(&mut self, gap: &Gap, next_term: Option<Term>) -> Option<Log> {
        if let Some(snapshot) = self.snapshots.values().find(|snapshot| was_last_part(gap, snapshot)) {
            return Some(Log::of(snapshot));
        }
        let mut log = self.log.take()?;
        let (following, mut rest) = (self.best.after(log.last().1), gap.body_bytes());
        let term = self.hard_state.unwrap_or_default().term;
        for count in 0..=following.len().min(RECORD_ENTRIES_MAX) {
            let append = &following[..count];
            // Without the byte of the version.
            rest = rest.checked_sub(append.last().map_or(0, |entry| codec::encode(entry).len() - 1))?;
            if rest > BATCH_START_BYTES_MAX {
                continue;
            }
            let terms = [term, Term(term.0.saturating_add(1))].into_iter();
            let terms = terms.chain(next_term).chain(append.last().map(|entry| entry.term));
            let was = |hard_state: &Option<HardState>| {
                gap.was(&Record::Batch { hard_state: *hard_state, truncate_from: None, append })
            };
            if let Some(hard_state) = [None].into_iter().chain(terms.flat_map(votes_in).map(Some)).find(was) {
                self.hard_state = hard_state.or(self.hard_state);
                log.entries.extend_from_slice(append);
                return Some(log);
            }
        }
        None
    }
}

/// Reports whether a gap was the last part of a snapshot.
fn was_last_part(gap: &Gap, snapshot: &Snapshot) -> bool {
    let data = snapshot.data.get(part_at(gap.offset) * RECORD_SNAPSHOT_BYTES_MAX..);
    data.filter(|data| data.len() < gap.body_bytes()).is_some_and(|data| {
        gap.was(&Record::Snapshot {
            last_included_index: snapshot.last_included_index,
            last_included_term: snapshot.last_included_term,
            data: data.to_vec(),
            done: true,
        })
    })
}

/// Returns every vote that a node can store in a term.
fn votes_in(term: Term) -> impl Iterator<Item = HardState> {
    let votes = (0..=MEMBERS_MAX as u8).map(|number| Some(NodeId(number)));
    votes.chain([None]).map(move |voted_for| HardState { term, voted_for })
}
