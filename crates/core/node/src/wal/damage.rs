//! The reasons why a node refuses its log.

use std::fmt;

use raft_core::{LogIndex, NodeId};

use super::{MemberSet, WAL_VERSION};
use crate::Epoch;
use crate::codec::DecodeError;

/// Why a node refuses its log. The node must not take part in the cluster, because it may have acknowledged data that it can no longer read.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Damage {
    /// The file, 0 or 1.
    pub file: usize,
    /// The number of the record, from 1. 0 is the file's header.
    pub record: u64,
    /// The offset of the record in the file, in bytes.
    pub offset: u64,
    /// What is wrong with the record.
    pub what: Flaw,
}

/// What is wrong with a record or a header.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Flaw {
    /// The file is not a log of FTQueue.
    NotALog,
    /// Both copies of the header are damaged.
    HeaderChecksum,
    /// The file has another version.
    Version {
        /// The version of the file.
        found: u8,
    },
    /// The log belongs to another node.
    OtherNode {
        /// The node that it belongs to.
        found: NodeId,
        /// This node.
        ours: NodeId,
    },
    /// The log belongs to a cluster of another size.
    OtherCluster {
        /// The number of members of that cluster.
        members: u8,
        /// The number of members of this cluster.
        ours: u8,
    },
    /// The log belongs to a cluster of the same size with other members.
    OtherMembers {
        /// The members of that cluster.
        found: MemberSet,
        /// The members of this cluster.
        ours: MemberSet,
    },
    /// The log belongs to another epoch of the cluster.
    OtherEpoch {
        /// The epoch of the log.
        found: Epoch,
        /// The epoch of this node.
        ours: Epoch,
    },
    /// The file replaced another, which is gone, but it is not complete.
    NoSeal,
    /// There is no record where one should start.
    NoRecord,
    /// The length of the record is impossible.
    TooLong {
        /// The length that the record claims.
        bytes: u32,
    },
    /// The file ends within the record.
    Incomplete {
        /// The number of missing bytes.
        lacking: u64,
    },
    /// The record's checksum is wrong.
    Checksum,
    /// The record is intact but cannot be decoded.
    Undecodable(DecodeError),
    /// The record claims that bytes after itself were flushed.
    ConfirmsAhead {
        /// The flushed length that it claims.
        bytes: u64,
    },
    /// The record is a part of a snapshot, and is not at the start of a file.
    MisplacedSnapshot,
    /// The record removes entries that do not exist.
    TruncatesBeyond {
        /// The first entry that it removes.
        from: LogIndex,
        /// The last entry of the log.
        last: LogIndex,
    },
}

impl fmt::Display for Damage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.record {
            0 => write!(f, "the write-ahead log cannot be used: {}", self.what),
            record => {
                let problem = if self.what.is_damage() { "is damaged" } else { "cannot be read" };
                write!(
                    f,
                    "the write-ahead log {problem}: record {record}, at byte {}, was acknowledged, but {}",
                    self.offset, self.what
                )
            }
        }
    }
}

impl Flaw {
    /// Reports whether data was lost. Otherwise the log is intact, but this build or this node cannot use it.
    pub fn is_damage(&self) -> bool {
        match self {
            Flaw::Version { .. }
            | Flaw::OtherNode { .. }
            | Flaw::OtherCluster { .. }
            | Flaw::OtherMembers { .. }
            | Flaw::OtherEpoch { .. }
            // The checksum of the record is right, so it is as another build wrote it.
            | Flaw::Undecodable(_) => false,
            Flaw::NotALog
            | Flaw::HeaderChecksum
            | Flaw::NoSeal
            | Flaw::NoRecord
            | Flaw::TooLong { .. }
            | Flaw::Incomplete { .. }
            | Flaw::Checksum
            | Flaw::ConfirmsAhead { .. }
            | Flaw::MisplacedSnapshot
            | Flaw::TruncatesBeyond { .. } => true,
        }
    }
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Flaw::NotALog => write!(f, "the file is not a log of FTQueue"),
            Flaw::HeaderChecksum => write!(f, "both copies of its header are damaged"),
            Flaw::Version { found } => {
                write!(f, "it has version {found}, but this build reads version {WAL_VERSION}")
            }
            Flaw::OtherNode { found, ours } => write!(f, "it belongs to {found}, and this is {ours}"),
            Flaw::OtherCluster { members, ours } => {
                write!(f, "it belongs to a cluster of {members}, and this is a cluster of {ours}")
            }
            Flaw::OtherMembers { found, ours } => {
                write!(f, "it belongs to a cluster of {found}, and this is a cluster of {ours}")
            }
            Flaw::OtherEpoch { found, ours } => write!(f, "it belongs to {found} of the cluster, and this is {ours}"),
            Flaw::NoSeal => write!(f, "the file's seal is missing, and the file before it is gone"),
            Flaw::NoRecord => write!(f, "no record begins there"),
            Flaw::TooLong { bytes } => write!(f, "its length of {bytes} bytes is impossible"),
            Flaw::Incomplete { lacking } => write!(f, "its last {lacking} bytes are missing"),
            Flaw::Checksum => write!(f, "its checksum is wrong"),
            Flaw::Undecodable(error) => write!(f, "it cannot be decoded: {error}"),
            Flaw::ConfirmsAhead { bytes } => {
                write!(f, "it claims that {bytes} bytes were flushed, but starts before that")
            }
            Flaw::MisplacedSnapshot => write!(f, "it is a part of a snapshot, which must be at the start of a file"),
            Flaw::TruncatesBeyond { from, last } => {
                write!(f, "it removes entries from index {from} on, but the log ends at {last}")
            }
        }
    }
}

impl std::error::Error for Damage {}
