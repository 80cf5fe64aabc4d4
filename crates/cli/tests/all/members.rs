//! Tests that members join and leave a cluster of real processes, and come back without their data.

use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicI64, Ordering};
use std::thread;

use ftqueue::{Answer, Operation, Read, Write};
use raft_core::NodeId;
use serde_json::json;
use server::activity::State;
use server::config::StorageKind;
use server::probe::check_ready;
use server::roster::{Part, Roster};
use test_kit::process::{Process, Run as _};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::http::{addresses, agent, front, get, post};
use crate::servers::{PATIENCE, Servers, new_queue};
use crate::tools::ftq_command;

/// A process of `ftq node`. It is killed when this value is dropped.
pub(crate) struct Node(Process);

impl Node {
    pub(crate) fn start(config: &Path, args: &[&str]) -> Node {
        Node(ftq_command(&["node", "--config"]).arg(config).args(args).start())
    }

    pub(crate) fn pid(&self) -> u32 {
        self.0.id()
    }

    pub(crate) fn printed(&self) -> String {
        self.0.printed()
    }

    pub(crate) fn wait_for_end(&mut self) {
        self.0.exit_code();
    }

    /// Waits until the process ends with exit code 2, and checks its reason.
    #[track_caller]
    pub(crate) fn refuses(mut self, why: &str) {
        let status = eventually(WITHIN, why, || {
            assert!(!self.0.printed().contains(" runs address="), "it runs");
            self.0.ended()
        });
        self.says(why);
        assert_eq!(status.code(), Some(2), "{why}");
    }

    #[track_caller]
    pub(crate) fn says(&self, text: &str) {
        self.0.line(text);
    }
}

impl Servers {
    /// Runs `ftq client members`. Returns its exit code, and everything that it prints.
    pub(crate) fn members(&self, line: &str) -> (i32, String) {
        self.client_command("60", &["members"]).args(line.split_whitespace()).code_and_text()
    }

    /// Runs `ftq client members`, which must succeed. Returns the members after it.
    pub(crate) fn change(&self, line: &str) -> Roster {
        let (code, printed) = self.members(&format!("{line} --json"));
        assert_eq!(code, 0, "{line}: {printed}");
        serde_json::from_str(printed.lines().next().unwrap()).unwrap()
    }

    /// Makes a node the leader. On a busy machine, a transfer can miss its deadline.
    pub(crate) fn make_leader(&self, id: u8) {
        wait_until("the transfer", || self.members(&format!("transfer {id}")).0 == 0);
    }

    pub(crate) fn wait_until_ready(&self, id: u8) {
        eventually(WITHIN, "the node is ready", || check_ready(&self.config, NodeId(id)).ok());
    }

    pub(crate) fn wait_for_voters(&self, expected: &[u8]) {
        wait_until("the voters", || {
            let roster = self.change("");
            !roster.is_changing && voters(&roster) == expected
        });
    }

    /// Returns the state of a founder, if it runs.
    pub(crate) fn state(&self, id: usize) -> Option<State> {
        agent().get(format!("{}/health/state", addresses(self)[id - 1])).call().ok()?.body_mut().read_json().ok()
    }

    pub(crate) fn ask(&self, operation: &str) -> Answer {
        self.client().submit(operation.parse().unwrap(), PATIENCE).result.unwrap()
    }

    fn with_snapshots(self) -> Servers {
        let text = fs::read_to_string(self.file()).unwrap();
        fs::write(self.file(), format!("compact_after = 16\n{text}")).unwrap();
        self.with_config("")
    }

    /// Writes the secret to a file of its own.
    pub(crate) fn secret_file(&self) -> PathBuf {
        let text = fs::read_to_string(self.file()).unwrap();
        let secret = text.lines().find_map(|line| line.strip_prefix("secret = ")).unwrap();
        fs::write(self.folder().join("secret"), secret.trim_matches('"')).unwrap();
        self.folder().join("secret")
    }
}

