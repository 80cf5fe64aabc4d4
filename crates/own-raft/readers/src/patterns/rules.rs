//! The file of patterns: a name and a template in each line.

use super::shape::Shape;
use super::template::{Match, Template};
use crate::problem::{Mistake, Problem};
use crate::timestamp::{self, Timestamp};
use crate::typography;

/// The line that marks patterns as guessed.
pub(super) const GUESSED: &str = "guessed: yes";
/// The most patterns, and the most bytes of their file. Each line is held against each pattern.
const PATTERNS_MAX: usize = 200;
const BYTES_MAX: usize = 64 * 1024;

/// The names of patterns, each with the placeholders that it needs.
const NAMES: [(&str, &[&str]); 20] = [
    ("time", &["time"]),
    ("node", &["node"]),
    ("term", &["term"]),
    ("entry", &[]),
    ("ignore", &[]),
    ("leader", &[]),
    ("candidate", &[]),
    ("pre-candidate", &[]),
    ("follower", &[]),
    ("role", &["role"]),
    ("start", &[]),
    ("stop", &[]),
    ("vote", &["for"]),
    ("log", &["log"]),
    ("append", &["index"]),
    ("length", &["last"]),
    ("commit", &["index"]),
    ("apply", &["index"]),
    ("send", &["to"]),
    ("warning", &[]),
];

/// The patterns that read a log.
#[derive(Clone, Debug)]
pub struct Patterns {
    text: String,
    pub(super) rules: Vec<(&'static str, Template)>,
    /// The seconds of one step of a time that is a plain number.
    unit_s: f64,
    /// The index of the first entry of a whole log.
    pub(super) first_index: u64,
    is_guessed: bool,
}

impl Patterns {
    /// Reads the text of a file of patterns.
    ///
    /// # Errors
    /// Returns the first line that is wrong, with the reason.
    pub fn parse(text: &str) -> Result<Patterns, Problem> {
        let text = typography::plain(text.to_owned());
        let mut patterns =
            Patterns { text: text.clone(), rules: Vec::new(), unit_s: 1.0, first_index: 1, is_guessed: false };
        let lines = (1..).zip(text.lines().map(str::trim));
        // Patterns that were copied from Markdown can bring the fence of their block along.
        let is_skipped = |line: &str| line.is_empty() || line.starts_with('#') || line.starts_with("```");
        for (number, line) in lines.filter(|(_, line)| !is_skipped(line)) {
            if patterns.rules.len() >= PATTERNS_MAX || text.len() > BYTES_MAX {
                return Err(Mistake::TooLong.in_line(number));
            }
            patterns.add(line).map_err(|mistake| mistake.in_line(number))?;
        }
        Ok(patterns)
    }

