//! Climbs from quick searches to long ones, until one finds harm.
//!
//! 1. Small searches of all states.
//! 2. The situations, for a stall. The search for harm goes on after one.
//! 3. Random plays, half of them from prepared positions.
//! 4. Larger searches of all states, also from prepared positions.
//! 5. Seeds, which also have reads.

use std::ops::Range;

use explore::{Bounds, HarmSearch, find_harm};
use raft_core::{Edits, Line};
use rayon::prelude::*;
use sim::Scenario;
use sim::check::{Guarantee, Violation};
use sim::shrink::shrink;
use trace::edits::own_text;

use crate::plays::Plan;
use crate::seeds;
use crate::situations::{Cost, SITUATIONS};
use crate::states::{FIRST_RUNGS, LATER_RUNGS, Rung, work};

/// The number of random plans, and of seeds.
const PLANS: u64 = 8_000;
const SEEDS: u64 = 240;
/// So many of each are tried between two reports of progress.
const PLANS_AT_ONCE: u64 = 200;
const SEEDS_AT_ONCE: u64 = 12;
/// The most runs for the reduction of a seed's run.
const TRIES_MAX: u32 = 400;
/// The memory of a search of all states. Its work ends it long before, so the size of a pointer cannot change a verdict.
const BYTES_MAX: usize = 1024 * 1024 * 1024;

/// What an edit does to three to five nodes without extensions, with crashes and a bad network.
#[derive(Clone, Debug)]
pub enum Verdict {
    /// It does harm in this run: two leaders of one term, two different entries committed at one index, or answers that no single
    /// queue can give.
    Unsafe(Finding),
    /// No harm was found, but in this run a running, connected majority commits nothing, although Raft would.
    Stuck(Stall, Searched),
    /// Neither was found. That does not show that the edit is safe.
    NothingFound(Searched),
}

impl Verdict {
    /// Returns the run with the harm or the stall.
    pub fn finding(&self) -> Option<&Finding> {
        match self {
            Verdict::Unsafe(finding) | Verdict::Stuck(Stall { finding, .. }, _) => Some(finding),
            Verdict::NothingFound(_) => None,
        }
    }

    /// Returns the bounds within which no harm was found.
    pub fn searched(&self) -> Option<&Searched> {
        match self {
            Verdict::Unsafe(_) => None,
            Verdict::Stuck(_, searched) | Verdict::NothingFound(searched) => Some(searched),
        }
    }
}

/// A run that ends with harm or with a stall.
#[derive(Clone, Debug)]
pub struct Finding {
    /// The run.
    pub scenario: Scenario,
    /// What the simulator finds at its end.
    pub violation: Violation,
    /// The search that has found it.
    pub way: Way,
}

/// A run in which a majority gets nothing done.
#[derive(Clone, Debug)]
pub struct Stall {
    /// The end of the sentence "A majority gets nothing done …", such as "when one node is down".
    pub condition: String,
    /// The run.
    pub finding: Finding,
}

/// A kind of search.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Way {
    /// All states within some bounds.
    States,
    /// Ordinary trouble, such as the crash of the leader.
    Situations,
    /// An opponent chooses each leader, and which followers hear from it.
    Plays,
    /// Random faults.
    Seeds,
}

/// The bounds of a verdict.
#[derive(Clone, Debug, Default)]
pub struct Searched {
    /// The searches of all states.
    pub states: Vec<SearchedStates>,
    /// The number of runs of an opponent.
    pub plans: u64,
    /// The number of runs with random faults.
    pub seeds: u64,
    /// The virtual seconds of faults in each of these.
    pub seconds: u32,
    /// For each situation without a stall: its condition, what it costs with the edit, and what with Raft.
    pub costs: Vec<(&'static str, Cost, Cost)>,
    /// A guarantee of figure 3 that some run breaks, although no run was found from there to harm.
    pub broken: Option<Guarantee>,
    /// A run up to the step that breaks `broken`, so that it can be played.
    pub wrong_step: Option<Finding>,
}

/// How far one search of all states has come.
#[derive(Clone, Debug)]
pub struct SearchedStates {
    /// Where it began.
    pub from: String,
    /// Its bounds.
    pub bounds: Bounds,
    /// The number of its states.
    pub states: u64,
    /// All runs of up to so many steps are checked. `None`: all runs within the bounds are.
    pub steps: Option<u32>,
}

/// How far [`judge`] has come.
#[derive(Clone, Copy, Debug)]
pub struct Effort<'a> {
    /// The present search.
    pub way: Way,
    /// The part of all work that is done, from 0 to 1. Harm ends the work early.
    pub done: f64,
    /// A stall that is already known.
    pub stall: Option<&'a Stall>,
}

