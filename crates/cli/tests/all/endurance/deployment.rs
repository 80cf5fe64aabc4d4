//! The cluster of the endurance test: `ftq cluster` with TLS, a small disk for each node, and a clock that can be moved.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io::{BufRead as _, BufReader, Read as _, Write as _};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant, UNIX_EPOCH};
use std::{env, thread};

use raft_core::{NodeId, Role};
use server::activity::{State, state_file};
use server::cluster_client::ClusterClient;
use server::config::{self, ClusterConfig, Encryption, StorageKind};
use test_kit::process::{Process, Run as _, command, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use super::https::Authority;
use crate::cluster_run::process_of;
use crate::servers::mount_tmpfs;
use crate::tools::FTQ;

const NODES: usize = 5;
const TLS: &str = "\n[tls]\ncertificate = \"node.pem\"\nkey = \"node.key\"\nauthority = \"ca.pem\"\n";

/// The files of the cluster. After a failure, all except the disks remain.
pub(super) struct Deployment {
    pub(super) config: Arc<ClusterConfig>,
    pub(super) authority: Authority,
}

impl Deployment {
    pub(super) fn new() -> Deployment {
        let folder = tempfile::Builder::new().prefix("ftqueue-endure-").tempdir().unwrap().keep();
        println!("the cluster is in {}", folder.display());
        // Every address in 127.0.0.0/8 is this machine. With its own address, no other program takes the port of a killed node.
        let [_, _, a, b] = std::process::id().to_be_bytes();
        let host = format!("127.{a}.{b}.254");
        let now_ms = UNIX_EPOCH.elapsed().unwrap().as_millis() as u64;
        let text = config::new_cluster_toml(
            &config::free_addresses(NODES).unwrap(),
            now_ms,
            StorageKind::Sqlite,
            Encryption::Off,
        )
        .unwrap();
        let file = folder.join("cluster.toml");
        fs::write(&file, text.replace("127.0.0.1", &host) + TLS).unwrap();
        let deployment =
            Deployment { config: Arc::new(ClusterConfig::read(&file).unwrap()), authority: Authority::new(&folder) };
        deployment.authority.certify(&deployment.config);
        deployment.set_clock(0);
        // Nodes restart from a copy, so a build during the run does not change them.
        fs::copy(FTQ, deployment.path("ftq")).unwrap();
        fs::create_dir(deployment.path("site")).unwrap();
        fs::write(deployment.path("site/index.html"), "<!doctype html>").unwrap();
        for id in deployment.config.members() {
            let disk = deployment.config.folder_of(id);
            fs::create_dir(&disk).unwrap();
            assert!(mount_tmpfs("size=128m", &disk), "only root can mount a small disk");
        }
        deployment
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.config.folder.join(name)
    }

    pub(super) fn client(&self) -> ClusterClient {
        ClusterClient::open(&self.config, Box::new(|_| {})).unwrap()
    }

    /// Sets the time of day of all processes to so many seconds after the real one.
    pub(super) fn set_clock(&self, seconds: i64) {
        fs::write(self.path("clock.next"), format!("{seconds:+}\n")).unwrap();
        fs::rename(self.path("clock.next"), self.path("clock")).unwrap();
    }

    /// Returns the standard error of a node since its last start.
    pub(super) fn log(&self, id: NodeId) -> String {
        fs::read_to_string(self.log_file(id)).unwrap_or_default()
    }

    /// Removes the log of a node that is about to start. The supervisor replaces it only later, so a test could read the old one.
    fn remove_log(&self, id: NodeId) {
        if self.log_file(id).exists() {
            fs::remove_file(self.log_file(id)).unwrap();
        }
    }

    fn log_file(&self, id: NodeId) -> PathBuf {
        self.path(&format!("debug/node-{}.err", id.0))
    }

    /// Runs `ftq store`, which must succeed.
    pub(super) fn store(&self, action: &str, arguments: &[&str]) {
        self.ftq(&["store", action]).args(arguments).succeed();
    }

    /// Returns a command of `ftq` for this cluster.
    pub(super) fn ftq(&self, words: &[&str]) -> Command {
        let mut command = command(self.path("ftq"));
        command.args(words).args(["--config", "cluster.toml"]);
        command.current_dir(&self.config.folder);
        command
    }

    /// Starts `ftq cluster`, and waits for a leader.
    pub(super) fn start(&self) -> Supervisor<'_> {
        self.config.members().into_iter().for_each(|id| self.remove_log(id));
        let _ = fs::remove_dir_all(self.path("state"));
        let child = command(self.path("ftq"))
            .args(["cluster", "--port", "0", "--dir"])
            .arg(&self.config.folder)
            .arg("--site")
            .arg(self.path("site"))
            .env("LD_PRELOAD", env::var_os("FTQUEUE_FAKETIME").expect("FTQUEUE_FAKETIME names libfaketimeMT.so.1"))
            .env("FAKETIME_TIMESTAMP_FILE", self.path("clock"))
            .env("FAKETIME_CACHE_DURATION", "1")
            // Setting the clock of a machine changes neither its monotonic clock nor the times of its files.
            .env("FAKETIME_DONT_FAKE_MONOTONIC", "1")
            .env("NO_FAKE_STAT", "1")
            .stdout(File::create(self.path("cluster.out")).unwrap())
            .stderr(File::create(self.path("cluster.err")).unwrap())
            .start();
        let mut supervisor = Supervisor { deployment: self, child, page: String::new(), nodes: Mutex::default() };
        supervisor.page = eventually(WITHIN, "the address of the page", || {
            let printed = fs::read_to_string(self.path("cluster.out")).unwrap();
            Some(printed.split_once("http://")?.1.split_once('/')?.0.to_owned())
        });
        self.config.members().into_iter().for_each(|id| supervisor.find(id));
        eventually(WITHIN, "a leader", || supervisor.leader());
        supervisor
    }
}

