//! Tests which log a recovery chooses or merges, and that it and a node's own repair can be interrupted at every step.

use std::path::Path;

use crash_vfs::CrashDisk;
use ftqueue::Command;
use node::Epoch;
use node::wal::{Identity, RECORD_MAGIC, RECORD_SNAPSHOT_BYTES_MAX, Writer};
use raft_core::{Configuration, Entry, HardState, LogIndex, NodeId, Payload, Snapshot, Standing, Term};
use rand::rngs::ChaCha8Rng;
use rand::{RngExt as _, SeedableRng as _};
use server::config::{ClusterConfig, StorageKind};
use server::files::Files;
use server::store::{Condition, RecoveryPlan, Store, Survey};

use crate::faulty_disk::FaultyDisk;
use crate::interrupted::{at_every_step, config, run_node};
use crate::node::{IDENTITY, State, TestNode};
use crate::storages::KINDS;

const NODES: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

fn entry(term: u64, nonce: u64) -> Entry<Command> {
    Entry { term: Term(term), payload: Payload::Command(Command::OpenSession { nonce }) }
}

/// Returns a log of three terms, each of which starts with a no-op.
fn log() -> Vec<Entry<Command>> {
    let mut log: Vec<_> = (0..24).map(|number| entry(1 + number / 8, number)).collect();
    log.iter_mut().step_by(8).for_each(|entry| entry.payload = Payload::NoOp);
    log
}

/// A log file, written as its node writes it.
struct LogFile {
    writer: Writer,
    bytes: Vec<u8>,
    term: Term,
}

impl LogFile {
    fn new(node: u8) -> LogFile {
        LogFile {
            writer: Writer::new(Identity::new(NodeId(node), &NODES, Epoch(0)), 0, 0),
            bytes: Vec::new(),
            term: Term(0),
        }
    }

    /// Starts a file with a snapshot of this length, which replaces the entries of [`log`] up to `last`.
    fn with_snapshot(node: u8, last: usize, bytes: usize) -> LogFile {
        let mut file = LogFile::new(node);
        let snapshot = Snapshot {
            last_included_index: LogIndex(last as u64),
            last_included_term: log()[last - 1].term,
            data: (0..bytes).map(|at| (at % 251) as u8).collect(),
        };
        file.term = snapshot.last_included_term;
        let hard_state = HardState { term: file.term, voted_for: None };
        file.writer.whole(Some(&snapshot), hard_state, &[], &mut file.bytes);
        file
    }

    fn flush(&mut self, hard_state: Option<HardState>, truncate_from: Option<u64>, append: &[Entry<Command>]) {
        self.writer.batch(hard_state, truncate_from.map(LogIndex), append, &mut self.bytes);
        self.writer.acknowledge(self.writer.written(), &mut self.bytes);
    }

    /// Appends entries in batches of this size. The node votes at the start of each term.
    fn with(mut self, entries: &[Entry<Command>], batch: usize) -> LogFile {
        for batch in entries.chunks(batch) {
            let term = batch[batch.len() - 1].term;
            if std::mem::replace(&mut self.term, term) != term {
                let voted_for = Some(NODES[2]);
                self.flush(Some(HardState { term, voted_for }), None, &[]);
            }
            self.flush(None, None, batch);
        }
        self
    }

    /// Returns the offsets of the records.
    fn records(&self) -> Vec<usize> {
        let starts = |at: &usize| self.bytes[*at..].starts_with(&RECORD_MAGIC);
        (0..self.bytes.len()).filter(starts).collect()
    }

    /// Appends an entry, and flips a bit in it.
    fn with_damaged(self, entry: &Entry<Command>) -> LogFile {
        let mut file = self.with(std::slice::from_ref(entry), 1);
        let marker = file.records().pop().unwrap();
        file.bytes[marker - 1] ^= 1;
        file
    }
}

