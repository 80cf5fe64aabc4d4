//! Violations that are too far from empty disks. A search finds each from an instant of a run.

use std::fs;
use std::path::Path;

use explore::{Bounds, End, Mistakes, Progress, Start, search, walk};
use ftqueue::{Label, Operation, Write};
use raft_core::{Duration, Features, Instant, NodeId, Rule};
use sim::check::Guarantee;
use sim::{Fault, FaultKinds, FaultSpec, Move, Scenario, ScenarioOptions, Settings};

use crate::{BYTES_MAX, case, confirmed, searched};

const TWO_TERMS: Bounds =
    Bounds { terms: 2, commands: 0, messages: 1, writes: 0, crashes: 0, wipes: 0, changes: 0, transfers: 0 };

const GUESS: Mistakes = Mistakes { ablate: None, guess: true };

/// Figure 8 on three nodes. Nodes 1 and 2 have each led a term, and only they have the entry of that term.
#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn figure_8_follows_from_two_leaders_that_reached_nobody() {
    let [one, two, three] = [1, 2, 3].map(NodeId);
    let stands = |node| [Move::FireTimer(node), Move::Flush(node)];
    let delivery = |from, to, number| [Move::Deliver { from, to, number }, Move::Flush(to)];
    let moves = [
        stands(one),
        delivery(one, three, 0),
        delivery(three, one, 0),
        stands(two),
        stands(two),
        delivery(two, three, 1),
        delivery(three, two, 0),
    ];
    let empty = Start::empty(case("basic").cluster, Mistakes::default()).unwrap();
    let mut scenario = walk(&empty, &TWO_TERMS, 0, |_| 0).scenario;
    let instants = (1..).map(|number| Instant(number * 1_000));
    scenario.moves.extend(instants.zip(moves.concat()));
    assert_is_kept("figure-8.ftq", &scenario);

    let bounds = Bounds { writes: 1, crashes: 1, ..TWO_TERMS };
    let mistakes = Mistakes { ablate: Some(Rule::CommitOwnTermOnly), guess: false };
    let steps = steps_to_a_lost_commit(&scenario, Instant(14_000), bounds, mistakes, Guarantee::LeaderCompleteness);
    assert!(steps.iter().any(|step| step.ends_with("commits entry 1")), "{steps:#?}");
}

/// Checks that `tests/searches` has this run, so that people can search from it with `ftq explore --from`.
fn assert_is_kept(name: &str, scenario: &Scenario) {
    let kept = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../../tests/searches");
    let bytes = sim::file::write(scenario).unwrap();
    if fs::read(kept.join(name)).ok().as_ref() != Some(&bytes) {
        let new = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name);
        fs::write(&new, bytes).unwrap();
        panic!("the run has changed: copy {} to tests/searches", new.display());
    }
}

/// Returns the steps after which a leader lacks a committed entry. Checks that no run of this length has that without the mistakes.
/// `named` is the guarantee that the search names.
fn steps_to_a_lost_commit(
    scenario: &Scenario,
    at: Instant,
    bounds: Bounds,
    mistakes: Mistakes,
    named: Guarantee,
) -> Vec<String> {
    let start = |mistakes| Start::saved(scenario.clone(), at, mistakes).unwrap();
    let (found, violation) = confirmed(searched(&start(mistakes), bounds));
    let guarantees = [found.violation.guarantee, violation.guarantee];
    assert_eq!(guarantees, [named, Guarantee::LeaderCompleteness], "{:#?}", found.steps);
    let is_shorter = |progress: &Progress| (progress.depth as usize) < found.steps.len();
    let mended = search(&start(Mistakes::default()), &bounds, BYTES_MAX, is_shorter);
    assert_eq!(mended.end, End::Stopped);
    found.steps
}

/// Returns a run of ten seconds with these faults, each from a millisecond on.
fn with_faults(founders: u8, spares: u8, faults: &[(u64, FaultSpec)]) -> Scenario {
    let options = ScenarioOptions {
        nodes: Some(founders + spares),
        seconds: Some(10),
        rate: Some(0),
        faults: Some(FaultKinds::default()),
        features: Some(Features { change_members: true, rejoin_as_learner: true, ..Features::NONE }),
        ..ScenarioOptions::default()
    };
    let settings = Settings { spares, compact_after: u64::MAX, priorities: Vec::new(), ..Settings::drawn(0, options) };
    let fault =
        |&(ms, what): &(u64, FaultSpec)| Fault { at: Instant(ms * 1_000), lasts: Duration::from_millis(3_000), what };
    Scenario { settings, faults: faults.iter().map(fault).collect(), operations: Vec::new(), moves: Vec::new() }
}

fn change(voters: u16, removed: u16) -> FaultSpec {
    FaultSpec::ChangeMembers { voters, learners: 0, removed }
}

/// The removed Nodes 2 and 3 believe that Node 1 is the only voter. Node 5 lacks a committed entry.
#[test]
fn a_wiped_node_that_guesses_believes_the_answers_of_removed_nodes() {
    let faults = [
        (1_000, change(0, 0b0_0110)),
        (4_000, change(0b1_1000, 0)),
        (7_000, FaultSpec::Isolated { node: NodeId(5), hears: false, is_heard: false }),
    ];
    let mut scenario = with_faults(3, 2, &faults);
    let create = Operation::Write(Write::CreateQueue { label: Label(7) });
    scenario.operations.push((Instant(7_001_000), 0, create));
    assert_is_kept("removed-nodes.ftq", &scenario);

    let bounds = Bounds { wipes: 1, ..TWO_TERMS };
    let steps = steps_to_a_lost_commit(&scenario, Instant(7_100_000), bounds, GUESS, Guarantee::LeaderCompleteness);
    let wipes = |step: &String| step.starts_with("Node 1 restarts with an empty disk");
    assert!(steps.iter().any(wipes), "{steps:#?}");
}

/// Node 2 was the only voter for a while, and the snapshot of its leader is from that time. Nodes 1 and 4 never answer.
#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn a_wiped_node_that_guesses_believes_its_half_received_log() {
    let faults = [
        (1_000, change(0b010, 0b001)),
        (4_000, FaultSpec::Wipe { node: NodeId(1) }),
        (5_000, change(0b1100, 0)),
        (8_000, FaultSpec::Transfer { to: Some(NodeId(3)) }),
        (8_900, FaultSpec::Wipe { node: NodeId(4) }),
    ];
    let mut scenario = with_faults(1, 3, &faults);
    scenario.settings.compact_after = 10;
    let create = |number: u64| {
        let label = Label(number as i64);
        (Instant(3_000_000 + number * 100_000), 0, Operation::Write(Write::CreateQueue { label }))
    };
    scenario.operations.extend((0..15).map(create));
    assert_is_kept("half-received-log.ftq", &scenario);

    let bounds = Bounds { wipes: 1, crashes: 1, ..TWO_TERMS };
    // A sole voter commits in the step in which it becomes leader, and the search names that first.
    let steps = steps_to_a_lost_commit(&scenario, Instant(9_000_000), bounds, GUESS, Guarantee::StateMachineSafety);
    let mut later = steps.iter();
    for what in ["Node 2 restarts with an empty disk", "InstallSnapshot", "Node 2 crashes"] {
        assert!(later.any(|step| step.contains(what)), "{what}: {steps:#?}");
    }
}

#[test]
fn a_search_cannot_start_after_the_end_of_a_run() {
    let late = Start::saved(with_faults(3, 0, &[]), Instant(10_000_001), Mistakes::default());
    assert_eq!(late.err().unwrap(), "a search can start in this run up to 10.000000 s");
}
