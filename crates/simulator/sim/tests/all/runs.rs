//! Tests whole runs: a seed always gives the same run, runs with all rules violate nothing, faults take effect, and
//! failures are reduced.

use ftqueue::{ITEMS_AT_ONCE_MAX, Label, Operation, QueueId, Read, Write};
use raft_core::{Duration, Features, Instant, NodeId, Rule, Rules, Timing};
use sim::ablations::{self, hunt};
use sim::check::Guarantee;
use sim::shrink::{TRIES_MAX, shrink};
use sim::{
    AckRates, Coverage, Fault, FaultKind, FaultKinds, FaultSpec, RunOutcome, Scenario, ScenarioOptions, UnflushedTail,
    run, run_up_to,
};
use test_kit::runs::without_faults;

fn outcome(seed: u64, options: ScenarioOptions) -> RunOutcome {
    run(&Scenario::drawn(seed, options), |_| true)
}

fn seconds(seconds: u32) -> ScenarioOptions {
    ScenarioOptions { seconds: Some(seconds), ..ScenarioOptions::default() }
}

#[test]
fn the_same_seed_is_the_same_run() {
    for seed in 0..10 {
        let (one, other) = (outcome(seed, seconds(5)), outcome(seed, seconds(5)));
        assert_eq!((one.trace_hash, one.state_hash), (other.trace_hash, other.state_hash));
        assert_ne!(one.trace_hash, outcome(seed + 1, seconds(5)).trace_hash);
    }
}

#[test]
fn no_guarantee_is_violated_and_every_fault_takes_effect() {
    let mut coverage = Coverage::default();
    for seed in 0..sweep::size(12, 60) {
        let outcome = outcome(seed, seconds(30));
        assert_eq!(outcome.violation, None, "seed {seed}");
        assert_eq!(outcome.linearizable, Some(true), "seed {seed}");
        let waits = outcome.convergence_unjudged.is_some_and(|why| why.contains("recovers it"));
        assert_eq!(outcome.converged, (!waits).then_some(true), "seed {seed}");
        assert!(!waits || outcome.served_until_loss.is_some(), "seed {seed}");
        coverage.add(&outcome.coverage);
    }
    if sweep::is_deep() {
        assert_eq!(coverage.lacking(FaultKinds::all()), []);
        assert_eq!(coverage.of_extensions().find(|(_, count)| *count == 0), None);
    }
}

/// A fault that leaves no working cluster would hide all others.
#[test]
fn clusters_serve_their_clients_among_all_faults() {
    let mut service = AckRates::default();
    let every_fault = ScenarioOptions { every_fault: true, ..seconds(60) };
    for seed in 0..sweep::size(3, 40) {
        for options in [seconds(60), every_fault] {
            let scenario = Scenario::drawn(seed, options);
            service.add(seed, &run(&scenario, |_| true));
        }
    }
    assert!(service.median() >= Some(500), "{service}");
    assert!(service.least() >= Some((100, 0)), "{service}");
}

#[test]
fn a_fault_counts_only_where_something_was_committed_after_it() {
    let options = ScenarioOptions {
        faults: Some([FaultKind::RestartAll].into_iter().collect()),
        every_fault: true,
        nodes: Some(3),
        ..seconds(10)
    };
    let mut scenario = Scenario::drawn(3, options);
    let restart = |at_ms: u32, lasts_ms| sim::Fault {
        at: Instant(u64::from(at_ms) * 1_000),
        lasts: Duration::from_millis(lasts_ms),
        what: sim::FaultSpec::RestartAll { tail: UnflushedTail::Kept },
    };
    scenario.faults = vec![restart(2_000, 100), restart(6_000, 4_000)];
    let outcome = run(&scenario, |_| true);
    assert_eq!(outcome.faults, 2);
    assert_eq!(outcome.coverage.of(FaultKind::RestartAll), 1, "nothing was committed after the second");
}

#[test]
fn only_the_chosen_faults_happen() {
    for kind in [
        FaultKind::Drop,
        FaultKind::HeavyTail,
        FaultKind::OldMessages,
        FaultKind::Deaf,
        FaultKind::LeaderCrash,
        FaultKind::LeaderCut,
        FaultKind::SlowNode,
        FaultKind::Pause,
        FaultKind::RestartAll,
        FaultKind::Abandon,
        FaultKind::NoRoom,
        FaultKind::Chain,
        FaultKind::Star,
        FaultKind::StalledDisk,
        FaultKind::Transfer,
        FaultKind::Members,
    ] {
        let options = ScenarioOptions {
            faults: Some([kind].into_iter().collect()),
            every_fault: true,
            features: Some(Features::default()),
            nodes: Some(5),
            ..seconds(20)
        };
        let outcome = outcome(7, options);
        assert!(outcome.coverage.of(kind) > 0, "{kind:?}");
        // A flush is late without this fault if the node learns of a newer term meanwhile.
        let late = outcome.coverage.of(FaultKind::LateFlush);
        assert_eq!(outcome.coverage.of(kind) + late, outcome.coverage.total(), "{kind:?}");
    }
}

