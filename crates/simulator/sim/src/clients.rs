//! A simulated client. It carries out its operations one after the other, and remembers some requests so that the world
//! can send them again.

use std::collections::VecDeque;

use ftqueue::{Answer, Label, Operation, QueueError, QueueId, Sequence, SessionId, Write};
use node::client::{Client, Failure};
use node::protocol::{Request, RequestId};
use raft_core::{Instant, NodeId};
use trace::OpenCall;

use crate::check::{CallId, History};

/// Number of requests that a client remembers.
const RECENT_MAX: usize = 8;

/// The most operations that wait for a client. It gets no more, because a cluster that is slower than its clients would
/// let the queue grow without limit.
const WAITING_MAX: usize = 1024;

/// An operation that waits for a client.
#[derive(Clone, Debug)]
pub(crate) struct Order {
    pub(crate) operation: Operation,
    /// The label of its queue, if the id is unknown.
    pub(crate) label: Option<Label>,
    /// The number by which its sender finds it again.
    pub(crate) ticket: Option<usize>,
}

/// A client with its queue of operations.
///
/// Give it operations with `enqueue`, and call `work` after everything that happens to `client`: it reports results to
/// the history and returns the requests to send.
#[derive(Clone, Debug)]
pub(crate) struct SimClient {
    pub(crate) client: Client,
    members: Vec<NodeId>,
    /// The node on whose side the client stands until it is idle. Without one, it reaches all members.
    pub(crate) beside: Option<NodeId>,
    pub(crate) number: u16,
    waiting: VecDeque<Order>,
    /// The last queue that it has created.
    created: Option<(Label, QueueId)>,
    /// The tickets of the operations that it has begun, each with the instant.
    pub(crate) begun: Vec<(Instant, usize)>,
    call: Option<(CallId, Operation)>,
    /// The session and number of the present call's write, once it was sent.
    key: Option<(SessionId, Sequence)>,
    /// The session of its last write.
    pub(crate) session: Option<SessionId>,
    recent: VecDeque<(RequestId, Request)>,
}

impl SimClient {
    pub(crate) fn new(number: u16, nonce: u64, members: Vec<NodeId>) -> SimClient {
        SimClient {
            client: Client::new(number, nonce, members.clone()),
            members,
            beside: None,
            number,
            waiting: VecDeque::new(),
            created: None,
            begun: Vec::new(),
            call: None,
            key: None,
            session: None,
            recent: VecDeque::new(),
        }
    }

    /// Sets the nodes that the client asks.
    pub(crate) fn set_members(&mut self, members: &[NodeId]) {
        self.members = members.to_vec();
        self.client.set_members(members.to_vec());
    }

    /// Lets the client ask only the members on one side of a cut.
    pub(crate) fn confine(&mut self, side: &[NodeId]) {
        let reached = self.members.iter().filter(|id| side.contains(id));
        self.client.set_members(reached.copied().collect());
    }

    /// Adds an operation to the client's queue.
    pub(crate) fn enqueue(&mut self, order: Order) {
        self.waiting.push_back(order);
    }

    /// Returns the next operation to begin. Before one with an unknown label, that is the creation of its queue, whose answer is the id.
    fn next_operation(&mut self, now: Instant) -> Option<Operation> {
        let order = self.waiting.front_mut()?;
        match (order.label, self.created) {
            (Some(label), Some((known, qid))) if label == known => order.operation.set_qid(qid),
            (Some(label), _) => return Some(Operation::Write(Write::CreateQueue { label })),
            (None, _) => {}
        }
        self.begun.extend(order.ticket.map(|ticket| (now, ticket)));
        self.waiting.pop_front().map(|order| order.operation)
    }

    /// Reports whether the client's queue is full.
    pub(crate) fn is_far_behind(&self) -> bool {
        self.waiting.len() >= WAITING_MAX
    }

    /// Drops all operations that have not started.
    pub(crate) fn forget_waiting(&mut self) {
        self.waiting.clear();
    }

    /// Returns the number of unfinished operations, with the present one.
    pub(crate) fn unfinished(&self) -> usize {
        self.waiting.len() + usize::from(self.call.is_some())
    }

    /// Reports whether the client has nothing to do.
    pub(crate) fn is_idle(&self) -> bool {
        self.unfinished() == 0
    }

