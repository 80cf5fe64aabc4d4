//! Finds the templates from which a text was made.
//!
//! A text is a row of parts that meet at punctuation. Each part matches a template, and each placeholder captures a text
//! again. There are often several such readings; the one with the lowest [`Cost`] wins.

use std::collections::BTreeMap;

use crate::catalogue::{Catalogue, Entry};

/// A template with fewer letters applies only if its captures are known. Otherwise `{a} and {b}` would translate one
/// word in the middle of an unknown sentence.
const DISTINCT_LETTERS: usize = 14;
/// A longer text is halved first, because the work grows faster than the length. No template is that long.
const BYTES_MAX: usize = 700;
/// How many readings of parts are tried for one text. After that, the text is halved.
const STEPS_MAX: usize = 30_000;

/// How bad a reading is. Earlier fields count first.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Cost {
    unknown_letters: usize,
    /// One template for a whole sentence is better than several for its clauses.
    templates: usize,
    /// A placeholder at the edge of a template must not swallow the next sentence.
    captured_signs: usize,
}

impl Cost {
    fn plus(self, other: Cost) -> Cost {
        Cost {
            unknown_letters: self.unknown_letters + other.unknown_letters,
            templates: self.templates + other.templates,
            captured_signs: self.captured_signs + other.captured_signs,
        }
    }
}

#[derive(Clone)]
struct Reading {
    text: String,
    cost: Cost,
}

impl Reading {
    fn unchanged(text: &str, unknown_letters: usize) -> Reading {
        Reading { text: text.to_owned(), cost: Cost { unknown_letters, ..Cost::default() } }
    }
}

/// Returns the translation of a text, and whether the catalogue knows all of it.
pub(crate) fn translate(catalogue: &Catalogue, text: &str) -> (String, bool) {
    let in_halves = || halves(text).map(|halves| translate_each(catalogue, <[&str; 2]>::from(halves)));
    if text.len() > BYTES_MAX {
        return in_halves().unwrap_or_else(|| (text.to_owned(), letters(text) == 0));
    }
    let occurs = |entry: &&Entry| entry.english.literals.iter().all(|literal| text.contains(literal.as_str()));
    let entries: Vec<&Entry> = catalogue.entries().iter().filter(occurs).collect();
    let spans_sentences = |entry: &&Entry| entry.english.literals.iter().any(|literal| literal.contains(". "));
    if text.trim_end().contains(". ") && !text.contains('“') && !entries.iter().any(spans_sentences) {
        let sentences = translate_each(catalogue, text.split_inclusive(". "));
        if sentences.1 {
            return sentences;
        }
    }
    let mut matcher = Matcher { entries: &entries, rows: BTreeMap::new(), parts: BTreeMap::new(), steps: 0 };
    let reading = matcher.row(text);
    let retried = (matcher.steps > STEPS_MAX).then(in_halves).flatten();
    retried.unwrap_or((reading.text, reading.cost.unknown_letters == 0))
}

fn translate_each<'a>(catalogue: &Catalogue, texts: impl IntoIterator<Item = &'a str>) -> (String, bool) {
    let each = texts.into_iter().map(|text| translate(catalogue, text));
    each.fold((String::new(), true), |all, one| (all.0 + &one.0, all.1 && one.1))
}

/// Splits a text at the strongest separator, near its middle.
fn halves(text: &str) -> Option<(&str, &str)> {
    ["\n", ". ", "; ", ", "].into_iter().find_map(|separator| {
        let ends = text.match_indices(separator).map(|(at, _)| at + separator.len());
        let end = ends.filter(|end| *end < text.len()).min_by_key(|end| end.abs_diff(text.len() / 2))?;
        Some(text.split_at(end))
    })
}

/// Counts the letters of words. Single letters and hexadecimal ids such as `6-8eba` are the same in every language.
pub(crate) fn letters(text: &str) -> usize {
    let is_id =
        |token: &str| token.contains(char::is_numeric) && !token.contains(|sign| matches!(sign, 'g'..='z' | 'A'..='Z'));
    let tokens = text.split(|sign: char| !sign.is_alphanumeric() && sign != '-').filter(|token| !is_id(token));
    let words = tokens.flat_map(|token| token.split(|sign: char| !sign.is_ascii_alphabetic()));
    words.map(str::len).filter(|length| *length > 1).sum()
}

/// Returns the places where two parts can meet: around punctuation, but not inside a word, a number or a quotation.
fn cuts(text: &str) -> Vec<usize> {
    let mut cuts = Vec::new();
    let mut is_quoted = false;
    for (at, sign) in text.char_indices() {
        let end = at + sign.len_utf8();
        let is_inside = text[..at].ends_with(char::is_alphanumeric) && text[end..].starts_with(char::is_alphanumeric);
        match sign {
            '“' | '”' => {
                is_quoted = sign == '“';
                cuts.push(if is_quoted { at } else { end });
            }
            _ if is_quoted || sign.is_alphanumeric() => {}
            '\n' => cuts.push(at),
            ' ' if !text[end..].starts_with(' ') => {}
            _ if is_inside => {}
            _ => cuts.extend([at, end]),
        }
    }
    cuts.dedup();
    cuts.retain(|at| (1..text.len()).contains(at));
    cuts
}

