//! Stores everything that a node must find after a crash in an SQLite database, `node.db`. Any SQLite tool can read it.
//!
//! Each flush is one transaction. SQLite has no checksums for rows, and if a bit in its write-ahead log is wrong, it silently drops everything from
//! there on. Therefore each row has a checksum, and the row of the node counts the flushes. A database that has fewer flushes than were acknowledged
//! has lost some, and the node refuses to start. Two places have this number, and neither needs a flush of its own: the file `promised`, and the
//! frames of the write-ahead log.

mod checkpoints;
mod copies;
mod log_frames;
mod tables;
mod visitor;

use std::fs::{self, File};
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};
use std::time::Duration;

use node::OpenDisk;
use node::disk::{DiskError, RawFile};
use node::protocol::Remedy;
use node::storage::{Storage, StorageReadError};
use node::wal::{self, Identity};
use raft_core::{LogIndex, Term};
use rusqlite::config::DbConfig;
use rusqlite::{Connection, ErrorCode, OpenFlags, TransactionBehavior, ffi};

use self::checkpoints::Checkpoints;
pub(crate) use self::copies::{copy, read_copy};
use self::tables::{Change, Tables};
pub(crate) use self::visitor::{last_applied, read_shared};
use crate::flush_counter::{CounterError, FlushCounter};

/// The name of the database in the folder of a node.
pub const FILE: &str = "node.db";
/// The name of the file with the number of the last acknowledged flush.
pub const PROMISED_FILE: &str = "promised";

/// The time that a write waits for another program that writes to the database. After that, the node continues and retries the flush later.
const BUSY: Duration = Duration::from_millis(20);
/// The time that opening waits for another program. The first one to open a database locks it while it reads the write-ahead log.
const OPEN_MAX: Duration = Duration::from_secs(5);

/// The length of a write-ahead log that counts as too long, in bytes. The log starts again after a few thousand pages, unless another
/// program still reads it or a transaction is larger.
const LONG_LOG_BYTES: u64 = 16 << 20;
/// The number of flushes between two checks of this length.
const FLUSHES_PER_CHECK: u64 = 128;

/// The location of a database.
#[derive(Clone, Debug)]
pub struct DatabaseLocation {
    /// The path of the file.
    pub path: PathBuf,
    /// The name of the SQLite file system (VFS) to use. `None`: the default one.
    pub vfs: Option<String>,
}

/// The storage of one node in an SQLite database.
pub struct SqliteStorage {
    location: DatabaseLocation,
    /// Whether the file of the database was empty or missing, until the storage is read.
    is_empty: bool,
    promised: FlushCounter,
    /// The write-ahead log that an earlier process has left, until the storage is read.
    old_log: Option<Box<dyn RawFile>>,
    database: Option<Database>,
    /// The changes of the next transaction.
    changes: Vec<Change>,
    /// The length of the records with these changes, in bytes.
    record_bytes: usize,
    out_of_space: Option<String>,
    /// The first error of the disk. The system reports it only once, and may have dropped what it could not write, so all later flushes fail.
    failure: Option<DiskError>,
}

struct Database {
    /// Dropped before `connection`, which must be the last connection to move the whole log into the database when it closes.
    checkpoints: Checkpoints,
    connection: Connection,
    /// Whether no other program can open the database. See [`connect_node`].
    is_exclusive: bool,
    tables: Tables,
    /// Whether nothing was ever acknowledged here.
    is_new: bool,
    /// Whether the contents may exist only in the cache of the system, as after a failed flush. The next flush then writes all of them again.
    is_unsure: bool,
    /// The length of the write-ahead log at which to print the next warning, in bytes.
    warn_at: u64,
}

/// Why the database cannot be read or written.
#[derive(Debug)]
pub(crate) enum SqliteError {
    Sqlite(rusqlite::Error),
    /// A file cannot be read or written without SQLite, such as the one with the number of the last acknowledged flush.
    File(DiskError),
    /// Acknowledged data is damaged or missing.
    Damaged(String),
    /// Another version of FTQueue wrote the database.
    OtherVersion(String),
}