fn voters(roster: &Roster) -> Vec<u8> {
    let voters = roster.members.iter().filter(|member| member.standing == Part::Voter);
    voters.map(|member| member.id).collect()
}

/// Pushes for as long as `meanwhile` runs, which can wait for further pushes. Checks that each was answered, and is in the queue once and in order.
pub(crate) fn under_load(servers: &mut Servers, meanwhile: impl FnOnce(&mut Servers, &dyn Fn(i64))) {
    struct Stop<'a>(&'a AtomicBool);
    impl Drop for Stop<'_> {
        fn drop(&mut self) {
            self.0.store(true, Ordering::Relaxed);
        }
    }
    let client = servers.client();
    let qid = new_queue(&client, 7);
    let (pushed, has_ended) = (AtomicI64::new(0), AtomicBool::new(false));
    let pop = || client.submit(Operation::Write(Write::Pop { qid }), PATIENCE).result;
    // The queue keeps this many items, so the check at the end is short.
    const KEPT: i64 = 50;
    thread::scope(|scope| {
        scope.spawn(|| {
            for item in (0..).take_while(|_| !has_ended.load(Ordering::Relaxed)) {
                let done = client.submit(Operation::Write(Write::Push { qid, item }), PATIENCE);
                assert_eq!(done.result, Ok(Answer::Pushed));
                if item >= KEPT {
                    assert_eq!(pop(), Ok(Answer::Item(item - KEPT)));
                }
                pushed.fetch_add(1, Ordering::Relaxed);
            }
        });
        let _stop = Stop(&has_ended);
        meanwhile(servers, &|more| {
            let goal = pushed.load(Ordering::Relaxed) + more;
            wait_until("further pushes", || pushed.load(Ordering::Relaxed) >= goal);
        });
    });
    let pushed = pushed.into_inner();
    for item in (pushed - KEPT).max(0)..pushed {
        assert_eq!(pop(), Ok(Answer::Item(item)));
    }
    assert_eq!(client.submit(Operation::Read(Read::Qsize { qid }), PATIENCE).result, Ok(Answer::Size(0)));
}

/// Both new nodes start at once, each with an empty folder. At the end no founder runs, and the clients still have their first `cluster.toml`.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn from_three_to_five_and_back_under_load() {
    for storage in [StorageKind::Sqlite, StorageKind::Log] {
        let mut servers = Servers::with(3, storage).with_snapshots().start_all();
        let (_front, front) = front(&servers);
        let (contact, secret) = (servers.config.nodes[1].address(), servers.secret_file());
        let join = ["--join", &contact, "--secret-file", secret.to_str().unwrap()];
        let files = ["a", "b"].map(|name| servers.folder().join(name).join("cluster.toml"));
        let mut joined = Vec::new();
        under_load(&mut servers, |servers, more| {
            more(60);
            joined.extend(files.iter().map(|file| Node::start(file, &join)));
            servers.wait_for_voters(&[1, 2, 3, 4, 5]);
            more(40);
            // All nodes find the members in their snapshots.
            joined.clear();
            servers.kill_all();
            joined.extend([Node::start(&files[0], &join), Node::start(&files[1], &[])]);
            servers.supervisor.start(NodeId(3)).unwrap();
            more(20);
            servers.start([1, 2]);
            servers.make_leader(1);
            assert_eq!(voters(&servers.change("remove 1 2")), [3, 4, 5]);
            eventually(WITHIN, "a removed node says so", || {
                check_ready(&servers.config, NodeId(1)).err().filter(|why| why.contains("was removed"))
            });
            assert_eq!(get(&addresses(servers)[1], "/v1/labels/7").0, 200, "it still forwards");
            assert!(servers.supervisor.take_ended().is_empty());
            servers.kill_all();
            more(20);
        });
        assert_eq!(get(&front, "/v1/queues/1/size"), (200, json!({"size": 0})));
        assert_eq!(servers.ftq(&["qsize", "1"], "").stdout, b"0\n");
    }
}

