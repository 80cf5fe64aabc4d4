//! One node, without a clock, a network and a disk.
//!
//! A [`Node`] joins the core, the queues, the write-ahead log, the links to its peers and the requests of its clients. Like the core,
//! it is a function of its inputs: a Web Worker, a process and the simulator host the same node.

mod inputs;
mod io;
mod naming;
mod outputs;
mod queue_limit;
mod serialize;
mod spare_frames;
mod steps;

use std::collections::VecDeque;

use ftqueue::{Command, FtQueue, Output};
use netem::LinkSettings;
use raft_core::{Config, Duration, HardState, Input, Instant, LogIndex, NodeId, Options, PersistId, Raft, Rules, View};
use serde::{Deserialize, Serialize};

use crate::Epoch;
use crate::codec;
use crate::history::Naming;
use crate::identity;
use crate::inbound_queue::InboundQueue;
use crate::links::Links;
use crate::protocol::{Description, NodeEvent, QueuesSummary, Recorded, Recovery, Report, Status};
use crate::replica::Replica;
use crate::report_builder::ReportBuilder;
use crate::requests::Requests;
use crate::state;
use crate::wal::{self, Files, Identity, Writer};
use spare_frames::SpareFrames;
use steps::StepLog;

pub use io::{BootError, NodeConfig, NodeInput, NodeOutbox, OpenDisk, WriteId};
pub use steps::Step;

/// One node. Its host boots it, gives it inputs and carries out the output.
///
/// 1. [`Node::boot`] reads the log files. Carry out its outbox before the first input.
/// 2. Call [`Node::handle_input`] for everything that has arrived, then with [`NodeInput::Tick`], then call [`Node::flush`], all with
///    the same outbox. [`Node::step`] does this for a single input.
/// 3. Append `disk` of the outbox to the log file, and send its `frames` and `replies`. None of these depends on bytes that the same
///    outbox still has to flush, so they can be sent first.
/// 4. If the outbox has a `sync`, flush the file and give the node [`NodeInput::Synced`]. Carry out what follows from it in the same
///    way.
/// 5. Repeat this when something arrives, and at [`Node::deadline`].
///
/// [`Node::save`] writes the whole state, except for events that are not reported yet and for recorded inputs.
#[derive(Debug, Serialize, Deserialize)]
pub struct Node {
    id: NodeId,
    members: Vec<NodeId>,
    boot: u32,
    /// The latest time that the node was given. It never decreases.
    now: Instant,
    raft: Raft<Replica>,
    /// Empty between two inputs.
    #[serde(skip, default = "CoreOutbox::default")]
    core_outbox: CoreOutbox,
    writer: Writer,
    /// Whether vote and term are written one after the other. Only for runs that show why this is wrong.
    splits_hard_state: bool,
    /// Whether the node accepts messages of other epochs. Only for runs that show why this is wrong.
    accepts_any_epoch: bool,
    writes: VecDeque<PendingWrite>,
    writes_requested: u64,
    synced_bytes: u64,
    links: Links,
    messages_sent: u64,
    inbound: InboundQueue,
    bad_frames: u64,
    requests: Requests,
    paused: bool,
    /// Inputs that wait until the node is no longer paused.
    deferred: Vec<NodeInput>,
    /// See [`NodeInput::KeepQueueLimit`]. It is saved after the rest, whose form is released.
    #[serde(skip)]
    keeps_queue_limit: bool,
    /// See [`NodeInput::NameHistory`]. It is saved after the rest, too.
    #[serde(skip)]
    naming: Option<Naming>,
    /// See [`NodeInput::NameDisks`]. It is saved last.
    #[serde(skip)]
    names_disks: bool,
    /// The entry in which the node has last found the name of its history, before it applied the entry.
    #[serde(skip)]
    name_index: Option<LogIndex>,
    #[serde(skip)]
    report_builder: ReportBuilder,
    #[serde(skip)]
    step_log: StepLog,
    #[serde(skip)]
    spare_frames: SpareFrames,
}

type CoreOutbox = raft_core::Outbox<Command, Output>;

/// A write that the host has not flushed yet.
#[derive(Debug, Serialize, Deserialize)]
struct PendingWrite {
    id: WriteId,
    /// The core's id for the write. `None` for the flush at boot.
    persist: Option<PersistId>,
    /// The generation of the file that it is written to.
    generation: u8,
    /// The length of that file after the write, in bytes.
    end: u64,
}