#[test]
fn without_faults_nothing_fails_and_there_is_one_election() {
    let options =
        ScenarioOptions { faults: Some(FaultKinds::default()), nodes: Some(5), rate: Some(100), ..seconds(20) };
    let outcome = outcome(1, options);
    assert_eq!((outcome.elections, outcome.faults), (1, 0));
    assert!((1_900..2_400).contains(&outcome.answered), "{} answered", outcome.answered);
}

#[test]
fn an_idle_second_costs_only_its_heartbeats() {
    let options =
        ScenarioOptions { faults: Some(FaultKinds::default()), nodes: Some(5), rate: Some(0), ..seconds(100) };
    let scenario = Scenario::drawn(1, options);
    let outcome = run(&scenario, |_| true);
    let beats = 100_000_000 / scenario.settings.timing.heartbeat.0;
    // For each heartbeat: the leader's timer, four messages, and four answers.
    assert!(outcome.events < beats * 9 + 100, "{} events for {beats} heartbeats", outcome.events);
}

/// The rules that are found quickly. `ftq ablations` tests all of them.
#[test]
fn a_missing_rule_is_caught() {
    for rule in sweep::sample(
        3,
        [
            Rule::VoteOnce,
            Rule::PersistVote,
            Rule::CheckPreviousEntry,
            Rule::WaitForFsync,
            Rule::CommitBeforeRead,
            Rule::RewriteAfterFailedFlush,
            Rule::BelieveOnlyPlausibleCounts,
        ],
    ) {
        assert!(hunt(rule, 100, || true).ordinary.caught.is_some(), "{rule:?}");
    }
}

#[test]
fn a_failure_gets_small_and_stays_the_same_failure() {
    let rule = Rule::CheckPreviousEntry;
    let (seed, violation) = hunt(rule, 50, || true).ordinary.caught.expect("it is found at once");
    let scenario = ablations::ordinary(rule, seed);
    let shrunk = shrink(&scenario, &violation, TRIES_MAX, |_| true);
    let (small, again) = (shrunk.scenario, shrunk.violation);
    assert_eq!(again.identity(), violation.identity());
    assert_eq!(run(&small, |_| true).violation, Some(again));
    assert!(small.faults.len() <= 2 && small.operations.len() <= 20, "{:?}", small.size());
    let mended = Scenario {
        settings: sim::Settings { rules: Rules::default(), compact_after: 64, ..small.settings.clone() },
        ..small
    };
    assert_eq!(run(&mended, |_| true).violation, None, "with the rule, the same run violates nothing");
}

/// Clients' answers are judged at the end of a run. Such failures are reduced, too.
#[test]
fn a_failure_at_the_end_of_a_run_is_reduced_too() {
    let rule = Rule::CommitBeforeRead;
    let (seed, violation) = hunt(rule, 50, || true).caught().cloned().expect("it is found at once");
    assert_eq!(violation.guarantee, Guarantee::Linearizable);
    let scenario = ablations::ordinary(rule, seed);
    assert!(violation.at.0 > scenario.settings.duration.0, "it shows at the end");
    let shrunk = shrink(&scenario, &violation, 200, |_| true);
    assert!(shrunk.tries <= 200);
    let (before, after) = (scenario.size(), shrunk.scenario.size());
    assert!(after.3 < before.3 / 3.0 && after.2 < before.2 / 10, "{before:?} {after:?}");
    let again = run(&shrunk.scenario, |_| true).violation;
    assert_eq!(again.as_ref(), Some(&shrunk.violation));
    // Only the number of tries limits the search, so its result is always the same.
    assert_eq!(
        shrink(&shrunk.scenario, &shrunk.violation, 20, |_| true),
        shrink(&shrunk.scenario, &shrunk.violation, 20, |_| true)
    );
}

/// A missing rule can violate one guarantee in several ways, and on several nodes.
#[test]
fn a_reduced_run_has_the_same_failure() {
    for rule in [Rule::PersistVote, Rule::CheckPreviousEntry] {
        for seed in 0..sweep::size(1, 4) {
            let scenario = ablations::ordinary(rule, seed);
            if let Some(violation) = run(&scenario, |_| true).violation {
                let shrunk = shrink(&scenario, &violation, 60, |_| true);
                assert!(shrunk.smaller > 0);
                assert_eq!(shrunk.violation.identity(), violation.identity(), "{rule:?}, seed {seed}");
            }
        }
    }
}

