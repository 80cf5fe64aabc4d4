//! Simulated runs with edits.

use std::assert_matches;

use edits::{first_difference, own_text, parse};
use node::Node;
use raft_core::{Edits, Features, Instant, Line, Rule, ValueKind};
use sim::file::{self, FileError};
use sim::{FaultKinds, Scenario, ScenarioOptions};

use crate::random;

fn scenario(seed: u64, ablate: Option<Rule>) -> Scenario {
    let faults =
        "drop,duplicate,reorder,partition,heavy-tail,old-messages,crash,leader-crash,leader-cut,restart-all,lost-tail";
    let options = ScenarioOptions {
        nodes: Some(3 + (seed % 3) as u8),
        seconds: Some(4),
        faults: Some(FaultKinds::parse(faults).unwrap()),
        rate: Some(20),
        features: Some(Features::NONE),
        ablate,
        ..ScenarioOptions::default()
    };
    let mut scenario = Scenario::drawn(seed, options);
    // The two kinds of run choose other nodes for this check.
    scenario.settings.checks_liveness = false;
    scenario.settings.delay_us += 1;
    scenario.settings.compact_after = [2, 16][seed as usize % 2];
    scenario
}

#[test]
fn the_own_text_of_each_line_gives_the_unedited_run() {
    let all = Edits::from(Vec::from_iter(Line::ALL.iter().map(|line| own_text(*line).all()[0].clone())));
    for seed in 0..sweep::size(20, 400) {
        let plain = scenario(seed, None);
        let expected = sim::run(&plain, |_| true);
        for edits in [&own_text(Line::ALL[seed as usize % Line::ALL.len()]), &all] {
            let edited = plain.clone().edited(edits);
            let outcome = sim::run(&edited, |_| true);
            assert_eq!((outcome.trace_hash, outcome.violation), (expected.trace_hash, None), "seed {seed}");
        }
        if seed < sweep::size(1, 20) {
            assert_eq!(first_difference(&plain.edited(&all)), None, "seed {seed}");
        }
    }
}

#[test]
fn a_switch_and_the_edit_that_says_the_same_give_the_same_run() {
    for (rule, text) in [
        (Rule::VoteOnce, "is_vote_free = true"),
        (Rule::CompareTermBeforeLength, "is_up_to_date = their_index >= our_index"),
        (Rule::FullMajority, "votes_needed = (voters / 2).max(1); copies_needed = (voters / 2).max(1)"),
        (Rule::RefuseStaleAppend, "obeys_leader = true"),
        (Rule::CommitOwnTermOnly, "may_commit = true"),
        (Rule::CommitBoundedByMatch, "follower_commit = leader_commit"),
    ] {
        for seed in 0..sweep::size(3, 100) {
            let switched = scenario(seed, Some(rule)).edited(&own_text(Line::MayReply));
            let edited = scenario(seed, None).edited(&parse(text).unwrap());
            let (mut one, mut other) = (switched, edited);
            (one.faults, one.operations) = (other.faults.clone(), other.operations.clone());
            other.settings.faults = one.settings.faults;
            let [one, other] = [one, other].map(|run| sim::run(&run, |_| true).trace_hash);
            assert_eq!(one, other, "{text}, seed {seed}");
        }
    }
}

#[test]
fn no_edit_makes_a_node_panic_hang_or_grow() {
    let of_numbers = Line::ALL.iter().filter(|line| line.result() == ValueKind::Number);
    let extremes = of_numbers.flat_map(|line| {
        ["0", "4000000000 * 4000000000 * 4000000000"].map(|body| parse(&format!("{} = {body}", line.name())).unwrap())
    });
    let drawn = (0..sweep::size(120, 6_000)).map(|seed| (seed, random::edits(seed)));
    for (seed, edits) in drawn.chain((0..).zip(extremes)) {
        let end = Instant(4_000_000);
        let edited = scenario(seed, None).edited(&edits);
        let label = trace::edits::label(&edits).unwrap();
        assert_eq!(file::read(&file::write(&edited).unwrap()).as_ref(), Ok(&edited), "{label}");
        let run = std::panic::catch_unwind(|| {
            let (world, outcome) = sim::run_up_to(&edited, end, |_| true);
            assert!(outcome.events < 1_000_000, "{} events", outcome.events);
            for node in world.nodes() {
                let state = node.save();
                // Each entry takes a few dozen bytes, and elections can add one every millisecond.
                assert!(state.len() < 200_000, "{} bytes", state.len());
                assert_eq!(Node::load(&state).unwrap().core().edits(), &edits);
            }
        });
        assert!(run.is_ok(), "seed {seed}: {label}");
    }
}

#[test]
fn a_run_gets_the_oldest_file_that_can_hold_it_and_an_edited_one_has_no_extensions() {
    let (plain, edits) = (scenario(1, None), parse("copies_needed = 1").unwrap());
    let version = |scenario: &Scenario| file::write(scenario).unwrap()[file::MAGIC.len()];
    let mut edited = plain.clone().edited(&edits);
    assert_eq!((version(&plain), version(&edited)), (7, 12));
    let mut with_ending = plain.clone();
    (with_ending.settings.runs_to_harm, with_ending.settings.timeouts_spared) = (true, 26);
    for (checks_all_running, expected) in [(true, 13), (false, 14)] {
        with_ending.settings.checks_all_running = checks_all_running;
        assert_eq!(version(&with_ending), expected);
        assert_eq!(file::read(&file::write(&with_ending).unwrap()).unwrap(), with_ending);
    }
    edited.settings.features = Features::default();
    assert_matches!(file::read(&file::write(&edited).unwrap()), Err(FileError::Absurd(_)));
}
