//! Rolls the live cluster back to the shown instant, undoes that, and starts separate clusters from opened runs.
//!
//! A rollback has these steps, in a new epoch:
//!
//! 1. The page shows what the rollback will undo, and a person confirms it (`rollback_cost.rs`, `Recording::go_live`).
//! 2. The host writes and flushes the logs of *all* members for the new epoch. The cluster keeps running ([`FileCommand::Prepare`]).
//! 3. The page terminates all Workers and answers its clients ([`FromRecorder::Stop`], answered by `ToRecorder::Stopped`).
//! 4. The host writes the epoch record ([`FileCommand::Commit`]). **This is the commit point**: after a failure before it, the old epoch is
//!    still in force.
//! 5. The page starts the Workers from the rebuilt states ([`FromRecorder::Resume`]).
//!
//! An undo needs only steps 3 to 5: the old logs still exist. Either way, a new live run starts on the timeline. It continues from the earlier
//! runs like a branch, and if those are deleted, it starts at the instant of the rollback.

mod members;
mod recovery;
mod separate_clusters;

use std::collections::BTreeMap;

use node::Epoch;
use node::clock::{Clock, ClockSetting};
use node::epoch_record::EpochRecord;
use node::protocol::{AdminRequest, Resume};
use node::{Node, NodeConfig, NodeOutbox};
use page_protocol::{ConfirmableAction, Confirmation, FromRecorder, LIVE, OtherCluster, Resumed, RunId};
use raft_core::{COMPACT_AFTER_ENTRIES, Config, Instant, NodeId, Options, Rules, Timing};

use super::Recording;
use crate::run::Run;

/// A file operation that the host has to carry out. If a method is named, the host reports the result with it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FileCommand {
    /// Write the logs of a new epoch, which is not in force yet. Result: [`Recording::prepared`].
    Prepare {
        /// The cluster's directory.
        home: String,
        /// The epoch record to write first. The current epoch stays in force, but the last rollback cannot be undone any more.
        record: EpochRecord,
        /// The new epoch.
        epoch: Epoch,
        /// The founders, which the header of each log names.
        founders: Vec<NodeId>,
        /// The log of every member. For `None`, copy the member's log from the current epoch.
        logs: Vec<(NodeId, Option<Vec<u8>>)>,
    },
    /// Write the epoch record: the commit point. Result: [`Recorder::committed`](crate::Recorder::committed).
    Commit {
        /// The cluster's directory.
        home: String,
        /// The current record, which has to stay in force if the write fails.
        from: EpochRecord,
        /// The new record.
        to: EpochRecord,
    },
    /// Create a separate cluster. Result: [`Recording::begun`].
    Begin {
        /// The title that the page shows.
        title: String,
        /// The epoch record of the new cluster.
        record: EpochRecord,
        /// The number of its founders.
        founders: u8,
        /// The log of every member.
        logs: Vec<(NodeId, Vec<u8>)>,
    },
    /// Delete a separate cluster. Result: [`Recording::deleted`].
    Delete {
        /// The name of the cluster.
        cluster: String,
    },
    /// Save the runs for the next visit. Result: [`Recorder::kept`](crate::Recorder::kept).
    Keep {
        /// The cluster's directory.
        home: String,
        /// The number of the saved visit, which selects one of two files.
        number: u64,
        /// The content of the file.
        bytes: Vec<u8>,
    },
    /// Write the epoch record again, because it was deleted.
    Rewrite {
        /// The cluster's directory.
        home: String,
        /// The current epoch record.
        record: EpochRecord,
    },
    /// Delete the files of epochs that the epoch record does not need.
    Tidy {
        /// The cluster's directory.
        home: String,
        /// The current epoch record.
        record: EpochRecord,
    },
}

/// The files and epochs of the page's cluster, and the current rollback.
#[derive(Debug, Default)]
pub(crate) struct RollbackState {
    /// The cluster's directory; `None` if its logs are in memory.
    pub(crate) home: Option<String>,
    /// The epoch record as it was last written or read.
    pub(super) epochs: EpochRecord,
    /// Whether `epochs` was read, or the cluster has no files.
    is_known: bool,
    /// The question that the page shows.
    pub(crate) confirmation: Option<Confirmation>,
    transition: Option<Transition>,
    pub(crate) commands: Vec<FileCommand>,
    pub(super) clusters: Vec<OtherCluster>,
    /// The live run that the last rollback or undo ended, and the boots whose late inputs still belong to it.
    undone_run: Option<(RunId, Vec<(NodeId, u32)>)>,
    /// The live run before the last rollback. An undo continues from it.
    run_before: Option<RunId>,
    /// Which members ran before the last rollback, which were paused, and which links were cut. An undo restores this.
    state_before: Vec<Resumed>,
    /// The members that were started again and have not reported yet.
    starting: Vec<NodeId>,
    /// Whether the clock still shows the time before the rollback.
    clock_is_outdated: bool,
    /// The logs that the host copied for members that have never run on this page, each with its epoch.
    copied_logs: BTreeMap<NodeId, (Epoch, Vec<u8>)>,
}

