//! What one node knows about the addresses of the members, and what it adds to a change of the members when it leads.

use std::collections::BTreeMap;

use raft_core::{Change, Configuration, NodeId, Refusal, Standing};

use super::logged::LoggedAddress;
use super::member::Member;
use super::whereabouts::Whereabouts;

/// The addresses that one node knows. Its host reports each configuration, greeting and connection.
#[derive(Clone, Debug)]
pub struct Addresses {
    me: Member,
    founders: Vec<Member>,
    /// The members of the last configuration.
    members: Vec<NodeId>,
    /// The last address that the log had for each node. Removed nodes stay, so that a leader can inform them.
    logged: BTreeMap<NodeId, Member>,
    /// The address that each peer has given in its greeting. With it, a node answers a leader that its log does not name yet.
    introduced: BTreeMap<NodeId, Member>,
    /// The address of the open connection to each peer.
    reached: BTreeMap<NodeId, Member>,
    highest: NodeId,
}

impl Addresses {
    /// Returns what the node `me` knows before its boot.
    pub fn new(me: Member, founders: Vec<Member>) -> Addresses {
        Addresses {
            me,
            founders,
            members: Vec::new(),
            logged: BTreeMap::new(),
            introduced: BTreeMap::new(),
            reached: BTreeMap::new(),
            highest: NodeId::NOBODY,
        }
    }

    /// Records the configuration of the node, at its boot and after each change. `leader` is the leader that it knows.
    pub fn follow(&mut self, configuration: &Configuration, leader: Option<NodeId>) {
        self.members = configuration.ids().collect();
        for member in &configuration.members {
            let address = LoggedAddress::decode(&member.address);
            let highest = address.as_ref().map_or(NodeId::NOBODY, |it| NodeId(it.highest_id));
            self.highest = self.highest.max(highest).max(member.id);
            if let Some(node) = address.and_then(|address| address.of(member.id))
                && let founder = self.founders.iter().find(|founder| founder.id == node.id).cloned()
                && self.logged.insert(node.id, node.clone()).or(founder).is_some_and(|old| old != node)
                && leader != Some(node.id)
            {
                self.introduced.remove(&node.id);
            }
        }
    }

    /// Returns the number and the address of this node.
    pub fn me(&self) -> &Member {
        &self.me
    }

    /// Records the address of a peer whose [greeting](super::greeting) was accepted.
    pub fn introduce(&mut self, peer: Member) {
        self.introduced.insert(peer.id, peer);
    }

    /// Records the address of the open connection to a peer, or that there is none.
    pub fn set_reached(&mut self, peer: NodeId, at: Option<Member>) {
        match at {
            Some(at) => self.reached.insert(peer, at),
            None => self.reached.remove(&peer),
        };
    }

    /// Returns the peers to which a connection is open, each with its address.
    pub fn reached(&self) -> impl Iterator<Item = &Member> {
        self.reached.values()
    }

    /// Returns the highest number that a member has ever had.
    pub fn highest(&self) -> NodeId {
        self.highest
    }

    /// Returns what is known about the address of a node.
    pub fn of(&self, id: NodeId) -> Whereabouts<'_> {
        let own = (id == self.me.id).then_some(&self.me);
        Whereabouts {
            logged: self.logged.get(&id),
            founder: self.founders.iter().find(|node| node.id == id),
            claimed: own.or(self.introduced.get(&id)),
            reached: own.or(self.reached.get(&id)),
        }
    }

    /// Returns the members, each with its latest address.
    pub fn members(&self) -> Vec<Member> {
        self.members.iter().filter_map(|id| self.of(*id).latest()).collect()
    }

    /// Returns the members whose new addresses a leader must commit. It does so with an empty change.
    pub fn moved(&self) -> Vec<Member> {
        let known = self.members.iter().map(|id| self.of(*id));
        let moved = known.filter(|known| known.has_moved());
        moved.filter_map(Whereabouts::latest).collect()
    }

    /// Adds the addresses of all members to a change that reaches the leader.
    ///
    /// # Errors
    /// A new member has no address, or another member has its number or its address. So of two nodes that join at once with the same number,
    /// only one gets it.
    pub fn complete(&self, change: &mut Change) -> Result<(), Refusal> {
        let mut nodes = self.members();
        for &(id, _) in change.goals.iter().filter(|(_, goal)| *goal != Standing::Outside) {
            let node = match change.addresses.iter().find(|(node, _)| *node == id) {
                Some((_, bytes)) => LoggedAddress::decode(bytes).and_then(|address| address.of(id)),
                None => self.of(id).latest(),
            };
            let is_free = |node: &Member| !nodes.iter().any(|other| other.conflicts_with(node));
            let node = node.filter(is_free).ok_or(Refusal::BadMember(id))?;
            nodes.retain(|other| other.id != id);
            nodes.push(node);
        }
        let highest = nodes.iter().fold(self.highest, |highest, node| highest.max(node.id));
        let encoded = |node: &Member| (node.id, LoggedAddress::encode(node, highest.0));
        change.addresses = nodes.iter().map(encoded).collect();
        Ok(())
    }
}
