//! The guarantees, and the three answers about each.

pub use guarantee::Guarantee;
use serde::{Deserialize, Serialize};

use crate::line::Line;

/// A guarantee that an observed run can show, with its texts.
#[derive(Clone, Copy, Debug)]
pub struct Observable {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// What it promises, in one sentence.
    pub statement: &'static str,
    /// The name and the title of a rule of `raft-core` without which a run goes wrong in this way. No switch makes a leader drop its own
    /// entries.
    pub rule: (&'static str, &'static str),
    /// Why it cannot be judged, if no line has allowed a check.
    pub(crate) missing: &'static str,
}

impl Observable {
    /// All such guarantees, in the order of reports.
    pub const ALL: [Observable; 10] = [
        Observable {
            guarantee: Guarantee::ElectionSafety,
            statement: "A term has at most one leader.",
            rule: ("newer_term_steps_down", "step down for a newer term"),
            missing: "No line shows a leader with its term.",
        },
        Observable {
            guarantee: Guarantee::OneVoteATerm,
            statement: "A node votes for at most one candidate in a term.",
            rule: ("vote_once", "vote once in a term"),
            missing: "No line shows a vote.",
        },
        Observable {
            guarantee: Guarantee::NoVoteForAWorseLog,
            statement: "A node votes only for a log that is at least as up to date as its own.",
            rule: ("compare_logs_before_voting", "compare logs before voting"),
            missing: "No vote shows the logs of voter and candidate.",
        },
        Observable {
            guarantee: Guarantee::LeaderAppendOnly,
            statement: "A leader never drops or replaces an entry of its own log.",
            rule: ("refuse_stale_append", "refuse a leader of an old term"),
            missing: "The lines do not show the entries of logs.",
        },
        Observable {
            guarantee: Guarantee::LogMatching,
            statement: "Two logs with the same entry are equal up to this entry.",
            rule: ("check_previous_entry", "check the previous entry"),
            missing: "The lines do not show the entries of logs.",
        },
        Observable {
            guarantee: Guarantee::CommitByMajority,
            statement: "A leader commits only entries that a majority has received.",
            rule: ("full_majority", "require more than half"),
            missing: "The files do not have commits together with all messages.",
        },
        Observable {
            guarantee: Guarantee::LeaderCompleteness,
            statement: "A leader has all entries that were committed in earlier terms.",
            rule: ("compare_logs_before_voting", "compare logs before voting"),
            missing: "The lines do not show a leader's log after an earlier commit.",
        },
        Observable {
            guarantee: Guarantee::StateMachineSafety,
            statement: "No two nodes commit or apply different entries at the same index.",
            rule: ("commit_bounded_by_match", "commit only what matched"),
            missing: "The lines do not show committed or applied entries.",
        },
        Observable {
            guarantee: Guarantee::Monotonic,
            statement: "The term and the commit index of a running node never fall.",
            rule: ("ignore_old_snapshot", "ignore an old snapshot"),
            missing: "The lines do not show each start of a node with its terms.",
        },
        Observable {
            guarantee: Guarantee::Linearizable,
            statement: "Each call seems to take effect at one instant between its start and its end.",
            rule: ("confirm_leadership_before_read", "ask a majority before a read"),
            missing: "The files have no calls of clients.",
        },
    ];

    /// Returns the texts of a guarantee, or `None` if no observed run can show it.
    pub fn of(guarantee: Guarantee) -> Option<Observable> {
        Observable::ALL.into_iter().find(|it| it.guarantee == guarantee)
    }
}

/// The answer about a guarantee. A later variant outweighs an earlier one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Verdict {
    /// The files cannot tell.
    Unknown,
    /// It holds in what the files show.
    Held,
    /// The files prove that it is broken.
    Broken,
}

impl Verdict {
    /// Returns the words for people.
    pub fn words(self) -> &'static str {
        match self {
            Verdict::Unknown => "cannot be judged",
            Verdict::Held => "held",
            Verdict::Broken => "broken",
        }
    }
}

/// The verdict on one guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Judgement {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// The answer.
    pub verdict: Verdict,
    /// The sentences that explain the answer. May be empty if it has held.
    pub text: String,
    /// Where it is broken. With [`Verdict::Unknown`]: where it only seems broken.
    pub finding: Option<Finding>,
}

/// A step that no correct Raft takes, even if it breaks no guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WrongStep {
    /// The rule of figure 2 of the paper, in one sentence.
    pub rule: String,
    /// The sentences that say what the node did.
    pub text: String,
    /// Where it did that.
    pub finding: Finding,
}

/// The place at which a run gets no further. It proves no bug.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Stall {
    /// The sentences that say which step fails, and where to look.
    pub text: String,
    /// Where it fails.
    pub finding: Finding,
}

/// The place at which a guarantee breaks.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finding {
    /// The instant.
    pub at_us: i64,
    /// The name of the node. A history may not say which node has answered.
    pub node: Option<String>,
    /// The lines that prove it. The first is that of the instant.
    pub lines: Vec<Line>,
}
