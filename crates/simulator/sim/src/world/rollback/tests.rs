//! The history in force is one history across all epochs, and is judged as one.

use ftqueue::{Answer, Operation, Write};
use raft_core::{Duration, Instant};

use crate::check::{Call, Guarantee, Violation};
use crate::fault::{Fault, FaultSpec};
use crate::fault_kind::FaultKinds;
use crate::scenario::Scenario;
use crate::settings::ScenarioOptions;
use crate::world::World;

/// Everything after this instant is undone …
const MARK: Instant = Instant(3_000_000);
/// … at this one.
const BACK: Instant = Instant(5_000_000);

fn scenario(boots: bool) -> Scenario {
    let options = ScenarioOptions {
        nodes: Some(3),
        seconds: Some(8),
        rate: Some(100),
        faults: Some(FaultKinds::default()),
        ..ScenarioOptions::default()
    };
    let mut scenario = Scenario::drawn(4, options);
    scenario.faults = vec![Fault {
        at: MARK,
        lasts: Duration(BACK.0 - MARK.0),
        what: FaultSpec::GoBack { boots, stays_behind: None, clients_go_on: 0 },
    }];
    scenario
}

/// Runs eight seconds, of which two are undone. Returns the world and the undone calls.
fn eight_seconds(scenario: &Scenario) -> (World<'_>, Vec<Call>) {
    let mut world = World::new(scenario).unwrap();
    world.run_until(Instant(BACK.0 - 1), |_| false).unwrap();
    let mut undone = world.history().calls().to_vec();
    undone.retain(|call| call.at > MARK);
    world.run_until(Instant(8_000_000), |_| false).unwrap();
    (world, undone)
}

/// Returns the verdict if a client claims that a pop of the first queue returned this item.
fn claims(world: &mut World<'_>, item: i64) -> Result<(), Violation> {
    let now = world.now();
    let pop = "pop 1".parse().unwrap();
    let call = world.history_checker.history.invoke(9_000, pop, now);
    world.history_checker.history.answer(call, Ok(Answer::Item(item)), now);
    world.history_checker.judge(now, Instant::NEVER)
}

#[test]
fn calls_before_and_after_a_rollback_are_judged_together() {
    for boots in [true, false] {
        let scenario = scenario(boots);
        let (mut world, undone) = eight_seconds(&scenario);
        let calls = world.history().calls();
        let inside = |call: &&Call| call.at > MARK && call.at < BACK;
        assert_eq!(calls.iter().filter(inside).count(), 0, "undone calls are gone");
        assert!(undone.len() > 150, "{}", undone.len());
        let answered = |of: &[Call]| of.iter().filter(|call| call.returned.is_some()).count() as u64;
        let all = answered(calls);
        assert!(all > 450, "{all}");
        world.history_checker.judge(world.now(), Instant::NEVER).unwrap();
        assert_eq!((world.history_checker.judged().calls, &world.history_checker.judged().unjudged), (all, &None));
    }
}

#[test]
fn an_item_popped_before_the_instant_cannot_be_popped_again() {
    let scenario = scenario(true);
    let (mut world, _) = eight_seconds(&scenario);
    let popped = world.history().calls().iter().find_map(|call| {
        let is_pop = call.at < MARK && call.operation == "pop 1".parse().unwrap();
        match call.returned.filter(|_| is_pop)?.result {
            Ok(Answer::Item(item)) => Some(item),
            _ => None,
        }
    });
    let verdict = claims(&mut world, popped.expect("an item was popped"));
    assert_eq!(verdict.map_err(|it| it.guarantee), Err(Guarantee::Linearizable));
}

#[test]
fn an_item_whose_push_was_undone_cannot_be_popped() {
    let scenario = scenario(true);
    let (mut world, undone) = eight_seconds(&scenario);
    let pushed = undone.iter().find_map(|call| match call.operation {
        Operation::Write(Write::Push { qid, item }) if qid.0 == 1 && call.returned.is_some() => Some(item),
        _ => None,
    });
    let verdict = claims(&mut world, pushed.expect("an item was pushed"));
    assert_eq!(verdict.map_err(|it| it.guarantee), Err(Guarantee::Linearizable));
}
