//! The load generator: sends pushes to real nodes on schedule.
//!
//! Each push is sent when it is due, whether or not earlier ones were answered, and its latency is measured from that moment. So a slow cluster cannot hide
//! waiting time: a client that waited for each answer would send less while the cluster stalls, and would measure only a few slow answers.

use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::mpsc::{self, Sender};
use std::thread;
use std::time::{Duration, Instant};

use ftqueue::{Answer, Label, Operation, QueueId, Write};
use server::cluster_client::{CLIENTS_MAX, ClusterClient};

use super::measurement::ANSWER_MAX;
use super::scenario::{RATE_MAX, Scenario};

/// The time that the nodes have to elect their first leader.
pub(super) const START_MAX: Duration = Duration::from_secs(60);
/// The shortest pause at rates above [`RATE_MAX`]. A wake-up for each push would take the processors from the nodes.
const PAUSE_AT_HIGH_RATES: Duration = Duration::from_millis(1);

/// Creates so many queues.
///
/// # Errors
/// The cluster has no leader in time, or refuses.
pub(super) fn create_queues(client: &ClusterClient, queues: usize) -> Result<Vec<QueueId>, String> {
    let made = (1..).take(queues).map(|label| {
        let create = Operation::Write(Write::CreateQueue { label: Label(label) });
        match client.submit(create, START_MAX).result {
            Ok(Answer::Qid(qid)) => Ok(qid),
            Err(why) => Err(format!("the nodes have created no queue within {} s: {why}", START_MAX.as_secs())),
            Ok(other) => Err(format!("no queue can be created: the answer is {other:?}")),
        }
    });
    made.collect()
}

/// Opens the sessions of the clients, which must not be part of the measurement. A client opens its session with its first write. This one is refused,
/// because the label is taken.
pub(super) fn open_sessions(client: &ClusterClient) {
    const CLIENTS: usize = 64;
    let (sender, results) = mpsc::channel();
    for _ in 0..CLIENTS {
        let sender = sender.clone();
        let create = Operation::Write(Write::CreateQueue { label: Label(1) });
        client.start(create, None, START_MAX, move |done| drop(sender.send(done)));
    }
    drop(sender);
    results.into_iter().for_each(drop);
}

/// The result of a push. Times count from the first push.
pub(super) struct PushResult {
    pub(super) due: Duration,
    pub(super) sent: Duration,
    pub(super) ended: Duration,
    /// Whether the items were added.
    pub(super) is_success: bool,
}

/// A client, with the number of its pushes that have not ended.
pub(super) struct LoadClient {
    client: ClusterClient,
    in_progress: Arc<AtomicUsize>,
}

impl LoadClient {
    pub(super) fn new(client: ClusterClient) -> LoadClient {
        LoadClient { client, in_progress: Arc::default() }
    }
}

/// The pushes of a turn or a step.
pub(super) struct Load<'a> {
    /// A push goes to the first client that can send it at once. If none can, it waits in one of them.
    pub(super) clients: &'a [LoadClient],
    pub(super) scenario: &'a Scenario,
    pub(super) lasts: Duration,
    pub(super) queues: &'a [QueueId],
    pub(super) started: Instant,
}

impl Load<'_> {
    /// Sends all pushes, unless `must_stop`. Each result goes to `results` as soon as it is known, and the channel closes after the last.
    pub(super) fn run(&self, results: Sender<PushResult>, must_stop: impl Fn() -> bool) {
        let shortest_pause = if self.scenario.pushes_per_s > RATE_MAX { PAUSE_AT_HIGH_RATES } else { Duration::ZERO };
        for push in 0..self.scenario.pushes(self.lasts) {
            let due = self.scenario.due(push);
            if let Some(pause) = due.checked_sub(self.started.elapsed()) {
                thread::sleep(pause.max(shortest_pause));
            }
            if must_stop() {
                return;
            }
            let mut clients = self.clients.iter();
            let free = clients.find(|client| client.in_progress.load(Ordering::Relaxed) < CLIENTS_MAX);
            let LoadClient { client, in_progress } = free.unwrap_or(&self.clients[push % self.clients.len()]);
            in_progress.fetch_add(1, Ordering::Relaxed);
            let (started, results, in_progress) = (self.started, results.clone(), Arc::clone(in_progress));
            let operation = Operation::Write(push_of(self.scenario, self.queues, push));
            let sent = started.elapsed();
            client.start(operation, None, ANSWER_MAX, move |done| {
                in_progress.fetch_sub(1, Ordering::Relaxed);
                // A receiver that has given up needs no result.
                let _ =
                    results.send(PushResult { due, sent, ended: started.elapsed(), is_success: done.result.is_ok() });
            });
        }
    }
}

/// Returns the push with this number. Pushes go to the queues in turn, and every item is different.
pub(super) fn push_of(scenario: &Scenario, queues: &[QueueId], push: usize) -> Write {
    let items = usize::from(scenario.items);
    let first = push * items;
    let items = (first..first + items).map(|item| item as i64).collect();
    Write::push(queues[push % queues.len()], items)
        .unwrap_or_else(|| unreachable!("the scenario was checked, so a push can have its items"))
}
