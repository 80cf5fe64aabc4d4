//! Reads and writes the tables of a node's database.

use ftqueue::Command;
use node::wal::{Identity, MemberSet, ReadRecord, Record, Writer};
use node::{Epoch, codec};
use raft_core::{Entry, HardState, LogIndex, NodeId, Payload, Snapshot, Term};
use rusqlite::{Connection, OptionalExtension as _, Transaction, TransactionBehavior, params};

use super::SqliteError;

/// The version of the tables, in `PRAGMA user_version`.
const VERSION: i64 = 3;
/// The version in which the table `log` has no entries that the snapshot replaces. It becomes the current version with the next snapshot.
const WITHOUT_OLD_ROWS: i64 = 2;
/// The version without the table `members`. It becomes the current version when its node starts.
const WITHOUT_MEMBERS: i64 = 1;

/// A transaction deletes this many rows that a snapshot has replaced, and as many again as it adds. Deleting all at once would hold up clients.
const OLD_ROWS_AT_ONCE: u64 = 256;

/// The size of the pages of a new database, in bytes. A flush of one entry writes two to five pages, and these should fit one block of the disk.
pub(super) const PAGE_BYTES: usize = 512;

/// The schema. SQLite stores this text with its comments, and `.schema` shows it.
///
/// The table `node` must come first: `log_frames` reads its page. A table must come last, so that every SQLite tool checks the whole file: see [`Tables::check_structure`].
const TABLES: &str = "
CREATE TABLE node (
  id           INTEGER PRIMARY KEY, -- the number of the node in cluster.toml
  members      INTEGER NOT NULL,    -- the number of nodes in the cluster
  epoch        INTEGER NOT NULL,    -- the epoch of the cluster; always 0 for server processes
  current_term INTEGER NOT NULL,    -- the latest term that the node has seen
  voted_for    INTEGER,             -- the node for which it voted in this term
  last_index   INTEGER NOT NULL,    -- the last entry of the log
  flushes      INTEGER NOT NULL,    -- the number of transactions; the file `promised` has the last acknowledged one
  checksum     INTEGER NOT NULL     -- CRC-32 of all columns before
) STRICT;
CREATE TABLE log (
  log_index INTEGER PRIMARY KEY,
  term      INTEGER NOT NULL,       -- the term of the leader that created the entry
  kind      TEXT NOT NULL,          -- no-op, session, write, members, limit or history
  command   TEXT,                   -- the command as JSON, for readers only
  bytes     BLOB NOT NULL,          -- the entry as nodes send it
  checksum  INTEGER NOT NULL        -- CRC-32 of index, term and bytes
) STRICT;
CREATE TABLE snapshot (             -- replaces the start of the log; has one row or none
  last_included_index INTEGER PRIMARY KEY,
  last_included_term  INTEGER NOT NULL,
  state               BLOB NOT NULL,
  checksum            INTEGER NOT NULL
) STRICT;
CREATE VIEW committed AS
  SELECT command AS data, log_index, term FROM log
  WHERE log_index <= (SELECT last_applied FROM applied) AND command IS NOT NULL
  ORDER BY log_index;
CREATE TABLE applied (              -- how far the log is applied; written from time to time, for readers only
  last_applied INTEGER NOT NULL
) STRICT;
";

/// The table that version 2 has added.
const MEMBERS_TABLE: &str = "
CREATE TABLE IF NOT EXISTS members ( -- the cluster that this data belongs to; has one row
  nodes    TEXT NOT NULL,           -- for readers only
  bits     INTEGER NOT NULL,        -- bit N stands for node N; if bit 0 is set, a checksum of their numbers
  checksum INTEGER NOT NULL         -- CRC-32 of bits
) STRICT;
";

/// A change of the tables.
#[derive(Debug)]
pub(super) enum Change {
    /// Sets the node and the cluster to which the database belongs.
    SetIdentity(Identity),
    /// Deletes the log and the snapshot. The changes that follow replace them.
    Clear,
    /// Applies a record of the write-ahead log.
    Record(ReadRecord),
}

