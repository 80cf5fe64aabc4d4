//! Parses the operations that a person types, and explains what is wrong with other lines.

use std::fmt;
use std::str::FromStr;

use crate::text::shortened;
use crate::{
    Argument, COMMAND_BYTES_MAX, ITEMS_AT_ONCE_MAX, LABEL_MAX, LABEL_MIN, Label, Operation, OperationHelp, QueueId,
};

/// Most characters of a wrong word that an error shows.
const WORD_LETTERS_MAX: usize = 60;

/// The reason why a line is not an operation. `Display` says what is wrong and what helps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ParseError {
    /// The line is empty.
    Empty,
    /// The line is longer than [`COMMAND_BYTES_MAX`].
    TooLong {
        /// The length of the line.
        bytes: usize,
    },
    /// The first word is not the name of an operation.
    UnknownOperation {
        /// The word.
        word: String,
        /// The operation that the person may have meant.
        nearest: Option<&'static OperationHelp>,
    },
    /// An argument is missing.
    MissingArgument {
        /// The operation.
        operation: &'static OperationHelp,
        /// The first missing argument.
        argument: Argument,
    },
    /// There are too many arguments.
    ExtraArgument {
        /// The operation.
        operation: &'static OperationHelp,
        /// The first word after the last argument.
        word: String,
    },
    /// A push has more than [`ITEMS_AT_ONCE_MAX`] items.
    TooManyItems,
    /// An argument is not an integer.
    NotAnInteger {
        /// The operation.
        operation: &'static OperationHelp,
        /// The argument.
        argument: Argument,
        /// The word.
        word: String,
    },
    /// An integer is too small or too large for its argument.
    OutOfRange {
        /// The argument.
        argument: Argument,
        /// The word.
        word: String,
    },
}

impl FromStr for Operation {
    type Err = ParseError;

    /// Parses a line: the name of an operation in upper or lower case, and its arguments, separated by white space.
    fn from_str(line: &str) -> Result<Operation, ParseError> {
        if line.len() > COMMAND_BYTES_MAX {
            return Err(ParseError::TooLong { bytes: line.len() });
        }
        let mut words = line.split_whitespace();
        let name = words.next().ok_or(ParseError::Empty)?;
        let operation = OperationHelp::named(name).ok_or_else(|| ParseError::UnknownOperation {
            word: shortened(name, WORD_LETTERS_MAX),
            nearest: OperationHelp::nearest(name),
        })?;
        let mut arguments = Arguments { operation, words };
        let (mut label, mut qid, mut items) = (Label(0), QueueId(0), Vec::new());
        for argument in operation.arguments {
            match argument {
                Argument::Label => label = arguments.label()?,
                Argument::Qid => qid = QueueId(arguments.integer(Argument::Qid)?.1),
                Argument::Item => items.push(arguments.integer(Argument::Item)?.1),
            }
        }
        while operation.usage.ends_with('…') && arguments.words.clone().next().is_some() {
            items.push(arguments.integer(Argument::Item)?.1);
        }
        arguments.end()?;
        (operation.build)(label, qid, items).ok_or(ParseError::TooManyItems)
    }
}

impl OperationHelp {
    /// Returns the operation with this name, in upper or lower case.
    pub fn named(name: &str) -> Option<&'static OperationHelp> {
        Operation::HELP.iter().find(|operation| operation.name.eq_ignore_ascii_case(name))
    }

    /// Returns the operation that a person who typed `word` may have meant: one whose name starts or ends with it, or differs by few
    /// letters.
    pub fn nearest(word: &str) -> Option<&'static OperationHelp> {
        let word: String = word.to_ascii_lowercase().chars().map(|c| if c == '-' { '_' } else { c }).collect();
        let word = word.split(['(', ',', ';', ':']).next().unwrap_or_default();
        if word.chars().count() < 2 {
            return None;
        }
        let part = |operation: &&OperationHelp| {
            let name = operation.name;
            name.starts_with(word) || name.ends_with(word) || word.starts_with(name)
        };
        Operation::HELP.iter().find(part).or_else(|| {
            let (distance, nearest) = Operation::HELP
                .iter()
                .map(|operation| (edits(word, operation.name), operation))
                .min_by_key(|(d, _)| *d)?;
            (distance <= nearest.name.len() / 2).then_some(nearest)
        })
    }
}

/// The words after the name of the operation.
struct Arguments<'a> {
    operation: &'static OperationHelp,
    words: std::str::SplitWhitespace<'a>,
}

