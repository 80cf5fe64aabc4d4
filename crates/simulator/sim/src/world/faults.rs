//! Applies faults: begins and ends them, derives the state of links, disks and timers from the present ones, and counts
//! those that take effect.

use netem::{Fate, LinkSettings};
use node::{Node, NodeInput};
use raft_core::{Duration, Features, Instant, NodeId, Role, Timing};
use rand::Rng;
use trace::RunEventKind;
use trace::tape::TapeSegment;

use super::{Event, World, link_position, position};
use crate::check::Violation;
use crate::disk::{Harm, SimulatedDisk, UnflushedTail};
use crate::fault::{Fault, FaultSpec, bit_of, joins};
use crate::fault_kind::{FaultKind, FaultKinds};
use crate::settings::{Settings, skewed};

/// What the present faults do to messages, inputs and writes, so that an ordinary one need not look at each fault.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Effects {
    /// Whether a fault delays the messages of some link.
    slows_links: bool,
    /// Whether a fault pauses some node, or changes its clock.
    alters_time: bool,
    /// Whether a fault makes the writes or flushes of some node fail.
    fails_disks: bool,
    /// The thousandths of the messages between clients and nodes that are lost.
    pub(super) dropped_per_mille: Option<u16>,
    /// The thousandths of the messages of leaders that are lost.
    pub(super) unheard_per_mille: Option<u16>,
}

