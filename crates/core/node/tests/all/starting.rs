//! Tests which advice a person gets for a node that refuses its stored data. Wiping is right only for data that is lost anyway.

use ftqueue::Command;
use node::Epoch;
use node::clock::ClockSetting;
use node::disk::{Disk, MemoryLog};
use node::protocol::{Boot, Remedy};
use node::record::{Durability, TapeSegment};
use node::run_loop::{self, Platform};
use node::storage::StorageReadError;
use node::wal::{HEADER_BYTES, Identity, RECORD_HEAD_BYTES, WAL_VERSION, Writer};
use raft_core::{
    COMPACT_AFTER_ENTRIES, Duration, Entry, HardState, LogIndex, NodeId, Payload, Rules, Snapshot, Term, Timing,
};

const IDENTITY: Identity =
    Identity { node: NodeId(2), members: 3, member_set: node::wal::MemberSet(0b1110), epoch: Epoch(1) };

/// The platform of a node that never gets further than its boot.
struct Alone;

impl Platform for Alone {
    type Port = ();
    type Storage = Disk<MemoryLog>;

    fn wall_ms(&self) -> f64 {
        0.0
    }

    fn connect(&mut self, _: NodeId, (): ()) {}

    fn send(&mut self, _: NodeId, _: &[u8]) {}

    fn is_recorded(&self) -> bool {
        false
    }

    fn record(&mut self, _: &TapeSegment) {}
}

/// Returns a complete log file.
fn log_of(identity: Identity, snapshot: Option<&Snapshot>, terms: &[u64]) -> Vec<u8> {
    let entry = |term: &u64| Entry::<Command> { term: Term(*term), payload: Payload::NoOp };
    let log: Vec<_> = terms.iter().map(entry).collect();
    let hard_state = HardState { term: Term(5), voted_for: None };
    let mut file = Vec::new();
    Writer::new(identity, 0, 0).whole(snapshot, hard_state, &log, &mut file);
    file
}

/// Starts a node from this log file. Returns the reason if it refuses, with the remedy.
fn start(file: &[u8], timing: Timing) -> Result<(), (String, Remedy)> {
    let mut disk = Disk::new([MemoryLog::default(), MemoryLog::default()]).unwrap();
    disk.replace(file).unwrap();
    let boot = Boot {
        options: raft_core::Options::BASIC,
        id: IDENTITY.node,
        members: (1..=IDENTITY.members).map(NodeId).collect(),
        timing,
        rules: Rules::default(),
        compact_after: COMPACT_AFTER_ENTRIES,
        boot: 2,
        epoch: IDENTITY.epoch,
        seed: 1,
        clock: ClockSetting::starting_at(0.0),
        ahead_ms_least: 0.0,
        directory: Ok(String::new()),
        links: Vec::new(),
        resume: None,
    };
    match run_loop::start(&boot, disk, Durability::Kept, Alone) {
        Ok(_) => Ok(()),
        Err(StorageReadError::Refused(why, remedy)) => Err((why, remedy)),
        Err(StorageReadError::Disk(error)) => panic!("{error}"),
    }
}

fn refusal(file: &[u8]) -> (String, Remedy) {
    start(file, Timing::default()).expect_err("the node refuses this log")
}

#[test]
fn only_lost_data_is_to_be_wiped() {
    let intact = log_of(IDENTITY, None, &[1, 1, 2]);
    assert_eq!(start(&intact, Timing::default()), Ok(()));

    let mut flipped = intact.clone();
    flipped[HEADER_BYTES + RECORD_HEAD_BYTES] ^= 1;
    let before_rollback = log_of(Identity { epoch: Epoch(0), ..IDENTITY }, None, &[1]);
    let decreasing_terms = log_of(IDENTITY, None, &[2, 1]);
    for (file, problem) in [
        (&flipped, "its checksum is wrong"),
        (&before_rollback, "epoch 0"),
        (&decreasing_terms, "terms in the log decrease"),
    ] {
        let (why, remedy) = refusal(file);
        assert!(why.contains(problem), "{why}");
        assert_eq!(remedy, Remedy::Wipe, "{why}");
    }
}

#[test]
fn intact_data_is_not_to_be_wiped() {
    let mut newer = log_of(IDENTITY, None, &[1]);
    newer[8] = WAL_VERSION + 1;
    let (copy, checksum_at) = (HEADER_BYTES / 2, HEADER_BYTES / 2 - 4);
    let checksum = crc32fast::hash(&newer[..checksum_at]);
    newer[checksum_at..copy].copy_from_slice(&checksum.to_le_bytes());
    let snapshot = Snapshot {
        last_included_index: LogIndex(4),
        last_included_term: Term(1),
        data: b"\xffthe queues as a later version writes them".to_vec(),
    };
    let newer_snapshot = log_of(IDENTITY, Some(&snapshot), &[]);
    let of = |identity| log_of(identity, None, &[1]);
    let (node, members, epoch) = (NodeId(3), 5, Epoch(2));
    for (file, problem, advice) in [
        (newer, "but this build reads version", "the version of FTQueue that wrote"),
        (newer_snapshot, "the snapshot contains no valid state", "the version of FTQueue that wrote"),
        (of(Identity { node, ..IDENTITY }), "it belongs to Node 3", "Use the configuration"),
        (of(Identity { members, ..IDENTITY }), "a cluster of 5", "Use the configuration"),
        (of(Identity { epoch, ..IDENTITY }), "epoch 2", "Use the configuration"),
    ] {
        let (why, remedy) = refusal(&file);
        assert!(why.contains(problem) && why.contains(advice), "{why}");
        assert_eq!(remedy, Remedy::Restart, "{why}");
    }
}

/// The log has nothing to do with it.
#[test]
fn a_node_with_impossible_timers_keeps_its_data() {
    let timing = Timing { heartbeat: Duration(0), ..Timing::default() };
    let (why, remedy) = start(&log_of(IDENTITY, None, &[1]), timing).unwrap_err();
    assert!(why.contains("heartbeat interval is 0"), "{why}");
    assert_eq!(remedy, Remedy::Restart);
}
