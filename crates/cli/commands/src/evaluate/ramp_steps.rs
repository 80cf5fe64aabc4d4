//! Measures the steps of a [ramp](super::ramp) on real nodes.

use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::{Duration, Instant};
use std::{iter, process, thread};

use ftqueue::{ITEMS_MAX, QUEUE_ITEMS_MAX, QueueId};
use raft_core::PENDING_REQUESTS_MAX;
use server::cluster_client::{CLIENTS_MAX, ClusterClient};

use super::live::Nodes;
use super::load::{self, Load, LoadClient, PushResult};
use super::measurement::Measurement;
use super::ramp::{ProcessorUse, Step};
use super::scenario::{Cluster, Scenario};
use crate::signals::Signals;

/// The time for answers after the last push of a step was due.
const TAIL: Duration = Duration::from_secs(10);
/// The interval at which a step that waits for answers looks for a signal.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Returns the length of a step in an evaluation whose turns last so long.
pub(super) fn step_length(turn: Duration) -> Duration {
    (turn / 10).clamp(Duration::from_millis(500), Duration::from_secs(5))
}

/// Returns the highest rate at which the items of a step fit into the queues.
pub(super) fn rate_max(step: Duration) -> u32 {
    (ITEMS_MAX as f64 / step.as_secs_f64()) as u32
}

/// A running cluster with its clients. Call [`RampCluster::measure`] for each step, as long as [`RampCluster::has_room`]; then start another one.
pub(super) struct RampCluster {
    /// Together, they can have as many pushes in progress as a leader accepts.
    clients: Vec<LoadClient>,
    nodes: Box<dyn Nodes>,
    cluster: Cluster,
    queues: Vec<QueueId>,
    /// The length of a step.
    lasts: Duration,
    /// The number of items that each queue can still take. It is 0 after a step with a missing answer, whose push would disturb the next step.
    room: usize,
}

impl RampCluster {
    /// Starts the nodes, and waits until they have created the queues.
    ///
    /// # Errors
    /// The nodes do not start, or no queue can be created.
    pub(super) fn start(mut nodes: Box<dyn Nodes>, cluster: Cluster, lasts: Duration) -> Result<RampCluster, String> {
        nodes.start()?;
        let config = nodes.config();
        let clients = iter::repeat_with(|| ClusterClient::open(&config, Box::new(|_| {})));
        let clients: Vec<ClusterClient> = clients.take(PENDING_REQUESTS_MAX / CLIENTS_MAX).collect::<Result<_, _>>()?;
        let queues = load::create_queues(&clients[0], ITEMS_MAX / QUEUE_ITEMS_MAX)?;
        load::open_sessions(&clients[0]);
        Ok(RampCluster {
            clients: clients.into_iter().map(LoadClient::new).collect(),
            nodes,
            cluster,
            queues,
            lasts,
            room: QUEUE_ITEMS_MAX,
        })
    }

    /// Reports whether the queues can take the items of a step at this rate.
    pub(super) fn has_room(&self, rate: u32) -> bool {
        self.items_for_each_queue(&Scenario::of(self.cluster, rate)) <= self.room
    }

    fn items_for_each_queue(&self, scenario: &Scenario) -> usize {
        scenario.pushes(self.lasts).div_ceil(self.queues.len())
    }

    /// Pushes at this rate, and waits for the answers. Returns `None` after a signal.
    pub(super) fn measure(&mut self, rate: u32, signals: &Signals) -> Option<Step> {
        let scenario = Scenario::of(self.cluster, rate);
        let before = self.processor_times();
        let started = Instant::now();
        let load =
            Load { clients: &self.clients, scenario: &scenario, lasts: self.lasts, queues: &self.queues, started };
        let (results, received) = mpsc::channel();
        let must_stop = || signals.received() || started.elapsed() > self.lasts + TAIL;
        load.run(results, must_stop);
        let mut pushes: Vec<PushResult> = Vec::new();
        while !must_stop() {
            match received.recv_timeout(POLL_INTERVAL) {
                Ok(push) => pushes.push(push),
                Err(RecvTimeoutError::Timeout) => {}
                Err(RecvTimeoutError::Disconnected) => break,
            }
        }
        let took = started.elapsed();
        let times = before.zip(self.processor_times());
        let step = Step {
            processors: times.and_then(|(before, after)| after.since(&before, took)),
            ..step_of(&scenario, self.lasts, &pushes)
        };
        self.room = match step.unanswered {
            0 => self.room.saturating_sub(self.items_for_each_queue(&scenario)),
            _ => 0,
        };
        (!signals.received()).then_some(step)
    }

