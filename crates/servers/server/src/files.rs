//! Opens the folder of a node. It contains the node's database or its two log files, and a lock that prevents two processes from running the
//! same node.

use std::fs::TryLockError;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

use node::disk::{Disk, MemoryLog, RawFile};
use node::storage::{Storage, StorageReadError};
use raft_core::NodeId;

use crate::config::{Member, StorageKind};
use crate::file_system::{FileSystem, Lock, System};
use crate::log_files::{FLUSHED_FILE, Flushed, LogFiles};
use crate::sqlite::{self, DatabaseLocation, SqliteStorage};

/// The subject of disk errors: "the system refused to write".
pub(crate) const SYSTEM: &str = "the system";

/// The names of the two log files.
pub(crate) const LOG_FILES: [&str; 2] = ["first.wal", "second.wal"];

/// The name of a file in the folder of a node while `ftq store restore` replaces the data of the cluster.
pub(crate) const RESTORING: &str = "restoring";

/// The name of a folder beside those of the nodes while `ftq store recover` replaces their data. It has the log that the command chose.
pub(crate) const RECOVERING: &str = "recovering";

/// The name of a file in the folder of a node that has once lost its data, or set it aside. Such a node is never new.
pub(crate) const HAD_DATA: &str = "had-data";

/// The name of the folder to which a node moves its damaged data, until all of it is there.
const SETTING_ASIDE: &str = "setting-aside";

/// The name of a file in a copy whose node may have acknowledged more since. No node starts from such a copy.
pub(crate) const COPY: &str = "copy";

/// The name of a file in a folder that was copied while its node went on. A node that starts from it rejoins.
pub(crate) const OUTDATED: &str = "outdated";

/// The name of the file that shows whether a folder is [a copy](crate::copies).
pub(crate) const ORIGIN: &str = "origin";

/// The name of the file with the addresses at which the data has served. A restore leaves it empty.
pub(crate) const ADDRESSES: &str = "addresses";

/// The name of the file with the founders beside which the data has served. A person may drop some from `cluster.toml` while they run.
pub(crate) const FOUNDERS: &str = "founders.json";

/// The name of the file that the process of a node locks.
pub(crate) const LOCK: &str = "lock";

/// The folder of a node. No other process can open it before this value is dropped.
pub struct NodeFolder {
    /// The storage of everything that the node must find after a crash.
    pub disk: Box<dyn Storage>,
    /// The lock. The system releases it when the process ends, also after a crash.
    pub lock: Lock,
    /// Whether the node has once lost its data, or set it aside.
    pub had_data: bool,
    /// Whether the folder has no data.
    pub is_empty: bool,
}

/// The folders of nodes in a file system. Each error is a text for a person.
#[derive(Clone, Copy)]
pub struct Files<'a>(pub &'a dyn FileSystem);