/// The columns of the table `node`.
pub(super) type NodeRow = [Option<i64>; 8];

/// The contents of the tables, except entries and snapshot.
#[derive(Clone, Debug, Default)]
pub(super) struct Tables {
    identity: Option<Identity>,
    hard_state: HardState,
    last: LogIndex,
    flushes: u64,
    applied: LogIndex,
    /// Whether the table `log` may still have entries that the snapshot replaces.
    has_old_rows: bool,
    /// During a transaction with a snapshot: the last row that was there before. Rows after `last` stay if the new log has them, too.
    kept_until: LogIndex,
}

impl Tables {
    /// Opens the tables, and creates them in a new database.
    pub(super) fn open(connection: &Connection) -> Result<Tables, SqliteError> {
        let version = version_of(connection)?;
        match version {
            0 => {
                connection.pragma_update(None, "page_size", PAGE_BYTES as i64)?;
                connection.pragma_update(None, "journal_mode", "WAL")?;
                connection.execute_batch(&format!(
                    "BEGIN; {TABLES} {MEMBERS_TABLE} PRAGMA user_version = {VERSION}; COMMIT;"
                ))?;
            }
            WITHOUT_MEMBERS | WITHOUT_OLD_ROWS | VERSION => {}
            other => {
                let why = format!(
                    "the tables of its database have version {other}, but this program reads version {VERSION}. Start the version of FTQueue \
                     that wrote them"
                );
                return Err(SqliteError::OtherVersion(why));
            }
        }
        let mut tables = Tables::read_node(connection)?;
        if let (Some(identity), WITHOUT_OLD_ROWS..) = (&mut tables.identity, version) {
            identity.member_set = read_members(connection)?;
        }
        tables.has_old_rows = true;
        Ok(tables)
    }

    /// Returns the number of transactions so far.
    pub(super) fn flushes(&self) -> u64 {
        self.flushes
    }

    /// Reports whether a database has the tables.
    pub(super) fn exist(connection: &Connection) -> Result<bool, rusqlite::Error> {
        Ok(version_of(connection)? != 0)
    }

    /// Returns the owner, and the term if the log has entries. Reads only the rows that name them.
    pub(super) fn owner(connection: &Connection) -> Option<(Identity, Option<Term>)> {
        let tables = Tables::read_node(connection).ok()?;
        let identity =
            Identity { member_set: read_members(connection).unwrap_or(MemberSet::UNKNOWN), ..tables.identity? };
        Some((identity, (tables.last > LogIndex::ZERO).then_some(tables.hard_state.term)))
    }

    fn read_node(connection: &Connection) -> Result<Tables, SqliteError> {
        let columns = "SELECT id, members, epoch, current_term, voted_for, last_index, flushes, checksum FROM node";
        let mut rows = connection.prepare(columns)?;
        let mut rows = rows.query([])?;
        let Some(row) = rows.next()? else {
            return Ok(Tables::default());
        };
        let mut values = NodeRow::default();
        for (column, value) in values.iter_mut().enumerate() {
            *value = row.get(column)?;
        }
        match (Tables::of_row(values), rows.next()?) {
            (Some(tables), None) => Ok(tables),
            _ => Err(damaged("the row of the node")),
        }
    }

    /// Returns what the row of the node says, or `None` if it is damaged.
    pub(super) fn of_row([id, members, epoch, term, voted_for, last, flushes, checksum]: NodeRow) -> Option<Tables> {
        let tables = Tables {
            identity: Some(Identity {
                node: NodeId(id?.try_into().ok()?),
                members: members?.try_into().ok()?,
                epoch: Epoch(epoch? as u64),
                member_set: MemberSet::UNKNOWN,
            }),
            hard_state: HardState {
                term: Term(term?.try_into().ok()?),
                voted_for: voted_for.map(u8::try_from).transpose().ok()?.map(NodeId),
            },
            last: LogIndex(last?.try_into().ok()?),
            flushes: flushes?.try_into().ok()?,
            ..Tables::default()
        };
        (checksum? == i64::from(tables.checksum())).then_some(tables)
    }

