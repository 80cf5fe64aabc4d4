//! The operations and their results, as the console lists them.
//!
//! The page draws changes with the next frame, not one by one: otherwise the browser would compute the layout twice for
//! each operation.

use std::collections::VecDeque;
use std::sync::Arc;

use ftqueue::shortened;
use raft_core::Instant;

/// The most results that are listed, and the most characters of each command.
const LINES_MAX: usize = 500;
const LETTERS_MAX: usize = 100;
/// The most new lines that a frame shows while operations keep coming. The others would scroll out of sight at once.
const FLOOD_LINES_MAX: u64 = 40;

/// An operation and its result.
#[derive(Clone, Debug, PartialEq)]
pub struct ResultLine {
    /// A number that increases with each operation.
    pub number: u64,
    /// The command, shortened if it is long.
    pub line: String,
    /// The result, or `None` while the operation is in progress.
    pub outcome: Option<ResultOutcome>,
}

impl ResultLine {
    /// Reports whether the operation succeeded; `None` while it is in progress.
    fn is_ok(&self) -> Option<bool> {
        self.outcome.as_ref().map(|outcome| outcome.ok)
    }
}

/// Sorts lines by their response time, slowest first. Operations in progress come before all others.
pub fn sort_by_duration(lines: &mut [Arc<ResultLine>]) {
    let took_ms = |line: &ResultLine| line.outcome.as_ref().map_or(f64::INFINITY, |outcome| outcome.virtual_ms);
    lines.sort_by(|one, other| took_ms(other).total_cmp(&took_ms(one)));
}

/// Finds the operation that has started or finished last. An earlier one can finish after a later one.
#[derive(Default)]
pub struct LatestNews {
    /// The numbers of the operations that were in progress at the last call, in order.
    waiting: Vec<u64>,
    /// The highest number at the last call.
    newest: Option<u64>,
    latest: Option<u64>,
}

impl LatestNews {
    /// Moves the line that has changed last to the end. `lines` are in the order of their numbers.
    pub fn put_last(&mut self, lines: &mut [Arc<ResultLine>]) {
        let has_finished =
            |line: &ResultLine| line.outcome.is_some() && self.waiting.binary_search(&line.number).is_ok();
        let changed = lines.iter().rfind(|line| Some(line.number) > self.newest || has_finished(line));
        self.latest = changed.map(|line| line.number).or(self.latest);
        self.newest = lines.last().map(|line| line.number);
        let waiting = lines.iter().filter(|line| line.outcome.is_none());
        self.waiting = waiting.map(|line| line.number).collect();
        if let Some(position) = lines.iter().position(|line| Some(line.number) == self.latest) {
            lines[position..].rotate_left(1);
        }
    }
}

/// The result of an operation.
#[derive(Clone, Debug, PartialEq)]
pub struct ResultOutcome {
    /// Whether it succeeded.
    pub ok: bool,
    /// The answer or the reason of the failure.
    pub text: String,
    /// The number in the answer, if there is one.
    pub value: Option<i128>,
    /// How often the operation was sent.
    pub tries: u32,
    /// The nodes that it was sent to, in order.
    pub leaders: Vec<u8>,
    /// The response time in wall milliseconds.
    pub wall_ms: f64,
    /// The response time in virtual milliseconds.
    pub virtual_ms: f64,
    /// When a client called the operation, if one has sent it.
    pub invoked: Option<Instant>,
}

impl ResultOutcome {
    /// Returns the result of a command that was not sent to the cluster.
    pub fn immediate(ok: bool, text: String) -> ResultOutcome {
        ResultOutcome {
            ok,
            text,
            value: None,
            tries: 0,
            leaders: Vec::new(),
            wall_ms: 0.0,
            virtual_ms: 0.0,
            invoked: None,
        }
    }
}

/// The listed operations, newest last.
#[derive(Default)]
pub struct Results {
    lines: VecDeque<Arc<ResultLine>>,
    next: u64,
    /// The number of errors that were removed from the list.
    errors_removed: u64,
    /// The number of successes in the list.
    successes: usize,
    /// The value of `next` at the last frame.
    drawn: u64,
    /// Lines with lower numbers are not drawn until the flood of operations ends, unless they are errors.
    hidden_below: u64,
    changed: bool,
}

impl Results {
    /// Adds an operation that is in progress, and returns its number.
    pub fn start(&mut self, line: &str) -> u64 {
        let number = self.next;
        self.next += 1;
        self.lines.push_back(Arc::new(ResultLine { number, line: shortened(line, LETTERS_MAX), outcome: None }));
        if self.lines.len() > LINES_MAX {
            self.remove_one();
        }
        self.changed = true;
        number
    }

