//! Messages from the nodes.

use leptos::prelude::*;
use node::admin::ADMIN_NUMBER;
use node::client::number_of;
use node::protocol::{Boot, FromNode, NodeEvent, Recovery, Remedy, Report, Storage};
use page_protocol::Question;
use raft_core::{Event, Instant, NodeId, Options, Rules};
use story::cluster::Cluster;

use super::App;
use crate::control::browser::announcer;
use crate::control::browser::{self, wall_ms};
use crate::control::nodes::fleet::{self, FromWorker};
use crate::state::settings::lateness::TooBusy;
use crate::state::stage::live_story::Input;

impl App {
    /// Handles a message from a Worker, or its end. Ignores earlier boots.
    pub(super) fn handle_message(&self, id: NodeId, boot: u32, from: FromWorker) {
        if !self.fleet.borrow().is_current(id, boot) {
            return;
        }
        let data = match from {
            FromWorker::Message(data) => data,
            FromWorker::Died(message) => return self.node_died(id, boot, message, Remedy::Restart),
        };
        match fleet::read(&data) {
            Ok(batch) => {
                self.clock.borrow_mut().witness(wall_ms(), batch.sent_at);
                if batch.messages.is_empty() {
                    self.fleet.borrow().note_reported(id, batch.sent_at);
                    self.note(self.now(), Input::Reported(id, batch.sent_at));
                }
                let answers = |message: &FromNode| matches!(message, FromNode::Reply { .. } | FromNode::Leading { .. });
                let serves = batch.messages.iter().any(answers);
                for message in batch.messages {
                    self.handle_node_message(id, boot, message);
                }
                if serves {
                    self.serve_clients();
                }
                self.changes.after_message.get()(self);
                self.tell_reports();
            }
            Err(why) => self.node_died(
                id,
                boot,
                format!("its Worker sent a message that cannot be decoded: {why}"),
                Remedy::Reload,
            ),
        }
        browser::catch_up();
    }

    fn handle_node_message(&self, id: NodeId, boot: u32, message: FromNode) {
        match message {
            FromNode::Ready {
                build,
                wall_ms: of_worker_ms,
                boot: counted,
            } => {
                let boot = counted.unwrap_or(boot);
                self.fleet.borrow_mut().set_boot_number(id, boot);
                self.live.borrow_mut().set_boot_number(id, boot);
                self.note(self.now(), Input::Booting(id));
                let mut booting = self.boot_message(id);
                booting.ahead_ms_least = of_worker_ms - booting.clock.wall_ms;
                booting.resume = self.take_resume(id);
                let is_recorded = self.recorder.borrow().failed().is_none();
                let attached = self.fleet.borrow_mut().boot(id, &build, booting, is_recorded);
                let attached = attached.map(|tape| {
                    if let Some(port) = tape {
                        self.attach_recorder(id, boot, &port);
                    }
                });
                if let Err(why) = attached {
                    self.node_died(id, boot, why, Remedy::Reload);
                }
            }
            FromNode::Booted { storage, recovery } => self.node_booted(id, storage, recovery),
            FromNode::Refused { why, remedy } => self.node_died(id, boot, why, remedy),
            FromNode::Died { message } => self.node_died(id, boot, message, Remedy::Restart),
            FromNode::Report(report) => self.node_reports(id, *report),
            FromNode::Reply { request, reply } if number_of(request) == ADMIN_NUMBER => {
                self.changes.replies.borrow_mut().push((id, request, reply));
            }
            FromNode::Reply { request, reply } => {
                let now = self.now();
                self.clients.borrow_mut().receive(now, id, request, reply);
            }
            FromNode::Recorded { request, recorded } => {
                let question = Question::Check { node: id, recorded };
                self.recorder.borrow_mut().ask_prepared(request.0 as u32, question);
            }
            FromNode::Late { wall_us } => {
                let settings = self.signals.settings.get_untracked();
                let mut lateness = self.lateness.borrow_mut();
                lateness.add(wall_ms(), wall_us as f64 / 1000.0, &settings);
                // A calm page draws no frames by itself.
                if lateness.too_busy(wall_ms(), &settings).is_some() {
                    self.redraw();
                }
            }
            FromNode::Room { lacking } => self.room_changed(id, lacking),
            FromNode::NoFiles { why } => self.handle_missing_files(id, boot, why),
            FromNode::Leading { term } => {
                let now = self.now();
                self.clients.borrow_mut().leading(now, id, term);
            }
        }
    }

