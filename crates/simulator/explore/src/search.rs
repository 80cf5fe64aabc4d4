//! The search: all states after one step, then all after two, and so on.
//!
//! The states of a depth are handled in batches. All threads find the steps of a batch, and only read the tables meanwhile. Then each
//! adds its share of the fingerprints, in a fixed order. So no lock is needed, and the result is the same on any number of threads.

use std::collections::BTreeMap;

use rayon::prelude::*;
use sim::Scenario;

use crate::batch::{Found, Trail};
use crate::bounds::Bounds;
use crate::goal::Goal;
use crate::guarantees::Violation;
use crate::milestones::Milestone;
use crate::path::Path;
use crate::space::Space;
use crate::start::Start;
use crate::visited::{Candidates, Full, Visited};

/// The most steps between two checks of the limits.
const BATCH_STEPS_MAX: usize = 1 << 19;
/// The next states of a batch take at most this part of the allowed memory.
const BATCHES_IN_MEMORY: usize = 10;
/// The number of parts into which a batch is divided for the threads. The next states of a part fit into the cache of a processor.
const TASKS: usize = 32;
/// The number of questions that the tables learn between two checks of the limits.
const QUESTIONS_AT_ONCE: usize = 1_024;

/// How far a search has come.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The number of visited states. Of states that differ only in the ids of their nodes, one is visited.
    pub states: u64,
    /// The number of states for which these stand.
    pub represented: u64,
    /// The number of steps between states.
    pub transitions: u64,
    /// All runs of up to this many steps are checked.
    pub depth: u32,
    /// The number of distinct states of single nodes.
    pub node_states: u64,
    /// The number of steps that the core has taken.
    pub real_steps: u64,
    /// The approximate memory of the search.
    pub bytes: usize,
}

impl Progress {
    /// Returns the chance that any two of the states have the same fingerprint. The search would then miss one of them.
    pub fn collision_chance(&self) -> f64 {
        let pairs = (self.states as f64).powi(2) / 2.0;
        -(-pairs / 2_f64.powi(64)).exp_m1()
    }
}

/// The result of a search.
#[derive(Debug)]
pub struct Report {
    /// Why the search has ended.
    pub end: End,
    /// How far it has come.
    pub progress: Progress,
    /// What has happened in some state, and after how many steps at the earliest.
    pub milestones: BTreeMap<Milestone, u32>,
}

/// Why a search has ended.
#[derive(Debug, PartialEq, Eq)]
pub enum End {
    /// No state within the bounds violates a guarantee.
    Complete,
    /// The memory does not suffice.
    OutOfMemory,
    /// The caller has stopped it.
    Stopped,
    /// A guarantee is violated.
    Violated(Box<Counterexample>),
}

/// A shortest run to a violation.
#[derive(Debug, PartialEq, Eq)]
pub struct Counterexample {
    /// The violation at its end.
    pub violation: Violation,
    /// A sentence for each step.
    pub steps: Vec<String>,
    /// The same run for the simulator.
    pub scenario: Scenario,
}

/// Why a search ends before it has visited all states.
pub(crate) enum Halt {
    OutOfMemory,
    Stopped,
    /// The state at this position of the present depth has a step to the goal.
    GoalAfter(u32),
}

impl From<Full> for Halt {
    fn from(_: Full) -> Halt {
        Halt::OutOfMemory
    }
}

pub(crate) struct Search<'a> {
    pub(crate) space: Space,
    visited: Visited,
    /// For each depth from 1 on, the trail of each state.
    trails: Vec<Vec<Trail>>,
    bytes_max: usize,
    goes_on: &'a mut dyn FnMut(&Progress) -> bool,
    pub(crate) progress: Progress,
    milestones: BTreeMap<Milestone, u32>,
}

/// Visits all states within the bounds, on the threads of rayon's current pool and in about `bytes_max` of memory.
///
/// Calls `goes_on` many times a second. The search stops when it returns false.
pub fn search(start: &Start, bounds: &Bounds, bytes_max: usize, mut goes_on: impl FnMut(&Progress) -> bool) -> Report {
    let mut search = Search::new(Space::new(start, bounds, Goal::Violation), bytes_max, &mut goes_on);
    let end = match search.visit_all() {
        Ok(()) => End::Complete,
        Err(Halt::OutOfMemory) => End::OutOfMemory,
        Err(Halt::Stopped) => End::Stopped,
        Err(Halt::GoalAfter(state)) => {
            let path = search.path_through(state);
            End::Violated(Box::new(Counterexample {
                violation: path.violation().expect("the goal is a violation"),
                steps: path.sentences(),
                scenario: path.scenario(start),
            }))
        }
    };
    Report { end, progress: search.progress, milestones: search.milestones }
}

