//! A *dare* is a challenge in turns: one rule of Raft is off or a line is edited, and a visitor tries to harm their own queue. Time stands between the moves.

use std::fmt;

use raft_core::{Instant, LogIndex, Rule, Term};
use serde::{Deserialize, Serialize};

use crate::{ChangeOfRaft, Harm};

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
    /// The rule that is off, or the edits.
    pub change: ChangeOfRaft,
    /// The instant of the prepared position. All moves come later.
    pub began: Instant,
    /// The instant at which time waits.
    pub stands_at: Instant,
    /// The text of the line `hold:` at which it waits. `None`: nothing moves any more.
    pub prompt: Option<String>,
    /// What matters most in the cluster at that hold, or the stall that has won the dare.
    pub position: Option<Position>,
    /// The most moves.
    pub moves_max: u32,
    /// The hints, from the mildest to the whole solution.
    pub hints: Vec<String>,
    /// The item whose push the cluster has confirmed last, or the one that is harmed.
    pub confirmed: Option<i64>,
    /// The harm to the client that the stop shows, once the dare is won.
    pub harm: Option<Harm>,
    /// The index and the term of the entry that a lost item had.
    pub lost_entry: Option<(LogIndex, Term)>,
    /// Whether a pop has followed the win. Other items can stand before the one that shows the harm.
    pub has_popped: bool,
    /// Whether the moves are those of *Show me*.
    pub is_solution: bool,
}

impl DareView {
    /// Returns the rule that is off, unless the dare has edits.
    pub fn rule(&self) -> Option<Rule> {
        match self.change {
            ChangeOfRaft::Without(rule) => Some(rule),
            ChangeOfRaft::Edits(_) => None,
        }
    }

    /// Reports whether the stop shows the harm or the stall that has won the dare.
    pub fn shows_win(&self) -> bool {
        self.harm.is_some() || self.position == Some(Position::Stalled)
    }
}

/// A statement about the cluster at a stop. `Display` says it in English.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[expect(missing_docs, reason = "the comment of each variant explains its fields")]
pub enum Position {
    /// The push of the item is confirmed. The network is cut, and each side has a leader.
    Divided { item: i64 },
    /// The push of the item is confirmed, and so many of all nodes have it on their disks.
    Confirmed { item: i64, disks: usize, all: usize },
    /// The push of the item is confirmed, but it is in no node's memory, and on no disk.
    Vanished { item: i64 },
    /// The push of the item has no answer, and so many of all nodes have it on their disks.
    Unanswered { item: i64, disks: usize, all: usize },
    /// No running node is a leader.
    NoLeader,
    /// A link is cut.
    Cut,
    /// A majority on the client's side runs and is connected, but the last call has no answer.
    Stalled,
}

impl fmt::Display for Position {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Position::Divided { item } => format!("{item} is confirmed, and each side has a leader."),
            Position::Confirmed { item, disks, all } => {
                format!("You have your “ok” for {item}. It is on {disks} of {all} disks.")
            }
            Position::Vanished { item } => format!("You have your “ok” for {item}, but no log has it any more."),
            Position::Unanswered { item, disks, all } => {
                format!("{item} is on {disks} of {all} disks, but you have no answer yet.")
            }
            Position::NoLeader => "No node leads.".to_owned(),
            Position::Cut => "The network is cut.".to_owned(),
            Position::Stalled => "A majority runs and is connected, but you get no answer.".to_owned(),
        })
    }
}
