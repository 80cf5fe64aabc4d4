//! The rules without which nodes have run, their edits, and the alterations of a run.

use std::collections::BTreeMap;

use node::Node;
use raft_core::{Edits, Instant, Rule, Rules};

use crate::Alteration;

/// The rules that were ever switched off in a running node, each with the first such instant.
///
/// A rule stays here when it is switched on again, because its absence can have later consequences.
#[derive(Clone, Debug, Default)]
pub struct Ablations {
    since: BTreeMap<Rule, Instant>,
    /// The rules of the node that was seen last.
    seen: Rules,
    /// The edits of the nodes. A run has only one set of them.
    pub edits: Edits,
    /// The instant from which the nodes follow them.
    edited_since: Instant,
    /// The alterations of this run and of the runs before it, oldest first. The recorder adds them, because a replay does not show all of them.
    pub alterations: Vec<(Instant, Alteration)>,
}

impl Ablations {
    /// Notes the rules of a node at an instant, if it runs.
    pub(super) fn observe(&mut self, at: Instant, node: Option<&Node>) {
        if let Some(node) = node {
            self.note_edits(at, node);
        }
        if let Some(rules) = node.map(Node::rules).filter(|rules| *rules != self.seen) {
            self.seen = rules;
            self.add(rules.ablated().into_iter().map(|rule| (rule, at)));
        }
    }

    /// Notes the edits of a node. One that boots gets them only with its first input. The disk of a later crash can come first.
    pub(super) fn note_edits(&mut self, at: Instant, node: &Node) {
        if (self.edits.is_empty() || at < self.edited_since) && !node.core().edits().is_empty() {
            (self.edited_since, self.edits) = (at, node.core().edits().clone());
        }
    }

    /// Returns the edits with their first instant, if there are any.
    pub fn edited(&self) -> Option<(Instant, &Edits)> {
        (!self.edits.is_empty()).then_some((self.edited_since, &self.edits))
    }

    /// Returns the edits that the nodes follow at an instant.
    pub fn edits_at(&self, at: Instant) -> Edits {
        if self.edited_since <= at { self.edits.clone() } else { Edits::default() }
    }

    /// Adds rules that were switched off at these instants.
    pub fn add(&mut self, rules: impl IntoIterator<Item = (Rule, Instant)>) {
        for (rule, at) in rules {
            let since = self.since.entry(rule).or_insert(at);
            *since = at.min(*since);
        }
    }

    /// Takes over the edits, the rules that were off, and the alterations, up to the instant at which this run continues another.
    pub fn inherit(&mut self, before: &Ablations, at: Instant) {
        self.add(before.until(at));
        (self.edited_since, self.edits) = (before.edited_since, before.edits_at(at));
        self.alterations = before.alterations_until(at).collect();
    }

    /// Returns the alterations at `at` or before, oldest first.
    pub fn alterations_until(&self, at: Instant) -> impl DoubleEndedIterator<Item = (Instant, Alteration)> {
        self.alterations.iter().copied().filter(move |(made, _)| *made <= at)
    }

    /// Returns the rules that were switched off at `at` or before, each with its first instant.
    pub fn until(&self, at: Instant) -> Vec<(Rule, Instant)> {
        let all = self.since.iter().map(|(rule, since)| (*rule, *since));
        all.filter(|(_, since)| *since <= at).collect()
    }
}
