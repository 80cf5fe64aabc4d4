//! The additions to figure 2, mostly from Ongaro's dissertation. Each has a file. This one has the steps that several of them share.
//!
//! `figure2` marks each call of an extension with a comment that begins with `Extension:`.

pub(super) mod check_quorum;
mod failover;
pub(super) mod joint_consensus;
pub(super) mod leader_transfer;
pub(super) mod pre_vote;
mod quiet_commit;
pub(super) mod reads;
pub(super) mod timeouts;

use super::{Out, Raft, RoleState};
use crate::{Event, FollowReason, Machine, MembershipEvent, Message, RequestVote, Term};

impl<M: Machine> Raft<M> {
    /// Reports whether the node does not adopt the higher term of this message.
    #[cold]
    pub(super) fn keeps_term_despite(&self, message: &Message<M::Command>) -> bool {
        match message {
            Message::PreVote(_) | Message::Rejoin(_) => true,
            Message::RejoinReply(reply) => self.is_in_memory() && reply.term.epoch() > self.hard_state.term.epoch(),
            Message::RequestVote(_) => self.protected_leader().is_some(),
            _ => false,
        }
    }

    /// Handles the election timeout of a node that may not start a term.
    pub(super) fn stay_out_of_election(&mut self, out: &mut Out<M>) {
        let had_leader = self.leader.take().is_some();
        if had_leader {
            self.reporter.report(out, Event::Membership(MembershipEvent::StayedOut));
        }
        if self.is_in_memory() {
            self.show_copy_of_learner();
            self.recover_if_due(had_leader, out);
        }
        self.ask_to_rejoin();
        if self.stands_before_founding() {
            self.reporter
                .report(out, Event::ElectionTimedOut { timeout: self.timer.timeout });
            self.ask_for_pre_votes(out);
        } else {
            self.restart_election_timer();
        }
    }

    /// Draws the consequences of a vote that the node has just granted.
    pub(super) fn after_vote(&mut self, request: &RequestVote, out: &mut Out<M>) {
        self.note_vote_for_recovery(request.last_log_index);
        if matches!(self.role, RoleState::PreCandidate(_)) {
            self.become_follower(None, FollowReason::Voted, out);
        }
    }

    /// Carries out everything that an input has made possible in the extensions.
    #[inline]
    pub(super) fn settle_extensions(&mut self, out: &mut Out<M>) {
        if let RoleState::Leader(leader) = &self.role {
            let has_reads = !leader.reads.is_empty();
            if leader.awaits_rejoin {
                self.count_rejoined();
            }
            if has_reads {
                self.serve_reads(out);
            }
        } else if self.rejoining.is_some() {
            self.settle_rejoin(out);
        }
        if !self.leader_transfer.is_idle() {
            self.settle_transfer(out);
        }
        if !self.members.in_log.is_empty() {
            self.advance_change(out);
        }
    }

    /// Makes a leader a follower in its own term, and tells the clients that wait for it.
    pub(super) fn step_down(&mut self, reason: FollowReason, out: &mut Out<M>) {
        self.become_follower(None, reason, out);
        self.fail_uncommitted(out);
        self.start_election_timer(out);
    }

    /// Enters a higher term as a follower.
    pub(super) fn skip_to_term(&mut self, term: Term, out: &mut Out<M>) {
        self.enter_term(term, None);
        self.become_follower(None, FollowReason::SkippedTerm, out);
    }
}
