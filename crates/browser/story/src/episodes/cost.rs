//! Counts the time and the messages that a commit or an election has taken.

use std::fmt;

use node::protocol::MessageSummary;
use raft_core::Instant;
use serde::{Deserialize, Serialize};

use super::{Claim, Episode, Sentence};
use crate::cluster::Cluster;
use crate::diagnosis::has_unseen;
use crate::flights::Flight;
use crate::lanes::Lanes;

/// What it has taken from the beginning of an episode to a commit or a new leader. The page shows it on demand.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Cost {
    /// The whole milliseconds.
    pub ms: u64,
    /// The messages that the nodes have sent for it meanwhile, lost ones included.
    pub messages: usize,
    /// Whether these ask for votes and pre-votes, or answer. Otherwise they carry the entry, or confirm it.
    pub is_election: bool,
}

impl Episode {
    /// Returns the cost of what the sentence at a position tells, if that is a commit or a new leader.
    pub fn cost(&self, position: usize) -> Option<Cost> {
        let sentence = self.sentences.get(position)?;
        self.costs.iter().find(|(own, _)| own == sentence).map(|(_, cost)| *cost)
    }

    /// Stores the cost of its last sentence, if that has one.
    pub(super) fn note_cost(&mut self, cluster: &Cluster) {
        let last = self.sentences.last();
        let with_cost = last.and_then(|last| Some((last.clone(), cost_of(last, self.began, cluster)?)));
        self.costs.extend(with_cost);
    }
}

fn cost_of(sentence: &Sentence, began: Instant, cluster: &Cluster) -> Option<Cost> {
    let entry = match sentence.claim {
        Claim::Wins { .. } | Claim::Elected { .. } => None,
        Claim::Committed { leader, index, .. } => Some((leader, index)),
        _ => return None,
    };
    let counts = |flight: &&Flight| match (entry, flight.summary) {
        _ if !(began..sentence.at).contains(&flight.sent) => false,
        (None, summary) => Lanes::elects(&summary),
        (Some((leader, index)), MessageSummary::Append { first, last, .. }) => {
            flight.id.from == leader && (first..=last).contains(&index)
        }
        (Some((leader, index)), MessageSummary::Matched { match_index, .. }) => {
            flight.to == leader && match_index >= index
        }
        _ => false,
    };
    let messages = cluster.flights.between(began, sentence.at).filter(counts).count();
    (messages > 1 && !has_unseen(cluster) && !cluster.flights.has_forgotten(began)).then_some(Cost {
        ms: sentence.at.since(began).0 / 1_000,
        messages,
        is_election: entry.is_none(),
    })
}

impl fmt::Display for Cost {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Cost { ms, messages, .. } = self;
        if self.is_election {
            write!(f, "Elected after {ms} ms and {messages} messages about votes.")
        } else {
            write!(f, "Committed {ms} ms after the call, with {messages} messages about this entry.")
        }
    }
}
