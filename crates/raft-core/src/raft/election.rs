//! Leader election: terms, timers, votes (§5.2, §5.4.1).

use serde::{Deserialize, Serialize};

use super::quorum::{Decision, insert};
use super::{Out, Raft, RoleState, TERM_MAX};
use crate::{
    Delay, Duration, Event, FollowReason, HardState, IgnoreReason, Instant, LogIndex, Machine, MembershipEvent,
    Message, NodeId, RequestVote, RequestVoteReply, Term, VoteRefusal,
};

/// The running timer: the election timeout of a follower or candidate, or the heartbeat interval of a leader.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Timer {
    pub(super) deadline: Instant,
    pub(super) timeout: Duration,
    /// Whether the election timeout has passed, and the election waits for the disk.
    put_off: bool,
}

/// The answers that a candidate has received.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Candidate {
    /// The nodes that voted for it, in ascending order. The candidate itself is among them as soon as its own vote is durable.
    pub(super) votes: Vec<NodeId>,
    /// The nodes that refused their vote, in ascending order.
    refusals: Vec<NodeId>,
}

impl<M: Machine> Raft<M> {
    /// Starts the election timer with a new random timeout, and reports it as an event.
    pub(super) fn start_election_timer(&mut self, out: &mut Out<M>) {
        self.restart_election_timer();
        out.events.push(Event::ElectionTimerSet {
            timeout: self.timer.timeout,
        });
    }

    /// Starts the election timer with a new random timeout, without an event. Heartbeats use this, because their events would hide
    /// the others.
    #[inline]
    pub(super) fn restart_election_timer(&mut self) {
        let timeout = self.draw_timeout();
        self.timer = Timer {
            deadline: self.now + timeout,
            timeout,
            put_off: false,
        };
    }

    /// Lets the election timer end after `timeout`, unless it ends earlier anyway.
    pub(super) fn shorten_election_timer(&mut self, timeout: Duration, out: &mut Out<M>) {
        let deadline = self.now + timeout;
        if deadline < self.timer.deadline {
            (self.timer.deadline, self.timer.timeout) = (deadline, timeout);
            out.events.push(Event::ElectionTimerSet { timeout });
        }
    }

    /// Restarts the heartbeat timer.
    pub(super) fn start_heartbeat_timer(&mut self) {
        let timeout = self.config.timing.heartbeat;
        self.timer = Timer {
            deadline: self.now + timeout,
            timeout,
            put_off: false,
        };
    }

    /// Handles an election timeout: a voter becomes pre-candidate or candidate, unless a write is in progress.
    ///
    /// During a write, the node does not start a new term. Its vote for itself would have to wait for this write, and its requests
    /// for votes would wait with it. If the disk is slower than the timer, the next timeout would then drop these requests, again
    /// and again, and the node would never ask anyone for a vote.
    #[cold]
    pub(super) fn election_timed_out(&mut self, out: &mut Out<M>) {
        let timeout = self.timer.timeout;
        if !self.may_stand() {
            let had_leader = self.leader.take().is_some();
            if had_leader {
                out.events.push(Event::Membership(MembershipEvent::StayedOut));
            }
            if self.is_in_memory() {
                self.recover_if_due(had_leader, out);
            }
            self.ask_to_rejoin();
            return self.restart_election_timer();
        }
        if self.waits_for_disk() {
            out.events.push(Event::ElectionPutOff { timeout });
            self.timer.deadline = self.now + timeout;
            self.timer.put_off = true;
            return;
        }
        out.events.push(Event::ElectionTimedOut { timeout });
        if self.options.features.pre_vote {
            self.ask_for_pre_votes(out);
        } else {
            self.campaign(Message::RequestVote, out);
        }
    }

    /// Adjusts the election timer of a follower or candidate after a write has finished.
    ///
    /// - If a vote became durable, the node sends it only now. The timer restarts, so that the election has its full time.
    /// - If the timer ran out during the write and the host gave no tick, the host was busy with the write and did not process
    ///   messages either. The timer restarts, because a message of the leader may be waiting.
    /// - If the host did give a tick, no leader had sent a message. The node becomes candidate as soon as no write is in progress.
    pub(super) fn reset_timer_after_write(&mut self, hard_state_is_new: bool) {
        let voted = hard_state_is_new && self.hard_state.voted_for.is_some() && self.hard_state_counts();
        let missed = !self.timer.put_off && self.now >= self.timer.deadline;
        if voted || missed {
            self.timer.deadline = self.now + self.timer.timeout;
            self.timer.put_off = false;
        } else if self.timer.put_off && !self.waits_for_disk() {
            self.timer.deadline = self.now;
        }
    }

