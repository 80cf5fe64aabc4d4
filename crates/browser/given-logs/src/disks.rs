//! The disks of nodes with given logs.

use ftqueue::Command;
use page_protocol::{GivenLogs, GivenNode};
use raft_core::{Entry, HardState, Payload, Recovered, Term};

use crate::reign::{highest_term, id_of, logs_of, majority_of, rank};

/// Returns the disk from which each node starts. If a term with entries could be won again, no node starts in an earlier term.
pub fn disks(given: &GivenLogs) -> Vec<Recovered<Command>> {
    let term = Term(raised_term(given).unwrap_or(0).into());
    let mut disks: Vec<_> = given.nodes.iter().map(disk_of).collect();
    for disk in disks.iter_mut().filter(|disk| disk.hard_state.term < term) {
        disk.hard_state = HardState { term, voted_for: None };
    }
    disks
}

/// Returns the disk of a node exactly as it was given. Its entries are no-ops.
pub(crate) fn disk_of(node: &GivenNode) -> Recovered<Command> {
    let entry = |term: &u8| Entry { term: Term((*term).into()), payload: Payload::NoOp };
    Recovered {
        hard_state: HardState { term: Term(node.current_term().into()), voted_for: node.vote.map(id_of) },
        snapshot: None,
        log: node.log.iter().map(entry).collect(),
    }
}

/// Returns the last term with entries, if a node could win it a second time. The logs alone do not show who has voted in it.
pub(crate) fn raised_term(given: &GivenLogs) -> Option<u8> {
    let term = highest_term(&logs_of(given));
    let can_win_again = |(row, candidate): (usize, &GivenNode)| {
        let is_free = |voter: &&GivenNode| {
            voter.current_term() < term || (voter.current_term() == term && voter.vote.is_none_or(|vote| vote == row))
        };
        let voters = given.nodes.iter().filter(is_free).filter(|voter| rank(&voter.log) <= rank(&candidate.log));
        candidate.current_term() < term && voters.count() >= majority_of(given.nodes.len())
    };
    given.nodes.iter().enumerate().any(can_win_again).then_some(term)
}
