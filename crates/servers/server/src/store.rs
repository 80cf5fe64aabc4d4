//! Reads, checks, copies, restores, recovers and converts the data of nodes, for `ftq store`.
//!
//! New data is written to a folder of its own and read back. Only then does it get its name, and only then is old data removed.

mod backup;
mod convert;
mod damage;
mod inspect;
mod members;
mod outcomes;
mod overwritten;
mod record;
mod recover;
mod restore;
mod running;

use std::path::Path;

use ftqueue::Command;
use node::Epoch;
use node::OpenDisk;
use node::guards::{Doubt, StoredCopy};
use node::history;
use node::protocol::Remedy;
use node::storage::StorageReadError;
use node::wal::{self, Identity, MemberSet, Writer};
use raft_core::{Configuration, Entry, HardState, LogIndex, NodeId, Snapshot, Term};

use crate::activity::{State, state_file};
use crate::config::{ClusterConfig, Member, StorageKind};
use crate::files::{COPY, Files, LOCK, SYSTEM};
use crate::log_files::owner_of;
use crate::{sqlite, system};

pub(crate) use damage::Damage;
pub use outcomes::Outcome;
pub use overwritten::SavedData;
pub use recover::{Condition, Finding, RecoveryPlan, Source, Summary, Survey};
pub use restore::Restored;
pub use running::Present;

/// The data of a cluster's nodes on this machine. The nodes must not run, except during [`Store::backup`] and [`Store::inspect`].
#[derive(Clone, Copy)]
pub struct Store<'a> {
    /// The file system.
    pub files: Files<'a>,
    /// The cluster, with the folder of its data.
    pub config: &'a ClusterConfig,
}

/// The stored data of a node.
#[derive(Debug)]
pub struct StoredState {
    /// The node.
    pub node: NodeId,
    /// The cluster that it belongs to.
    pub identity: Identity,
    /// The kind of storage in which it was found.
    pub storage: StorageKind,
    /// The address at which its folder has last served, if that is known.
    pub served_at: Option<Member>,
    /// The term and vote.
    pub hard_state: HardState,
    /// The snapshot that replaces the start of the log, if there is one.
    pub snapshot: Option<Snapshot>,
    /// The entries after the snapshot.
    pub log: Vec<Entry<Command>>,
    /// The last entry that is known to be committed. Only [`Store::inspect`] looks further than the snapshot.
    pub committed: LogIndex,
    /// Whether the data is empty, or a marker in it confirms a flush.
    is_confirmed: bool,
}

impl StoredState {
    /// Returns the last entry that the snapshot replaces, or 0 without a snapshot.
    pub fn snapshot_index(&self) -> LogIndex {
        let snapshot = self.snapshot.as_ref();
        snapshot.map_or(LogIndex::ZERO, |snapshot| snapshot.last_included_index)
    }

    /// Returns the entries after the snapshot, each with its index.
    pub fn entries(&self) -> impl DoubleEndedIterator<Item = (LogIndex, &Entry<Command>)> + ExactSizeIterator {
        let first = self.snapshot_index().0 as usize + 1;
        let indexed = self.log.iter().enumerate();
        indexed.map(move |(position, entry)| (LogIndex((first + position) as u64), entry))
    }

    /// Returns the last configuration with the index of its entry, if the members have ever changed.
    pub fn configuration(&self) -> Option<(LogIndex, Configuration)> {
        self.as_copy().configuration()
    }

