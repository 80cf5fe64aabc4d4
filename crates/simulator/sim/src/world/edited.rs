//! What differs in a world whose nodes have edits, or that runs on to harm for another reason.

use node::{Node, NodeInput, NodeOutbox};
use raft_core::{Duration, Edits};

use super::World;
use crate::check::Violation;
use crate::fault::bit_of;
use crate::healthy_set::HealthySet;

/// The key of the fault that labels an edited run.
const FAULT: &str = "edits";

impl World<'_> {
    /// Reports whether a line of Raft is replaced.
    pub(crate) fn is_edited(&self) -> bool {
        !self.settings().edits.is_empty()
    }

    /// Reports whether only harm and stalls end the run.
    pub(crate) fn runs_to_harm(&self) -> bool {
        self.conflicts.is_some()
    }

    /// Reports whether a run that goes on to harm has had its wrong step. Nothing tells then which loss of data the cluster must bear.
    pub(super) fn is_past_wrong_step(&self) -> bool {
        self.settings().runs_to_harm && self.checker.is_none()
    }

    /// Passes on what the checker has found, unless the run goes on to harm. Then the checker ends, because it relies on what it has checked.
    pub(super) fn end_or_go_on(&mut self, checked: Result<(), Violation>) -> Result<(), Violation> {
        if checked.is_err() && self.runs_to_harm() {
            self.checker = None;
            return Ok(());
        }
        checked
    }

    /// Replaces the checker, and labels the run in its events, so that every export has the edits.
    pub(super) fn begin_edited(&mut self) {
        (self.checker, self.conflicts) = (None, Some(Box::default()));
        self.fault_by_hand(FAULT.to_owned(), trace::edits::label(&self.settings().edits));
    }

    /// Makes the nodes of a branch follow edits from now on, unless they have some.
    pub(super) fn edit_all(&mut self, edits: &Edits) -> Result<(), Violation> {
        if self.is_edited() {
            return Ok(());
        }
        self.scenario.to_mut().settings.edits = edits.clone();
        self.fault_by_hand(FAULT.to_owned(), trace::edits::label(edits));
        for position in 0..self.slots.len() {
            self.input(position, NodeInput::SetEdits(edits.clone()))?;
            self.record_disk(position);
        }
        Ok(())
    }

    /// Gives a node that has just booted the edits of the run.
    pub(super) fn edit(&self, node: &mut Node, outbox: &mut NodeOutbox) {
        if self.is_edited() {
            node.handle_input(self.now, NodeInput::SetEdits(self.settings().edits.clone()), outbox);
        }
    }

    /// Returns the nodes that must commit in an edited run: all that no fault holds down, if they are a majority, and otherwise all.
    pub(super) fn running_majority(&self) -> HealthySet {
        let mut nodes = self.ids();
        nodes.retain(|id| !self.is_held_down(*id));
        if 2 * nodes.len() <= self.slots.len() {
            nodes = self.ids();
        }
        HealthySet::of(nodes.into_iter().map(bit_of).sum(), self.settings())
    }

    /// Returns the time that they get. Slow is not stuck: the leader may take a heartbeat for each entry, first back through the longest
    /// log and then forward.
    pub(super) fn time_to_commit_edited(&self) -> Duration {
        let settings = self.settings();
        let longest_log = self.nodes().map(|node| node.view().last_index().0).max().unwrap_or(0);
        let for_entry =
            settings.timing.heartbeat.0 + 2 * (settings.delay_us + settings.jitter_us) + settings.flush_us.1;
        Duration(settings.commits_within() * settings.longest_timeout().0 + 2 * longest_log * for_entry)
    }
}
