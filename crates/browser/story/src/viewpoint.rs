//! What the stage shows of a run beside its nodes.

use raft_core::{Instant, NodeId};
use serde::{Deserialize, Serialize};

use crate::cluster::{Cluster, Node};
use crate::episodes::call_name;
use crate::journal::{ActionId, Author, Journal, QueueName};

/// The place of the person at an instant, and what they have before them.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Viewpoint {
    /// A node on their side of a cut.
    pub place: Option<NodeId>,
    /// The queue that they look at.
    pub queue: Option<QueueName>,
    /// Their calls without an answer, the oldest first.
    pub tickets: Vec<Ticket>,
    /// How long a message takes at least, in milliseconds.
    pub delay_ms: u64,
    /// How many messages get lost, in percent.
    pub loss_percent: u64,
}

/// A call of the person, from the click to the answer.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ticket {
    /// Its action.
    pub id: ActionId,
    /// Its name, such as "push 7".
    pub name: String,
    /// A node on its side of a cut.
    pub beside: Option<NodeId>,
    /// Whether it waits behind an earlier call.
    pub is_in_line: bool,
}

impl Journal {
    /// Returns the viewpoint at an instant.
    pub fn viewpoint(&self, at: Instant) -> Viewpoint {
        self.viewpoint_of(at, |author| author == Author::Person)
    }

    /// Likewise, with a ticket for each call whose author passes a test.
    pub fn viewpoint_of(&self, at: Instant, is_own: fn(Author) -> bool) -> Viewpoint {
        let own = self.shown_calls(at).into_iter().filter(|call| is_own(call.action.author));
        let tickets = own.enumerate().map(|(position, call)| Ticket {
            id: call.action.id,
            name: call_name(call.operation),
            beside: call.action.beside,
            // The first call can lack a client, too, while its queue is being created.
            is_in_line: call.client.is_none() && position > 0,
        });
        let setup = self.setup_at(at).unwrap_or_default();
        Viewpoint {
            place: self.place_at(at),
            queue: self.queue_at(at),
            tickets: tickets.collect(),
            delay_ms: setup.delay_ms,
            loss_percent: setup.loss_percent,
        }
    }
}

impl Cluster {
    /// Returns the node that a person talks to from a place: the leader of that side, if it has one.
    pub fn node_at_place(&self, place: Option<NodeId>) -> NodeId {
        // A side without a member is no side of the cluster.
        let has_member =
            |id: &NodeId| self.side_of(*id).into_iter().any(|id| self.node(id).is_some_and(Node::is_member));
        let stood = place
            .filter(|id| self.node(*id).is_some() && has_member(id))
            .or(self.leader().map(|leader| leader.id))
            .or(self.members_only().next().map(|member| member.id))
            .unwrap_or(NodeId(1));
        self.leader_beside(stood).map_or(stood, |leader| leader.id)
    }
}
