//! What the lines of servers complain of, in their own words.

use crate::line::Line;

/// The level of a line. A later variant is worse.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Level {
    /// A warning.
    Warning,
    /// An error.
    Error,
    /// The process ends: a panic, or a fatal error.
    Panic,
}

impl Level {
    /// Returns the word for people and programs.
    pub fn name(self) -> &'static str {
        match self {
            Level::Warning => "warning",
            Level::Error => "error",
            Level::Panic => "panic",
        }
    }
}

/// Lines of level *warning* or worse that differ only in their numbers and ids.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Complaint {
    /// Their level.
    pub level: Level,
    /// The message of the last line, with its reason.
    pub text: String,
    /// The number of lines.
    pub count: usize,
    /// The short names of their files.
    pub files: Vec<String>,
    /// The last line.
    pub line: Line,
    /// Its time, if it or a line before it has one.
    pub at_us: Option<i64>,
}

impl Complaint {
    /// Returns how often it was written, and where.
    pub fn extent(&self) -> String {
        let name = self.files.join(", ");
        match self.count {
            1 => format!("once in “{name}”"),
            count => format!("{count} times in “{name}”"),
        }
    }
}
