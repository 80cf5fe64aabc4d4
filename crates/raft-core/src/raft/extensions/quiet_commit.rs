//! Saves the answer to a heartbeat that only advances the commit index.
//!
//! The commit shows that a majority has just answered the leader. If the leader needs more from this node, its commit index stops, and the
//! node answers the next heartbeat.

use crate::raft::{Out, Raft};
use crate::{Event, LeadershipEvent, Machine, ReadRound};

impl<M: Machine> Raft<M> {
    /// Reports whether the node leaves such a heartbeat unanswered. It answers if reads wait for the heartbeat's round.
    #[inline]
    pub(crate) fn stays_quiet(&self, read_round: ReadRound, out: &mut Out<M>) -> bool {
        let is_quiet = self.options.features.quiet_commit && read_round == ReadRound::NONE;
        if is_quiet {
            self.reporter
                .report(out, Event::Leadership(LeadershipEvent::HeartbeatUnanswered));
        }
        is_quiet
    }
}
