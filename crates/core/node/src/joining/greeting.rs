//! Decides whether the process at the other end of a connection is the member that it claims to be. Both ends do this before any frame.
//!
//! - It must have the same history and epoch.
//! - No other process of this member may answer at the address that holds.
//! - Another address holds only if a person has given it to the process. Its folder shows this: it is new, or it has served at the address
//!   that holds. A machine that was written off knows nothing of the member's present address.

use std::collections::BTreeMap;
use std::fmt;

use raft_core::{LogIndex, NodeId};
use serde::{Deserialize, Serialize};

use super::addresses::Addresses;
use super::member::Member;
use super::whereabouts::Whereabouts;
use crate::history::History;
use crate::identity;
use crate::mark::admitted_in;
use crate::node::Node;
use crate::recovery::{self, TermAndIndex};

/// The number of addresses that a folder remembers. They must fit into a greeting.
const SERVED_AT_MAX: usize = 6;

/// What a process says about itself in a greeting, beside its number and address.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Credentials {
    /// A random number that the process has drawn at its start.
    pub process: u64,
    /// The history of its entries, if it has any.
    pub history: Option<History>,
    /// The identity of its disk, unless it still waits for one.
    pub disk: Option<LogIndex>,
    /// The last entry of its log.
    pub last_entry: TermAndIndex,
    /// Whether its log has the address that it claims.
    pub is_logged: bool,
    /// The addresses from which it moves. `None` if its folder has not served anywhere.
    pub moves_from: Option<Vec<String>>,
}

/// Who answers as a member at the address that holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Occupant {
    /// Nobody answers, or nobody had to be asked.
    Nobody,
    /// This process answers.
    Process(u64),
}

/// Why a process does not count as the member. Each value has the address that holds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Rejection {
    /// Another disk has replaced its disk.
    Replaced(Member),
    /// Nobody has moved the member to its address.
    LeftBehind(Member),
    /// Another process of the member answers. If the two folders are copies, that one may acknowledge more, so this one must
    /// [rejoin](crate::node::NodeInput::Rejoin).
    Occupied(Member),
}

/// What one process knows to judge greetings. Call [`Gate::follow`] after each turn of its node.
#[derive(Clone, Debug, Default)]
pub struct Gate {
    own: Credentials,
    /// The disk that the log names for each member, and for this node.
    disks: BTreeMap<NodeId, LogIndex>,
    /// The addresses at which the folder has served since the log last confirmed one.
    served_at: Vec<String>,
    /// The process that counts as each peer.
    processes: BTreeMap<NodeId, Counted>,
}

/// Which process counts as a peer.
#[derive(Clone, Debug)]
enum Counted {
    /// This process, which has claimed this address.
    Process(u64, Member),
    /// None, until the next greeting. The log has given the peer another address since the last one.
    Nobody,
}

impl Gate {
    /// Returns the gate of a process that starts. `served_at` is what [`Gate::follow`] has last returned for its data.
    pub fn new(process: u64, served_at: Vec<String>) -> Gate {
        let own = Credentials { process, ..Credentials::default() };
        Gate { own, served_at, ..Gate::default() }
    }

    /// Records the state of the node. Returns the addresses that the host must store beside its data, if they have changed.
    pub fn follow(&mut self, node: &Node, addresses: &Addresses) -> Option<&[String]> {
        let view = node.view();
        self.follow_disks(node);
        self.follow_moves(addresses);
        self.own.history = (view.last_index() > LogIndex::ZERO)
            .then(|| History { epoch: view.term.epoch(), name: node.history().map(|name| name.to_string()) });
        let has_disk = self.own.history.is_some() && !view.is_rejoining;
        self.own.disk = self.disks.get(&view.id).copied().filter(|_| has_disk);
        if self.served_at.is_empty() && !(has_disk && view.leader.is_some()) {
            return None;
        }
        let is_confirmed = has_disk && is_logged(addresses) && view.configuration_index <= view.commit_index;
        let (address, kept) = (addresses.me().address(), if is_confirmed { 1 } else { SERVED_AT_MAX });
        if self.served_at.first() == Some(&address) && self.served_at.len() <= kept {
            return None;
        }
        self.served_at.retain(|other| *other != address);
        self.served_at.insert(0, address);
        self.served_at.truncate(kept);
        Some(&self.served_at)
    }

    /// Stops counting a process whose member has moved away from it. Otherwise this node could admit it as a leader,
    /// and then the member's acknowledged entries would be on another machine than the log says.
    fn follow_moves(&mut self, addresses: &Addresses) {
        for (id, counted) in &mut self.processes {
            let known = addresses.of(*id);
            if let Counted::Process(_, at) = counted
                && known.claimed.is_none()
                && known.logged.is_some_and(|logged| logged.name() != at.name() || logged.port != at.port)
            {
                *counted = Counted::Nobody;
            }
        }
    }