    fn as_copy(&self) -> StoredCopy<'_> {
        StoredCopy { node: self.node, hard_state: self.hard_state, snapshot: self.snapshot.as_ref(), log: &self.log }
    }

    /// Returns the term and index of the last entry.
    pub fn last_entry(&self) -> (Term, LogIndex) {
        self.as_copy().last_entry()
    }

    /// Reports whether the node had lost its data, and has not caught up yet.
    fn is_catching_up(&self) -> bool {
        self.as_copy().is_rejoining() && !self.as_copy().is_unused_restore()
    }

    fn history(&self) -> History {
        let (term, index) = self.last_entry();
        History {
            identity: Some(self.identity),
            epoch: (index > LogIndex::ZERO).then_some(term.epoch()),
            name: history::settled_in(self.snapshot.as_ref(), &self.log).map(|id| id.nonce),
        }
    }

    /// Returns the history in the form in which running nodes name theirs.
    fn named_history(&self) -> history::History {
        history::History {
            epoch: self.last_entry().0.epoch(),
            name: history::settled_in(self.snapshot.as_ref(), &self.log).map(|name| name.to_string()),
        }
    }

    /// Returns a value that grows while the node runs: the term, whether it voted, and the last entry.
    fn progress(&self) -> (Term, bool, (Term, LogIndex)) {
        let HardState { term, voted_for } = self.hard_state;
        (term, voted_for.is_some(), self.last_entry())
    }
}

/// The cluster, the epoch and the name of the history that data belongs to, as far as the data shows them.
#[derive(Clone, Copy)]
struct History {
    identity: Option<Identity>,
    epoch: Option<u64>,
    name: Option<u64>,
}

impl History {
    /// Reports whether both can be the same history.
    fn matches(self, other: History) -> bool {
        let has_same_founders = self.identity.zip(other.identity).is_none_or(|(ours, theirs)| {
            let sets = [ours.member_set, theirs.member_set];
            ours.members == theirs.members && (sets[0] == sets[1] || sets.contains(&MemberSet::UNKNOWN))
        });
        let numbers = [self.epoch.zip(other.epoch), self.name.zip(other.name)];
        has_same_founders && numbers.into_iter().flatten().all(|(ours, theirs)| ours == theirs)
    }
}

/// Why the data of a node cannot be read, for a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReadError {
    /// It cannot be read now, and may be intact: the node runs or has no data, the system refuses, or the data belongs to another version or
    /// cluster.
    Unavailable(String),
    /// It is damaged.
    Damaged(String),
}

impl ReadError {
    fn of(node: NodeId, error: StorageReadError) -> ReadError {
        match error {
            StorageReadError::Refused(why, Remedy::Wipe) => ReadError::Damaged(why),
            StorageReadError::Refused(why, _) => ReadError::Unavailable(format!("{node}: {why}")),
            StorageReadError::Disk(error) => ReadError::Unavailable(format!("{node}: {}", error.message_for(SYSTEM))),
        }
    }
}

impl From<ReadError> for String {
    fn from(error: ReadError) -> String {
        match error {
            ReadError::Unavailable(why) | ReadError::Damaged(why) => why,
        }
    }
}

/// The cluster that data must belong to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Owner {
    ThisCluster,
    /// A restore can change the members.
    AnyMembers,
}

