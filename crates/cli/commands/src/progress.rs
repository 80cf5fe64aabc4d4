//! Shows the progress of long commands on standard error.

use std::io::{IsTerminal, Write, stderr};
use std::time::{Duration, Instant};

/// The shortest time between two updates.
const EVERY: Duration = Duration::from_millis(200);

/// A line that is updated in place, if standard error is a terminal. It disappears when this value is dropped.
#[derive(Debug)]
pub(crate) struct Line {
    is_terminal: bool,
    /// When the line was last written. `None`: there is none.
    shown: Option<Instant>,
}

impl Line {
    pub(crate) fn new() -> Line {
        Line { is_terminal: stderr().is_terminal() && os::enable_escape_codes(), shown: None }
    }

    /// Updates the line, but not more often than [`EVERY`]. `text` is only called for an update.
    pub(crate) fn update(&mut self, text: impl FnOnce() -> String) {
        if self.is_terminal && self.shown.is_none_or(|shown| shown.elapsed() > EVERY) {
            self.shown = Some(Instant::now());
            self.write(&text());
        }
    }

    /// Shows a new step of the work. Without a terminal, prints it as a line for the log.
    #[cfg(feature = "evaluate")]
    pub(crate) fn step(&mut self, text: &str) {
        if self.is_terminal {
            self.shown = Some(Instant::now());
            self.write(text);
        } else {
            // If nobody can read it, it is not needed.
            let _ = writeln!(stderr(), "{text}");
        }
    }

    /// Removes the line.
    pub(crate) fn clear(&mut self) {
        if self.shown.take().is_some() {
            self.write("");
        }
    }

    fn write(&self, text: &str) {
        let mut out = stderr().lock();
        // A closed terminal needs no progress.
        let _ = write!(out, "\r\x1b[K{text}").and_then(|()| out.flush());
    }
}

impl Drop for Line {
    fn drop(&mut self) {
        self.clear();
    }
}
