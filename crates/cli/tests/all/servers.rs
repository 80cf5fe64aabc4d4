//! Tests clusters of real processes, which are killed with SIGKILL.

use std::io::{ErrorKind, Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use std::{fs, thread};

use ftqueue::{Answer, Label, Operation, QueueId, Read, Write};
use netem::LinkSettings;
use node::client::Failure;
use raft_core::{NodeId, Role};
use server::activity::{self, State};
use server::cluster_client::ClusterClient;
use server::config::{self, ClusterConfig, Encryption, StorageKind};
use server::supervisor::Supervisor;
use sim::check::{History, Verdict, judge};
use tempfile::TempDir;
use test_kit::process::{Run as _, closed_pipe, command, own_host, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::http::{addresses, health};
use crate::namespaces::Network;
use crate::tools::{FTQ, ftq_command};

/// The time for which a client tries an operation.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);

/// A cluster of processes, with a folder and an address of its own.
pub(crate) struct Servers {
    // The fields are dropped in this order, so the nodes end before their folder is deleted.
    pub(crate) supervisor: Supervisor,
    small_disk: Option<Mounted>,
    pub(crate) config: Arc<ClusterConfig>,
    folder: TempDir,
}

impl Servers {
    /// Creates a cluster without starting its nodes.
    pub(crate) fn new(nodes: usize) -> Servers {
        Servers::with(nodes, StorageKind::default())
    }

    /// Creates a cluster with this kind of storage.
    pub(crate) fn with(nodes: usize, storage: StorageKind) -> Servers {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("cluster.toml");
        let text = config::new_cluster_toml(
            &config::free_addresses(nodes).unwrap(),
            1_700_000_000_000,
            storage,
            Encryption::Off,
        )
        .unwrap();
        fs::write(&file, text.replace("127.0.0.1", &own_host())).unwrap();
        Servers {
            small_disk: None,
            config: Arc::new(ClusterConfig::read(&file).unwrap()),
            supervisor: Supervisor::new(Path::new(FTQ), &file),
            folder,
        }
    }

    /// Creates a cluster whose nodes are in the namespaces of a network.
    pub(crate) fn within(network: &Network, nodes: usize) -> Servers {
        let mut servers = Servers::new(nodes);
        let file = servers.file();
        let mut text = fs::read_to_string(&file).unwrap();
        for (node, id) in servers.config.nodes.iter().zip(1..) {
            text = text.replacen(&node.host, &network.host(id), 1);
        }
        fs::write(&file, text).unwrap();
        let program = network.program(servers.folder.path());
        servers.config = Arc::new(ClusterConfig::read(&file).unwrap());
        servers.supervisor = Supervisor::new(&program, &file);
        servers
    }

    /// Adds text to `cluster.toml`.
    pub(crate) fn with_config(mut self, more: &str) -> Servers {
        let file = self.file();
        let text = fs::read_to_string(&file).unwrap() + more;
        fs::write(&file, text).unwrap();
        self.config = Arc::new(ClusterConfig::read(&file).unwrap());
        self
    }

    pub(crate) fn started(nodes: usize) -> Servers {
        Servers::new(nodes).start_all()
    }

    pub(crate) fn start_all(mut self) -> Servers {
        for id in self.config.members() {
            self.supervisor.start(id).unwrap();
        }
        self
    }

    pub(crate) fn start(&mut self, ids: impl IntoIterator<Item = u8>) {
        for id in ids {
            self.supervisor.start(NodeId(id)).unwrap();
        }
    }

    pub(crate) fn kill_all(&mut self) {
        for id in self.config.members() {
            self.supervisor.kill(id);
        }
    }

    /// Runs `ftq store`. Returns its exit code, and everything that it prints.
    pub(crate) fn store(&self, args: &[&str]) -> (i32, String) {
        ftq_command(&["store", args[0], "--config"]).arg(self.file()).args(&args[1..]).code_and_text()
    }

    pub(crate) fn folder(&self) -> &Path {
        self.folder.path()
    }

    pub(crate) fn file(&self) -> PathBuf {
        self.folder.path().join("cluster.toml")
    }

    pub(crate) fn client(&self) -> ClusterClient {
        ClusterClient::open(&self.config, Box::new(|_| {})).unwrap()
    }

    /// Reads the state files of the running nodes.
    pub(crate) fn states(&self) -> Vec<State> {
        let running = self.config.members().into_iter().filter(|id| self.supervisor.runs(*id));
        let files = running.map(|id| activity::state_file(self.folder.path(), id));
        let texts = files.filter_map(|file| fs::read_to_string(file).ok());
        texts.map(|text| serde_json::from_str(&text).expect("a state file is always complete")).collect()
    }

    /// Returns the leader that a majority follows.
    fn leader(&self) -> Option<NodeId> {
        let states = self.states();
        let leader = states.iter().filter(|state| state.role == Role::Leader).max_by_key(|state| state.term)?;
        let follow = |state: &&State| state.leader == Some(leader.id) && state.term == leader.term;
        let followers = states.iter().filter(follow).count();
        (2 * followers > self.config.nodes.len()).then_some(leader.id)
    }

    /// Waits until all nodes have applied the same entries, and at least one.
    pub(crate) fn wait_for_all(&self) {
        wait_until("all nodes catch up", || {
            let applied: Vec<_> = self.states().iter().map(|state| state.last_applied.0).collect();
            applied.len() == self.config.nodes.len() && applied.iter().all(|last| *last == applied[0].max(1))
        });
    }

    pub(crate) fn leader_within(&self, limit: Duration) -> NodeId {
        eventually(limit, "a leader", || self.leader())
    }

    pub(crate) fn ftq(&self, args: &[&str], input: &str) -> Output {
        self.ftq_within("60", args, input)
    }

    pub(crate) fn ftq_within(&self, seconds: &str, args: &[&str], input: &str) -> Output {
        self.client_command(seconds, args).run_with_input(input)
    }

    /// Returns `ftq client` with a patience of so many seconds.
    pub(crate) fn client_command(&self, seconds: &str, args: &[&str]) -> Command {
        let mut command = ftq_command(&["client", "--patience", seconds, "--config"]);
        command.arg(self.file()).args(args);
        command
    }
}

pub(crate) fn new_queue(client: &ClusterClient, label: i64) -> QueueId {
    let done = client.submit(Operation::Write(Write::CreateQueue { label: Label(label) }), PATIENCE);
    match done.result {
        Ok(Answer::Qid(qid)) => qid,
        other => panic!("{other:?}"),
    }
}

/// `cluster.toml` can come from a machine whose clock is ahead, and some machines start in 1970.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_cluster_that_was_created_in_the_future_elects_a_leader() {
    let mut servers = Servers::new(3);
    let text = fs::read_to_string(servers.file()).unwrap();
    let later = text.replace("made_ms = 1700000000000", "made_ms = 9000000000000");
    assert_ne!(later, text);
    fs::write(servers.file(), later).unwrap();
    servers.config = Arc::new(ClusterConfig::read(&servers.file()).unwrap());
    servers.start_all().leader_within(WITHIN);
}

/// Leaders are killed one after the other. A new one is elected as long as there is a majority.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn kill_leaders() {
    let mut servers = Servers::started(5);
    for _ in 0..2 {
        let leader = servers.leader_within(WITHIN);
        assert!(servers.supervisor.kill(leader));
        let next = eventually(WITHIN, "another leader", || servers.leader().filter(|next| *next != leader));
        assert_ne!(next, leader);
    }
    let leader = servers.leader_within(WITHIN);
    assert!(servers.supervisor.kill(leader));
    let client = servers.client();
    let done = client.submit(Operation::Read(Read::GetQid { label: Label(1) }), Duration::from_secs(2));
    assert!(matches!(done.result, Err(Failure::Cancelled)), "two of five answered: {done:?}");
    servers.supervisor.start(leader).unwrap();
    servers.leader_within(WITHIN);
}

