//! How a leader changes the members: plan, catch up, joint consensus, new configuration (dissertation 4.2, 4.3).

use serde::{Deserialize, Serialize};

use crate::raft::{Out, Raft, RoleState};
use crate::{
    Change, ChangeHold, Configuration, Event, Instant, LogIndex, Machine, MembershipEvent, NodeId, Outcome, Payload,
    Refusal, Ticket,
};

/// A round in which future voters catch up. If they finish one within an election timeout, they will not hold up commits (dissertation 4.2.1).
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct CatchUp {
    /// The leader's last index at the start of the round.
    target: LogIndex,
    pub(crate) since: Instant,
    /// The last node that was reported as behind.
    pub(crate) explained: Option<NodeId>,
}

impl<M: Machine> Raft<M> {
    /// Handles a request to change the members: a leader appends the plan.
    #[cold]
    pub(crate) fn change_members(&mut self, ticket: Ticket, change: &Change, out: &mut Out<M>) {
        if !self.admit_request(ticket, out) {
            return;
        }
        let (event, outcome) = match (self.change_hold(), self.plan(change)) {
            (Some(hold), _) => (MembershipEvent::ChangeHeld(hold), Outcome::Busy),
            (None, Err(refusal)) => (MembershipEvent::ChangeRefused(refusal), Outcome::Refused(refusal)),
            // Nothing is to do, unless another leader has replaced this one. A read finds that out.
            (None, Ok(plan)) if plan == *self.members.latest().1 => return self.read(ticket, out),
            (None, Ok(plan)) => {
                let index = self.append_configuration(plan, out);
                return self.await_commit(ticket, index, out);
            }
        };
        self.reporter.report(out, Event::Membership(event));
        out.outcomes.push((ticket, outcome));
    }

    fn plan(&self, change: &Change) -> Result<Configuration, Refusal> {
        if !self.options.features.change_members {
            return Err(Refusal::MembersAreFixed);
        }
        let (_, latest) = self.members.latest();
        // Only a leader without the rule `one_change_at_a_time` uses a plan that it made during a joint configuration.
        let plan = if latest.is_joint {
            latest.finished().planned(change)?
        } else {
            latest.planned(change)?
        };
        if let Some(basic) = plan.ids().find(|id| self.options.is_basic_peer(*id)) {
            return Err(Refusal::NeedsUpgrade(basic));
        }
        if plan.next_voters().next().is_none() && self.config.rules.keep_last_voter {
            return Err(Refusal::LastVoter);
        }
        Ok(plan)
    }

    /// Returns why the leader cannot start a change now. A committed plan holds up nothing, so a person can withdraw a node that never starts.
    fn change_hold(&self) -> Option<ChangeHold> {
        let is_joint = self.members.latest().1.is_joint;
        match self.step_hold() {
            Some(ChangeHold::NoCommitInTerm) => Some(ChangeHold::NoCommitInTerm),
            hold => ((hold.is_some() || is_joint) && self.config.rules.one_change_at_a_time)
                .then_some(ChangeHold::InProgress),
        }
    }

    /// Returns why the leader cannot append the next configuration: its last one may not be committed.
    fn step_hold(&self) -> Option<ChangeHold> {
        let RoleState::Leader(leader) = &self.role else {
            return Some(ChangeHold::NoCommitInTerm);
        };
        // This covers the configurations of earlier leaders.
        if self.commit_index < leader.term_start && self.config.rules.commit_before_change {
            return Some(ChangeHold::NoCommitInTerm);
        }
        let (index, _) = self.members.latest();
        (index >= leader.term_start && index > self.commit_index).then_some(ChangeHold::InProgress)
    }

    /// Appends the next configuration of a change in progress, as soon as the leader may.
    #[inline(never)]
    pub(crate) fn advance_change(&mut self, out: &mut Out<M>) {
        if self.due_configuration().map_or(LogIndex::ZERO, |(index, _)| *index) != self.members.index {
            self.adopt_configuration(out);
        }
        if !self.members.latest().1.is_changing() || self.step_hold().is_some() || self.leader_transfer.is_running() {
            return;
        }
        if self.members.latest().1.is_joint {
            self.append_configuration(self.members.latest().1.finished(), out);
        } else if !self.config.rules.catch_up_before_voting || self.have_caught_up(out) {
            let joint = Configuration { is_joint: true, ..self.members.latest().1.clone() };
            self.append_configuration(joint, out);
        }
    }

    /// Reports whether all new voters keep up, and a majority of the future voters. Otherwise the joint configuration would stop all commits,
    /// also that of a change which withdraws it.
    fn have_caught_up(&mut self, out: &mut Out<M>) -> bool {
        let patience = self.longest_timeout();
        let RoleState::Leader(leader) = &mut self.role else {
            return false;
        };
        let (_, plan) = self.members.latest();
        let next_round = CatchUp { target: self.log.last_index(), since: self.now, explained: None };
        let round = leader.catch_up.unwrap_or(next_round);
        let is_behind = |id: &NodeId| {
            leader.position(*id).is_some_and(|position| {
                let contact = &leader.peers[position].contact;
                leader.progress[position].match_index < round.target
                    || contact.is_rejoining()
                    || contact.silence > patience
            })
        };
        let behind = || plan.next_voters().filter(is_behind);
        let lacks_majority = behind().count() * 2 >= plan.next_voters().count();
        let newcomer = behind().find(|id| plan.voters().all(|voter| voter != *id));
        let awaited = newcomer.or_else(|| behind().next().filter(|_| lacks_majority));
        if let Some(node) = awaited.filter(|_| awaited != round.explained) {
            self.reporter.report(
                out,
                Event::Membership(MembershipEvent::ChangeHeld(ChangeHold::CatchingUp(node))),
            );
        }
        leader.catch_up = Some(if awaited.is_some() {
            CatchUp { explained: awaited, ..round }
        } else {
            next_round
        });
        awaited.is_none() && (self.now.since(round.since) <= patience || round.target == next_round.target)
    }

    fn append_configuration(&mut self, configuration: Configuration, out: &mut Out<M>) -> LogIndex {
        let index = self.append_own(Payload::Configuration(Box::new(configuration)), out);
        if let RoleState::Leader(leader) = &mut self.role {
            leader.catch_up = None;
        }
        self.follow_log(index, out);
        index
    }
}
