//! What an excerpt must preserve: all that the timeline, the leaders and the verdicts are made of.

use std::collections::HashSet;

use observed::{Call, Clock, Event, Evidence, Kind, Level, Line, NodeName, Run};

use super::words::words;
use crate::files::Files;
use crate::go_test;
use crate::patterns::Patterns;
use crate::reading::read;

/// The runs of some files, without their quotations and without the places of their lines.
#[derive(PartialEq)]
pub(super) struct Outline {
    runs: Vec<RunOutline>,
    /// Whether the files give a reason to doubt the patterns. The receiver must not get an answer that the sender was
    /// denied.
    is_doubted: bool,
}

#[derive(PartialEq)]
struct RunOutline {
    title: String,
    format: &'static str,
    nodes: Vec<NodeName>,
    events: Vec<Event>,
    calls: Vec<Call>,
    clock: Clock,
    evidence: Evidence,
    /// A panic is the headline, although it need not be an event.
    has_panic: bool,
}

impl Outline {
    /// Reads files. Returns `None` if they cannot be read.
    pub(super) fn of(files: &Files, patterns: Option<&Patterns>) -> Option<Outline> {
        Outline::read(files, patterns, |_| {})
    }

    /// Likewise, and also returns the lines that have an event or a call.
    pub(super) fn with_lines(files: &Files, patterns: Option<&Patterns>) -> Option<(Outline, HashSet<Line>)> {
        let mut lines = HashSet::new();
        let outline = Outline::read(files, patterns, |line| lines.extend([line]))?;
        Some((outline, lines))
    }

    fn read(files: &Files, patterns: Option<&Patterns>, mut note_line: impl FnMut(Line)) -> Option<Outline> {
        let reading = read(files, patterns.cloned(), |_| true).ok()?;
        let doubt = reading.patterns.and_then(|patterns| patterns.doubt(files, &reading.runs));
        let runs = reading.runs.into_iter().map(|run| RunOutline::of(run, &mut note_line));
        Some(Outline { runs: runs.collect(), is_doubted: doubt.is_some() })
    }

    pub(super) fn is_empty(&self) -> bool {
        self.runs.is_empty()
    }

    /// Returns the words of the commands, keys and values. A history has many different ones, and it would take long to
    /// try each.
    pub(super) fn words(&self) -> HashSet<String> {
        let mut found = HashSet::new();
        let mut add = |text: &str| found.extend(words(text).map(|word| text[word].to_owned()));
        for run in &self.runs {
            for call in &run.calls {
                add(&call.label());
            }
            let entries = run.events.iter().flat_map(|event| match &event.kind {
                Kind::Append(append) => &append.entries[..],
                Kind::Apply(_, entry) => std::slice::from_ref(&**entry),
                _ => &[],
            });
            for command in entries.filter_map(|entry| entry.command.as_deref()) {
                add(command);
            }
        }
        found
    }
}

impl RunOutline {
    fn of(mut run: Run, note_line: &mut impl FnMut(Line)) -> RunOutline {
        forget_remarks(&mut run.events);
        for event in &mut run.events {
            note_line(std::mem::take(&mut event.line));
            if let Kind::Warning(quotation) | Kind::Note(quotation) = &mut event.kind {
                *quotation = "".into();
            }
        }
        for call in &mut run.calls {
            for moment in call.ended.iter_mut().chain([&mut call.began]) {
                note_line(std::mem::take(&mut moment.line));
            }
        }
        RunOutline {
            has_panic: run.complaints.iter().any(|complaint| complaint.level == Level::Panic),
            title: run.title,
            format: run.format,
            nodes: run.nodes,
            events: run.events,
            calls: run.calls,
            clock: run.clock,
            evidence: run.evidence,
        }
    }
}

/// Empties what a failed Go test has printed before the message that ended it.
fn forget_remarks(events: &mut [Event]) {
    let messages = events.iter_mut().rev().filter_map(|event| match &mut event.kind {
        Kind::Failure(message, guarantee) if message.contains(".go:") => Some((message, *guarantee)),
        _ => None,
    });
    for (message, guarantee) in messages.skip(1) {
        if guarantee.is_none() && go_test::may_be_remark(message) {
            *message = "".into();
        }
    }
}
