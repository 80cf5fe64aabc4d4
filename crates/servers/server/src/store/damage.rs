//! Tells damaged data from data that belongs to another version, cluster or epoch, and reads what is left of it.

use std::path::Path;

use ftqueue::HistoryId;
use node::protocol::Remedy;
use node::recovery::{Piece, name_in, pieces_of};
use node::storage::StorageReadError;
use node::wal;
use raft_core::{NodeId, Term};

use super::{History, Store};
use crate::config::StorageKind;
use crate::log_files::owner_of;
use crate::sqlite;

/// The damage of a node's own data.
pub(crate) struct Damage {
    /// What is damaged, for a person.
    pub(crate) why: String,
    /// The epoch of the data, if an intact part shows it.
    pub(crate) epoch: Option<u64>,
    /// The name of its history as text, if an intact part shows it.
    pub(crate) name: Option<String>,
}

impl Store<'_> {
    /// Returns the damage in what the storage of a node has read. Returns `None` if the data is intact, if the disk failed, or if a part
    /// of the data belongs to another version, node or cluster. The caller must have locked the folder.
    pub(crate) fn damage_in(self, node: NodeId, read: &Result<[Vec<u8>; 2], StorageReadError>) -> Option<Damage> {
        let (storage, identity) = (self.config.storage, self.identity(node));
        let why = match read {
            Err(StorageReadError::Refused(why, Remedy::Wipe)) => why.clone(),
            Ok([first, second]) if storage == StorageKind::Log => {
                let damage = wal::recover(identity, [first, second]).err()?;
                // The damage of one file can hide the version or the owner of the other.
                let alone = [first, second].map(|file| wal::recover(identity, [file, &[]]).err());
                let mut flaws = alone.iter().flatten().chain([&damage]);
                flaws.all(|it| it.what.is_damage()).then(|| damage.to_string())?
            }
            _ => return None,
        };
        let (history, _) = self.remains_in(&self.config.folder_of(node), storage).ok()?;
        let ours = History { identity: Some(identity), epoch: None, name: None };
        let is_ours = history.matches(ours) && history.identity.is_none_or(|owner| owner.node == node);
        is_ours.then_some(Damage {
            why,
            epoch: history.epoch,
            name: history.name.map(|nonce| HistoryId { index: 0, nonce }.to_string()),
        })
    }

    /// Returns the history that damaged data belongs to, and the pieces of each log file in use. A database whose rows are intact counts as one.
    pub(super) fn remains_in(self, folder: &Path, storage: StorageKind) -> Result<(History, Vec<Vec<Piece>>), String> {
        let history = |identity, term: Option<Term>, name| History { identity, epoch: term.map(Term::epoch), name };
        if storage == StorageKind::Sqlite {
            let database = self.files.database_in(folder);
            // SQLite would delete the write-ahead log of an empty database.
            let owner = self.files.has_bytes(&database.path).then(|| sqlite::owner(&database));
            let (identity, term) = owner.flatten().unzip();
            let bytes = self.files.0.length(&database.path).filter(|bytes| *bytes > 0);
            let pieces = bytes.and_then(|bytes| pieces_of(&sqlite::read_copy(&database, bytes).ok()?).ok());
            let name = pieces.as_deref().and_then(name_in);
            return Ok((history(identity, term.flatten(), name), Vec::from_iter(pieces)));
        }
        let mut files = self.files.read_logs(folder)?;
        let flushed = self.files.read_flushed(folder)?;
        flushed.unwrap_or_default().mark_lost_end(&mut files);
        let identity = owner_of(&files);
        let pieces = files.iter().filter(|file| !file.is_empty()).map(|file| pieces_of(file));
        let pieces = pieces.collect::<Result<Vec<_>, _>>();
        let pieces = pieces.map_err(|flaw| format!("another version wrote a record of the log: {flaw}"))?;
        let term = pieces.iter().flatten().find_map(Piece::entry_term);
        let name = pieces.iter().find_map(|file| name_in(file));
        Ok((history(identity, term, name), pieces))
    }
}