    fn checksum(&self) -> u32 {
        crc32fast::hash(&codec::encode(&(self.identity, self.hard_state, self.last, self.flushes)))
    }

    /// Returns the complete contents, as the bytes of a log file. Checks every checksum.
    pub(super) fn read_all(&self, connection: &Connection) -> Result<Vec<u8>, SqliteError> {
        let Some(identity) = self.identity else {
            let entries: i64 = connection.query_row("SELECT count(*) FROM log", [], |row| row.get(0))?;
            return match entries {
                0 => Ok(Vec::new()),
                _ => Err(damaged("the row of the node")),
            };
        };
        let snapshot = read_snapshot(connection)?;
        let mut expected = snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.last_included_index);
        let mut log = Vec::new();
        let mut rows = connection
            .prepare("SELECT log_index, term, bytes, checksum FROM log WHERE log_index > ?1 ORDER BY log_index")?;
        let mut rows = rows.query([expected.0 as i64])?;
        while let Some(row) = rows.next()? {
            expected = expected.next();
            let (index, term) = (LogIndex(number(row.get(0)?)?), Term(number(row.get(1)?)?));
            let bytes = row.get_ref(2)?.as_blob().map_err(rusqlite::Error::from)?;
            let entry: Option<Entry<Command>> = codec::decode(bytes).ok();
            let is_sound = index == expected && row.get::<_, u32>(3)? == entry_checksum(index, term, bytes);
            if is_sound && entry.is_none() {
                let why = format!(
                    "entry {} is intact but cannot be decoded. Start the version of FTQueue that wrote it",
                    index.0
                );
                return Err(SqliteError::OtherVersion(why));
            }
            let entry = entry.filter(|entry| is_sound && entry.term == term);
            log.push(entry.ok_or_else(|| damaged(&format!("entry {}", expected.0)))?);
        }
        if expected != self.last {
            let why = format!("its log must end with entry {}, but ends with entry {}", self.last.0, expected.0);
            return Err(SqliteError::Damaged(why));
        }
        let mut file = Vec::new();
        Writer::new(identity, 0, 0).whole(snapshot.as_ref(), self.hard_state, &log, &mut file);
        Ok(file)
    }

    /// Checks the structure of the whole file. Checksums do not cover it: if the list of free pages names a page in use, a later write destroys it.
    ///
    /// `PRAGMA quick_check` takes the root pages of tables and views from the newest to the oldest. A view has root page 0. If that comes first, SQLite
    /// takes it for the sign of a partial check, skips the free list, and says "ok" (`sqlite3BtreeIntegrityCheck` in `sqlite3.c`). The view was the
    /// newest in databases of earlier versions, and is after a `VACUUM`. So it is dropped for the check, in a transaction that is rolled back.
    pub(super) fn check_structure(connection: &mut Connection) -> Result<(), SqliteError> {
        let newest = "SELECT rootpage FROM sqlite_schema ORDER BY rowid DESC LIMIT 1";
        let is_partial = connection.query_row(newest, [], |row| row.get::<_, i64>(0))? == 0;
        let check =
            |connection: &Connection| connection.query_row("PRAGMA quick_check(1)", [], |row| row.get::<_, String>(0));
        let result = if is_partial {
            let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
            transaction.execute_batch("DROP VIEW IF EXISTS committed")?;
            let result = check(&transaction)?;
            transaction.rollback()?;
            result
        } else {
            check(connection)?
        };
        match result.lines().next_back() {
            Some("ok") => Ok(()),
            why => Err(SqliteError::Damaged(format!(
                "the structure of its database is damaged: {}",
                why.unwrap_or_default()
            ))),
        }
    }

    /// Applies all changes in one durable transaction.
    pub(super) fn commit(&mut self, connection: &mut Connection, changes: &[Change]) -> Result<(), SqliteError> {
        let mut after = self.clone();
        let transaction = connection.transaction()?;
        // The snapshot of which some parts have been read.
        let mut partial: Option<Snapshot> = None;
        for change in changes {
            match change {
                Change::SetIdentity(identity) => {
                    if after.identity.replace(*identity) != Some(*identity) {
                        write_members(&transaction, identity.member_set)?;
                    }
                }
                Change::Clear => {
                    after.clear(&transaction, changes)?;
                }
                Change::Record(record) => after.apply_record(&transaction, record, &mut partial)?,
            }
        }
        after.delete_kept_rows(&transaction)?;
        after.delete_old_rows(&transaction, after.last.0.saturating_sub(self.last.0))?;
        after.flushes += 1;
        after.write_node(&transaction)?;
        transaction.commit()?;
        *self = after;
        Ok(())
    }

    /// Prepares the tables for the snapshot among `changes`, and the entries after it.
    ///
    /// A node's own snapshot comes with thousands of entries that the table already has. These rows stay, and so do those before them, for a while.
    fn clear(&mut self, transaction: &Transaction<'_>, changes: &[Change]) -> Result<(), SqliteError> {
        let included = changes.iter().find_map(|change| match change {
            Change::Record(Record::Snapshot { last_included_index, last_included_term, .. }) => {
                Some((*last_included_index, *last_included_term))
            }
            _ => None,
        });
        let last = std::mem::take(&mut self.last);
        if included.map_or(Ok(false), |(index, term)| has_entry(transaction, index, term))? {
            transaction.execute_batch(&format!("PRAGMA user_version = {VERSION}; DELETE FROM snapshot"))?;
            (self.kept_until, self.has_old_rows) = (last, true);
        } else {
            transaction.execute_batch("DELETE FROM log; DELETE FROM snapshot")?;
        }
        Ok(())
    }

    /// Adopts the kept rows that are equal to the first of `entries`. Returns the entries that the table lacks.
    fn adopt_kept_rows<'a>(
        &mut self,
        transaction: &Transaction<'_>,
        entries: &'a [Entry<Command>],
    ) -> Result<&'a [Entry<Command>], SqliteError> {
        let count = self.kept_until.0.saturating_sub(self.last.0).min(entries.len() as u64);
        let (mut lacking, end) = (entries, LogIndex(self.last.0 + count));
        // Two logs with the same term at an index are equal up to there (Log Matching).
        if count > 0 && has_entry(transaction, end, entries[count as usize - 1].term)? {
            (lacking, self.last) = (&entries[count as usize..], end);
        }
        if !lacking.is_empty() {
            self.delete_kept_rows(transaction)?;
        }
        Ok(lacking)
    }

    /// Deletes the kept rows after the last entry.
    fn delete_kept_rows(&mut self, transaction: &Transaction<'_>) -> Result<(), SqliteError> {
        if std::mem::take(&mut self.kept_until) > self.last {
            delete_from(transaction, self.last.next())?;
        }
        Ok(())
    }

    /// Deletes some of the rows that the snapshot replaces, in a transaction that has `added` entries.
    fn delete_old_rows(&mut self, transaction: &Transaction<'_>, added: u64) -> Result<(), SqliteError> {
        if self.has_old_rows {
            let oldest = "DELETE FROM log WHERE log_index <= min((SELECT last_included_index FROM snapshot), (SELECT min(log_index) FROM log) + ?1)";
            let count = OLD_ROWS_AT_ONCE.saturating_add(added).min(u32::MAX.into());
            self.has_old_rows = transaction.prepare_cached(oldest)?.execute([count as i64 - 1])? > 0;
        }
        Ok(())
    }

    fn apply_record(
        &mut self,
        transaction: &Transaction<'_>,
        record: &ReadRecord,
        partial: &mut Option<Snapshot>,
    ) -> Result<(), SqliteError> {
        match record {
            Record::Acknowledged | Record::Sealed => {}
            Record::Snapshot { last_included_index, last_included_term, data, done } => {
                let snapshot = partial.get_or_insert_with(|| Snapshot {
                    last_included_index: *last_included_index,
                    last_included_term: *last_included_term,
                    data: Vec::new(),
                });
                snapshot.data.extend_from_slice(data);
                if *done {
                    write_snapshot(transaction, snapshot)?;
                    self.last = snapshot.last_included_index;
                }
            }
            Record::Batch { hard_state, truncate_from, append } => {
                self.hard_state = hard_state.unwrap_or(self.hard_state);
                if let Some(from) = truncate_from {
                    delete_from(transaction, *from)?;
                    (self.last, self.kept_until) = (from.prev(), LogIndex::ZERO);
                }
                let append = self.adopt_kept_rows(transaction, append)?;
                let columns =
                    "INSERT INTO log (log_index, term, kind, command, bytes, checksum) VALUES (?1, ?2, ?3, ?4, ?5, ?6)";
                let mut insert = transaction.prepare_cached(columns)?;
                for entry in append {
                    self.last = self.last.next();
                    if let Payload::Command(
                        Command::RaiseQueueLimit | Command::NameHistory { .. } | Command::AdmitDisk { .. },
                    ) = entry.payload
                    {
                        // Otherwise an earlier version would call this entry damaged.
                        transaction.execute_batch(&format!("PRAGMA user_version = {VERSION}"))?;
                    }
                    let (kind, command) = for_people(&entry.payload);
                    let bytes = codec::encode(entry);
                    let checksum = entry_checksum(self.last, entry.term, &bytes);
                    insert.execute(params![self.last.0 as i64, entry.term.0 as i64, kind, command, bytes, checksum])?;
                }
            }
        }
        Ok(())
    }

    fn write_node(&self, transaction: &Transaction<'_>) -> Result<(), SqliteError> {
        let Some(identity) = self.identity else {
            return Err(SqliteError::Damaged("the database does not belong to a node yet".to_owned()));
        };
        let columns =
            "INSERT OR REPLACE INTO node (id, members, epoch, current_term, voted_for, last_index, flushes, checksum)
                       VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8)";
        transaction.prepare_cached(columns)?.execute(params![
            identity.node.0,
            identity.members,
            identity.epoch.0 as i64,
            self.hard_state.term.0 as i64,
            self.hard_state.voted_for.map(|node| node.0),
            self.last.0 as i64,
            self.flushes as i64,
            self.checksum(),
        ])?;
        Ok(())
    }

    /// Stores how far the log is applied. Does not wait for a flush.
    pub(super) fn set_applied(&mut self, connection: &Connection, last: LogIndex) -> Result<(), SqliteError> {
        if last == self.applied {
            return Ok(());
        }
        connection.pragma_update(None, "synchronous", "NORMAL")?;
        let written = connection.execute_batch(&format!(
            "BEGIN IMMEDIATE; DELETE FROM applied; INSERT INTO applied VALUES ({}); COMMIT",
            last.0
        ));
        if written.is_err() && !connection.is_autocommit() {
            connection.execute_batch("ROLLBACK")?;
        }
        connection.pragma_update(None, "synchronous", "FULL")?;
        written?;
        self.applied = last;
        Ok(())
    }
}

