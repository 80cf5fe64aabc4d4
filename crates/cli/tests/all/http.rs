//! Tests HTTP on nodes and on a front end.

use std::fs;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use test_kit::process::{Process, Run as _};
use test_kit::waiting::{WITHIN, eventually, wait_until};
use ureq::Agent;
use ureq::http::Response;

use crate::servers::Servers;
use crate::tools::{ftq_command, python, python_packages};

/// Returns an HTTP client with a deadline, for which no status is an error.
pub(crate) fn agent() -> Agent {
    let config = Agent::config_builder().http_status_as_error(false);
    config.timeout_global(Some(WITHIN)).build().into()
}

/// Returns the status and the body. Checks the content type.
fn read(response: Result<Response<ureq::Body>, ureq::Error>) -> (u16, Value) {
    let mut response = response.unwrap();
    let kind = response.headers()["content-type"].to_str().unwrap().to_owned();
    let is_problem = response.status().as_u16() >= 400;
    assert_eq!(kind, if is_problem { "application/problem+json" } else { "application/json" });
    (response.status().as_u16(), response.body_mut().read_json().unwrap())
}

pub(crate) fn post(address: &str, path: &str, key: Option<&str>, body: &Value) -> (u16, Value) {
    let mut request = agent().post(format!("{address}{path}"));
    if let Some(key) = key {
        request = request.header("Idempotency-Key", key);
    }
    read(request.send_json(body))
}

pub(crate) fn get(address: &str, path: &str) -> (u16, Value) {
    read(agent().get(format!("{address}{path}")).call())
}

/// Returns the URL of each node.
pub(crate) fn addresses(servers: &Servers) -> Vec<String> {
    let nodes = servers.config.nodes.iter();
    nodes.map(|node| format!("http://{}:{}", node.host, node.port)).collect()
}

/// Starts a front end. Returns it with its URL.
pub(crate) fn front(servers: &Servers) -> (Process, String) {
    let front = ftq_command(&["front", "--listen", "127.0.0.1:0", "--config"]).arg(servers.file()).start();
    let line = front.line("Queues over HTTP:");
    let address = line.split("  ").nth(1).unwrap().trim();
    (front, address.to_owned())
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn every_server_knows_what_was_done_with_a_key() {
    let servers = Servers::started(3);
    let nodes = addresses(&servers);
    servers.wait_for_all();
    let push = |node: &str, item: i64| post(node, "/v1/queues/1/items", Some("push"), &json!({ "items": [item] })).0;
    let pop = |node: &str| post(node, "/v1/queues/1/pop", Some("pop"), &json!(null));
    assert_eq!(post(&nodes[0], "/v1/queues", None, &json!({ "label": 7 })).0, 201);
    assert_eq!(push(&nodes[0], 42), 201);
    for node in &nodes {
        assert_eq!((push(node, 43), push(node, 42)), (422, 201));
        assert_eq!(pop(node), (200, json!({ "item": 42 })));
    }
    assert_eq!(get(&nodes[1], "/v1/queues/1/size"), (200, json!({ "size": 0 })));
}

/// This also holds if another server receives the repetition, or after a crash of the leader.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_write_with_a_key_is_applied_once() {
    let mut servers = Servers::started(3);
    let leader = servers.leader_within(WITHIN);
    let (_front, front) = front(&servers);
    let nodes = addresses(&servers);
    let made = post(&front, "/v1/queues", Some("make"), &json!({ "label": 7 }));
    assert_eq!(made, (201, json!({ "qid": 1 })));
    assert_eq!(post(&nodes[0], "/v1/queues", Some("make"), &json!({ "label": 7 })), made);
    let (status, taken) = post(&nodes[1], "/v1/queues", None, &json!({ "label": 7 }));
    assert_eq!((status, &taken["type"], &taken["qid"]), (409, &json!("urn:ftqueue:label-taken"), &json!(1)));
    for node in &nodes {
        assert_eq!(post(node, "/v1/queues/1/items", Some("push"), &json!({ "items": [-42] })).0, 201);
    }
    servers.supervisor.kill(leader);
    assert_eq!(post(&front, "/v1/queues/1/items", Some("push"), &json!({ "items": [-42] })).0, 201);
    assert_eq!(get(&front, "/v1/queues/1/size"), (200, json!({ "size": 1 })));
    assert_eq!(get(&front, "/v1/queues/1/top"), (200, json!({ "item": -42 })));
    for _ in 0..2 {
        assert_eq!(post(&front, "/v1/queues/1/pop", Some("pop"), &json!(null)), (200, json!({ "item": -42 })));
    }
    let (status, empty) = post(&front, "/v1/queues/1/pop", Some("next-pop"), &json!(null));
    assert_eq!((status, &empty["type"]), (409, &json!("urn:ftqueue:queue-empty")));
    assert_eq!(get(&front, "/v1/labels/7"), (200, json!({ "qid": 1 })));
    // A queue holds 100,000 items, and a push adds all of its items or none.
    let many = |count: i64| json!({ "items": (0..count).collect::<Vec<i64>>() });
    for _ in 0..99 {
        assert_eq!(post(&front, "/v1/queues/1/items", None, &many(1_000)), (201, json!({ "pushed": 1_000 })));
    }
    assert_eq!(post(&front, "/v1/queues/1/items", None, &many(999)).0, 201);
    let (status, full) = post(&front, "/v1/queues/1/items", None, &many(2));
    assert_eq!((status, &full["type"]), (507, &json!("urn:ftqueue:full")));
    assert_eq!(get(&front, "/v1/queues/1/size"), (200, json!({ "size": 99_999 })));
    // The key belongs to the first write.
    let (status, reused) = post(&front, "/v1/queues/1/items", Some("push"), &json!({ "items": [43] }));
    assert_eq!((status, &reused["type"]), (422, &json!("urn:ftqueue:key-reused")));
    assert_eq!(get(&front, "/v1/queues/1/size"), (200, json!({ "size": 99_999 })));
    // A refused write did nothing, so its key is free.
    for (path, status) in [("/v1/queues/9/items", 404), ("/v1/queues/1/items", 201)] {
        assert_eq!(post(&front, path, Some("other"), &json!({ "items": [43] })).0, status);
    }
}

