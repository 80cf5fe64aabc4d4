//! Runs with random crashes, random faults of the network, and clients that write and read.

use raft_core::{Duration, Edits, Features, Instant};
use sim::{Fault, FaultKind, FaultSpec, Scenario, ScenarioOptions, Settings, UnflushedTail};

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

/// Returns the run of a seed in which leaders follow each other quickly, and the last one crashes for good. The others are then a bare
/// majority, and their logs may differ in any way.
pub(crate) fn storm_of(seed: u64, edits: &Edits) -> Scenario {
    use FaultKind::*;
    let options = ScenarioOptions {
        nodes: Some(3),
        seconds: Some(2),
        faults: Some([LeaderCut, LeaderCrash, UnheardLeaders, LostTail].into_iter().collect()),
        every_fault: true,
        rate: Some(50),
        features: Some(Features::NONE),
        ..ScenarioOptions::default()
    };
    let settings =
        Settings { fault_interval: Duration::from_millis(200), clients: 8, ..Settings::drawn(seed, options) };
    let mut scenario = Scenario::of(settings).edited(edits);
    let (end, tail) = (Instant(scenario.settings.duration.0), UnflushedTail::Lost);
    scenario.faults.push(Fault { at: end, lasts: scenario.settings.duration, what: FaultSpec::LeaderCrash { tail } });
    scenario
}
