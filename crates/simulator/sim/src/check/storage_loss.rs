//! Remembers what members had promised before they lost their data.
//!
//! A member loses its data if its storage is in memory, or if somebody deleted it. Raft gives no guarantee for the
//! consequences, but for everything else it does. So a verdict blames lost data only if it explains the violation.

use std::collections::BTreeMap;

use raft_core::{Instant, NodeId, Term};

use super::window::Window;

/// How a member lost its data.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LossKind {
    Wiped,
    InMemory,
    Deleted,
}

impl LossKind {
    /// Returns a sentence that says that these members lost their data in this way.
    pub(crate) fn describe(self, members: impl IntoIterator<Item = NodeId>) -> String {
        let numbers: Vec<String> = members.into_iter().map(|id| id.0.to_string()).collect();
        let (s, was) = if numbers.len() == 1 { ("", "was") } else { ("s", "were") };
        let nodes = format!("Node{s} {}", numbers.join(", "));
        match self {
            LossKind::Wiped => format!("the disk{s} of {nodes} {was} wiped"),
            LossKind::InMemory => format!("the log{s} of {nodes} {was} in memory"),
            LossKind::Deleted => format!("the files of {nodes} were deleted"),
        }
    }
}

/// What members had acknowledged when they lost their data. `T` identifies a log entry and everything before it.
#[derive(Clone, Debug)]
pub(super) struct StorageLoss<T> {
    lost: BTreeMap<NodeId, Vec<Lost<T>>>,
    /// Since when, and why, a violation may be the consequence of lost data.
    excuse: Option<(Instant, String)>,
}

/// What one member had acknowledged.
#[derive(Clone, Debug)]
struct Lost<T> {
    /// When it lost its data.
    at: Instant,
    /// Its term and vote: it had promised to take part in no earlier term, and to vote for nobody else in this one.
    term: Term,
    /// The log that it had acknowledged.
    log: Window<T>,
}

impl<T> Default for StorageLoss<T> {
    fn default() -> StorageLoss<T> {
        StorageLoss { lost: BTreeMap::new(), excuse: None }
    }
}

impl<T: PartialEq> StorageLoss<T> {
    /// Records that a member lost its term, vote and log.
    pub(super) fn add(&mut self, id: NodeId, at: Instant, term: Term, log: Window<T>) {
        let lost = self.lost.entry(id).or_default();
        let holds = |earlier: &Lost<T>| match (earlier.log.end().checked_sub(1), earlier.log.last()) {
            // An entry identifies everything before it.
            (Some(end), Some(last)) => log.get(end) == Some(last),
            _ => true,
        };
        lost.retain(|earlier| earlier.term > term || !holds(earlier));
        lost.push(Lost { at, term, log });
    }

    /// Reports whether a member had this entry before it lost its data.
    pub(super) fn held(&self, id: NodeId, index: usize, what: &T) -> bool {
        let mut lost = self.lost.get(&id).into_iter().flatten();
        lost.any(|lost| lost.log.get(index) == Some(what))
    }

    /// Returns the latest term that a member was in before it lost its data, if it did.
    pub(super) fn term(&self, id: NodeId) -> Option<Term> {
        self.lost.get(&id)?.iter().map(|lost| lost.term).max()
    }

    /// Releases log entries before `first`, and losses that explain nothing any more.
    pub(super) fn retain(&mut self, first: usize, mut explains: impl FnMut(NodeId, Term, &Window<T>) -> bool) {
        for (id, lost) in &mut self.lost {
            lost.retain_mut(|lost| {
                lost.log.release_before(first);
                explains(*id, lost.term, &lost.log)
            });
        }
        self.lost.retain(|_, lost| !lost.is_empty());
    }

    /// Records why a violation may be the consequence of lost data from now on. The first reason counts.
    pub(super) fn set_excuse(&mut self, at: Instant, why: impl FnOnce() -> String) {
        self.excuse.get_or_insert_with(|| (at, why()));
    }

    /// Returns why a violation may be the consequence of lost data, if it may.
    pub(super) fn excuse(&self) -> Option<&str> {
        self.excuse.as_ref().map(|(_, why)| why.as_str())
    }

    /// Returns the losses up to an instant, as far as they are still known.
    pub(super) fn until(&self, at: Instant) -> StorageLoss<T>
    where
        T: Clone,
    {
        let mut then = self.clone();
        then.excuse.take_if(|(since, _)| *since > at);
        for lost in then.lost.values_mut() {
            lost.retain(|lost| lost.at <= at);
        }
        then.lost.retain(|_, lost| !lost.is_empty());
        then
    }
}
