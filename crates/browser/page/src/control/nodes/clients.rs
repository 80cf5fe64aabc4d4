//! The clients of the page. They bring operations to the cluster, and send them again after crashes and elections.
//!
//! Call [`Clients::submit`] for an operation. After each event, call [`Clients::poll`], send the requests that it
//! returns and deliver the answers. Call it again after answers, and at [`Clients::deadline`].
//! Call [`Clients::set_sides`] when links change.

use std::collections::VecDeque;

use ftqueue::{Label, Operation, QueueError, Sequence, SessionId, Write};
use node::client::{Client, Failure, OperationResult};
use node::protocol::{Reply, Request, RequestId};
use raft_core::{Duration, Instant, NodeId, Term};
use story::journal::{ActionId, Author, Record};
use trace::ClientEvent;

use crate::control::browser;

/// The most operations in progress at once. Further ones wait.
pub(crate) const CLIENTS_MAX: u16 = 256;
/// The most waiting operations. This stops a load generator that is faster than the cluster.
pub(crate) const WAITING_MAX: usize = 10_000;

/// Receives the result of an operation.
pub(crate) type Answer = Box<dyn FnOnce(SubmitResult)>;

/// The clients and their operations.
pub(crate) struct Clients {
    members: Vec<NodeId>,
    down: Vec<NodeId>,
    leader: Option<(NodeId, Term)>,
    /// The nodes on each side of a cut. Empty if there is none.
    sides: Vec<Vec<NodeId>>,
    slots: Vec<ClientSlot>,
    waiting: VecDeque<Job>,
    /// The wall time of the last result, or of the moment at which the page continued after it had stood still, in
    /// milliseconds.
    returned_wall_ms: f64,
    /// What clients did since the last report to the recorder.
    events: Vec<(Instant, u16, ClientEvent)>,
    /// The new records for the journal.
    records: Vec<Record>,
}

/// What a call with an action in the journal has beside its operation.
#[derive(Clone, Copy)]
pub(crate) struct ToldCall {
    /// Its action in the journal.
    pub(crate) id: ActionId,
    pub(crate) author: Author,
    /// The call reaches only the side of this node.
    pub(crate) beside: Option<NodeId>,
    /// The label of its queue, until the id is known. The client first creates the queue, and the answer is the id.
    pub(crate) label: Option<Label>,
    /// Whether it waits for the earlier such calls on its side, so that they take effect in order.
    pub(crate) keeps_order: bool,
}

/// A client and its current operation.
struct ClientSlot {
    client: Client,
    job: Option<Job>,
    /// The session and the number of its last write.
    key: Option<(SessionId, Sequence)>,
    /// Whether its last write was answered, so that its next one needs no new session.
    has_session: bool,
}

struct Job {
    operation: Operation,
    told: Option<ToldCall>,
    submitted: Instant,
    submitted_wall_ms: f64,
    answer: Answer,
}

impl Job {
    fn keeps_order(&self) -> bool {
        self.told.is_some_and(|told| told.keeps_order)
    }

    fn label(&self) -> Option<Label> {
        self.told?.label
    }

    /// Returns the nodes that it reaches, unless these are all.
    fn side<'a>(&self, sides: &'a [Vec<NodeId>]) -> Option<&'a Vec<NodeId>> {
        let beside = self.told?.beside?;
        sides.iter().find(|side| side.contains(&beside))
    }

    /// Ends an operation that was not given to a client yet.
    fn cancelled(self, now: Instant) -> (Answer, SubmitResult) {
        let done = OperationResult {
            operation: self.operation,
            result: Err(Failure::Cancelled),
            tries: 0,
            leaders: Vec::new(),
            invoked: now,
            returned: now,
        };
        let returned = SubmitResult {
            done,
            took: now.since(self.submitted),
            wall_ms: browser::wall_ms() - self.submitted_wall_ms,
            rolled_back_to: None,
            overloaded: None,
        };
        (self.answer, returned)
    }
}

/// The result of an operation.
pub(crate) struct SubmitResult {
    /// The result as the client reports it.
    pub(crate) done: OperationResult,
    /// The response time in virtual time, including the time in the queue of waiting operations.
    pub(crate) took: Duration,
    /// The same in wall milliseconds.
    pub(crate) wall_ms: f64,
    /// The instant to which the cluster was rolled back, if this ended the operation.
    pub(crate) rolled_back_to: Option<Instant>,
    /// The number of operations that were waiting already, if this one was refused for that reason.
    pub(crate) overloaded: Option<usize>,
}

