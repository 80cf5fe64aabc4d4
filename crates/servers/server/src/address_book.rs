//! Remembers where a client finds the nodes: the founders of `cluster.toml`, and the members that nodes have named since.
//!
//! The file `members.json` keeps the latter for the next start, when no founder may be left. It is only a hint: each connection checks
//! which node it has reached.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use node::history::{Choice, History};
use node::joining::distinct;
use raft_core::{NodeId, Term};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use crate::config::{ClusterConfig, Member, StorageKind};
use crate::histories::Histories;
use crate::roster::{Roster, RosterMember};
use crate::system;

/// The name of the file, in the folder of the cluster.
pub(crate) const FILE: &str = "members.json";

/// The known nodes of a cluster. Clones share them.
#[derive(Clone)]
pub struct AddressBook {
    pub(crate) config: Arc<ClusterConfig>,
    pub(crate) histories: Histories,
    /// Whether the process is a node that joins. It must reach the leader without a relay, and checks its own address.
    pub(crate) is_joining: bool,
    learned: watch::Sender<Learned>,
    hints: Arc<Mutex<Hints>>,
}

/// Further addresses to try. With them, a process finds members that have moved while the cluster had no leader.
#[derive(Default)]
struct Hints {
    /// The members that each node has last named.
    named: BTreeMap<NodeId, Vec<Member>>,
    /// The leader that each follower has last named.
    leaders: BTreeMap<NodeId, NodeId>,
    /// By the address of each contact: the node that has answered there, or why none has.
    contacts: BTreeMap<String, Result<Member, String>>,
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
    /// The name of their history.
    #[serde(default)]
    history: Option<String>,
    /// The histories that a restore or a recovery has ended.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    former: Vec<History>,
    #[serde(skip)]
    index: u64,
    #[serde(skip)]
    leader_term: u64,
}

impl AddressBook {
    /// Returns the nodes of `cluster.toml` and of `members.json`.
    pub fn open(config: &Arc<ClusterConfig>) -> AddressBook {
        let learned = stored(config);
        // The file of an earlier version may lack the epoch, too.
        let is_named = learned.history.is_some() && !learned.members.is_empty();
        let choice = Choice {
            present: is_named.then(|| History { epoch: learned.epoch, name: learned.history.clone() }),
            former: learned.former.clone(),
            follows_founding: config.storage == StorageKind::Memory,
        };
        AddressBook {
            config: Arc::clone(config),
            histories: Histories::new(choice, config.storage),
            is_joining: false,
            learned: watch::Sender::new(learned),
            hints: Arc::default(),
        }
    }

    /// Checks that the node with this roster shares the history that the process knows.
    ///
    /// # Errors
    /// It is in another history than this process. Or it was removed, and its log has no change of the members.
    pub(crate) fn check(&self, roster: &Roster) -> Result<(), String> {
        let (node, term) = (NodeId(roster.answered_by), Term(roster.term));
        if roster.has_entries() {
            self.histories.check(node, &roster.claim())?;
        }
        let known = self.learned.borrow();
        let is_removed = !known.members.is_empty() && known.members.iter().all(|member| member.id != node);
        // A restore brings the founders back, and so does the restart of a cluster in memory. No restore leads to epoch 0.
        let may_be_back = ![0, known.epoch].contains(&term.epoch()) || self.config.storage == StorageKind::Memory;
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
        let mut members: Vec<Member> = members.filter(|node| node.check().is_ok()).collect();
        self.hints().named.insert(NodeId(roster.answered_by), members.clone());
        if roster.configuration_index == 0 {
            members.clear();
        }
        self.learned.send_if_modified(|known| {
            let is_restored = Term(roster.term).epoch() != Term(known.leader_term).epoch();
            let has_other_name = roster.history.is_some() && roster.history != known.history;
            if roster.is_from_leader() && (roster.term >= known.leader_term || is_restored || has_other_name) {
                known.leader_term = roster.term;
            } else if roster.configuration_index <= known.index {
                return false;
            }
            let mut members = members;
            if !roster.is_from_leader() {
                // A follower can be far behind, so only a leader makes the client forget a node.
                members.extend(known.members.iter().filter(|node| roster.member(node.id).is_none()).cloned());
                members.sort_by_key(|node| node.id);
            }
            known.index = roster.configuration_index;
            let epoch = Term(roster.term).epoch();
            let is_news = known.members != members || ((known.epoch != epoch || has_other_name) && !members.is_empty());
            known.history = roster.history.clone().or(known.history.take());
            known.epoch = epoch;
            if is_news {
                (known.name, known.members) = (self.config.name.clone(), members);
                known.former = self.histories.former();
                self.store(known);
            }
            is_news
        });
    }

