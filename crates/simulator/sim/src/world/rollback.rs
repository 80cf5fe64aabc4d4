//! Rolls the whole cluster back to an earlier instant, from which it continues in a new epoch.
//!
//! 1. When the fault begins, [`World::save_checkpoint`] saves the states of nodes, disks, checkers and history.
//! 2. When it ends, [`World::roll_back`] crashes all nodes, begins a new epoch, and restores these states.
//! 3. Each node boots from its restored disk, or continues from its saved state. One member may keep the disk of the
//!    old epoch; its node must refuse that disk, and then gets the restored one.
//! 4. Some clients continue and do not notice the rollback. The others restart.
//!
//! Everything in between is undone for nodes, checkers and history. Frames in flight between nodes still arrive, and
//! must have no effect.

use node::Epoch;
use node::{Node, NodeConfig, NodeInput, NodeOutbox};
use raft_core::{Duration, EmptyDisk, LogIndex, NodeId};
use trace::RunEventKind;

use super::{Event, SEED_STRIDE, World};
use crate::check::{Checker, Conflicts, HistoryChecker, Violation};
use crate::checked_run::as_found;
use crate::disk::{SimulatedDisk, UnflushedTail};
use crate::fault::FaultSpec;
use crate::fault_kind::FaultKind;

/// How long a member with the disk of the old epoch is down, before it gets the restored one.
const BROUGHT_OVER_AFTER: Duration = Duration::from_millis(100);

/// The saved state of the whole cluster.
#[derive(Clone, Debug)]
pub(super) struct Checkpoint {
    /// The fault at whose end the cluster is rolled back.
    fault: usize,
    slots: Vec<NodeCheckpoint>,
    checker: Option<Checker>,
    conflicts: Option<Box<Conflicts>>,
    history_checker: HistoryChecker,
}

/// The saved state of one member.
#[derive(Clone, Debug)]
struct NodeCheckpoint {
    /// The state of its node, if it ran.
    state: Option<Vec<u8>>,
    disk: SimulatedDisk,
    lost: bool,
    lacks_until: Option<LogIndex>,
    empty_disk: EmptyDisk,
}