impl Drop for Deployment {
    fn drop(&mut self) {
        for id in self.config.members() {
            command("umount").arg("--lazy").arg(self.config.folder_of(id)).works();
        }
        if !thread::panicking() {
            fs::remove_dir_all(&self.config.folder).unwrap();
        }
    }
}

/// A running `ftq cluster`.
pub(super) struct Supervisor<'a> {
    deployment: &'a Deployment,
    child: Process,
    /// The host and port of its page.
    page: String,
    /// The process ids of the running nodes.
    nodes: Mutex<BTreeMap<NodeId, u32>>,
}

impl Supervisor<'_> {
    pub(super) fn process(&self) -> u32 {
        self.child.id()
    }

    pub(super) fn nodes(&self) -> BTreeMap<NodeId, u32> {
        self.nodes.lock().unwrap().clone()
    }

    pub(super) fn state(&self, id: NodeId) -> Option<State> {
        serde_json::from_slice(&fs::read(state_file(&self.deployment.config.folder, id)).ok()?).ok()
    }

    /// Returns the state of the running leader that a majority follows.
    pub(super) fn leader(&self) -> Option<State> {
        let states: Vec<State> = self.nodes().into_keys().filter_map(|id| self.state(id)).collect();
        states.clone().into_iter().find(|leader| {
            let follows = |state: &&State| state.leader == Some(leader.id) && state.term == leader.term;
            leader.role == Role::Leader && 2 * states.iter().filter(follows).count() > leader.voters.len()
        })
    }

    /// Sends a node a signal, and waits until its process is gone.
    pub(super) fn end(&self, id: NodeId, signal: &str) {
        let process = self.forget(id);
        send(signal, process);
        wait_until("the node is gone", || has_ended(process));
        fs::remove_file(state_file(&self.deployment.config.folder, id)).unwrap();
    }

    /// Starts a node like a click on a page that closes at once. So the supervisor records the node again.
    pub(super) fn restart(&self, id: NodeId) {
        self.deployment.remove_log(id);
        let mut socket = TcpStream::connect(&self.page).unwrap();
        socket.set_read_timeout(Some(WITHIN)).unwrap();
        let request = format!(
            "GET /processes/{} HTTP/1.1\r\nHost: {}\r\nConnection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
             Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
            id.0, self.page
        );
        socket.write_all(request.as_bytes()).unwrap();
        let mut answer = BufReader::new(socket);
        answer.by_ref().lines().map(Result::unwrap).find(String::is_empty).unwrap();
        // The first message comes when the process runs.
        answer.read_exact(&mut [0]).unwrap();
        drop(answer);
        self.find(id);
    }

    /// Counts a node that the supervisor has not started among the running ones.
    pub(super) fn adopt(&self, id: NodeId, process: u32) {
        self.nodes.lock().unwrap().insert(id, process);
    }

    /// Counts a node no longer among the running ones. Returns its process.
    pub(super) fn forget(&self, id: NodeId) -> u32 {
        self.nodes.lock().unwrap().remove(&id).unwrap()
    }

    fn find(&self, id: NodeId) {
        eventually(WITHIN, &format!("{id} has booted"), || self.state(id));
        wait_until(&format!("{id} has logged its start"), || self.deployment.log(id).contains('\n'));
        self.adopt(id, process_of(&self.deployment.config.folder, id.0));
    }

    /// Sends SIGTERM, and returns the time until the supervisor and all nodes have ended.
    pub(super) fn terminate(mut self) -> Duration {
        let started = Instant::now();
        assert_eq!(self.child.stop("TERM"), Some(0));
        wait_until("the nodes end", || self.nodes().into_values().all(has_ended));
        started.elapsed()
    }
}

impl Drop for Supervisor<'_> {
    fn drop(&mut self) {
        // libfaketime leaves these files behind if the process is killed.
        for name in ["faketime_shm", "sem.faketime_sem"] {
            let _ = fs::remove_file(format!("/dev/shm/{name}_{}", self.child.id()));
        }
    }
}

fn has_ended(process: u32) -> bool {
    !Path::new(&format!("/proc/{process}")).exists()
}
