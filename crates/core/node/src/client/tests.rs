use std::assert_matches;

use ftqueue::{Command, FtQueue, Output, QueueId, Read, Write};
use proptest::prelude::*;

use super::*;

const MS: u64 = 1_000;
const PUSH: Operation = Operation::Write(Write::Push { qid: QueueId(1), item: 42 });
const TOP: Operation = Operation::Read(Read::Top { qid: QueueId(1) });

fn members(count: u8) -> Vec<NodeId> {
    (1..=count).map(NodeId).collect()
}

fn at_ms(ms: u64) -> Instant {
    Instant(ms * MS)
}

/// A client of three nodes, with the time.
struct Script {
    client: Client,
    now: Instant,
}

impl Script {
    fn new() -> Script {
        Script { client: Client::new(2, 77, members(3)), now: Instant(0) }
    }

    /// Creates a client with a session, which has just sent this operation to Node 1.
    fn with_session(operation: Operation) -> Script {
        let mut script = Script::new();
        script.client.leading(script.now, NodeId(1), Term(1));
        script.submit(PUSH);
        script.reply(Reply::SessionOpened(session(5)));
        script.reply(Reply::Answered(Ok(Answer::Pushed)));
        assert!(script.client.take_result().is_some());
        script.submit(operation);
        script
    }

    fn submit(&mut self, operation: Operation) {
        self.client.submit(self.now, operation).expect("the client is idle");
    }

    /// Returns the only request that the client wants to send.
    fn sent(&mut self) -> (NodeId, RequestId, Request) {
        let requests = self.client.take_requests();
        assert_eq!(requests.len(), 1, "{requests:?}");
        requests[0].clone()
    }

    /// Answers the only request.
    fn reply(&mut self, reply: Reply) {
        let (node, request, _) = self.sent();
        self.client.receive(self.now, node, request, reply);
    }

    fn sleep(&mut self) {
        self.now = self.client.deadline();
        self.client.tick(self.now);
    }

    fn result(&mut self) -> Result<Answer, Failure> {
        assert_eq!(self.client.take_requests(), []);
        self.client.take_result().expect("the operation is done").result
    }
}

fn session(index: u64) -> SessionId {
    SessionId { index, nonce: 3 }
}

fn push_of(session: u64, sequence: u64) -> Request {
    let write = Write::Push { qid: QueueId(1), item: 42 };
    Request::Write { session: self::session(session), sequence: Sequence(sequence), write }
}

/// Returns the nonce of the session that the client requests now.
fn nonce_of(script: &mut Script) -> u64 {
    match script.sent().2 {
        Request::OpenSession { nonce } => nonce,
        other => panic!("{other:?}"),
    }
}

#[test]
fn every_session_request_has_its_own_nonce() {
    let mut script = Script::new();
    script.submit(PUSH);
    let mut nonces = vec![nonce_of(&mut script)];
    // Without an answer, the client tries again, which may open a second session.
    script.sleep();
    nonces.push(nonce_of(&mut script));
    script.client.cancel(script.now);
    assert_eq!(script.result(), Err(Failure::Cancelled));
    script.submit(PUSH);
    nonces.push(nonce_of(&mut script));
    let first_request = |seed| {
        let mut client = Client::new(2, seed, members(3));
        client.submit(Instant(0), PUSH).expect("idle");
        let (_, request, body) = client.take_requests().remove(0);
        (request, body)
    };
    let (anew, again) = (first_request(78), first_request(77));
    assert_ne!(anew.0, again.0, "a restarted client must not accept replies to its predecessor");
    assert_eq!(again.1, Request::OpenSession { nonce: nonces[0] }, "the seed determines the nonce");
    nonces.extend(match anew.1 {
        Request::OpenSession { nonce } => Some(nonce),
        _ => None,
    });
    nonces.sort_unstable();
    nonces.dedup();
    assert_eq!(nonces.len(), 4, "{nonces:?}");
}