    /// Reports finished operations to the history, starts the next one, and adds the requests to send. Returns the
    /// number of operations that were answered.
    pub(crate) fn work(
        &mut self,
        now: Instant,
        history: &mut History,
        requests: &mut Vec<(NodeId, RequestId, Request)>,
    ) -> u64 {
        let mut answered = 0;
        loop {
            if let Some(done) = self.client.take_result()
                && let Some((call, _)) = self.call.take()
            {
                match done.result {
                    Ok(answer) => history.answer(call, Ok(answer), now),
                    Err(Failure::Queue(error)) => history.answer(call, Err(error), now),
                    Err(Failure::Cancelled | Failure::KeyReused) => history.never_sent(call, now),
                    Err(Failure::OutcomeUnknown) => history.give_up(call, now),
                }
                match (&done.operation, done.result) {
                    (
                        &Operation::Write(Write::CreateQueue { label }),
                        Ok(Answer::Qid(qid)) | Err(Failure::Queue(QueueError::LabelTaken { qid })),
                    ) => self.created = Some((label, qid)),
                    // No queue has this id, so the operations for the label fail, too.
                    (&Operation::Write(Write::CreateQueue { label }), Err(Failure::Queue(_))) => {
                        self.created = Some((label, QueueId(0)))
                    }
                    _ => {}
                }
                answered += u64::from(matches!(done.result, Ok(_) | Err(Failure::Queue(_))));
            }
            if self.call.is_none()
                && let Some(operation) = self.next_operation(now)
                && self.client.submit(now, operation.clone()).is_ok()
            {
                self.call = Some((history.invoke(self.number, operation.clone(), now), operation));
                self.key = None;
            }
            for (node, request, body) in self.client.take_requests() {
                if let (Request::Write { session, sequence, .. }, Some((call, _))) = (&body, &self.call) {
                    (self.key, self.session) = (Some((*session, *sequence)), Some(*session));
                    history.sent(*call, (*session, *sequence));
                }
                if self.recent.len() == RECENT_MAX {
                    self.recent.pop_front();
                }
                self.recent.push_back((request, body.clone()));
                requests.push((node, request, body));
            }
            if self.is_idle() && self.beside.take().is_some() {
                self.client.set_members(self.members.clone());
            }
            if self.call.is_some() || self.waiting.is_empty() {
                return answered;
            }
        }
    }

    /// Restarts the client after a rollback, with a new seed. It no longer waits for its operation.
    pub(crate) fn restart(&mut self, seed: u64) {
        self.client = Client::new(self.number, seed, self.members.clone());
        (self.call, self.key, self.session) = (None, None, None);
        self.recent.clear();
    }

    /// Lets the client continue after a rollback that it does not notice. It keeps its session, and the operation that
    /// it waits for becomes a new call in the history in force, unless that history has the call already.
    pub(crate) fn resume(&mut self, now: Instant, history: &mut History) {
        self.recent.clear();
        let Some((call, operation)) = self.call.clone() else {
            return;
        };
        if history.is_awaited(call) {
            return;
        }
        let again = history.invoke(self.number, operation.clone(), now);
        if let Some(key) = self.key {
            history.sent(again, key);
        }
        self.call = Some((again, operation));
    }

    /// Continues a call of another run, which is `call` in the history of this one. A node may still work on its request `open`.
    pub(crate) fn take_over(&mut self, now: Instant, call: CallId, of: &OpenCall, open: Option<(NodeId, RequestId)>) {
        if self.client.take_over(now, of.operation.clone(), of.key, open).is_ok() {
            (self.call, self.key) = (Some((call, of.operation.clone())), of.key);
            self.session = of.key.map(|(session, _)| session);
        }
    }

    /// Returns the session and number of the present call's write, once it was sent.
    pub(crate) fn key(&self) -> Option<(SessionId, Sequence)> {
        self.key
    }

    /// Returns the call that the client waits for.
    pub(crate) fn call(&self) -> Option<CallId> {
        self.call.as_ref().map(|(call, _)| *call)
    }

    /// Returns the request that was sent `back` requests before the last one, if it is remembered.
    pub(crate) fn old_request(&self, back: u8) -> Option<(RequestId, Request)> {
        let position = self.recent.len().checked_sub(1 + usize::from(back))?;
        self.recent.get(position).cloned()
    }
}
