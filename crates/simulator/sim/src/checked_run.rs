//! Records a run on a tape while it happens, and checks it.
//!
//! Workers, server processes and branches all report their node inputs as [`TapeSegment`]s, so one [`CheckedRun`]
//! serves for all of them. It replays the inputs, passes each event to its caller as a [`RunEvent`], and checks Raft's
//! guarantees and the clients' answers.

mod continuation;
mod gaps;
mod later_steps;
mod losses;
mod recovery;

use std::collections::{BTreeMap, BTreeSet};

use node::Epoch;
use node::Node;
use node::protocol::{NodeEvent, Recovery};
use raft_core::{HardState, Instant, LogIndex, NodeId, Term};
use trace::tape::{BeginError, Durability, Tape, TapeSegment, Turn, TurnKind};
use trace::{ClientEvent, Membership, RunEvent, RunEventKind};

pub use self::later_steps::LaterStep;
use self::later_steps::LaterSteps;
use crate::check::{
    CLOCKS_DIFFER, Call, CallId, Checker, Guarantee, History, HistoryChecker, LossKind, LostWrites, StepChecker,
    Violation, WrongStep,
};

/// A recorded run with its checkers.
///
/// 1. Add node inputs with [`CheckedRun::add_segment`] and client events with [`CheckedRun::add_client_event`], as they
///    arrive.
/// 2. Call [`CheckedRun::replay_next`] until it returns false. It replays the inputs that are complete, and checks each
///    touched node.
/// 3. Call [`CheckedRun::judge_calls`] now and then. It checks the clients' answers.
/// 4. [`CheckedRun::report`] returns what the checkers found so far.
///
/// The parts of a run arrive late and at different times. So an answer that the log does not explain yet is no
/// violation before the log has caught up.
#[derive(Debug)]
pub struct CheckedRun {
    /// The inputs of all nodes.
    pub tape: Tape,
    /// The calls of all clients, with their checker.
    pub history_checker: HistoryChecker,
    checker: Checker,
    step_checker: StepChecker,
    later_steps: LaterSteps,
    /// Since when, and why, the run cannot be judged.
    unjudged: Option<(Instant, String)>,
    gaps: gaps::Gaps,
    has_started: bool,
    /// The latest epoch of a member. Only a recovery changes it within a run.
    epoch: Option<Epoch>,
    /// Members that have run.
    known: BTreeSet<NodeId>,
    /// Members whose inputs have ended. They may have continued unobserved.
    out_of_sight: BTreeSet<NodeId>,
    /// Members that lost their data: when, and the last log index that they lack until they have caught up.
    lacking: BTreeMap<NodeId, (Instant, LogIndex)>,
    /// Every loss of data: when, of which member, and how.
    losses: Vec<(Instant, NodeId, LossKind)>,
    /// Since when, and how, a majority has lost its data. The checkers then still find violations, but not all.
    majority_lost: Option<(Instant, String)>,
    /// The losses of data that explain the first violation, as a sentence.
    cause: Option<String>,
    lost_writes: LostWrites,
    /// What each node reported since its last flush. The checker gets it with the next flush.
    unchecked_events: BTreeMap<NodeId, Vec<(Instant, NodeEvent)>>,
    events: Vec<(Instant, NodeEvent)>,
    calls: BTreeMap<u16, CallId>,
    violations: Vec<Violation>,
    /// Whether no violation was found in the clients' answers so far.
    linearizable: bool,
    returned: u64,
    /// The number of returned calls, and the replayed instant, at the last check of the calls.
    judged: (u64, Instant),
}

