//! Counts majorities. It reads only the fields of a configuration, so a wrong count of the core does not repeat here.

use raft_core::{Configuration, Member, NodeId, Standing};

use crate::hash::Hash;

/// The hash of a configuration.
pub(crate) type ConfigurationKey = u64;

/// Stands for the founders, whose configuration is in no log.
pub(super) const FOUNDERS: ConfigurationKey = 0;

pub(super) fn key_of(configuration: &Configuration) -> ConfigurationKey {
    let mut hash = Hash::new();
    hash.bytes(&node::codec::encode(configuration));
    hash.value()
}

/// The members of a configuration, and the groups of which a decision needs a majority each.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Voters {
    /// All members, also the learners.
    pub(crate) members: Vec<NodeId>,
    /// One group; in a joint configuration, the old and the new voters.
    pub(crate) groups: Vec<Vec<NodeId>>,
    /// The voters after the change in progress.
    pub(crate) planned: Vec<NodeId>,
}

impl Voters {
    pub(crate) fn founders(founders: &[NodeId]) -> Voters {
        Voters { members: founders.to_vec(), groups: vec![founders.to_vec()], planned: founders.to_vec() }
    }

    pub(crate) fn of(configuration: &Configuration) -> Voters {
        let such = |is: fn(&&Member) -> bool| -> Vec<NodeId> {
            configuration.members.iter().filter(is).map(|member| member.id).collect()
        };
        let mut groups = vec![such(|member| member.is_voter)];
        let planned = such(|member| member.goal == Standing::Voter);
        groups.extend(configuration.is_joint.then(|| planned.clone()));
        Voters { members: such(|_| true), planned, groups }
    }

    /// Reports whether a node counts in any group.
    pub(crate) fn has(&self, id: NodeId) -> bool {
        self.groups.iter().any(|group| group.contains(&id))
    }

    /// Returns the size of the first group in which these nodes are no majority, after their number in it.
    pub(crate) fn shortfall(&self, is: impl Fn(NodeId) -> bool) -> Option<(usize, usize)> {
        let count = |group: &Vec<NodeId>| (group.iter().filter(|id| is(**id)).count(), group.len());
        self.groups.iter().map(count).find(|(some, all)| some * 2 <= *all)
    }

    /// Reports whether these nodes can decide.
    pub(crate) fn is_majority(&self, is: impl Fn(NodeId) -> bool) -> bool {
        self.shortfall(is).is_none()
    }

    /// Reports whether every decision needs one of these nodes.
    pub(crate) fn meets_every_majority(&self, is: impl Fn(NodeId) -> bool) -> bool {
        !self.is_majority(|id| !is(id))
    }
}