/// The number of answered pushes.
pub(crate) struct Progress<'a>(&'a AtomicU64);

impl Progress<'_> {
    /// Waits until `count` more pushes are answered. Only a cluster that stands still fails, not a slow one.
    pub(crate) fn more(&self, count: u64) {
        let from = self.0.load(Ordering::Relaxed);
        for next in from + 1..=PUSHES.min(from + count) {
            eventually(PATIENCE, "another push is answered", || (self.0.load(Ordering::Relaxed) >= next).then_some(()));
        }
    }
}

const CLIENTS: u16 = 8;
const PUSHES: u64 = 2_000;

/// Lets eight clients push 2,000 items while `meanwhile` disturbs the cluster. Then checks that every acknowledged item comes out once and in its order,
/// and that all answers are linearizable.
pub(crate) fn nothing_is_lost(mut servers: Servers, meanwhile: impl FnOnce(&mut Servers, Progress<'_>)) {
    servers.leader_within(WITHIN);
    let history = Mutex::new(History::default());
    let began = Instant::now();
    let now = || raft_core::Instant(began.elapsed().as_micros() as u64);
    let call = |client: &ClusterClient, number: u16, operation: Operation| {
        let call = history.lock().unwrap().invoke(number, operation.clone(), now());
        let done = client.submit(operation, PATIENCE);
        let mut history = history.lock().unwrap();
        match done.result {
            Ok(answer) => history.answer(call, Ok(answer), now()),
            Err(Failure::Queue(error)) => history.answer(call, Err(error), now()),
            Err(Failure::OutcomeUnknown) => history.give_up(call, now()),
            Err(Failure::Cancelled | Failure::KeyReused) => history.never_sent(call, now()),
        }
        done
    };
    let create = Operation::Write(Write::CreateQueue { label: Label(7) });
    let Ok(Answer::Qid(qid)) = call(&servers.client(), CLIENTS, create).result else {
        panic!("a new cluster has space for a queue");
    };
    let answered = AtomicU64::new(0);
    thread::scope(|scope| {
        for number in 0..CLIENTS {
            let (call, answered, client) = (&call, &answered, servers.client());
            scope.spawn(move || {
                for push in 0..PUSHES as i64 / i64::from(CLIENTS) {
                    let item = i64::from(number) * 1_000 + push;
                    let done = call(&client, number, Operation::Write(Write::Push { qid, item }));
                    assert_eq!(done.result, Ok(Answer::Pushed));
                    answered.fetch_add(1, Ordering::Relaxed);
                }
            });
        }
        meanwhile(&mut servers, Progress(&answered));
    });
    let client = servers.client();
    let mut found = Vec::new();
    while let Ok(Answer::Item(item)) = call(&client, CLIENTS, Operation::Write(Write::Pop { qid })).result {
        found.push(item);
        assert!(found.len() as u64 <= PUSHES, "the queue has more items than were pushed");
    }
    assert_eq!(found.len() as u64, PUSHES);
    for number in 0..i64::from(CLIENTS) {
        let of_one: Vec<i64> = found.iter().copied().filter(|item| item / 1_000 == number).collect();
        assert!(of_one.is_sorted(), "client {number}'s items in their order");
    }
    let judged = judge(history.lock().unwrap().calls());
    assert_eq!(judged, Verdict::Linearizable);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn two_crashes_lose_nothing_in_databases() {
    crash_twice(StorageKind::Sqlite);
}

#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn two_crashes_lose_nothing_in_log_files() {
    crash_twice(StorageKind::Log);
}

fn crash_twice(storage: StorageKind) {
    nothing_is_lost(Servers::with(5, storage).start_all(), |servers, progress| {
        for _ in 0..2 {
            progress.more(500);
            let leader = servers.leader_within(WITHIN);
            assert!(servers.supervisor.kill(leader));
        }
    });
}

/// All nodes are killed at once, again and again.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn kill_all() {
    kills_all(12);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn kill_all_a_hundred_times() {
    kills_all(100);
}

fn kills_all(times: u64) {
    nothing_is_lost(Servers::started(3), |servers, progress| {
        for _ in 0..times {
            progress.more(PUSHES / times);
            servers.kill_all();
            for id in servers.config.members() {
                servers.supervisor.start(id).unwrap();
            }
        }
    });
}

/// The leader is cut off in both directions, until another one has been elected. Writes that it received meanwhile were never acknowledged.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn partition() {
    nothing_is_lost(Servers::started(5), |servers, progress| {
        for _ in 0..2 {
            progress.more(400);
            let leader = servers.leader_within(WITHIN);
            let others: Vec<NodeId> = servers.config.members().into_iter().filter(|id| *id != leader).collect();
            let mut set = |cut: bool| {
                let settings = LinkSettings { cut, ..LinkSettings::PERFECT };
                for other in &others {
                    servers.supervisor.set_link(leader, *other, settings);
                    servers.supervisor.set_link(*other, leader, settings);
                }
            };
            set(true);
            progress.more(400);
            set(false);
        }
    });
}

