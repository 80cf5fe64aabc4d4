//! Figure 2, *Rules for Servers*: the rules for all servers, for followers and for candidates (§5.1, §5.2).

use crate::decisions::Decides;
use crate::raft::candidate::Candidate;
use crate::raft::proposals::answer_proposal;
use crate::raft::quorum::Decision;
use crate::raft::{Out, Raft, RoleState, TERM_MAX};
use crate::{
    APPLY_ENTRIES_MAX, Event, FollowReason, IgnoreReason, LogIndex, Machine, Message, NodeId, Payload, RequestVote,
    RequestVoteReply, Term,
};

/// All servers.
impl<M: Machine> Raft<M> {
    /// Applies committed entries to the machine.
    #[inline(never)]
    pub(crate) fn apply(&mut self, out: &mut Out<M>) {
        debug_assert!(self.log.base() <= self.last_applied && self.commit_index <= self.log.last_index());
        // After a restart the backlog can be long, and the node must still answer its peers in time. So a step applies only a
        // part, and `deadline` asks for the next step at once.
        let first = self.last_applied.next();
        let backlog = self.commit_index.0.saturating_sub(self.last_applied.0);
        let count = backlog.min(APPLY_ENTRIES_MAX as u64) as usize;

        // Figure 2 (§5.3): apply each committed entry once, in the order of the log. All nodes have the same committed entries, so
        // their machines pass through the same states: State Machine Safety.
        for entry in self.log.tail(first).iter().take(count) {
            self.last_applied.0 += 1;
            let output = match &entry.payload {
                Payload::Command(command) => Some(self.machine.apply(self.last_applied, command)),
                Payload::NoOp | Payload::Configuration(_) => None,
            };
            // Figure 2, leaders: the client gets its answer only now, when no crash can undo the command.
            answer_proposal(&mut self.proposals, self.last_applied, entry, output, self.leader, out);
        }

        if self.last_applied >= first {
            self.reporter
                .report(out, Event::Applied { first, last: self.last_applied });
        }
    }

    /// Handles a message of another node.
    #[inline(never)]
    pub(crate) fn receive(&mut self, from: NodeId, message: Message<M::Command>, out: &mut Out<M>) {
        // A message that no correct member can have sent changes nothing, not even the term.
        if let Some(reason) = self.message_refusal(from, &message) {
            return self.ignore(from, reason, out);
        }

        // Figure 2 (§5.1): a higher term in any request or reply shows that this node is out of date.
        // Extension: a few questions change no term.
        if message.term() > self.hard_state.term && !self.keeps_term_despite(&message) {
            self.adopt_term(message.term(), from, out);
        } else if message.term() <= self.hard_state.term && !self.edits().is_empty() {
            self.heed_known_term(message.term(), from, out);
        }

        match message {
            // Figure 2, followers: answer candidates and leaders. The other roles answer by the same rules.
            Message::RequestVote(request) => self.request_vote(from, &request, out),
            Message::AppendEntries(append) => self.append_entries(from, append, out),
            Message::RequestVoteReply(reply) => self.request_vote_reply(from, &reply, out),
            Message::AppendEntriesReply(reply) => self.append_entries_reply(from, &reply, out),

            // Extension: the other messages are not in figure 2.
            Message::InstallSnapshot(part) => self.install_snapshot(from, part, out),
            Message::InstallSnapshotReply(reply) => self.install_snapshot_reply(from, &reply, out),
            Message::PreVote(request) => self.pre_vote(from, request, out),
            Message::PreVoteReply(reply) => self.pre_vote_reply(from, reply, out),
            Message::TimeoutNow { term } => self.timeout_now(from, term, out),
            Message::RequestVoteNow(request) => self.request_vote(from, &request, out),
            Message::Rejoin(request) => self.rejoin(from, request, out),
            Message::RejoinReply(reply) => self.rejoin_reply(from, *reply, out),
        }
    }

    /// Adopts the higher term of a message, and becomes a follower.
    #[cold]
    pub(crate) fn adopt_term(&mut self, term: Term, from: NodeId, out: &mut Out<M>) {
        debug_assert!(term > self.hard_state.term || term == TERM_MAX);
        // Figure 2 (§5.1): enter the term as a follower that has not voted.
        let (theirs, ours) = (term.0, self.hard_state.term.0);
        let vote = self
            .hard_state
            .voted_for
            .filter(|_| !self.decider.forgets_vote(theirs, ours));
        self.enter_term(term, vote);
        if !self.decider.steps_down(theirs, ours) && self.keeps_role_without_rule() {
            return;
        }
        let was_leader = matches!(self.role, RoleState::Leader(_));
        self.become_follower(None, FollowReason::NewerTerm { from }, out);

        // A leader had no election timer. That of the others runs on: a higher term alone is no sign of a leader.
        if was_leader {
            self.start_election_timer(out);
        }
    }
}

/// Followers.
impl<M: Machine> Raft<M> {
    /// Makes the node a follower of this leader, or of none.
    pub(crate) fn become_follower(&mut self, leader: Option<NodeId>, reason: FollowReason, out: &mut Out<M>) {
        // Extension: only a leader can answer the reads that wait.
        self.fail_reads(out);
        self.role = RoleState::Follower;
        self.leader = leader;
        self.reporter.report(
            out,
            Event::BecameFollower { term: self.hard_state.term, leader, reason },
        );
    }

