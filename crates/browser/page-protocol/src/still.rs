//! One instant of a lesson's run, for the small picture on its tile.

use raft_core::{NodeId, Role, Term};
use serde::{Deserialize, Serialize};

/// The most entries of a log that a still has.
pub const STILL_ENTRIES_MAX: usize = 6;

/// The nodes at one instant, from Node 1 on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Still(pub Vec<StillNode>);

/// A node of a still.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StillNode {
    /// Its role; `None` if it is down.
    pub role: Option<Role>,
    /// Its term.
    pub term: Term,
    /// The nodes that its messages do not reach.
    pub cut: Vec<NodeId>,
    /// Its entries at the last indexes of the longest log, each with its term and whether the node knows that it is committed.
    pub log: Vec<Option<(Term, bool)>>,
}
