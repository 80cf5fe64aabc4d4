//! Tests that the leadership leaves a process that stops or cannot write.

use std::fs;

use raft_core::NodeId;
use server::config::StorageKind;
use test_kit::process::send;
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::members::under_load;
use crate::servers::{Servers, fill, mount_small_disk};

fn log_of(servers: &Servers, id: u8) -> String {
    fs::read_to_string(servers.folder().join(format!("debug/node-{id}.err"))).unwrap()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_leader_hands_over_before_it_stops() {
    let mut servers = Servers::started(3);
    under_load(&mut servers, |servers, more| {
        // On a busy machine, a transfer can miss its deadline.
        wait_until("a successor leads before the process ends", || {
            servers.make_leader(1);
            more(10);
            send("TERM", servers.supervisor.pid(NodeId(1)).unwrap());
            let (_, status) = eventually(WITHIN, "it ends", || servers.supervisor.take_ended().pop());
            assert_eq!(status.code(), Some(143));
            more(10);
            let log = log_of(servers, 1);
            servers.supervisor.start(NodeId(1)).unwrap();
            log.contains("has handed over its leadership")
        });
    });
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_transfer_prefers_the_node_with_the_highest_priority() {
    let servers = Servers::new(3).with_config("priority = 90\n").start_all();
    wait_until("node 3 takes over", || {
        servers.make_leader(1);
        servers.wait_for_all();
        servers.members("transfer --json").1.contains("\"leader\":3")
    });
}

#[test]
#[ignore = "needs root: cargo xtask test --only tools"]
fn a_leader_with_a_full_disk_hands_over() {
    let mut servers = Servers::with(3, StorageKind::Log);
    let folder = mount_small_disk(&mut servers, NodeId(2));
    under_load(&mut servers.start_all(), |servers, more| {
        servers.make_leader(2);
        fill(&folder);
        wait_until("another node leads", || {
            more(10);
            log_of(servers, 2).contains("cannot write") && servers.change("").leader != Some(2)
        });
        more(10);
    });
}

/// No election timeout ends in the time of this test, so only the closed connections can start the election.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_followers_of_a_killed_leader_wait_for_no_timeout() {
    let mut servers = Servers::started(3);
    servers.wait_for_all();
    servers.make_leader(1);
    let text = fs::read_to_string(servers.file()).unwrap();
    let patient = text
        .replace("election_min_ms = 150", "election_min_ms = 600000")
        .replace("election_max_ms = 300", "election_max_ms = 610000");
    fs::write(servers.file(), patient).unwrap();
    for id in [2, 3] {
        servers.supervisor.kill(NodeId(id));
        servers.supervisor.start(NodeId(id)).unwrap();
        servers.wait_until_ready(id);
    }
    servers.wait_for_all();
    servers.supervisor.kill(NodeId(1));
    servers.ask("create_queue 7");
}
