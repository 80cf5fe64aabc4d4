//! `ftq explore`: visits every state of a small cluster.

mod flags;
mod report;

use std::time::Instant;

use explore::{Counterexample, End, search};
use sim::file;

use crate::exit::Exit;
use crate::progress::Line;
use crate::seeds::processors;
use crate::signals::Signals;
use crate::{files, out};
pub(crate) use flags::Explore;
use report::{Answer, Saved, progress_text};

/// Runs the command.
///
/// # Errors
/// The flags contradict each other, a file cannot be read or written, or no thread can be started.
pub(crate) fn explore(args: &Explore) -> Result<Exit, String> {
    // Without a place for the failing run, the search is useless.
    files::check_writable(&args.trace)?;
    let (start, bounds) = (args.start()?.with_direct_checks(), args.bounds());
    if (args.from.as_ref()).is_some_and(|from| same_file::is_same_file(from, &args.trace).unwrap_or(false)) {
        out::warn("a run to a violation will replace the file of --from; name another one with --trace");
    }
    let signals = Signals::listen()?;
    let threads = rayon::ThreadPoolBuilder::new().num_threads(processors(args.jobs)).build();
    let threads = threads.map_err(|error| format!("no thread can be started: {error}"))?;

    let began = Instant::now();
    let seconds = || began.elapsed().as_secs_f64();
    let report = threads.install(|| {
        let mut line = Line::new();
        search(&start, &bounds, (args.memory * 1e9) as usize, |progress| {
            line.update(|| progress_text(progress));
            !signals.received() && args.minutes.is_none_or(|minutes| seconds() < minutes * 60.0)
        })
    });

    let answer = Answer {
        args,
        start: &start,
        bounds,
        wall_seconds: seconds(),
        is_interrupted: signals.received(),
        saved: match &report.end {
            End::Violated(found) => Some(save(found, args)),
            _ => None,
        },
        report: &report,
    };
    if args.json {
        out::print_json(answer.to_json())?;
    } else {
        out::print(&answer.to_text())?;
    }
    Ok(match (&report.end, signals.exit_code()) {
        (End::Violated(_), _) => Exit::Violation,
        (End::Complete, _) if answer.keeps_its_promise() => Exit::Clean,
        (End::Complete, _) => Exit::Violation,
        (_, Some(code)) => Exit::Interrupted(code),
        (End::OutOfMemory | End::Stopped, None) => Exit::Unknown,
    })
}

/// Saves the run to a violation, and lets the simulator's own checkers judge it.
fn save(found: &Counterexample, args: &Explore) -> Saved {
    let written = file::write(&found.scenario).and_then(|bytes| files::write(&args.trace, &bytes));
    Saved { failure: written.err(), confirmed: sim::run(&found.scenario, |_| true).violation }
}
