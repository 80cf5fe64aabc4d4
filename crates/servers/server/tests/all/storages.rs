//! Tests that every kind of storage does what the run loop needs.

use std::fs;
use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;
use std::time::{Duration, Instant};

use node::storage::Storage;
use node::wal::{HEADER_BYTES, RECORD_HEAD_BYTES};
use raft_core::NodeId;
use rand::SeedableRng as _;
use rand::rngs::ChaCha8Rng;
use server::config::{ClusterConfig, Encryption, StorageKind, new_cluster_toml};
use server::files::Files;
use server::store::{ReadError, Store};
use tempfile::TempDir;

use crate::node::{Change, IDENTITY, State, TestNode};

pub(crate) const KINDS: [StorageKind; 2] = [StorageKind::Sqlite, StorageKind::Log];

/// A small disk. It is unmounted when this value is dropped.
pub(crate) struct SmallDisk(TempDir);

impl SmallDisk {
    /// Mounts a disk.
    pub(crate) fn new(kibibytes: u32) -> SmallDisk {
        let folder = tempfile::tempdir().unwrap();
        let size = format!("size={kibibytes}k");
        let mut mount = Command::new("mount");
        mount.args(["-t", "tmpfs", "-o", &size, "tmpfs"]).arg(folder.path());
        assert!(works(&mut mount), "only root can mount a small disk");
        SmallDisk(folder)
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    /// Fills the disk up to this number of free bytes. Returns the file to delete for more space.
    pub(crate) fn fill(&self, free: u64) -> PathBuf {
        let path = self.path().join("ballast");
        let mut file = fs::File::create(&path).unwrap();
        while file.write_all(&[1; 4_096]).is_ok() {}
        let bytes = file.metadata().unwrap().len();
        file.set_len(bytes.saturating_sub(free)).unwrap();
        path
    }
}

impl Drop for SmallDisk {
    fn drop(&mut self) {
        works(Command::new("umount").arg("--lazy").arg(self.path()));
    }
}

/// Reports whether a command exists and succeeds within a minute.
fn works(command: &mut Command) -> bool {
    let Ok(mut child) = command.stderr(Stdio::null()).spawn() else {
        return false;
    };
    let since = Instant::now();
    while matches!(child.try_wait(), Ok(None)) && since.elapsed() < Duration::from_secs(60) {
        thread::sleep(Duration::from_millis(5));
    }
    let _ = child.kill();
    child.wait().is_ok_and(|status| status.success())
}

/// Returns the configuration of a cluster with three nodes in this folder.
pub(crate) fn config_in(folder: &Path) -> ClusterConfig {
    let addresses: Vec<_> = (1..=3).map(|port| ("127.0.0.1".to_owned(), port)).collect();
    let text = new_cluster_toml(&addresses, 1, StorageKind::Log, Encryption::Off).unwrap();
    ClusterConfig::parse(&text, folder).unwrap()
}

/// Returns the kind of storage of the node, and everything that is in it.
fn stored(config: &ClusterConfig) -> (StorageKind, State) {
    let found = Store::of(config).read(IDENTITY.node).unwrap();
    (found.storage, found.into())
}

/// Writes entries, a vote and a snapshot. Returns everything that is stored.
fn write_some(config: &ClusterConfig, kind: StorageKind) -> State {
    let folder = config.folder_of(IDENTITY.node);
    fs::create_dir_all(&folder).unwrap();
    let mut node = boot(&folder, kind);
    for change in [Change::Append(255), Change::Compact, Change::Append(255), Change::Vote] {
        node.write(change);
        assert!(node.flush());
    }
    node.state
}

fn boot(folder: &Path, kind: StorageKind) -> TestNode<Box<dyn Storage>> {
    TestNode::boot(Files::REAL.storage_in(folder, kind).unwrap()).unwrap()
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn an_empty_folder_is_an_empty_log() {
    for kind in KINDS {
        let folder = tempfile::tempdir().unwrap();
        assert_eq!(boot(folder.path(), kind).state, State::default());
        assert_eq!(boot(folder.path(), kind).state, State::default(), "{kind}: second boot");
    }
}

/// The next boot finds entries, votes, overwritten entries and snapshots, written in any order.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn the_next_boot_finds_everything_that_was_flushed() {
    for kind in KINDS {
        for seed in 0..12 {
            let folder = tempfile::tempdir().unwrap();
            let mut rng = ChaCha8Rng::seed_from_u64(seed);
            let mut expected = State::default();
            for boots in 0..4 {
                let mut node = boot(folder.path(), kind);
                assert_eq!(node.state, expected, "{kind}, seed {seed}, boot {boots}");
                for _ in 0..12 {
                    node.write(Change::drawn(&mut rng));
                    if rand::RngExt::random(&mut rng) {
                        assert!(node.flush());
                    }
                }
                assert!(node.flush());
                expected = node.state;
            }
        }
    }
}

/// The error has the reason of the system.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_path_that_is_not_a_folder_is_refused() {
    for kind in KINDS {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("file");
        fs::write(&file, "").unwrap();
        let why = Files::REAL.storage_in(&file, kind).err().expect("a file cannot contain files");
        assert!(why.contains("Not a directory"), "{why}");
    }
}

