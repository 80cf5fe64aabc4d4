//! Founds a new history from the best data that is left, when no leader can be elected any more.

use std::path::Path;
use std::rc::Rc;

use node::guards::{Doubt, StoredCopy};
use node::recovery::{Log, Piece, Risk, merge};
use node::wal::{Identity, MemberSet};
use raft_core::{Configuration, HardState, LogIndex, NodeId, Term};

use super::restore::UNFINISHED_RECOVERY;
use super::{History, Owner, ReadError, Restored, SavedData, Store, StoredState};
use crate::config::StorageKind;
use crate::file_system::Lock;
use crate::files::{LOCK, RECOVERING};

/// The copies of a cluster's data, and the history that they allow. No node can start from these copies while this value exists.
///
/// [`Store::survey`] returns it. Show it to a person, and then call [`Store::recover`].
pub struct Survey {
    /// The copies, in the order of their nodes.
    pub copies: Vec<Finding>,
    /// The new history, or why the copies allow none.
    pub plan: Result<RecoveryPlan, String>,
    /// The data of this history that nodes have set aside, because a leader lacked committed entries.
    pub saved: Vec<SavedData>,
    /// Where the copies are.
    pub source: Source,
    locks: Vec<Lock>,
}

/// Where the copies of a recovery are.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Source {
    /// They are the folders of the nodes, which the recovery replaces.
    Nodes,
    /// An interrupted recovery has saved the log that it chose.
    Interrupted,
    /// They are in another folder.
    Copies,
}

/// What the folder of one node contains.
pub struct Finding {
    /// The node.
    pub node: NodeId,
    /// The state of its data.
    pub condition: Condition,
}

/// The state of the data of a node.
pub enum Condition {
    /// The node has no entry.
    Empty,
    /// The data can be read completely.
    Intact(Summary),
    /// The data can be read, but may lack entries that its member has acknowledged.
    InDoubt(Summary, Doubt),
    /// The data is damaged.
    Damaged {
        /// The damage, for a person.
        why: String,
        /// The last entry that its intact records give together with the other copies; 0 if they give none.
        reaches: LogIndex,
        /// Whether this is everything that the node has acknowledged.
        is_complete: bool,
    },
}

/// The main facts about a log.
pub struct Summary {
    /// The term and the index of the last entry.
    pub last_entry: (Term, LogIndex),
    /// The last entry that the snapshot replaces, or 0.
    pub snapshot_index: LogIndex,
    /// The members at the end of the log.
    pub members: Configuration,
}

/// The log of a new history, and what it may lack.
pub struct RecoveryPlan {
    /// The log, in its old terms.
    pub state: StoredState,
    /// Whether the log comes from the intact records of damaged copies. Otherwise it is the copy of `state.node`.
    pub is_merged: bool,
    /// The voters at the end of the log that have no complete copy.
    pub unread: Vec<NodeId>,
    /// Whether these voters can have committed entries that the log lacks.
    pub may_lose: bool,
    /// Whether the intact copies are a majority, so their nodes can elect a leader without a recovery.
    pub can_elect: bool,
    /// Whether the log is [`SavedData`], which a person has preferred to the later logs of the nodes.
    pub is_saved_data: bool,
}

/// The data in the folder of one node.
enum Data {
    Empty,
    Intact(StoredState),
    /// The damage, the kind of storage, the history that the data belongs to, and the pieces of each log file with records.
    Damaged(String, StorageKind, History, Vec<Vec<Piece>>),
}

