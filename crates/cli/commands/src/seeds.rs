//! Simulates many seeds on several threads.
//!
//! Which run fails first depends on chance, but the result does not: it is the lowest seed that violates a guarantee, with the totals of all seeds up to it.

use std::collections::BTreeMap;
use std::ops::RangeInclusive;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use sim::{AckRates, CommitTimes, Coverage, LeaderTime, RunOutcome, Scenario, ScenarioOptions, run};

use crate::seed_range::SeedRange;
use crate::signals::Signals;

/// The interval at which the main thread checks the time and the signals, in wall time.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The time that the threads have to stop, in wall time. After that, the command ends without them.
const STOP_MAX: Duration = Duration::from_millis(400);

/// The totals of all runs up to the one that failed.
#[derive(Debug, Default)]
pub(crate) struct Totals {
    pub(crate) runs: u64,
    pub(crate) events: u64,
    /// Virtual time, in microseconds.
    pub(crate) virtual_us: u64,
    pub(crate) coverage: Coverage,
    /// The number of runs that were not completely judged.
    pub(crate) unjudged: u64,
    pub(crate) service: AckRates,
    pub(crate) leader_time: LeaderTime,
    pub(crate) commit_times: CommitTimes,
    /// The run of the lowest seed that violated a guarantee.
    pub(crate) failure: Option<Failure>,
    /// Whether a lower seed was not finished, because a signal came.
    pub(crate) may_fail_below: bool,
}

/// A run that violated a guarantee.
#[derive(Debug)]
pub(crate) struct Failure {
    pub(crate) scenario: Scenario,
    pub(crate) outcome: RunOutcome,
}

impl Totals {
    fn add(&mut self, seed: u64, outcome: &RunOutcome) {
        self.runs += 1;
        self.events += outcome.events;
        self.virtual_us += outcome.virtual_time.0;
        self.coverage.add(&outcome.coverage);
        self.unjudged += u64::from(outcome.unjudged.is_some() || outcome.convergence_unjudged.is_some());
        self.leader_time.add(outcome.leader_time);
        if let Some(time) = outcome.commit_time {
            self.commit_times.add(time);
        }
        self.service.add(seed, outcome);
    }
}

/// Returns the number of threads: `jobs`, or the number of processors.
pub(crate) fn processors(jobs: Option<u16>) -> usize {
    jobs.map_or_else(|| thread::available_parallelism().map_or(1, Into::into), usize::from)
}

/// Runs seeds until one fails and all lower ones are finished, or until a signal comes. After `minutes`, no new run starts. Calls `progress` regularly with
/// the number of finished runs.
///
/// # Errors
/// No thread can be started.
pub(crate) fn run_all(
    seeds: SeedRange,
    options: ScenarioOptions,
    jobs: usize,
    minutes: Option<f64>,
    signals: &Signals,
    mut progress: impl FnMut(u64),
) -> Result<Totals, String> {
    let started = Instant::now();
    let jobs = jobs.min(usize::try_from(seeds.count()).unwrap_or(usize::MAX));
    let shared = Arc::new(Shared::new(seeds));
    let threads: Vec<JoinHandle<()>> = (0..jobs)
        .map(|_| {
            let shared = shared.clone();
            thread::Builder::new().spawn(move || shared.work(options))
        })
        .collect::<Result<_, _>>()
        .map_err(|error| format!("{jobs} threads cannot be started: {error}. Use fewer --jobs"))?;
    let is_busy = || threads.iter().any(|thread| !thread.is_finished());
    while is_busy() && !signals.received() {
        thread::sleep(POLL_INTERVAL);
        if minutes.is_some_and(|minutes| started.elapsed().as_secs_f64() > minutes * 60.0) {
            shared.starts_no_more.store(true, Ordering::Relaxed);
        }
        progress(shared.results().totals.runs);
    }
    shared.stops.store(true, Ordering::Relaxed);
    let stopped = Instant::now();
    while is_busy() && stopped.elapsed() < STOP_MAX {
        thread::sleep(POLL_INTERVAL);
    }
    let mut results = shared.results();
    results.add_remaining();
    Ok(std::mem::take(&mut results.totals))
}

/// The state that all threads share.
#[derive(Debug)]
struct Shared {
    results: Mutex<Results>,
    /// The lowest seed that failed so far, or `u64::MAX`. Runs of higher seeds are abandoned.
    lowest_failure: AtomicU64,
    starts_no_more: AtomicBool,
    stops: AtomicBool,
}

