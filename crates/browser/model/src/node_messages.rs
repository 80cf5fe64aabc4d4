//! Messages from the nodes.

use node::admin::ADMIN_NUMBER;
use node::batch::Batch;
use node::client::number_of;
use node::protocol::{Boot, FromNode, NodeEvent, Recovery, Remedy, Report, Storage};
use page_protocol::{Question, Request};
use raft_core::{Event, NodeId, Options};
use rand::Rng;

use super::Model;
use super::alarms::Alarm;
use super::effect::{Effect, Ticket};
use super::nodes::Fault;
use crate::state::settings::lateness::{Lateness, TooBusy};
use crate::state::stage::live_story::StoryInput;

/// What the page knows about a computer that is too slow for the timers.
#[derive(Default)]
pub(super) struct Slowness {
    /// The delays of the Workers' timers.
    lateness: Lateness,
    too_busy: Option<TooBusy>,
    has_warned_of_disks: bool,
}

impl Model {
    pub(super) fn handle_batch(&mut self, id: NodeId, batch: Batch<FromNode>, segments: u32) {
        if !self.fleet.is_running(id) {
            return;
        }
        self.fleet.note_segments(id, segments);
        self.clock.witness(self.wall_ms, batch.sent_at);
        self.read_clock();
        if batch.messages.is_empty() {
            self.fleet.note_reported(id, batch.sent_at);
            self.note(StoryInput::Reported(id, batch.sent_at));
        }
        let is_for_clients = |message: &FromNode| matches!(message, FromNode::Reply { .. } | FromNode::Leading { .. });
        let concerns_clients = batch.messages.iter().any(is_for_clients);
        for message in batch.messages {
            self.handle_node_message(id, message);
        }
        if concerns_clients {
            self.serve_clients();
        }
        self.later(|parts| parts.after_batch);
    }

    fn handle_node_message(&mut self, id: NodeId, message: FromNode) {
        match message {
            FromNode::Ready { build, wall_ms, boot } => self.worker_is_ready(id, &build, wall_ms, boot),
            FromNode::Booted { storage, recovery } => self.node_booted(id, storage, recovery),
            FromNode::Refused { why, remedy } => self.node_died(id, why, remedy),
            FromNode::Died { message } => match self.later {
                Some(parts) => (parts.explain_failure)(self, id, message),
                None => self.node_died(id, message, Remedy::Restart),
            },
            FromNode::Report(report) => self.node_reports(id, *report),
            FromNode::Reply { request, reply } if number_of(request) == ADMIN_NUMBER => {
                self.changes.replies.push((id, request, reply));
            }
            FromNode::Reply { request, reply } => self.clients.receive(self.now, id, request, reply),
            FromNode::Recorded { request, recorded } => {
                self.ask_prepared(Ticket(request.0 as u32), Question::Check { node: id, recorded });
            }
            FromNode::Late { wall_us } => {
                let late_ms = wall_us as f64 / 1000.0;
                self.slowness.lateness.add(self.wall_ms, late_ms, &self.settings);
                self.check_lateness();
                // A calm page draws no frames by itself.
                if self.slowness.too_busy.is_some() {
                    self.redraw();
                }
            }
            FromNode::Room { lacking } => self.room_changed(id, lacking),
            FromNode::NoFiles { why } => {
                let boot = self.fleet.boot_number(id);
                self.effect(Effect::LookForLogs { id, boot, why });
            }
            FromNode::Leading { term } => self.clients.leading(self.now, id, term),
        }
    }

    /// Boots the node of a Worker whose code runs. A server process has no `build`, and counts its boots itself.
    fn worker_is_ready(&mut self, id: NodeId, build: &str, worker_wall_ms: f64, counted: Option<u32>) {
        let boot = counted.unwrap_or(self.fleet.boot_number(id));
        self.fleet.set_boot_number(id, boot);
        self.live.set_boot_number(id, boot);
        self.note(StoryInput::Booting(id));
        if !build.is_empty() && build != self.build {
            let why = format!(
                "the page is build {}, but the code of the nodes is build {build}. Reload the page without its cache.",
                self.build
            );
            return self.node_died(id, why, Remedy::Reload);
        }
        let boot = Boot {
            options: self.options_of(id),
            id,
            members: self.members().into_iter().take(self.founders()).collect(),
            timing: self.settings.timing(),
            rules: self.live.rules,
            compact_after: self.settings.snapshot_entries,
            boot,
            epoch: self.home.epoch,
            seed: self.random.next_u64(),
            clock: self.clock_setting(),
            ahead_ms_least: worker_wall_ms - self.wall_ms,
            directory: match self.home.in_memory.clone() {
                Some(why) => Err(why),
                None => Ok(self.log_directory().unwrap_or_default()),
            },
            links: Vec::new(),
            resume: self.take_resume(id),
        };
        self.boot_worker(boot);
    }

