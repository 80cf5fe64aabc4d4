//! What given terms, votes and commit indexes say about the past, and the contradictions that follow from that.
//!
//! Each check here is a proof for every run, also with leaders that send entries before they store them. The checks do not find all
//! contradictions.

use page_protocol::{GivenLogs, GivenNode};

use crate::obstacle::Obstacle;
use crate::reign::{before_term, highest_term, last_term, logs_of, majority_of, rank};

/// Returns the term in which a node must end. A vote without a term belongs to the term of the last entry.
pub(crate) fn final_term(node: &GivenNode) -> Option<u8> {
    (node.term.is_some() || node.vote.is_some() || node.has_not_voted).then(|| node.current_term())
}

/// Reports whether a person has given a term, a vote or a commit index.
pub(crate) fn has_details(given: &GivenLogs) -> bool {
    (given.nodes.iter()).any(|node| final_term(node).is_some() || node.commit.is_some())
}

/// Reports whether a node can have taken part in a term.
pub(crate) fn reaches(node: &GivenNode, term: u8) -> bool {
    final_term(node).is_none_or(|last| term <= last)
}

/// Returns the given votes of a term: the row of each voter, and that of its candidate.
pub(crate) fn votes_in(given: &GivenLogs, term: u8) -> impl Iterator<Item = (usize, usize)> {
    let in_term = (given.nodes.iter().enumerate()).filter(move |(_, node)| final_term(node) == Some(term));
    in_term.filter_map(|(row, node)| Some((row, node.vote?)))
}

/// Reports whether the given terms and votes allow a vote. A node that has got a vote has voted for itself.
pub(crate) fn may_vote(given: &GivenLogs, voter: usize, candidate: usize, term: u8) -> bool {
    let node = &given.nodes[voter];
    let is_bound =
        final_term(node) == Some(term) && (node.has_not_voted || node.vote.is_some_and(|it| it != candidate));
    let is_rival = voter != candidate && votes_in(given, term).any(|(_, chosen)| chosen == voter);
    reaches(node, term) && !is_bound && !is_rival
}

/// Reports whether the given terms and votes allow that a node was a candidate in a term.
pub(crate) fn may_stand(given: &GivenLogs, row: usize, term: u8) -> bool {
    may_vote(given, row, row, term)
}

/// Returns the log of a term's leader up to its last entry that a node still has, if a node has one of that term.
pub(crate) fn leader_log(given: &GivenLogs, term: u8) -> Option<&[u8]> {
    let with_term = given.nodes.iter().filter(|node| node.log.contains(&term));
    with_term.map(|node| before_term(&node.log, term + 1)).max_by_key(|log| log.len())
}

/// Reports whether a node has certainly refused a candidate with this log, if that candidate or no node has won the term.
///
/// Only the winner can have changed the log of a node that is still in the term. It would have left entries of the term, or a part of its
/// own log.
fn has_refused(voter: &GivenNode, candidate: &[u8], term: u8) -> bool {
    final_term(voter) == Some(term) && last_term(&voter.log) < term && rank(&voter.log) > rank(candidate)
}

/// Returns the rows of the nodes that can have won a term.
fn possible_winners(given: &GivenLogs, term: u8) -> impl Iterator<Item = usize> {
    let elected_with = leader_log(given, term).map(|log| before_term(log, term));
    (0..given.nodes.len()).filter(move |&row| {
        // Nobody changes the log of a leader that is still in its term.
        let node = &given.nodes[row];
        let own = (final_term(node) == Some(term)).then(|| before_term(&node.log, term));
        let can_have_voted = |voter: &usize| {
            may_vote(given, *voter, row, term)
                && (elected_with.or(own)).is_none_or(|log| !has_refused(&given.nodes[*voter], log, term))
        };
        may_stand(given, row, term)
            && own.zip(elected_with).is_none_or(|(own, log)| own == log)
            && (0..given.nodes.len()).filter(can_have_voted).count() >= majority_of(given.nodes.len())
    })
}