/// A rollback, an undo or the creation of a separate cluster, until it is complete.
#[derive(Debug)]
struct Transition {
    /// The new epoch record.
    to: EpochRecord,
    /// The instant at which the cluster continues.
    at: Instant,
    /// The run from which the cluster continues, and its name; `None` for an undo.
    from: Option<(RunId, String)>,
    nodes: Vec<Resumed>,
    /// The requests that the page has to make again.
    requests: Vec<AdminRequest>,
    /// `Some` if the cluster founds a new history.
    recovery: Option<recovery::Recovery>,
}

impl RollbackState {
    /// Notes that a node has reported. Returns whether it was the last one that was started after a rollback: the run can start then, and does not
    /// wait for members that stay down.
    pub(super) fn was_last_to_start(&mut self, node: NodeId) -> bool {
        let awaited = self.starting.len();
        self.starting.retain(|id| *id != node);
        awaited > 0 && self.starting.is_empty()
    }
}

impl Recording {
    /// Sets the directory of the page's cluster; `None` if its logs are in memory.
    pub fn set_directory(&mut self, home: Option<String>) {
        self.rollback.is_known = home.is_none();
        self.rollback.home = home;
    }

    /// Sets the epoch record of the page's cluster, or why it cannot be read, and the list of separate clusters.
    pub fn set_epoch_record(&mut self, record: Result<EpochRecord, String>, clusters: Vec<OtherCluster>) {
        self.rollback.clusters = clusters;
        self.view.panel_is_stale = true;
        match record {
            Ok(record) => {
                self.rollback.epochs = record;
                self.rollback.is_known = true;
                self.tidy();
            }
            Err(why) => self.notify(format!("The live cluster cannot be rolled back: {why}.")),
        }
    }

    /// Returns the file operations for the host, in order, and forgets them.
    pub fn take_file_commands(&mut self) -> Vec<FileCommand> {
        std::mem::take(&mut self.rollback.commands)
    }

    /// Writes the epoch record again after the site's data was cleared. Without it, the next visit would take the new
    /// logs for leftovers.
    pub(crate) fn rewrite_epoch_record(&mut self) {
        let rollback = &mut self.rollback;
        // A rollback writes a record of its own.
        if let Some(home) = rollback.home.clone().filter(|_| rollback.is_known && rollback.transition.is_none()) {
            // The logs of the previous epoch are gone, too.
            rollback.epochs = rollback.epochs.without_undo();
            let record = rollback.epochs;
            rollback.commands.push(FileCommand::Rewrite { home, record });
            self.view.panel_is_stale = true;
        }
    }

    fn tidy(&mut self) {
        if let Some(home) = self.rollback.home.clone() {
            let record = self.rollback.epochs;
            self.rollback.commands.push(FileCommand::Tidy { home, record });
        }
    }

    pub(crate) fn ask(&mut self, action: ConfirmableAction, text: String) {
        self.rollback.confirmation = Some(Confirmation { action, text });
        self.view.panel_is_stale = true;
    }

    /// Starts the rollback that a person confirmed: rebuilds all members at the shown instant and has their logs written.
    pub(crate) fn go_live(&mut self) {
        self.rollback.confirmation = None;
        self.view.panel_is_stale = true;
        if self.refuses_changed_raft() {
            return;
        }
        let (run, at) = self.shown();
        let (id, name, is_own) = (run.id, run.name.clone(), run.may_replace_live(at));
        if let Err(why) = self.check_ready(is_own) {
            return self.notify(why);
        }
        let to = if is_own {
            self.rollback.epochs.after_rollback()
        } else {
            EpochRecord::default().after_rollback().without_undo()
        };
        let founders = self.founders_at(run, &self.run_at(run, at).checked_run.tape.cluster_at(at));
        let (mut logs, mut nodes) = (Vec::new(), Vec::new());
        for (mut node, mut resumed) in self.members_at(&self.runs[&id], at) {
            let log = match &mut node {
                Some(node) => {
                    node.set_epoch(to.present);
                    Some(node.move_to_new_disk())
                }
                None => self.copied_log(resumed.id, to.present).filter(|_| is_own),
            };
            logs.push((resumed.id, log));
            let state = node.filter(|_| resumed.runs).map(|node| node.save());
            resumed.from = Some(Resume { file: None, state });
            nodes.push(resumed);
        }
        let from = Some((id, name.clone()));
        let requests = self.requests_to_repeat(&self.runs[&id], at);
        self.rollback.transition = Some(Transition { to, at, from, nodes, requests, recovery: None });
        if is_own {
            self.prepare(to, logs);
        } else {
            self.create_separate_cluster(&name, to, founders, logs);
        }
    }