/// Returns the version of the tables, or 0 if there are none.
fn version_of(connection: &Connection) -> Result<i64, rusqlite::Error> {
    connection.query_row("PRAGMA user_version", [], |row| row.get(0))
}

fn has_entry(transaction: &Transaction<'_>, index: LogIndex, term: Term) -> Result<bool, rusqlite::Error> {
    let mut entry = transaction.prepare_cached("SELECT 1 FROM log WHERE log_index = ?1 AND term = ?2")?;
    entry.exists([index.0 as i64, term.0 as i64])
}

fn delete_from(transaction: &Transaction<'_>, from: LogIndex) -> Result<usize, rusqlite::Error> {
    let mut delete = transaction.prepare_cached("DELETE FROM log WHERE log_index >= ?1")?;
    delete.execute([from.0 as i64])
}

fn read_members(connection: &Connection) -> Result<MemberSet, SqliteError> {
    let row = connection
        .query_row("SELECT bits, checksum FROM members", [], |row| Ok((row.get::<_, i64>(0)?, row.get::<_, u32>(1)?)));
    match row.optional()? {
        Some((bits, checksum)) if crc32fast::hash(&bits.to_le_bytes()) == checksum => Ok(MemberSet(bits as u64)),
        _ => Err(damaged("the row of the members")),
    }
}

