//! Sends operations to a cluster of processes. Each operation finds the leader, and is retried through crashes and elections.
//!
//! One task runs up to 1,024 instances of [`node::client::Client`], the client that the page uses, too. Each has one operation at a time.
//! All share one connection to every node, which is opened again whenever it breaks. Nodes name the present members, so the client also finds
//! those that `cluster.toml` does not list.

mod network;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

use ftqueue::Operation;
use node::client::{self, Client, Failure, OperationResult, WriteKey};
use node::protocol::{Request, RequestId};
use raft_core::{Instant, NodeId, Term};
use tokio::sync::mpsc::{self as queue, UnboundedReceiver, UnboundedSender};
use tokio::sync::oneshot;
use tokio::time::timeout;

use self::network::{Cause, NetworkEvent, Outage};
use crate::address_book::AddressBook;
use crate::config::ClusterConfig;
use crate::handshake::{ConnectionRole, Refusal};
use crate::to_client::{KeyNote, ToClient};
use crate::unavailable::{self, UnavailableNodes};
use crate::{admin, dial, system};

/// The number of operations in progress at once. Others wait.
pub const CLIENTS_MAX: usize = 1_024;
/// How often [`ClusterClient::submit_while`] asks whether to continue.
const ASK_INTERVAL: Duration = Duration::from_millis(50);

/// A change in the cluster, for a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClusterEvent {
    /// A node has become the leader of a term.
    NewLeader(NodeId, Term),
    /// The connection to a node has ended, with the reason.
    Disconnected(NodeId, String),
}

/// Receives the events, on the thread of the connections. It must not block.
pub type Listener = Box<dyn Fn(&ClusterEvent) + Send>;

/// A client of a cluster. Clones share its task and connections, which end with the last clone.
///
/// [`ClusterClient::submit`] waits for the result of an operation, [`ClusterClient::start`] does not.
#[derive(Clone)]
pub struct ClusterClient {
    events: Arc<EventSender>,
    book: AddressBook,
    unreachable: UnavailableNodes<Outage>,
    /// The obstacles that nodes have reported themselves.
    reported: UnavailableNodes,
}

/// Sends events to the task of the clients. Ends that task when it is dropped.
struct EventSender(UnboundedSender<Event>);

/// Receives the result of an operation.
enum Caller {
    /// It stays until the result.
    Callback(Box<dyn FnOnce(OperationResult) + Send>),
    /// It can leave earlier.
    Task(oneshot::Sender<(OperationResult, Option<KeyNote>)>),
}

impl Caller {
    fn has_left(&self) -> bool {
        matches!(self, Caller::Task(sender) if sender.is_closed())
    }

    fn answer(self, done: OperationResult, note: Option<KeyNote>) {
        match self {
            Caller::Callback(callback) => callback(done),
            Caller::Task(sender) => drop(sender.send((done, note))),
        }
    }
}

/// An operation that waits for a client.
struct Submission {
    operation: Operation,
    /// The name of a write. The cluster applies writes with the same name once, whichever process sends them.
    name: Option<WriteKey>,
    patience: Duration,
    caller: Caller,
}

enum Event {
    Network(NetworkEvent),
    Submitted(Submission),
    /// All operations are to be cancelled.
    Cancelled,
    /// The last [`ClusterClient`] was dropped.
    Closed,
}

impl ClusterClient {
    /// Returns a client of this cluster. It connects to the nodes in the background.
    ///
    /// # Errors
    /// The system starts no thread, or provides no random numbers.
    pub fn open(config: &Arc<ClusterConfig>, listener: Listener) -> Result<ClusterClient, String> {
        let (client, work) = ClusterClient::new(AddressBook::open(config), listener)?;
        let network = system::network()?;
        system::spawn("clients", move || network.block_on(work))?;
        Ok(client)
    }

    /// Returns a client that runs on the calling task's thread, so that an operation of this task wakes no other thread. It shares the known nodes
    /// with others.
    ///
    /// # Errors
    /// The system provides no random numbers.
    pub fn on_this_thread(book: AddressBook) -> Result<ClusterClient, String> {
        let (client, work) = ClusterClient::new(book, Box::new(|_| {}))?;
        tokio::spawn(work);
        Ok(client)
    }

