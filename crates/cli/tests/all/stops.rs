//! Tests that a server answers every request that it has accepted before it ends.

use std::io::{self, BufRead as _, BufReader, ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::sync::atomic::{AtomicU64, Ordering};
use std::thread;
use std::time::Instant;

use ftqueue::{Answer, Operation, QueueId, Read, Write};
use raft_core::NodeId;
use test_kit::process::send;
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::http::{addresses, front};
use crate::servers::{PATIENCE, Servers, new_queue};

const CLIENTS: usize = 8;
const ITEMS: u64 = 20_000;
const QID: QueueId = QueueId(1);
const POP: &str = "POST /v1/queues/1/pop?delivery=at-most-once";
const PUSH: &str = r#"{"items": [42]}"#;

/// An HTTP connection that stays open between requests.
pub(crate) struct Connection(BufReader<TcpStream>);

impl Connection {
    pub(crate) fn open(url: &str) -> io::Result<Connection> {
        let stream = TcpStream::connect(url.trim_start_matches("http://"))?;
        stream.set_read_timeout(Some(WITHIN))?;
        Ok(Connection(BufReader::new(stream)))
    }

    /// Sends the head of a request. Each of the further headers ends its line.
    pub(crate) fn send(&mut self, request: &str, headers: &str) -> io::Result<()> {
        let head = format!("{request} HTTP/1.1\r\nHost: localhost\r\n{headers}\r\n");
        self.0.get_mut().write_all(head.as_bytes())
    }

    /// Returns the status of the next answer.
    pub(crate) fn status(&mut self) -> io::Result<u16> {
        let mut head = String::new();
        while !head.ends_with("\r\n\r\n") {
            if self.0.read_line(&mut head)? == 0 {
                return Err(ErrorKind::UnexpectedEof.into());
            }
        }
        let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
        let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
        self.0.read_exact(&mut body)?;
        Ok(head.split(' ').nth(1).unwrap().parse().unwrap())
    }

    fn ask(&mut self, request: &str) -> io::Result<u16> {
        self.send(request, "")?;
        self.status()
    }

    /// Sends the head of a request with this body, and waits until the server has accepted it.
    fn announce(url: &str, request: &str, body: &str) -> Connection {
        let mut connection = Connection::open(url).unwrap();
        let length = body.len();
        let headers = format!("Content-Type: application/json\r\nContent-Length: {length}\r\nExpect: 100-continue\r\n");
        connection.send(request, &headers).unwrap();
        assert_eq!(connection.status().unwrap(), 100);
        connection
    }

    fn send_body(&mut self, body: &str) {
        self.0.get_mut().write_all(body.as_bytes()).unwrap();
    }
}

/// Returns a running cluster with a queue of [`ITEMS`] items.
fn filled(nodes: usize) -> Servers {
    let servers = Servers::started(nodes);
    let client = servers.client();
    assert_eq!(new_queue(&client, 7), QID);
    for _ in 0..ITEMS / 1_000 {
        let push = Operation::Write(Write::push(QID, vec![42; 1_000]).unwrap());
        assert_eq!(client.submit(push, PATIENCE).result, Ok(Answer::Pushed));
    }
    servers
}

fn size(servers: &Servers) -> u64 {
    let size = Operation::Read(Read::Qsize { qid: QID });
    match servers.client().submit(size, PATIENCE).result {
        Ok(Answer::Size(size)) => size,
        other => panic!("{other:?}"),
    }
}

/// Sends SIGTERM to a node, and waits for its end.
fn terminate(servers: &mut Servers, id: NodeId) {
    send("TERM", servers.supervisor.pid(id).unwrap());
    let (_, status) = eventually(WITHIN, "it ends", || servers.supervisor.take_ended().pop());
    assert_eq!(status.code(), Some(143));
}

/// The answers to pops.
#[derive(Default)]
struct Pops {
    items: AtomicU64,
    unknown: AtomicU64,
}

/// Runs `pop` in each of [`CLIENTS`] threads, and calls `stop` meanwhile. Checks that every item that has left the queue was answered.
fn no_item_is_lost(servers: &mut Servers, pop: impl Fn(&Pops) + Sync, stop: impl FnOnce(&mut Servers)) {
    let (before, pops) = (size(servers), Pops::default());
    thread::scope(|scope| {
        for _ in 0..CLIENTS {
            scope.spawn(|| pop(&pops));
        }
        wait_until("the clients pop", || pops.items.load(Ordering::Relaxed) >= 50);
        stop(servers);
    });
    for id in servers.config.members() {
        if !servers.supervisor.runs(id) {
            servers.supervisor.start(id).unwrap();
        }
    }
    let (gone, items, unknown) = (before - size(servers), pops.items.into_inner(), pops.unknown.into_inner());
    assert!(
        (items..=items + unknown).contains(&gone),
        "{gone} items are gone, clients got {items}, and {unknown} outcomes are unknown"
    );
}

/// Pops without a key until the server no longer listens.
fn pop_at(url: &str, pops: &Pops) {
    let since = Instant::now();
    while let Ok(mut connection) = Connection::open(url) {
        assert!(since.elapsed() < WITHIN, "the server still listens");
        while let Ok(status) = connection.ask(POP) {
            assert!(since.elapsed() < WITHIN, "the server does not end");
            match status {
                200 => drop(pops.items.fetch_add(1, Ordering::Relaxed)),
                504 => drop(pops.unknown.fetch_add(1, Ordering::Relaxed)),
                _ => assert!([409, 503].contains(&status), "{status}"),
            }
        }
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn no_server_loses_an_item_when_it_stops() {
    let mut servers = filled(3);
    let nodes = addresses(&servers);
    let (mut front, url) = front(&servers);
    let stop_front = |_: &mut Servers| {
        assert_eq!(front.stop("TERM"), Some(143));
    };
    no_item_is_lost(&mut servers, |pops| pop_at(&url, pops), stop_front);
    for leader in [2, 1] {
        servers.wait_until_ready(1);
        servers.make_leader(leader);
        let stop = |servers: &mut Servers| terminate(servers, NodeId(1));
        no_item_is_lost(&mut servers, |pops| pop_at(&nodes[0], pops), stop);
    }
    // This is how `ftq cluster` ends.
    let stop_all = |servers: &mut Servers| servers.supervisor.stop();
    no_item_is_lost(&mut servers, |pops| pop_at(&nodes[1], pops), stop_all);
}

/// These clients use a WebSocket, and have no other node to ask.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_only_node_answers_its_clients_when_it_stops() {
    let mut servers = filled(1);
    let client = servers.client();
    new_queue(&client, 8);
    let pop = |pops: &Pops| {
        let is_connected = || client.unreachable().is_empty();
        let since = Instant::now();
        while is_connected() {
            assert!(since.elapsed() < WITHIN, "the node does not end");
            let done = client.submit_while(Operation::Write(Write::Pop { qid: QID }), PATIENCE, is_connected);
            pops.items.fetch_add(u64::from(done.result.is_ok()), Ordering::Relaxed);
        }
    };
    no_item_is_lost(&mut servers, pop, |servers| terminate(servers, NodeId(1)));
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_without_a_majority_gives_up_its_requests_and_ends() {
    let mut servers = Servers::new(3);
    servers.supervisor.start(NodeId(1)).unwrap();
    let url = addresses(&servers).remove(0);
    let mut idle = eventually(WITHIN, "it listens", || Connection::open(&url).ok());
    assert_eq!(idle.ask("GET /health").unwrap(), 200);
    let mut push = Connection::announce(&url, "POST /v1/queues/1/items", PUSH);
    push.send_body(PUSH);
    let mut transfer = Connection::announce(&url, "POST /v1/members/transfer", "{}");
    transfer.send_body("{}");
    let without_body = Connection::announce(&url, "POST /v1/queues/1/items", PUSH);
    terminate(&mut servers, NodeId(1));
    let statuses = [push, transfer, without_body].map(|mut connection| connection.status().unwrap());
    assert_eq!(statuses, [503, 504, 503]);
    assert_eq!(idle.status().unwrap_err().kind(), ErrorKind::UnexpectedEof);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_server_that_stops_refuses_new_requests_and_ends_at_the_second_signal() {
    let servers = Servers::started(1);
    new_queue(&servers.client(), 7);
    // On a busy machine, the stop can end before the test has seen all of this.
    eventually(WITHIN, "a stop with an open request", || {
        let (mut front, url) = front(&servers);
        let ask = |request| Connection::open(&url).and_then(|mut connection| connection.ask(request));
        let [mut early, mut late] = [(); 2].map(|()| Connection::announce(&url, "POST /v1/queues/1/items", PUSH));
        send("TERM", front.id());
        let is_last = |answer: &io::Result<u16>| matches!(answer, Ok(503) | Err(_));
        eventually(WITHIN, "a refusal", || Some(ask(POP)).filter(is_last)).ok()?;
        assert_eq!(ask("GET /health/ready").ok()?, 503);
        early.0.get_mut().write_all(PUSH.as_bytes()).ok()?;
        let status = early.status().ok()?;
        assert_eq!(front.stop("TERM"), Some(143));
        (status == 201 && late.status().is_err()).then_some(())
    });
}