#[test]
fn the_first_write_opens_a_session_that_is_not_counted_as_a_try() {
    let mut script = Script::new();
    script.now = at_ms(10);
    script.submit(PUSH);
    assert_eq!(script.client.submit(script.now, PUSH), Err(Busy));
    let (node, request, body) = script.sent();
    assert_matches!((node, body), (NodeId(1), Request::OpenSession { .. }));
    script.client.receive(at_ms(12), node, request, Reply::SessionOpened(session(5)));
    let (node, request, body) = script.sent();
    assert_eq!((node, body), (NodeId(1), push_of(5, 1)));
    script.client.receive(at_ms(14), node, request, Reply::Answered(Ok(Answer::Pushed)));
    let done = OperationResult {
        operation: PUSH,
        result: Ok(Answer::Pushed),
        tries: 1,
        leaders: vec![NodeId(1)],
        invoked: at_ms(10),
        returned: at_ms(14),
    };
    assert_eq!(script.client.take_result(), Some(done));
    assert_eq!((script.client.take_result(), script.client.deadline()), (None, Instant::NEVER));
    script.submit(PUSH);
    assert_eq!(script.sent().2, push_of(5, 2));
}

#[test]
fn a_read_needs_no_session() {
    let mut script = Script::new();
    script.submit(TOP);
    script.reply(Reply::Answered(Err(QueueError::Empty)));
    assert_eq!(script.result(), Err(Failure::Queue(QueueError::Empty)));
}

#[test]
fn a_hint_is_followed_at_once() {
    let mut script = Script::new();
    script.submit(TOP);
    script.reply(Reply::NotLeader { leader: Some(NodeId(3)) });
    script.reply(Reply::Lost { leader: Some(NodeId(2)) });
    assert_eq!(script.client.leader(), Some(NodeId(2)));
    script.reply(Reply::Answered(Ok(Answer::Item(1))));
    let done = script.client.take_result().expect("done");
    assert_eq!((done.tries, done.leaders), (3, vec![NodeId(1), NodeId(3), NodeId(2)]));
}

#[test]
fn without_a_hint_the_next_live_node_is_asked_after_a_pause() {
    let mut script = Script::new();
    script.client.node_down(script.now, NodeId(2));
    script.submit(TOP);
    script.reply(Reply::NotLeader { leader: None });
    assert_eq!(script.client.deadline(), Instant(0) + SEARCH_PAUSE_MIN);
    script.client.tick(Instant(1));
    assert_eq!(script.client.take_requests(), []);
    script.sleep();
    assert_eq!(script.sent().0, NodeId(3));
}

#[test]
fn a_client_pauses_when_two_nodes_name_each_other_as_leader() {
    let mut script = Script::new();
    script.submit(TOP);
    let mut asked = 0;
    while let Some((node, request, _)) = script.client.take_requests().pop() {
        asked += 1;
        assert!(asked < 10, "{asked} requests without a pause");
        let leader = Some(NodeId(if node == NodeId(1) { 2 } else { 1 }));
        script.client.receive(script.now, node, request, Reply::NotLeader { leader });
    }
    assert!(script.client.deadline() > script.now);
}

#[test]
fn useless_hints_are_ignored() {
    for leader in [Some(NodeId(1)), Some(NodeId(9)), Some(NodeId(3))] {
        let mut script = Script::new();
        script.client.node_down(script.now, NodeId(3));
        script.submit(TOP);
        script.reply(Reply::NotLeader { leader });
        assert_eq!(script.client.take_requests(), []);
    }
}

#[test]
fn without_an_answer_the_write_goes_to_another_node_with_a_longer_timeout() {
    let mut script = Script::with_session(PUSH);
    let first = script.sent();
    assert_eq!((first.0, first.2), (NodeId(1), push_of(5, 2)));
    let mut before = script.now;
    for (node, timeout_ms) in [(2, 400), (3, 800), (1, 1_600), (2, 3_200), (3, 6_400), (1, 6_400)] {
        script.sleep();
        assert_eq!(script.now.since(before), Duration::from_millis(timeout_ms));
        let (asked, _, body) = script.sent();
        assert_eq!((asked, body), (NodeId(node), push_of(5, 2)));
        before = script.now;
    }
}

