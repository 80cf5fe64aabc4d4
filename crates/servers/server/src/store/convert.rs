//! Moves the data of a node to another kind of storage.

use std::path::Path;

use raft_core::NodeId;

use super::{Owner, ReadError, Store};
use crate::config::StorageKind;
use crate::files::names_of;

impl Store<'_> {
    /// Moves the data of a node to another kind of storage. Returns false if there was nothing to move.
    ///
    /// # Errors
    /// As [`Store::read`], or the system refuses. No data is lost then.
    pub fn convert(self, node: NodeId, to: StorageKind) -> Result<bool, String> {
        let folder = self.config.folder_of(node);
        if to == StorageKind::Memory {
            return Err("storage in memory has no files to convert to".to_owned());
        }
        if !self.files.exists(&folder) {
            return Ok(false);
        }
        let lock = self.files.lock(&folder, node);
        let _lock = lock.map_err(|why| format!("{why}. Stop the node first"))?;
        self.files.check_restored(&folder, node)?;
        let kinds = self.files.kinds_in(&folder);
        let Some(from) = kinds.iter().copied().find(|kind| *kind != to) else {
            return Ok(false);
        };
        let read = |kind| self.read_from(&folder, kind, node, Owner::ThisCluster);
        let old = self.with_commits(&folder, from, node, || read(from));
        // If both kinds exist, an earlier conversion ended while it deleted one of them. What is left of that one must not replace the other.
        let found = kinds.contains(&to).then(|| read(to));
        let is_converted = match (&old, &found) {
            (Ok(old), Some(Ok(found))) => found.progress() >= old.progress(),
            (Err(ReadError::Damaged(_)), Some(Ok(_))) => true,
            _ => false,
        };
        if !is_converted {
            if let Some(Err(ReadError::Unavailable(why))) = found {
                return Err(why);
            }
            let (state, new) = (old?, folder.join("unfinished"));
            self.remove(&folder, to)?;
            self.fill_new(&new, || self.write_and_read_back(&new, &state, to))?;
            self.files.move_data(&new, &folder)?;
            self.files.remove(&new)?;
        }
        // An earlier conversion may have been killed before the new names were durable.
        self.files.flush(&folder)?;
        self.remove(&folder, from)?;
        Ok(true)
    }

    /// Deletes the files of one kind of storage.
    fn remove(self, folder: &Path, kind: StorageKind) -> Result<(), String> {
        names_of(kind).iter().try_for_each(|name| self.files.remove(&folder.join(name)))?;
        self.files.flush(folder)
    }
}
