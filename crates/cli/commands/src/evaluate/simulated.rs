//! Measures one turn in the simulator. The figures are the same on every machine, to the last digit.
//!
//! As for real nodes, each push is due at a fixed time, and its latency is measured from that moment.

use std::collections::{BTreeMap, VecDeque};
use std::time::Duration;

use ftqueue::{Label, Operation, QueueId, Write};
use netem::Fate;
use node::ActivityLine;
use node::protocol::NodeEvent;
use raft_core::{COMPACT_AFTER_ENTRIES, Event, Instant, NodeId, Rules, Timing};
use sim::{Fault, FaultKinds, FaultSpec, Progress, Settings, UnflushedTail, run_observed};
use trace::RunEventKind;

use super::load::push_of;
use super::measurement::Measurement;
use super::scenario::Scenario;

/// The shortest delay of a link, in microseconds: a local network. The report mentions these values.
const DELAY_US: u64 = 100;
/// The additional delay varies from 0 to this, in microseconds.
const JITTER_US: u64 = 100;
/// The shortest and the longest flush, in microseconds: an SSD.
const FLUSH_US: (u64, u64) = (500, 1_500);
/// The number of clients. Each has one push in progress, so these are enough for a second without a leader.
const CLIENTS: u16 = 400;
/// When the queues are created.
const QUEUES_AT: Instant = Instant(1_500_000);
/// When the clients start to open their sessions.
const SESSIONS_AT: Instant = Instant(1_600_000);
/// When the first push is due.
const LOAD_AT: Instant = Instant(2_000_000);
/// The time for answers after the last push.
const TAIL: Duration = Duration::from_secs(2);

/// Describes the simulated network and disks, for the report.
pub(super) fn conditions() -> String {
    format!(
        "Messages take {DELAY_US} to {} µs, and flushes {} to {} µs, whatever their size. The storage is a log file",
        DELAY_US + JITTER_US,
        FLUSH_US.0,
        FLUSH_US.1
    )
}

/// Returns the simulation of a scenario with this seed.
pub(super) fn run_of(scenario: &Scenario, lasts: Duration, seed: u64) -> sim::Scenario {
    let micros = |duration: Duration| u64::try_from(duration.as_micros()).unwrap_or(u64::MAX);
    let queues: Vec<QueueId> = (1..).take(scenario.queues(lasts)).map(QueueId).collect();
    let creations = (1..).take(queues.len()).map(|label| {
        let create = Operation::Write(Write::CreateQueue { label: Label(label) });
        (QUEUES_AT, 0, create)
    });
    // A client opens its session with its first write. This one is refused, because the label is taken, and is over before the load starts.
    let sessions = (1..CLIENTS).map(|client| {
        let create = Operation::Write(Write::CreateQueue { label: Label(1) });
        (Instant(SESSIONS_AT.0 + u64::from(client) * 500), client, create)
    });
    let pushes = (0..scenario.pushes(lasts)).map(|push| {
        let at = Instant(LOAD_AT.0 + micros(scenario.due(push)));
        let client = 1 + (push % usize::from(CLIENTS - 1)) as u16;
        (at, client, Operation::Write(push_of(scenario, &queues, push)))
    });
    let crash = scenario.leader_dies.then(|| Fault {
        at: Instant(LOAD_AT.0 + micros(lasts / 2)),
        lasts: raft_core::Duration(micros(lasts + TAIL)),
        what: FaultSpec::LeaderCrash { tail: UnflushedTail::Lost },
    });
    sim::Scenario {
        settings: Settings {
            features: raft_core::Features::default(),
            priorities: Vec::new(),
            spares: 0,
            wipes: sim::Wipes::OfMinority,
            lost_disk: raft_core::EmptyDisk::Wiped,
            connections_close: false,
            histories: sim::Histories::One,
            founders_stand: false,
            checks_liveness: false,
            runs_to_harm: false,
            checks_all_running: false,
            timeouts_spared: 0,
            revision: raft_core::Revision::default(),
            edits: Default::default(),
            seed,
            nodes: scenario.nodes,
            timing: Timing::default(),
            delay_us: DELAY_US,
            jitter_us: JITTER_US,
            flush_us: FLUSH_US,
            clients: CLIENTS,
            clients_are_told: true,
            queues: queues.len() as u16,
            rate: scenario.pushes_per_s,
            duration: raft_core::Duration(LOAD_AT.0 + micros(lasts + TAIL)),
            faults: FaultKinds::default(),
            fault_interval: raft_core::Duration(1_000_000),
            rules: Rules::default(),
            compact_after: COMPACT_AFTER_ENTRIES,
        },
        faults: crash.into_iter().collect(),
        operations: creations.chain(sessions).chain(pushes).collect(),
        moves: Vec::new(),
    }
}

