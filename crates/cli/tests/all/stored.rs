//! Tests that a cluster can go back to a backup, and that data stays with its members.

use std::fs;
use std::sync::Arc;

use ftqueue::{Answer, Operation, Read, Write};
use raft_core::NodeId;
use server::config::{ClusterConfig, StorageKind};
use test_kit::waiting::{WITHIN, eventually};

use crate::released::stored_cluster;
use crate::servers::{PATIENCE, Servers, new_queue};

/// The backup is made while the nodes run, so each copy is from another time.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_cluster_continues_from_a_backup() {
    let mut servers = Servers::started(3);
    let client = servers.client();
    let qid = new_queue(&client, 7);
    let push = |item| Operation::Write(Write::Push { qid, item });
    assert_eq!(client.submit(push(42), PATIENCE).result, Ok(Answer::Pushed));
    servers.wait_for_all();
    let copies = servers.folder().join("copies");
    let copies = copies.to_str().unwrap();
    let (code, printed) = servers.store(&["backup", "--to", copies]);
    assert_eq!(code, 0, "{printed}");
    for item in [43, 44] {
        assert_eq!(client.submit(push(item), PATIENCE).result, Ok(Answer::Pushed));
    }
    let (code, printed) = servers.store(&["show", "--data", copies]);
    assert!(code == 0 && printed.contains("push 1 42"), "{printed}");
    assert!(!printed.contains("push 1 43"), "{printed}");
    assert_eq!(servers.store(&["check", "--data", copies]).0, 0);
    let (code, printed) = servers.store(&["restore", "--from", copies]);
    assert!(code == 2 && printed.contains("Node 1 still runs"), "{printed}");
    for id in servers.config.members() {
        servers.supervisor.kill(id);
    }
    let (code, printed) = servers.store(&["restore", "--from", copies, "--id", "2"]);
    assert!(code == 2 && printed.contains("omit --id"), "{printed}");
    let restore = |servers: &Servers| {
        let (code, printed) = servers.store(&["restore", "--from", copies]);
        assert!(code == 0 && printed.contains("restored 3 nodes"), "{printed}");
    };
    restore(&servers);
    // The mark that an interrupted restore leaves. The other nodes could have data from another time.
    let id = servers.config.members()[0];
    fs::write(servers.config.folder_of(id).join("restoring"), "").unwrap();
    servers.supervisor.start(id).unwrap();
    eventually(WITHIN, "it refuses", || servers.supervisor.take_ended().pop());
    let printed = servers.supervisor.last_error_line(id);
    assert!(printed.contains("`ftq store restore` was interrupted"), "{printed}");
    restore(&servers);
    let servers = servers.start_all();
    let client = servers.client();
    assert_eq!(client.submit(push(45), PATIENCE).result, Ok(Answer::Pushed));
    for expected in [Answer::Item(42), Answer::Item(45)] {
        let pop = Operation::Write(Write::Pop { qid });
        assert_eq!(client.submit(pop, PATIENCE).result, Ok(expected));
    }
    let size = Operation::Read(Read::Qsize { qid });
    assert_eq!(client.submit(size, PATIENCE).result, Ok(Answer::Size(0)));
    servers.wait_for_all();
    let (code, printed) = servers.store(&["show"]);
    assert!(code == 0 && printed.contains("push 1 45"), "{printed}");
    let mut terms = printed.split("term ").map(|rest| rest.bytes().take_while(u8::is_ascii_digit));
    assert!(terms.all(|digits| digits.count() < 6), "{printed}");
}