#[test]
fn a_reply_that_comes_late_or_from_elsewhere_is_ignored() {
    let mut script = Script::with_session(PUSH);
    let (node, request, _) = script.sent();
    script.client.receive(script.now, NodeId(3), request, Reply::Answered(Ok(Answer::Pushed)));
    script.sleep();
    script.client.receive(script.now, node, request, Reply::Answered(Ok(Answer::Pushed)));
    assert_eq!(script.client.take_result(), None);
    script.reply(Reply::Answered(Err(QueueError::Full)));
    assert_eq!(script.result(), Err(Failure::Queue(QueueError::Full)));
}

#[test]
fn the_pause_before_asking_a_busy_node_grows() {
    let mut script = Script::with_session(PUSH);
    for pause_ms in [50, 100, 200, 400, 800, 800] {
        script.reply(Reply::Busy);
        assert_eq!(script.client.deadline().since(script.now), Duration::from_millis(pause_ms));
        script.sleep();
    }
    assert_eq!(script.sent().0, NodeId(1));
}

#[test]
fn after_a_crash_the_write_goes_to_another_node_at_once() {
    let mut script = Script::with_session(PUSH);
    script.sent();
    script.client.node_down(script.now, NodeId(1));
    let (node, _, body) = script.sent();
    assert_eq!((node, body), (NodeId(2), push_of(5, 2)));
}

#[test]
fn a_client_waits_while_every_node_is_down() {
    let mut script = Script::new();
    members(3).into_iter().for_each(|node| script.client.node_down(script.now, node));
    script.submit(TOP);
    assert_eq!((script.client.take_requests(), script.client.deadline()), (vec![], Instant::NEVER));
    script.client.node_up(at_ms(9), NodeId(3));
    assert_eq!(script.sent().0, NodeId(3));
}

#[test]
fn a_new_leader_gets_the_request_at_once_and_an_outdated_one_does_not() {
    let mut script = Script::with_session(PUSH);
    script.sent();
    script.client.leading(script.now, NodeId(3), Term(4));
    assert_eq!(script.sent().0, NodeId(3));
    script.client.leading(script.now, NodeId(2), Term(3));
    script.client.leading(script.now, NodeId(3), Term(4));
    script.client.leading(script.now, NodeId(8), Term(5));
    assert_eq!(script.client.take_requests(), []);
    assert_eq!(script.client.leader(), Some(NodeId(3)));
}

#[test]
fn an_expired_session_is_replaced_if_nothing_can_have_been_applied() {
    let mut script = Script::with_session(PUSH);
    script.reply(Reply::NotLeader { leader: Some(NodeId(2)) });
    script.reply(Reply::SessionExpired);
    assert_matches!(script.sent().2, Request::OpenSession { .. });
}

#[test]
fn an_expired_session_leaves_the_outcome_unknown_if_something_may_have_been_applied() {
    let may_be_applied: [fn(&mut Script); 4] = [
        |script| script.reply(Reply::Lost { leader: Some(NodeId(2)) }),
        |script| {
            script.sent();
            script.sleep();
        },
        |script| {
            script.sent();
            script.client.node_down(script.now, NodeId(1));
        },
        |script| {
            script.sent();
            script.client.leading(script.now, NodeId(2), Term(2));
        },
    ];
    for (case, happens) in may_be_applied.into_iter().enumerate() {
        for reply in [Reply::SessionExpired, Reply::OutOfSequence { next: Sequence(9) }] {
            let mut script = Script::with_session(PUSH);
            happens(&mut script);
            script.reply(reply);
            assert_eq!(script.result(), Err(Failure::OutcomeUnknown), "case {case}");
            script.submit(PUSH);
            assert_matches!(script.sent().2, Request::OpenSession { .. });
        }
    }
}

