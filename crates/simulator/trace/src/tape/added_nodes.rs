//! Nodes that are added to a run while it is recorded, and inputs that never arrive.
//!
//! A node exists from the instant of its first segment on. So no earlier instant, and no earlier hash, depends on it.

use node::protocol::MessageId;
use raft_core::{Instant, MEMBERS_MAX, NodeId};

use super::{NodeSlot, Tape};

impl Tape {
    /// Returns the nodes that exist at an instant.
    pub fn members_at(&self, at: Instant) -> Vec<NodeId> {
        self.slots_at(at.max(self.kept_from)).map(|slot| slot.id).collect()
    }

    /// Returns an unknown node whose message holds up the replay. Usually its first segment is about to arrive.
    pub fn awaited_node(&self) -> Option<NodeId> {
        let mut senders = self.slots.iter().filter_map(|slot| Some(slot.current()?.next_message()?.from));
        senders.find(|id| self.known_slot(*id).is_none() && !self.unrecorded.contains(id))
    }

    /// Lets the replay continue without the inputs of [`Tape::awaited_node`]. Returns whether there was such a node.
    pub fn skip_awaited_node(&mut self) -> bool {
        let awaited = self.awaited_node();
        self.unrecorded.extend(awaited);
        awaited.is_some()
    }

    /// Reports whether a message is missing in the replay of its sender, although that boot is replayed to its end.
    pub fn lacks_cause_of(&self, message: MessageId) -> bool {
        let mut boots = self.known_slot(message.from).into_iter().flat_map(|slot| &slot.incarnations);
        boots.any(|one| one.boot() == message.boot && one.is_over() && one.messages_sent() < message.number)
    }

    /// Notes that a node exists at an instant. Ids have no gaps, so all nodes with lower ids exist, too.
    pub(super) fn add_slots(&mut self, id: NodeId, at: Instant) {
        if usize::from(id.0) > MEMBERS_MAX {
            return;
        }
        for slot in self.slots.iter_mut().filter(|slot| slot.id <= id) {
            slot.added = slot.added.min(Some(at));
        }
        let last = self.slots.last().map_or(0, |slot| slot.id.0);
        self.slots.extend((last..id.0).map(|before| NodeSlot::new(NodeId(before + 1), Some(at))));
    }

    pub(super) fn slots_at(&self, at: Instant) -> impl Iterator<Item = &NodeSlot> {
        self.slots.iter().filter(move |slot| slot.added <= Some(at))
    }

    /// Returns the slot of a node if the tape began with it, or has a boot of it.
    pub(super) fn known_slot(&self, id: NodeId) -> Option<&NodeSlot> {
        let slot = self.slots.iter().find(|slot| slot.id == id);
        slot.filter(|slot| slot.added.is_none() || !slot.incarnations.is_empty())
    }
}

impl NodeSlot {
    pub(super) fn new(id: NodeId, added: Option<Instant>) -> NodeSlot {
        NodeSlot { id, added, incarnations: Vec::new(), current: 0, changes: Vec::new() }
    }

    pub(super) fn has_segments(&self) -> bool {
        !self.incarnations.is_empty() || !self.changes.is_empty()
    }
}
