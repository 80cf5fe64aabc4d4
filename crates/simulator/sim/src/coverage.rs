//! Counts the faults that took effect. A fault counts only if a client's command is committed after it, while there are
//! still faults: a cluster that does nothing shows nothing.

use raft_core::{
    Event, Feature, FollowReason, LeadershipEvent, MembershipEvent, NodeId, Options, PRIORITY_DEFAULT, RejoinEnd,
    TransferReason,
};

use crate::fault_kind::{FaultKind, FaultKinds};

/// How often each kind of fault, and each extension of Raft, took effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Coverage {
    counted: Counts,
    /// Faults after which nothing has been committed yet.
    open: Counts,
    is_open: bool,
    /// A count for each feature, and then one for priorities.
    extensions: [u64; PRIORITIES + 1],
}

/// A count for each kind of fault.
type Counts = [u64; FaultKind::ALL.len()];

const PRIORITIES: usize = Feature::ALL.len();
const NONE: Counts = [0; FaultKind::ALL.len()];

impl Default for Coverage {
    fn default() -> Coverage {
        Coverage { counted: NONE, open: NONE, is_open: false, extensions: [0; PRIORITIES + 1] }
    }
}

impl Coverage {
    /// Counts an event in which an extension made a difference.
    #[inline]
    pub(crate) fn note_event(&mut self, id: NodeId, options: &Options, event: &Event) {
        let extension = match event {
            Event::Leadership(LeadershipEvent::PreVoteAnswered { refusal: Some(_), .. }) => Feature::PreVote as usize,
            Event::BecameFollower { reason: FollowReason::NoMajority { .. }, .. } => Feature::CheckQuorum as usize,
            Event::Leadership(LeadershipEvent::TimeoutsStretched { cause: Some(_), .. }) => {
                Feature::StretchTimeouts as usize
            }
            Event::Leadership(LeadershipEvent::TransferStarted { reason, .. }) => match reason {
                TransferReason::StalledDisk(_) => Feature::LeaveStalledDisk as usize,
                TransferReason::Requested => return self.note(FaultKind::Transfer),
                TransferReason::Removed => return,
            },
            Event::Membership(MembershipEvent::ConfigurationAdopted { configuration, .. })
                if configuration.is_joint =>
            {
                Feature::ChangeMembers as usize
            }
            Event::Membership(MembershipEvent::RejoinEnded(RejoinEnd::CaughtUp)) => Feature::RejoinAsLearner as usize,
            Event::Leadership(LeadershipEvent::HeartbeatUnanswered) => Feature::QuietCommit as usize,
            Event::BecameLeader { .. } if options.priority(id) > PRIORITY_DEFAULT => PRIORITIES,
            _ => return,
        };
        self.extensions[extension] += 1;
    }

    /// Returns the name of each feature, and then `priorities`, with how often it took effect.
    pub fn of_extensions(&self) -> impl Iterator<Item = (&'static str, u64)> {
        Feature::ALL.iter().map(|feature| feature.name()).chain(["priorities"]).zip(self.extensions)
    }

    /// Records that a fault took effect.
    pub(crate) fn note(&mut self, kind: FaultKind) {
        self.open[kind as usize] += 1;
        self.is_open = true;
    }

    /// Records that a command was committed: all faults before it count.
    pub(crate) fn committed(&mut self) {
        if std::mem::take(&mut self.is_open) {
            for (sum, open) in self.counted.iter_mut().zip(&mut self.open) {
                *sum += std::mem::take(open);
            }
        }
    }

    /// Ends the phase with faults. Those after which nothing was committed do not count.
    pub(crate) fn close(&mut self) {
        self.is_open = false;
        self.open = NONE;
    }

    /// Records that several faults took effect.
    pub(crate) fn note_all(&mut self, kinds: FaultKinds) {
        if !kinds.is_empty() {
            kinds.iter().for_each(|kind| self.note(kind));
        }
    }

    /// Returns how often a kind of fault took effect.
    pub fn of(&self, kind: FaultKind) -> u64 {
        self.counted[kind as usize]
    }

    /// Returns how often any fault took effect.
    pub fn total(&self) -> u64 {
        self.counted.iter().sum()
    }

    /// Adds the counts of another run.
    pub fn add(&mut self, other: &Coverage) {
        let extensions = self.extensions.iter_mut().zip(other.extensions);
        for (sum, count) in self.counted.iter_mut().zip(other.counted).chain(extensions) {
            *sum += count;
        }
    }

    /// Returns the kinds of a set that never took effect.
    pub fn lacking(&self, of: FaultKinds) -> Vec<FaultKind> {
        of.iter().filter(|kind| self.of(*kind) == 0).collect()
    }
}
