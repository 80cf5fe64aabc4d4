//! One run: the live run, a branch, or a run from a file or link.
//!
//! All three are node inputs on a tape that the checkers inspect ([`CheckedRun`]). The live run gets them from Workers or processes, an opened
//! run from its file. A branch gets them from a simulated [`World`] that continues from an instant of another run. A scenario gets them from a
//! world, too, which has its own checkers.

mod compat;
mod continuation;
mod edited;
pub(crate) mod event_stream;
mod events;
mod external_event;
pub(crate) mod findings;
mod in_progress;
mod journal;
mod linked;
mod network;
mod packed_log;
mod scenario;
pub(crate) mod scenario_cuts;
pub(crate) mod verdict;

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use page_protocol::{Evidence, LIVE, RunId, Verdict};
use raft_core::{Duration, Instant, MEMBERS_MAX, NodeId, Rule};
use sim::checked_run::CheckedRun;
use sim::{Scenario, World};
use story::journal::{ActionId, Journal};
use timeline::EventIndex;
use trace::tape::{InFlightFrame, NodeSegment, TapeSegment};
use trace::{CallNumber, ClientEvent, Faults, InProgress, RunEvent, SimulatedFault, UserAction};

pub use self::continuation::Continuation;
pub use self::events::events_since;
use self::external_event::{ExternalEvent, lasting};
pub(crate) use self::in_progress::MadeRequest;
pub use self::journal::Mark;
pub(crate) use self::linked::{FirstLinked, Linked};
use findings::{Decision, Failures};
use packed_log::PackedLog;
use scenario_cuts::ScenarioCuts;

/// The name of the live run.
pub(crate) const LIVE_NAME: &str = "Live";
/// The start of the key of a fault that stands for a gap in the recording.
pub(crate) const GAP: &str = "gap ";
/// The maximum number of events that one extension of a branch runs. More would take longer than a person waits.
pub const EVENTS_AT_ONCE_MAX: u64 = 400_000;
/// The memory limit of a branch, in bytes.
const BRANCH_BYTES_MAX: usize = 32 * 1024 * 1024;
/// A tape can always take one part in so many of the run's memory limit, however large the timeline is.
const TAPE_PART: usize = 4;
/// The maximum number of unfinished boots in an opened run. A sound run has a few for each member.
const LIVES_UNDER_WAY_MAX: usize = 4 * MEMBERS_MAX;

/// A run with its timeline, its notes and everything that it is rebuilt from.
pub struct Run {
    /// Its number.
    pub id: RunId,
    /// Tells runs apart by its address. A rollback or a rebuilt branch gives the same `id` to another run.
    pub identity: Rc<()>,
    /// Its name in the list of runs.
    pub name: String,
    /// The names that a person has given its first nodes. Its branches inherit them.
    pub node_names: Vec<String>,
    /// Whether it belongs to the history of the page's own cluster, or continues from it. Runs from files and links do not.
    pub(crate) is_own: bool,
    /// Whether a person has acted in it during this visit.
    pub is_acted_on: bool,
    /// Whether the page has computed it from a question or from the link to an episode, and can do so again.
    pub is_computed: bool,
    /// Whether it belongs to the open lesson, which takes it away again unless the learner adds to it.
    pub is_in_lesson: bool,
    /// Its end at the time when a person changed the name with which it was opened.
    pub(crate) renamed_at: Option<Instant>,
    /// The journal that a page has written. A branch derives its own, and that of any other run is guessed.
    pub journal: Option<Journal>,
    /// The run that it continues from, and at which instant.
    pub branched_from: Option<(RunId, Instant)>,
    /// The recorded node inputs and the checkers.
    pub checked_run: CheckedRun,
    /// All events, for the timeline.
    pub event_index: EventIndex,
    /// `Some` only in a branch.
    pub branch: Option<Branch>,
    /// The events that no node reports. A replay of the tape does not produce them, so they are stored for files and exports.
    off_tape: PackedLog<ExternalEvent>,
    /// The calls of a scenario, for its branches. Files and exports get them from its world.
    scenario_calls: PackedLog<ExternalEvent>,
    /// The requests about the members or the leader, oldest first, unless the run is a branch.
    pub(crate) requests: Vec<MadeRequest>,
    /// The notes that a person has put on its instants.
    pub notes: BTreeMap<Instant, String>,
    /// The verdict of the simulated world in which a scenario ran. Such a run is not checked a second time.
    pub(crate) judged_elsewhere: Option<Verdict>,
    /// What that world has found, also in a branch of the scenario.
    failed_elsewhere: Failures,
    /// What tells whether the run has done harm, and the epoch that this is about.
    evidence: Evidence,
    epoch: Option<node::Epoch>,
    edited_steps: edited::EditedSteps,
    /// The scenario, if the run comes from a `.ftq` file of the simulator.
    pub scenario: Option<Scenario>,
    /// The links that this scenario has cut.
    pub scenario_cuts: Option<ScenarioCuts>,
    /// The rules of which each would have prevented its violation, once the run was repeated to find them.
    pub preventing: Option<Vec<Rule>>,
    /// A summary of the events since a task on this run began.
    pub past: Option<lessons::Past>,
    /// What the link to an episode has said of it, if it comes from one.
    pub linked: Option<Linked>,
    /// While a lesson hides the end of the run: the last visible instant, and the whole timeline.
    hidden: Option<(Instant, EventIndex)>,
    faults: Faults,
    /// The memory limit, in bytes.
    bytes_max: usize,
}