impl SqliteStorage {
    /// Returns the storage in this database. If its file `is_empty` or missing, reading creates it. `promised` is the file [`PROMISED_FILE`], and
    /// `old_log` the write-ahead log of the database, if it has one.
    pub fn new(
        location: DatabaseLocation,
        is_empty: bool,
        promised: Box<dyn RawFile>,
        old_log: Option<Box<dyn RawFile>>,
    ) -> SqliteStorage {
        SqliteStorage {
            location,
            is_empty,
            promised: FlushCounter::new(promised),
            old_log,
            database: None,
            changes: Vec::new(),
            record_bytes: 0,
            out_of_space: None,
            failure: None,
        }
    }

    /// Returns the number of the last flush that must be in the database, or `None` if the file `promised` is new.
    fn last_promised(&mut self) -> Result<Option<u64>, SqliteError> {
        let (promised, old_log) = (self.promised.read()?, self.old_log.take());
        let (Some(promised), Some(mut log)) = (promised, old_log) else {
            return Ok(promised);
        };
        let proven = log_frames::last_proven_flush(&mut *log)?;
        if proven > promised {
            // SQLite deletes a damaged log when it closes the database, and the next start must refuse it, too.
            self.promised.write(proven)?;
        }
        Ok(Some(proven.max(promised)))
    }

    fn open(&mut self) -> Result<[Vec<u8>; 2], SqliteError> {
        // This must see the log before SQLite changes it. But an error of the database says more, so it comes first.
        let promised = self.last_promised();
        if self.is_empty && !matches!(promised, Ok(None | Some(0))) {
            // SQLite would delete the write-ahead log (`pagerOpenWalIfPresent`), which the right file needs if somebody puts it back.
            return Err(SqliteError::Damaged(format!(
                "flush {} was acknowledged, but {} is empty or missing",
                promised?.unwrap_or_default(),
                self.location.path.display()
            )));
        }
        self.is_empty = false;
        let (mut connection, is_exclusive) = connect_node(&self.location)?;
        let tables = Tables::open(&connection)?;
        let promised = promised?;
        if promised.is_none() && tables.flushes() > 0 {
            return Err(SqliteError::Damaged(format!(
                "{} exists without the file {PROMISED_FILE:?}, so it is a copy from an earlier time and lacks everything that was acknowledged later (to go back to a backup, use `ftq store restore`)",
                self.location.path.display()
            )));
        }
        let is_new = promised.is_none();
        let promised = promised.unwrap_or_default();
        if tables.flushes() < promised {
            return Err(SqliteError::lost_flush(promised, &self.location, tables.flushes()));
        }
        let files = [tables.read_all(&connection)?, Vec::new()];
        Tables::check_structure(&mut connection)?;
        connection.busy_timeout(BUSY)?;
        self.database = Some(Database {
            checkpoints: Checkpoints::default(),
            connection,
            is_exclusive,
            tables,
            is_unsure: !files[0].is_empty(),
            is_new,
            warn_at: LONG_LOG_BYTES,
        });
        Ok(files)
    }

    fn try_to_flush(&mut self) -> Result<(), SqliteError> {
        if let Some(failure) = &self.failure {
            return Err(failure.clone().into());
        }
        let Some(database) = &mut self.database else {
            return Err(SqliteError::Damaged("the database must be read before it is written".to_owned()));
        };
        if database.is_new {
            self.promised.create()?;
            database.is_new = false;
        }
        if database.is_unsure {
            database.write_again(&self.location)?;
        }
        if database.is_unsure || !self.changes.is_empty() {
            database.tables.commit(&mut database.connection, &self.changes)?;
            self.changes.clear();
            database.is_unsure = false;
        }
        self.promised.write(database.tables.flushes())?;
        database.checkpoint_if_due(std::mem::take(&mut self.record_bytes), &self.location)?;
        if database.tables.flushes().is_multiple_of(FLUSHES_PER_CHECK) {
            database.limit_log(&self.location)?;
        }
        Ok(())
    }