/// `ftq store check` must not call data damaged that belongs to another node.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn only_lost_data_counts_as_damaged() {
    let folder = tempfile::tempdir().unwrap();
    let config = config_in(folder.path());
    let read = |node, change: &dyn Fn(&mut Vec<u8>)| {
        let folder = config.folder_of(node);
        fs::create_dir_all(&folder).unwrap();
        let mut written = boot(&folder, StorageKind::Log);
        written.write(Change::Append(3));
        assert!(written.flush());
        let log = folder.join("first.wal");
        let mut bytes = fs::read(&log).unwrap();
        change(&mut bytes);
        fs::write(&log, bytes).unwrap();
        Store::of(&config).read(node).map(|state| state.log.len())
    };
    assert_eq!(read(IDENTITY.node, &|_| ()), Ok(3));
    let why = "Node 3: the write-ahead log cannot be used: it belongs to Node 2, and this is Node 3";
    assert_eq!(read(NodeId(3), &|_| ()), Err(ReadError::Unavailable(why.to_owned())));
    let flip = |bytes: &mut Vec<u8>| bytes[HEADER_BYTES + RECORD_HEAD_BYTES] ^= 1;
    let damaged = read(IDENTITY.node, &flip);
    assert!(matches!(&damaged, Err(ReadError::Damaged(_))), "{damaged:?}");
}

/// SQLite needs space for the data twice: in the write-ahead log, and then in the database. The second part must not be missing.
#[test]
#[ignore = "needs root: cargo xtask test --only tools"]
fn a_conversion_without_enough_space_keeps_the_old_data() {
    let disk = SmallDisk::new(1_024);
    let config = config_in(disk.path());
    let expected = write_some(&config, StorageKind::Log);
    let mut refused = 0;
    for free in (0..1 << 20).step_by(16 << 10) {
        let ballast = disk.fill(free);
        let converted = Store::of(&config).convert(IDENTITY.node, StorageKind::Sqlite);
        fs::remove_file(ballast).unwrap();
        let Err(why) = converted else { break };
        assert_eq!(stored(&config), (StorageKind::Log, expected.clone()), "{free} bytes: {why}");
        refused += 1;
    }
    assert_eq!(stored(&config), (StorageKind::Sqlite, expected));
    assert!(refused > 5, "{refused}");
}

/// A conversion can end while it deletes the old files. The next one can have the same direction or the other.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_partly_deleted_storage_never_replaces_the_other() {
    for next in KINDS {
        let folder = tempfile::tempdir().unwrap();
        let config = config_in(folder.path());
        let expected = write_some(&config, StorageKind::Sqlite);
        let database = config.folder_of(IDENTITY.node).join("node.db");
        let bytes = fs::read(&database).unwrap();
        assert_eq!(Store::of(&config).convert(IDENTITY.node, StorageKind::Log), Ok(true));
        // The database is deleted last.
        fs::write(&database, bytes).unwrap();
        assert_eq!(Store::of(&config).convert(IDENTITY.node, next), Ok(true));
        assert_eq!(stored(&config), (next, expected));
    }
}