impl Store<'_> {
    /// Reads every copy in the folder `from`, by default the folders of the nodes, and chooses the latest log. Changes no data.
    ///
    /// # Errors
    /// There is no copy, its node runs, or a copy cannot be read although it may be intact.
    pub fn survey(self, from: Option<&Path>) -> Result<Survey, String> {
        if self.config.storage == StorageKind::Memory {
            return Err("nodes with storage = \"memory\" have no data to recover".to_owned());
        }
        let saved = self.config.folder.join(RECOVERING);
        let (source, from) = match from {
            Some(from) => (Source::Copies, from),
            None if self.files.exists(&saved) => (Source::Interrupted, saved.as_path()),
            None => (Source::Nodes, self.config.folder.as_path()),
        };
        let (mut all, mut locks) = (Vec::new(), Vec::new());
        for (node, folder) in self.node_folders_in(from) {
            locks.extend(self.lock_if_used(&folder, node)?);
            let data = self.data_in(&folder, node);
            let advice = "To recover without this copy, move its folder away";
            all.push((node, data.map_err(|why| format!("{}: {why}. {advice}", folder.display()))?));
        }
        if all.is_empty() {
            return Err(format!("{} has no folder of a node, so {NO_DATA}", from.display()));
        }
        let (copies, mut plan) = self.assess(all, from);
        let folders = self.node_folders_in(from);
        let mut saved: Vec<SavedData> =
            folders.iter().flat_map(|(node, folder)| self.saved_in(folder, *node)).collect();
        if let Ok(plan) = &mut plan {
            saved.retain(|saved| saved.state.history().matches(plan.state.history()));
            let mut folders = folders.iter();
            plan.is_saved_data =
                folders.any(|(node, folder)| *node == plan.state.node && self.saver_of(folder).is_some());
        }
        Ok(Survey { copies, plan, saved, source, locks })
    }

    /// Checks that the plan from other copies may replace the data of these nodes. Returns those whose data belongs to another history,
    /// unless a drill is repeated.
    ///
    /// # Errors
    /// A node runs, or has a later log than the plan.
    pub fn check_replaceable(self, nodes: &[NodeId], plan: &RecoveryPlan) -> Result<Vec<NodeId>, String> {
        let mut strangers = Vec::new();
        for &node in nodes.iter().chain(&self.former_members()) {
            let folder = self.config.folder_of(node);
            let _lock = self.lock_if_used(&folder, node)?;
            let Ok(Data::Intact(state)) = self.data_in(&folder, node) else {
                continue;
            };
            if !state.history().matches(plan.state.history()) {
                strangers.push(node);
            } else if state.last_entry() > plan.state.last_entry() && !plan.is_saved_data {
                return Err(format!(
                    "{} has a later log than all copies: add this folder to the copies on every machine",
                    folder.display()
                ));
            }
        }
        if self.is_repeated(&plan.state) {
            strangers.clear();
        }
        Ok(strangers)
    }

    /// Replaces the data of these nodes by the plan of a survey, in a new epoch, as [`Store::restore`] does.
    ///
    /// If the copies are the folders of the nodes, the log is first saved in the folder `recovering`. No node starts while this folder
    /// exists, and the next survey continues from it.
    ///
    /// # Errors
    /// The survey has no plan, a node runs, the epoch does not fit, or the system refuses.
    pub fn recover(self, nodes: &[NodeId], survey: Survey, epoch: Option<u64>) -> Result<Restored, String> {
        let state = survey.plan?.state;
        if survey.source == Source::Nodes {
            let folder = &self.config.folder;
            let new = folder.join(UNFINISHED_RECOVERY);
            let copy = new.join(format!("node-{}", state.node.0));
            self.fill_new(&new, || {
                self.files.make_private(&copy)?;
                self.write_and_read_back(&copy, &state, StorageKind::Log)
            })?;
            self.files.rename(&new, &folder.join(RECOVERING))?;
        }
        // An interrupted recovery may have been killed before this name was durable.
        if survey.source != Source::Copies {
            self.files.flush(&self.config.folder)?;
        }
        drop(survey.locks);
        let complete = survey.copies.iter().filter(|copy| copy.condition.is_complete());
        let complete: Vec<NodeId> = complete.map(|copy| copy.node).collect();
        self.found(nodes, state, &complete, epoch)
    }

    /// Locks a folder in which a node has run. Any other is a backup, which can be on a medium that nobody may write to.
    fn lock_if_used(self, folder: &Path, node: NodeId) -> Result<Option<Lock>, String> {
        let lock = self.files.exists(&folder.join(LOCK)).then(|| self.files.lock(folder, node));
        lock.transpose().map_err(|why| format!("{why}. Stop all nodes first"))
    }

    fn data_in(self, folder: &Path, node: NodeId) -> Result<Data, String> {
        if self.files.is_setting_aside(folder) {
            return Ok(Data::Empty);
        }
        self.files.check_restored(folder, node)?;
        if self.files.kinds_in(folder).is_empty() {
            return Ok(Data::Empty);
        }
        let storage = self.only_kind(folder, node)?;
        match self.read_from(folder, storage, node, Owner::AnyMembers) {
            Ok(state) if state.last_entry().1 == LogIndex::ZERO => Ok(Data::Empty),
            Ok(state) => Ok(Data::Intact(state)),
            Err(ReadError::Unavailable(why)) => Err(why),
            Err(ReadError::Damaged(why)) => {
                let (history, files) = self.remains_in(folder, storage)?;
                Ok(Data::Damaged(why, storage, history, files))
            }
        }
    }

    /// Returns the condition of each copy, and the plan.
    fn assess(self, all: Vec<(NodeId, Data)>, from: &Path) -> (Vec<Finding>, Result<RecoveryPlan, String>) {
        let intact = all.iter().filter_map(|(_, data)| data.state());
        let best = intact.max_by_key(|state| state.last_entry());
        let files = all.iter().flat_map(|(node, data)| data.files().iter().map(|file| (*node, &file[..])));
        let (owners, files): (Vec<NodeId>, Vec<&[Piece]>) = files.unzip();
        let log = best.map_or_else(Log::default, |state| Log {
            snapshot: state.snapshot.clone().map(Rc::new),
            entries: state.log.clone(),
        });
        let (log, reaches) = merge(log, &files);
        let last = log.last();
        let reaches: Vec<_> = owners.into_iter().zip(reaches).collect();
        let finding = |(node, data): &(NodeId, Data)| {
            let condition = match data {
                Data::Empty => Condition::Empty,
                Data::Intact(state) => {
                    let latest = StoredCopy { snapshot: log.snapshot.as_deref(), log: &log.entries, ..state.as_copy() };
                    let put_back = self.state_file_in(from, *node).and_then(|file| file.doubt(state.as_copy()));
                    match put_back.or_else(|| state.as_copy().doubt(latest, self.first_addresses(state))) {
                        Some(doubt) => Condition::InDoubt(self.summary(state), doubt),
                        None => Condition::Intact(self.summary(state)),
                    }
                }
                Data::Damaged(why, storage, ..) => {
                    let own = || reaches.iter().filter(|(owner, _)| owner == node).map(|(_, reach)| reach);
                    Condition::Damaged {
                        why: why.clone(),
                        reaches: own().map(|reach| reach.last).max().unwrap_or_default().1,
                        // Nothing in a database shows how much of its end is lost.
                        is_complete: *storage == StorageKind::Log
                            && own().count() > 0
                            && own().all(|reach| reach.is_complete),
                    }
                }
            };
            Finding { node: *node, condition }
        };
        let copies: Vec<Finding> = all.iter().map(finding).collect();
        let best = best.filter(|state| state.last_entry() == last).map(|state| state.node);
        let merged = reaches.iter().find(|(_, reach)| reach.last == last).map(|(node, _)| *node);
        let Some(node) = best.or(merged).filter(|_| last.1 > LogIndex::ZERO) else {
            return (copies, Err(NO_DATA.to_owned()));
        };
        let identities = all.iter().filter_map(|(_, data)| data.history()?.identity);
        let identity = identities.max_by_key(|identity| identity.member_set.0);
        let state = StoredState {
            served_at: None,
            node,
            identity: identity.unwrap_or(self.identity(node)),
            storage: self.config.storage,
            hard_state: HardState { term: last.0, voted_for: None },
            snapshot: log.snapshot.map(Rc::unwrap_or_clone),
            log: log.entries,
            committed: LogIndex::ZERO,
            is_confirmed: true,
        };
        let plan = match strangers_in(&all, &state) {
            Some((first, second)) => Err(format!(
                "the copies of {first} and {second} belong to different clusters or epochs: move the wrong one out of {}",
                from.display()
            )),
            None => Ok(plan(self.summary(&state).members, state, best.is_none(), &copies)),
        };
        (copies, plan)
    }

    /// Returns the main facts about a log.
    pub fn summary(self, state: &StoredState) -> Summary {
        let founders = || Configuration::of_voters(&self.founders_of(state.identity));
        Summary {
            last_entry: state.last_entry(),
            snapshot_index: state.snapshot_index(),
            members: state.configuration().map_or_else(founders, |(_, members)| members),
        }
    }

    /// Returns the founders that data names. `cluster.toml` may list others by now.
    fn founders_of(self, identity: Identity) -> Vec<NodeId> {
        let in_bits = (1..u64::BITS as u8).filter(|number| identity.member_set.0 >> number & 1 == 1);
        let mut named = [self.config.members(), in_bits.map(NodeId).collect()].into_iter();
        let named = named.find(|founders| MemberSet::of(founders) == identity.member_set && !founders.is_empty());
        named.unwrap_or_else(|| match self.config.members() {
            founders if founders.len() == usize::from(identity.members) => founders,
            _ => (1..=identity.members).map(NodeId).collect(),
        })
    }
}

