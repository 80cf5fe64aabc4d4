//! `ftq explain`: explains a value of a saved run, as *Why?* does on the page.

use std::path::PathBuf;

use causes::{EXAMPLES, Topic};
use page_protocol::Explanation;
use raft_core::Instant;
use trace::seconds;

use crate::exit::Exit;
use crate::flag_values::instant;
use crate::{files, out};

#[derive(Debug, clap::Args)]
#[command(after_help = help(), allow_negative_numbers = true)]
pub(crate) struct Explain {
    /// A saved simulation, or a run that the page or `ftq cluster` has recorded
    file: PathBuf,
    /// One of the questions below, with your numbers; other words do no harm
    #[arg(default_value = "verdict")]
    question: Vec<String>,
    /// The instant of the question, in seconds of virtual time (default: the one at which the run was saved or
    /// violates a guarantee, or else its end)
    #[arg(long, value_name = "SECONDS", value_parser = instant)]
    at: Option<f64>,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

fn help() -> String {
    let questions: String = EXAMPLES.iter().map(|question| format!("  {question}\n")).collect();
    format!(
        "Questions:\n{questions}
Examples:
  ftq sim --seed 1 --trace run.ftq
  ftq explain run.ftq slowest call
  ftq explain run.ftq why does node 3 not lead --at 2.5"
    )
}

/// Runs the command.
///
/// # Errors
/// The question has no answer, the run cannot be read, or standard output cannot be written.
pub(crate) fn explain(args: &Explain) -> Result<Exit, String> {
    let (path, question) = (args.file.display(), args.question.join(" "));
    // A long run takes seconds to open, so a wrong question is refused first.
    question.parse::<Topic>()?;
    let bytes = files::read(&args.file, recorder::FILE_BYTES_MAX).map_err(|error| format!("{path}: {error}"))?;
    let recording = recorder::open_recording(bytes).map_err(|error| format!("{path}: {error}"))?;
    let at = args.at.map(|seconds| Instant((seconds * 1e6).round() as u64));
    let explanation = causes::explain(&recording, &question, at).map_err(|error| format!("{path}: {error}"))?;
    if args.json {
        out::print_json(causes::to_json(&explanation))?;
    } else {
        out::print(&to_text(&explanation))?;
    }
    Ok(Exit::Clean)
}

fn to_text(explanation: &Explanation) -> String {
    let mut text = format!("{} (at {})\n\n", explanation.title, seconds(explanation.at));
    for cause in &explanation.causes {
        text += &format!("{:>11}  {}\n", seconds(cause.at), cause.text);
        if let Some(message) = &cause.message {
            let (from, sent) = (message.flight.message.from, seconds(message.flight.sent));
            text += &format!("{:13}{from} → {}: {}, sent at {sent}\n", "", message.to, message.label);
        }
    }
    if !explanation.parts.is_empty() {
        text += "\nwhere the time went:\n";
    }
    for (part, took) in explanation.rounded_parts() {
        text += &format!("{took:>11}  {}\n", part.name);
    }
    let changes = [("previous", explanation.previous_change), ("next", explanation.next_change)];
    let changes = changes.into_iter().filter_map(|(name, at)| Some(format!("{name} change: {}", at?)));
    let changes = changes.collect::<Vec<_>>().join("; ");
    if !changes.is_empty() {
        text += &format!("\n{changes}\n");
    }
    text
}
