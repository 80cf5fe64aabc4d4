//! Pushes and pops at a fixed rate. A tenth of the operations are pushes over HTTPS with an `Idempotency-Key`.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, mpsc};
use std::thread::{self, Scope};
use std::time::{Duration, Instant};

use ftqueue::{Answer, Operation, QueueError, QueueId, Write};
use node::client::Failure;
use raft_core::NodeId;
use server::cluster_client::ClusterClient;
use test_kit::waiting::{eventually, wait_until};

use super::deployment::Deployment;
use super::https::Connection;
use super::ledger::Ledger;
use crate::servers::PATIENCE;

/// The number of operations a second.
pub(super) const RATE: u64 = 500;
/// The time between two pushes over HTTPS to each of the five nodes.
const HTTP_INTERVAL: Duration = Duration::from_millis(100);
/// The other operations start in groups, which takes less processor time.
const GROUP: u64 = 9;
const GROUP_INTERVAL: Duration = Duration::from_millis(20);
/// The number of these operations in progress from which further ones wait.
const IN_PROGRESS_MAX: u64 = 256;
/// The number of items that pops leave in the queue.
const QUEUE_LENGTH: usize = 1_000;
/// One in so many pushes over HTTPS is repeated at another node, as if its answer was lost.
const REPEATED: u32 = 10;

/// The clients of one part of the run.
pub(super) struct Load<'a> {
    deployment: &'a Deployment,
    client: ClusterClient,
    qid: QueueId,
    ledger: Arc<Mutex<Ledger>>,
    in_progress: Arc<AtomicU64>,
    is_popping: AtomicBool,
}

impl Load<'_> {
    pub(super) fn new(deployment: &Deployment, qid: QueueId, first_item: i64) -> Load<'_> {
        Load {
            deployment,
            client: deployment.client(),
            qid,
            ledger: Arc::new(Mutex::new(Ledger::new(first_item))),
            in_progress: Arc::default(),
            is_popping: AtomicBool::new(true),
        }
    }

    pub(super) fn ledger(&self) -> MutexGuard<'_, Ledger> {
        self.ledger.lock().unwrap()
    }

    /// Starts the clients. After `is_over`, they end when all their operations are answered.
    pub(super) fn start<'scope>(&'scope self, scope: &'scope Scope<'scope, '_>, is_over: &'scope AtomicBool) {
        scope.spawn(|| {
            let mut pops = 0;
            every(GROUP_INTERVAL, is_over, |_| {
                self.wait_for_answers(IN_PROGRESS_MAX);
                (0..GROUP).for_each(|_| self.submit(&mut pops));
            });
            self.wait_for_answers(0);
        });
        for (position, _) in self.deployment.config.nodes.iter().enumerate() {
            scope.spawn(move || {
                let mut connections = BTreeMap::new();
                every(HTTP_INTERVAL, is_over, |round| {
                    let item = self.ledger().new_item();
                    self.post(&mut connections, position, item);
                    self.ledger().pushed(item);
                    if round % REPEATED == 0 {
                        self.post(&mut connections, position + 1, item);
                    }
                });
            });
        }
    }

    pub(super) fn stop_popping(&self) {
        self.is_popping.store(false, Ordering::Relaxed);
    }

    /// Waits until so many more operations are answered.
    pub(super) fn wait_for_more(&self, count: u64) {
        let wanted = self.ledger().answered + count;
        wait_until("more answers", || self.ledger().answered >= wanted);
    }

    /// Empties the queue, and returns its items.
    pub(super) fn drain(&self) -> Vec<i64> {
        let (mut items, mut is_empty) = (Vec::new(), false);
        wait_until("the queue is empty", || {
            let (sender, results) = mpsc::channel();
            for sender in vec![sender; IN_PROGRESS_MAX as usize] {
                let pop = Operation::Write(Write::Pop { qid: self.qid });
                self.client.start(pop, None, PATIENCE, move |done| drop(sender.send(done)));
            }
            for _ in 0..IN_PROGRESS_MAX {
                match results.recv_timeout(2 * PATIENCE).unwrap().result {
                    Ok(Answer::Item(item)) => items.push(item),
                    Err(Failure::Queue(QueueError::Empty)) => is_empty = true,
                    other => panic!("pop: {other:?}"),
                }
            }
            is_empty
        });
        items
    }

    fn wait_for_answers(&self, left: u64) {
        eventually(2 * PATIENCE, "answers", || (self.in_progress.load(Ordering::SeqCst) <= left).then_some(()));
    }

    fn submit(&self, pops: &mut usize) {
        let (qid, submitted) = (self.qid, Instant::now());
        let is_pop = self.is_popping.load(Ordering::Relaxed) && self.ledger().pushes() > *pops + QUEUE_LENGTH;
        *pops += usize::from(is_pop);
        let item = (!is_pop).then(|| self.ledger().new_item());
        let write = item.map_or(Write::Pop { qid }, |item| Write::Push { qid, item });
        let (ledger, in_progress) = (Arc::clone(&self.ledger), Arc::clone(&self.in_progress));
        in_progress.fetch_add(1, Ordering::SeqCst);
        self.client.start(Operation::Write(write), None, PATIENCE, move |done| {
            let mut ledger = ledger.lock().unwrap();
            match (item, done.result) {
                (Some(item), Ok(Answer::Pushed)) => ledger.pushed(item),
                (None, Ok(Answer::Item(item))) => ledger.popped(item, submitted),
                (_, other) => ledger.wrong.push(format!("{:?} was answered with {other:?}", done.operation)),
            }
            in_progress.fetch_sub(1, Ordering::SeqCst);
        });
    }

    /// Sends a push to one node after the other, always with the same key, until one acknowledges it.
    fn post(&self, connections: &mut BTreeMap<NodeId, Connection>, first: usize, item: i64) {
        let Deployment { config, authority } = self.deployment;
        let (path, body) = (format!("/v1/queues/{}/items", self.qid.0), format!("{{\"items\": [{item}]}}"));
        let mut nodes = config.nodes.iter().cycle().skip(first);
        eventually(PATIENCE, "an answer over HTTPS", || {
            let id = nodes.next()?.id;
            let mut connection = connections.remove(&id).or_else(|| authority.connect(config, id).ok())?;
            let (status, answer) = connection.post(&path, &format!("\"item-{item}\""), &body).ok()?;
            connections.insert(id, connection);
            assert!([201, 503, 504].contains(&status), "push {item}: {status} {answer}");
            (status == 201).then_some(())
        });
    }
}

/// Calls `work` at this interval until `is_over`. After a delay, it catches up.
fn every(interval: Duration, is_over: &AtomicBool, mut work: impl FnMut(u32)) {
    let started = Instant::now();
    for round in (0..).take_while(|_| !is_over.load(Ordering::Relaxed)) {
        thread::sleep((interval * round).saturating_sub(started.elapsed()));
        work(round);
    }
}
