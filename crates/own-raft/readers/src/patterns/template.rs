//! A template is a piece of a line with placeholders, such as `votes for S{for} in T{term}`.

use std::ops::Range;

use regex::{Captures, Regex, RegexBuilder};

use crate::problem::Mistake;
use crate::timestamp;

/// The placeholders that take a value from the line.
pub(super) const FIELDS: [&str; 10] = ["time", "node", "term", "role", "for", "to", "index", "command", "log", "last"];
/// The placeholders that only skip something, with their expressions.
const FILLERS: [(&str, &str); 5] = [
    ("number", r"\d+(?:\.\d+)?"),
    ("word", r"(?u-i:[^ \t])+"),
    ("*", r"(?u-i:.)*?"),
    ("start", r"^[ \t]*"),
    ("end", r"\b"),
];

#[derive(Clone, Debug)]
pub(super) struct Template {
    regex: Regex,
    /// The name of each group of the expression.
    fields: Vec<&'static str>,
}

/// Where a template matches a line.
pub(super) struct Match<'a> {
    line: &'a str,
    pub(super) range: Range<usize>,
    pub(super) fields: Vec<(&'static str, Range<usize>)>,
}

impl<'a> Match<'a> {
    pub(super) fn place(&self, field: &str) -> Option<Range<usize>> {
        let (_, range) = self.fields.iter().find(|(name, _)| *name == field)?;
        Some(range.clone())
    }

    pub(super) fn get(&self, field: &str) -> Option<&'a str> {
        Some(&self.line[self.place(field)?])
    }

    pub(super) fn number(&self, field: &str) -> Option<u64> {
        self.get(field)?.parse().ok()
    }
}

impl Template {
    /// Compiles a template. The case of letters and the number of spaces do not matter.
    pub(super) fn parse(text: &str) -> Result<Template, Mistake<'static>> {
        let (mut expression, mut fields, mut rest) = (String::new(), Vec::new(), text);
        // The letters and digits since the last other sign.
        let mut word = String::new();
        if text.starts_with(|letter: char| letter.is_ascii_alphanumeric()) {
            expression += r"\b";
        }
        while let Some(letter) = rest.chars().next() {
            let placeholder = rest.strip_prefix('{').and_then(|inner| inner.split_once('}'));
            let (name, after) = placeholder.unwrap_or_default();
            let field = FIELDS.into_iter().find(|field| *field == name.trim_start_matches('#'));
            if let Some(field) = field {
                if fields.contains(&field) {
                    return Err(Mistake::Twice(field));
                }
                fields.push(field);
                expression += &group(field, name.starts_with('#'), &std::mem::take(&mut word), after.is_empty());
                rest = after;
            } else if let Some((_, filler)) = FILLERS.iter().find(|(filler, _)| *filler == name) {
                expression += &(std::mem::take(&mut word) + filler);
                rest = after;
            } else if letter.is_ascii_alphanumeric() {
                word.push(letter);
                rest = &rest[1..];
            } else {
                expression += &std::mem::take(&mut word);
                rest = &rest[letter.len_utf8()..];
                if letter == ' ' || letter == '\t' {
                    expression += r"[ \t]+";
                    rest = rest.trim_start_matches([' ', '\t']);
                } else {
                    expression += &format!("(?u-i:{})", regex::escape(letter.encode_utf8(&mut [0; 4])));
                }
            }
        }
        expression += &word;
        let regex = RegexBuilder::new(&expression).unicode(false).case_insensitive(true).size_limit(1 << 20).build();
        let regex = regex.map_err(|_| Mistake::TooLong)?;
        Ok(Template { regex, fields })
    }

    pub(super) fn has(&self, field: &str) -> bool {
        self.fields.contains(&field)
    }

    pub(super) fn find<'a>(&self, line: &'a str) -> Option<Match<'a>> {
        self.regex.captures(line).map(|captures| self.match_of(line, &captures))
    }

    pub(super) fn find_all<'a>(&self, line: &'a str) -> impl Iterator<Item = Match<'a>> {
        self.regex.captures_iter(line).map(move |captures| self.match_of(line, &captures))
    }

    /// Reports whether it matches. For a line that does not, this is faster than [`Template::find`].
    pub(super) fn is_in(&self, line: &str) -> bool {
        self.regex.is_match(line)
    }

    fn match_of<'a>(&self, line: &'a str, captures: &Captures<'_>) -> Match<'a> {
        let groups = self.fields.iter().zip(captures.iter().skip(1));
        Match {
            line,
            range: captures.get_match().range(),
            fields: groups.filter_map(|(name, group)| Some((*name, group?.range()))).collect(),
        }
    }
}

/// Returns the expression of a field, and of the letters directly before it. These belong to the name of a node, as in `S{node}`.
fn group(field: &str, is_number: bool, prefix: &str, is_last: bool) -> String {
    let inner = match field {
        "node" | "for" | "to" if is_number || !prefix.is_empty() => return format!(r"({prefix}\d+)"),
        "node" | "for" | "to" => r"\w(?:[\w.:-]*\w)?",
        "time" => &format!(r"(?-i:{})|\d+(?:\.\d+)?", timestamp::EXPRESSION),
        "role" => r"(?:leader|follower|pre[-_]?candidate|candidate)\b",
        "command" if is_last => r"(?u-i:[^ \t])+",
        "command" => r"(?u-i:.)+?",
        "log" => r"(?u-i:.)*",
        _ => r"\d+",
    };
    format!("{prefix}({inner})")
}
