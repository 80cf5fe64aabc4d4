//! Boots nodes, gives them inputs, and carries out what they ask for: writes, flushes and messages.

use netem::Fate;
use node::codec;
use node::protocol::NodeEvent;
use node::record::Durability;
use node::wal::{Damage, Flaw};
use node::{BootError, Node, NodeConfig, NodeInput, NodeOutbox, WriteId};
use raft_core::{Config, Duration, Instant, Message, NodeId, Revision, Term};
use rand::Rng;
use trace::RunEventKind;
use trace::tape::{Origin, TapeSegment};

use super::liveness::PROBE;
use super::{Event, NodeSlot, OldFrame, SEED_STRIDE, World, link_position};
use crate::check::{Checker, Violation};
use crate::disk::UnflushedTail;
use crate::fault::TAIL_US_MAX;
use crate::fault_kind::FaultKind;

/// The number of earlier messages that are remembered, to be sent again.
const FRAMES_KEPT_MAX: usize = 256;
/// Once the memory is full, one of this many messages replaces another.
const KEEPS_ONE_OF: u64 = 64;

impl World<'_> {
    pub(super) fn boot(&mut self, position: usize) -> Result<(), Violation> {
        let slot = &mut self.slots[position];
        slot.boot += 1;
        let (id, boot) = (slot.id, slot.boot);
        let config = self.config(id, boot);
        let seed = config.raft.seed;
        let mut outbox = self.outbox.take().unwrap_or_default();
        outbox.clear();
        let booted = Node::boot(config, self.slots[position].disk.files(), self.now, &mut outbox);
        self.trace.word(u64::from(id.0) << 8 | 2);
        self.trace.word(self.now.0);
        let (mut node, recovery) = match booted {
            Ok(booted) => booted,
            Err(error) => {
                let is_of_another_epoch =
                    matches!(&error, BootError::Log(Damage { what: Flaw::OtherEpoch { .. }, .. }));
                if is_of_another_epoch && self.slots[position].restored_disk.is_some() {
                    self.outbox = Some(outbox);
                    self.use_restored_disk(position);
                    return Ok(());
                }
                self.outbox = Some(outbox);
                if !self.slots[position].disk.is_damaged() {
                    let refused = |checker: &mut Checker| checker.refused_to_boot(self.now, id, &error.to_string());
                    let checked = self.checker.as_mut().map_or(Ok(()), refused);
                    return self.end_or_go_on(checked);
                }
                // It refuses to start with a damaged log, as it must. The member is lost.
                self.mark_lost(position);
                self.coverage.note(FaultKind::FlipAcknowledged);
                return Ok(());
            }
        };
        let files = self.segments.as_ref().map(|_| self.slots[position].disk.files().map(<[u8]>::to_vec));
        let disk = &mut self.slots[position].disk;
        if disk.boot(outbox.open_disk.as_ref(), &outbox.disk).is_err() {
            // Its disk fails at once. The node starts when the fault is over.
            self.outbox = Some(outbox);
            self.record_disk(position);
            return Ok(());
        }
        let is_cut = std::mem::take(&mut self.slots[position].is_cut);
        if let Some(files) = files {
            node.record();
            let origin = Origin::Disk {
                config: Box::new(node.config_for(boot, seed)),
                files,
                // If a person has emptied the disk, an earlier segment says so.
                durability: if is_cut { Durability::Cut } else { Durability::Kept },
            };
            self.record_segment(position, TapeSegment::Began { origin, at: self.now });
        }
        let revision = self.scenario.settings.revision;
        if revision != Revision::default() {
            node.handle_input(self.now, NodeInput::SetRevision(revision), &mut outbox);
        }
        self.edit(&mut node, &mut outbox);
        self.report_node(|| RunEventKind::Started {
            node: id,
            boot,
            recovery,
            role: node.view().role,
            membership: trace::Membership::of(&node),
        });
        self.report_start_change(&node);
        self.node_events.clear();
        node.take_events(&mut self.node_events);
        self.report_events(id);
        if let Some(checker) = &mut self.checker {
            let checked =
                if is_cut { checker.booted_after_cut(self.now, &node) } else { checker.booted(self.now, &node) };
            let checked = checked.map(|()| self.step_checker.started(self.now, checker, &node));
            self.end_or_go_on(checked)?;
        }
        self.collect_commits();
        self.slots[position].node = Some(node);
        self.due.is_stale = true;
        let synced = outbox.sync.take();
        self.outbox = Some(outbox);
        if self.scenario.settings.clients_are_told {
            for client in 0..self.callers.len() {
                self.callers[client].client.node_up(self.now, id);
                self.client_works(client);
            }
        }
        self.watch_boot(position)?;
        if let Some(write) = synced {
            self.input(position, NodeInput::Synced { write, wall_us: 0 })?;
        }
        if self.is_paused(id) {
            self.input(position, NodeInput::SetPaused(true))?;
        }
        // The boot configuration does not say which links to the node are cut.
        let cuts = |slot: &&NodeSlot| slot.config.links.iter().any(|(to, link)| *to == id && link.cut);
        let deaf_to: Vec<NodeId> = self.slots.iter().filter(cuts).map(|slot| slot.id).collect();
        for peer in deaf_to {
            self.input(position, NodeInput::SetInbound { peer, cut: true })?;
        }
        Ok(())
    }

    /// Marks a member as lost: it never restarts by itself.
    pub(super) fn mark_lost(&mut self, position: usize) {
        let id = self.slots[position].id;
        self.slots[position].lost = true;
        if let Some(checker) = &mut self.checker {
            checker.lost(id);
        }
        self.report(|| RunEventKind::Lost { node: id });
    }

    /// Returns the configuration of a boot of this member.
    pub(super) fn config(&self, id: NodeId, boot: u32) -> NodeConfig {
        let mut config = self.slots[super::position(id)].config.clone();
        if !self.settings().lets_nodes_guess() {
            // A branch can continue the run of an earlier release.
            config.options.empty_disk = config.options.empty_disk.without_guesses();
        }
        let raft = Config {
            timing: self.timing(id),
            seed: node_seed(self.scenario.settings.seed ^ config.raft.seed, id, boot),
            ..config.raft
        };
        NodeConfig { raft, boot, ..config }
    }

    pub(super) fn flushed(&mut self, position: usize) -> Result<(), Violation> {
        let id = self.slots[position].id;
        if self.fails_to_flush(id) {
            self.coverage.note(FaultKind::FailedFlush);
            self.slots[position].disk.fail_flush();
            self.crash(position, UnflushedTail::Kept);
            return Ok(());
        }
        let flush = match self.slots[position].disk.take_done(self.now) {
            Ok(Some(flush)) => flush,
            Ok(None) => {
                if self.slots[position].disk.out_of_space() {
                    self.coverage.note(FaultKind::NoRoom);
                }
                return Ok(());
            }
            Err(_) => {
                self.disk_fails(position);
                return Ok(());
            }
        };
        let slot = &self.slots[position];
        if slot.node.as_ref().is_some_and(|node| node.view().term > flush.term) {
            self.coverage.note(FaultKind::LateFlush);
        }
        if let Some(checker) = &mut self.checker {
            let checked = checker.flushed(self.now, id, flush.write);
            self.end_or_go_on(checked)?;
        }
        self.input(position, NodeInput::Synced { write: flush.write, wall_us: 0 })
    }

    /// Gives a node an input, and carries out what it asks for. Does nothing if the node does not run.
    pub(super) fn input(&mut self, position: usize, input: NodeInput) -> Result<(), Violation> {
        // The start of a fault does not count as its effect.
        if self.slots[position].node.is_some() && !matches!(input, NodeInput::SetPaused(_) | NodeInput::SetTiming(_)) {
            self.count_on_node(self.slots[position].id);
        }
        let Some(node) = &mut self.slots[position].node else {
            return Ok(());
        };
        let mut outbox = self.outbox.take().unwrap_or_default();
        outbox.clear();
        self.touched = Some(NodeId(position as u8 + 1));
        self.trace.word(self.now.0 << 8 | position as u64);
        node.step(self.now, input, &mut outbox);
        self.node_events.clear();
        node.take_events(&mut self.node_events);
        let checked = self.check_step(position, outbox.sync);
        if checked.is_err() {
            self.report_events(NodeId(position as u8 + 1)); // Its messages are never sent.
        }
        checked?;
        self.note_slow_disk(position);
        self.collect_commits();
        self.carry_out(position, &mut outbox)?;
        self.inform_clients();
        self.outbox = Some(outbox);
        if self.steps_down_early {
            return self.step_down_if_removed(position);
        }
        Ok(())
    }

    /// Checks a node's last step, and counts what the extensions of Raft did in it.
    fn check_step(&mut self, position: usize, wrote: Option<WriteId>) -> Result<(), Violation> {
        self.watch_step(position)?;
        if let (Some(node), Some(conflicts)) = (&self.slots[position].node, &mut self.conflicts) {
            let checked = conflicts.check_step(self.now, (&node.view(), &self.node_events), &mut self.history_checker);
            checked.or_else(|conflict| self.note_conflict(conflict))?;
        }
        let slot = &mut self.slots[position];
        let (Some(node), Some(checker)) = (&slot.node, &mut self.checker) else {
            return Ok(());
        };
        let view = node.view();
        if let Err(violation) = checker.check_step(self.now, &view, &self.node_events, wrote) {
            return self.end_or_go_on(Err(violation));
        }
        self.step_checker.stepped(self.now, checker, (node, &view), &self.node_events);
        for (_, reported) in &self.node_events {
            if let NodeEvent::Raft(event) = reported {
                self.coverage.note_event(slot.id, node.options(), event);
            }
        }
        slot.lacks_until.take_if(|needed| {
            !view.is_rejoining
                && view.durable_hard_state.voted_for != Some(NodeId::NOBODY)
                && view.durable_index >= *needed
                && (!self.scenario.settings.histories.are_named() || node.history().is_some())
        });
        Ok(())
    }

    /// Records whether the node's last or present flush takes longer than the shortest election timeout.
    fn note_slow_disk(&mut self, position: usize) {
        let Some(node) = &self.slots[position].node else { return };
        let (took, shortest) = (node.write_takes(self.now), self.scenario.settings.timing.election_min);
        let (id, members) = (self.slots[position].id, self.slots.len());
        self.slow_disks.set(self.now, members, id, (took >= shortest).then_some(took));
    }

    fn collect_commits(&mut self) {
        let Some(checker) = self.checker.as_mut().filter(|checker| checker.has_commands()) else {
            return;
        };
        for (index, command) in checker.take_commands() {
            if self.conflicts.is_none() {
                self.history_checker.committed(index, &command);
            }
            self.coverage.committed();
        }
    }

    pub(super) fn carry_out(&mut self, position: usize, outbox: &mut NodeOutbox) -> Result<(), Violation> {
        let id = self.slots[position].id;
        if !outbox.disk.is_empty() {
            self.trace.bytes(&outbox.disk);
            if self.is_full(id) {
                self.report_events(id);
                self.coverage.note(FaultKind::DiskFull);
                // The messages of this step are lost, because the host fails before it sends anything.
                self.crash(position, UnflushedTail::Kept);
                return Ok(());
            }
            let disk = &mut self.slots[position].disk;
            let switched = if outbox.switch_disk { disk.switch() } else { Ok(()) };
            if switched.and_then(|()| disk.append(&outbox.disk)).is_err() {
                self.report_events(id);
                self.disk_fails(position);
                return Ok(());
            }
        }
        for (to, bytes) in outbox.frames.drain(..) {
            self.trace.bytes(&bytes);
            self.sent_bytes += bytes.len() as u64;
            let fate = self.send(id, to, bytes);
            self.fates.push(fate);
        }
        self.report_events(id);
        for (request, reply) in outbox.replies.drain(..) {
            self.trace.word(request.0);
            if request == PROBE {
                self.probe_answered(id, reply);
            } else if let Some(at) = self.client_way() {
                self.schedule(at, Event::Reply { from: id, request, reply });
            }
        }
        if let Some(term) = outbox.leading
            && let Some(at) = self.client_way()
        {
            // Some clients do not learn of the new leader. They keep asking the old one until they find out.
            let is_told = self.scenario.settings.clients_are_told;
            let heard_by = if is_told { u64::MAX } else { self.random.next_u64() };
            self.schedule(at, Event::Leading { node: id, term, heard_by });
        }
        if let Some(write) = outbox.sync {
            let done_at = self.flush_time(id);
            let slot = &mut self.slots[position];
            let term = slot.node.as_ref().map_or(Term(0), |node| node.view().term);
            slot.disk.flush(write, self.now, done_at, term);
            if let Some(tail) = slot.doomed.take() {
                self.coverage.note(FaultKind::CrashInPersist);
                self.crash(position, tail);
                // The node restarts a little later, or when the fault is over.
                self.schedule(self.now + Duration::from_millis(50), Event::Boot { node: id });
            }
        }
        Ok(())
    }

    /// Handles a failed write: the host exits, and sends nothing that depends on the write.
    fn disk_fails(&mut self, position: usize) {
        self.coverage.note(FaultKind::Miscount);
        self.crash(position, UnflushedTail::Kept);
        // The failure may be noticed only after the end of the fault, which would have restarted the node.
        let node = self.slots[position].id;
        self.schedule(self.now + Duration::from_millis(50), Event::Boot { node });
    }

    pub(super) fn send(&mut self, from: NodeId, to: NodeId, bytes: Vec<u8>) -> Fate {
        if !(1..=self.slots.len()).contains(&usize::from(to.0)) {
            return Fate::Cut; // A node from an altered file may have peers that are not members.
        }
        if let Some(held) = &mut self.held_frames {
            return held.hold(from, to, bytes);
        }
        let link = link_position(self.slots.len(), from, to);
        let mut fate = self.links[link].send(self.now.0);
        self.count_on_link(from, to, fate);
        let is_healthy = self.is_healthy(from) && self.is_healthy(to);
        if matches!(fate, Fate::Arrives { .. }) && !is_healthy && self.is_unheard(&bytes) {
            fate = Fate::Lost;
            self.coverage.note(FaultKind::UnheardLeaders);
        }
        if self.remembers_frames {
            self.remember_frame(from, to, &bytes);
        }
        match fate {
            Fate::Arrives { at_us, again_at_us } => {
                if let Some(again_us) = again_at_us {
                    let (bytes, by) = (bytes.clone(), Some(FaultKind::Duplicate));
                    self.schedule(Instant(again_us), Event::Frame { from, to, bytes, by });
                }
                let overtakes = at_us < self.latest_us[link];
                self.latest_us[link] = self.latest_us[link].max(at_us);
                let held_us = (self.heavy_tail.filter(|_| !is_healthy)).map_or(0, |tail| self.held_us(tail));
                let by = match (held_us, overtakes) {
                    (0, false) => None,
                    (0, true) => Some(FaultKind::Reorder),
                    _ => Some(FaultKind::HeavyTail),
                };
                let at_us = at_us + held_us;
                self.schedule(Instant(at_us), Event::Frame { from, to, bytes, by });
                Fate::Arrives { at_us, again_at_us }
            }
            Fate::Lost | Fate::Cut => fate,
        }
    }
}