const NO_DATA: &str = "no copy has an entry that can be read. Name the copies of other machines with --from, or go back to a backup with \
    `ftq store restore`. To start an empty cluster instead, move node-*, state, joined and members.json away on every machine";

/// Returns what a log may lack. `members` are those at its end.
fn plan(members: Configuration, state: StoredState, is_merged: bool, copies: &[Finding]) -> RecoveryPlan {
    let condition = |node| copies.iter().find(|copy| copy.node == node).map(|copy| &copy.condition);
    let Risk { unread, may_lose } = Risk::of(&members, |node| condition(node).is_some_and(Condition::is_complete));
    RecoveryPlan {
        state,
        is_merged,
        unread,
        may_lose,
        is_saved_data: false,
        can_elect: members.is_majority(|node| matches!(condition(node), Some(Condition::Intact(_)))),
    }
}

/// Returns two nodes whose copies cannot belong to one history. `chosen` is the latest log.
fn strangers_in(all: &[(NodeId, Data)], chosen: &StoredState) -> Option<(NodeId, NodeId)> {
    let histories = all.iter().filter_map(|(node, data)| Some((*node, data.history()?)));
    let histories: Vec<(NodeId, History)> = histories.collect();
    let named = histories.iter().find_map(|(node, ours)| {
        let (other, _) = histories.iter().find(|(_, theirs)| !ours.matches(*theirs))?;
        Some((*node, *other))
    });
    // In one history, an index and a term have only one entry.
    let contradicts = |state: &&StoredState| {
        state.entries().any(|(index, entry)| {
            let position = index.0.checked_sub(chosen.snapshot_index().0 + 1);
            let other = position.and_then(|position| chosen.log.get(position as usize));
            other.is_some_and(|other| other.term == entry.term && other != entry)
        })
    };
    let mut states = all.iter().filter_map(|(_, data)| data.state());
    named.or_else(|| Some((states.find(contradicts)?.node, chosen.node)))
}

impl Condition {
    /// Reports whether the recovery has read everything that the node has acknowledged.
    fn is_complete(&self) -> bool {
        matches!(self, Condition::Intact(_) | Condition::Damaged { is_complete: true, .. })
    }
}

impl Data {
    fn state(&self) -> Option<&StoredState> {
        match self {
            Data::Intact(state) => Some(state),
            _ => None,
        }
    }

    fn files(&self) -> &[Vec<Piece>] {
        match self {
            Data::Damaged(.., files) => files,
            _ => &[],
        }
    }

    fn history(&self) -> Option<History> {
        match self {
            Data::Empty => None,
            Data::Intact(state) => Some(state.history()),
            Data::Damaged(_, _, history, _) => Some(*history),
        }
    }
}