/// Writes the log files of nodes.
fn store_on<'a>(disk: &'a FaultyDisk, config: &'a ClusterConfig, files: &[&LogFile]) -> Store<'a> {
    for file in files {
        let folder = config.folder_of(file.writer.identity().node);
        Files(disk).make_private(&folder).unwrap();
        for (name, bytes) in [("lock", &[][..]), ("first.wal", &file.bytes)] {
            let path = folder.join(name).display().to_string();
            assert!(disk.0.create(&path) && disk.0.write(&path, 0, bytes));
            disk.0.flush(&path);
        }
        disk.0.flush(folder.to_str().unwrap());
    }
    Store { files: Files(disk), config }
}

fn survey(files: &[&LogFile]) -> Survey {
    let disk = FaultyDisk(CrashDisk::default(), String::new());
    store_on(&disk, &config("/data", StorageKind::Log), files).survey(None).unwrap()
}

fn plan(files: &[&LogFile]) -> RecoveryPlan {
    survey(files).plan.unwrap()
}

/// After two leaders of one term, different logs can end with the same index and term.
#[test]
fn data_is_set_aside_again_if_any_entry_differs_from_the_saved_copy() {
    let config = config("/data", StorageKind::Log);
    for changed in 0..log().len() {
        let disk = FaultyDisk(CrashDisk::default(), String::new());
        let set_aside = |log: &[Entry<Command>]| {
            let store = store_on(&disk, &config, &[&LogFile::new(1).with(log, 1)]);
            store.save_before_overwrite(NodeId(1)).unwrap()
        };
        let mut other = log();
        other[changed].payload = entry(0, 99).payload;
        let saved = [set_aside(&log()), set_aside(&log()), set_aside(&other)];
        assert!(saved[0] == saved[1] && saved[1] != saved[2], "{changed}: {saved:?}");
    }
}

/// Votes and markers are damaged, too, and neighbours: the first file then has no intact entry that another one has before its damage.
#[test]
fn a_flipped_bit_in_another_record_of_each_copy_loses_nothing() {
    let (log, mut rng) = (log(), ChaCha8Rng::seed_from_u64(1));
    let mut merged = 0;
    for round in 0..1_000 {
        let copies = 2 + round % 2;
        let mut files: Vec<_> = (1..=copies).map(|node| LogFile::new(node as u8).with(&log, 1)).collect();
        let mut records = files[0].records();
        // Without the last marker, which only confirms the others.
        let mut ranges: Vec<_> = records.windows(2).map(|pair| pair[0]..pair[1]).collect();
        records.clear();
        for file in &mut files {
            let range = ranges.swap_remove(rng.random_range(0..ranges.len()));
            records.push(range.start);
            file.bytes[rng.random_range(range)] ^= 1 << rng.random_range(0..8);
        }
        let plan = plan(&files.iter().collect::<Vec<_>>());
        assert!(plan.state.log == log && !plan.may_lose, "records at {records:?}");
        merged += usize::from(plan.is_merged);
    }
    assert_eq!(merged, 1_000);
}

/// Whatever the damage is, the result is the start of the true log, and it is all of it if the plan says that nothing is lost.
#[test]
fn a_merged_log_has_no_hole_and_names_its_loss() {
    let (log, mut rng) = (log(), ChaCha8Rng::seed_from_u64(2));
    let (mut whole, mut short) = (0, 0);
    for round in 0..300 {
        let files = [1, 2, 3].map(|node| {
            let mut file = LogFile::new(node).with(&log, rng.random_range(1..4));
            // The last marker stays: without it, damage looks like an interrupted write.
            let end = file.records().pop().unwrap();
            for _ in 0..rng.random_range(1..3) {
                let start = rng.random_range(0..end);
                file.bytes[start..end.min(start + rng.random_range(1..200_usize))].fill(0xff);
            }
            file
        });
        let Ok(plan) = survey(&files.each_ref()).plan else {
            continue;
        };
        assert!(log.starts_with(&plan.state.log), "round {round}");
        assert!(plan.state.log == log || plan.may_lose, "round {round}");
        *if plan.state.log == log { &mut whole } else { &mut short } += 1;
    }
    assert!(whole > 150 && short > 4, "{whole}, {short}");
}

