//! Finds out how a step has changed a node, by comparing it with what it was before.

use std::collections::BTreeMap;

use node::Epoch;
use node::Node;
use raft_core::{Entry, LogIndex, NodeId, Payload, Role, Term};
use serde::Serialize;

/// What has changed in a node. The parts take effect in the order of the fields.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct NodeChange {
    /// Whether it is the first node of a new epoch: after a rollback or a recovery.
    pub begins_epoch: bool,
    /// Its role and its term.
    pub role: Option<(Role, Term)>,
    /// The index from which on its entries are gone.
    pub truncated: Option<LogIndex>,
    /// The last entry that its snapshot replaces.
    pub snapshot: Option<(LogIndex, Term)>,
    /// The index of the first new entry, and the term and the command of each.
    pub appended: Option<(LogIndex, Vec<(Term, String)>)>,
    /// Its commit index.
    pub commit: Option<LogIndex>,
    /// The last entry that it has applied, and a hash of its queues.
    pub applied: Option<(LogIndex, u64)>,
    /// Whether it has forgotten its vote without a new term or a restart.
    pub forgets_vote: bool,
}

/// Remembers all nodes. Call [`NodeWatch::changes`] after each step of a node.
#[derive(Clone, Debug, Default)]
pub struct NodeWatch {
    epoch: Option<Epoch>,
    nodes: BTreeMap<NodeId, Known>,
}

#[derive(Clone, Debug, Default)]
struct Known {
    role: Option<(Role, Term)>,
    snapshot: (LogIndex, Term),
    /// The terms of the entries after the snapshot.
    terms: Vec<Term>,
    commit: Option<LogIndex>,
    applied: LogIndex,
    /// The boot and the term, if it has a vote.
    voted_in: Option<(u32, Term)>,
}

impl NodeWatch {
    /// Returns what has changed since the last call for this node, if anything has.
    pub fn changes(&mut self, node: &Node) -> Option<Box<NodeChange>> {
        let begins_epoch = self.epoch.is_some_and(|epoch| epoch < node.epoch());
        if begins_epoch {
            self.nodes.clear();
        }
        self.epoch = self.epoch.max(Some(node.epoch()));
        let view = node.view();
        let known = self.nodes.entry(view.id).or_default();
        let snapshot = view.snapshot.map(|it| (it.last_included_index, it.last_included_term));
        let snapshot = snapshot.unwrap_or_default();
        let is_replaced = !known.compact(snapshot);
        if is_replaced {
            known.terms.clear();
        }
        let pairs = known.terms.iter().zip(view.log);
        let kept = pairs.take_while(|(term, entry)| **term == entry.term).count();
        let (first_new, new) = (LogIndex(snapshot.0.0 + kept as u64 + 1), &view.log[kept..]);
        let described = |entry: &Entry<_>| (entry.term, command_of(entry));
        let change = NodeChange {
            begins_epoch,
            role: Some((view.role, view.term)).filter(|role| known.role != Some(*role)),
            truncated: match known.role {
                // The first change of a node says where its log ends.
                None => Some(LogIndex(view.last_index().0 + 1)),
                Some(_) => (is_replaced || kept < known.terms.len()).then_some(first_new),
            },
            snapshot: Some(snapshot).filter(|snapshot| known.snapshot != *snapshot),
            appended: (!new.is_empty()).then(|| (first_new, new.iter().map(described).collect())),
            commit: Some(view.commit_index).filter(|commit| known.commit != Some(*commit)),
            applied: (known.applied != view.last_applied).then(|| (view.last_applied, node.queues().digest())),
            forgets_vote: view.voted_for.is_none() && known.voted_in == Some((node.boot_number(), view.term)),
        };
        (known.applied, known.voted_in) = (view.last_applied, view.voted_for.map(|_| (node.boot_number(), view.term)));
        known.terms.truncate(kept);
        known.terms.extend(new.iter().map(|entry| entry.term));
        (known.role, known.snapshot, known.commit) = (Some((view.role, view.term)), snapshot, Some(view.commit_index));
        (change != NodeChange::default()).then(|| Box::new(change))
    }
}

impl Known {
    /// Drops the terms that a snapshot replaces. Reports whether the snapshot ends with an entry of this log.
    fn compact(&mut self, (index, term): (LogIndex, Term)) -> bool {
        let count = index.0.saturating_sub(self.snapshot.0.0) as usize;
        if count == 0 {
            return self.snapshot == (index, term);
        }
        let fits = self.terms.get(count - 1) == Some(&term);
        self.terms.drain(..count.min(self.terms.len()));
        fits
    }
}

fn command_of(entry: &Entry<ftqueue::Command>) -> String {
    match &entry.payload {
        Payload::NoOp => "no-op".to_owned(),
        Payload::Command(command) => command.to_string(),
        Payload::Configuration(_) => "members".to_owned(),
    }
}
