//! Checks the answers of the search for harm against whole nodes.

use explore::{Bounds, HarmSearch, Mistakes, Start, find_harm, walk};
use raft_core::Rule;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};

use crate::{BYTES_MAX, case};

fn elections(ablate: Option<Rule>, terms: u8) -> (Start, Bounds) {
    let start = Start::empty(case("basic").cluster, Mistakes { ablate, guess: false }).unwrap();
    (start, Bounds { terms, commands: 0, writes: 0, ..case("basic").bounds })
}

#[test]
fn whole_nodes_violate_a_guarantee_in_the_run_that_the_search_finds() {
    let (start, bounds) = elections(Some(Rule::VoteOnce), 1);
    let (HarmSearch::Harm(scenario), _) = find_harm(&start, &bounds, BYTES_MAX, |_| true) else {
        panic!("a node that votes twice allows two leaders");
    };
    assert!(sim::run(&scenario, |_| true).violation.is_some());
}

#[test]
fn no_random_run_of_whole_nodes_does_harm_where_the_search_finds_none() {
    let (start, bounds) = elections(None, 2);
    assert_eq!(find_harm(&start, &bounds, BYTES_MAX, |_| true).0, HarmSearch::Complete);
    let mut random = ChaCha8Rng::seed_from_u64(1);
    for _ in 0..100 {
        let run = walk(&start, &bounds, 40, |count| random.random_range(0..count));
        assert!(sim::run(&run.scenario, |_| true).violation.is_none(), "{run:#?}");
    }
}

#[test]
fn a_search_that_stops_early_does_not_say_that_it_is_complete() {
    let start = Start::empty(case("basic").cluster, Mistakes::default()).unwrap();
    let bounds = case("basic").bounds;
    assert_eq!(find_harm(&start, &bounds, BYTES_MAX, |progress| progress.depth < 5).0, HarmSearch::Stopped);
    assert_eq!(find_harm(&start, &bounds, 1_000_000, |_| true).0, HarmSearch::Stopped);
}