    /// Replaces the command of the operation `number`. Its result will show the new one.
    pub fn amend(&mut self, number: u64, line: &str) {
        if let Some(known) = self.lines.iter_mut().rfind(|known| known.number == number) {
            Arc::make_mut(known).line = shortened(line, LETTERS_MAX);
        }
    }

    /// Stores the result of the operation `number`.
    pub fn finish(&mut self, number: u64, outcome: ResultOutcome) {
        if let Ok(position) = self.lines.binary_search_by_key(&number, |line| line.number) {
            self.successes += usize::from(outcome.ok);
            let line = self.lines[position].line.clone();
            self.lines[position] = Arc::new(ResultLine { number, line, outcome: Some(outcome) });
        } else if !outcome.ok {
            self.errors_removed += 1;
        }
        self.changed = true;
    }

    /// Returns the lines to draw and the number of removed errors if they have changed since the last call. `is_idle`
    /// says that no operation is in progress: then all lines are drawn.
    pub fn take_changed(&mut self, is_idle: bool) -> Option<(Vec<Arc<ResultLine>>, u64)> {
        if is_idle {
            self.changed |= std::mem::take(&mut self.hidden_below) > 0;
        } else if self.next - self.drawn > FLOOD_LINES_MAX {
            self.hidden_below = self.next - FLOOD_LINES_MAX;
        }
        self.drawn = self.next;
        let is_drawn = |line: &&Arc<ResultLine>| line.number >= self.hidden_below || line.is_ok() == Some(false);
        let lines = self.lines.iter().filter(is_drawn).cloned();
        std::mem::take(&mut self.changed).then(|| (lines.collect(), self.errors_removed))
    }

    /// Removes one line: the oldest success, because a person may not have read an error yet. Without a success, the
    /// oldest line.
    fn remove_one(&mut self) {
        let success = || self.lines.iter().position(|line| line.is_ok() == Some(true));
        let position = (self.successes > 0).then(success).flatten().unwrap_or(0);
        match self.lines.remove(position).and_then(|line| line.is_ok()) {
            Some(true) => self.successes -= 1,
            Some(false) => self.errors_removed += 1,
            None => {}
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn run(results: &mut Results, count: u64, ok: bool) {
        for _ in 0..count {
            let number = results.start("pop 1");
            results.finish(number, ResultOutcome::immediate(ok, String::new()));
        }
    }

    fn drawn(results: &mut Results, is_idle: bool) -> Option<Vec<u64>> {
        let (lines, _) = results.take_changed(is_idle)?;
        Some(lines.iter().map(|line| line.number).collect())
    }

    #[test]
    fn a_flood_shows_its_errors_and_its_end_until_it_is_over() {
        let mut results = Results::default();
        run(&mut results, 1, false);
        run(&mut results, 999, true);
        assert_eq!(drawn(&mut results, false), Some((0..1).chain(960..1000).collect()));
        run(&mut results, 1, true);
        assert_eq!(drawn(&mut results, false), Some((0..1).chain(960..1001).collect()));
        assert_eq!(drawn(&mut results, true), Some((0..1).chain(502..1001).collect()));
        assert_eq!(drawn(&mut results, true), None);
    }

    #[test]
    fn a_late_answer_stands_last_until_the_next_operation() {
        let (mut results, mut news) = (Results::default(), LatestNews::default());
        let mut order = |results: &Results| {
            let mut lines = Vec::from(results.lines.clone());
            news.put_last(&mut lines);
            lines.iter().map(|line| line.number).collect::<Vec<_>>()
        };
        let slow = results.start("push 1 42");
        run(&mut results, 1, true);
        assert_eq!(order(&results), [0, 1]);
        results.finish(slow, ResultOutcome::immediate(true, String::new()));
        assert_eq!([order(&results), order(&results)], [[1, 0]; 2]);
        results.start("pop 1");
        assert_eq!(order(&results), [0, 1, 2]);
    }

    #[test]
    fn errors_are_removed_only_after_the_last_success() {
        let mut results = Results::default();
        run(&mut results, 3, false);
        run(&mut results, 10, true);
        run(&mut results, 499, false);
        let (lines, errors_removed) = results.take_changed(true).unwrap();
        assert_eq!((lines.len(), lines[0].number, errors_removed), (LINES_MAX, 2, 2));
    }
}