    /// Reports whether Raft has been changed up to the shown instant, and then tells the person that no real cluster
    /// can continue from there. Switching a rule on again does not help, because it repairs nothing.
    pub(super) fn refuses_changed_raft(&mut self) -> bool {
        let (run, at) = self.shown();
        let why = if run.is_edited() {
            "A line of Raft is edited in this run, so no real cluster can continue it. Act here instead: \
             that starts a simulated branch."
        } else if !run.rules_off(at).is_empty() {
            "A rule has been off in this run, so no real cluster can continue it. Act here instead: that \
             starts a simulated branch."
        } else {
            return false;
        };
        self.rollback.confirmation = None;
        self.view.panel_is_stale = true;
        self.notify(why.to_owned());
        true
    }

    /// Checks that a rollback or an undo can start, or returns a notice. A separate cluster needs no epoch of this one.
    fn check_ready(&self, is_own: bool) -> Result<(), String> {
        if self.rollback.transition.is_some() {
            Err("A rollback is already in progress. Wait until it is complete.".to_owned())
        } else if !self.rollback.is_known && (is_own || self.rollback.home.is_none()) {
            Err("The page has not read the epoch of your cluster yet. Try again in a moment.".to_owned())
        } else {
            self.require_room(1)
        }
    }

    /// Returns the log of a member that never ran on this page, moved to this epoch, if an earlier rollback copied it.
    fn copied_log(&self, id: NodeId, epoch: Epoch) -> Option<Vec<u8>> {
        let (of, log) = self.rollback.copied_logs.get(&id)?;
        carry_over(&self.founders, id, [log, &[]], *of, epoch).ok()
    }

    /// Has the logs of the new epoch written. In memory, there is nothing to write.
    fn prepare(&mut self, to: EpochRecord, logs: Vec<(NodeId, Option<Vec<u8>>)>) {
        match self.rollback.home.clone() {
            Some(home) => {
                // This makes the previous rollback final: only the files of one other epoch are kept.
                if self.rollback.epochs.previous.is_some() {
                    self.rollback.epochs = self.rollback.epochs.without_undo();
                }
                self.rollback.commands.push(FileCommand::Prepare {
                    home,
                    record: self.rollback.epochs,
                    epoch: to.present,
                    founders: self.founders.clone(),
                    logs,
                });
            }
            None => {
                // Without files, the page gets the logs, and has them kept in the tab.
                if let Some(transition) = &mut self.rollback.transition {
                    for (resumed, (_, log)) in transition.nodes.iter_mut().zip(logs) {
                        if let Some(from) = &mut resumed.from {
                            from.file = Some(log.unwrap_or_default());
                        }
                    }
                }
                self.prepared(Ok(Vec::new()));
            }
        }
    }

    /// Handles the result of [`FileCommand::Prepare`]: the logs that the host copied, in the new epoch, or why the logs could not be written.
    pub fn prepared(&mut self, outcome: Result<Vec<(NodeId, Vec<u8>)>, String>) {
        let Some(transition) = &self.rollback.transition else {
            return;
        };
        match outcome {
            Ok(carried) => {
                let epoch = transition.to.present;
                let to = transition.recovery.is_none().then_some(transition.at);
                for (id, log) in carried {
                    self.rollback.copied_logs.entry(id).or_insert((epoch, log));
                }
                self.out.push(FromRecorder::Stop { to });
            }
            Err(why) => {
                self.rollback.transition = None;
                self.notify(format!("The cluster was not rolled back, and keeps running: {why}."));
                self.tidy();
            }
        }
    }

