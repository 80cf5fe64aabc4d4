//! The vocabulary of scripts: each pattern of words, with its meaning.
//!
//! A word in capitals stands for a phrase of that [`PhraseKind`]. The first pattern that fits is taken. A meaning gets the
//! moment `m` and the values `v` of these phrases, and returns `None` if the phrase names nothing at that moment.

mod actions;
mod conditions;
mod nodes;
mod things;

use crate::moment::Moment;
use crate::value::Value;

/// Computes the value of a phrase from the values of its parts.
pub(crate) type Meaning = fn(&Moment, &[Value]) -> Option<Value>;
/// A pattern of words with its meaning.
pub(crate) type Form = (&'static str, Meaning);

/// The kinds of phrases.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PhraseKind {
    Action,
    Condition,
    Nodes,
    Kind,
    State,
    Event,
    Entry,
    Count,
    Number,
    Numbers,
    Operation,
    Call,
    Messages,
    Message,
    Extension,
    Rule,
}

const PARTS: [(PhraseKind, &str, &[Form]); 16] = [
    (PhraseKind::Action, "ACTION", actions::ACTIONS),
    (PhraseKind::Condition, "CONDITION", conditions::CONDITIONS),
    (PhraseKind::Nodes, "NODES", nodes::NODES),
    (PhraseKind::Kind, "KIND", nodes::KINDS),
    (PhraseKind::State, "STATE", nodes::STATES),
    (PhraseKind::Event, "EVENT", nodes::EVENTS),
    (PhraseKind::Entry, "ENTRY", things::ENTRIES),
    (PhraseKind::Count, "COUNT", things::COUNTS),
    (PhraseKind::Number, "NUMBER", things::NUMBERS),
    (PhraseKind::Numbers, "NUMBERS", things::LISTS),
    (PhraseKind::Operation, "OPERATION", &[]),
    (PhraseKind::Call, "CALL", things::CALLS),
    (PhraseKind::Messages, "MESSAGES", things::MESSAGES),
    (PhraseKind::Message, "MESSAGE", things::MESSAGE_KINDS),
    (PhraseKind::Extension, "EXTENSION", things::EXTENSIONS),
    (PhraseKind::Rule, "RULE", &[]),
];

impl PhraseKind {
    /// Returns the part that a word of a pattern stands for.
    pub(crate) fn named(word: &str) -> Option<PhraseKind> {
        if !word.starts_with(|letter: char| letter.is_ascii_uppercase()) {
            return None;
        }
        PARTS.iter().find(|(_, name, _)| *name == word).map(|(part, ..)| *part)
    }

    pub(crate) fn forms(self) -> &'static [Form] {
        PARTS[self as usize].2
    }
}

/// Returns every pattern of the vocabulary, after the name of its kind of phrase.
pub fn patterns() -> impl Iterator<Item = (&'static str, &'static str)> {
    PARTS.into_iter().flat_map(|(_, name, forms)| forms.iter().map(move |(pattern, _)| (name, *pattern)))
}
