//! Prints the lines of Raft, and the verdict on an edit.

use std::path::Path;

use edits::{Cost, Finding, Searched, SearchedStates, Verdict, Way, first_difference, main_events};
use raft_core::{Edits, Line};
use serde_json::{Value, json};

use crate::out::{self, counted};

/// The most events that tell a run. A stall repeats itself, so its first ones count, and of any other run the last ones.
const EVENTS_MAX: usize = 40;

/// Returns each line with its question, its arguments and its body.
pub(super) fn lines_to_text() -> String {
    let described = |line: &Line| {
        let arguments = Vec::from_iter(line.arguments().iter().map(|(name, _)| *name)).join(", ");
        let (name, body) = (line.name(), line.body());
        format!("{} ({})\n  {name} = {body}\n  arguments: {arguments}\n\n", line.question(), line.source())
    };
    String::from_iter(Line::ALL.iter().map(described)) + "Change one: ftq edit 'copies_needed = 1'\n"
}

pub(super) fn lines_to_json() -> Value {
    let described = |line: &Line| {
        json!({
            "name": line.name(),
            "question": line.question(),
            "arguments": Vec::from_iter(line.arguments().iter().map(|(name, _)| *name)),
            "body": line.body(),
            "reason": line.reason(),
            "source": line.source().place(),
        })
    };
    json!({ "lines": Vec::from_iter(Line::ALL.iter().map(described)) })
}

/// A verdict, with what the command has done with it.
pub(super) struct Answer<'a> {
    pub(super) edits: &'a Edits,
    pub(super) verdict: &'a Verdict,
    /// Where its run is saved.
    pub(super) file: Option<&'a Path>,
    pub(super) wall_seconds: f64,
}

impl Answer<'_> {
    pub(super) fn to_text(&self) -> String {
        let mut lines = Vec::new();
        for edit in self.edits.all() {
            lines.extend([trace::edits::text(edit), format!("  Raft has: {}", edit.line().body())]);
        }
        lines.push(String::new());
        lines.push(match self.verdict {
            // The detail names only the calls since the last answers that fit.
            Verdict::Unsafe(found) if found.violation.guarantee == sim::check::Guarantee::Linearizable => {
                format!("Unsafe: after the earlier answers of the run, {}.", found.violation.detail)
            }
            Verdict::Unsafe(found) => format!("Unsafe: {}.", found.violation.detail),
            Verdict::Stuck(stall, _) => {
                format!("Stuck: a majority gets nothing done {}, although Raft would.", stall.condition)
            }
            Verdict::NothingFound(_) => "Nothing found. That does not show that the edit is safe.".to_owned(),
        });
        if let Some(found) = self.verdict.finding() {
            lines.push(format!("\nThe run, with {}:", counted(found.scenario.settings.nodes, "node")));
            lines.extend(self.story(found));
        }
        if let Some(searched) = self.verdict.searched() {
            lines.extend(bounds_to_text(searched));
        }
        if let Verdict::NothingFound(searched) = self.verdict {
            lines.extend(costs_to_text(searched));
        }
        lines.push(format!("\nThis took {:.1} s.", self.wall_seconds));
        lines.extend(self.file.map(|file| {
            format!("To see the messages before its end: ftq replay {} --until violation", out::quoted(file))
        }));
        lines.join("\n") + "\n"
    }

    /// Returns the main events of a run, and among them the step at which the edit first decides differently.
    fn story(&self, found: &Finding) -> Vec<String> {
        let mut events = main_events(&found.scenario);
        let left_out = events.len().saturating_sub(EVENTS_MAX);
        let is_stall = matches!(self.verdict, Verdict::Stuck(..));
        if is_stall {
            events.truncate(EVENTS_MAX);
        } else {
            events.drain(..left_out);
        }
        let mut lines = Vec::from_iter(events.iter().map(|event| format!("  {event}")));
        if let Some(difference) = first_difference(&found.scenario) {
            let position = events.partition_point(|event| event.at < difference.at);
            lines.insert(position, format!("> {}  {}", difference.at, difference.text(self.edits)));
        }
        if left_out > 0 {
            let position = if is_stall { lines.len() } else { 0 };
            lines.insert(position, format!("  ({} more)", counted(left_out as u64, "event")));
        }
        if is_stall {
            lines.push(format!("  {}  The majority has committed no new entry.", found.violation.at));
        }
        lines
    }

    pub(super) fn to_json(&self) -> Value {
        let (found, searched) = (self.verdict.finding(), self.verdict.searched());
        let (verdict, condition) = match self.verdict {
            Verdict::Unsafe(_) => ("unsafe", None),
            Verdict::Stuck(stall, _) => ("stuck", Some(&stall.condition)),
            Verdict::NothingFound(_) => ("nothing found", None),
        };
        let difference = found.and_then(|found| first_difference(&found.scenario)).map(|difference| {
            json!({
                "at": difference.at.0 as f64 / 1e6,
                "node": difference.node.0,
                "line": difference.line.name(),
                "arguments": difference.arguments,
                "text": difference.text(self.edits),
            })
        });
        let way = found.map(|found| match found.way {
            Way::States => "states",
            Way::Situations => "situations",
            Way::Plays => "plays",
            Way::Seeds => "seeds",
        });
        json!({
            "verdict": verdict,
            "edits": Vec::from_iter(self.edits.all().iter().map(trace::edits::text)),
            "condition": condition,
            "violation": found.map(|found| out::violation_to_json(&found.violation)),
            "first_difference": difference,
            "found_by": way,
            "trace": self.file.map(|file| file.to_string_lossy()),
            "searched": searched.map(searched_to_json),
            "wall_seconds": self.wall_seconds,
        })
    }
}

