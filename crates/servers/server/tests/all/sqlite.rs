//! Tests the database of a node against power failures, flipped bits, a full disk and other programs.

use std::fs;
use std::io::Read as _;
use std::path::Path;
use std::time::{Duration, Instant};

use crash_vfs::{CrashDisk, Step};
use node::storage::{Storage, StorageReadError};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt as _, SeedableRng as _};
use server::config::StorageKind;
use server::files::Files;
use server::sqlite::FILE;
use server::store::{ReadError, Store};

use crate::checkpoints::{FLUSHES, wait_for};
use crate::faulty_disk::FaultyDisk;
use crate::node::{Change, IDENTITY, State, TestNode};
use crate::storages::{SmallDisk, config_in};

const PROMISED: &str = "promised";

/// Returns the storage on a disk. `vfs` is the name under which SQLite knows the disk.
pub(crate) fn storage(vfs: &str, disk: &CrashDisk) -> Box<dyn Storage> {
    let (disk, folder) = (FaultyDisk(disk.clone(), vfs.to_owned()), Path::new("/cluster/node-2"));
    Files(&disk).make_private(folder).unwrap();
    Files(&disk).storage_in(folder, StorageKind::Sqlite).unwrap()
}

/// Writes random changes. Returns every step of the disk, and the state after each flush, by the number of the flush.
fn written(vfs: &str, flushes: usize) -> (Vec<Step>, Vec<State>) {
    written_with(vfs, flushes, Change::drawn)
}

fn written_with(vfs: &str, flushes: usize, change: fn(&mut ChaCha8Rng) -> Change) -> (Vec<Step>, Vec<State>) {
    let disk = CrashDisk::default();
    crash_vfs::register(vfs, &disk);
    let mut node = TestNode::boot(storage(vfs, &disk)).unwrap();
    let mut rng = ChaCha8Rng::seed_from_u64(flushes as u64);
    let mut states = vec![State::default()];
    for number in 1..=flushes {
        for _ in 0..rng.random_range(1..3) {
            node.write(change(&mut rng));
        }
        assert!(node.flush());
        states.push(node.state.clone());
        disk.promise(number as u64);
        if number == FLUSHES {
            wait_for(|| disk.checkpoints() > 0);
        }
        node.storage.applied(raft_core::LogIndex(number as u64));
    }
    (disk.steps(), states)
}

/// Cuts the power after every step. Any blocks that were not flushed may be on the disk. The node must start, and find everything that it had
/// acknowledged. Returns the number of tried crashes.
fn survives_every_crash(vfs: &str, steps: &[Step], states: &[State]) -> Result<usize, String> {
    survives_crashes_from(0, vfs, steps, states)
}

fn survives_crashes_from(first: usize, vfs: &str, steps: &[Step], states: &[State]) -> Result<usize, String> {
    let (again, mut rng) = (CrashDisk::default(), ChaCha8Rng::seed_from_u64(1));
    crash_vfs::register(vfs, &again);
    let mut tried = 0;
    for crash in first..=steps.len() {
        let promised = steps[..crash].iter().rev().find_map(|step| match step {
            Step::Promise(number) => Some(*number as usize),
            _ => None,
        });
        let promised = promised.unwrap_or(0);
        for kept in [0.0, 0.5, 1.0] {
            again.become_like(&CrashDisk::after_crash(&steps[..crash], || rng.random_bool(kept)));
            let found = TestNode::boot(storage(vfs, &again));
            let found = found.map_err(|why| format!("refused after step {crash}, flush {promised}: {why:?}"))?;
            // The flush that was in progress may be there, or not.
            let may_be = &states[promised..states.len().min(promised + 2)];
            if !may_be.contains(&found.state) {
                return Err(format!("flush {promised} is not found after step {crash}"));
            }
            tried += 1;
        }
    }
    Ok(tried)
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_power_failure_at_any_step_loses_nothing_that_was_acknowledged() {
    let (steps, states) = written("written", sweep::size(10, 40));
    let tried = survives_every_crash("found", &steps, &states).unwrap();
    assert!(tried > sweep::size(100, 1_000), "{tried} crashes");
}

/// The 256th flush lets the thread move the log into the database, and flushes `promised`. The next one overwrites the log.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_power_failure_around_a_checkpoint_loses_nothing() {
    let (steps, states) = written_with("checkpointed", 259, |_| Change::Vote);
    let first = steps.iter().position(|step| *step == Step::Promise(254)).unwrap();
    for file in [FILE, PROMISED].map(|name| format!("/cluster/node-2/{name}")) {
        assert!(steps[first..].contains(&Step::Flush { file }));
    }
    survives_crashes_from(first, "after-checkpoint", &steps, &states).unwrap();
}

