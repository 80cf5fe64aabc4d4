//! Reads the database of a node that may run or start meanwhile.
//!
//! The connection cannot write, so it moves no page and deletes no write-ahead log. In WAL mode, a reader does not block the writer.

use node::disk::MemoryLog;
use node::storage::StorageReadError;
use raft_core::LogIndex;
use rusqlite::{Connection, OpenFlags};

use super::tables::Tables;
use super::{DatabaseLocation, OPEN_MAX, SqliteError, connect, log_frames};
use crate::flush_counter::FlushCounter;

/// Returns the last flush, as the bytes of a log file. The file of the database must not be empty.
///
/// `promised` has the contents of the file `promised`, and `log` those of the write-ahead log. The database must have every flush that they prove.
pub(crate) fn read_shared(
    location: &DatabaseLocation,
    promised: Vec<u8>,
    log: Vec<u8>,
) -> Result<Vec<u8>, StorageReadError> {
    let read = || -> Result<Vec<u8>, SqliteError> {
        let promised = FlushCounter::new(Box::new(MemoryLog::from(promised))).read()?;
        let proven = log_frames::last_proven_flush(&mut MemoryLog::from(log))?;
        let promised = promised.map_or(0, |promised| promised.max(proven));
        let mut connection = visit(location)?;
        // All rows must be from one flush.
        let transaction = connection.transaction()?;
        let (flushes, file) = if Tables::exist(&transaction)? {
            let tables = Tables::open(&transaction)?;
            (tables.flushes(), tables.read_all(&transaction)?)
        } else {
            (0, Vec::new())
        };
        if flushes < promised {
            return Err(SqliteError::lost_flush(promised, location, flushes));
        }
        Ok(file)
    };
    read().map_err(|error| error.of_read(&location.path))
}

/// Returns how far the node has applied its log, if the database says that. The file of the database must not be empty.
pub(crate) fn last_applied(location: &DatabaseLocation) -> Option<LogIndex> {
    let query = "SELECT last_applied FROM applied";
    let last: i64 = visit(location).ok()?.query_row(query, [], |row| row.get(0)).ok()?;
    last.try_into().ok().map(LogIndex)
}

fn visit(location: &DatabaseLocation) -> Result<Connection, rusqlite::Error> {
    let connection = connect(location, OpenFlags::SQLITE_OPEN_READ_ONLY)?;
    connection.busy_timeout(OPEN_MAX)?;
    Ok(connection)
}