#[test]
fn an_entry_that_is_damaged_everywhere_ends_the_log() {
    let log = log();
    let files = [1, 2, 3].map(|node| LogFile::new(node).with(&log[..10], 1).with_damaged(&log[10]).with(&log[11..], 1));
    let plan = plan(&files.each_ref());
    assert_eq!((&plan.state.log[..], plan.may_lose, &plan.unread[..]), (&log[..10], true, &NODES[..]));
}

/// The intact copy is that of a former leader, whose last entries were never committed.
#[test]
fn a_damaged_copy_of_a_later_term_replaces_the_end_of_an_intact_one() {
    let log = log();
    let stale = [&log[..16], &[entry(2, 98), entry(2, 99)]].concat();
    let first = LogFile::new(1).with(&stale, 1);
    let mut second = LogFile::new(2).with(&log, 1);
    second.bytes[100..400].fill(0);
    let mut third = LogFile::new(3).with(&stale[..5], 1).with_damaged(&stale[5]).with(&stale[6..], 1);
    third.flush(None, Some(17), &log[16..]);
    for later in [&second, &third] {
        let plan = plan(&[&first, later]);
        assert!(plan.state.log == log && plan.is_merged && !plan.may_lose);
    }
}

/// A client has sent one command twice. The second must not be taken for the first, which would drop the entry between them.
#[test]
fn a_repeated_command_gives_no_entry_a_wrong_place() {
    let log = [1, 2, 3, 4, 3, 5].map(|nonce| entry(1, nonce));
    let first = LogFile::new(1).with(&log[..3], 1);
    let second = LogFile::new(2).with(&log[..3], 1).with_damaged(&log[3]).with(&log[4..], 1);
    let plan = plan(&[&first, &second]);
    assert!(plan.state.log == log[..3] && plan.may_lose);
}

#[test]
fn snapshots_are_merged_too() {
    let log = log();
    let file = |node, last, bytes| LogFile::with_snapshot(node, last, bytes).with(&log[last..], 1);
    // Each copy lacks another part of the same snapshot.
    let long = 2 * RECORD_SNAPSHOT_BYTES_MAX + 999;
    let expected = plan(&[&file(1, 9, long)]).state.snapshot;
    for parts in [[0, 1], [1, 2], [2, 0]] {
        let mut files = [file(1, 9, long), file(2, 9, long)];
        for (file, part) in files.iter_mut().zip(parts) {
            file.bytes[part * RECORD_SNAPSHOT_BYTES_MAX + 500] ^= 1;
        }
        let plan = plan(&files.each_ref());
        assert!(plan.state.snapshot == expected && plan.state.log == log[9..] && !plan.may_lose, "{parts:?}");
    }
    // One copy lacks its snapshot, which is earlier or later than that of the other.
    let first = LogFile::with_snapshot(1, 9, 999).with(&log[9..20], 1).with_damaged(&log[20]);
    for last in [3, 14] {
        let mut second = file(2, last, 999);
        second.bytes[500] ^= 1;
        let plan = plan(&[&first, &second]);
        assert!(plan.state.snapshot_index() == LogIndex(9) && plan.state.log == log[9..], "{last}");
    }
}

#[test]
fn the_plan_names_the_voters_that_can_have_more() {
    let log = log();
    let file = |node, entries: usize| LogFile::new(node).with(&log[..entries], 4);
    let two = plan(&[&file(1, 24), &file(3, 20)]);
    assert!(two.state.node == NODES[0] && !two.is_merged && !two.may_lose && two.can_elect);
    assert_eq!(two.unread, [NODES[1]]);
    // A node that still catches up has the best log, but may have acknowledged more before.
    let mut rejoining = file(2, 24);
    let (term, voted_for) = (Term(3), Some(NodeId::NOBODY));
    rejoining.flush(Some(HardState { term, voted_for }), None, &[]);
    let found = survey(&[&LogFile::new(1), &rejoining, &file(3, 20)]);
    let conditions: Vec<_> = found.copies.iter().map(|copy| &copy.condition).collect();
    assert!(matches!(conditions[..], [Condition::Empty, Condition::InDoubt(..), Condition::Intact(_)]));
    let one = found.plan.unwrap();
    assert!(one.state.log == log && one.may_lose && !one.can_elect);
    // The new voters of a joint configuration can have gone on without the old ones.
    let mut joint = Configuration::of_voters(&[1, 2, 3, 4].map(NodeId));
    joint.is_joint = true;
    joint.members[3].is_voter = false;
    joint.members[..3].iter_mut().for_each(|member| member.goal = Standing::Outside);
    let change = [Entry { term, payload: Payload::Configuration(Box::new(joint)) }];
    let old = plan(&[1, 2, 3].map(|node| file(node, 24).with(&change, 1)).each_ref());
    assert!(old.may_lose && old.unread == [NodeId(4)]);
}