/// Messages that are delayed very long, and messages that are sent again.
impl World<'_> {
    /// Draws how long a heavy tail delays a message, in microseconds: mostly not at all. Half of the delayed messages
    /// take at least twice the shortest delay, a thousandth of them a thousand times as long.
    fn held_us(&mut self, (per_mille, least_us): (u16, u64)) -> u64 {
        let draw = self.random.next_u64();
        if draw % 1000 >= u64::from(per_mille) {
            return 0;
        }
        let one_in = (1 << 32) / (1 + (draw >> 32));
        least_us.saturating_mul(one_in).min(TAIL_US_MAX)
    }

    /// Reports whether the fault `UnheardLeaders` drops this message.
    fn is_unheard(&mut self, bytes: &[u8]) -> bool {
        self.effects.unheard_per_mille.is_some_and(|per_mille| {
            let is_of_leader = |frame| matches!(frame, Message::AppendEntries(_) | Message::InstallSnapshot(_));
            self.random.next_u64() % 1000 < u64::from(per_mille)
                && codec::decode_envelope(bytes).is_ok_and(|envelope| is_of_leader(envelope.frame))
        })
    }

    /// Remembers some of the messages, old and new ones.
    fn remember_frame(&mut self, from: NodeId, to: NodeId, bytes: &[u8]) {
        let draw = self.random.next_u64();
        if self.old_frames.len() < FRAMES_KEPT_MAX {
            self.old_frames.push((from, to, bytes.to_vec()));
        } else if draw.is_multiple_of(KEEPS_ONE_OF) {
            let position = (draw >> 32) as usize % FRAMES_KEPT_MAX;
            self.old_frames[position] = (from, to, bytes.to_vec());
        }
    }

    /// Sends earlier messages again, at random times during the fault. If possible, half of them are messages of the
    /// present leader from an earlier term.
    pub(super) fn send_again(&mut self, count: u16, lasts: Duration) {
        let leader = self.nodes().map(Node::view).find(|view| Some(view.id) == self.leader());
        let leads = leader.map(|view| (view.id, view.term));
        let is_of_earlier_lead = |(from, _, bytes): &&OldFrame| {
            leads.is_some_and(|(leader, term)| *from == leader && led_before(bytes, term))
        };
        let leaders: Vec<OldFrame> = self.old_frames.iter().filter(is_of_earlier_lead).cloned().collect();
        for number in 0..count {
            let (which, when) = (self.random.next_u64(), self.random.next_u64());
            let among = if number % 2 == 0 && !leaders.is_empty() { &leaders } else { &self.old_frames };
            let Some(position) = which.checked_rem(among.len() as u64) else {
                return;
            };
            let (from, to, bytes) = among[position as usize].clone();
            let by = Some(FaultKind::OldMessages);
            self.schedule(self.now + Duration(when % (1 + lasts.0)), Event::Frame { from, to, bytes, by });
        }
    }
}

/// Reports whether these bytes are an AppendEntries of a term before `term`.
fn led_before(bytes: &[u8], term: Term) -> bool {
    codec::decode_envelope(bytes)
        .is_ok_and(|envelope| matches!(&envelope.frame, Message::AppendEntries(append) if append.term < term))
}

/// Returns the random seed of a boot.
fn node_seed(seed: u64, id: NodeId, boot: u32) -> u64 {
    (seed ^ (u64::from(id.0) << 32) ^ u64::from(boot)).wrapping_mul(SEED_STRIDE)
}