#[test]
fn an_entry_costs_one_flush_and_less_than_a_block() {
    const ENTRIES: usize = 200;
    let disk = CrashDisk::default();
    crash_vfs::register("counted", &disk);
    let mut node = TestNode::boot(storage("counted", &disk)).unwrap();
    let mut append = || {
        node.write(Change::Append(1));
        assert!(node.flush());
    };
    append();
    let before = disk.steps().len();
    (0..ENTRIES).for_each(|_| append());
    let (mut flushes, mut written) = (0, 0);
    for step in &disk.steps()[before..] {
        match step {
            Step::Flush { .. } => flushes += 1,
            Step::Write { bytes, .. } => written += bytes.len(),
            _ => {}
        }
    }
    assert_eq!(flushes, ENTRIES);
    assert!(written < ENTRIES * 2_048, "{written}");
}

/// Writing all entries again would hold up every client.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_snapshot_leaves_later_rows_alone_and_earlier_ones_go_in_steps() {
    let folder = tempfile::tempdir().unwrap();
    let storage = || Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap();
    let mut node = TestNode::boot(storage()).unwrap();
    (0..8).for_each(|_| node.write(Change::Append(250)));
    assert!(node.flush());
    let reader = rusqlite::Connection::open(folder.path().join(FILE)).unwrap();
    node.write(Change::Compact);
    assert!(node.flush());
    assert_eq!(entries(&reader), 2_000 - 256);
    let expected = node.state;
    drop(node.storage);
    let mut node = TestNode::boot(storage()).unwrap();
    assert_eq!(node.state, expected);
    for _ in 0..2 {
        node.write(Change::Vote);
        assert!(node.flush());
    }
    assert_eq!(entries(&reader), 1_000);
    // The view `committed` must never show entries that a leader's snapshot contradicts.
    node.write(Change::Install);
    assert!(node.flush());
    assert_eq!(entries(&reader), 1);
}

/// Without a pause, the thread of the checkpoints never catches up. The log must start again all the same.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn the_log_starts_again_under_steady_load() {
    let folder = tempfile::tempdir().unwrap();
    let storage = || Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap();
    let mut node = TestNode::boot(storage()).unwrap();
    // The header of the log counts its starts (https://sqlite.org/fileformat2.html#wal_file_format).
    let starts = || {
        let mut header = [0; 16];
        fs::File::open(folder.path().join("node.db-wal")).unwrap().read_exact(&mut header).unwrap();
        u32::from_be_bytes(header[12..].try_into().unwrap())
    };
    for _ in 0..2_000 {
        node.write(Change::Append(255));
        assert!(node.flush());
        if starts() >= 2 {
            break;
        }
    }
    assert!(starts() >= 2);
    let expected = node.state;
    drop(node.storage);
    assert!(!folder.path().join("node.db-wal").exists());
    assert_eq!(TestNode::boot(storage()).unwrap().state, expected);
}

/// Without flushes of the database, as with `synchronous = OFF`, or of any folder, the test above fails. So it is able to find a loss.
#[test]
fn without_flushes_a_power_failure_loses_something() {
    let (steps, states) = written("written-loosely", 40);
    for unflushed in ["/cluster/node-2/node.db-wal", "/cluster/node-2", "/cluster", "/"] {
        let mut loose = steps.clone();
        loose.retain(|step| !matches!(step, Step::Flush { file } if file == unflushed));
        let why = survives_every_crash(unflushed, &loose, &states).unwrap_err();
        assert!(why.contains("flush"), "{why}");
    }
}

/// On a real disk, SQLite writes each page of a commit once. If it distrusts the disk, it repeats the last one, which hides torn commits.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn the_faulty_disk_gets_the_same_log_as_a_real_one() {
    let (folder, disk) = (tempfile::tempdir().unwrap(), FaultyDisk::new("compared".to_owned()));
    let [real, faulty] = [Files::REAL, Files(&disk)].map(|files| {
        files.make_private(folder.path()).unwrap();
        let mut node = TestNode::boot(files.storage_in(folder.path(), StorageKind::Sqlite).unwrap()).unwrap();
        node.write(Change::Append(1));
        assert!(node.flush());
        files.0.length(&folder.path().join("node.db-wal")).unwrap()
    });
    assert_eq!(real, faulty);
}

