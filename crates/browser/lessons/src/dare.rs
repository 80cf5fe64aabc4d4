//! Plays a dare: a challenge in turns.
//!
//! Time stands until the learner takes a [`Turn`]. Then it runs to the next *stop*: an instant at which the condition of a line `hold:`
//! becomes true, the goal is reached, or nothing has changed for a while. A move always counts at the stop, so it needs no quick hand.
//!
//! A crash, a start or a cut lets no time pass while a hold is still true. For example, a learner can crash three nodes one after the
//! other between the answer "ok" and the end of their flushes.
//!
//! A goal can be a stall: the client waits for a connected majority for some time. That time runs in one piece, without a stop.
//!
//! After the win, the learner can still pop, until an answer proves the harm. These pops are no moves.

mod position;

use std::collections::BTreeMap;

use ftqueue::{Command, Operation};
use page_protocol::{ChangeOfRaft, DarePosition, DareView, Harm};
use raft_core::{Duration, Instant, LogIndex, Payload, Role, Rules, Term};
use trace::{SimulatedFault, UserAction};

use crate::judge::Judge;
use crate::lesson::{Dare, Instruction, Lesson, Setup, Step};
use crate::lines::LessonError;
use crate::moment::Moment;
use crate::play::play;
use crate::stage::{Simulation, Stage, TimedActions};
use crate::value::Value;

/// The most turns of an attempt. Most of them can be waits.
pub const TURNS_MAX: usize = 60;
/// A turn ends when nothing has changed for so long. It is longer than the usual election timeout.
const CALM: Duration = Duration::from_millis(400);
/// A turn ends after this time in any case.
const TURN_MAX: Duration = Duration::from_millis(2_000);
/// How long the run goes on after the harm, so that the other nodes hear of it: a heartbeat, its refusal, and the next append.
const AFTER_HARM: Duration = Duration::from_millis(120);
/// How long it goes on after a pop of the proof, so that the followers apply it.
const AFTER_POP: Duration = Duration::from_millis(20);
/// How long the same moves with the rule are watched after the last one.
const WATCHED_WITH_RULE: Duration = Duration::from_millis(3_000);

/// What a learner can do at a stop.
#[derive(Clone, Debug, PartialEq)]
pub enum Turn {
    /// The actions of one click.
    Move(Vec<UserAction>),
    /// Lets time run to the next stop.
    Wait,
}

impl Turn {
    /// Returns its operation, if it is one pop.
    pub fn pop(&self) -> Option<&Operation> {
        let Turn::Move(actions) = self else { return None };
        match &actions[..] {
            [
                UserAction::Submit(call)
                | UserAction::Simulate(SimulatedFault::Call(.., call) | SimulatedFault::CallInTurn(.., call)),
            ] => Some(call).filter(|call| matches!(call, Operation::Write(ftqueue::Write::Pop { .. }))),
            _ => None,
        }
    }
}

/// A dare in progress. Create it with [`Attempt::new`], pass it each turn with [`Attempt::take`], and show [`Attempt::judge`].
#[derive(Debug)]
pub struct Attempt<'a> {
    step: &'a Step,
    dare: &'a Dare,
    change: ChangeOfRaft,
    setup: Setup,
    stage: Simulation,
    judge: Judge,
    /// The instant of the prepared position, and the number of its actions.
    began: (Instant, usize),
    /// The turns that have had an effect.
    turns: Vec<Turn>,
    /// The position of the hold at which time waits.
    hold: Option<usize>,
    /// The entry of each confirmed item, as the logs had it at the answer.
    entries: BTreeMap<i64, (LogIndex, Term)>,
    confirmed: Option<i64>,
    /// The numbers of the turns and of all actions at the win.
    won_after: Option<(usize, usize)>,
    /// The conflict between nodes that has won, if the client saw no harm then.
    conflict: Option<Harm>,
}