    /// Records the leader that a node names. `None`: it knows none, or no longer answers.
    pub(crate) fn note_leader(&self, node: NodeId, leader: Option<u8>) {
        let leaders = &mut self.hints().leaders;
        leaders.remove(&node);
        leaders.extend(leader.filter(|leader| *leader != node.0).map(|leader| (node, NodeId(leader))));
    }

    /// Returns the leader that each follower has last named.
    pub(crate) fn leaders_of_followers(&self) -> BTreeMap<NodeId, NodeId> {
        self.hints().leaders.clone()
    }

    /// Returns the contacts of the configuration. Their numbers are unknown.
    pub(crate) fn contacts(&self) -> Vec<Member> {
        let contacts = self.config.contacts.iter();
        distinct(contacts.map(|(host, port)| Member::at(NodeId::NOBODY, host.clone(), *port)))
    }

    /// Records the answer of a contact, and adopts its members.
    pub(crate) fn note_answer(&self, contact: &Member, answer: Result<&Roster, &str>) {
        let node = answer.map_err(str::to_owned).and_then(|roster| {
            self.check(roster)?;
            let id = NodeId(roster.answered_by);
            Ok(Member { id, ..contact.clone() })
        });
        self.hints().contacts.insert(contact.address(), node);
        if let Ok(roster) = answer {
            self.learn(roster);
        }
    }

    /// Returns the address of each contact that has failed, with the reason.
    pub fn failed_contacts(&self) -> Vec<String> {
        let hints = self.hints();
        let contacts = hints.contacts.iter();
        let failed = contacts.filter_map(|(address, node)| Some(format!("{address}: {}", node.as_ref().err()?)));
        failed.collect()
    }

    /// Reports whether any node has named its members.
    pub fn has_heard_a_node(&self) -> bool {
        !self.hints().named.is_empty()
    }

    /// Locks the hints. A panic while they are locked leaves them usable.
    fn hints(&self) -> MutexGuard<'_, Hints> {
        self.hints.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes the file if it can: a client need not be allowed to write to the folder.
    fn store(&self, known: &Learned) {
        let unique = u64::from_le_bytes(system::random().unwrap_or_default());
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
        if learned.is_empty() { self.config.nodes.clone() } else { learned }
    }

    /// Reports whether a node is among the latest known members.
    pub(crate) fn is_member(&self, id: NodeId) -> bool {
        self.members().iter().any(|node| node.id == id)
    }

    /// Returns the founders and the latest known members.
    pub(crate) fn ids(&self) -> BTreeSet<NodeId> {
        self.members().iter().chain(&self.config.nodes).map(|node| node.id).collect()
    }

    /// Returns the addresses at which a node may be, the most likely first.
    pub(crate) fn addresses(&self, id: NodeId) -> Vec<Member> {
        let (learned, hints) = (self.learned.borrow(), self.hints());
        let hinted = hints.contacts.values().flatten().chain(hints.named.values().flatten());
        let all = learned.members.iter().chain(&self.config.nodes).chain(hinted);
        distinct(all.filter(|node| node.id == id).cloned())
    }

    /// Returns a receiver that is notified when the members change.
    pub(crate) fn changes(&self) -> watch::Receiver<Learned> {
        self.learned.subscribe()
    }
}

/// Returns the content of `members.json`, if it belongs to this cluster.
pub(crate) fn stored(config: &ClusterConfig) -> Learned {
    let text = system::read_short(&config.folder.join(FILE)).unwrap_or_default();
    let stored = serde_json::from_str::<Learned>(&text).ok();
    stored.filter(|stored| stored.name == config.name).unwrap_or_default()
}

/// Returns the addresses that a node has left in its folder for data: its own, and those of the last members that it knew.
pub fn contacts_in(config: &ClusterConfig, folder: &Path) -> Vec<(String, u16)> {
    let config = ClusterConfig { folder: folder.to_owned(), ..config.clone() };
    let joined = config.joined().into_iter().filter_map(|id| config.node(id).ok());
    let nodes = joined.chain(stored(&config).members);
    nodes.map(|node| (node.host, node.port)).collect()
}