/// Returns the verdict on edits, or `None` if `goes_on` has stopped the work. It calls that many times a second, and uses the threads of
/// rayon's current pool.
pub fn judge(edits: &Edits, mut goes_on: impl FnMut(Effort<'_>) -> bool) -> Option<Verdict> {
    let mut climb = Climb {
        edits,
        goes_on: &mut goes_on,
        parts_done: 0.0,
        stall: None,
        searched: Searched::default(),
    };
    match (climb.try_all(), climb.stall) {
        (Err(End::Harm(finding)), _) => Some(Verdict::Unsafe(*finding)),
        (Err(End::Stopped), _) => None,
        (Ok(()), Some(stall)) => Some(Verdict::Stuck(stall, climb.searched)),
        (Ok(()), None) => Some(Verdict::NothingFound(climb.searched)),
    }
}

/// Why the work ends early.
enum End {
    Harm(Box<Finding>),
    Stopped,
}

struct Climb<'a> {
    edits: &'a Edits,
    goes_on: &'a mut dyn FnMut(Effort<'_>) -> bool,
    /// A search of all states is one part, and so are the situations, the plays and the seeds.
    parts_done: f64,
    stall: Option<Stall>,
    searched: Searched,
}

fn is_stall(violation: &Violation) -> bool {
    violation.guarantee == Guarantee::CommitsInTime
}

/// Ends the work if the simulator finds harm in a run.
fn end_if_harmful(scenario: Scenario, way: Way) -> Result<(), End> {
    match sim::run(&scenario, |_| true)
        .violation
        .filter(|violation| !is_stall(violation))
    {
        Some(violation) => Err(End::Harm(Box::new(Finding {
            scenario,
            violation,
            way,
        }))),
        None => Ok(()),
    }
}

/// Returns the same run with Raft's lines. It has the checks of an edited run, because one line is replaced by its own text.
fn with_raft(scenario: &Scenario) -> Scenario {
    scenario.clone().edited(&own_text(Line::VotesNeeded))
}

/// Returns the stall of a run, if it has one and Raft has none.
fn stall_in(scenario: Scenario, way: Way) -> Option<Finding> {
    let violation = sim::run(&scenario, |_| true).violation.filter(is_stall)?;
    let raft_commits = sim::run(&with_raft(&scenario), |_| true).commit_time.is_some();
    raft_commits.then_some(Finding {
        scenario,
        violation,
        way,
    })
}

fn batches(count: u64, at_once: u64) -> impl Iterator<Item = Range<u64>> {
    (0..count / at_once).map(move |batch| batch * at_once..(batch + 1) * at_once)
}