/// Programs that round large JSON numbers can send and receive items as text.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn items_are_exact() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let node = &addresses(&servers)[0];
    assert_eq!(post(node, "/v1/queues", None, &json!({ "label": 7 })).0, 201);
    let items = json!({ "items": ["9007199254740993", 9_007_199_254_740_993_i64] });
    assert_eq!(post(node, "/v1/queues/1/items", None, &items).0, 201);
    let (status, problem) = post(node, "/v1/queues/1/items", None, &json!({ "items": [1.247_088_365_634_758_1e18] }));
    let detail = problem["detail"].as_str().unwrap();
    assert!(status == 400 && detail.contains("may have been rounded"), "{problem}");
    let (number, text) = (json!(9_007_199_254_740_993_i64), json!("9007199254740993"));
    assert_eq!(get(node, "/v1/queues/1/top"), (200, json!({ "item": number })));
    assert_eq!(get(node, "/v1/queues/1/top?numbers=text"), (200, json!({ "item": text })));
    assert_eq!(post(node, "/v1/queues/1/pop?numbers=txt", Some("typo"), &json!(null)).0, 400);
    for (query, item) in [("?numbers=text", &text), ("", &number)] {
        let path = format!("/v1/queues/1/pop{query}");
        assert_eq!(post(node, &path, Some(&path), &json!(null)), (200, json!({ "item": item })));
    }
}

/// Each problem says what would be right. Requests from web pages are refused.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn invalid_requests_get_a_problem() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let node = &addresses(&servers)[0];
    for (path, body, status, says) in [
        ("/v1/queues", json!({ "label": -1 }), 400, "labels go from 0"),
        ("/v1/queues", json!({ "lable": 1 }), 400, "lable"),
        ("/v1/queues/one/items", json!({ "items": [1] }), 400, "qid"),
        (
            "/v1/queues/9/items",
            json!({ "items": [1] }),
            404,
            "no queue has this id. Create one with create_queue: POST /v1/queues",
        ),
        ("/v1/queues/9/items", json!({ "items": [] }), 400, "one push adds 1 to 1000"),
        ("/v1/queues/1/items", json!({ "items": ["x".repeat(40_000)] }), 413, "length limit of 32768 bytes"),
    ] {
        let (found, problem) = post(node, path, None, &body);
        let detail = problem["detail"].as_str().unwrap();
        assert!(found == status && detail.contains(says), "{path} {found} {problem}");
    }
    let (status, problem) = get(node, "/v1/queues");
    assert_eq!((status, &problem["type"]), (405, &json!("urn:ftqueue:method")));
    let url = format!("{node}/v1/queues/1/size");
    assert_eq!(read(agent().get(&url).header("Origin", "http://a.example").call()).0, 403);
    assert_eq!(read(agent().get(&url).header("Host", "a.example").call()).0, 403);
    // This machine, so only the queue is missing.
    assert_eq!(read(agent().get(&url).header("Host", "[::1]").call()).0, 404);
    assert_eq!(read(agent().post(format!("{node}/v1/queues")).send("{\"label\":1}")).0, 415);
}

/// A server does not wait as long for a leader that cannot exist.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_front_end_without_nodes_answers_soon() {
    let servers = Servers::new(3);
    let (_front, front) = front(&servers);
    wait_until("it has found out", || {
        let since = Instant::now();
        assert_eq!(get(&front, "/v1/queues/1/size").0, 503);
        since.elapsed() < Duration::from_secs(9)
    });
}

/// The format is that of Prometheus.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_node_reports_its_metrics() {
    let servers = Servers::started(3);
    let leader = servers.leader_within(WITHIN);
    let node = &addresses(&servers)[usize::from(leader.0) - 1];
    eventually(WITHIN, "heartbeats are counted", || {
        let mut response = agent().get(format!("{node}/metrics")).call().unwrap();
        let text = response.body_mut().read_to_string().unwrap();
        let beats = text.lines().find_map(|line| {
            line.strip_prefix("ftqueue_messages_sent_total{kind=\"heartbeat\"} ")?.parse::<u64>().ok()
        });
        (beats > Some(3) && text.contains("\nftqueue_leads 1\n") && text.ends_with("# EOF\n")).then_some(())
    });
    assert_eq!(health(node), "ok\n");
}