    /// Returns a client, and the task that does its work.
    fn new(book: AddressBook, listener: Listener) -> Result<(ClusterClient, impl Future<Output = ()>), String> {
        let (sender, events) = queue::unbounded_channel();
        let network_events = sender.clone();
        let network =
            network::connect_to_all(book.clone(), move |event| network_events.send(Event::Network(event)).is_ok());
        let (unreachable, reported) = (UnavailableNodes::default(), UnavailableNodes::default());
        let clients = Clients {
            members: Vec::new(),
            seed: u64::from_le_bytes(system::random()?),
            started: std::time::Instant::now(),
            slots: Vec::new(),
            waiting: VecDeque::new(),
            connected: Vec::new(),
            leader: None,
            nodes: BTreeMap::new(),
            unreachable: unreachable.clone(),
            reported: reported.clone(),
            listener,
        };
        let work = async {
            tokio::select! {
                () = clients.run(events) => {}
                () = network => {}
            }
        };
        let client = ClusterClient { events: Arc::new(EventSender(sender)), book, unreachable, reported };
        Ok((client, work))
    }

    /// Submits an operation and waits for its result. After `patience`, the operation is cancelled. The result then says whether it may have been
    /// applied, or may still be.
    pub fn submit(&self, operation: Operation, patience: Duration) -> OperationResult {
        self.submit_while(operation, patience, || true)
    }

    /// Submits an operation and waits for its result, like [`ClusterClient::submit`]. Calls `continues` from time to time. When that returns false,
    /// cancels all operations of this client and its clones.
    pub fn submit_while(
        &self,
        operation: Operation,
        patience: Duration,
        mut continues: impl FnMut() -> bool,
    ) -> OperationResult {
        let (sender, result) = mpsc::channel();
        self.start(operation.clone(), None, patience, move |done| drop(sender.send(done)));
        loop {
            match result.recv_timeout(ASK_INTERVAL) {
                Ok(done) => return done,
                Err(RecvTimeoutError::Timeout) if continues() => {}
                Err(RecvTimeoutError::Timeout) => self.cancel_all(),
                // The task of the clients calls back in any case, unless it has ended.
                Err(RecvTimeoutError::Disconnected) => return cancelled(operation),
            }
        }
    }

    /// Submits an operation, and calls `callback` with its result. A write with a `name` is applied once, however often it is submitted under
    /// this name, also by other processes.
    pub fn start(
        &self,
        operation: Operation,
        name: Option<WriteKey>,
        patience: Duration,
        callback: impl FnOnce(OperationResult) + Send + 'static,
    ) {
        let caller = Caller::Callback(Box::new(callback));
        self.enqueue(Submission { operation, name, patience, caller });
    }

    /// Submits an operation like [`ClusterClient::start`], and returns the receiver of its result. Once that is dropped, the operation is
    /// neither sent nor retried. A request that was already sent can still commit.
    pub(crate) fn request(
        &self,
        operation: Operation,
        name: Option<WriteKey>,
        patience: Duration,
    ) -> oneshot::Receiver<(OperationResult, Option<KeyNote>)> {
        let (sender, result) = oneshot::channel();
        let caller = Caller::Task(sender);
        self.enqueue(Submission { operation, name, patience, caller });
        result
    }

    fn enqueue(&self, submission: Submission) {
        if let Err(queue::error::SendError(Event::Submitted(submission))) =
            self.events.0.send(Event::Submitted(submission))
        {
            submission.caller.answer(cancelled(submission.operation), None);
        }
    }

    /// Cancels all operations of this client and its clones. The result of each says whether it may have been applied, or may still be.
    pub(crate) fn cancel_all(&self) {
        let _ = self.events.0.send(Event::Cancelled);
    }

    /// Returns the nodes that the client knows.
    pub fn book(&self) -> &AddressBook {
        &self.book
    }

    /// Returns the members that cannot be reached, each with the reason.
    pub fn unreachable(&self) -> BTreeMap<NodeId, String> {
        self.outages(|node, _| self.book.is_member(node))
    }

    /// Returns the founders that run but must not boot, each with the reason.
    pub fn waiting(&self) -> BTreeMap<NodeId, String> {
        self.outages(|_, cause| cause == Cause::Waits)
    }

    /// Returns the known reasons why nodes cannot serve, in one line for a person.
    pub fn obstacles(&self) -> Option<String> {
        let mut all = self.reported.all();
        // A former member counts if it answers, because the file that calls it so can be the cause.
        all.extend(self.outages(|node, cause| self.book.is_member(node) || cause != Cause::NoConnection));
        unavailable::summary(all)
    }

    /// Returns the reasons of the outages that count.
    fn outages(&self, counts: impl Fn(NodeId, Cause) -> bool) -> BTreeMap<NodeId, String> {
        let all = self.unreachable.all().into_iter();
        let counted = all.filter(|(node, outage)| counts(*node, outage.cause));
        counted.map(|(node, outage)| (node, outage.text)).collect()
    }
}

impl Drop for EventSender {
    fn drop(&mut self) {
        let _ = self.0.send(Event::Closed);
    }
}

