//! Our own runs, written in the format raft-events and read back, must show the same as their replay.

use observed::published::{Reader, Record};
use observed::{Guarantee, Kind, Observable, Verdict};
use recorder::{AnyRun, ReplayedRun};
use sim::ablations::KnownRun;
use sim::{Scenario, ScenarioOptions};

/// The guarantees that the format can show of our runs. Their calls are on queues, and the simulator's `Monotonic` is also about the
/// leader's match indexes.
const SHOWN: [Guarantee; 6] = [
    Guarantee::ElectionSafety,
    Guarantee::OneVoteATerm,
    Guarantee::LeaderAppendOnly,
    Guarantee::LogMatching,
    Guarantee::LeaderCompleteness,
    Guarantee::StateMachineSafety,
];

/// Returns the run of a file, and the same run after its way through the format.
fn both(bytes: Vec<u8>) -> [AnyRun; 2] {
    let (replayed, mut reader) = (ReplayedRun::of_any(bytes).unwrap(), Reader::default());
    replayed.each_record(|record| {
        let mut line = Vec::new();
        record.write(&mut line).unwrap();
        reader.add_own(&serde_json::from_slice::<Record>(&line).unwrap())
    });
    [AnyRun::Replayed(Box::new(replayed)), AnyRun::Observed(Box::new(reader.finish().unwrap()))]
}

/// Compares the nodes that run, at some instants. Returns the number of comparisons.
fn compare_nodes([replayed, observed]: &[AnyRun; 2], what: &str) -> usize {
    let ((first, last), mut count) = (replayed.span(), 0);
    for at_us in (1..8).map(|eighth| first + (last - first) * eighth / 8) {
        let read_back = observed.nodes_at(at_us);
        for node in replayed.nodes_at(at_us).into_iter().filter(|node| node.role.is_some()) {
            let other = read_back.iter().find(|other| other.name == node.name).unwrap();
            assert_eq!((other.role, other.term), (node.role, node.term), "{what}, {} at {at_us}", node.name);
            assert_eq!(other.entries, node.entries, "{what}, {} at {at_us}", node.name);
            count += 1;
        }
    }
    count
}

fn broken(run: &AnyRun) -> Vec<Guarantee> {
    run.verdict().iter().filter(|it| it.verdict == Verdict::Broken).map(|it| it.guarantee).collect()
}

#[test]
fn correct_runs_under_all_faults_come_back_the_same_and_unbroken() {
    let options = ScenarioOptions { seconds: Some(4), ..ScenarioOptions::default() };
    let mut compared = 0;
    for seed in 0..sweep::size(3, 25) {
        let runs = both(sim::file::write(&Scenario::drawn(seed, options)).unwrap());
        compared += compare_nodes(&runs, &format!("seed {seed}"));
        assert_eq!((broken(&runs[0]), broken(&runs[1])), (vec![], vec![]), "seed {seed}: {:?}", runs[1].verdict());
        assert!(runs[0].tape().is_some() && runs[1].tape().is_none());
    }
    assert!(compared > sweep::size(20, 400), "{compared}");
}

#[test]
fn recorded_runs_come_back_the_same() {
    for name in ["recorded/restart.ftq", "recorded/wipe.ftq"] {
        let runs = both(std::fs::read(format!("{}/../../../tests/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap());
        assert!(compare_nodes(&runs, name) > 0);
        assert_eq!(broken(&runs[1]), [], "{name}");
        let events = runs[1].events().unwrap();
        assert_eq!(events.events.iter().any(|event| event.kind == Kind::Wipe), name.contains("wipe"), "{name}");
    }
}

#[test]
fn ablated_runs_get_the_same_verdicts() {
    let known = include_str!("../../../../../docs/reference/ablations.md").lines().filter_map(KnownRun::read);
    let (mut count, mut missed) = (0, Vec::new());
    for run in known.filter(|run| SHOWN.iter().any(|guarantee| guarantee.name() == run.guarantee)) {
        let runs = both(sim::file::write(&run.scenario()).unwrap());
        compare_nodes(&runs, run.rule.name());
        let (mut ours, verdicts) = (broken(&runs[0]), runs[1].verdict());
        // Our records do not have the logs of a vote.
        ours.retain(|guarantee| *guarantee != Guarantee::NoVoteForAWorseLog);
        let theirs = verdicts.iter().find(|it| [it.guarantee] == ours[..]).unwrap();
        // The simulator knows which losses of data Raft survives. The format does not, so it only suspects the violation then.
        let is_excused = theirs.text.contains("may have lost its data") && theirs.finding.is_some();
        if theirs.verdict != Verdict::Broken && !is_excused {
            let violations = runs[0].tape().unwrap().violations();
            missed.push(format!("{}: {violations:?}, but {theirs:?}", run.rule.name()));
        }
        count += usize::from(!is_excused);
        println!("{}: {:?} {}", run.rule.name(), broken(&runs[1]), theirs.text);
    }
    assert!(missed.is_empty(), "{missed:#?}");
    assert!(count >= 10, "{count}");
}

#[test]
fn each_guarantee_offers_one_of_our_rules_by_its_title() {
    for (name, title) in Observable::ALL.map(|it| it.rule) {
        let rule = raft_core::Rule::ALL.iter().find(|rule| rule.name() == name);
        assert_eq!(rule.map(|rule| trace::rules::title(*rule)), Some(title), "{name}");
    }
}
