//! The part of a run file with the calls and requests that branches continue.

use serde::{Deserialize, Serialize};
use trace::InProgress;

use super::{ACTS_MAX, RunFileError, is_too_long};
use crate::run::MadeRequest;

/// The maximum number of calls that a branch continues: more than a page has clients.
const OPEN_CALLS_MAX: usize = 1_024;

/// What branches continue.
#[derive(Debug, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct Unanswered {
    /// For each branch, what was in progress at its start. `None` or missing if an earlier version has created the branch.
    pub(crate) branches: Vec<Option<InProgress>>,
    /// The requests about the members or the leader in the first run, for new branches.
    pub(crate) requests: Vec<MadeRequest>,
}

pub(super) fn check_unanswered(unanswered: &Unanswered) -> Result<(), RunFileError> {
    let branches = || unanswered.branches.iter().flatten();
    let is_large =
        |work: &InProgress| work.calls.len() > OPEN_CALLS_MAX || work.queued.len() + work.requests.len() > ACTS_MAX;
    let made = unanswered.requests.iter().map(|made| &made.request);
    if unanswered.requests.len() > ACTS_MAX
        || branches().any(is_large)
        || branches().flat_map(|work| &work.requests).chain(made).any(is_too_long)
    {
        return Err(RunFileError::TooLarge);
    }
    if !branches().all(|work| work.calls.is_sorted_by(|one, next| one.client < next.client)) {
        return Err(RunFileError::Wrong("a part of it cannot be read"));
    }
    Ok(())
}
