//! The goals that are impossible within bounds.

use lessons::Setup;
use page_protocol::FutureFault::{self, Crash, Cut, Delay, Drop};
use page_protocol::{FutureOutcome, FutureQuestion, Possibility};
use raft_core::{Features, NodeId, Rule, Rules};
use recorder::possibility;
use test_kit::page::Page;
use trace::UserAction;
use translation::Translator;

use crate::fault_search::{calm_with, search, start};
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
    let setup = Setup {
        nodes,
        ..Setup::default()
    };
    let mut page = calm_with(setup, rules);
    page.act(UserAction::SetFeatures(Features::NONE));
    page.look(1_600_000);
    page
}

fn decide(page: &mut Page, goal: &str, kinds: &[FutureFault], states_max: u32) -> Possibility {
    let question = FutureQuestion {
        goal: goal.to_owned(),
        faults: 3,
        seconds: 2,
        kinds: kinds.to_vec(),
    };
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
            Possibility::Possible(steps) => assert!(is_possible && !steps.is_empty(), "{goal}: {steps:#?}"),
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
        (
            calm(3, Rules::without(Rule::CommitBeforeRead)),
            VIOLATED,
            STATES,
            "rule for reads",
        ),
        (paused, VIOLATED, STATES, "paused"),
    ] {
        let decided = decide(&mut page, goal, NO_CRASH, states_max);
        assert!(
            matches!(&decided, Possibility::Undecided(why) if why.contains(reason)),
            "{decided:?}"
        );
    }
}