    /// Records the disks and the last entry. While the log only grows, this reads only its new entries.
    fn follow_disks(&mut self, node: &Node) {
        let view = node.view();
        let (term, index) = std::mem::replace(&mut self.own.last_entry, recovery::last_entry(node));
        let mut added = (index.0 + 1..=view.last_index().0).filter_map(|at| view.entry(LogIndex(at)));
        let is_unchanged = view.entry(index).is_some_and(|entry| entry.term == term)
            && added.all(|entry| entry.configuration().is_none() && admitted_in(entry).is_none());
        if !is_unchanged {
            let ids = view.configuration.ids().chain([view.id]);
            self.disks = ids.map(|id| (id, identity::disk_of(node.core(), id))).collect();
        }
    }

    /// Returns what this process says about itself.
    pub fn credentials(&self, addresses: &Addresses) -> Credentials {
        let known = addresses.of(addresses.me().id);
        let recorded = known.logged.or(known.founder).map(Member::address);
        let former = self.served_at.iter().take(SERVED_AT_MAX).cloned().chain(recorded);
        Credentials {
            is_logged: is_logged(addresses),
            moves_from: (!self.served_at.is_empty()).then(|| former.collect()),
            ..self.own.clone()
        }
    }

    /// Returns the history of this process and that of a peer, if they differ.
    pub fn other_history<'a>(&'a self, theirs: &'a Credentials) -> Option<(&'a History, &'a History)> {
        let both = self.own.history.as_ref().zip(theirs.history.as_ref());
        both.filter(|(ours, theirs)| !ours.matches(theirs))
    }

    /// Returns the address at which the host must look for the [`Occupant`] before [`Gate::admit`].
    pub fn address_to_ask(&self, addresses: &Addresses, peer: &Member, theirs: &Credentials) -> Option<Member> {
        let mut known = addresses.of(peer.id);
        if matches!(self.processes.get(&peer.id), Some(Counted::Nobody)) {
            // The host has not closed that connection yet.
            known.reached = None;
        }
        let is_second = known.reached.is_some() && !self.counts(peer.id, theirs.process);
        let holds = known.latest().filter(|holds| is_second || holds.address() != peer.address())?;
        // Behind a proxy, a member is reached at another address than it claims.
        Some(known.reached.cloned().unwrap_or(holds))
    }

    /// Accepts a process of the same history as the member, at the address that it claims.
    ///
    /// # Errors
    /// The process does not count as the member. Nothing has changed then.
    pub fn admit(
        &mut self,
        addresses: &mut Addresses,
        peer: Member,
        theirs: &Credentials,
        occupant: Occupant,
    ) -> Result<(), Rejection> {
        let known = addresses.of(peer.id);
        if let Some(holds) = known.latest()
            && occupant != Occupant::Process(theirs.process)
        {
            let has_moved = holds.address() != peer.address();
            // A leader has tested that address, and this node is behind.
            let is_tested = has_moved && theirs.is_logged && theirs.last_entry > self.own.last_entry;
            if !is_tested {
                if has_moved {
                    self.check_purpose(theirs, &holds, known)?;
                }
                if occupant != Occupant::Nobody {
                    return Err(Rejection::Occupied(holds));
                }
            }
        }
        self.processes.insert(peer.id, Counted::Process(theirs.process, peer.clone()));
        addresses.introduce(peer);
        Ok(())
    }

    /// Checks that a person has moved this process away from the address that holds.
    fn check_purpose(&self, mover: &Credentials, holds: &Member, known: Whereabouts<'_>) -> Result<(), Rejection> {
        let is_later = |disk: &LogIndex| mover.disk.is_some_and(|own| own < *disk);
        if mover.last_entry <= self.own.last_entry && self.disks.get(&holds.id).is_some_and(is_later) {
            return Err(Rejection::Replaced(holds.clone()));
        }
        let mut places = known.logged.or(known.founder).into_iter().chain([holds]);
        match &mover.moves_from {
            Some(from) if !places.any(|place| from.contains(&place.address())) => {
                Err(Rejection::LeftBehind(holds.clone()))
            }
            _ => Ok(()),
        }
    }

    /// Reports whether a process still counts as the peer. The host closes the connections of any other.
    pub fn counts(&self, peer: NodeId, process: u64) -> bool {
        self.processes.get(&peer).is_none_or(|counted| matches!(counted, Counted::Process(own, _) if *own == process))
    }
}

/// Reports whether the log of a node has its present address.
fn is_logged(addresses: &Addresses) -> bool {
    let me = addresses.me();
    addresses.of(me.id).logged.is_some_and(|logged| logged.name() == me.name() && logged.port == me.port)
}

/// Speaks to the operator of the rejected process.
impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Rejection::Replaced(holds) | Rejection::LeftBehind(holds) | Rejection::Occupied(holds)) = self;
        let (id, address) = (holds.id, holds.address());
        match self {
            Rejection::Replaced(_) => {
                write!(f, "it was replaced by another disk, and {id} is now at {address}. Stop it")
            }
            Rejection::LeftBehind(_) => write!(
                f,
                "it was replaced or has moved, and {id} is now at {address}. Stop it. To bring {id} back here, move this node-{} away first",
                id.0
            ),
            Rejection::Occupied(_) => write!(f, "another process of {id} answers at {address}. Stop one of the two"),
        }
    }
}
