//! Random faults never break Raft's properties in a small cluster, and the cluster works again after them.

use crate::support::checker::Violation;
use crate::support::schedule::{Action, actions, extended_actions, play, play_extended};
use crate::support::world::World;
use proptest::prelude::*;
use proptest::strategy::ValueTree;
use proptest::test_runner::{RngSeed, TestRunner};
use raft_core::{Duration, EmptyDisk, Features, Input, Outcome, Role, Rule, Rules};

proptest! {
    #![proptest_config(ProptestConfig { cases: sweep::size(32, ProptestConfig::default().cases), failure_persistence: None, rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

    /// Checks all properties after each event: Election Safety, Leader Append-Only, Log Matching, Leader Completeness, State
    /// Machine Safety and more. Then it checks that the cluster works again.
    #[test]
    fn safe_always_and_live_when_healed(size in 1_u8..=5, seed in any::<u64>(), actions in actions(400)) {
        let (mut world, played) = play(size, Rules::default(), seed, &actions);
        played.and_then(|()| check_liveness(&mut world)).map_err(|violation| TestCaseError::fail(violation.to_string()))?;
    }

    #[test]
    fn safe_and_live_while_members_change(size in 1_u8..=4, seed in any::<u64>(), pre_vote in any::<bool>(), actions in extended_actions(400)) {
        let features = Features { pre_vote, check_quorum: pre_vote, ..Features::default() };
        let (mut world, played) = play_extended(size, features, EmptyDisk::WipedGuessing, seed, &actions);
        // Without the two, a removed node deposes leaders for ever (dissertation 4.2.3).
        world.options.features = Features::default();
        for core in world.hosts.values_mut().filter_map(|host| host.core.as_mut()) {
            core.set_options(world.options.clone());
        }
        played.and_then(|()| check_liveness(&mut world)).map_err(|violation| TestCaseError::fail(violation.to_string()))?;
    }

    /// The same seed and the same inputs always give exactly the same outputs.
    #[test]
    fn same_inputs_same_outputs(seed in any::<u64>(), actions in actions(200)) {
        let (first, _) = play(3, Rules::default(), seed, &actions);
        let (second, _) = play(3, Rules::default(), seed, &actions);
        prop_assert_eq!(format!("{first:?}"), format!("{second:?}"));
    }
}

/// Restarts all nodes and repairs all links. Checks that a leader is elected within five seconds and commits on every node.
pub(crate) fn check_liveness(world: &mut World) -> Result<(), Violation> {
    world.cuts.clear();
    for id in world.members() {
        if world.core(id).is_none() {
            world.start(id)?;
        }
    }
    if world.options.features.stretch_timeouts {
        // The clocks of a schedule jump, which stretches the timeouts tenfold.
        world.run(Duration::from_millis(5000))?;
    }
    world.run(Duration::from_millis(5000))?;
    let newest = world
        .leaders()
        .into_iter()
        .max_by_key(|&id| world.core(id).map(|core| core.view().term));
    let leader = newest.ok_or_else(|| {
        not_live(&format!(
            "no leader after five seconds:\n{}",
            crate::golden::members(world).join("\n")
        ))
    })?;
    let ticket = world.ticket("last");
    let out = world.step(leader, vec![Input::Propose { ticket, command: "last".into() }])?;
    if !matches!(out.outcomes[..], [(_, Outcome::Accepted { .. })]) {
        return Err(not_live("the leader does not take a command"));
    }
    world.run(Duration::from_millis(500))?;
    let configuration = world.core(leader).expect("all are up").view().configuration;
    if configuration.is_changing() {
        return Err(not_live("the change of the members does not end"));
    }
    for id in configuration.ids() {
        let view = world.core(id).expect("all are up").view();
        let last = view.machine.applied.last().map(|(_, command)| command.as_str());
        let role = if id == leader { Role::Leader } else { Role::Follower };
        if last != Some("last") || view.role != role || view.is_rejoining || view.durable_index != view.commit_index {
            return Err(not_live(&format!("{id} did not get the last command")));
        }
    }
    Ok(())
}

fn not_live(detail: &str) -> Violation {
    Violation { property: "liveness", detail: detail.into() }
}

/// Runs random schedules without a rule until the checkers find a violation. Returns the number of schedules and the violation.
fn find_violation(rule: Rule, size: u8, schedules_max: usize) -> Option<(usize, Violation)> {
    let mut runner = TestRunner::deterministic();
    (1..=schedules_max).find_map(|count| {
        let schedule: Vec<Action> = actions(400).new_tree(&mut runner).expect("a schedule").current();
        let (_, played) = play(size, Rules::without(rule), count as u64, &schedule);
        played.err().map(|violation| (count, violation))
    })
}

/// Random schedules soon violate a property without one of these rules. The other rules need longer scenarios: golden scripts.
#[test]
fn ablations_are_caught() {
    let soon = [
        (Rule::VoteOnce, 3),
        (Rule::VoteKeptInTerm, 3),
        (Rule::LeaderKeepsItsVote, 5),
        (Rule::PersistVote, 3),
        (Rule::CompareLogsBeforeVoting, 3),
        (Rule::CompareTermBeforeLength, 4),
        (Rule::FullMajority, 3),
        (Rule::NewerTermStepsDown, 3),
        (Rule::CheckPreviousEntry, 5),
        (Rule::CheckPreviousEntryOfHeartbeats, 3),
        (Rule::TruncateOnlyOnConflict, 5),
        (Rule::DropTailOnConflict, 5),
        (Rule::AcknowledgeOnlyWhatMatched, 5),
        (Rule::MatchIndexNeverFalls, 3),
        (Rule::CommitBoundedByMatch, 5),
        (Rule::WaitForFsync, 3),
        (Rule::CommitBeforeRead, 3),
    ];
    for (rule, size) in sweep::sample(6, soon) {
        assert!(
            find_violation(rule, size, 600).is_some(),
            "no schedule violates a property without {}",
            rule.name()
        );
    }
}

/// Prints for each rule how many schedules it takes until a property is violated without it, and which property.
/// `RULE=persist_vote` tests only one rule.
#[test]
#[ignore = "a measurement of minutes; its results are in the test `ablations_are_caught`"]
fn survey() {
    let only = std::env::var("RULE").ok();
    for &rule in Rule::ALL
        .iter()
        .filter(|rule| only.as_deref().is_none_or(|only| rule.name() == only))
    {
        for size in [3, 4, 5] {
            match find_violation(rule, size, 3000) {
                Some((count, violation)) => println!("{:34} n={size} {count:5} {violation}", rule.name()),
                None => println!("{:34} n={size}     – not caught", rule.name()),
            }
        }
    }
}