    /// Returns the options of one node of the live cluster.
    pub(super) fn options_of(&self, id: NodeId) -> Options {
        let known = self.live.node(id).map(|node| node.empty_disk).unwrap_or_default();
        Options {
            // The cluster can continue the run of an earlier release.
            empty_disk: known.without_guesses(),
            ..self.live.options.clone()
        }
    }

    fn node_booted(&mut self, id: NodeId, storage: Storage, recovery: Recovery) {
        let before = self.live.node(id).and_then(|node| node.status.as_ref());
        let had_files = before.is_some_and(|status| status.disk_bytes > 0);
        if storage == Storage::Opfs && recovery.bytes == 0 && had_files {
            self.request(Request::RewriteFiles);
            self.notify_of_live(format!(
                "{id} has lost its files, because the site's data was cleared. It has forgotten its term, its vote and its log. It starts with an empty log and gets the entries from the other nodes. If a majority loses its files, acknowledged writes may be lost."
            ));
        }
        self.live.booted(id, storage, recovery);
        self.answer_restarts(id, Ok(()));
        self.clients.node_up(self.now, id);
        self.serve_clients();
        self.stop_awaiting(id);
        // The node counts as down until it has read its disk.
        self.mark_fault(Fault::Crash(id), None);
        self.announce_event(format!("{id} started"));
        self.touch();
    }

    fn node_reports(&mut self, id: NodeId, report: Report) {
        for (_, event) in &report.events {
            match event {
                NodeEvent::Raft(Event::BecameLeader { term, .. }) => self.announce_event(format!("{id} leads {term}")),
                NodeEvent::Raft(Event::CommitAdvanced { to, copies, .. })
                    if !copies.is_empty() && !self.shows_sentences() =>
                {
                    self.effect(Effect::AnnounceCommit(*to));
                }
                _ => {}
            }
        }
        let reported_at = report.now;
        self.note(StoryInput::Report(id, Box::new(report.clone())));
        if self.live.report(id, report) {
            self.follow_members_of_sides();
            self.touch();
        }
        // This warning comes once, until a person changes the timers or the speed.
        if !self.slowness.has_warned_of_disks
            && let Some(slow) = self.live.standstill(reported_at, self.settings.timing().election_min)
        {
            self.slowness.has_warned_of_disks = true;
            self.notify_of_live(format!("{slow} A slower speed helps, too."));
        }
    }

    /// Stores that a node has no disk space, or has some again.
    fn room_changed(&mut self, id: NodeId, lacking: Option<String>) {
        if lacking.is_some() {
            self.set_alarm(Alarm::Storage, 0.0);
        } else {
            // The flush took long because it waited for space, not because the disk is slow.
            self.forget_slow_disks();
        }
        self.live.set(id, |node| node.lacks_room = lacking);
        self.touch();
    }

    /// Returns the warning while the computer is too busy for the timers.
    pub fn too_busy(&self) -> Option<TooBusy> {
        self.slowness.too_busy
    }

    pub(super) fn check_lateness(&mut self) {
        self.slowness.too_busy = self.slowness.lateness.too_busy(self.wall_ms, &self.settings);
    }

    /// Forgets what was too slow, because the timers or the speed have changed.
    pub(super) fn forget_slowness(&mut self) {
        self.forget_slow_disks();
        self.slowness.lateness.forget();
        self.check_lateness();
    }

    fn forget_slow_disks(&mut self) {
        self.live.forget_slow_disks(self.now);
        self.slowness.has_warned_of_disks = false;
    }
}