/// A stopped node does not delay the others, and catches up later.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn slow_peer() {
    nothing_is_lost(Servers::started(3), |servers, progress| {
        let leader = servers.leader_within(WITHIN);
        let slow = servers.config.members().into_iter().find(|id| *id != leader).unwrap();
        let process = servers.supervisor.pid(slow).unwrap();
        send("STOP", process);
        progress.more(1_000);
        send("CONT", process);
        progress.more(PUSHES);
        eventually(WITHIN, "it has what the others have", || {
            let states = servers.states();
            let last = states.iter().map(|state| state.last_applied).max();
            let its = states.iter().find(|state| state.id == slow)?.last_applied;
            (Some(its) == last).then_some(())
        });
    });
}

/// A node with a full disk acknowledges nothing until there is space. The others continue without it, and it catches up.
#[test]
#[ignore = "needs root: cargo xtask test --only tools"]
fn disk_full() {
    let mut servers = Servers::new(3);
    let folder = mount_small_disk(&mut servers, NodeId(2));
    nothing_is_lost(servers.start_all(), |servers, progress| {
        progress.more(100);
        let ballast = fill(&folder);
        progress.more(PUSHES);
        let printed = fs::read_to_string(servers.folder.path().join("debug/node-2.err")).unwrap();
        assert!(printed.contains("this node cannot write to its disk"), "{printed}");
        let health = health(&addresses(servers)[1]);
        assert!(health.starts_with("ok, but this node cannot write to its disk"), "{health}");
        fs::remove_file(ballast).unwrap();
        wait_until("it can write again", || {
            let printed = fs::read_to_string(servers.folder.path().join("debug/node-2.err")).unwrap();
            printed.contains("can write to its disk again")
        });
    });
}

