//! Pre-vote: a node asks whether it could win before it starts a term (dissertation 9.6).
//!
//! Neither the question nor the answer changes a term or a vote, so neither waits for the disk.

use serde::{Deserialize, Serialize};

use crate::raft::quorum::insert;
use crate::raft::{Out, Raft, RoleState};
use crate::{
    Delay, Event, IgnoreReason, Instant, LeadershipEvent, Machine, Message, NodeId, PreVote, PreVoteReply, VoteRefusal,
};

/// The answers that a pre-candidate has received.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) struct PreCandidate {
    /// The nodes that would vote for it, in ascending order.
    pub(crate) votes: Vec<NodeId>,
    /// When it became pre-candidate. Answers to earlier questions are about a leader that has come back since.
    pub(crate) since: Instant,
}

impl<M: Machine> Raft<M> {
    /// Makes the node a pre-candidate, and asks all voters.
    #[cold]
    pub(crate) fn ask_for_pre_votes(&mut self, out: &mut Out<M>) {
        let (mut votes, asked): (Vec<NodeId>, Vec<NodeId>) = self
            .other_voters()
            .into_iter()
            .partition(|id| self.options.is_basic_peer(*id));
        insert(&mut votes, self.config.id);
        if self.tally_votes(&votes).is_enough() && self.rejoining.is_none() {
            return self.campaign(Message::RequestVote, out);
        }
        let since = match &self.role {
            RoleState::PreCandidate(earlier) => earlier.since,
            _ => self.now,
        };
        self.role = RoleState::PreCandidate(PreCandidate { votes, since });
        self.leader = None;
        let term = self.hard_state.term;
        self.reporter.report(out, Event::BecamePreCandidate { term });
        self.start_election_timer(out);
        let request = PreVote {
            term,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
            asked_at: self.now,
        };
        for to in asked {
            self.released.push((to, Message::PreVote(request)));
        }
    }

    /// Answers whether the sender would get this node's vote in its next term.
    #[cold]
    pub(crate) fn pre_vote(&mut self, candidate: NodeId, request: PreVote, out: &mut Out<M>) {
        self.ask_stranger(candidate, request.last_log_index);
        let ours = self.hard_state.term;
        if request.term >= ours && !self.config.rules.pre_vote_keeps_term {
            self.adopt_term(request.term.next().min(crate::raft::TERM_MAX), candidate, out);
        }
        let refusal = (request.term < ours)
            .then_some(VoteRefusal::StaleTerm { ours })
            .or_else(|| self.heard_leader().map(|leader| VoteRefusal::HearsLeader { leader }))
            .or_else(|| self.log_refusal(request.last_log_index, request.last_log_term));
        self.reporter.report(
            out,
            Event::Leadership(LeadershipEvent::PreVoteAnswered { candidate, refusal }),
        );
        let reply =
            PreVoteReply { term: ours.max(request.term), granted: refusal.is_none(), asked_at: request.asked_at };
        self.released.push((candidate, Message::PreVoteReply(reply)));
        if request.term <= ours {
            self.inform_removed(candidate);
        }
    }

    /// Counts an answer, and starts the election if a majority would vote for this node.
    #[cold]
    pub(crate) fn pre_vote_reply(&mut self, voter: NodeId, reply: PreVoteReply, out: &mut Out<M>) {
        let is_current = |asking: &PreCandidate| {
            (asking.since..=self.now).contains(&reply.asked_at) && reply.term == self.hard_state.term
        };
        if !matches!(&self.role, RoleState::PreCandidate(asking) if is_current(asking)) {
            return self.ignore(voter, IgnoreReason::Outdated, out);
        }
        let took = self.now.since(reply.asked_at);
        self.measured(Delay::RoundTrip, took, out);
        let is_fresh = took <= self.longest_timeout();
        let RoleState::PreCandidate(asking) = &mut self.role else {
            return;
        };
        if !is_fresh || (reply.granted && !insert(&mut asking.votes, voter)) {
            return self.ignore(voter, IgnoreReason::Outdated, out);
        }
        let tally = self.tally_votes(self.votes());
        let (granted, votes, needed) = (reply.granted, tally.count, tally.needed);
        self.reporter.report(
            out,
            Event::Leadership(LeadershipEvent::PreVoteCounted { voter, granted, votes, needed }),
        );
        // A founder that may have lost its disk may also have voted in the next term already.
        if tally.is_enough() && self.rejoining.is_none() {
            self.campaign(Message::RequestVote, out);
        }
    }

    /// Returns the leader that this node is, or that it has heard within the shortest election timeout (dissertation 4.2.3).
    ///
    /// That is the configured timeout, not the stretched one: no other node times out earlier, so the first candidate after a crash gets its votes.
    pub(crate) fn heard_leader(&self) -> Option<NodeId> {
        let is_recent = |(term, at)| term == self.hard_state.term && self.now < at + self.config.timing.election_min;
        let is_heard = matches!(self.role, RoleState::Leader(_)) || self.delays.leader_heard.is_some_and(is_recent);
        self.leader.filter(|_| is_heard && self.config.rules.no_vote_while_led)
    }
}