impl Node {
    /// Boots a node from the bytes of its two log files.
    ///
    /// Carry out the outbox before the first step, above all the flush: the core assumes that everything in the files is durable.
    ///
    /// # Errors
    /// The log or the configuration cannot be used. The node must then not take part in the cluster.
    pub fn boot(
        config: NodeConfig,
        disk: Files<'_>,
        now: Instant,
        out: &mut NodeOutbox,
    ) -> Result<(Node, Recovery), BootError> {
        let NodeConfig { raft: config, boot, epoch, links: link_settings, options } = config;
        let (id, members) = (config.id, config.members.clone());
        let identity = Identity::new(id, &members, epoch);
        let rules = config.rules;
        let identity = if rules.refuse_other_epoch { identity } else { with_epoch_of_log(identity, disk) };
        let found = match wal::recover(identity, disk) {
            Err(damage) if !rules.refuse_damaged_log => wal::recover_before(identity, disk, &damage),
            found => found,
        }
        .map_err(BootError::Log)?;
        let recovery = Recovery {
            hard_state: found.hard_state,
            snapshot_index: found.snapshot_index(),
            last_index: LogIndex(found.snapshot_index().0 + found.log.len() as u64),
            bytes: disk.iter().map(|file| file.len() as u64).sum(),
            dropped_bytes: found.dropped_bytes,
            wall_ms: 0.0,
        };
        let unconfirmed = if rules.rewrite_after_failed_flush {
            found.confirmed_bytes as usize..found.valid_bytes as usize
        } else {
            0..0
        };
        let valid = disk[found.file].get(..found.valid_bytes as usize).unwrap_or_default();
        let open_disk = OpenDisk {
            file: found.file,
            keep: found.valid_bytes,
            // A log of an earlier version belongs to the members that start with it first.
            again: wal::with_members(identity, valid)
                .unwrap_or_else(|| valid.get(unconfirmed).unwrap_or_default().to_vec()),
        };
        let writer = Writer::after(identity, &found);
        let recovered = raft_core::Recovered { hard_state: found.hard_state, snapshot: found.snapshot, log: found.log };
        let links = Links::new(id, &members, &link_settings, config.seed);
        let mut core_outbox = CoreOutbox::default();
        let raft = Raft::boot_with(config, options, recovered, Replica::new(&rules), now, &mut core_outbox)
            .map_err(BootError::Core)?;
        let mut node = Node {
            id,
            members,
            boot,
            now,
            raft,
            core_outbox,
            writer,
            splits_hard_state: !rules.hard_state_in_one_record,
            accepts_any_epoch: !rules.refuse_other_epoch,
            writes: VecDeque::new(),
            writes_requested: 0,
            synced_bytes: 0,
            links,
            messages_sent: 0,
            inbound: InboundQueue::default(),
            bad_frames: 0,
            requests: Requests::default(),
            paused: false,
            deferred: Vec::new(),
            keeps_queue_limit: false,
            naming: None,
            names_disks: false,
            name_index: None,
            step_log: StepLog::default(),
            spare_frames: SpareFrames::default(),
            report_builder: ReportBuilder::after_boot(recovery.last_index),
        };
        node.find_name();
        for (peer, settings) in link_settings {
            if !node.members.contains(&peer) {
                node.set_link(peer, settings);
            }
        }
        if open_disk.keep > 0 {
            // A boot that crashed may have written this data only to a cache of the operating system.
            node.request_sync(None, out);
        }
        out.open_disk = Some(open_disk);
        node.flush(out);
        Ok((node, recovery))
    }

    /// Processes one input and everything that is due at `now`, and adds the output to `out`.
    ///
    /// Accepts any input in any state. If `now` is earlier than the latest time seen, the latest time counts.
    pub fn step(&mut self, now: Instant, input: NodeInput, out: &mut NodeOutbox) {
        self.handle_input(now, input, out);
        self.handle_tick(now, out);
        self.flush(out);
    }

    /// Processes one input without flushing.
    ///
    /// A host calls this for everything that has arrived, then with a tick, and then calls [`Node::flush`] once. All inputs then share
    /// one write and one append for each follower.
    pub fn handle_input(&mut self, now: Instant, input: NodeInput, out: &mut NodeOutbox) {
        if matches!(input, NodeInput::Tick) {
            return self.handle_tick(now, out);
        }
        self.step_log.record_input(now, &input);
        self.apply_input(now, input, out);
    }

    fn handle_tick(&mut self, now: Instant, out: &mut NodeOutbox) {
        if now < self.deadline() {
            return; // Nothing is due, so there is nothing to do or to record.
        }
        self.step_log.record_input(now, &NodeInput::Tick);
        self.now = self.now.max(now);
        self.tick(out);
    }

