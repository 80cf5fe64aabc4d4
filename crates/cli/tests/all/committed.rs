//! Tests that `ftq store show` prints the committed entries of nodes, also while they run.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use raft_core::NodeId;
use serde_json::{Value, json};
use server::config::StorageKind;
use server::store::Store;
use test_kit::waiting::{WITHIN, eventually};

use crate::servers::Servers;

const KINDS: [StorageKind; 2] = [StorageKind::Sqlite, StorageKind::Log];

/// Returns the object of one node.
#[track_caller]
fn show(servers: &Servers, id: NodeId, flags: &[&str]) -> Value {
    let (code, printed) = servers.store(&[&["show", "--json", "--id", &id.0.to_string()], flags].concat());
    assert_eq!(code, 0, "{printed}");
    serde_json::from_str::<Value>(printed.lines().next().unwrap()).unwrap()["nodes"][0].take()
}

/// Returns the command, the outcome and the answer of each write.
fn writes(node: &Value) -> Value {
    let entries = node["entries"].as_array().unwrap().iter();
    let writes = entries.filter(|entry| entry["sequence"].is_u64());
    writes.map(|entry| json!([entry["command"], entry["outcome"], entry["answer"]])).collect()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_running_node_a_stopped_one_and_a_backup_show_the_same_outcomes() {
    let expected = json!([
        ["push 1 41", "refused", "no queue has this id"],
        ["create_queue 7", "applied", "queue 1"],
        ["push 1 9007199254740993 2 3 4 5 6", "applied", "ok"],
        ["pop 1", "applied", "9007199254740993"],
    ]);
    for kind in KINDS {
        let mut servers = Servers::with(1, kind).start_all();
        let lines = expected.as_array().unwrap().iter().map(|write| write[0].as_str().unwrap());
        servers.ftq(&[], &Vec::from_iter(lines).join("\n"));
        let running = eventually(WITHIN, "all are committed", || {
            Some(show(&servers, NodeId(1), &["--committed"])).filter(|node| node["commit_index"] == node["last_index"])
        });
        assert_eq!(writes(&running), expected);
        for (entry, index) in running["entries"].as_array().unwrap().iter().zip(1..) {
            assert!(entry["index"] == index && entry["term"].is_u64(), "{entry}");
        }
        let backup = servers.folder().join("monday").display().to_string();
        assert_eq!(servers.store(&["backup", "--to", &backup]).0, 0);
        servers.kill_all();
        fs::remove_dir_all(servers.folder().join("state")).unwrap();
        for flags in [&["--committed"][..], &[], &["--committed", "--data", &backup]] {
            assert_eq!(show(&servers, NodeId(1), flags), running, "{kind} {flags:?}");
        }
        let (_, text) = servers.store(&["show"]);
        assert!(text.contains("refused: no queue has this id"), "{text}");
        let other = if kind == StorageKind::Log { "sqlite" } else { "log" };
        assert_eq!(servers.store(&["convert", "--to", other]).0, 0);
        assert_eq!(writes(&show(&servers, NodeId(1), &["--committed"])), expected);
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn an_entry_that_only_the_leader_has_is_not_called_committed() {
    for kind in KINDS {
        // Without this rule, the leader stays until the push arrives.
        let servers = Servers::with(2, kind).with_config("\n[extensions]\ncheck_quorum = false\n");
        let mut servers = servers.start_all();
        servers.ask("create_queue 7");
        let leader = servers.leader_within(WITHIN);
        servers.supervisor.kill(NodeId(3 - leader.0));
        servers.ftq_within("1", &["push", "1", "42"], "");
        let all = show(&servers, leader, &[]);
        let last = all["entries"].as_array().unwrap().last().unwrap();
        assert!(last["committed"] == false && last["outcome"].is_null(), "{all}");
        let (_, text) = servers.store(&["show", "--committed", "--id", &leader.0.to_string()]);
        assert!(text.contains("Leave out --committed"), "{text}");
        let committed = show(&servers, leader, &["--committed"]);
        assert_eq!(committed["entries"].as_array().unwrap().last().unwrap()["command"], "create_queue 7");
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_reader_disturbs_no_node_that_starts_writes_and_takes_snapshots() {
    for kind in KINDS {
        let mut servers = Servers::with(1, kind);
        let text = fs::read_to_string(servers.file()).unwrap();
        let lines = text.lines().filter(|line| !line.starts_with("compact_after"));
        fs::write(servers.file(), format!("compact_after = 16\n{}\n", Vec::from_iter(lines).join("\n"))).unwrap();
        servers.start([1]);
        servers.ask("create_queue 7");
        let (config, has_ended) = (servers.config.clone(), AtomicBool::new(false));
        thread::scope(|scope| {
            scope.spawn(|| {
                while !has_ended.load(Ordering::Relaxed) {
                    Store::of(&config).inspect(NodeId(1)).unwrap();
                }
            });
            let writer = scope.spawn(|| {
                for _ in 0..20 {
                    servers.kill_all();
                    servers.start([1]);
                    assert!(servers.ftq(&[], &"push 1 42\n".repeat(20)).status.success());
                }
            });
            let written = writer.join();
            has_ended.store(true, Ordering::Relaxed);
            written.unwrap();
        });
        let node = show(&servers, NodeId(1), &["--committed"]);
        let replaced = node["snapshot"]["last_index"].as_u64().unwrap();
        for (entry, index) in node["entries"].as_array().unwrap().iter().zip(replaced + 1..) {
            assert!(entry["index"] == index && entry["outcome"] != "refused", "{entry}");
        }
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn nodes_in_memory_get_the_advice_to_choose_another_storage() {
    let servers = Servers::with(1, StorageKind::Memory).start_all();
    servers.ask("create_queue 7");
    let (code, printed) = servers.store(&["show", "--committed"]);
    assert!(code == 2 && printed.contains("Set storage = \"sqlite\""), "{printed}");
}
