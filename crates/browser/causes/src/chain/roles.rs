//! Explains roles, terms, votes and timers.

use node::Node;
use node::protocol::NodeEvent;
use raft_core::{Event, FollowReason, Instant, LeadershipEvent, Line, MembershipEvent, NodeId, Role, Term};
use trace::{Alteration, Membership};

use super::Chain;
use crate::claim::{Claim, Message};
use crate::past::Step;

impl Chain<'_> {
    pub(super) fn role(&mut self, id: NodeId, at: Instant) {
        let Some(node) = self.node(id, at) else {
            return self.crash(id, at);
        };
        let view = node.view();
        match view.role {
            Role::Leader => self.victory(id, view.term, at),
            Role::Candidate => self.candidacy(id, view.term, at),
            Role::PreCandidate => self.pre_candidacy(id, at),
            Role::Follower => self.following(&node, at),
        }
    }

    /// Explains how a node that leads a term at an instant has won it.
    pub(super) fn victory(&mut self, id: NodeId, term: Term, at: Instant) {
        let leads = |node: &Node| (node.view().role, node.view().term) == (Role::Leader, term);
        let Some(step) = self.step(id, at, leads) else { return };
        let won = step.find(|event| match event {
            Event::BecameLeader { votes, .. } => Some(votes.clone()),
            _ => None,
        });
        if let Some((position, votes)) = won {
            let voters = Membership::of(&step.node).voters.len();
            self.add_step(&step, step.message(position), Claim::Won(id, term, votes, voters));
            self.candidacy(id, term, step.at());
        }
    }

    /// Explains why a node started the election for a term.
    pub(super) fn candidacy(&mut self, id: NodeId, term: Term, at: Instant) {
        if let Some(step) = self.durable_step(id, at, |node| node.view().term == term) {
            self.new_term(&step);
        }
    }

    pub(super) fn pre_candidacy(&mut self, id: NodeId, at: Instant) {
        if let Some(step) = self.last_timeout(id, at) {
            self.add_step(&step, None, Claim::AskedForPreVotes(id));
            self.timeout(&step);
        }
    }

    fn last_timeout(&self, id: NodeId, at: Instant) -> Option<Step> {
        let is_timeout = |event: &Event| matches!(event, Event::ElectionTimedOut { .. });
        self.past(id).last_step(at, is_timeout)
    }

    /// Explains a step in which an election timer ended.
    fn timeout(&mut self, step: &Step) {
        let id = step.node.view().id;
        match step.find(|event| match *event {
            Event::ElectionTimedOut { timeout } => Some(timeout),
            _ => None,
        }) {
            Some(_) if step.is_by_hand => drop(self.add_step(step, None, Claim::TimerFired(id))),
            Some((_, timeout)) if step.node.core().edits().of(Line::ObeysLeader).is_some() => {
                self.add_step(step, None, Claim::RanOut(id, timeout));
            }
            Some((_, timeout)) => {
                self.add_step(step, None, Claim::TimedOut(id, timeout));
                self.silence(id, step.at());
            }
            None => {}
        }
    }

    /// Explains why a node is a follower, with the leader that it knows.
    pub(super) fn following(&mut self, node: &Node, at: Instant) {
        let value = |node: &Node| (node.view().role, node.view().term, node.view().leader);
        let (id, wanted) = (node.view().id, value(node));
        // After a pre-vote, a node can follow the same leader again.
        let floor = self.index(at).span_at(id, at).map_or(Instant(0), |span| span.from);
        let Some(step) = self.step_after(id, at, floor, |node| value(node) == wanted) else {
            return;
        };
        self.became_follower(&step);
    }

    /// Explains a step in which a node became a follower.
    pub(super) fn became_follower(&mut self, step: &Step) {
        let id = step.node.view().id;
        let found = step.find(|event| match *event {
            Event::BecameFollower { term, leader, reason } => Some((term, leader, reason)),
            _ => None,
        });
        match found {
            Some((position, (term, Some(leader), _))) => {
                let message = self.add_step(step, step.message(position), Claim::Follows(id, leader, term));
                self.leadership_of_sender(message);
            }
            Some((_, (_, None, FollowReason::NewerTerm { .. }))) => self.new_term(step),
            Some((position, (_, None, reason))) => {
                self.add_step(step, step.message(position), Claim::BecameFollower(id, reason));
                if let FollowReason::NoMajority { .. } = reason {
                    self.unheard_voters(&step.node, step.at());
                }
                if reason == FollowReason::RemovedEarly {
                    self.alteration(step.at(), |_, it| it == Alteration::EarlyStepDown);
                }
            }
            // A closed connection makes a follower forget its leader.
            None => {
                let before = Instant(step.at().0.saturating_sub(1));
                if let Some(node) = self.node(id, before).filter(|node| node.view().role == Role::Follower) {
                    self.following(&node, before);
                }
            }
        }
    }

    /// Follows the value that every message of a leader carries: that it leads.
    fn leadership_of_sender(&mut self, message: Option<Message>) {
        if let Some(Message { flight, .. }) = message {
            self.victory(flight.message.from, flight.summary.term(), flight.sent);
        }
    }

    pub(super) fn term(&mut self, id: NodeId, at: Instant) {
        match self.node_or_disk(id, at).map(|node| node.view().term) {
            Some(Term(0)) => drop(self.step(id, at, |node| node.view().term == Term(0))),
            Some(term) => self.candidacy(id, term, at),
            None => self.crash(id, at),
        }
    }

    /// Explains a step in which a node entered its term.
    pub(super) fn new_term(&mut self, step: &Step) {
        let (id, term) = (step.node.view().id, step.node.view().term);
        let found = step.find(|event| match *event {
            Event::BecameCandidate { .. } => Some(None),
            Event::BecameFollower {
                reason: reason @ (FollowReason::NewerTerm { .. } | FollowReason::SkippedTerm),
                ..
            } => Some(Some(reason)),
            _ => None,
        });
        let Some((position, reason)) = found else { return };
        let message = step.message(position);
        match reason {
            None => self.election_start(step, message),
            Some(FollowReason::NewerTerm { from }) => {
                self.add_step(step, message, Claim::AdoptedTerm(id, from, term));
                if let Some(message) = message {
                    self.candidacy(from, term, message.flight.sent);
                }
            }
            Some(reason) => drop(self.add_step(step, message, Claim::BecameFollower(id, reason))),
        }
    }

    /// Explains a step in which a node became a candidate.
    fn election_start(&mut self, step: &Step, message: Option<Message>) {
        let (id, term) = (step.node.view().id, step.node.view().term);
        let cause = step.find(|event| match *event {
            Event::Leadership(
                event @ (LeadershipEvent::AskedToLead { .. } | LeadershipEvent::PreVoteCounted { .. }),
            ) => Some(event),
            _ => None,
        });
        match cause.zip(message) {
            Some(((_, LeadershipEvent::AskedToLead { leader }), message)) => {
                self.add_step(step, Some(message), Claim::Stood(id, term));
                self.transfer(leader, message.flight.sent);
            }
            Some(_) => {
                self.add_step(step, message, Claim::WonPreVote(id, term));
                if let Some(step) = self.last_timeout(id, step.at()) {
                    self.timeout(&step);
                }
            }
            None => {
                self.add_step(step, message, Claim::Stood(id, term));
                self.timeout(step);
            }
        }
    }

    fn transfer(&mut self, leader: NodeId, at: Instant) {
        let started = |event: &Event| match *event {
            Event::Leadership(LeadershipEvent::TransferStarted { to, reason }) => Some((to, reason)),
            _ => None,
        };
        let Some(step) = self.past(leader).last_step(at, |event| started(event).is_some()) else {
            return;
        };
        if let Some((position, (to, reason))) = step.find(started) {
            self.add_step(&step, None, Claim::HandsOver(leader, to, reason));
            if let Some(NodeEvent::AdminRequested { body, .. }) = step.trigger(position) {
                self.add(step.at(), Claim::WasAsked(leader, (**body).clone()));
            }
        }
    }

    pub(super) fn vote(&mut self, id: NodeId, at: Instant) {
        let value = |node: &Node| (node.view().term, node.view().voted_for);
        let Some((term, vote)) = self.node_or_disk(id, at).as_ref().map(value) else {
            return self.crash(id, at);
        };
        if vote.is_none_or(|candidate| candidate == NodeId::NOBODY) {
            self.add(at, Claim::HasNoVote(id, term));
            return self.term(id, at);
        }
        let Some(step) = self.durable_step(id, at, |node| value(node) == (term, vote)) else {
            return;
        };
        let has_rejoined =
            step.find(|event| matches!(event, Event::Membership(MembershipEvent::RejoinEnded(_))).then_some(()));
        match vote.filter(|_| has_rejoined.is_some()) {
            _ if self.granted_vote(&step) => {}
            Some(leader) if leader != id => {
                self.add_step(&step, None, Claim::SpentVote(id, leader, term));
                self.following(&step.node, step.at());
            }
            _ => self.new_term(&step),
        }
    }

    /// Explains a vote that a node gave in a step. Returns whether it gave one.
    fn granted_vote(&mut self, step: &Step) -> bool {
        let granted = step.find(|event| match *event {
            Event::VoteGranted { candidate, term } => Some((candidate, term)),
            _ => None,
        });
        let Some((position, (candidate, term))) = granted else {
            return false;
        };
        let claim = Claim::Voted(step.node.view().id, candidate, term);
        if let Some(request) = self.add_step(step, step.message(position), claim) {
            self.candidacy(candidate, term, request.flight.sent);
        }
        true
    }

    pub(super) fn timer(&mut self, id: NodeId, at: Instant) {
        let Some(node) = self.running(id, at) else { return };
        let view = node.view();
        if view.role == Role::Leader {
            self.add(at, Claim::HeartbeatTimer(id));
            return self.victory(id, view.term, at);
        }
        let Some(step) = self.step(id, at, |node| node.view().deadline == view.deadline) else {
            return;
        };
        let after = step.node.view();
        let is_set = step.find(|event| matches!(event, Event::ElectionTimerSet { .. }).then_some(()));
        let mut messages = (0..=step.events.len()).rev().filter_map(|position| step.message(position));
        let of_leader = messages.find(|message| {
            (Some(message.flight.message.from), message.flight.summary.term()) == (after.leader, after.term)
        });
        if let (Some(message), Some(leader), None) = (of_leader, after.leader, is_set) {
            self.add_step(&step, of_leader, Claim::TimerRestarted(id, leader, after.timeout));
            return self.leadership_of_sender(Some(message));
        }
        self.add_step(&step, None, Claim::TimerSet(id, after.timeout));
        match after.role {
            Role::Candidate => self.candidacy(id, after.term, step.at()),
            Role::PreCandidate => self.pre_candidacy(id, step.at()),
            _ if self.granted_vote(&step) => {}
            _ => self.following(&step.node, step.at()),
        }
    }
}
