//! Carries out what a person does to a simulated cluster.

pub(super) mod members;

use netem::LinkSettings;
use node::NodeInput;
use node::recovery::RecoveryPlan;
use raft_core::{NodeId, TIMEOUT_MAX};
use trace::tape::{TapeSegment, mark_wiped};
use trace::{Alteration, Faults, RunEventKind, SimulatedFault, UserAction};

use super::{FAULTS_BY_HAND_FROM, World};
use crate::check::Violation;
use crate::clients::Order;
use crate::disk::{SimulatedDisk, UnflushedTail};

impl World<'_> {
    /// Takes over the faults of the run that this one continues; those in `open` have not ended. An action here can end
    /// them.
    pub fn inherit_faults(&mut self, faults: &Faults, open: impl IntoIterator<Item = usize>) {
        self.faults_by_hand = faults.continued(open, FAULTS_BY_HAND_FROM);
    }

    /// Carries out an action now. An impossible action, such as the crash of a node that is down, has no effect.
    ///
    /// # Errors
    /// A checker found a violation.
    pub fn act(&mut self, act: &UserAction) -> Result<(), Violation> {
        self.act_with_ticket(act, None)
    }

    /// Does the same. If the action is a call, [`World::ticket_of`] later returns this number for the client that begins it.
    ///
    /// # Errors
    /// A checker found a violation.
    pub fn act_with_ticket(&mut self, act: &UserAction, ticket: Option<usize>) -> Result<(), Violation> {
        self.due.is_stale = true;
        match act.clone() {
            UserAction::Crash(id) => {
                self.lose_power(id, UnflushedTail::Lost);
                Ok(())
            }
            UserAction::Start(id) => self.start(id),
            UserAction::Wipe(id) => {
                self.wipe(id);
                Ok(())
            }
            UserAction::Recover => self.recover_by_hand(),
            UserAction::SetPaused(id, paused) => {
                if self.nodes().any(|node| node.view().id == id) {
                    self.fault_by_hand(format!("pause {}", id.0), paused.then(|| format!("{id} paused")));
                }
                self.input_to(id, NodeInput::SetPaused(paused))
            }
            UserAction::SetLink { from, to, settings } => self.set_own_link(from, to, settings),
            UserAction::SetTiming(timing) => {
                for position in 0..self.slots.len() {
                    self.slots[position].config.raft.timing = timing;
                    let timing = self.timing(self.slots[position].id);
                    self.input(position, NodeInput::SetTiming(timing))?;
                    self.record_disk(position);
                }
                Ok(())
            }
            UserAction::SetRules(rules) => {
                self.fault_by_hand(trace::rules::FAULT.to_owned(), trace::rules::label(&rules.ablated()));
                for position in 0..self.slots.len() {
                    self.slots[position].config.raft.rules = rules;
                    self.input(position, NodeInput::SetRules(rules))?;
                    self.record_disk(position);
                }
                Ok(())
            }
            UserAction::AlterMessage { to, message, action } => {
                self.input_to(to, NodeInput::AlterMessage { message, action })
            }
            UserAction::Admin(request) => self.administer(request),
            UserAction::SetFeatures(features) => self.change_options(|options| options.features = features),
            UserAction::SetPriority(id, priority) => self.change_options(|options| options.set_priority(id, priority)),
            UserAction::FireTimer(id) => self.input_to(id, NodeInput::FireTimer),
            UserAction::Submit(operation) => {
                if let Some(client) = self.idlest_client() {
                    self.order(client, Order { operation, label: None, ticket });
                }
                Ok(())
            }
            UserAction::Simulate(fault) => self.simulate(&fault, ticket),
        }
    }

    fn simulate(&mut self, fault: &SimulatedFault, ticket: Option<usize>) -> Result<(), Violation> {
        let order = |operation: &ftqueue::Operation, label| Order { operation: operation.clone(), label, ticket };
        match *fault {
            SimulatedFault::Alter(alteration) => return self.alter(alteration),
            SimulatedFault::Edit(ref edits) => return self.edit_all(edits),
            SimulatedFault::SlowDisk(id, takes) => {
                self.fault_by_hand(format!("disk {}", id.0), takes.map(|_| fault.to_string()));
                self.inherit(fault);
            }
            SimulatedFault::LostAnswers(are_lost) => {
                self.fault_by_hand("answers".to_owned(), are_lost.then(|| fault.to_string()));
                self.inherit(fault);
            }
            SimulatedFault::TornWrite(id) => self.lose_power(id, UnflushedTail::Torn { per_mille: 500 }),
            SimulatedFault::GiveUp => {
                self.line.clear();
                for client in 0..self.callers.len() {
                    self.callers[client].forget_waiting();
                    self.callers[client].client.cancel(self.now);
                    self.client_works(client);
                }
            }
            SimulatedFault::SubmitBeside(id, ref operation) => self.submit_beside(id, order(operation, None), false),
            SimulatedFault::Call(id, label, ref operation) => self.submit_beside(id, order(operation, label), true),
            SimulatedFault::CallInTurn(id, label, ref operation) => {
                self.line.push((id, order(operation, label)));
                self.serve_line();
            }
            SimulatedFault::Confine(client, _, id) => {
                let mut callers = self.callers.iter_mut().filter(|caller| !caller.is_idle());
                if let Some(caller) = callers.find(|caller| caller.number == client) {
                    caller.beside = Some(id);
                }
                self.confine_clients();
            }
            SimulatedFault::SubmitTo(id, ref operation) => {
                let Some(client) = self.idlest_client() else {
                    return Ok(());
                };
                // A client ignores a leader of an earlier term than it knows.
                let term = self.nodes().map(|node| node.view().term).max().unwrap_or_default();
                self.callers[usize::from(client)].client.leading(self.now, id, term);
                self.order(client, order(operation, None));
            }
        }
        Ok(())
    }

    /// Applies the lasting part of a fault, without reporting it.
    pub(super) fn inherit(&mut self, fault: &SimulatedFault) {
        match *fault {
            SimulatedFault::SlowDisk(id, takes) => {
                if let Some(position) = self.member(id) {
                    self.slots[position].flush_takes = takes.map(|takes| takes.min(TIMEOUT_MAX));
                }
            }
            SimulatedFault::LostAnswers(are_lost) => self.loses_answers = are_lost,
            SimulatedFault::Alter(alteration) => self.steps_down_early |= alteration == Alteration::EarlyStepDown,
            SimulatedFault::TornWrite(_)
            | SimulatedFault::GiveUp
            | SimulatedFault::SubmitTo(..)
            | SimulatedFault::SubmitBeside(..)
            | SimulatedFault::Call(..)
            | SimulatedFault::CallInTurn(..)
            | SimulatedFault::Confine(..)
            | SimulatedFault::Edit(_) => {}
        }
    }

    /// Returns the client with the fewest unfinished operations.
    pub(super) fn idlest_client(&self) -> Option<u16> {
        let idlest = (0..).zip(&self.callers).min_by_key(|(_, caller)| caller.unfinished());
        idlest.map(|(client, _)| client)
    }

    /// Returns the index of a member, if it exists.
    pub(super) fn member(&self, id: NodeId) -> Option<usize> {
        self.slots.iter().position(|slot| slot.id == id)
    }

    pub(super) fn input_to(&mut self, id: NodeId, input: NodeInput) -> Result<(), Violation> {
        self.member(id).map_or(Ok(()), |position| self.input(position, input))
    }

    pub(super) fn lose_power(&mut self, id: NodeId, tail: UnflushedTail) {
        if self.member(id).is_some_and(|position| self.crash(position, tail)) {
            self.fault_by_hand(format!("pause {}", id.0), None);
            self.fault_by_hand(format!("crash {}", id.0), Some(format!("{id} crashed")));
        }
    }

    fn start(&mut self, id: NodeId) -> Result<(), Violation> {
        let is_down = |position: &usize| self.slots[*position].node.is_none() && !self.slots[*position].lost;
        let Some(position) = self.member(id).filter(is_down) else {
            return Ok(());
        };
        self.boot(position)?;
        if self.slots[position].node.is_some() {
            self.fault_by_hand(format!("crash {}", id.0), None);
        }
        Ok(())
    }

    /// Recovers the cluster, if it needs that. All members then run.
    fn recover_by_hand(&mut self) -> Result<(), Violation> {
        let copies = self.copies();
        let Some(plan) = RecoveryPlan::of(&Vec::from_iter(&copies)).filter(|plan| plan.is_needed) else {
            return Ok(());
        };
        for id in self.ids() {
            self.fault_by_hand(format!("pause {}", id.0), None);
        }
        self.replace_all_disks(&plan);
        plan.source.view().configuration.ids().try_for_each(|id| self.start(id))
    }

    /// Empties the disk of a member, which crashes if it runs. The member can be started again, whatever was wrong with
    /// its disk, and has lost all its votes and entries.
    fn wipe(&mut self, id: NodeId) {
        self.lose_power(id, UnflushedTail::Lost);
        let Some(position) = self.member(id) else { return };
        let slot = &mut self.slots[position];
        slot.disk = SimulatedDisk::new(&slot.config.raft.rules);
        (slot.lost, slot.is_cut, slot.restored_disk) = (false, false, None);
        mark_wiped(&mut slot.config.options, self.scenario.settings.lost_disk);
        if let Some(checker) = &mut self.checker {
            checker.lost_data(self.now, id);
        }
        self.record_segment(position, TapeSegment::Down { at: self.now, starts_as: None });
        self.report(|| RunEventKind::Lost { node: id });
    }

    /// Changes the link that a member simulates to a peer, also for its later boots, and informs the peer.
    fn set_own_link(&mut self, from: NodeId, to: NodeId, settings: LinkSettings) -> Result<(), Violation> {
        let (Some(position), Some(_)) = (self.member(from), self.member(to)) else {
            return Ok(());
        };
        let text = settings.cut.then(|| format!("{from} → {to} cut"));
        self.fault_by_hand(format!("link {} {}", from.0, to.0), text);
        let links = &mut self.slots[position].config.links;
        links.retain(|(peer, _)| *peer != to);
        links.push((to, settings));
        self.confine_clients();
        self.input(position, NodeInput::SetLink { peer: to, settings })?;
        self.record_disk(position);
        let cut = settings.cut;
        self.input_to(to, NodeInput::SetInbound { peer: from, cut })
    }

    /// Reports that a fault caused by a person begins, with this text, or ends.
    pub(super) fn fault_by_hand(&mut self, about: String, text: Option<String>) {
        for what in self.faults_by_hand.set(about, text) {
            self.report(|| what);
        }
    }
}
