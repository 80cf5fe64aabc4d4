//! Measures the commits a second of consensus cores, on one thread.
//!
//! Every cluster is in memory: messages move from node to node, logs are vectors, and nothing is printed. All cores commit the same
//! proposals of 16 bytes, and apply them to the same queues on every node. At the end, all queues must be equal. So only the consensus differs.

mod harness;
mod ours;
mod raft_rs;
mod workload;

pub use harness::{Case, Cell, Core, Figures, KEPT_ENTRIES, MeasuredCluster, measure};
pub use workload::{Proposal, Queues};

/// FTQueue's Raft core as its hosts run it: with events, and with a copy of each entry for the disk.
pub const OURS: Core = Core::of::<ours::OurCluster<false>>();
/// FTQueue's Raft core without events, and with each entry stored once.
pub const OURS_BARE: Core = Core::of::<ours::OurCluster<true>>();
/// The Raft core of TiKV.
pub const RAFT_RS: Core = Core::of::<raft_rs::RaftRsCluster>();
