//! Judges whether the given entries can occur, and finds plain contradictions in the rest.

use page_protocol::{GivenLogs, GivenNode};

use crate::details;
use crate::history::{self, DECIDED_NODES_MAX};
use crate::obstacle::{Obstacle, check_form};
use crate::reign::{Reign, logs_of};
use crate::safety::{Future, overwriting, takeovers};

pub(crate) const UNDECIDED: &str =
    "No run to these logs was found. That proves them impossible only for up to 7 nodes.";
pub(crate) const DETAILS_UNDECIDED: &str = "The entries alone can occur. For the given terms, votes and commit indexes, neither a run nor a contradiction was found.";

/// The past and the futures of entries that can occur.
pub(crate) struct Possible {
    pub(crate) history: Vec<Reign>,
    pub(crate) takeovers: Vec<(usize, Future)>,
}

/// Judges the entries. Of the rest, it finds only plain contradictions. Returns `None` if the entries cannot be judged.
pub(crate) fn judge(given: &GivenLogs) -> Result<Option<Possible>, Obstacle> {
    check_form(given)?;
    let logs = logs_of(given);
    let history = match history::find(&logs) {
        Ok(history) => history,
        Err(_) if logs.len() > DECIDED_NODES_MAX => return Ok(None),
        Err(lost) => return Err(Obstacle::of_election(&logs, &lost)),
    };
    let takeovers = takeovers(&logs, history.last().map_or(0, |reign| reign.term));
    for (row, GivenNode { log, commit, .. }) in given.nodes.iter().enumerate() {
        if let Some(commit) = commit.filter(|commit| overwriting(&takeovers, &log[..*commit]).is_some()) {
            let why = format!(
                "Entry {commit} is given as committed, but a node without it can still win a later term. A leader has every entry that was committed in an earlier term (Leader Completeness, §5.4)."
            );
            return Err(Obstacle::new(why, [(row, commit)]));
        }
    }
    Ok(Some(Possible { history, takeovers }))
}

pub(crate) fn judge_with_details(given: &GivenLogs) -> Result<Option<Possible>, Obstacle> {
    judge(given).and_then(|possible| details::check(given).map(|()| possible))
}

pub(crate) fn in_words(judged: Result<Option<Possible>, Obstacle>) -> Result<Possible, String> {
    let possible = judged.map_err(|obstacle| obstacle.why)?;
    possible.ok_or_else(|| UNDECIDED.to_owned())
}

/// Returns the past and the futures of the entries, unless something that was given is known to be impossible.
pub(crate) fn possible_with_details(given: &GivenLogs) -> Result<Possible, String> {
    in_words(judge_with_details(given))
}
