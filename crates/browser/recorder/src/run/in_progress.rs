//! Finds what was in progress at an instant of a run, so that a branch, a search or a rollback can continue it.

use std::collections::BTreeMap;

use ftqueue::Operation;
use node::admin::ADMIN_NUMBER;
use node::client::number_of;
use node::protocol::{AdminRequest, Request};
use raft_core::{Instant, Role};
use serde::{Deserialize, Serialize};
use trace::{CallNumber, ClientEvent, InProgress, OpenCall, SimulatedFault, UserAction};

use super::{ExternalEvent, Run};

/// A request about the members or the leader.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(crate) struct MadeRequest {
    pub(crate) at: Instant,
    pub(crate) request: AdminRequest,
    /// When it was answered or cancelled.
    pub(crate) ended: Option<Instant>,
}

impl Run {
    /// Returns everything that was unanswered at an instant of this run's own tape, except what waits in line on one
    /// side of a cut. That would reach all nodes.
    pub fn in_progress(&self, at: Instant) -> InProgress {
        let earlier = self.linked.iter().flat_map(|linked| linked.calls_open_at(at)).cloned();
        let all = earlier.chain(self.open_calls(at).into_values().map(|(_, call)| call));
        let mut calls = BTreeMap::new();
        calls.extend(all.map(|call| (call.client, call)));
        InProgress {
            calls: calls.into_values().collect(),
            queued: self.queued_operations(at),
            requests: self.open_requests(at),
        }
    }

    /// Returns the numbers of those calls that this run knows to be open at an instant, by client.
    pub(super) fn numbers_of(&self, calls: &[OpenCall], at: Instant) -> BTreeMap<u16, CallNumber> {
        if calls.is_empty() {
            return BTreeMap::new();
        }
        let open = self.open_calls(at);
        let number = |call: &OpenCall| Some((call.client, open.get(&call.client)?.0));
        calls.iter().filter_map(number).collect()
    }

    /// Returns the open call of each client, with its number.
    fn open_calls(&self, at: Instant) -> BTreeMap<u16, (CallNumber, OpenCall)> {
        let mut open = BTreeMap::new();
        if let Some(branch) = &self.branch {
            for call in branch.in_progress.iter().flat_map(|work| &work.calls) {
                let number = branch.call_numbers.get(&call.client);
                open.extend(number.map(|number| (call.client, (*number, call.clone()))));
            }
        }
        let events = self.off_tape.iter().chain(self.scenario_calls.iter());
        for (_, event) in events.filter(|(when, _)| *when <= at) {
            match event {
                ExternalEvent::Invoked(client, number, operation) => {
                    let key = None;
                    open.insert(client, (CallNumber(number), OpenCall { client, operation, key }));
                }
                ExternalEvent::OfCall(client, ClientEvent::Sent(session, sequence)) => {
                    if let Some((_, call)) = open.get_mut(&client) {
                        call.key = Some((session, sequence));
                    }
                }
                ExternalEvent::Returned(client, ..) | ExternalEvent::GaveUp(client, _) => drop(open.remove(&client)),
                _ => {}
            }
        }
        open
    }

    /// Returns the operations that were submitted in a branch, and that no client has begun by an instant. Leaves out
    /// those on one side of a cut.
    fn queued_operations(&self, at: Instant) -> Vec<Operation> {
        let Some(branch) = &self.branch else { return Vec::new() };
        let (mut submitted, mut since) = (Vec::new(), self.left());
        if let Some(work) = &branch.in_progress {
            // The branch reports these calls as its own.
            let new = work.calls.iter().filter(|call| !branch.call_numbers.contains_key(&call.client));
            submitted
                .extend(new.map(|call| &call.operation).chain(&work.queued).map(|operation| (operation.clone(), None)));
        }
        for (ticket, (when, act)) in branch.acts.iter().enumerate().filter(|(_, (when, _))| *when <= at) {
            match act {
                UserAction::Submit(operation) | UserAction::Simulate(SimulatedFault::SubmitTo(_, operation)) => {
                    submitted.push((operation.clone(), Some(ticket)))
                }
                UserAction::Simulate(SimulatedFault::GiveUp) => (submitted, since) = (Vec::new(), *when),
                _ => {}
            }
        }
        for (when, client, event) in self.client_events().filter(|(when, ..)| (since..=at).contains(when)) {
            if let ClientEvent::Invoked(begun) = event
                && let Some(position) = submitted.iter().position(|(operation, ticket)| {
                    *operation == begun && *ticket == branch.world.ticket_of(client, when)
                })
            {
                submitted.remove(position);
            }
        }
        submitted.into_iter().map(|(operation, _)| operation).collect()
    }

    /// Notes that the live cluster has so many unanswered requests, with a new one if a person has made it.
    pub(crate) fn follow_requests(&mut self, at: Instant, added: Option<AdminRequest>, waiting: usize) {
        let ended = None;
        self.requests.extend(added.map(|request| MadeRequest { at, request, ended }));
        let open = self.requests.iter_mut().rev().filter(|made| made.ended.is_none());
        open.skip(waiting).for_each(|made| made.ended = Some(at));
    }

    /// Returns all requests about the members or the leader, oldest first. A branch begins with those that it continues.
    pub(crate) fn made_requests(&self) -> Vec<MadeRequest> {
        let Some(branch) = &self.branch else {
            return self.requests.clone();
        };
        let continued = branch.in_progress.iter().flat_map(|work| &work.requests);
        let own = branch.acts.iter().filter_map(|(at, act)| match act {
            UserAction::Admin(request) => Some((*at, request)),
            _ => None,
        });
        // Requests end in their order.
        let mut ends = branch.world.admin_results().iter().map(|(ended, ..)| *ended);
        let made =
            |(at, request): (Instant, &AdminRequest)| MadeRequest { at, request: request.clone(), ended: ends.next() };
        continued.map(|request| (self.left(), request)).chain(own).map(made).collect()
    }

    /// Returns the requests about the members or the leader that were unanswered at an instant, oldest first.
    pub(crate) fn open_requests(&self, at: Instant) -> Vec<AdminRequest> {
        let mut made = self.made_requests();
        if made.is_empty() && self.branch.is_none() {
            return self.requests_at_leader(at);
        }
        made.retain(|made| made.at <= at && made.ended.is_none_or(|ended| at < ended));
        made.into_iter().map(|made| made.request).collect()
    }

    /// Returns the request that the leader works on. Runs of server processes and of earlier versions know no others.
    fn requests_at_leader(&self, at: Instant) -> Vec<AdminRequest> {
        let nodes = self.checked_run.tape.cluster_at(at).nodes;
        let running = nodes.iter().filter_map(|(_, node)| node.as_ref());
        let leader = running.filter(|node| node.view().role == Role::Leader).max_by_key(|node| node.view().term);
        let open = leader.into_iter().flat_map(|node| node.open_requests());
        let requests = open.filter_map(|(id, body)| match body {
            Request::Admin(request) if number_of(id) == ADMIN_NUMBER => Some(AdminRequest::clone(request)),
            _ => None,
        });
        requests.last().into_iter().collect()
    }
}
