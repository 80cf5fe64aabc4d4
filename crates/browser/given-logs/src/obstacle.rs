//! The reasons why logs cannot occur.

use page_protocol::{GivenLogs, GivenNode, LogCell};

use crate::history::LostElection;
use crate::reign::{Log, before_term, highest_term, logs_of, majority_of, rank, refusers};

/// A rule that some entries break.
#[derive(Debug)]
pub(crate) struct Obstacle {
    pub(crate) why: String,
    pub(crate) cells: Vec<LogCell>,
}

impl Obstacle {
    /// `cells` has the row and the index of each entry.
    pub(crate) fn new(why: String, cells: impl IntoIterator<Item = (usize, usize)>) -> Obstacle {
        let cells = cells.into_iter().map(|(row, index)| LogCell { row, index }).collect();
        Obstacle { why, cells }
    }

    pub(crate) fn of_election(given: &[Log], LostElection { term, candidate, logs }: &LostElection) -> Obstacle {
        let (last_term, last_index) = rank(&logs[*candidate]);
        let (needed, most) = (majority_of(logs.len()), logs.len() - refusers(logs, &logs[*candidate]).count());
        let why = if last_index == 0 {
            format!(
                "No node can have won term {term}. Its leader began with an empty log, and needed {needed} votes. But too many nodes had entries by then, so it could get at most {most} (election restriction, §5.4.1)."
            )
        } else {
            format!(
                "No node can have won term {term}. The log of its leader ended with entry {last_index} of term {last_term}, and it needed {needed} votes. But too many nodes had newer logs by then, so it could get at most {most} (election restriction, §5.4.1)."
            )
        };
        let newer = refusers(logs, &logs[*candidate]).filter(|row| given[*row].starts_with(&logs[*row]));
        let first_entries = (0..given.len()).filter(|row| given[*row].contains(term));
        let cells = newer.map(|row| (row, logs[row].len())).chain(first_entries.map(|row| (row, last_index + 1)));
        Obstacle::new(why, cells)
    }
}

/// Checks the rules that need no history.
pub(crate) fn check_form(given: &GivenLogs) -> Result<(), Obstacle> {
    let logs = logs_of(given);
    for (row, log) in logs.iter().enumerate() {
        if let Some(before) = (1..log.len()).find(|at| log[*at] < log[at - 1]) {
            let (index, term, higher) = (before + 1, log[before], log[before - 1]);
            let why = format!(
                "Entry {index} of term {term} follows an entry of term {higher}. A leader has no entry of a later term than its own, so the terms in a log never fall (§5.3)."
            );
            return Err(Obstacle::new(why, [(row, before), (row, index)]));
        }
    }
    for row in 0..logs.len() {
        (0..row).try_for_each(|other| check_pair(&logs, [other, row]))?;
    }
    check_details(given, &logs)
}

/// Checks that the entries of each term can come from one leader.
fn check_pair(logs: &[Log], rows: [usize; 2]) -> Result<(), Obstacle> {
    let [one, other] = rows.map(|row| &logs[row]);
    let has_two_pasts = |term: &&u8| other.contains(term) && before_term(one, **term) != before_term(other, **term);
    let Some(&term) = one.iter().find(has_two_pasts) else {
        return Ok(());
    };
    let [first, second] = [one, other].map(|log| before_term(log, term).len() + 1);
    let index = first.max(second);
    if one.get(index - 1) == other.get(index - 1) {
        let earlier = one.iter().zip(other).take_while(|(a, b)| a == b).count() + 1;
        let why = format!(
            "Two logs have entry {index} of term {term}, but differ at entry {earlier}. Logs with the same entry are equal up to it (Log Matching, §5.3)."
        );
        return Err(Obstacle::new(why, rows.into_iter().flat_map(|row| [(row, earlier), (row, index)])));
    }
    let why = format!(
        "The entries of term {term} begin at index {first} in one log, and at index {second} in another. A term has one leader, which never changes its log (Election Safety and Leader Append-Only, figure 3)."
    );
    Err(Obstacle::new(why, [(rows[0], first), (rows[1], second)]))
}

/// Checks the terms, votes and commit indexes that a person has given.
fn check_details(given: &GivenLogs, logs: &[Log]) -> Result<(), Obstacle> {
    for (row, node) in given.nodes.iter().enumerate() {
        let (term, commit, (higher, length)) = (node.current_term(), node.commit.unwrap_or(0), rank(&node.log));
        let why = if term < higher {
            format!(
                "A node in term {term} has an entry of term {higher}. A node enters the term of a leader before it stores its entries (§5.1)."
            )
        } else if commit > length {
            format!(
                "A log ends at index {length}, before its commit index {commit}. A node commits only entries that it has (§5.3)."
            )
        } else {
            continue;
        };
        return Err(Obstacle::new(why, [(row, length)]));
    }
    let mut used = (1..=highest_term(logs)).rev().filter(|term| logs.iter().any(|log| log.contains(term)));
    used.try_for_each(|term| check_votes(given, logs, term))
}

/// Checks that some node can have won a term with entries.
fn check_votes(given: &GivenLogs, logs: &[Log], term: u8) -> Result<(), Obstacle> {
    let needed = majority_of(logs.len());
    let can_have_won = |leader: usize| {
        let can_have_voted = |node: &&GivenNode| match node.vote {
            Some(vote) => node.current_term() > term || (node.current_term() == term && vote == leader),
            None => node.term.is_none_or(|own| own >= term),
        };
        can_have_voted(&&given.nodes[leader]) && given.nodes.iter().filter(can_have_voted).count() >= needed
    };
    if (0..logs.len()).any(can_have_won) {
        return Ok(());
    }
    let why = format!(
        "The leader of term {term} got {needed} votes, its own among them. But too many nodes are in an earlier term, or have voted for another node (§5.2)."
    );
    let with_entry = (0..logs.len()).filter(|row| logs[*row].contains(&term));
    Err(Obstacle::new(why, with_entry.map(|row| (row, before_term(&logs[row], term).len() + 1))))
}
