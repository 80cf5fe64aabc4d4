//! Checks a deserialized node. Data from outside is checked only here; the rest of the core relies on it.

use super::{Raft, RoleState, SNAPSHOT_INDEX_MAX, TERM_MAX};
use crate::{Configuration, Entry, LogIndex, MEMBERS_MAX, Machine, NodeId, STRETCH_TENTHS_MAX, STRETCH_TENTHS_MIN};

impl<M: Machine> Raft<M> {
    /// Reports whether the members, indexes and role of the node are consistent. It cannot check that the log and the votes come from a
    /// cluster that followed Raft's rules, because one node does not show this.
    pub fn is_sound(&self) -> bool {
        let members = &self.config.members;
        let rising = members.windows(2).all(|pair| pair[0] < pair[1]);
        let last = self.log.last_index();
        let snapshot_fits = match &self.snapshot {
            Some(snapshot) => snapshot.last_included_index == self.log.base() && self.log.base() > LogIndex::ZERO,
            None => self.log.base() == LogIndex::ZERO,
        };
        let taken_fits = self
            .next_snapshot
            .as_ref()
            .is_none_or(|taken| (self.log.base()..=self.last_applied).contains(&taken.last_included_index));
        (1..=MEMBERS_MAX).contains(&members.len())
            && rising
            && self.configurations_are_sound()
            && (STRETCH_TENTHS_MIN..=STRETCH_TENTHS_MAX).contains(&self.delays.tenths)
            && self.config.timing.check().is_ok()
            && self.hard_state.term <= TERM_MAX
            && self.log.base() <= SNAPSHOT_INDEX_MAX
            && snapshot_fits
            && taken_fits
            && self.log.base() <= self.last_applied
            && self.last_applied <= self.commit_index
            && self.commit_index <= last
            && self.disk.durable_index <= last
            && self.leader.iter().chain(self.votes()).all(|node| self.may_know(*node))
            && self.role_is_sound(last)
    }

    /// Reports whether this node can have had contact with another. One that has ever used options can have had it with any.
    fn may_know(&self, node: NodeId) -> bool {
        node == self.config.id || self.accepts_sender(node) || self.delays != Default::default()
    }

    fn configurations_are_sound(&self) -> bool {
        let known = self.members.in_log.iter().map(|(_, configuration)| configuration);
        let in_entries = self.log.entries().iter().filter_map(Entry::configuration);
        known
            .chain(in_entries)
            .chain([&self.members.in_force])
            .all(Configuration::is_sound)
    }

    fn role_is_sound(&self, last: LogIndex) -> bool {
        let RoleState::Leader(leader) = &self.role else {
            return true;
        };
        let indexes_fit = leader.progress.iter().all(|progress| {
            progress.match_index <= last
                && (LogIndex(1)..=last.next()).contains(&progress.next_index)
                && self.accepts_sender(progress.id)
        });
        indexes_fit
            && leader.progress.windows(2).all(|pair| pair[0].id < pair[1].id)
            && self
                .members
                .in_force
                .ids()
                .all(|id| id == self.config.id || leader.position(id).is_some())
            && leader.peers.len() == leader.progress.len()
    }
}
