//! The goals that are impossible within bounds, and the branches to those that are possible.

use std::collections::BTreeMap;

use lessons::Setup;
use netem::LinkSettings;
use page_protocol::FutureFault::{self, Crash, Cut, Delay, Drop};
use page_protocol::{ExportKind, FutureOutcome, FutureQuestion, Possibility, Shown, ToRecorder};
use raft_core::{Duration, Feature, Features, NodeId, Rule, Rules, Term};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use recorder::possibility;
use test_kit::page::{Page, busy_scenario, shown};
use trace::{SimulatedFault, UserAction};
use translation::Translator;

use crate::fault_search::{calm_with, holds, is_violated, open, search, start};
use crate::german::catalogue;

const TWO_LEAD: &str = "at least two nodes lead";
const TWO_IN_A_TERM: &str = "a term had two leaders";
const DROPPED: &str = "a node dropped entries";
const VIOLATED: &str = "a guarantee is violated";
const NO_CRASH: &[FutureFault] = &[Cut, Drop, Delay];
/// Far fewer states than a Worker visits, so that the tests are quick.
const STATES: u32 = 200_000;

/// Returns a page that shows a calm cluster without extensions, in its first term.
fn calm(nodes: u8, rules: Rules) -> Page {
    let setup = Setup { nodes, ..Setup::default() };
    let mut page = calm_with(setup, rules);
    page.act(UserAction::SetFeatures(Features::NONE));
    page.look(1_600_000);
    page
}

pub(crate) fn decide(page: &mut Page, goal: &str, kinds: &[FutureFault], states_max: u32) -> Possibility {
    let question = FutureQuestion { goal: goal.to_owned(), faults: 3, seconds: 2, kinds: kinds.to_vec() };
    possibility(&start(page, goal).unwrap().state, &question, states_max, |_| ())
}

#[test]
fn no_random_future_within_the_bounds_reaches_an_impossible_goal() {
    let all = Rules::default();
    for (rules, goal, kinds, is_possible) in sweep::sample(
        5,
        [
            (all, TWO_IN_A_TERM, NO_CRASH, false),
            (all, TWO_IN_A_TERM, &[Crash, Cut, Drop], false),
            (all, VIOLATED, NO_CRASH, false),
            (all, TWO_LEAD, NO_CRASH, true),
            (all, DROPPED, NO_CRASH, true),
            (Rules::without(Rule::VoteOnce), TWO_IN_A_TERM, NO_CRASH, true),
            (Rules::without(Rule::PersistVote), TWO_IN_A_TERM, NO_CRASH, false),
            (Rules::without(Rule::PersistVote), TWO_IN_A_TERM, &[Crash, Cut], true),
            (Rules::without(Rule::CompareLogsBeforeVoting), VIOLATED, NO_CRASH, true),
        ],
    ) {
        let mut page = calm(3, rules);
        let decided = decide(&mut page, goal, kinds, STATES);
        match decided {
            Possibility::Possible(found) => assert!(is_possible && !found.lines.is_empty(), "{goal}: {found:?}"),
            Possibility::Impossible { bounds, .. } => {
                assert!(!is_possible, "{goal}: {bounds:?}");
                assert_eq!(bounds.crashes, if kinds.contains(&Crash) { 3 } else { 0 });
                // These futures may even leave the bounds.
                assert_eq!(search(&mut page, goal, kinds, 80).0, FutureOutcome::NotFound, "{goal}");
            }
            Possibility::Undecided(why) => panic!("{goal}: {why}"),
        }
    }
}

#[test]
fn a_node_that_is_down_starts_again_only_if_crashes_are_allowed() {
    for down in 1..=3 {
        let mut page = calm(3, Rules::default());
        page.act(UserAction::Crash(NodeId(down)));
        let goal = format!("Node {down} leads.");
        let with_crashes = decide(&mut page, &goal, &[Crash], STATES);
        assert!(matches!(with_crashes, Possibility::Possible(_)), "{with_crashes:?}");
        let without = decide(&mut page, &goal, NO_CRASH, STATES);
        assert!(matches!(without, Possibility::Impossible { .. }), "{without:?}");
        assert_eq!(search(&mut page, &goal, NO_CRASH, 200).0, FutureOutcome::NotFound);
    }
}

#[test]
fn a_question_that_was_not_searched_to_its_end_is_undecided() {
    let all = Rules::default();
    let mut paused = calm(3, all);
    paused.act(UserAction::SetPaused(NodeId(1), true));
    for (mut page, goal, states_max, reason) in [
        (calm(3, all), VIOLATED, 10, "too many states"),
        (calm(5, all), VIOLATED, STATES, "at most three nodes"),
        (calm(3, all), "an answered push is lost", STATES, "cannot judge"),
        (calm(3, all), "node 2 leads for 500 ms", STATES, "cannot judge"),
        (calm(3, Rules::without(Rule::CommitBeforeRead)), VIOLATED, STATES, "rule for reads"),
        (paused, VIOLATED, STATES, "paused"),
    ] {
        let decided = decide(&mut page, goal, NO_CRASH, states_max);
        assert!(matches!(&decided, Possibility::Undecided(why) if why.contains(reason)), "{decided:?}");
    }
}

