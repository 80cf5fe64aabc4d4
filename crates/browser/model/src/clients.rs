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
use rand::rngs::ChaCha8Rng;
use rand::{Rng, SeedableRng};
use story::journal::{ActionId, Author, Record};
use trace::ClientEvent;

use super::effect::Ticket;

/// The most operations in progress at once. Further ones wait.
const CLIENTS_MAX: u16 = 256;
/// The most waiting operations. This stops a load generator that is faster than the cluster.
const WAITING_MAX: usize = 10_000;

/// Who waits for the result of an operation.
#[derive(Clone, Copy)]
pub(super) enum Purpose {
    Nothing,
    /// The line with this number in the console.
    Line {
        number: u64,
        told: Option<ToldCall>,
        then: AfterLine,
    },
    /// The load with this number.
    Load(u64),
    /// That load, which has no queue yet.
    QueueOfLoad(u64),
    /// *Cut*, which needs a queue and a session.
    PrepareCut,
}

/// What follows when a line of the console has its result.
#[derive(Clone, Copy)]
pub(super) enum AfterLine {
    Nothing,
    /// The next of the lines that were entered together.
    NextLine,
    /// The answer to a script.
    Answer(Ticket),
}

/// The clients and their operations.
pub struct Clients {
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
    random: ChaCha8Rng,
}

/// What a call with an action in the journal has beside its operation.
#[derive(Clone, Copy)]
pub(super) struct ToldCall {
    /// Its action in the journal.
    pub(super) id: ActionId,
    pub(super) author: Author,
    /// The call reaches only the side of this node.
    pub(super) beside: Option<NodeId>,
    /// The label of its queue, until the id is known. The client first creates the queue, and the answer is the id.
    pub(super) label: Option<Label>,
    /// Whether it waits for the earlier such calls on its side, so that they take effect in order.
    pub(super) keeps_order: bool,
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
    purpose: Purpose,
    /// The calls that must end before this one begins: those that were open on its side when the person made it.
    earlier: Vec<ActionId>,
}

impl Job {
    fn keeps_order(&self) -> bool {
        self.told.is_some_and(|told| told.keeps_order)
    }

    fn id(&self) -> Option<ActionId> {
        self.told.map(|told| told.id)
    }

    fn label(&self) -> Option<Label> {
        self.told?.label
    }

    /// Returns the nodes that it reaches, unless these are all.
    fn side<'a>(&self, sides: &'a [Vec<NodeId>]) -> Option<&'a Vec<NodeId>> {
        let beside = self.told?.beside?;
        sides.iter().find(|side| side.contains(&beside))
    }

    /// Reports whether both keep their order, and are on the same side.
    fn is_in_line_with(&self, other: &Job, sides: &[Vec<NodeId>]) -> bool {
        self.keeps_order() && other.keeps_order() && self.side(sides) == other.side(sides)
    }

    /// Ends an operation that was not given to a client yet.
    fn cancelled(self, now: Instant, wall_ms: f64) -> Ended {
        let done = OperationResult {
            operation: self.operation,
            result: Err(Failure::Cancelled),
            tries: 0,
            leaders: Vec::new(),
            invoked: now,
            returned: now,
        };
        Ended {
            purpose: self.purpose,
            done,
            took: now.since(self.submitted),
            wall_ms: wall_ms - self.submitted_wall_ms,
            rolled_back_to: None,
            overloaded: None,
        }
    }
}

/// The result of an operation.
pub(super) struct Ended {
    pub(super) purpose: Purpose,
    /// The result as the client reports it.
    pub(super) done: OperationResult,
    /// The response time in virtual time, including the time in the queue of waiting operations.
    pub(super) took: Duration,
    /// The same in wall milliseconds.
    pub(super) wall_ms: f64,
    /// The instant to which the cluster was rolled back, if this ended the operation.
    pub(super) rolled_back_to: Option<Instant>,
    /// The number of operations that were waiting already, if this one was refused for that reason.
    pub(super) overloaded: Option<usize>,
}

