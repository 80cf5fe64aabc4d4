//! [`Recorder`]: all runs of a page, and the instant that the page shows.

mod ablation;
mod branches;
mod challenges;
mod comparison;
mod deleted_runs;
mod elections;
mod exports;
mod found_futures;
mod gaps;
mod gestures;
mod learning;
mod lesson_runs;
mod lineage;
mod live_tasks;
mod members;
mod missing_rule;
mod opening;
mod own_lessons;
mod paper_tab;
mod pending_instant;
mod persisted_runs;
mod playback;
mod retention;
mod rewind_cost;
pub(crate) mod rollback;
mod run_tree;
mod saved_runs;
mod schedule;
mod state_checks;
mod teaching;
mod tracks;
mod view;
mod with_and_without;

pub use exports::FilePart;
pub use rollback::FileCommand;
pub use saved_runs::{OPENED_BYTES_MAX, ReplayedRun};

use std::collections::{BTreeMap, VecDeque};

use cluster::clock::Clock;
use cluster::host::ToNode;
use raft_core::{Instant, NodeId};
use sim::chronicle::CheckedRun;
use trace::UserAction;
use trace::protocol::{Answer, ConfirmableAction, FromRecorder, LIVE, Question, Request, RunId, ToRecorder};
use trace::tape::{BeginError, TAPE_BYTES_MAX, TapeSegment};

use self::state_checks::Check;
use self::view::View;
use crate::run::Run;
use crate::task::Task;
use crate::timeline_control::TimelineControl;

/// The number of calls of [`Recorder::judge`] after which the live run starts without the members that have not reported: they may
/// never start.
const JUDGEMENTS_BEFORE_START: u32 = 3;
/// The maximum number of runs, including the live run.
const RUNS_MAX: usize = 32;
/// The default memory limit of the live run, in bytes. All other runs together have the same limit.
pub const KEPT_BYTES_MAX: usize = TAPE_BYTES_MAX;
/// The maximum length of a note and of a run's name, in bytes.
const TEXT_BYTES_MAX: usize = 400;

/// The recorder of one cluster: the live run, its branches and all opened runs.
///
/// To drive it:
///
/// 1. Pass it node inputs ([`Recorder::piece`]) and the page's messages ([`Recorder::hear`]) as they arrive.
/// 2. Call [`Recorder::work`] until it returns `false`. It replays the inputs in small steps, so that the caller can pause in between.
/// 3. Call [`Recorder::judge`] about once a second, and [`Recorder::frame`] before each frame of the page.
/// 4. After each call, send what [`Recorder::take_out`] returns to the page, carry out [`Recorder::take_file_commands`] in order, and
///    save the files of [`Recorder::take_parts`].
pub struct Recorder {
    /// The founders of the page's cluster.
    founders: Vec<NodeId>,
    clock: Clock,
    /// The virtual time at the last frame.
    now: Instant,
    /// The speed of virtual time; 0 while it stands still.
    rate: f64,
    /// Always contains [`LIVE`].
    runs: BTreeMap<RunId, Run>,
    /// The number of the next run. Numbers are never used twice.
    next_run: u32,
    /// Deleted runs that can be restored, oldest deletion first.
    deleted: Vec<deleted_runs::Deleted>,
    /// The memory limit of the live run, in bytes.
    bytes_max: usize,
    /// The number of calls of [`Recorder::judge`] since the live run started.
    judgements: u32,
    /// The number of such calls for which the live run has waited for the inputs of an unknown node.
    waits_for_node: u32,
    segment_counts: gaps::SegmentCounts,
    view: View,
    timeline: TimelineControl,
    playback: playback::Playback,
    learning: learning::Learning,
    lesson_work: Option<Task<own_lessons::Finish>>,
    /// Requests to compare a node's state with the tape.
    checks: Vec<Check>,
    /// The latest durations of each kind of work, in microseconds, oldest first.
    durations: BTreeMap<&'static str, VecDeque<u64>>,
    rollback: rollback::RollbackState,
    violation_watch: ablation::ViolationWatch,
    rule_search: Option<missing_rule::Search>,
    twins: with_and_without::Twins,
    pending: pending_instant::Pending,
    paper: paper_tab::PaperTab,
    election: elections::Explained,
    opening: Option<opening::Opening>,
    /// The names and contents of further files to open, in order.
    files_to_open: VecDeque<(String, Vec<u8>)>,
    exports: exports::Exports,
    persisted_runs: persisted_runs::PersistedRuns,
    /// Whether files are opened and created in small steps: see [`Recorder::work_in_steps`].
    works_in_steps: bool,
    /// Messages for the page that the host has not taken yet.
    out: Vec<FromRecorder>,
}

