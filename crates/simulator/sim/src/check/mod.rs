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
mod conflicts;
mod history;
mod history_checker;
mod linearizability;
mod log_order;
mod lost_writes;
mod model;
mod safety;
mod sessions;
mod steps;
mod storage_loss;
mod voters;
mod window;

use std::fmt;
use std::panic::Location;

use raft_core::{Instant, NodeId};
pub use trace::Guarantee;
use trace::ReportedViolation;

pub use accounting::{Accounts, Items};
pub(crate) use conflicts::Conflicts;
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

/// A violated guarantee.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Violation {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// The instant at which it was found, in virtual time.
    pub at: Instant,
    /// The time of the first call that cannot be explained, if the violation is about calls.
    pub since: Option<Instant>,
    /// The node that violated it, if it was a single one.
    pub node: Option<NodeId>,
    /// The check that failed. One guarantee can have several.
    pub check: CheckId,
    /// Whether a leader has committed an entry without a majority. That violates [`Guarantee::CommitByMajority`], too.
    pub is_minority_commit: bool,
    /// What happened, for a person.
    pub detail: String,
}

/// Names one check, by its place in the sources. It means nothing in another build, so no file stores it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CheckId(&'static Location<'static>);

impl CheckId {
    /// Returns the id of the check that calls this. A helper that several checks share needs `#[track_caller]`.
    #[track_caller]
    pub(crate) fn here() -> CheckId {
        CheckId(Location::caller())
    }
}

/// What a violation has in common with the same violation in a reduced run: more than the guarantee, but no times,
/// terms and log indexes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Identity {
    /// The guarantee.
    pub guarantee: Guarantee,
    /// The node that violated it, if it was a single one.
    pub node: Option<NodeId>,
    /// The check that failed.
    pub check: CheckId,
}

impl Violation {
    /// Creates the violation that the calling check has found.
    #[track_caller]
    pub fn new(guarantee: Guarantee, at: Instant, node: Option<NodeId>, detail: String) -> Violation {
        Violation { guarantee, at, since: None, node, check: CheckId::here(), is_minority_commit: false, detail }
    }

    /// Returns what identifies this violation in a reduced run.
    pub fn identity(&self) -> Identity {
        Identity { guarantee: self.guarantee, node: self.node, check: self.check }
    }

    /// Returns the parts that the page and the commands show.
    pub fn reported(&self) -> ReportedViolation {
        ReportedViolation { guarantee: self.guarantee, at: self.at, detail: self.detail.clone() }
    }
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.reported().fmt(f)
    }
}

impl std::error::Error for Violation {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_violation_at_another_time_is_the_same_and_another_way_is_not() {
        let restarts = |node: u8, at: u64, detail: &str| {
            Violation::new(Guarantee::RecoveredWhole, Instant(at), Some(NodeId(node)), detail.to_owned()).identity()
        };
        let one = restarts(3, 7, "Node 3 restarted in term 1 with entries up to 30");
        assert_eq!(one, restarts(3, 99, "Node 3 restarted in term 12 with entries up to 0"));
        assert_ne!(one, restarts(2, 7, "Node 2 restarted in term 1 with entries up to 30"));
        let detail = "Node 3 lost entry 30".to_owned();
        let of_other_check = Violation::new(Guarantee::RecoveredWhole, Instant(7), Some(NodeId(3)), detail);
        assert_ne!(one, of_other_check.identity());
    }
}