/// What the caller must do after [`Clients::poll`].
#[derive(Default)]
pub(super) struct Work {
    /// Requests to send to nodes.
    pub(super) requests: Vec<(NodeId, RequestId, Request)>,
    /// Answers to deliver. Each of them may submit further operations.
    pub(super) answers: Vec<Ended>,
    /// What clients did, for the recorder.
    pub(super) events: Vec<(Instant, u16, ClientEvent)>,
    /// The new records for the journal.
    pub(super) records: Vec<Record>,
}

impl Clients {
    /// Returns a value without clients. All members count as down.
    pub(super) fn new(members: Vec<NodeId>, seed: u64) -> Clients {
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
            random: ChaCha8Rng::seed_from_u64(seed),
        }
    }

    /// Returns the number of operations without a result.
    pub fn waiting(&self) -> usize {
        self.waiting_since(f64::INFINITY)
    }

    /// Returns the number of operations without a result that were submitted before this wall time.
    pub fn waiting_since(&self, wall_ms: f64) -> usize {
        self.jobs().filter(|job| job.submitted_wall_ms < wall_ms).count()
    }

    fn jobs(&self) -> impl Iterator<Item = &Job> {
        self.waiting.iter().chain(self.slots.iter().filter_map(|slot| slot.job.as_ref()))
    }

    /// Reports whether a call in the journal has no result yet.
    pub(super) fn has_told_call(&self) -> bool {
        self.jobs().any(|job| job.told.is_some())
    }

    /// Reports whether a call of the person has none.
    pub(super) fn has_call_of_person(&self) -> bool {
        self.jobs().any(|job| job.told.is_some_and(|told| told.author == Author::Person))
    }

    /// Reports whether a call of a script or of the load has none.
    pub(super) fn has_call_of_others(&self) -> bool {
        self.jobs().any(|job| job.told.is_none_or(|told| told.author != Author::Person))
    }

    /// Reports whether no operation is waiting or in progress.
    pub fn are_idle(&self) -> bool {
        self.waiting.is_empty() && self.slots.iter().all(|slot| slot.job.is_none())
    }

    /// Reports whether an operation waits for its turn or for its queue, and no cut may be the reason.
    pub fn has_one_in_line(&self) -> bool {
        self.sides.is_empty()
            && (self.waiting.iter().any(|job| self.must_wait(job)) || self.jobs().any(|job| job.label().is_some()))
    }

    fn must_wait(&self, job: &Job) -> bool {
        if !job.keeps_order() {
            return false;
        }
        let is_earlier = |other: &Job| other.id().is_some_and(|id| job.earlier.contains(&id));
        let mut running = self.slots.iter().filter_map(|slot| slot.job.as_ref());
        // A repair can join two lines.
        running.any(|other| other.is_in_line_with(job, &self.sides)) || self.jobs().any(is_earlier)
    }

    /// Reports whether the next write needs no new session. A leader without a majority cannot open one.
    pub(super) fn has_session(&self) -> bool {
        let free = self.slots.iter().find(|slot| slot.job.is_none());
        free.is_some_and(|slot| slot.has_session)
    }

    /// Adds an operation. It starts as soon as a client is free; one that keeps its order, only when the earlier
    /// such ones have ended. If too many are waiting already, returns the answer that the caller must deliver at once.
    pub(super) fn submit(
        &mut self,
        now: Instant,
        wall_ms: f64,
        operation: Operation,
        told: Option<ToldCall>,
        purpose: Purpose,
    ) -> Option<Ended> {
        let mut job = Job { operation, told, submitted: now, submitted_wall_ms: wall_ms, purpose, earlier: Vec::new() };
        if job.keeps_order() {
            // A call that was made in a lesson is on every side.
            let is_everywhere = |other: &Job| other.keeps_order() && other.side(&self.sides).is_none();
            let earlier = self.jobs().filter(|other| other.is_in_line_with(&job, &self.sides) || is_everywhere(other));
            job.earlier = earlier.filter_map(Job::id).collect();
        }
        let in_line = self.waiting.len();
        if in_line < WAITING_MAX || told.is_some() {
            self.waiting.push_back(job);
            return None;
        }
        Some(Ended { overloaded: Some(in_line), ..job.cancelled(now, wall_ms) })
    }

    /// Returns the wall time since which no operation has got a result, in milliseconds.
    pub(super) fn returned_wall_ms(&self) -> f64 {
        self.returned_wall_ms
    }

    /// Call this when the page has stood still. The time until now does not count as waiting.
    pub(super) fn stood_still(&mut self, wall_ms: f64) {
        self.returned_wall_ms = wall_ms;
    }

    /// Receives a node's reply. It is lost if the call is on another side of a cut.
    pub(super) fn receive(&mut self, now: Instant, from: NodeId, request: RequestId, reply: Reply) {
        let Some(slot) = self.slots.get_mut((request.0 >> 40) as usize) else {
            return;
        };
        let job = slot.job.as_ref();
        if job.and_then(|job| job.side(&self.sides)).is_some_and(|side| !side.contains(&from)) {
            return;
        }
        slot.client.receive(now, from, request, reply);
    }

    pub(super) fn side_count(&self) -> usize {
        self.sides.len()
    }

    /// Sets the nodes on each side of a cut. The calls on a side that has no member any more go to `refuge`, as their person does.
    pub(super) fn set_sides(&mut self, now: Instant, sides: Vec<Vec<NodeId>>, refuge: NodeId) {
        self.sides = sides;
        let running = self.slots.iter_mut().filter_map(|slot| slot.job.as_mut());
        for job in self.waiting.iter_mut().chain(running) {
            let has_no_side = !self.sides.is_empty() && job.side(&self.sides).is_none();
            if let Some(told) = job.told.as_mut().filter(|_| has_no_side) {
                told.beside = told.beside.and(Some(refuge));
            }
        }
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
    pub(super) fn set_nodes(&mut self, nodes: Vec<NodeId>) {
        for slot in &mut self.slots {
            slot.confine(&nodes, &self.sides);
        }
        let added = nodes.iter().filter(|node| !self.members.contains(node));
        self.down.extend(added);
        self.members = nodes;
    }

    /// Marks a node as running.
    pub(super) fn node_up(&mut self, now: Instant, node: NodeId) {
        self.down.retain(|&down| down != node);
        self.slots.iter_mut().for_each(|slot| slot.client.node_up(now, node));
    }

    /// Marks a node as down.
    pub(super) fn node_down(&mut self, now: Instant, node: NodeId) {
        if !self.down.contains(&node) {
            self.down.push(node);
        }
        self.leader = self.leader.filter(|&(leader, _)| leader != node);
        self.slots.iter_mut().for_each(|slot| slot.client.node_down(now, node));
    }

    /// Stores that a node leads.
    pub(super) fn leading(&mut self, now: Instant, node: NodeId, term: Term) {
        if self.leader.is_none_or(|(_, known)| known <= term) {
            self.leader = Some((node, term));
        }
        self.slots.iter_mut().for_each(|slot| slot.client.leading(now, node, term));
    }

    /// Advances all clients, and returns what the caller must do.
    pub(super) fn poll(&mut self, now: Instant, wall_ms: f64) -> Work {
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
                self.returned_wall_ms = wall_ms;
                let done = OperationResult { returned: now, ..done };
                work.answers.extend(self.finish(number as u16, job, done));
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
                        self.records.push(Record::Client(number, ClientEvent::Sent(session, sequence)));
                    }
                }
                if let Some(told) = told.filter(|told| told.beside.is_some()) {
                    go_with_node(told, node, &mut self.waiting);
                }
                work.requests.push((node, request, body));
            }
        }
        work.events = self.take_events();
        work.records = std::mem::take(&mut self.records);
        work
    }

    /// Handles the result of a client. Returns the answer, unless the client has only created the queue of its job.
    fn finish(&mut self, client: u16, job: Job, done: OperationResult) -> Option<Ended> {
        let event = match done.result {
            Ok(answer) => ClientEvent::Returned(Ok(answer)),
            Err(Failure::Queue(error)) => ClientEvent::Returned(Err(error)),
            Err(Failure::Cancelled | Failure::KeyReused) => ClientEvent::Cancelled,
            Err(Failure::OutcomeUnknown) => ClientEvent::GaveUp,
        };
        self.events.push((done.returned, client, event.clone()));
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
            self.records.extend(told.label.map(|_| Record::Begun(told.id, client, job.operation.clone())));
            self.records.push(Record::Client(client, event));
        }
        Some(Ended {
            purpose: job.purpose,
            took: done.returned.since(job.submitted),
            done,
            wall_ms: self.returned_wall_ms - job.submitted_wall_ms,
            rolled_back_to: None,
            overloaded: None,
        })
    }

    /// Returns what clients did since the last call.
    pub(super) fn take_events(&mut self) -> Vec<(Instant, u16, ClientEvent)> {
        std::mem::take(&mut self.events)
    }

    /// Returns when to call [`Clients::poll`] next.
    pub(super) fn deadline(&self) -> Instant {
        self.slots.iter().map(|slot| slot.client.deadline()).min().unwrap_or(Instant::NEVER)
    }

    /// Gives up all operations. Returns the answers for those that were still waiting.
    ///
    /// Operations in progress may still be applied, and their answers say so. These come with the next
    /// [`Clients::poll`].
    pub(super) fn cancel(&mut self, now: Instant, wall_ms: f64) -> Vec<Ended> {
        self.slots.iter_mut().for_each(|slot| slot.client.cancel(now));
        self.waiting.drain(..).map(|job| job.cancelled(now, wall_ms)).collect()
    }

    /// Ends all operations and replaces all clients, because the cluster is rolled back to `to`, or else recovered.
    /// The new clients open new sessions.
    pub(super) fn replace_all(&mut self, now: Instant, wall_ms: f64, to: Option<Instant>) -> Work {
        let in_line = self.cancel(now, wall_ms);
        let mut work = self.poll(now, wall_ms);
        work.answers.extend(in_line);
        for returned in &mut work.answers {
            // An operation that already had an answer keeps it.
            if returned.done.result.is_err() {
                returned.rolled_back_to = to;
            }
        }
        work.requests.clear();
        *self = Clients {
            sides: std::mem::take(&mut self.sides),
            ..Clients::new(std::mem::take(&mut self.members), self.random.next_u64())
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
        let operation =
            job.label().map_or_else(|| job.operation.clone(), |label| Operation::Write(Write::CreateQueue { label }));
        let begun = job.told.filter(|told| told.label.is_none());
        slot.job = Some(job);
        slot.confine(&self.members, &self.sides);
        let taken = slot.client.submit(now, operation.clone()).is_ok();
        if taken {
            self.records.extend(begun.map(|told| Record::Begun(told.id, position as u16, operation.clone())));
            self.events.push((now, position as u16, ClientEvent::Invoked(operation)));
        } else if let Some(job) = slot.job.take() {
            self.waiting.insert(next, job);
        }
        taken
    }

    fn add_client(&mut self, now: Instant) -> usize {
        let number = self.slots.len();
        let mut client = Client::new(number as u16, self.random.next_u64(), self.members.clone());
        for &node in &self.down {
            client.node_down(now, node);
        }
        if let Some((leader, term)) = self.leader {
            client.leading(now, leader, term);
        }
        self.slots.push(ClientSlot { client, job: None, key: None, has_session: false });
        number
    }
}

/// Moves a call to the node that it asks, so that a later cut finds it there. The calls that wait for it come along: on another side,
/// they would hold up the person's later calls there.
fn go_with_node(call: &mut ToldCall, node: NodeId, waiting: &mut VecDeque<Job>) {
    call.beside = Some(node);
    for job in waiting.iter_mut().filter(|job| job.earlier.contains(&call.id)) {
        if let Some(told) = &mut job.told {
            told.beside = told.beside.and(Some(node));
        }
    }
}

impl ClientSlot {
    /// Lets the client ask only the members that its job reaches.
    fn confine(&mut self, members: &[NodeId], sides: &[Vec<NodeId>]) {
        let side = self.job.as_ref().and_then(|job| job.side(sides));
        self.client.set_members(side.map_or(members, Vec::as_slice).to_vec());
    }
}