    fn apply_input(&mut self, now: Instant, input: NodeInput, out: &mut NodeOutbox) {
        self.now = self.now.max(now);
        match input {
            NodeInput::Tick => self.tick(out),
            NodeInput::Arrive { from, bytes } => {
                self.receive_frame(from, &bytes);
                self.spare_frames.keep(bytes);
            }
            NodeInput::SetLink { peer, settings } => self.set_link(peer, settings),
            NodeInput::SetInbound { peer, cut } => self.inbound.set_cut(peer, cut),
            NodeInput::AlterMessage { message, action } => self.alter_message(message, action),
            NodeInput::FireTimer if self.paused => {}
            NodeInput::FireTimer => self.step_core(Input::Expire, out),
            NodeInput::SetTiming(timing) => self.step_core(Input::SetTiming(timing), out),
            NodeInput::SetRules(rules) => {
                self.raft.set_rules(rules);
                self.splits_hard_state = !rules.hard_state_in_one_record;
                self.accepts_any_epoch = !rules.refuse_other_epoch;
            }
            NodeInput::SetOptions(options) => {
                self.raft.set_options(*options);
                self.report_builder.mark_changed();
            }
            NodeInput::KeepQueueLimit(keeps) => self.keeps_queue_limit = keeps,
            NodeInput::NameHistory(naming) => self.naming = naming,
            NodeInput::NameDisks(names) => self.names_disks = names,
            NodeInput::Rejoin => identity::rejoin(&mut self.raft, self.now, &mut self.core_outbox),
            NodeInput::GoOnAfter(term) => self.raft.rely_on_answers(self.now, term, &mut self.core_outbox),
            NodeInput::SetRevision(revision) => self.raft.set_revision(revision),
            NodeInput::SetEdits(edits) => self.edit_after_boot(edits, out),
            NodeInput::SetNextIndex(follower, index) => self.raft.set_next_index(follower, index),
            NodeInput::StepDownEarly | NodeInput::Disconnected(_) if self.paused => {}
            NodeInput::StepDownEarly => {
                self.raft.step_down_early(self.now, &mut self.core_outbox);
                self.drain_core_outbox(out);
            }
            NodeInput::Disconnected(peer) => {
                // The last messages of the peer come first.
                self.tick(out);
                self.step_core(Input::Disconnected(peer), out);
            }
            NodeInput::SetPaused(paused) => self.set_paused(paused, out),
            NodeInput::Synced { write, wall_us } if self.paused => {
                self.deferred.push(NodeInput::Synced { write, wall_us })
            }
            NodeInput::Synced { write, wall_us } => self.handle_synced(write, wall_us, out),
            NodeInput::Request { request, body } if self.paused => self.defer_request(request, body, out),
            NodeInput::Request { request, body } => self.handle_request(request, body, out),
        }
    }

    /// Adds the writes and messages to `out` that result from the inputs since the last flush.
    pub fn flush(&mut self, out: &mut NodeOutbox) {
        self.step_log.record_flush();
        if !self.paused {
            self.name_history(out);
            self.raft.flush(&mut self.core_outbox);
            self.drain_core_outbox(out);
        }
    }

    /// Returns when to give the node the next [`NodeInput::Tick`]. Each step can change this.
    #[inline]
    pub fn deadline(&self) -> Instant {
        if self.paused { Instant::NEVER } else { self.raft.deadline().min(self.inbound.next()) }
    }

