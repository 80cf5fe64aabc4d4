//! Measures one turn of real nodes, in processes or containers.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, mpsc};
use std::thread;
use std::time::{Duration, Instant};

use raft_core::NodeId;
use server::cluster_client::{ClusterClient, ClusterEvent};
use server::config::ClusterConfig;
use ureq::Agent;

use super::load::{Load, LoadClient, PushResult, START_MAX, create_queues, open_sessions};
use super::measurement::{ANSWER_MAX, Counts, Measurement};
use super::scenario::Scenario;
use crate::signals::Signals;

/// The interval at which the state of the cluster is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(5);

/// The nodes of a measured cluster. They stop when this value is dropped.
pub(super) trait Nodes {
    /// Returns the configuration with which this process reaches the nodes.
    fn config(&self) -> Arc<ClusterConfig>;
    /// Starts all nodes.
    ///
    /// # Errors
    /// They cannot be started.
    fn start(&mut self) -> Result<(), String>;
    /// Reports whether the nodes start so fast that the first election can be measured from the start.
    fn starts_fast(&self) -> bool {
        true
    }
    /// Returns the process id of a node on this machine, if it runs.
    fn process(&self, id: NodeId) -> Option<u32>;
    /// Kills a node.
    ///
    /// # Errors
    /// It cannot be killed.
    fn kill(&mut self, id: NodeId) -> Result<(), String>;
}

/// The events that the client received, with their times.
type Events = Arc<Mutex<Vec<(Instant, ClusterEvent)>>>;

/// Measures one turn.
///
/// 1. Starts the nodes, and waits for a leader.
/// 2. Creates the queues, and opens the sessions of the clients.
/// 3. Pushes for the time `lasts`. Kills the leader after half of it, if the scenario says so.
/// 4. Compares the counters of the nodes with those before the pushes.
///
/// Returns `None` after a signal, because an incomplete measurement is worthless.
///
/// # Errors
/// The nodes do not start, or no queue can be created.
pub(super) fn measure(
    nodes: &mut dyn Nodes,
    scenario: &Scenario,
    lasts: Duration,
    signals: &Signals,
) -> Result<Option<Measurement>, String> {
    let config = nodes.config();
    let agent: Agent = Agent::config_builder().timeout_global(Some(ANSWER_MAX)).build().into();
    let count = |id| counts_of(&agent, &config, id);
    let started = Instant::now();
    nodes.start()?;
    let mut turn = Measurement::new(lasts, scenario.pushes_per_s);
    let first_leader = first_leader(&config, &count, started)?;
    turn.first_leader = nodes.starts_fast().then_some(first_leader);
    let events = Events::default();
    let received = Arc::clone(&events);
    let client =
        ClusterClient::open(&config, Box::new(move |event| lock(&received).push((Instant::now(), event.clone()))))?;
    let queues = create_queues(&client, scenario.queues(lasts))?;
    open_sessions(&client);
    let mut before = Counts::default();
    let mut of_killed = Counts::default();
    for id in config.members() {
        before.add(&all_counts(nodes, id, &count));
    }
    let ticks = os::processor_ticks();
    let (results, received) = mpsc::channel();
    let started_load = Instant::now();
    let stops = AtomicBool::new(false);
    let load = Load { clients: &[LoadClient::new(client)], scenario, lasts, queues: &queues, started: started_load };
    let mut supervise = || {
        let mut killed = None;
        while started_load.elapsed() < lasts && !signals.received() {
            if scenario.leader_dies && killed.is_none() && started_load.elapsed() >= lasts / 2 {
                let leader = leader(&events).ok_or("there is no leader to kill")?;
                of_killed = all_counts(nodes, leader, &count);
                nodes.kill(leader)?;
                killed = Some((disconnected_at(&events, leader), leader));
            }
            thread::sleep(POLL_INTERVAL);
        }
        Ok::<_, String>(killed)
    };
    let killed = thread::scope(|scope| {
        scope.spawn(|| load.run(results, || stops.load(Ordering::Relaxed)));
        let supervised = supervise();
        stops.store(supervised.is_err() || signals.received(), Ordering::Relaxed);
        supervised
    })?;
    turn.stolen = ticks.zip(os::processor_ticks()).map(|(before, after)| after.stolen_since(before));
    if signals.received() {
        return Ok(None);
    }
    // The channel closes when the last push has ended.
    let results: Vec<PushResult> = received.into_iter().collect();
    turn.unanswered = results.iter().filter(|push| !push.is_success).count() as u64;
    let successes = results.iter().filter(|push| push.is_success);
    successes.clone().for_each(|push| turn.add_answer(push.due, push.ended));
    let mut after = of_killed;
    for id in config.members() {
        if killed.is_none_or(|(_, killed)| killed != id) {
            after.add(&all_counts(nodes, id, &count));
        }
    }
    turn.counts = after.since(&before);
    if let Some((at, _)) = killed {
        let events = lock(&events);
        let mut leaders = events.iter().filter(|(_, event)| matches!(event, ClusterEvent::NewLeader(..)));
        let next = leaders.find(|(when, _)| *when > at);
        turn.next_leader = next.map(|(when, _)| when.duration_since(at));
        let after = successes.filter(|push| started_load + push.due >= at);
        turn.next_answer = after.map(|push| (started_load + push.ended).duration_since(at)).min();
    }
    Ok(Some(turn))
}

