//! The voters that become healthy for the check of liveness, while all other faults stay.

use std::fmt;

use raft_core::NodeId;

use crate::fault::{bit_of, nodes_in, numbers};
use crate::hash;
use crate::settings::Settings;

/// The events of a run report the set as a fault with this number, plus a bit for each of its nodes. No plan has as many faults.
const FIRST_NUMBER: usize = 1 << 23;

/// A majority of voters that have their data. They run without faults, and reach each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HealthySet {
    /// A bit for each node; bit 0 is node 1.
    nodes: u16,
    /// The other nodes that receive nothing from the set, and those from which the set receives nothing.
    deaf: u16,
    mute: u16,
}

impl HealthySet {
    /// Returns the set of these nodes. The seed draws which links to the other nodes fail, too.
    pub(crate) fn of(nodes: u16, settings: &Settings) -> HealthySet {
        let drawn = hash::of_words(&[settings.seed, nodes.into()]);
        let features = settings.features;
        // Without these extensions, a single faulty node can stop a healthy majority for ever. Raft then promises only this much.
        let is_sheltered = features.pre_vote && features.check_quorum && features.leave_stalled_disk;
        let (deaf, mute) = match is_sheltered {
            // The other nodes are down.
            _ if settings.needs_running_majority() => (0, 0),
            true => (drawn as u16, (drawn >> 16) as u16),
            false => (u16::MAX, u16::MAX),
        };
        HealthySet { nodes, deaf, mute }
    }

    /// Returns the set that a fault with this number stands for, if it stands for one.
    pub fn of_fault(number: usize, settings: &Settings) -> Option<HealthySet> {
        let nodes = u16::try_from(number.checked_sub(FIRST_NUMBER)?).ok()?;
        Some(HealthySet::of(nodes, settings))
    }

    /// Returns the number of the fault that stands for the set.
    pub(crate) fn fault_number(self) -> usize {
        FIRST_NUMBER + usize::from(self.nodes)
    }

    pub(crate) fn has(self, id: NodeId) -> bool {
        self.nodes & bit_of(id) != 0
    }

    pub(crate) fn ids(self) -> impl Iterator<Item = NodeId> {
        nodes_in(self.nodes)
    }

    /// Reports whether a direction of a link is cut. `by_faults` is whether the faults that stay cut it.
    pub fn is_cut(self, from: NodeId, to: NodeId, by_faults: bool) -> bool {
        match (self.has(from), self.has(to)) {
            (true, true) => false,
            (true, false) => by_faults || self.deaf & bit_of(to) != 0,
            (false, true) => by_faults || self.mute & bit_of(from) != 0,
            (false, false) => by_faults,
        }
    }
}

impl fmt::Display for HealthySet {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "faults stay, except among the nodes {}", numbers(self.nodes))
    }
}
