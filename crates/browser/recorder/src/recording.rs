//! [`Recording`]: all runs of a page, and the instant that the page shows.

mod ablation;
mod branches;
pub mod cluster_names;
mod deleted_runs;
mod earlier_commits;
mod elections;
mod empty_starts;
pub(crate) mod format;
mod gaps;
mod line_uses;
pub(crate) mod lineage;
mod members;
mod pending_instant;
mod pending_question;
mod retention;
pub mod rollback;
mod rollback_cost;
mod routes;
mod run_limit;
mod shown_nodes;
mod sides;
mod state_checks;
mod stories;
pub(crate) mod timeline_view;
mod view;

use std::collections::{BTreeMap, VecDeque};

use node::clock::Clock;
use page_protocol::{Answer, FromRecorder, LIVE, RunId};
use raft_core::{Instant, NodeId};
use sim::checked_run::CheckedRun;
use trace::tape::{BeginError, TAPE_BYTES_MAX, TapeSegment};

use self::state_checks::Check;
use self::view::View;
use crate::run::Run;
pub(crate) use branches::ActionFilter;
pub use empty_starts::empty_start;
pub use rollback::FileCommand;
pub use run_limit::RUNS_MAX;
pub use sides::{cuts_of_scenario, repetition};
pub use stories::{StoryLimit, closes, violation_of};
use timeline_view::control::TimelineControl;
pub(crate) use view::LongWork;
pub use view::timing_of;

/// The number of calls of [`Recorder::judge`](crate::Recorder::judge) after which the live run starts without the members that have not reported: they may
/// never start.
const JUDGEMENTS_BEFORE_START: u32 = 3;
/// The default memory limit of the live run, in bytes. All other runs together have the same limit.
pub const KEPT_BYTES_MAX: usize = TAPE_BYTES_MAX;
/// The maximum length of a note and of a run's name, in bytes.
const TEXT_BYTES_MAX: usize = 400;

/// The live run, its branches and all opened runs, with the instant that the page shows.
///
/// Pass it node inputs as they arrive ([`Recording::add_segment`]). After each call, send what [`Recording::take_out`] returns to the page,
/// and carry out [`Recording::take_file_commands`] in order. It knows nothing of run files, lessons and searches.
pub struct Recording {
    /// The founders of the page's cluster.
    founders: Vec<NodeId>,
    clock: Clock,
    /// The virtual time at the last frame.
    pub now: Instant,
    /// The speed of virtual time; 0 while it stands still.
    pub(crate) rate: f64,
    /// Always contains [`LIVE`].
    pub runs: BTreeMap<RunId, Run>,
    /// The number of the next run. Numbers are never used twice.
    pub next_run: u32,
    /// Deleted runs that can be restored, oldest deletion first.
    pub deleted: Vec<deleted_runs::Deleted>,
    /// Whether a notice has said that few more runs fit, and that is still so.
    has_warned_of_limit: bool,
    /// The memory limit of the live run, in bytes.
    bytes_max: usize,
    /// The number of calls of [`Recorder::judge`](crate::Recorder::judge) since the live run started.
    judgements: u32,
    /// The number of such calls for which the live run has waited for the inputs of an unknown node.
    waits_for_node: u32,
    segment_counts: gaps::SegmentCounts,
    /// The shown run and instant.
    pub view: View,
    /// What the timeline shows, and how a person has moved it.
    pub timeline: TimelineControl,
    /// Requests to compare a node's state with the tape.
    checks: Vec<Check>,
    /// The latest durations of each kind of work, in microseconds, oldest first.
    durations: BTreeMap<&'static str, VecDeque<u64>>,
    pub(crate) rollback: rollback::RollbackState,
    violation_watch: ablation::ViolationWatch,
    pending: pending_instant::Pending,
    questions: pending_question::PendingQuestions,
    pub(crate) followed: line_uses::FollowedLine,
    election: elections::Explained,
    stories: stories::Stories,
    /// Whether files are opened and created in small steps: see [`Recording::work_in_steps`].
    pub works_in_steps: bool,
    /// Messages for the page that the host has not taken yet.
    pub out: Vec<FromRecorder>,
}

impl Recording {
    /// Returns a recording that has no inputs yet. `bytes_max` limits the memory of the live run, and that of all other runs together.
    pub(crate) fn new(members: Vec<NodeId>, clock: Clock, bytes_max: usize) -> Recording {
        let live = Run::live(&members, bytes_max);
        Recording {
            founders: members,
            clock,
            now: Instant(0),
            rate: 1.0,
            runs: BTreeMap::from([(LIVE, live)]),
            next_run: 1,
            deleted: Vec::new(),
            has_warned_of_limit: false,
            bytes_max,
            judgements: 0,
            waits_for_node: 0,
            segment_counts: BTreeMap::new(),
            view: View::default(),
            timeline: TimelineControl::new(),

            checks: Vec::new(),
            durations: BTreeMap::new(),
            rollback: rollback::RollbackState::default(),
            violation_watch: ablation::ViolationWatch::default(),
            pending: pending_instant::Pending::default(),
            questions: pending_question::PendingQuestions::default(),
            followed: line_uses::FollowedLine::default(),
            election: elections::Explained::default(),
            stories: stories::Stories::default(),

            works_in_steps: false,
            out: Vec::new(),
        }
    }

    /// Reports whether the next [`Recorder::frame`](crate::Recorder::frame) rebuilds the shown instant.
    pub fn wants_look(&self) -> bool {
        self.view.is_stale
    }