impl Recorder {
    /// Returns a recorder that has no inputs yet, with the default memory limit.
    pub fn new(members: Vec<NodeId>, clock: Clock) -> Recorder {
        Recorder::keeping(members, clock, KEPT_BYTES_MAX)
    }

    /// Returns a recorder with another memory limit, in bytes: one for the live run, and the same once more for all other runs together.
    pub fn keeping(members: Vec<NodeId>, clock: Clock, bytes_max: usize) -> Recorder {
        let live = Run::live(&members, bytes_max);
        Recorder {
            founders: members,
            clock,
            now: Instant(0),
            rate: 1.0,
            runs: BTreeMap::from([(LIVE, live)]),
            next_run: 1,
            deleted: Vec::new(),
            bytes_max,
            judgements: 0,
            waits_for_node: 0,
            segment_counts: BTreeMap::new(),
            view: View::default(),
            timeline: TimelineControl::new(),
            playback: playback::Playback::default(),
            learning: learning::Learning::default(),
            lesson_work: None,
            checks: Vec::new(),
            durations: BTreeMap::new(),
            rollback: rollback::RollbackState::default(),
            violation_watch: ablation::ViolationWatch::default(),
            rule_search: None,
            twins: with_and_without::Twins::default(),
            pending: pending_instant::Pending::default(),
            paper: paper_tab::PaperTab::default(),
            election: elections::Explained::default(),
            opening: None,
            files_to_open: VecDeque::new(),
            exports: exports::Exports::default(),
            persisted_runs: persisted_runs::PersistedRuns::default(),
            works_in_steps: false,
            out: Vec::new(),
        }
    }

    /// Reports whether the next [`Recorder::frame`] rebuilds the shown instant.
    pub fn wants_look(&self) -> bool {
        self.view.is_stale
    }

    /// Stores how long a piece of work took, in microseconds, for [`Question::Timings`].
    pub fn record_duration(&mut self, what: &'static str, us: u64) {
        const KEPT_MAX: usize = 1_000;
        let durations = self.durations.entry(what).or_default();
        if durations.len() == KEPT_MAX {
            durations.pop_front();
        }
        durations.push_back(us);
    }

    /// Returns the messages for the page, in order, and forgets them.
    pub fn take_out(&mut self) -> Vec<FromRecorder> {
        std::mem::take(&mut self.out)
    }

    /// Records a segment of a node's inputs. The segments of one boot must arrive in order.
    pub fn piece(&mut self, node: NodeId, boot: u32, piece: TapeSegment) {
        self.record_segment(node, boot, |chronicle| chronicle.add_segment(node, boot, piece));
    }

    /// Records a segment as the node's host encoded it.
    pub fn piece_bytes(&mut self, node: NodeId, boot: u32, bytes: &[u8]) {
        self.record_segment(node, boot, |chronicle| chronicle.add_encoded_segment(node, boot, bytes));
    }

    /// Shows a node as down from `at` on, although its last inputs have not arrived yet. The caller still has to report the end after
    /// them, with [`ToRecorder::Ended`].
    pub fn ends_soon(&mut self, node: NodeId, boot: u32, at: Instant) {
        self.pending.expect_end(node, boot, at);
        if let Some(run) = self.run_of(node, boot) {
            run.record.ends_soon(node, at);
        }
    }

    fn record_segment(
        &mut self,
        node: NodeId,
        boot: u32,
        record: impl FnOnce(&mut CheckedRun) -> Result<(), BeginError>,
    ) {
        self.segment_counts.entry((node, boot)).or_default().arrived += 1;
        let Some(run) = self.run_of(node, boot) else { return };
        let (id, recorded) = (run.id, record(&mut run.chronicle));
        if let Err(why) = recorded {
            self.notify(format!("{node} cannot be recorded: {why}"));
        } else if id == LIVE && self.rollback.was_last_to_start(node) {
            self.start_live_run();
        }
    }

    /// Replays up to `steps_max` recorded steps, and continues other long work. Returns whether more work remains.
    pub fn work(&mut self, steps_max: usize) -> bool {
        let more = self.continue_opening()
            | self.continue_export()
            | self.continue_lesson_work()
            | self.draw_next_card()
            | self.live_mut().work(steps_max)
            | self.continue_twin()
            | self.search_missing_rule()
            | self.read_for_paper()
            | self.replay_undone_run(steps_max)
            | self.work_on_persisted_runs();
        // While time runs, the page is updated regularly anyway. While it stands still, inputs from before the pause can still arrive.
        if self.rate == 0.0 {
            self.view.panel_is_stale = true;
            self.timeline.stale = true;
        }
        self.enforce_limit();
        if !self.checks.is_empty() {
            self.check();
        }
        more
    }