impl Arguments<'_> {
    fn label(&mut self) -> Result<Label, ParseError> {
        let (word, label) = self.integer::<i64>(Argument::Label)?;
        if (LABEL_MIN..=LABEL_MAX).contains(&label) {
            Ok(Label(label))
        } else {
            Err(ParseError::OutOfRange { argument: Argument::Label, word })
        }
    }

    fn end(mut self) -> Result<(), ParseError> {
        match self.words.next() {
            None => Ok(()),
            Some(word) => {
                Err(ParseError::ExtraArgument { operation: self.operation, word: shortened(word, WORD_LETTERS_MAX) })
            }
        }
    }

    /// Returns the next word, and its value as an integer.
    fn integer<T: FromStr>(&mut self, argument: Argument) -> Result<(String, T), ParseError> {
        let operation = self.operation;
        let word = self.words.next().ok_or(ParseError::MissingArgument { operation, argument })?.to_owned();
        match word.parse() {
            Ok(integer) => Ok((word, integer)),
            Err(_) if is_integer(&word) => {
                Err(ParseError::OutOfRange { argument, word: shortened(&word, WORD_LETTERS_MAX) })
            }
            Err(_) => Err(ParseError::NotAnInteger { operation, argument, word: shortened(&word, WORD_LETTERS_MAX) }),
        }
    }
}

/// Reports whether the word is an integer of any size.
fn is_integer(word: &str) -> bool {
    let digits = word.trim_prefix(['+', '-']);
    !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())
}

/// Returns how many letters must be added, removed, changed or swapped with their neighbour to turn one word into the other.
fn edits(from: &str, to: &str) -> usize {
    let (from, to): (Vec<char>, Vec<char>) = (from.chars().collect(), to.chars().collect());
    let mut before: Vec<usize> = Vec::new();
    let mut row: Vec<usize> = (0..=to.len()).collect();
    for i in 1..=from.len() {
        let mut next = vec![i];
        for j in 1..=to.len() {
            let change = row[j - 1] + usize::from(from[i - 1] != to[j - 1]);
            let mut best = change.min(row[j] + 1).min(next[j - 1] + 1);
            if i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1] {
                best = best.min(before[j - 2] + 1);
            }
            next.push(best);
        }
        before = std::mem::replace(&mut row, next);
    }
    row[to.len()]
}

impl fmt::Display for Argument {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Argument::Label => "LABEL",
            Argument::Qid => "QID",
            Argument::Item => "ITEM",
        })
    }
}

impl Argument {
    fn range(self) -> String {
        match self {
            Argument::Label => format!("labels go from {LABEL_MIN} to {LABEL_MAX}"),
            Argument::Qid => format!("queue ids go from 1 to {}", u64::MAX),
            Argument::Item => format!("items go from {} to {}", i64::MIN, i64::MAX),
        }
    }
}

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ParseError::Empty => write!(f, "the line is empty: type one of {}", names("or")),
            ParseError::TooLong { bytes } => {
                write!(f, "the line has {bytes} bytes; a command has at most {COMMAND_BYTES_MAX}")
            }
            ParseError::UnknownOperation { word, nearest: Some(nearest) } => {
                write!(f, "there is no operation {word:?}; did you mean “{}”?", nearest.usage)
            }
            ParseError::UnknownOperation { word, nearest: None } => {
                write!(f, "there is no operation {word:?}; the operations are {}", names("and"))
            }
            ParseError::MissingArgument { operation, argument } => {
                write!(f, "{argument} is missing: {}, for example “{}”", operation.usage, operation.example)
            }
            ParseError::ExtraArgument { operation, word } => {
                write!(f, "{word:?} is one word too many: {}, for example “{}”", operation.usage, operation.example)
            }
            ParseError::TooManyItems => write!(f, "one push adds at most {ITEMS_AT_ONCE_MAX} items"),
            ParseError::NotAnInteger { operation, argument, word } => {
                write!(
                    f,
                    "{argument} must be a whole number, not {word:?}: {}, for example “{}”",
                    operation.usage, operation.example
                )
            }
            ParseError::OutOfRange { argument, word } => write!(f, "{word} is out of range: {}", argument.range()),
        }
    }
}

impl std::error::Error for ParseError {}

/// Returns the names of all operations as a list in a sentence, with `last_word` before the last one.
fn names(last_word: &str) -> String {
    let names: Vec<&str> = Operation::HELP.iter().map(|operation| operation.name).collect();
    match names.split_last() {
        Some((last, rest)) => format!("{} {last_word} {last}", rest.join(", ")),
        None => String::new(),
    }
}

#[cfg(test)]
mod tests;
