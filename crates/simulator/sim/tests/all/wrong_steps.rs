//! Tests the checker of single steps: it blames the missing rule, and never a node that has all rules.

use raft_core::{Features, NodeId, Rule};
use sim::ablations::{ordinary, special};
use sim::check::WrongStep;
use sim::checked_run::CheckedRun;
use sim::{FaultKind, FaultKinds, Scenario, ScenarioOptions, run, run_recorded};
use test_kit::runs::add_segments;
use trace::tape::{NodeSegment, TAPE_BYTES_MAX};

/// Returns the first wrong step that the simulator finds, and the one that a recorder finds in the same inputs, as on the page.
fn wrong_steps(scenario: &Scenario) -> [Option<WrongStep>; 2] {
    let members: Vec<NodeId> = (1..=scenario.settings.founders()).map(NodeId).collect();
    let mut checked = CheckedRun::new(&members, TAPE_BYTES_MAX);
    let record = |segments: Vec<NodeSegment>| {
        add_segments(&mut checked, segments);
        while checked.replay_next(&mut |_| ()) {}
    };
    let outcome = run_recorded(scenario, u64::MAX, |_| (), record);
    [outcome.wrong_step, checked.report().wrong_step]
}

/// Returns a run in which a rule is often needed.
fn without(rule: Rule, seed: u64) -> Scenario {
    let with_late_flushes = ScenarioOptions {
        seconds: Some(15),
        rate: Some(50),
        features: Some(Features::NONE),
        faults: Some([FaultKind::LateFlush, FaultKind::LeaderCut, FaultKind::SlowFlush].into_iter().collect()),
        ablate: Some(rule),
        ..ScenarioOptions::default()
    };
    match rule {
        Rule::IgnoreLateFsync => Scenario::drawn(seed, with_late_flushes),
        _ => special(rule, seed).unwrap_or_else(|| ordinary(rule, seed)),
    }
}

/// Each rule with the words of its wrong step. Without the other rules, the first wrong step already violates a guarantee.
const RULES: &[(Rule, &str)] = &[
    (Rule::PersistVote, "asks for votes before its own vote is on its disk"),
    (Rule::WaitForFsync, "asks for votes before its own vote is on its disk"),
    (Rule::CompareLogsBeforeVoting, "whose log is older than its own"),
    (Rule::CompareTermBeforeLength, "whose log is older than its own"),
    (Rule::FullMajority, "with the votes of"),
    (Rule::NewerTermStepsDown, "does not become a follower"),
    (Rule::RefuseStaleAppend, "but follows"),
    (Rule::CheckPreviousEntry, "but lacks this entry"),
    (Rule::CheckPreviousEntryOfHeartbeats, "but lacks this entry"),
    (Rule::TruncateOnlyOnConflict, "conflicts with no entry of the leader"),
    (Rule::AcknowledgeOnlyWhatMatched, "has compared its log only up to"),
    (Rule::CommitOwnTermOnly, "by counting its copies"),
    (Rule::CommitBoundedByMatch, "confirms its log only up to"),
    (Rule::IgnoreOldSnapshot, "has already committed"),
    (Rule::IgnoreLateFsync, "its disk has an older one there"),
    (Rule::PreVoteKeepsTerm, "which no candidate has started"),
    (Rule::NoVoteWhileLed, "but would vote for"),
    (Rule::CommitByBothMajorities, "without the acknowledgements of a majority"),
    (Rule::ElectByBothMajorities, "with the votes of"),
    (Rule::OneChangeAtATime, "before the previous change was committed"),
    (Rule::CommitBeforeChange, "before it committed an entry of its term"),
    (Rule::LearnersDoNotCount, "of a majority"),
    (Rule::ConfigurationAtAppend, "does not use the last configuration"),
    (Rule::ConfigurationFollowsTruncation, "does not use the last configuration"),
    (Rule::ConfigurationInSnapshot, "does not use the last configuration"),
    (Rule::RemovedNodesDoNotCount, "with the votes of"),
    (Rule::RemovedLeaderStepsDown, "still leads"),
    (Rule::KeepLastVoter, "leaves no voter"),
    (Rule::CatchUpAfterWipe, "starts as a voter"),
];

#[test]
fn a_missing_rule_is_named_before_it_does_harm() {
    let is_found = |(rule, words): &&(Rule, &str)| {
        (0..100).any(|seed| {
            let outcome = run(&without(*rule, seed), |_| true);
            let Some(step) = outcome.wrong_step else { return false };
            assert_eq!(step.rule, *rule, "seed {seed}: {step}");
            let harm = outcome.violation.filter(|violation| !violation.guarantee.is_direct());
            step.detail.contains(words) && harm.is_none_or(|harm| step.at < harm.at)
        })
    };
    let missed: Vec<_> = sweep::sample(4, RULES.iter()).filter(|rule| !is_found(rule)).collect();
    assert!(missed.is_empty(), "{missed:?}");
}

#[test]
fn a_spare_node_has_lost_no_disk() {
    let options =
        ScenarioOptions { seconds: Some(1), ablate: Some(Rule::CatchUpAfterWipe), ..ScenarioOptions::default() };
    let scenario = Scenario::drawn(0, options);
    assert!(scenario.settings.spares > 0 && scenario.faults.is_empty());
    assert_eq!(run(&scenario, |_| true).wrong_step, None);
}

#[test]
fn a_recorder_finds_the_same_step_as_the_simulator() {
    for rule in [Rule::CommitOwnTermOnly, Rule::CompareLogsBeforeVoting, Rule::TruncateOnlyOnConflict] {
        let mut runs = (0..100).map(|seed| wrong_steps(&without(rule, seed)));
        let [simulated, recorded] = runs.find(|steps| *steps != [None, None]).unwrap();
        assert_eq!(recorded, simulated);
    }
}

/// In the simulator, each run without an ablation checks this itself.
#[test]
fn a_recorder_blames_no_step_of_nodes_with_all_rules() {
    for seed in 0..40 {
        let options = ScenarioOptions {
            seconds: Some(10),
            rate: Some(20),
            faults: Some(FaultKinds::all().without(FaultKind::GoBack)),
            ..ScenarioOptions::default()
        };
        assert_eq!(wrong_steps(&Scenario::drawn(seed, options)), [None, None], "seed {seed}");
    }
}
