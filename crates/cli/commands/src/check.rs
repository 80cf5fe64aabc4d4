//! `ftq check`: reads the logs or the history of any Raft, and judges them.

mod json;
mod report;
mod source;

use std::path::PathBuf;

use clap::ValueHint;
use observed::Verdict;
use readers::{Files, Patterns};
use recorder::AnyRun;
use server::page_server::SavedRun;

use crate::exit::Exit;
use crate::open::{Offer, PageFlags};
use crate::progress::Line;
use crate::{files, open, out};
use report::Judged;
pub(crate) use report::printable;
pub(crate) use source::{Source, read, read_text};

const AFTER_HELP: &str = "Formats, recognised behind any prefix:
  servers    etcd 3.1 to 3.6 and PD; Consul, Vault, Nomad, rqlite; TiKV;
             Kafka's KRaft; NATS with --debug
  traces     etcd's state trace; raft-events, for your own Raft
  histories  Jepsen's history.edn; the pages of Porcupine
  any other  with patterns, which are guessed if you give none

Examples:
  ftq check n1.log n2.log n3.log       who led when, and what the lines complain of
  ftq check logs/ --open               the same on the page
  journalctl -u etcd | ftq check -     reads standard input
  ftq check out.log --save-patterns my.patterns
                                       saves the guess, for you to correct
  ftq check out.log --patterns my.patterns

Exit codes:
  0  no guarantee is broken in what the files show
  1  a guarantee is broken
  2  the files cannot be read, or no line is recognised";

#[derive(Debug, clap::Args)]
#[command(after_help = AFTER_HELP)]
pub(crate) struct Check {
    /// Files, also in .gz, and folders; `-` is standard input
    #[arg(value_name = "FILE", required = true, value_hint = ValueHint::AnyPath)]
    files: Vec<PathBuf>,
    /// Reads the logs with the patterns of this file
    #[arg(long, value_name = "FILE")]
    patterns: Option<PathBuf>,
    /// Writes the patterns that were guessed to this file
    #[arg(long, value_name = "FILE", conflicts_with = "patterns")]
    save_patterns: Option<PathBuf>,
    /// Judges only this region of TiKV, or this range of CockroachDB
    #[arg(long, value_name = "ID")]
    region: Option<u64>,
    #[command(flatten)]
    output: Output,
}

/// The flags that say how a judged run is shown.
#[derive(Clone, Debug, clap::Args)]
pub(crate) struct Output {
    /// Prints one JSON object, with `leaders` and `guarantees`
    #[arg(long)]
    pub(crate) json: bool,
    /// Then shows the run on the page, until Ctrl-C
    #[arg(long)]
    open: bool,
    #[command(flatten)]
    page: PageFlags,
}

