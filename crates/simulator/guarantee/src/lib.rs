//! The guarantees that checkers judge, for our own runs and for those of other Rafts.
//!
//! Each violation carries its [`Guarantee`] as a value. The name is only for people and for `--json`.

use serde::{Deserialize, Serialize};

/// A guarantee of Raft or of the queues. No checker judges all of them.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Guarantee {
    /// A term has at most one leader (figure 3).
    ElectionSafety,
    /// A node votes once in a term, across restarts (§5.2).
    OneVoteATerm,
    /// A node votes only for a log that is at least as up to date as its own (§5.4.1).
    NoVoteForAWorseLog,
    /// A leader only appends to its log (figure 3).
    LeaderAppendOnly,
    /// Two logs with the same entry agree on everything before it (figure 3).
    LogMatching,
    /// A leader commits only entries that a majority has (§5.3).
    CommitByMajority,
    /// A leader has every entry that was committed in earlier terms (figure 3).
    LeaderCompleteness,
    /// No two nodes commit or apply different entries at the same index (figure 3).
    StateMachineSafety,
    /// A committed entry is on the disks of a majority, and stays there.
    CommittedIsDurable,
    /// A node flushes before it acknowledges or votes (figure 2).
    AcknowledgedIsDurable,
    /// A restarted node has everything it flushed, or refuses to start.
    RecoveredWhole,
    /// Term, commit index, applied index and the match indexes of a leader never decrease; applied ≤ committed ≤ length
    /// of the log.
    Monotonic,
    /// A write is applied once, however often it is sent (§8).
    AppliedOnce,
    /// The answers to clients are those of a single machine, one operation after the other (§8).
    Linearizable,
    /// Every pushed item comes out once, in its order.
    ItemsAccounted,
    /// Without faults, the cluster elects a leader, agrees and answers its clients.
    Converges,
    /// Ten election timeouts after the last fault, the cluster has had a leader that a majority follows. Split votes add time.
    ElectsInTime,
    /// A healthy majority commits within 30 configured election timeouts, whatever faults the other nodes have.
    CommitsInTime,
    /// A pre-vote changes no term, and a leader grants none (dissertation 9.6, 4.2.3).
    LeaderStays,
    /// A leader has the votes of every majority that its configuration needs, and leaves when it is removed (§6).
    LedByMandate,
    /// A node uses the last configuration of its log (§6).
    MembersFollowLog,
    /// A leader appends a configuration only after it has committed the previous one, and an entry of its own term
    /// (dissertation 4.1, and its errata).
    OneChangeAtATime,
    /// A node that has all rules takes no step that a rule forbids.
    StepsFollowRules,
}

impl Guarantee {
    /// Reports whether this is a direct check of a rule, whose violation need not have done harm.
    pub fn is_direct(self) -> bool {
        matches!(
            self,
            Guarantee::LeaderStays
                | Guarantee::LedByMandate
                | Guarantee::MembersFollowLog
                | Guarantee::OneChangeAtATime
                | Guarantee::StepsFollowRules
        )
    }

    /// Returns the name that commands, tables and the page use.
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
            Guarantee::CommittedIsDurable => "Committed is Durable",
            Guarantee::AcknowledgedIsDurable => "Acknowledged is Durable",
            Guarantee::RecoveredWhole => "Recovered Whole",
            Guarantee::Monotonic => "Monotonic",
            Guarantee::AppliedOnce => "Applied Once",
            Guarantee::Linearizable => "Linearizable",
            Guarantee::ItemsAccounted => "Items Accounted",
            Guarantee::Converges => "Converges",
            Guarantee::ElectsInTime => "Elects in Time",
            Guarantee::CommitsInTime => "Commits in Time",
            Guarantee::LeaderStays => "Leader Stays",
            Guarantee::LedByMandate => "Leader Has a Mandate",
            Guarantee::MembersFollowLog => "Members Follow the Log",
            Guarantee::OneChangeAtATime => "One Change at a Time",
            Guarantee::StepsFollowRules => "Steps Follow the Rules",
        }
    }
}