/// Checks whether a node of this machine accepts clients.
///
/// # Errors
/// The node does not run, or refuses the connection. The error has the reason.
pub fn check_node(config: &ClusterConfig, id: NodeId) -> Result<(), String> {
    let node = config.local_member(id).map_err(|error| error.to_string())?;
    let connected = system::network()?.block_on(async {
        let mut socket = dial::connect(config, &node, ConnectionRole::Client).await?;
        // The node accepted the connection, even if it ends before this.
        let _ = socket.close(None).await;
        Ok::<_, Refusal>(())
    });
    connected.map_err(|refusal| refusal.0)
}

/// Reports whether a founder of this cluster answers soon.
pub fn any_founder_answers(config: &Arc<ClusterConfig>) -> bool {
    const ANSWER_MAX: Duration = Duration::from_secs(2);
    system::block_on(admin::running(&AddressBook::open(config), &config.nodes, ANSWER_MAX))
        .is_ok_and(|running| !running.is_empty())
}

/// Returns the result of an operation that no client could start, because their task has ended.
fn cancelled(operation: Operation) -> OperationResult {
    OperationResult {
        operation,
        result: Err(Failure::Cancelled),
        tries: 0,
        leaders: Vec::new(),
        invoked: Instant(0),
        returned: Instant(0),
    }
}

/// All clients, in one task.
struct Clients {
    members: Vec<NodeId>,
    /// The seed of the next client.
    seed: u64,
    started: std::time::Instant,
    slots: Vec<ClientSlot>,
    /// The operations that found no free client, in order.
    waiting: VecDeque<Submission>,
    connected: Vec<NodeId>,
    /// The latest leader that is known, with its term.
    leader: Option<(Term, NodeId)>,
    /// The queue of requests for each node.
    nodes: BTreeMap<NodeId, queue::Sender<(RequestId, Request)>>,
    unreachable: UnavailableNodes<Outage>,
    /// The obstacles that nodes have reported themselves.
    reported: UnavailableNodes,
    listener: Listener,
}

/// A client, and the operation that it works on.
struct ClientSlot {
    client: Client,
    /// Whether the client serves one named write. It is replaced after it.
    is_single: bool,
    /// When the operation in progress is cancelled, and who receives its result.
    work: Option<(Instant, Caller)>,
    /// The client's latest request. A note for any other request is outdated.
    last_request: Option<RequestId>,
    /// The latest note for the operation in progress.
    note: Option<KeyNote>,
}

impl Clients {
    /// Runs until the last [`ClusterClient`] is dropped.
    async fn run(mut self, mut events: UnboundedReceiver<Event>) {
        let mut arrived = Vec::new();
        loop {
            let deadlines = self.slots.iter().filter_map(|slot| {
                let (until, _) = slot.work.as_ref()?;
                Some(slot.client.deadline().min(*until))
            });
            let wait = deadlines.min().map(|due| due.since(self.now()));
            let received = events.recv_many(&mut arrived, CLIENTS_MAX);
            match wait {
                Some(wait) => drop(timeout(Duration::from_micros(wait.0), received).await),
                None => drop(received.await),
            }
            for event in arrived.drain(..) {
                if matches!(event, Event::Closed) {
                    return;
                }
                self.handle(event);
            }
            self.tick();
            self.send_and_report();
        }
    }

    fn handle(&mut self, event: Event) {
        let now = self.now();
        match event {
            Event::Closed => {}
            Event::Submitted(submission) => self.start(submission),
            Event::Cancelled => {
                for submission in self.waiting.drain(..) {
                    submission.caller.answer(cancelled(submission.operation), None);
                }
                self.clients().for_each(|client| client.cancel(now));
            }
            Event::Network(NetworkEvent::Found(node, queue)) => {
                self.nodes.insert(node, queue);
                self.members = self.nodes.keys().copied().collect();
                for slot in &mut self.slots {
                    slot.client.set_members(self.members.clone());
                    slot.client.node_down(now, node);
                }
            }
            Event::Network(NetworkEvent::Connected(node)) => {
                self.connected.push(node);
                self.reported.set(node, None);
                self.unreachable.set(node, None);
                self.clients().for_each(|client| client.node_up(now, node));
            }
            Event::Network(NetworkEvent::Obstacle(node, why)) => {
                self.reported.set(node, why.as_ref());
            }
            Event::Network(NetworkEvent::Disconnected(node, why)) => {
                if self.connected.contains(&node) {
                    self.connected.retain(|other| *other != node);
                    (self.listener)(&ClusterEvent::Disconnected(node, why.text.clone()));
                }
                self.unreachable.set(node, Some(&why));
                self.clients().for_each(|client| client.node_down(now, node));
            }
            Event::Network(NetworkEvent::Message(node, ToClient::Reply { request, reply })) => {
                // The number of a client is the index of its slot.
                if let Some(slot) = self.slots.get_mut(usize::from(client::number_of(request))) {
                    slot.client.receive(now, node, request, reply);
                }
            }
            Event::Network(NetworkEvent::Message(_, ToClient::KeyNote { request, note })) => {
                if let Some(slot) = self.slots.get_mut(usize::from(client::number_of(request)))
                    && slot.is_single
                    && slot.last_request == Some(request)
                {
                    slot.note = Some(note);
                }
            }
            Event::Network(NetworkEvent::Message(node, ToClient::Leading { term })) => {
                if self.leader.is_none_or(|(known, _)| term > known) {
                    self.leader = Some((term, node));
                    (self.listener)(&ClusterEvent::NewLeader(node, term));
                }
                self.clients().for_each(|client| client.leading(now, node, term));
            }
        }
    }