    /// Lets other programs open the database again, after there was no space for it. See [`connect_node`].
    fn end_exclusion(&mut self) -> Result<(), DiskError> {
        if let Some(closed) = self.database.take_if(|database| database.is_exclusive) {
            drop(closed.connection);
            let opened = connect_node(&self.location).and_then(|opened| opened.0.busy_timeout(BUSY).map(|()| opened));
            let (connection, is_exclusive) = opened
                .map_err(|error| DiskError::Refused { what: "open the database again", why: error.to_string() })?;
            self.database = Some(Database { connection, is_exclusive, ..closed });
        }
        Ok(())
    }
}

impl Drop for SqliteStorage {
    /// Lets SQLite move the write-ahead log into the database and delete it, unless the disk has failed: the log may then have the only durable
    /// copy of pages that SQLite takes for moved. The next start moves all of them again.
    fn drop(&mut self) {
        if let (Some(database), None) = (&mut self.database, &self.failure)
            && database.checkpoints.wait().is_ok()
        {
            // If this fails, the log stays, too.
            let _ = database.connection.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, false);
        }
    }
}

impl Database {
    fn checkpoint_if_due(&mut self, record_bytes: usize, location: &DatabaseLocation) -> Result<(), DiskError> {
        let is_shared = !self.is_exclusive;
        self.checkpoints.after_flush(record_bytes, &self.connection, || {
            is_shared.then(|| connect(location, OpenFlags::SQLITE_OPEN_READ_WRITE).ok())?
        })
    }

    /// Writes everything to the disk that may exist only in the cache of the system.
    fn write_again(&mut self, location: &DatabaseLocation) -> Result<(), SqliteError> {
        if self.empty_log()? {
            return Ok(());
        }
        // Another program reads the log, so it must stay. The same bytes in the same places do not disturb the reader. The transaction prevents that
        // somebody writes other bytes there.
        let transaction = self.connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        write_in_place(&location.log()).map_err(|error| match has_no_space(&error) {
            true => DiskError::NoRoom { why: error.to_string() },
            false => DiskError::Refused { what: "write the log of the database again", why: error.to_string() },
        })?;
        transaction.rollback()?;
        Ok(())
    }

    /// Moves all pages from the write-ahead log to the database file, flushes it and empties the log. Returns false if another program still reads the
    /// log.
    fn empty_log(&mut self) -> Result<bool, SqliteError> {
        self.checkpoints.wait()?;
        let checkpoint = "PRAGMA wal_checkpoint(TRUNCATE)";
        let is_busy: bool = self.connection.query_row(checkpoint, [], |row| row.get(0))?;
        Ok(!is_busy)
    }

    /// Empties the write-ahead log if it is too long. Prints a warning if another program prevents this.
    fn limit_log(&mut self, location: &DatabaseLocation) -> Result<(), DiskError> {
        let log = location.log();
        let bytes = fs::metadata(&log).map_or(0, |log| log.len());
        if bytes < LONG_LOG_BYTES {
            return Ok(());
        }
        if can_wait(self.empty_log())? {
            self.warn_at = LONG_LOG_BYTES;
        } else if bytes >= self.warn_at {
            self.warn_at = 2 * bytes;
            tracing::warn!(
                bytes,
                "{} grows, because another program keeps reading the database. End its transaction",
                log.display()
            );
        }
        Ok(())
    }
}

impl DatabaseLocation {
    /// Returns the path in a form that SQLite cannot take for a URI, as it would a relative path that starts with `file:`.
    fn name_for_sqlite(&self) -> PathBuf {
        Path::new(".").join(&self.path)
    }

