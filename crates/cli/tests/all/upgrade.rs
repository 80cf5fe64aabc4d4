//! Tests a cluster in which a node knows only revision 0 of the messages.
//!
//! Node 3 runs without the extensions. A relay in front of each node removes the revision from the greetings of node 3, and checks that it gets
//! only messages that revision 0 has.

use std::fs;
use std::net::{TcpListener, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread;

use ftqueue::{Answer, FIRST_QUEUES_MAX, Label, Operation, QueueError, QueueId, Write};
use node::client::Failure;
use node::codec;
use raft_core::{Feature, Message as Raft, NodeId};
use serde_json::Value;
use server::cluster_client::ClusterClient;
use test_kit::waiting::wait_until;
use tokio_tungstenite::tungstenite::{self, Message};

use crate::members::{Node, under_load};
use crate::servers::{PATIENCE, Servers, new_queue};

#[derive(Default)]
struct Third {
    is_upgraded: AtomicBool,
    unreadable: Mutex<Vec<String>>,
}

/// Passes the connection of a peer on to the node at `address`.
fn relay(caller: TcpStream, address: &str, third: &Third) -> Option<()> {
    let mut caller = tungstenite::accept(caller).ok()?;
    let hello = caller.read().ok()?;
    let claims: Value = serde_json::from_str(hello.to_text().ok()?).ok()?;
    let from = claims["caller"]["peer"].as_u64()?;
    let stream = TcpStream::connect(address).ok()?;
    stream.set_nodelay(true).ok()?;
    let (mut node, _) = tungstenite::client(format!("ws://{address}/cluster"), stream).ok()?;
    let is_old = |id| id == 3 && !third.is_upgraded.load(Ordering::Relaxed);
    let (is_from_old, is_to_old) = (is_old(from), is_old(claims["to"].as_u64()?));
    let greeting = |message: Message, is_old: bool| {
        let mut message: Value = serde_json::from_str(message.to_text().ok()?).ok()?;
        if let Some(Value::Object(peer)) = message.pointer_mut("/proof/peer").filter(|_| is_to_old) {
            peer.remove("credentials"); // An earlier version does not read them.
        }
        message["proof"]
            .as_object_mut()?
            .retain(|key, _| !is_old || ["nonce", "proof", "keys"].contains(&key.as_str()));
        Some(Message::text(message.to_string()))
    };
    node.send(hello).ok()?;
    caller.send(greeting(node.read().ok()?, is_to_old)?).ok()?;
    node.send(greeting(caller.read().ok()?, is_from_old)?).ok()?;
    let last = node.read().ok()?;
    caller
        .send(if is_to_old {
            Message::text(server::handshake::welcome())
        } else {
            last
        })
        .ok()?;
    loop {
        let message = caller.read().ok()?;
        if let (Message::Binary(frame), true) = (&message, is_to_old) {
            match codec::decode_envelope(frame).ok()?.frame {
                Raft::AppendEntries(append) if append.entries.iter().all(|entry| entry.configuration().is_none()) => {}
                Raft::AppendEntriesReply(_) | Raft::RequestVote(_) | Raft::RequestVoteReply(_) => {}
                Raft::InstallSnapshot(_) | Raft::InstallSnapshotReply(_) => {}
                other => third.unreadable.lock().unwrap().push(format!("{other:?}")),
            }
        }
        node.send(message).ok()?;
    }
}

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
    assert_eq!(
        database.pragma_query_value(None, "user_version", |row| row.get(0)),
        Ok(3)
    );
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_mixed_cluster_serves_and_changes_its_members_and_its_limit_after_the_upgrade() {
    // Clients use the addresses of `servers`. The file of the nodes has those of the relays.
    let (mut servers, relays) = (Servers::new(3), Servers::new(3));
    let (host, relay_host) = (
        servers.config.nodes[0].host.clone(),
        relays.config.nodes[0].host.as_str(),
    );
    let third = Arc::new(Third::default());
    for node in &servers.config.nodes {
        let (listener, address, third) = (
            TcpListener::bind((relay_host, node.port)).unwrap(),
            node.address(),
            Arc::clone(&third),
        );
        thread::spawn(move || {
            for caller in listener.incoming().flatten() {
                let (address, third) = (address.clone(), Arc::clone(&third));
                thread::spawn(move || relay(caller, &address, &third));
            }
        });
    }
    let (new, old) = (relays.file(), relays.folder().join("old.toml"));
    let text = fs::read_to_string(servers.file()).unwrap().replace(&host, relay_host);
    let off: String = Feature::ALL
        .iter()
        .map(|feature| format!("{} = false\n", feature.name()))
        .collect();
    fs::write(&old, format!("{text}[extensions]\n{off}")).unwrap();
    fs::write(&new, text).unwrap();
    let start = |file, id| Some(Node::start(file, &["--id", id, "--listen", &host]));
    let mut nodes = [start(&new, "1"), start(&new, "2"), start(&old, "3")];
    under_load(&mut servers, |servers, more| {
        for node in nodes[..2].iter().flatten() {
            node.says("Node 3 runs an earlier version");
        }
        for line in ["remove 2", "transfer 3"] {
            wait_until("a new leader refuses", || {
                servers.make_leader(1);
                servers
                    .members(line)
                    .1
                    .contains("Node 3 runs an earlier version; upgrade it first")
            });
        }
        // Only node 2 has the whole log, and it needs the vote of a node that cannot answer a pre-vote.
        nodes[2] = None;
        more(10);
        let client = servers.client();
        // The load has one queue, too.
        create_many(&client, FIRST_QUEUES_MAX - 1);
        assert_eq!(create(&client, 1), Err(Failure::Queue(QueueError::Full)));
        nodes[0] = None;
        nodes[1] = None;
        (nodes[1], nodes[2]) = (start(&new, "2"), start(&old, "3"));
        more(10);
        (nodes[0], nodes[2]) = (start(&new, "1"), None);
        third.is_upgraded.store(true, Ordering::Relaxed);
        nodes[2] = start(&new, "3");
        servers.make_leader(3);
        assert_eq!(servers.change("remove 2").members.len(), 2);
        more(10);
        servers.make_leader(1);
        assert_eq!(
            create(&client, 1),
            Ok(Answer::Qid(QueueId(FIRST_QUEUES_MAX as u64 + 1)))
        );
    });
    assert_eq!(*third.unreadable.lock().unwrap(), Vec::<String>::new());
}