/// Writes a folder like a killed process leaves it, with a part of the database in its write-ahead log. Returns the acknowledged state.
fn killed(folder: &Path) -> State {
    let mut node = TestNode::boot(Files::REAL.storage_in(folder, StorageKind::Sqlite).unwrap()).unwrap();
    let mut rng = ChaCha8Rng::seed_from_u64(5);
    for _ in 0..30 {
        node.write(Change::drawn(&mut rng));
        assert!(node.flush());
    }
    // This moves everything from the write-ahead log to the database file. Later flushes stay in the log.
    let connection = rusqlite::Connection::open(folder.join(FILE)).unwrap();
    connection.query_row("PRAGMA wal_checkpoint(TRUNCATE)", [], |_| Ok(())).unwrap();
    for _ in 0..6 {
        node.write(Change::Append(2));
        assert!(node.flush());
    }
    let state = node.state.clone();
    // A killed process does not close its database.
    std::mem::forget((node, connection));
    state
}

/// Flips one bit in each 64 bytes. The node must find everything that it had acknowledged, or refuse to start.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_flipped_bit_is_harmless_or_noticed() {
    let folder = tempfile::tempdir().unwrap();
    let expected = killed(folder.path());
    let mut noticed = 0;
    for (position, name) in [FILE, "node.db-wal", PROMISED].into_iter().enumerate() {
        let whole = fs::read(folder.path().join(name)).unwrap();
        assert!(whole.len() > 4_000, "{name}: {}", whole.len());
        for at in (0..whole.len()).step_by(64) {
            let damaged = tempfile::tempdir().unwrap();
            for file in [FILE, "node.db-wal", PROMISED] {
                fs::copy(folder.path().join(file), damaged.path().join(file)).unwrap();
            }
            let mut bytes = whole.clone();
            bytes[at + (at / 64 + position) % 64.min(whole.len() - at)] ^= 1 << (at / 64 % 8);
            fs::write(damaged.path().join(name), bytes).unwrap();
            match TestNode::boot(Files::REAL.storage_in(damaged.path(), StorageKind::Sqlite).unwrap()) {
                Ok(found) => assert_eq!(found.state, expected, "{name}, byte {at}"),
                Err(StorageReadError::Refused(..)) => noticed += 1,
                Err(StorageReadError::Disk(error)) => panic!("{name}, byte {at}: {error}"),
            }
        }
    }
    assert!(noticed > 20, "{noticed}");
}

/// A script must be able to tell this from a disk that cannot be read.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_database_without_its_end_counts_as_damaged() {
    let folder = tempfile::tempdir().unwrap();
    let expected = killed(folder.path());
    let whole = fs::read(folder.path().join(FILE)).unwrap();
    for length in (512..whole.len()).step_by(512) {
        let damaged = tempfile::tempdir().unwrap();
        for file in ["node.db-wal", PROMISED] {
            fs::copy(folder.path().join(file), damaged.path().join(file)).unwrap();
        }
        fs::write(damaged.path().join(FILE), &whole[..length]).unwrap();
        match TestNode::boot(Files::REAL.storage_in(damaged.path(), StorageKind::Sqlite).unwrap()) {
            Ok(found) => assert_eq!(found.state, expected, "{length} bytes"),
            Err(StorageReadError::Refused(why, _)) => assert!(!why.contains("disk I/O error"), "{length} bytes: {why}"),
            Err(StorageReadError::Disk(error)) => panic!("{length} bytes: {error}"),
        }
    }
}

