//! Runs a cluster of three FTQueue processes, and measures how long it does not answer after its leader was killed.

use std::path::Path;
use std::sync::Arc;
use std::thread;
use std::time::{Duration, Instant};

use ftqueue::{Answer, Label, Operation, QueueId, Write};
use node::client::OperationResult;
use raft_core::NodeId;
use serde_json::json;
use server::cluster_client::ClusterClient;
use server::config::{ClusterConfig, StorageKind};
use server::supervisor::Supervisor;
use tempfile::TempDir;

use super::BenchServers;
use super::load::{self, Writes};
use super::{RunningCluster, START_MAX};
use crate::servers;
use crate::signals::Signals;

const NODES: usize = 3;
/// Each client pushes this many items, and then pops as many. Otherwise the queue would be full after a few seconds.
pub(super) const PUSHES: usize = 256;
/// The pause before the next leader is killed, in which the restarted node catches up.
const PAUSE: Duration = Duration::from_millis(500);

pub(super) struct Ours {
    supervisor: Supervisor,
    pub(super) config: Arc<ClusterConfig>,
    client: ClusterClient,
    pub(super) queue: QueueId,
    leader: NodeId,
    /// Ctrl-C also ends the nodes, so no operation waits for them after a signal.
    signals: Signals,
}

impl Ours {
    /// Starts a cluster with its data in `folder`, and creates a queue.
    ///
    /// # Errors
    /// A process cannot be started, or there is no leader in time.
    pub(super) fn start(folder: &Path, storage: StorageKind, signals: &Signals) -> Result<Ours, String> {
        let (config, mut supervisor) = servers::new_cluster(folder, NODES, storage)?;
        for id in config.members() {
            supervisor.start(id)?;
        }
        let client = ClusterClient::open(&config, Box::new(|_| {}))?;
        let create = Operation::Write(Write::CreateQueue { label: Label(1) });
        let made = client.submit_while(create, START_MAX, || !signals.received());
        match (made.result, made.leaders.last()) {
            (Ok(Answer::Qid(queue)), Some(leader)) => {
                Ok(Ours { supervisor, config, client, queue, leader: *leader, signals: signals.clone() })
            }
            (result, _) => Err(format!("no queue can be created: {result:?}")),
        }
    }

    /// Pushes an item, and waits for the answer.
    fn push(&self) -> Result<OperationResult, String> {
        let write = Write::Push { qid: self.queue, item: 42 };
        self.submit(Operation::Write(write))
    }

    /// Submits an operation, and waits for the answer.
    ///
    /// # Errors
    /// The operation was refused, or not answered in time.
    pub(super) fn submit(&self, operation: Operation) -> Result<OperationResult, String> {
        let done = self.client.submit_while(operation, START_MAX, || !self.signals.received());
        match done.result {
            Ok(_) => Ok(done),
            Err(failure) => Err(format!("an operation failed: {failure:?}")),
        }
    }

    /// Kills all nodes.
    pub(super) fn kill_all(&mut self) {
        for id in self.config.members() {
            self.supervisor.kill(id);
        }
    }

    /// Starts all nodes again.
    ///
    /// # Errors
    /// A process cannot be started.
    pub(super) fn start_all(&mut self) -> Result<(), String> {
        let members = self.config.members();
        members.into_iter().try_for_each(|id| self.supervisor.start(id))
    }
}

impl RunningCluster for Ours {
    fn load(&self, clients: usize, time: Duration, signals: &Signals) -> Result<Vec<u32>, String> {
        let leader = self.config.nodes.iter().find(|node| node.id == self.leader);
        let address = leader.map_or_default(|node| format!("{}:{}", node.host, node.port));
        let path = |action| format!("/v1/queues/{}/{action}", self.queue.0);
        let (push, pop) = ((path("items"), json!({ "items": [42] })), (path("pop"), json!({})));
        let writes = Writes::new(address, [vec![push; PUSHES], vec![pop; PUSHES]].concat())?;
        load::run(&writes, clients, time, signals)
    }

    fn processes(&self) -> Vec<u32> {
        let members = self.config.members().into_iter();
        members.filter_map(|id| self.supervisor.pid(id)).collect()
    }
}

/// Kills the leader again and again. After each kill, calls `answered` with the time until the next write was answered, in milliseconds.
///
/// # Errors
/// The cluster cannot be started, or no longer answers.
pub(super) fn outages(args: &BenchServers, signals: &Signals, mut answered: impl FnMut(u64)) -> Result<(), String> {
    if args.kills == 0 || signals.received() {
        return Ok(());
    }
    let folder = TempDir::new_in(&args.dir).map_err(|error| error.to_string())?;
    let mut cluster = Ours::start(folder.path(), StorageKind::Sqlite, signals)?;
    for _ in 0..args.kills {
        if signals.received() {
            break;
        }
        thread::sleep(PAUSE);
        let leader = *cluster.push()?.leaders.last().ok_or("there is no leader")?;
        let since = Instant::now();
        cluster.supervisor.kill(leader);
        cluster.push()?;
        answered(since.elapsed().as_millis() as u64);
        cluster.supervisor.start(leader)?;
    }
    Ok(())
}