    fn add<'a>(&mut self, line: &'a str) -> Result<(), Mistake<'a>> {
        let (name, value) = line.split_once(':').ok_or(Mistake::NoName)?;
        let (name, value) = (name.trim(), value.trim());
        match name.to_ascii_lowercase().as_str() {
            "version" if value == "1" => {}
            "version" => return Err(Mistake::Value("version: 1")),
            "guessed" => self.is_guessed = value != "no",
            "unit" => self.unit_s = seconds_of(value).ok_or(Mistake::Value("unit: 0.1 ms"))?,
            "first index" => self.first_index = value.parse().map_err(|_| Mistake::Value("first index: 0"))?,
            _ if value.is_empty() => return Err(Mistake::NoName),
            lower => {
                let (name, needed) =
                    NAMES.into_iter().find(|(known, _)| *known == lower).ok_or(Mistake::UnknownName(name))?;
                let template = Template::parse(value)?;
                if let Some(field) = needed.iter().find(|field| !template.has(field)) {
                    return Err(Mistake::Lacks(field));
                }
                self.rules.push((name, template));
            }
        }
        Ok(())
    }

    /// Returns the text of the file.
    pub fn text(&self) -> &str {
        &self.text
    }

    /// Reports whether nobody has confirmed these patterns. What they read then proves no violation.
    pub fn is_guessed(&self) -> bool {
        self.is_guessed
    }

    /// Returns the text of the file without the mark that says that they are guessed.
    pub fn confirmed(&self) -> String {
        let lines = self.text.lines().filter(|line| !line.trim_start().to_ascii_lowercase().starts_with("guessed"));
        lines.flat_map(|line| [line, "\n"]).collect()
    }

    pub(super) fn has(&self, name: &str) -> bool {
        self.rules.iter().any(|(known, _)| *known == name)
    }

    /// Reports whether the patterns take the node, or at least the leader, from the line.
    pub(super) fn names_nodes(&self) -> bool {
        let mut rules = self.rules.iter();
        rules.any(|(name, template)| ["node", "leader"].contains(name) && template.has("node"))
    }

    /// Reports whether each of so many files is one node. A single file may have all nodes, so only a person can say that it has one.
    pub(super) fn is_file_a_node(&self, files: usize) -> bool {
        !self.has("node") && (files > 1 || !self.is_guessed && !self.names_nodes())
    }

    /// Returns the match that calls the node of a line a leader, unless the line is ignored.
    pub(super) fn leader_in<'a>(&self, line: &'a str) -> Option<Match<'a>> {
        let is_leader =
            |(name, found): &(&str, Match<'_>)| found.get("role").unwrap_or(name).eq_ignore_ascii_case("leader");
        let (_, found) = self.happenings(line).into_iter().find(is_leader)?;
        self.find("ignore", line).is_none().then_some(found)
    }

    pub(super) fn says_leader(&self, line: &str) -> bool {
        self.leader_in(line).is_some()
    }

    pub(super) fn shape<'a>(&self, line: &'a str) -> Shape<'a> {
        Shape::of(line, self.time(line).map(|(range, _)| range))
    }

    /// Returns the match of the first pattern with this name that has one.
    pub(super) fn find<'a>(&self, name: &str, line: &'a str) -> Option<Match<'a>> {
        let mut named = self.rules.iter().filter(|(known, _)| *known == name);
        named.find_map(|(_, template)| template.find(line))
    }

    /// Returns the matches of the patterns that say what happened: at most one for a role, and one for each other name.
    pub(super) fn happenings<'a>(&self, line: &'a str) -> Vec<(&'static str, Match<'a>)> {
        let group = |name| if is_role(name) { "role" } else { name };
        let mut found: Vec<(&str, Match<'_>)> = Vec::new();
        for (name, template) in self.rules.iter().filter(|(name, _)| !["time", "node", "term", "entry"].contains(name))
        {
            if !found.iter().any(|(other, _)| group(other) == group(name)) && template.is_in(line) {
                found.extend(template.find(line).map(|it| (*name, it)));
            }
        }
        found
    }

    /// Returns the time of a line, and where it stands. Without a pattern for it, that is the first time of day.
    pub(crate) fn time(&self, line: &str) -> Option<(std::ops::Range<usize>, Timestamp)> {
        if !self.has("time") {
            return timestamp::first(line);
        }
        let range = self.find("time", line)?.place("time")?;
        let text = &line[range.clone()];
        let number = text.parse().ok().map(|steps: f64| Timestamp::of_seconds(steps * self.unit_s));
        Some((range, number.or_else(|| Timestamp::of_text(text))?))
    }
}

pub(super) fn is_role(name: &str) -> bool {
    ["leader", "candidate", "pre-candidate", "follower", "role"].contains(&name)
}

/// Reads a duration such as `0.1 ms`.
fn seconds_of(text: &str) -> Option<f64> {
    let (count, unit) = text.split_at(text.find(char::is_alphabetic)?);
    let unit_s = match unit {
        "s" => 1.0,
        "ms" => 1e-3,
        "us" | "µs" => 1e-6,
        "ns" => 1e-9,
        _ => return None,
    };
    let count: f64 = if count.trim().is_empty() { 1.0 } else { count.trim().parse().ok()? };
    (count > 0.0).then_some(count * unit_s)
}