/// The node changes between its two files all the time.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_copy_of_a_running_node_has_everything_that_was_flushed_before() {
    for kind in KINDS {
        let folder = tempfile::tempdir().unwrap();
        let (config, copies) = (config_in(folder.path()), config_in(&folder.path().join("copies")));
        write_some(&config, kind);
        let lock = fs::File::create(config.folder_of(IDENTITY.node).join("lock")).unwrap();
        lock.lock().unwrap();
        let (flushed, terms) = std::sync::mpsc::sync_channel(0);
        thread::scope(|scope| {
            scope.spawn(|| {
                let (mut node, flushed) = (boot(&config.folder_of(IDENTITY.node), kind), flushed);
                for _ in 0..40 {
                    flushed.send(node.state.hard_state.term).unwrap();
                    for change in [Change::Append(9), Change::Compact, Change::Vote].repeat(4) {
                        node.write(change);
                        assert!(node.flush());
                    }
                }
            });
            for term in terms {
                Store::of(&config).backup(IDENTITY.node, &copies.folder).unwrap();
                assert!(stored(&copies).1.hard_state.term >= term, "{kind}");
                fs::remove_dir_all(&copies.folder).unwrap();
            }
        });
    }
}

/// A transfer of the backup to another machine was interrupted.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_copy_without_its_end_is_refused() {
    for kind in KINDS {
        let folder = tempfile::tempdir().unwrap();
        let (config, copies) = (config_in(folder.path()), config_in(&folder.path().join("copies")));
        write_some(&config, kind);
        let file = Store::of(&config).backup(IDENTITY.node, &copies.folder).unwrap();
        let whole = fs::read(&file).unwrap();
        for length in (1..whole.len()).step_by(499) {
            fs::write(&file, &whole[..length]).unwrap();
            assert!(
                Store::of(&config).restore(&[IDENTITY.node], &copies.folder, None).is_err(),
                "{kind}: {length} bytes"
            );
        }
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn an_epoch_belongs_to_one_restore_of_one_backup() {
    let folder = tempfile::tempdir().unwrap();
    let config = config_in(folder.path());
    let [monday, tuesday] = ["monday", "tuesday"].map(|day| {
        write_some(&config, StorageKind::Log);
        Store::of(&config).backup(IDENTITY.node, &folder.path().join(day)).unwrap();
        folder.path().join(day)
    });
    let on_new_disk = |from: &Path, epoch| {
        let disk = tempfile::tempdir().unwrap();
        Store::of(&config_in(disk.path())).restore(&[NodeId(1)], from, epoch).map(|restored| restored.epoch)
    };
    let epoch = on_new_disk(&monday, None).unwrap();
    assert!((0..4).any(|_| on_new_disk(&monday, None).unwrap() != epoch));
    assert_eq!(on_new_disk(&monday, Some(epoch)), Ok(epoch));
    assert!(on_new_disk(&tuesday, Some(epoch)).unwrap_err().contains("does not belong to this backup"));
    let join = || Store::of(&config).restore(&[IDENTITY.node], &monday, Some(epoch));
    join().unwrap();
    write_some(&config, StorageKind::Log);
    assert!(join().unwrap_err().contains("must not go back in time alone"));
    fs::rename(config.folder_of(IDENTITY.node), monday.join("node-3")).unwrap();
    assert!(on_new_disk(&monday, None).unwrap_err().contains("different clusters or epochs"));
}

/// Four new nodes of seven could elect a leader without any data.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn added_members_are_noticed_before_they_start() {
    let folder = tempfile::tempdir().unwrap();
    let mut config = config_in(folder.path());
    write_some(&config, StorageKind::Log);
    assert_eq!(Store::of(&config).check_members(), Ok(()));
    config.nodes.push(config.nodes[0].clone());
    config.nodes[3].id = NodeId(4);
    assert!(Store::of(&config).check_members().unwrap_err().contains("a cluster of 3"));
}