    /// Follows the leader of the current term, from which a message has arrived.
    pub(super) fn follow(&mut self, leader: NodeId, out: &mut Out<M>) {
        // Figure 2, candidates (§5.2): another node has won this term, so a candidate gives up. It keeps its vote, like any
        // follower: it would otherwise have a second one in this term.
        if self.leader != Some(leader) {
            self.become_follower(Some(leader), FollowReason::LeaderAppeared, out);
        }
        if !self.config.rules.vote_kept_in_term {
            self.hard_state.voted_for = None;
        }

        // Extension: the time between two heartbeats shows how long timeouts must be.
        self.note_leader_heard(out);
        // Figure 2, followers: the leader is alive, so no election is needed for another timeout.
        self.restart_election_timer();
    }

    /// Handles the end of the election timer of a follower or candidate.
    #[cold]
    pub(crate) fn election_timed_out(&mut self, out: &mut Out<M>) {
        // Extension: learners and nodes that have lost their disk do not stand.
        if !self.may_stand() {
            return self.stay_out_of_election(out);
        }
        // Not in the paper, where a write takes no time: the vote and the requests would wait behind an unfinished write.
        if self.waits_for_disk() {
            return self.put_off_election(out);
        }

        // Figure 2 (§5.2): a follower has heard no leader and given no vote for a whole timeout, so it takes the leader for dead. A
        // candidate has neither won nor lost, so the votes may be split. Both start an election. If they are wrong, it costs only time.
        self.reporter
            .report(out, Event::ElectionTimedOut { timeout: self.timer.timeout });
        if self.options.features.pre_vote {
            // Extension: the node first asks whether it could win, and then calls `campaign`.
            self.ask_for_pre_votes(out);
        } else {
            self.campaign(Message::RequestVote, out);
        }
    }
}

/// Candidates.
impl<M: Machine> Raft<M> {
    /// Starts an election. `ask` makes the message that requests a vote.
    pub(crate) fn campaign(&mut self, ask: fn(RequestVote) -> Message<M::Command>, out: &mut Out<M>) {
        if self.hard_state.term >= TERM_MAX {
            return self.start_election_timer(out); // There is no higher term.
        }

        // Figure 2 (§5.2): enter the next term, because the votes of this one may be given. Vote for ourselves. Draw a new random
        // timeout, so that candidates with split votes do not try again at the same time.
        let term = self.hard_state.term.next();
        self.enter_term(term, Some(self.config.id));
        self.role = RoleState::Candidate(Candidate::default());
        self.reporter.report(out, Event::BecameCandidate { term });
        self.start_election_timer(out);

        // Figure 2 (§5.4.1): ask all others for their votes. The request names our last entry, so that they can compare logs.
        let request = RequestVote { term, last_log_index: self.log.last_index(), last_log_term: self.log.last_term() };
        for to in self.other_voters() {
            // Extension: in old recorded runs, a peer may know only the paper's messages.
            let is_basic = self.options.is_basic_peer(to);
            let ask = if is_basic { Message::RequestVote } else { ask };
            self.send_once_durable(to, ask(request.clone()), LogIndex::ZERO);
        }
    }

    /// Counts the candidate's own vote as soon as it is durable, like any other vote.
    #[cold]
    pub(crate) fn count_own_vote(&mut self, out: &mut Out<M>) {
        let own = self.config.id;
        if let RoleState::Candidate(candidate) = &self.role
            && !candidate.has_answer_of(own, true)
            && self.hard_state_counts()
            && self.seats(own, Decision::Election) != 0
        {
            // Extension: the requests leave now, and the node measures how long the answers take.
            self.note_votes_asked();
            self.count_vote(own, true, out);
        }
    }

    /// Handles the answer of a voter.
    #[cold]
    fn request_vote_reply(&mut self, voter: NodeId, reply: &RequestVoteReply, out: &mut Out<M>) {
        // Extension: a vote that comes too late shows how much time the next election needs.
        self.measure_vote(reply.term, out);

        // §5.1: a vote counts only in its own term.
        let ours = self.hard_state.term;
        let reason = match &self.role {
            _ if !self.decider.counts_vote(reply.term.0, ours.0) => {
                IgnoreReason::StaleTerm { theirs: reply.term, ours }
            }
            // The network can repeat a message, and a voter must not count twice.
            RoleState::Candidate(candidate) if candidate.has_answer_of(voter, reply.granted) => IgnoreReason::Outdated,
            RoleState::Candidate(_) => return self.count_vote(voter, reply.granted, out),
            RoleState::Leader(_) => IgnoreReason::Outdated,
            RoleState::Follower | RoleState::PreCandidate(_) => IgnoreReason::NotAsked,
        };
        self.ignore(voter, reason, out);
    }

    /// Counts the answer of a voter, and makes the candidate leader if it has enough votes.
    fn count_vote(&mut self, voter: NodeId, granted: bool, out: &mut Out<M>) {
        // Extension: learners and removed nodes have no vote.
        if self.seats(voter, Decision::Election) == 0 {
            return self.ignore(voter, IgnoreReason::NotAsked, out);
        }
        if let RoleState::Candidate(candidate) = &mut self.role {
            candidate.record(voter, granted);
        }
        // `votes_needed` says how many votes are needed.
        let tally = self.tally_votes(self.votes());
        let (term, votes, needed) = (self.hard_state.term, tally.count, tally.needed);
        self.reporter
            .report(out, Event::VoteCounted { voter, term, granted, votes, needed });

        // Figure 2 (§5.2): the votes of a majority make a leader. It does not wait for the others, because they may be down.
        if tally.is_enough() {
            self.become_leader(out);
        }
    }
}
