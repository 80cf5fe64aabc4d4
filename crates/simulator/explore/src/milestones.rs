//! What happened somewhere in a search. A search that never got to its subject would prove nothing about it.

use node::Replica;
use raft_core::{Event, FollowReason, LeadershipEvent, LogIndex, MembershipEvent, Payload, RejoinEnd, View};

/// A kind of step that a search can have.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Milestone {
    /// A node becomes leader.
    Election,
    /// A command is committed.
    Commit,
    /// A follower drops entries.
    Overwrite,
    /// A node starts again from its disk.
    Restart,
    /// A node wins a pre-vote.
    PreVote,
    /// A leader steps down because it hears no majority.
    StepDown,
    /// A former leader hears its successor.
    Transfer,
    /// The last configuration of a change is committed.
    Change,
    /// A follower installs a snapshot.
    Snapshot,
    /// A node that had no data may vote again.
    Rejoin,
    /// A node whose folder was put back goes on without a leader.
    GoOn,
}

impl Milestone {
    /// Returns the name in JSON, and a description.
    pub fn words(self) -> (&'static str, &'static str) {
        match self {
            Milestone::Election => ("election", "a leader is elected"),
            Milestone::Commit => ("commit", "a command is committed"),
            Milestone::Overwrite => ("overwrite", "a follower drops entries"),
            Milestone::Restart => ("restart", "a node restarts from its disk"),
            Milestone::PreVote => ("pre_vote", "a node wins a pre-vote"),
            Milestone::StepDown => ("step_down", "a leader without a majority steps down"),
            Milestone::Transfer => ("transfer", "a transfer succeeds"),
            Milestone::Change => ("change", "a change of the members is complete"),
            Milestone::Snapshot => ("snapshot", "a follower installs a snapshot"),
            Milestone::Rejoin => ("rejoin", "a node without data has caught up, and votes again"),
            Milestone::GoOn => ("go_on", "a node with an earlier folder goes on without a leader"),
        }
    }

    /// Returns the milestones of an event. `view` shows its node after the step.
    pub(crate) fn of(event: &Event, view: &View<'_, Replica>) -> Vec<Milestone> {
        let milestone = match *event {
            Event::BecameLeader { .. } => Milestone::Election,
            Event::CommitAdvanced { from, to, .. } => {
                let entries = (from.0 + 1..=to.0).filter_map(|index| view.entry(LogIndex(index)));
                let of_entry = entries.filter_map(|entry| match &entry.payload {
                    Payload::Command(_) => Some(Milestone::Commit),
                    Payload::Configuration(configuration) if !configuration.is_changing() => Some(Milestone::Change),
                    Payload::Configuration(_) | Payload::NoOp => None,
                });
                return of_entry.collect();
            }
            Event::Truncated { .. } => Milestone::Overwrite,
            Event::BecameFollower { reason: FollowReason::NoMajority { .. }, .. } => Milestone::StepDown,
            Event::Leadership(LeadershipEvent::PreVoteCounted { votes, needed, .. }) if votes >= needed => {
                Milestone::PreVote
            }
            Event::Leadership(LeadershipEvent::TransferSucceeded { .. }) => Milestone::Transfer,
            Event::SnapshotInstalled { .. } => Milestone::Snapshot,
            Event::Membership(MembershipEvent::RejoinEnded(RejoinEnd::CaughtUp)) => Milestone::Rejoin,
            _ => return Vec::new(),
        };
        vec![milestone]
    }
}