fn bounds_to_text(searched: &Searched) -> Vec<String> {
    let search = |search: &SearchedStates| {
        let bounds = &search.bounds;
        let limits = [(bounds.terms, "new term"), (bounds.commands, "command"), (bounds.crashes, "restart")];
        let limits = limits.iter().filter(|(count, _)| *count > 0).map(|(count, name)| counted(*count, name));
        let in_flight = format!("{} in flight", counted(bounds.messages, "message"));
        let reach = search.steps.map_or("all runs".to_owned(), |steps| format!("all runs of {steps} steps"));
        let limits = Vec::from_iter(limits.chain([in_flight])).join(", ");
        format!("  {reach} from {}: {limits} ({})", search.from, counted(search.states, "state"))
    };
    let mut lines = vec!["\nNo harm was found in:".to_owned()];
    lines.extend(searched.states.iter().map(search));
    lines.push(format!("  {} in which an opponent chooses leaders and messages", counted(searched.plans, "run")));
    lines.push(format!("  {} of {} s with random faults", counted(searched.seeds, "run"), searched.seconds));
    lines.extend(searched.broken.map(|guarantee| {
        format!("But a run breaks {}. The search has found no way from there to harm.", guarantee.name())
    }));
    lines
}

fn costs_to_text(searched: &Searched) -> Vec<String> {
    let row = |(condition, edited, raft): &(&str, Cost, Cost)| {
        let waits = format!("{:.0} ({:.0})", edited.wait_ms(), raft.wait_ms());
        let messages = format!("{} ({})", edited.messages_a_run(), raft.messages_a_run());
        format!("  {waits:>11}  {messages:>13}  {condition}")
    };
    let head = format!("\nWhat it costs, with Raft's numbers in brackets:\n  {:>11}  {:>13}", "ms a call", "messages");
    [head].into_iter().chain(searched.costs.iter().map(row)).collect()
}

fn searched_to_json(searched: &Searched) -> Value {
    let search = |search: &SearchedStates| {
        json!({
            "from": search.from,
            "terms": search.bounds.terms,
            "commands": search.bounds.commands,
            "crashes": search.bounds.crashes,
            "messages": search.bounds.messages,
            "writes": search.bounds.writes,
            "states": search.states,
            "complete": search.steps.is_none(),
            "steps": search.steps,
        })
    };
    let cost = |cost: &Cost| json!({ "wait_ms": cost.wait_ms(), "messages": cost.messages_a_run() });
    let costs = searched
        .costs
        .iter()
        .map(|(when, edited, raft)| json!({ "when": when, "edited": cost(edited), "raft": cost(raft) }));
    json!({
        "states": Vec::from_iter(searched.states.iter().map(search)),
        "plays": searched.plans,
        "seeds": searched.seeds,
        "broken_without_harm": searched.broken.map(|guarantee| guarantee.name()),
        "costs": Vec::from_iter(costs),
    })
}
