//! `ftq export`: writes the events of a saved run for other programs.

mod perfetto;
mod tla;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::{self, BufWriter, ErrorKind, Write};
use std::path::Path;

use raft_core::Instant;
use recorder::{Boots, RaftEvents, ReplayedRun};
use sim::{FaultSpec, Progress, Scenario, run_observed, run_with_changes, run_with_states};
use trace::RunEvent;
use trace::export::tracks::Tracks;
use trace::export::{Exporter, Format};

use perfetto::Perfetto;
use tla::Tla;

use crate::args::{Export, To};
use crate::exit::Exit;
use crate::files::{self, Output};
use crate::out::{self, counted};
use crate::progress::Line;
use crate::scenario_file::{self, RECORDED};
use crate::signals::Signals;

/// A run whose events can be exported.
enum Source {
    Simulated(Box<Scenario>),
    /// A run that the page or `ftq cluster` has recorded.
    Recorded(Box<ReplayedRun>),
}

impl Source {
    fn read(file: &Path) -> Result<Source, String> {
        let path = file.display();
        let bytes =
            files::read(file, recorder::FILE_BYTES_MAX).map_err(|error| scenario_file::unreadable(file, &error))?;
        if !bytes.starts_with(RECORDED) {
            return scenario_file::parse(file, &bytes).map(|scenario| Source::Simulated(Box::new(scenario)));
        }
        let run = ReplayedRun::of(&bytes).map_err(|error| format!("{path}: {error}"))?;
        Ok(Source::Recorded(Box::new(run)))
    }

    /// Returns the numbers of the faults that roll the cluster back.
    fn rollbacks(&self) -> BTreeSet<usize> {
        let scenario = match self {
            Source::Simulated(scenario) => Some(&**scenario),
            Source::Recorded(run) => run.scenario(),
        };
        let faults = scenario.into_iter().flat_map(|it| &it.faults).enumerate();
        let rollbacks = faults.filter(|(_, fault)| matches!(fault.what, FaultSpec::GoBack { .. }));
        rollbacks.map(|(number, _)| number).collect()
    }

    /// Returns the boots that the events do not report.
    fn boots(&self) -> Boots {
        match self {
            Source::Simulated(_) => Boots::new(),
            Source::Recorded(run) => run.boots(),
        }
    }

    /// Passes all events for this format to `on_event`, as long as `goes_on` returns true. Returns whether the run violates a guarantee.
    fn replay(&self, to: To, goes_on: impl Fn() -> bool, mut on_event: impl FnMut(&RunEvent)) -> bool {
        let mut line = Line::new();
        let mut goes_on_at = |now: Instant| {
            line.update(|| format!("{now} of virtual time"));
            goes_on()
        };
        match self {
            Source::Simulated(scenario) => {
                let run = match to {
                    To::Tla => run_with_states,
                    To::RaftEvents => run_with_changes,
                    _ => run_observed,
                };
                let outcome = run(
                    scenario,
                    |progress: Progress| goes_on_at(progress.now),
                    |event| on_event(&event),
                );
                outcome.violation.is_some()
            }
            Source::Recorded(run) => {
                let handle = |event: &RunEvent| {
                    on_event(event);
                    goes_on_at(event.at)
                };
                match to {
                    To::RaftEvents => run.each_event_with_changes(handle),
                    _ => run.each_event(handle),
                }
                !run.violations().is_empty()
            }
        }
    }
}

impl To {
    fn exporter<'a>(self, source: &Source, out: impl Write + 'a) -> Box<dyn Exporter + 'a> {
        match self {
            To::Text(format) => format.exporter(out),
            To::Perfetto => Box::new(Tracks::new(Perfetto::new(out))),
            To::Tla => Box::new(Tla::new(out, source.rollbacks(), source.boots())),
            To::RaftEvents => Box::new(RaftEvents::new(out, &source.boots())),
        }
    }
}

/// Runs the command.
///
/// # Errors
/// The run cannot be read, or the export cannot be written.
pub(crate) fn export(args: &Export) -> Result<Exit, String> {
    let source = Source::read(&args.file)?;
    let signals = Signals::listen()?;
    if args.to == To::Text(Format::History) && !source.rollbacks().is_empty() {
        out::warn(
            "this run has rollbacks (the fault go-back), so the history also contains answers that were undone later. A checker that does not \
             know of the rollbacks reports them as errors",
        );
    }
    let Some(path) = &args.out else {
        let (is_violated, written) = write_to(args.to, &source, BufWriter::new(io::stdout().lock()), &signals);
        out::check_written(written.map(|_| ()))?;
        return Ok(exit_of(is_violated, &signals));
    };
    if same_file::is_same_file(&args.file, path).unwrap_or(false) {
        return Err(format!(
            "{} is the run itself: use another file for --out",
            path.display()
        ));
    }
    let mut file = Output::create(path)?;
    let (is_violated, written) = write_to(args.to, &source, BufWriter::new(&mut file), &signals);
    let count = written.map_err(|error| format!("{} was not written: {error}", path.display()))?;
    if signals.received() {
        out::warn(&format!("{} was not written", path.display()));
    } else {
        file.finish()?;
        out::warn(&format!("{} written to {}", counted(count, "event"), path.display()));
    }
    Ok(exit_of(is_violated, &signals))
}

fn exit_of(is_violated: bool, signals: &Signals) -> Exit {
    match signals.exit_code() {
        Some(code) => Exit::Interrupted(code),
        None if is_violated => Exit::Violation,
        None => Exit::Clean,
    }
}

/// Repeats a run and writes its events. Returns whether the run violates a guarantee, and the number of written events.
///
/// The run ends early after a signal, and if the output cannot be written. It continues if the reader closes a pipe, because the exit code still depends on
/// the result.
fn write_to(to: To, source: &Source, out: impl Write, signals: &Signals) -> (bool, io::Result<u64>) {
    let mut exporter = to.exporter(source, out);
    let written = RefCell::new(Ok(()));
    let mut count = 0_u64;
    let has_failed = |written: &io::Result<()>| {
        let error = written.as_ref().err();
        error.is_some_and(|error| error.kind() != ErrorKind::BrokenPipe)
    };
    let is_violated = source.replay(
        to,
        || !has_failed(&written.borrow()) && !signals.received(),
        |event| {
            let mut written = written.borrow_mut();
            if written.is_ok() {
                count += 1;
                *written = exporter.write_event(event);
            }
        },
    );
    let written = written.into_inner().and_then(|()| exporter.finish());
    (is_violated, written.map(|()| count))
}
