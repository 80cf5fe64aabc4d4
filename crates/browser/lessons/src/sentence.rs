//! Parses the sentences of scripts by the patterns of [`crate::words`], and evaluates them.

use std::collections::BTreeMap;
use std::rc::Rc;
use std::str::FromStr;

use ftqueue::OperationHelp;
use raft_core::{Duration, Instant, Rule};

use crate::moment::Moment;
use crate::value::Value;
use crate::words::{Form, PhraseKind, patterns};

/// The most words in a sentence. The time to parse one grows with the third power of its length.
const WORDS_MAX: usize = 40;
const NUMBER_WORDS: [&str; 11] =
    ["zero", "one", "two", "three", "four", "five", "six", "seven", "eight", "nine", "ten"];

/// The names that a script has introduced so far, and the kind of phrase that each stands for.
pub(crate) type Declared = BTreeMap<String, PhraseKind>;

/// The values of the names in a script.
#[derive(Clone, Debug, Default)]
pub struct Names(pub(crate) BTreeMap<String, Value>);

/// A parsed sentence, or a part of one.
#[derive(Clone, Debug)]
pub(crate) enum Phrase {
    Constant(Value),
    Name(String),
    Form(&'static Form, Rc<[Phrase]>),
}

impl Phrase {
    /// Parses a text as the first of these kinds of phrases that fits.
    pub(crate) fn parse(text: &str, parts: &[PhraseKind], declared: &Declared) -> Result<(PhraseKind, Phrase), String> {
        let spaced = text.trim_end_matches('.').to_lowercase().replace(',', " , ");
        let words: Vec<&str> = spaced.split_whitespace().collect();
        if words.len() > WORDS_MAX {
            return Err(format!("a sentence can have at most {WORDS_MAX} words"));
        }
        let mut parser = Parser {
            stems: words.iter().map(|word| stem(word)).collect(),
            words: &words,
            declared,
            known: BTreeMap::new(),
        };
        let parsed = parts.iter().find_map(|part| Some((*part, parser.phrase(*part, 0, words.len())?)));
        parsed.ok_or_else(|| match words.iter().find(|word| !is_known(word, declared)) {
            Some(word) => format!("“{word}” is neither a word of scripts nor a name from an earlier line"),
            None => format!("“{text}” fits no pattern for such a line; docs/reference/lesson-vocabulary.md lists them"),
        })
    }

    pub(crate) fn value(&self, moment: &Moment, names: &Names) -> Value {
        let value = match self {
            Phrase::Constant(value) => Some(value.clone()),
            Phrase::Name(name) => names.0.get(name).cloned(),
            Phrase::Form((_, meaning), parts) => {
                let values: Vec<Value> = parts.iter().map(|part| part.value(moment, names)).collect();
                meaning(moment, &values)
            }
        };
        value.unwrap_or(Value::Missing)
    }

    /// Reports whether the phrase names a rule of Raft.
    pub(crate) fn names_rule(&self) -> bool {
        match self {
            Phrase::Constant(value) => value.rule().is_some(),
            Phrase::Name(_) => false,
            Phrase::Form(_, parts) => parts.iter().any(Phrase::names_rule),
        }
    }
}

/// A sentence that is true or false at an instant of a run. With "for 500 ms" at its end, it must stay true that long.
///
/// Parse one with [`str::parse`]. Follow it through a run with a [`Holding`].
#[derive(Clone, Debug)]
pub struct Condition {
    pub(crate) text: String,
    phrase: Phrase,
    pub(crate) lasts: Duration,
}

impl Condition {
    pub(crate) fn parse(text: &str, declared: &Declared) -> Result<Condition, String> {
        let lower = text.trim_end_matches('.').to_lowercase();
        let lasting = lower.strip_suffix("ms").and_then(|rest| {
            let (sentence, ms) = rest.rsplit_once(" for ")?;
            Some((sentence, Duration::from_millis(ms.trim().parse().ok()?)))
        });
        let (sentence, lasts) = lasting.unwrap_or((text, Duration(0)));
        let (_, phrase) = Phrase::parse(sentence, &[PhraseKind::Condition], declared)?;
        let text = text.to_owned();
        Ok(Condition { text, phrase, lasts })
    }

    /// Reports whether the sentence is true at this instant, however long it has been.
    pub fn is_true(&self, moment: &Moment, names: &Names) -> bool {
        self.phrase.value(moment, names).is_true()
    }
}

impl FromStr for Condition {
    type Err = String;

    fn from_str(text: &str) -> Result<Condition, String> {
        Condition::parse(text, &Declared::new())
    }
}

/// Remembers since when a condition has been true.
#[derive(Clone, Copy, Debug, Default)]
pub struct Holding {
    since: Option<Instant>,
}

impl Holding {
    /// Reports whether the condition was true at the last instant.
    pub(crate) fn has_begun(&self) -> bool {
        self.since.is_some()
    }

