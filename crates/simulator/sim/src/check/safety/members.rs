//! Derives the members from the logs. Each [link](super::logs::Link) names the last configuration up to its entry.

use node::Node;
use node::Replica;
use raft_core::{Configuration, EmptyDisk, HardState, NodeId, Term, View};

use super::{Checker, NodeSlot, position};
use crate::check::voters::{ConfigurationKey, FOUNDERS, Voters, key_of};

impl Checker {
    /// Returns the voters of the last committed configuration; of a joint one, the old and the new.
    pub fn voters(&self) -> Vec<NodeId> {
        let voters = self.committed_voters();
        voters.members.iter().copied().filter(|id| voters.has(*id)).collect()
    }

    /// Returns the last committed configuration.
    pub(crate) fn committed_voters(&self) -> &Voters {
        self.voters_by(self.committed_key())
    }

    /// Returns the key of the last committed configuration.
    pub(crate) fn committed_key(&self) -> ConfigurationKey {
        let last = self.committed.last();
        last.map_or(FOUNDERS, |committed| committed.link.configuration)
    }

    /// Returns the last configuration in the log of a node.
    pub(crate) fn voters_of(&self, id: NodeId) -> &Voters {
        self.voters_by(self.key_of_log(id))
    }

    /// Returns the key of the last configuration in the log of a node.
    pub(crate) fn key_of_log(&self, id: NodeId) -> ConfigurationKey {
        let last = self.slot(id).and_then(|slot| slot.log.last());
        last.map_or(FOUNDERS, |link| link.configuration)
    }

    /// Reports whether the log of a node has every committed entry.
    pub(crate) fn has_all_committed(&self, id: NodeId) -> bool {
        let own = || self.slot(id)?.log.get(self.committed.end() - 1);
        self.committed.last().is_none_or(|last| own() == Some(&last.link))
    }

    /// Reports whether any log has had a configuration.
    pub(crate) fn has_seen_changes(&self) -> bool {
        !self.configurations.is_empty()
    }

    /// Returns the groups of voters of which decisions need a majority now, or may need one without a further request.
    pub(crate) fn open_groups(&self) -> impl Iterator<Item = &Vec<NodeId>> {
        self.open_configurations().flat_map(|voters| [&voters.groups[0], &voters.planned])
    }

    /// Returns the groups of voters of which a leader may need a majority now.
    pub(crate) fn groups_in_force(&self) -> impl Iterator<Item = &Vec<NodeId>> {
        self.open_configurations().flat_map(|voters| &voters.groups)
    }

    /// Returns the last committed configuration, and those of later entries in any log.
    fn open_configurations(&self) -> impl Iterator<Item = &Voters> {
        let open = self.slots.iter().flat_map(|slot| slot.log.since(self.committed.end()));
        open.map(|(_, link)| self.voters_by(link.configuration)).chain([self.committed_voters()])
    }

    /// Returns all groups of voters that the cluster has had or planned.
    pub(crate) fn all_groups(&self) -> impl Iterator<Item = &Vec<NodeId>> {
        self.configurations.values().chain([&self.founders]).map(|voters| &voters.planned)
    }

    pub(crate) fn voters_by(&self, key: ConfigurationKey) -> &Voters {
        self.configurations.get(&key).unwrap_or(&self.founders)
    }

    pub(super) fn learn<'a>(&mut self, configurations: impl Iterator<Item = &'a Configuration>) {
        for configuration in configurations {
            self.configurations.entry(key_of(configuration)).or_insert_with(|| Voters::of(configuration));
        }
    }

    /// Returns the state of a node. A configuration can name a node that has never run.
    pub(super) fn slot(&self, id: NodeId) -> Option<&NodeSlot> {
        self.slots.get(usize::from(id.0).checked_sub(1)?)
    }

    /// Returns the state of a node, and creates it for a new one.
    pub(super) fn slot_mut(&mut self, id: NodeId) -> &mut NodeSlot {
        if self.slots.len() <= position(id) {
            self.slots.resize_with(position(id) + 1, NodeSlot::default);
        }
        &mut self.slots[position(id)]
    }

    /// Records the founders that a starting node names, and whether it knows that it has lost its data.
    pub(super) fn meet(&mut self, node: &Node) {
        let (view, options) = (node.view(), node.options());
        self.slot_mut(view.id);
        self.founders = Voters::founders(node.members());
        let was_told =
            view.term == Term(0) && matches!(options.empty_disk, EmptyDisk::Wiped | EmptyDisk::WipedGuessing);
        if view.is_rejoining || (was_told && options.features.rejoin_as_learner) {
            self.rejoined.insert(view.id);
        }
    }
}

/// Returns the term and vote that a node must store.
pub(super) fn to_store(view: &View<'_, Replica>) -> HardState {
    let voted_for = if view.is_rejoining { Some(NodeId::NOBODY) } else { view.voted_for };
    comparable(HardState { term: view.term, voted_for })
}

/// Drops the vote of term 0. A node that rejoins stores it during its boot, before the checker sees the node.
pub(super) fn comparable(hard_state: HardState) -> HardState {
    if hard_state.term == Term(0) { HardState::default() } else { hard_state }
}
