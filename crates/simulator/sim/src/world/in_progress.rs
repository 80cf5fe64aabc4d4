//! Continues, in a branch, the calls and requests that were unanswered at its start.

use ftqueue::{Operation, Sequence, SessionId};
use node::admin::ADMIN_NUMBER;
use node::client::number_of;
use node::protocol::{Request, RequestId};
use raft_core::{Instant, NodeId, Term};
use trace::{CallNumber, InProgress, OpenCall, UserAction};

use super::World;
use crate::check::{CallId, Violation};
use crate::clients::SimClient;

/// A write that a client has sent with a new session or number: when, which client, and these two.
pub type SentWrite = (Instant, u16, (SessionId, Sequence));

impl World<'_> {
    /// Makes a new branch continue what was in progress. Call it once, before anything else happens.
    ///
    /// `number_of_call` returns the number under which the earlier run has reported the call of a client. The world reports the other
    /// calls as new ones. The numbers have no influence on the nodes.
    ///
    /// # Errors
    /// A checker found a violation.
    pub fn take_over(
        &mut self,
        work: &InProgress,
        number_of_call: impl Fn(u16) -> Option<CallNumber>,
    ) -> Result<(), Violation> {
        self.due.is_stale = true;
        for (call, id) in work.calls.iter().zip(self.add_calls(&work.calls, number_of_call)) {
            self.take_over_call(call, id);
        }
        for operation in &work.queued {
            self.act(&UserAction::Submit(operation.clone()))?;
        }
        for request in &work.requests {
            self.start_nodes_of(request)?;
            self.admin.submit(request.clone());
        }
        if let Some(first) = work.requests.first() {
            // A second request for a transfer to any node would make the next leader hand over, too.
            let is_first = |body: &Request| matches!(body, Request::Admin(request) if **request == *first);
            if let Some((_, node, request)) = self.open_request(ADMIN_NUMBER, is_first) {
                self.admin.take_over(self.now, node, request);
            }
            self.admin_works();
        }
        Ok(())
    }

    /// Returns the writes that clients have sent since the last call, if the world records its inputs.
    pub fn take_sent_writes(&mut self) -> Vec<SentWrite> {
        std::mem::take(&mut self.sent_writes)
    }

    pub(super) fn note_sent_write(&mut self, position: usize) {
        let caller = &self.callers[position];
        self.sent_writes.extend(caller.key().map(|key| (self.now, caller.number, key)));
    }

    /// Adds calls to the history, and returns their ids in the same order.
    fn add_calls(&mut self, calls: &[OpenCall], number_of_call: impl Fn(u16) -> Option<CallNumber>) -> Vec<CallId> {
        let mut numbered: Vec<_> =
            calls.iter().enumerate().map(|(position, call)| (number_of_call(call.client), position)).collect();
        numbered.sort_by_key(|(number, _)| (number.is_none(), *number));
        let (history, mut ids) = (&mut self.history_checker.history, vec![CallId(0); calls.len()]);
        for (number, position) in numbered {
            let OpenCall { client, operation, key } = calls[position].clone();
            ids[position] = match number {
                Some(number) => history.take_over(number, client, operation, self.now),
                None => history.invoke(client, operation, self.now),
            };
            if let Some(key) = key {
                history.sent(ids[position], key);
                // The write may have taken effect already. The checker allows that only for calls from before the branch.
                history.call(ids[position]).at = Instant(self.now.0.saturating_sub(1));
            }
        }
        ids
    }

    fn take_over_call(&mut self, call: &OpenCall, id: CallId) {
        let is_read = matches!(call.operation, Operation::Read(_));
        let open = self.open_request(call.client, |body| match *body {
            Request::Write { session, sequence, .. } => call.key == Some((session, sequence)),
            Request::OpenSession { .. } => call.key.is_none() && !is_read,
            _ => body.operation().as_ref() == Some(&call.operation),
        });
        let leader = self.leading_node().map(|node| (node.view().term, node.view().id));
        let position = self.position_of_client(call.client);
        let caller = &mut self.callers[position];
        if let Some((term, node)) = open.map(|(term, node, _)| (term, node)).or(leader) {
            caller.client.leading(self.now, node, term);
        }
        // A read is sent again, to the same node: the open one may belong to an earlier call, whose answer would be too old.
        let awaited = open.filter(|_| !is_read).map(|(_, node, request)| (node, request));
        caller.take_over(self.now, id, call, awaited);
        self.note_sent_write(position);
        self.client_works(position);
    }

    /// Returns the latest unanswered request of a client that fits, with its node and that node's term.
    fn open_request(&self, client: u16, fits: impl Fn(&Request) -> bool) -> Option<(Term, NodeId, RequestId)> {
        let all = self.nodes().flat_map(|node| node.open_requests().map(move |open| (node.view(), open)));
        all.filter(|(_, (request, body))| number_of(*request) == client && fits(body))
            .map(|(view, (request, _))| (view.term, view.id, request))
            .max_by_key(|(term, ..)| *term)
    }

    /// Returns the index of the client with this number, and adds it if the world has none.
    fn position_of_client(&mut self, number: u16) -> usize {
        if let Some(position) = self.callers.iter().position(|caller| caller.number == number) {
            return position;
        }
        let mut caller = SimClient::new(number, !self.settings().seed.wrapping_add(number.into()), self.ids());
        for slot in self.slots.iter().filter(|slot| slot.node.is_none()) {
            caller.client.node_down(self.now, slot.id);
        }
        self.callers.push(caller);
        self.callers.len() - 1
    }
}
