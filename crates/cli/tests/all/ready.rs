//! Tests that a follower is ready only near the commit index of its leader.

use std::fs;
use std::net::{TcpListener, TcpStream};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use node::codec;
use raft_core::{Message as Raft, NodeId};
use server::probe::check_ready;
use test_kit::waiting::{WITHIN, eventually};
use tokio_tungstenite::tungstenite::{self, Message};

use crate::members::Node;
use crate::servers::{Servers, new_queue};

/// Passes the connection of a peer on to the node at `address`. While `garbles`, the node can read only the appends without entries.
fn relay(caller: TcpStream, address: &str, garbles: &AtomicBool) -> Option<()> {
    let mut caller = tungstenite::accept(caller).ok()?;
    let hello = caller.read().ok()?;
    hello.to_text().ok()?.contains("\"peer\"").then_some(())?;
    let stream = TcpStream::connect(address).ok()?;
    stream.set_nodelay(true).ok()?;
    let (mut node, _) = tungstenite::client(format!("ws://{address}/cluster"), stream).ok()?;
    node.send(hello).ok()?;
    caller.send(node.read().ok()?).ok()?;
    node.send(caller.read().ok()?).ok()?;
    caller.send(node.read().ok()?).ok()?;
    loop {
        let Message::Binary(mut frame) = caller.read().ok()? else {
            continue;
        };
        if let Raft::AppendEntries(append) = codec::decode_envelope(&frame).ok()?.frame
            && !append.entries.is_empty()
            && garbles.load(Ordering::Relaxed)
        {
            frame.truncate(frame.len() - 3);
        }
        node.send(Message::Binary(frame)).ok()?;
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_follower_that_gets_only_heartbeats_is_not_ready() {
    // The test uses the addresses of `servers.config`. In the file of the nodes, node 3 has the address of the relay.
    let mut servers = Servers::new(3);
    let (third, relay_host) = (servers.config.nodes[2].clone(), Servers::new(1).config.nodes[0].host.clone());
    let text = fs::read_to_string(servers.file()).unwrap();
    let (before, after) = text.rsplit_once(&third.host).unwrap();
    fs::write(servers.file(), format!("{before}{relay_host}{after}")).unwrap();
    let listener = TcpListener::bind((relay_host, third.port)).unwrap();
    let garbles = Arc::new(AtomicBool::new(false));
    let (address, switch) = (third.address(), Arc::clone(&garbles));
    thread::spawn(move || {
        for caller in listener.incoming().flatten() {
            let (address, switch) = (address.clone(), Arc::clone(&switch));
            thread::spawn(move || relay(caller, &address, &switch));
        }
    });
    for id in [1, 2].map(NodeId) {
        servers.supervisor.start(id).unwrap();
    }
    let client = servers.client();
    new_queue(&client, 1);
    let start = || Node::start(&servers.file(), &["--id", "3", "--listen", &third.host]);
    let is_behind = |why: &String| why.contains("still catches up: it has applied");
    let node = start();
    servers.wait_until_ready(3);

    // It falls behind while it runs.
    garbles.store(true, Ordering::Relaxed);
    servers.make_leader(1);
    new_queue(&client, 2);
    eventually(WITHIN, "it notices that it is behind", || {
        check_ready(&servers.config, NodeId(3)).err().filter(is_behind)
    });

    // After a restart, it is never ready before it has the entries.
    drop(node);
    let _node = start();
    eventually(WITHIN, "it hears the leader", || {
        Some(check_ready(&servers.config, NodeId(3)).unwrap_err()).filter(is_behind)
    });
    garbles.store(false, Ordering::Relaxed);
    servers.wait_until_ready(3);
}
