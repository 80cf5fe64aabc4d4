//! The account of an election.

use raft_core::{NodeId, Term};
use serde::{Deserialize, Serialize};

/// Why only one node won an election.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct ElectionAccount {
    /// The leader.
    pub winner: NodeId,
    /// Its term.
    pub term: Term,
    /// For each other node, the sentences that say why it did not win.
    pub losers: Vec<Vec<String>>,
}