    /// Writes the epoch record, now that all Workers are terminated. `boots` has the latest boot of each member. Returns whether a new live run has started.
    pub(crate) fn stopped(&mut self, boots: Vec<(NodeId, u32)>) -> bool {
        let Some(transition) = &self.rollback.transition else {
            return false;
        };
        if transition.from.is_some() {
            let members = self.members_at(self.live(), Instant::NEVER).into_iter();
            self.rollback.state_before = members.map(|(_, resumed)| resumed).collect();
        }
        let Some(transition) = &mut self.rollback.transition else {
            return false;
        };
        // `prepare` may have changed the record since the rollback started.
        if transition.from.is_some() {
            transition.to = self.rollback.epochs.after_rollback();
        }
        if transition.recovery.is_some() {
            transition.to = transition.to.without_undo();
        }
        let (from, to) = (self.rollback.epochs, transition.to);
        self.rollback.undone_run = Some((LIVE, boots));
        match self.rollback.home.clone() {
            Some(home) => self.rollback.commands.push(FileCommand::Commit { home, from, to }),
            None => return self.committed(Ok(())),
        }
        false
    }

    /// Handles the result of [`FileCommand::Commit`]. After an error, the old epoch is still in force. Returns whether a new live run has started.
    pub(crate) fn committed(&mut self, outcome: Result<(), String>) -> bool {
        let Some(transition) = self.rollback.transition.take() else {
            return false;
        };
        if let Err(why) = outcome {
            self.rollback.undone_run = None;
            let why = format!("The cluster was not rolled back, and continues as before: {why}.");
            self.out.push(FromRecorder::Stays { why });
            self.tidy();
            return false;
        }
        self.rollback.epochs = transition.to;
        if let Some(source) = transition.from.as_ref().map(|(id, _)| *id).or(self.rollback.run_before) {
            self.send_new_past(source, transition.at);
        }
        let nodes: Vec<NodeId> = transition.nodes.iter().map(|node| node.id).collect();
        self.start_new_live_run(&nodes, transition.from, transition.at, transition.recovery.is_some());
        if let Some(recovery) = transition.recovery {
            self.finish_recovery(recovery);
        } else {
            let down = transition.nodes.iter().filter(|node| !node.runs);
            down.for_each(|node| self.record_down_member(node.id, transition.at));
        }
        let starting = transition.nodes.iter().filter(|node| node.runs).map(|node| node.id);
        self.rollback.starting = starting.collect();
        if self.rollback.starting.is_empty() {
            self.start_live_run();
        }
        self.out.push(FromRecorder::Resume {
            at: transition.at,
            epoch: transition.to.present,
            nodes: transition.nodes,
            requests: transition.requests,
        });
        self.tidy();
        true
    }

    /// Keeps the live run as a run of its own, "Live, before", and starts a new live run that continues from `from`, or after an undo from the run
    /// before the last rollback.
    fn start_new_live_run(&mut self, nodes: &[NodeId], from: Option<(RunId, String)>, at: Instant, is_recovery: bool) {
        let mut live = Run::live(nodes, self.bytes_max);
        if is_recovery {
            live.checked_run.continue_after_recovery(&self.live().checked_run, at);
            live.continue_from(self.live(), at);
        } else if let Some(run) = from.as_ref().and_then(|(id, _)| self.runs.get(id)) {
            let source = self.run_at(run, at);
            let members = members::nodes_as_shown(source, at).nodes.into_iter();
            let members: Vec<Node> = members
                .filter_map(|(member, node)| node.or_else(|| Some(self.disk_at(run, member, at)?.into_promised())))
                .collect();
            let members: Vec<&Node> = members.iter().collect();
            live.checked_run.continue_from(&source.checked_run, at, &members);
            live.continue_from(source, at);
        } else if let Some(restored) = self.rollback.run_before.take().and_then(|id| self.runs.get(&id)) {
            // The history before the rollback is in force again.
            live.branched_from = Some((restored.id, at));
            live.continue_from(restored, at);
            live.checked_run.resume_after(&restored.checked_run);
        }
        let before = RunId(self.next_run);
        self.next_run += 1;
        let deleted = self.deleted.iter_mut().flat_map(|deleted| &mut deleted.runs);
        for run in self.runs.values_mut().chain(deleted) {
            if let Some((parent, _)) = run.branched_from.as_mut().filter(|(parent, _)| *parent == LIVE) {
                *parent = before;
            }
        }
        if let Some((run, _)) = &mut self.rollback.undone_run {
            *run = before;
        }
        self.rollback.run_before = from.is_some().then_some(before);
        if let Some((id, name)) = from {
            live.branched_from = Some((if id == LIVE { before } else { id }, at));
            live.name = format!("Live, from {name}");
        }
        let mut ended = std::mem::replace(self.live_mut(), live);
        ended.id = before;
        "Live, before".clone_into(&mut ended.name);
        self.runs.insert(before, ended);
        self.view.run = LIVE;
        self.view.at = None;
        self.refuse_checks("the cluster was rolled back in the meantime", |_| true);
        self.judgements = 0;
        self.rollback.clock_is_outdated = true;
        self.view.is_stale = true;
    }