    fn clients(&mut self) -> impl Iterator<Item = &mut Client> {
        self.slots.iter_mut().map(|slot| &mut slot.client)
    }

    /// Starts an operation on a free client, or lets it wait.
    fn start(&mut self, submission: Submission) {
        let is_single = submission.name.is_some();
        let free = |fits: &dyn Fn(&ClientSlot) -> bool| {
            let mut slots = self.slots.iter();
            slots.position(|slot| slot.work.is_none() && fits(slot))
        };
        // An idle client of the same kind comes first: it already has a session.
        let position = match free(&|slot| slot.is_single == is_single) {
            Some(position) => position,
            None if self.slots.len() < CLIENTS_MAX => self.slots.len(),
            None => match free(&|_| true) {
                Some(position) => position,
                None => return self.waiting.push_back(submission),
            },
        };
        let now = self.now();
        let is_reused = self.slots.get(position).is_some_and(|slot| !slot.is_single) && !is_single;
        if !is_reused {
            let client = self.new_client(position as u16, submission.name);
            let slot = ClientSlot { client, is_single, work: None, last_request: None, note: None };
            match self.slots.get_mut(position) {
                Some(old) => *old = slot,
                None => self.slots.push(slot),
            }
        }
        let slot = &mut self.slots[position];
        // It cannot be busy.
        let _ = slot.client.submit(now, submission.operation);
        let patience = u64::try_from(submission.patience.as_micros()).unwrap_or(u64::MAX);
        slot.work = Some((Instant(now.0.saturating_add(patience)), submission.caller));
    }

    /// Returns a new client that knows the leader and the nodes that are down.
    fn new_client(&mut self, number: u16, name: Option<WriteKey>) -> Client {
        self.seed = self.seed.wrapping_add(1);
        let members = self.members.clone();
        let mut client = match name {
            Some(name) => Client::once(number, self.seed, members, name),
            None => Client::new(number, self.seed, members),
        };
        let now = self.now();
        for node in self.members.iter().filter(|node| !self.connected.contains(node)) {
            client.node_down(now, *node);
        }
        if let Some((term, node)) = self.leader {
            client.leading(now, node, term);
        }
        client
    }

    /// Passes the time to all busy clients, and cancels operations that took too long.
    fn tick(&mut self) {
        let now = self.now();
        for slot in &mut self.slots {
            if let Some((until, _)) = &slot.work {
                if now >= *until {
                    slot.client.cancel(now);
                } else {
                    slot.client.tick(now);
                }
            }
        }
    }

    /// Sends the requests of all clients, reports finished operations, and starts waiting ones.
    fn send_and_report(&mut self) {
        let now = self.now();
        for slot in &mut self.slots {
            if slot.work.as_ref().is_some_and(|(_, caller)| caller.has_left()) {
                // If a request can still commit, this also gives up the session, so no other write gets the same number.
                slot.client.cancel(now);
                drop(slot.client.take_requests());
            }
            for (node, request, body) in slot.client.take_requests() {
                slot.last_request = Some(request);
                if let Some(queue) = self.nodes.get(&node) {
                    // If the queue is full, the client sends the request again later.
                    let _ = queue.try_send((request, body));
                }
            }
            if let Some(done) = slot.client.take_result()
                && let Some((_, caller)) = slot.work.take()
            {
                caller.answer(done, slot.note.take());
            }
        }
        while !self.waiting.is_empty() && self.slots.iter().any(|slot| slot.work.is_none()) {
            if let Some(submission) = self.waiting.pop_front().filter(|it| !it.caller.has_left()) {
                self.start(submission);
            }
        }
    }

    fn now(&self) -> Instant {
        Instant(u64::try_from(self.started.elapsed().as_micros()).unwrap_or(u64::MAX))
    }
}