impl<'a> Search<'a> {
    pub(crate) fn new(space: Space, bytes_max: usize, goes_on: &'a mut dyn FnMut(&Progress) -> bool) -> Search<'a> {
        Search {
            space,
            visited: Visited::new(),
            trails: Vec::new(),
            bytes_max,
            goes_on,
            progress: Progress::default(),
            milestones: BTreeMap::new(),
        }
    }

    pub(crate) fn visit_all(&mut self) -> Result<(), Halt> {
        let (width, mut states) = (self.space.width(), self.space.first.clone());
        let mut first = Candidates::default();
        first.push(self.space.fingerprint(&states));
        self.visited.insert(&[&first], usize::MAX)?;
        (self.progress.states, self.progress.represented) = (1, 1);
        let bytes_of_step = size_of_val(&states[..]) + Found::BYTES_OF_STEP;
        let batch_steps = BATCH_STEPS_MAX.min(self.bytes_max / BATCHES_IN_MEMORY / bytes_of_step);
        let batch_states = (batch_steps / self.space.steps_max()).max(1);
        let task_states = batch_states.div_ceil(TASKS);
        let mut parts: Vec<Found> = (0..TASKS).map(|_| Found::default()).collect();
        loop {
            let (mut next, mut trail) = (Vec::new(), Vec::new());
            for (number, batch) in states.chunks(batch_states * width).enumerate() {
                let open_bytes = size_of_val(&states[..]) + size_of_val(&next[..]) + size_of_val(&trail[..]);
                self.learn_about(batch, open_bytes)?;
                let tasks = batch.par_chunks(task_states * width).enumerate();
                let (space, parts) = (&self.space, &mut parts[..tasks.len()]);
                let first = |task: usize| (number * batch_states + task * task_states) as u32;
                (tasks.zip(&mut *parts)).for_each(|((task, parents), found)| found.find(space, parents, first(task)));

                let room = (self.bytes_max + self.visited.bytes()).saturating_sub(self.progress.bytes);
                let candidates: Vec<&Candidates> = parts.iter().map(|found| &found.candidates).collect();
                self.visited.insert(&candidates, room)?;
                parts.par_iter_mut().for_each(|found| found.keep_new(space));
                for found in parts {
                    self.count(found)?;
                    next.extend_from_slice(&found.states);
                    trail.extend_from_slice(&found.trails);
                }
            }
            self.progress.depth += 1;
            if next.is_empty() {
                return Ok(());
            }
            trail.shrink_to_fit();
            self.trails.push(trail);
            states = next;
        }
    }

    /// Fills the tables for a batch. `open_bytes` is the memory of the two depths in progress.
    fn learn_about(&mut self, batch: &[u32], open_bytes: usize) -> Result<(), Halt> {
        let space = &self.space;
        let open_in = |states: &[u32]| {
            let mut open = Vec::new();
            states.chunks(space.width()).for_each(|state| space.open_questions(state).for_each(|it| open.push(it)));
            open
        };
        let mut questions: Vec<_> =
            batch.par_chunks(QUESTIONS_AT_ONCE * space.width()).flat_map_iter(open_in).collect();
        questions.sort_unstable();
        questions.dedup();
        for questions in questions.chunks(QUESTIONS_AT_ONCE) {
            self.space.tables.learn(questions);
            self.check_limits(open_bytes)?;
        }
        self.check_limits(open_bytes)
    }

    fn check_limits(&mut self, open_bytes: usize) -> Result<(), Halt> {
        let tables = &self.space.tables;
        let trails: usize = self.trails.iter().map(|trail| size_of_val(&trail[..])).sum();
        self.progress.bytes = self.visited.bytes() + tables.bytes() + trails + open_bytes;
        (self.progress.node_states, self.progress.real_steps) = (tables.distinct_hosts() as u64, tables.real_steps);
        if self.progress.bytes > self.bytes_max {
            return Err(Halt::OutOfMemory);
        }
        if (self.goes_on)(&self.progress) { Ok(()) } else { Err(Halt::Stopped) }
    }

    fn count(&mut self, found: &Found) -> Result<(), Halt> {
        self.progress.transitions += found.transitions;
        for milestone in &found.milestones {
            self.milestones.entry(*milestone).or_insert(self.progress.depth + 1);
        }
        if let Some(parent) = found.goal_after {
            return Err(Halt::GoalAfter(parent));
        }
        self.progress.states += found.trails.len() as u64;
        self.progress.represented += found.represented;
        Ok(())
    }

    /// Returns the run to a state of the present depth, and on to the goal after it.
    pub(crate) fn path_through(&mut self, mut state: u32) -> Path<'_> {
        let mut marks = Vec::new();
        for trail in self.trails.iter().rev() {
            marks.push(trail[state as usize].mark);
            state = trail[state as usize].parent;
        }
        let mut path = Path::new(&mut self.space);
        for mark in marks.into_iter().rev() {
            let mut steps = path.next_steps().into_iter();
            let step = steps.find(|step| step.fingerprint as u32 == mark);
            path.take(step.expect("a renamed state has the renamed steps"));
        }
        let last = path.next_steps().into_iter().find(|step| step.is_goal);
        path.take(last.expect("a renamed state has a step to the same goal"));
        path
    }
}