    /// Makes the node a candidate in a new term, and requests the votes of all other voters with this kind of message.
    pub(super) fn campaign(&mut self, kind: fn(RequestVote) -> Message<M::Command>, out: &mut Out<M>) {
        if self.hard_state.term >= TERM_MAX {
            return self.start_election_timer(out); // There is no higher term.
        }
        let term = self.hard_state.term.next();
        self.enter_term(term, Some(self.config.id));
        self.role = RoleState::Candidate(Candidate::default());
        out.events.push(Event::BecameCandidate { term });
        self.start_election_timer(out);

        let request = RequestVote {
            term,
            last_log_index: self.log.last_index(),
            last_log_term: self.log.last_term(),
        };
        for to in self.other_voters() {
            let kind = if self.options.basic_peers.contains(&to) {
                Message::RequestVote
            } else {
                kind
            };
            self.send_once_durable(to, kind(request.clone()), LogIndex::ZERO);
        }
    }

    /// Makes a leader a follower in its own term, and tells the clients that wait for it.
    pub(super) fn step_down(&mut self, reason: FollowReason, out: &mut Out<M>) {
        self.follow_nobody(reason, out);
        self.fail_uncommitted(out);
        self.start_election_timer(out);
    }

    /// Enters a higher term as a follower.
    pub(super) fn skip_to_term(&mut self, term: Term, out: &mut Out<M>) {
        self.enter_term(term, None);
        self.follow_nobody(FollowReason::SkippedTerm, out);
    }

    fn follow_nobody(&mut self, reason: FollowReason, out: &mut Out<M>) {
        self.leader = None;
        self.become_follower(out);
        out.events.push(Event::BecameFollower {
            term: self.hard_state.term,
            leader: None,
            reason,
        });
    }

    /// Adopts the higher term of a message, and becomes a follower.
    #[cold]
    pub(super) fn adopt_term(&mut self, term: Term, from: NodeId, out: &mut Out<M>) {
        self.enter_term(term, None);
        let was_leader = matches!(self.role, RoleState::Leader(_));
        let keeps_role = !self.config.rules.newer_term_steps_down
            && matches!(self.role, RoleState::Candidate(_) | RoleState::Leader(_));
        if keeps_role {
            self.leader = was_leader.then_some(self.config.id);
            return;
        }
        self.follow_nobody(FollowReason::NewerTerm { from }, out);
        if was_leader {
            self.start_election_timer(out);
        }
    }

    /// Follows the leader of the current term, from which a message has arrived, and restarts the election timer.
    pub(super) fn follow(&mut self, leader: NodeId, out: &mut Out<M>) {
        if self.leader != Some(leader) {
            let term = self.hard_state.term;
            self.become_follower(out);
            self.leader = Some(leader);
            let reason = FollowReason::LeaderAppeared;
            out.events.push(Event::BecameFollower {
                term,
                leader: Some(leader),
                reason,
            });
        }
        if !self.config.rules.vote_kept_in_term {
            self.hard_state.voted_for = None;
        }
        self.note_leader_heard(out);
        self.restart_election_timer();
    }

    /// Enters a higher term with this vote.
    fn enter_term(&mut self, term: Term, voted_for: Option<NodeId>) {
        self.drop_withheld();
        self.hard_state = HardState { term, voted_for };
        self.leader = None;
    }

    fn become_follower(&mut self, out: &mut Out<M>) {
        self.fail_reads(out);
        self.role = RoleState::Follower;
    }

    /// Handles a candidate's request for this node's vote.
    #[cold]
    pub(super) fn request_vote(&mut self, candidate: NodeId, request: &RequestVote, out: &mut Out<M>) {
        self.ask_stranger(candidate, request.last_log_index);
        let term = self.hard_state.term;
        let granted = match self.vote_refusal(candidate, request) {
            None => {
                self.hard_state.voted_for = Some(candidate);
                self.note_vote_for_recovery(request.last_log_index);
                out.events.push(Event::VoteGranted { candidate, term });
                if matches!(self.role, RoleState::PreCandidate(_)) {
                    self.follow_nobody(FollowReason::Voted, out);
                }
                if !matches!(self.role, RoleState::Leader(_)) {
                    self.start_election_timer(out);
                }
                true
            }
            Some(reason) => {
                out.events.push(Event::VoteRefused {
                    candidate,
                    term: request.term,
                    reason,
                });
                false
            }
        };
        let reply = RequestVoteReply { term, granted };
        self.send_once_durable(candidate, Message::RequestVoteReply(reply), LogIndex::ZERO);
    }

    /// Returns the reason to refuse the vote, or `None` if the candidate gets it.
    fn vote_refusal(&self, candidate: NodeId, request: &RequestVote) -> Option<VoteRefusal> {
        let rules = &self.config.rules;
        if request.term < self.hard_state.term {
            return Some(VoteRefusal::StaleTerm {
                ours: self.hard_state.term,
            });
        }
        if let Some(leader) = self.protected_leader() {
            return Some(VoteRefusal::HearsLeader { leader });
        }
        let leads = matches!(self.role, RoleState::Leader(_));
        if leads && rules.leader_keeps_its_vote {
            return Some(VoteRefusal::Leading);
        }
        if let Some(voted_for) = self.hard_state.voted_for.filter(|&voted_for| voted_for != candidate)
            && rules.vote_once
            && !leads
        {
            return Some(VoteRefusal::AlreadyVoted { voted_for });
        }
        self.log_refusal(request.last_log_index, request.last_log_term)
    }