    /// Stores the rules of the live cluster, for nodes that start later and for the views.
    pub(super) fn note_rules(&self, rules: Rules) {
        self.fleet.borrow_mut().rules = rules;
        self.live.borrow_mut().set_rules(rules);
    }

    /// Returns the options of one node of the live cluster.
    pub(super) fn options_of(&self, id: NodeId) -> Options {
        let live = self.live.borrow();
        let known = live.node(id).map(|node| node.empty_disk).unwrap_or_default();
        Options {
            // The cluster can continue the run of an earlier release.
            empty_disk: known.without_guesses(),
            ..live.options.clone()
        }
    }

    fn boot_message(&self, id: NodeId) -> Boot {
        let settings = self.signals.settings.get_untracked();
        Boot {
            options: self.options_of(id),
            id,
            members: Vec::new(),
            timing: settings.timing(),
            rules: Rules::default(),
            compact_after: settings.snapshot_entries,
            boot: 0,
            epoch: self.slot.epoch.get(),
            seed: browser::seed(),
            clock: self.clock.borrow_mut().setting(wall_ms()),
            ahead_ms_least: 0.0,
            directory: match self.slot.in_memory() {
                Some(why) => Err(why),
                None => Ok(self.slot.directory(settings.nodes).unwrap_or_default()),
            },
            links: Vec::new(),
            resume: None,
        }
    }

    fn node_booted(&self, id: NodeId, storage: Storage, recovery: Recovery) {
        let now = self.now();
        let had_files = |cluster: &Cluster| {
            let before = cluster.node(id).and_then(|node| node.status.as_ref());
            before.is_some_and(|status| status.disk_bytes > 0)
        };
        if storage == Storage::Opfs && recovery.bytes == 0 && had_files(&self.live.borrow()) {
            self.notify_of_live(format!(
                "{id} has lost its files, because the site's data was cleared. It has forgotten its term, its vote and its log. It starts with an empty log and gets the entries from the other nodes. If a majority loses its files, acknowledged writes may be lost."
            ));
        }
        self.live.borrow_mut().booted(id, storage, recovery);
        self.fleet.borrow_mut().settle(id, Ok(()));
        self.clients.borrow_mut().node_up(now, id);
        self.serve_clients();
        self.arrived(id);
        // The node counts as down until it has read its disk.
        self.end_fault(now, super::acts::crash_key(id));
        self.announce_event(&format!("{id} started"));
        self.touch();
    }

    /// Returns the warning while the computer is too busy for the timers.
    pub(crate) fn too_busy(&self) -> Option<TooBusy> {
        let settings = self.signals.settings.get_untracked();
        self.lateness.borrow_mut().too_busy(wall_ms(), &settings)
    }

    /// Warns that the disks are too slow for the timers: once, until a person changes the timers or the speed.
    fn warn_of_slow_disks(&self, now: Instant) {
        let shortest = self
            .signals
            .settings
            .with_untracked(|settings| settings.timing().election_min);
        if !self.timers.warned_of_slow_disks.get()
            && let Some(slow) = self.live.borrow().standstill(now, shortest)
        {
            self.timers.warned_of_slow_disks.set(true);
            self.notify_of_live(format!("{slow} A slower speed helps, too."));
        }
    }

    fn node_reports(&self, id: NodeId, report: Report) {
        for (_, reported) in &report.events {
            if let NodeEvent::Raft(event) = reported {
                match event {
                    Event::BecameLeader { term, .. } => self.announce_event(&format!("{id} leads {term}")),
                    Event::CommitAdvanced { to, copies, .. } if !copies.is_empty() && !self.shows_sentences() => {
                        announcer::announce_commit(*to)
                    }
                    _ => {}
                }
            }
        }
        let now = report.now;
        self.note(self.now(), Input::Report(id, Box::new(report.clone())));
        if self.live.borrow_mut().report(id, report) {
            self.touch();
        }
        self.warn_of_slow_disks(now);
    }
}
