//! `ftq export`: writes the events of a saved run for other programs, or a page that plays it.

mod perfetto;
mod tla;

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::io::{self, BufWriter, ErrorKind, IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::str::FromStr;

use raft_core::Instant;
use recorder::{Boots, RaftEvents, ReplayedRun};
use server::site_files::Inside;
use sim::{FaultSpec, Progress, Scenario, run_observed, run_with_changes, run_with_states};
use trace::RunEvent;
use trace::export::tracks::Tracks;
use trace::export::{Exporter, Format};

use perfetto::Perfetto;
use tla::Tla;

use crate::exit::Exit;
use crate::files::{self, Output};
use crate::out::{self, counted};
use crate::page_files;
use crate::progress::Line;
use crate::scenario_file::{self, RECORDED};
use crate::signals::Signals;

#[derive(Debug, clap::Args)]
#[command(after_help = FORMATS)]
pub(crate) struct Export {
    /// A saved simulation, or a run that the page or `ftq cluster` has recorded
    file: PathBuf,
    /// The format
    #[arg(long, value_name = "jsonl|shiviz|chrome|perfetto|history|tla|raft-events|html")]
    to: ExportAs,
    /// The file to write (default: standard output)
    #[arg(long, value_name = "FILE")]
    out: Option<PathBuf>,
    /// For html: the folder of a built page, instead of the page inside this program
    #[arg(long, value_name = "FOLDER")]
    site: Option<PathBuf>,
}

/// What an export is: the events of the run, or a page that plays it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum ExportAs {
    Events(To),
    Page,
}

impl FromStr for ExportAs {
    type Err = String;

    fn from_str(text: &str) -> Result<ExportAs, String> {
        match text {
            "html" => Ok(ExportAs::Page),
            text => (text.parse().map(ExportAs::Events)).map_err(|why: String| format!("{why}, html")),
        }
    }
}

/// The format of events: one that the page writes, too, Perfetto's own, a module of TLA+, or the one that any Raft can write.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum To {
    Text(Format),
    Perfetto,
    Tla,
    RaftEvents,
}

impl FromStr for To {
    type Err = String;

    fn from_str(text: &str) -> Result<To, String> {
        match text {
            "perfetto" => Ok(To::Perfetto),
            "tla" => Ok(To::Tla),
            "raft-events" => Ok(To::RaftEvents),
            text => text.parse().map(To::Text).map_err(|why: String| format!("{why}, perfetto, tla, raft-events")),
        }
    }
}

const FORMATS: &str = "Formats:
  jsonl     one JSON object a line, for your own programs; whole numbers from
            2^53 on are text
  shiviz    vector clocks, for https://bestchai.bitbucket.io/shiviz/
  chrome    trace events, for https://ui.perfetto.dev and chrome://tracing
  perfetto  Perfetto's own format, for https://ui.perfetto.dev: a third smaller
            than chrome
  history   the calls of clients and their answers, for checkers of
            linearizability (Jepsen's EDN)
  tla       the steps of all nodes as a module of TLA+, which `cargo xtask spec`
            compares with the specification
  raft-events
            roles, votes, logs and messages, in the format that any Raft can
            write for `ftq check`
  html      the whole page with this run inside; it opens with a double click,
            without a network; iPhones and iPads run it only from a website

Examples:
  ftq export failure.ftq --to html --out failure.html
  ftq export failure.ftq --to perfetto --out failure.pftrace

Exit codes:
  0  the file was written
  1  the file was written, and its run violates a guarantee
  2  the file was not written";

/// A run whose events can be exported.
enum Source {
    Simulated(Box<Scenario>),
    /// A run that the page or `ftq cluster` has recorded.
    Recorded(Box<ReplayedRun>),
}

impl Source {
    fn parse(file: &Path, bytes: &[u8]) -> Result<Source, String> {
        let path = file.display();
        if !bytes.starts_with(RECORDED) {
            return scenario_file::parse(file, bytes).map(|scenario| Source::Simulated(Box::new(scenario)));
        }
        let run = ReplayedRun::of(bytes).map_err(|error| format!("{path}: {error}"))?;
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
                let outcome = run(scenario, |progress: Progress| goes_on_at(progress.now), |event| on_event(&event));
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
pub(crate) fn export(args: &Export, page: &[u8]) -> Result<Exit, String> {
    let run = &args.file;
    let bytes = files::read(run, recorder::FILE_BYTES_MAX).map_err(|error| scenario_file::unreadable(run, &error))?;
    let source = Source::parse(run, &bytes)?;
    let signals = Signals::listen()?;
    if args.to == ExportAs::Events(To::Text(Format::History)) && !source.rollbacks().is_empty() {
        out::warn(
            "this run has rollbacks (the fault go-back), so the history also contains answers that were undone later. A checker that does not \
             know of the rollbacks reports them as errors",
        );
    }
    // Returns whether the run violates a guarantee, and what was written.
    let write = |out: &mut dyn Write| -> Result<(bool, io::Result<String>), String> {
        if let ExportAs::Events(to) = args.to {
            let (is_violated, count) = write_to(to, &source, BufWriter::new(out), &signals);
            return Ok((is_violated, count.map(|count| counted(count, "event"))));
        }
        let html = page_with(args, page, &bytes)?;
        let is_violated = source.replay(To::Text(Format::History), || !signals.received(), |_| {});
        let written = out.write_all(html.as_bytes()).and_then(|()| out.flush());
        let size = format!("a page of {:.1} MB", html.len() as f64 / 1e6);
        Ok((is_violated, written.map(|()| size)))
    };
    let Some(path) = &args.out else {
        let (is_violated, written) = write(&mut io::stdout().lock())?;
        out::check_written(written.map(|_| ()))?;
        return Ok(exit_of(is_violated, &signals));
    };
    if same_file::is_same_file(run, path).unwrap_or(false) {
        return Err(format!("{} is the run itself: use another file for --out", path.display()));
    }
    let mut file = Output::create(path)?;
    let (is_violated, written) = write(&mut file)?;
    let what = written.map_err(|error| format!("{} was not written: {error}", path.display()))?;
    if signals.received() {
        out::warn(&format!("{} was not written", path.display()));
    } else {
        file.finish()?;
        out::warn(&format!("{what} written to {}", path.display()));
    }
    Ok(exit_of(is_violated, &signals))
}

/// Returns the whole page as one file, with the run inside.
fn page_with(args: &Export, page: &[u8], bytes: &[u8]) -> Result<String, String> {
    if args.out.is_none() && io::stdout().is_terminal() {
        return Err("a page has megabytes: name its file, as in --out run.html".to_owned());
    }
    let name = &args.file.file_name().unwrap_or_default().to_string_lossy();
    let packed = page_files::find(args.site.as_deref(), page)?.as_one_file(Inside::Run { name, bytes })?;
    if !packed.is_optimized {
        out::warn("this build of the page makes a larger file than that of a release or of `cargo xtask dist`");
    }
    Ok(packed.html)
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