#[derive(Debug)]
struct Results {
    /// The seeds that have not started.
    left: RangeInclusive<u64>,
    /// The next seed to add to the totals. `None` after the largest seed of all.
    next: Option<u64>,
    /// Finished runs that wait for a lower seed.
    waiting: BTreeMap<u64, RunOutcome>,
    totals: Totals,
}

impl Shared {
    fn new(seeds: SeedRange) -> Shared {
        Shared {
            results: Mutex::new(Results {
                next: Some(seeds.first),
                left: seeds.iter(),
                waiting: BTreeMap::new(),
                totals: Totals::default(),
            }),
            lowest_failure: AtomicU64::new(u64::MAX),
            starts_no_more: AtomicBool::new(false),
            stops: AtomicBool::new(false),
        }
    }

    fn results(&self) -> MutexGuard<'_, Results> {
        self.results.lock().unwrap_or_else(|poisoned| poisoned.into_inner())
    }

    /// Runs seeds on the current thread until there are none left.
    fn work(&self, options: ScenarioOptions) {
        while let Some(seed) = self.next_seed() {
            let scenario = Scenario::drawn(seed, options);
            let mut is_complete = true;
            let outcome = run(&scenario, |_| {
                is_complete =
                    !self.stops.load(Ordering::Relaxed) && seed <= self.lowest_failure.load(Ordering::Relaxed);
                is_complete
            });
            if is_complete {
                self.add(seed, scenario, outcome);
            }
        }
    }

    fn next_seed(&self) -> Option<u64> {
        let mut results = self.results();
        let is_over = self.stops.load(Ordering::Relaxed) || self.starts_no_more.load(Ordering::Relaxed);
        // Seeds start in rising order. So when one has failed, all lower ones have already started.
        if is_over || results.totals.failure.is_some() { None } else { results.left.next() }
    }

    /// Adds a finished run to the results.
    fn add(&self, seed: u64, scenario: Scenario, outcome: RunOutcome) {
        let mut results = self.results();
        let failed = results.totals.failure.as_ref().map(|failure| failure.scenario.settings.seed);
        if outcome.violation.is_some() && failed.is_none_or(|failed| seed < failed) {
            self.lowest_failure.store(seed, Ordering::Relaxed);
            let outcome = outcome.clone();
            results.totals.failure = Some(Failure { scenario, outcome });
        }
        results.waiting.insert(seed, outcome);
        results.add_in_order();
    }
}

impl Results {
    /// Adds the waiting runs to the totals in the order of their seeds, up to the first that failed. So the totals do not depend on the number of threads.
    fn add_in_order(&mut self) {
        while let Some(seed) = self.next
            && let Some(outcome) = self.waiting.remove(&seed)
        {
            self.totals.add(seed, &outcome);
            if outcome.violation.is_some() {
                self.waiting.clear();
                return;
            }
            self.next = seed.checked_add(1);
        }
    }

    /// Adds the finished runs that still wait for a lower seed, when no more runs will finish.
    fn add_remaining(&mut self) {
        let failed = self.totals.failure.as_ref().map(|failure| failure.scenario.settings.seed);
        for (seed, outcome) in std::mem::take(&mut self.waiting) {
            if failed.is_none_or(|failed| seed <= failed) {
                self.totals.add(seed, &outcome);
            }
        }
        self.totals.may_fail_below = failed.is_some_and(|failed| self.next.is_some_and(|next| next < failed));
    }
}

#[cfg(test)]
mod tests {
    use raft_core::Rule;

    use super::*;

    fn found(jobs: usize) -> Totals {
        let options =
            ScenarioOptions { seconds: Some(5), ablate: Some(Rule::PersistVote), ..ScenarioOptions::default() };
        let seeds = SeedRange { first: 0, last: 199 };
        run_all(seeds, options, jobs, None, &Signals::default(), |_| ()).unwrap()
    }

    #[test]
    fn the_lowest_failing_seed_is_found_on_any_number_of_threads() {
        let one = found(1);
        let failure = one.failure.unwrap();
        let seed = failure.scenario.settings.seed;
        assert_eq!(one.runs, seed + 1);
        for jobs in [2, 3, 8] {
            let many = found(jobs);
            let again = many.failure.unwrap();
            assert_eq!(again.scenario.settings.seed, seed);
            assert_eq!(again.outcome.violation, failure.outcome.violation);
            assert_eq!((many.runs, many.events), (one.runs, one.events), "{jobs} threads");
            assert!(!many.may_fail_below);
        }
    }
}
