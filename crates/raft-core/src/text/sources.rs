//! The source of each event.

use crate::{AppendRefusal, CommitHold, Event, FollowReason, IgnoreReason, Source, VoteRefusal};

impl Event {
    /// Returns the [`Source::place`] of the event.
    pub fn paper(&self) -> &'static str {
        self.source().place()
    }

    /// Returns the place that explains the event.
    pub fn source(&self) -> Source {
        match self {
            Event::Leadership(event) => event.source(),
            Event::Membership(event) => event.source(),
            Event::BecamePreCandidate { .. } => Source::PreVote,
            Event::BecameFollower { reason: FollowReason::NoMajority { .. }, .. } => Source::CheckQuorum,
            Event::BecameFollower { reason: FollowReason::Removed, .. } => Source::Members,
            Event::VoteRefused { reason: VoteRefusal::HearsLeader { .. }, .. } => Source::Members,
            Event::BecameFollower {
                reason: FollowReason::SkippedTerm | FollowReason::Rejoins | FollowReason::RemovedEarly,
                ..
            }
            | Event::VoteRefused { reason: VoteRefusal::Rejoining, .. } => Source::FtQueue,
            Event::ElectionTimerSet { .. } | Event::ElectionTimedOut { .. } => Source::Elections,
            Event::BecameFollower { reason: FollowReason::Voted, .. } => Source::PreVote,
            Event::WriteOutlastedTimeout { .. } => Source::Timing,
            Event::ElectionPutOff { .. } | Event::SnapshotTooLarge { .. } | Event::PersistStale { .. } => {
                Source::FtQueue
            }
            Event::BecameFollower { reason: FollowReason::NewerTerm { .. }, .. } => Source::Terms,
            Event::BecameFollower { .. } | Event::BecameCandidate { .. } | Event::BecameLeader { .. } => Source::Roles,
            Event::VoteGranted { .. } => Source::Votes,
            Event::VoteRefused { reason: VoteRefusal::LogBehind { .. }, .. } => Source::ElectionRestriction,
            Event::VoteRefused { reason: VoteRefusal::StaleTerm { .. }, .. } => Source::Terms,
            Event::VoteRefused { .. } | Event::VoteCounted { .. } => Source::Elections,
            Event::AppendRefused { reason: AppendRefusal::StaleTerm { .. }, .. } => Source::Terms,
            Event::Appended { .. } | Event::Matched { .. } => Source::Replication,
            Event::Truncated { .. } | Event::AppendRefused { .. } | Event::Backtracked { .. } => Source::Repair,
            Event::CommitHeld { reason: CommitHold::OlderTerm { .. }, .. } => Source::EarlierTerms,
            Event::CommitAdvanced { .. } | Event::CommitHeld { .. } => Source::Commits,
            Event::Applied { .. } => Source::AppendEntries,
            Event::SnapshotTaken { .. } | Event::Compacted { .. } => Source::Snapshots,
            Event::SnapshotNeeded { .. } | Event::SnapshotInstalled { .. } => Source::InstallSnapshot,
            Event::PersistRequested { .. } | Event::PersistCompleted { .. } => Source::Summary,
            Event::ReadStarted { .. } | Event::ReadConfirmed { .. } => Source::Clients,
            Event::Ignored { reason: IgnoreReason::StaleTerm { .. }, .. } => Source::Terms,
            Event::Ignored {
                reason:
                    IgnoreReason::Malformed { .. }
                    | IgnoreReason::NotAMember
                    | IgnoreReason::ContradictsCommitted { .. }
                    | IgnoreReason::SecondLeader { .. }
                    | IgnoreReason::UnreadableSnapshot
                    | IgnoreReason::UnknownWrite { .. }
                    | IgnoreReason::RepeatedWrite { .. },
                ..
            } => Source::FtQueue,
            Event::Ignored { .. } => Source::Summary,
        }
    }
}
