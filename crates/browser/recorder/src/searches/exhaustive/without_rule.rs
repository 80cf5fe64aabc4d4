//! Finds a short run that violates a guarantee without one rule.

use explore::{Bounds, CASES, Cluster, End, Mistakes, Start, search};
use page_protocol::{BrokenRun, Effort, RunSize, Way};
use raft_core::Rule;
use sim::Scenario;
use sim::ablations::KnownRun;
use sim::check::Violation;
use sim::shrink::{TRIES_MAX, shrink};

use super::limits::{BYTES_MAX, named};

/// The rows that `ftq ablations` prints, with a seed for each rule. A test of that command keeps them current.
const TABLE: &str = include_str!("known_runs.txt");

/// Returns the verdict on Raft without a rule, or `None` if `goes_on` has stopped the work.
pub fn verdict_without(rule: Rule, goes_on: impl FnMut(edits::Effort<'_>) -> bool) -> Option<edits::Verdict> {
    let known = TABLE.lines().filter_map(KnownRun::read).find(|run| run.rule == rule);
    let known = known.map_or_else(|| sim::ablations::ordinary(rule, 0), |run| run.scenario());
    edits::judge_without(rule, &known, goes_on)
}

/// Returns the shortest run that violates a guarantee without a rule, if the search of all states reaches one. Otherwise it reduces
/// a known random run.
///
/// Calls `goes_on` many times a second. When that returns false, the search or the reduction ends with what it has.
///
/// # Errors
/// No such run is known.
pub fn broken_run(rule: Rule, mut goes_on: impl FnMut(Effort) -> bool) -> Result<BrokenRun, String> {
    let found = shortest(rule, &mut goes_on).or_else(|| reduced(rule, &mut goes_on));
    let (scenario, violation, way) = found.ok_or("No run is known that violates a guarantee without this rule.")?;
    Ok(BrokenRun {
        rule,
        guarantee: violation.guarantee,
        at: violation.at,
        way,
        file: sim::file::write(&scenario)?,
    })
}

/// Returns a cluster and bounds within which the search reaches a violation without a rule, in a few seconds. For the other rules,
/// a person would wait in vain.
fn search_for(rule: Rule) -> Option<(Cluster, Bounds)> {
    use Rule::*;
    let name = match rule {
        VoteOnce | VoteKeptInTerm | LeaderKeepsItsVote | CompareLogsBeforeVoting | CompareTermBeforeLength => "basic",
        FullMajority | NewerTermStepsDown | RefuseStaleAppend | CheckPreviousEntry => "basic",
        CheckPreviousEntryOfHeartbeats | TruncateOnlyOnConflict | DropTailOnConflict => "basic",
        AcknowledgeOnlyWhatMatched | CommitBoundedByMatch | WaitForFsync | IgnoreLateFsync => "basic",
        PersistVote => "crash",
        IgnoreOldSnapshot | DropLogBehindSnapshot => "snapshot",
        CommitByBothMajorities | LearnersDoNotCount | RemovedNodesDoNotCount => "members",
        CatchUpAfterWipe => "wipe",
        _ => return None,
    };
    let case = CASES.iter().find(|case| case.name == name)?;
    let (mut cluster, mut bounds) = (case.cluster, case.bounds);
    match rule {
        CompareTermBeforeLength | DropLogBehindSnapshot => (bounds.terms, bounds.writes) = (3, 0),
        // An old message must arrive after a new one.
        TruncateOnlyOnConflict | IgnoreOldSnapshot => (bounds.terms, bounds.messages, bounds.writes) = (1, 2, 0),
        IgnoreLateFsync => (bounds.commands, bounds.writes) = (0, 2),
        LearnersDoNotCount => (cluster.nodes, cluster.spares, bounds.commands) = (2, 1, 0),
        RemovedNodesDoNotCount => (cluster.nodes, bounds.terms) = (2, 2),
        _ => {}
    }
    Some((cluster, bounds))
}

fn shortest(rule: Rule, goes_on: &mut impl FnMut(Effort) -> bool) -> Option<(Scenario, Violation, Way)> {
    let (cluster, bounds) = search_for(rule)?;
    let mistakes = Mistakes {
        ablate: Some(rule),
        guess: false,
    };
    let start = Start::empty(cluster, mistakes).ok()?;
    let report = search(&start, &bounds, BYTES_MAX, |progress| {
        goes_on(Effort::Visited(progress.states as u32))
    });
    let End::Violated(found) = report.end else { return None };
    // The page shows the verdict of the simulator, so only that counts.
    let violation = sim::run(&found.scenario, |_| true).violation?;
    let (bounds, steps) = (named(&start, &bounds), found.steps);
    Some((found.scenario, violation, Way::Shortest { bounds, steps }))
}

fn reduced(rule: Rule, goes_on: &mut impl FnMut(Effort) -> bool) -> Option<(Scenario, Violation, Way)> {
    let known = TABLE.lines().filter_map(KnownRun::read).find(|run| run.rule == rule)?;
    let scenario = known.scenario();
    let violation = sim::run(&scenario, |_| true).violation?;
    let shrunk = shrink(&scenario, &violation, TRIES_MAX, |best| {
        let (tries, size) = (best.tries, size_of(&best.scenario));
        goes_on(Effort::Reduced { tries, size })
    });
    let (from, to) = (size_of(&scenario), size_of(&shrunk.scenario));
    Some((shrunk.scenario, shrunk.violation, Way::Reduced { from, to }))
}

fn size_of(scenario: &Scenario) -> RunSize {
    RunSize {
        faults: scenario.faults.len() as u32,
        operations: scenario.operations.len() as u32,
    }
}