/// Node 1 lacks an item, and could elect a leader together with a new, empty node. Data of the first release learns its members at its next start.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_founder_is_replaced_in_the_file_only_by_a_restore() {
    let new = [StorageKind::Sqlite, StorageKind::Log].map(|storage| Servers::with(3, storage));
    for servers in new.into_iter().chain(["sqlite", "log"].map(stored_cluster)) {
        let _ = fs::remove_dir_all(servers.folder().join("state"));
        let mut servers = servers.start_all();
        let qid = new_queue(&servers.client(), 99).0;
        servers.wait_for_all();
        servers.supervisor.kill(NodeId(1));
        servers.ask(&format!("push {qid} 42"));
        servers.kill_all();
        let copies = servers.folder().join("copies").display().to_string();
        assert_eq!(servers.store(&["backup", "--to", &copies]).0, 0);
        let text = fs::read_to_string(servers.file()).unwrap();
        fs::write(servers.file(), text.replace("id = 3", "id = 4")).unwrap();
        servers.config = Arc::new(ClusterConfig::read(&servers.file()).unwrap());
        servers.supervisor.start(NodeId(4)).unwrap();
        eventually(WITHIN, "the new node refuses", || servers.supervisor.take_ended().pop());
        assert!(servers.supervisor.last_error_line(NodeId(4)).contains("Node 3 has data"));
        // On a machine of its own, a node has only its log.
        let (third, aside) = (servers.config.folder_of(NodeId(3)), servers.folder().join("aside"));
        fs::rename(&third, &aside).unwrap();
        servers.supervisor.start(NodeId(1)).unwrap();
        eventually(WITHIN, "it refuses", || servers.supervisor.take_ended().pop());
        let printed = servers.supervisor.last_error_line(NodeId(1));
        assert!(
            printed.contains("a cluster of the nodes 1, 2, 3") && printed.contains("To change the members"),
            "{printed}"
        );
        assert!(!printed.contains("delete"), "{printed}");
        fs::rename(&aside, &third).unwrap();
        let (code, printed) = servers.store(&["restore", "--from", &copies]);
        assert_eq!(code, 0, "{printed}");
        assert!(third.join("replaced-1").exists());
        servers.start([1, 2, 4]);
        assert_eq!(servers.ask(&format!("pop {qid}")), Answer::Item(42));
    }
}

/// The forgotten node has the longer log, so it would win the election and bring back what the restore has undone.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_that_was_not_restored_takes_no_part() {
    let mut servers = Servers::with(3, StorageKind::Log).start_all();
    servers.ask("create_queue 7");
    servers.wait_for_all();
    let copies = servers.folder().join("copies").display().to_string();
    assert_eq!(servers.store(&["backup", "--to", &copies]).0, 0);
    servers.supervisor.kill(NodeId(1));
    servers.ask("push 1 42");
    servers.kill_all();
    let (third, aside) = (servers.config.folder_of(NodeId(3)), servers.folder().join("aside"));
    fs::rename(&third, &aside).unwrap();
    let (_, printed) = servers.store(&["restore", "--from", &copies]);
    let epoch = printed.split_once("in epoch ").expect(&printed).1.trim();
    fs::remove_dir_all(&third).unwrap();
    fs::rename(&aside, &third).unwrap();
    servers.start([1, 3]);
    eventually(WITHIN, "it says why", || {
        let printed = fs::read_to_string(servers.folder().join("debug/node-3.err")).ok()?;
        printed.contains(&format!("Node 1 is in epoch {epoch}")).then_some(())
    });
    servers.supervisor.kill(NodeId(3));
    let (code, printed) = servers.store(&["restore", "--from", &copies, "--id", "3", "--epoch", epoch]);
    assert_eq!(code, 0, "{printed}");
    servers.start([2, 3]);
    assert_eq!(servers.ask("qsize 1"), Answer::Size(0));
    [1, 3].into_iter().for_each(|id| servers.wait_until_ready(id));
    // A node without data learns the epoch from the others.
    servers.supervisor.kill(NodeId(2));
    fs::remove_dir_all(servers.config.folder_of(NodeId(2))).unwrap();
    servers.supervisor.start(NodeId(2)).unwrap();
    eventually(WITHIN, "it votes again", || server::probe::check_ready(&servers.config, NodeId(2)).ok());
    servers.supervisor.kill(NodeId(1));
    assert_eq!(servers.ask("qsize 1"), Answer::Size(0));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_backup_says_when_it_cannot_know_that_it_is_complete() {
    let servers = stored_cluster("sqlite");
    fs::write(servers.config.folder_of(NodeId(2)).join("promised"), "").unwrap();
    let copies = servers.folder().join("copies");
    let (code, printed) = servers.store(&["backup", "--to", copies.to_str().unwrap()]);
    assert!(code == 0 && printed.contains("`promised` of Node 2"), "{printed}");
    assert_eq!(printed.matches("may lack").count(), 1, "{printed}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_damaged_node_does_not_prevent_the_backup_of_the_others() {
    let servers = stored_cluster("log");
    fs::write(servers.config.folder_of(NodeId(1)).join("first.wal"), [7; 999]).unwrap();
    let copies = servers.folder().join("copies");
    let (code, printed) = servers.store(&["backup", "--to", copies.to_str().unwrap()]);
    assert!(code == 2 && printed.contains("Node 1 was not copied"), "{printed}");
    assert_eq!(["node-1", "node-2", "node-3"].map(|node| copies.join(node).exists()), [false, true, true]);
}
