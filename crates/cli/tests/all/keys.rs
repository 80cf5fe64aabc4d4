//! Tests that a write with a key can be retried, because the first answer of the queues is final.

use std::net::TcpStream;

use ftqueue::KEYS_MAX;
use node::codec;
use node::protocol::{Reply, Request, RequestId};
use raft_core::NodeId;
use serde_json::json;
use server::ToClient;
use server::config::{ClusterConfig, StorageKind};
use server::handshake::{ClientHandshake, ConnectionRole};
use test_kit::process::send;
use test_kit::waiting::{WITHIN, eventually};
use tokio_tungstenite::tungstenite::{self, Message};

use crate::http::{addresses, front, get, post};
use crate::servers::{Servers, new_queue};
use crate::stops::Connection;

const POP: &str = "/v1/queues/1/pop";
const PUSH: &str = "/v1/queues/1/items";

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_late_attempt_does_nothing_after_a_refusal() {
    for key in ["k", "\"k\""] {
        attempt_late(key);
    }
}

fn attempt_late(key: &str) {
    let servers = Servers::started(3);
    let nodes = addresses(&servers);
    new_queue(&servers.client(), 7);
    servers.wait_for_all();
    let frozen = servers.supervisor.pid(NodeId(3)).unwrap();
    send("STOP", frozen);
    let mut late = Connection::open(&nodes[2]).unwrap();
    late.send(&format!("POST {POP}"), &format!("Idempotency-Key: {key}\r\n")).unwrap();
    let pop = || post(&nodes[0], POP, Some(key), &json!(null)).0;
    let refusal = eventually(WITHIN, "an answer", || Some(pop()).filter(|status| *status < 500));
    assert_eq!(refusal, 409);
    assert_eq!(post(&nodes[0], PUSH, None, &json!({ "items": [42] })).0, 201);
    send("CONT", frozen);
    assert_eq!((late.status().unwrap(), pop()), (409, 409));
    assert_eq!(post(&nodes[1], POP, Some("new"), &json!(null)), (200, json!({ "item": 42 })));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_first_answer_outlives_a_restart() {
    let mut servers = Servers::started(1);
    servers.wait_for_all();
    let node = &addresses(&servers)[0];
    let push = |key, item: i64| post(node, PUSH, Some(key), &json!({ "items": [item] })).0;
    assert_eq!(push("\"too early\"", 1), 404);
    new_queue(&servers.client(), 7);
    assert_eq!(push("\"a b\"", 2), 201);
    servers.kill_all();
    let servers = servers.start_all();
    servers.wait_until_ready(1);
    assert_eq!(
        [push("\"too early\"", 1), push("\"a b\"", 2), push("\"a b\"", 3), push("a b", 4)],
        [404, 201, 422, 400]
    );
    assert_eq!(get(node, "/v1/queues/1/size"), (200, json!({ "size": 1 })));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_pop_needs_a_key_unless_it_asks_for_at_most_once() {
    let servers = Servers::started(1);
    servers.ask("create_queue 7");
    servers.ask("push 1 1 2");
    let (_front, front) = front(&servers);
    for (server, item) in [(&addresses(&servers)[0], 1), (&front, 2)] {
        let pop = |query: &str| post(server, &format!("{POP}{query}"), None, &json!(null));
        for query in ["", "?numbers=text", "?at-most-once"] {
            let (status, problem) = pop(query);
            assert_eq!((status, &problem["type"]), (400, &json!("urn:ftqueue:key-missing")));
        }
        for query in ["?delivery=", "?delivery=exactly-once"] {
            assert_eq!(pop(query).0, 400);
        }
        assert_eq!(pop("?delivery=at-most-once"), (200, json!({ "item": item })));
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_replayed_refusal_says_so_on_every_server_and_under_another_leader() {
    let mut servers = Servers::started(3);
    servers.ask("create_queue 7");
    let nodes = addresses(&servers);
    let writes = [(POP, json!(null)), ("/v1/queues/2/items", json!({ "items": [1] }))];
    let mut refused = Vec::new();
    for (path, body) in &writes {
        for key in [path.to_string(), format!("{path:?}")] {
            let (status, problem) = post(&nodes[0], path, Some(&key), body);
            assert!([404, 409].contains(&status), "{problem}");
            refused.push((path, body, key, problem));
        }
    }
    // A server that has retried a write by itself, because the machine is busy, also gets a replay.
    assert!(refused.iter().any(|(.., first)| first["replayed"].is_null()));
    servers.ask("create_queue 8");
    servers.ask("push 1 42");
    servers.wait_for_all();
    let leader = servers.leader_within(WITHIN);
    servers.supervisor.kill(leader);
    for (node, _) in nodes.iter().zip(1..).filter(|(_, id)| *id != leader.0) {
        for (path, body, key, first) in &refused {
            let (_, again) = post(node, path, Some(key), body);
            assert_eq!((&again["type"], &again["replayed"]), (&first["type"], &json!(true)));
            let detail = again["detail"].as_str().unwrap();
            assert!(detail.contains("replay") && detail.contains("needs a new key"), "{detail}");
        }
    }
}

/// Uses up all keys of a cluster with one node. Over HTTP, the first keys would expire before the last ones arrive.
fn use_all_keys(config: &ClusterConfig) {
    const AT_ONCE: usize = 500;
    let node = &config.nodes[0];
    let stream = TcpStream::connect(node.address()).unwrap();
    stream.set_read_timeout(Some(WITHIN)).unwrap();
    stream.set_nodelay(true).unwrap();
    let (mut socket, _) = tungstenite::client(format!("ws://{}/cluster", node.address()), stream).unwrap();
    let role = ConnectionRole::Client;
    let (handshake, hello) = ClientHandshake::begin(&config.secret, &config.name, role, node.id, [0; 16]);
    socket.send(Message::text(hello)).unwrap();
    let proof = handshake.prove(socket.read().unwrap().to_text().unwrap()).unwrap();
    socket.send(Message::text(proof)).unwrap();
    let keys: Vec<u64> = (0..KEYS_MAX as u64).collect();
    for batch in keys.chunks(AT_ONCE) {
        for &key in batch {
            let request = Request::OpenKeyedSession { nonce: key, key, elapsed_ms: 0 };
            socket.write(Message::binary(codec::encode(&(RequestId(key), request)))).unwrap();
        }
        socket.flush().unwrap();
        let mut opened = 0;
        while opened < batch.len() {
            if let Message::Binary(bytes) = socket.read().unwrap()
                && let ToClient::Reply { reply, .. } = codec::decode(&bytes).unwrap()
            {
                assert!(matches!(reply, Reply::SessionOpened(_)), "{reply:?}");
                opened += 1;
            }
        }
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_refusal_at_the_limit_of_keys_names_ways_that_work() {
    let servers = Servers::with(1, StorageKind::Memory).start_all();
    servers.ask("create_queue 7");
    use_all_keys(&servers.config);
    let node = &addresses(&servers)[0];
    let (status, problem) = post(node, POP, Some("one-too-many"), &json!(null));
    let detail = problem["detail"].as_str().unwrap();
    for way in ["limit of 250000", "items at once", "`ftq client`", "without a key", "delivery=at-most-once"] {
        assert!(status == 503 && detail.contains(way), "{problem}");
    }
    assert_eq!(post(node, PUSH, None, &json!({ "items": [1, 2] })).0, 201);
    let popped = post(node, &format!("{POP}?delivery=at-most-once"), None, &json!(null));
    assert_eq!(popped, (200, json!({ "item": 1 })));
    assert_eq!(servers.ftq(&["pop", "1"], "").stdout, b"2\n");
}