/// The simulated part of a branch. `frames`, `in_progress`, `seed` and `acts` are enough to rebuild it.
pub struct Branch {
    /// The messages in flight at its start, as far as the recorder knew them when it created the branch.
    pub frames: Vec<InFlightFrame>,
    /// What it continues. `None` in branches of earlier versions, which dropped all that.
    pub in_progress: Option<InProgress>,
    /// The calls of `in_progress` that earlier runs have reported: their clients and numbers.
    call_numbers: BTreeMap<u16, CallNumber>,
    /// The seed of its timeouts and delays.
    pub seed: u64,
    /// The hashes of all nodes and disks at its start, as far as the recorder knew them when it created the branch.
    pub(crate) start_hashes: [u64; 2],
    /// What a person did in the branch.
    pub acts: Vec<(Instant, UserAction)>,
    /// One for each of these acts.
    pub marks: Vec<Mark>,
    /// The number of its next action.
    next_action: ActionId,
    /// The lasting faults of the runs before it.
    inherited: Vec<SimulatedFault>,
    /// The simulated cluster, at the end of the branch.
    pub world: World<'static>,
}

impl Branch {
    /// Returns all changes of disk speeds and all alterations up to an instant, in order. A branch from there continues with what lasts of them.
    pub(crate) fn lasting_faults_at(&self, at: Instant) -> Vec<SimulatedFault> {
        let own = self.acts.iter().filter_map(|(when, act)| match act {
            UserAction::Simulate(fault @ (SimulatedFault::SlowDisk(..) | SimulatedFault::Alter(_))) if *when <= at => {
                Some(fault)
            }
            _ => None,
        });
        self.inherited.iter().chain(own).cloned().collect()
    }
}

impl Run {
    /// Creates the live run, without any inputs.
    pub(crate) fn live(members: &[NodeId], bytes_max: usize) -> Run {
        Run { is_own: true, ..Run::new(members, LIVE, LIVE_NAME.to_owned(), bytes_max) }
    }

    /// Creates a run without any inputs. Add them with [`Run::replay_next`] or [`Run::record_all`].
    pub(crate) fn new(members: &[NodeId], id: RunId, name: String, bytes_max: usize) -> Run {
        // `Run::enforce_limit` drops the old part of the timeline together with the tape.
        let mut event_index = EventIndex::new(members.to_vec());
        event_index.limit(bytes_max);
        Run {
            id,
            identity: Rc::default(),
            name,
            node_names: Vec::new(),
            is_own: false,
            is_acted_on: false,
            is_computed: false,
            is_in_lesson: false,
            renamed_at: None,
            journal: None,
            branched_from: None,
            checked_run: CheckedRun::new(members, bytes_max),
            event_index,
            branch: None,
            off_tape: PackedLog::default(),
            scenario_calls: PackedLog::default(),
            requests: Vec::new(),
            notes: BTreeMap::new(),
            judged_elsewhere: None,
            failed_elsewhere: Failures::default(),
            evidence: Evidence::default(),
            epoch: None,
            edited_steps: Default::default(),
            scenario: None,
            scenario_cuts: None,
            preventing: None,
            past: None,
            linked: None,
            hidden: None,
            faults: Faults::from(1),
            bytes_max,
        }
    }