/// Runs the command.
///
/// # Errors
/// The files cannot be read, or no line is recognised.
pub(crate) fn check(args: &Check, page: &[u8]) -> Result<Exit, String> {
    let files = match read(&args.files)? {
        Source::Foreign(files) => files,
        Source::Own(run, bytes) => {
            let exit = print(&[Judged::of(&AnyRun::Replayed(run))?], &Files::default(), &[], &args.output, None)?;
            let name = "run.ftq".to_owned();
            return args.output.show(exit, page, || Offer::Run(SavedRun { name, bytes }));
        }
    };
    let given = match &args.patterns {
        Some(path) => Some(read_text(path)?),
        None => files.patterns.clone(),
    };
    let patterns = given.as_deref().map(Patterns::parse).transpose().map_err(|why| why.to_string())?;
    let mut reading = read_runs(&files, patterns)?;
    let guess = reading.patterns.as_ref().filter(|_| reading.declined.is_none());
    let doubt = guess.and_then(|patterns| patterns.doubt(&files, &reading.runs));
    if let Some(doubt) = &doubt {
        if args.output.json {
            reading.notices.insert(0, doubt.sentence.clone());
        } else {
            let advice = "Start from these patterns. --save-patterns FILE writes them, and --patterns FILE reads them:";
            out::print(&printable(&format!("{}\n{advice}\n\n{}\n", doubt.sentence, doubt.start)))?;
        }
    }
    if let Some(path) = &args.save_patterns {
        let patterns = reading.patterns.as_ref().ok_or("these files have a known format, and need no patterns")?;
        if path.exists() {
            return Err(format!("{} exists: name a new file for --save-patterns", path.display()));
        }
        files::write(path, doubt.as_ref().map_or(patterns.text(), |it| &it.start).as_bytes())?;
        out::warn(&format!("the patterns are in {}. Correct them, and remove the line `guessed: yes`", path.display()));
    }
    if reading.runs.is_empty() {
        let cause = reading.declined.unwrap_or_else(|| match doubt {
            Some(_) => "Nothing is judged without better patterns.".to_owned(),
            None => readers::nothing_recognised(),
        });
        let why = reading.notices.iter().cloned().chain([cause]);
        let why = printable(&why.collect::<Vec<_>>().join(" "));
        if !args.output.open {
            return Err(why + " With --open, the page helps to make them.");
        }
        out::warn(&why);
        return args.output.show(Exit::Refused, page, || Offer::Logs(files.bundle(given.as_deref())));
    }
    if let Some(region) = args.region {
        let titles: Vec<String> = reading.runs.iter().take(20).map(|run| run.title.clone()).collect();
        reading.runs.retain(|run| run.title == format!("region {region}"));
        if !titles.iter().any(|title| title.starts_with("region ")) && reading.runs.is_empty() {
            return Err("the files have no regions. Leave --region out".to_owned());
        } else if reading.runs.is_empty() {
            return Err(format!("the files have no region {region}. They have: {}", printable(&titles.join(", "))));
        }
    }
    let runs: Vec<AnyRun> = reading.runs.into_iter().map(|run| AnyRun::Observed(Box::new(run))).collect();
    let judged = runs.iter().map(Judged::of).collect::<Result<Vec<_>, _>>()?;
    let exit = print(&judged, &files, &reading.notices, &args.output, None)?;
    args.output.show(exit, page, || Offer::Logs(files.bundle(given.as_deref())))
}

fn read_runs(files: &Files, patterns: Option<Patterns>) -> Result<readers::Reading, String> {
    let mut line = Line::new();
    let reading = readers::read(files, patterns, |done| {
        line.update(|| format!("reading: {:.0} %", done * 100.0));
        true
    });
    reading.map_err(|why| printable(&why.to_string()))
}

/// Judges and shows the run that `ftq test` has written. `problem` says why the test has ended early.
///
/// # Errors
/// The run cannot be read, or the page cannot be served.
pub(crate) fn show_tested(
    files: &Files,
    problem: Option<String>,
    output: &Output,
    page: &[u8],
) -> Result<Exit, String> {
    let runs: Vec<AnyRun> =
        read_runs(files, None)?.runs.into_iter().map(|run| AnyRun::Observed(Box::new(run))).collect();
    let judged = runs.iter().map(Judged::of).collect::<Result<Vec<_>, _>>()?;
    let mut exit = print(&judged, files, &[], output, problem.as_deref())?;
    if judged.iter().any(Judged::has_fault) {
        exit = Exit::Violation;
    }
    if let Some(problem) = problem {
        out::warn(&printable(&problem));
        exit = if exit == Exit::Clean { Exit::Refused } else { exit };
    }
    output.show(exit, page, || Offer::Logs(files.bundle(None)))
}

fn print(
    runs: &[Judged<'_>],
    files: &Files,
    notices: &[String],
    output: &Output,
    error: Option<&str>,
) -> Result<Exit, String> {
    if output.json {
        let mut json = json::json(runs, files, notices);
        error.into_iter().for_each(|error| json["error"] = error.into());
        out::print_json(json)?;
    } else {
        out::print(&report::text(runs, files, notices))?;
    }
    let is_broken = runs.iter().any(|run| run.worst() == Verdict::Broken);
    Ok(if is_broken { Exit::Violation } else { Exit::Clean })
}

impl Output {
    /// Returns the same flags without `--open`.
    pub(crate) fn without_page(&self) -> Output {
        Output { open: false, ..self.clone() }
    }

    /// Serves the page if that is wanted, and then returns `exit`.
    pub(crate) fn show(&self, exit: Exit, page: &[u8], offer: impl FnOnce() -> Offer) -> Result<Exit, String> {
        if self.open {
            // With --json, standard output is one object.
            let say = |address: &str| {
                if !self.json {
                    return out::print(&format!("{address}\n"));
                }
                out::warn(address);
                Ok(())
            };
            open::serve(&self.page, page, Some(offer()), say)?;
        }
        Ok(exit)
    }
}
