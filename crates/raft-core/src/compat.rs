//! Keeps the data of earlier releases readable. A reader who wants to understand Raft can skip this module.
//!
//! Saved runs contain serialized nodes and their checksums, in a format without field names. So a value that an earlier release could
//! already express must keep its bytes, and everything newer hides in bytes that this release never wrote.
//!
//! Two more files serve old runs, and need the node's private fields: `raft/serialize.rs` and `raft/rejoin/compat.rs`.

mod config;
mod features;
mod options;
mod rules;

use serde::{Deserialize, Serialize};

pub use config::ExtendedConfig;

/// A revision of the core's behaviour. All revisions are safe and work together, but they can send other messages for the same inputs. A
/// recorded run must therefore be replayed with the revision that recorded it. A node that boots or is deserialized has the latest.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum Revision {
    /// The behaviour of release e68f273.
    First,
    /// A follower that has acknowledged all entries of a snapshot receives only its first part, until it confirms that it needs the rest.
    OnePartFirst,
    /// A node with a large machine takes its next snapshot sooner if the entries are large.
    SnapshotsBySize,
    /// A leader sends a snapshot in small parts, and a follower keeps them for the next term of this leader.
    SmallSnapshotParts,
    /// With stretched timeouts, a follower ignores an append that a later one has overtaken.
    #[default]
    IgnoresOvertakenAppends,
}
