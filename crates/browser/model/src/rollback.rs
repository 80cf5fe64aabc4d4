//! The page's part of a rollback of the real cluster.
//!
//! 1. The recorder writes the logs for the new epoch, while the cluster still runs.
//! 2. [`Model::stop_for_rollback`] ends all Workers and answers all clients.
//! 3. The recorder changes the epoch record.
//! 4. [`Model::resume`] starts the Workers from the rebuilt states. If step 3 failed, [`Model::cancel_rollback`] starts them from
//!    their own disks.

use node::Epoch;
use node::protocol::{Resume, ToNode};
use page_protocol::{Request, Resumed, ToRecorder};
use raft_core::{Instant, NodeId};
use story::journal::{Author, ToldAct};
use story::recovery::has_nothing_to_decide;

use super::Model;
use super::effect::{Effect, LaterEffect};
use crate::state::stage::live_story::{Restart, StoryInput};

/// The pause between two requests for a recovery, in wall milliseconds. The recorder may not know the latest starts at the first.
const ASKS_EVERY_MS: f64 = 500.0;

/// The state of a rollback.
#[derive(Default)]
pub(super) struct Rollback {
    /// `Some` from the end of the Workers until they are started again.
    stopped: Option<Stopped>,
    /// The state or log from which a node starts next, if not from its own disk.
    resumes: Vec<(NodeId, Resume)>,
    /// The nodes that are still starting afterwards. Time stands still until this list is empty.
    awaited: Vec<NodeId>,
    /// When the page last asked the recorder for a recovery without a question, in wall milliseconds.
    recovery_asked_wall_ms: f64,
}

struct Stopped {
    /// The nodes that ran.
    ran: Vec<NodeId>,
    reason: Restart,
}

impl Model {
    /// Returns the state from which a node must start, if not from its disk. Returns it only once.
    pub(super) fn take_resume(&mut self, id: NodeId) -> Option<Resume> {
        let resumes = &mut self.rollback.resumes;
        let position = resumes.iter().position(|(node, _)| *node == id)?;
        Some(resumes.swap_remove(position).1)
    }

    /// Checks that no rollback is in progress.
    pub(super) fn check_no_rollback(&self) -> Result<(), String> {
        match self.rollback.stopped {
            None => Ok(()),
            Some(_) => Err("the cluster is being rolled back; wait until it is done".to_owned()),
        }
    }

    /// Reports whether time waits for nodes that are still starting after a rollback.
    pub(super) fn awaits_nodes(&self) -> bool {
        !self.rollback.awaited.is_empty()
    }

    /// Stops waiting for a node, because it has started or never will.
    pub(super) fn stop_awaiting(&mut self, id: NodeId) {
        if self.rollback.awaited.contains(&id) {
            self.rollback.awaited.retain(|node| *node != id);
            self.run_unless_awaiting();
        }
    }

    /// Ends all Workers and answers all clients. From now on, nothing more is acknowledged in this epoch. A recovery has no instant `to`.
    pub(super) fn stop_for_rollback(&mut self, to: Option<Instant>) {
        let mut ran = self.members();
        ran.retain(|id| self.fleet.is_running(*id));
        let work = self.clients.replace_all(self.now, self.wall_ms, to);
        self.rollback.stopped = Some(Stopped {
            ran: ran.clone(),
            reason: if to.is_some() { Restart::Rollback } else { Restart::Recovery },
        });
        self.record_client_events(work.events);
        self.send_client_events();
        // If the rollback fails, the journal goes on, and must not list these calls as open.
        self.note_records(work.records);
        for id in ran {
            let crashed = self.crash_node(id, Author::Page);
            self.report(crashed);
        }
        let boots = self.fleet.boots();
        self.send_to_recorder(ToRecorder::Stopped { boots });
        self.deliver_all(work.answers);
        self.give_up_member_changes();
        self.find_queue_of_load();
        self.touch();
    }

