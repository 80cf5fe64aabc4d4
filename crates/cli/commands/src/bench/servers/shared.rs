//! Runs clients that share two connections to the leader, as those of etcd do over gRPC. They use the protocol of the front ends.

use std::iter::repeat_n;
use std::time::{Duration, Instant};

use ftqueue::{Operation, QueueId, Write};
use server::address_book::AddressBook;
use server::cluster_client::ClusterClient;
use tokio::sync::oneshot;

use super::RunningCluster;
use super::load::ANSWER_MAX;
use super::ours::{Ours, PUSHES};
use crate::signals::Signals;

/// A cluster whose clients share connections.
pub(super) struct Shared(pub(super) Ours);

impl RunningCluster for Shared {
    fn load(&self, clients: usize, time: Duration, signals: &Signals) -> Result<Vec<u32>, String> {
        let until = Instant::now() + time;
        let network = tokio::runtime::Builder::new_current_thread().enable_all().build();
        network.map_err(|error| error.to_string())?.block_on(async {
            let open = || ClusterClient::on_this_thread(AddressBook::open(&self.0.config));
            let connections = [open()?, open()?].into_iter().cycle().take(clients);
            let start = |connection| tokio::spawn(client(connection, self.0.queue, until, signals.clone()));
            let mut latencies = Vec::new();
            for client in connections.map(start).collect::<Vec<_>>() {
                latencies.extend(client.await.map_err(|error| error.to_string())??);
            }
            Ok(latencies)
        })
    }

    fn processes(&self) -> Vec<u32> {
        self.0.processes()
    }
}

/// Sends one write after the other. Returns the latency of each, in microseconds.
async fn client(connection: ClusterClient, qid: QueueId, until: Instant, signals: Signals) -> Result<Vec<u32>, String> {
    let writes = repeat_n(Write::Push { qid, item: 42 }, PUSHES).chain(repeat_n(Write::Pop { qid }, PUSHES));
    let mut latencies = Vec::new();
    for write in writes.cycle() {
        let since = Instant::now();
        if since >= until || signals.received() {
            break;
        }
        let (sender, answer) = oneshot::channel();
        connection.start(Operation::Write(write), None, ANSWER_MAX, move |done| drop(sender.send(done)));
        let done = answer.await.map_err(|error| error.to_string())?;
        done.result.map_err(|failure| format!("a write failed: {failure:?}"))?;
        latencies.push(u32::try_from(since.elapsed().as_micros()).unwrap_or(u32::MAX));
    }
    Ok(latencies)
}
