//! The order of the searches for an edit: from quick ones to long ones, until one finds harm.
//!
//! 1. Small searches of all states.
//! 2. The situations and short storms, for a stall. The search for harm goes on after one.
//! 3. Random plays, half of them from prepared positions.
//! 4. Seeds.
//! 5. Larger searches of all states, also from prepared positions.

use raft_core::{Edits, Features};
use sim::Scenario;

use crate::climb::{Climb, End};
use crate::seeds;
use crate::situations::{Cost, SITUATIONS};
use crate::stalls::{shortened, stall_in};
use crate::states::{FIRST_RUNGS, LATER_RUNGS, Rung};
use crate::subject::{Subject, with_raft};
use crate::verdict::{Effort, Stall, Verdict, Way, is_stall};

/// The number of random plans, and of seeds.
const PLANS: u64 = 16_000;
const SEEDS: u64 = 480;
/// The number of seeds that end with a bare majority.
const STORMS: u64 = 240;
/// The most events of all runs of one kind of seeds. Raft needs less than a third, but an edit can make its nodes very busy.
const EVENTS_MAX: u64 = 6_000_000;
/// So many seeds are tried before their results are looked at.
const SEEDS_AT_ONCE: u64 = 12;
/// The time that the other searches take, as the work of a search of all states that takes as long.
const WORK_OF_SITUATIONS: u64 = 2;
const WORK_OF_STORMS: u64 = 3;
const WORK_OF_PLANS: u64 = 28;
const WORK_OF_SEEDS: u64 = 12;

/// Returns the verdict on edits, or `None` if `goes_on` has stopped the work. It calls that many times a second, and uses the threads of
/// rayon's current pool.
pub fn judge(edits: &Edits, mut goes_on: impl FnMut(Effort<'_>) -> bool) -> Option<Verdict> {
    let mut climb = Climb::new(Subject::Edited(edits), Features::NONE, &mut goes_on);
    let ended = try_all(&mut climb, edits);
    climb.verdict(ended)
}

fn try_all(climb: &mut Climb<'_>, edits: &Edits) -> Result<(), End> {
    let of_rungs: u64 = FIRST_RUNGS.iter().chain(&LATER_RUNGS).map(|rung| rung.work_max).sum();
    let share = |work: u64| {
        work as f64 / (of_rungs + WORK_OF_SITUATIONS + WORK_OF_STORMS + WORK_OF_PLANS + WORK_OF_SEEDS) as f64
    };
    let try_rungs = |climb: &mut Climb<'_>, rungs: &[Rung]| {
        rungs.iter().try_for_each(|rung| {
            climb.begin(Way::States, share(rung.work_max));
            climb.try_states(rung, edits)
        })
    };
    try_rungs(climb, &FIRST_RUNGS)?;
    climb.begin(Way::Situations, share(WORK_OF_SITUATIONS));
    try_situations(climb, edits)?;
    climb.begin(Way::Situations, share(WORK_OF_STORMS));
    if climb.stall.is_none() {
        try_storms(climb, edits)?;
    }
    climb.begin(Way::Plays, share(WORK_OF_PLANS));
    climb.try_plays(PLANS)?;

    climb.begin(Way::Situations, 0.0);
    let of_situations = Vec::from_iter(SITUATIONS.iter().flat_map(|situation| situation.runs(edits)));
    try_seeds(climb, of_situations.len() as u64, |number| of_situations[number as usize].clone())?;
    climb.begin(Way::Seeds, share(WORK_OF_SEEDS));
    climb.searched.seconds = seeds::SECONDS;
    climb.searched.seeds = try_seeds(climb, SEEDS, |seed| seeds::run_of(seed, edits))?;
    try_rungs(climb, &LATER_RUNGS)
}

/// Tries runs with timers for harm and stalls, and returns how many fit into the bound on events.
fn try_seeds(climb: &mut Climb<'_>, seeds: u64, run_of: impl Fn(u64) -> Scenario) -> Result<u64, End> {
    let (mut tried, mut events) = (0, 0);
    while tried < seeds && events < EVENTS_MAX {
        let part = (tried as f64 / seeds as f64).max(events as f64 / EVENTS_MAX as f64);
        let batch = tried..seeds.min(tried + SEEDS_AT_ONCE);
        tried = batch.end;
        events += climb.try_runs(batch.map(&run_of).collect(), part)?;
    }
    Ok(tried)
}

/// Looks for a stall that needs logs which no situation has. Harm is left to the later searches, which find shorter runs.
fn try_storms(climb: &mut Climb<'_>, edits: &Edits) -> Result<(), End> {
    let mut events = 0;
    for seed in 0..STORMS {
        climb.report(seed as f64 / STORMS as f64)?;
        let run = seeds::storm_of(seed, edits);
        let outcome = sim::run(&run, |_| true);
        if let Some(violation) = outcome.violation.filter(is_stall) {
            climb.keep(run, &violation)?;
        }
        events += outcome.events;
        if climb.stall.is_some() || events >= EVENTS_MAX {
            break;
        }
    }
    Ok(())
}

/// Looks for the first stall, and measures the costs up to there. Harm is left to the later searches, which find shorter runs.
fn try_situations(climb: &mut Climb<'_>, edits: &Edits) -> Result<(), End> {
    for (number, situation) in SITUATIONS.iter().enumerate() {
        let (mut cost, mut of_raft) = (Cost::default(), Cost::default());
        for scenario in situation.runs(edits) {
            climb.report(number as f64 / SITUATIONS.len() as f64)?;
            of_raft.add_run(&with_raft(&scenario), &mut || true);
            let outcome = climb.reporting(|goes_on| cost.add_run(&scenario, goes_on))?;
            if !outcome.violation.as_ref().is_some_and(is_stall) {
                continue;
            }
            let found = climb.reporting(|on| stall_in(&scenario, Way::Situations, on).map(|it| shortened(it, on)))?;
            if let Some(finding) = found {
                let condition = situation.condition_with(scenario.settings.nodes);
                climb.stall = Some(Stall { condition, finding });
                return Ok(());
            }
        }
        climb.searched.costs.push((situation.condition, cost, of_raft));
    }
    Ok(())
}