impl<'a> Attempt<'a> {
    /// Prepares the position of a dare.
    ///
    /// # Errors
    /// The lesson is no dare, its script does not make exactly one change of Raft, or the run contradicts a line.
    pub fn new(lesson: &'a Lesson, seed: u64) -> Result<Attempt<'a>, LessonError> {
        let (step, dare) = (&lesson.steps[0], lesson.dare());
        let dare = dare.ok_or_else(|| LessonError::at(step.line, "this challenge has no line “moves:”"))?;
        let setup = Setup { seed, ..lesson.setup.clone() };
        let mut stage = Simulation::new(&setup);
        let names = play(lesson, &mut stage)?.names;
        let (off, edits) = (stage.moment().rules().ablated(), stage.moment().edits());
        let change = match off[..] {
            [] if !edits.is_empty() => ChangeOfRaft::Edits(edits),
            [rule] if edits.is_empty() && lesson.setup.rules == Rules::default() => ChangeOfRaft::Without(rule),
            _ => {
                let why = "the script before a line “moves:” must either have “edit:”, or switch one rule off with “do: switch off the rule …”";
                return Err(LessonError::at(step.line, why));
            }
        };
        stage.mark();
        let mut attempt = Attempt {
            step,
            dare,
            change,
            judge: Judge::new(step, &stage.moment(), names),
            began: (stage.now(), stage.actions().len()),
            setup,
            stage,
            turns: Vec::new(),
            hold: None,
            entries: BTreeMap::new(),
            confirmed: None,
            won_after: None,
            conflict: None,
        };
        attempt.hold = attempt.holds().iter().position(|holds| *holds);
        Ok(attempt)
    }

    /// Plays the solution of the file. Each `do:` is a move, and each `wait:` waits from stop to stop.
    ///
    /// # Errors
    /// A line names nothing, or a condition holds at no stop.
    pub fn solved(lesson: &'a Lesson, seed: u64) -> Result<Attempt<'a>, LessonError> {
        let mut attempt = Attempt::new(lesson, seed)?;
        let solution = attempt.step.task.iter().filter_map(|task| task.solution.as_ref());
        for (line, instruction) in solution.flat_map(|(_, script)| script) {
            let wrong = |why: &str| Err(LessonError::at(*line, why));
            match instruction {
                Instruction::Do(phrase) => {
                    let Value::Actions(actions) = phrase.value(&attempt.stage.moment(), &attempt.judge.names) else {
                        return wrong("this names something that does not exist or is impossible at this stop");
                    };
                    if !attempt.take(Turn::Move(actions)) {
                        return wrong("this move has no effect, or comes after the last one");
                    }
                }
                Instruction::Wait(condition) => {
                    while !condition.is_true(&attempt.stage.moment(), &attempt.judge.names) {
                        if !attempt.take(Turn::Wait) {
                            return wrong("this condition holds at no stop");
                        }
                    }
                }
                _ => return wrong("the solution of a challenge with “moves:” has only lines “do:” and “wait:”"),
            }
        }
        Ok(attempt)
    }

    /// Repeats stored moves, as far as each falls on a stop.
    pub fn restore(&mut self, moves: &[(Instant, UserAction)]) {
        for actions in moves.chunk_by(|one, next| one.0 == next.0) {
            while self.next_move_at() < actions[0].0 && self.take(Turn::Wait) {}
            if self.next_move_at() != actions[0].0 {
                return;
            }
            self.take(Turn::Move(actions.iter().map(|(_, action)| action.clone()).collect()));
        }
    }

    /// Takes a turn, and runs to the next stop. Reports whether it did: not beyond the limits, or for a move that changes nothing.
    /// After a win, it takes only a pop that leads towards the proof.
    pub fn take(&mut self, mut turn: Turn) -> bool {
        if self.turns.len() >= TURNS_MAX {
            return false;
        }
        if self.is_won() {
            return self.prove(turn);
        }
        let mut may_stay = false;
        if let Turn::Move(actions) = &mut turn {
            actions.retain(|action| !is_idle(action, &self.stage.moment()));
            if actions.is_empty() || self.move_count() >= self.dare.moves_max {
                return false;
            }
            // Moves can keep Raft itself from answering, so only the time after the last one counts.
            if self.is_stalling() {
                self.judge.restart_timing();
            }
            // The picture of the stop must not contain the move.
            self.stage.skip_to(self.next_move_at());
            may_stay = !actions.iter().any(begins_something);
            actions.retain(|action| self.stage.act(action).is_ok());
        }
        self.stage.mark();
        self.turns.push(turn);
        self.run_to_stop(may_stay);
        true
    }

    /// Returns the turns that have had an effect.
    pub fn turns(&self) -> &[Turn] {
        &self.turns
    }

    /// Returns the actions of the moves.
    pub fn moves(&self) -> &[(Instant, UserAction)] {
        let all = self.stage.actions();
        &all[self.began.1..self.won_after.map_or(all.len(), |(_, actions)| actions)]
    }

    /// Returns the pops after the win.
    pub fn proof(&self) -> &[(Instant, UserAction)] {
        &self.stage.actions()[self.began.1 + self.moves().len()..]
    }

    /// Counts the moves.
    pub fn move_count(&self) -> u32 {
        let turns = self.turns.iter().take(self.won_after.map_or(usize::MAX, |(turns, _)| turns));
        turns.filter(|turn| **turn != Turn::Wait).count() as u32
    }

    /// Returns the instant at which time waits.
    pub fn stands_at(&self) -> Instant {
        self.stage.now()
    }

    /// Reports whether the goal is reached.
    pub fn is_won(&self) -> bool {
        self.judge.solved_at.is_some()
    }

    /// Returns the judge of the task, with the position in its view.
    pub fn judge(&self) -> Judge {
        let (mut judge, moment) = (self.judge.clone(), self.stage.moment());
        let fill = |caption: &crate::sentence::Caption| caption.fill(&moment, &self.judge.names).0;
        let hints = self.dare.hints.iter().map(fill);
        let harm = self.harm();
        let lost = harm.and_then(|harm| match harm {
            Harm::Lost { item, .. } | Harm::Skipped { item, .. } => Some(item),
            _ => None,
        });
        let has_stalled = self.is_won() && harm.is_none() && moment.awaits_connected_majority();
        let position = self.hold.and_then(|_| position::of(&moment, self.began.0));
        judge.view.dare = Some(DareView {
            change: self.change.clone(),
            began: self.began.0,
            stands_at: self.stands_at(),
            prompt: self.hold.map(|hold| fill(&self.dare.holds[hold].0)),
            position: position.or(has_stalled.then_some(DarePosition::Stalled)),
            moves_max: self.dare.moves_max,
            hints: hints.chain(judge.view.hint.clone()).collect(),
            confirmed: lost.or(self.confirmed),
            harm,
            lost_entry: lost.and_then(|item| self.entries.get(&item).copied()),
            has_popped: !self.proof().is_empty(),
            is_solution: false,
        });
        judge
    }

    /// Repeats the position and the moves with Raft itself, and returns the first harm.
    pub fn harm_with_rule(&self, setup: &Setup) -> Option<Harm> {
        let mut twin = Simulation::new(setup);
        let mut actions: TimedActions = self.stage.actions().to_vec();
        actions.retain(|(_, action)| {
            !matches!(action, UserAction::SetRules(_) | UserAction::Simulate(SimulatedFault::Edit(_)))
        });
        let mut actions = actions.into_iter().peekable();
        loop {
            if let Some(&harm) = twin.moment().harms().first() {
                return Some(harm);
            }
            if let Some((_, action)) = actions.next_if(|(at, _)| *at <= twin.now()) {
                twin.act(&action).ok()?;
            } else if !twin.advance(actions.peek().map_or(self.stands_at() + WATCHED_WITH_RULE, |(at, _)| *at)) {
                return None;
            }
        }
    }

    fn next_move_at(&self) -> Instant {
        self.stage.now() + Duration(1)
    }

    /// Reports whether the goal waits for a stall to last.
    fn is_stalling(&self) -> bool {
        self.judge.is_timing() && self.stage.moment().awaits_connected_majority()
    }

    fn holds(&self) -> Vec<bool> {
        let moment = self.stage.moment();
        let holds = self.dare.holds.iter();
        holds.map(|(_, condition)| condition.is_true(&moment, &self.judge.names)).collect()
    }

    /// With `may_stay`, a hold that is true already counts as the next stop.
    fn run_to_stop(&mut self, may_stay: bool) {
        let (first, last) = (self.stage.now(), self.stage.now() + TURN_MAX);
        let mut were_true = Vec::from_iter(self.holds().into_iter().map(|holds| holds && !may_stay));
        let (mut state, mut changed_at) = (State::of(&self.stage.moment()), self.stage.now());
        loop {
            self.observe();
            if self.is_won() {
                (self.hold, self.won_after) = (None, Some((self.turns.len(), self.stage.actions().len())));
                let moment = self.stage.moment();
                self.conflict = moment.past.conflict.filter(|_| moment.harms().is_empty());
                return self.show_harm(AFTER_HARM);
            }
            let are_true = self.holds();
            let runs_on = self.is_stalling() && !(may_stay && self.stage.now() == first);
            self.hold = (0..are_true.len()).find(|hold| are_true[*hold] && !were_true[*hold] && !runs_on);
            let until = if runs_on { Instant::NEVER } else { last.min(changed_at + CALM) };
            if self.hold.is_some() || !self.stage.advance(until) {
                return;
            }
            were_true = are_true;
            let next = State::of(&self.stage.moment());
            if next != state {
                (state, changed_at) = (next, self.stage.now());
            }
        }
    }

    fn observe(&mut self) {
        let moment = self.stage.moment();
        self.judge.observe(self.step, &moment);
        let is_new = |call: &&crate::moment::Call| matches!(call.ended, Some((at, Some(Ok(_)))) if at == moment.at);
        for call in moment.past.calls.iter().filter(is_new) {
            if let Operation::Write(write) = &call.operation
                && let Some((_, &[item, ..])) = write.pushes()
            {
                self.confirmed = Some(item);
                self.entries.extend(last_entry_with(write, &moment).map(|entry| (item, entry)));
            }
        }
    }

    /// Returns the harm that the stop shows, once the dare is won.
    fn harm(&self) -> Option<Harm> {
        let harm = self.stage.moment().harms().first().copied();
        harm.or(self.conflict).filter(|_| self.is_won())
    }

    /// Lets the run go on for a moment, and stops at the last instant that shows harm. A pop on its way hides the harm for some time.
    fn show_harm(&mut self, time: Duration) {
        let (until, mut shown_at) = (self.stage.now() + time, self.stage.now());
        while self.stage.advance(until) {
            shown_at = self.harm().map_or(shown_at, |_| self.stage.now());
        }
        self.return_to(shown_at);
    }

    /// Pops beside the leader whose queue shows the harm. Reports whether the turn is a pop, and the harm still shows after its answer.
    fn prove(&mut self, turn: Turn) -> bool {
        let (Some(leader), Some(pop)) = (self.harm().and_then(Harm::leader), turn.pop()) else {
            return false;
        };
        let (stood_at, pop) = (self.stage.now(), SimulatedFault::Call(leader, None, pop.clone()));
        let answered = |moment: Moment| moment.past.calls.back().is_some_and(|call| call.ended.is_some());
        self.stage.skip_to(self.next_move_at());
        let is_sent = self.stage.act(&UserAction::Simulate(pop)).is_ok();
        while !answered(self.stage.moment()) && self.stage.advance(stood_at + TURN_MAX) {}
        if !is_sent || !answered(self.stage.moment()) || self.harm().is_none() {
            self.return_to(stood_at);
            return false;
        }
        self.turns.push(turn);
        self.show_harm(AFTER_POP);
        true
    }

    /// Runs the cluster again up to an earlier instant.
    fn return_to(&mut self, until: Instant) {
        if until < self.stage.now() {
            let before = std::mem::replace(&mut self.stage, Simulation::new(&self.setup));
            for (at, action) in before.actions().iter().filter(|(at, _)| *at <= until) {
                self.stage.skip_to(*at);
                let _ = self.stage.act(action);
            }
            self.stage.skip_to(until);
        }
    }
}

/// What must stay the same for the cluster to count as calm. A candidate without a majority raises its term for ever, so terms are no part of it.
#[derive(PartialEq)]
struct State {
    nodes: Vec<Option<(Role, [LogIndex; 3])>>,
    ended_calls: usize,
}

impl State {
    fn of(moment: &Moment) -> State {
        let nodes = moment.members.iter().map(|member| {
            let view = member.view().filter(|_| member.runs)?;
            Some((view.role, [view.last_index(), view.durable_index, view.commit_index]))
        });
        State {
            nodes: nodes.collect(),
            ended_calls: moment.past.calls.iter().filter(|call| call.ended.is_some()).count(),
        }
    }
}

/// Reports whether an action would change nothing, like the crash of a node that is down.
fn is_idle(action: &UserAction, moment: &Moment) -> bool {
    let runs = |id| moment.member(id).is_some_and(|member| member.runs);
    match *action {
        UserAction::Crash(id) | UserAction::FireTimer(id) => !runs(id),
        UserAction::Start(id) => runs(id),
        UserAction::SetLink { from, to, settings } => {
            (moment.member(from)).is_some_and(|member| member.reaches(to) != settings.cut)
        }
        _ => false,
    }
}

/// Reports whether an action is only worth something if time runs.
fn begins_something(action: &UserAction) -> bool {
    matches!(
        action,
        UserAction::FireTimer(_)
            | UserAction::Submit(_)
            | UserAction::Simulate(SimulatedFault::Call(..) | SimulatedFault::CallInTurn(..))
    )
}

/// Returns the last entry with this write that a node knows to be committed.
fn last_entry_with(write: &ftqueue::Write, moment: &Moment) -> Option<(LogIndex, Term)> {
    let views = moment.members.iter().filter_map(|member| member.view());
    let found = views.filter_map(|view| {
        (1..=view.commit_index.0).rev().map(LogIndex).find_map(|index| {
            let entry = view.entry(index)?;
            let has_it = matches!(&entry.payload, Payload::Command(Command::Write { write: own, .. }) if own == write);
            has_it.then_some((index, entry.term))
        })
    });
    found.max()
}