fn write_members(transaction: &Transaction<'_>, members: MemberSet) -> Result<(), SqliteError> {
    transaction.execute_batch(&format!("{MEMBERS_TABLE} PRAGMA user_version = {VERSION}; DELETE FROM members"))?;
    transaction.execute(
        "INSERT INTO members (nodes, bits, checksum) VALUES (?1, ?2, ?3)",
        params![members.to_string(), members.0 as i64, crc32fast::hash(&members.0.to_le_bytes())],
    )?;
    Ok(())
}

fn read_snapshot(connection: &Connection) -> Result<Option<Snapshot>, SqliteError> {
    let columns = "SELECT last_included_index, last_included_term, state, checksum FROM snapshot";
    let found = connection.query_row(columns, [], |row| {
        let numbers: [i64; 2] = [row.get(0)?, row.get(1)?];
        Ok((numbers, row.get::<_, Vec<u8>>(2)?, row.get::<_, u32>(3)?))
    });
    let Some(([index, term], data, checksum)) = found.optional()? else {
        return Ok(None);
    };
    let snapshot =
        Snapshot { last_included_index: LogIndex(number(index)?), last_included_term: Term(number(term)?), data };
    if snapshot_checksum(&snapshot) != checksum {
        return Err(damaged("its snapshot"));
    }
    Ok(Some(snapshot))
}

