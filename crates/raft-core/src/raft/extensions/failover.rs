//! Starts an election early when the connection from the leader closes, as it does when the leader's process ends.
//!
//! A closed connection proves nothing, so it only starts a pre-vote. If the leader is alive, the nodes that still hear it refuse.

use std::cmp::Reverse;

use rand::RngExt;

use crate::raft::{Out, Raft};
use crate::{Duration, Machine, NodeId};

/// The range of the election timeouts has room for this many turns. A turn should suffice for a pre-vote and a vote.
const TURNS: u64 = 10;

impl<M: Machine> Raft<M> {
    /// Handles a closed connection. The followers of this peer stop protecting it, and stand one after the other.
    #[cold]
    pub(crate) fn disconnected(&mut self, peer: NodeId, out: &mut Out<M>) {
        // The pre-votes of basic peers are taken for granted, so they could not protect a leader that is alive.
        let can_ask = self.options.features.pre_vote && !self.options.has_basic_peers();
        if self.leader != Some(peer) || peer == self.config.id || !can_ask {
            return;
        }
        self.delays.leader_heard = None;
        if !self.may_stand() {
            return;
        }
        // All followers notice the closed connection at the same time. Without an order, they would often split their votes.
        let order = |id: NodeId| (Reverse(self.options.priority(id)), id);
        let is_before = |id: &NodeId| *id != peer && order(*id) < order(self.config.id);
        let position = self.members.in_force.voters().filter(is_before).count() as u64;
        let timing = self.config.timing;
        let turn = (timing.election_max.0 - timing.election_min.0) / TURNS;
        // Even the first waits a moment, until the others have noticed it too.
        let timeout = turn
            .saturating_mul(position)
            .saturating_add(self.rng.random_range(turn / 5..=turn / 2));
        self.shorten_election_timer(Duration(timeout), out);
    }
}
