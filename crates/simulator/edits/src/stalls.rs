//! Confirms a stall, and shortens its run.

use std::ops::Range;

use raft_core::{Duration, EDITED_TIMEOUT_MS_MAX, Instant, Line};
use sim::check::{Guarantee, Violation};
use sim::{COMMITS_WITHIN, Scenario, Settings};

use crate::subject::with_raft;
use crate::verdict::{Finding, Way, is_stall};

/// The election timeouts for which a known stall is shown. Raft must commit in that time.
const SHORT_WAITS: [u8; 3] = [4, 8, 16];
/// The time from the last call or fault to the check of liveness.
const PAUSE: Duration = Duration::from_millis(100);

/// Returns the stall of a run, if it has one and Raft has none.
pub(crate) fn stall_in(scenario: &Scenario, way: Way, goes_on: &mut dyn FnMut() -> bool) -> Option<Finding> {
    if has_cut_timeouts(&scenario.settings) {
        return None;
    }
    let (world, outcome) = sim::run_up_to(scenario, Instant::NEVER, |_| goes_on());
    // Nodes that only disagree keep nobody waiting.
    let is_felt = |violation: &Violation| violation.guarantee != Guarantee::Converges || !world.is_idle();
    let violation = outcome.violation.filter(is_stall).filter(is_felt)?;
    let of_raft = sim::run(&with_raft(scenario), |_| goes_on());
    let has_done_it = match violation.guarantee {
        Guarantee::CommitsInTime => of_raft.commit_time.is_some(),
        _ => of_raft.converged == Some(true),
    };
    (has_done_it && of_raft.violation.is_none()).then(|| Finding { scenario: scenario.clone(), violation, way })
}

/// Reports whether the edited timeouts are random, but so long that the core cuts them all to its limit. The limit then splits the votes,
/// and the edit is only slow.
fn has_cut_timeouts(settings: &Settings) -> bool {
    let [shortest, longest] = [settings.timing.election_min, settings.timing.election_max].map(|it| it.0 / 1_000);
    settings.edits.of(Line::ElectionTimeout).is_some_and(|edit| {
        let timeouts = || (shortest..=longest).map(|drawn| edit.decide(&[drawn, shortest, longest]));
        timeouts().min() >= Some(EDITED_TIMEOUT_MS_MAX) && timeouts().min() < timeouts().max()
    })
}

/// Returns the stall of a situation with only the calls and the time that it needs. All faults stay, because its condition names them.
pub(crate) fn shortened(mut best: Finding, goes_on: &mut dyn FnMut() -> bool) -> Finding {
    let mut try_it = |best: &mut Finding, shorter: Scenario| {
        let found = goes_on().then(|| stall_in(&shorter, best.way, goes_on)).flatten();
        found.map(|found| *best = found).is_some()
    };
    let without = |best: &Finding, calls: Range<usize>| {
        let mut shorter = best.scenario.clone();
        shorter.operations.drain(calls);
        shorter
    };
    let mut at_once = best.scenario.operations.len();
    let none = without(&best, 0..at_once);
    try_it(&mut best, none);
    while at_once > 1 {
        at_once = at_once.div_ceil(2);
        // The first call creates the queue of the others.
        for begin in (1..best.scenario.operations.len()).step_by(at_once).rev() {
            let fewer = without(&best, begin..best.scenario.operations.len().min(begin + at_once));
            try_it(&mut best, fewer);
        }
    }
    let ended = without_idle_end(&best.scenario);
    try_it(&mut best, ended);
    with_short_wait(best, goes_on)
}

/// Returns a run whose check of liveness begins soon after its last call, and after the last fault has begun or ended.
fn without_idle_end(scenario: &Scenario) -> Scenario {
    let (mut shorter, end) = (scenario.clone(), scenario.settings.duration.0);
    let of_faults = scenario.faults.iter().flat_map(|fault| [fault.at, fault.at + fault.lasts]);
    let instants = of_faults.chain(scenario.operations.iter().map(|(at, ..)| *at));
    let last = instants.map(|at| at.0).filter(|at| *at <= end).max().unwrap_or(0);
    let duration = Duration(end.min(last + PAUSE.0));
    shorter.settings.duration = duration;
    // A fault that lasts as long as the run still outlasts it, because none begins at 0.
    (shorter.faults.iter_mut()).for_each(|fault| fault.lasts = fault.lasts.min(duration));
    shorter
}

/// Returns a stall that is known from the whole wait for a commit, with a wait that is just long enough to show it.
pub(crate) fn with_short_wait(found: Finding, goes_on: &mut dyn FnMut() -> bool) -> Finding {
    let waiting = |timeouts: u8| {
        let mut shorter = found.scenario.clone();
        shorter.settings.timeouts_spared = COMMITS_WITHIN - timeouts;
        stall_in(&shorter, found.way, goes_on).filter(|it| it.violation.guarantee == found.violation.guarantee)
    };
    SHORT_WAITS.into_iter().find_map(waiting).unwrap_or(found)
}

/// Returns the end of the sentence "A majority gets nothing done …", for a run with random faults.
pub(crate) fn condition_of(scenario: &Scenario) -> &'static str {
    match scenario.faults.is_empty() {
        true => "in some runs without a fault",
        false => "after some faults",
    }
}
