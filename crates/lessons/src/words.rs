//! The vocabulary of scripts: each pattern of words, with its meaning.
//!
//! A word in capitals stands for a phrase of that [`Part`]. The first pattern that fits is taken. A meaning gets the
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
pub(crate) enum Part {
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
}

const PARTS: [(Part, &str, &[Form]); 15] = [
    (Part::Action, "ACTION", actions::ACTIONS),
    (Part::Condition, "CONDITION", conditions::CONDITIONS),
    (Part::Nodes, "NODES", nodes::NODES),
    (Part::Kind, "KIND", nodes::KINDS),
    (Part::State, "STATE", nodes::STATES),
    (Part::Event, "EVENT", nodes::EVENTS),
    (Part::Entry, "ENTRY", things::ENTRIES),
    (Part::Count, "COUNT", things::COUNTS),
    (Part::Number, "NUMBER", things::NUMBERS),
    (Part::Numbers, "NUMBERS", things::LISTS),
    (Part::Operation, "OPERATION", &[]),
    (Part::Call, "CALL", things::CALLS),
    (Part::Messages, "MESSAGES", things::MESSAGES),
    (Part::Message, "MESSAGE", things::MESSAGE_KINDS),
    (Part::Extension, "EXTENSION", things::EXTENSIONS),
];

impl Part {
    /// Returns the part that a word of a pattern stands for.
    pub(crate) fn named(word: &str) -> Option<Part> {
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
    PARTS
        .into_iter()
        .flat_map(|(_, name, forms)| forms.iter().map(move |(pattern, _)| (name, *pattern)))
}
