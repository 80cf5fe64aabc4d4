//! Keeps the data of a node whose leader overwrites committed entries, and finds it again for a recovery.

use std::path::{Path, PathBuf};

use raft_core::NodeId;

use super::{Owner, Store, StoredState};

/// The start of the names of the folders with such data. A file of this name in each has the number of the node.
const OVERWRITTEN: &str = "overwritten";
/// The name of such a folder until it is complete.
const UNFINISHED: &str = "saving";

/// Data that a node has set aside before it followed a leader that lacked committed entries.
pub struct SavedData {
    /// Where it is. A restore and a recovery accept this folder in the place of a backup.
    pub folder: PathBuf,
    /// What it has.
    pub state: StoredState,
}

impl Store<'_> {
    /// Copies the data of a running node to the next free folder `node-N/overwritten-K`, and returns that folder.
    ///
    /// # Errors
    /// The data can't be read, or the copy can't be written.
    pub fn save_before_overwrite(self, node: NodeId) -> Result<PathBuf, String> {
        let folder = self.config.folder_of(node);
        let new = folder.join(UNFINISHED);
        self.copy_data(node, &new)?;
        let earlier = self.saved_by(node);
        // The node may have ended before it could follow the leader. Equal last entries would prove nothing here,
        // because two leaders can have shared a term.
        let contents_of = |copy| {
            let state = self.read_folder(copy, node, Owner::AnyMembers).ok()?;
            Some((state.snapshot, state.log))
        };
        if let Some(last) = earlier.last()
            && contents_of(last).is_some_and(|saved| Some(saved) == contents_of(&new))
        {
            self.files.remove(&new)?;
            return Ok(last.clone());
        }
        self.write_file(&new.join(OVERWRITTEN), format!("{}\n", node.0).as_bytes())?;
        self.files.flush(&new)?;
        let saved = folder.join(format!("{OVERWRITTEN}-{}", earlier.len() + 1));
        self.files.rename(&new, &saved)?;
        self.files.flush(&folder)?;
        Ok(saved)
    }

    /// Returns the folders in which a node has saved its data, oldest first.
    pub(crate) fn saved_by(self, node: NodeId) -> Vec<PathBuf> {
        self.files.moved_aside(&self.config.folder_of(node), OVERWRITTEN)
    }

    /// Returns the node that has saved the data in this folder, or `None` for any other folder.
    pub(super) fn saver_of(self, folder: &Path) -> Option<NodeId> {
        let bytes = self.files.0.read(&folder.join(OVERWRITTEN)).ok()?;
        str::from_utf8(&bytes).ok()?.trim().parse().ok().map(NodeId)
    }

    /// Reads the saved data in the folder of a node, or in a copy of that folder.
    pub(super) fn saved_in(self, folder: &Path, node: NodeId) -> Vec<SavedData> {
        let read = |folder: PathBuf| {
            let state = self.read_folder(&folder, node, Owner::AnyMembers).ok()?;
            Some(SavedData { folder, state })
        };
        let folders = self.files.moved_aside(folder, OVERWRITTEN);
        folders.into_iter().filter_map(read).collect()
    }
}