/// The disk of a stopped node fills up.
#[test]
#[ignore = "needs root: cargo xtask test --only tools"]
fn clients_and_readiness_name_a_full_disk() {
    let mut servers = Servers::new(1);
    let folder = mount_small_disk(&mut servers, NodeId(1));
    let mut servers = servers.start_all();
    let client = servers.client();
    new_queue(&client, 7);
    servers.kill_all();
    // This leaves the database without a write-ahead log, whose space the node could use again.
    assert_eq!(servers.store(&["check"]).0, 0);
    let ballast = fill(&folder);
    let servers = servers.start_all();
    wait_until("the client names the disk", || {
        let printed = servers.ftq_within("1", &["push", "1", "6"], "").stderr;
        String::from_utf8_lossy(&printed).contains("Node 1: it cannot write to its disk")
    });
    let why = server::probe::check_ready(&servers.config, NodeId(1)).unwrap_err();
    assert!(why.starts_with("it cannot write to its disk"), "{why}");
    fs::remove_file(ballast).unwrap();
    new_queue(&client, 8);
    wait_until("the obstacle is gone", || client.obstacles().is_none());
}

/// Mounts a small disk as the folder of a node. Returns the folder.
pub(crate) fn mount_small_disk(servers: &mut Servers, id: NodeId) -> PathBuf {
    let folder = servers.config.folder_of(id);
    fs::create_dir_all(&folder).unwrap();
    assert!(mount_tmpfs("size=1m", &folder), "only root can mount a small disk");
    servers.small_disk = Some(Mounted(folder.clone()));
    folder
}

