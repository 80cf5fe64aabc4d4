//! What is known of a node after some events.

use std::collections::BTreeMap;

use crate::event::{Append, Entry, Event, Kind, Node, Position, Role};
use crate::run::Run;

/// An entry in a node's log, and the position of the latest event that showed it there.
pub(crate) type Sighting = (Entry, usize);

/// What is known of a node. `None` means that no line has said it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct NodeState {
    /// Whether it has stopped.
    pub is_down: bool,
    /// Its role.
    pub role: Option<Role>,
    /// Its term.
    pub term: Option<u64>,
    /// Its vote in this term.
    pub vote: Option<Node>,
    /// Its commit index.
    pub commit: Option<u64>,
    /// The index of its last entry.
    pub last: Option<u64>,
    /// The last entry that a snapshot has replaced.
    pub snapshot: Option<Position>,
    pub(crate) log: BTreeMap<u64, Sighting>,
}

impl NodeState {
    /// Returns the known entries from an index on, in order.
    pub fn entries_from(&self, index: u64) -> impl DoubleEndedIterator<Item = (u64, &Entry)> {
        self.log.range(index..).map(|(index, (entry, _))| (*index, entry))
    }

    /// Returns the term of an entry.
    pub(crate) fn term_at(&self, index: u64) -> Option<u64> {
        let in_snapshot = self.snapshot.filter(|last| last.index == index).map(|last| last.term);
        in_snapshot.or_else(|| self.log.get(&index)?.0.term)
    }

    /// Reports whether it runs as a leader.
    pub(crate) fn leads(&self) -> bool {
        self.role == Some(Role::Leader)
    }

    /// Takes the term and the role from an event of this node.
    pub(crate) fn apply_role(&mut self, event: &Event) {
        let sets_term = matches!(event.kind, Kind::Role(_) | Kind::Start { .. });
        if event.term.is_some() && (event.term > self.term || sets_term && event.term != self.term) {
            // A leader stays in its term, so it has stepped down without a line.
            if self.leads() && self.term.is_some() {
                self.role = Some(Role::Follower);
            }
            (self.term, self.vote) = (event.term, None);
        }
        match &event.kind {
            Kind::Start { .. } => (self.is_down, self.role, self.commit) = (false, Some(Role::Follower), None),
            Kind::Stop => (self.is_down, self.role) = (true, None),
            Kind::Wipe => *self = NodeState { is_down: self.is_down, ..NodeState::default() },
            Kind::Role(role) => {
                (self.is_down, self.role) = (false, Some(*role));
                if *role == Role::Leader {
                    self.term = event.term;
                }
            }
            Kind::Vote(vote) if Some(vote.voter) == event.node && Some(vote.term) == self.term => {
                self.vote = Some(vote.candidate)
            }
            Kind::ForgetsVote => self.vote = None,
            _ => {}
        }
    }

    /// Takes the log and the commit index from the event at `position`. Returns the entries that the node has dropped.
    pub(crate) fn apply_log(&mut self, position: usize, event: &Event) -> BTreeMap<u64, Sighting> {
        match &event.kind {
            Kind::Append(append) => return self.append(position, append),
            Kind::Truncate(index) => return self.truncate(*index),
            Kind::Length(last) => {
                let dropped = self.truncate(last.saturating_add(1));
                self.last = Some(*last);
                return dropped;
            }
            Kind::Snapshot(last) => {
                while self.log.first_key_value().is_some_and(|(index, _)| *index <= last.index) {
                    self.log.pop_first();
                }
                (self.snapshot, self.last) = (Some(*last), self.last.max(Some(last.index)));
            }
            Kind::Commit(index) => self.commit = Some(*index),
            _ => {}
        }
        BTreeMap::new()
    }

    fn truncate(&mut self, index: u64) -> BTreeMap<u64, Sighting> {
        let last = index.saturating_sub(1);
        self.last = Some(self.last.map_or(last, |old| old.min(last)));
        self.snapshot.take_if(|snapshot| snapshot.index >= index);
        let has_any = self.log.last_key_value().is_some_and(|(last, _)| *last >= index);
        if has_any { self.log.split_off(&index) } else { BTreeMap::new() }
    }

    fn append(&mut self, position: usize, append: &Append) -> BTreeMap<u64, Sighting> {
        let mut dropped = BTreeMap::new();
        let previous =
            append.previous_term.filter(|_| append.index > 1).map(|term| Entry { term: Some(term), command: None });
        let previous = previous.iter().map(|entry| (append.index - 1, entry));
        for (index, entry) in previous.chain((append.index..u64::MAX).zip(&append.entries)) {
            if self.log.get(&index).is_some_and(|(old, _)| old.differs_from(entry)) {
                dropped = self.truncate(index);
            }
            let (known, seen) = self.log.entry(index).or_default();
            known.term = entry.term.or(known.term);
            known.command = entry.command.clone().or(known.command.take());
            (*seen, self.last) = (position, self.last.max(Some(index)));
        }
        if append.is_end {
            dropped.append(&mut self.truncate(append.index.saturating_add(append.entries.len() as u64)));
        }
        dropped
    }
}

/// Returns the nodes of a run at any event. Moving forward costs only the events in between.
#[derive(Clone, Debug, Default)]
pub struct Cursor {
    nodes: Vec<NodeState>,
    /// The number of events that are applied.
    applied: usize,
}

impl Cursor {
    /// Returns a cursor that skips the first `count` events, which end with a reset.
    pub(crate) fn at_reset(run: &Run, count: usize) -> Cursor {
        Cursor { nodes: vec![NodeState::default(); run.nodes.len()], applied: count }
    }

    /// Returns the nodes after the first `count` events. Use a cursor for one run only.
    pub fn after(&mut self, run: &Run, count: usize) -> &[NodeState] {
        if count < self.applied || self.nodes.is_empty() {
            (self.nodes, self.applied) = (vec![NodeState::default(); run.nodes.len()], 0);
        }
        for (position, event) in run.events.iter().enumerate().take(count).skip(self.applied) {
            if event.kind == Kind::Reset {
                self.nodes.fill(NodeState::default());
            } else if let Some(node) = event.node.map(|node| &mut self.nodes[node.index()]) {
                node.apply_role(event);
                node.apply_log(position, event);
            }
        }
        self.applied = count;
        &self.nodes
    }

    /// Returns the nodes after all events up to an instant.
    pub fn at(&mut self, run: &Run, at_us: i64) -> &[NodeState] {
        self.after(run, run.events.partition_point(|event| event.at_us <= at_us))
    }
}
