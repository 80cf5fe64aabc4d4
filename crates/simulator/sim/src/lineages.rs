//! Checks that histories never mix, in runs that can have several.
//!
//! The *lineage* of a log is its first entry that opens a session. The nonce of a session is random, so no two histories share this entry.
//! The checks do not use the names that nodes give to their histories.

use std::collections::{BTreeMap, BTreeSet};

use ftqueue::{Command, SessionId};
use node::Replica;
use node::protocol::NodeEvent;
use raft_core::{Entry, Event, Instant, LogIndex, NodeId, Payload, Role, Term, View};

use crate::check::{Guarantee, Violation};
use crate::hash::Hash;

/// Why only these checks judge a run from some instant on.
pub(crate) const TWO_HISTORIES: &str =
    "the nodes have data of two histories, so it was only checked that these never mix and lose no entry";

/// An entry, as its index and a hash of its term and command.
type Key = (LogIndex, u64);

/// The entries of all lineages, and the last known state of each node.
#[derive(Clone, Debug, Default)]
pub(crate) struct Lineages {
    /// Each command that a leader has appended, with the lineage of its log.
    appended: BTreeSet<(Key, Key)>,
    /// The committed commands, by lineage and index.
    committed: BTreeMap<(Key, LogIndex), Key>,
    /// The lineage of each committed session. It shows the lineage of a snapshot.
    sessions: BTreeMap<SessionId, Key>,
    nodes: BTreeMap<NodeId, Seen>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    lineage: Option<Key>,
    commit_index: LogIndex,
    leads: Option<Term>,
}

impl Lineages {
    /// Checks a node after its boot.
    pub(crate) fn booted(&mut self, at: Instant, view: &View<'_, Replica>) -> Result<(), Violation> {
        self.nodes.remove(&view.id);
        self.check(at, view, LogIndex(1))
    }

    /// Checks a node after an input. `events` is what it has reported.
    pub(crate) fn stepped(
        &mut self,
        at: Instant,
        view: &View<'_, Replica>,
        events: &[(Instant, NodeEvent)],
    ) -> Result<(), Violation> {
        let appended = events.iter().filter_map(|(_, event)| match event {
            NodeEvent::Raft(Event::Appended { first, .. }) => Some(*first),
            _ => None,
        });
        self.check(at, view, appended.min().unwrap_or(view.last_index().next()))
    }

    /// Takes over the entries of another cluster, whose disk a node gets.
    pub(crate) fn add(&mut self, mut other: Lineages) {
        self.appended.append(&mut other.appended);
        self.committed.append(&mut other.committed);
        self.sessions.append(&mut other.sessions);
    }

    fn check(&mut self, at: Instant, view: &View<'_, Replica>, changed_from: LogIndex) -> Result<(), Violation> {
        let (id, lineage) = (view.id, self.lineage_of(view));
        let now =
            Seen { lineage, commit_index: view.commit_index, leads: (view.role == Role::Leader).then_some(view.term) };
        let before = self.nodes.insert(id, now).unwrap_or_default();
        let is_committed = |first: Key| self.committed.contains_key(&(first, first.0));
        if before.lineage != lineage && before.lineage.is_some_and(is_committed) {
            let detail = format!("{id} has replaced the committed entries of its history by those of another");
            return Err(Violation::new(Guarantee::StateMachineSafety, at, Some(id), detail));
        }
        let Some(lineage) = lineage else { return Ok(()) };
        for (key, entry) in commands(view, changed_from.max(lineage.0), view.last_index()) {
            if [before.leads, now.leads].contains(&Some(entry.term)) {
                self.appended.insert((key, lineage));
            } else if !self.appended.contains(&(key, lineage)) {
                let detail = format!("{id} has mixed two histories: entry {} is from another", key.0.0);
                return Err(Violation::new(Guarantee::LogMatching, at, Some(id), detail));
            }
        }
        for (key, entry) in commands(view, before.commit_index.next().max(lineage.0), view.commit_index) {
            if *self.committed.entry((lineage, key.0)).or_insert(key) != key {
                let detail = format!("{id} has committed another entry {} than its history has", key.0.0);
                return Err(Violation::new(Guarantee::StateMachineSafety, at, Some(id), detail));
            }
            if let Some(nonce) = session_nonce(entry) {
                self.sessions.insert(SessionId { index: key.0.0, nonce }, lineage);
            }
        }
        Ok(())
    }

    fn lineage_of(&self, view: &View<'_, Replica>) -> Option<Key> {
        let oldest = view.machine.queues().sessions().next();
        let known = oldest.and_then(|session| self.sessions.get(&session.id).copied());
        known.or_else(|| {
            let mut all = commands(view, LogIndex(1), view.last_index());
            Some(all.find(|(_, entry)| session_nonce(entry).is_some())?.0)
        })
    }
}

/// Returns the commands that the log of a node has between two indexes, both included.
fn commands<'a>(
    view: &'a View<'_, Replica>,
    first: LogIndex,
    last: LogIndex,
) -> impl Iterator<Item = (Key, &'a Entry<Command>)> {
    let indexes = (first.max(view.snapshot_index().next()).0..=last.0).map(LogIndex);
    indexes.filter_map(|index| {
        let entry = view.entry(index)?;
        let mut hash = Hash::new();
        hash.bytes(&node::codec::encode(entry));
        matches!(entry.payload, Payload::Command(_)).then_some(((index, hash.value()), entry))
    })
}

fn session_nonce(entry: &Entry<Command>) -> Option<u64> {
    match entry.payload {
        Payload::Command(Command::OpenSession { nonce } | Command::OpenKeyedSession { nonce, .. }) => Some(nonce),
        _ => None,
    }
}
