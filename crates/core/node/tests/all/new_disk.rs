//! Tests that a node can move to a new disk, and that the new file contains its state exactly once.

use node::Epoch;
use node::protocol::{Request, RequestId};
use node::{Node, NodeConfig, NodeInput, NodeOutbox};
use raft_core::{Config, Duration, Entry, Instant, NodeId, Rules, Timing};

const ONLY: NodeId = NodeId(1);
/// More writes than a core has in progress at once.
const REQUESTS: u64 = 100;

fn config(boot: u32) -> NodeConfig {
    NodeConfig {
        options: raft_core::Options::BASIC,
        raft: Config {
            id: ONLY,
            members: vec![ONLY],
            timing: Timing::default(),
            seed: 1,
            rules: Rules::default(),
            compact_after: 1 << 20,
        },
        boot,
        epoch: Epoch::default(),
        links: Vec::new(),
    }
}

/// Creates a leader whose disk has finished no write since the election, although clients sent requests.
fn leader_of_a_slow_disk() -> Node {
    let mut out = NodeOutbox::default();
    let (mut node, _) = Node::boot(config(1), [&[], &[]], Instant(0), &mut out).unwrap();
    let mut now = Instant(0);
    let mut step = |node: &mut Node, input| {
        now = now + Duration(1_000);
        out.clear();
        node.step(now, input, &mut out);
        out.sync
    };
    while node.view().commit_index.0 == 0 {
        let sync = step(&mut node, NodeInput::Tick);
        if let Some(write) = sync {
            let synced = NodeInput::Synced { write, wall_us: 0 };
            if let Some(write) = step(&mut node, synced) {
                step(&mut node, NodeInput::Synced { write, wall_us: 0 });
            }
        }
    }
    for nonce in 0..REQUESTS {
        let request = NodeInput::Request { request: RequestId(nonce), body: Request::OpenSession { nonce } };
        step(&mut node, request);
    }
    node
}

fn log(node: &Node) -> Vec<Entry<ftqueue::Command>> {
    node.view().log.to_vec()
}

/// The core delays some writes until others are finished. The new file contains them, so they must not be written again later.
#[test]
fn a_delayed_write_is_in_the_new_file_once() {
    let mut node = leader_of_a_slow_disk();
    assert_eq!(node.view().last_index().0, 1 + REQUESTS);
    let mut file = node.move_to_new_disk();
    // The host reports all writes as flushed. Everything that the node writes after that is appended to the file.
    let mut out = NodeOutbox::default();
    let mut awaited = node.awaited();
    let mut now = Instant(10_000_000);
    while let Some(write) = awaited {
        out.clear();
        now = now + Duration(1);
        node.step(now, NodeInput::Synced { write, wall_us: 0 }, &mut out);
        file.extend_from_slice(&out.disk);
        awaited = out.sync;
    }
    assert_eq!(node.view().commit_index.0, 1 + REQUESTS, "everything is durable, and no write waits");
    let (again, _) = Node::boot(config(2), [&file, &[]], now, &mut NodeOutbox::default()).unwrap();
    assert!(log(&again) == log(&node), "each entry is there once");
}

/// A new file is protected like one that has grown: a node must notice any flipped bit, and must not treat the disk as empty.
#[test]
fn a_flipped_bit_in_a_new_file_never_makes_a_node_start_empty() {
    let mut node = leader_of_a_slow_disk();
    let file = node.move_to_new_disk();
    let term = node.view().term;
    for at in 0..file.len() {
        let mut flipped = file.clone();
        flipped[at] ^= 1 << (at % 8);
        if let Ok((found, _)) = Node::boot(config(2), [&flipped, &[]], Instant(0), &mut NodeOutbox::default()) {
            assert_eq!(found.view().term, term, "byte {at}");
            assert!(found.view().last_index().0 > REQUESTS, "byte {at}");
        }
    }
}
