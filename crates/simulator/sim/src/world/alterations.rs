//! Carries out the alterations of a branch: changes of a node that no fault of Raft's model causes.

use node::{Node, NodeInput, NodeOutbox};
use raft_core::{LogIndex, NodeId, Role, Standing};
use trace::Alteration;

use super::World;
use crate::check::Violation;
use crate::disk::{SimulatedDisk, UnflushedTail};

impl World<'_> {
    /// Alters a node, and marks that on the timeline.
    pub(super) fn alter(&mut self, alteration: Alteration) -> Result<(), Violation> {
        self.fault_by_hand("altered".to_owned(), Some(alteration.to_string()));
        self.fault_by_hand("altered".to_owned(), None);
        match alteration {
            Alteration::NextIndex { leader, follower, index } => {
                self.input_to(leader, NodeInput::SetNextIndex(follower, index))
            }
            Alteration::CutLog(id, last) => self.cut_log(id, last),
            Alteration::EarlyStepDown => {
                self.steps_down_early = true;
                (0..self.slots.len()).try_for_each(|position| self.step_down_if_removed(position))
            }
        }
    }

    /// Makes a leader step down that has stored its own removal.
    #[cold]
    pub(super) fn step_down_if_removed(&mut self, position: usize) -> Result<(), Violation> {
        let is_due = |node: &Node| {
            let view = node.view();
            view.role == Role::Leader
                && view.configuration.standing(view.id) != Standing::Voter
                && view.durable_index >= view.configuration_index
                && !node.is_paused()
        };
        if self.slots[position].node.as_ref().is_some_and(is_due) {
            return self.input(position, NodeInput::StepDownEarly);
        }
        Ok(())
    }

    fn cut_log(&mut self, id: NodeId, last: LogIndex) -> Result<(), Violation> {
        let Some(position) = self.member(id) else { return Ok(()) };
        let has_run = self.crash(position, UnflushedTail::Lost);
        self.fault_by_hand(format!("pause {}", id.0), None);
        let config = self.config(id, self.slots[position].boot);
        let slot = &mut self.slots[position];
        if let Ok((stored, _)) = Node::boot(config, slot.disk.files(), self.now, &mut NodeOutbox::default())
            && last.max(stored.view().snapshot_index()) < stored.view().last_index()
        {
            let file = stored.disk_up_to(last);
            let flushed = file.len();
            slot.disk = SimulatedDisk::holding(file, flushed, &slot.config.raft.rules);
            slot.is_cut = true;
            self.record_disk(position);
        }
        if has_run { self.boot(position) } else { Ok(()) }
    }
}