/// After a power failure, `promised` may have an early number. Later frames of the log then show that a damaged flush was acknowledged.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_flipped_bit_is_noticed_after_a_power_failure() {
    for page_bytes in [512, 4_096] {
        let folder = tempfile::tempdir().unwrap();
        let file = |name| folder.path().join(name);
        let boot = |folder: &Path| TestNode::boot(Files::REAL.storage_in(folder, StorageKind::Sqlite).unwrap());
        let pages = format!("PRAGMA page_size = {page_bytes}; PRAGMA journal_mode = WAL");
        rusqlite::Connection::open(file(FILE)).unwrap().execute_batch(&pages).unwrap();
        let mut node = boot(folder.path()).unwrap();
        let mut flush = || {
            node.write(Change::Append(2));
            assert!(node.flush());
            (fs::read(file(PROMISED)).unwrap(), fs::read(file("node.db-wal")).unwrap())
        };
        let [(promised, _), _, _, (_, before_last), (_, whole)] = std::array::from_fn(|_| flush());
        for at in (0..32).chain((32..before_last.len()).step_by(page_bytes + 99)) {
            let (damaged, mut log) = (tempfile::tempdir().unwrap(), whole.clone());
            log[at] ^= 4;
            fs::copy(file(FILE), damaged.path().join(FILE)).unwrap();
            fs::write(damaged.path().join(PROMISED), &promised).unwrap();
            fs::write(damaged.path().join("node.db-wal"), log).unwrap();
            for start in ["first", "second"] {
                let is_refused = matches!(boot(damaged.path()), Err(StorageReadError::Refused(..)));
                assert!(is_refused, "pages of {page_bytes}, byte {at}, {start} start");
            }
        }
    }
}

/// The backup must also leave the proof of the loss in place.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_database_that_has_lost_flushes_is_not_copied() {
    const LOG: &str = "node.db-wal";
    let running = tempfile::tempdir().unwrap();
    let read = |name| fs::read(running.path().join(name)).unwrap();
    let mut node = TestNode::boot(Files::REAL.storage_in(running.path(), StorageKind::Sqlite).unwrap()).unwrap();
    let [(early, _), (_, second), _, _, (promised, whole)] = std::array::from_fn(|_| {
        node.write(Change::Append(2));
        assert!(node.flush());
        (read(PROMISED), read(LOG))
    });
    let mut flipped = whole.clone();
    flipped[second.len() + 99] ^= 4;
    for (case, promised, log, is_whole) in [
        ("a killed process", &promised, &whole[..], true),
        ("an emptied log", &promised, &[], false),
        ("a cut log", &promised, &second, false),
        ("a flipped bit after a power failure", &early, &flipped, false),
    ] {
        let cluster = tempfile::tempdir().unwrap();
        let (config, copies) = (config_in(cluster.path()), config_in(&cluster.path().join("copies")));
        let (store, folder) = (Store::of(&config), config.folder_of(IDENTITY.node));
        fs::create_dir(&folder).unwrap();
        for (name, bytes) in [(FILE, &read(FILE)[..]), (PROMISED, promised), (LOG, log)] {
            fs::write(folder.join(name), bytes).unwrap();
        }
        let copied = store.backup(IDENTITY.node, &copies.folder);
        if is_whole {
            copied.unwrap();
            assert_eq!(State::from(Store::of(&copies).read(IDENTITY.node).unwrap()), node.state);
            continue;
        }
        assert!(copied.is_err_and(|why| why.contains("was acknowledged")), "{case}");
        assert!(!copies.folder_of(IDENTITY.node).exists(), "{case}");
        if log.is_empty() {
            // The database of a young node has even its tables only in the log.
            fs::remove_file(folder.join(PROMISED)).unwrap();
            let copied = store.backup(IDENTITY.node, &copies.folder);
            assert!(copied.is_err_and(|why| why.contains("has no tables")));
            fs::write(folder.join(PROMISED), promised).unwrap();
        }
        let checked = store.read(IDENTITY.node).map(drop);
        assert!(matches!(checked, Err(ReadError::Damaged(_))), "{case}: {checked:?}");
        // The error advises this, as the last resort.
        fs::remove_file(folder.join(PROMISED)).unwrap();
        store.backup(IDENTITY.node, &copies.folder).expect(case);
    }
}

