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

use crate::config::{ClusterConfig, Member, StorageKind};
use crate::epochs::{Epochs, epoch_of};
use crate::os;
use crate::roster::{Roster, RosterMember};

/// The name of the file, in the folder of the cluster.
pub(crate) const FILE: &str = "members.json";

/// The known nodes of a cluster. Clones share them.
#[derive(Clone)]
pub struct AddressBook {
    pub(crate) config: Arc<ClusterConfig>,
    pub(crate) epochs: Epochs,
    learned: watch::Sender<Learned>,
}

/// The latest members that a node has named.
#[derive(Clone, Default, Serialize, Deserialize)]
pub(crate) struct Learned {
    /// The name of the cluster.
    name: String,
    /// Empty while the members have never changed.
    pub(crate) members: Vec<Member>,
    /// The epoch of these members.
    #[serde(default)]
    epoch: u64,
    #[serde(skip)]
    index: u64,
    #[serde(skip)]
    leader_term: u64,
}

impl AddressBook {
    /// Returns the nodes of `cluster.toml` and of `members.json`.
    pub fn open(config: &Arc<ClusterConfig>) -> AddressBook {
        AddressBook {
            config: Arc::clone(config),
            epochs: Epochs::default(),
            learned: watch::Sender::new(stored(config)),
        }
    }

    /// Checks that the node with this roster shares the history that the process knows.
    ///
    /// # Errors
    /// It is in another epoch than the data of this process. Or it was removed, and its log has no change of the members.
    pub(crate) fn check(&self, roster: &Roster) -> Result<(), String> {
        let (node, term) = (NodeId(roster.answered_by), Term(roster.term));
        if roster.has_entries() {
            self.epochs.check(node, term)?;
        }
        let known = self.learned.borrow();
        let is_removed = !known.members.is_empty() && known.members.iter().all(|member| member.id != node);
        // A restore brings the founders back, and so does the restart of a cluster in memory. No restore leads to epoch 0.
        let may_be_back = ![0, known.epoch].contains(&epoch_of(term)) || self.config.storage == StorageKind::Memory;
        if is_removed && roster.configuration_index == 0 && !may_be_back {
            return Err(format!(
                "it was removed, and does not know it. If the cluster was founded again, delete {FILE}"
            ));
        }
        Ok(())
    }

    /// Adopts the members of a roster, unless it is outdated or of another history.
    pub(crate) fn learn(&self, roster: &Roster) {
        if self.check(roster).is_err() {
            return;
        }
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
            let epoch = epoch_of(Term(roster.term));
            let is_news = known.members != members || (known.epoch != epoch && !members.is_empty());
            known.epoch = epoch;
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

/// Returns the content of `members.json`, if it belongs to this cluster.
pub(crate) fn stored(config: &ClusterConfig) -> Learned {
    let text = os::read_short(&config.folder.join(FILE)).unwrap_or_default();
    let stored = serde_json::from_str::<Learned>(&text).ok();
    stored.filter(|stored| stored.name == config.name).unwrap_or_default()
}

/// Returns the first node with each address.
pub(crate) fn distinct(nodes: impl Iterator<Item = Member>) -> Vec<Member> {
    let mut seen = BTreeSet::new();
    nodes.filter(|node| seen.insert(node.address())).collect()
}
