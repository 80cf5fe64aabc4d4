//! Searches for other goals than a violation, and holds the answers against whole nodes.

use std::collections::BTreeMap;

use explore::{Bounds, Goal, Mistakes, Reach, Start, reach, walk};
use node::protocol::NodeEvent;
use raft_core::{Event, Instant, NodeId, Role, Rule};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt, SeedableRng};
use sim::{Scenario, run_observed, run_up_to};
use trace::RunEventKind;

use crate::{BYTES_MAX, case};

/// Reports whether the simulator's nodes show the goal at the end of a run, or have shown it before.
fn holds(goal: Goal, scenario: &Scenario) -> bool {
    let (mut leaders, mut had_two, mut has_dropped) = (BTreeMap::new(), false, false);
    let outcome = run_observed(
        scenario,
        |_| true,
        |event| {
            let RunEventKind::Reported { node, event: reported } = event.what else {
                return;
            };
            match reported {
                NodeEvent::Raft(Event::BecameLeader { term, .. }) => {
                    had_two |= *leaders.entry(term).or_insert(node) != node
                }
                NodeEvent::Raft(Event::Truncated { .. }) => has_dropped = true,
                _ => {}
            }
        },
    );
    let leading = || {
        let (world, _) = run_up_to(scenario, Instant::NEVER, |_| true);
        world.nodes().filter(|node| node.view().role == Role::Leader).count()
    };
    match goal {
        Goal::Violation | Goal::Harm | Goal::BrokenFigure3 => outcome.violation.is_some(),
        Goal::TwoLeaders => leading() > 1,
        // The simulator ends a run at such a violation.
        Goal::TwoLeadersInATerm => {
            had_two || outcome.violation.is_some_and(|it| it.guarantee.name() == "Election Safety")
        }
        Goal::Leads(id) => leaders.values().any(|leader| *leader == id),
        Goal::DroppedEntries => has_dropped,
    }
}

#[test]
fn a_run_replays_to_its_goal_and_no_random_run_reaches_an_impossible_one() {
    let mut random = ChaCha8Rng::seed_from_u64(1);
    for (goal, ablate, terms, steps) in [
        (Goal::Leads(NodeId(3)), None, 0, None),
        (Goal::Leads(NodeId(3)), None, 1, Some(3)),
        (Goal::TwoLeaders, None, 1, None),
        (Goal::TwoLeaders, None, 2, Some(6)),
        (Goal::DroppedEntries, None, 1, None),
        (Goal::DroppedEntries, None, 2, Some(7)),
        (Goal::TwoLeadersInATerm, None, 2, None),
        (Goal::TwoLeadersInATerm, Some(Rule::NewerTermStepsDown), 2, Some(7)),
        (Goal::BrokenFigure3, None, 2, None),
        (Goal::Harm, Some(Rule::VoteOnce), 1, Some(6)),
        (Goal::Violation, None, 2, None),
        (Goal::Violation, Some(Rule::VoteOnce), 1, Some(3)),
    ] {
        let start = Start::empty(case("basic").cluster, Mistakes { ablate, guess: false }).unwrap();
        let bounds = Bounds { terms, commands: 0, writes: 0, ..case("basic").bounds };
        match reach(&start, &bounds, goal, BYTES_MAX, |_| true).0 {
            Reach::By { steps: found, scenario } => {
                assert_eq!(Some(found.len()), steps, "{goal:?}: {found:#?}");
                assert!(holds(goal, &scenario.unwrap()), "{goal:?}: {found:#?}");
            }
            Reach::Never => {
                assert_eq!(steps, None, "{goal:?}");
                for _ in 0..100 {
                    let run = walk(&start, &bounds, 40, |count| random.random_range(0..count));
                    assert!(!holds(goal, &run.scenario), "{goal:?}: {run:#?}");
                }
            }
            Reach::Unknown => panic!("{goal:?}"),
        }
    }
}

#[test]
fn a_search_that_stops_early_does_not_say_never() {
    let start = Start::empty(case("basic").cluster, Mistakes::default()).unwrap();
    let (bounds, goal) = (case("basic").bounds, Goal::TwoLeadersInATerm);
    assert_eq!(reach(&start, &bounds, goal, BYTES_MAX, |it| it.depth < 5).0, Reach::Unknown);
    assert_eq!(reach(&start, &bounds, goal, 1_000_000, |_| true).0, Reach::Unknown);
}
