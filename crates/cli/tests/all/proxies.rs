//! Tests nodes behind a NAT, a proxy or a load balancer.

use std::io::Read as _;
use std::net::{Shutdown, TcpListener, TcpStream};
use std::sync::{Arc, Mutex};
use std::{fs, io, thread};

use test_kit::waiting::{WITHIN, eventually};

use crate::http::get;
use crate::machines::{Machine, serve};
use crate::members::Node;
use crate::servers::Servers;

/// Passes each connection on to the address that `backend` returns for its number and caller. Returns the connections that
/// have carried more than a handshake and some pings.
pub(crate) fn proxy(
    at: &str,
    backend: impl Fn(usize, &TcpStream) -> Option<String> + Send + 'static,
) -> Arc<Mutex<Vec<TcpStream>>> {
    let (port, open) = (TcpListener::bind(at).unwrap(), Arc::<Mutex<Vec<TcpStream>>>::default());
    let shared = Arc::clone(&open);
    thread::spawn(move || {
        for (number, caller) in port.incoming().flatten().enumerate() {
            let Some(Ok(node)) = backend(number, &caller).map(TcpStream::connect) else {
                continue;
            };
            for (from, to, is_caller) in [(&caller, &node, true), (&node, &caller, false)] {
                let (mut from, mut to) = (from.try_clone().unwrap(), to.try_clone().unwrap());
                to.set_nodelay(true).unwrap();
                let shared = Arc::clone(&shared);
                thread::spawn(move || {
                    let _ = io::copy(&mut (&from).take(4_096), &mut to);
                    shared.lock().unwrap().extend(from.try_clone().ok().filter(|_| is_caller));
                    let _ = io::copy(&mut from, &mut to);
                    to.shutdown(Shutdown::Both)
                });
            }
        }
    });
    open
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_node_that_cannot_reach_its_public_address_answers_http() {
    let [public, inside] = Machine::several(1);
    let node = public.start(&format!("--id 1 --new --listen {}", inside.node().host));
    node.says("is the leader");
    let url = format!("http://{}:{}", inside.node().host, public.node().port);
    assert_eq!(get(&url, "/v1/labels/7").0, 404);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn reset_connections_depose_no_leader() {
    let servers = Servers::new(3);
    // No busy machine causes an election with these timeouts. A closed connection would start one within 5 ms.
    let text = fs::read_to_string(servers.file()).unwrap();
    let slow = text
        .replace("election_min_ms = 150", "election_min_ms = 4000")
        .replace("election_max_ms = 300", "election_max_ms = 4100");
    assert_ne!(slow, text);
    fs::write(servers.file(), slow).unwrap();
    let inside = Servers::new(1).config.nodes[0].host.clone();
    let proxies = Vec::from_iter(servers.config.nodes.iter().map(|node| {
        let backend = format!("{inside}:{}", node.port);
        proxy(&node.address(), move |_, _| Some(backend.clone()))
    }));
    let _nodes = ["1", "2", "3"].map(|id| Node::start(&servers.file(), &["--id", id, "--new", "--listen", &inside]));
    servers.ask("create_queue 7");
    let term = servers.change("").term;
    let large = format!("push 1 {}", "1000000000000 ".repeat(800));
    for _ in 0..5 {
        servers.ask(&large);
        // Only the leader sends entries. The connections between the followers stay, so nothing hinders an election.
        for open in proxies.iter().flat_map(|open| std::mem::take(&mut *open.lock().unwrap())) {
            let _ = open.shutdown(Shutdown::Both);
        }
        servers.ask("push 1 1");
    }
    assert_eq!(servers.change("").term, term);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_join_through_a_load_balancer_passes_over_bad_backends() {
    let [a, balancer, b] = Machine::several(1);
    let (_first, good) = (serve([&a]), a.address());
    proxy(&balancer.address(), move |number, _| (number % 3 == 2).then(|| good.clone()));
    fs::remove_file(b.file()).unwrap();
    let (contact, secret) = (balancer.address(), a.file());
    let second = b.start(&format!("--join {contact} --advertise {} --secret-file {}", b.address(), secret.display()));
    second.says("has joined as Node 2");
    eventually(WITHIN, "two voters", || a.state().filter(|state| state.voters.len() == 2));
}
