//! Runs a cluster of three etcd processes.

use std::net::TcpListener;
use std::path::Path;
use std::process::{Child, Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::load::{self, ANSWER_MAX, Writes};
use super::{RunningCluster, START_MAX};
use crate::bench::peers::{self, PEERS};
use crate::signals::Signals;

const NODES: usize = 3;

/// The interface that the clients use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Interface {
    Json,
    Grpc,
}

pub(super) struct Etcd {
    interface: Interface,
    nodes: Vec<Child>,
    leader: String,
}

/// Returns the version of the program.
///
/// # Errors
/// It cannot be run. The error names it.
pub(super) fn version(program: &Path) -> Result<String, String> {
    let output = Command::new(program).arg("--version").output();
    let output = output.map_err(|error| format!("{}: {error}", program.display()))?;
    let text = String::from_utf8_lossy(&output.stdout);
    let version = text.lines().find_map(|line| line.strip_prefix("etcd Version: "));
    Ok(version.unwrap_or("unknown").to_owned())
}

impl Etcd {
    /// Starts a cluster with its data in `folder`, and waits for a leader.
    ///
    /// # Errors
    /// A process cannot be started, or there is no leader in time.
    pub(super) fn start(program: &Path, folder: &Path, interface: Interface) -> Result<Etcd, String> {
        let ports = free_ports(2 * NODES).map_err(|error| error.to_string())?;
        let address = |port: u16| format!("http://127.0.0.1:{port}");
        let (peers, clients) = ports.split_at(NODES);
        let members: Vec<String> = (0..NODES).map(|node| format!("n{node}={}", address(peers[node]))).collect();
        let mut etcd = Etcd { interface, nodes: Vec::new(), leader: String::new() };
        for node in 0..NODES {
            let (peer, client) = (address(peers[node]), address(clients[node]));
            let child = Command::new(program)
                .args(["--name", &format!("n{node}"), "--data-dir"])
                .arg(folder.join(format!("n{node}")))
                .args(["--listen-peer-urls", &peer, "--initial-advertise-peer-urls", &peer])
                .args(["--listen-client-urls", &client, "--advertise-client-urls", &client])
                .args(["--initial-cluster", &members.join(","), "--log-level", "error"])
                .stdout(Stdio::null())
                .stderr(Stdio::null())
                .spawn()
                .map_err(|error| format!("{}: {error}", program.display()))?;
            etcd.nodes.push(child);
        }
        let since = Instant::now();
        while since.elapsed() < START_MAX {
            let mut clients = clients.iter().map(|port| address(*port));
            if let Some(leader) = clients.find(|client| is_leader(client) == Some(true)) {
                etcd.leader = leader;
                return Ok(etcd);
            }
            thread::sleep(Duration::from_millis(50));
        }
        Err("etcd has no leader".to_owned())
    }
}

/// Reports whether a node is the leader. Returns `None` if it does not answer.
fn is_leader(client: &str) -> Option<bool> {
    let agent = ureq::Agent::config_builder().timeout_global(Some(ANSWER_MAX)).build().new_agent();
    let status = agent.post(format!("{client}/v3/maintenance/status")).send_json(json!({}));
    let status: Value = status.ok()?.body_mut().read_json().ok()?;
    Some(status.get("leader")?.as_str()? == status.get("header")?.get("member_id")?.as_str()?)
}

fn free_ports(count: usize) -> std::io::Result<Vec<u16>> {
    // All ports stay in use until the last one is found, so that none is returned twice.
    let listeners: Vec<TcpListener> = (0..count).map(|_| TcpListener::bind("127.0.0.1:0")).collect::<Result<_, _>>()?;
    listeners.iter().map(|listener| Ok(listener.local_addr()?.port())).collect()
}

impl RunningCluster for Etcd {
    fn load(&self, clients: usize, time: Duration, signals: &Signals) -> Result<Vec<u32>, String> {
        let address = self.leader.replace("http://", "");
        if self.interface == Interface::Grpc {
            let started = peers::start(&["etcd", &address, &clients.to_string(), &time.as_secs().to_string()]);
            let output = started.map_err(|why| format!("gRPC {why}"))?.wait_with_output();
            let latencies = output.ok().and_then(|output| serde_json::from_slice(&output.stdout).ok());
            return latencies
                .ok_or_else(|| format!("{PEERS} printed no result for etcd. Install it from the same version as ftq"));
        }
        // The key "items" and the value "42", in Base64.
        let body = json!({ "key": "aXRlbXM=", "value": "NDI=" });
        load::run(&Writes::new(address, [("/v3/kv/put".to_owned(), body)])?, clients, time, signals)
    }

    fn processes(&self) -> Vec<u32> {
        self.nodes.iter().map(Child::id).collect()
    }
}

impl Drop for Etcd {
    fn drop(&mut self) {
        for node in &mut self.nodes {
            let _ = node.kill();
            let _ = node.wait();
        }
    }
}