    /// Returns the path of the write-ahead log.
    pub(crate) fn log(&self) -> PathBuf {
        let mut path = self.path.clone().into_os_string();
        path.push("-wal");
        path.into()
    }
}

/// Writes the bytes of a file again in their places, and flushes them.
fn write_in_place(path: &Path) -> io::Result<()> {
    let file = File::options().read(true).write(true).open(path)?;
    let mut part = vec![0; 1 << 20];
    let mut at = 0;
    loop {
        let read = os::read_at(&file, &mut part, at)?;
        if read == 0 {
            return file.sync_data();
        }
        os::write_all_at(&file, &part[..read], at)?;
        at += read as u64;
    }
}

/// Opens the database of a node. Reports whether this excludes all other programs.
///
/// Programs that use a database share an index of its write-ahead log, in a file of 32 KiB. If the disk has no space for this file, the index is in the
/// memory of this process, so that the node can run and wait for space. Others cannot open the database then (<https://sqlite.org/wal.html#noshm>).
fn connect_node(location: &DatabaseLocation) -> Result<(Connection, bool), rusqlite::Error> {
    let open = |is_exclusive: bool| -> Result<(Connection, bool), rusqlite::Error> {
        let flags = OpenFlags::SQLITE_OPEN_READ_WRITE | OpenFlags::SQLITE_OPEN_CREATE;
        let connection = connect(location, flags)?;
        connection.busy_timeout(OPEN_MAX)?;
        if is_exclusive {
            connection.pragma_update(None, "locking_mode", "EXCLUSIVE")?;
        }
        connection.pragma_update(None, "synchronous", "FULL")?;
        connection.pragma_update(None, "wal_autocheckpoint", 0)?;
        // In pages. The node keeps its log in its own memory, so a larger cache makes it no faster.
        connection.pragma_update(None, "cache_size", 512)?;
        // SQLite opens the write-ahead log for the first read.
        connection.query_row("SELECT count(*) FROM sqlite_schema", [], |_| Ok(()))?;
        Ok((connection, is_exclusive))
    };
    match open(false) {
        Err(error) if is_out_of_space(&error) => open(true).map_err(|_| error),
        opened => opened,
    }
}

/// Opens a database. Closing the connection leaves the write-ahead log as it is: SQLite would delete it even if it is damaged or the disk has failed.
fn connect(location: &DatabaseLocation, flags: OpenFlags) -> Result<Connection, rusqlite::Error> {
    let flags = flags | OpenFlags::SQLITE_OPEN_NO_MUTEX;
    let connection = match &location.vfs {
        Some(vfs) => Connection::open_with_flags_and_vfs(location.name_for_sqlite(), flags, vfs.as_str())?,
        None => Connection::open_with_flags(location.name_for_sqlite(), flags)?,
    };
    connection.busy_timeout(BUSY)?;
    // On macOS, `fsync` leaves the data in the disk's cache. With this, commits and checkpoints use `F_FULLFSYNC` (`sqlite3PagerSetFlags` in
    // `sqlite3.c`). Other systems ignore it.
    connection.pragma_update(None, "fullfsync", true)?;
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, true)?;
    Ok(connection)
}

/// Returns the owner of a damaged database, and its term if it has entries. Returns `None` if the row of the node is damaged, too.
pub(crate) fn owner(location: &DatabaseLocation) -> Option<(Identity, Option<Term>)> {
    Tables::owner(&connect(location, OpenFlags::SQLITE_OPEN_READ_WRITE).ok()?)
}

/// Converts the result of work that can be repeated later. A full disk and a lock of another program give the default value; all other errors count.
fn can_wait<T: Default>(result: Result<T, impl Into<SqliteError>>) -> Result<T, DiskError> {
    match result.map_err(|error| DiskError::from(Into::<SqliteError>::into(error))) {
        Err(DiskError::NoRoom { .. }) => Ok(T::default()),
        result => result,
    }
}