impl<'a> Store<'a> {
    /// Returns the data of this cluster in the files of this machine.
    pub fn of(config: &'a ClusterConfig) -> Store<'a> {
        Store { files: Files::REAL, config }
    }

    /// Reads the complete data of a node, and verifies every checksum. The folder can also have a backup.
    ///
    /// # Errors
    /// The node runs, has no data, or its data is damaged or cannot be read.
    pub fn read(self, node: NodeId) -> Result<StoredState, ReadError> {
        self.read_folder(&self.config.folder_of(node), node, Owner::ThisCluster)
    }

    fn read_folder(self, folder: &Path, node: NodeId, owner: Owner) -> Result<StoredState, ReadError> {
        const ADVICE: &str = "Stop the node first. Or copy its data with `ftq store backup --to DIR`, and read the copy with `--data DIR`";
        // A folder without a lock is a backup, which can be on a medium that nobody may write to.
        let lock = self.files.exists(&folder.join(LOCK)).then(|| self.files.lock(folder, node));
        let _lock = lock.transpose().map_err(|why| ReadError::Unavailable(format!("{why}. {ADVICE}")))?;
        let storage = self.only_kind(folder, node).map_err(ReadError::Unavailable)?;
        self.read_from(folder, storage, node, owner)
    }

    /// Returns the kind of storage in a folder that has complete data.
    fn only_kind(self, folder: &Path, node: NodeId) -> Result<StorageKind, String> {
        self.files.check_restored(folder, node)?;
        // A running node can change its log file between the looks at the two, so that both seem empty.
        const LOOKS_MAX: usize = 10;
        let mut looks = (0..LOOKS_MAX).map(|_| self.files.kinds_in(folder));
        match looks.find(|kinds| !kinds.is_empty()).unwrap_or_default()[..] {
            [] if self.files.exists(folder) => Err(format!("{node} has no data")),
            [] => Err(format!("{node} has no data: there is no folder {}", folder.display())),
            [kind] => Ok(kind),
            _ => Err(format!(
                "{node} has both kinds of storage, because `ftq store convert` was interrupted: run it again"
            )),
        }
    }

    /// Returns why a copy may lack what its member has acknowledged. `latest` has the latest log.
    fn doubt(self, copy: &StoredState, latest: &StoredState) -> Option<Doubt> {
        copy.as_copy().doubt(latest.as_copy(), self.first_addresses(copy))
    }

    /// Returns the state of a node when it last ran here.
    pub(crate) fn last_state(self, node: NodeId) -> Option<State> {
        self.state_file_in(&self.config.folder, node)
    }

    /// Reads the state file of a node in the folder of a cluster. A file that is damaged or too long counts as missing.
    fn state_file_in(self, folder: &Path, node: NodeId) -> Option<State> {
        let file = state_file(folder, node);
        if self.files.0.length(&file)? > system::FILE_BYTES_MAX {
            return None;
        }
        let bytes = self.files.0.read(&file).ok()?;
        serde_json::from_str(&system::text_of(&bytes).ok()?).ok()
    }

    /// Returns where to look for the address of a copy whose log has none. After a move, `cluster.toml` has the new address, also for the
    /// folder that was left behind.
    fn first_addresses<'b>(&'b self, copy: &'b StoredState) -> &'b [Member] {
        copy.served_at.as_ref().map_or(self.config.nodes.as_slice(), std::slice::from_ref)
    }

    fn identity(self, node: NodeId) -> Identity {
        Identity::new(node, &self.config.members(), Epoch::default())
    }

    /// Reports whether a folder has a backup.
    fn is_copy(self, folder: &Path) -> bool {
        let has = |name: &str| self.files.exists(&folder.join(name));
        // Earlier versions did not mark their copies.
        has(COPY) || !(has(LOCK) || has(sqlite::PROMISED_FILE))
    }

    fn read_from(
        self,
        folder: &Path,
        storage: StorageKind,
        node: NodeId,
        owner: Owner,
    ) -> Result<StoredState, ReadError> {
        let unavailable = |why: String| ReadError::Unavailable(format!("{node}: {why}"));
        let is_copy = self.is_copy(folder);
        let read = match storage {
            StorageKind::Log => {
                let flushed = self.files.read_flushed(folder).map_err(unavailable)?;
                let files = self.files.read_logs(folder).map_err(unavailable)?;
                flushed.and_then(|flushed| flushed.check(&files)).map(|()| files)
            }
            _ if is_copy => {
                let database = self.files.database_in(folder);
                let bytes = self.files.0.length(&database.path).unwrap_or_default();
                sqlite::read_copy(&database, bytes).map(|file| [file, Vec::new()])
            }
            _ => self.files.storage_in(folder, storage).map_err(unavailable)?.read(),
        };
        let files = read.map_err(|error| ReadError::of(node, error))?;
        let mut state = self.state_in(&files, storage, node, owner)?;
        state.served_at = self.files.last_address(folder, node);
        // The log files of a copy may lack the file with their length. But a copy was flushed completely, and a marker at its end says so.
        if is_copy && !state.is_confirmed {
            return Err(ReadError::Damaged("the copy is incomplete: the end of its log is missing".to_owned()));
        }
        Ok(state)
    }

    /// Returns the data that a storage of this kind has read.
    fn state_in(
        self,
        files: &[Vec<u8>; 2],
        storage: StorageKind,
        node: NodeId,
        owner: Owner,
    ) -> Result<StoredState, ReadError> {
        let [first, second] = files;
        let identity = owner_of(files).filter(|_| owner == Owner::AnyMembers).unwrap_or(self.identity(node));
        let found = wal::recover(identity, [first, second]).map_err(|damage| match damage.what.is_damage() {
            true => ReadError::Damaged(damage.to_string()),
            false => ReadError::Unavailable(format!("{node}: {damage}")),
        })?;
        if found.snapshot.as_ref().is_some_and(|snapshot| snapshot.contents().is_none()) {
            return Err(ReadError::Unavailable(format!(
                "{node}: this version cannot read the members in its snapshot"
            )));
        }
        Ok(StoredState {
            served_at: None,
            node,
            identity,
            storage,
            hard_state: found.hard_state,
            committed: found.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.last_included_index),
            snapshot: found.snapshot,
            log: found.log,
            is_confirmed: found.confirmed_bytes > 0 || first.len() + second.len() == 0,
        })
    }

