//! Checks the guarantees of Raft and of the queues.
//!
//! - [`Checker`] examines each touched node after every event: its log, its messages and its disk.
//! - [`HistoryChecker`] decides whether the clients' answers are linearizable. It tries the order of the log first,
//!   then decides from the calls alone.
//! - A third checker finds the first [`WrongStep`], before it does harm.
//!
//! Every check looks from outside, at what nodes show, send and write, and at what clients asked and received. None
//! shares logic with the core: no elections, no replication progress, no commit rule.

mod accounting;
mod by_write;
mod history;
mod history_checker;
mod linearizability;
mod log_order;
mod lost_writes;
mod safety;
mod sessions;
mod steps;
mod storage_loss;
mod voters;
mod window;

use std::fmt;

use raft_core::{Instant, NodeId};

pub use accounting::{Accounts, Items};
pub use history::{Call, CallId, History, Returned};
pub(crate) use history_checker::CLOCKS_DIFFER;
pub use history_checker::{HistoryChecker, Judged};
pub use linearizability::{Verdict, Window, judge};
pub(crate) use lost_writes::LostWrites;
pub use lost_writes::{LostWrite, is_write_lost};
pub use safety::{Checker, KnownCommit};
pub(crate) use steps::StepChecker;
pub use steps::WrongStep;
pub(crate) use storage_loss::LossKind;
pub(crate) use voters::{ConfigurationKey, Voters};

/// A guarantee that the checkers enforce.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Property {
    /// A term has at most one leader (figure 3).
    ElectionSafety,
    /// A node votes once in a term, across restarts (§5.2).
    OneVoteATerm,
    /// A leader only appends to its log (figure 3).
    LeaderAppendOnly,
    /// Two logs with the same entry agree on everything before it (figure 3).
    LogMatching,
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
    /// The answers to clients are those of a single queue on one machine, one operation after the other (§8).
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
    /// (dissertation 4.1).
    OneChangeAtATime,
    /// A node that has all rules takes no [`WrongStep`].
    StepsFollowRules,
}

/// A violated guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The guarantee.
    pub property: Property,
    /// The instant at which it was found, in virtual time.
    pub at: Instant,
    /// The time of the first call that cannot be explained, if the violation is about calls.
    pub since: Option<Instant>,
    /// The node that violated it, if it was a single one.
    pub node: Option<NodeId>,
    /// What happened. The first clause, up to `:` or `;`, says what kind of violation it is ([`Violation::identity`]).
    pub detail: String,
}

/// What a violation has in common with the same violation in a reduced run: more than the guarantee's name, but no
/// times, terms and log indexes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The guarantee.
    pub property: Property,
    /// The node that violated it, if it was a single one.
    pub node: Option<NodeId>,
    /// The first clause of the detail, with `#` for each number.
    pub kind: String,
}

impl Violation {
    /// Returns what identifies this violation in a reduced run.
    pub fn identity(&self) -> Identity {
        let clause = self.detail.split([':', ';']).next().unwrap_or_default();
        let mut kind = String::with_capacity(clause.len());
        for letter in clause.chars() {
            let letter = if letter.is_ascii_digit() { '#' } else { letter };
            if !(letter == '#' && kind.ends_with('#')) {
                kind.push(letter);
            }
        }
        Identity {
            property: self.property,
            node: self.node,
            kind,
        }
    }
}

impl Property {
    /// Reports whether this is a direct check of a rule, whose violation need not have done harm.
    pub fn is_direct(self) -> bool {
        matches!(
            self,
            Property::LeaderStays
                | Property::LedByMandate
                | Property::MembersFollowLog
                | Property::OneChangeAtATime
                | Property::StepsFollowRules
        )
    }

    /// Returns the name that commands, tables and the page use.
    pub fn name(self) -> &'static str {
        match self {
            Property::ElectionSafety => "Election Safety",
            Property::OneVoteATerm => "One Vote a Term",
            Property::LeaderAppendOnly => "Leader Append-Only",
            Property::LogMatching => "Log Matching",
            Property::LeaderCompleteness => "Leader Completeness",
            Property::StateMachineSafety => "State Machine Safety",
            Property::CommittedIsDurable => "Committed is Durable",
            Property::AcknowledgedIsDurable => "Acknowledged is Durable",
            Property::RecoveredWhole => "Recovered Whole",
            Property::Monotonic => "Monotonic",
            Property::AppliedOnce => "Applied Once",
            Property::Linearizable => "Linearizable",
            Property::ItemsAccounted => "Items Accounted",
            Property::Converges => "Converges",
            Property::ElectsInTime => "Elects in Time",
            Property::CommitsInTime => "Commits in Time",
            Property::LeaderStays => "Leader Stays",
            Property::LedByMandate => "Leader Has a Mandate",
            Property::MembersFollowLog => "Members Follow the Log",
            Property::OneChangeAtATime => "One Change at a Time",
            Property::StepsFollowRules => "Steps Follow the Rules",
        }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} violated at {}: {}", self.property.name(), self.at, self.detail)
    }
}

impl std::error::Error for Violation {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_violation_at_another_time_is_the_same_and_another_way_is_not() {
        let identity = |node: u8, at: u64, detail: &str| {
            let violation = Violation {
                property: Property::RecoveredWhole,
                at: Instant(at),
                since: None,
                node: Some(NodeId(node)),
                detail: detail.to_owned(),
            };
            violation.identity()
        };
        let one = identity(
            3,
            7,
            "Node 3 restarted in term 1 with entries up to 30; this is not what it had flushed",
        );
        assert_eq!(
            one,
            identity(
                3,
                99,
                "Node 3 restarted in term 12 with entries up to 0; this is not what it had flushed"
            )
        );
        assert_ne!(
            one,
            identity(
                2,
                7,
                "Node 2 restarted in term 1 with entries up to 30; this is not what it had flushed"
            )
        );
        assert_ne!(one, identity(3, 7, "Node 3 lost entry 30"));
    }
}
