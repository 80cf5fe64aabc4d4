//! Interrupts conversions, backups and restores at every step, by a power failure and by a full disk.

use std::path::Path;

use crash_vfs::CrashDisk;
use raft_core::{NodeId, Term};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt as _, SeedableRng as _};
use server::config::{ClusterConfig, StorageKind};
use server::files::Files;
use server::store::Store;

use crate::faulty_disk::FaultyDisk;
use crate::node::{Change, IDENTITY, State, TestNode};
use crate::storages::{KINDS, config_in};

const NODE: NodeId = IDENTITY.node;

pub(crate) fn config(folder: &str, storage: StorageKind) -> ClusterConfig {
    ClusterConfig { storage, ..config_in(Path::new(folder)) }
}

/// Lets the node write and kills it, so that a part of a database is only in its write-ahead log. Returns everything that it has stored.
pub(crate) fn run_node(disk: &FaultyDisk, config: &ClusterConfig) -> State {
    let store = Store { files: Files(disk), config };
    let folder = store.config.folder_of(NODE);
    store.files.make_private(&folder).unwrap();
    store.files.0.lock(&folder.join("lock")).unwrap();
    let mut node = TestNode::boot(store.files.storage_in(&folder, store.config.storage).unwrap()).unwrap();
    for change in [Change::Vote, Change::Append(4), Change::Compact, Change::Append(2)] {
        node.write(change);
        assert!(node.flush());
    }
    std::mem::forget(node.storage);
    disk.0.end_process();
    node.state
}

/// Runs `work` on a disk. Calls `check` with everything that a fault can leave on the disk, and with whether the work has reported success.
pub(crate) fn at_every_step(
    disk: &FaultyDisk,
    config: &ClusterConfig,
    work: impl Fn(Store<'_>) -> bool,
    mut check: impl FnMut(Store<'_>, bool),
) {
    let store = Store { files: Files(disk), config };
    let (start, mut rng) = (disk.0.steps().len(), ChaCha8Rng::seed_from_u64(1));
    assert!(work(store));
    let steps = disk.0.steps();
    assert!(steps.len() > start + 10);
    let before = CrashDisk::after_crash(&steps[..start], || true);
    for done in start..=steps.len() {
        println!("{}: after step {done}, {:.80}", disk.1, format!("{:?}", steps[done - 1]));
        for kept in [0.0, 0.5, 1.0] {
            disk.0.become_like(&CrashDisk::after_crash(&steps[..done], || rng.random_bool(kept)));
            check(store, done == steps.len());
        }
        disk.0.become_like(&before);
        disk.0.fill_after(done - start);
        let is_done = work(store);
        disk.0.set_full(false);
        check(store, is_done);
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_conversion_loses_nothing() {
    for [from, to] in [KINDS, [KINDS[1], KINDS[0]]] {
        let (disk, config) = (FaultyDisk::new(format!("convert-{from}")), config("/data", from));
        let expected = run_node(&disk, &config);
        at_every_step(
            &disk,
            &config,
            |store| store.convert(NODE, to).is_ok(),
            |store, is_done| {
                match store.read(NODE).map_err(String::from) {
                    Ok(found) => assert!((found.storage == to || !is_done) && State::from(found) == expected),
                    Err(why) => {
                        assert!(!is_done && why.contains("run it again"), "{why}");
                    }
                }
                // The person tries again, or goes back.
                let left = CrashDisk::default();
                left.become_like(&disk.0);
                for next in KINDS {
                    disk.0.become_like(&left);
                    store.convert(NODE, next).unwrap();
                    let found = store.read(NODE).unwrap();
                    assert_eq!((found.storage, State::from(found)), (next, expected.clone()));
                }
            },
        );
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_backup_is_complete_or_missing() {
    for kind in KINDS {
        let (disk, copies, config) =
            (FaultyDisk::new(format!("backup-{kind}")), config("/copies/monday", kind), config("/data", kind));
        let expected = run_node(&disk, &config);
        let backup = |store: Store<'_>| store.backup(NODE, &copies.folder).is_ok();
        at_every_step(&disk, &config, backup, |store, is_done| {
            if store.files.0.length(&copies.folder_of(NODE)).is_none() {
                assert!(!is_done && backup(store));
            }
            for config in [&config, &copies] {
                assert_eq!(State::from(Store { config, ..store }.read(NODE).unwrap()), expected);
            }
        });
    }
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn a_restore_of_databases_mixes_no_two_times() {
    interrupt_restore(StorageKind::Sqlite);
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_restore_of_log_files_mixes_no_two_times() {
    interrupt_restore(StorageKind::Log);
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_spare_folder_stays_one_after_an_interrupted_restore() {
    let (disk, original) = (FaultyDisk::new("drill".to_owned()), config("/data", StorageKind::Log));
    let (store, copies) = (Store { files: Files(&disk), config: &original }, Path::new("/copies"));
    run_node(&disk, &original);
    store.backup(NODE, copies).unwrap();
    let (copy, _) = store.latest_copy(copies).unwrap();
    let restore = |store: Store<'_>| store.restore(&[NODE], copies, None).is_ok();
    assert!(restore(store) && !store.is_repeated(&copy));
    at_every_step(&disk, &config("/spare", StorageKind::Log), restore, |store, is_done| {
        assert!(is_done || restore(store));
        assert!(store.is_repeated(&copy));
    });
}

/// Checks that no node starts with old data while another starts with restored data, and that the old data stays whole.
fn interrupt_restore(kind: StorageKind) {
    let (disk, config) = (FaultyDisk::new(format!("restore-{kind}")), config("/data", kind));
    let (store, copies) = (Store { files: Files(&disk), config: &config }, Path::new("/copies"));
    let mut restored = run_node(&disk, &config);
    store.backup(NODE, copies).unwrap();
    let elsewhere = self::config("/elsewhere", kind);
    let elsewhere = Store { config: &elsewhere, ..store };
    let epoch = elsewhere.restore(&[NodeId(3)], copies, None).unwrap().epoch;
    let term = Term(epoch << 32);
    (restored.hard_state.term, restored.hard_state.voted_for) = (term, None);
    restored.log.iter_mut().for_each(|entry| entry.term = term);
    restored.snapshot.as_mut().unwrap().last_included_term = term;
    let old = run_node(&disk, &config);
    let nodes = [NodeId(1), NODE];
    let restore = |store: Store<'_>| store.restore(&nodes, copies, Some(epoch)).is_ok();
    at_every_step(&disk, &config, restore, |store, is_done| {
        let read = || nodes.map(|node| store.read(node).map(State::from).map_err(String::from));
        match read() {
            [first, Ok(second)] if second == old => assert!(first.is_err()),
            [first, second] => {
                assert!(first.is_err() || first.as_ref() == Ok(&restored));
                assert!(second.as_ref() == Ok(&restored) || second.unwrap_err().contains("run it again"));
            }
        }
        assert!(is_done || restore(store));
        assert_eq!(read(), [Ok(restored.clone()), Ok(restored.clone())]);
        let replaced = store.files.storage_in(&config.folder_of(NODE).join("replaced-1"), kind);
        assert_eq!(TestNode::boot(replaced.unwrap()).unwrap().state, old);
    });
}
