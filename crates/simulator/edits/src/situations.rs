//! Ordinary trouble, after which a running majority must commit. The simplest comes first, so the first stall names its condition.

use ftqueue::{Label, Operation, QueueId, Write};
use node::protocol::NodeEvent;
use raft_core::{Duration, Edits, Features, Instant, NodeId, Timing};
use sim::{Fault, FaultSpec, RunOutcome, Scenario, UnflushedTail};
use trace::RunEventKind;

/// The time with faults and calls, in milliseconds.
const LASTS_MS: u64 = 3_000;
/// A fault that lasts so long is still there when the majority must commit.
const FOR_GOOD: u64 = LASTS_MS;
/// Each situation is tried with so many seeds, because timers decide who leads.
const SEEDS: u64 = 3;

/// Trouble in clusters of some sizes.
pub(crate) struct Situation {
    /// The end of the sentence "A majority gets nothing done …".
    pub(crate) condition: &'static str,
    sizes: &'static [u8],
    /// Each fault, with its beginning and its length in milliseconds.
    faults: &'static [(u64, u64, FaultSpec)],
    snapshot_after: u64,
}

pub(crate) const fn crash(node: u8) -> FaultSpec {
    FaultSpec::Crash { node: NodeId(node), tail: UnflushedTail::Lost }
}

pub(crate) const LEADER_CRASH: FaultSpec = FaultSpec::LeaderCrash { tail: UnflushedTail::Lost };
const LEADER_CUT: FaultSpec = FaultSpec::LeaderCut { hears: false, is_heard: false };

const fn situation(
    condition: &'static str,
    sizes: &'static [u8],
    faults: &'static [(u64, u64, FaultSpec)],
) -> Situation {
    Situation { condition, sizes, faults, snapshot_after: u64::MAX }
}

pub(crate) const SITUATIONS: [Situation; 10] = [
    situation("even without a fault", &[3, 4, 5], &[]),
    situation("when one node is down", &[3, 4, 5], &[(0, FOR_GOOD, crash(3))]),
    situation("when two of five nodes are down", &[5], &[(0, FOR_GOOD, crash(4)), (0, FOR_GOOD, crash(5))]),
    situation("after the leader has crashed and started again", &[3, 5], &[(1_510, 700, LEADER_CRASH)]),
    situation("when the leader is down", &[3, 4, 5], &[(1_510, FOR_GOOD, LEADER_CRASH)]),
    situation(
        "after all nodes have crashed and started again",
        &[3, 5],
        &[(1_510, 200, FaultSpec::RestartAll { tail: UnflushedTail::Lost })],
    ),
    situation("after messages were lost", &[3, 5], &[(1_000, 1_000, FaultSpec::Drop { per_mille: 400 })]),
    situation(
        "when it needs a node that has missed entries",
        &[3],
        &[(1_000, 1_000, crash(3)), (2_000, FOR_GOOD, crash(1))],
    ),
    situation(
        "when it needs an old leader that has other entries",
        &[3],
        &[(1_000, 1_000, LEADER_CUT), (1_990, FOR_GOOD, LEADER_CRASH)],
    ),
    Situation {
        snapshot_after: 2,
        ..situation(
            "when it needs a node that must get a snapshot",
            &[3],
            &[(1_000, 1_000, crash(3)), (2_000, FOR_GOOD, crash(1))],
        )
    },
];

/// Returns a run whose timers, links and disks are those of an ordinary day, and whose majority must commit in the end.
pub(crate) fn with_ordinary_timers(mut run: Scenario, seed: u64) -> Scenario {
    let settings = &mut run.settings;
    (settings.seed, settings.timing) = (seed, Timing::default());
    (settings.delay_us, settings.jitter_us, settings.flush_us) = (4_000, 2_000, (1_000, 2_000));
    (settings.clients, settings.queues, settings.checks_liveness) = (2, 1, true);
    run
}

impl Situation {
    /// Returns its condition for a stall of so many nodes. It names them if a smaller cluster has had none.
    pub(crate) fn condition_with(&self, nodes: u8) -> String {
        let condition = self.condition;
        match self.sizes[0] == nodes {
            true => condition.to_owned(),
            false => format!("{condition}, in a cluster of {nodes} nodes"),
        }
    }

    /// Returns its runs. If an edit makes the timeouts longer, everything happens that much later.
    pub(crate) fn runs(&self, edits: &Edits) -> impl Iterator<Item = Scenario> {
        let cases = self.sizes.iter().flat_map(|nodes| (0..SEEDS).map(|seed| (*nodes, seed)));
        cases.map(|(nodes, seed)| {
            let mut run = with_ordinary_timers(Scenario::for_moves(nodes, Features::NONE, None).edited(edits), seed);
            let settings = &mut run.settings;
            settings.compact_after = self.snapshot_after;
            let slowness = settings.longest_timeout().0.div_ceil(settings.timing.election_max.0);
            let time = |ms: u64| Duration::from_millis(ms * slowness);
            settings.duration = time(LASTS_MS);
            let fault = |&(at, lasts, what): &_| Fault { at: Instant(time(at).0 + 1), lasts: time(lasts), what };
            run.faults = self.faults.iter().map(fault).collect();
            let call = |(number, ms): (u16, u64)| {
                let write = match number {
                    0 => Write::CreateQueue { label: Label(1) },
                    _ => Write::Push { qid: QueueId(1), item: 10 + i64::from(number) },
                };
                (Instant(time(ms).0), number, Operation::Write(write))
            };
            run.operations = (0..).zip((600..LASTS_MS).step_by(100)).map(call).collect();
            run
        })
    }
}

/// What the runs of one situation take.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cost {
    /// The number of runs.
    pub runs: u64,
    /// The number of calls that began.
    pub calls: u64,
    /// The time from their beginnings to their answers, or to the end of their run.
    pub waited: Duration,
    /// The number of messages between nodes, heartbeats included.
    pub messages: u64,
}

impl Cost {
    /// Returns how long a call waits on average, in milliseconds.
    pub fn wait_ms(&self) -> f64 {
        self.waited.as_millis_f64() / self.calls.max(1) as f64
    }

    /// Returns the number of messages of an average run.
    pub fn messages_a_run(&self) -> u64 {
        self.messages / self.runs.max(1)
    }

    /// Carries out a run, and adds what it takes up to the end of its calls.
    pub(crate) fn add_run(&mut self, scenario: &Scenario, goes_on: &mut dyn FnMut() -> bool) -> RunOutcome {
        let (end, mut open) = (Instant(scenario.settings.duration.0), Vec::new());
        let outcome = sim::run_observed(
            scenario,
            |_| goes_on(),
            |event| match event.what {
                _ if event.at > end => {}
                RunEventKind::Reported { event: NodeEvent::Sent { .. }, .. } => self.messages += 1,
                RunEventKind::Invoked { call, .. } => {
                    self.calls += 1;
                    open.push((call, event.at));
                }
                RunEventKind::Returned { call, .. } => {
                    let answered = open.extract_if(.., |(own, _)| *own == call);
                    self.waited.0 += answered.map(|(_, began)| event.at.since(began).0).sum::<u64>();
                }
                _ => {}
            },
        );
        self.waited.0 += open.iter().map(|(_, began)| end.since(*began).0).sum::<u64>();
        self.runs += 1;
        outcome
    }
}