/// `/health` answers as long as a server runs, `/health/ready` only while it can serve.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_server_without_a_leader_is_not_ready() {
    let mut servers = Servers::started(3);
    let leader = servers.leader_within(WITHIN);
    let (_front, front) = front(&servers);
    let nodes = addresses(&servers);
    let ready = |server: &str| {
        let mut response = agent().get(format!("{server}/health/ready")).call().unwrap();
        let text = response.body_mut().read_to_string().unwrap();
        (response.status().as_u16(), text)
    };
    for server in nodes.iter().chain([&front]) {
        wait_until("it is ready", || ready(server) == (200, "ok\n".to_owned()));
    }
    let mut followers = servers.config.members();
    followers.retain(|id| *id != leader);
    servers.supervisor.kill(leader);
    servers.supervisor.kill(followers[0]);
    let alone = &nodes[usize::from(followers[1].0) - 1];
    for (server, reason) in [(alone, "this node knows no leader"), (&front, "no leader answers")] {
        wait_until(reason, || {
            let (status, why) = ready(server);
            status == 503 && why.contains(reason)
        });
    }
    assert_eq!(health(&front), "ok\n");
    let why = "ok, but this node knows no leader. Voters that answer and can vote: 1 of 3; an election needs 2.";
    wait_until(why, || health(alone).starts_with(why));
}

pub(crate) fn health(node: &str) -> String {
    let mut response = agent().get(format!("{node}/health")).call().unwrap();
    response.body_mut().read_to_string().unwrap()
}

/// Runs a Python program that uses a front end.
fn run_python(args: &[&str], front: &str) {
    python()
        .args(args)
        .env("JUPYTER_PATH", format!("{}/share/jupyter", python_packages()))
        .env("FTQUEUE_URL", front)
        .current_dir(std::env::temp_dir())
        .succeed();
}

/// Code generators derive the type of a label and the way to send the token from it.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_openapi_document_describes_labels_and_tokens() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let (_, document) = get(&addresses(&servers)[0], "/openapi.json");
    let label = &document["paths"]["/v1/labels/{label}"]["get"]["parameters"][0]["schema"];
    assert_eq!((&label["format"], label["maximum"].as_f64()), (&json!("int64"), Some(4_294_967_295.0)), "{label}");
    let token = &document["components"]["securitySchemes"]["token"];
    assert_eq!(token, &json!({ "type": "http", "scheme": "bearer" }));
    assert_eq!(document["security"], json!([{}, { "token": [] }]));
    let delivery = &document["paths"]["/v1/queues/{qid}/pop"]["post"]["parameters"][1];
    assert_eq!(delivery["schema"]["enum"], json!(["at-most-once"]), "{delivery}");
    let required = &document["components"]["schemas"]["Problem"]["required"];
    assert_eq!(required, &json!(["type", "title", "status"]));
}

/// Schemathesis sends requests that `/openapi.json` allows, and others. All answers must be as described there.
#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn the_server_behaves_as_its_openapi_document_says() {
    let servers = Servers::started(3);
    servers.leader_within(WITHIN);
    let (_front, front) = front(&servers);
    let description = format!("{front}/openapi.json");
    // It sends valid writes with keys that it used before.
    let config = servers.folder().join("schemathesis.toml");
    let statuses = "[\"2xx\", \"401\", \"403\", \"404\", \"409\", \"422\", \"5xx\"]";
    let checks = format!("[checks.positive_data_acceptance]\nexpected-statuses = {statuses}\n");
    // OpenAPI cannot say that a pop needs one of two parameters.
    let pop =
        "[[operations]]\ninclude-path = \"/v1/queues/{qid}/pop\"\nchecks.positive_data_acceptance.expected-statuses";
    let checks = format!("{checks}{pop} = {}\n", statuses.replace('[', "[\"400\", "));
    fs::write(&config, checks).unwrap();
    let program = [
        &format!("{}/bin/schemathesis", python_packages()),
        "--config-file",
        config.to_str().unwrap(),
        "run",
        &description,
    ];
    let options = [
        // These would remove the nodes, or make them connect to random hosts.
        "--exclude-path-regex",
        "^/v1/members/",
        "--max-examples",
        "40",
        "--seed",
        "1",
        "--no-color",
        "--generation-database",
        "none",
    ];
    run_python(&[&program[..], &options].concat(), &front);
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn the_notebook_runs() {
    let servers = Servers::started(3);
    servers.leader_within(WITHIN);
    let (_front, front) = front(&servers);
    let notebook = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/reference/ftqueue.ipynb");
    let run = "import sys, nbformat, nbclient\n\
               nbclient.NotebookClient(nbformat.read(sys.argv[1], 4), timeout=120, kernel_name='python3').execute()";
    run_python(&["-c", run, notebook], &front);
}