#[test]
fn copies_of_two_histories_are_never_mixed() {
    let ours = LogFile::new(1).with(&log(), 1);
    let restored = [1, 2, 3].map(|nonce| entry(500 << 32, nonce));
    for other in [
        LogFile::new(2).with(&restored, 1),
        LogFile::new(2).with(&restored[..2], 1).with_damaged(&restored[2]),
        LogFile::new(2).with(&[entry(1, 77)], 1),
    ] {
        assert!(survey(&[&ours, &other]).plan.is_err_and(|why| why.contains("different clusters or epochs")));
    }
    assert!(survey(&[&LogFile::new(1)]).plan.is_err_and(|why| why.contains("no copy has an entry")));
}

/// The recovery replaces its own copies. No node may start meanwhile, and a repetition must find the same log.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_recovery_can_be_interrupted_at_every_step() {
    let (disk, config) = (FaultyDisk::new("recover".to_owned()), config("/data", StorageKind::Log));
    let log = log();
    let file = |node, at: usize| LogFile::new(node).with(&log[..at], 4).with_damaged(&log[at]).with(&log[at + 1..], 4);
    // Node 4 has joined, and is no member afterwards.
    let files = [file(2, 5), file(4, 15)];
    store_on(&disk, &config, &files.each_ref());
    let recover = |store: Store<'_>| store.survey(None).and_then(|survey| store.recover(&NODES, survey, None)).is_ok();
    let payloads = |log: &[Entry<Command>]| log.iter().map(|entry| entry.payload.clone()).collect::<Vec<_>>();
    at_every_step(&disk, &config, recover, |store, is_done| {
        let read = || NODES.map(|node| store.read(node).map(State::from).ok());
        let starts = read().iter().flatten().count();
        assert!(starts == 3 || (starts == 0 && !is_done));
        assert!(is_done || recover(store));
        let states = read().map(Option::unwrap);
        assert!(states.iter().all(|state| *state == states[0]) && payloads(&states[0].log) == payloads(&log));
        for (file, node) in files.iter().zip([2, 4]) {
            let kept = store.files.0.read(Path::new(&format!("/data/node-{node}/replaced-1/first.wal")));
            assert_eq!(kept.unwrap(), file.bytes);
        }
    });
}

/// The data is intact here, so a node would start from any part of it that it finds.
#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_node_that_sets_its_data_aside_finds_all_of_it_or_knows_that_it_had_some() {
    for kind in KINDS {
        let (disk, config) = (FaultyDisk::new(format!("aside-{kind}")), config("/data", kind));
        let (old, folder) = (run_node(&disk, &config), config.folder_of(IDENTITY.node));
        let set_aside = |store: Store<'_>| store.files.set_aside(&folder).is_ok();
        at_every_step(&disk, &config, set_aside, |store, is_done| {
            let opened = store.files.open(&folder, IDENTITY.node, kind).unwrap();
            let found = TestNode::boot(opened.disk).unwrap().state;
            if found == old && !is_done {
                return;
            }
            assert!(found == State::default() && opened.had_data);
            let kept = store.files.storage_in(&folder.join("damaged-1"), kind).unwrap();
            assert_eq!(TestNode::boot(kept).unwrap().state, old);
        });
    }
}