/// What the checkers found in a run so far.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CheckReport {
    /// Why the run cannot be judged.
    pub unjudged: Option<String>,
    /// The violations, oldest first. After the first one that is not about clients, the nodes are not checked any more.
    pub violations: Vec<Violation>,
    /// The first step that breaks a rule of Raft, unless a guarantee was violated by then.
    pub wrong_step: Option<WrongStep>,
    /// The first vote for a worse log. It need not do harm, so the run continues.
    pub worse_vote: Option<Violation>,
    /// A sentence about an answered write that the cluster no longer has.
    pub lost_write: Option<String>,
    /// A sentence about the members whose lost data explains the first violation.
    pub cause: Option<String>,
    /// Number of calls that have returned.
    pub returned: u64,
    /// Number of calls that were judged: all that returned up to `judged_upto`.
    pub judged: u64,
    /// When the last judged call returned.
    pub judged_upto: Instant,
    /// Why later calls could not be judged. `None` if they are only not judged yet.
    pub calls_unjudged: Option<String>,
    /// The last log index that is known to be committed.
    pub committed: LogIndex,
    /// Number of terms that had a leader.
    pub elections: u64,
}

/// The highest number of violations that are retained.
const VIOLATIONS_MAX: usize = 16;

impl CheckedRun {
    /// Creates an empty run of these members. Its tape takes at most `bytes_max` bytes.
    pub fn new(members: &[NodeId], bytes_max: usize) -> CheckedRun {
        CheckedRun::on(Tape::new(members, bytes_max))
    }

    /// Creates a run that only replays inputs as events. It retains no history and checks nothing.
    pub fn without_history(members: &[NodeId]) -> CheckedRun {
        let mut checked_run = CheckedRun::on(Tape::without_history(members));
        checked_run.disable_checks();
        checked_run
    }

    fn on(tape: Tape) -> CheckedRun {
        let last = tape.members().last().map_or(0, |last| last.0);
        CheckedRun {
            tape,
            history_checker: HistoryChecker::watched(),
            checker: Checker::new(last),
            step_checker: StepChecker::default(),
            later_steps: LaterSteps::default(),
            unjudged: None,
            gaps: gaps::Gaps::default(),
            has_started: false,
            epoch: None,
            known: BTreeSet::new(),
            out_of_sight: BTreeSet::new(),
            lacking: BTreeMap::new(),
            losses: Vec::new(),
            majority_lost: None,
            cause: None,
            lost_writes: LostWrites::default(),
            unchecked_events: BTreeMap::new(),
            events: Vec::new(),
            calls: BTreeMap::new(),
            violations: Vec::new(),
            linearizable: true,
            returned: 0,
            judged: (0, Instant(0)),
        }
    }

    /// Returns since when the run cannot be judged.
    pub fn unjudged_since(&self) -> Option<Instant> {
        self.why_unjudged().map(|(since, _)| *since)
    }

    fn why_unjudged(&self) -> Option<&(Instant, String)> {
        let majority_lost = self.majority_lost.as_ref().filter(|_| self.violations.is_empty());
        self.unjudged.as_ref().or(self.gaps.first.as_ref()).or(majority_lost)
    }

    /// Makes this run continue `before` from an instant, with `members` in their states of that instant, running or
    /// not.
    ///
    /// The checkers take over the guarantees of `before`: the members must start in these states, and its answers up to
    /// then must agree with those that follow.
    pub fn continue_from(&mut self, before: &CheckedRun, at: Instant, members: &[&Node]) {
        self.inherit_verdict(before, at);
        let earlier = before.unjudged.as_ref().filter(|(since, _)| *since <= at);
        self.unjudged = earlier.cloned();
        self.inherit_losses(before, at);
        if let Err(why) = self.checker.found(at, members) {
            self.unjudged.get_or_insert_with(|| (at, why.to_owned()));
        }
        members.iter().for_each(|node| self.step_checker.started(at, &self.checker, node));
        self.known.extend(members.iter().map(|node| node.view().id));
        let Some(furthest) = members.iter().max_by_key(|node| node.view().last_applied) else {
            return;
        };
        let applied = furthest.view().last_applied;
        let mut history_checker = before.history_checker.clone();
        match history_checker.back_to(at, applied, furthest.queues()) {
            Ok(true) => {
                history_checker.history.reported = Some(Vec::new());
                self.history_checker = history_checker;
            }
            Ok(false) => self.history_checker.found(applied, furthest.queues()),
            Err(violation) => {
                self.history_checker.found(applied, furthest.queues());
                self.violated(violation, &mut |_| ());
            }
        }
        self.returned = self.history_checker.judged().calls;
    }

