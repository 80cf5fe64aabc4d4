//! Interprets the options that only recorded runs of earlier releases contain.
//!
//! Those releases could run beside *basic peers*, which knew only the messages of the paper. They also let a node without
//! data guess when it may vote again.

use crate::{EmptyDisk, NodeId, Options};

impl Options {
    /// Reports whether this peer knows only the messages of the paper.
    pub(crate) fn is_basic_peer(&self, id: NodeId) -> bool {
        self.basic_peers.contains(&id)
    }

    /// Reports whether any peer knows only the messages of the paper.
    pub(crate) fn has_basic_peers(&self) -> bool {
        !self.basic_peers.is_empty()
    }
}

impl EmptyDisk {
    /// Reports whether a node that rejoins with this value guesses. Only in old runs does it rejoin as `New`.
    pub(crate) fn guesses(self) -> bool {
        !self.is_unknown() && !matches!(self, EmptyDisk::Wiped | EmptyDisk::InMemory)
    }

    /// Returns the value with the same meaning with which a node does not guess.
    #[must_use]
    pub fn without_guesses(self) -> EmptyDisk {
        match self {
            EmptyDisk::WipedGuessing | EmptyDisk::WipedInGrownCluster => EmptyDisk::Wiped,
            EmptyDisk::UnknownGuessing => EmptyDisk::Unknown,
            other => other,
        }
    }
}