    /// Adds the next segment of an opened run, in the order of time, and replays it at once, so that few inputs wait in memory.
    ///
    /// # Errors
    /// Too many boots are unfinished. Only a file that was made to do harm contains this.
    pub(crate) fn replay_next(&mut self, segment: NodeSegment) -> Result<(), &'static str> {
        let NodeSegment { node, boot, segment } = segment;
        if !self.checked_run.has_started() && !matches!(segment, TapeSegment::Began { .. } | TapeSegment::Down { .. }) {
            self.open();
        }
        // A boot that cannot be rebuilt is left out: the node is shown as down.
        let _ = self.checked_run.add_segment(node, boot, segment);
        while self.work(1 << 16) {}
        if self.checked_run.tape.unfinished_incarnations() > LIVES_UNDER_WAY_MAX {
            return Err("nodes start again and again, and wait for messages that never arrive");
        }
        Ok(())
    }

    /// Starts the run with the members that have reported so far. The others count as down until they report.
    pub(crate) fn open(&mut self) {
        if !self.checked_run.has_started() {
            // The nodes of a branch continue, so they do not appear as started. The world of a scenario reports its own events.
            let (event_index, is_recorded) =
                (&mut self.event_index, self.branch.is_none() && self.judged_elsewhere.is_none());
            let mut decisions = Vec::new();
            self.checked_run.start_known_members(&mut |event| {
                if is_recorded {
                    event_index.add_event(&event);
                }
                decisions.extend(Decision::of(&event));
            });
            self.collect_evidence(&mut decisions);
        }
    }

    /// Creates a branch that continues from an instant of `parent`. `frames` are the messages in flight at that instant. The recorder can learn
    /// of more of them later, so a branch is always rebuilt with the frames of the first time. The same holds for `in_progress`.
    pub fn branch(
        parent: &Run,
        id: RunId,
        at: Instant,
        frames: Vec<InFlightFrame>,
        in_progress: Option<InProgress>,
        seed: u64,
    ) -> Run {
        let tape = &parent.checked_run.tape;
        let members = tape.members_at(at);
        let name = format!("Branch {}", id.0);
        let mut run = Run::new(&members, id, name, BRANCH_BYTES_MAX);
        run.branched_from = Some((parent.id, at));
        run.is_own = parent.is_own;
        run.node_names.clone_from(&parent.node_names);
        run.event_index = parent.event_index.until(at);
        run.event_index.limit(BRANCH_BYTES_MAX);
        run.event_index.forget_before(Instant(at.0.saturating_sub(REMEMBERED_US)));
        run.checked_run.inherit_losses(&parent.checked_run, at);
        run.checked_run.inherit_verdict(&parent.checked_run, at);
        run.inherit_evidence(parent, at);
        let call_numbers = in_progress.as_ref().map(|work| parent.numbers_of(&work.calls, at)).unwrap_or_default();
        for (client, call) in &call_numbers {
            run.event_index.continue_call(*client, *call);
        }
        let start = parent.continuation_with(at, frames, in_progress);
        let mut world = start.world(tape, seed, |client| call_numbers.get(&client).copied());
        world.inherit_faults(parent.faults(), run.event_index.open_faults());
        run.branch = Some(Branch {
            frames: start.frames,
            in_progress: start.in_progress,
            call_numbers,
            seed,
            start_hashes: tape.start_hashes(at),
            acts: Vec::new(),
            marks: Vec::new(),
            next_action: parent.next_action(),
            inherited: start.faults,
            world,
        });
        run
    }

    /// Makes the timeline of this run continue from an instant of another run.
    pub(crate) fn continue_from(&mut self, before: &Run, at: Instant) {
        self.event_index = before.event_index.until(at);
        self.inherit_evidence(before, at);
        let ablations = &before.checked_run.tape.ablations;
        self.checked_run.tape.ablations.inherit(ablations, at);
        self.event_index.limit(self.bytes_max);
        self.faults = before.faults().continued(self.event_index.open_faults(), 0);
    }

    fn faults(&self) -> &Faults {
        self.branch.as_ref().map_or(&self.faults, |branch| branch.world.faults_by_hand())
    }

    /// Adds segments of a simulated world and starts the run.
    pub(crate) fn record_all(&mut self, segments: Vec<NodeSegment>) {
        for NodeSegment { node, boot, segment } in segments {
            // A boot that cannot be rebuilt is left out: the node is shown as down.
            let _ = self.checked_run.add_segment(node, boot, segment);
        }
        self.open();
    }

    /// Replays up to `steps_max` steps that were added. Returns whether more remain.
    pub(crate) fn work(&mut self, steps_max: usize) -> bool {
        let (is_judged_elsewhere, mut decisions) = (self.judged_elsewhere.is_some(), Vec::new());
        let more = (0..steps_max).all(|_| {
            let has_stepped = self.checked_run.replay_next(&mut |event| {
                self.past.iter_mut().for_each(|past| past.note(&event));
                decisions.extend(Decision::of(&event));
                self.edited_steps.note(&event);
                // The world of a scenario reports its own events.
                if !is_judged_elsewhere {
                    self.event_index.add_event(&event);
                }
            });
            self.collect_evidence(&mut decisions);
            has_stepped
        });
        if let Some((node, at)) = self.checked_run.take_found_gap() {
            self.record_gap(node, at, at);
        }
        self.enforce_limit();
        more
    }

    /// Sets the memory limit, in bytes.
    pub(crate) fn limit(&mut self, bytes_max: usize) {
        self.bytes_max = bytes_max;
        self.enforce_limit();
    }

    /// Returns the memory limit, in bytes.
    pub(crate) fn bytes_max(&self) -> usize {
        self.bytes_max
    }

    /// Returns how much memory the run takes, in bytes: the tape, the timeline, and the events that no node reports.
    pub(crate) fn bytes(&self) -> usize {
        self.checked_run.tape.bytes() + self.event_index.bytes() + self.off_tape.bytes()
    }

    /// Drops the oldest data of the run if it exceeds its memory limit. The tape decides from which instant on the run stays available; everything
    /// else is dropped up to the same instant.
    fn enforce_limit(&mut self) {
        let tape = &mut self.checked_run.tape;
        let left = self.bytes_max.saturating_sub(self.event_index.bytes() + self.off_tape.bytes());
        let before = tape.kept_from();
        tape.limit(left.max(self.bytes_max / TAPE_PART));
        let kept_from = tape.kept_from();
        if kept_from > before || kept_from > self.event_index.kept_from() {
            self.event_index.forget_before(kept_from);
            self.off_tape.forget_before(kept_from, lasting);
            self.scenario_calls.forget_before(kept_from, lasting);
            self.requests.retain(|made| made.ended.is_none_or(|ended| ended >= kept_from));
            let known: BTreeSet<usize> = self.event_index.faults().collect();
            self.faults.forget_all_but(|fault| known.contains(&fault));
        }
    }

    /// Runs a branch until this instant, then replays and checks the new part.
    pub fn extend(&mut self, until: Instant) {
        if self.hidden.is_some() {
            return;
        }
        let Some(branch) = &mut self.branch else { return };
        let events_max = branch.world.events() + EVENTS_AT_ONCE_MAX;
        let done = (branch.world).run_until(until, |world| world.events() >= events_max);
        debug_assert!(done.is_ok(), "{CHECKED_ON_TAPE}");
        let segments = branch.world.take_segments();
        let happened: Vec<RunEvent> = branch.world.take_events().collect();
        let (sent, history) = (branch.world.take_sent_writes(), branch.world.history().clone());
        happened.iter().for_each(|event| self.evidence.note_call(event));
        self.record_all(segments);
        while self.work(1 << 16) {}
        happened.iter().for_each(|event| self.show_external(event));
        for (at, what) in ExternalEvent::merged(happened, sent) {
            self.off_tape.push(at, what);
        }
        self.event_index.reach(until);
        self.checked_run.set_history(&history);
        self.judge();
    }

    /// Records an event of a client call.
    pub(crate) fn client_event(&mut self, at: Instant, client: u16, event: ClientEvent) {
        self.checked_run.add_client_event(at, client, event.clone());
        if let ClientEvent::Sent(..) | ClientEvent::Cancelled = event {
            self.off_tape.push(at, ExternalEvent::OfCall(client, event));
        }
        let seen = self.checked_run.history_checker.history.take_events();
        seen.iter().for_each(|event| self.evidence.note_call(event));
        self.record_external(seen);
    }

    /// Checks the answers that clients received since the last call.
    pub(crate) fn judge(&mut self) {
        let mut violations = Vec::new();
        self.checked_run.judge_calls(&mut |event| violations.push(event));
        self.record_external(violations);
    }

    /// Records the start of a fault, described by `text`, or its end if there is no text. `key` identifies the fault.
    pub(crate) fn fault(&mut self, at: Instant, key: String, text: Option<String>) {
        let changes = self.faults.set(key, text).into_iter();
        self.record_external(changes.map(|what| RunEvent { at, what }));
    }

    /// Records that inputs of a node are missing between two instants. As a fault, the gap is on the timeline, in exports and in files.
    pub(crate) fn record_gap(&mut self, node: NodeId, from: Instant, until: Instant) {
        let (key, text) = (format!("{GAP}{}", node.0), CheckedRun::describe_gap(node));
        self.checked_run.note_gap(from, text.clone());
        self.fault(from, key.clone(), Some(text));
        self.fault(until, key, None);
    }

    /// Records events that no node reports.
    fn record_external(&mut self, events: impl IntoIterator<Item = RunEvent>) {
        for event in events {
            self.show_external(&event);
            if let Some(what) = ExternalEvent::of(event.what) {
                self.off_tape.push(event.at, what);
            }
        }
    }

    fn show_external(&mut self, event: &RunEvent) {
        self.past.iter_mut().for_each(|past| past.note(event));
        self.event_index.add_event(event);
    }

    /// Returns the events of all client calls, in order, with the number of the client.
    pub fn client_events(&self) -> impl Iterator<Item = (Instant, u16, ClientEvent)> {
        let events = self.off_tape.iter();
        events.filter_map(|(at, what)| what.client_event().map(|(client, event)| (at, client, event)))
    }

    /// Returns the start and the end of all faults: the instant, the key, and the description if the fault started.
    pub fn fault_events(&self) -> impl Iterator<Item = (Instant, String, Option<String>)> {
        self.off_tape.iter().filter_map(|(at, what)| {
            let (fault, text) = match what {
                ExternalEvent::FaultBegan(fault, text) => (fault, Some(text)),
                ExternalEvent::FaultEnded(fault) => (fault, None),
                _ => return None,
            };
            Some((at, self.faults.about(fault)?.to_owned(), text))
        })
    }

    /// Returns the instant from which no checker has judged the run, if there is one.
    pub fn unjudged_since(&self) -> Option<Instant> {
        match &self.judged_elsewhere {
            Some(verdict) => verdict.unjudged.as_ref().map(|_| Instant(0)),
            None => self.checked_run.unjudged_since(),
        }
    }

    /// Returns the number of events that a branch has run.
    pub(crate) fn events(&self) -> u64 {
        self.branch.as_ref().map_or(0, |branch| branch.world.events())
    }

    /// Returns the first instant that is on this run's own tape.
    pub fn first(&self) -> Instant {
        self.checked_run.tape.kept_from().max(self.left())
    }

    /// Returns the instant of the first state on this run's own tape. The run of a link can begin long after 0.
    pub fn first_state(&self) -> Instant {
        let earliest = self.checked_run.tape.reader(self.first(), Instant::NEVER).earliest();
        earliest.unwrap_or_default().max(self.first())
    }

    /// Returns the instant at which it continues from another run, or 0.
    pub fn left(&self) -> Instant {
        self.branched_from.map_or(Instant(0), |(_, at)| at)
    }

    /// Returns the last instant of the run.
    pub fn end(&self) -> Instant {
        // A guarantee can be violated while no node does anything.
        let violation = self.judged_elsewhere.as_ref().and_then(|judged| judged.violation.as_ref());
        let violated_at = violation.map_or(Instant(0), |violation| violation.at);
        let reached = self.recorded_until().max(self.left()).max(violated_at);
        let reached = self.linked.as_ref().map_or(reached, |linked| linked.until);
        let end = self.branch.as_ref().map_or(reached, |branch| branch.world.now());
        self.hidden.as_ref().map_or(end, |(last, _)| end.min(*last))
    }

    /// Makes the run appear to end at an instant, or shows all of it again.
    pub fn hide_after(&mut self, last: Option<Instant>) {
        if let Some((_, whole)) = self.hidden.take() {
            self.event_index = whole;
        }
        if let Some(last) = last {
            let visible = self.event_index.until(last);
            self.hidden = Some((last, std::mem::replace(&mut self.event_index, visible)));
        }
    }

    /// Reports whether a lesson hides this instant.
    pub(crate) fn hides(&self, at: Instant) -> bool {
        self.hidden.as_ref().is_some_and(|(last, _)| at > *last)
    }
}

/// Why the world of a branch never reports a violation.
const CHECKED_ON_TAPE: &str = "a branch is checked on its tape, not in its world";

/// How much of its parent the timeline of a branch shows, in microseconds.
const REMEMBERED_US: u64 = 120_000_000;

/// How long a branch runs after an action, and with each extension.
pub const GOES_ON: Duration = Duration::from_millis(2_000);

#[cfg(test)]
mod tests;
