//! The contents of a disk, and the effect of a write on them.

use crate::{Entry, HardState, LogIndex, Persist, Snapshot, Term};

/// The contents of a node's disk, for [`crate::Raft::new`]. Everything in it must be durable. The default is an empty disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovered<C> {
    /// The term and vote.
    pub hard_state: HardState,
    /// The snapshot that replaces the beginning of the log.
    pub snapshot: Option<Snapshot>,
    /// The entries after the snapshot; without a snapshot, the first entry has index 1. A node cannot notice that a snapshot was left out.
    pub log: Vec<Entry<C>>,
}

impl<C> Default for Recovered<C> {
    fn default() -> Self {
        Recovered { hard_state: HardState::default(), snapshot: None, log: Vec::new() }
    }
}

impl<C> Recovered<C> {
    /// Carries out a write.
    ///
    /// With this, a `Recovered` serves as a disk in memory. A host with a real disk can append each [`Persist`] to a file, and pass them
    /// all to this function at its next start.
    pub fn store(&mut self, write: Persist<C>) {
        if write.snapshot.is_some() {
            self.snapshot = write.snapshot;
            self.log.clear();
        }
        if let Some(hard_state) = write.hard_state {
            self.hard_state = hard_state;
        }
        if let Some(from) = write.truncate_from {
            let kept = from.prev().0.saturating_sub(self.base().0.0);
            self.log.truncate(usize::try_from(kept).unwrap_or(usize::MAX));
        }
        self.log.extend(write.append);
    }

    /// Returns the index before the first entry of the log, and the term of the entry that was there.
    pub(crate) fn base(&self) -> (LogIndex, Term) {
        let included = |snapshot: &Snapshot| (snapshot.last_included_index, snapshot.last_included_term);
        self.snapshot.as_ref().map_or((LogIndex::ZERO, Term(0)), included)
    }
}