impl Files<'_> {
    /// The files of this machine.
    pub const REAL: Files<'static> = Files(&System);

    /// Opens the folder of a node, and creates it if it is missing.
    ///
    /// # Errors
    /// Another process runs the node, the node must not start from this data, or the system refuses.
    pub fn open(self, folder: &Path, id: NodeId, storage: StorageKind) -> Result<NodeFolder, String> {
        let lock = self.lock(folder, id)?;
        self.finish_setting_aside(folder)?;
        self.check_restored(folder, id)?;
        if self.exists(&folder.join(COPY)) {
            return Err(format!(
                "the data of {id} is a copy from an earlier time. To go back to it, stop all nodes and run `ftq store restore --from DIR`"
            ));
        }
        if let Some(other) = self.kinds_in(folder).into_iter().find(|kind| *kind != storage) {
            return Err(format!(
                "the data of {id} was written with storage = \"{other}\", but cluster.toml says \"{storage}\". Change that line back, or stop the \
                 cluster and run `ftq store convert --to {storage}` with the same --config"
            ));
        }
        let had_data = self.exists(&folder.join(HAD_DATA));
        Ok(NodeFolder {
            lock,
            had_data,
            is_empty: self.kinds_in(folder).is_empty(),
            disk: self.storage_in(folder, storage)?,
        })
    }

    /// Moves the damaged data of a node to a new folder `damaged-N` in its folder, and returns that. The caller must have locked the folder.
    ///
    /// After a crash, [`Files::open`] finds either all of the data or none: a part of it could look like the intact data of an earlier time.
    ///
    /// # Errors
    /// The system refuses.
    pub fn set_aside(self, folder: &Path) -> Result<PathBuf, String> {
        self.create(&folder.join(HAD_DATA))?;
        self.flush(folder)?;
        self.move_aside(folder, SETTING_ASIDE, "damaged")
    }

    /// Reports whether [`Files::set_aside`] was interrupted in this folder.
    pub(crate) fn is_setting_aside(self, folder: &Path) -> bool {
        self.exists(&folder.join(SETTING_ASIDE))
    }

    /// Finishes [`Files::set_aside`], if it was interrupted. The caller must have locked the folder.
    pub(crate) fn finish_setting_aside(self, folder: &Path) -> Result<(), String> {
        if self.is_setting_aside(folder) {
            self.set_aside(folder)?;
        }
        Ok(())
    }

    /// Moves the data of a node through the folder `passage` to the next free folder `kind-N`, or finishes this. Returns that folder.
    pub(crate) fn move_aside(self, folder: &Path, passage: &str, kind: &str) -> Result<PathBuf, String> {
        let old = folder.join(passage);
        self.make_private(&old)?;
        self.move_data(folder, &old)?;
        let target = folder.join(format!("{kind}-{}", self.moved_aside(folder, kind).len() + 1));
        if self.kinds_in(&old).is_empty() {
            self.remove(&old)?;
        } else {
            self.rename(&old, &target)?;
        }
        self.flush(folder)?;
        Ok(target)
    }

    /// Returns the folders `kind-1`, `kind-2` and so on in the folder of a node, up to the first that is missing.
    pub(crate) fn moved_aside(self, folder: &Path, kind: &str) -> Vec<PathBuf> {
        let folders = (1..).map(|number: u32| folder.join(format!("{kind}-{number}")));
        folders.take_while(|target| self.exists(target)).collect()
    }

    /// Moves the data of a node from one folder to another.
    pub(crate) fn move_data(self, from: &Path, to: &Path) -> Result<(), String> {
        let names = [StorageKind::Sqlite, StorageKind::Log].into_iter().flat_map(names_of);
        for name in names.chain([COPY, ADDRESSES, OUTDATED, ORIGIN].map(str::to_owned)) {
            if self.exists(&from.join(&name)) {
                self.rename(&from.join(&name), &to.join(name))?;
                self.flush(to)?;
            }
        }
        self.flush(from)
    }

    /// Checks that nothing was interrupted that replaces the data in this folder.
    pub(crate) fn check_restored(self, folder: &Path, id: NodeId) -> Result<(), String> {
        if self.exists(&folder.with_file_name(RECOVERING)) {
            return Err(format!(
                "the data of {id} is not recovered completely, because `ftq store recover` was interrupted: run it again"
            ));
        }
        if self.exists(&folder.join(RESTORING)) {
            return Err(format!(
                "the data of {id} is not restored completely, because `ftq store recover` or `ftq store restore` was interrupted: run it again"
            ));
        }
        if self.is_setting_aside(folder) {
            return Err(format!("{id} has no data: it was ended while it moved damaged data aside. Start it again"));
        }
        Ok(())
    }

    /// Returns the kinds of storage that have data in a folder.
    pub(crate) fn kinds_in(self, folder: &Path) -> Vec<StorageKind> {
        let has = |name: &str| self.has_bytes(&folder.join(name));
        let has_log = LOG_FILES.into_iter().any(has);
        // A promise without any data is left of a database that was emptied or deleted. That is damage, not a new node.
        let has_database = has(sqlite::FILE) || (!has_log && has(sqlite::PROMISED_FILE));
        let kinds = [has_database.then_some(StorageKind::Sqlite), has_log.then_some(StorageKind::Log)];
        kinds.into_iter().flatten().collect()
    }

    /// Locks the folder of a node for this process, and creates it if it is missing.
    pub(crate) fn lock(self, folder: &Path, id: NodeId) -> Result<Lock, String> {
        self.make_private(folder)?;
        let path = folder.join(LOCK);
        self.0.lock(&path).map_err(|error| match error {
            TryLockError::WouldBlock => format!("{id} already runs: another process has locked {}", path.display()),
            TryLockError::Error(error) => failed(&path)(error),
        })
    }

    /// Creates a folder that only its owner can read, unless it exists. Makes its name durable.
    ///
    /// # Errors
    /// The system refuses.
    pub fn make_private(self, folder: &Path) -> Result<(), String> {
        let parents = self.parents_to_flush(folder).map_err(failed(folder))?;
        self.0.create_folder(folder).map_err(failed(folder))?;
        for (parent, has_new_folder) in parents {
            match self.flush(&parent) {
                Err(why) if has_new_folder => return Err(why),
                // Some systems cannot flush a folder that nobody may write to.
                _ => {}
            }
        }
        Ok(())
    }

    /// Returns the folders that must be flushed so that the name of `folder` is durable, and whether a folder will be created in each. After a flush of a
    /// folder itself, a power failure can still remove it from the folder that contains it (`man 2 fsync`).
    ///
    /// The folder of a node and the folder of its cluster count even if they exist: the process that created them may have crashed before it flushed.
    fn parents_to_flush(self, folder: &Path) -> io::Result<Vec<(PathBuf, bool)>> {
        const MAY_BE_RECENT: usize = 2;
        let folder = std::path::absolute(folder)?;
        let levels = folder.ancestors().map(|level| (level, !self.exists(level))).enumerate();
        let levels = levels.take_while(|(above, (_, is_missing))| *above < MAY_BE_RECENT || *is_missing);
        let parents = levels.filter_map(|(_, (level, is_missing))| Some((level.parent()?.to_owned(), is_missing)));
        Ok(parents.collect())
    }

    /// Opens the storage in a folder, and creates its files if they are missing. The caller must have locked the folder.
    ///
    /// # Errors
    /// The system refuses.
    pub fn storage_in(self, folder: &Path, kind: StorageKind) -> Result<Box<dyn Storage>, String> {
        let open = |name: &str| self.create(&folder.join(name));
        let storage: Box<dyn Storage> = match kind {
            StorageKind::Memory => Box::new(in_files([MemoryLog::default(), MemoryLog::default()])?),
            StorageKind::Log => {
                let disk = in_files([open(LOG_FILES[0])?, open(LOG_FILES[1])?])?;
                Box::new(LogFiles::new(disk, open(FLUSHED_FILE)?))
            }
            StorageKind::Sqlite => {
                let (database, promised) = (self.database_in(folder), open(sqlite::PROMISED_FILE)?);
                let log = database.log();
                let old_log = self.has_bytes(&log).then(|| self.create(&log)).transpose()?;
                let is_empty = !self.has_bytes(&database.path);
                Box::new(SqliteStorage::new(database, is_empty, promised, old_log))
            }
        };
        // The names of new files are durable only after a flush of the folder.
        self.flush(folder)?;
        Ok(storage)
    }

    pub(crate) fn database_in(self, folder: &Path) -> DatabaseLocation {
        DatabaseLocation { path: folder.join(sqlite::FILE), vfs: self.0.sqlite_name() }
    }

    /// Reads both log files without changing the folder. A missing file counts as empty.
    pub(crate) fn read_logs(self, folder: &Path) -> Result<[Vec<u8>; 2], String> {
        let [first, second] = LOG_FILES.map(|name| self.read_or_empty(&folder.join(name)));
        Ok([first?, second?])
    }

    /// Reads how much of the log files was flushed, without changing the folder. The inner error says that this is damaged.
    pub(crate) fn read_flushed(self, folder: &Path) -> Result<Result<Flushed, StorageReadError>, String> {
        self.read_or_empty(&folder.join(FLUSHED_FILE)).map(Flushed::parse)
    }

    /// Reads a file without changing the folder. A missing file counts as empty.
    pub(crate) fn read_or_empty(self, path: &Path) -> Result<Vec<u8>, String> {
        match self.0.read(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(Vec::new()),
            read => read.map_err(failed(path)),
        }
    }

    /// Returns the node at the address at which the data in its folder has last served.
    pub(crate) fn last_address(self, folder: &Path, id: NodeId) -> Option<Member> {
        let served_at = String::from_utf8(self.0.read(&folder.join(ADDRESSES)).ok()?).ok()?;
        let (host, port) = served_at.lines().next()?.rsplit_once(':')?;
        Some(Member::at(id, host.to_owned(), port.parse().ok()?))
    }

    pub(crate) fn exists(self, path: &Path) -> bool {
        self.0.length(path).is_some()
    }

    pub(crate) fn has_bytes(self, path: &Path) -> bool {
        self.0.length(path) > Some(0)
    }

    /// Opens a file, and creates it if it is missing.
    pub(crate) fn create(self, path: &Path) -> Result<Box<dyn RawFile>, String> {
        self.0.open(path).map_err(failed(path))
    }

    pub(crate) fn rename(self, from: &Path, to: &Path) -> Result<(), String> {
        self.0.rename(from, to).map_err(failed(to))
    }

    /// Deletes a file or a whole folder, if it exists.
    pub(crate) fn remove(self, path: &Path) -> Result<(), String> {
        match self.0.remove(path) {
            Err(error) if error.kind() == ErrorKind::NotFound => Ok(()),
            removed => removed.map_err(failed(path)),
        }
    }

    /// Flushes a file, or the names in a folder.
    pub(crate) fn flush(self, path: &Path) -> Result<(), String> {
        self.0.flush(path).map_err(failed(path))
    }
}

