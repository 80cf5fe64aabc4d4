//! Tests whole runs in which any disk is wiped at any time.

use std::assert_matches;

use raft_core::{Duration, EmptyDisk, Features, Instant, NodeId, Revision};
use sim::check::Guarantee;
use sim::{Fault, FaultKind, FaultSpec, Histories, RunOutcome, Scenario, ScenarioOptions, Settings, Wipes, file, run};
use test_kit::runs::without_faults;

/// Returns a run in which these nodes lose their disks after two seconds.
fn wiping(nodes: u8, wiped: &[u8]) -> Scenario {
    let options = ScenarioOptions { features: Some(Features::default()), ..without_faults(nodes, 5, 20) };
    let mut scenario = Scenario::drawn(3, options);
    (scenario.settings.wipes, scenario.settings.checks_liveness) = (Wipes::Any, true);
    scenario.faults.extend(wiped.iter().map(|id| Fault {
        at: Instant(2_000_000),
        lasts: Duration::from_millis(100),
        what: FaultSpec::Rejoin { node: NodeId(*id), is_refused: false },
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
            assert_eq!(outcome.was_recovered, waits);
            assert_eq!(outcome.convergence_unjudged.is_some_and(|why| why.contains("recovers it")), waits);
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
    scenario.settings.histories = Histories::NamedWithDisks;
    scenario.settings.revision = Revision::SnapshotsBySize;
    assert_eq!(file::read(&file::write(&scenario).unwrap()), Ok(scenario.clone()));
    scenario.settings.lost_disk = EmptyDisk::New;
    assert_matches!(file::read(&file::write(&scenario).unwrap()), Err(file::FileError::Absurd(_)));
}

/// Runs a seed in which the members change, nodes crash, and a majority always keeps its data.
fn with_changes(seed: u64, lost_disk: EmptyDisk) -> RunOutcome {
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
        histories: Histories::One,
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

/// Runs a seed in which a fourth node joins, and stops hearing the others at some instant of its admission.
fn with_deaf_newcomer(seed: u64, lost_disk: EmptyDisk) -> RunOutcome {
    let options = ScenarioOptions { features: Some(Features::default()), ..without_faults(4, 3, 5) };
    let settings = Settings { spares: 1, checks_liveness: true, lost_disk, ..Settings::drawn(seed, options) };
    let round_trip_us = 2 * settings.delay_us + settings.jitter_us + settings.flush_us.1;
    let joins = FaultSpec::ChangeMembers { voters: 0b1000, learners: 0, removed: 0 };
    let faults = [(0, joins), (round_trip_us * (seed % 80) / 10, FaultSpec::Deaf { node: NodeId(4) })];
    let faults = faults.map(|(after_us, what)| Fault {
        at: Instant(1_000_000 + after_us),
        lasts: Duration::from_millis(3_000),
        what,
    });
    let faults = faults.to_vec();
    run(&Scenario { faults, ..Scenario::of(settings) }, |_| true)
}

/// A node that guesses acknowledges its admission before it can vote. The leader then makes it a voter on which no majority can count.
#[test]
fn seeds_show_that_a_healthy_majority_needs_new_voters_that_can_vote() {
    let stalls = |seed: &u64| {
        assert_eq!(with_deaf_newcomer(*seed, EmptyDisk::Wiped).violation, None, "seed {seed}");
        let violation = with_deaf_newcomer(*seed, EmptyDisk::WipedGuessing).violation;
        violation.is_some_and(|violation| violation.guarantee == Guarantee::CommitsInTime)
    };
    assert!((0..2_000).any(|seed| stalls(&seed)));
}

/// Runs a seed in which any folder is lost at any time. Even seeds also have folders of other clusters.
fn with_lost_folders(seed: u64, histories: Histories) -> RunOutcome {
    use FaultKind::{Crash, Partition, Rejoin};
    let options = ScenarioOptions {
        seconds: Some(15),
        rate: Some(10),
        faults: Some([Crash, Partition, Rejoin].into_iter().collect()),
        every_fault: true,
        features: Some(Features::default()),
        ..ScenarioOptions::default()
    };
    let settings = Settings {
        wipes: Wipes::Any,
        histories,
        founders_stand: true,
        fault_interval: Duration::from_millis(200),
        ..Settings::drawn(seed, options)
    };
    run(&Scenario::of(settings), |_| true)
}

#[test]
fn seeds_show_that_histories_need_names() {
    for (fault, first) in [("a foreign folder", 0), ("a second founding", 1)] {
        let is_violated = |seed: &u64| with_lost_folders(*seed, Histories::Unnamed).violation.is_some();
        let seed = (first..2_000).step_by(2).find(is_violated).expect(fault);
        assert_eq!(with_lost_folders(seed, Histories::NamedWithDisks).violation, None, "{fault}");
    }
}

#[test]
fn named_histories_never_mix() {
    let outcomes = (0..40).map(|seed| (seed, with_lost_folders(seed, Histories::NamedWithDisks)));
    let mut with_two = 0;
    for (seed, outcome) in outcomes {
        assert_eq!(outcome.violation, None, "seed {seed}");
        with_two += u32::from(outcome.unjudged.is_some_and(|why| why.contains("two histories")));
    }
    assert!(with_two > 0);
}

#[test]
fn overtaken_appends_kept_a_healthy_majority_from_electing() {
    let violated = |seed, revision| {
        let mut scenario = Scenario::drawn(seed, ScenarioOptions::default());
        scenario.settings.revision = revision;
        run(&scenario, |_| true).violation.map(|violation| violation.guarantee)
    };
    let is_stuck = |seed: &u64| violated(*seed, Revision::SmallSnapshotParts) == Some(Guarantee::CommitsInTime);
    let seed = [581, 866, 1331].into_iter().find(is_stuck).unwrap();
    assert_eq!(violated(seed, Revision::default()), None);
}
