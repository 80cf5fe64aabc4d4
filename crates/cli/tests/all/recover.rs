//! Tests that a cluster of real processes goes on after lost and damaged data, and that a backup of a removed node is no success.

use std::fs;
use std::path::{Path, PathBuf};

use ftqueue::Answer;
use raft_core::NodeId;
use server::config::StorageKind;
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::members::Node;
use crate::servers::Servers;

const ITEMS: [i64; 3] = [0x1111_1111, 0x2222_2222, 0x3333_3333];

fn push_items(servers: &Servers) {
    servers.ask("create_queue 7");
    for item in ITEMS {
        servers.ask(&format!("push 1 {item}"));
    }
}

fn assert_has_items(servers: &Servers) {
    assert_eq!(servers.ask("qsize 1"), Answer::Size(3));
    assert_eq!(ITEMS.map(|_| servers.ask("pop 1")), ITEMS.map(Answer::Item));
}

/// Returns three stopped nodes, each with all items and a later entry.
fn stopped(storage: StorageKind) -> Servers {
    let mut servers = Servers::with(3, storage).start_all();
    push_items(&servers);
    servers.ask("create_queue 8");
    (1..=3).for_each(|node| servers.wait_until_ready(node));
    wait_until("all have stored every entry", || stored(&servers).matches("create_queue 8").count() == 3);
    servers.kill_all();
    servers
}

/// Returns what the running nodes have on their disks.
fn stored(servers: &Servers) -> String {
    let copies = tempfile::tempdir().unwrap();
    let copies = copies.path().to_str().unwrap();
    servers.store(&["backup", "--to", copies]);
    servers.store(&["show", "--data", copies]).1
}

/// Flips a bit in the entry of an item. Returns the damaged file.
fn damage(servers: &Servers, node: u8, item: i64) -> PathBuf {
    let folder = servers.config.folder_of(NodeId(node));
    let file = match servers.config.storage {
        StorageKind::Log => folder.join("first.wal"),
        _ => {
            // This moves the write-ahead log into the database.
            assert_eq!(servers.store(&["check", "--id", &node.to_string()]).0, 0);
            folder.join("node.db")
        }
    };
    let (mut bytes, encoded) = (fs::read(&file).unwrap(), node::codec::encode(&item).split_off(1));
    let positions: Vec<usize> = (0..bytes.len()).filter(|at| bytes[*at..].starts_with(&encoded)).collect();
    assert!(!positions.is_empty());
    positions.into_iter().for_each(|at| bytes[at + 1] ^= 1);
    fs::write(&file, bytes).unwrap();
    file
}

fn assert_says((code, printed): &(i32, String), expected: i32, texts: &[&str]) {
    let has_all = texts.iter().all(|text| printed.contains(text));
    assert!(*code == expected && has_all, "{code}: {printed}");
}

/// Starts a node that refuses. Returns all that it prints.
fn refusal(servers: &mut Servers, node: u8) -> String {
    servers.supervisor.start(NodeId(node)).unwrap();
    eventually(WITHIN, "it refuses", || servers.supervisor.take_ended().pop());
    fs::read_to_string(servers.folder().join(format!("debug/node-{node}.err"))).unwrap()
}

