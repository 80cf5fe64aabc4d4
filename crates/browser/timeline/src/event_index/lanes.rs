//! The nodes of a run: since when each exists, and which voters it knew at any instant.

use std::collections::{BTreeMap, VecDeque};

use raft_core::{Event, Instant, NodeId, Role};
use trace::{Membership, NonVoter};

use super::{EventIndex, Span};

impl EventIndex {
    /// Returns the instant at which the lane of a node begins.
    pub fn first_of(&self, node: NodeId) -> Instant {
        self.lanes.added.get(&node).copied().unwrap_or_default().max(self.first())
    }

    /// Reports whether a node was missing in its own configuration at an instant, or when it last ran before.
    pub(crate) fn is_outside(&self, node: NodeId, at: Instant) -> bool {
        self.lanes.membership(node, at).and_then(|known| known.non_voter(Role::Follower)) == Some(NonVoter::Outside)
    }

    /// Returns the nodes that a node counted at an instant; in a joint configuration, the old and the new voters.
    pub fn voters(&self, node: NodeId, at: Instant) -> &[NodeId] {
        self.lanes.membership(node, at).map_or(self.members(), |known| &known.voters)
    }

    pub(super) fn follow_membership(&mut self, node: NodeId, at: Instant, event: &Event) {
        let known = self.lanes.membership(node, Instant::NEVER);
        let Some(next) = known.and_then(|known| known.follow(node, event)) else {
            return;
        };
        self.lanes.set(node, at, next);
        let last = self.spans.get(&node).and_then(VecDeque::back);
        if let Some(&Span { role, term, until: None, .. }) = last {
            self.set_role(node, at, role, term);
        }
    }
}

#[derive(Clone, Debug)]
pub(super) struct Lanes {
    /// All nodes, in ascending order.
    pub(super) nodes: Vec<NodeId>,
    /// The first instant of each node that was added during the run.
    added: BTreeMap<NodeId, Instant>,
    /// The memberships of each node, by time.
    memberships: BTreeMap<NodeId, Vec<(Instant, Membership)>>,
}

impl Lanes {
    pub(super) fn new(nodes: Vec<NodeId>) -> Lanes {
        Lanes { nodes, added: BTreeMap::new(), memberships: BTreeMap::new() }
    }

    /// Notes the membership of a node from an instant on. A new node gets a lane, and so does each node with a lower id.
    pub(super) fn set(&mut self, node: NodeId, at: Instant, membership: Membership) {
        for before in self.nodes.last().map_or(0, |last| last.0)..node.0 {
            self.nodes.push(NodeId(before + 1));
            self.added.insert(NodeId(before + 1), at);
        }
        if self.membership(node, Instant::NEVER) != Some(&membership) {
            self.memberships.entry(node).or_default().push((at, membership));
        }
    }

    pub(super) fn membership(&self, node: NodeId, at: Instant) -> Option<&Membership> {
        let all = self.memberships.get(&node)?;
        all.get(in_force(all, at)).map(|(_, membership)| membership)
    }

    pub(super) fn forget_before(&mut self, at: Instant) {
        for all in self.memberships.values_mut() {
            all.drain(..in_force(all, at));
        }
    }

    pub(super) fn forget_after(&mut self, at: Instant) {
        self.nodes.retain(|node| self.added.get(node).is_none_or(|added| *added <= at));
        self.added.retain(|_, added| *added <= at);
        for all in self.memberships.values_mut() {
            all.retain(|(since, _)| *since <= at);
        }
    }

    /// Returns the approximate memory, in bytes.
    pub(super) fn bytes(&self) -> usize {
        let count: usize = self.memberships.values().map(Vec::len).sum();
        count * (size_of::<(Instant, Membership)>() + self.nodes.len())
    }
}

/// Returns the index of the membership at an instant. Before the first one, that is the first one.
fn in_force(all: &[(Instant, Membership)], at: Instant) -> usize {
    all.partition_point(|(since, _)| *since <= at).saturating_sub(1)
}
