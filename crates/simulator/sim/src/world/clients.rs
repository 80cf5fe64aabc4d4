//! Runs the clients, and describes the cluster in texts.

use ftqueue::{QueueId, Sequence, SessionId};
use node::client::number_of;
use node::protocol::RequestId;
use raft_core::{Duration, Instant, NodeId, Role};
use rand::Rng;
use trace::{SimulatedFault, UserAction};

use super::{Event, NodeSlot, World};
use crate::clients::{Order, SimClient};

/// The longest delay of a message between a client and a node, in microseconds.
const CLIENT_DELAY_US_MAX: u64 = 2_000;

impl World<'_> {
    pub(super) fn client_works(&mut self, client: usize) {
        let mut requests = std::mem::take(&mut self.requests);
        let known = self.callers[client].key();
        self.answered += self.callers[client].work(self.now, &mut self.history_checker.history, &mut requests);
        if self.segments.is_some() && self.callers[client].key() != known {
            self.note_sent_write(client);
        }
        if let (Some(reported), Some(of_clients)) = (&mut self.reported, &mut self.history_checker.history.reported) {
            reported.append(of_clients);
        }
        for (to, request, body) in requests.drain(..) {
            if let Some(at) = self.client_way() {
                self.schedule(at, Event::Request { to, request, body });
            }
        }
        self.requests = requests;
        self.serve_line();
    }

    /// Returns the act with which a person's call cannot overtake an earlier one of its side.
    ///
    /// If one client has all these calls, it already makes them in order, and the act stays as it is.
    pub fn in_turn(&self, act: &UserAction) -> UserAction {
        if let UserAction::Simulate(SimulatedFault::Call(id, label, operation)) = act {
            let side = self.side_of(*id);
            if self.count_clients_on(&side) > 1 || self.line.iter().any(|(other, _)| side.contains(other)) {
                return UserAction::Simulate(SimulatedFault::CallInTurn(*id, *label, operation.clone()));
            }
        }
        act.clone()
    }

    /// Begins the oldest call in line on each side whose clients are idle.
    pub(super) fn serve_line(&mut self) {
        while let Some(position) = self.line.iter().position(|(id, _)| self.count_clients_on(&self.side_of(*id)) == 0) {
            let (id, order) = self.line.remove(position);
            self.submit_beside(id, order, true);
        }
    }

    /// Counts the clients that have calls on a side.
    fn count_clients_on(&self, side: &[NodeId]) -> usize {
        let is_there = |caller: &&SimClient| caller.beside.is_some_and(|id| side.contains(&id));
        self.callers.iter().filter(is_there).count()
    }

    /// Gives an operation to a client that reaches only the side of a node. The operations of one side keep their order.
    pub(super) fn submit_beside(&mut self, id: NodeId, order: Order, knows_leader: bool) {
        let side = self.side_of(id);
        let mut callers = self.callers.iter();
        let there = callers.position(|caller| caller.beside.is_some_and(|other| side.contains(&other)));
        let client = there.map(|position| position as u16).or(self.idlest_client());
        if let Some(client) = client.filter(|_| !side.is_empty()) {
            let free = self.free_session(&side).filter(|_| side.len() < self.slots.len());
            let leads = |node: &&node::Node| knows_leader && node.view().id == id && node.view().role == Role::Leader;
            let led = self.nodes().find(leads).map(|node| node.view().term);
            let caller = &mut self.callers[usize::from(client)];
            // A leader behind a cut can open no session, so the client continues one from before the branch.
            if let Some((session, next)) = free.filter(|_| caller.is_idle() && caller.session.is_none()) {
                caller.client.set_session(Some((session, next)));
                caller.session = Some(session);
            }
            caller.beside = Some(id);
            caller.confine(&side);
            if let Some(term) = led.filter(|_| caller.is_idle()) {
                caller.client.leading(self.now, id, term);
            }
            self.order(client, order);
        }
    }

    /// Returns the ticket of the call that a client has begun at an instant: see [`World::act_with_ticket`].
    pub fn ticket_of(&self, client: u16, at: Instant) -> Option<usize> {
        let begun = &self.callers.iter().find(|caller| caller.number == client)?.begun;
        begun.binary_search_by_key(&at, |(then, _)| *then).ok().map(|position| begun[position].1)
    }

    /// Returns the latest session that no client of this world has, with the number of its next write.
    ///
    /// Only a leader on this side can tell that number. It must have applied its whole log, and a majority must confirm that
    /// no later term has begun. Then no other write of the session can ever be committed.
    fn free_session(&self, side: &[NodeId]) -> Option<(SessionId, Sequence)> {
        let leader = self.leading_node().filter(|node| side.contains(&node.view().id))?;
        let view = leader.view();
        let is_latest =
            self.nodes().all(|node| node.view().term <= view.term) && 2 * self.nodes().count() > self.slots.len();
        let is_unused = |id: SessionId| self.callers.iter().all(|caller| caller.session != Some(id));
        let free = (leader.queues().sessions()).filter(|it| it.key.is_none() && is_unused(it.id));
        // A session without a write may be on its way to the client that has opened it.
        let (_, id, last) = free.filter_map(|it| Some((it.last_used, it.id, it.last_write?))).max_by_key(|it| it.0)?;
        (is_latest && view.last_applied == view.last_index()).then_some((id, Sequence(last.0 + 1)))
    }

    /// Tells each client that stands on a side which members it reaches now.
    pub(super) fn confine_clients(&mut self) {
        for client in 0..self.callers.len() {
            if let Some(id) = self.callers[client].beside {
                let side = self.side_of(id);
                self.callers[client].confine(&side);
                // A client whose members were all down waits for this.
                let running = self.nodes().map(|node| node.view().id).find(|id| side.contains(id));
                if let Some(running) = running {
                    self.callers[client].client.node_up(self.now, running);
                    self.client_works(client);
                }
            }
        }
        self.serve_line();
    }

    /// Reports whether a cut lies between a node and the client of a request.
    pub(super) fn is_beyond_cut(&self, node: NodeId, request: RequestId) -> bool {
        let caller = &self.callers[self.caller_of(request)];
        let beside = caller.beside.filter(|_| caller.number == number_of(request));
        beside.is_some_and(|id| !self.side_of(id).contains(&node))
    }

    /// Returns the side of a node, by the links that a person has cut.
    fn side_of(&self, id: NodeId) -> Vec<NodeId> {
        let is_cut = |from: NodeId, to: NodeId| {
            let mut links = self.member(from).into_iter().flat_map(|at| &self.slots[at].config.links);
            links.any(|(peer, link)| *peer == to && link.cut)
        };
        trace::side_of(id, &self.ids(), &is_cut)
    }

    /// Returns when a message between a client and a node arrives, or `None` if it is lost.
    pub(super) fn client_way(&mut self) -> Option<Instant> {
        let lost_per_mille = self.effects.dropped_per_mille.map(u64::from);
        let (loss, delay) = (self.random.next_u64(), self.random.next_u64());
        if lost_per_mille.is_some_and(|per_mille| loss % 1000 < per_mille) {
            return None;
        }
        Some(self.now + Duration(delay % CLIENT_DELAY_US_MAX))
    }

    /// Returns the queues and their sizes, as the node knows them that has applied most entries.
    pub(crate) fn queue_sizes(&self) -> Vec<(QueueId, usize)> {
        let knows_most = self.nodes().max_by_key(|node| node.view().last_applied);
        knows_most.map_or_default(|node| node.queues().queues().map(|queue| (queue.qid, queue.items.len())).collect())
    }

    /// Describes why the cluster has not converged: the state of every node, and the clients that still wait.
    pub(crate) fn unsettled(&self) -> String {
        let busy = self.callers.iter().filter(|caller| !caller.is_idle()).count();
        format!(
            "the cluster did not recover after the last fault; clients that still wait: {busy}; {}",
            self.describe_nodes()
        )
    }

    pub(crate) fn describe_nodes(&self) -> String {
        let node = |slot: &NodeSlot| match &slot.node {
            None if slot.lost => format!("{} is lost for good", slot.id),
            None => format!("{} is down", slot.id),
            Some(node) => {
                let view = node.view();
                let role = match view.role {
                    Role::Leader => "leader",
                    Role::PreCandidate => "pre-candidate",
                    Role::Candidate => "candidate",
                    Role::Follower => "follower",
                };
                format!(
                    "{} is a {role} in {} and has committed {} of {} entries",
                    slot.id,
                    view.term,
                    view.commit_index,
                    view.last_index()
                )
            }
        };
        self.slots.iter().map(node).collect::<Vec<_>>().join("; ")
    }
}
