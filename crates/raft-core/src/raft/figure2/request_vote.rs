//! Figure 2, *RequestVote RPC*: how a node decides about its vote (§5.2, §5.4.1).
//!
//! The numbers in the comments are those of the figure's two steps.

use crate::decisions::Decides;
use crate::raft::{Out, Raft, RoleState};
use crate::{Event, LogIndex, Machine, Message, NodeId, RequestVote, RequestVoteReply, Term, VoteRefusal};

impl<M: Machine> Raft<M> {
    /// Handles a candidate's request for this node's vote. If the candidate's term was higher, `receive` has adopted it.
    #[cold]
    pub(super) fn request_vote(&mut self, candidate: NodeId, request: &RequestVote, out: &mut Out<M>) {
        // Extension: a node that has lost its disk learns that this member exists.
        self.ask_stranger(candidate, request.last_log_index);

        let refusal = self.vote_refusal(candidate, request);
        match refusal {
            None => self.grant_vote(candidate, request, out),
            Some(reason) => self
                .reporter
                .report(out, Event::VoteRefused { candidate, term: request.term, reason }),
        }
        // Figure 2, followers: a granted vote restarts the timer, so that the candidate has time to win.
        if !matches!(self.role, RoleState::Leader(_)) && self.decider.restarts_timer(refusal.is_none()) {
            self.start_election_timer(out);
        }
        // The reply leaves when the vote is on the disk.
        let reply = RequestVoteReply { term: self.hard_state.term, granted: refusal.is_none() };
        self.send_once_durable(candidate, Message::RequestVoteReply(reply), LogIndex::ZERO);
    }

    /// Returns the reason to refuse the vote, or `None` if the candidate gets it.
    fn vote_refusal(&mut self, candidate: NodeId, request: &RequestVote) -> Option<VoteRefusal> {
        // Step 1 (§5.1): the candidate's term is over. We do not even remember our vote in it.
        if request.term < self.hard_state.term {
            return Some(VoteRefusal::StaleTerm { ours: self.hard_state.term });
        }

        // Extension: a node that hears its leader sees no need for an election.
        if let Some(leader) = self.protected_leader() {
            return Some(VoteRefusal::HearsLeader { leader });
        }

        // Step 2, first half (§5.2): one vote in each term. Any two majorities share a node, so at most one candidate can win:
        // Election Safety. A leader has given its vote to itself.
        let vote = self.hard_state.voted_for;
        if matches!(self.role, RoleState::Leader(_)) {
            if self.config.rules.leader_keeps_its_vote {
                return Some(VoteRefusal::Leading);
            }
        } else if !self.decider.is_vote_free(vote.is_some(), vote == Some(candidate)) {
            return Some(VoteRefusal::AlreadyVoted { voted_for: vote.unwrap_or(NodeId::NOBODY) });
        }

        self.log_refusal(request.last_log_index, request.last_log_term)
    }

    /// Returns the reason why a candidate whose log ends here may lack entries that this node has acknowledged.
    pub(crate) fn log_refusal(&mut self, their_last_index: LogIndex, their_last_term: Term) -> Option<VoteRefusal> {
        // Extension: a node that has lost its disk does not know what it has acknowledged.
        if self.must_rejoin_before_voting(their_last_term, their_last_index) {
            return Some(VoteRefusal::Rejoining);
        }

        // Step 2, second half (§5.4.1): the candidate's log must be at least as up to date as ours. A committed entry is on a
        // majority, and the winner needs a vote from that majority. So every leader has all committed entries: Leader Completeness.
        let (our_last_index, our_last_term) = self.log_to_compare();
        if self
            .decider
            .is_up_to_date(their_last_term.0, their_last_index.0, our_last_term.0, our_last_index.0)
        {
            return None;
        }
        Some(VoteRefusal::LogBehind { our_last_term, our_last_index, their_last_term, their_last_index })
    }

    /// Gives the candidate this node's vote in the current term.
    fn grant_vote(&mut self, candidate: NodeId, request: &RequestVote, out: &mut Out<M>) {
        debug_assert!(request.term == self.hard_state.term);
        // Step 2: remember the vote. The next flush writes it.
        self.hard_state.voted_for = Some(candidate);
        self.reporter
            .report(out, Event::VoteGranted { candidate, term: self.hard_state.term });

        // Extension: a vote ends the node's own pre-vote, and can admit a node that has lost its disk.
        self.after_vote(request, out);
    }
}