#[test]
fn a_write_that_is_cancelled_after_it_was_sent_ends_its_session() {
    let mut script = Script::with_session(PUSH);
    script.sent();
    script.client.cancel(script.now);
    assert_eq!(script.result(), Err(Failure::OutcomeUnknown));
    script.submit(PUSH);
    assert_matches!(script.sent().2, Request::OpenSession { .. });
}

#[test]
fn an_operation_without_a_possible_effect_is_cancelled() {
    let mut refused = Script::with_session(PUSH);
    refused.reply(Reply::NotLeader { leader: None });
    refused.client.cancel(refused.now);
    assert_eq!(refused.result(), Err(Failure::Cancelled));
    refused.submit(PUSH);
    assert_eq!(refused.sent().2, push_of(5, 2));

    let mut read = Script::with_session(TOP);
    read.sent();
    read.client.cancel(read.now);
    assert_eq!(read.result(), Err(Failure::Cancelled));

    let mut idle = Script::new();
    idle.client.cancel(idle.now);
    assert_eq!(idle.client.take_result(), None);
}

#[test]
fn impossible_replies_are_ignored() {
    let mut script = Script::with_session(PUSH);
    let (node, request, _) = script.sent();
    script.client.receive(script.now, node, request, Reply::SessionOpened(session(6)));
    assert_eq!((script.client.take_result(), script.client.take_requests()), (None, vec![]));
    script.client.receive(script.now, node, request, Reply::Answered(Ok(Answer::Pushed)));
    assert_eq!(script.result(), Ok(Answer::Pushed));
}

#[test]
fn clients_with_different_numbers_never_use_the_same_request_id() {
    let first = |number| {
        let mut client = Client::new(number, 0, members(1));
        client.submit(Instant(0), TOP).expect("idle");
        client.take_requests()[0].1
    };
    assert_eq!(first(0).0 ^ first(1).0, 1 << REQUEST_NUMBER_BITS, "with the same seed, only their numbers differ");
    let last = RequestId((8 << REQUEST_NUMBER_BITS) | ((1 << REQUEST_NUMBER_BITS) - 1));
    assert_eq!(id_after(last), RequestId(8 << REQUEST_NUMBER_BITS), "even after very many requests");
    assert_eq!(first(u16::MAX).0 >> REQUEST_NUMBER_BITS, u64::from(u16::MAX));
}

/// A model of the worst possible cluster. It commits accepted commands now, later, after the leader's crash, or never. Requests and replies
/// are lost, late or repeated, and nodes name an outdated leader.
struct ClusterModel {
    machine: FtQueue,
    last_index: u64,
    leader: Option<NodeId>,
    down: BTreeSet<NodeId>,
    requests: Vec<(NodeId, RequestId, Request)>,
    taken: Vec<(NodeId, RequestId, Command)>,
    replies: Vec<(NodeId, RequestId, Reply)>,
}

#[derive(Clone, Debug)]
enum Event {
    Deliver { request: usize, hint: Option<u8>, busy: bool },
    LoseRequest(usize),
    Commit { taken: usize, reply: bool },
    Overwrite { taken: usize, reply: bool },
    Reply { reply: usize, again: bool },
    LoseReply(usize),
    Crash(u8),
    Restart(u8),
    Elect { leader: u8, announced: bool },
    Sleep,
    ExpireSessions,
    Cancel,
}

