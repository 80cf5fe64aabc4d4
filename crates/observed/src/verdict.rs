//! The guarantees, and the three answers about each.

use serde::{Deserialize, Serialize};

use crate::line::Line;

/// A guarantee that an observed run can show.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Guarantee {
    /// A term has at most one leader.
    ElectionSafety,
    /// A node votes for at most one candidate in a term.
    OneVoteATerm,
    /// A node votes only for a log that is at least as up to date as its own.
    NoVoteForAWorseLog,
    /// A leader never drops or replaces an entry of its own log.
    LeaderAppendOnly,
    /// Two logs with the same entry are equal up to it.
    LogMatching,
    /// A leader commits only entries that a majority has received.
    CommitByMajority,
    /// A leader has all entries that were committed in earlier terms.
    LeaderCompleteness,
    /// No two nodes commit or apply different entries at an index.
    StateMachineSafety,
    /// The term and the commit index of a running node never fall.
    Monotonic,
    /// Each call seems to take effect at one instant between its start and its end.
    Linearizable,
}

impl Guarantee {
    /// All guarantees, in the order of reports.
    pub const ALL: [Guarantee; 10] = [
        Guarantee::ElectionSafety,
        Guarantee::OneVoteATerm,
        Guarantee::NoVoteForAWorseLog,
        Guarantee::LeaderAppendOnly,
        Guarantee::LogMatching,
        Guarantee::CommitByMajority,
        Guarantee::LeaderCompleteness,
        Guarantee::StateMachineSafety,
        Guarantee::Monotonic,
        Guarantee::Linearizable,
    ];

    /// Returns its name. A guarantee that the simulator checks too has the same name there.
    pub fn name(self) -> &'static str {
        match self {
            Guarantee::ElectionSafety => "Election Safety",
            Guarantee::OneVoteATerm => "One Vote a Term",
            Guarantee::NoVoteForAWorseLog => "No Vote for a Worse Log",
            Guarantee::LeaderAppendOnly => "Leader Append-Only",
            Guarantee::LogMatching => "Log Matching",
            Guarantee::CommitByMajority => "Commit by Majority",
            Guarantee::LeaderCompleteness => "Leader Completeness",
            Guarantee::StateMachineSafety => "State Machine Safety",
            Guarantee::Monotonic => "Monotonic",
            Guarantee::Linearizable => "Linearizable",
        }
    }

    /// Returns what it promises, in one sentence.
    pub fn promise(self) -> &'static str {
        match self {
            Guarantee::ElectionSafety => "A term has at most one leader.",
            Guarantee::OneVoteATerm => "A node votes for at most one candidate in a term.",
            Guarantee::NoVoteForAWorseLog => "A node votes only for a log that is at least as up to date as its own.",
            Guarantee::LeaderAppendOnly => "A leader never drops or replaces an entry of its own log.",
            Guarantee::LogMatching => "Two logs with the same entry are equal up to this entry.",
            Guarantee::CommitByMajority => "A leader commits only entries that a majority has received.",
            Guarantee::LeaderCompleteness => "A leader has all entries that were committed in earlier terms.",
            Guarantee::StateMachineSafety => "No two nodes commit or apply different entries at the same index.",
            Guarantee::Monotonic => "The term and the commit index of a running node never fall.",
            Guarantee::Linearizable => "Each call seems to take effect at one instant between its start and its end.",
        }
    }

    /// Returns the name and the title of a rule of `raft-core` without which a run goes wrong in this way. No switch makes a leader drop its
    /// own entries.
    pub fn rule(self) -> (&'static str, &'static str) {
        match self {
            Guarantee::ElectionSafety => ("newer_term_steps_down", "step down for a newer term"),
            Guarantee::OneVoteATerm => ("vote_once", "vote once in a term"),
            Guarantee::NoVoteForAWorseLog | Guarantee::LeaderCompleteness => {
                ("compare_logs_before_voting", "compare logs before voting")
            }
            Guarantee::LeaderAppendOnly => ("refuse_stale_append", "refuse a leader of an old term"),
            Guarantee::LogMatching => ("check_previous_entry", "check the previous entry"),
            Guarantee::CommitByMajority => ("full_majority", "require more than half"),
            Guarantee::StateMachineSafety => ("commit_bounded_by_match", "commit only what matched"),
            Guarantee::Monotonic => ("ignore_old_snapshot", "ignore an old snapshot"),
            Guarantee::Linearizable => ("confirm_leadership_before_read", "ask a majority before a read"),
        }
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