    /// Takes over what was lost by an instant of `before` (data of members, or recorded inputs), which rules were off or broken and
    /// which writes were answered by then, because that may have consequences here.
    pub fn inherit_losses(&mut self, before: &CheckedRun, at: Instant) {
        self.tape.ablations.inherit(&before.tape.ablations, at);
        self.step_checker.inherit(&before.step_checker, at);
        self.later_steps.inherit(&before.later_steps, at);
        self.gaps.first = before.gaps.first.clone().filter(|(since, _)| *since <= at);
        self.lacking.clone_from(&before.lacking);
        self.lacking.retain(|_, (since, _)| *since <= at);
        self.losses.clone_from(&before.losses);
        self.losses.retain(|(since, ..)| *since <= at);
        self.majority_lost = before.majority_lost.clone().filter(|(since, _)| *since <= at);
        self.lost_writes = before.lost_writes.until(at);
        self.checker.inherit_losses(&before.checker, at);
    }

    /// Makes this run continue where `before` ended, with what its members have on their disks. Returns false if that
    /// is impossible, because parts of `before` have not arrived yet.
    pub fn resume_after(&mut self, before: &CheckedRun) -> bool {
        if before.tape.unfinished_incarnations() > 0 || !before.has_started {
            return false;
        }
        self.history_checker = before.history_checker.clone();
        self.history_checker.all_give_up();
        self.history_checker.history.reported = Some(Vec::new());
        self.checker = before.checker.clone();
        self.step_checker.inherit(&before.step_checker, Instant::NEVER);
        self.later_steps.inherit(&before.later_steps, Instant::NEVER);
        self.unjudged.clone_from(&before.unjudged);
        self.gaps.first.clone_from(&before.gaps.first);
        self.known.clone_from(&before.known);
        (self.lacking, self.losses) = (before.lacking.clone(), before.losses.clone());
        (self.violations, self.linearizable) = (before.violations.clone(), before.linearizable);
        (self.majority_lost, self.cause) = (before.majority_lost.clone(), before.cause.clone());
        self.lost_writes = before.lost_writes.clone();
        self.returned = before.returned;
        true
    }

    /// Adds inputs that the host of a node reported.
    ///
    /// # Errors
    /// The node cannot be replayed, so its inputs are dropped.
    pub fn add_segment(&mut self, id: NodeId, boot: u32, segment: TapeSegment) -> Result<(), BeginError> {
        self.tape.add_segment(id, boot, segment)
    }

    /// Adds encoded inputs that the host of a node reported.
    ///
    /// # Errors
    /// As for [`CheckedRun::add_segment`], or the bytes are malformed.
    pub fn add_encoded_segment(&mut self, id: NodeId, boot: u32, bytes: &[u8]) -> Result<(), BeginError> {
        self.tape.add_encoded_segment(id, boot, bytes)
    }

    /// Adds what a client did.
    pub fn add_client_event(&mut self, at: Instant, client: u16, event: ClientEvent) {
        let history = &mut self.history_checker.history;
        match event {
            ClientEvent::Invoked(operation) => {
                self.calls.insert(client, history.invoke(client, operation, at));
            }
            ClientEvent::Sent(session, sequence) => {
                if let Some(call) = self.calls.get(&client) {
                    history.sent(*call, (session, sequence));
                }
            }
            ClientEvent::Returned(result) => {
                if let Some(call) = self.calls.remove(&client) {
                    history.answer(call, result, at);
                    self.lost_writes.add(history.call(call));
                    self.returned += 1;
                }
            }
            ClientEvent::Cancelled => {
                if let Some(call) = self.calls.remove(&client) {
                    history.never_sent(call, at);
                }
            }
            ClientEvent::GaveUp => {
                if let Some(call) = self.calls.remove(&client) {
                    history.give_up(call, at);
                }
            }
        }
    }

    /// Switches the checkers off, because the world that simulates this run has checkers of its own.
    pub fn disable_checks(&mut self) {
        self.unjudged = Some((Instant(0), "the simulator that runs it checks it".to_owned()));
    }

