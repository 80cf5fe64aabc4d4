//! The state that a node has only as candidate.

use serde::{Deserialize, Serialize};

use super::quorum::insert;
use crate::NodeId;

/// The answers that a candidate has received.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Candidate {
    /// The nodes that voted for it, in ascending order. The candidate itself is among them as soon as its own vote is durable.
    pub(super) votes: Vec<NodeId>,
    /// The nodes that refused their vote, in ascending order.
    pub(super) refusals: Vec<NodeId>,
}

impl Candidate {
    /// Records the answer of a voter.
    pub(super) fn record(&mut self, voter: NodeId, granted: bool) {
        if granted {
            self.refusals.retain(|refused| *refused != voter);
            insert(&mut self.votes, voter);
        } else {
            insert(&mut self.refusals, voter);
        }
    }

    /// Reports whether the voter's answer is known already. A refusal has the voter's term, so it may answer a request of an
    /// earlier term. A granted vote always belongs to this term, and replaces the refusal.
    pub(super) fn has_answer_of(&self, voter: NodeId, granted: bool) -> bool {
        self.votes.contains(&voter) || (!granted && self.refusals.contains(&voter))
    }
}
