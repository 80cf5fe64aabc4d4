//! The instants at which a line of Raft has decided something in the shown run.

use serde::{Deserialize, Serialize};

/// A request of the sheet *Rules*.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum UsesRequest {
    /// Counts the uses of the line with this name, until the next such request. With `None`, the recorder reads nothing.
    Follow(Option<String>),
    /// Shows the nearest use of that line. The first one follows the last.
    Visit {
        /// Whether to search after the shown instant, not before it.
        later: bool,
    },
}

/// How the shown run has used the followed line.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct LineUses {
    /// The name of the line.
    pub line: String,
    /// The number of instants that used it.
    pub count: u64,
    /// Which of them is shown, from 1.
    pub position: Option<u64>,
    /// The nodes that used it at the shown instant.
    pub nodes: Vec<raft_core::NodeId>,
    /// How much of the run is counted, in percent; `None` once all of it is.
    pub reading: Option<u32>,
}