    /// Reports whether the replay has started: the inputs of every member have arrived, or
    /// [`CheckedRun::start_known_members`] was called.
    pub fn has_started(&self) -> bool {
        self.has_started
    }

    /// Starts the replay with the members whose inputs have arrived, in the states in which they are found.
    pub fn start_known_members(&mut self, on_event: &mut dyn FnMut(RunEvent)) {
        self.has_started = true;
        let mut events = Vec::new();
        let turns = self.tape.start_known_members(&mut events);
        for turn in &turns {
            self.report_start(turn, on_event);
        }
        let found: Vec<NodeId> = turns.iter().map(|turn| turn.node).collect();
        let is_new = |id: &NodeId| !self.known.contains(id);
        let new: Vec<NodeId> = found.iter().copied().filter(is_new).collect();
        for turn in turns.iter().filter(|turn| !new.contains(&turn.node)) {
            self.check_turn(turn, &mut events, on_event);
        }
        if !new.is_empty() || self.known.is_empty() {
            // The checker knows members that are down by the contents of their disks.
            let is_down = |id: &NodeId| !found.contains(id) && !self.known.contains(id);
            let down = self.tape.members_at(Instant(0)).into_iter().filter(is_down);
            let down = down.filter_map(|id| Some(self.tape.disk(id, self.tape.reached())?.into_promised()));
            self.find(&new, &down.collect::<Vec<_>>());
        }
        self.events = events;
    }

    /// Checks what happened, and passes committed commands to the checker of the clients' answers.
    fn check_turn(&mut self, turn: &Turn, events: &mut Vec<(Instant, NodeEvent)>, on_event: &mut dyn FnMut(RunEvent)) {
        self.stop_at_gap(turn.at, events);
        let is_of_clients = |known: &Violation| known.guarantee == Guarantee::Linearizable;
        if self.unjudged.is_some() || !self.violations.iter().all(is_of_clients) {
            return;
        }
        if let Err(violation) = self.check(turn, events) {
            self.violated(violation, on_event);
        }
        for (index, command) in self.checker.take_commands() {
            // A majority without its data commits the same indexes again.
            if self.majority_lost.is_none() {
                self.history_checker.committed(index, &command);
                self.lost_writes.add_earlier(turn.at, index, command, &self.history_checker);
            }
        }
    }

    fn find(&mut self, members: &[NodeId], down: &[Node]) {
        let running = members.iter().filter_map(|id| self.tape.node(*id));
        let nodes: Vec<&Node> = running.chain(down).collect();
        let at = self.tape.reached();
        self.epoch = self.epoch.max(nodes.iter().map(|node| node.epoch()).max());
        let ends = nodes.iter().map(|node| node.view().last_index());
        self.lost_writes.found_upto = ends.fold(self.lost_writes.found_upto, LogIndex::max);
        if let Err(why) = self.checker.found(at, &nodes) {
            self.unjudged = Some((at, why.to_owned()));
        }
        nodes.iter().for_each(|node| self.step_checker.started(at, &self.checker, node));
        if let Some(furthest) = nodes.iter().max_by_key(|node| node.view().last_applied) {
            let applied = furthest.view().last_applied;
            if self.known.is_empty() && applied > LogIndex::ZERO {
                self.history_checker.found_at_work(at, applied, furthest.queues());
            }
        }
        self.known.extend(members.iter().copied().chain(down.iter().map(|node| node.view().id)));
    }