/// Reports whether every node that can have won a term is still in it, and lacks an entry that it has sent.
pub(crate) fn leader_has_lost_entries(given: &GivenLogs, term: u8) -> bool {
    leader_log(given, term).is_some_and(|sent| {
        let mut winners = possible_winners(given, term).map(|row| &given.nodes[row]);
        winners.all(|node| final_term(node) == Some(term) && node.log.len() < sent.len())
    })
}

/// Looks for a contradiction in logs that have passed [`crate::obstacle::check_form`].
pub(crate) fn check(given: &GivenLogs) -> Result<(), Obstacle> {
    let logs = logs_of(given);
    for row in 0..logs.len() {
        check_vote(given, row).map_err(|why| Obstacle::new(why, []))?;
        check_commit(given, row)?;
    }
    for term in 1..=highest_term(&logs) {
        if let Some(log) = leader_log(given, term).filter(|_| possible_winners(given, term).next().is_none()) {
            let (needed, first) = (majority_of(logs.len()), before_term(log, term).len() + 1);
            let why = format!(
                "No node can have won term {term}. The given terms and votes leave no node that had the log of its leader and could get {needed} votes (§5.2, §5.4.1)."
            );
            let with_entry = (0..logs.len()).filter(|row| logs[*row].contains(&term));
            return Err(Obstacle::new(why, with_entry.map(|row| (row, first))));
        }
    }
    Ok(())
}

fn check_vote(given: &GivenLogs, row: usize) -> Result<(), String> {
    let node = &given.nodes[row];
    let (Some(term), voter) = (final_term(node), row + 1) else {
        return Ok(());
    };
    if term > 0 && !(0..given.nodes.len()).any(|other| may_stand(given, other, term)) {
        return Err(format!(
            "Node {voter} is in term {term}, but no node can have begun that term. A term begins when a candidate votes for itself (§5.2)."
        ));
    }
    let Some(chosen) = node.vote else {
        return Ok(());
    };
    let (other, candidate) = (&given.nodes[chosen], chosen + 1);
    if term == 0 || !may_stand(given, chosen, term) {
        return Err(format!(
            "Node {voter} has voted for Node {candidate} in term {term}, but that node was no candidate in this term. A candidate enters a new term, and votes for itself (§5.2)."
        ));
    }
    let is_unchanged = final_term(other) == Some(term) && possible_winners(given, term).all(|winner| winner == chosen);
    if is_unchanged && has_refused(node, before_term(&other.log, term), term) {
        return Err(format!(
            "Node {voter} has voted for Node {candidate} in term {term}, but its own log was more up to date. A voter refuses such a candidate (election restriction, §5.4.1)."
        ));
    }
    Ok(())
}

/// A leader commits an entry of its own term that a majority has stored, and none of these nodes loses it again.
fn check_commit(given: &GivenLogs, row: usize) -> Result<(), Obstacle> {
    let node = &given.nodes[row];
    let Some(commit @ 1..) = node.commit else {
        return Ok(());
    };
    let highest = highest_term(&logs_of(given));
    let can_be_committed = |entries: &[u8]| {
        let holders = given.nodes.iter().filter(|other| other.log.starts_with(entries));
        // A leader of a later term that lacks an entry shows that the entry was not committed in its own term.
        let later = last_term(entries) + 1..=highest;
        reaches(node, last_term(entries))
            && holders.count() >= majority_of(given.nodes.len())
            && (later.filter_map(|term| leader_log(given, term))).all(|log| log.starts_with(entries))
    };
    let continuing = (given.nodes.iter()).filter(|other| other.log.starts_with(&node.log[..commit]));
    let mut candidates = continuing.flat_map(|other| (commit..=other.log.len()).map(|length| &other.log[..length]));
    if candidates.any(can_be_committed) {
        return Ok(());
    }
    let number = row + 1;
    let why = format!(
        "Node {number} has commit index {commit}, but no leader up to its term can have committed that entry. A leader commits only with an entry of its own term that a majority stores, and all later leaders have that entry (§5.4.2)."
    );
    Err(Obstacle::new(why, [(row, commit)]))
}
