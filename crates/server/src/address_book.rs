//! Remembers where a client finds the nodes: the founders of `cluster.toml`, and the members that nodes have named since.
//!
//! The file `members.json` keeps the latter for the next start, when no founder may be left. It is only a hint: each connection checks
//! which node it has reached.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;

use raft_core::{NodeId, Term};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::config::{ClusterConfig, Member};
use crate::epochs::epoch_of;
use crate::os;
use crate::roster::{Roster, RosterMember};

/// The name of the file, in the folder of the cluster.
pub(crate) const FILE: &str = "members.json";

/// The known nodes of a cluster. Clones share them.
#[derive(Clone)]
pub struct AddressBook {
    pub(crate) config: Arc<ClusterConfig>,
    learned: watch::Sender<Learned>,
}

/// The latest members that a node has named.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Learned {
    /// The name of the cluster.
    name: String,
    /// Empty while the members have never changed.
    members: Vec<Member>,
    #[serde(skip)]
    index: u64,
    #[serde(skip)]
    leader_term: u64,
}

impl AddressBook {
    /// Returns the nodes of `cluster.toml` and of `members.json`.
    pub fn open(config: &Arc<ClusterConfig>) -> AddressBook {
        let text = os::read_short(&config.folder.join(FILE)).unwrap_or_default();
        let stored = serde_json::from_str::<Learned>(&text).ok();
        let stored = stored.filter(|stored| stored.name == config.name);
        AddressBook {
            config: Arc::clone(config),
            learned: watch::Sender::new(stored.unwrap_or_default()),
        }
    }

    /// Adopts the members of a roster, unless it is outdated.
    pub(crate) fn learn(&self, roster: &Roster) {
        let members = roster.members.iter().map(RosterMember::node);
        let members = members.filter(|node| roster.configuration_index > 0 && node.check().is_ok());
        let members: Vec<Member> = members.collect();
        self.learned.send_if_modified(|known| {
            let is_restored = epoch_of(Term(roster.term)) != epoch_of(Term(known.leader_term));
            if roster.is_from_leader() && (roster.term >= known.leader_term || is_restored) {
                known.leader_term = roster.term;
            } else if roster.configuration_index <= known.index {
                return false;
            }
            let mut members = members;
            if !roster.is_from_leader() {
                // A follower can be far behind, so only a leader makes the client forget a node.
                members.extend(
                    known
                        .members
                        .iter()
                        .filter(|node| roster.member(node.id).is_none())
                        .cloned(),
                );
                members.sort_by_key(|node| node.id);
            }
            known.index = roster.configuration_index;
            let is_news = known.members != members;
            if is_news {
                (known.name, known.members) = (self.config.name.clone(), members);
                self.store(known);
            }
            is_news
        });
    }

    /// Writes the file if it can: a client need not be allowed to write to the folder.
    fn store(&self, known: &Learned) {
        let unique = u64::from_le_bytes(os::random().unwrap_or_default());
        let file = self.config.folder.join(FILE);
        let new = file.with_extension(format!("{unique:x}"));
        let text = serde_json::to_string(known).unwrap_or_default() + "\n";
        if fs::write(&new, text).and_then(|()| fs::rename(&new, file)).is_err() {
            let _ = fs::remove_file(new);
        }
    }

    /// Returns the latest known members, in rising order.
    pub fn members(&self) -> Vec<Member> {
        let learned = self.learned.borrow().members.clone();
        if learned.is_empty() {
            self.config.nodes.clone()
        } else {
            learned
        }
    }

    /// Reports whether a node is among the latest known members.
    pub(crate) fn is_member(&self, id: NodeId) -> bool {
        self.members().iter().any(|node| node.id == id)
    }

    /// Returns the founders and the latest known members.
    pub(crate) fn ids(&self) -> BTreeSet<NodeId> {
        self.members()
            .iter()
            .chain(&self.config.nodes)
            .map(|node| node.id)
            .collect()
    }

    /// Returns the addresses at which a node may be, the most likely first.
    pub(crate) fn addresses(&self, id: NodeId) -> Vec<Member> {
        let learned = self.learned.borrow();
        let all = learned.members.iter().chain(&self.config.nodes);
        distinct(all.filter(|node| node.id == id).cloned())
    }

    /// Returns a receiver that is notified when the members change.
    pub(crate) fn changes(&self) -> watch::Receiver<Learned> {
        self.learned.subscribe()
    }
}

/// Returns the first node with each address.
pub(crate) fn distinct(nodes: impl Iterator<Item = Member>) -> Vec<Member> {
    let mut seen = BTreeSet::new();
    nodes.filter(|node| seen.insert(node.address())).collect()
}
