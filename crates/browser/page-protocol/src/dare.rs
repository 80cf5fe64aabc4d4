//! A *dare* is a challenge in turns: one rule of Raft is off, and a visitor tries to harm their own queue. Time stands between the moves.

use raft_core::{Instant, LogIndex, Rule, Term};
use serde::{Deserialize, Serialize};

use crate::Harm;

/// The dares of the gallery from easy to hard: the rule that is off, and the name of the file.
pub const DARES: [(Rule, &str); 5] = [
    (Rule::FullMajority, "half-is-enough"),
    (Rule::DeduplicateInMachine, "push-once-get-two"),
    (Rule::CompareLogsBeforeVoting, "elect-the-wrong-node"),
    (Rule::WaitForFsync, "lose-an-acknowledged-push"),
    (Rule::CommitOwnTermOnly, "overwrite-a-majority"),
];

/// Returns the name of the dare that does without this rule.
pub fn dare_without(rule: Rule) -> Option<&'static str> {
    DARES.iter().find(|(own, _)| *own == rule).map(|(_, name)| *name)
}

/// Where a dare stands after the last move.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DareView {
    /// The rule that is off.
    pub rule: Rule,
    /// The instant of the prepared position. All moves come later.
    pub began: Instant,
    /// The instant at which time waits.
    pub stands_at: Instant,
    /// Why it waits there. `None`: nothing moves any more.
    pub prompt: Option<String>,
    /// The most moves.
    pub moves_max: u32,
    /// The hints, from the mildest to the whole solution.
    pub hints: Vec<String>,
    /// The item whose push the cluster has confirmed last, or the one that is harmed.
    pub confirmed: Option<i64>,
    /// The harm that has won the dare.
    pub harm: Option<Harm>,
    /// The index and the term of the entry that a lost item had.
    pub lost_entry: Option<(LogIndex, Term)>,
    /// Whether the moves are those of *Show me*.
    pub is_solution: bool,
}
