//! Searches for a future in which a condition holds.
//!
//! 1. The recorder saves the shown instant as a [`Start`].
//! 2. A [`Search`] in another Worker continues from it many times, with faults that an [`Adversary`] draws.
//! 3. If the goal holds, the search repeats that future with the checkers, and removes what the goal does not need.
//! 4. The recorder builds an ordinary branch from the [`Recipe`]: a seed and some actions.
//!
//! The steps that a search of all states has found become such a future, too: see [`by_hand`].

mod adversary;
mod by_hand;
mod change;
mod start;
mod story;
mod trial;
#[cfg(target_arch = "wasm32")]
pub(crate) mod worker;

use explore::PathStep;
use lessons::TimedActions;
use node::codec;
use page_protocol::{FUTURES_MAX, FoundFuture, FutureJob, FutureLine, FutureOutcome, FutureQuestion, FutureReport};
use raft_core::{Duration, Instant, LogIndex, NodeId};
use serde::{Deserialize, Serialize};
use sim::World;

use self::adversary::{Adversary, Workload};
use self::change::{Change, Planned};
use self::start::Ground;
pub(crate) use self::start::{Fork, Goal, Start};
use self::trial::Trial;

/// The search allows one more fault after so many futures, so that it finds simple ones first.
const FUTURES_PER_FAULT: u32 = 100;
/// After its first find, the search tries so many more futures for a simpler one.
const PATIENCE: u32 = 400;
/// The reduction of a find takes about as long as so many futures.
const FUTURES_PER_FIND: u32 = 40;

/// Everything that makes a found future a branch.
#[derive(Serialize, Deserialize)]
pub(crate) struct Recipe {
    pub(crate) fork: Fork,
    pub(crate) seed: u64,
    pub(crate) actions: TimedActions,
    /// The instant at which the goal holds, and the hash of all nodes then.
    pub(crate) goal: (Instant, u64),
}

/// The instant from which a search of all states begins, and from which its steps are played.
pub(crate) struct Outset(Ground);

impl Outset {
    /// Reads the state in a [`page_protocol::FutureStart`].
    pub(crate) fn new(state: &[u8], question: &FutureQuestion) -> Result<Outset, String> {
        let mut start: Start = codec::decode(state).map_err(|why| why.to_string())?;
        // The search has nobody who repeats a request about the members or the leader, and no action cancels one.
        if let Some(work) = &mut start.fork.from.in_progress {
            work.requests.clear();
        }
        Ground::new(start, Goal::parse(&question.goal)?, by_hand::LASTS_MAX).map(Outset)
    }

    /// Returns the world at this instant.
    pub(crate) fn world(&self) -> World<'static> {
        Trial::quick(&self.0, 0).world
    }

    /// Returns the world from which [`Outset::play`] takes its first step. The requests that were on their way have arrived in it.
    pub(crate) fn world_at_rest(&self, left_down: &[NodeId]) -> World<'static> {
        let mut trial = Trial::exact(&self.0, 0);
        by_hand::bring_to_rest(&mut trial, left_down);
        trial.world
    }

    /// Returns the last committed index by this instant.
    pub(crate) fn committed(&self) -> LogIndex {
        self.0.start.commit.map_or(LogIndex::ZERO, |commit| commit.index)
    }

    /// Returns the future that takes these steps, if it reaches the goal. Nodes that are down start again, except those in `left_down`.
    pub(crate) fn play(&self, steps: &[PathStep], left_down: &[NodeId]) -> Option<FoundFuture> {
        let mut trial = Trial::exact(&self.0, 0);
        let lines = by_hand::play(&mut trial, steps, left_down)?;
        Some(describe(0, trial, lines))
    }
}

/// One Worker's share of a search. Call [`Search::try_next`] until it reports an outcome.
pub struct Search {
    ground: Ground,
    workload: Workload,
    job: FutureJob,
    /// The number of the next future.
    next: u32,
    /// The simplest find so far, with the number of its changes.
    best: Option<(FoundFuture, usize)>,
    /// What is left of [`PATIENCE`].
    patience: u32,
}

