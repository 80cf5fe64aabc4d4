//! Statements about Raft in general. A card sets them apart from its claims about the shown run.

use raft_core::Rule;
use serde::{Deserialize, Serialize};

/// A statement about nodes that follow all rules.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct InGeneral {
    /// Its words.
    pub text: String,
    /// Whether it is about something that FTQueue has added to Raft.
    pub is_added: bool,
    /// The rules that the shown node does not follow.
    pub rules_off: Vec<Rule>,
    /// Whether that node follows an edit.
    pub is_edited: bool,
}

/// What a card says about something on the timeline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct EventCard {
    /// The lines about this run.
    pub lines: Vec<String>,
    /// What such a thing means.
    pub in_general: Option<InGeneral>,
}

impl InGeneral {
    /// Returns the words that stand before it.
    pub fn scope(&self) -> &'static str {
        if self.is_added { "In FTQueue:" } else { "In Raft:" }
    }

    /// Returns a warning that it need not describe this run, if a line is edited or a rule is off.
    pub fn reservation(&self) -> Option<String> {
        if self.is_edited {
            return Some("That need not hold here: this node follows an edited line.".to_owned());
        }
        let off = trace::rules::titles(&self.rules_off);
        (!off.is_empty()).then(|| format!("That need not hold here: this node runs without {off}."))
    }
}
