//! Replaces the data of a cluster by a backup, in a new epoch.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use node::codec;
use node::history::{epochs, restored};
use node::joining::LoggedAddress;
use node::wal::MemberSet;
use raft_core::{LogIndex, NodeId, Term};

use super::{Owner, ReadError, Store, StoredState};
use crate::config::{Member, StorageKind};
use crate::files::{ADDRESSES, RECOVERING, RESTORING};
use crate::{address_book, system};

/// The folders for the new data and for the old data of a node, until each is complete.
const NEW: &str = "restored";
const OLD: &str = "replacing";
/// The start of the names of the folders with old data.
const REPLACED: &str = "replaced";
/// The name of the folder [`RECOVERING`] while it is written or deleted.
pub(super) const UNFINISHED_RECOVERY: &str = "unfinished-recovery";

/// The result of [`Store::restore`] and [`Store::recover`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Restored {
    /// The node whose copy was used.
    pub copy_of: NodeId,
    /// The last entry of its log.
    pub last_index: LogIndex,
    /// The number of voters that were copied completely.
    pub copies: usize,
    /// The number of voters that the cluster had then.
    pub members: usize,
    /// The new epoch.
    pub epoch: u64,
    /// The known former members whose data is elsewhere. They could continue the old cluster.
    pub left_out: Vec<Member>,
    /// The same for former founders whose addresses are unknown.
    pub dropped: Vec<NodeId>,
    /// Whether the replaced data has another history than the copies, unless a drill is repeated.
    pub was_other_history: bool,
    /// The folders that now have the replaced data.
    pub replaced: Vec<PathBuf>,
}