/// Mounts a disk in memory. Reports whether the system allows it.
pub(crate) fn mount_tmpfs(options: &str, folder: &Path) -> bool {
    command("mount").args(["-t", "tmpfs", "-o", options, "tmpfs"]).arg(folder).works()
}

/// Fills a small disk. Returns the file that takes the space.
pub(crate) fn fill(folder: &Path) -> PathBuf {
    let ballast = folder.join("ballast");
    let mut file = fs::File::create(&ballast).unwrap();
    while file.write_all(&[1; 4_096]).is_ok() {}
    ballast
}

/// A mounted disk. It is unmounted when this value is dropped.
struct Mounted(PathBuf);

impl Drop for Mounted {
    fn drop(&mut self) {
        command("umount").arg("--lazy").arg(&self.0).works();
    }
}

/// `ftq store` shows the data, copies it while the nodes run, converts it to the other storage and back, and finds damage.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn store_shows_copies_converts_and_checks_the_data() {
    let mut servers = Servers::started(3);
    let client = servers.client();
    let qid = new_queue(&client, 7);
    let push = |item| Operation::Write(Write::Push { qid, item });
    assert_eq!(client.submit(push(42), PATIENCE).result, Ok(Answer::Pushed));
    servers.wait_for_all();
    let (code, printed) = servers.store(&["show", "--id", "1"]);
    assert!(code == 0 && printed.contains("push 1 42"), "{printed}");
    let (code, printed) = servers.store(&["check"]);
    assert!(code == 2 && printed.contains("Node 1 already runs"), "{printed}");
    let copies = servers.folder.path().join("copies");
    let (code, printed) = servers.store(&["backup", "--to", copies.to_str().unwrap()]);
    assert!(code == 0 && copies.join("node-3/node.db").exists(), "{printed}");
    servers.kill_all();
    // A node must not start from a copy, because it may have acknowledged more since.
    let (folder, aside) = (servers.config.folder_of(NodeId(1)), servers.folder.path().join("aside"));
    fs::rename(&folder, &aside).unwrap();
    fs::create_dir(&folder).unwrap();
    fs::copy(copies.join("node-1/node.db"), folder.join("node.db")).unwrap();
    servers.supervisor.start(NodeId(1)).unwrap();
    eventually(WITHIN, "it refuses", || servers.supervisor.take_ended().pop());
    let printed = servers.supervisor.last_error_line(NodeId(1));
    assert!(printed.contains("a copy from an earlier time"), "{printed}");
    fs::remove_dir_all(&folder).unwrap();
    fs::rename(&aside, &folder).unwrap();
    let (code, printed) = servers.store(&["show"]);
    assert!(code == 0 && printed.contains("push 1 42") && printed.contains("voted for"), "{printed}");
    assert_eq!(servers.store(&["check"]).0, 0);
    let (code, printed) = servers.store(&["convert", "--to", "log"]);
    assert!(code == 0 && printed.contains("storage = \"log\""), "{printed}");
    // cluster.toml still has the old storage, so the nodes must refuse to start, instead of starting empty.
    servers = servers.start_all();
    let mut ended = 0;
    wait_until("all refuse", || {
        ended += servers.supervisor.take_ended().len();
        ended == 3
    });
    let (code, printed) = servers.store(&["convert", "--to", "sqlite"]);
    assert_eq!((code, printed.matches("converted").count()), (0, 3), "{printed}");
    servers = servers.start_all();
    assert_eq!(client.submit(push(43), PATIENCE).result, Ok(Answer::Pushed));
    let size = client.submit(Operation::Read(Read::Qsize { qid }), PATIENCE).result;
    assert_eq!(size, Ok(Answer::Size(2)));
    servers.kill_all();
    let file = servers.config.folder_of(NodeId(2)).join("promised");
    fs::write(&file, [7; 8_192]).unwrap();
    let (code, printed) = servers.store(&["check"]);
    assert!(code == 1 && printed.contains("Node 2") && printed.contains("damaged"), "{printed}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn an_answer_that_cannot_be_printed_is_not_lost() {
    let servers = Servers::started(1);
    assert!(servers.ftq(&[], "create_queue 7\npush 1 42\n").status.success());
    let mut pop = command(FTQ);
    pop.args(["client", "--config"]).arg(servers.file()).args(["pop", "1"]);
    let output = pop.stdout(fs::File::create("/dev/full").unwrap()).run();
    assert_eq!(output.status.code(), Some(3), "2 would say that nothing was done");
    assert!(String::from_utf8_lossy(&output.stderr).contains("The last answer was: 42"));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_closed_pipe_stops_pops_but_no_pushes() {
    let servers = Servers::started(1);
    let mut client = ftq_command(&["client", "--config"]);
    client.arg(servers.file()).stdout(closed_pipe());
    let output = client.run_with_input("create_queue 7\npush 1 42 43\ntop 1\npop 1\npop 1\n");
    assert_eq!(output.status.code(), Some(3));
    assert!(String::from_utf8_lossy(&output.stderr).contains("The last answer was: 42"));
    assert_eq!(servers.ftq(&["top", "1"], "").stdout, b"43\n");
}

/// Operations come from the arguments or from a pipe.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_client_prints_answers_and_has_the_right_exit_code() {
    let mut servers = Servers::started(3);
    servers.leader_within(WITHIN);
    let printed = |output: &Output| {
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        (output.status.code().unwrap(), text(&output.stdout), text(&output.stderr))
    };
    assert_eq!(printed(&servers.ftq(&["create_queue", "7"], "")), (0, "1\n".into(), String::new()));
    assert_eq!(printed(&servers.ftq(&["push", "1", "-42"], "")), (0, "ok\n".into(), String::new()));
    let (code, _, error) = printed(&servers.ftq(&["create_queue", "7"], ""));
    assert_eq!((code, error.as_str()), (1, "ftq: the label is taken by queue 1\n"));
    let (code, answers, _) = printed(&servers.ftq(&[], "push 1 5\nqsize 1\npop 1\ntop 1\nget_qid 7\n"));
    assert_eq!((code, answers.as_str()), (0, "ok\n2\n-42\n5\n1\n"));
    // The file was written with comments, on another system.
    let lines = "\u{feff}# the number of items\r\n\r\nqsize 1 # as before\r\n\r\n";
    let (code, answers, _) = printed(&servers.ftq(&[], lines));
    assert_eq!((code, answers.as_str()), (0, "1\n"));
    let (code, _, error) = printed(&servers.ftq(&["psh", "1", "1"], ""));
    assert!(code == 2 && error.contains("push"), "{code} {error}");
    let leader = servers.leader_within(WITHIN);
    let others = servers.config.members().into_iter().filter(|id| *id != leader);
    for other in others.collect::<Vec<_>>() {
        servers.supervisor.kill(other);
    }
    // The leader accepts the write but cannot commit it, so the outcome is unknown.
    let (code, _, error) = printed(&servers.ftq_within("1", &["push", "1", "6"], ""));
    assert!(code == 3 || code == 2, "{code} {error}");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn health_asks_a_node_at_its_own_loopback_address() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let health = ftq_command(&["health", "--id", "1", "--config"]).arg(servers.file()).run();
    assert_eq!(health.stdout, b"ok\n", "{}", String::from_utf8_lossy(&health.stderr));
}

