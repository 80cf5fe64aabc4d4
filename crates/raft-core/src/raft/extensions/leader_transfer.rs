//! Transfers leadership to another node (dissertation 3.10).
//!
//! 1. The leader holds back new requests, so that its log stops growing.
//! 2. When the successor has the whole log, the leader sends it TimeoutNow. The successor starts an election at once.
//! 3. The former leader hears from its successor, and sends the waiting clients there.
//!
//! If that takes longer than an election timeout, the leader gives up and accepts requests again.

use serde::{Deserialize, Serialize};

use crate::raft::quorum::Tally;
use crate::raft::{Out, Raft, RoleState};
use crate::{
    Duration, Event, FollowReason, IgnoreReason, Instant, LeadershipEvent, Machine, Message, NodeId, Outcome,
    PENDING_REQUESTS_MAX, Refusal, Standing, Term, Ticket, TransferReason,
};

/// A leader with a stalled disk tries a transfer at most once in this many election timeouts, because each attempt holds back requests.
const RETRY_TIMEOUTS: u64 = 5;

/// The transfer in progress, and the requests that wait for the next leader.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct LeaderTransfer {
    pub(crate) attempt: Option<Attempt>,
    held: Vec<Ticket>,
    /// The earliest instant for the next transfer away from a stalled disk.
    pub(crate) retry_at: Instant,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct Attempt {
    to: NodeId,
    /// Whether any other successor will do, too.
    is_any: bool,
    term: Term,
    pub(crate) deadline: Instant,
    ticket: Option<Ticket>,
    was_sent: bool,
}

impl LeaderTransfer {
    pub(crate) fn is_running(&self) -> bool {
        self.attempt.is_some()
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.attempt.is_none() && self.held.is_empty()
    }

    pub(crate) fn successor(&self) -> Option<NodeId> {
        self.attempt.map(|attempt| attempt.to)
    }

    pub(crate) fn deadline(&self) -> Instant {
        self.attempt.map_or(Instant::NEVER, |attempt| attempt.deadline)
    }

    /// Holds back a request until the next leader is known. Returns `false` if too many wait already.
    pub(crate) fn hold(&mut self, ticket: Ticket) -> bool {
        let has_room = self.held.len() < PENDING_REQUESTS_MAX;
        self.held.extend(has_room.then_some(ticket));
        has_room
    }
}

impl<M: Machine> Raft<M> {
    /// Handles a request to make another node leader.
    #[cold]
    pub(crate) fn transfer_leadership(&mut self, ticket: Ticket, to: Option<NodeId>, out: &mut Out<M>) {
        if !self.admit_request(ticket, out) {
            return;
        }
        let successor = match to {
            Some(to) if to == self.config.id => return self.read(ticket, out),
            Some(to) if self.options.is_basic_peer(to) => Err(Refusal::NeedsUpgrade(to)),
            Some(to) if !self.can_succeed(to) => Err(Refusal::NotAVoter(to)),
            _ => to.or_else(|| self.best_successor()).ok_or(Refusal::NoSuccessor),
        };
        match successor {
            Ok(successor) => self.start_transfer(successor, to.is_none(), Some(ticket), TransferReason::Requested, out),
            Err(refusal) => {
                self.reporter
                    .report(out, Event::Leadership(LeadershipEvent::TransferFailed(refusal)));
                out.outcomes.push((ticket, Outcome::Refused(refusal)));
            }
        }
    }

    /// Starts a transfer if the leader's oldest write is overdue, while enough followers for an election have finished it.
    pub(crate) fn check_own_disk(&mut self, out: &mut Out<M>) {
        let (Some(since), RoleState::Leader(leader)) = (self.disk.writing_since(), &self.role) else {
            return;
        };
        let (took, timeout) = (self.now.since(since), self.longest_timeout());
        let may_start = self.options.features.leave_stalled_disk
            && !self.leader_transfer.is_running()
            && self.now >= self.leader_transfer.retry_at;
        if took < timeout || !may_start {
            return;
        }
        let followers = leader.progress.iter().zip(&leader.peers);
        let ahead = followers.filter(|(progress, peer)| {
            progress.match_index > self.disk.durable_index && peer.contact.silence < timeout
        });
        if Tally::of(leader.needed, ahead.map(|(_, peer)| peer.seats)).is_enough()
            && let Some(to) = self.best_successor()
        {
            self.leader_transfer.retry_at = self.now + Duration(timeout.0 * RETRY_TIMEOUTS);
            self.start_transfer(to, true, None, TransferReason::StalledDisk(took), out);
        }
    }

    fn start_transfer(
        &mut self,
        to: NodeId,
        is_any: bool,
        ticket: Option<Ticket>,
        reason: TransferReason,
        out: &mut Out<M>,
    ) {
        let deadline = if self.config.rules.transfer_has_deadline {
            self.now + self.longest_timeout()
        } else {
            Instant::NEVER
        };
        self.leader_transfer.attempt =
            Some(Attempt { to, is_any, term: self.hard_state.term, deadline, ticket, was_sent: false });
        self.reporter
            .report(out, Event::Leadership(LeadershipEvent::TransferStarted { to, reason }));
    }

