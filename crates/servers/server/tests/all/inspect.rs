//! Tests that a reader without the lock finds the last flush, and calls no entry committed that is not.

use std::fs;
use std::thread;
use std::time::Duration;

use raft_core::{LogIndex, NodeId};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt as _, SeedableRng as _};
use serde_json::json;
use server::activity::state_file;
use server::config::{ClusterConfig, StorageKind};
use server::files::Files;
use server::store::Store;

use crate::node::{Change, IDENTITY, State, TestNode};
use crate::storages::{KINDS, config_in};

const NODE: NodeId = IDENTITY.node;

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_reader_finds_what_the_running_node_has_flushed_and_applied() {
    for (storage, seed) in KINDS.into_iter().cycle().zip(0..sweep::size(2, 40)) {
        let (folder, mut rng) = (tempfile::tempdir().unwrap(), ChaCha8Rng::seed_from_u64(seed));
        let config = ClusterConfig { storage, ..config_in(folder.path()) };
        let opened = Files::REAL.open(&config.folder_of(NODE), NODE, storage).unwrap();
        let (mut node, mut applied) = (TestNode::boot(opened.disk).unwrap(), 0);
        for _ in 0..40 {
            node.write(Change::drawn(&mut rng));
            node.write(Change::Append(1));
            assert!(node.flush());
            let snapshot = node.state.snapshot.as_ref();
            let first = snapshot.map_or(0, |snapshot| snapshot.last_included_index.0);
            let last = first + node.state.log.len() as u64;
            if applied > last || rng.random() {
                applied = rng.random_range(0..=last);
                node.storage.applied(LogIndex(applied));
            }
            let found = Store::of(&config).inspect(NODE).unwrap();
            assert_eq!(found.committed.0, applied.max(first), "{storage}, seed {seed}");
            assert_eq!(State::from(found), node.state);
        }
    }
}

/// A person can put back a folder with entries that a later leader has replaced.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_state_file_proves_only_entries_that_the_leader_of_its_term_had() {
    let folder = tempfile::tempdir().unwrap();
    let config = config_in(folder.path());
    let opened = Files::REAL.open(&config.folder_of(NODE), NODE, StorageKind::Log).unwrap();
    let mut node = TestNode::boot(opened.disk).unwrap();
    // Entries 1 to 3 are of term 1, and entries 4 and 5 of term 2.
    for change in [Change::Append(3), Change::Vote, Change::Append(2)] {
        node.write(change);
    }
    assert!(node.flush());
    fs::create_dir(folder.path().join("state")).unwrap();
    for (term, commit_index, proven) in [(2, 4, 4), (2, 9, 5), (1, 5, 3), (3, 5, 0)] {
        let state = json!({
            "id": NODE, "role": raft_core::Role::Follower, "term": term, "last_index": 9,
            "commit_index": commit_index, "last_applied": commit_index,
        });
        fs::write(state_file(folder.path(), NODE), state.to_string()).unwrap();
        assert_eq!(Store::of(&config).inspect(NODE).unwrap().committed.0, proven, "{state}");
    }
}

/// The first reader of a database locks it while it reads the write-ahead log.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_node_that_starts_waits_for_a_short_lock_on_its_database() {
    let folder = tempfile::tempdir().unwrap();
    let boot = || TestNode::boot(Files::REAL.storage_in(folder.path(), StorageKind::Sqlite).unwrap());
    drop(boot().unwrap());
    let reader = rusqlite::Connection::open(folder.path().join(server::sqlite::FILE)).unwrap();
    reader.execute_batch("PRAGMA locking_mode = EXCLUSIVE; BEGIN EXCLUSIVE").unwrap();
    thread::scope(|scope| {
        scope.spawn(move || {
            // Longer than a node that runs would wait.
            thread::sleep(Duration::from_millis(200));
            drop(reader);
        });
        boot().unwrap();
    });
}
