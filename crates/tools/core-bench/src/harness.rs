//! Runs the cores in turns, and compares their queues.

use std::fmt;
use std::time::{Duration, Instant};

use serde::{Deserialize, Serialize};

use crate::workload::{Proposal, proposal};

/// The number of turns of each core. They alternate, so a machine that becomes slower affects all.
const TURNS: u32 = 5;
/// The number of batches in a turn.
const ROUNDS: usize = 20_000;
/// The maximum number of operations in a turn.
const OPERATIONS_MAX: usize = 400_000;

/// Each core drops this many entries from its log whenever twice as many are applied, as FTQueue's nodes do by default. With logs that only grow, the
/// benchmark would mostly measure how fast the system provides new memory. No core saves its queues for that: this is not consensus.
pub const KEPT_ENTRIES: u64 = raft_core::COMPACT_AFTER_ENTRIES;

/// A cluster in memory.
pub trait MeasuredCluster {
    /// Creates a cluster with a leader, for `batch` proposals at once.
    fn with_leader(nodes: u8, batch: usize) -> Self;
    /// Passes proposals to the leader, and runs until every node has applied them.
    fn commit(&mut self, proposals: &[Proposal]);
    /// Returns the number of messages sent so far.
    fn messages(&self) -> u64;
    /// Returns a hash of each node's queues.
    fn digests(&self) -> Vec<u64>;
}

/// A core to measure.
#[derive(Clone, Copy, Debug)]
pub struct Core(fn(Case, &mut Sum));

/// One case of the benchmark.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Case {
    /// The size of the cluster.
    pub nodes: u8,
    /// The number of proposals at once.
    pub batch: usize,
    /// The number of operations in a turn.
    pub operations: usize,
}

/// The results of one case.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Cell {
    /// The case.
    pub case: Case,
    /// The figures of each core, in the order in which the cores were given.
    pub cores: Vec<Figures>,
    /// The hash of the queues, which is the same on all nodes of all cores.
    pub state_hash: u64,
}

/// The results of one core in one case.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Figures {
    /// The operations that every node applies in a second.
    pub per_second: f64,
    /// The messages between nodes for each operation.
    pub messages_per_operation: f64,
}

/// The results of one core, over all turns.
#[derive(Clone, Debug, Default)]
struct Sum {
    operations: u64,
    took: Duration,
    messages: u64,
    digests: Vec<u64>,
}

impl Core {
    /// Returns the core that runs in this kind of cluster.
    pub const fn of<C: MeasuredCluster>() -> Core {
        Core(run_turn::<C>)
    }
}

impl Case {
    /// Returns all cases of the benchmark.
    pub fn all() -> impl Iterator<Item = Case> {
        [3, 5].into_iter().flat_map(|nodes| {
            [1, 64, 256].map(|batch| Case { nodes, batch, operations: (batch * ROUNDS).min(OPERATIONS_MAX) })
        })
    }
}

impl fmt::Display for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} nodes and {} proposals at once", self.nodes, self.batch)
    }
}

/// Measures one case. Returns `None` if `is_stopped` has returned true, because an incomplete measurement is worthless.
///
/// # Errors
/// The cores came to different queues.
pub fn measure(case: Case, cores: &[Core], is_stopped: impl Fn() -> bool) -> Result<Option<Cell>, String> {
    let mut sums = vec![Sum::default(); cores.len()];
    for _ in 0..TURNS {
        for (Core(run_turn), sum) in cores.iter().zip(&mut sums) {
            run_turn(case, sum);
            if is_stopped() {
                return Ok(None);
            }
        }
    }
    let mut digests = sums.iter().flat_map(|sum| &sum.digests);
    let state_hash = digests.next().copied().unwrap_or_default();
    if digests.any(|digest| *digest != state_hash) {
        return Err(format!("with {case}, the cores came to different queues"));
    }
    let figures = |sum: &Sum| Figures {
        per_second: sum.operations as f64 / sum.took.as_secs_f64(),
        messages_per_operation: sum.messages as f64 / sum.operations as f64,
    };
    Ok(Some(Cell { case, cores: sums.iter().map(figures).collect(), state_hash }))
}

/// Measures one turn, and adds it to `sum`.
fn run_turn<C: MeasuredCluster>(case: Case, sum: &mut Sum) {
    let mut cluster = C::with_leader(case.nodes, case.batch);
    let before = cluster.messages();
    let mut proposals = Vec::with_capacity(case.batch);
    let mut number = 0;
    let started = Instant::now();
    while number < case.operations as u64 {
        proposals.clear();
        for _ in 0..case.batch {
            number += 1;
            proposals.push(proposal(number));
        }
        cluster.commit(&proposals);
    }
    sum.took += started.elapsed();
    sum.operations += number;
    sum.messages += cluster.messages() - before;
    sum.digests = cluster.digests();
}
