//! Tests that log files notice when they have lost acknowledged data at their end.

use std::fs;
use std::path::Path;

use node::protocol::Remedy;
use node::storage::{Storage, StorageReadError};
use server::config::StorageKind;
use server::files::Files;
use server::store::{ReadError, Store};

use crate::node::{Change, IDENTITY, State, TestNode};
use crate::storages::config_in;

fn boot(folder: &Path) -> Result<TestNode<Box<dyn Storage>>, StorageReadError> {
    fs::create_dir_all(folder).unwrap();
    TestNode::boot(Files::REAL.storage_in(folder, StorageKind::Log).unwrap())
}

fn write(folder: &Path, changes: impl IntoIterator<Item = Change>) -> State {
    let mut node = boot(folder).unwrap();
    for change in changes {
        node.write(change);
        assert!(node.flush());
    }
    node.state
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_file_that_is_cut_or_overwritten_anywhere_is_complete_or_damaged() {
    let cluster = tempfile::tempdir().unwrap();
    let config = config_in(cluster.path());
    let (folder, store) = (config.folder_of(IDENTITY.node), Store::of(&config));
    let expected = write(&folder, [Change::Append(2), Change::Vote, Change::Append(1)]);
    let (log, flushed) = (folder.join("first.wal"), folder.join("flushed"));
    let (whole, counter) = (fs::read(&log).unwrap(), fs::read(&flushed).unwrap());
    let mut refused = 0;
    for (kept, is_cut) in (1..=whole.len()).flat_map(|kept| [(kept, true), (kept, false)]) {
        let mut bytes = whole[..kept].to_vec();
        bytes.resize(if is_cut { kept } else { whole.len() }, 0);
        fs::write(&log, bytes).unwrap();
        fs::write(&flushed, &counter).unwrap();
        let (read, copies) = (store.read(IDENTITY.node), tempfile::tempdir().unwrap());
        let copied = store.backup(IDENTITY.node, copies.path());
        match boot(&folder) {
            Ok(node) => assert!(node.state == expected && read.is_ok() && copied.is_ok(), "{kept} bytes"),
            Err(error) => {
                assert!(matches!(error, StorageReadError::Refused(_, Remedy::Wipe)), "{error:?}");
                assert!(matches!(read, Err(ReadError::Damaged(_))) && copied.is_err(), "{kept} bytes");
                refused += 1;
            }
        }
    }
    assert!(refused > 0);
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_file_from_before_the_last_snapshot_is_refused() {
    let folder = tempfile::tempdir().unwrap();
    let [first, second] = ["first.wal", "second.wal"].map(|name| folder.path().join(name));
    write(folder.path(), [Change::Append(9)]);
    let earlier = fs::read(&first).unwrap();
    write(folder.path(), [Change::Compact, Change::Append(1)]);
    fs::write(first, earlier).unwrap();
    fs::remove_file(second).unwrap();
    assert!(boot(folder.path()).is_err());
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn the_generations_can_start_again() {
    let folder = tempfile::tempdir().unwrap();
    for _ in 0..3 {
        let expected = write(folder.path(), [Change::Append(9), Change::Compact].repeat(100));
        assert_eq!(boot(folder.path()).unwrap().state, expected);
    }
    write(folder.path(), [Change::Append(9)]);
    for name in ["first.wal", "second.wal"] {
        let bytes = fs::read(folder.path().join(name)).unwrap();
        fs::write(folder.path().join(name), &bytes[..bytes.len().saturating_sub(40)]).unwrap();
    }
    assert!(boot(folder.path()).is_err());
}

/// Earlier versions wrote no file `flushed`, and a person could delete the log files to get an empty node.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn each_kind_of_file_can_be_missing() {
    let folder = tempfile::tempdir().unwrap();
    let expected = write(folder.path(), [Change::Append(99)]);
    fs::remove_file(folder.path().join("flushed")).unwrap();
    assert_eq!(boot(folder.path()).unwrap().state, expected);
    fs::remove_file(folder.path().join("first.wal")).unwrap();
    let expected = write(folder.path(), [Change::Append(1)]);
    assert_eq!(expected.log.len(), 1);
    assert_eq!(boot(folder.path()).unwrap().state, expected);
}