fn copy_folder(from: &Path, to: &Path) {
    fs::create_dir_all(to).unwrap();
    for file in fs::read_dir(from).unwrap().map(Result::unwrap) {
        fs::copy(file.path(), to.join(file.file_name())).unwrap();
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn logs_that_are_all_damaged_are_merged() {
    let mut servers = stopped(StorageKind::Log);
    let files = [1, 2, 3].map(|node| damage(&servers, node, ITEMS[usize::from(node) - 1]));
    let read = || files.each_ref().map(|file| fs::read(file).unwrap());
    let damaged = read();
    let printed = refusal(&mut servers, 1);
    assert!(printed.contains("no leader") && printed.contains("`ftq store recover`"), "{printed}");
    let plan = ["Node 3: damaged", "the intact records of all copies"];
    let printed = servers.store(&["recover", "--dry-run"]);
    assert_says(&printed, 0, &plan);
    assert_says(&servers.store(&["recover"]), 2, &["add --yes"]);
    assert_eq!(read(), damaged);
    assert_says(&servers.store(&["recover", "--yes"]), 0, &["recovered 3 nodes"]);
    let kept = files.each_ref().map(|file| fs::read(file.with_file_name("replaced-1/first.wal")).unwrap());
    assert_eq!(kept, damaged);
    let servers = servers.start_all();
    assert_has_items(&servers);
    assert_says(&servers.store(&["recover", "--yes"]), 2, &["already runs"]);
}

/// Cuts a log file at the start of the record with the last item.
fn cut_end(servers: &Servers, node: u8) {
    let file = servers.config.folder_of(NodeId(node)).join("first.wal");
    let (bytes, item) = (fs::read(&file).unwrap(), node::codec::encode(&ITEMS[2]).split_off(1));
    let at = (0..bytes.len()).find(|at| bytes[*at..].starts_with(&item)).unwrap();
    let record = (0..at).rfind(|at| bytes[*at..].starts_with(&node::wal::RECORD_MAGIC));
    fs::write(&file, &bytes[..record.unwrap()]).unwrap();
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_log_that_has_lost_its_end_counts_as_damaged() {
    let mut servers = stopped(StorageKind::Log);
    [1, 2].into_iter().for_each(|node| cut_end(&servers, node));
    let printed = refusal(&mut servers, 1);
    assert!(printed.contains("the end of the write-ahead log is lost"), "{printed}");
    let plan = ["Node 2: damaged", "copy: Node 1, Node 2\n", "may be lost"];
    assert_says(&servers.store(&["recover", "--yes"]), 0, &plan);
    assert_has_items(&servers.start_all());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_only_intact_database_is_recovered_on_several_machines() {
    let servers = stopped(StorageKind::Sqlite);
    damage(&servers, 1, ITEMS[0]);
    fs::remove_dir_all(servers.config.folder_of(NodeId(3))).unwrap();
    let copies = servers.folder().join("copies");
    let machines = [1, 2, 3].map(|node| servers.folder().join(format!("machine-{node}")));
    for (name, machine) in ["node-1", "node-2"].into_iter().zip(&machines) {
        copy_folder(&servers.folder().join(name), &copies.join(name));
        copy_folder(&servers.folder().join(name), &machine.join(name));
    }
    let [copies, first, second, third] =
        [&copies, &machines[0], &machines[1], &machines[2]].map(|it| it.to_str().unwrap());
    let recover = |data, id, more: &[&str]| {
        servers.store(&[&["recover", "--yes", "--from", copies, "--data", data, "--id", id][..], more].concat())
    };
    let start = |data, id| Node::start(&servers.file(), &["--id", id, "--data", data]);
    let forgotten = start(second, "2");
    forgotten.says("Node 2 runs");
    assert_says(&recover(first, "1", &[]), 2, &["Node 2 still runs"]);
    drop(forgotten);
    assert_says(&recover(copies, "1", &[]), 2, &["omit --from"]);
    let printed = recover(first, "1", &[]);
    let plan = ["Node 1: damaged; none of it", "the copy of Node 2", "copy: Node 1, Node 3\n", "may be lost"];
    assert_says(&printed, 0, &plan);
    let epoch = printed.1.split_once("with --epoch ").unwrap().1.trim();
    for (data, id) in [(second, "2"), (third, "3")] {
        assert_says(&recover(data, id, &["--epoch", epoch]), 0, &["recovered 1 node"]);
    }
    let _nodes = [start(first, "1"), start(second, "2"), start(third, "3")];
    assert_has_items(&servers);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_that_is_recovered_again_into_a_running_epoch_waits_for_a_leader() {
    let servers = stopped(StorageKind::Sqlite);
    let copies = servers.folder().join("copies");
    copy_folder(&servers.folder().join("node-1"), &copies.join("node-1"));
    let recover = |servers: &Servers, data: &Path, id, more: &[&str]| {
        let folders = ["--from", copies.to_str().unwrap(), "--data", data.to_str().unwrap()];
        let printed = servers.store(&[&["recover", "--yes", "--id", id][..], &folders, more].concat());
        assert_says(&printed, 0, &["recovered 1 node"]);
        printed.1
    };
    let machines = ["1", "2", "3"].map(|node| (node, servers.folder().join(format!("machine-{node}"))));
    machines.iter().for_each(|(_, data)| fs::create_dir(data).unwrap());
    let printed = recover(&servers, &machines[0].1, "1", &[]);
    let epoch = ["--epoch", printed.split_once("with --epoch ").unwrap().1.trim()];
    for (id, data) in &machines[1..] {
        recover(&servers, data, id, &epoch);
    }
    let file = servers.file();
    let start = |position: usize| {
        let (id, data) = &machines[position];
        Node::start(&file, &["--id", id, "--data", data.to_str().unwrap()])
    };
    let [first, second, third] = [0, 1, 2].map(start);
    servers.ask("push 1 4");
    (1..=3).for_each(|id| servers.wait_until_ready(id));
    drop(third);
    servers.ask("push 1 5");
    drop((first, second));

    fs::remove_dir_all(machines[1].1.join("node-2")).unwrap();
    recover(&servers, &machines[1].1, "2", &epoch);
    // Node 2 starts first, so Node 3 often refuses it before it asks itself.
    let second = start(1);
    second.says("Node 2 runs");
    let third = start(2);
    second.says("does not vote until a leader has sent it the log");
    third.says("for good, stop all nodes and run `ftq store recover`");
    let _first = start(0);
    assert_eq!(servers.ask("qsize 1"), Answer::Size(5));
}

/// The founder was removed, so its data and its backups lack the items. It was down then, so only the others know of its removal.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn only_the_data_of_a_joined_node_is_current() {
    let mut servers = Servers::started(1);
    let contact = servers.config.nodes[0].address();
    let joined = [2, 3].map(|count| {
        let node = Node::start(&servers.file(), &["--join", &contact]);
        wait_until("it votes", || {
            let roster = servers.change("");
            let votes = roster.members.iter().all(|member| member.standing == server::roster::Part::Voter);
            roster.members.len() == count && votes && !roster.is_changing
        });
        servers.wait_until_ready(count as u8);
        node
    });
    servers.kill_all();
    servers.change("remove 1");
    push_items(&servers);
    let backup = |name: &str, more: &[&str]| {
        let to = servers.folder().join(name);
        servers.store(&[&["backup", "--to", to.to_str().unwrap()][..], more].concat())
    };
    assert_says(&backup("all", &[]), 0, &[]);
    assert_says(&backup("asked", &["--id", "1"]), 2, &["Node 1 was removed"]);
    drop(joined);
    assert_says(&backup("stopped", &["--id", "1"]), 2, &["Node 1 was removed"]);
    for node in [1, 3] {
        fs::remove_dir_all(servers.config.folder_of(NodeId(node))).unwrap();
    }
    // The copy of the founder would undo what Node 2 has.
    let frozen = servers.folder().join("stopped");
    let from_frozen = ["recover", "--yes", "--from", frozen.to_str().unwrap()];
    assert_says(&servers.store(&from_frozen), 2, &["has a later log"]);
    let plan = ["Node 2: intact", "voters 2", "Nothing is lost", "Node 3 at"];
    assert_says(&servers.store(&["recover", "--yes"]), 0, &plan);
    assert_has_items(&servers.start_all());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_backup_of_a_node_that_knows_of_its_removal_fails_and_is_not_restored() {
    let mut servers = Servers::started(1);
    let data = servers.folder().join("second").display().to_string();
    let second = Node::start(&servers.file(), &["--join", &servers.config.nodes[0].address(), "--data", &data]);
    wait_until("it votes", || {
        let roster = servers.change("");
        roster.members.len() == 2 && !roster.is_changing
    });
    servers.make_leader(1);
    servers.change("remove 1");
    push_items(&servers);
    drop(second);
    servers.kill_all();
    fs::remove_file(servers.folder().join("members.json")).unwrap();
    let copies = servers.folder().join("copies").display().to_string();
    assert_says(&servers.store(&["backup", "--to", &copies]), 2, &["Node 1 was removed"]);
    assert_says(&servers.store(&["restore", "--from", &copies]), 2, &["no copy of a member"]);
}

/// The damaged node starts with `--new`, which must not make it vote without its data.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_damaged_node_sets_its_data_aside_and_rejoins() {
    for storage in [StorageKind::Sqlite, StorageKind::Log] {
        let mut servers = stopped(storage);
        let file = damage(&servers, 2, ITEMS[1]);
        let damaged = fs::read(&file).unwrap();
        fs::remove_file(servers.folder().join("state/node-2.json")).unwrap();
        servers.start([1, 3]);
        servers.leader_within(WITHIN);
        let second = Node::start(&servers.file(), &["--id", "2", "--new"]);
        second.says("has moved its damaged data");
        servers.wait_until_ready(2);
        second.says("has caught up, and may vote");
        let kept = file.with_file_name("damaged-1").join(file.file_name().unwrap());
        assert_eq!(fs::read(kept).unwrap(), damaged);
        servers.supervisor.kill(NodeId(1));
        assert_has_items(&servers);
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn damaged_data_of_another_epoch_or_cluster_stays() {
    for storage in [StorageKind::Sqlite, StorageKind::Log] {
        let mut servers = stopped(storage);
        let file = damage(&servers, 3, ITEMS[1]);
        let (third, aside) = (servers.config.folder_of(NodeId(3)), servers.folder().join("aside"));
        let damaged = fs::read(&file).unwrap();
        fs::rename(&third, &aside).unwrap();
        assert_says(&servers.store(&["recover", "--yes"]), 0, &["you need no recovery"]);
        servers.start([1, 2, 3]);
        (1..=3).for_each(|id| servers.wait_until_ready(id));
        servers.supervisor.kill(NodeId(3));
        fs::remove_dir_all(&third).unwrap();
        fs::rename(&aside, &third).unwrap();
        servers.leader_within(WITHIN);
        let printed = refusal(&mut servers, 3);
        assert!(printed.contains("its data belongs to epoch 0"), "{printed}");
        // The same data in the place of another node.
        servers.supervisor.kill(NodeId(2));
        fs::remove_dir_all(servers.config.folder_of(NodeId(2))).unwrap();
        copy_folder(&third, &servers.config.folder_of(NodeId(2)));
        let printed = refusal(&mut servers, 2);
        assert!(!printed.contains("looks for a leader"), "{printed}");
        assert_eq!(fs::read(&file).unwrap(), damaged);
    }
}