/// Documents write a thousand like this. It must not become the items 1 and 0.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_client_refuses_a_number_with_a_no_break_space() {
    let servers = Servers::new(1);
    let argument = servers.ftq_within("1", &["push", "1", "1\u{a0}000"], "").stderr;
    let piped = servers.ftq_within("1", &[], "push 1 1\u{a0}000\n").stdout;
    for printed in [argument, piped].map(|bytes| String::from_utf8(bytes).unwrap()) {
        assert!(printed.contains("could be one number or several"), "{printed}");
    }
}

/// The client prints the reason.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_client_with_another_secret_is_refused() {
    let servers = Servers::started(1);
    servers.leader_within(WITHIN);
    let text = fs::read_to_string(servers.file()).unwrap();
    let secret = text.lines().find(|line| line.starts_with("secret")).unwrap();
    let other = text.replace(secret, "secret = \"another, as long as needed\"");
    let file = servers.folder.path().join("other.toml");
    fs::write(&file, other).unwrap();
    let mut client = ftq_command(&["client", "--patience", "8", "--config"]);
    let output = client.arg(&file).args(["qsize", "1"]).run();
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(2));
    assert!(error.contains("does not know the cluster's secret"), "{error}");
}

/// Nobody listens at the addresses of this cluster.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn a_client_without_an_answer_gives_the_reason_and_ends() {
    let servers = Servers::new(1);
    let output = servers.ftq(&["--timeout", "4"], &"qsize 1\n".repeat(60));
    let (answers, messages) = (String::from_utf8(output.stdout), String::from_utf8(output.stderr));
    let (answers, messages) = (answers.unwrap(), messages.unwrap());
    assert_eq!(output.status.code(), Some(2), "{messages}");
    assert!(answers.lines().count() == 1 && answers.starts_with("nothing was done: Node 1: "), "{answers}");
    assert!(
        messages.contains("no answer yet: Node 1: ") && messages.contains("has answered nothing for 4 s"),
        "{messages}"
    );
}