/// A node whose flushes take longer than its timers takes part as well as it can, and does not delay the others.
#[test]
fn a_cluster_of_which_one_node_flushes_slower_than_its_timers_elects_and_commits() {
    let mut scenario = Scenario::drawn(3, without_faults(3, 20, 20));
    for node in (1..=3).map(NodeId) {
        scenario.faults = vec![Fault {
            at: Instant(0),
            lasts: scenario.settings.duration,
            what: FaultSpec::OutlastingFlush { node, us: 320_000 },
        }];
        let outcome = run(&scenario, |_| true);
        assert_eq!(outcome.violation, None, "{node}");
        let asked = scenario.operations.len() as u64;
        assert!(outcome.answered * 10 >= asked * 9, "{node}: {} of {asked}", outcome.answered);
        assert!(outcome.elections <= 4, "{node}: {} elections", outcome.elections);
    }
}

/// If all disks are full, no node fails and reads are answered. Writes complete when there is space again.
#[test]
fn while_no_disk_has_room_the_cluster_answers_reads() {
    let mut scenario = Scenario::drawn(
        5,
        ScenarioOptions {
            nodes: Some(5),
            seconds: Some(10),
            faults: Some(FaultKinds::default()),
            ..ScenarioOptions::default()
        },
    );
    let at = |ms: u64| Instant(ms * 1_000);
    let (full_from, full_until) = (at(2_000), at(7_000));
    let qid = QueueId(1);
    let top = Operation::Read(Read::Top { qid });
    scenario.settings.clients = 2;
    scenario.operations = vec![
        (at(1_000), 0, Operation::Write(Write::CreateQueue { label: Label(7) })),
        (at(1_500), 0, Operation::Write(Write::Push { qid, item: 1 })),
        (at(2_500), 0, Operation::Write(Write::Push { qid, item: 2 })),
        (at(3_000), 1, top.clone()),
        (at(4_000), 1, top.clone()),
        (at(5_000), 1, top),
    ];
    let fault = |what| Fault { at: full_from, lasts: Duration(full_until.0 - full_from.0), what };
    scenario.faults = vec![fault(FaultSpec::NoRoom { node: None })];
    let (world, _) = run_up_to(&scenario, at(6_900), |_| true);
    assert_eq!((world.answered(), world.nodes().count()), (5, 5), "all but the push");
    let outcome = run(&scenario, |_| true);
    assert_eq!((outcome.violation, outcome.elections), (None, 1));
    assert!(outcome.answered >= 6, "the push, too");
    assert!(outcome.coverage.of(FaultKind::NoRoom) > 0);
}

/// At the end, the clients pop every item. The cluster gets time for all of them, however many there are, and all answers are
/// judged.
#[test]
fn a_cluster_has_time_to_empty_very_full_queues() {
    // A multiple of 65,536, which would be 0 in 16 bits. One pop for each queue finds it empty.
    const POPS: i64 = 5 * 65_536;
    const QUEUES: i64 = 4;
    let mut scenario = Scenario::drawn(
        3,
        ScenarioOptions {
            nodes: Some(1),
            seconds: Some(10),
            faults: Some(FaultKinds::default()),
            ..ScenarioOptions::default()
        },
    );
    scenario.settings.clients = 4;
    scenario.settings.compact_after = 100_000;
    let label = |queue| Label(queue + 1);
    let mut operations: Vec<Operation> =
        (0..QUEUES).map(|queue| Operation::Write(Write::CreateQueue { label: label(queue) })).collect();
    let items: Vec<i64> = (0..POPS - QUEUES).collect();
    for (position, items) in items.chunks(ITEMS_AT_ONCE_MAX).enumerate() {
        let qid = QueueId(position as u64 % QUEUES as u64 + 1);
        operations.extend(Write::push(qid, items.to_vec()).map(Operation::Write));
    }
    let at = Instant(2_000_000);
    scenario.operations = operations.into_iter().map(|operation| (at, 0, operation)).collect();
    let outcome = run(&scenario, |_| true);
    assert_eq!((outcome.violation, outcome.unjudged), (None, None));
    assert_eq!((outcome.converged, outcome.linearizable), (Some(true), Some(true)));
    assert_eq!(outcome.answered, (scenario.operations.len() as i64 + POPS) as u64);
}