impl World<'_> {
    /// Summarizes the present faults again. Call it after each change of [`World::active`].
    pub(super) fn update_effects(&mut self) {
        let mut effects = Effects::default();
        for fault in self.active() {
            match fault.what {
                FaultSpec::Delay { .. } | FaultSpec::SlowLink { .. } | FaultSpec::SlowNode { .. } => {
                    effects.slows_links = true;
                }
                FaultSpec::Pause { .. } | FaultSpec::Skew { .. } => effects.alters_time = true,
                FaultSpec::FailedFlush { .. } | FaultSpec::DiskFull { .. } => effects.fails_disks = true,
                FaultSpec::Drop { per_mille } => {
                    effects.dropped_per_mille.get_or_insert(per_mille);
                }
                FaultSpec::UnheardLeaders { per_mille } => {
                    effects.unheard_per_mille.get_or_insert(per_mille);
                }
                _ => {}
            }
        }
        self.effects = effects;
    }

    pub(super) fn fault_begins(&mut self, fault: usize) -> Result<(), Violation> {
        let Fault { at, lasts, what } = self.scenario.faults[fault];
        let Some(what) = self.with_target(what) else {
            return Ok(()); // There is no leader, a rollback is already pending, or too much data would be lost.
        };
        let lasts = self.bearable(what, lasts);
        self.faults_begun += 1;
        self.report(|| RunEventKind::FaultBegan { fault, text: what.to_string() });
        self.active.push((fault, Fault { at, lasts, what }));
        self.update_effects();
        self.schedule(at + lasts, Event::FaultEnds { fault });
        match what {
            FaultSpec::Crash { node, tail } => {
                let is_aimed = matches!(self.scenario.faults[fault].what, FaultSpec::LeaderCrash { .. });
                if self.crash(position(node), tail) {
                    self.coverage.note(if is_aimed { FaultKind::LeaderCrash } else { FaultKind::Crash });
                }
            }
            FaultSpec::CrashInPersist { node, tail } => {
                if self.slots[position(node)].disk.unflushed() > 0 && self.crash(position(node), tail) {
                    self.coverage.note(FaultKind::CrashInPersist);
                } else {
                    self.slots[position(node)].doomed = Some(tail);
                }
            }
            FaultSpec::RestartAll { tail } => {
                self.coverage.note(FaultKind::RestartAll);
                for position in 0..self.slots.len() {
                    self.crash(position, tail);
                }
            }
            FaultSpec::Pause { node } => {
                self.input(position(node), NodeInput::SetPaused(true))?;
            }
            FaultSpec::Skew { node, .. } => {
                self.input(position(node), NodeInput::SetTiming(self.timing(node)))?;
            }
            FaultSpec::FlipAcknowledged { node, per_mille, bit } => {
                if self.may_lose(node) && self.slots[position(node)].disk.flip_acknowledged(per_mille, bit) {
                    self.crash(position(node), UnflushedTail::Kept);
                }
            }
            FaultSpec::Wipe { node } => {
                if self.may_lose(node) {
                    self.crash(position(node), UnflushedTail::Kept);
                    let rules = self.scenario.settings.rules;
                    let slot = &mut self.slots[position(node)];
                    slot.disk = SimulatedDisk::new(&rules);
                    let (at, starts_as) = (self.now, None);
                    self.record_segment(position(node), TapeSegment::Down { at, starts_as });
                    self.mark_lost(position(node));
                    self.coverage.note(FaultKind::Wipe);
                }
            }
            FaultSpec::Abandon { client } => {
                let position = usize::from(client) % self.callers.len();
                if self.callers[position].client.is_busy() {
                    self.coverage.note(FaultKind::Abandon);
                    self.callers[position].client.cancel(self.now);
                    self.client_works(position);
                }
            }
            FaultSpec::OldRequest { client, node, back } => {
                let position = usize::from(client) % self.callers.len();
                if let Some((request, body)) = self.callers[position].old_request(back) {
                    self.coverage.note(FaultKind::OldRequest);
                    self.schedule(self.now, Event::Request { to: node, request, body });
                }
            }
            FaultSpec::GoBack { .. } => self.save_checkpoint(fault),
            FaultSpec::Flap { .. } => self.schedule(self.now, Event::Flap { fault }),
            FaultSpec::Star { alone_us, .. } => {
                self.set_links();
                self.schedule(at + Duration(alone_us), Event::Flap { fault });
            }
            FaultSpec::Transfer { .. } | FaultSpec::ChangeMembers { .. } => self.ask_leaders(fault),
            FaultSpec::Rejoin { node, is_refused } => {
                self.destroy_disk(node, is_refused)?;
                self.prepare_rejoin(node);
                self.draw_folder(node)?;
            }
            FaultSpec::NewIdentity { node, is_refused } => {
                self.destroy_disk(node, is_refused)?;
                if !self.slots[position(node)].lost {
                    self.mark_lost(position(node));
                }
            }
            FaultSpec::Partition { .. }
            | FaultSpec::Chain { .. }
            | FaultSpec::OneWayCut { .. }
            | FaultSpec::SlowLink { .. }
            | FaultSpec::Delay { .. }
            | FaultSpec::Drop { .. }
            | FaultSpec::Duplicate { .. }
            | FaultSpec::Reorder { .. }
            | FaultSpec::HeavyTail { .. }
            | FaultSpec::Deaf { .. }
            | FaultSpec::Isolated { .. }
            | FaultSpec::SlowNode { .. } => self.set_links(),
            FaultSpec::OldMessages { count } => self.send_again(count, lasts),
            FaultSpec::Miscount { node, .. } => self.set_miscount(node),
            FaultSpec::NoRoom { .. } => self.set_full(),
            // `with_target` has replaced these by faults of a given node.
            FaultSpec::LeaderCrash { .. }
            | FaultSpec::LeaderCut { .. }
            | FaultSpec::StalledDisk
            | FaultSpec::RemoveLeader { .. } => {}
            FaultSpec::UnheardLeaders { .. }
            | FaultSpec::SlowFlush { .. }
            | FaultSpec::LateFlush { .. }
            | FaultSpec::OutlastingFlush { .. }
            | FaultSpec::FailedFlush { .. }
            | FaultSpec::DiskFull { .. } => {}
        }
        Ok(())
    }

    /// Returns the leader of the latest term, if there is one.
    pub(super) fn leader(&self) -> Option<NodeId> {
        let leaders = self.nodes().map(Node::view).filter(|view| view.role == Role::Leader);
        leaders.max_by_key(|view| view.term).map(|view| view.id)
    }

    /// Returns the fault with its target: a fault aimed at the leader gets the id of the present leader. Returns `None`
    /// if it cannot begin now.
    fn with_target(&self, what: FaultSpec) -> Option<FaultSpec> {
        match what {
            FaultSpec::Wipe { .. }
            | FaultSpec::Rejoin { .. }
            | FaultSpec::NewIdentity { .. }
            | FaultSpec::FlipAcknowledged { .. }
                if self.is_past_wrong_step() =>
            {
                None
            }
            // Only the page rolls back, and it has only one history.
            FaultSpec::GoBack { .. } if self.checkpoint.is_some() || self.history_watch.is_some() => None,
            FaultSpec::LeaderCrash { tail } => self.leader().map(|node| FaultSpec::Crash { node, tail }),
            FaultSpec::LeaderCut { hears, is_heard } => {
                self.leader().map(|node| FaultSpec::Isolated { node, hears, is_heard })
            }
            FaultSpec::StalledDisk => self.leader().map(|node| FaultSpec::LateFlush { node }),
            FaultSpec::RemoveLeader { stays_learner } => {
                let leader = bit_of(self.leader()?);
                let (learners, removed) = if stays_learner { (leader, 0) } else { (0, leader) };
                Some(FaultSpec::ChangeMembers { voters: 0, learners, removed })
            }
            FaultSpec::Rejoin { node, .. } => self.wipes_now(node).then_some(what),
            FaultSpec::NewIdentity { node, .. } => {
                (self.told_members.contains(&node) && self.spare().is_some() && self.may_lose(node)).then_some(what)
            }
            _ => Some(what),
        }
    }

    /// Ends a fault that was already removed from `active`.
    pub(super) fn fault_ends(&mut self, fault: usize, what: FaultSpec) -> Result<(), Violation> {
        self.report(|| RunEventKind::FaultEnded { fault });
        match what {
            FaultSpec::Miscount { node, .. } => {
                self.set_miscount(node);
                self.schedule(self.now, Event::Boot { node });
            }
            FaultSpec::NoRoom { .. } => {
                self.set_full();
                for node in self.ids() {
                    self.schedule(self.now, Event::Boot { node });
                }
            }
            FaultSpec::Crash { node, .. }
            | FaultSpec::DiskFull { node }
            | FaultSpec::FailedFlush { node }
            | FaultSpec::Rejoin { node, .. }
            | FaultSpec::FlipAcknowledged { node, .. } => {
                self.schedule(self.now, Event::Boot { node });
            }
            FaultSpec::CrashInPersist { node, .. } => {
                self.slots[position(node)].doomed = None;
                self.schedule(self.now, Event::Boot { node });
            }
            FaultSpec::RestartAll { .. } => {
                for node in self.ids() {
                    self.schedule(self.now, Event::Boot { node });
                }
            }
            FaultSpec::Pause { node } if !self.is_paused(node) => {
                self.input(position(node), NodeInput::SetPaused(false))?
            }
            FaultSpec::Skew { node, .. } => self.input(position(node), NodeInput::SetTiming(self.timing(node)))?,
            FaultSpec::GoBack { .. } => self.roll_back(fault, what)?,
            FaultSpec::NewIdentity { node, .. } => self.replace(node),
            FaultSpec::Drop { .. }
            | FaultSpec::Duplicate { .. }
            | FaultSpec::Reorder { .. }
            | FaultSpec::Delay { .. }
            | FaultSpec::Partition { .. }
            | FaultSpec::OneWayCut { .. }
            | FaultSpec::SlowLink { .. }
            | FaultSpec::Flap { .. }
            | FaultSpec::HeavyTail { .. }
            | FaultSpec::OldMessages { .. }
            | FaultSpec::Deaf { .. }
            | FaultSpec::SlowNode { .. }
            | FaultSpec::LeaderCrash { .. }
            | FaultSpec::LeaderCut { .. }
            | FaultSpec::UnheardLeaders { .. }
            | FaultSpec::Isolated { .. }
            | FaultSpec::Pause { .. }
            | FaultSpec::SlowFlush { .. }
            | FaultSpec::LateFlush { .. }
            | FaultSpec::OutlastingFlush { .. }
            | FaultSpec::Wipe { .. }
            | FaultSpec::Abandon { .. }
            | FaultSpec::OldRequest { .. }
            | FaultSpec::Chain { .. }
            | FaultSpec::Star { .. }
            | FaultSpec::Transfer { .. }
            | FaultSpec::ChangeMembers { .. }
            | FaultSpec::RemoveLeader { .. }
            | FaultSpec::StalledDisk => self.set_links(),
        }
        Ok(())
    }

    pub(super) fn active(&self) -> impl Iterator<Item = &Fault> {
        self.active.iter().map(|(_, fault)| fault)
    }

    /// Reports whether a present fault keeps the node from starting.
    pub(super) fn is_held_down(&self, id: NodeId) -> bool {
        self.active().any(|fault| match fault.what {
            FaultSpec::Crash { node, .. }
            | FaultSpec::FlipAcknowledged { node, .. }
            | FaultSpec::FailedFlush { node }
            | FaultSpec::Rejoin { node, .. }
            | FaultSpec::Miscount { node, .. } => node == id,
            FaultSpec::RestartAll { .. } => !self.is_healthy(id),
            _ => false,
        }) || self.out_of_space(id)
    }

    pub(super) fn is_paused(&self, id: NodeId) -> bool {
        self.active().any(|fault| matches!(fault.what, FaultSpec::Pause { node } if node == id))
    }

    /// Reports whether the node's disk has no space for a while.
    fn out_of_space(&self, id: NodeId) -> bool {
        let is_full =
            |fault: &Fault| matches!(fault.what, FaultSpec::NoRoom { node } if node.is_none_or(|node| node == id));
        self.active().any(is_full) && !self.is_healthy(id)
    }

    /// Updates the free space of all disks from the present faults.
    pub(super) fn set_full(&mut self) {
        for position in 0..self.slots.len() {
            let is_full = self.out_of_space(self.slots[position].id);
            self.slots[position].disk.set_full(is_full, self.now);
        }
        self.due.is_stale = true;
    }

    /// Updates the write counts of a node's disk from the present faults.
    fn set_miscount(&mut self, id: NodeId) {
        let count = self.active().find_map(|fault| match fault.what {
            FaultSpec::Miscount { node, count } if node == id => Some(count),
            _ => None,
        });
        self.slots[position(id)].disk.set_miscount(count);
    }

    /// Draws when a flush of the node completes that begins now.
    pub(super) fn flush_time(&mut self, id: NodeId) -> Instant {
        if let Some(takes) = self.slots[position(id)].flush_takes {
            return self.now + takes;
        }
        let (low, high) = self.scenario.settings.flush_us;
        let mut took = low + self.random.next_u64() % (high - low + 1);
        let (mut not_before, mut is_slow, mut outlasts) = (self.now, false, false);
        for (number, fault) in &self.active {
            match fault.what {
                FaultSpec::SlowFlush { node, us } if node == id => (took, is_slow) = (took + us, true),
                FaultSpec::SlowNode { node, delay_us } if node == id => took += delay_us,
                FaultSpec::OutlastingFlush { node, us } if node == id => (took, outlasts) = (took.max(us), true),
                FaultSpec::LateFlush { node } if node == id => {
                    not_before = fault.at + fault.lasts;
                    if self.scenario.faults[*number].what == FaultSpec::StalledDisk {
                        self.coverage.note(FaultKind::StalledDisk);
                    }
                }
                _ => {}
            }
        }
        if outlasts {
            self.coverage.note(FaultKind::OutlastingFlush);
        } else if is_slow {
            self.coverage.note(FaultKind::SlowFlush);
        }
        not_before.max(self.now + Duration(took))
    }

    /// Reports whether the next flush of the node fails.
    pub(super) fn fails_to_flush(&self, id: NodeId) -> bool {
        self.effects.fails_disks
            && self.active().any(|fault| matches!(fault.what, FaultSpec::FailedFlush { node } if node == id))
    }

    pub(super) fn is_full(&self, id: NodeId) -> bool {
        self.effects.fails_disks
            && self.active().any(|fault| matches!(fault.what, FaultSpec::DiskFull { node } if node == id))
    }

    /// Reports whether a majority remains without the node.
    pub(super) fn may_lose(&self, id: NodeId) -> bool {
        if self.scenario.settings.features != Features::NONE {
            return !self.slots[position(id)].lost && self.works_without(&[id]);
        }
        let lost = self.slots.iter().filter(|slot| slot.lost).count();
        !self.slots[position(id)].lost && lost < usize::from(self.scenario.settings.losable())
    }

    /// Returns the timers of a node, as its own clock measures them.
    pub(super) fn timing(&self, id: NodeId) -> Timing {
        let skew = self.active().find_map(|fault| match fault.what {
            FaultSpec::Skew { node, per_mille } if node == id => Some(per_mille),
            _ => None,
        });
        let timing = self.slots[position(id)].config.raft.timing;
        skew.map_or(timing, |per_mille| skewed(timing, per_mille))
    }

    /// Updates the links for a fault whose cuts change while it lasts.
    pub(super) fn flap(&mut self, fault: usize) {
        let Fault { at, lasts, what } = self.scenario.faults[fault];
        if let FaultSpec::Flap { period_us, .. } = what
            && self.active.iter().any(|(active, _)| *active == fault)
        {
            let next = self.now + Duration(period_us);
            if next < at + lasts || self.trial.is_some() {
                self.schedule(next, Event::Flap { fault });
            }
            self.set_links();
        } else if let FaultSpec::Star { .. } = what {
            self.set_links();
        }
    }

    /// Updates all links from the present faults.
    pub(super) fn set_links(&mut self) {
        let nodes = self.slots.len() as u8;
        let heavy_tail = self.active().find_map(|fault| match fault.what {
            FaultSpec::HeavyTail { per_mille, least_us } => Some((per_mille, least_us)),
            _ => None,
        });
        self.heavy_tail = heavy_tail;
        for from in (1..=nodes).map(NodeId) {
            for to in (1..=nodes).map(NodeId) {
                let settings = self.link_settings(from, to);
                self.links[link_position(nodes.into(), from, to)].set(settings);
            }
        }
    }

    pub(super) fn link_settings(&self, from: NodeId, to: NodeId) -> LinkSettings {
        let Settings { delay_us, jitter_us, .. } = self.scenario.settings;
        let mut link = LinkSettings { delay_us, jitter_us, ..LinkSettings::PERFECT };
        if self.is_healthy(from) && self.is_healthy(to) {
            return link;
        }
        for fault in self.active() {
            link.cut |= fault.cuts(self.slots.len() as u8, self.now, from, to).is_some();
            match fault.what {
                FaultSpec::Drop { per_mille } => link.loss = f64::from(per_mille) / 1000.0,
                FaultSpec::Duplicate { per_mille } => link.duplicate = f64::from(per_mille) / 1000.0,
                FaultSpec::Reorder { jitter_us } => {
                    link.reorder = true;
                    link.jitter_us = link.jitter_us.max(jitter_us);
                }
                FaultSpec::Delay { delay_us, jitter_us } => {
                    link.delay_us += delay_us;
                    link.jitter_us += jitter_us;
                }
                FaultSpec::SlowLink { one, other, delay_us } if joins(one, other, from, to) => {
                    link.delay_us += delay_us
                }
                FaultSpec::SlowNode { node, delay_us } if node == from || node == to => link.delay_us += delay_us,
                _ => {}
            }
        }
        link.cut = (self.trial.as_ref()).map_or(link.cut, |trial| trial.healthy.is_cut(from, to, link.cut));
        link
    }

    /// Counts the faults that drop or delay a frame.
    pub(super) fn count_on_link(&mut self, from: NodeId, to: NodeId, fate: Fate) {
        if matches!(fate, Fate::Arrives { .. }) && !self.effects.slows_links {
            return;
        }
        let kind = |fault: &Fault| match (fate, fault.what) {
            (Fate::Cut, _) => fault.cuts(self.slots.len() as u8, self.now, from, to),
            (Fate::Lost, FaultSpec::Drop { .. }) => Some(FaultKind::Drop),
            (Fate::Arrives { .. }, FaultSpec::Delay { delay_us, jitter_us }) => {
                (delay_us + jitter_us > 0).then_some(FaultKind::Delay)
            }
            (Fate::Arrives { .. }, FaultSpec::SlowLink { one, other, .. }) => {
                joins(one, other, from, to).then_some(FaultKind::SlowLink)
            }
            (Fate::Arrives { .. }, FaultSpec::SlowNode { node, .. }) => {
                (node == from || node == to).then_some(FaultKind::SlowNode)
            }
            _ => None,
        };
        let kinds: FaultKinds = self.active().filter_map(kind).collect();
        self.coverage.note_all(kinds);
    }

    /// Counts the present faults of a node that receives an input.
    pub(super) fn count_on_node(&mut self, id: NodeId) {
        if !self.effects.alters_time {
            return;
        }
        let kind = |fault: &Fault| match fault.what {
            FaultSpec::Pause { node } if node == id => Some(FaultKind::Pause),
            FaultSpec::Skew { node, .. } if node == id => Some(FaultKind::Skew),
            _ => None,
        };
        let kinds: FaultKinds = self.active().filter_map(kind).collect();
        self.coverage.note_all(kinds);
    }

    /// Tells the peers of a crashed node that its connections have closed. The news follows its last frames, over the same links.
    fn close_connections(&mut self, from: NodeId) {
        for to in self.ids().into_iter().filter(|to| *to != from) {
            let link = link_position(self.slots.len(), from, to);
            if let Fate::Arrives { at_us, .. } = self.links[link].send(self.now.0) {
                self.schedule(Instant(at_us.max(self.latest_us[link])), Event::Closed { from, to });
            }
        }
    }

    /// Crashes a node. Returns false if it does not run.
    pub(super) fn crash(&mut self, position: usize, tail: UnflushedTail) -> bool {
        self.record_steps(position);
        let Some(_) = self.slots[position].node.take() else {
            return false;
        };
        self.due.is_stale = true;
        self.record_segment(position, TapeSegment::Ended { at: self.now });
        let members = self.slots.len();
        let slot = &mut self.slots[position];
        slot.doomed = None;
        let id = slot.id;
        self.slow_disks.set(self.now, members, id, None);
        match slot.disk.crash(tail) {
            Harm::None => {}
            Harm::Lost => self.coverage.note(FaultKind::LostTail),
            Harm::Torn => self.coverage.note(FaultKind::TornWrite),
            Harm::Flipped => self.coverage.note(FaultKind::FlipUnacknowledged),
        }
        self.record_disk(position);
        self.trace.word(u64::from(id.0) << 8 | 1);
        self.trace.word(self.now.0);
        self.report_node(|| RunEventKind::Crashed { node: id });
        if self.scenario.settings.connections_close {
            self.close_connections(id);
        }
        if self.scenario.settings.clients_are_told {
            for client in 0..self.callers.len() {
                self.callers[client].client.node_down(self.now, id);
                self.client_works(client);
            }
        }
        true
    }
}