    fn can_succeed(&self, id: NodeId) -> bool {
        let RoleState::Leader(leader) = &self.role else {
            return false;
        };
        leader
            .position(id)
            .is_some_and(|position| !leader.peers[position].contact.is_rejoining())
            && self.members.in_force.standing(id) == Standing::Voter
            && !self.options.is_basic_peer(id)
    }

    /// Returns the best voter to take over: one that answers, stays a voter and keeps up; among these, the one with the highest priority.
    fn best_successor(&self) -> Option<NodeId> {
        let RoleState::Leader(leader) = &self.role else {
            return None;
        };
        let followers = leader.progress.iter().zip(&leader.peers).rev();
        let best = followers
            .filter(|(progress, _)| self.can_succeed(progress.id))
            .max_by_key(|(progress, peer)| {
                (
                    peer.contact.silence.0 <= leader.silence.0.saturating_add(self.config.timing.heartbeat.0),
                    self.members.in_force.goal(progress.id) == Standing::Voter,
                    Some(progress.id) == self.leader_transfer.successor(),
                    progress.match_index >= self.commit_index,
                    self.options.priority(progress.id),
                    progress.match_index,
                )
            });
        best.map(|(progress, _)| progress.id)
    }

    /// Sends TimeoutNow when the successor has the whole log, and again with each heartbeat.
    #[cold]
    pub(crate) fn prompt_successor(&mut self) {
        let best = self.best_successor();
        let (Some(attempt), RoleState::Leader(leader)) = (&mut self.leader_transfer.attempt, &self.role) else {
            return;
        };
        if let Some(best) = best.filter(|best| attempt.is_any && *best != attempt.to) {
            (attempt.to, attempt.was_sent) = (best, false);
        }
        let has_log = leader
            .position(attempt.to)
            .is_some_and(|position| leader.progress[position].match_index >= self.log.last_index());
        if has_log && (!attempt.was_sent || leader.heartbeat_due) {
            attempt.was_sent = true;
            self.released
                .push((attempt.to, Message::TimeoutNow { term: attempt.term }));
        }
    }

    /// Ends the transfer when a later term has a leader, or at its deadline. Then answers the requests that have waited.
    #[cold]
    pub(crate) fn settle_transfer(&mut self, out: &mut Out<M>) {
        if let Some(attempt) = self.leader_transfer.attempt {
            let next = self.leader.filter(|_| self.hard_state.term > attempt.term);
            let (event, outcome) = match next {
                None if self.now < attempt.deadline => return,
                Some(to) if to == attempt.to || (attempt.is_any && to != self.config.id) => {
                    (LeadershipEvent::TransferSucceeded { to }, Outcome::Done)
                }
                _ => {
                    let refusal = Refusal::TransferFailed(attempt.to);
                    (LeadershipEvent::TransferFailed(refusal), Outcome::Refused(refusal))
                }
            };
            self.leader_transfer.attempt = None;
            self.reporter.report(out, Event::Leadership(event));
            out.outcomes.extend(attempt.ticket.map(|ticket| (ticket, outcome)));
        }
        match &self.role {
            RoleState::Leader(leader) if leader.is_leaving => {}
            RoleState::Leader(_) => self.answer_held(&Outcome::Busy, out),
            _ => self.answer_held(&Outcome::NotLeader { leader: self.leader }, out),
        }
    }

    fn answer_held(&mut self, outcome: &Outcome<M::Output>, out: &mut Out<M>) {
        for ticket in std::mem::take(&mut self.leader_transfer.held) {
            out.outcomes.push((ticket, outcome.clone()));
        }
    }

    /// Makes a leader step down when the configuration without it is committed (dissertation 4.2.2). It first announces the commit and
    /// names a successor, so that nobody waits for a timeout.
    #[cold]
    pub(crate) fn leave_when_removed(&mut self, out: &mut Out<M>) {
        let is_in_memory = self.is_in_memory();
        match &mut self.role {
            // A learner leads a recovery, and the voters do not have its log yet.
            RoleState::Leader(leader) if is_in_memory && self.commit_index < leader.term_start => return,
            RoleState::Leader(leader) if self.commit_index >= self.members.index => leader.heartbeat_due = true,
            _ => return,
        }
        self.send_appends(out);
        let leader = self.best_successor();
        if let Some(to) = leader {
            self.reporter.report(
                out,
                Event::Leadership(LeadershipEvent::TransferStarted { to, reason: TransferReason::Removed }),
            );
            self.released
                .push((to, Message::TimeoutNow { term: self.hard_state.term }));
        }
        self.answer_held(&Outcome::NotLeader { leader }, out);
        self.step_down(FollowReason::Removed, out);
    }

    /// Handles TimeoutNow: starts an election without a pre-vote, in which nodes vote although they hear a leader.
    #[cold]
    pub(crate) fn timeout_now(&mut self, leader: NodeId, theirs: Term, out: &mut Out<M>) {
        let ours = self.hard_state.term;
        if theirs < ours {
            self.ignore(leader, IgnoreReason::StaleTerm { theirs, ours }, out);
        } else if self.leader != Some(leader) || !self.may_stand() {
            self.ignore(leader, IgnoreReason::NotAsked, out);
        } else {
            self.reporter
                .report(out, Event::Leadership(LeadershipEvent::AskedToLead { leader }));
            self.campaign(Message::RequestVoteNow, out);
        }
    }
}