impl Search {
    /// Prepares a search from the state in a [`page_protocol::FutureStart`].
    ///
    /// # Errors
    /// Returns the outcome if it is known without a search.
    pub fn new(state: &[u8], job: FutureJob) -> Result<Search, FutureOutcome> {
        let start = codec::decode(state).map_err(|why| FutureOutcome::Failed(why.to_string()))?;
        let goal = Goal::parse(&job.question.goal).map_err(FutureOutcome::Failed)?;
        let lasts = Duration(u64::from(job.question.seconds) * 1_000_000);
        let ground = Ground::new(start, goal, lasts).map_err(FutureOutcome::Failed)?;
        let beginning = Trial::exact(&ground, 0);
        if beginning.is_met() {
            return Err(FutureOutcome::TrueAlready);
        }
        Ok(Search {
            workload: Workload::new(&beginning, &job.question.goal),
            next: job.worker,
            best: None,
            patience: PATIENCE,
            ground,
            job,
        })
    }

    /// Tries one more future, unless the share is finished.
    pub fn try_next(&mut self) -> FutureReport {
        let number = self.next;
        let is_simplest = self.best.as_ref().is_some_and(|(_, changes)| *changes <= 1);
        if number >= FUTURES_MAX || self.patience == 0 || is_simplest {
            let found = self.best.take().map(|(found, _)| FutureOutcome::Found(found));
            let outcome = found.or(Some(FutureOutcome::NotFound));
            return FutureReport { tried: 0, outcome };
        }
        self.next += self.job.workers;
        self.patience -= u32::from(self.best.is_some());
        if let Some(find) = self.try_future(number) {
            self.patience = self.patience.saturating_sub(FUTURES_PER_FIND);
            let finds = self.best.take().into_iter().chain([find]);
            self.best = finds.min_by_key(|(found, changes)| (found.faults, *changes));
        }
        FutureReport { tried: 1, outcome: None }
    }

    /// Returns the reduced future and the number of its changes, if it reaches the goal.
    fn try_future(&self, number: u32) -> Option<(FoundFuture, usize)> {
        let seed = u64::from(self.job.round) * u64::from(FUTURES_MAX) + u64::from(number);
        let question = &self.job.question;
        let faults_max = self.best.as_ref().map_or(question.faults, |(found, _)| found.faults);
        let faults = number.div_ceil(FUTURES_PER_FAULT).min(faults_max.into()) as u8;
        let mut trial = Trial::quick(&self.ground, seed);
        Adversary::new(&trial, &self.workload, &question.kinds, faults, seed).play(&mut trial);
        if !trial.is_met() {
            return None;
        }
        let reduced = self.reduce(seed, self.repeat(seed, &trial.done)?);
        let (changes, lines) = (reduced.done.len(), story::lines(&reduced));
        Some((describe(seed, reduced, lines), changes))
    }

    /// Runs a plan with the checkers. Returns the run if it reaches the goal.
    fn repeat<'a>(&self, seed: u64, plan: impl IntoIterator<Item = &'a Planned>) -> Option<Trial<'_>> {
        let mut trial = Trial::exact(&self.ground, seed);
        for planned in plan {
            while trial.advance(planned.at) {}
            trial.apply(planned.group, planned.change.clone());
        }
        while trial.advance(Instant::NEVER) {}
        trial.is_met().then_some(trial)
    }

    /// Removes faults, ends of faults and operations, until the goal needs each one that is left.
    fn reduce<'a>(&'a self, seed: u64, mut trial: Trial<'a>) -> Trial<'a> {
        loop {
            let plan = &trial.done;
            let without = |position: usize| {
                let later = plan[position..].iter().filter(|it| it.group != plan[position].group);
                self.repeat(seed, plan[..position].iter().chain(later))
            };
            // An operation on a queue that nobody has created would puzzle the reader.
            let uses_queue = |it: &Planned| matches!(it.change, Change::Call(..)) && !it.change.creates_queue();
            let creation = plan.iter().position(|it| it.change.creates_queue());
            let kept = creation.filter(|_| plan.iter().any(uses_queue));
            match (0..plan.len()).rev().filter(|position| Some(*position) != kept).find_map(without) {
                Some(shorter) => trial = shorter,
                None => return trial,
            }
        }
    }
}

/// Describes an exact trial that has reached its goal.
fn describe(seed: u64, trial: Trial, lines: Vec<FutureLine>) -> FoundFuture {
    let at = trial.now();
    FoundFuture {
        at,
        faults: trial.done.iter().filter(|it| it.change.is_fault()).count() as u8,
        comes_by_itself: trial.done.is_empty(),
        lines,
        violation: story::violation(&trial),
        picture: story::picture(&trial),
        branch: codec::encode(&Recipe {
            fork: trial.ground.start.fork.clone(),
            seed,
            goal: (at, trial.hash()),
            actions: trial.actions,
        }),
    }
}
