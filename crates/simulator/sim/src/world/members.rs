//! The faults that change the members or the leader.
//!
//! A plan cannot know who the voters will be. So the world decides when a fault begins whether Raft can survive it.

use node::Node;
use node::protocol::{AdminRequest, Request, RequestId};
use raft_core::{Change, Duration, NodeId, Role, Standing};

use super::{Event, FAULTS_NUMBER, World, position};
use crate::check::Checker;
use crate::fault::{FaultSpec, SHORT_US_MAX, nodes_in};
use crate::fault_kind::FaultKind;

/// The time after which a fault repeats a request that has no final answer.
const ASKS_EVERY: Duration = Duration::from_millis(40);

fn request_of(fault: usize) -> RequestId {
    RequestId(u64::from(FAULTS_NUMBER) << 40 | fault as u64)
}

impl World<'_> {
    /// Sends the request of a fault to every node that considers itself leader, until one has answered or the fault
    /// ends. The requests of several faults overlap.
    pub(super) fn ask_leaders(&mut self, fault: usize) {
        let body = match self.active.iter().find(|(active, _)| *active == fault).map(|(_, active)| active.what) {
            Some(FaultSpec::Transfer { to }) => AdminRequest::TransferLeadership(to),
            Some(FaultSpec::ChangeMembers { voters, learners, removed }) => {
                let sets = [(voters, Standing::Voter), (learners, Standing::Learner), (removed, Standing::Outside)];
                change(sets.into_iter().flat_map(|(set, goal)| nodes_in(set).map(move |id| (id, goal))))
            }
            _ => return,
        };
        let leaders = self.nodes().map(Node::view).filter(|view| view.role == Role::Leader);
        for to in leaders.map(|view| view.id).collect::<Vec<_>>() {
            if let Some(at) = self.client_way() {
                let (request, body) = (request_of(fault), Request::Admin(Box::new(body.clone())));
                self.schedule(at, Event::Request { to, request, body });
            }
        }
        self.schedule(self.now + ASKS_EVERY, Event::Ask { fault });
    }

    /// Ends the fault whose request has its final answer.
    pub(super) fn fault_answered(&mut self, request: RequestId, is_done: bool) {
        if let Some(&(fault, ref active)) = self.active.iter().find(|(fault, _)| request_of(*fault) == request) {
            if is_done && matches!(active.what, FaultSpec::ChangeMembers { .. }) {
                self.coverage.note(FaultKind::Members);
            }
            self.schedule(self.now, Event::FaultEnds { fault });
        }
    }

    /// Tells the clients the committed members, if these have changed.
    pub(super) fn inform_clients(&mut self) {
        let Some(checker) = &self.checker else { return };
        let key = checker.committed_key();
        if self.told_of.replace(key) == Some(key) {
            return;
        }
        let members = &checker.committed_voters().members;
        if *members == self.told_members {
            return;
        }
        self.told_members.clone_from(members);
        let known: Vec<NodeId> = self.ids().into_iter().filter(|id| members.contains(id)).collect();
        let running = known.iter().find(|id| self.slots[position(**id)].node.is_some());
        for client in 0..self.callers.len() {
            self.callers[client].set_members(&known);
            // A client whose members were all down waits for this.
            if let Some(id) = running {
                self.callers[client].client.node_up(self.now, *id);
                self.client_works(client);
            }
        }
        self.confine_clients();
        self.due.is_stale = true;
    }

    /// Reports whether a node has lost its data, and has not caught up.
    pub(super) fn lacks_data(&self, id: NodeId) -> bool {
        self.slots.get(position(id)).is_none_or(|slot| slot.is_gone() || slot.lacks_until.is_some())
    }

    /// Reports whether every configuration that is in force, or can come in force, has a working majority without these
    /// nodes. Short faults do not count.
    pub(super) fn works_without(&self, nodes: &[NodeId]) -> bool {
        let long = self.active().filter(|fault| fault.lasts.0 > SHORT_US_MAX);
        let unwell: Vec<NodeId> = long.filter_map(|fault| fault.what.disables().first().copied()).collect();
        let works = |id: &&NodeId| !nodes.contains(id) && !unwell.contains(id) && !self.lacks_data(**id);
        let mut groups = self.checker.iter().flat_map(Checker::open_groups);
        groups.all(|group| group.iter().filter(works).count() * 2 > group.len())
    }

    /// Returns how long a fault lasts. After a change of the members or a loss of data, a long fault becomes a short one
    /// if it would leave no majority for the calm periods.
    pub(super) fn bearable(&self, what: FaultSpec, lasts: Duration) -> Duration {
        let has_changed = self.checker.as_ref().is_some_and(Checker::has_seen_changes)
            || self.slots.iter().any(|slot| slot.lacks_until.is_some())
            || self.active().any(|fault| matches!(fault.what, FaultSpec::NewIdentity { .. }));
        let disabled = what.disables();
        if has_changed && !disabled.is_empty() && !disabled.iter().any(|id| self.works_without(&[*id])) {
            return lasts.min(Duration(SHORT_US_MAX));
        }
        lasts
    }

    /// Returns a node that can join.
    pub(super) fn spare(&self) -> Option<NodeId> {
        self.ids().into_iter().find(|id| !self.told_members.contains(id) && !self.lacks_data(*id))
    }

    /// Asks the leader to replace a lost member by a spare node.
    pub(super) fn replace(&mut self, lost: NodeId) {
        // A rollback may have undone the loss.
        if let Some(spare) = self.spare().filter(|_| self.slots[position(lost)].lost) {
            self.coverage.note(FaultKind::NewIdentity);
            self.submit_admin(change([(lost, Standing::Outside), (spare, Standing::Voter)]));
        }
    }

    /// Removes the lost nodes for which a planned change waits, as an operator would.
    pub(crate) fn withdraw_lost(&mut self) {
        let Some(leader) = self.leading_node().map(Node::view) else {
            return;
        };
        let is_lost = |id: &NodeId| self.slots.get(position(*id)).is_none_or(|slot| slot.lost);
        let (lost, alive): (Vec<NodeId>, Vec<NodeId>) = leader.configuration.next_voters().partition(is_lost);
        let waits =
            lost.len() >= alive.len() || lost.iter().any(|id| leader.configuration.standing(*id) == Standing::Learner);
        if waits && !lost.is_empty() && self.admin.waiting().next().is_none() {
            let stays = alive.is_empty().then_some((leader.id, Standing::Voter));
            self.submit_admin(change(lost.into_iter().map(|id| (id, Standing::Outside)).chain(stays)));
        }
    }
}

fn change(goals: impl IntoIterator<Item = (NodeId, Standing)>) -> AdminRequest {
    AdminRequest::ChangeMembers(Change { goals: goals.into_iter().collect(), addresses: Vec::new() })
}
