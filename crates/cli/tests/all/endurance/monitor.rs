//! Measures availability and memory while the load runs, and prints the progress.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use std::{fs, thread};

use super::deployment::Supervisor;
use super::load::Load;

/// The interval at which the state files of the nodes are read.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(20);
/// The number of seconds between two lines about the progress.
const PROGRESS_SECONDS: usize = 30;

/// The measurements of one part of the run.
#[derive(Default)]
pub(super) struct Measurements {
    pub(super) time: Duration,
    /// The time in which no running leader had a majority of running followers.
    pub(super) leaderless: Duration,
    pub(super) longest_silence: Duration,
    pub(super) answered: u64,
    /// The last commit index of a leader.
    pub(super) committed: u64,
    /// The resident memory of the supervisor and of the largest node in each second, in MiB.
    pub(super) supervisor: Vec<u64>,
    pub(super) node: Vec<u64>,
}

/// Measures until `is_over`.
pub(super) fn watch(supervisor: &Supervisor<'_>, load: &Load<'_>, is_over: &AtomicBool) -> Measurements {
    let (started, mut measured, mut last_answer) = (Instant::now(), Measurements::default(), Duration::ZERO);
    while !is_over.load(Ordering::Relaxed) {
        thread::sleep(SAMPLE_INTERVAL);
        let (now, answered) = (started.elapsed(), load.ledger().answered);
        match supervisor.leader() {
            Some(leader) => measured.committed = leader.commit_index.0,
            None => measured.leaderless += now - measured.time,
        }
        measured.longest_silence = measured.longest_silence.max(now - last_answer);
        if answered > measured.answered {
            last_answer = now;
        }
        (measured.time, measured.answered) = (now, answered);
        if now.as_secs() > measured.node.len() as u64 {
            let own = mebibytes(supervisor.process()).expect("the supervisor runs");
            let node = supervisor.nodes().into_values().filter_map(mebibytes).max().unwrap();
            measured.supervisor.push(own);
            measured.node.push(node);
            if measured.node.len() % PROGRESS_SECONDS == 0 {
                println!(
                    "{:6} s  {answered} operations, {:.2?} without a leader; supervisor {own} MiB, largest node {node} MiB",
                    now.as_secs(),
                    measured.leaderless
                );
            }
        }
    }
    measured
}

/// Returns the largest value in each third of the samples.
pub(super) fn peaks(samples: &[u64]) -> [u64; 3] {
    [0, 1, 2].map(|third| *samples[samples.len() * third / 3..samples.len() * (third + 1) / 3].iter().max().unwrap())
}

fn mebibytes(process: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let kibibytes: u64 = status.split_once("VmRSS:")?.1.split_whitespace().next()?.parse().ok()?;
    Some(kibibytes / 1024)
}