    /// Returns how many more runs fit. There can be more than [`RUNS_MAX`]: a rollback and the runs of the last visit need their places only at
    /// the end of their work, and other runs may have taken them by then.
    fn room(&self) -> usize {
        RUNS_MAX.saturating_sub(self.runs.len())
    }

    /// Starts the live run with the members that have reported: the others may never start.
    fn start_live_run(&mut self) {
        self.live_mut().open();
    }

    /// Handles a message from the page. A message about the shown instant waits until that instant is complete.
    pub fn hear(&mut self, message: ToRecorder) {
        if !self.defer_if_incomplete(&message) {
            self.handle_message(message);
        }
    }

    fn handle_message(&mut self, message: ToRecorder) {
        match message {
            ToRecorder::Begin { .. } | ToRecorder::Attach { .. } => {}
            ToRecorder::Timeline(gesture) => self.gesture(gesture),
            ToRecorder::Posted { node, boot, segments } => self.expect_segments(node, boot, segments),
            ToRecorder::Ended { node, boot, at } => {
                self.check_for_gap(node, boot, at);
                self.pending.ended(node, boot);
                self.piece(node, boot, TapeSegment::Ended { at });
                self.segment_counts.remove(&(node, boot));
            }
            ToRecorder::Stopped { boots } => self.stopped(boots),
            ToRecorder::Wiped { node, at } => {
                self.forget_disk(node);
                self.live_mut().chronicle.tape.wiped(node, at);
            }
            ToRecorder::Fault { at, key, text } => self.live_mut().fault(at, key, text),
            ToRecorder::ClientEvents(events) => {
                for (at, client, event) in events {
                    self.live_mut().client_event(at, client, event);
                }
                self.update_confirmation();
            }
            ToRecorder::Requests { at, added, waiting } => self.live_mut().follow_requests(at, added, waiting as usize),
            ToRecorder::Clock(setting) => {
                self.set_clock(setting);
                self.rate = setting.rate;
                self.view.panel_is_stale = true;
            }
            ToRecorder::Do(request) => self.carry_out(request),
            ToRecorder::Act(act) => self.watch_for_violation(|recorder| recorder.act(&act)),
            ToRecorder::Learn(request) => self.learn(request),
            ToRecorder::Teach(request) => self.teach(request),
            ToRecorder::OpenFile { name, bytes } => self.open_file(name, bytes),
            ToRecorder::OpenLink(link) => self.open_another_link(&link),
            ToRecorder::Ask { number, question } => self.answer_question(number, question),
        }
    }

    fn answer_question(&mut self, number: u32, question: Question) {
        match question {
            Question::Look(at) => self.look_and_answer(number, at),
            // This question waits in `defer_if_incomplete`, so the instant is complete now.
            Question::Settled => self.answer(number, Answer::Done),
            Question::FutureStart(goal) => self.send_future_start(number, &goal),
            Question::Trace => self.trace(number),
            Question::Timings => {
                let timings = self.timings();
                self.answer(number, Answer::Json(timings));
            }
            Question::Check { node, recorded } => self.checks.push(Check {
                node,
                recorded,
                number,
                since_ms: None,
            }),
            Question::UnusedClusters { .. } => {
                self.answer(
                    number,
                    Answer::Refused("this recorder has no access to files".to_owned()),
                );
            }
        }
    }

    /// Prepares the messages for the page's next frame: the shown instant and everything around it, if they have changed. `wall_ms` is
    /// the page's wall clock in milliseconds.
    pub fn frame(&mut self, wall_ms: f64) {
        // The recorder's clock must not be behind an event that it already knows.
        self.clock.witness(wall_ms, self.live().end());
        let now = self.clock.now(wall_ms);
        self.now = now;
        // Only the live run continues with time. The timeline of any other run stays at the end of that run.
        if self.view.run == LIVE {
            self.timeline.follow_time(now, self.rate);
        }
        self.show_caused_violation(wall_ms);
        self.judge_challenge();
        self.judge_live_task(wall_ms);
        self.advance_playback(wall_ms);
        self.refresh_incomplete_instant(wall_ms);
        self.give_up_checks(wall_ms);
        let was_stale = std::mem::take(&mut self.view.is_stale);
        if was_stale {
            self.send_shown();
        }
        // While the timeline follows the present, screen readers get a description every few seconds, not with each frame.
        const ANNOUNCED_EVERY_US: u64 = 5_000_000;
        if was_stale || now.0 >= self.view.announced_at.0.saturating_add(ANNOUNCED_EVERY_US) {
            self.announce_view();
        }
        self.send_lesson();
        self.send_panel(was_stale);
        self.send_paper(wall_ms, was_stale);
        self.send_election();
        self.run_deferred();
    }