fn event() -> impl Strategy<Value = Event> {
    let position = 0..12usize;
    let node = 1..=5u8;
    prop_oneof![
        9 => (position.clone(), prop::option::of(node.clone()), prop::bool::weighted(0.1))
            .prop_map(|(request, hint, busy)| Event::Deliver { request, hint, busy }),
        1 => position.clone().prop_map(Event::LoseRequest),
        9 => (position.clone(), any::<bool>()).prop_map(|(taken, reply)| Event::Commit { taken, reply }),
        1 => (position.clone(), any::<bool>()).prop_map(|(taken, reply)| Event::Overwrite { taken, reply }),
        9 => (position.clone(), prop::bool::weighted(0.1)).prop_map(|(reply, again)| Event::Reply { reply, again }),
        1 => position.prop_map(Event::LoseReply),
        1 => node.clone().prop_map(Event::Crash),
        2 => node.clone().prop_map(Event::Restart),
        3 => (node, prop::bool::weighted(0.8)).prop_map(|(leader, announced)| Event::Elect { leader, announced }),
        3 => Just(Event::Sleep),
        2 => Just(Event::ExpireSessions),
        2 => Just(Event::Cancel),
    ]
}

impl ClusterModel {
    fn new() -> ClusterModel {
        let mut cluster = ClusterModel {
            machine: FtQueue::default(),
            last_index: 0,
            leader: None,
            down: BTreeSet::new(),
            requests: Vec::new(),
            taken: Vec::new(),
            replies: Vec::new(),
        };
        cluster.apply(&Command::OpenSession { nonce: 0 });
        let (session, sequence) = (SessionId { index: 1, nonce: 0 }, Sequence(1));
        cluster.apply(&Command::Write { session, sequence, write: Write::CreateQueue { label: ftqueue::Label(1) } });
        cluster
    }

    fn apply(&mut self, command: &Command) -> Output {
        self.last_index += 1;
        self.machine.apply(self.last_index, command)
    }

    fn deliver(&mut self, request: usize, hint: Option<NodeId>, busy: bool) {
        let Some((node, id, body)) = take(&mut self.requests, request) else {
            return;
        };
        if self.down.contains(&node) {
            return;
        }
        if self.leader != Some(node) {
            return self.replies.push((node, id, Reply::NotLeader { leader: hint }));
        }
        if busy {
            return self.replies.push((node, id, Reply::Busy));
        }
        match body {
            Request::Admin(_) => unreachable!("a client of the queues sends no admin request"),
            Request::OpenSession { nonce } => self.taken.push((node, id, Command::OpenSession { nonce })),
            Request::Write { session, sequence, write } => {
                self.taken.push((node, id, Command::Write { session, sequence, write }));
            }
            Request::OpenKeyedSession { .. } => unreachable!("this client has no key"),
            Request::Read(read) => self.replies.push((node, id, Reply::Answered(self.machine.read(&read)))),
        }
    }

    fn commit(&mut self, taken: usize, reply: bool) {
        let Some((node, id, command)) = take(&mut self.taken, taken) else {
            return;
        };
        let output = self.apply(&command);
        let body = Reply::from(output);
        if reply && !self.down.contains(&node) {
            self.replies.push((node, id, body));
        }
    }

    fn expire_sessions(&mut self) {
        for _ in 0..ftqueue::SESSIONS_MAX {
            self.apply(&Command::OpenSession { nonce: 0 });
        }
    }
}

/// Removes and returns any message of a list.
fn take<T>(list: &mut Vec<T>, position: usize) -> Option<T> {
    let position = position.checked_rem(list.len())?;
    Some(list.remove(position))
}

/// The cluster with its only client and the results of all operations.
struct World {
    cluster: ClusterModel,
    client: Client,
    now: Instant,
    terms: u64,
    to_do: Vec<Operation>,
    done: Vec<OperationResult>,
}

impl World {
    fn new(operations: &[Operation]) -> World {
        World {
            cluster: ClusterModel::new(),
            client: Client::new(1, 1, members(5)),
            now: Instant(0),
            terms: 0,
            to_do: operations.iter().rev().cloned().collect(),
            done: Vec::new(),
        }
    }

