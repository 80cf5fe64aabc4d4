//! Converts what the checkers have found to the verdict that the page and the commands show.

use page_protocol::Verdict;
use raft_core::Instant;
use sim::RunOutcome;
use sim::check::{Guarantee, Violation};
use trace::ReportedViolation;

/// Converts the outcome of a simulated run to the verdict that the page shows.
pub(crate) fn verdict_of(outcome: RunOutcome) -> Verdict {
    let is_over = outcome.linearizable.is_some() || outcome.unjudged.is_some();
    let was_cut_short = outcome.violation.is_none() && !is_over;
    let is_judged = outcome.linearizable == Some(true);
    Verdict {
        violation: outcome.violation.as_ref().map(Violation::reported),
violating_steps: violating_steps(outcome.worse_vote.as_ref(), outcome.violation.as_ref()),
        wrong_step: outcome.wrong_step.map(|step| (step.at, step.to_string())),
        unjudged: was_cut_short.then(|| {
            "the page runs only its beginning, and a simulation is checked at its end. `ftq replay` checks all of it".to_owned()
        }),
        judged: if is_judged { outcome.answered } else { 0 },
        upto: Instant(outcome.virtual_time.0),
        calls_unjudged: outcome.unjudged.filter(|_| outcome.asked > 0),
        ..Verdict::default()
    }
}

/// Returns [`Verdict::violating_steps`], from the first vote for a worse log and the first violation of a run.
pub(crate) fn violating_steps(worse_vote: Option<&Violation>, first: Option<&Violation>) -> Vec<ReportedViolation> {
    let commit = first
        .filter(|first| first.is_minority_commit)
        .map(|first| ReportedViolation { guarantee: Guarantee::CommitByMajority, ..first.reported() });
    worse_vote.map(Violation::reported).into_iter().chain(commit).collect()
}
