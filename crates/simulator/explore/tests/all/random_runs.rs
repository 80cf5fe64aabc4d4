//! The search shortens time and forgets details of its nodes. These tests show that whole nodes in the simulator still do the same.

use std::collections::BTreeSet;

use explore::{Bounds, CASES, Cluster, Milestone, Mistakes, Sketch, Start, walk};
use raft_core::{Features, Instant};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use sim::{Scenario, ScenarioOptions, run_up_to};

use crate::case;

/// Takes random steps, repeats them in the simulator, and compares all nodes. Returns what has happened.
#[track_caller]
fn compare(start: &Start, bounds: Bounds, seed: u64) -> BTreeSet<Milestone> {
    let mut random = ChaCha8Rng::seed_from_u64(seed);
    let steps = random.random_range(20..200);
    let start = start.clone().with_direct_checks();
    // Each timeout makes a founder forget its answers, so walks with equal chances found no cluster. Those that prefer the first steps do.
    let is_biased = start.settings().founders_stand && seed % 2 == 1;
    let walked = walk(&start, &bounds, steps, |choices| {
        let among = if is_biased && random.random_ratio(15, 16) { choices.min(8) } else { choices };
        random.random_range(0..among)
    });
    assert_eq!(walked.violation, None, "seed {seed}");
    let (world, outcome) = run_up_to(&walked.scenario, Instant::NEVER, |_| true);
    assert_eq!(outcome.violation, None, "seed {seed}");
    let simulated: Vec<Sketch> = world.nodes().map(|node| Sketch::of(&node.view())).collect();
    assert_eq!(simulated, walked.nodes, "seed {seed}: {:?}", walked.scenario.moves);
    walked.milestones
}

/// The most walks that a case may need to get to its subject.
const SEEDS_MAX: u64 = 2_000;

/// Bounds that no search could finish.
const WIDE: Bounds =
    Bounds { terms: 3, commands: 3, messages: 4, writes: 2, crashes: 1, wipes: 0, changes: 0, transfers: 1 };

#[test]
fn the_simulator_repeats_walks_through_each_case() {
    for case in CASES {
        let start = Start::empty(case.cluster, Mistakes::default()).unwrap();
        let bounds = Bounds { messages: 3, commands: 2, ..case.bounds };
        let mut unseen = BTreeSet::from_iter(case.shows.iter().copied());
        for seed in 0..sweep::size(4, SEEDS_MAX) {
            let seen = compare(&start, bounds, seed);
            unseen.retain(|milestone| !seen.contains(milestone));
            if unseen.is_empty() && seed >= 40 {
                break;
            }
        }
        if sweep::is_deep() {
            assert_eq!(unseen, BTreeSet::new(), "{}", case.name);
        }
    }
}

#[test]
fn the_simulator_repeats_walks_with_all_extensions() {
    let cluster = Cluster { spares: 1, features: Features::default(), ..case("snapshot").cluster };
    let start = Start::empty(cluster, Mistakes::default()).unwrap();
    for seed in 0..100 {
        let wipes = (seed % 2) as u8;
        compare(&start, Bounds { wipes, changes: 2, ..WIDE }, seed);
    }
}

#[test]
fn the_simulator_repeats_walks_from_the_middle_of_runs_with_faults() {
    let options = ScenarioOptions { seconds: Some(4), rate: Some(5), ..ScenarioOptions::default() };
    let mut compared = 0;
    for seed in 0..sweep::size(6, 60) {
        let at = Instant(1_000_000 + seed * 50_000);
        match Start::saved(Scenario::drawn(seed, options), at, Mistakes::default()) {
            Ok(start) => {
                compare(&start, Bounds { messages: 2, ..WIDE }, seed);
                compared += 1;
            }
            Err(why) => assert!(why.contains("two histories"), "seed {seed}: {why}"),
        }
    }
    assert!(compared > sweep::size(4, 50), "{compared}");
}