    fn handle_event(&mut self, event: Event) {
        match event {
            Event::Deliver { request, hint, busy } => self.cluster.deliver(request, hint.map(NodeId), busy),
            Event::LoseRequest(request) => {
                take(&mut self.cluster.requests, request);
            }
            Event::Commit { taken, reply } => self.cluster.commit(taken, reply),
            Event::Overwrite { taken, reply } => {
                if let Some((node, id, _)) = take(&mut self.cluster.taken, taken)
                    && reply
                {
                    self.cluster.replies.push((node, id, Reply::Lost { leader: self.cluster.leader }));
                }
            }
            Event::Reply { reply, again } => {
                if let Some((node, id, body)) = take(&mut self.cluster.replies, reply) {
                    self.cluster.replies.extend(again.then_some((node, id, body)));
                    self.client.receive(self.now, node, id, body);
                }
            }
            Event::LoseReply(reply) => {
                take(&mut self.cluster.replies, reply);
            }
            Event::Crash(node) => {
                self.cluster.down.insert(NodeId(node));
                self.cluster.leader = self.cluster.leader.filter(|leader| leader.0 != node);
                self.client.node_down(self.now, NodeId(node));
            }
            Event::Restart(node) => {
                self.cluster.down.remove(&NodeId(node));
                self.client.node_up(self.now, NodeId(node));
            }
            Event::Elect { leader, announced } if !self.cluster.down.contains(&NodeId(leader)) => {
                self.terms += 1;
                self.cluster.leader = Some(NodeId(leader));
                if announced {
                    self.client.leading(self.now, NodeId(leader), Term(self.terms));
                }
            }
            Event::Sleep if self.client.deadline() != Instant::NEVER => {
                self.now = self.now.max(self.client.deadline());
                self.client.tick(self.now);
            }
            Event::ExpireSessions => self.cluster.expire_sessions(),
            Event::Cancel => self.client.cancel(self.now),
            _ => {}
        }
        self.carry();
    }

    /// Collects the requests and results of the client, and gives it the next operation.
    fn carry(&mut self) {
        self.done.extend(self.client.take_result());
        if !self.client.is_busy()
            && let Some(operation) = self.to_do.pop()
        {
            self.client.submit(self.now, operation).expect("the client is idle");
        }
        self.cluster.requests.extend(self.client.take_requests());
    }

    /// Ends all faults, and delivers everything that is still in flight.
    fn heal(&mut self) {
        (1..=5).for_each(|node| self.handle_event(Event::Restart(node)));
        self.handle_event(Event::Elect { leader: 4, announced: false });
        for _ in 0..10_000 {
            if !self.client.is_busy() {
                break;
            }
            if !self.cluster.replies.is_empty() {
                self.handle_event(Event::Reply { reply: 0, again: false });
            } else if !self.cluster.taken.is_empty() {
                self.handle_event(Event::Commit { taken: 0, reply: true });
            } else if !self.cluster.requests.is_empty() {
                self.handle_event(Event::Deliver { request: 0, hint: Some(4), busy: false });
            } else {
                self.handle_event(Event::Sleep);
            }
        }
        while !self.cluster.taken.is_empty() {
            self.cluster.commit(0, false);
        }
    }

    /// Returns the items that are in the queue now.
    fn items(&self) -> Vec<i64> {
        self.cluster.machine.queues().flat_map(|queue| queue.items.iter().copied()).collect()
    }
}