/// Simulates a run that [`run_of`] returned, and measures it.
///
/// # Errors
/// The run violated a guarantee.
pub(super) fn measure(run: &sim::Scenario, lasts: Duration) -> Result<Measurement, String> {
    let mut meter = Meter::new(run, lasts);
    let (mut before, mut after) = (0, 0);
    let end = run.settings.duration.0;
    let progress = |progress: Progress| {
        if progress.now <= LOAD_AT {
            before = progress.sent_bytes;
        } else if progress.now <= Instant(end - TAIL.as_micros() as u64) {
            after = progress.sent_bytes;
        }
        // After the load, the simulator would empty all queues. That is not measured.
        progress.now.0 < end
    };
    let outcome = run_observed(run, progress, |event| meter.handle(event.at, &event.what));
    if let Some(violation) = outcome.violation {
        return Err(format!("the simulated run violated a guarantee: {violation}"));
    }
    let mut turn = meter.turn;
    turn.counts.wire_bytes = after.saturating_sub(before);
    turn.unanswered = meter.pushes - turn.latencies.len();
    Ok(turn)
}

/// Returns the log of each node, with the same lines as real nodes write.
pub(super) fn logs(run: &sim::Scenario) -> BTreeMap<NodeId, String> {
    let mut logs: BTreeMap<NodeId, String> = BTreeMap::new();
    let end = run.settings.duration;
    let on_event = |event: trace::RunEvent| {
        if let RunEventKind::Reported { node, event: reported } = &event.what
            && !reported.is_routine()
        {
            let (at, node) = (event.at, *node);
            let line = ActivityLine { at, node, event: reported };
            *logs.entry(node).or_default() += &format!("{line}\n");
        }
    };
    run_observed(run, |progress| progress.now.0 < end.0, on_event);
    logs
}

/// Calculates the measurements from the events of a run. Times count from the first push.
struct Meter {
    turn: Measurement,
    /// The number of pushes in the run.
    pushes: u64,
    /// By client: when its next pushes are due.
    due: BTreeMap<u16, VecDeque<Duration>>,
    /// By call: when the push was due.
    in_progress: BTreeMap<u64, Duration>,
    /// The nodes that have crashed.
    down: Vec<NodeId>,
    /// When the leader crashed.
    crashed_at: Option<Instant>,
}

/// Returns the time since the first push was due.
fn since_load(at: Instant) -> Duration {
    Duration::from_micros(at.0.saturating_sub(LOAD_AT.0))
}

impl Meter {
    fn new(run: &sim::Scenario, lasts: Duration) -> Meter {
        let mut due: BTreeMap<u16, VecDeque<Duration>> = BTreeMap::new();
        let pushes = run.operations.iter().filter(|(at, ..)| *at >= LOAD_AT);
        for (at, client, _) in pushes.clone() {
            due.entry(*client).or_default().push_back(since_load(*at));
        }
        let mut turn = Measurement::new(lasts, run.settings.rate);
        turn.counts.disk_bytes = Some(0);
        Meter {
            turn,
            pushes: pushes.count() as u64,
            due,
            in_progress: BTreeMap::new(),
            down: Vec::new(),
            crashed_at: None,
        }
    }

    fn handle(&mut self, at: Instant, what: &RunEventKind) {
        let is_counted = at >= LOAD_AT && since_load(at) < self.turn.lasted;
        match what {
            RunEventKind::Reported { event: NodeEvent::Raft(Event::BecameLeader { .. }), .. } => {
                match self.crashed_at {
                    None => drop(self.turn.first_leader.get_or_insert(Duration::from_micros(at.0))),
                    Some(crashed) => {
                        let after = Duration::from_micros(at.since(crashed).0);
                        self.turn.next_leader.get_or_insert(after);
                    }
                }
            }
            RunEventKind::Reported { event: NodeEvent::Sent { to, summary, fate, .. }, .. } if is_counted => {
                let counts = &mut self.turn.counts;
                *counts.messages.entry(summary.kind().to_owned()).or_default() += 1;
                counts.lost += u64::from(!matches!(fate, Fate::Arrives { .. }) || self.down.contains(to));
            }
            RunEventKind::Reported { event: NodeEvent::Synced { bytes, .. }, .. } if is_counted => {
                let written = self.turn.counts.disk_bytes.unwrap_or(0);
                self.turn.counts.disk_bytes = Some(written + bytes);
            }
            RunEventKind::Crashed { node } => {
                self.down.push(*node);
                self.crashed_at.get_or_insert(at);
            }
            RunEventKind::Invoked { client, call, operation: Operation::Write(write) } if write.pushes().is_some() => {
                if let Some(due) = self.due.get_mut(client).and_then(VecDeque::pop_front) {
                    self.in_progress.insert(call.0, due);
                }
            }
            RunEventKind::Returned { call, result: Ok(_), .. } => {
                if let Some(due) = self.in_progress.remove(&call.0) {
                    self.turn.add_answer(due, since_load(at));
                    if let Some(crashed) = self.crashed_at.filter(|crashed| due >= since_load(*crashed)) {
                        let after = Duration::from_micros(at.since(crashed).0);
                        self.turn.next_answer.get_or_insert(after);
                    }
                }
            }
            _ => {}
        }
    }
}