fn lock(events: &Events) -> MutexGuard<'_, Vec<(Instant, ClusterEvent)>> {
    events.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the latest leader.
fn leader(events: &Events) -> Option<NodeId> {
    lock(events).iter().rev().find_map(|(_, event)| match event {
        ClusterEvent::NewLeader(id, _) => Some(*id),
        ClusterEvent::Disconnected(..) => None,
    })
}

/// Returns the time at which the connection to a killed node broke. If the client does not notice that within a second, returns the time of this call.
fn disconnected_at(events: &Events, id: NodeId) -> Instant {
    let since = Instant::now();
    while since.elapsed() < Duration::from_secs(1) {
        let events = lock(events);
        let disconnected =
            events.iter().rev().find(|(_, event)| matches!(event, ClusterEvent::Disconnected(node, _) if *node == id));
        if let Some((at, _)) = disconnected {
            return *at;
        }
        drop(events);
        thread::sleep(POLL_INTERVAL);
    }
    since
}

/// Waits until a node is the leader. Returns the time since `started`.
fn first_leader(
    config: &ClusterConfig,
    count: &dyn Fn(NodeId) -> Option<(Counts, bool)>,
    started: Instant,
) -> Result<Duration, String> {
    while started.elapsed() < START_MAX {
        if config.members().into_iter().any(|id| count(id).is_some_and(|(_, is_leader)| is_leader)) {
            return Ok(started.elapsed());
        }
        thread::sleep(POLL_INTERVAL);
    }
    Err(format!("no leader was elected within {} s", START_MAX.as_secs()))
}

/// Returns everything that a node has done since its start, by its own counters and by those of the system.
fn all_counts(nodes: &dyn Nodes, id: NodeId, count: &dyn Fn(NodeId) -> Option<(Counts, bool)>) -> Counts {
    let mut counts = count(id).map_or_else(Counts::default, |(counts, _)| counts);
    if let Some(process) = nodes.process(id) {
        let usage = os::usage(process);
        counts.disk_bytes = usage.disk_bytes;
        counts.processor = usage.processor;
        counts.memory_bytes = usage.peak_memory_bytes;
    }
    counts
}

/// Reads the metrics of a node. Returns its counters, and whether it is the leader.
fn counts_of(agent: &Agent, config: &ClusterConfig, id: NodeId) -> Option<(Counts, bool)> {
    let node = config.member(id).ok()?;
    let mut answer = agent.get(format!("http://{}:{}/metrics", node.host, node.port)).call().ok()?;
    Some(parse_metrics(&answer.body_mut().read_to_string().ok()?))
}

fn parse_metrics(metrics: &str) -> (Counts, bool) {
    let mut messages = BTreeMap::new();
    let mut others = BTreeMap::new();
    for line in metrics.lines().filter(|line| !line.starts_with('#')) {
        let Some((name, Ok(value))) = line.rsplit_once(' ').map(|(name, value)| (name, value.parse::<u64>())) else {
            continue;
        };
        let kind = name.strip_prefix("ftqueue_messages_sent_total{kind=\"");
        match kind.and_then(|kind| kind.strip_suffix("\"}")) {
            Some(kind) => drop(messages.insert(kind.to_owned(), value)),
            None => drop(others.insert(name, value)),
        }
    }
    let of = |name| others.get(name).copied().unwrap_or(0);
    let counts = Counts {
        messages,
        lost: of("ftqueue_messages_lost_total") + of("ftqueue_messages_dropped_total"),
        wire_bytes: of("ftqueue_bytes_sent_total"),
        ..Counts::default()
    };
    (counts, of("ftqueue_leads") == 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_are_parsed() {
        let (counts, is_leader) = parse_metrics(
            "# TYPE ftqueue_leads gauge\nftqueue_leads 1\nftqueue_messages_sent_total{kind=\"heartbeat\"} 12\n\
             ftqueue_messages_lost_total 3\nftqueue_messages_dropped_total 1\nftqueue_bytes_sent_total 900\n# EOF\n",
        );
        assert!(is_leader);
        assert_eq!((counts.messages["heartbeat"], counts.lost, counts.wire_bytes), (12, 4, 900));
    }
}