/// Returns a page that shows an instant soon after some faults, in a calm or in a busy cluster.
fn drawn_start(random: &mut ChaCha8Rng, rules: Rules) -> Page {
    let mut page = if random.random_bool(0.5) {
        calm(3, Rules::default())
    } else {
        let mut page = Page::new(3, 0);
        page.open("busy.ftq", sim::file::write(&busy_scenario(3, 1, 40)).unwrap());
        page.look(random.random_range(400_000..900_000));
        page
    };
    let some = (Feature::ALL.iter()).fold(Features::NONE, |some, it| some.with(*it, random.random_bool(0.5)));
    let features = [Features::NONE, Features::default(), some][random.random_range(0..3)];
    page.act(UserAction::SetFeatures(features));
    let mut now = page.act(UserAction::SetRules(rules)).at.0;
    for _ in 0..random.random_range(0..4) {
        let from = NodeId(random.random_range(1..=3));
        let to = NodeId((from.0 + random.random_range(0..2)) % 3 + 1);
        let mut settings = LinkSettings::PERFECT;
        match random.random_range(0..3) {
            0 => settings.cut = true,
            1 => (settings.loss, settings.duplicate, settings.jitter_us) = (0.4, 0.4, 30_000),
            _ => {}
        }
        page.act(match random.random_range(0..7) {
            0 => UserAction::Crash(from),
            1 => UserAction::FireTimer(from),
            2 => UserAction::Simulate(SimulatedFault::SlowDisk(from, Some(Duration::from_millis(80)))),
            3 => UserAction::Submit(sim::QueueCall::Create.operation()),
            _ => UserAction::SetLink { from, to, settings },
        });
        now += [0, 300, 5_000, 200_000][random.random_range(0..4)];
        page.look(now);
    }
    page
}

/// Returns the term of each shown entry, by its node and index.
fn entries(shown: &Shown) -> BTreeMap<(NodeId, u64), Term> {
    let logs = shown.nodes.iter().flat_map(|node| {
        let numbered = (node.log.from.0..).zip(&node.log.entries);
        numbered.map(|(index, entry)| ((node.id, index), entry.term))
    });
    logs.collect()
}

#[test]
fn every_path_that_is_found_opens_as_a_branch_that_reaches_the_goal() {
    let (translator, mut played) = (Translator::new(catalogue()), 0);
    let seeds = sweep::size(24, 600);
    for seed in 0..seeds {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let leads = format!("node {} leads", random.random_range(1..=3));
        let any_rule = Rule::ALL[random.random_range(0..Rule::ALL.len())];
        let (goal, off) = [
            (TWO_LEAD, None),
            (DROPPED, None),
            (&leads, None),
            (TWO_IN_A_TERM, Some(Rule::VoteOnce)),
            (TWO_IN_A_TERM, Some(Rule::PersistVote)),
            (VIOLATED, Some(Rule::CompareLogsBeforeVoting)),
            (VIOLATED, Some(any_rule)),
            ([TWO_LEAD, DROPPED, &leads][random.random_range(0..3)], Some(any_rule)),
        ][seed as usize % 8];
        let mut page = drawn_start(&mut random, off.map_or(Rules::default(), Rules::without));
        let kinds = if random.random_bool(0.5) { &[Crash] } else { NO_CRASH };
        if holds(&mut page, goal) {
            continue;
        }
        let context = format!("seed {seed}: {goal}, without {off:?}, {kinds:?}");
        let found = match decide(&mut page, goal, kinds, STATES / 4) {
            Possibility::Possible(found) => found,
            Possibility::Undecided(why) if why.contains("cannot repeat") => panic!("{context}: {why}"),
            _ => continue,
        };
        played += 1;
        for line in &found.lines {
            assert!(translator.translate(&line.text).is_complete, "{}", line.text);
        }
        let branch = open(&mut page, &found);
        let (link, file) = (page.make_text(ExportKind::Link), page.make(ExportKind::File));
        let (mut linked, mut filed) = (Page::new(3, 0), Page::new(3, 0));
        linked.receive(ToRecorder::OpenLink(link));
        assert_eq!(shown(&linked.frame()).unwrap().hash, branch.hash, "{context}");
        filed.open("found.ftqr", file);
        assert_eq!(filed.look(found.at.0).hash, branch.hash, "{context}");

        // The first two are about the past, which a new search does not know.
        match goal {
            TWO_IN_A_TERM => assert!(is_violated(&page), "{context}"),
            DROPPED => {
                let (before, after) = (entries(&page.look(found.at.0 - 1)), entries(&branch));
                let is_replaced = |(place, term)| after.get(place).is_some_and(|new| new != term);
                assert!(before.iter().any(is_replaced), "{context}");
            }
            _ => assert!(holds(&mut page, goal), "{context}"),
        }
    }
    println!("{played} of {seeds} starts have a path");
    assert!(played >= seeds / 3);
}