    /// Replays and checks the next node input. Returns false if it has not arrived yet.
    pub fn replay_next(&mut self, on_event: &mut dyn FnMut(RunEvent)) -> bool {
        if !self.has_started {
            if !self.tape.is_complete() {
                return false;
            }
            self.start_known_members(on_event);
            return true;
        }
        let mut events = std::mem::take(&mut self.events);
        let turn = self.tape.replay_next(&mut events);
        let Some(turn) = turn else {
            self.events = events;
            return false;
        };
        if let TurnKind::Began { .. } = turn.what {
            self.note_epoch(&turn);
            self.report_start(&turn, on_event);
        }
        for (at, event) in &events {
            // The checkers would take the votes and acknowledgements of an unknown node for invented. A founder is unknown only
            // while it is down, and its old messages can still arrive.
            if let NodeEvent::Received { message } = event
                && self.unjudged.is_none()
                && self.violations.is_empty()
                && !self.known.contains(&message.from)
                && self.tape.node(turn.node).is_some_and(|node| !node.members().contains(&message.from))
            {
                self.unjudged = Some((*at, format!("{} took part while its inputs were not recorded", message.from)));
            }
            on_event(RunEvent { at: *at, what: RunEventKind::Reported { node: turn.node, event: event.clone() } });
        }
        if let TurnKind::Ended = turn.what {
            self.unchecked_events.remove(&turn.node);
            on_event(RunEvent { at: turn.at, what: RunEventKind::Crashed { node: turn.node } });
        }
        let is_judged = self.why_unjudged().is_none();
        self.later_steps.follow(&self.tape, &turn, &events, is_judged);
        self.check_turn(&turn, &mut events, on_event);
        let has_failed = self.step_checker.first.is_some() || !self.violations.is_empty();
        if has_failed && self.why_unjudged().is_none() {
            self.later_steps.begin(&self.tape);
        }
        self.events = events;
        true
    }

    /// Returns the wrong steps after those of [`CheckedRun::report`], the oldest first. They are found only while a rule is off.
    pub fn later_steps(&self) -> &[LaterStep] {
        &self.later_steps.found
    }

    fn check(&mut self, turn: &Turn, events: &mut Vec<(Instant, NodeEvent)>) -> Result<(), Violation> {
        let id = turn.node;
        match turn.what {
            TurnKind::Began { durability, is_wiped, ref recovery, .. } => {
                let Some(node) = self.tape.node(id) else { return Ok(()) };
                let begins_with_nothing = node.view().last_index() == LogIndex::ZERO;
                let how = match durability {
                    _ if is_wiped => Some(LossKind::Wiped),
                    // A node in memory gets its log back after a rollback.
                    Durability::Memory if begins_with_nothing => Some(LossKind::InMemory),
                    Durability::Kept | Durability::Memory | Durability::Cut => None,
                    Durability::Cleared => Some(LossKind::Deleted),
                };
                if let Some(how) = how.filter(|_| self.known.contains(&id)) {
                    self.record_loss(turn.at, id, how);
                }
                let Some(node) = self.tape.node(id) else { return Ok(()) };
                // A node that is found running again was unobserved for a while, and may have done more than is known.
                let was_out_of_sight = self.out_of_sight.remove(&id);
                let is_found_again = was_out_of_sight && recovery.is_none() && self.checker.may_have_gone_on(node);
                // An unknown member can have stored a term before the run began, but no entry.
                let is_new = begins_with_nothing && node.view().term == Term(0);
                if is_new || self.known.contains(&id) && (begins_with_nothing || !is_found_again) {
                    self.known.insert(id);
                    match durability {
                        Durability::Cut => self.checker.booted_after_cut(turn.at, node)?,
                        _ => self.checker.booted(turn.at, node)?,
                    }
                    self.step_checker.started(turn.at, &self.checker, node);
                    return Ok(());
                }
                self.find(&[id], &[]);
            }
            TurnKind::Synced(write) => {
                self.checker.flushed(turn.at, id, write)?;
                self.unchecked_events.entry(id).or_default().append(events);
            }
            TurnKind::Stepped { flushed: false, .. } => self.unchecked_events.entry(id).or_default().append(events),
            TurnKind::Stepped { flushed: true, wrote } => {
                let unchecked_events = self.unchecked_events.entry(id).or_default();
                unchecked_events.append(events);
                if let Some(node) = self.tape.node(id) {
                    // The tape dates a flush by the next input, which can come many milliseconds after the step.
                    let (at, view) = (node.now().min(turn.at), node.view());
                    self.checker.check_step(at, &view, unchecked_events, wrote)?;
                    self.step_checker.stepped(at, &self.checker, (node, &view), unchecked_events);
                }
                unchecked_events.clear();
            }
            TurnKind::Ended => {
                self.out_of_sight.insert(id);
            }
        }
        Ok(())
    }

