//! What a verdict is about: edited lines, or a rule that is switched off.

use raft_core::{Edits, Features, Line, Rule, Rules};
use sim::{Move, Scenario};

use trace::edits::own_text;

/// The way in which the nodes differ from Raft.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Subject<'a> {
    Edited(&'a Edits),
    Without(Rule),
}

impl Subject<'_> {
    /// Returns a run of such nodes with empty disks, for moves to follow.
    pub(crate) fn for_moves(self, nodes: u8, features: Features) -> Scenario {
        match self {
            Subject::Edited(edits) => Scenario::for_moves(nodes, features, None).edited(edits),
            Subject::Without(rule) => Scenario::for_moves(nodes, features, Some(rule)),
        }
    }
}

/// Returns the same run, which goes on after a wrong step.
pub(crate) fn up_to_harm(mut scenario: Scenario) -> Scenario {
    scenario.settings.runs_to_harm = scenario.settings.edits.is_empty();
    scenario
}

/// Returns the same run with Raft's lines and rules. An edited run keeps its checks, because one line is replaced by its own text.
pub(crate) fn with_raft(scenario: &Scenario) -> Scenario {
    let mut scenario = scenario.clone();
    scenario.settings.rules = Rules::default();
    for (_, next) in &mut scenario.moves {
        if let Move::TakeOver(rules, _) = next {
            *rules = Rules::default();
        }
    }
    match scenario.settings.edits.is_empty() {
        true => scenario,
        false => scenario.edited(&own_text(Line::VotesNeeded)),
    }
}