struct Matcher<'a> {
    /// The entries whose literals occur in the text.
    entries: &'a [&'a Entry],
    rows: BTreeMap<&'a str, Reading>,
    parts: BTreeMap<&'a str, Reading>,
    steps: usize,
}

impl<'a> Matcher<'a> {
    /// Counts a step. Reports whether it is allowed.
    fn step(&mut self) -> bool {
        self.steps += 1;
        self.steps <= STEPS_MAX
    }

    /// Returns the best reading of a text as one or more parts.
    fn row(&mut self, text: &'a str) -> Reading {
        if let Some(known) = self.rows.get(text) {
            return known.clone();
        }
        let mut best = self.part(text);
        for at in cuts(text) {
            if best.cost == Cost::default() || !self.step() {
                break;
            }
            let first = self.part(&text[..at]);
            if first.cost >= best.cost {
                continue;
            }
            let rest = self.row(&text[at..]);
            let cost = first.cost.plus(rest.cost);
            if cost < best.cost {
                best = Reading { text: first.text + &rest.text, cost };
            }
        }
        self.rows.insert(text, best.clone());
        best
    }

    /// Returns the best reading of a text as one template. The spaces around it stay.
    fn part(&mut self, text: &'a str) -> Reading {
        if let Some(known) = self.parts.get(text) {
            return known.clone();
        }
        let core = text.trim();
        let quoted = core.strip_prefix(['“', '"']).and_then(|rest| rest.strip_suffix(['”', '"']));
        if letters(core) == 0 || quoted.is_some_and(|quoted| !quoted.contains(['”', '"'])) {
            // A quotation stays as it is, unless the catalogue has it with its marks.
            let entry = self.entries.iter().find(|entry| entry.english.literals == [core]);
            let known = entry.map(|entry| text.replace(core, &entry.translated.literals[0]));
            return Reading::unchanged(known.as_deref().unwrap_or(text), 0);
        }
        let mut best = Reading::unchanged(core, letters(core));
        for entry in self.entries {
            let literals = &entry.english.literals;
            if let Some(rest) = core.strip_prefix(literals[0].as_str())
                && core.ends_with(literals[literals.len() - 1].as_str())
            {
                self.capture(entry, rest, &mut Vec::new(), &mut best);
            }
        }
        let start = text.len() - text.trim_start().len();
        best.text = [&text[..start], &best.text, &text[start + core.len()..]].concat();
        self.parts.insert(text, best.clone());
        best
    }

    /// Tries each way to share `rest` among the placeholders that have captured nothing yet.
    fn capture(&mut self, entry: &Entry, rest: &'a str, captures: &mut Vec<&'a str>, best: &mut Reading) {
        let (literal, ends): (&str, Vec<usize>) = match &entry.english.literals[captures.len() + 1..] {
            [] => {
                let reading = rest.is_empty().then(|| self.apply(entry, captures)).flatten();
                if let Some(reading) = reading.filter(|reading| reading.cost < best.cost) {
                    *best = reading;
                }
                return;
            }
            [last] => (last, rest.strip_suffix(last.as_str()).map(str::len).into_iter().collect()),
            // Of two placeholders that touch, the second takes everything.
            [next, ..] if next.is_empty() => (next, vec![0]),
            [next, ..] => (next, rest.match_indices(next.as_str()).map(|(at, _)| at).collect()),
        };
        for end in ends {
            if !self.step() {
                return;
            }
            captures.push(&rest[..end]);
            self.capture(entry, &rest[end + literal.len()..], captures, best);
            captures.pop();
        }
    }

    /// Fills the translation of an entry with the translated captures.
    fn apply(&mut self, entry: &Entry, captures: &[&'a str]) -> Option<Reading> {
        let english = &entry.english;
        let is_distinct = english.literals.iter().map(|literal| letters(literal)).sum::<usize>() >= DISTINCT_LETTERS;
        let mut cost = Cost { templates: 1, ..Cost::default() };
        let mut values = BTreeMap::new();
        for (capture, name) in captures.iter().zip(&english.names) {
            if name.starts_with('#') && (letters(capture) > 0 || capture.contains(' ')) {
                return None;
            }
            let value = if entry.translated.quotes(name) { Reading::unchanged(capture, 0) } else { self.row(capture) };
            if value.cost.unknown_letters > 0 && !is_distinct && name != "name" {
                return None;
            }
            cost = cost.plus(value.cost);
            // An entry that changes nothing cannot move a capture to a wrong place.
            if *english != entry.translated {
                cost.captured_signs += capture.chars().count();
            }
            values.insert(name.as_str(), value.text);
        }
        let text = entry.translated.fill(|name| values[name].clone());
        Some(Reading { text, cost })
    }
}
