//! Splits a lesson file into lines of the form `key: text`, and puts a translation in.

use std::fmt;

/// The largest lesson file, in bytes. It has room for the link to a run and for hours of captions.
pub const FILE_BYTES_MAX: usize = 256 * 1024;
/// The most lines with a key.
const LINES_MAX: usize = 2_000;
/// The most words in script lines and between braces. It bounds the time to parse them.
const SCRIPT_WORDS_MAX: usize = 10_000;

/// The keys whose text a learner reads. A translation has only these.
const TEXT_KEYS: [&str; 11] =
    ["title", "summary", "step", "say", "ask", "right", "wrong", "because", "task", "goal", "solution"];
const SCRIPT_KEYS: [&str; 19] = [
    "kind",
    "level",
    "minutes",
    "paper",
    "nodes",
    "seed",
    "without",
    "snapshots",
    "run",
    "do",
    "wait",
    "check",
    "name",
    "mark",
    "after",
    "light",
    "answer",
    "if",
    "allow",
];
/// These keys count only at the very start of a line. Older files can have their words in an indented text.
const UNINDENTED_KEYS: [&str; 8] = ["logs", "extensions", "priorities", "needs", "source", "moves", "edit", "hide"];
/// Likewise, but a learner reads their text.
const UNINDENTED_TEXT_KEYS: [&str; 2] = ["hold", "hint"];

fn is_text(key: &str) -> bool {
    TEXT_KEYS.contains(&key) || UNINDENTED_TEXT_KEYS.contains(&key)
}

/// The reason why a lesson cannot be read or played.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LessonError {
    /// The number of the line, from 1.
    pub line: usize,
    /// What is wrong there.
    pub why: String,
}

impl LessonError {
    pub(crate) fn at(line: usize, why: impl Into<String>) -> LessonError {
        LessonError { line, why: why.into() }
    }
}

impl fmt::Display for LessonError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "line {}: {}", self.line, self.why)
    }
}

impl std::error::Error for LessonError {}

/// A key with its text, which can continue on indented lines.
#[derive(Debug)]
pub(crate) struct Line {
    pub(crate) number: usize,
    pub(crate) key: &'static str,
    pub(crate) text: String,
}

/// Returns the text of a file in UTF-8, or in UTF-16 with a byte order mark.
///
/// # Errors
/// The file has another encoding.
pub fn text_of(bytes: &[u8]) -> Result<String, LessonError> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    let position = text.lines().position(|line| line.contains('\0') || is_malformed && line.contains('\u{fffd}'));
    match position {
        Some(position) => Err(LessonError::at(position + 1, "a character is not UTF-8; save the file as UTF-8")),
        None => Ok(text.into_owned()),
    }
}

/// Returns the lines of a file, without comments and blank lines.
pub(crate) fn split(text: &str) -> Result<Vec<Line>, LessonError> {
    if text.len() > FILE_BYTES_MAX {
        return Err(LessonError::at(1, "the file is larger than 256 KiB"));
    }
    let text = text.trim_start_matches('\u{feff}').replace("\r\n", "\n");
    let mut lines: Vec<Line> = Vec::new();
    for (number, whole) in (1..).zip(text.split(['\n', '\r'])) {
        let line = whole.trim();
        if line.is_empty() || line.starts_with('#') {
            continue;
        }
        let is_indented = whole.starts_with(char::is_whitespace);
        let keyed = line.split_once(':').and_then(|(key, text)| {
            let unindented = UNINDENTED_KEYS.into_iter().chain(UNINDENTED_TEXT_KEYS).filter(|_| !is_indented);
            let mut keys = TEXT_KEYS.into_iter().chain(SCRIPT_KEYS).chain(unindented);
            Some((keys.find(|known| known.eq_ignore_ascii_case(key.trim()))?, text.trim().to_owned()))
        });
        match (keyed, lines.last_mut()) {
            (Some((key, text)), _) => lines.push(Line { number, key, text }),
            (None, Some(last)) if is_indented => {
                let gap = match last.key {
                    _ if last.text.is_empty() => "",
                    "logs" => "\n",
                    _ => " ",
                };
                last.text.extend([gap, line]);
            }
            (None, _) => {
                let why = "a line must begin with a key, such as “title:”, “step:”, “do:”, “wait:” or “say:”, or be indented to continue the line before";
                return Err(LessonError::at(number, why));
            }
        }
        if lines.len() > LINES_MAX {
            return Err(LessonError::at(number, "the file has more than 2,000 lines"));
        }
    }
    Ok(lines)
}

/// Refuses lines that would take too long to parse.
pub(crate) fn limit_script(lines: &[Line]) -> Result<(), LessonError> {
    let words_in = |text: &str| text.replace(',', " , ").split_whitespace().count();
    let mut words = 0;
    for line in lines.iter().filter(|line| line.key != "run") {
        words += if is_text(line.key) {
            let braces = line.text.split('{').skip(1).filter_map(|rest| rest.split_once('}'));
            braces.map(|(inside, _)| words_in(inside)).sum()
        } else {
            words_in(&line.text)
        };
        if words > SCRIPT_WORDS_MAX {
            return Err(LessonError::at(line.number, "the script and the braces have more than 10,000 words"));
        }
    }
    Ok(())
}

/// Replaces each text that a learner reads by the next line of the translation.
pub(crate) fn translate(lines: &mut [Line], translation: &str) -> Result<(), LessonError> {
    let mut translated = split(translation)?.into_iter();
    for line in lines.iter_mut().filter(|line| is_text(line.key)) {
        let other = translated.next().filter(|other| other.key == line.key);
        let lacks = || LessonError::at(line.number, "the translation lacks this line");
        line.text = other.ok_or_else(lacks)?.text;
    }
    translated
        .next()
        .map_or(Ok(()), |more| Err(LessonError::at(more.number, "the original lacks this line of the translation")))
}