impl Store<'_> {
    /// Replaces the data of these nodes by what [`Store::backup`] copied to the folder `from`. The copies can be of other members.
    ///
    /// 1. Reads all copies, and takes the one with the latest log. If a majority of the nodes was copied, it has everything that was acknowledged before.
    /// 2. Records the restore, and writes the new data of all nodes to new folders. Until then, an error changes no data.
    /// 3. Marks the folders of the nodes. A marked node refuses to start, so that an interrupted restore is repeated.
    /// 4. Moves the old data of each node and each former member to a new folder `replaced-1`, and the new data to its place.
    /// 5. Removes the marks.
    ///
    /// All nodes get the same log, in a new epoch. The nodes of `cluster.toml` found the cluster again, so the log loses its configurations and its name.
    /// On further machines, `epoch` must be the one that the first machine has drawn.
    ///
    /// # Errors
    /// A node runs, a copy is damaged, there is none of a member, the epoch does not fit, or the system refuses.
    pub fn restore(self, nodes: &[NodeId], from: &Path, epoch: Option<u64>) -> Result<Restored, String> {
        if self.config.storage == StorageKind::Memory {
            return Err("nodes with storage = \"memory\" start without data".to_owned());
        }
        let (state, copies) = self.latest_copy(from)?;
        if let Some((index, members)) = state.configuration()
            && copies.iter().all(|(node, _)| members.member(*node).is_none())
        {
            return Err(format!(
                "{} has no copy of a member, so it lacks what was acknowledged after entry {}, when the members became: {members}. Add the \
                 copy of a member. If none is left, use `ftq store recover --from DIR`",
                from.display(),
                index.0
            ));
        }
        let complete = copies.iter().filter(|(_, is_complete)| *is_complete);
        let complete: Vec<NodeId> = complete.map(|(node, _)| *node).collect();
        self.found(nodes, state, &complete, epoch)
    }

    /// Gives these nodes a log in a new epoch: steps 2 to 5 of [`Store::restore`]. `copies` are the nodes with a complete copy.
    pub(super) fn found(
        self,
        nodes: &[NodeId],
        state: StoredState,
        copies: &[NodeId],
        epoch: Option<u64>,
    ) -> Result<Restored, String> {
        let replaced = self.replace(nodes, state, copies, epoch);
        // Also after an error, if it has changed no data: the nodes may then start again.
        let ended = self.end_recovery();
        replaced.and_then(|restored| ended.map(|()| restored))
    }

    fn replace(
        self,
        nodes: &[NodeId],
        mut state: StoredState,
        copies: &[NodeId],
        epoch: Option<u64>,
    ) -> Result<Restored, String> {
        let (record, is_repeated) = (self.record(), self.is_repeated(&state));
        // The locks create the folders of the nodes. If the restore fails after that, the next one must still know a spare folder.
        if record.is_spare {
            self.write_record(&record)?;
        }
        let with_folder = |node: &NodeId| (*node, self.config.folder_of(*node));
        let folders: Vec<_> = nodes.iter().map(with_folder).collect();
        let (mut former, with_data) = (self.node_folders_in(&self.config.folder), self.former_members());
        // An interrupted restore may have moved the data of a former member only half the way.
        former.retain(|(node, folder)| {
            with_data.contains(node) || (self.config.member(*node).is_err() && self.files.exists(&folder.join(OLD)))
        });
        let (mut locks, mut terms) = (Vec::new(), BTreeSet::from([state.hard_state.term]));
        for (node, folder) in folders.iter().chain(&former) {
            locks.push(self.files.lock(folder, *node)?);
            self.files.finish_setting_aside(folder)?;
            if self.files.exists(&folder.join(OLD)) {
                self.move_aside(folder)?;
            }
            terms.extend(self.terms_in(folder, *node)?);
        }
        let voters: Option<Vec<NodeId>> = state.configuration().map(|(_, members)| members.voters().collect());
        let left_out = self.left_out(&state);
        let is_dropped = |id: &NodeId| {
            self.config.member(*id).is_err() && !with_data.contains(id) && left_out.iter().all(|it| it.id != *id)
        };
        let mut restored = Restored {
            dropped: self.summary(&state).members.ids().filter(is_dropped).collect(),
            replaced: Vec::new(),
            was_other_history: !is_repeated
                && folders.first().is_some_and(|(node, folder)| self.has_run_in_other_history(folder, *node, &state)),
            copy_of: state.node,
            last_index: state.last_entry().1,
            copies: copies.iter().filter(|node| voters.as_ref().is_none_or(|voters| voters.contains(node))).count(),
            members: voters.map_or(state.identity.members.into(), |voters| voters.len()),
            epoch: choose_epoch(epoch, &state, &terms)?,
            left_out,
        };
        self.write_record(&record.after(&state, nodes, restored.epoch))?;
        state.hard_state = restored::begin(restored.epoch, state.snapshot.as_mut(), &mut state.log);
        for (node, folder) in &folders {
            state.node = *node;
            let new = folder.join(NEW);
            let written = self.fill_new(&new, || {
                self.files.create(&new.join(ADDRESSES))?;
                self.write_and_read_back(&new, &state, self.config.storage)
            });
            written
                .inspect_err(|_| folders.iter().for_each(|(_, folder)| drop(self.files.remove(&folder.join(NEW)))))?;
        }
        for (_, folder) in &folders {
            self.files.create(&folder.join(RESTORING))?;
            self.files.flush(folder)?;
        }
        for (_, folder) in &former {
            restored.replaced.extend(self.move_aside(folder)?);
        }
        for outdated in [self.config.joined_folder(), self.config.folder.join(address_book::FILE)] {
            if self.files.exists(&outdated) {
                self.files.remove(&outdated)?;
                self.files.flush(&self.config.folder)?;
            }
        }
        for (_, folder) in &folders {
            restored.replaced.extend(self.move_aside(folder)?);
            self.files.move_data(&folder.join(NEW), folder)?;
            self.files.remove(&folder.join(NEW))?;
        }
        for (_, folder) in &folders {
            self.files.remove(&folder.join(RESTORING))?;
            self.files.flush(folder)?;
        }
        Ok(restored)
    }

    /// Reports whether the data in a locked folder has run, and in another history than `copy`.
    fn has_run_in_other_history(self, folder: &Path, node: NodeId, copy: &StoredState) -> bool {
        let kinds = self.files.kinds_in(folder).into_iter();
        kinds.filter_map(|kind| self.read_from(folder, kind, node, Owner::AnyMembers).ok()).any(|own| {
            let (term, (last_term, _)) = (own.hard_state.term, own.last_entry());
            last_term > Term::first_of_epoch(term.epoch()) && !own.history().matches(copy.history())
        })
    }

    /// Returns the members of a copy and of `members.json`.
    pub(super) fn known_members(self, copy: &StoredState) -> Vec<Member> {
        let logged = copy.configuration().into_iter().flat_map(|(_, configuration)| configuration.members);
        let logged = logged.filter_map(|member| LoggedAddress::decode(&member.address)?.of(member.id));
        logged.chain(address_book::stored(self.config).members).collect()
    }

    /// Returns the known members that are no founders and have no data here.
    fn left_out(self, copy: &StoredState) -> Vec<Member> {
        let known = self.known_members(copy).into_iter();
        let mut known: BTreeMap<NodeId, Member> = known.map(|node| (node.id, node)).collect();
        let here = self.former_members();
        known.retain(|id, _| self.config.member(*id).is_err() && !here.contains(id));
        known.into_values().collect()
    }

    /// Returns the copy with the latest log, and the nodes that have a copy, each with whether that is complete.
    ///
    /// # Errors
    /// There is no copy, one cannot be read, or they belong to different histories.
    pub fn latest_copy(self, from: &Path) -> Result<(StoredState, Vec<(NodeId, bool)>), String> {
        let mut copies = Vec::new();
        for (node, folder) in self.node_folders_in(from) {
            let copy = self
                .read_folder(&folder, node, Owner::AnyMembers)
                .map_err(|why| match why {
                    ReadError::Damaged(why) => format!(
                        "{}: {why}. Move this folder away to restore from the other copies, or use `ftq store recover --from DIR`",
                        folder.display()
                    ),
                    ReadError::Unavailable(why) => format!("{}: {why}", folder.display()),
                })?;
            // Data of the first release names only the number of its members, and no node can have joined it.
            let is_surplus =
                copy.identity.member_set == MemberSet::UNKNOWN && copies.len() >= usize::from(copy.identity.members);
            let is_foreign = |other: &&StoredState| !other.history().matches(copy.history()) || is_surplus;
            if let Some(other) = copies.iter().find(is_foreign) {
                return Err(format!(
                    "the copies of {} and {node} belong to different clusters or epochs: move the wrong one out of {}",
                    other.node,
                    from.display()
                ));
            }
            copies.push(copy);
        }
        let none = || {
            format!(
                "{} has no copy of a node: name the folder that contains node-1 and the others. `ftq store backup --to DIR` writes one",
                from.display()
            )
        };
        let latest = (0..copies.len()).max_by_key(|at| copies[*at].last_entry()).ok_or_else(none)?;
        let nodes = copies.iter().map(|copy| (copy.node, self.doubt(copy, &copies[latest]).is_none())).collect();
        Ok((copies.swap_remove(latest), nodes))
    }

    /// Returns the terms of the data of a node. Data that was replaced counts, too: a restore may have been interrupted.
    fn terms_in(self, folder: &Path, node: NodeId) -> Result<Vec<Term>, String> {
        let mut terms = Vec::new();
        let replaced = self.files.moved_aside(folder, REPLACED).into_iter();
        for data in replaced.chain([folder.to_owned()]) {
            for kind in self.files.kinds_in(&data) {
                match self.read_from(&data, kind, node, Owner::AnyMembers) {
                    Ok(state) => terms.push(state.hard_state.term),
                    Err(ReadError::Damaged(_)) => {}
                    Err(ReadError::Unavailable(why)) => return Err(why),
                }
            }
        }
        Ok(terms)
    }

    /// Moves the data of a node to the next folder `replaced-N`, or finishes this. Returns that folder, if there was data.
    fn move_aside(self, folder: &Path) -> Result<Option<PathBuf>, String> {
        let target = self.files.move_aside(folder, OLD, REPLACED)?;
        Ok(self.files.exists(&target).then_some(target))
    }

    /// Deletes the log that a recovery has saved, unless the data of a node is half replaced.
    fn end_recovery(self) -> Result<(), String> {
        let folder = &self.config.folder;
        let (saved, unfinished) = (folder.join(RECOVERING), folder.join(UNFINISHED_RECOVERY));
        let mut nodes = self.node_folders_in(folder).into_iter();
        if !self.files.exists(&saved) || nodes.any(|(_, node)| self.files.exists(&node.join(RESTORING))) {
            return Ok(());
        }
        // A crash must not leave a part of the log under its name.
        self.files.remove(&unfinished)?;
        self.files.rename(&saved, &unfinished)?;
        self.files.flush(folder)?;
        self.files.remove(&unfinished)
    }
}

