//! Finds the verdict on a rule that is switched off, from its known run.

use raft_core::Rule;
use sim::ablations::KnownRun;

/// The rows that `ftq ablations` prints, with a seed for each rule. A test of that command keeps them current.
const TABLE: &str = include_str!("known_runs.txt");

/// Returns the verdict on Raft without a rule, or `None` if `goes_on` has stopped the work.
pub fn verdict_without(rule: Rule, goes_on: impl FnMut(edits::Effort<'_>) -> bool) -> Option<edits::Verdict> {
    let known = TABLE.lines().filter_map(KnownRun::read).find(|run| run.rule == rule);
    let known = known.map_or_else(|| sim::ablations::ordinary(rule, 0), |run| run.scenario());
    edits::judge_without(rule, &known, goes_on)
}
