//! Keeps the configuration in force equal to the last one in the log, as entries come and go (dissertation 4.1).

use serde::{Deserialize, Serialize};

use super::{Out, Raft};
use crate::{Configuration, Event, LogIndex, Machine, MembershipEvent, NodeId, Payload, Standing};

/// The configurations that a node knows.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Members {
    /// The configuration of the snapshot and those of the log, each with the index of its entry. Empty while the members have never changed.
    pub(super) in_log: Vec<(LogIndex, Configuration)>,
    /// The configuration by which the node counts.
    pub(super) in_force: Configuration,
    /// The index of its entry; 0 for the founders.
    pub(super) index: LogIndex,
}

impl Members {
    pub(super) fn founded_by(founders: &[NodeId]) -> Members {
        Members { in_log: Vec::new(), in_force: Configuration::of_voters(founders), index: LogIndex::ZERO }
    }

    /// Returns the last configuration up to `index`, unless that is the founders'.
    pub(super) fn at(&self, index: LogIndex) -> Option<&(LogIndex, Configuration)> {
        self.in_log.iter().rfind(|(at, _)| *at <= index)
    }

    /// Returns the last configuration of the log, with its index.
    pub(super) fn latest(&self) -> (LogIndex, &Configuration) {
        self.in_log
            .last()
            .map_or((self.index, &self.in_force), |(index, configuration)| {
                (*index, configuration)
            })
    }

    /// Drops the configurations that were already replaced at the last entry of a new snapshot.
    pub(super) fn compact(&mut self, base: LogIndex) {
        let kept = self.at(base).map_or(LogIndex::ZERO, |(index, _)| *index);
        self.in_log.retain(|(index, _)| *index >= kept);
    }
}

impl<M: Machine> Raft<M> {
    /// Updates the configuration after the log has changed from index `from` on.
    #[inline]
    pub(super) fn follow_log(&mut self, from: LogIndex, out: &mut Out<M>) {
        let dropped = self.members.in_log.last().is_some_and(|(index, _)| *index >= from)
            && self.config.rules.configuration_follows_truncation;
        if dropped
            || self
                .log
                .tail(from)
                .iter()
                .any(|entry| matches!(entry.payload, Payload::Configuration(_)))
        {
            self.read_configurations(from, out);
        }
    }

    /// Starts again with the configuration of a snapshot, and those of the log after it.
    pub(super) fn follow_snapshot(&mut self, included: Option<(LogIndex, Configuration)>, out: &mut Out<M>) {
        self.members.in_log.clear();
        self.members.in_log.extend(included);
        self.read_configurations(self.log.base().next(), out);
    }

    #[cold]
    fn read_configurations(&mut self, from: LogIndex, out: &mut Out<M>) {
        self.members.in_log.retain(|(index, _)| *index < from);
        let mut index = from;
        for entry in self.log.tail(from) {
            if let Payload::Configuration(configuration) = &entry.payload {
                self.members.in_log.push((index, Configuration::clone(configuration)));
            }
            index = index.next();
        }
        self.adopt_configuration(out);
    }

    /// Returns the configuration that must be in force, unless that is the founders'.
    pub(super) fn due_configuration(&self) -> Option<&(LogIndex, Configuration)> {
        if self.config.rules.configuration_at_append {
            self.members.in_log.last()
        } else {
            self.members.at(self.commit_index)
        }
    }

    /// Puts the due configuration in force, and reports it if it is another one.
    #[cold]
    pub(super) fn adopt_configuration(&mut self, out: &mut Out<M>) {
        let founders = || (LogIndex::ZERO, Configuration::of_voters(&self.config.members));
        let (index, configuration) = self.due_configuration().cloned().unwrap_or_else(founders);
        if index == self.members.index && configuration == self.members.in_force {
            return;
        }
        self.reporter.report(
            out,
            Event::Membership(MembershipEvent::ConfigurationAdopted {
                index,
                configuration: Box::new(configuration.clone()),
                went_back: index < self.members.index,
            }),
        );
        (self.members.index, self.members.in_force) = (index, configuration);
        self.update_followers();
    }

    /// Reports whether the node processes messages from this sender.
    ///
    /// If members can change, it must process those of unknown nodes too: its own configuration may be out of date.
    #[inline]
    pub fn accepts_sender(&self, from: NodeId) -> bool {
        let is_open = self.options.features.change_members || !self.members.in_log.is_empty();
        from != self.config.id && ((is_open && from != NodeId::NOBODY) || self.config.members.contains(&from))
    }

    /// Reports whether the node may start an election.
    ///
    /// A removed voter may do so until its removal is committed, because it can be the only node with that entry (dissertation 4.2.2).
    pub(super) fn may_stand(&self) -> bool {
        let (own, members) = (self.config.id, &self.members);
        let was_voter = || {
            members
                .at(members.index.prev())
                .is_some_and(|(_, before)| before.standing(own) == Standing::Voter)
        };
        self.rejoining.is_none() && (self.is_voter() || (members.index > self.commit_index && was_voter()))
    }

    /// Reports whether the node is a voter of its configuration.
    pub(super) fn is_voter(&self) -> bool {
        self.members.in_force.standing(self.config.id) == Standing::Voter
    }
}