    /// Starts the Workers from the rebuilt states. Nodes that were down at that instant stay down.
    pub(super) fn resume(&mut self, at: Instant, epoch: Epoch, mut nodes: Vec<Resumed>) {
        let reason = self.rollback.stopped.take().map(|stopped| stopped.reason);
        self.rollback.resumes.clear();
        self.rollback.awaited.clear();
        self.home.epoch = epoch;
        // Without files, the recorder sends the new logs along. An undo has none: it returns to the logs of the epoch before.
        let new_log = |node: &mut Resumed| Some((node.id, node.from.as_mut()?.file.take()?));
        let logs = Vec::from_iter(nodes.iter_mut().filter(|_| self.home.in_memory.is_some()).filter_map(new_log));
        if !logs.is_empty() {
            self.effect(Effect::KeepLogs(epoch, logs));
        }
        self.set_time(at);
        self.note(StoryInput::Resumed(reason.unwrap_or(Restart::Rollback)));
        self.set_node_count(nodes.len());
        // The last reports belong to undone history.
        for id in self.members() {
            self.live.forget(id);
        }
        self.live.forget_configuration();
        for node in &nodes {
            self.restore_settings_and_links(node);
        }
        for node in nodes {
            let id = node.id;
            if let Some(from) = node.from.filter(|from| node.runs || from.file.is_some()) {
                self.rollback.resumes.push((id, from));
            }
            if !node.runs {
                if let Some(disk) = node.disk {
                    self.live.set(id, |known| {
                        (known.status, known.snapshot_index, known.log) =
                            (disk.status, disk.log.from.prev(), disk.log.entries)
                    });
                }
                continue;
            }
            self.rollback.awaited.push(id);
            self.start_node_unasked(id);
            if node.paused {
                self.note_act(Author::Page, ToldAct::SetPaused(id, true));
                self.send_to_node(id, ToNode::SetPaused(true));
                self.live.set(id, |node| node.paused = true);
            }
        }
        self.run_unless_awaiting();
        self.serve_clients();
    }

    fn restore_settings_and_links(&mut self, node: &Resumed) {
        self.live.options = node.options.clone();
        self.live.set(node.id, |known| {
            known.empty_disk = node.options.empty_disk;
            known.isolated = false;
        });
        let from = node.id;
        for to in self.members() {
            let cut = node.cut.contains(&to);
            if cut || self.live.is_cut(from, to) {
                self.note_act(Author::Page, ToldAct::Link { from, to, cut });
            }
            self.tell_link_ends(from, to, &|link| link.cut = cut);
        }
        self.show_cuts_of(from);
    }

    /// Restarts the nodes from their own disks, because the rollback failed.
    pub(super) fn cancel_rollback(&mut self, why: String) {
        self.notify(why);
        let ran = self.rollback.stopped.take().map(|stopped| stopped.ran);
        for id in ran.unwrap_or_default() {
            self.start_node_unasked(id);
        }
        self.serve_clients();
    }

    /// Goes on after the recorder has stopped during a rollback. The epoch record says whether the rollback took effect.
    pub(super) fn finish_interrupted_rollback(&mut self) {
        if self.rollback.stopped.is_some() {
            self.later_effect(LaterEffect::FindEpoch);
        }
    }

    pub(super) fn found_epoch(&mut self, found: Result<Epoch, String>) {
        match found {
            Ok(epoch) => {
                self.home.epoch = epoch;
                self.cancel_rollback(format!("The cluster continues in {epoch}."));
            }
            Err(why) => self.notify(format!("The nodes were not started: {why}.")),
        }
    }

    /// Starts the nodes of a page that has just opened: from these states, or else all that are not `down`.
    pub(super) fn start_initial_nodes(&mut self, down: &[NodeId], states: Option<(Instant, Vec<Resumed>)>) {
        if let Some((at, nodes)) = states {
            return self.resume(at, self.home.epoch, nodes);
        }
        for id in self.members() {
            if !down.contains(&id) && !self.fleet.is_running(id) {
                self.start_node_unasked(id);
            }
        }
    }

    /// Asks the recorder for a recovery without a question, if the logs are in memory or none is left.
    pub(super) fn recover_if_nothing_to_decide(&mut self) {
        let is_due = self.wall_ms - self.rollback.recovery_asked_wall_ms >= ASKS_EVERY_MS;
        if is_due && self.rollback.stopped.is_none() && has_nothing_to_decide(&self.live) {
            self.rollback.recovery_asked_wall_ms = self.wall_ms;
            let running = self.live.nodes().filter(|node| node.runs());
            self.request(Request::RecoverLive(running.map(|node| node.id).collect()));
        }
    }
}
