//! Who would vote for whom. The real core gives each answer.

use std::cmp::Ordering;

use node::Replica;
use page_protocol::{Ballot, Candidacy, GIVEN_TERM_MAX, GivenLogs};
use raft_core::{
    COMPACT_AFTER_ENTRIES, Config, Event, Input, Instant, LogIndex, Message, Outbox, Raft, RequestVote, Rules, Term,
    Timing, VoteRefusal,
};

use crate::disks::disk_of;
use crate::reign::{id_of, majority_of, rank};

/// Returns what happens if each node stands now, or `None` if the core refuses to start from a disk.
pub(crate) fn candidacies(given: &GivenLogs) -> Option<Vec<Candidacy>> {
    let rows = 0..given.nodes.len();
    let candidacy = |candidate: usize| {
        let voters = rows.clone().filter(|_| !given.nodes[candidate].is_down);
        let ballots: Vec<_> = voters.map(|voter| ballot(given, voter, candidate)).collect::<Option<_>>()?;
        let votes = ballots.iter().filter(|(it, _)| matches!(it, Ballot::Yes | Ballot::Later)).count();
        Some(Candidacy { ballots, votes, can_win: votes >= majority_of(rows.len()) })
    };
    rows.clone().map(candidacy).collect()
}

fn ballot(given: &GivenLogs, voter: usize, candidate: usize) -> Option<(Ballot, String)> {
    if given.nodes[voter].is_down {
        return Some((Ballot::Silent, "has crashed".to_owned()));
    }
    if voter == candidate {
        return Some((Ballot::Yes, "its own vote".to_owned()));
    }
    let comparison = comparison(&given.nodes[candidate].log, &given.nodes[voter].log);
    // No node has voted in so late a term, so only the logs decide.
    if answer(given, voter, candidate, GIVEN_TERM_MAX + 1)?.is_err() {
        return Some((Ballot::No, comparison));
    }
    let term = given.nodes[voter].current_term();
    Some(match answer(given, voter, candidate, given.nodes[candidate].current_term() + 1)? {
        Ok(()) => (Ballot::Yes, comparison),
        Err(VoteRefusal::AlreadyVoted { .. }) => (Ballot::Later, format!("has voted in term {term}")),
        Err(_) => (Ballot::Later, format!("is already in term {term}")),
    })
}

/// Starts the voter from its disk, and asks for its vote in a term.
fn answer(given: &GivenLogs, voter: usize, candidate: usize, term: u8) -> Option<Result<(), VoteRefusal>> {
    let config = Config {
        id: id_of(voter),
        members: (0..given.nodes.len()).map(id_of).collect(),
        timing: Timing::default(),
        seed: 0,
        rules: Rules::default(),
        compact_after: COMPACT_AFTER_ENTRIES,
    };
    let (machine, mut out) = (Replica::new(&config.rules), Outbox::default());
    let mut raft =
        Raft::boot_with(config, raft_core::Options::BASIC, disk_of(&given.nodes[voter]), machine, Instant(0), &mut out)
            .ok()?;
    let (last_term, last_index) = rank(&given.nodes[candidate].log);
    let message = Message::RequestVote(RequestVote {
        term: Term(term.into()),
        last_log_index: LogIndex(last_index as u64),
        last_log_term: Term(last_term.into()),
    });
    raft.step(Instant(0), Input::Receive { from: id_of(candidate), message }, &mut out);
    out.events.iter().find_map(|event| match event {
        Event::VoteGranted { .. } => Some(Ok(())),
        Event::VoteRefused { reason, .. } => Some(Err(*reason)),
        _ => None,
    })
}

/// Returns the numbers that decide between two logs, that of the candidate first.
fn comparison(candidate: &[u8], voter: &[u8]) -> String {
    let ((term, length), (other_term, other_length)) = (rank(candidate), rank(voter));
    match (term.cmp(&other_term), length.cmp(&other_length)) {
        (Ordering::Less, _) => format!("last term {term} < {other_term}"),
        (Ordering::Greater, _) => format!("last term {term} > {other_term}"),
        (_, Ordering::Less) => format!("length {length} < {other_length}"),
        (_, Ordering::Greater) => format!("length {length} > {other_length}"),
        _ => "same last entry".to_owned(),
    }
}
