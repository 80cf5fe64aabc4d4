//! Tests keys in quotes, for which the first answer of the queues is final.

use raft_core::NodeId;
use serde_json::json;
use test_kit::process::send;
use test_kit::waiting::{WITHIN, eventually};

use crate::http::{addresses, get, post};
use crate::servers::{Servers, new_queue};
use crate::stops::Connection;

const POP: &str = "/v1/queues/1/pop";
const PUSH: &str = "/v1/queues/1/items";

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_late_attempt_does_nothing_after_a_refusal() {
    let servers = Servers::started(3);
    let nodes = addresses(&servers);
    new_queue(&servers.client(), 7);
    servers.wait_for_all();
    let frozen = servers.supervisor.pid(NodeId(3)).unwrap();
    send("STOP", frozen);
    let mut late = Connection::open(&nodes[2]).unwrap();
    late.send(&format!("POST {POP}"), "Idempotency-Key: \"k\"\r\n").unwrap();
    let pop = || post(&nodes[0], POP, Some("\"k\""), &json!(null)).0;
    let refusal = eventually(WITHIN, "an answer", || Some(pop()).filter(|status| *status < 500));
    assert_eq!(refusal, 409);
    assert_eq!(post(&nodes[0], PUSH, None, &json!({ "items": [42] })).0, 201);
    send("CONT", frozen);
    assert_eq!((late.status().unwrap(), pop()), (409, 409));
    // The bare key is another one.
    assert_eq!(
        post(&nodes[1], POP, Some("k"), &json!(null)),
        (200, json!({ "item": 42 }))
    );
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
        [
            push("\"too early\"", 1),
            push("\"a b\"", 2),
            push("\"a b\"", 3),
            push("a b", 4)
        ],
        [404, 201, 422, 400]
    );
    assert_eq!(get(node, "/v1/queues/1/size"), (200, json!({ "size": 1 })));
}