impl Climb<'_> {
    fn try_all(&mut self) -> Result<(), End> {
        FIRST_RUNGS.iter().try_for_each(|rung| self.try_states(rung))?;
        self.try_situations()?;
        self.try_plays()?;
        LATER_RUNGS.iter().try_for_each(|rung| self.try_states(rung))?;
        self.try_seeds()
    }

    /// Reports how much of the present part is done.
    fn report(&mut self, way: Way, part: f64) -> Result<(), End> {
        let parts = (FIRST_RUNGS.len() + LATER_RUNGS.len() + 3) as f64;
        let effort = Effort {
            way,
            done: (self.parts_done + part.min(1.0)) / parts,
            stall: self.stall.as_ref(),
        };
        if (self.goes_on)(effort) {
            Ok(())
        } else {
            Err(End::Stopped)
        }
    }

    fn try_states(&mut self, rung: &Rung) -> Result<(), End> {
        if let Some(start) = rung.start(self.edits) {
            let mut reported = Ok(());
            let (found, progress) = find_harm(&start, &rung.bounds, BYTES_MAX, |progress| {
                let part = work(progress) as f64 / (rung.work_max * 1_000_000) as f64;
                reported = self.report(Way::States, part);
                reported.is_ok() && part < 1.0
            });
            reported?;
            let steps = (found != HarmSearch::Complete).then_some(progress.depth);
            match found {
                HarmSearch::Harm(scenario) => end_if_harmful(*scenario, Way::States)?,
                HarmSearch::Broken(guarantee, _) => self.searched.broken = Some(guarantee),
                HarmSearch::Complete | HarmSearch::Stopped => {}
            }
            let (from, bounds) = (rung.name(), rung.bounds);
            self.searched.states.push(SearchedStates {
                from,
                bounds,
                states: progress.states,
                steps,
            });
        }
        self.parts_done += 1.0;
        Ok(())
    }

    fn try_situations(&mut self) -> Result<(), End> {
        for (number, situation) in SITUATIONS.iter().enumerate() {
            let (mut cost, mut of_raft) = (Cost::default(), Cost::default());
            for scenario in situation.runs(self.edits) {
                self.report(Way::Situations, number as f64 / SITUATIONS.len() as f64)?;
                of_raft.add_run(&with_raft(&scenario));
                // Harm is left to the later searches, which find shorter runs, and to the end of this one.
                if cost.add_run(&scenario).violation.as_ref().is_some_and(is_stall) {
                    let without_calls = Scenario {
                        operations: Vec::new(),
                        ..scenario.clone()
                    };
                    let found =
                        stall_in(without_calls, Way::Situations).or_else(|| stall_in(scenario, Way::Situations));
                    self.stall = found.map(|finding| Stall {
                        condition: situation.condition.to_owned(),
                        finding,
                    });
                }
                if self.stall.is_some() {
                    self.parts_done += 1.0;
                    return Ok(());
                }
            }
            self.searched.costs.push((situation.condition, cost, of_raft));
        }
        self.parts_done += 1.0;
        Ok(())
    }

    fn try_plays(&mut self) -> Result<(), End> {
        let edits = self.edits;
        for batch in batches(PLANS, PLANS_AT_ONCE) {
            self.report(Way::Plays, batch.start as f64 / PLANS as f64)?;
            self.searched.plans = batch.end;
            let plans = batch.into_par_iter().map(Plan::drawn);
            let mut harmful: Vec<Plan> = plans.filter(|plan| plan.carry_out(edits).1.is_some()).collect();
            // The shortest of a few gives the best story.
            harmful.truncate(8);
            harmful.par_iter_mut().for_each(|plan| plan.reduce(edits));
            let runs = harmful.iter().map(|plan| plan.carry_out(edits).0);
            if let Some(shortest) = runs.min_by_key(|run| run.moves.len()) {
                end_if_harmful(shortest, Way::Plays)?;
            }
        }
        self.parts_done += 1.0;
        Ok(())
    }

    fn try_seeds(&mut self) -> Result<(), End> {
        let edits = self.edits;
        self.searched.seconds = seeds::SECONDS;
        let of_situations = SITUATIONS.iter().flat_map(|situation| situation.runs(edits));
        self.try_runs(of_situations.collect(), Way::Situations)?;
        for batch in batches(SEEDS, SEEDS_AT_ONCE) {
            self.report(Way::Seeds, batch.start as f64 / SEEDS as f64)?;
            self.searched.seeds = batch.end;
            self.try_runs(batch.map(|seed| seeds::run_of(seed, edits)).collect(), Way::Seeds)?;
        }
        Ok(())
    }

    /// Looks for harm and stalls in runs with timers, and reduces what it finds.
    fn try_runs(&mut self, mut runs: Vec<Scenario>, way: Way) -> Result<(), End> {
        if self.stall.is_some() {
            // The wait for a commit takes most of the time of a run that stalls.
            runs.iter_mut().for_each(|run| run.settings.checks_liveness = false);
        }
        let violations: Vec<_> = runs.par_iter().map(|run| sim::run(run, |_| true).violation).collect();
        for (run, violation) in runs.into_iter().zip(violations) {
            let Some(violation) = violation.filter(|it| !is_stall(it) || self.stall.is_none()) else {
                continue;
            };
            if is_stall(&violation) && stall_in(run.clone(), way).is_none() {
                continue;
            }
            let mut reported = Ok(());
            let reduced = shrink(&run, &violation, TRIES_MAX, |_| {
                reported = self.report(way, 1.0);
                reported.is_ok()
            });
            reported?;
            end_if_harmful(reduced.scenario.clone(), way)?;
            let found = stall_in(reduced.scenario, way).or_else(|| stall_in(run, way));
            self.stall = found.map(|finding| Stall {
                condition: seeds::condition_of(&finding.scenario),
                finding,
            });
        }
        Ok(())
    }
}
