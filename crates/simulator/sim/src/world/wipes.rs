//! The faults after which a node has no data, and what they mean for the cluster.

use raft_core::NodeId;
use trace::RunEventKind;
use trace::tape::TapeSegment;

use super::{World, position};
use crate::check::{Checker, Violation};
use crate::disk::{SimulatedDisk, UnflushedTail};
use crate::fault::SHORT_US_MAX;
use crate::fault_kind::FaultKind;
use crate::settings::Wipes;

impl World<'_> {
    /// Reports whether the fault `rejoin` wipes the disk of a node now.
    pub(super) fn wipes_now(&self, id: NodeId) -> bool {
        !self.slots[position(id)].is_gone()
            && match self.scenario.settings.wipes {
                Wipes::Harmless => self.guesses_stay_right(id),
                Wipes::OfMinority => self.works_without(&[id]),
                Wipes::Any => true,
            }
    }

    /// Reports whether the nodes without data remain no majority of any configuration, present or earlier. If they are half
    /// of the voters, they need the answers of all nodes.
    fn guesses_stay_right(&self, id: NodeId) -> bool {
        let is_empty = |other: &&NodeId| **other == id || self.lacks_data(**other);
        let mut groups = self.checker.iter().flat_map(Checker::all_groups);
        let all_answer =
            !self.slots.iter().any(|slot| slot.is_gone()) && self.active().all(|fault| fault.lasts.0 <= SHORT_US_MAX);
        groups.all(|group| group.iter().filter(is_empty).count() * 2 <= group.len())
            && (all_answer || self.works_without(&[id]))
    }

    /// Crashes a node and empties its disk. If `is_refused`, a bit flips first, and the node must refuse its log.
    pub(super) fn destroy_disk(&mut self, id: NodeId, is_refused: bool) -> Result<(), Violation> {
        let position = position(id);
        let is_damaged = is_refused && self.slots[position].disk.flip_acknowledged(500, 0);
        self.crash(position, UnflushedTail::Kept);
        if is_damaged {
            self.boot(position)?;
            self.crash(position, UnflushedTail::Kept);
        }
        let slot = &mut self.slots[position];
        (slot.disk, slot.restored_disk) = (SimulatedDisk::new(&slot.config.raft.rules), None);
        self.record_segment(position, TapeSegment::Down { at: self.now, starts_as: None });
        Ok(())
    }

    /// Lets a node with an emptied disk start again under its old id.
    pub(super) fn prepare_rejoin(&mut self, id: NodeId) {
        if self.scenario.settings.wipes == Wipes::Any && !self.works_without(&[id]) {
            self.served_until_loss = self.served_until_loss.or(Some((self.submitted(), self.answered)));
        }
        let slot = &mut self.slots[position(id)];
        slot.config.options.empty_disk = self.scenario.settings.lost_disk;
        if let Some(checker) = &mut self.checker {
            slot.lacks_until = Some(checker.committed_index());
            checker.lost_data(self.now, id);
        }
        if !std::mem::take(&mut slot.lost) {
            self.report(|| RunEventKind::Lost { node: id });
        }
        self.coverage.note(FaultKind::Rejoin);
    }

    /// Returns why the cluster must wait, if wiped disks have left a configuration in force without a majority that has data.
    pub(crate) fn lost_majority(&self) -> Option<String> {
        if self.scenario.settings.wipes == Wipes::Harmless {
            return None;
        }
        let is_wiped = |id: &NodeId| self.slots.get(position(*id)).is_some_and(|slot| slot.lacks_until.is_some());
        let mut groups = self.checker.iter().flat_map(Checker::groups_in_force);
        groups.find_map(|group| {
            let (kept, voters) = (group.iter().filter(|id| !self.lacks_data(**id)).count(), group.len());
            (kept * 2 <= voters && group.iter().any(is_wiped)).then(|| {
                format!("the voters that have their data are no majority ({kept} of {voters}), so the cluster waits until a person recovers it")
            })
        })
    }
}