/// What the caller must do after [`Clients::poll`].
#[derive(Default)]
pub(crate) struct Work {
    /// Requests to send to nodes.
    pub(crate) requests: Vec<(NodeId, RequestId, Request)>,
    /// Answers to deliver. Each of them may submit further operations.
    pub(crate) answers: Vec<(Answer, SubmitResult)>,
    /// What clients did, for the recorder.
    pub(crate) events: Vec<(Instant, u16, ClientEvent)>,
    /// The new records for the journal.
    pub(crate) records: Vec<Record>,
}

impl Clients {
    /// Returns a value without clients. All members count as down.
    pub(crate) fn new(members: Vec<NodeId>) -> Clients {
        Clients {
            down: members.clone(),
            members,
            leader: None,
            sides: Vec::new(),
            slots: Vec::new(),
            waiting: VecDeque::new(),
            returned_wall_ms: 0.0,
            events: Vec::new(),
            records: Vec::new(),
        }
    }

    /// Returns the number of operations without a result.
    pub(crate) fn waiting(&self) -> usize {
        self.waiting_since(f64::INFINITY)
    }

    /// Returns the number of operations without a result that were submitted before this wall time.
    pub(crate) fn waiting_since(&self, wall_ms: f64) -> usize {
        self.jobs().filter(|job| job.submitted_wall_ms < wall_ms).count()
    }

    fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.waiting
            .iter()
            .chain(self.slots.iter().filter_map(|slot| slot.job.as_ref()))
    }

    /// Reports whether a call in the journal has no result yet.
    pub(crate) fn has_told_call(&self) -> bool {
        self.jobs().any(|job| job.told.is_some())
    }

    /// Reports whether a call of the person has none.
    pub(crate) fn has_call_of_person(&self) -> bool {
        self.jobs()
            .any(|job| job.told.is_some_and(|told| told.author == Author::Person))
    }

    /// Reports whether a call of a script or of the load has none.
    pub(crate) fn has_call_of_others(&self) -> bool {
        self.jobs()
            .any(|job| job.told.is_none_or(|told| told.author != Author::Person))
    }

    /// Reports whether no operation is waiting or in progress.
    pub(crate) fn are_idle(&self) -> bool {
        self.waiting.is_empty() && self.slots.iter().all(|slot| slot.job.is_none())
    }

    /// Reports whether an operation waits for its turn or for its queue, and no cut may be the reason.
    pub(crate) fn has_one_in_line(&self) -> bool {
        self.sides.is_empty()
            && (self.waiting.iter().any(|job| self.must_wait(job)) || self.jobs().any(|job| job.label().is_some()))
    }

    fn must_wait(&self, job: &Job) -> bool {
        let mut running = self.slots.iter().filter_map(|slot| slot.job.as_ref());
        job.keeps_order()
            && running.any(|other| other.keeps_order() && other.side(&self.sides) == job.side(&self.sides))
    }

    /// Reports whether the next write needs no new session. A leader without a majority cannot open one.
    pub(crate) fn has_session(&self) -> bool {
        let free = self.slots.iter().find(|slot| slot.job.is_none());
        free.is_some_and(|slot| slot.has_session)
    }

    /// Adds an operation. It starts as soon as a client is free; one that keeps its order, only when the earlier
    /// such ones have ended. If too many are waiting already, returns the answer that the caller must deliver at once.
    pub(crate) fn submit(
        &mut self,
        now: Instant,
        operation: Operation,
        told: Option<ToldCall>,
        answer: Answer,
    ) -> Option<(Answer, SubmitResult)> {
        let job = Job {
            operation,
            told,
            submitted: now,
            submitted_wall_ms: browser::wall_ms(),
            answer,
        };
        let in_line = self.waiting.len();
        if in_line < WAITING_MAX || told.is_some() {
            self.waiting.push_back(job);
            return None;
        }
        let (answer, mut returned) = job.cancelled(now);
        returned.overloaded = Some(in_line);
        Some((answer, returned))
    }

    /// Returns how long no operation has got a result, at most since the given time, in wall milliseconds.
    pub(crate) fn quiet_ms(&self, since_wall_ms: f64) -> f64 {
        browser::wall_ms() - since_wall_ms.max(self.returned_wall_ms)
    }

    /// Call this when the page has stood still. The time until now does not count as waiting.
    pub(crate) fn stood_still(&mut self) {
        self.returned_wall_ms = browser::wall_ms();
    }

    /// Receives a node's reply. It is lost if the call is on another side of a cut.
    pub(crate) fn receive(&mut self, now: Instant, from: NodeId, request: RequestId, reply: Reply) {
        let Some(slot) = self.slots.get_mut((request.0 >> 40) as usize) else {
            return;
        };
        let job = slot.job.as_ref();
        if job
            .and_then(|job| job.side(&self.sides))
            .is_some_and(|side| !side.contains(&from))
        {
            return;
        }
        slot.client.receive(now, from, request, reply);
    }

    /// Sets the nodes on each side of a cut.
    pub(crate) fn set_sides(&mut self, now: Instant, sides: Vec<Vec<NodeId>>) {
        self.sides = sides;
        for slot in &mut self.slots {
            slot.confine(&self.members, &self.sides);
            // A client whose nodes were all down waits for this.
            let side = slot.job.as_ref().and_then(|job| job.side(&self.sides));
            if let Some(&up) = side.unwrap_or(&self.members).iter().find(|id| !self.down.contains(id)) {
                slot.client.node_up(now, up);
            }
        }
    }

    /// Sets the nodes that clients may ask.
    pub(crate) fn set_nodes(&mut self, nodes: Vec<NodeId>) {
        for slot in &mut self.slots {
            slot.confine(&nodes, &self.sides);
        }
        let added = nodes.iter().filter(|node| !self.members.contains(node));
        self.down.extend(added);
        self.members = nodes;
    }

    /// Marks a node as running.
    pub(crate) fn node_up(&mut self, now: Instant, node: NodeId) {
        self.down.retain(|&down| down != node);
        self.slots.iter_mut().for_each(|slot| slot.client.node_up(now, node));
    }

    /// Marks a node as down.
    pub(crate) fn node_down(&mut self, now: Instant, node: NodeId) {
        if !self.down.contains(&node) {
            self.down.push(node);
        }
        self.leader = self.leader.filter(|&(leader, _)| leader != node);
        self.slots.iter_mut().for_each(|slot| slot.client.node_down(now, node));
    }

    /// Stores that a node leads.
    pub(crate) fn leading(&mut self, now: Instant, node: NodeId, term: Term) {
        if self.leader.is_none_or(|(_, known)| known <= term) {
            self.leader = Some((node, term));
        }
        self.slots
            .iter_mut()
            .for_each(|slot| slot.client.leading(now, node, term));
    }

    /// Advances all clients, and returns what the caller must do.
    pub(crate) fn poll(&mut self, now: Instant) -> Work {
        let mut work = Work::default();
        for number in 0..self.slots.len() {
            let slot = &mut self.slots[number];
            slot.client.tick(now);
            if let Some(done) = slot.client.take_result()
                && let Some(job) = slot.job.take()
            {
                if let Operation::Write(_) = done.operation {
                    slot.has_session = matches!(done.result, Ok(_) | Err(Failure::Queue(_)));
                }
                // The clock has moved on since the reply. The console and the recorder must have the same instant.
                work.answers
                    .extend(self.finish(number as u16, job, OperationResult { returned: now, ..done }));
            }
        }
        while !self.waiting.is_empty() && self.start_next_job(now) {}
        for (slot, number) in self.slots.iter_mut().zip(0..) {
            for (node, request, body) in slot.client.take_requests() {
                let told = slot.job.as_mut().and_then(|job| job.told.as_mut());
                if let Request::Write { session, sequence, .. } = body {
                    self.events.push((now, number, ClientEvent::Sent(session, sequence)));
                    if slot.key.replace((session, sequence)) != slot.key
                        && told.as_ref().is_some_and(|told| told.label.is_none())
                    {
                        self.records
                            .push(Record::Client(number, ClientEvent::Sent(session, sequence)));
                    }
                }
                // The call goes with the node that it asks, so a later cut finds it there.
                if let Some(beside) = told.and_then(|told| told.beside.as_mut()) {
                    *beside = node;
                }
                work.requests.push((node, request, body));
            }
        }
        work.events = self.take_events();
        work.records = std::mem::take(&mut self.records);
        work
    }

    /// Handles the result of a client. Returns the answer, unless the client has only created the queue of its job.
    fn finish(&mut self, client: u16, job: Job, done: OperationResult) -> Option<(Answer, SubmitResult)> {
        let event = match done.result {
            Ok(answer) => ClientEvent::Returned(Ok(answer)),
            Err(Failure::Queue(error)) => ClientEvent::Returned(Err(error)),
            Err(Failure::Cancelled | Failure::KeyReused) => ClientEvent::Cancelled,
            Err(Failure::OutcomeUnknown) => ClientEvent::GaveUp,
        };
        self.events.push((done.returned, client, event.clone()));
        self.returned_wall_ms = browser::wall_ms();
        let mut job = Some(job);
        if let (
            &Operation::Write(Write::CreateQueue { label }),
            Ok(ftqueue::Answer::Qid(qid)) | Err(Failure::Queue(QueueError::LabelTaken { qid })),
        ) = (&done.operation, done.result)
        {
            if let Some(own) = job.take_if(|job| job.label().is_some()) {
                self.waiting.push_front(own);
            }
            for waiting in self.waiting.iter_mut().filter(|waiting| waiting.label() == Some(label)) {
                waiting.operation.set_qid(qid);
                waiting.told = waiting.told.map(|told| ToldCall { label: None, ..told });
            }
        }
        let job = job?;
        if let Some(told) = job.told {
            // A call fails with the creation of its queue.
            self.records.extend(
                told.label
                    .map(|_| Record::Begun(told.id, client, job.operation.clone())),
            );
            self.records.push(Record::Client(client, event));
        }
        let (took, wall_ms) = (
            done.returned.since(job.submitted),
            self.returned_wall_ms - job.submitted_wall_ms,
        );
        Some((
            job.answer,
            SubmitResult {
                done,
                took,
                wall_ms,
                rolled_back_to: None,
                overloaded: None,
            },
        ))
    }

    /// Returns what clients did since the last call.
    pub(crate) fn take_events(&mut self) -> Vec<(Instant, u16, ClientEvent)> {
        std::mem::take(&mut self.events)
    }

    /// Returns when to call [`Clients::poll`] next.
    pub(crate) fn deadline(&self) -> Instant {
        self.slots
            .iter()
            .map(|slot| slot.client.deadline())
            .min()
            .unwrap_or(Instant::NEVER)
    }

    /// Gives up all operations. Returns the answers for those that were still waiting.
    ///
    /// Operations in progress may still be applied, and their answers say so. These come with the next
    /// [`Clients::poll`].
    pub(crate) fn cancel(&mut self, now: Instant) -> Vec<(Answer, SubmitResult)> {
        self.slots.iter_mut().for_each(|slot| slot.client.cancel(now));
        self.waiting.drain(..).map(|job| job.cancelled(now)).collect()
    }

    /// Ends all operations and replaces all clients, because the cluster is rolled back to `to`, or else recovered.
    /// The new clients open new sessions.
    pub(crate) fn replace_all(&mut self, now: Instant, to: Option<Instant>) -> Work {
        let in_line = self.cancel(now);
        let mut work = self.poll(now);
        work.answers.extend(in_line);
        for (_, returned) in &mut work.answers {
            // An operation that already had an answer keeps it.
            if returned.done.result.is_err() {
                returned.rolled_back_to = to;
            }
        }
        work.requests.clear();
        *self = Clients {
            sides: std::mem::take(&mut self.sides),
            ..Clients::new(std::mem::take(&mut self.members))
        };
        work
    }

    fn start_next_job(&mut self, now: Instant) -> bool {
        let Some(next) = self.waiting.iter().position(|job| !self.must_wait(job)) else {
            return false;
        };
        let free = self.slots.iter().position(|slot| slot.job.is_none());
        let position = match free {
            Some(position) => position,
            None if self.slots.len() < usize::from(CLIENTS_MAX) => self.add_client(now),
            None => return false,
        };
        let Some(job) = self.waiting.remove(next) else {
            return false;
        };
        let slot = &mut self.slots[position];
        let operation = job.label().map_or_else(
            || job.operation.clone(),
            |label| Operation::Write(Write::CreateQueue { label }),
        );
        let begun = job.told.filter(|told| told.label.is_none());
        slot.job = Some(job);
        slot.confine(&self.members, &self.sides);
        let taken = slot.client.submit(now, operation.clone()).is_ok();
        if taken {
            self.records
                .extend(begun.map(|told| Record::Begun(told.id, position as u16, operation.clone())));
            self.events
                .push((now, position as u16, ClientEvent::Invoked(operation)));
        } else if let Some(job) = slot.job.take() {
            self.waiting.insert(next, job);
        }
        taken
    }

    fn add_client(&mut self, now: Instant) -> usize {
        let number = self.slots.len();
        let mut client = Client::new(number as u16, browser::seed(), self.members.clone());
        for &node in &self.down {
            client.node_down(now, node);
        }
        if let Some((leader, term)) = self.leader {
            client.leading(now, leader, term);
        }
        self.slots.push(ClientSlot {
            client,
            job: None,
            key: None,
            has_session: false,
        });
        number
    }
}

impl ClientSlot {
    /// Lets the client ask only the members that its job reaches.
    fn confine(&mut self, members: &[NodeId], sides: &[Vec<NodeId>]) {
        let side = self.job.as_ref().and_then(|job| job.side(sides));
        self.client.set_members(side.map_or(members, Vec::as_slice).to_vec());
    }
}
