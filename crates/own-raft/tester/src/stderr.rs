//! Keeps the lines of a node's standard error that can explain its end.

use std::collections::VecDeque;

/// The number of lines from the start of a crash report, and from the end of the output.
const LINES: usize = 12;
/// The words with which runtimes begin a crash report. A long trace of the stack follows them.
const CRASHES: [&str; 6] =
    ["panic:", "fatal error:", "panicked at", "Exception in thread", "Unhandled exception", "Traceback ("];

#[derive(Default)]
pub(crate) struct LastWords {
    /// The number of all lines.
    pub(crate) count: usize,
    /// The start of the latest crash report, and the number of the last of these lines.
    crash: Vec<String>,
    crash_end: usize,
    last: VecDeque<String>,
}

impl LastWords {
    pub(crate) fn add(&mut self, line: &str) {
        self.count += 1;
        if (1..LINES).contains(&self.crash.len()) {
            self.crash.push(line.to_owned());
            self.crash_end = self.count;
        } else if CRASHES.iter().any(|words| line.contains(words)) {
            (self.crash, self.crash_end) = (vec![line.to_owned()], self.count);
            self.last.clear();
        } else {
            self.last.push_back(line.to_owned());
            self.last.drain(..self.last.len().saturating_sub(LINES));
        }
    }

    /// Returns the start of the latest crash report, and the last lines.
    pub(crate) fn lines(&self) -> Vec<String> {
        let gap = (self.crash_end + self.last.len() < self.count).then(|| "…".to_owned());
        self.crash.iter().chain(&gap).chain(&self.last).cloned().collect()
    }
}