    /// Returns the state of the core.
    #[inline]
    pub fn view(&self) -> View<'_, Replica> {
        self.raft.view()
    }

    /// Returns the core itself, for a search that continues from its state.
    pub fn core(&self) -> &Raft<Replica> {
        &self.raft
    }

    /// Returns how long the last write took, or how long the oldest unfinished write has taken by `now`, whichever is longer.
    #[inline]
    pub fn write_takes(&self, now: Instant) -> Duration {
        self.raft.write_takes(now)
    }

    /// Returns the queues as this node has applied them.
    #[inline]
    pub fn queues(&self) -> &FtQueue {
        self.raft.view().machine.queues()
    }

    /// Returns the node's state in a form that is small enough to send often.
    pub fn status(&self) -> Status {
        state::status(&self.view(), self.paused, self.writer.written(), self.bad_frames)
    }

    /// Returns the queues, shortened for display.
    pub fn queues_summary(&self) -> QueuesSummary {
        state::queues_summary(&self.view())
    }

    /// Returns the complete state, for a person to save and read.
    pub fn describe(&self, now: Instant) -> Description {
        state::describe(&self.view(), now, self.writer.written())
    }

    /// Returns the current position in the node's recording, with a fingerprint of the state.
    pub fn recorded(&self) -> Recorded {
        Recorded { boot: self.boot, steps: self.step_log.count(), fingerprint: self.fingerprint() }
    }

    /// Reports whether anything happened since the last report. Cheap.
    pub fn has_news(&self) -> bool {
        self.report_builder.has_news()
    }

    /// Reports whether more happened since the last report than that messages were received without any effect.
    pub fn has_urgent_news(&self) -> bool {
        self.report_builder.has_urgent_news()
    }

    /// Returns what happened since the last report, or `None` if nothing did.
    pub fn take_report(&mut self, now: Instant) -> Option<Report> {
        if !self.report_builder.has_news() {
            return None;
        }
        let pending = self.report_builder.take_report();
        let log = pending.log_changed_from.map(|from| state::log_patch(&self.view(), from));
        let queues = pending.queues_changed.then(|| self.queues_summary());
        Some(Report { now, status: self.status(), events: pending.events, log, queues })
    }

    /// Appends the events since the last report to `events`, for a host that reads everything else from the node itself.
    pub fn take_events(&mut self, events: &mut Vec<(Instant, NodeEvent)>) {
        self.report_builder.take_events(events);
    }

    /// Starts to record inputs, for [`Node::take_steps`]. If it starts right after the boot, the recording is a complete
    /// [`crate::record::Incarnation`]. For a new recorder, take the steps and call this again: [`Node::recorded`] then counts from there.
    pub fn record(&mut self) {
        self.step_log.start();
    }

    /// Returns the inputs that were recorded since the last call. Returns none if the node is not recorded.
    pub fn take_steps(&mut self) -> Vec<Step> {
        self.step_log.take_steps()
    }

    /// Makes the next report contain the complete state, for an observer that is new.
    pub fn report_everything(&mut self) {
        self.report_builder = ReportBuilder::default();
    }

    /// Returns the founders of the cluster, in rising order. [`Node::view`] has the present members.
    pub fn members(&self) -> &[NodeId] {
        &self.members
    }

    /// Moves the node to a new disk. Returns the bytes of a complete log file.
    ///
    /// The file also contains all writes that are not flushed yet. Flush the file, and then report these writes with
    /// [`NodeInput::Synced`] as usual.
    pub fn move_to_new_disk(&mut self) -> Vec<u8> {
        let view = self.raft.view();
        let (hard_state, last_index) = (self.raft.recorded_hard_state(), view.last_index());
        self.write_new_file(hard_state, last_index, hard_state).0
    }

    /// Moves the node to a copy of its disk. Returns the bytes of a complete log file, and how many of them are flushed as far as the node
    /// knows. A crash can lose the rest.
    pub fn copy_disk(&mut self) -> (Vec<u8>, usize) {
        let view = self.raft.view();
        let (hard_state, durable_index) = (view.durable_hard_state, view.durable_index);
        self.write_new_file(hard_state, durable_index, self.raft.recorded_hard_state())
    }

    /// Returns the node as it would start after a crash at this moment: only with the data that it knows to be flushed.
    ///
    /// # Errors
    /// The node refuses to boot from this data. This happens only in runs without some safety rule.
    pub fn restarted(mut self) -> Result<Node, BootError> {
        let config = self.config_for(self.boot, self.raft.config().seed);
        let (file, flushed) = self.copy_disk();
        let (mut node, _) = Node::boot(config, [&file[..flushed], &[]], self.now, &mut NodeOutbox::default())?;
        node.edit_after_boot(self.raft.edits().clone(), &mut NodeOutbox::default());
        Ok(node)
    }

    /// Returns the bytes of a log file with what the node has flushed, but no entry after `last`. The snapshot stays.
    pub fn disk_up_to(mut self, last: LogIndex) -> Vec<u8> {
        let view = self.raft.view();
        let (hard_state, last) = (view.durable_hard_state, last.min(view.durable_index));
        let (mut file, flushed) = self.write_new_file(hard_state, last, hard_state);
        file.truncate(flushed);
        file
    }

    /// Writes a new log file: first the given state, which counts as flushed, and then everything after it. Returns the bytes of the
    /// file, and how many of them count as flushed.
    fn write_new_file(&mut self, flushed: HardState, flushed_index: LogIndex, latest: HardState) -> (Vec<u8>, usize) {
        // The core delays some writes until others are finished. The new file has to contain these too. If the core requested them
        // later, they would be in the file twice.
        let delayed = self.raft.write_all();
        let mut file = Vec::new();
        let view = self.raft.view();
        let count = flushed_index.0.saturating_sub(view.snapshot_index().0) as usize;
        let (log, rest) = view.log.split_at(count.min(view.log.len()));
        // The old log had acknowledged all of this.
        self.writer.whole(view.snapshot, flushed, log, &mut file);
        let flushed_bytes = file.len();
        if latest != flushed || !rest.is_empty() {
            self.writer.batch(Some(latest), None, rest, &mut file);
        }
        if delayed.is_some() {
            self.queue_write(delayed);
        }
        let (generation, end) = (self.writer.generation(), self.writer.written());
        for write in &mut self.writes {
            (write.generation, write.end) = (generation, end);
        }
        self.synced_bytes = if self.writes.is_empty() { end } else { 0 };
        (file, flushed_bytes)
    }

    /// Sets the number of the boot, for a node that continues in another host. Its messages are numbered from 1 again.
    pub fn set_boot(&mut self, boot: u32) {
        self.boot = boot;
        self.messages_sent = 0;
    }

    /// Makes the node draw its further timeouts, and the fates of its further messages, from another seed. No recording has this step.
    pub fn reseed(&mut self, seed: u64) {
        self.raft.reseed(seed);
        self.links.reseed(seed);
    }

    /// Moves the node to another epoch of the cluster. Its log file still belongs to the old epoch; [`Node::move_to_new_disk`] returns
    /// one for the new epoch.
    pub fn set_epoch(&mut self, epoch: Epoch) {
        self.writer.set_epoch(epoch);
    }

    /// Returns the epoch of the cluster that the node belongs to.
    pub fn epoch(&self) -> Epoch {
        self.writer.identity().epoch
    }

    /// Returns the rules that the node follows.
    pub fn rules(&self) -> Rules {
        self.raft.config().rules
    }

    /// Returns the features and priorities that the node uses.
    pub fn options(&self) -> &Options {
        self.raft.options()
    }

    /// Reports whether the node is paused.
    pub fn is_paused(&self) -> bool {
        self.paused
    }

    /// Returns the settings of the outgoing links, with the peers that they lead to.
    pub fn links(&self) -> impl Iterator<Item = (NodeId, LinkSettings)> {
        self.links.settings()
    }

    /// Returns the peers to which the outgoing link is cut.
    pub fn cut_outbound(&self) -> Vec<NodeId> {
        self.links().filter(|(_, link)| link.cut).map(|(peer, _)| peer).collect()
    }

    /// Returns the peers from which the incoming link is cut.
    pub fn cut_inbound(&self) -> impl Iterator<Item = NodeId> {
        self.inbound.cut()
    }

    /// Returns the last write that the node waits for, or `None` if everything is flushed.
    pub fn awaited(&self) -> Option<WriteId> {
        self.writes.back().map(|write| write.id)
    }

    /// Returns the configuration for another boot of this member: that of this boot, with the current timing and links, and with the given
    /// boot number and seed.
    pub fn config_for(&self, boot: u32, seed: u64) -> NodeConfig {
        let raft = Config { seed, ..self.raft.config().clone() };
        NodeConfig {
            raft,
            boot,
            epoch: self.epoch(),
            links: self.links.settings().collect(),
            options: self.options().clone(),
        }
    }

    /// Returns a fingerprint of the complete state: the CRC-32 of [`Node::save`] without the revision of the core.
    pub fn fingerprint(&self) -> u32 {
        crc32fast::hash(&codec::encode(self))
    }

    /// Returns the latest time that the node was given.
    pub fn now(&self) -> Instant {
        self.now
    }

    /// Returns how many messages the node has sent since its boot. They are numbered from 1.
    pub fn messages_sent(&self) -> u64 {
        self.messages_sent
    }

    /// Returns the number of this boot of the member.
    pub fn boot_number(&self) -> u32 {
        self.boot
    }
}

/// Returns the identity with the epoch of the log, for a node that accepts any epoch.
fn with_epoch_of_log(identity: Identity, disk: Files<'_>) -> Identity {
    match wal::recover(identity, disk).map_err(|damage| damage.what) {
        Err(wal::Flaw::OtherEpoch { found, .. }) => Identity { epoch: found, ..identity },
        _ => identity,
    }
}
