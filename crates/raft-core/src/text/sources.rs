//! The place in the paper or the dissertation that explains each event.

use crate::{AppendRefusal, CommitHold, Event, FollowReason, IgnoreReason, VoteRefusal};

impl Event {
    /// Returns the section or figure that explains the event, in the paper by Ongaro and Ousterhout, *In Search of an
    /// Understandable Consensus Algorithm* (extended version), or in Ongaro's dissertation. Returns `not in the paper` for an
    /// addition of FTQueue.
    pub fn paper(&self) -> &'static str {
        match self {
            Event::Leadership(event) => event.paper(),
            Event::Membership(event) => event.paper(),
            Event::BecamePreCandidate { .. } => "dissertation 9.6",
            Event::BecameFollower { reason: FollowReason::NoMajority { .. }, .. } => "dissertation 6.2",
            Event::BecameFollower { reason: FollowReason::Removed | FollowReason::RemovedEarly, .. } => {
                "dissertation 4.2.2"
            }
            Event::VoteRefused { reason: VoteRefusal::HearsLeader { .. }, .. } => "dissertation 4.2.3",
            Event::BecameFollower { reason: FollowReason::SkippedTerm, .. }
            | Event::VoteRefused { reason: VoteRefusal::Rejoining, .. } => "dissertation 3.8",
            Event::ElectionTimerSet { .. } | Event::ElectionTimedOut { .. } => "§5.2",
            Event::ElectionPutOff { .. } | Event::WriteOutlastedTimeout { .. } => "§5.6",
            Event::BecameFollower { reason: FollowReason::NewerTerm { .. }, .. } => "§5.1",
            Event::BecameFollower { .. } | Event::BecameCandidate { .. } | Event::BecameLeader { .. } => {
                "§5.2, figure 4"
            }
            Event::VoteGranted { .. } => "§5.2, §5.4.1",
            Event::VoteRefused { reason: VoteRefusal::LogBehind { .. }, .. } => "§5.4.1",
            Event::VoteRefused { reason: VoteRefusal::StaleTerm { .. }, .. } => "§5.1",
            Event::VoteRefused { .. } | Event::VoteCounted { .. } => "§5.2",
            Event::AppendRefused { reason: AppendRefusal::StaleTerm { .. }, .. } => "§5.1",
            Event::Appended { .. } | Event::Matched { .. } => "§5.3",
            Event::Truncated { .. } | Event::AppendRefused { .. } | Event::Backtracked { .. } => "§5.3, figure 7",
            Event::CommitHeld { reason: CommitHold::OlderTerm { .. }, .. } => "§5.4.2, figure 8",
            Event::CommitAdvanced { .. } | Event::CommitHeld { .. } => "§5.3, §5.4.2",
            Event::Applied { .. } => "§5.3, figure 2",
            Event::SnapshotTaken { .. } | Event::SnapshotTooLarge { .. } | Event::Compacted { .. } => "§7, figure 12",
            Event::SnapshotNeeded { .. } | Event::SnapshotInstalled { .. } => "§7, figure 13",
            Event::PersistRequested { .. } | Event::PersistCompleted { .. } | Event::PersistStale { .. } => "figure 2",
            Event::ReadStarted { .. } | Event::ReadConfirmed { .. } => "§8",
            Event::Ignored { reason: IgnoreReason::StaleTerm { .. }, .. } => "§5.1",
            Event::Ignored {
                reason:
                    IgnoreReason::Malformed { .. }
                    | IgnoreReason::UnreadableSnapshot
                    | IgnoreReason::UnknownWrite { .. }
                    | IgnoreReason::RepeatedWrite { .. },
                ..
            } => "not in the paper",
            Event::Ignored { .. } => "figure 2",
        }
    }
}