/// Checks the wanted epoch, or draws one. `terms` are the latest terms of all data on this machine.
fn choose_epoch(wanted: Option<u64>, copy: &StoredState, terms: &BTreeSet<Term>) -> Result<u64, String> {
    // Copies with the same last entry have the same log, although their snapshots can differ.
    let checksum = crc32fast::hash(&codec::encode(&copy.last_entry()));
    let has_run_in = |epoch| terms.iter().any(|term| term.epoch() == epoch && *term > Term::first_of_epoch(epoch));
    match wanted {
        Some(epoch) if !epochs::fits(epoch, checksum) => Err(format!(
            "epoch {epoch} does not belong to this backup: every machine needs the same copies, and the epoch that the first one printed. \
             If the copies have changed, start again on the first machine, without --epoch"
        )),
        Some(epoch) if has_run_in(epoch) => Err(format!(
            "this node has already run in epoch {epoch}, and must not go back in time alone. It needs no restore. To discard everything that \
             was written in this epoch, restore all nodes, the first one without --epoch"
        )),
        Some(epoch) => Ok(epoch),
        None => loop {
            let epoch = epochs::drawn(u64::from_le_bytes(system::random()?), checksum);
            if terms.iter().all(|term| term.epoch() != epoch) {
                return Ok(epoch);
            }
        },
    }
}
