//! Tests the thread of the checkpoints on a disk that fails.

use std::thread;
use std::time::{Duration, Instant};

use crash_vfs::{CrashDisk, Operation, Step};
use node::storage::Storage;
use raft_core::LogIndex;
use rand::rngs::ChaCha8Rng;
use rand::{RngExt as _, SeedableRng as _};
use rusqlite::{Connection, OpenFlags};

use crate::faulty_disk::FaultyDisk;
use crate::node::{Change, State, TestNode};
use crate::sqlite::storage;

/// The number of flushes after which a checkpoint starts.
pub(crate) const FLUSHES: usize = 256;

const DATABASE: &str = "/cluster/node-2/node.db";
const LOG: &str = "/cluster/node-2/node.db-wal";

type Node = TestNode<Box<dyn Storage>>;

pub(crate) fn wait_for(mut condition: impl FnMut() -> bool) {
    let since = Instant::now();
    while !condition() {
        assert!(since.elapsed() < Duration::from_secs(60));
        thread::sleep(Duration::from_millis(20));
    }
}

fn append(node: &mut Node, entries: usize) {
    for _ in 0..entries {
        node.write(Change::Append(1));
        assert!(node.flush());
    }
}

/// Writes an entry. Reports whether it is acknowledged; otherwise the state of the node stays as it was.
fn try_to_append(node: &mut Node) -> bool {
    node.write(Change::Append(1));
    let is_flushed = node.storage.flush().is_ok();
    if !is_flushed {
        node.state.log.pop();
    }
    is_flushed
}

/// Returns a node whose thread has moved a part of the log. SQLite does not flush the database then, and never moves that part again.
fn after_partial_checkpoint(FaultyDisk(disk, vfs): &FaultyDisk) -> Node {
    let mut node = TestNode::boot(storage(vfs, disk)).unwrap();
    append(&mut node, FLUSHES - 9);
    let reader = Connection::open_with_flags_and_vfs(DATABASE, OpenFlags::default(), vfs.as_str()).unwrap();
    reader.execute_batch("BEGIN").unwrap();
    reader.query_row("SELECT count(*) FROM log", [], |_| Ok(())).unwrap();
    let before = disk.steps().len();
    append(&mut node, 9);
    wait_for(|| disk.checkpoints() > 0);
    let steps = disk.steps().split_off(before);
    assert!(steps.iter().any(|step| matches!(step, Step::Write { file, .. } if file == DATABASE)));
    assert!(!steps.iter().any(|step| matches!(step, Step::Flush { file } if file == DATABASE)));
    node
}

/// Checks that a node finds all acknowledged entries after a power failure.
fn assert_survives(FaultyDisk(disk, vfs): &FaultyDisk, crashed: &CrashDisk, acknowledged: &State) {
    disk.become_like(crashed);
    let found = TestNode::boot(storage(vfs, disk)).unwrap().state;
    assert!(found.log.starts_with(&acknowledged.log));
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_failed_checkpoint_fails_the_next_flush_and_loses_nothing() {
    let failures = [(Operation::Flush, true), (Operation::Flush, false), (Operation::Write, true)];
    for (operation, writes_again) in failures {
        let faulty = FaultyDisk::new(format!("checkpoint-{operation:?}-{writes_again}"));
        let (disk, mut node) = (faulty.0.clone(), after_partial_checkpoint(&faulty));
        disk.fail_next(operation, DATABASE);
        append(&mut node, FLUSHES - 1);
        // The next flush starts the checkpoint, or a later one if the thread has not reported yet.
        wait_for(|| !disk.will_fail() || !try_to_append(&mut node));
        assert!(!disk.will_fail());
        if writes_again {
            wait_for(|| !try_to_append(&mut node));
            assert!(node.storage.flush().is_err(), "a retry proves nothing");
        }
        // The node ends, starts again from the cache of the system, and empties its log. Then the power fails.
        drop(node.storage);
        let mut again = TestNode::boot(storage(&faulty.1, &disk)).unwrap();
        append(&mut again, 1);
        drop(again);
        assert_eq!(disk.length(LOG), None);
        assert_survives(&faulty, &CrashDisk::after_crash(&disk.steps(), || false), &node.state);
    }
}

/// This write can flush the header of the log, and the system reports an error only once.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn an_error_while_the_applied_entry_is_stored_fails_the_next_flush() {
    let FaultyDisk(disk, vfs) = FaultyDisk::new("applied-fails".to_owned());
    let mut node = TestNode::boot(storage(&vfs, &disk)).unwrap();
    append(&mut node, 1);
    disk.fail_next(Operation::Write, LOG);
    node.storage.applied(LogIndex(1));
    assert!(!disk.will_fail() && !try_to_append(&mut node));
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_checkpoint_without_space_is_repeated_later() {
    let faulty = FaultyDisk::new("checkpoint-full".to_owned());
    let FaultyDisk(disk, vfs) = &faulty;
    let mut node = TestNode::boot(storage(vfs, disk)).unwrap();
    append(&mut node, FLUSHES - 2);
    let before = disk.steps().len();
    append(&mut node, 1);
    // The disk becomes full after the next flush, within the checkpoint.
    disk.fill_after(disk.steps().len() - before + 20);
    append(&mut node, 1);
    wait_for(|| disk.checkpoints() > 0);
    assert!(!disk.write(DATABASE, 0, &[]));
    disk.set_full(false);
    append(&mut node, 2 * FLUSHES);
    drop(node.storage);
    assert_survives(&faulty, &CrashDisk::after_crash(&disk.steps(), || false), &node.state);
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_power_failure_while_the_thread_works_beside_the_node_loses_nothing() {
    let faulty = FaultyDisk::new("checkpoint-beside".to_owned());
    let (disk, mut node) = (faulty.0.clone(), after_partial_checkpoint(&faulty));
    append(&mut node, FLUSHES - 1);
    let mut states = Vec::new();
    for _ in 0..20 {
        states.push((disk.steps().len(), node.state.clone()));
        append(&mut node, 1);
    }
    wait_for(|| disk.checkpoints() > 1 || !try_to_append(&mut node));
    drop(node.storage);
    let (steps, mut rng) = (disk.steps(), ChaCha8Rng::seed_from_u64(1));
    for _ in 0..60 {
        let crash = rng.random_range(states[0].0..=steps.len());
        let (_, acknowledged) = states.iter().rfind(|(done, _)| *done <= crash).unwrap();
        let crashed = CrashDisk::after_crash(&steps[..crash], || rng.random_bool(0.5));
        assert_survives(&faulty, &crashed, acknowledged);
    }
}