    /// Looks at the next instant of a run. Returns whether the condition has been true for as long as it demands.
    pub fn is_met(&mut self, condition: &Condition, moment: &Moment, names: &Names) -> bool {
        self.since = condition.is_true(moment, names).then(|| self.since.unwrap_or(moment.at));
        self.since.is_some_and(|since| moment.at.since(since) >= condition.lasts)
    }
}

/// A text for a learner. The run fills in what stands between braces; two opening braces stand for one.
#[derive(Clone, Debug, Default)]
pub(crate) struct Caption {
    pub(crate) line: usize,
    /// Each piece of text, with the phrase after it.
    pieces: Vec<(String, Option<(String, Phrase)>)>,
}

impl Caption {
    pub(crate) fn parse(line: usize, mut text: &str, declared: &Declared) -> Result<Caption, String> {
        let mut pieces = Vec::new();
        while let Some((before, rest)) = text.split_once('{') {
            if let Some(rest) = rest.strip_prefix('{') {
                pieces.push(([before, "{"].concat(), None));
                text = rest;
                continue;
            }
            let (inside, rest) = rest.split_once('}').ok_or("a brace is not closed")?;
            let (_, phrase) = Phrase::parse(
                inside,
                &[PhraseKind::Number, PhraseKind::Nodes, PhraseKind::Entry, PhraseKind::Numbers],
                declared,
            )?;
            pieces.push((before.to_owned(), Some((inside.to_owned(), phrase))));
            text = rest;
        }
        pieces.push((text.to_owned(), None));
        Ok(Caption { line, pieces })
    }

    /// Returns the text at an instant, with "?" for what does not exist then, and the first such phrase.
    pub(crate) fn fill(&self, moment: &Moment, names: &Names) -> (String, Option<&str>) {
        let (mut text, mut missing) = (String::new(), None);
        for (piece, hole) in &self.pieces {
            text.push_str(piece);
            if let Some((source, phrase)) = hole {
                let value = phrase.value(moment, names).text(moment);
                missing = missing.or(value.is_none().then_some(source.as_str()));
                text.push_str(value.as_deref().unwrap_or("?"));
            }
        }
        (text, missing)
    }
}

struct Parser<'a> {
    words: &'a [&'a str],
    stems: Vec<&'a str>,
    declared: &'a Declared,
    /// The result for each kind of phrase and range of words that was tried.
    known: BTreeMap<(PhraseKind, usize, usize), Option<Phrase>>,
}

impl Parser<'_> {
    fn phrase(&mut self, part: PhraseKind, from: usize, to: usize) -> Option<Phrase> {
        if let Some(known) = self.known.get(&(part, from, to)) {
            return known.clone();
        }
        let phrase = self.simple(part, &self.words[from..to]).or_else(|| {
            part.forms().iter().find_map(|form @ (pattern, _)| {
                // Only here does the plural mean something else: each node that leads.
                if *pattern == "the leader" && self.words[from..to] == ["the", "leaders"] {
                    return None;
                }
                let parts = self.fit(pattern, from, to)?;
                Some(Phrase::Form(form, parts.into_iter().rev().collect()))
            })
        });
        self.known.insert((part, from, to), phrase.clone());
        phrase
    }

    /// Parses a name, a number, a list of numbers, a rule or a queue operation.
    fn simple(&self, part: PhraseKind, words: &[&str]) -> Option<Phrase> {
        let value = match (part, words) {
            (_, [name]) if self.declared.get(*name) == Some(&part) => return Some(Phrase::Name((*name).to_owned())),
            (PhraseKind::Number, [word]) => Value::Number(number(word)?),
            (PhraseKind::Rule, [word]) => Value::Rule(rule(word)?),
            (PhraseKind::Numbers, [first, ..]) if *first != "," && words.last() != Some(&",") => {
                let numbers = words.iter().filter(|word| **word != ",").map(|word| word.parse().ok());
                Value::Numbers(numbers.collect::<Option<_>>()?)
            }
            (PhraseKind::Operation, [name, ..]) if OperationHelp::named(name).is_some() => {
                Value::Operation(words.join(" ").parse().ok()?)
            }
            _ => return None,
        };
        Some(Phrase::Constant(value))
    }

    /// Returns the phrases that stand for the capital words of a pattern, the last one first.
    fn fit(&mut self, pattern: &str, from: usize, to: usize) -> Option<Vec<Phrase>> {
        if pattern.is_empty() || from == to {
            return (pattern.is_empty() && from == to).then(Vec::new);
        }
        let (first, rest) = pattern.split_at(pattern.bytes().position(|byte| byte == b' ').unwrap_or(pattern.len()));
        let rest = rest.trim_ascii_start();
        // The plural of "is a voter" has no article.
        if first == "a" && self.stems[from] != "a" && self.words[..from].ends_with(&["are"]) {
            return self.fit(rest, from, to);
        }
        let Some(part) = PhraseKind::named(first) else {
            return (stem(first) == self.stems[from]).then(|| self.fit(rest, from + 1, to))?;
        };
        // The rest comes first: its next word rules out most ends at once.
        (from + 1..=to).rev().find_map(|end| {
            let mut parts = self.fit(rest, end, to)?;
            parts.push(self.phrase(part, from, end)?);
            Some(parts)
        })
    }
}

/// Returns the same text for the singular and the plural of a word.
fn stem(word: &str) -> &str {
    match word {
        "is" | "are" => "is",
        "has" | "have" => "has",
        "was" | "were" => "was",
        "as" => "as",
        "an" => "a",
        "entries" => "entry",
        "copies" => "copy",
        "reaches" => "reach",
        _ => word.trim_suffix('s'),
    }
}

fn number(word: &str) -> Option<u64> {
    let spelled = NUMBER_WORDS.iter().position(|known| *known == word);
    spelled.map(|number| number as u64).or(word.parse().ok())
}

fn rule(word: &str) -> Option<Rule> {
    Rule::ALL.iter().copied().find(|rule| rule.name() == word)
}

fn is_known(word: &str, declared: &Declared) -> bool {
    declared.contains_key(word)
        || number(word.trim_start_matches('-')).is_some()
        || OperationHelp::named(word).is_some()
        || rule(word).is_some()
        || patterns().any(|(_, pattern)| pattern.split(' ').any(|known| stem(known) == stem(word)))
}
