//! Collects what Go and the tester print besides a verdict: a panic, data races, the stacks of a timeout, and warnings.

use super::stacks::{Frame, Sources, Stack};
use crate::stall::Lead;

/// The most stacks that are kept of one report, the most frames of a stack, and the most different races and warnings.
const STACKS_MAX: usize = 5_000;
const FRAMES_MAX: usize = 40;
const KINDS_MAX: usize = 50;
/// The most frames of a panic that are shown, and the most races.
const SHOWN_MAX: usize = 3;
/// How the warnings of the course's code begin.
const WARNINGS: [&str; 3] = ["warning: ", "labgob error: ", "labgob warning: "];

/// The reports of one test.
#[derive(Debug, Default)]
pub(super) struct GoReports {
    /// The first line of a panic or a fatal error, and the stacks after it.
    end: Option<(String, Vec<Stack>)>,
    /// Whether further stacks belong to that end.
    is_in_end: bool,
    /// The accesses of the race that is being printed.
    race: Option<Vec<Access>>,
    races: Vec<Vec<Access>>,
    /// The line before this one. In a stack, it names the function.
    previous: String,
    warnings: Vec<String>,
}

/// What a goroutine does in a race, such as `write`, and where.
type Access = (String, Vec<Frame>);

impl GoReports {
    /// Takes a line of the output.
    pub(super) fn add(&mut self, line: &str) {
        let line = line.trim_end();
        if line.ends_with("WARNING: DATA RACE") {
            self.race = Some(Vec::new());
        } else if self.race.is_some() {
            self.add_to_race(line);
        } else if line.starts_with("panic: ") || line.starts_with("fatal error: ") {
            // Several daemons can panic, even before the first stack is printed. A recovered panic is printed again, but indented.
            self.is_in_end = self.end.as_ref().is_none_or(|(_, stacks)| stacks.is_empty());
            self.end.get_or_insert_with(|| (shortened(line), Vec::new()));
        } else if WARNINGS.iter().any(|start| line.starts_with(start)) {
            // The warning about a changed term has no line break.
            let warning = shortened(line.split("  ... ").next().unwrap_or_default());
            if !self.warnings.contains(&warning) && self.warnings.len() < KINDS_MAX {
                self.warnings.push(warning);
            }
        } else if let Some((_, stacks)) = self.end.as_mut().filter(|(_, all)| self.is_in_end && all.len() < STACKS_MAX)
        {
            if line.starts_with("goroutine ") && line.ends_with(':') {
                stacks.push(Stack { count: 1, frames: Vec::new() });
            } else if let Some(stack) =
                stacks.last_mut().filter(|_| line.starts_with('\t') && !self.previous.starts_with("created by "))
            {
                add_frame(&mut stack.frames, line, &self.previous);
            }
        }
        self.previous = shortened(line);
    }

    fn add_to_race(&mut self, line: &str) {
        let Some(accesses) = &mut self.race else { return };
        if line.starts_with("Goroutine ") || line.starts_with("==================") {
            self.races.extend(self.race.take().filter(|_| self.races.len() < KINDS_MAX));
        } else if let Some((access, _)) = line.split_once(" at 0x").filter(|_| accesses.len() < 2) {
            accesses.push((shortened(access.to_lowercase().trim_start_matches("previous ")), Vec::new()));
        } else if let Some((_, frames)) = accesses.last_mut().filter(|_| line.starts_with("      ")) {
            add_frame(frames, line, &self.previous);
        }
    }

    /// Returns the warnings of the tester.
    pub(super) fn warnings(&self) -> &[String] {
        &self.warnings
    }

    /// Returns a panic with the student's lines, the innermost first.
    pub(super) fn panic(&self, sources: &Sources) -> Option<Lead> {
        let (text, stacks) = self.end.as_ref().filter(|(text, _)| !is_hang(text))?;
        let own = stacks.iter().take(1).flat_map(|stack| sources.own(&stack.frames));
        Some(Lead::new(text.clone()).with(own.take(SHOWN_MAX).map(|frame| sources.quote(frame))))
    }

    /// Returns where the student's goroutines were when Go ended a test that hung.
    pub(super) fn hang(&self, sources: &Sources) -> Option<Lead> {
        let (_, stacks) = self.end.as_ref().filter(|(text, _)| is_hang(text))?;
        let lead = Lead::new("When Go ended the test, your goroutines were at these lines.".to_owned());
        Some(lead.with(sources.waiting(stacks))).filter(|lead| !lead.evidence.is_empty())
    }

    /// Returns the data races. Those between the same two lines count as one.
    pub(super) fn races(&self, sources: &Sources) -> Option<Lead> {
        let place = |(access, frames): &Access| {
            // Entries that are sent without a copy are read in the course's code, below the student's call.
            let frame = sources.own(frames).first().copied().or(frames.first())?;
            Some(format!("{access} at {}", sources.quote(frame)))
        };
        let mut pairs: Vec<Vec<String>> = Vec::new();
        for race in &self.races {
            let mut pair = Vec::from_iter(race.iter().filter_map(place));
            pair.sort_by(|one, other| other.cmp(one));
            pairs.extend((!pairs.contains(&pair)).then_some(pair));
        }
        let text = match pairs.len() {
            0 => return None,
            1 => "Go has found a data race: two goroutines use a variable without a common lock.".to_owned(),
            count => format!(
                "Go has found {count} data races. In each, two goroutines use a variable without a common lock."
            ),
        };
        let lines = pairs
            .into_iter()
            .take(SHOWN_MAX)
            .flat_map(|pair| pair.into_iter().zip(["", "and "]).map(|(access, start)| format!("{start}{access}")));
        Some(Lead::new(text).with(lines))
    }
}

fn is_hang(first_line: &str) -> bool {
    first_line.contains("test timed out") || first_line.contains("all goroutines are asleep")
}

fn add_frame(frames: &mut Vec<Frame>, place: &str, function: &str) {
    frames.extend(Frame::at(place, function).filter(|_| frames.len() < FRAMES_MAX));
}

/// Returns the start of a line, as much as a reason needs.
pub(super) fn shortened(line: &str) -> String {
    line.trim().chars().take(300).collect()
}
