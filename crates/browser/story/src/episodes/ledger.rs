//! Remembers which writes were committed, so that "Nothing is lost" is checked and not assumed.

use std::collections::BTreeMap;

use ftqueue::{Command, Sequence, SessionId, Write};
use raft_core::{Entry, Instant, LogIndex, Payload, Term};

use crate::cluster::{Cluster, Node};

/// The most writes that are remembered, and the most entries of a node that one call reads. A log loses its end first,
/// so the last writes suffice.
const WRITES_MAX: usize = 128;

/// Identifies a write, also in an entry that repeats it.
pub(crate) type WriteId = (SessionId, Sequence);

/// Returns the write of an entry, if it has one.
pub(super) fn write_id(entry: &Entry<Command>) -> Option<WriteId> {
    match entry.payload {
        Payload::Command(Command::Write { session, sequence, .. }) => Some((session, sequence)),
        _ => None,
    }
}

/// Whether a leader has all committed writes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LeaderFinding {
    Whole,
    /// It lacks the write that was committed at this index.
    Lacks(LogIndex),
    /// Nodes have committed different writes at one index, an earlier leader lacked one, or the cluster was recovered.
    Doubtful,
}

/// The last committed writes. Call [`Ledger::note`] after reports, and [`Ledger::check_leader`] to judge a leader.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    writes: BTreeMap<LogIndex, WriteId>,
    /// The commit index of each node at the last call.
    read_to: Vec<LogIndex>,
    doubtful_since: Option<Instant>,
}

impl Ledger {
    /// Adds the writes that nodes have committed since the last call.
    pub(super) fn note(&mut self, now: Instant, cluster: &Cluster) {
        self.read_to.resize(cluster.nodes().count(), LogIndex::ZERO);
        for (position, node) in cluster.nodes().enumerate() {
            let commit = node.status.as_ref().map_or(LogIndex::ZERO, |status| status.commit_index);
            let before = std::mem::replace(&mut self.read_to[position], commit);
            let first = before.0.max(commit.0.saturating_sub(WRITES_MAX as u64)) + 1;
            for index in (first..=commit.0).map(LogIndex) {
                let Some(id) = node.entry(index).map(write_id) else {
                    continue;
                };
                match (self.writes.get(&index), id) {
                    (Some(known), _) if Some(*known) != id => self.doubt(now),
                    (None, Some(id)) => self.writes.extend([(index, id)]),
                    _ => {}
                }
            }
        }
        while self.writes.len() > WRITES_MAX {
            self.writes.pop_first();
        }
    }

    /// Compares the writes with the log of a leader. Reports each loss once.
    pub(super) fn check_leader(&mut self, now: Instant, leader: &Node) -> LeaderFinding {
        let mut lacked = None;
        self.writes.retain(|&index, id| {
            let has = index <= leader.snapshot_index || leader.entry(index).and_then(write_id) == Some(*id);
            lacked = lacked.or((!has).then_some(index));
            has
        });
        match lacked {
            Some(index) => {
                self.doubt(now);
                LeaderFinding::Lacks(index)
            }
            None if self.doubtful_since.is_some() => LeaderFinding::Doubtful,
            None => LeaderFinding::Whole,
        }
    }

    /// Returns the write that was committed at an index, if a log still has it as an entry of this term. Only without a rule does a node
    /// overwrite such an entry.
    pub(super) fn committed_write(&self, index: LogIndex, term: Term, cluster: &Cluster) -> Option<Write> {
        let id = self.writes.get(&index)?;
        let has_it =
            |node: &&Node| node.entry(index).is_some_and(|entry| entry.term == term && write_id(entry) == Some(*id));
        write_at(cluster.nodes().find(has_it)?, index).cloned()
    }

    /// Returns the committed writes for which `lacks` is true, if a log still has them.
    pub(super) fn writes_lacked<'a>(
        &self,
        cluster: &'a Cluster,
        lacks: &dyn Fn(LogIndex, WriteId) -> bool,
    ) -> Vec<(LogIndex, WriteId, &'a Write)> {
        let find = |(&index, &id): (&LogIndex, &WriteId)| {
            let has_it = |node: &&Node| node.entry(index).and_then(write_id) == Some(id);
            Some((index, id, write_at(cluster.nodes().find(has_it)?, index)?))
        };
        let lacked = self.writes.iter().filter(|(index, id)| lacks(**index, **id));
        lacked.filter_map(find).collect()
    }

    /// Returns the first writes of which no running node shows that they are committed, and whether any write may be lost.
    pub(super) fn recall(&self, cluster: &Cluster) -> (Vec<(LogIndex, WriteId)>, bool) {
        const RECALLED_MAX: usize = 8;
        let shows = |node: &Node, index, id| {
            index <= node.snapshot_index
                || (index <= node.last_committed() && node.entry(index).and_then(write_id) == Some(id))
        };
        let hidden = self
            .writes
            .iter()
            .map(|(index, id)| (*index, *id))
            .filter(|(index, id)| !cluster.nodes().any(|node| shows(node, *index, *id)));
        (hidden.take(RECALLED_MAX).collect(), self.doubtful_since.is_some())
    }

    /// Takes over what [`Ledger::recall`] has returned.
    pub(super) fn remember(&mut self, writes: &[(LogIndex, WriteId)], is_doubtful: bool, now: Instant) {
        self.writes.extend(writes.iter().copied());
        self.doubtful_since = is_doubtful.then_some(now);
    }

    /// Forgets the writes. The next reports bring back those that the rollback has kept.
    pub(super) fn roll_back(&mut self, at: Instant) {
        *self = Ledger { doubtful_since: self.doubtful_since.filter(|since| *since <= at), ..Ledger::default() };
    }

    /// Reports whether a committed write may be lost.
    pub(super) fn is_doubtful(&self) -> bool {
        self.doubtful_since.is_some()
    }

    /// Notes that a write may be lost. No later check finds a leader whole.
    pub(super) fn doubt(&mut self, now: Instant) {
        self.doubtful_since.get_or_insert(now);
    }
}

/// Returns the write of an entry, if it has one.
pub(super) fn write_at(node: &Node, index: LogIndex) -> Option<&Write> {
    match &node.entry(index)?.payload {
        Payload::Command(Command::Write { write, .. }) => Some(write),
        _ => None,
    }
}
