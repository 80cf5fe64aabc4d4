//! Copies the data of a node, also while it runs.

use std::path::{Path, PathBuf};

use raft_core::NodeId;

use super::{Owner, Present, Store, StoredState};
use crate::config::StorageKind;
use crate::files::{ADDRESSES, COPY, LOG_FILES};
use crate::sqlite;

impl Store<'_> {
    /// Copies the data of a node to the new folder `node-N` in `to`. Returns the path of the copied file.
    ///
    /// The node may acknowledge more after the copy. So no node starts from its copy, except after [`Store::restore`].
    ///
    /// # Errors
    /// The data is missing or damaged, the folder exists, or the system refuses.
    pub fn backup(self, node: NodeId, to: &Path) -> Result<PathBuf, String> {
        let (new, copy) = (to.join(format!("unfinished-{}", node.0)), to.join(format!("node-{}", node.0)));
        if self.files.exists(&copy) {
            return Err(format!("{} already exists: choose another folder", copy.display()));
        }
        let storage = self.copy_data(node, &new)?;
        self.files.flush(&new)?;
        self.files.rename(&new, &copy)?;
        self.files.flush(to)?;
        Ok(copy.join(if storage == StorageKind::Sqlite { sqlite::FILE } else { LOG_FILES[0] }))
    }

    /// Copies the data of a node to a new folder, and reads it back. Returns its kind of storage.
    pub(super) fn copy_data(self, node: NodeId, new: &Path) -> Result<StorageKind, String> {
        let folder = self.config.folder_of(node);
        let storage = self.only_kind(&folder, node)?;
        self.fill_new(new, || {
            match storage {
                StorageKind::Sqlite => self.copy_database(&folder, new, node),
                _ => self.copy_log(&folder, new, node),
            }?;
            self.copy_addresses(&folder, new)
        })
        .map_err(|why| format!("{node} was not copied: {why}"))?;
        Ok(storage)
    }

    /// Checks that a backup has the copy of a member that had caught up. Returns a warning for each copy that is not current.
    ///
    /// `present` must be from before the copies. A node that was down at its removal does not have it in its log.
    ///
    /// # Errors
    /// No copy can have the latest acknowledged operations. The error has the reason for each.
    pub fn check_current(self, backup: &Path, present: &Present) -> Result<Vec<String>, String> {
        let (mut reasons, mut copies) = (Vec::new(), Vec::new());
        for (node, folder) in self.node_folders_in(backup) {
            let is_named = present.members.is_empty() || present.members.contains(&node);
            let is_logged = |copy: &StoredState| copy.configuration().is_none_or(|(_, it)| it.member(node).is_some());
            match self.read_folder(&folder, node, Owner::AnyMembers) {
                Ok(copy) if copy.is_catching_up() => reasons.push(format!("{node} has not caught up yet")),
                Ok(copy) if is_named && is_logged(&copy) => copies.push(copy),
                Ok(copy) => {
                    reasons.push(format!("{node} was removed, and its log ends with entry {}", copy.last_entry().1.0))
                }
                Err(why) => reasons.push(why.into()),
            }
        }
        if let Some(latest) = copies.iter().max_by_key(|copy| copy.last_entry()) {
            return Ok(copies.iter().filter_map(|copy| self.why_outdated(copy, latest, present)).collect());
        }
        Err(format!(
            "the backup in {} lacks the latest operations: {}. Run `ftq store backup` on the machine of a member that is ready",
            backup.display(),
            reasons.join("; ")
        ))
    }

    fn why_outdated(self, copy: &StoredState, latest: &StoredState, present: &Present) -> Option<String> {
        let ((_, last), own) = (copy.last_entry(), copy.named_history());
        let state = present.states.iter().find(|state| state.id == copy.node);
        let put_back = state.and_then(|state| state.clone().doubt(copy.as_copy()));
        let why = match (put_back.or_else(|| self.doubt(copy, latest)), &present.log) {
            (Some(doubt), _) => format!("its folder was {doubt}"),
            (None, Some((history, _))) if !history.matches(&own) => "the cluster runs in another history".to_owned(),
            (None, Some((_, held))) if last.0 < *held => format!("the cluster already had entry {held}"),
            _ => return None,
        };
        Some(format!(
            "the copy of {} ends with entry {}, and may lack acknowledged operations: {why}",
            copy.node, last.0
        ))
    }

    /// Reports whether a node has a database, but lacks the file that says how much it has acknowledged. Its copy may then be incomplete.
    pub fn lacks_promised(self, node: NodeId) -> bool {
        let file = |name| self.config.folder_of(node).join(name);
        let is_database = self.files.has_bytes(&file(sqlite::FILE)) && !self.files.exists(&file(COPY));
        is_database && !self.files.has_bytes(&file(sqlite::PROMISED_FILE))
    }

    /// Copies where the data has served. Without that, a folder that a move has left behind would count as complete.
    fn copy_addresses(self, from: &Path, to: &Path) -> Result<(), String> {
        let addresses = self.files.read_or_empty(&from.join(ADDRESSES))?;
        if addresses.is_empty() {
            return Ok(());
        }
        self.write_file(&to.join(ADDRESSES), &addresses)
    }

    fn copy_database(self, from: &Path, to: &Path, node: NodeId) -> Result<(), String> {
        let database = self.files.database_in(from);
        if !self.files.has_bytes(&database.path) {
            // SQLite would delete its write-ahead log.
            return Err(format!("{} is empty or missing", database.path.display()));
        }
        self.files.create(&to.join(COPY))?;
        // A running node only adds flushes, so these are read before the copy.
        let promised = self.files.read_or_empty(&from.join(sqlite::PROMISED_FILE))?;
        let log = self.files.read_or_empty(&database.log())?;
        sqlite::copy(&database, &self.files.database_in(to), promised, log)?;
        self.files.flush(&to.join(sqlite::FILE))?;
        self.read_from(to, StorageKind::Sqlite, node, Owner::AnyMembers)?;
        Ok(())
    }

    fn copy_log(self, from: &Path, to: &Path, node: NodeId) -> Result<(), String> {
        self.files.create(&to.join(COPY))?;
        let read = || self.read_growing_log(from, node, Owner::ThisCluster);
        let state = self.with_commits(from, StorageKind::Log, node, read)?;
        self.write_and_read_back(to, &state, StorageKind::Log)
    }
}
