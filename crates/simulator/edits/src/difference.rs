//! Finds the first step of a scenario at which an edit decides otherwise than Raft.

use sim::Scenario;
use trace::edits::{DifferenceSearch, FirstDifference};

/// Returns the first difference in an edited run, unless it is the run of Raft.
pub fn first_difference(scenario: &Scenario) -> Option<FirstDifference> {
    let mut search = DifferenceSearch::default();
    let follow = |segments: Vec<_>| segments.into_iter().for_each(|segment| search.follow(segment));
    sim::run_recorded(scenario, u64::MAX, |_| (), follow);
    search.first
}