    /// Stores how long a piece of work took, in microseconds, for [`Timings`](page_protocol::Question::Timings).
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
    pub fn add_segment(&mut self, node: NodeId, boot: u32, segment: TapeSegment) {
        self.record_segment(node, boot, |checked_run| checked_run.add_segment(node, boot, segment));
    }

    /// Records a segment as the node's host encoded it.
    pub fn add_encoded_segment(&mut self, node: NodeId, boot: u32, bytes: &[u8]) {
        self.record_segment(node, boot, |checked_run| checked_run.add_encoded_segment(node, boot, bytes));
    }

    /// Shows a node as down from `at` on, although its last inputs have not arrived yet. The caller still has to report the end after
    /// them, with [`Ended`](page_protocol::ToRecorder::Ended).
    pub fn ends_soon(&mut self, node: NodeId, boot: u32, at: Instant) {
        self.pending.expect_end(node, boot, at);
        if let Some(run) = self.run_of(node, boot) {
            run.event_index.ends_soon(node, at);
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
        let (id, recorded) = (run.id, record(&mut run.checked_run));
        if let Err(why) = recorded {
            self.notify(format!("{node} cannot be recorded: {why}"));
        } else if id == LIVE && self.rollback.was_last_to_start(node) {
            self.start_live_run();
        }
    }

    /// Starts the live run with the members that have reported: the others may never start.
    fn start_live_run(&mut self) {
        self.live_mut().open();
    }

    /// Shows a notice on the page.
    pub fn notify(&mut self, text: String) {
        self.out.push(FromRecorder::Notice(text));
    }

    /// Shows an instant of the shown run, or its present.
    pub fn look(&mut self, at: Option<Instant>) {
        (self.view.at, self.view.on_route) = (at, None);
        // The open question was about the previous instant.
        self.rollback.confirmation = None;
        self.view.is_stale = true;
    }

    /// Returns the end of a run; for the live run, that is the present.
    pub fn end_of(&self, run: &Run) -> Instant {
        end_of(run, self.now)
    }

    /// Shows a run, if it exists.
    pub fn show(&mut self, run: RunId) {
        if self.runs.contains_key(&run) {
            self.view.run = run;
            self.rollback.confirmation = None;
            self.view.is_stale = true;
        }
    }

    pub(crate) fn answer(&mut self, number: u32, answer: Answer) {
        self.out.push(FromRecorder::Answer { number, answer });
    }

    /// Has [`Recorder::work`](crate::Recorder::work) open and create files in small steps. Without this call, they are opened and created at once.
    pub fn work_in_steps(&mut self) {
        self.works_in_steps = true;
    }

    /// Notes that a boot has ended, after its last inputs.
    pub(crate) fn end_boot(&mut self, node: NodeId, boot: u32, at: Instant) {
        self.check_for_gap(node, boot, at);
        self.pending.ended(node, boot);
        self.forget_seen(node, boot);
        self.add_segment(node, boot, TapeSegment::Ended { at });
        self.segment_counts.remove(&(node, boot));
    }

    /// Drops what exceeds the memory limits and answers waiting checks, after a step of work.
    pub(crate) fn finish_work(&mut self) {
        // While time runs, the page is updated regularly anyway. While it stands still, inputs from before the pause can still arrive.
        if self.rate == 0.0 {
            self.view.panel_is_stale = true;
            self.timeline.stale = true;
        }
        self.enforce_limit();
        if !self.checks.is_empty() {
            self.check();
        }
    }

    /// Sets the virtual time of the next frame.
    pub(crate) fn start_frame(&mut self, wall_ms: f64) {
        // The recorder's clock must not be behind an event that it already knows.
        self.clock.witness(wall_ms, self.live().end());
        let now = self.clock.now(wall_ms);
        self.now = now;
        // Only the live run continues with time. The timeline of any other run stays at the end of that run.
        if self.view.run == LIVE {
            self.timeline.follow_time(now, self.rate);
        }
        self.show_caused_violation(wall_ms);
    }

    /// Sends the shown instant to the page if it has changed, and returns whether it has.
    pub(crate) fn send_instant(&mut self, wall_ms: f64) -> bool {
        self.refresh_incomplete_instant(wall_ms);
        self.give_up_checks(wall_ms);
        self.give_up_missing_inputs(wall_ms);
        self.follow_shown_run();
        let was_stale = std::mem::take(&mut self.view.is_stale);
        if was_stale {
            self.send_shown();
        }
        self.out.extend(self.view.advanced.take());
        // While the timeline follows the present, screen readers get a description every few seconds, not with each frame.
        const ANNOUNCED_EVERY_US: u64 = 5_000_000;
        if was_stale || self.now.0 >= self.view.announced_at.0.saturating_add(ANNOUNCED_EVERY_US) {
            self.announce_view();
        }
        was_stale
    }

    /// Checks the clients' answers in the live run, and starts it if it has waited long enough for its members.
    pub(crate) fn judge(&mut self) {
        self.live_mut().judge();
        self.show_live_violation();
        self.judgements += 1;
        if self.judgements == JUDGEMENTS_BEFORE_START {
            self.start_live_run();
        }
        self.skip_unrecorded_node();
        self.view.panel_is_stale = true;
    }
}

fn end_of(run: &Run, now: Instant) -> Instant {
    if run.id == LIVE { now.max(run.end()) } else { run.end() }
}

/// Returns the text, shortened to `TEXT_BYTES_MAX`.
pub fn cut(text: &str) -> String {
    text[..text.floor_char_boundary(TEXT_BYTES_MAX)].to_owned()
}
