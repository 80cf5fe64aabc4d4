//! Follows from a node's events whether it votes, and whom it counts.

use std::fmt;

use node::Node;
use raft_core::{Configuration, Event, MembershipEvent, NodeId, Role, Standing};

/// The place of a node in its own configuration. Create it at the node's start, and pass each event to [`Membership::follow`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Membership {
    /// The nodes that it counts; in a joint configuration, the old and the new voters.
    pub voters: Vec<NodeId>,
    standing: Standing,
    is_rejoining: bool,
}

/// The reason why a follower does not count in majorities.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NonVoter {
    /// It is a learner.
    Learner,
    /// It may have lost its disk, and has not caught up.
    Rejoining,
    /// It has not joined yet, or was removed.
    Outside,
}

impl Membership {
    /// Returns the membership of a node with this configuration.
    pub fn new(id: NodeId, configuration: &Configuration, is_rejoining: bool) -> Membership {
        let is_voter = |id: &NodeId| configuration.standing(*id) == Standing::Voter;
        Membership {
            voters: configuration.ids().filter(is_voter).collect(),
            standing: configuration.standing(id),
            is_rejoining,
        }
    }

    /// Returns the present membership of a node.
    pub fn of(node: &Node) -> Membership {
        let view = node.view();
        Membership::new(view.id, view.configuration, view.is_rejoining)
    }

    /// Returns the membership of node `id` after one of its events, if that changes it.
    pub fn follow(&self, id: NodeId, event: &Event) -> Option<Membership> {
        let Event::Membership(event) = event else { return None };
        let rejoining = |is_rejoining| Membership { is_rejoining, ..self.clone() };
        let next = match event {
            MembershipEvent::ConfigurationAdopted { configuration, .. } => {
                Membership::new(id, configuration, self.is_rejoining)
            }
            MembershipEvent::RejoinStarted => rejoining(true),
            MembershipEvent::RejoinEnded(_) => rejoining(false),
            _ => return None,
        };
        (next != *self).then_some(next)
    }

    /// Returns why the node does not count, if it is a follower. A removed leader is shown as a leader until it steps down.
    pub fn non_voter(&self, role: Role) -> Option<NonVoter> {
        match self.standing {
            _ if role != Role::Follower => None,
            _ if self.is_rejoining => Some(NonVoter::Rejoining),
            Standing::Voter => None,
            Standing::Learner => Some(NonVoter::Learner),
            Standing::Outside => Some(NonVoter::Outside),
        }
    }
}

impl fmt::Display for NonVoter {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            NonVoter::Learner => "learner",
            NonVoter::Rejoining => "rejoining",
            NonVoter::Outside => "outside",
        })
    }
}
