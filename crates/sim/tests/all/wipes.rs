//! Tests whole runs in which any disk is wiped at any time.

use raft_core::{Duration, EmptyDisk, Features, Instant, NodeId};
use sim::{Fault, FaultKind, FaultKinds, FaultSpec, Outcome, Scenario, ScenarioOptions, Settings, Wipes, file, run};

/// Returns a run in which these nodes lose their disks after two seconds.
fn wiping(nodes: u8, wiped: &[u8]) -> Scenario {
    let options = ScenarioOptions {
        nodes: Some(nodes),
        seconds: Some(5),
        rate: Some(20),
        faults: Some(FaultKinds::default()),
        features: Some(Features::default()),
        ..ScenarioOptions::default()
    };
    let mut scenario = Scenario::drawn(3, options);
    scenario.settings.wipes = Wipes::Any;
    scenario.faults.extend(wiped.iter().map(|id| Fault {
        at: Instant(2_000_000),
        lasts: Duration::from_millis(100),
        what: FaultSpec::Rejoin {
            node: NodeId(*id),
            is_refused: false,
        },
    }));
    scenario
}

#[test]
fn a_cluster_waits_exactly_if_no_majority_has_its_data() {
    for nodes in 1..=5 {
        for count in 1..=nodes {
            let wiped: Vec<u8> = (1..=count).collect();
            let outcome = run(&wiping(nodes, &wiped), |_| true);
            assert_eq!((&outcome.violation, outcome.faults), (&None, count.into()));
            let waits = 2 * count >= nodes;
            assert_eq!(outcome.converged, (!waits).then_some(true), "{count} of {nodes}");
            assert_eq!(
                outcome
                    .convergence_unjudged
                    .is_some_and(|why| why.contains("recovers it")),
                waits
            );
            // At most the answers that were on their way arrive after the loss.
            let before = outcome.served_until_loss.map(|(_, answered)| answered);
            assert_eq!(before.is_some_and(|before| outcome.answered <= before + 2), waits);
        }
    }
}

#[test]
fn a_file_keeps_what_hosts_do() {
    let mut scenario = wiping(3, &[1]);
    scenario.settings.connections_close = true;
    assert_eq!(file::read(&file::write(&scenario).unwrap()), Ok(scenario.clone()));
    scenario.settings.lost_disk = EmptyDisk::New;
    assert!(matches!(
        file::read(&file::write(&scenario).unwrap()),
        Err(file::FileError::Absurd(_))
    ));
}

/// Runs a seed in which the members change, nodes crash, and a majority always keeps its data.
fn with_changes(seed: u64, lost_disk: EmptyDisk) -> Outcome {
    use FaultKind::{Crash, LeaderCrash, Members, Partition, Rejoin};
    let options = ScenarioOptions {
        seconds: Some(20),
        rate: Some(10),
        faults: Some([Crash, LeaderCrash, Members, Partition, Rejoin].into_iter().collect()),
        every_fault: true,
        features: Some(Features::default()),
        ..ScenarioOptions::default()
    };
    let settings = Settings {
        wipes: Wipes::OfMinority,
        lost_disk,
        fault_interval: Duration::from_millis(200),
        ..Settings::drawn(seed, options)
    };
    run(&Scenario::of(settings), |_| true)
}

/// No data is lost for good in these runs, so only the guess is to blame.
#[test]
fn seeds_show_that_nodes_without_data_must_not_guess() {
    let is_violated = |seed: &u64| with_changes(*seed, EmptyDisk::WipedGuessing).violation.is_some();
    // Starting at a seed that is known to show it saves time.
    let mut seeds = (1_173..2_000).chain(0..1_173);
    let seed = seeds.find(is_violated).expect("a guess is wrong");
    assert_eq!(with_changes(seed, EmptyDisk::Wiped).violation, None);
}