impl World<'_> {
    /// Saves the present state of everything, for this fault.
    pub(super) fn save_checkpoint(&mut self, fault: usize) {
        let slots = self.slots.iter().map(|slot| NodeCheckpoint {
            state: slot.node.as_ref().map(Node::save),
            disk: slot.restored_disk.as_ref().unwrap_or(&slot.disk).clone(),
            lost: slot.lost,
            lacks_until: slot.lacks_until,
            empty_disk: slot.config.options.empty_disk,
        });
        self.checkpoint = Some(Box::new(Checkpoint {
            fault,
            slots: slots.collect(),
            checker: self.checker.clone(),
            conflicts: self.conflicts.clone(),
            history_checker: self.history_checker.clone_into_spare(std::mem::take(&mut self.spare_calls)),
        }));
    }

    /// Restores the state that was saved for this fault.
    ///
    /// # Errors
    /// A checker found a violation in what the nodes do with that state.
    pub(super) fn roll_back(&mut self, fault: usize, what: FaultSpec) -> Result<(), Violation> {
        let Some(checkpoint) = self.checkpoint.take_if(|checkpoint| checkpoint.fault == fault) else {
            return Ok(());
        };
        let FaultSpec::GoBack { boots, stays_behind, clients_go_on } = what else {
            return Ok(());
        };
        for position in 0..self.slots.len() {
            self.crash(position, UnflushedTail::Kept);
        }
        let left = self.epoch;
        self.epoch = left.next();
        for slot in &mut self.slots {
            slot.config.epoch = self.epoch;
        }
        self.trace.word(self.epoch.0);
        self.coverage.note(FaultKind::GoBack);
        let Checkpoint { slots, checker, conflicts, history_checker, .. } = *checkpoint;
        (self.checker, self.conflicts) = (checker, conflicts);
        self.cancel_admin();
        // Nodes that were added since then had no data.
        for slot in &mut self.slots[slots.len()..] {
            slot.disk = SimulatedDisk::new(&slot.config.raft.rules);
        }
        let mut undone = std::mem::replace(&mut self.history_checker, history_checker);
        self.history_checker.history.restore_after(&mut undone.history);
        self.spare_calls = undone.into_spare();
        // Connections between clients and nodes are closed with the epoch, so their messages are dropped.
        let is_of_clients =
            |event: &Event| matches!(event, Event::Request { .. } | Event::Reply { .. } | Event::Leading { .. });
        self.scheduled.retain(|event| !is_of_clients(event));
        // Clients come first, because a node that starts or fails makes them act.
        self.roll_back_clients(clients_go_on);
        for (position, marked) in slots.into_iter().enumerate() {
            self.roll_back_node(position, marked, left, boots, stays_behind)?;
        }
        // The disks are new, but they have no more space than before.
        self.set_full();
        Ok(())
    }

    fn roll_back_node(
        &mut self,
        position: usize,
        marked: NodeCheckpoint,
        left: Epoch,
        boots: bool,
        stays_behind: Option<NodeId>,
    ) -> Result<(), Violation> {
        let slot = &mut self.slots[position];
        let id = slot.id;
        (slot.lost, slot.doomed, slot.restored_disk) = (marked.lost, None, None);
        (slot.lacks_until, slot.config.options.empty_disk) = (marked.lacks_until, marked.empty_disk);
        let mut disk = marked.disk;
        match marked.state {
            _ if marked.lost => slot.disk = disk,
            Some(state) if !boots && stays_behind != Some(id) => return self.resume_node(position, &state),
            _ => {
                disk.crash(UnflushedTail::Kept);
                let disk = self.in_present_epoch(id, disk, left);
                let slot = &mut self.slots[position];
                if stays_behind == Some(id) && !slot.disk.is_empty() {
                    // Its present disk has the old epoch and the undone history, so its node must refuse it.
                    slot.restored_disk = Some(disk);
                } else {
                    slot.disk = disk;
                }
                self.record_disk(position);
                self.schedule(self.now, Event::Boot { node: id });
            }
        }
        Ok(())
    }

    /// Restores a node from a saved state, with a new disk.
    fn resume_node(&mut self, position: usize, state: &[u8]) -> Result<(), Violation> {
        let Ok(mut node) = Node::load(state) else {
            unreachable!("a saved node can be loaded");
        };
        let slot = &mut self.slots[position];
        slot.boot += 1;
        let (id, boot) = (slot.id, slot.boot);
        node.set_epoch(self.epoch);
        node.set_boot(boot);
        slot.disk = on_new_disk(&mut node);
        if let Some(checker) = &mut self.checker {
            checker.moved(id);
            self.step_checker.started(self.now, checker, &node);
        }
        let (awaited, recovery, role) = (node.awaited(), as_found(&node), node.view().role);
        let membership = trace::Membership::of(&node);
        self.slots[position].node = Some(node);
        if self.segments.is_some() {
            self.record_state(position);
        }
        self.report_node(|| RunEventKind::Started { node: id, boot, recovery, role, membership });
        if self.scenario.settings.clients_are_told {
            for client in 0..self.callers.len() {
                self.callers[client].client.node_up(self.now, id);
            }
        }
        // The new disk already has the data whose flush the node waits for.
        if let Some(write) = awaited {
            self.input(position, NodeInput::Synced { write, wall_us: 0 })?;
        }
        self.input(position, NodeInput::SetTiming(self.timing(id)))?;
        self.input(position, NodeInput::SetPaused(self.is_paused(id)))
    }

    /// Returns a disk of the present epoch with the same log.
    fn in_present_epoch(&self, id: NodeId, disk: SimulatedDisk, epoch: Epoch) -> SimulatedDisk {
        let mut outbox = NodeOutbox::default();
        let config = NodeConfig { epoch, ..self.config(id, 0) };
        match Node::boot(config, disk.files(), self.now, &mut outbox) {
            Ok((mut node, _)) => {
                node.set_epoch(self.epoch);
                on_new_disk(&mut node)
            }
            Err(_) => disk, // The log is damaged, and every epoch refuses it.
        }
    }

    /// Gives the restored disk to a member that has refused the old one, and schedules its restart.
    pub(super) fn use_restored_disk(&mut self, position: usize) {
        let slot = &mut self.slots[position];
        if let Some(disk) = slot.restored_disk.take() {
            let node = slot.id;
            slot.disk = disk;
            self.schedule(self.now + BROUGHT_OVER_AFTER, Event::Boot { node });
        }
    }

    /// Lets the clients in `continuing` continue as if nothing had happened, and restarts the others. Calls for which
    /// no client waits any more are given up.
    fn roll_back_clients(&mut self, continuing: u16) {
        let seed = (self.scenario.settings.seed ^ self.epoch.0 << 48).wrapping_mul(SEED_STRIDE);
        for (position, caller) in self.callers.iter_mut().enumerate() {
            if continuing >> (position % 16) & 1 == 1 {
                caller.resume(self.now, &mut self.history_checker.history);
            } else {
                caller.restart(seed.wrapping_add(position as u64));
            }
        }
        let waits = |call| self.callers.iter().any(|caller| caller.call() == Some(call));
        let given_up: Vec<_> = self.history_checker.history.awaited().filter(|call| !waits(*call)).collect();
        for call in given_up {
            self.history_checker.history.give_up(call, self.now);
        }
        for client in 0..self.callers.len() {
            if self.scenario.settings.clients_are_told {
                for slot in self.slots.iter().filter(|slot| slot.node.is_none()) {
                    self.callers[client].client.node_down(self.now, slot.id);
                }
            }
            self.client_works(client);
        }
    }
}

/// Returns a new disk with everything that the node has written or is writing.
fn on_new_disk(node: &mut Node) -> SimulatedDisk {
    let rules = node.config_for(0, 0).raft.rules;
    let file = node.move_to_new_disk();
    let flushed = file.len();
    SimulatedDisk::holding(file, flushed, &rules)
}

#[cfg(test)]
mod tests;