    /// Returns the leader for whose sake this node gives no vote. That needs check-quorum: otherwise a leader that receives nothing would stay.
    pub(super) fn protected_leader(&self) -> Option<NodeId> {
        self.heard_leader().filter(|_| self.options.features.check_quorum)
    }

    /// Returns the reason why a candidate whose log ends here may lack entries that this node has acknowledged.
    pub(super) fn log_refusal(&self, their_last_index: LogIndex, their_last_term: Term) -> Option<VoteRefusal> {
        let end = (their_last_term, their_last_index);
        let waits = self.rejoining.as_ref();
        if waits.is_some_and(|rejoining| !rejoining.may_vote_for(end)) && !self.is_recovery_by_best_log(end) {
            return Some(VoteRefusal::Rejoining);
        }
        let rules = &self.config.rules;
        let (our_last_index, our_last_term) = self.log_to_compare();
        let behind = if rules.compare_term_before_length {
            (their_last_term, their_last_index) < (our_last_term, our_last_index)
        } else {
            their_last_index < our_last_index
        };
        (behind && rules.compare_logs_before_voting).then_some(VoteRefusal::LogBehind {
            our_last_term,
            our_last_index,
            their_last_term,
            their_last_index,
        })
    }

    /// Returns the last index and term to compare with the candidate's. A leader gets here only without the rule
    /// `leader_keeps_its_vote`, and then compares the log that it had at its own election.
    fn log_to_compare(&self) -> (LogIndex, Term) {
        let index = match &self.role {
            RoleState::Leader(leader) => leader.term_start.prev().min(self.log.last_index()),
            _ => self.log.last_index(),
        };
        (index, self.log.term_at(index).unwrap_or_default())
    }

    /// Handles the answer of a voter.
    #[cold]
    pub(super) fn request_vote_reply(&mut self, voter: NodeId, reply: &RequestVoteReply, out: &mut Out<M>) {
        let ours = self.hard_state.term;
        // A vote that comes too late shows how much time the next election needs.
        if let Some((term, asked)) = self.delays.votes_asked
            && term == reply.term
            && self.leader.is_none()
        {
            self.measured(Delay::RoundTrip, self.now.since(asked), out);
        }
        if reply.term < ours {
            return self.ignore(
                voter,
                IgnoreReason::StaleTerm {
                    theirs: reply.term,
                    ours,
                },
                out,
            );
        }
        let reason = match &self.role {
            // A refusal contains the voter's term, so it may answer a request of an earlier term. A granted vote always belongs to
            // this term, and replaces the refusal.
            RoleState::Candidate(candidate) if candidate.has_answer_of(voter, reply.granted) => IgnoreReason::Outdated,
            RoleState::Candidate(_) => return self.count_vote(voter, reply.granted, out),
            RoleState::Leader(_) => IgnoreReason::Outdated,
            RoleState::Follower | RoleState::PreCandidate(_) => IgnoreReason::NotAsked,
        };
        self.ignore(voter, reason, out);
    }

    /// Counts the candidate's own vote as soon as it is durable, like any other vote.
    #[cold]
    pub(super) fn count_own_vote(&mut self, out: &mut Out<M>) {
        let own = self.config.id;
        if let RoleState::Candidate(candidate) = &self.role
            && !candidate.has_answer_of(own, true)
            && self.hard_state_counts()
            && self.seats(own, Decision::Election) != 0
        {
            // The requests leave only now.
            self.delays.votes_asked = self
                .options
                .features
                .stretch_timeouts
                .then_some((self.hard_state.term, self.now));
            self.count_vote(own, true, out);
        }
    }

    fn count_vote(&mut self, voter: NodeId, granted: bool, out: &mut Out<M>) {
        if self.seats(voter, Decision::Election) == 0 {
            return self.ignore(voter, IgnoreReason::NotAsked, out);
        }
        let term = self.hard_state.term;
        let RoleState::Candidate(candidate) = &mut self.role else {
            return;
        };
        let answers = if granted {
            candidate.refusals.retain(|refused| *refused != voter);
            &mut candidate.votes
        } else {
            &mut candidate.refusals
        };
        insert(answers, voter);
        let tally = self.tally_votes(self.votes());
        out.events.push(Event::VoteCounted {
            voter,
            term,
            granted,
            votes: tally.count,
            needed: tally.needed,
        });
        if tally.is_enough() {
            self.become_leader(self.votes().to_vec(), out);
        }
    }

    fn become_leader(&mut self, votes: Vec<NodeId>, out: &mut Out<M>) {
        self.leader = Some(self.config.id);
        out.events.push(Event::BecameLeader {
            term: self.hard_state.term,
            votes: votes.clone(),
        });
        self.start_leading(votes, out);
        self.start_heartbeat_timer();
    }
}

impl Candidate {
    /// Reports whether the voter's answer is known already. A granted vote counts more than a refusal.
    fn has_answer_of(&self, voter: NodeId, granted: bool) -> bool {
        self.votes.contains(&voter) || (!granted && self.refusals.contains(&voter))
    }
}
