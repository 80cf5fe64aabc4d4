//! `ftq export`: writes the events of a saved simulation for other programs.

mod perfetto;

use std::cell::RefCell;
use std::io::{self, BufWriter, ErrorKind, Write};

use sim::{FaultSpec, RunOutcome, Scenario, run_observed};
use trace::export::tracks::Tracks;
use trace::export::{Exporter, Format};

use perfetto::Perfetto;

use crate::args::{Export, To};
use crate::exit::Exit;
use crate::files::Output;
use crate::out::{self, counted};
use crate::progress::Line;
use crate::replay::read;
use crate::signals::Signals;

impl To {
    fn exporter<'a>(self, out: impl Write + 'a) -> Box<dyn Exporter + 'a> {
        match self {
            To::Text(format) => format.exporter(out),
            To::Perfetto => Box::new(Tracks::new(Perfetto::new(out))),
        }
    }
}

/// Runs the command.
///
/// # Errors
/// The run cannot be read, or the export cannot be written.
pub(crate) fn export(args: &Export) -> Result<Exit, String> {
    let scenario = read(&args.file)?;
    let signals = Signals::listen()?;
    if args.to == To::Text(Format::History) && has_rollback(&scenario) {
        out::warn(
            "this run has rollbacks (the fault go-back), so the history also contains answers that were undone later. A checker that does not \
             know of the rollbacks reports them as errors",
        );
    }
    let Some(path) = &args.out else {
        let (outcome, written) = write_to(args.to, &scenario, BufWriter::new(io::stdout().lock()), &signals);
        out::check_written(written.map(|_| ()))?;
        return Ok(exit_of(&outcome, &signals));
    };
    if same_file::is_same_file(&args.file, path).unwrap_or(false) {
        return Err(format!(
            "{} is the run itself: use another file for --out",
            path.display()
        ));
    }
    let mut file = Output::create(path)?;
    let (outcome, written) = write_to(args.to, &scenario, BufWriter::new(&mut file), &signals);
    let count = written.map_err(|error| format!("{} was not written: {error}", path.display()))?;
    if signals.received() {
        out::warn(&format!("{} was not written", path.display()));
    } else {
        file.finish()?;
        out::warn(&format!("{} written to {}", counted(count, "event"), path.display()));
    }
    Ok(exit_of(&outcome, &signals))
}

fn has_rollback(scenario: &Scenario) -> bool {
    scenario
        .faults
        .iter()
        .any(|fault| matches!(fault.what, FaultSpec::GoBack { .. }))
}

fn exit_of(outcome: &RunOutcome, signals: &Signals) -> Exit {
    match signals.exit_code() {
        Some(code) => Exit::Interrupted(code),
        None if outcome.violation.is_some() => Exit::Violation,
        None => Exit::Clean,
    }
}

/// Repeats a run and writes its events. Returns the result of the run, and the number of written events.
///
/// The run ends early after a signal, and if the output cannot be written. It continues if the reader closes a pipe, because the exit code still depends on
/// the result.
fn write_to(to: To, scenario: &Scenario, out: impl Write, signals: &Signals) -> (RunOutcome, io::Result<u64>) {
    let mut exporter = to.exporter(out);
    let written = RefCell::new(Ok(()));
    let mut count = 0_u64;
    let mut line = Line::new();
    let has_failed = |written: &io::Result<()>| {
        let error = written.as_ref().err();
        error.is_some_and(|error| error.kind() != ErrorKind::BrokenPipe)
    };
    let outcome = run_observed(
        scenario,
        |progress| {
            line.update(|| format!("{} of virtual time", progress.now));
            !has_failed(&written.borrow()) && !signals.received()
        },
        |event| {
            let mut written = written.borrow_mut();
            if written.is_ok() {
                count += 1;
                *written = exporter.write_event(&event);
            }
        },
    );
    line.clear();
    let written = written.into_inner().and_then(|()| exporter.finish());
    (outcome, written.map(|()| count))
}