    /// Creates an empty folder and calls `fill`. If that fails, removes the folder: the disk may be full.
    fn fill_new(self, folder: &Path, fill: impl FnOnce() -> Result<(), String>) -> Result<(), String> {
        self.files.remove(folder)?;
        let filled = self.files.make_private(folder).and_then(|()| fill());
        // The reason is more important than a failure to remove the folder.
        filled.inspect_err(|_| drop(self.files.remove(folder)))
    }

    /// Writes a new file, and flushes it.
    fn write_file(self, file: &Path, bytes: &[u8]) -> Result<(), String> {
        match self.files.create(file)?.write_at(0, bytes) {
            Ok(written) if written as usize == bytes.len() => self.files.flush(file),
            _ => Err(format!("{} cannot be written: its disk may be full", file.display())),
        }
    }

    /// Writes the data of a node to an empty folder, and checks that the new files contain all of it.
    fn write_and_read_back(self, folder: &Path, state: &StoredState, to: StorageKind) -> Result<(), String> {
        let mut bytes = Vec::new();
        let mut writer = Writer::new(self.identity(state.node), 0, 0);
        writer.whole(state.snapshot.as_ref(), state.hard_state, &state.log, &mut bytes);
        let mut storage = self.files.storage_in(folder, to)?;
        let empty = OpenDisk { file: 0, keep: 0, again: Vec::new() };
        storage.read().map_err(|error| match error {
            StorageReadError::Refused(why, _) => why,
            StorageReadError::Disk(error) => error.message_for(SYSTEM),
        })?;
        let appended = storage.resume_at(&empty).and_then(|()| storage.append(&bytes));
        let flushed = appended.and_then(|()| storage.flush()).map_err(|error| error.message_for(SYSTEM))?;
        if !flushed {
            let why = storage.out_of_space().unwrap_or_default();
            return Err(format!("there is no space for the new files: {why}"));
        }
        if state.committed > state.snapshot_index() {
            storage.applied(state.committed);
        }
        drop(storage);
        let found = self.read_from(folder, to, state.node, Owner::ThisCluster)?;
        // Closing a database moves its write-ahead log into the main file. If the disk is full, SQLite does not report it, and the log remains.
        if self.files.has_bytes(&self.files.database_in(folder).log()) {
            return Err(
                "there is no space for the new files: the write-ahead log could not be moved into the database"
                    .to_owned(),
            );
        }
        match (found.hard_state, &found.snapshot, &found.log) == (state.hard_state, &state.snapshot, &state.log) {
            true => Ok(()),
            false => Err("the new files do not contain what was written to them".to_owned()),
        }
    }
}
