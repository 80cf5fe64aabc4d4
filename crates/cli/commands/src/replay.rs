//! `ftq replay`: repeats a saved simulation.

use std::collections::VecDeque;
use std::path::PathBuf;
use std::time::Instant as WallInstant;

use raft_core::Instant;
use serde_json::json;
use sim::check::{Guarantee, Violation};
use sim::{Scenario, run, run_observed, run_up_to};
use trace::{RunEvent, RunEventKind};

use crate::exit::Exit;
use crate::flag_values::instant;
use crate::signals::Signals;
use crate::sim::to_json;
use crate::{out, scenario_file};

#[derive(Debug, clap::Args)]
#[command(after_help = "Examples:
  ftq replay failure.ftq --until violation
  ftq replay failure.ftq --at 12.5    prints the state of each node after 12.5 s")]
pub(crate) struct Replay {
    /// A run that `ftq sim --trace`, `ftq fuzz` or `ftq explore` saved
    file: PathBuf,
    /// Stops at this time and prints the state of every node, in seconds of virtual time
    #[arg(long, value_name = "SECONDS", allow_negative_numbers = true, value_parser = instant, conflicts_with = "until")]
    at: Option<f64>,
    /// Stops at the violation, and prints the events of the second before it
    ///
    /// If the violation is about answers to clients, this also prints their earlier calls.
    #[arg(long, value_name = "violation", value_parser = ["violation"])]
    until: Option<String>,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

/// The time before a violation whose events are printed, in virtual microseconds.
const BEFORE_US: u64 = 1_000_000;
/// The maximum number of these events. The oldest are left out.
const EVENTS_MAX: usize = 20_000;
/// The maximum number of events of earlier calls. The oldest are left out.
const CALLS_MAX: usize = 1_000;

/// Runs the command.
///
/// # Errors
/// The file is not a saved simulation, `--at` is after its end, or standard output cannot be written.
pub(crate) fn replay(args: &Replay) -> Result<Exit, String> {
    // Reads the file before signals are handled: while a pipe sends nothing, Ctrl-C must end the program at once.
    let scenario = scenario_file::read(&args.file)?;
    let signals = Signals::listen()?;
    if let Some(seconds) = args.at {
        return print_state_at(args, &scenario, Instant((seconds * 1e6).round() as u64), &signals);
    }
    let started = WallInstant::now();
    let outcome = run(&scenario, |_| !signals.received());
    let wall_seconds = started.elapsed().as_secs_f64();
    let events = args.until.as_ref().map(|_| match &outcome.violation {
        Some(violation) => events_before(&scenario, violation),
        None => Vec::new(),
    });
    if args.json {
        let mut object = to_json(&scenario, &outcome, wall_seconds);
        object["interrupted"] = signals.received().into();
        if let Some(events) = events {
            object["told"] = json!(events);
        }
        out::print_json(object)?;
    } else {
        let mut text = events.unwrap_or_default().join("\n");
        if !text.is_empty() {
            text.push('\n');
        }
        text.push_str(&crate::sim::to_text(&scenario, &outcome, wall_seconds));
        out::print(&text)?;
    }
    if args.until.is_some() && outcome.violation.is_none() && !signals.received() {
        out::warn("this run violates no guarantee, so it was repeated to its end");
    }
    Ok(match signals.exit_code() {
        _ if outcome.violation.is_some() => Exit::Violation,
        Some(code) => Exit::Interrupted(code),
        None => Exit::Clean,
    })
}

/// Repeats a run, and returns the events of the second before its violation. If the violation is about the answers to clients, the events start a second
/// before the first call that cannot be explained, and all earlier calls of clients come before them.
fn events_before(scenario: &Scenario, violation: &Violation) -> Vec<String> {
    let at = violation.at;
    let since = violation.since.unwrap_or(at);
    let from = Instant(since.0.saturating_sub(BEFORE_US));
    let is_of_clients = matches!(
        violation.guarantee,
        Guarantee::Linearizable | Guarantee::ItemsAccounted | Guarantee::AppliedOnce | Guarantee::Converges
    );
    let mut events: VecDeque<RunEvent> = VecDeque::new();
    let mut calls = VecDeque::new();
    let on_event = |event: RunEvent| {
        let is_call = matches!(
            event.what,
            RunEventKind::Invoked { .. } | RunEventKind::Returned { .. } | RunEventKind::GaveUp { .. }
        );
        if matches!(event.what, RunEventKind::Violated { .. }) || event.at > at {
            return;
        }
        let (list, most) = if event.at >= from {
            (&mut events, EVENTS_MAX)
        } else if is_of_clients && is_call {
            (&mut calls, CALLS_MAX)
        } else {
            return;
        };
        list.push_back(event);
        if list.len() > most {
            list.pop_front();
        }
    };
    run_observed(scenario, |_| true, on_event);
    calls.append(&mut events);
    let mut lines: Vec<RunEvent> = calls.into();
    lines.sort_by_key(|event| event.at);
    lines.iter().map(ToString::to_string).collect()
}

/// Prints the state of every node at an instant.
fn print_state_at(args: &Replay, scenario: &Scenario, at: Instant, signals: &Signals) -> Result<Exit, String> {
    let (world, outcome) = run_up_to(scenario, at, |_| !signals.received());
    let is_over = world.now() < at && outcome.violation.is_none() && !signals.received();
    if is_over {
        return Err(format!("{}: the run ends at {}. Use an earlier time for --at", args.file.display(), world.now()));
    }
    let nodes: Vec<_> = world.nodes().map(|node| node.describe(world.now())).collect();
    if args.json {
        out::print_json(json!({
            "at": world.now().0 as f64 / 1e6,
            "nodes": nodes,
            "violations": outcome.violation.as_ref().map(out::violation_to_json).as_slice(),
            "interrupted": signals.received(),
        }))?;
    } else {
        let mut text = format!("at {}:\n", world.now());
        for node in nodes {
            text.push_str(&serde_json::to_string_pretty(&node).map_err(|error| error.to_string())?);
            text.push('\n');
        }
        if let Some(violation) = &outcome.violation {
            text.push_str(&format!("{violation}\n"));
        }
        out::print(&text)?;
    }
    Ok(match signals.exit_code() {
        _ if outcome.violation.is_some() => Exit::Violation,
        Some(code) => Exit::Interrupted(code),
        None => Exit::Clean,
    })
}
