//! Measures the commits a second of consensus cores, on one thread.
//!
//! Every cluster is in memory: messages move from node to node, logs are vectors, and nothing is printed. All cores commit the same
//! proposals of 16 bytes, and apply them to the same queues on every node. At the end, all queues must be equal. So only the consensus differs.

mod harness;
mod ours;
mod raft_rs;
mod workload;

pub use harness::{Case, Cell, Cluster, Core, Figures, KEPT_ENTRIES, measure};
pub use workload::{Proposal, Queues};

/// FTQueue's Raft core.
pub const OURS: Core = Core::of::<ours::Cluster>();
/// The Raft core of TiKV.
pub const RAFT_RS: Core = Core::of::<raft_rs::Cluster>();
