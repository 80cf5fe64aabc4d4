//! Changes to a leader that Raft never makes. A person makes them to see what follows.

use super::{Raft, RoleState};
use crate::{FollowReason, Instant, LogIndex, Machine, NodeId, Outbox};

impl<M: Machine> Raft<M> {
    /// Overwrites a leader's `nextIndex` for a follower, as a fault of its memory would. The index is limited to the log. This breaks no
    /// guarantee, because the follower checks the previous entry of each append.
    pub fn set_next_index(&mut self, follower: NodeId, index: LogIndex) {
        if let RoleState::Leader(leader) = &mut self.role
            && let Some(position) = leader.position(follower)
        {
            let progress = &mut leader.progress[position];
            progress.next_index = index.min(self.log.last_index().next()).max(LogIndex(1));
            leader.peers[position].probe(progress);
        }
    }

    /// Makes a leader step down that is no voter of its configuration, without waiting for the commit of that configuration. Call
    /// [`Raft::flush`] afterwards. This breaks no guarantee, but the change of the members can then take for ever.
    pub fn step_down_early(&mut self, now: Instant, out: &mut Outbox<M::Command, M::Output>) {
        if matches!(self.role, RoleState::Leader(_)) && !self.is_voter() {
            self.now = self.now.max(now);
            self.step_down(FollowReason::RemovedEarly, out);
        }
    }
}