/// Unauthenticated connections are refused and closed, whatever they send. Members and clients are served meanwhile.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn bad_peer() {
    let servers = Servers::started(3);
    let client = servers.client();
    let qid = new_queue(&client, 7);
    let member = &servers.config.nodes[0];
    let connect = || TcpStream::connect((member.host.as_str(), member.port)).unwrap();
    let upgrade = "GET /cluster HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                   Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
    // A frame of 1 GB, a text that is no handshake, a handshake of another version, a request from a web page, and two requests that are not complete or not
    // HTTP.
    let long = [&[0x82, 0xff][..], &(1_u64 << 30).to_be_bytes(), &[0; 64]].concat();
    let text_frame = |word: &str| [&[0x81, 0x80 | word.len() as u8, 0, 0, 0, 0], word.as_bytes()].concat();
    let strangers: [(&str, Vec<u8>); 6] = [
        ("\r\n", long),
        ("\r\n", text_frame("hello")),
        ("\r\n", text_frame("{\"ftqueue\":99}")),
        ("Origin: http://a\r\n\r\n", Vec::new()),
        ("", Vec::new()),
        ("\u{0}\u{1}\u{2} garbage\r\n\r\n", vec![0xff; 4_096]),
    ];
    let open: Vec<TcpStream> = (strangers.iter())
        .map(|(rest, then)| {
            let mut stream = connect();
            stream.write_all(format!("{upgrade}{rest}").as_bytes()).unwrap();
            // The node may already have closed the connection.
            let _ = stream.write_all(then);
            stream
        })
        .chain((0..100).map(|_| connect()))
        .collect();
    for item in 0..20 {
        let push = Operation::Write(Write::Push { qid, item });
        assert_eq!(client.submit(push, PATIENCE).result, Ok(Answer::Pushed));
    }
    for mut stream in open {
        stream.set_read_timeout(Some(WITHIN)).unwrap();
        let mut received = Vec::new();
        // The node must close the connection, properly or not.
        let ended = stream.read_to_end(&mut received);
        assert!(
            !matches!(ended, Err(error) if error.kind() == ErrorKind::WouldBlock),
            "the node closes the connection"
        );
    }
    assert_eq!(servers.states().len(), 3, "all nodes still run");
}

/// If the supervisor is killed, its nodes end, too. Until then, it runs even if nobody reads its output.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn supervisor_killed() {
    let servers = Servers::new(3);
    let mut cluster = ftq_command(&["cluster", "--dir"]);
    let mut supervisor = cluster.arg(servers.folder()).stdout(closed_pipe()).stderr(closed_pipe()).start();
    let client = servers.client();
    new_queue(&client, 7);
    supervisor.stop("KILL");
    // A node holds its lock until it ends.
    for id in servers.config.members() {
        let lock = fs::File::open(servers.config.folder_of(id).join("lock")).unwrap();
        eventually(WITHIN, "the node has ended", || lock.try_lock().ok());
    }
}
