//! Reads the debug lines of NATS, which begin with `RAFT [NODE - GROUP]`. Each stream and each consumer is a group.

use observed::{Kind, Role};

use super::cluster::{Cluster, Group, Reader, Sentence};
use super::etcd::note_term;
use crate::values::{after, word};

pub(super) const READER: Reader = Reader {
    name: "NATS",
    phrases: &["] Switching to ", ASKS, IS_ASKED],
    is_its: |line, phrase| names(&line[..phrase]).is_some(),
    group: |line, phrase| names(&line[..phrase]).map_or(Group::Only, |(_, group)| Group::Named(group)),
    read,
    shows_starts: false,
    keeps_ids: false,
};

/// The lines with a term.
const IS_ASKED: &str = "] Received a voteRequest &{term:";
const ASKS: &str = "] Sending out voteRequest {term:";
/// A candidate asks again after each timeout. So a line of a leader after a longer time is from another election.
const ELECTION_US_MAX: i64 = 10_000_000;

/// Returns the node and the group.
fn names(before: &str) -> Option<(&str, &str)> {
    after(before, "RAFT [")?.split_once(" - ")
}

fn read(it: &Sentence<'_>, cluster: &mut Cluster) -> Option<()> {
    let node = cluster.speaker(names(it.before)?.0);
    let (term, role) = match word(it.after) {
        term if it.phrase == ASKS => {
            let term = term.parse().ok()?;
            note_term(it, node, term, cluster);
            (Some(term), Role::Candidate)
        }
        term if it.phrase == IS_ASKED => {
            cluster.push(it, term.parse().ok(), Kind::Term);
            return Some(());
        }
        "leader" => {
            let election = cluster.elections.get(&node).filter(|(_, at_us)| it.at_us - at_us < ELECTION_US_MAX);
            (election.map(|(term, _)| *term), Role::Leader)
        }
        "follower" => (None, Role::Follower),
        _ => return None,
    };
    cluster.push(it, term, Kind::Role(role));
    Some(())
}