/// Returns the names of the files of a storage, in the order in which they are moved or deleted.
pub(crate) fn names_of(kind: StorageKind) -> Vec<String> {
    match kind {
        StorageKind::Sqlite => sqlite::files().to_vec(),
        _ => LOG_FILES.into_iter().chain([FLUSHED_FILE]).map(str::to_owned).collect(),
    }
}

fn in_files<F: RawFile>(files: [F; 2]) -> Result<Disk<F>, String> {
    Disk::new(files).map_err(|error| error.message_for(SYSTEM))
}

fn failed(path: &Path) -> impl Fn(io::Error) -> String {
    move |error| {
        let advice = match error.kind() {
            ErrorKind::PermissionDenied => {
                ". If another user has written this folder, as in a restore with sudo, give it back with `chown -R`"
            }
            _ => "",
        };
        format!("{}: {error}{advice}", path.display())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_missing_permission_gets_the_advice_to_change_the_owner() {
        let advises = |kind: ErrorKind| failed(Path::new("node-1/promised"))(kind.into()).contains("chown -R");
        assert!(advises(ErrorKind::PermissionDenied) && !advises(ErrorKind::StorageFull));
    }

    #[test]
    fn every_folder_that_receives_a_new_one_is_flushed() {
        let cluster = tempfile::tempdir().unwrap();
        let path = cluster.path();
        let above = path.parent().unwrap();
        let parents = |folder: &Path| Files::REAL.parents_to_flush(folder).unwrap();
        let node = path.join("node-1");
        let of_cluster = (above.to_owned(), false);
        assert_eq!(parents(&node), [(path.to_owned(), true), of_cluster.clone()]);
        // The process that created this folder may have crashed before it flushed.
        std::fs::create_dir(&node).unwrap();
        assert_eq!(parents(&node), [(path.to_owned(), false), of_cluster]);
        let (copies, older) = (path.join("copies"), path.join("copies/monday"));
        let expected = [(older.clone(), true), (copies, true), (path.to_owned(), true)];
        assert_eq!(parents(&older.join("node-1")), expected);
        let here = std::env::current_dir().unwrap();
        assert_eq!(parents(Path::new("node-1"))[0], (here, true));
    }
}