    fn carry_out(&mut self, request: Request) {
        match request {
            Request::Show(run) => self.show(run),
            Request::Delete(run) => self.delete_with_empty_start(run),
            Request::Undelete => self.undelete(),
            Request::ForgetDeleted => {
                self.deleted.clear();
                self.view.panel_is_stale = true;
            }
            Request::Compare(run) => self.compare(run),
            Request::WithAndWithout => self.with_and_without(),
            Request::MarkRules(at, rules) => self.mark_rules(at, rules),
            Request::Extend => self.watch_for_violation(Recorder::extend),
            Request::OpenFuture(recipe) => self.open_future(&recipe),
            Request::Ask(ConfirmableAction::GoLive) => self.ask_go_live(),
            Request::Confirm(ConfirmableAction::GoLive) => self.go_live(),
            Request::Ask(ConfirmableAction::Recover) => self.ask_recover(),
            Request::Confirm(ConfirmableAction::Recover) => self.recover_shown(),
            Request::RecoverLive(running) => self.recover_by_itself(&running),
            Request::Ask(ConfirmableAction::UndoGoingBack) => self.ask_undo(),
            Request::Confirm(ConfirmableAction::UndoGoingBack) => self.undo(),
            Request::Ask(ConfirmableAction::DeleteCluster(name)) => self.ask_delete(name),
            Request::Confirm(ConfirmableAction::DeleteCluster(name)) => self.delete_cluster(name),
            Request::Decline => {
                self.rollback.confirmation = None;
                self.view.panel_is_stale = true;
            }
            Request::OpenCluster(name) => self.open_cluster(name),
            // The Worker handles this: only it has access to files.
            Request::DeleteUnused { .. } => {}
            Request::CancelOpening if self.opening.is_none() && self.lesson_work.is_some() => self.cancel_lesson_work(),
            Request::CancelOpening if self.opening.is_none() && self.twins.making.is_some() => {
                self.twins.making = None;
                self.view.panel_is_stale = true;
            }
            Request::CancelOpening => self.cancel_opening(),
            Request::CancelExport => self.cancel_export(),
            Request::LookAt(None) => self.look(None),
            Request::LookAt(Some(at)) => match self.why_dropped(at) {
                Some(reason) => self.notify(reason),
                None => self.look(Some(at)),
            },
            Request::Step { later } => self.step(later),
            Request::Paper(request) => self.handle_paper_request(request),
            Request::ExplainElection(leader) => self.election = elections::Explained::of(leader),
            Request::Play(speed) => self.play(speed),
            Request::Rename(name) => self.name(self.view.run, &name),
            Request::Note(text) => self.note(&text),
            Request::Export(product) => self.export(product),
            Request::Grab(to, message) => self.grab(to, message),
            Request::AlterMessage(surgery) => self.alter_message(surgery),
            Request::FireTimer(node) => self.act_on_node(node, ToNode::FireTimer, UserAction::FireTimer(node)),
            Request::View(request) => self.change_view(request),
            Request::SaveState(node) => self.save_state(node),
            Request::SaveActivity(node) => self.save_activity(node),
        }
    }

    /// Checks the clients' answers in the live run, and saves branches and notes for the next visit if they have changed.
    pub fn judge(&mut self) {
        self.live_mut().judge();
        self.show_live_violation();
        self.judgements += 1;
        if self.judgements == JUDGEMENTS_BEFORE_START {
            self.start_live_run();
        }
        self.skip_unrecorded_node();
        self.save_for_next_visit();
        self.view.panel_is_stale = true;
    }

    /// Shows a notice on the page.
    fn notify(&mut self, text: String) {
        self.out.push(FromRecorder::Notice(text));
    }

    fn look(&mut self, at: Option<Instant>) {
        self.view.at = at;
        // The open question was about the previous instant.
        self.rollback.confirmation = None;
        self.view.is_stale = true;
    }

    /// Returns the end of a run; for the live run, that is the present.
    fn end_of(&self, run: &Run) -> Instant {
        end_of(run, self.now)
    }

    fn show(&mut self, run: RunId) {
        if self.runs.contains_key(&run) {
            self.view.run = run;
            self.rollback.confirmation = None;
            self.view.compared = self.view.compared.filter(|other| *other != run);
            self.view.is_stale = true;
        }
    }

    fn answer(&mut self, number: u32, answer: Answer) {
        self.out.push(FromRecorder::Answer { number, answer });
    }
}

fn end_of(run: &Run, now: Instant) -> Instant {
    if run.id == LIVE { now.max(run.end()) } else { run.end() }
}

/// Returns the text, shortened to [`TEXT_BYTES_MAX`].
fn cut(text: &str) -> String {
    let end = (0..=TEXT_BYTES_MAX.min(text.len()))
        .rev()
        .find(|end| text.is_char_boundary(*end));
    text[..end.unwrap_or(0)].to_owned()
}