/// Generates pushes of different items, with some pops and reads among them.
fn operations() -> impl Strategy<Value = Vec<Operation>> {
    let kinds = prop::collection::vec(0..6u8, 1..12);
    kinds.prop_map(|kinds| {
        let operation = |(position, kind)| match kind {
            0 => TOP,
            1 | 2 => Operation::Write(Write::Pop { qid: QueueId(1) }),
            _ => Operation::Write(Write::Push { qid: QueueId(1), item: position as i64 }),
        };
        kinds.into_iter().enumerate().map(operation).collect()
    })
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(sweep::size(64, 512)))]
    #[test]
    fn every_operation_returns_once_and_is_applied_once(
        operations in operations(),
        events in prop::collection::vec(event(), 0..150),
    ) {
        let mut world = World::new(&operations);
        world.carry();
        events.into_iter().for_each(|event| world.handle_event(event));
        world.heal();

        let returned: Vec<Operation> = world.done.iter().map(|done| done.operation.clone()).collect();
        prop_assert_eq!(returned, operations, "each operation returns once, in order");
        let mut popped = Vec::new();
        let mut pops_unknown = 0;
        for done in &world.done {
            prop_assert!(done.returned >= done.invoked);
            match (done.operation.clone(), done.result) {
                (Operation::Write(Write::Pop { .. }), Ok(Answer::Item(item))) => popped.push(item),
                (Operation::Write(Write::Pop { .. }), Err(Failure::OutcomeUnknown)) => pops_unknown += 1,
                (_, Ok(_)) => prop_assert!(done.tries >= 1 && !done.leaders.is_empty()),
                _ => {}
            }
        }
        let mut missing = 0;
        for done in &world.done {
            let Operation::Write(Write::Push { item, .. }) = done.operation else { continue };
            let found = world.items().iter().chain(&popped).filter(|other| **other == item).count();
            match done.result {
                Ok(answer) => {
                    prop_assert_eq!(answer, Answer::Pushed);
                    prop_assert!(found <= 1, "{} is there {} times", item, found);
                    missing += 1 - found;
                }
                Err(Failure::OutcomeUnknown) => prop_assert!(found <= 1),
                Err(_) => prop_assert_eq!(found, 0),
            }
        }
        prop_assert!(missing <= pops_unknown, "{} acknowledged items are gone", missing);
    }
}

proptest! {
    /// Clients with the same key take turns in any order, and the queue is created in between.
    #[test]
    fn all_attempts_with_a_key_get_the_first_answer(
        turns in prop::collection::vec(0..4_usize, 0..30),
        created_at in 0..30_usize,
    ) {
        let (mut machine, mut index, now) = (FtQueue::default(), 0, Instant(0));
        let started = |key, operation| {
            let mut client = Client::once(0, 0, members(1), WriteKey { key, name: key });
            client.submit(now, operation).unwrap();
            client
        };
        let (creator, last) = (5, 4);
        let mut clients = vec![started(1, PUSH); 5];
        clients.push(started(2, "create_queue 7".parse().unwrap()));
        let (before, after) = turns.split_at(created_at.min(turns.len()));
        for turn in [before, &[creator; 2], after, &[last; 4], &turns].concat() {
            for (node, request, body) in clients[turn].take_requests() {
                index += 1;
                let output = machine.apply(index, &body.command().unwrap());
                clients[turn].receive(now, node, request, output.into());
            }
        }
        let answer = clients[last].take_result().unwrap().result;
        for done in clients[..last].iter_mut().filter_map(Client::take_result) {
            prop_assert_eq!(done.result, answer);
        }
        prop_assert_eq!(machine.item_count(), usize::from(answer.is_ok()));
    }
}

/// Logs of earlier releases have such sessions, because these tried a refused write again.
#[test]
fn a_key_with_several_stored_attempts_gets_the_answer_to_the_last() {
    let key = WriteKey { key: 1, name: 2 };
    let session = SessionId { index: 1, nonce: 2 };
    let now = Instant(0);
    let mut client = Client::once(0, 0, members(1), key);
    client.submit(now, PUSH).unwrap();
    let mut sent = None;
    for reply in
        [Reply::SessionOpened(session), Reply::OutOfSequence { next: Sequence(4) }, Reply::Answered(Ok(Answer::Pushed))]
    {
        let (node, request, body) = client.take_requests().remove(0);
        sent = Some(body);
        client.receive(now, node, request, reply);
    }
    assert!(matches!(sent, Some(Request::Write { sequence: Sequence(3), .. })), "{sent:?}");
    assert_eq!(client.take_result().unwrap().result, Ok(Answer::Pushed));
}