    fn report_start(&mut self, turn: &Turn, on_event: &mut dyn FnMut(RunEvent)) {
        let TurnKind::Began { boot, recovery, .. } = &turn.what else {
            return;
        };
        let Some(node) = self.tape.node(turn.node) else { return };
        on_event(RunEvent {
            at: turn.at,
            what: RunEventKind::Started {
                node: turn.node,
                boot: *boot,
                recovery: recovery.clone().unwrap_or_else(|| as_found(node)),
                role: node.view().role,
                membership: Membership::of(node),
            },
        });
    }

    /// Passes on what clients did, and checks their answers as far as the tape has been replayed. Answers that the log
    /// does not explain yet wait until everything that happened by then has been replayed.
    pub fn judge_calls(&mut self, on_event: &mut dyn FnMut(RunEvent)) {
        for event in self.history_checker.history.take_events() {
            on_event(event);
        }
        let (at, covered) = (self.tape.reached(), self.tape.covered());
        if self.judged == (self.returned, at) {
            return;
        }
        self.judged = (self.returned, at);
        let covered = Instant(covered.0.saturating_sub(CLOCKS_DIFFER.0));
        self.search_lost_writes(covered, on_event);
        let has_lost_its_log = self.majority_lost.is_some() || self.cause.is_some();
        if self.unjudged.is_some() || self.gaps.first.is_some() || !self.linearizable || has_lost_its_log {
            return;
        }
        let judged = self.history_checker.judge(at, covered);
        if let Err(violation) = judged.and_then(|()| self.history_checker.settle(at, covered)) {
            self.linearizable = false;
            self.violated(violation, on_event);
        }
    }

    /// Replaces the clients' calls by those of a branch, which keeps its own history.
    pub fn set_history(&mut self, history: &History) {
        let returned = history.calls().iter().filter(|call| call.returned.is_some()).count();
        let order = |call: &Call| call.returned.map(|returned| returned.order);
        let known = self.history_checker.history.calls().iter().filter_map(order).max();
        for call in history.calls().iter().filter(|call| order(call) > known) {
            self.lost_writes.add(call);
        }
        self.history_checker.set_history(history);
        self.returned = returned as u64;
    }

    /// Returns what the checkers found so far.
    pub fn report(&self) -> CheckReport {
        CheckReport {
            unjudged: self.why_unjudged().map(|(_, why)| why.clone()),
            lost_write: self.lost_writes.describe(),
            cause: self.cause.clone(),
            violations: self.violations.clone(),
            wrong_step: self.step_checker.first.clone(),
            worse_vote: self.step_checker.worse_vote.clone(),
            returned: self.returned,
            judged: self.history_checker.judged().calls,
            judged_upto: self.history_checker.judged().upto,
            calls_unjudged: self.history_checker.judged().unjudged.clone(),
            committed: self.checker.committed_index(),
            elections: self.checker.elections(),
        }
    }

    /// Reports a violation, with the losses of data that explain it.
    fn violated(&mut self, mut violation: Violation, on_event: &mut dyn FnMut(RunEvent)) {
        if let Some(excuse) = self.checker.excuse(violation.guarantee) {
            let cause = self.describe_losses();
            violation.detail = format!("{}; {cause}; {excuse}", violation.detail);
            if self.violations.is_empty() {
                self.cause = Some(cause);
            }
        }
        on_event(RunEvent { at: violation.at, what: RunEventKind::Violated { text: violation.to_string() } });
        if self.violations.len() < VIOLATIONS_MAX {
            self.violations.push(violation);
        }
    }
}

/// Returns the state of a running node as if it had recovered it from its disk.
pub fn as_found(node: &Node) -> Recovery {
    let view = node.view();
    Recovery {
        hard_state: HardState { term: view.term, voted_for: view.voted_for },
        snapshot_index: view.snapshot_index(),
        last_index: view.last_index(),
        bytes: 0,
        dropped_bytes: 0,
        wall_ms: 0.0,
    }
}