    fn processor_times(&self) -> Option<ProcessorTimes> {
        let nodes = self.nodes.config().members().into_iter();
        let nodes = nodes.map(|id| os::usage(self.nodes.process(id)?).processor);
        Some(ProcessorTimes {
            nodes: nodes.collect::<Option<_>>()?,
            load_generator: os::usage(process::id()).processor?,
            machine: os::processor_ticks(),
        })
    }
}

/// The processor time that was used so far.
struct ProcessorTimes {
    nodes: Vec<Duration>,
    load_generator: Duration,
    machine: Option<os::ProcessorTicks>,
}

impl ProcessorTimes {
    /// Returns the use since `before`, which was `took` ago.
    fn since(&self, before: &ProcessorTimes, took: Duration) -> Option<ProcessorUse> {
        let busy = |(now, before): (&Duration, &Duration)| now.saturating_sub(*before).div_duration_f64(took);
        let available: usize = thread::available_parallelism().ok()?.into();
        let nodes = self.nodes.iter().zip(&before.nodes).map(busy);
        let all_nodes: f64 = nodes.clone().sum();
        let load_generator = busy((&self.load_generator, &before.load_generator));
        let ticks = self.machine.zip(before.machine);
        let machine = ticks.map_or(0.0, |(now, before)| now.busy_since(before) / 100.0 * available as f64);
        Some(ProcessorUse {
            available,
            load_generator,
            all_nodes,
            busiest_node: nodes.fold(0.0, f64::max),
            other_programs: (machine - all_nodes - load_generator).max(0.0),
        })
    }
}

/// Returns the figures of a step in which these pushes have ended.
fn step_of(scenario: &Scenario, lasts: Duration, pushes: &[PushResult]) -> Step {
    let mut measured = Measurement::new(lasts, scenario.pushes_per_s);
    for push in pushes.iter().filter(|push| push.is_success) {
        measured.add_answer(push.due, push.ended);
    }
    let mut late: Vec<Duration> = pushes.iter().map(|push| push.sent.saturating_sub(push.due)).collect();
    late.sort_unstable();
    Step {
        pushes_per_s: scenario.pushes_per_s,
        answers_per_s: measured.answers_per_s(),
        p50_ms: measured.percentile_ms(50.0),
        p99_ms: measured.percentile_ms(99.0),
        unanswered: scenario.pushes(lasts) as u64 - measured.latencies.len(),
        sent_late_ms: late.get(late.len() * 99 / 100).map_or(0.0, |late| late.as_secs_f64() * 1e3),
        processors: None,
    }
}

#[cfg(test)]
mod tests {
    use server::config::StorageKind;

    use super::*;

    const CLUSTER: Cluster = Cluster { nodes: 3, storage: StorageKind::Log };

    #[test]
    fn the_fastest_step_of_any_length_fits_into_the_queues() {
        for seconds in 1..=600 {
            let step = step_length(Duration::from_secs(seconds));
            assert!(Scenario::of(CLUSTER, rate_max(step)).pushes(step) <= ITEMS_MAX, "{seconds}");
        }
    }

    #[test]
    fn a_cluster_that_falls_behind_has_its_own_rate_and_not_the_offered_one() {
        let (scenario, lasts) = (Scenario::of(CLUSTER, 1_000), Duration::from_secs(1));
        // It needs 2 ms for each push, and never answers the last ten.
        let pushes = (0..990).map(|push| PushResult {
            due: scenario.due(push),
            sent: scenario.due(push) + Duration::from_millis(1),
            ended: Duration::from_millis(2 * (push as u64 + 1)),
            is_success: true,
        });
        let step = step_of(&scenario, lasts, &pushes.collect::<Vec<_>>());
        assert_eq!((step.answers_per_s.round(), step.unanswered), (500.0, 10));
        assert_eq!((step.sent_late_ms, step.keeps_up()), (1.0, false));
    }
}
