//! Saves a run that violated a guarantee, and reduces it.
//!
//! 1. Saves the run as it was found. From then on, nothing can lose it.
//! 2. Reduces the run for up to a minute.
//! 3. Saves the reduced run, reads it back and repeats it.
//!
//! So the command reports what the saved run really does.

use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;
use std::time::{Duration, Instant};

use sim::check::Violation;
use sim::shrink::{Shrunk, TRIES_MAX, shrink};
use sim::{RunOutcome, Scenario, file, run};

use crate::files;
use crate::progress::Line;
use crate::scenario_file;
use crate::seeds::Failure;
use crate::signals::Signals;

/// The time for reducing a run, in wall time.
const SHRINK_MAX: Duration = Duration::from_secs(60);
/// The interval at which the main thread checks the time and the signals.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

/// A failed run, after it was saved and reduced.
#[derive(Debug)]
pub(crate) struct SavedFailure {
    /// The violation of the reduced run. If no run could be saved, that of the original run.
    pub(crate) violation: Violation,
    /// The hash of everything that happens in that run.
    pub(crate) trace_hash: u64,
    /// The file of the reduced run, if it could be written.
    pub(crate) reduced: Option<PathBuf>,
    /// The file of the original run, if it could be written.
    pub(crate) original: Option<PathBuf>,
    /// The result of the reduction.
    pub(crate) shrunk: Shrunk,
    /// What stopped the reduction before everything was tried.
    pub(crate) stopped_by: Option<&'static str>,
    /// Problems that a person should know.
    pub(crate) notes: Vec<String>,
}

/// Saves and reduces a run that failed. `path` is the file for the reduced run.
pub(crate) fn save(failure: &Failure, violation: &Violation, path: &Path, signals: &Signals) -> SavedFailure {
    let mut notes = Vec::new();
    let mut or_note = |result: Result<bool, String>| {
        result.unwrap_or_else(|why| {
            notes.push(why);
            false
        })
    };
    let is_file = !path.exists() || path.is_file();
    let original = files::sibling(path, "original");
    let original = (is_file && or_note(write(&original, &failure.scenario))).then_some(original);
    let (shrunk, stopped_by) = shrink_within_limits(&failure.scenario, violation, signals);
    let is_saved = or_note(write(path, &shrunk.scenario).map(|_| true));
    let mut saved = SavedFailure {
        violation: shrunk.violation.clone(),
        trace_hash: failure.outcome.trace_hash,
        reduced: is_saved.then(|| path.to_owned()),
        original,
        shrunk,
        stopped_by,
        notes,
    };
    if !is_saved {
        saved.violation = violation.clone();
    } else if is_file && !signals.received() {
        saved.repeat(path);
    }
    saved
}

impl SavedFailure {
    /// Reads the reduced run back and repeats it. It must have the same violation at the same instant.
    fn repeat(&mut self, path: &Path) {
        let repeated: Result<RunOutcome, String> = scenario_file::read(path).map(|scenario| run(&scenario, |_| true));
        match repeated {
            Ok(outcome) if outcome.violation.as_ref() == Some(&self.violation) => self.trace_hash = outcome.trace_hash,
            Ok(outcome) => self.notes.push(format!(
                "the saved run had another result when it was repeated ({}): this is a bug in ftq",
                outcome.violation.map_or("no guarantee was violated".to_owned(), |violation| violation.to_string())
            )),
            Err(why) => self.notes.push(why),
        }
    }
}

/// Writes a run. Returns whether the file can be read again.
fn write(path: &Path, scenario: &Scenario) -> Result<bool, String> {
    files::write(path, &file::write(scenario)?)
}

/// Reduces a run, until everything was tried, the time is up, or a signal comes. Returns the best result, and what stopped the reduction early. It runs on a
/// thread of its own, because a single try can take long.
fn shrink_within_limits(
    scenario: &Scenario,
    violation: &Violation,
    signals: &Signals,
) -> (Shrunk, Option<&'static str>) {
    let started = Instant::now();
    let stops = Arc::new(AtomicBool::new(false));
    let best = Arc::new(Mutex::new(Shrunk::nothing_yet(scenario, violation)));
    let worker = {
        let (scenario, violation) = (scenario.clone(), violation.clone());
        let (stops, best) = (stops.clone(), best.clone());
        move || {
            let shrunk = shrink(&scenario, &violation, TRIES_MAX, |now| {
                let mut best = best.lock().unwrap_or_else(|poisoned| poisoned.into_inner());
                if best.smaller == now.smaller {
                    best.tries = now.tries;
                } else {
                    best.clone_from(now);
                }
                !stops.load(Ordering::Relaxed)
            });
            *best.lock().unwrap_or_else(|poisoned| poisoned.into_inner()) = shrunk;
        }
    };
    let best_now = || best.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).clone();
    let Ok(thread) = thread::Builder::new().spawn(worker) else {
        return (best_now(), Some("a missing thread"));
    };
    let mut line = Line::new();
    while !thread.is_finished() {
        let stopped_by =
            if signals.received() { Some("a signal") } else { (started.elapsed() > SHRINK_MAX).then_some("the clock") };
        if stopped_by.is_some() {
            stops.store(true, Ordering::Relaxed);
            return (best_now(), stopped_by);
        }
        line.update(|| {
            let tries = best.lock().map_or(0, |best| best.tries);
            format!("seed {} failed; reducing the run, try {tries}", scenario.settings.seed)
        });
        thread::sleep(POLL_INTERVAL);
    }
    let shrunk = best_now();
    let stopped_by = shrunk.cut_short.then_some("the maximum number of tries");
    (shrunk, stopped_by)
}
