//! Tests clients that leave, and clients that reach only a part of the cluster.

use std::io::{Read as _, Write as _};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::{fs, thread};

use ftqueue::Answer;
use raft_core::NodeId;
use serde_json::json;
use test_kit::process::Run as _;
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::http::{addresses, front, health, post};
use crate::machines::{Machine, serve};
use crate::proxies::proxy;
use crate::servers::Servers;

/// A pop that works with and without a key.
const POP: &str = "/v1/queues/1/pop?delivery=at-most-once";

/// Sends a pop, and hangs up before its answer. The body follows the head later, as with many libraries.
fn abandon_pop(server: &str, key: Option<&str>, body: &str) {
    let address = server.trim_start_matches("http://");
    let key = key.map(|key| format!("Idempotency-Key: {key}\r\n")).unwrap_or_default();
    let head = format!("POST {POP} HTTP/1.1\r\nHost: {address}\r\n{key}Content-Length: {}\r\n\r\n", body.len());
    let mut stream = TcpStream::connect(address).unwrap();
    stream.set_read_timeout(Some(WITHIN)).unwrap();
    for part in [head.as_str(), body] {
        stream.write_all(part.as_bytes()).unwrap();
        // One thread serves all connections, so it has read the part by the time of this answer.
        health(server);
    }
    stream.shutdown(Shutdown::Write).unwrap();
    assert_eq!(stream.read(&mut [0]).unwrap_or(0), 0, "the server has not noticed that its client has left");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn consumers_that_have_left_take_no_item() {
    let mut servers = Servers::started(2);
    servers.ask("create_queue 7");
    servers.ask("push 1 1 2 3 4 5 6 7 8 9 10 11 12 13 14 15 16 17 18 19 20");
    let (node, (_front, front)) = (addresses(&servers).remove(0), front(&servers));
    let pop =
        |server: &str, key| eventually(WITHIN, "an item", || post(server, POP, key, &json!(null)).1["item"].as_i64());
    // Each server has an open session then.
    assert_eq!([pop(&node, None), pop(&front, None)], [1, 2]);
    servers.supervisor.kill(NodeId(2));
    wait_until("no leader", || servers.states()[0].leader.is_none());
    thread::scope(|scope| {
        let patient = scope.spawn(|| pop(&node, Some("shared")));
        for body in ["", "null"] {
            for server in [&node, &front] {
                [None, Some("left"), Some("shared")].into_iter().for_each(|key| abandon_pop(server, key, body));
            }
        }
        servers.start([2]);
        assert_eq!(patient.join().unwrap(), 3);
    });
    assert_eq!(
        [pop(&front, Some("shared")), pop(&node, None), pop(&front, None), pop(&node, Some("left"))],
        [3, 4, 5, 6]
    );
    assert_eq!(servers.ask("qsize 1"), Answer::Size(14));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_silent_contact_holds_up_no_other() {
    let [a, silent] = Machine::several(1);
    let (_node, port) = (serve([&a]), TcpListener::bind(silent.address()).unwrap());
    fs::rename(silent.file(), silent.path("secret")).unwrap();
    let contacts = [vec![silent.address(); 8], vec![a.address()]].concat().join(",");
    let client = silent.command(&format!("client --secret-file secret --node {contacts} qsize 1")).start();
    // A client that tries one contact after the other has closed the first connection before it opens the second.
    let [mut first, _second] = [(); 2].map(|()| port.accept().unwrap().0);
    first.set_nonblocking(true).unwrap();
    assert!(first.read_to_end(&mut Vec::new()).is_err(), "it has waited for the first contact");
    assert_eq!(client.finish().stdout, b"1\n");
}

/// Passes on only the connections that processes of these nodes open, as a firewall around them would.
fn shield(public: &Machine, inside: &Machine, nodes: Arc<Mutex<Vec<u32>>>) {
    let backend = format!("{}:{}", inside.node().host, public.node().port);
    proxy(&public.address(), move |_, caller| {
        let ends = [caller.peer_addr().ok()?, caller.local_addr().ok()?].map(|end| format!(":{:04X} ", end.port()));
        let sockets = fs::read_to_string("/proc/net/tcp").unwrap();
        let lines = sockets.lines().filter(|line| ends.iter().all(|end| line.contains(end)));
        let names =
            Vec::from_iter(lines.filter_map(|line| Some(format!("socket:[{}]", line.split_whitespace().nth(9)?))));
        let nodes = nodes.lock().unwrap();
        let files = nodes.iter().flat_map(|pid| fs::read_dir(format!("/proc/{pid}/fd"))).flatten().flatten();
        let mut targets = files.flat_map(|file| fs::read_link(file.path()));
        targets.any(|target| names.contains(&target.display().to_string())).then(|| backend.clone())
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn one_forwarded_port_is_enough_whoever_leads() {
    let ([a, b, c, outside], insides) = (Machine::several(3), Machine::several::<3>(1));
    let pids = Arc::<Mutex<Vec<u32>>>::default();
    let mut nodes = Vec::new();
    for ((public, inside), id) in [&a, &b, &c].into_iter().zip(&insides).zip(1..) {
        shield(public, inside, Arc::clone(&pids));
        let node = public.start(&format!("--id {id} --listen {}", inside.node().host));
        pids.lock().unwrap().push(node.pid());
        node.says(" runs");
        nodes.push(node);
    }
    outside.ftq(2, "client --patience 1 get_qid 7");
    let forwarded = format!("--node {}:{}", insides[1].node().host, b.node().port);
    outside.ask(&format!("{forwarded} create_queue 7"));
    let front = outside.command(&format!("front {forwarded} --listen {}", outside.address())).start();
    front.line("Queues over HTTP:");
    for leader in [1, 3, 2, 1] {
        wait_until("the transfer", || {
            outside.command(&format!("client {forwarded} members transfer {leader}")).works()
        });
        outside.ask(&format!("{forwarded} push 1 {leader}"));
        outside.shows("/health/ready", "ok\n");
        let popped = post(&format!("http://{}", outside.address()), POP, None, &json!(null));
        assert_eq!(popped, (200, json!({ "item": leader })));
    }
    nodes.remove(0);
    assert_eq!(outside.ask(&format!("{forwarded} qsize 1")), "0");
}