/// If the list of free pages names a page in use, a later write destroys that page. No checksum of a row covers this list.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_damaged_free_list_is_noticed() {
    for has_old_schema in [false, true] {
        let folder = tempfile::tempdir().unwrap();
        let storage = || Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap();
        let mut node = TestNode::boot(storage()).unwrap();
        for change in [Change::Append(255), Change::Append(255), Change::Compact] {
            node.write(change);
            assert!(node.flush());
        }
        drop(node.storage);
        let file = folder.path().join(FILE);
        let connect = || rusqlite::Connection::open(&file).unwrap();
        if has_old_schema {
            // Earlier versions created the view after all tables.
            let view = "SELECT sql FROM sqlite_schema WHERE name = 'committed'";
            let other = connect();
            let view: String = other.query_row(view, [], |row| row.get(0)).unwrap();
            other.execute_batch(&format!("DROP VIEW committed; {view}")).unwrap();
        }
        assert!(storage().read().is_ok());
        // https://sqlite.org/fileformat2.html#the_freelist
        let mut bytes = fs::read(&file).unwrap();
        let number = |at: usize| u32::from_be_bytes(bytes[at..at + 4].try_into().unwrap()) as usize;
        let (first_page, free_pages) = (number(32), number(36));
        assert!(free_pages > 1, "{free_pages}");
        let first_number = (first_page - 1) * (number(16) >> 16) + 8;
        bytes[first_number..first_number + 4].copy_from_slice(&2_u32.to_be_bytes());
        fs::write(&file, bytes).unwrap();
        let read = storage().read();
        let Err(StorageReadError::Refused(why, _)) = read else { panic!("with the old schema: {has_old_schema}") };
        assert!(why.contains("the structure of its database is damaged"), "{why}");
        let check = |row: &rusqlite::Row<'_>| row.get::<_, String>(0);
        let result = connect().query_row("PRAGMA integrity_check", [], check).unwrap();
        assert_eq!(result == "ok", has_old_schema, "other programs: {result}");
    }
}

/// Changes wait while the disk is full or a quota is used up, and are written when there is space.
#[test]
fn flushes_are_retried_while_there_is_no_space() {
    waits_for_space("full", CrashDisk::set_full);
    waits_for_space("over-quota", CrashDisk::set_over_quota);
}

fn waits_for_space(vfs: &str, set_full: fn(&CrashDisk, bool)) {
    let disk = CrashDisk::default();
    crash_vfs::register(vfs, &disk);
    let mut node = TestNode::boot(storage(vfs, &disk)).unwrap();
    node.write(Change::Append(3));
    assert!(node.flush());
    set_full(&disk, true);
    for _ in 0..3 {
        node.write(Change::Append(1));
        assert!(!node.flush());
        assert!(node.storage.out_of_space().is_some());
    }
    set_full(&disk, false);
    assert!(node.flush());
    assert_eq!(node.storage.out_of_space(), None);
    let expected = node.state;
    drop(node.storage);
    assert_eq!(TestNode::boot(storage(vfs, &disk)).unwrap().state, expected);
}

/// SQLite needs 32 KiB for the index that programs share. A node without this space starts all the same, and waits.
#[test]
#[ignore = "needs root: cargo xtask test --only tools"]
fn a_node_starts_on_a_full_disk() {
    let disk = SmallDisk::new(1_024);
    let storage = || Files::REAL.storage_in(disk.path(), StorageKind::Sqlite).unwrap();
    let mut node = TestNode::boot(storage()).unwrap();
    node.write(Change::Append(3));
    assert!(node.flush());
    let expected = node.state;
    drop(node.storage);
    let ballast = disk.fill(0);
    let mut node = TestNode::boot(storage()).unwrap();
    assert_eq!(node.state, expected);
    node.write(Change::Append(1));
    assert!(!node.flush());
    let why = node.storage.out_of_space().unwrap();
    assert!(why.contains("full"), "{why}");
    fs::remove_file(ballast).unwrap();
    assert!(node.flush());
    // Other programs can read the database again.
    assert_eq!(entries(&rusqlite::Connection::open(disk.path().join(FILE)).unwrap()), 4);
}

/// Returns the number of entries that a reader finds.
fn entries(reader: &rusqlite::Connection) -> i64 {
    let count = "SELECT count(*) FROM log";
    reader.query_row(count, [], |row| row.get(0)).unwrap()
}

/// A long transaction of a reader delays neither a start nor a flush.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_node_starts_while_another_program_reads() {
    let folder = tempfile::tempdir().unwrap();
    let storage = || Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap();
    let mut node = TestNode::boot(storage()).unwrap();
    node.write(Change::Append(3));
    assert!(node.flush());
    let reader = rusqlite::Connection::open(folder.path().join(FILE)).unwrap();
    reader.execute_batch("BEGIN").unwrap();
    assert_eq!(entries(&reader), 3);
    for _ in 0..2 {
        node.write(Change::Append(1));
        assert!(node.flush());
        let expected = node.state;
        drop(node.storage);
        node = TestNode::boot(storage()).unwrap();
        assert_eq!(node.state, expected);
    }
    assert_eq!(entries(&reader), 3);
    reader.execute_batch("COMMIT").unwrap();
    assert_eq!(entries(&reader), 5);
}