/// Returns the names of a database's files, in the order in which they must be deleted. SQLite would use a remaining `-wal` file for the next database.
pub(crate) fn files() -> [String; 4] {
    [format!("{FILE}-wal"), format!("{FILE}-shm"), PROMISED_FILE.to_owned(), FILE.to_owned()]
}

impl Storage for SqliteStorage {
    fn read(&mut self) -> Result<[Vec<u8>; 2], StorageReadError> {
        self.open().map_err(|error| error.of_read(&self.location.path))
    }

    fn resume_at(&mut self, open: &OpenDisk) -> Result<(), DiskError> {
        // A database continues at its end. Only the header can be new, if an earlier version did not store the members.
        self.changes.extend(wal::identity_in(&open.again).map(Change::SetIdentity));
        Ok(())
    }

    fn switch(&mut self) -> Result<(), DiskError> {
        // The records that follow contain everything that must remain.
        self.changes.clear();
        self.changes.push(Change::Clear);
        Ok(())
    }

    fn append(&mut self, records: &[u8]) -> Result<(), DiskError> {
        self.record_bytes += records.len();
        let identity = wal::identity_in(records).map(Change::SetIdentity);
        let records = wal::records_in(records)
            .map_err(|flaw| DiskError::Refused { what: "write to the database", why: flaw.to_string() })?;
        // The markers that confirm flushes in a log file are not needed here: `promised` has the number of the last flush.
        let has_data = |record: &wal::Record<_>| !matches!(record, wal::Record::Acknowledged | wal::Record::Sealed);
        let records = records.into_iter().filter(has_data).map(Change::Record);
        self.changes.extend(identity.into_iter().chain(records));
        Ok(())
    }

    fn flush(&mut self) -> Result<bool, DiskError> {
        self.out_of_space = match self.try_to_flush().map_err(DiskError::from) {
            Ok(()) => None,
            Err(DiskError::NoRoom { why }) => Some(why),
            Err(error) => return Err(self.failure.insert(error).clone()),
        };
        if self.out_of_space.is_none() {
            self.end_exclusion()?;
        }
        Ok(self.out_of_space.is_none())
    }

    fn out_of_space(&self) -> Option<&str> {
        self.out_of_space.as_deref()
    }

    fn applied(&mut self, last: LogIndex) {
        if let (Some(database), None, None) = (&mut self.database, &self.out_of_space, &self.failure) {
            // Only people read this, but it is written to the same log as the entries. The next flush reports an error.
            self.failure = can_wait(database.tables.set_applied(&database.connection, last)).err();
        }
    }
}

/// Reports whether the disk has no space for the database, or its user has used up a quota. Call this before anything else that can fail.
fn is_out_of_space(error: &rusqlite::Error) -> bool {
    match error.sqlite_extended_error_code() {
        // The second one: the index that programs share cannot grow (`unixShmMap` in `sqlite3.c`).
        Some(ffi::SQLITE_FULL | ffi::SQLITE_IOERR_SHMSIZE) => true,
        // SQLite returns the first one for a used-up quota, as for a broken disk (`unixWrite`). Only the last error of the system tells them apart.
        Some(ffi::SQLITE_IOERR_WRITE | ffi::SQLITE_CANTOPEN) => has_no_space(&io::Error::last_os_error()),
        // A failed flush is not in this list: the system may have dropped what it could not write, so a retry would prove nothing.
        _ => false,
    }
}

fn has_no_space(error: &io::Error) -> bool {
    matches!(error.kind(), ErrorKind::StorageFull | ErrorKind::QuotaExceeded)
}

/// Reports whether the error is in the contents of the database, not in the disk or the system.
fn is_damage(error: &rusqlite::Error) -> bool {
    use rusqlite::Error::{FromSqlConversionFailure, IntegralValueOutOfRange, InvalidColumnType};
    let is_damaged = matches!(
        error.sqlite_error_code(),
        Some(ErrorCode::DatabaseCorrupt | ErrorCode::NotADatabase | ErrorCode::Unknown)
    );
    is_damaged || matches!(error, InvalidColumnType(..) | IntegralValueOutOfRange(..) | FromSqlConversionFailure(..))
}

