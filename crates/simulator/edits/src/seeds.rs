//! Runs with random crashes, random faults of the network, and clients that write and read.

use raft_core::{Edits, Features};
use sim::{FaultKind, Scenario, ScenarioOptions};

/// The length of the time with faults.
pub(crate) const SECONDS: u32 = 6;

/// Returns the run of a seed.
pub(crate) fn run_of(seed: u64, edits: &Edits) -> Scenario {
    use FaultKind::*;
    let network = [
        Drop,
        Duplicate,
        Reorder,
        Delay,
        Partition,
        OneWayCut,
        Flap,
        HeavyTail,
        OldMessages,
        LeaderCut,
        UnheardLeaders,
    ];
    let crashes = [Crash, LeaderCrash, CrashInPersist, RestartAll, LostTail];
    let options = ScenarioOptions {
        nodes: Some(3 + (seed % 3) as u8),
        seconds: Some(SECONDS),
        faults: Some(network.into_iter().chain(crashes).collect()),
        rate: Some(30),
        features: Some(Features::NONE),
        ..ScenarioOptions::default()
    };
    let mut scenario = Scenario::drawn(seed, options).edited(edits);
    scenario.settings.checks_liveness = true;
    scenario
}