/// While another program reads, SQLite cannot start its write-ahead log again. A person must learn about it, and get the space back.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_long_log_is_reported_and_emptied() {
    const LONG: u64 = 16 << 20;
    let folder = tempfile::tempdir().unwrap();
    let mut node = TestNode::boot(Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap()).unwrap();
    let reader = rusqlite::Connection::open(folder.path().join(FILE)).unwrap();
    reader.execute_batch("BEGIN").unwrap();
    assert_eq!(entries(&reader), 0);
    let log_bytes = || fs::metadata(folder.path().join("node.db-wal")).unwrap().len();
    let warnings = folder.path().join("warnings");
    let subscriber = tracing_subscriber::fmt().with_writer(fs::File::create(&warnings).unwrap());
    tracing::subscriber::with_default(subscriber.finish(), || {
        let since = Instant::now();
        while log_bytes() < LONG {
            assert!(since.elapsed() < Duration::from_secs(300), "the log does not grow");
            node.write(Change::Append(255));
            assert!(node.flush());
        }
        // The length is checked from time to time.
        let mut flush_some = || {
            for _ in 0..128 {
                node.write(Change::Vote);
                assert!(node.flush());
            }
        };
        flush_some();
        assert!(log_bytes() >= LONG);
        reader.execute_batch("COMMIT").unwrap();
        flush_some();
        assert!(log_bytes() < LONG, "{}", log_bytes());
    });
    let warnings = fs::read_to_string(warnings).unwrap();
    assert_eq!(warnings.matches("another program keeps reading").count(), 1, "{warnings}");
}

/// Another program that writes to the database delays the node, but breaks nothing.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn flushes_are_retried_while_another_program_writes() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = TestNode::boot(Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap()).unwrap();
    node.write(Change::Append(1));
    assert!(node.flush());
    let other = rusqlite::Connection::open(folder.path().join(FILE)).unwrap();
    other.execute_batch("BEGIN IMMEDIATE").unwrap();
    node.write(Change::Append(1));
    assert!(!node.flush());
    let why = node.storage.out_of_space().unwrap();
    assert!(why.contains("another program"), "{why}");
    other.execute_batch("COMMIT").unwrap();
    assert!(node.flush());
}

/// The data is intact, so the reason must not sound like damage or a full disk.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_database_that_another_program_has_locked_is_not_called_damaged() {
    let folder = tempfile::tempdir().unwrap();
    let storage = || Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap();
    let mut node = TestNode::boot(storage()).unwrap();
    node.write(Change::Append(1));
    assert!(node.flush());
    let expected = node.state;
    drop(node.storage);
    let other = rusqlite::Connection::open(folder.path().join(FILE)).unwrap();
    other.execute_batch("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE; COMMIT").unwrap();
    let Err(StorageReadError::Disk(error)) = storage().read() else { panic!("the system refuses") };
    assert_eq!(error.message_for("the system"), "the system refused to open the database: database is locked");
    drop(other);
    assert_eq!(TestNode::boot(storage()).unwrap().state, expected);
}

/// Any SQLite tool can read the committed operations, also while the node runs.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_person_can_read_the_committed_operations() {
    let folder = tempfile::tempdir().unwrap();
    let mut node = TestNode::boot(Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap()).unwrap();
    node.write(Change::Append(3));
    assert!(node.flush());
    node.storage.applied(raft_core::LogIndex(2));
    let person = rusqlite::Connection::open(folder.path().join(FILE)).unwrap();
    let mut rows = person.prepare("SELECT log_index, term, data FROM committed").unwrap();
    let rows: Vec<(i64, i64, String)> =
        rows.query_map([], |row| Ok((row.get(0)?, row.get(1)?, row.get(2)?))).unwrap().map(Result::unwrap).collect();
    let [(1, 1, _), (2, 1, second)] = &rows[..] else { panic!("{rows:?}") };
    let data: serde_json::Value = serde_json::from_str(second).unwrap();
    assert_eq!(data["Write"]["write"]["CreateQueue"]["label"], 1, "{data}");
}
