//! Copies the database of a node, and reads such a copy.

use node::disk::MemoryLog;
use node::storage::StorageReadError;
use rusqlite::OpenFlags;
use rusqlite::config::DbConfig;

use super::tables::{PAGE_BYTES, Tables};
use super::{DatabaseLocation, OPEN_MAX, PROMISED_FILE, SqliteError, connect, is_cut, is_damage, log_frames};
use crate::flush_counter::FlushCounter;

/// Copies a database, also while its node writes to it. The caller must flush the copy.
///
/// `promised` has the contents of the file [`PROMISED_FILE`], and `log` those of the write-ahead log. The copy must have every flush that they prove.
pub(crate) fn copy(
    from: &DatabaseLocation,
    to: &DatabaseLocation,
    promised: Vec<u8>,
    log: Vec<u8>,
) -> Result<(), String> {
    let with_advice = |why: String| {
        let promised = from.path.with_file_name(PROMISED_FILE);
        format!(
            "{why}. If no other node has the data, stop this node and delete {}. A backup then copies what is left",
            promised.display()
        )
    };
    let failed = |error: SqliteError| match error {
        SqliteError::Damaged(why) | SqliteError::OtherVersion(why) => why,
        SqliteError::File(error) => error.to_string(),
        SqliteError::Sqlite(error) if is_cut(&error) || is_damage(&error) => {
            format!("{} or its write-ahead log is damaged: {error}", from.path.display())
        }
        SqliteError::Sqlite(error) => {
            let [from, to] = [from, to].map(|location| location.path.display());
            format!("{from} cannot be copied to {to}: {error}")
        }
    };
    let (mut promised, has_log) = (FlushCounter::new(Box::new(MemoryLog::from(promised))), !log.is_empty());
    let promised = promised.read().map_err(|error| failed(error.into())).map_err(with_advice)?;
    let proven = log_frames::last_proven_flush(&mut MemoryLog::from(log)).map_err(|error| error.to_string())?;
    let copied = write_copy(from, to, has_log).map_err(failed)?;
    match promised.map(|promised| promised.max(proven)) {
        Some(promised) if copied < promised => {
            Err(with_advice(failed(SqliteError::lost_flush(promised, from, copied))))
        }
        _ => Ok(()),
    }
}

/// Writes the copy, and returns the number of its last flush.
fn write_copy(from: &DatabaseLocation, to: &DatabaseLocation, has_log: bool) -> Result<u64, SqliteError> {
    let connection = connect(from, OpenFlags::SQLITE_OPEN_READ_WRITE)?;
    // A damaged log must stay, as the proof that flushes are missing. The empty one that this connection creates must not.
    connection.set_db_config(DbConfig::SQLITE_DBCONFIG_NO_CKPT_ON_CLOSE, has_log)?;
    connection.busy_timeout(OPEN_MAX)?;
    connection.execute("VACUUM INTO ?1", [to.name_for_sqlite().display().to_string()])?;
    let copy = connect(to, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
    if !Tables::exist(&copy)? {
        return Ok(0);
    }
    Ok(Tables::open(&copy)?.flushes())
}

/// Reads everything from a file that [`copy`] wrote, as the bytes of a log file. `bytes` is the length of the file.
pub(crate) fn read_copy(location: &DatabaseLocation, bytes: u64) -> Result<Vec<u8>, StorageReadError> {
    let read = || -> Result<Vec<u8>, SqliteError> {
        // SQLite notices missing pages, but takes the missing end of the last one for zeros.
        if !bytes.is_multiple_of(PAGE_BYTES as u64) {
            return Err(SqliteError::Damaged("the copy is incomplete: the end of its database is missing".to_owned()));
        }
        // Nobody writes to a copy, so its list of free pages does not matter, and the checksums of the rows cover everything else.
        let connection = connect(location, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
        if !Tables::exist(&connection)? {
            return Err(SqliteError::Damaged("its database has no tables".to_owned()));
        }
        Tables::open(&connection)?.read_all(&connection)
    };
    read().map_err(|error| error.of_read(&location.path))
}
