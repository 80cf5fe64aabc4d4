//! Recorded inputs of a node, from which its state at any instant can be rebuilt.
//!
//! A node is a function of its inputs, so a recording stores inputs, not states. Its configuration, the bytes of its disk at boot and
//! the inputs that followed reproduce the node after any step, to the last random number.
//!
//! The host sends a [`TapeSegment`] to the recorder before any message or reply that results from it leaves the node, and before the
//! node writes to its disk. So, if all segments arrive, no message lacks its cause, and the next boot finds nothing on the disk that
//! the recorder does not know of. A Worker that is terminated has sent all inputs that had a visible effect.

use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};

use crate::node::{BootError, Node, NodeConfig, NodeOutbox};

pub use crate::node::Step;

/// One boot of a node, with every input that followed. [`Incarnation::replay`] rebuilds the node.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Incarnation {
    /// The configuration at boot.
    pub config: NodeConfig,
    /// The contents of the disk at boot: both log files.
    pub disk: [Vec<u8>; 2],
    /// The virtual time of the boot.
    pub started: Instant,
    /// The inputs since the boot, in order.
    pub steps: Vec<Step>,
}

/// A message from the host of a node to the recorder. Segments arrive in order.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum TapeSegment {
    /// The node started.
    Began {
        /// The state in which it started.
        origin: Origin,
        /// The virtual time.
        at: Instant,
    },
    /// The node processed these inputs.
    Steps(Vec<Step>),
    /// The node stopped.
    Ended {
        /// The virtual time.
        at: Instant,
    },
    /// The disk of a node that does not run has these contents. Sent only if they differ from what the node had flushed, or if the node
    /// was not recorded.
    Down {
        /// The virtual time.
        at: Instant,
        /// The state in which the node would start, as [`Node::save`] writes it. `None`: the disk was wiped, so the node has forgotten
        /// everything that it acknowledged.
        starts_as: Option<Vec<u8>>,
    },
}

/// The state in which a node started.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub enum Origin {
    /// The node booted from its disk.
    Disk {
        /// Its configuration.
        config: Box<NodeConfig>,
        /// The contents of its disk: both log files.
        files: [Vec<u8>; 2],
        /// Whether the data of earlier boots still exists.
        durability: Durability,
    },
    /// The node continues from a state that [`Node::save`] wrote in an earlier incarnation.
    State(Vec<u8>),
}

/// Whether the data that earlier boots of a member acknowledged still exists.
///
/// The checkers need this: a node that forgets by design, or because a person wiped its disk, breaks no rule. But its acknowledgements
/// no longer count.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Durability {
    /// The data is in files that survive the node. Everything that was acknowledged must be there.
    #[default]
    Kept,
    /// The data was in memory and is gone. Every boot starts empty, by design.
    Memory,
    /// An earlier boot had files, and they are gone: a person wiped the disk or cleared the site's data.
    Cleared,
    /// A person has cut off the end of the log since the boot before. The term and the vote are still there.
    Cut,
}

impl Durability {
    /// Reports whether this boot may lack acknowledged data without a fault.
    pub fn forgets(self) -> bool {
        self != Durability::Kept
    }
}

/// A segment, with the node that it belongs to.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct NodeSegment {
    /// The member.
    pub node: NodeId,
    /// The number of the member's boot.
    pub boot: u32,
    /// The segment.
    #[serde(rename = "piece")]
    pub segment: TapeSegment,
}

impl Incarnation {
    /// Creates an incarnation without inputs, for a node that boots with the same arguments.
    pub fn new(config: NodeConfig, disk: [Vec<u8>; 2], started: Instant) -> Incarnation {
        Incarnation { config, disk, started, steps: Vec::new() }
    }

    /// Returns the number of steps up to `until`, including those at `until`.
    pub fn steps_until(&self, until: Instant) -> usize {
        let later = |step: &Step| matches!(step, Step::Take(at, _) if *at > until);
        self.steps.iter().position(later).unwrap_or(self.steps.len())
    }

    /// Rebuilds the node as it was after the first `steps` steps.
    ///
    /// # Errors
    /// The node refused to boot, and so does the replay.
    pub fn replay(&self, steps: usize) -> Result<Node, BootError> {
        let mut out = NodeOutbox::default();
        let disk = [&self.disk[0][..], &self.disk[1]];
        let (mut node, _) = Node::boot(self.config.clone(), disk, self.started, &mut out)?;
        for step in self.steps.iter().take(steps) {
            match step {
                Step::Take(at, input) => node.handle_input(*at, input.clone(), &mut out),
                Step::Flush => node.flush(&mut out),
            }
            out.clear();
        }
        Ok(node)
    }
}
