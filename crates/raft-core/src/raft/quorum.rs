//! Counts majorities: one of the voters, or in a joint configuration one of the old and one of the new voters (§6).

use super::{Raft, RoleState};
use crate::{Line, Machine, NodeId, Standing};

/// The decision for which nodes are counted. The counts differ only if rules are switched off, or lines are edited.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Decision {
    Election,
    Commit,
}

/// The majorities in which a node counts: bit 0 for the voters, bit 1 for the new voters of a joint configuration.
pub(super) type Seats = u8;

/// The size of each of these majorities; 0 if the second is not needed.
pub(super) type Needed = [usize; 2];

/// A count for the majority that lacks most.
#[derive(Clone, Copy)]
pub(super) struct Tally {
    pub(super) count: u8,
    pub(super) needed: u8,
}

impl Tally {
    /// Counts the nodes with these seats.
    #[inline]
    pub(super) fn of(needed: Needed, seats: impl Iterator<Item = Seats>) -> Tally {
        let (old, new) = seats.fold((0, 0), |(old, new), seats| {
            (old + usize::from(seats & 1), new + usize::from(seats >> 1))
        });
        let (count, needed) = if needed[1] > 0 && needed[1] + old > needed[0] + new {
            (new, needed[1])
        } else {
            (old, needed[0])
        };
        Tally { count: count as u8, needed: needed as u8 }
    }

    pub(super) fn is_enough(self) -> bool {
        self.count >= self.needed
    }
}

/// Returns the greatest number above `floor` that every needed majority reaches, or `floor` if there is none.
#[inline]
pub(super) fn reached(
    needed: Needed,
    floor: u64,
    own: (Seats, u64),
    others: impl Iterator<Item = (Seats, u64)> + Clone,
) -> u64 {
    // Each number that is tried narrows the range, and most nodes have one of very few numbers.
    let (mut best, mut ceiling) = (floor, u64::MAX);
    for (_, number) in std::iter::once(own).chain(others.clone()) {
        if number <= best || number > ceiling {
            continue;
        }
        let all = std::iter::once(own).chain(others.clone());
        if Tally::of(
            needed,
            all.map(|(seats, other)| if other >= number { seats } else { 0 }),
        )
        .is_enough()
        {
            best = number;
        } else {
            ceiling = number - 1;
        }
    }
    best
}

impl<M: Machine> Raft<M> {
    /// Returns the majorities in which a node counts.
    pub(super) fn seats(&self, id: NodeId, decision: Decision) -> Seats {
        let (configuration, rules) = (&self.members.in_force, &self.config.rules);
        let Some(member) = configuration.member(id) else {
            return if decision == Decision::Election && !rules.removed_nodes_do_not_count {
                0b11
            } else {
                0
            };
        };
        match u8::from(member.is_voter) | u8::from(configuration.is_joint && member.goal == Standing::Voter) << 1 {
            0 if !rules.learners_do_not_count => 0b11,
            seats => seats,
        }
    }

    /// Returns the sizes of the majorities that a decision needs.
    pub(super) fn needed(&self, decision: Decision) -> Needed {
        let (configuration, rules) = (&self.members.in_force, &self.config.rules);
        let needs_both = configuration.is_joint
            && match decision {
                Decision::Election => rules.elect_by_both_majorities,
                Decision::Commit => rules.commit_by_both_majorities,
            };
        [
            self.needed_of(decision, configuration.voters().count()),
            if needs_both {
                self.needed_of(decision, configuration.next_voters().count())
            } else {
                0
            },
        ]
    }

    /// Returns how many of so many voters a decision needs: at least one. More than all are never reached.
    fn needed_of(&self, decision: Decision, voters: usize) -> usize {
        let line = match decision {
            Decision::Election => Line::VotesNeeded,
            Decision::Commit => Line::CopiesNeeded,
        };
        self.decider.decide(line, &[voters as u64]).clamp(1, voters as u64 + 1) as usize
    }

    /// Stores with each follower in which majorities it counts, so that no count has to search the configuration.
    pub(crate) fn assign_seats(&mut self) {
        let mut role = std::mem::replace(&mut self.role, RoleState::Follower);
        if let RoleState::Leader(leader) = &mut role {
            leader.needed = self.needed(Decision::Commit);
            leader.own_seats = self.seats(self.config.id, Decision::Commit);
            leader.is_leaving = !self.is_voter() && self.config.rules.removed_leader_steps_down;
            leader.awaits_rejoin = leader.peers.iter().any(|peer| peer.contact.is_rejoining());
            for (progress, peer) in leader.progress.iter().zip(&mut leader.peers) {
                peer.seats = if peer.contact.is_rejoining() {
                    0
                } else {
                    self.seats(progress.id, Decision::Commit)
                };
            }
        }
        self.role = role;
    }

    /// Counts the votes of these nodes.
    pub(super) fn tally_votes(&self, voters: &[NodeId]) -> Tally {
        Tally::of(
            self.needed(Decision::Election),
            voters.iter().map(|id| self.seats(*id, Decision::Election)),
        )
    }

    /// Returns the other nodes whose votes count, in ascending order.
    pub(super) fn other_voters(&self) -> Vec<NodeId> {
        let mut nodes = self.config.members.clone();
        for id in self
            .members
            .in_log
            .iter()
            .flat_map(|(_, configuration)| configuration.ids())
        {
            insert(&mut nodes, id);
        }
        nodes.retain(|id| *id != self.config.id && self.seats(*id, Decision::Election) != 0);
        nodes
    }
}

/// Adds a node to an ascending list. Returns whether it is new there.
pub(super) fn insert(nodes: &mut Vec<NodeId>, id: NodeId) -> bool {
    nodes
        .binary_search(&id)
        .map_err(|position| nodes.insert(position, id))
        .is_err()
}