/// Node 3 is down meanwhile, and has a folder of its own: only the greeting of the leader tells it where to answer.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_follows_a_leader_that_its_log_does_not_name() {
    let mut servers = Servers::new(3);
    let data = servers.folder().join("third").display().to_string();
    let third = |servers: &Servers| Node::start(&servers.file(), &["--id", "3", "--data", &data]);
    let first_boot = third(&servers);
    servers.start([1, 2]);
    servers.wait_until_ready(3);
    drop(first_boot);
    let contact = servers.config.nodes[0].address();
    let _joined = [(); 2].map(|()| Node::start(&servers.file(), &["--join", &contact]));
    servers.wait_for_voters(&[1, 2, 3, 4, 5]);
    servers.change("remove 1 2");
    servers.kill_all();
    let _third = third(&servers);
    eventually(WITHIN, "it catches up", || servers.state(3).filter(|state| state.voters == [3, 4, 5].map(NodeId)));
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_client_explains_what_it_cannot_do() {
    let servers = Servers::started(1);
    let (first, host) = (servers.config.nodes[0].address(), &servers.config.nodes[0].host);
    let check = |line: &str, code, text: &str| {
        let printed = servers.members(line);
        assert!(printed.0 == code && printed.1.contains(text), "{line}: {printed:?}");
    };
    check("", 0, "leader");
    check("remov 1", 2, "remove");
    check("remove 7", 2, "Node 7 is not a member: the members are 1");
    check("remove 1", 1, "no voter would remain");
    check("transfer --json", 1, "{\"error\":");
    check("add 2", 2, "the address of Node 2 is unknown");
    check(&format!("add 2={first}"), 2, "because Node 1 is at");
    check(&format!("add {host}:7201 --learner"), 0, "learner");
    check("transfer 2", 1, "not a voter");
    wait_until("the client gives up on a node that never starts", || {
        let output = servers.ftq_within("1", &["members", "promote", "2"], "");
        let printed = String::from_utf8(output.stderr).unwrap();
        let has_advice =
            printed.contains(&format!("ftq node --join {first} --id 2")) && printed.contains("members remove 2");
        output.status.code() == Some(3) && has_advice
    });
    assert!(servers.ftq(&[], "create_queue 7\nmembers remove 2\n").status.success());
    let roster = servers.change(&format!("add {host}:7202 --learner"));
    assert_eq!(roster.members[1].id, 3, "the number of a former member is not used again");
    Node::start(&servers.folder().join("other/cluster.toml"), &["--join", &first]).says("--secret-file");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn members_change_over_http() {
    let servers = Servers::started(1);
    servers.wait_until_ready(1);
    let (url, first) = (addresses(&servers).remove(0), &servers.config.nodes[0]);
    let send = |action: &str, body| post(&url, &format!("/v1/members/{action}"), None, &body);
    for (action, body, status, kind) in [
        ("remove", json!({"ids": [1]}), 409, "last-voter"),
        ("promote", json!({"ids": [9]}), 404, "no-such-member"),
        ("remove", json!({"ids": []}), 400, "bad-request"),
        ("add", json!({"nodes": [{"host": "a b"}]}), 400, "bad-request"),
    ] {
        let (found, problem) = send(action, body);
        assert_eq!((found, &problem["type"]), (status, &json!(format!("urn:ftqueue:{kind}"))));
    }
    let from_page = agent().post(format!("{url}/v1/members/transfer")).header("Origin", "http://localhost");
    assert_eq!(from_page.send_json(json!({})).unwrap().status(), 403);
    let (status, roster) =
        send("add", json!({"nodes": [{"host": first.host, "port": 7201, "priority": 80}], "learner": true}));
    assert_eq!((status, &roster["members"][1]["standing"]), (200, &json!("learner")));
    let second = Node::start(&servers.file(), &["--join", &first.address(), "--id", "2"]);
    for (action, body) in [("promote", json!({"ids": [2]})), ("transfer", json!({"id": 2}))] {
        wait_until(action, || send(action, body.clone()).0 == 200);
    }
    second.says("this node is the leader");
    assert_eq!(get(&url, "/v1/members").1["members"][1]["priority"], 80);
    assert!([200, 202].contains(&send("remove", json!({"ids": [2]})).0));
    second.says("Node 2 was removed");
    servers.change("add 2");
    second.says("Node 2 is a member again");
}

/// Only the nodes 1 and 2 have the item. If node 2 voted without its data, it would elect node 3, and the item would be lost.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_wiped_node_votes_only_when_it_has_caught_up() {
    for storage in [StorageKind::Sqlite, StorageKind::Log] {
        let mut servers = Servers::with(3, storage).start_all();
        servers.ask("create_queue 7");
        servers.wait_for_all();
        servers.supervisor.kill(NodeId(3));
        servers.ask("push 1 42");
        servers.kill_all();
        fs::remove_dir_all(servers.config.folder_of(NodeId(2))).unwrap();
        fs::remove_file(server::activity::state_file(servers.folder(), NodeId(2))).unwrap();
        let log = server::activity::activity_file(servers.folder(), NodeId(2));
        fs::remove_file(&log).unwrap();
        servers.start([2, 3]);
        eventually(WITHIN, "it has answered node 3", || {
            let has_answered =
                fs::read_to_string(&log).ok()?.lines().any(|line| line.contains("vote") && line.contains("Node 3"));
            servers.state(2).filter(|state| has_answered && state.is_rejoining && state.term.0 > 0)
        });
        assert!(check_ready(&servers.config, NodeId(2)).is_err());
        servers.supervisor.kill(NodeId(2));
        let (code, printed) = servers.store(&["show", "--id", "2"]);
        assert!(code == 0 && printed.contains("no vote until it has caught up"), "{printed}");
        servers.start([2, 1]);
        servers.wait_until_ready(2);
        servers.supervisor.kill(NodeId(1));
        assert_eq!(servers.ask("pop 1"), Answer::Item(42));
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_only_founder_starts_no_second_cluster_without_its_data() {
    let mut servers = Servers::new(1).start_all();
    let contact = servers.config.nodes[0].address();
    let _second = Node::start(&servers.file(), &["--join", &contact]);
    servers.wait_for_voters(&[1, 2]);
    let _third = Node::start(&servers.file(), &["--join", &contact, "--id", "3"]);
    servers.wait_for_voters(&[1, 2, 3]);
    servers.ask("create_queue 7");
    servers.kill_all();
    // On a new machine, only `cluster.toml` is left, which names no other node.
    let data = servers.folder().join("new").display().to_string();
    let _first = Node::start(&servers.file(), &["--id", "1", "--data", &data]);
    servers.wait_until_ready(1);
    assert_eq!(servers.state(1).unwrap().voters, [1, 2, 3].map(NodeId));
    assert_eq!(servers.ask("push 1 42"), Answer::Pushed);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn nodes_in_memory_restart_one_after_the_other() {
    let mut servers = Servers::with(3, StorageKind::Memory).start_all();
    under_load(&mut servers, |servers, more| {
        for id in 1..=3 {
            more(10);
            servers.supervisor.kill(NodeId(id));
            servers.supervisor.start(NodeId(id)).unwrap();
            servers.wait_until_ready(id);
        }
    });
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_cluster_in_memory_recovers_by_itself_although_a_machine_is_gone() {
    let mut servers = Servers::with(3, StorageKind::Memory).start_all();
    let client = servers.client();
    let ask = |operation: &str| client.submit(operation.parse().unwrap(), PATIENCE).result.unwrap();
    ask("create_queue 7");
    ask("push 1 42");
    servers.wait_for_all();
    servers.supervisor.kill(NodeId(1));
    for id in [2, 3] {
        servers.supervisor.kill(NodeId(id));
        servers.supervisor.start(NodeId(id)).unwrap();
        servers.wait_until_ready(id);
        assert_eq!(ask("top 1"), Answer::Item(42));
    }
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_cluster_in_memory_recovers_from_a_learner() {
    let mut servers = Servers::with(3, StorageKind::Memory).start_all();
    let contact = servers.config.nodes[0].address();
    servers.ask("create_queue 7");
    servers.ask("push 1 42");
    let _learner = Node::start(&servers.file(), &["--join", &contact, "--learner"]);
    servers.wait_until_ready(4);
    servers.kill_all();
    let servers = servers.start_all();
    assert_eq!(servers.ask("top 1"), Answer::Item(42));
}

/// Nodes that have joined know only the founders when they have lost their logs.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn voters_in_memory_find_a_learner_without_any_founder() {
    let mut servers = Servers::with(1, StorageKind::Memory).start_all();
    let (file, contact) = (servers.file(), servers.config.nodes[0].address());
    servers.ask("create_queue 7");
    servers.ask("push 1 42");
    let voters = [&[1, 2][..], &[1, 2, 3]].map(|voters| {
        let node = Node::start(&file, &["--join", &contact]);
        servers.wait_for_voters(voters);
        node
    });
    let _learner = Node::start(&file, &["--join", &contact, "--learner"]);
    servers.wait_until_ready(4);
    servers.kill_all();
    drop(voters);
    let _voters = ["2", "3"].map(|id| Node::start(&file, &["--id", id]));
    assert_eq!(servers.ask("top 1"), Answer::Item(42));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_majority_and_a_late_founder_can_be_declared_new() {
    let servers = Servers::new(3);
    let start = |args: &[&str]| Node::start(&servers.file(), args);
    let [_first, second] = ["1", "2"].map(|id| start(&["--id", id, "--new"]));
    servers.ask("create_queue 7");
    drop(second);
    eventually(WITHIN, "no leader", || servers.state(1).filter(|state| state.leader.is_none()));
    let third = start(&["--id", "3"]);
    eventually(WITHIN, "it waits", || servers.state(3).filter(|state| state.is_rejoining && state.term.0 > 0));
    drop(third);
    let _third = start(&["--id", "3", "--new"]);
    assert_eq!(servers.ask("push 1 42"), Answer::Pushed);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_node_that_was_only_added_to_the_file_takes_no_part() {
    let servers = Servers::started(1);
    servers.ask("create_queue 7");
    let more = format!("\n[[node]]\nid = 2\nhost = \"{}\"\nport = 7201\n", servers.config.nodes[0].host);
    let servers = servers.with_config(&more);
    // It finds that out itself, or, if node 1 answers late, node 1 refuses its connection.
    Node::start(&servers.file(), &["--id", "2"]).says("lists the nodes 1, 2");
    assert_eq!(voters(&servers.change("")), [1]);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_store_handles_joined_nodes_and_a_restore_returns_to_the_founders() {
    let mut servers = Servers::new(1).with_snapshots().start_all();
    let second = Node::start(&servers.file(), &["--join", &servers.config.nodes[0].address()]);
    servers.wait_for_voters(&[1, 2]);
    // One configuration is in the snapshot, and a later one in the log.
    assert!(servers.ftq(&[], &("create_queue 7\n".to_owned() + &"push 1 42\n".repeat(40))).status.success());
    servers.change("remove 1");
    servers.ask("push 1 43");
    let copies = servers.folder().join("copies").display().to_string();
    assert_eq!(servers.store(&["backup", "--to", &copies]).0, 0);
    drop(second);
    servers.kill_all();
    assert_eq!(servers.store(&["convert", "--to", "log"]).1.matches("converted").count(), 2);
    let (_, printed) = servers.store(&["show", "--id", "2"]);
    assert!([": voters 2\n", "Node 2 at 127.", "1 queue"].iter().all(|text| printed.contains(text)), "{printed}");
    assert_eq!(servers.store(&["check", "--data", &copies]).1.matches("no damage").count(), 2);
    let (code, printed) = servers.store(&["restore", "--from", &copies]);
    assert!(code == 0 && printed.contains("copy of Node 2") && !printed.contains("Only"), "{printed}");
    let servers = servers.start_all();
    assert_eq!(servers.ask("qsize 1"), Answer::Size(41));
    assert_eq!(voters(&servers.change("")), [1]);
    // A node without data joins in the new epoch.
    let _second = Node::start(&servers.file(), &["--join", &servers.config.nodes[0].address()]);
    servers.wait_for_voters(&[1, 2]);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_removed_founder_without_data_waits_until_it_is_added_again() {
    for storage in [StorageKind::Sqlite, StorageKind::Memory] {
        let mut servers = Servers::with(1, storage).start_all();
        let mut second = Node::start(&servers.file(), &["--join", &servers.config.nodes[0].address()]);
        servers.wait_for_voters(&[1, 2]);
        servers.ask("create_queue 7");
        servers.change("remove 1");
        servers.kill_all();
        fs::remove_dir_all(servers.config.folder_of(NodeId(1))).unwrap();
        if storage != StorageKind::Memory {
            drop(second);
            Node::start(&servers.file(), &["--id", "1"]).says("has no data and waits");
            second = Node::start(&servers.file(), &["--id", "2"]);
        }
        let first = Node::start(&servers.file(), &["--id", "1"]);
        first.says("It was removed");
        assert!(check_ready(&servers.config, NodeId(1)).unwrap_err().contains("members.json"));
        assert_eq!(server::cluster_client::check_node(&servers.config, NodeId(1)), Ok(()));
        assert_eq!(servers.ask("push 1 42"), Answer::Pushed);
        servers.change("add 1");
        servers.wait_until_ready(1);
        assert_eq!(servers.ask("pop 1"), Answer::Item(42));
        drop(second);
    }
}

/// A learner sends nothing by itself, so only the process can tell the founder of it.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_founder_without_data_asks_a_silent_member() {
    let mut servers = Servers::started(1);
    let _second = Node::start(&servers.file(), &["--join", &servers.config.nodes[0].address(), "--learner"]);
    servers.wait_until_ready(2);
    servers.kill_all();
    fs::remove_dir_all(servers.config.folder_of(NodeId(1))).unwrap();
    let first = Node::start(&servers.file(), &["--id", "1"]);
    first.says("Too few voters have all their data");
    assert_eq!(servers.state(1).unwrap().leader, None);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_node_that_joined_before_a_restore_stops_serving() {
    let mut servers = Servers::started(1);
    let data = servers.folder().join("second");
    let (contact, folder) = (servers.config.nodes[0].address(), data.display().to_string());
    let join = ["--join", &contact, "--data", &folder];
    let second = Node::start(&servers.file(), &join);
    servers.wait_for_voters(&[1, 2]);
    servers.ask("create_queue 7");
    let address = servers.change("remove 1").members[0].node().address();
    let copies = servers.folder().join("copies").display().to_string();
    // Only the removed founder is copied.
    assert_eq!(servers.store(&["backup", "--to", &copies]).0, 2);
    servers.ask("push 1 42");
    drop(second);
    servers.kill_all();
    let (_, printed) = servers.store(&["recover", "--yes", "--from", &copies]);
    assert!(printed.contains(&format!("Node 2 at {address} is no longer")), "{printed}");
    let mut servers = servers.start_all();
    assert_eq!(servers.ask("qsize 1"), Answer::Size(0));
    let second = Node::start(&servers.file(), &join);
    second.says("Node 1 is in epoch");
    second.says("this node serves nobody");
    let ready = agent().get(format!("http://{address}/health/ready")).call();
    assert_eq!(ready.unwrap().status(), 503);
    for _ in 0..5 {
        fs::copy(data.join("members.json"), servers.folder().join("members.json")).unwrap();
        assert_eq!(servers.ask("qsize 1"), Answer::Size(0));
    }
    // It remembers this while the founder is down.
    drop(second);
    servers.kill_all();
    Node::start(&servers.file(), &join).says("this node serves nobody");
    let servers = servers.start_all();
    for name in ["node-2", "joined"] {
        fs::remove_dir_all(data.join(name)).unwrap();
    }
    fs::remove_file(data.join("members.json")).unwrap();
    let _second = Node::start(&servers.file(), &join);
    servers.wait_for_voters(&[1, 2]);
}
