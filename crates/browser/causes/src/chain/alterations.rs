//! Leads a chain back to what a person has altered.

use raft_core::{Instant, LogIndex, NodeId};
use trace::Alteration;

use super::Chain;
use crate::claim::Claim;

/// The most alterations that the answer about a verdict names.
const NAMED_MAX: usize = 5;

impl Chain<'_> {
    /// Returns the alterations up to an instant, latest first.
    fn alterations(&self, at: Instant) -> impl Iterator<Item = (Instant, Alteration)> + use<> {
        let ablations = &self.recording.run_shown().checked_run.tape.ablations;
        Vec::from_iter(ablations.alterations_until(at)).into_iter().rev()
    }

    /// Adds the last alteration up to an instant that `is_cause` accepts, and reports whether there is one.
    pub(super) fn alteration(&mut self, at: Instant, is_cause: impl Fn(Instant, Alteration) -> bool) -> bool {
        let found = self.alterations(at).find(|(made, it)| is_cause(*made, *it));
        found.inspect(|(made, it)| self.add(*made, Claim::Altered(*it))).is_some()
    }

    /// Adds the cut that has taken an entry from a node, and reports whether there is one.
    pub(super) fn cut_of(&mut self, id: NodeId, index: LogIndex, at: Instant) -> bool {
        let had_it = |made: Instant| {
            let before = self.node_or_disk(id, Instant(made.0.saturating_sub(1)));
            before.is_some_and(|node| node.view().last_index() >= index)
        };
        let is_cut = |it: Alteration| matches!(it, Alteration::CutLog(of, last) if of == id && last < index);
        let found = self.alterations(at).find(|(made, it)| is_cut(*it) && had_it(*made));
        found.inspect(|(made, it)| self.add(*made, Claim::Altered(*it))).is_some()
    }

    /// Adds the latest alterations up to an instant. The recording does not say which of them mattered.
    pub(super) fn latest_alterations(&mut self, at: Instant) {
        for (made, alteration) in self.alterations(at).take(NAMED_MAX) {
            self.add(made, Claim::Altered(alteration));
        }
    }
}