/// Reports whether the database lacks its end. SQLite reads the pages of a long value past its cache, and then reports a file that is too short as
/// an error of the disk (`accessPayload`).
fn is_cut(error: &rusqlite::Error) -> bool {
    error.sqlite_extended_error_code() == Some(ffi::SQLITE_IOERR_SHORT_READ)
}

impl SqliteError {
    /// Returns the error of a database whose `last` flush is earlier than the `promised` one.
    fn lost_flush(promised: u64, location: &DatabaseLocation, last: u64) -> SqliteError {
        let path = location.path.display();
        SqliteError::Damaged(format!("flush {promised} was acknowledged, but {path} ends with flush {last}"))
    }

    /// Converts the error of a read from this database.
    fn of_read(self, path: &Path) -> StorageReadError {
        match self {
            SqliteError::Damaged(why) => StorageReadError::Refused(why, Remedy::Wipe),
            SqliteError::OtherVersion(why) => StorageReadError::Refused(why, Remedy::Restart),
            SqliteError::Sqlite(error) if is_cut(&error) => {
                StorageReadError::Refused(format!("{}: the end of the file is missing", path.display()), Remedy::Wipe)
            }
            SqliteError::Sqlite(error) if is_damage(&error) => {
                StorageReadError::Refused(format!("{}: {error}", path.display()), Remedy::Wipe)
            }
            SqliteError::Sqlite(error) if is_out_of_space(&error) => {
                StorageReadError::Disk(DiskError::NoRoom { why: error.to_string() })
            }
            SqliteError::Sqlite(error) => {
                StorageReadError::Disk(DiskError::Refused { what: "open the database", why: error.to_string() })
            }
            SqliteError::File(error) => StorageReadError::Disk(error),
        }
    }
}

impl From<rusqlite::Error> for SqliteError {
    fn from(error: rusqlite::Error) -> SqliteError {
        SqliteError::Sqlite(error)
    }
}

impl From<DiskError> for SqliteError {
    fn from(error: DiskError) -> SqliteError {
        SqliteError::File(error)
    }
}

impl From<CounterError> for SqliteError {
    fn from(error: CounterError) -> SqliteError {
        match error {
            CounterError::Disk(error) => SqliteError::File(error),
            CounterError::Damaged => SqliteError::Damaged(format!(
                "the file `{PROMISED_FILE}`, with the number of the last flush, is damaged in both places"
            )),
        }
    }
}

impl From<SqliteError> for DiskError {
    fn from(error: SqliteError) -> DiskError {
        let what = "write to the database";
        match error {
            SqliteError::File(error) => error,
            SqliteError::Damaged(why) | SqliteError::OtherVersion(why) => DiskError::Refused { what, why },
            SqliteError::Sqlite(error) if is_out_of_space(&error) => DiskError::NoRoom { why: error.to_string() },
            SqliteError::Sqlite(error) => match error.sqlite_error_code() {
                Some(ErrorCode::DatabaseBusy | ErrorCode::DatabaseLocked) => {
                    DiskError::NoRoom { why: "another program is writing to the database".to_owned() }
                }
                _ => DiskError::Refused { what, why: error.to_string() },
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// No other test could notice a missing pragma, because only macOS uses it.
    #[test]
    fn every_connection_asks_for_full_flushes() {
        let folder = tempfile::tempdir().unwrap();
        let location = DatabaseLocation { path: folder.path().join("node.db"), vfs: None };
        let connection = connect(&location, OpenFlags::default()).unwrap();
        assert_eq!(connection.pragma_query_value(None, "fullfsync", |row| row.get(0)), Ok(true));
    }
}
