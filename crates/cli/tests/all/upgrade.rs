//! Tests what happens when programs or data of different releases meet.

use std::net::{TcpListener, TcpStream};
use std::thread;

use ftqueue::{Answer, FIRST_QUEUES_MAX, Label, Operation, Write};
use node::client::Failure;
use raft_core::NodeId;
use serde_json::json;
use server::cluster_client::ClusterClient;
use test_kit::process::Run as _;
use test_kit::waiting::wait_until;
use tokio_tungstenite::tungstenite::{self, Message};

use crate::machines::{Machine, serve};
use crate::servers::{PATIENCE, Servers, new_queue};

fn create(client: &ClusterClient, label: i64) -> Result<Answer, Failure> {
    let write = Write::CreateQueue { label: Label(label) };
    client.submit(Operation::Write(write), PATIENCE).result
}

/// Creates queues with labels above 1,000.
fn create_many(client: &ClusterClient, count: usize) {
    let labels = Vec::from_iter((1_001..).take(count));
    thread::scope(|scope| {
        for labels in labels.chunks(50) {
            scope.spawn(move || {
                for label in labels {
                    new_queue(client, *label);
                }
            });
        }
    });
}

/// Otherwise an earlier release would call the entry damaged, and advise to delete the data.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_raised_limit_gives_old_tables_the_new_version() {
    let mut servers = Servers::started(1);
    create_many(&servers.client(), FIRST_QUEUES_MAX);
    servers.kill_all();
    let database = rusqlite::Connection::open(servers.config.folder_of(NodeId(1)).join("node.db")).unwrap();
    database.pragma_update(None, "user_version", 2).unwrap();
    let servers = servers.start_all();
    assert!(create(&servers.client(), 1).is_ok());
    assert_eq!(database.pragma_query_value(None, "user_version", |row| row.get(0)), Ok(3));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_node_refuses_the_previous_release_and_says_how_to_upgrade() {
    let [machine] = Machine::several(1);
    let _nodes = serve([&machine]);
    let stream = TcpStream::connect(machine.address()).unwrap();
    let (mut socket, _) = tungstenite::client(format!("ws://{}/cluster", machine.address()), stream).unwrap();
    let hello = json!({ "ftqueue": 3, "cluster": "", "caller": "client", "to": 0, "nonce": vec![0; 16] });
    socket.send(Message::text(hello.to_string())).unwrap();
    let answer = socket.read().unwrap().into_text().unwrap();
    assert!(answer.contains("refused") && answer.contains("stop all nodes"), "{answer}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_restore_is_refused_while_a_node_of_the_previous_release_runs() {
    const REFUSAL: &str =
        "the client uses version 4 of the protocol, but this node uses 3: install the same ftq on both";
    let [ours, theirs] = Machine::several(2);
    drop(serve([&ours, &theirs]));
    ours.ftq(0, "store backup --to monday");
    let listener = TcpListener::bind(theirs.address()).unwrap();
    listener.set_nonblocking(true).unwrap();
    let mut restore = ours.command("store restore --from monday --id 1").start();
    wait_until("the command ends", || {
        if let Ok((stream, _)) = listener.accept()
            && let Ok(mut socket) = tungstenite::accept(stream)
            && socket.read().is_ok()
        {
            let _ = socket.send(Message::text(json!({ "refused": REFUSAL }).to_string()));
        }
        restore.ended().is_some()
    });
    assert_eq!(restore.exit_code(), Some(2));
    restore.line("another release still runs");
}