fn write_snapshot(transaction: &Transaction<'_>, snapshot: &Snapshot) -> Result<(), SqliteError> {
    let columns =
        "INSERT INTO snapshot (last_included_index, last_included_term, state, checksum) VALUES (?1, ?2, ?3, ?4)";
    transaction.execute(
        columns,
        params![
            snapshot.last_included_index.0 as i64,
            snapshot.last_included_term.0 as i64,
            snapshot.data,
            snapshot_checksum(snapshot)
        ],
    )?;
    Ok(())
}

fn snapshot_checksum(snapshot: &Snapshot) -> u32 {
    entry_checksum(snapshot.last_included_index, snapshot.last_included_term, &snapshot.data)
}

fn entry_checksum(index: LogIndex, term: Term, bytes: &[u8]) -> u32 {
    let mut checksum = crc32fast::Hasher::new();
    checksum.update(&index.0.to_le_bytes());
    checksum.update(&term.0.to_le_bytes());
    checksum.update(bytes);
    checksum.finalize()
}

/// Returns the kind of an entry, and its command as JSON, for the columns that people read.
fn for_people(payload: &Payload<Command>) -> (&'static str, Option<String>) {
    match payload {
        Payload::Configuration(configuration) => ("members", serde_json::to_string(configuration).ok()),
        Payload::NoOp => ("no-op", None),
        Payload::Command(command) => {
            let kind = match command {
                Command::OpenSession { .. } | Command::OpenKeyedSession { .. } => "session",
                Command::Write { .. } => "write",
                Command::RaiseQueueLimit => "limit",
                Command::NameHistory { .. } => "history",
                Command::AdmitDisk { .. } => "disk",
            };
            (kind, serde_json::to_string(command).ok())
        }
    }
}

/// Converts a column that is never negative.
fn number(column: i64) -> Result<u64, SqliteError> {
    u64::try_from(column).map_err(|_| damaged("a number"))
}

fn damaged(what: &str) -> SqliteError {
    SqliteError::Damaged(format!("{what} is damaged: its checksum is wrong"))
}