fn timing(heartbeat: u64, election_min: u64, election_max: u64) -> Option<Timing> {
    Some(Timing {
        heartbeat: Duration::from_millis(heartbeat),
        election_min: Duration::from_millis(election_min),
        election_max: Duration::from_millis(election_max),
    })
}

/// A cluster is not blamed for failing to agree if its timers are too short for its disks or links.
#[test]
fn a_cluster_that_cannot_agree_is_not_blamed() {
    let slow_disks = ScenarioOptions { flush: Some(Duration::from_millis(10_000)), ..seconds(5) };
    let slow_links = ScenarioOptions { faults: Some(FaultKinds::default()), timing: timing(3, 10, 15), ..seconds(5) };
    let impatient_clients =
        ScenarioOptions { flush: Some(Duration::from_millis(8_000)), timing: timing(50, 12_000, 20_000), ..seconds(5) };
    // Each flush is fast enough, but not one of the candidate and one of its voter together.
    let two_flushes = ScenarioOptions {
        nodes: Some(4),
        rate: Some(300),
        faults: Some(FaultKinds::default()),
        flush: Some(Duration::from_millis(301)),
        ..seconds(1)
    };
    let narrow = ScenarioOptions {
        nodes: Some(3),
        rate: Some(0),
        faults: Some(FaultKinds::parse("slow-flush").unwrap()),
        flush: Some(Duration::from_millis(50)),
        timing: timing(149, 59_999, 60_000),
        ..seconds(5)
    };
    for (seed, options, why) in [
        (957_597, two_flushes, "short for the links and the disks"),
        (204_176, narrow, "short for the links and the disks"),
        (0, impatient_clients, "too slow for the clients"),
        (0, slow_disks, "slower than the timers"),
        (4, slow_links, "too short for the links"),
    ] {
        // Stretched timeouts would save some of these clusters.
        let options = ScenarioOptions {
            features: Some(Features::NONE),
            faults: options.faults.or(Some(FaultKinds::basic())),
            ..options
        };
        let outcome = outcome(seed, options);
        assert_eq!((outcome.violation, outcome.converged), (None, None));
        let reason = outcome.convergence_unjudged.unwrap();
        assert!(reason.contains(why), "{reason}");
        // The clients' answers are judged in any case.
        assert_eq!((outcome.linearizable, outcome.unjudged), (Some(true), None));
    }
}

/// Clusters with slow timers and slow disks that fit each other get enough time.
#[test]
fn slow_timers_and_slow_disks_get_their_time() {
    for (timing, flush_ms) in
        [(timing(1_000, 50_000, 60_000), 1), (timing(50, 5_000, 9_000), 3_000), (timing(1_000, 12_000, 20_000), 6_000)]
    {
        let options =
            ScenarioOptions { nodes: Some(3), timing, flush: Some(Duration::from_millis(flush_ms)), ..seconds(5) };
        for seed in 0..4 {
            let outcome = outcome(seed, options);
            assert_eq!((outcome.violation, outcome.converged), (None, Some(true)), "seed {seed}");
        }
    }
}

/// A run up to an instant is the beginning of the whole run, also after the end of the faults.
#[test]
fn a_run_up_to_an_instant_is_the_run() {
    let scenario = Scenario::drawn(5, seconds(3));
    let whole = run(&scenario, |_| true);
    let end = Instant(whole.virtual_time.0);
    assert!(end > Instant(scenario.settings.duration.0));
    for at in [end, Instant(end.0 + 1), Instant::NEVER] {
        let (world, outcome) = run_up_to(&scenario, at, |_| true);
        assert_eq!(world.now(), end);
        assert_eq!(
            (outcome.trace_hash, outcome.converged, outcome.linearizable),
            (whole.trace_hash, whole.converged, whole.linearizable)
        );
    }
    for at in [Instant(0), Instant(1_500_000), Instant(3_000_000), Instant(end.0 - 1)] {
        let (world, outcome) = run_up_to(&scenario, at, |_| true);
        assert_eq!(world.now(), at);
        assert!(outcome.violation.is_none() && outcome.linearizable.is_none());
    }
}

#[test]
fn a_hunt_that_is_cut_short_has_not_missed_anything() {
    let mut left = 70;
    let hunt = hunt(Rule::CommitOwnTermOnly, 2_000, || {
        left -= 1;
        left >= 0
    });
    assert!(hunt.cut_short() && hunt.caught().is_none());
    // `hunt` asks once a second of virtual time, and each run has twenty seconds.
    assert!((2..=3).contains(&hunt.ordinary.seeds), "{hunt:?}");
    assert_eq!(hunt.special, None);
    let missed = ablations::hunt(Rule::CommitOwnTermOnly, 1, || true);
    assert!(!missed.cut_short(), "{missed:?}");
}
