//! The runs that show what breaks without a rule, and the goals that are impossible within bounds.

use lessons::Setup;
use page_protocol::FutureFault::{self, Crash, Cut, Delay, Drop};
use page_protocol::{BrokenRun, Effort, FromRecorder, FutureOutcome, FutureQuestion, Possibility, Way};
use raft_core::{Features, NodeId, Rule, Rules};
use recorder::{broken_run, possibility};
use test_kit::page::{Page, notices, shown};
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

/// Opens a run as the page does, and checks that it shows what the run claims.
fn assert_replays(run: BrokenRun) {
    let (rule, mut page) = (run.rule, Page::new(3, 0));
    assert_eq!(sim::file::read(&run.file).unwrap().last_rules(), Rules::without(rule));
    page.open("run", run.file);
    let said = page.frame();
    assert_eq!(notices(&said), [""; 0], "{rule:?}");
    assert_eq!(shown(&said).unwrap().at, run.at, "{rule:?}");
    let violation = page.recording.panel().iter().find_map(|part| match part {
        FromRecorder::Verdict(verdict) => verdict.violation.clone(),
        _ => None,
    });
    let violation = violation.unwrap_or_else(|| panic!("{rule:?} violates nothing"));
    assert_eq!((violation.at, violation.guarantee), (run.at, run.guarantee), "{rule:?}");
}

#[test]
fn the_run_for_each_rule_replays_to_its_violation() {
    let (mut shortest, german) = (0, Translator::new(catalogue()));
    for &rule in sweep::sample(20, Rule::ALL) {
        let mut has_searched = false;
        // A whole reduction takes seconds. Each of its results must hold, because a Worker can run out of time.
        let run = broken_run(rule, |effort| match effort {
            Effort::Visited(_) => {
                has_searched = true;
                true
            }
            Effort::Reduced { tries, .. } => tries < 2,
        });
        let run = run.unwrap();
        assert_eq!(matches!(run.way, Way::Shortest { .. }), has_searched, "{rule:?}");
        if let Way::Shortest { steps, .. } = &run.way {
            for step in steps.iter().map(|step| german.translate(step)) {
                assert!(step.is_complete, "{}", step.text);
            }
        }
        shortest += u32::from(has_searched);
        assert_replays(run);
    }
    if sweep::is_deep() {
        let manual = include_str!("../../../../../docs/learn/guide.md");
        assert!(manual.contains(&format!("For {shortest} rules,")), "{shortest}");
    }
}

#[test]
fn a_whole_reduction_leaves_a_small_run() {
    let run = broken_run(Rule::DeduplicateInMachine, |_| true).unwrap();
    let Way::Reduced { from, to } = run.way else {
        panic!("the search has no clients");
    };
    assert!(to.faults * 4 < from.faults && to.operations * 4 < from.operations);
    let scenario = sim::file::read(&run.file).unwrap();
    let size = (scenario.faults.len() as u32, scenario.operations.len() as u32);
    assert_eq!(size, (to.faults, to.operations));
    assert_replays(run);
}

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