    /// Forgets the copied log of a member whose disk was wiped.
    pub(crate) fn forget_disk(&mut self, id: NodeId) {
        self.rollback.copied_logs.remove(&id);
    }

    /// Records the disk of a member that stays down in the new live run.
    fn record_down_member(&mut self, id: NodeId, at: Instant) {
        let Some(mut disk) = self.disk_at(self.live(), id, at) else {
            return;
        };
        disk.starts_as.set_epoch(self.rollback.epochs.present);
        for segment in disk.segments(at) {
            let boot = disk.starts_as.boot_number();
            let recorded = self.live_mut().checked_run.add_segment(id, boot, segment);
            debug_assert!(recorded.is_ok(), "a saved node can always be loaded");
        }
    }

    /// Returns the run that the inputs of a boot belong to. Late inputs of a boot before the last rollback belong to the undone run.
    pub(super) fn run_of(&mut self, node: NodeId, boot: u32) -> Option<&mut Run> {
        let of = match &self.rollback.undone_run {
            Some((run, boots)) if boots.iter().any(|(id, last)| *id == node && boot <= *last) => *run,
            _ => LIVE,
        };
        self.runs.get_mut(&of)
    }

    /// Replays late inputs of the undone run. Returns whether more remain.
    pub(crate) fn replay_undone_run(&mut self, steps_max: usize) -> bool {
        let run = self.rollback.undone_run.as_ref().map(|(run, _)| *run);
        let run = run.filter(|run| *run != LIVE);
        run.and_then(|run| self.runs.get_mut(&run)).is_some_and(|run| run.work(steps_max))
    }

    /// Sets how time runs. After a rollback, it starts again at a past instant, so the clock is replaced.
    pub(crate) fn set_clock(&mut self, setting: ClockSetting) {
        if std::mem::take(&mut self.rollback.clock_is_outdated) {
            self.clock = Clock::new(setting);
        } else {
            self.clock.set(setting);
        }
    }

    /// Undoes the last rollback: the epoch before it is in force again.
    pub(crate) fn undo(&mut self) {
        self.rollback.confirmation = None;
        self.view.panel_is_stale = true;
        let Some(to) = self.rollback.epochs.after_undo() else {
            return;
        };
        if let Err(why) = self.check_ready(true) {
            return self.notify(why);
        }
        let mut nodes = self.rollback.state_before.clone();
        if nodes.is_empty() {
            // The rollback was made on an earlier visit, so its state before is unknown.
            let all = self.members_at(self.live(), Instant::NEVER).into_iter().map(|(_, present)| Resumed {
                runs: true,
                paused: false,
                cut: Vec::new(),
                rules: Rules::default(),
                ..present
            });
            nodes = all.collect();
        }
        // Virtual time does not go back with an undo.
        let restored = self.rollback.run_before.and_then(|id| self.runs.get(&id));
        let at = restored.map_or(self.now, |restored| restored.end().max(self.now));
        self.rollback.transition = Some(Transition { to, at, from: None, nodes, requests: Vec::new(), recovery: None });
        self.out.push(FromRecorder::Stop { to: Some(at) });
    }
}

/// Moves the log of a member that does not run to another epoch. Returns one log file in place of its two.
///
/// # Errors
/// The log is damaged, or belongs to another cluster or epoch.
pub fn carry_over(
    founders: &[NodeId],
    id: NodeId,
    files: [&[u8]; 2],
    from: Epoch,
    to: Epoch,
) -> Result<Vec<u8>, String> {
    let config = NodeConfig {
        options: Options::BASIC,
        raft: Config {
            id,
            members: founders.to_vec(),
            timing: Timing::default(),
            seed: 0,
            rules: Rules::default(),
            compact_after: COMPACT_AFTER_ENTRIES,
        },
        epoch: from,
        boot: 0,
        links: Vec::new(),
    };
    let booted = Node::boot(config, files, Instant(0), &mut NodeOutbox::default());
    let (mut node, _) = booted.map_err(|error| format!("the log of {id} cannot be read: {error}"))?;
    node.set_epoch(to);
    Ok(node.move_to_new_disk())
}
