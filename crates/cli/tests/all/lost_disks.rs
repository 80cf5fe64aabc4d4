//! Tests that server processes wait when the voters with data are no majority, instead of losing what was acknowledged.

use std::fs;

use ftqueue::Answer;
use raft_core::NodeId;
use test_kit::process::Run as _;

use crate::members::Node;
use crate::servers::Servers;
use crate::tools::ftq_command;

/// The removed Nodes 2 and 3 tell the wiped Node 1 that it is the only voter. Node 5 lacks the items.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_wiped_node_does_not_believe_removed_nodes() {
    let mut servers = Servers::started(3);
    servers.ask("create_queue 7");
    servers.change("remove 2 3");
    servers.wait_for_voters(&[1]);
    let join = |servers: &Servers, id| {
        Node::start(&servers.file(), &["--join", &servers.config.nodes[0].address(), "--id", id])
    };
    let fourth = join(&servers, "4");
    servers.wait_for_voters(&[1, 4]);
    let fifth = join(&servers, "5");
    servers.wait_for_voters(&[1, 4, 5]);
    drop(fifth);
    for item in 1..=3 {
        servers.ask(&format!("push 1 {item}"));
    }
    drop(fourth);
    servers.supervisor.kill(NodeId(1));
    fs::remove_dir_all(servers.config.folder_of(NodeId(1))).unwrap();
    let _fifth = Node::start(&servers.file(), &["--id", "5"]);
    let first = Node::start(&servers.file(), &["--id", "1"]);
    first.says("ftq store recover");
    assert!(servers.state(1).is_some_and(|state| state.is_rejoining && state.leader.is_none()));
    let _fourth = Node::start(&servers.file(), &["--id", "4"]);
    assert_eq!(servers.ask("qsize 1"), Answer::Size(3));
    servers.wait_until_ready(1);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_wiped_majority_waits_until_the_cluster_is_recovered() {
    let mut servers = Servers::started(3);
    servers.ask("create_queue 7");
    servers.ask("push 1 42");
    servers.wait_for_all();
    servers.kill_all();
    for id in [1, 2] {
        fs::remove_dir_all(servers.config.folder_of(NodeId(id))).unwrap();
    }
    let nodes = ["3", "1", "2"].map(|id| Node::start(&servers.file(), &["--id", id]));
    nodes[1].says("ftq store recover");
    assert!((1..=3).all(|id| servers.state(id).is_none_or(|state| state.leader.is_none())));
    drop(nodes);
    let (code, printed) = store_in_folder(&servers, &["recover", "--yes"]);
    assert!(code == 0 && printed.contains("the copy of Node 3"), "{printed}");
    assert_eq!(servers.start_all().ask("pop 1"), Answer::Item(42));
}

/// Runs `ftq store` in the folder of `cluster.toml`, without naming the file. Returns its exit code, and everything that it prints.
fn store_in_folder(servers: &Servers, args: &[&str]) -> (i32, String) {
    ftq_command(&["store"]).args(args).current_dir(servers.folder()).code_and_text()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn one_of_several_machines_does_not_recover_alone() {
    let mut servers = Servers::started(2);
    servers.ask("create_queue 7");
    servers.kill_all();
    fs::remove_dir_all(servers.config.folder_of(NodeId(2))).unwrap();
    let elsewhere = Servers::new(1).config.nodes[0].host.clone();
    let text = fs::read_to_string(servers.file()).unwrap();
    let (before, after) = text.rsplit_once(&servers.config.nodes[1].host).unwrap();
    fs::write(servers.file(), [before, &elsewhere, after].concat()).unwrap();
    let (code, printed) = store_in_folder(&servers, &["recover", "--yes"]);
    assert!(code == 2 && printed.contains("--from DIR --id N"), "{printed}");
    assert!(!servers.config.folder_of(NodeId(2)).exists());
}
