//! `ftq edit`: changes a line of Raft, and prints the verdict.

mod report;

use std::path::PathBuf;
use std::time::Instant;

use edits::{Effort, Verdict, Way};
use sim::file;

use crate::exit::Exit;
use crate::flag_values::JOBS_MAX;
use crate::progress::Line;
use crate::seeds::processors;
use crate::signals::Signals;
use crate::{files, out};
use report::Answer;

const HELP: &str = "An edit is `LINE = BODY`. The body is a small part of Rust: the line's arguments, whole numbers, true and false, \
the operators + - * / % == != < <= > >= && || !, a.min(b), a.max(b), and if a { b } else { c }. A negative result counts as 0, \
and so does a division by 0.

The answers:
  unsafe         a run ends with harm: two leaders of one term, two
                 different entries committed at one index, or answers
                 that no single queue could have given
  stuck          in a run, a running, connected majority gets nothing
                 done, although Raft would
  nothing found  neither, within the printed bounds. That is no proof.

Examples:
  ftq edit                                    lists the lines
  ftq edit 'is_up_to_date = their_term >= our_term'
  ftq edit 'copies_needed = voters'
  ftq edit 'copies_needed = 1' 'votes_needed = voters'

Exit codes:
  0  nothing found
  1  unsafe or stuck
  2  nothing was done: a mistake in an edit, or an unwritable file";

#[derive(Debug, clap::Args)]
#[command(after_help = HELP)]
pub(crate) struct EditArgs {
    /// The edits, each in quotation marks
    #[arg(value_name = "EDIT")]
    edits: Vec<String>,
    /// The file for the run with the harm or the stall
    #[arg(long, value_name = "FILE", default_value = "failure.ftq")]
    trace: PathBuf,
    /// The number of threads, 1 to 256 (default: the number of processors)
    #[arg(long, value_parser = clap::value_parser!(u16).range(1..=JOBS_MAX))]
    jobs: Option<u16>,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

/// Runs the command.
///
/// # Errors
/// An edit has a mistake, the file cannot be written, or no thread can be started.
pub(crate) fn edit(args: &EditArgs) -> Result<Exit, String> {
    if args.edits.is_empty() {
        match args.json {
            true => out::print_json(report::lines_to_json())?,
            false => out::print(&report::lines_to_text())?,
        }
        return Ok(Exit::Clean);
    }
    // Without quotation marks, a shell splits one edit into words.
    let is_split = args.edits.get(1).is_some_and(|word| word.starts_with('='));
    let text = args.edits.join(if is_split { " " } else { "\n" });
    let edits = edits::parse(&text).map_err(|error| format!("{error}\n{}", error.pointed_at(&text)))?;
    files::check_writable(&args.trace)?;
    let signals = Signals::listen()?;
    let threads = rayon::ThreadPoolBuilder::new().num_threads(processors(args.jobs)).build();
    let threads = threads.map_err(|error| format!("no thread can be started: {error}"))?;

    let began = Instant::now();
    let verdict = threads.install(|| {
        let mut line = Line::new();
        edits::judge(&edits, |effort| {
            line.update(|| progress_text(&effort));
            !signals.received()
        })
    });
    let Some(verdict) = verdict else {
        if args.json {
            out::print_json(serde_json::json!({ "verdict": null, "interrupted": true }))?;
        }
        return Ok(signals.exit_code().map_or(Exit::Unknown, Exit::Interrupted));
    };

    let saved =
        verdict.finding().map(|found| file::write(&found.scenario).and_then(|bytes| files::write(&args.trace, &bytes)));
    if let Some(Err(why)) = &saved {
        out::warn(&format!("the run is not saved: {why}"));
    }
    let answer = Answer {
        edits: &edits,
        verdict: &verdict,
        file: saved.and_then(Result::ok).map(|_| args.trace.as_path()),
        wall_seconds: began.elapsed().as_secs_f64(),
    };
    match args.json {
        true => out::print_json(answer.to_json())?,
        false => out::print(&answer.to_text())?,
    }
    Ok(if matches!(verdict, Verdict::NothingFound(_)) { Exit::Clean } else { Exit::Violation })
}

fn progress_text(effort: &Effort<'_>) -> String {
    let work = match effort.way {
        Way::States => "searching all states",
        Way::Situations => "trying ordinary trouble",
        Way::Plays => "choosing leaders and messages",
        Way::Seeds => "trying random faults",
    };
    let known = if effort.stall.is_some() { "stuck; looking for harm, too: " } else { "" };
    format!("{known}{work}, {:.0} %", 100.0 * effort.done)
}
