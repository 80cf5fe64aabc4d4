//! Shows what patterns match, and makes new ones from the parts of a line that a person marks.

use std::collections::HashMap;
use std::ops::Range;

use observed::Line;
use serde::{Deserialize, Serialize};

use super::rules::Patterns;
use crate::files::Files;
use crate::go_test;

/// The number of lines that are sorted into samples, and the most samples.
const LINES_MAX: usize = 50_000;
const SAMPLES_MAX: usize = 300;

/// A line that stands for all that differ from it only in their numbers.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Sample {
    /// The first such line.
    pub line: Line,
    /// Its parts, in order.
    pub spans: Vec<Span>,
    /// The names of the patterns that say what happened in it.
    pub names: Vec<String>,
    /// The number of such lines.
    pub count: usize,
}

/// A part of a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Span {
    /// Its text.
    pub text: String,
    /// The placeholder or the pattern that has matched it.
    pub name: Option<String>,
}

/// What a person says about a part of a line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mark {
    /// The name of the new pattern.
    pub name: String,
    /// The text before the marked part.
    pub before: String,
    /// The marked part.
    pub marked: String,
}

impl Patterns {
    /// Returns a sample of each kind of line among the first ones of all files.
    pub fn samples(&self, files: &Files) -> Vec<Sample> {
        let (mut samples, mut positions) = (Vec::<Sample>::new(), HashMap::new());
        for (file, source) in (0..).zip(&files.all) {
            for (number, text) in (1..).zip(source.text().lines()).take(LINES_MAX.div_ceil(files.all.len())) {
                let text = &text[..text.floor_char_boundary(400)];
                let shape: String = text.chars().filter(|letter| !letter.is_ascii_digit()).take(100).collect();
                if let Some(position) = positions.get(&shape) {
                    let sample: &mut Sample = &mut samples[*position];
                    sample.count += 1;
                } else if samples.len() < SAMPLES_MAX && !text.trim().is_empty() {
                    positions.insert(shape, samples.len());
                    samples.push(self.sample(Line { file, number }, text));
                }
            }
        }
        samples
    }

    pub(super) fn sample(&self, line: Line, text: &str) -> Sample {
        let mut marks: Vec<Option<&str>> = vec![None; text.len()];
        let mut mark = |name, range: Range<usize>| marks[range].fill(Some(name));
        let happenings = self.happenings(text);
        happenings.iter().for_each(|(name, found)| mark(*name, found.range.clone()));
        let common = ["node", "term"].into_iter().filter_map(|name| self.find(name, text)).collect::<Vec<_>>();
        for found in common.iter().chain(happenings.iter().map(|(_, found)| found)) {
            found.fields.iter().for_each(|(name, range)| mark(*name, range.clone()));
        }
        self.time(text).into_iter().for_each(|(range, _)| mark("time", range));
        let mut start = 0;
        let spans = marks.chunk_by(|a, b| a == b).map(|same| {
            start += same.len();
            Span { text: text[start - same.len()..start].to_owned(), name: same[0].map(str::to_owned) }
        });
        let mut names: Vec<String> = happenings.iter().map(|(name, _)| (*name).to_owned()).collect();
        names.extend(go_test::recognise(text).map(|_| "tester".to_owned()));
        Sample { line, spans: spans.collect(), names, count: 1 }
    }

    /// Returns the text of these patterns with one more for a mark. Returns `None` if the marked part lacks what its pattern needs.
    pub fn with_mark(&self, mark: &Mark) -> Option<String> {
        let marked = mark.marked.trim();
        let before = mark.before.clone() + &mark.marked[..mark.marked.len() - mark.marked.trim_start().len()];
        let template = match mark.name.as_str() {
            "time" if marked.starts_with(|letter: char| letter.is_ascii_digit()) => context(&before) + "{time}",
            "time" => return None,
            "node" if !marked.contains(char::is_numeric) => context(&before) + "{node}",
            "node" if marked.parse::<u64>().is_ok() => context(&before) + "{#node}",
            "node" | "term" => context(&before) + &generalised(marked, &[&mark.name])?,
            "vote" => generalised(marked, &["#for"])?,
            "commit" => generalised(marked, &["index"])?,
            "apply" => generalised(marked, &["index", "command"])?,
            "log" => whole_log(&before, marked)?,
            "entry" => entry(marked)?,
            _ if !marked.contains(char::is_alphabetic) => return None,
            _ => generalised(marked, &[])?,
        };
        // A line has one time and one node, and all entries have one form. Other patterns stay, but the new one comes first.
        let prefix = format!("{}:", mark.name);
        let is_replaced = |line: &str| ["time:", "node:", "entry:"].contains(&&*prefix) && line.starts_with(&prefix);
        Some(self.with_rule(&format!("{prefix} {template}"), is_replaced))
    }

    /// Returns the text of these patterns with a new first one, and without the lines that it replaces.
    pub(super) fn with_rule(&self, rule: &str, is_replaced: impl Fn(&str) -> bool) -> String {
        let mut lines: Vec<&str> = self.text().lines().filter(|line| !is_replaced(line)).collect();
        let is_head = |line: &&&str| ["#", "version", "guessed", "unit"].iter().any(|start| line.starts_with(start));
        lines.insert(lines.iter().take_while(is_head).count(), rule);
        lines.join("\n") + "\n"
    }
}

/// Returns the template of what stands before a field. Near the start of a line, the position tells the field; otherwise the word before it.
fn context(before: &str) -> String {
    let (words, glued) = before.rsplit_once([' ', '\t']).unwrap_or(("", before));
    let glued = generalised(glued, &[]).unwrap_or_default();
    let words: Vec<&str> = words.split_whitespace().collect();
    let has_label = glued.ends_with(['=', ':']);
    match words[..] {
        _ if has_label => glued,
        [.., last] if words.len() > 3 || last.chars().all(|letter| letter.is_lowercase() || letter == ':') => {
            format!("{} {glued}", generalised(last, &[]).unwrap_or_default())
        }
        _ => format!("{{start}}{}{glued}", "{word} ".repeat(words.len())),
    }
}

/// Returns the template of a log in brackets. The words before them tell it from other lists, such as the entries of a message.
fn whole_log(before: &str, marked: &str) -> Option<String> {
    let (open, close) = (marked.find('[')?, marked.rfind(']')?);
    let before = before.to_owned() + &marked[..open];
    let words: Vec<&str> = before.split_inclusive(' ').collect();
    let label = generalised(&words[words.len().saturating_sub(2)..].concat(), &[])?;
    (open < close).then(|| label + "[{log}]")
}

/// Returns the template of an entry: its first number is the term, and the last word or number after that is the command.
fn entry(marked: &str) -> Option<String> {
    let end = marked.trim_end_matches(|letter: char| !letter.is_alphanumeric());
    let start = end.trim_end_matches(char::is_alphanumeric);
    match generalised(start, &["term"]) {
        Some(start) => Some(format!("{start}{{command}}{}", &marked[end.len()..])),
        None => generalised(marked, &["term"]),
    }
}

/// Replaces the first numbers of a text by these fields, and the others by `{number}`. Returns `None` if it has too few.
fn generalised(text: &str, fields: &[&str]) -> Option<String> {
    let (mut template, mut fields) = (String::new(), fields.iter());
    for part in text.as_bytes().chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()) {
        match part[0].is_ascii_digit() {
            true => template += &format!("{{{}}}", fields.next().unwrap_or(&"number")),
            false => template += &String::from_utf8_lossy(part),
        }
    }
    fields.next().is_none().then_some(template)
}
