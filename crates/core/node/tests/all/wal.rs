//! Tests the write-ahead log with every possible truncation and every flipped bit.
//!
//! The rule: a node reads either the state that was written, or a state that lacks only unacknowledged data. Otherwise it refuses the log and
//! names the damaged record.

use crate::strategies;
use ftqueue::{Command, ITEMS_AT_ONCE_MAX, QueueId, Sequence, SessionId, Write};
use node::wal::{
    Damage, Flaw, HEADER_BYTES, Identity, RECORD_ENTRIES_MAX, RECORD_HEAD_BYTES, Recovered, WAL_VERSION, Writer,
};
use node::{Epoch, Replica, codec};
use proptest::collection::vec;
use proptest::prelude::*;
use raft_core::{Entry, HardState, LogIndex, Machine as _, NodeId, Payload, Snapshot, Term};

const IDENTITY: Identity =
    Identity { node: NodeId(3), members: 5, member_set: node::wal::MemberSet(0b11_1110), epoch: Epoch(0) };

/// Reads a log that is still in its first file, while the other is empty.
fn recover(identity: Identity, file: &[u8]) -> Result<Recovered, Damage> {
    node::wal::recover(identity, [file, &[]])
}

/// A log as a node writes it, with its state after each record.
struct History {
    writer: Writer,
    file: Vec<u8>,
    /// The end of each record, with the state at that point. The empty file and the header come first.
    states: Vec<(usize, State)>,
    /// How many bytes of the file were flushed and acknowledged.
    acknowledged: usize,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct State {
    hard_state: HardState,
    log: Vec<Entry<Command>>,
}

impl History {
    fn new() -> History {
        let states = vec![(0, State::default())];
        History { writer: Writer::new(IDENTITY, 0, 0), file: Vec::new(), states, acknowledged: 0 }
    }

    fn batch(&mut self, hard_state: Option<HardState>, truncate_from: Option<u64>, append: Vec<Entry<Command>>) {
        if self.file.is_empty() {
            self.states.push((HEADER_BYTES, State::default()));
        }
        self.writer.batch(hard_state, truncate_from.map(LogIndex), &append, &mut self.file);
        let mut state = self.state().clone();
        state.hard_state = hard_state.unwrap_or(state.hard_state);
        state.log.truncate(truncate_from.map_or(state.log.len(), |from| from as usize - 1));
        state.log.extend(append);
        self.states.push((self.file.len(), state));
    }

    /// A flush is finished: the node writes a marker, and acknowledges the data to other nodes.
    fn flushed(&mut self) {
        self.acknowledged = self.file.len();
        self.writer.acknowledge(self.file.len() as u64, &mut self.file);
        self.states.push((self.file.len(), self.state().clone()));
    }

    fn state(&self) -> &State {
        &self.states.last().expect("a history begins with the empty state").1
    }

    /// Returns the last state whose record ends within `bytes`.
    fn state_within(&self, bytes: usize) -> &State {
        let (_, state) = self.states.iter().rfind(|(end, _)| *end <= bytes).expect("the empty file is within any");
        state
    }
}

fn state(recovered: Recovered) -> State {
    State { hard_state: recovered.hard_state, log: recovered.log }
}

fn voted(term: u64, vote: u8) -> Option<HardState> {
    Some(HardState { term: Term(term), voted_for: Some(NodeId(vote)) })
}

fn push(term: u64, item: i64) -> Entry<Command> {
    let write = Write::Push { qid: QueueId(1), item };
    let command = Command::Write { session: SessionId { index: 2, nonce: 3 }, sequence: Sequence(item as u64), write };
    Entry { term: Term(term), payload: Payload::Command(command) }
}

/// Creates a log with two terms, a conflict, three flushes, and a last batch that was never acknowledged.
fn history() -> History {
    let mut history = History::new();
    history.batch(voted(1, 3), None, vec![]);
    history.flushed();
    history.batch(None, None, vec![push(1, 1), push(1, 2)]);
    history.batch(None, None, vec![push(1, 3)]);
    history.flushed();
    history.batch(voted(2, 5), Some(3), vec![push(2, 30), push(2, 40)]);
    history.flushed();
    history.batch(None, None, vec![push(2, 50)]);
    history
}

#[test]
fn a_written_log_can_be_read() {
    let history = history();
    let recovered = recover(IDENTITY, &history.file).unwrap();
    assert_eq!(recovered.valid_bytes, history.file.len() as u64);
    assert_eq!(recovered.dropped_bytes, 0);
    assert_eq!(recovered.records, 8);
    assert_eq!(recovered.hard_state, HardState { term: Term(2), voted_for: Some(NodeId(5)) });
    assert_eq!(recovered.log, [push(1, 1), push(1, 2), push(2, 30), push(2, 40), push(2, 50)]);
}

#[test]
fn an_empty_file_is_a_new_node() {
    assert_eq!(recover(IDENTITY, &[]), Ok(Recovered::default()));
}

/// After a crash, the file is a prefix of what was written, and contains at least what was flushed.
#[test]
fn a_log_that_is_cut_at_any_byte_can_be_read() {
    let history = history();
    for cut in 0..=history.file.len() {
        let recovered =
            recover(IDENTITY, &history.file[..cut]).unwrap_or_else(|damage| panic!("cut at {cut}: {damage}"));
        assert_eq!(recovered.valid_bytes + recovered.dropped_bytes, cut as u64, "cut at {cut}");
        let found = state(recovered);
        assert_eq!(&found, history.state_within(cut), "cut at {cut}");
        if cut >= history.acknowledged {
            let acknowledged = history.state_within(history.acknowledged);
            assert!(found.hard_state.term >= acknowledged.hard_state.term, "cut at {cut}");
            assert!(found.log.starts_with(&acknowledged.log), "cut at {cut}");
        }
    }
}

/// A node removes the torn end and continues to write after it.
#[test]
fn a_node_can_continue_after_a_cut_at_any_byte() {
    let history = history();
    for cut in 0..=history.file.len() {
        let recovered = recover(IDENTITY, &history.file[..cut]).unwrap();
        let mut file = history.file[..recovered.valid_bytes as usize].to_vec();
        let mut writer = Writer::new(IDENTITY, 0, recovered.valid_bytes);
        writer.acknowledge(file.len() as u64, &mut file);
        writer.batch(voted(9, 1), None, &[push(9, 99)], &mut file);
        let again = recover(IDENTITY, &file).unwrap_or_else(|damage| panic!("cut at {cut}: {damage}"));
        assert_eq!(again.dropped_bytes, 0, "cut at {cut}");
        assert_eq!(again.hard_state.term, Term(9), "cut at {cut}");
        assert_eq!(again.log.len(), recovered.log.len() + 1, "cut at {cut}");
    }
}

#[test]
fn every_flipped_bit_is_harmless_or_noticed() {
    let history = history();
    let whole = history.state();
    let (mut same, mut shortened, mut refused) = (0, 0, 0);
    for bit in 0..history.file.len() * 8 {
        match flip_and_recover(&history, bit) {
            Ok(found) if found == *whole => same += 1,
            Ok(_) => shortened += 1,
            Err(_) => refused += 1,
        }
    }
    // Three parts can be damaged without loss: the last marker, the last batch, which was never acknowledged, and one copy of the header.
    // Damage to anything else must be refused.
    let unacknowledged = history.file.len() - history.acknowledged;
    assert_eq!(same + shortened, (HEADER_BYTES + unacknowledged) * 8);
    assert_eq!(refused, (history.acknowledged - HEADER_BYTES) * 8);
}

/// Flips one bit and checks the result of [`recover`] against the rule.
fn flip_and_recover(history: &History, bit: usize) -> Result<State, Damage> {
    let mut file = history.file.clone();
    file[bit / 8] ^= 1 << (bit % 8);
    let begin = history.states.iter().map(|(end, _)| *end).rfind(|end| *end <= bit / 8).unwrap();
    let outcome = recover(IDENTITY, &file).map(state);
    match &outcome {
        Ok(found) if bit / 8 < HEADER_BYTES => assert_eq!(found, history.state(), "bit {bit}"),
        Ok(found) => {
            assert!(begin >= history.acknowledged, "byte {} was acknowledged, and its damage accepted", bit / 8);
            assert_eq!(found, history.state_within(begin), "bit {bit}");
        }
        Err(damage) => {
            assert_eq!(damage.offset, begin as u64, "bit {bit}: {damage}");
            let record = history.states.iter().filter(|(end, _)| *end <= begin && *end > 0).count();
            assert_eq!(damage.record, record as u64, "bit {bit}: {damage}");
        }
    }
    outcome
}

#[test]
fn a_damaged_acknowledged_record_is_named() {
    let history = history();
    let mut file = history.file.clone();
    let third = history.states[4].0;
    file[third + RECORD_HEAD_BYTES + 2] ^= 0x10;
    let damage = recover(IDENTITY, &file).unwrap_err();
    assert_eq!(damage, Damage { file: 0, record: 4, offset: third as u64, what: Flaw::Checksum });
    let message = format!(
        "the write-ahead log is damaged: record 4, at byte {third}, was acknowledged, but its checksum is wrong"
    );
    assert_eq!(damage.to_string(), message);
}

/// A damaged length must not hide the later records, which confirm the damaged one.
#[test]
fn a_damaged_length_hides_no_later_records() {
    let mut file = history().file;
    file[HEADER_BYTES + 6] ^= 0x01;
    let damage = recover(IDENTITY, &file).unwrap_err();
    assert_eq!((damage.record, damage.offset), (1, HEADER_BYTES as u64));
}

/// The pages of an unflushed write can reach the disk in any order, so a hole in it is not damage.
#[test]
fn a_hole_in_an_unflushed_write_is_dropped() {
    let mut history = history();
    history.flushed();
    let flushed = history.file.len();
    history.batch(None, None, vec![push(2, 60)]);
    let hole_end = history.file.len();
    history.batch(None, None, vec![push(2, 70)]);
    history.file[flushed..hole_end].fill(0);
    let recovered = recover(IDENTITY, &history.file).unwrap();
    assert_eq!(recovered.valid_bytes, flushed as u64);
    assert_eq!(recovered.log.last(), Some(&push(2, 50)));
}

/// A faulty disk can return blocks at the wrong place.
#[test]
fn a_copy_of_a_record_elsewhere_is_ignored() {
    let history = history();
    let (begin, end) = (history.states[history.states.len() - 2].0, history.file.len());
    let mut file = history.file.clone();
    file.extend_from_within(begin..end);
    let recovered = recover(IDENTITY, &file).unwrap();
    assert_eq!((recovered.valid_bytes, recovered.dropped_bytes), (end as u64, (end - begin) as u64));
    assert_eq!(&state(recovered), history.state());
}

#[test]
fn a_foreign_log_is_refused() {
    let file = history().file;
    let refusal = |identity, file: &[u8]| recover(identity, file).unwrap_err().to_string();
    assert_eq!(
        refusal(Identity { node: NodeId(4), ..IDENTITY }, &file),
        "the write-ahead log cannot be used: it belongs to Node 3, and this is Node 4"
    );
    assert_eq!(
        refusal(Identity { members: 3, ..IDENTITY }, &file),
        "the write-ahead log cannot be used: it belongs to a cluster of 5, and this is a cluster of 3"
    );
    assert_eq!(
        refusal(IDENTITY, b"the text of another program"),
        "the write-ahead log cannot be used: the file is not a log of FTQueue"
    );
}

#[test]
fn a_log_of_another_epoch_is_refused() {
    let epoch = Epoch(1);
    let refused = recover(Identity { epoch, ..IDENTITY }, &history().file).unwrap_err();
    let (found, ours) = (Epoch(0), epoch);
    assert_eq!((refused.record, refused.what.clone()), (0, Flaw::OtherEpoch { found, ours }));
    assert_eq!(
        refused.to_string(),
        "the write-ahead log cannot be used: it belongs to epoch 0 of the cluster, and this is epoch 1"
    );
}

/// Until version 2 the header was shorter.
#[test]
fn an_older_log_is_refused_by_its_version() {
    let mut file = b"ftqueue\n\x01\x03\x05\x00".to_vec();
    file.extend(crc32fast::hash(&file).to_le_bytes());
    file.extend([7; 80]);
    assert_eq!(recover(IDENTITY, &file).unwrap_err().what, Flaw::Version { found: 1 });
}

#[test]
fn a_newer_log_is_refused() {
    let mut file = history().file;
    file[8] = WAL_VERSION + 1;
    let (copy, checksum_at) = (HEADER_BYTES / 2, HEADER_BYTES / 2 - 4);
    let checksum = crc32fast::hash(&file[..checksum_at]);
    file[checksum_at..copy].copy_from_slice(&checksum.to_le_bytes());
    assert_eq!(
        recover(IDENTITY, &file).unwrap_err().to_string(),
        format!(
            "the write-ahead log cannot be used: it has version {}, but this build reads version {WAL_VERSION}",
            WAL_VERSION + 1
        )
    );
}

#[test]
fn a_batch_that_is_too_long_for_a_record_takes_several() {
    let mut history = History::new();
    let entries: Vec<_> = (0..RECORD_ENTRIES_MAX as i64 * 2 + 1).map(|item| push(1, i64::MIN + item)).collect();
    history.batch(voted(1, 3), None, entries.clone());
    let recovered = recover(IDENTITY, &history.file).unwrap();
    assert_eq!(recovered.records, 3);
    assert_eq!(recovered.log, entries);
}

/// An action of a node on its log. Numbers are reduced to the range that the log allows.
#[derive(Clone, Debug)]
enum Action {
    Batch { hard_state: Option<HardState>, truncate: Option<u64>, append: Vec<Entry<Command>> },
    Flushed,
}

fn action() -> impl Strategy<Value = Action> {
    let batch = (
        proptest::option::of(strategies::hard_state()),
        proptest::option::weighted(0.3, any::<u64>()),
        vec(strategies::entry(), 0..4),
    );
    prop_oneof![
        3 => batch.prop_map(|(hard_state, truncate, append)| Action::Batch { hard_state, truncate, append }),
        2 => Just(Action::Flushed),
    ]
}

fn history_of(actions: Vec<Action>) -> History {
    let mut history = History::new();
    for action in actions {
        match action {
            Action::Batch { hard_state, truncate, append } => {
                let last = history.state().log.len() as u64;
                history.batch(hard_state, truncate.map(|from| from % (last + 1) + 1), append);
            }
            Action::Flushed if history.acknowledged < history.file.len() => history.flushed(),
            Action::Flushed => {}
        }
    }
    history
}

proptest! {
    #![proptest_config(ProptestConfig::with_cases(64))]

    #[test]
    fn any_history_survives_any_cut(actions in vec(action(), 0..12)) {
        let history = history_of(actions);
        for cut in 0..=history.file.len() {
            let found = recover(IDENTITY, &history.file[..cut]).map(state);
            prop_assert_eq!(found.as_ref(), Ok(history.state_within(cut)), "cut at {}", cut);
        }
    }

    #[test]
    fn any_history_survives_any_flipped_bit(actions in vec(action(), 1..10), bits in vec(any::<prop::sample::Index>(), 64)) {
        let history = history_of(actions);
        prop_assume!(history.file.len() > HEADER_BYTES);
        for bit in bits {
            let _ = flip_and_recover(&history, bit.index(history.file.len() * 8));
        }
    }

    #[test]
    fn noise_never_panics(noise in vec(any::<u8>(), 0..400), behind_a_log: bool) {
        let mut file = if behind_a_log { history().file } else { Vec::new() };
        file.extend(noise);
        let _ = recover(IDENTITY, &file);
    }
}

/// A log that has moved to its second file: the first file as it was, and the second with a snapshot and everything after it.
struct Rewritten {
    first: History,
    second: Vec<u8>,
    /// The end of the seal in the second file.
    sealed: usize,
    writer: Writer,
}

fn snapshot() -> Snapshot {
    Snapshot {
        last_included_index: LogIndex(2),
        last_included_term: Term(1),
        data: (0..1_200_000_u32).map(|byte| byte as u8).collect(),
    }
}

fn rewritten(snapshot: &Snapshot) -> Rewritten {
    let first = history();
    let State { hard_state, log } = first.state().clone();
    let mut second = Vec::new();
    let mut writer = first.writer.clone();
    writer.start_new_file(snapshot, hard_state, &log[2..], &mut second);
    Rewritten { first, sealed: second.len(), second, writer }
}

#[test]
fn a_snapshot_replaces_the_entries_before_it() {
    let snapshot = snapshot();
    let Rewritten { first, mut second, mut writer, .. } = rewritten(&snapshot);
    writer.acknowledge(writer.written(), &mut second);
    writer.batch(None, Some(LogIndex(5)), &[push(2, 60), push(2, 70)], &mut second);
    // The first file can be emptied already or not, and the files can be in either order.
    for files in [[&first.file[..], &second[..]], [&[], &second], [&second, &first.file], [&second, &[]]] {
        let found = node::wal::recover(IDENTITY, files).unwrap();
        assert_eq!(files[found.file], second);
        assert_eq!((found.generation, found.valid_bytes), (writer.generation(), writer.written()));
        assert_eq!((found.dropped_bytes, found.snapshot_index()), (0, LogIndex(2)));
        assert_eq!(found.hard_state, first.state().hard_state);
        assert_eq!(found.log, [push(2, 30), push(2, 40), push(2, 60), push(2, 70)]);
        assert_eq!(found.snapshot.as_ref(), Some(&snapshot));
    }
}

#[test]
fn a_new_file_without_a_seal_does_not_count() {
    let small = Snapshot { data: vec![7; 300], ..snapshot() };
    let Rewritten { first, second, sealed, .. } = rewritten(&small);
    for cut in 0..=sealed {
        let found = node::wal::recover(IDENTITY, [&first.file, &second[..cut]]).unwrap();
        if cut == sealed {
            assert_eq!((found.file, found.snapshot_index()), (1, LogIndex(2)));
        } else {
            assert_eq!((found.file, found.dropped_bytes), (0, cut as u64), "cut at {cut}");
            assert_eq!(state(found), *first.state(), "cut at {cut}");
        }
    }
    // The first file had acknowledged data and is gone. It was emptied because the second was complete, so the second is damaged.
    let damage = node::wal::recover(IDENTITY, [&[], &second[..sealed - 1]]).unwrap_err();
    assert_eq!((damage.file, damage.what), (1, Flaw::NoSeal));
    // Nothing in the first file had been flushed, and it is gone. So there is no data.
    let (mut writer, mut second) = (Writer::new(IDENTITY, 0, 0), Vec::new());
    writer.batch(voted(1, 3), None, &[], &mut second);
    second.clear();
    writer.start_new_file(&small, HardState::default(), &[], &mut second);
    let found = node::wal::recover(IDENTITY, [&[], &second[..second.len() - 1]]).unwrap();
    assert_eq!((found.file, found.valid_bytes, found.generation), (0, 0, 0));
    assert_eq!(state(found), State::default());
}

#[test]
fn a_flipped_bit_in_a_new_file_is_noticed() {
    let small = Snapshot { data: vec![7; 60], ..snapshot() };
    let Rewritten { first, mut second, sealed, mut writer } = rewritten(&small);
    for bit in 0..sealed * 8 {
        let mut flipped = second.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        // While the second file is being written, the first is complete.
        let found = node::wal::recover(IDENTITY, [&first.file, &flipped]);
        let found = found.unwrap_or_else(|damage| panic!("bit {bit}: {damage}"));
        let expected = if bit < HEADER_BYTES * 8 { 1 } else { 0 };
        assert_eq!(found.file, expected, "bit {bit}");
        if expected == 0 {
            assert_eq!(state(found), *first.state(), "bit {bit}");
        }
    }
    // Once the second file is acknowledged, the first is emptied, and all damage must be refused.
    writer.acknowledge(writer.written(), &mut second);
    for bit in HEADER_BYTES * 8..sealed * 8 {
        let mut flipped = second.clone();
        flipped[bit / 8] ^= 1 << (bit % 8);
        let damage = node::wal::recover(IDENTITY, [&[], &flipped]).unwrap_err();
        assert_eq!(damage.file, 1);
    }
}

#[test]
fn generations_wrap_around() {
    let small = Snapshot { data: vec![7], ..snapshot() };
    let mut files = [history().file, Vec::new()];
    let mut writer = Writer::new(IDENTITY, 0, files[0].len() as u64);
    for turn in 1..600 {
        let next = turn % 2;
        files[next].clear();
        writer.start_new_file(&small, HardState::default(), &[push(1, turn as i64)], &mut files[next]);
        assert_ne!(writer.generation(), 0, "only a first file needs no seal");
        let found = node::wal::recover(IDENTITY, [&files[0], &files[1]]).unwrap();
        assert_eq!((found.file, &found.log[..]), (next, &[push(1, turn as i64)][..]));
    }
}

#[test]
fn a_snapshot_is_only_valid_at_the_start_of_a_new_file() {
    let Rewritten { second, sealed, .. } = rewritten(&Snapshot { data: vec![7; 60], ..snapshot() });
    // The same records follow the header of a first file.
    let mut first = History::new();
    first.batch(voted(1, 3), None, vec![]);
    let mut forged = [&first.file[..HEADER_BYTES], &second[HEADER_BYTES..sealed]].concat();
    // The checksum of the first record changes from generation 1 to generation 0.
    forged[HEADER_BYTES + RECORD_HEAD_BYTES - 4] ^= 2 ^ 1;
    let damage = recover(IDENTITY, &forged).unwrap_err();
    assert_eq!((damage.record, damage.what), (1, Flaw::MisplacedSnapshot));
}

/// Both files at some moment, with the state that the node had acknowledged by then.
struct Stage {
    name: String,
    files: [Vec<u8>; 2],
    acknowledged: Held,
    /// The latest state in the files, including unacknowledged data. A reader may return this as well.
    latest: Held,
}

/// The state of a node, including its snapshot.
#[derive(Clone, Debug, Default, PartialEq)]
struct Held {
    hard_state: HardState,
    snapshot: Option<Snapshot>,
    log: Vec<Entry<Command>>,
}

impl Held {
    fn of(found: &Recovered) -> Held {
        Held { hard_state: found.hard_state, snapshot: found.snapshot.clone(), log: found.log.clone() }
    }
}

/// Returns every state of the two files while a snapshot replaces the start of the log.
fn stages() -> Vec<Stage> {
    let small = Snapshot { data: vec![7; 40], ..snapshot() };
    let mut first = history();
    first.flushed();
    let before = Held { hard_state: first.state().hard_state, snapshot: None, log: first.state().log.clone() };
    let mut writer = first.writer.clone();
    let mut second = Vec::new();
    writer.start_new_file(&small, before.hard_state, &before.log[2..], &mut second);
    let sealed = second.len();
    let mut after = Held { snapshot: Some(small.clone()), log: before.log[2..].to_vec(), ..before.clone() };
    let stage = |name: String, files: [&[u8]; 2], acknowledged: &Held, latest: &Held| Stage {
        name,
        files: files.map(<[u8]>::to_vec),
        acknowledged: acknowledged.clone(),
        latest: latest.clone(),
    };
    let mut stages = vec![stage("only the first file".into(), [&first.file, &[]], &before, &before)];
    for begun in 1..=sealed {
        let name = format!("second file started with {begun} bytes of {sealed}");
        let latest = if begun == sealed { &after } else { &before };
        stages.push(stage(name, [&first.file, &second[..begun]], &before, latest));
    }
    writer.acknowledge(writer.written(), &mut second);
    stages.push(stage("first file emptied".into(), [&[], &second], &after, &after));
    writer.batch(voted(3, 1), None, &[push(3, 60)], &mut second);
    writer.acknowledge(writer.written(), &mut second);
    after.hard_state = voted(3, 1).unwrap_or_default();
    after.log.push(push(3, 60));
    stages.push(stage("more records in the second file".into(), [&[], &second], &after, &after));
    let mut third = Vec::new();
    writer.start_new_file(&small, after.hard_state, &after.log, &mut third);
    stages.push(stage("first file started again".into(), [&third[..third.len() - 3], &second], &after, &after));
    writer.acknowledge(writer.written(), &mut third);
    stages.push(stage("second file emptied".into(), [&third, &[]], &after, &after));
    stages
}

fn recover_both(files: &[Vec<u8>; 2]) -> Result<Recovered, Damage> {
    node::wal::recover(IDENTITY, [&files[0], &files[1]])
}

/// A flipped bit in a header must not make a node start empty, or return to the older file.
#[test]
fn no_flipped_bit_in_either_file_makes_a_node_forget() {
    let (mut read, mut refused) = (0, 0);
    for stage in stages() {
        let Stage { name, files, acknowledged, latest } = stage;
        assert_eq!(Held::of(&recover_both(&files).unwrap()), latest, "{name}");
        for file in 0..2 {
            for bit in 0..files[file].len() * 8 {
                let mut flipped = files.clone();
                flipped[file][bit / 8] ^= 1 << (bit % 8);
                match recover_both(&flipped) {
                    Ok(found) => {
                        let held = Held::of(&found);
                        assert!(
                            held == latest || held == acknowledged,
                            "{name}: bit {bit} of file {file} gives {held:?}"
                        );
                        read += 1;
                    }
                    Err(damage) => {
                        assert!(bit / 8 >= HEADER_BYTES, "{name}: bit {bit} of file {file}: {damage}");
                        refused += 1;
                    }
                }
            }
        }
    }
    assert!(read > 10_000 && refused > 10_000, "{read} read, {refused} refused");
}

/// A file with two damaged copies of its header is refused, because the node had acknowledged data in it.
#[test]
fn a_file_without_an_intact_header_is_refused() {
    for stage in stages() {
        let in_use = recover_both(&stage.files).unwrap().file;
        let mut files = stage.files.clone();
        files[in_use][9] ^= 1;
        files[in_use][HEADER_BYTES / 2 + 11] ^= 4;
        match recover_both(&files) {
            Ok(found) => {
                // The file was sealed a moment ago, and the older one still has everything that was acknowledged.
                assert_ne!(found.file, in_use, "{}", stage.name);
                assert_eq!(Held::of(&found), stage.acknowledged, "{}", stage.name);
            }
            Err(damage) => assert_eq!(
                (damage.file, damage.record, damage.what),
                (in_use, 0, Flaw::HeaderChecksum),
                "{}",
                stage.name
            ),
        }
    }
}

/// A crash can leave zeros or a torn start of a first write that was never flushed. The node must not refuse such a file.
#[test]
fn zeros_in_place_of_a_first_write_are_an_empty_file() {
    let mut history = History::new();
    history.batch(voted(1, 3), None, vec![push(1, 1)]);
    let whole = history.file;
    for written in 0..HEADER_BYTES {
        for zeros in [0, 1, HEADER_BYTES - written, whole.len(), 5_000] {
            let mut file = whole[..written].to_vec();
            file.resize(written + zeros, 0);
            let found = recover(IDENTITY, &file).unwrap_or_else(|damage| panic!("{written} and {zeros}: {damage}"));
            // One copy of the header can be intact, but there is no record.
            assert_eq!(found.dropped_bytes + found.valid_bytes, file.len() as u64);
            assert_eq!((found.records, state(found)), (0, State::default()), "{written} and {zeros}");
        }
    }
}

/// Zeros replace the unflushed end of the file, from every offset on. Exactly the acknowledged part must be there.
#[test]
fn zeros_in_place_of_an_unflushed_end_are_dropped() {
    let mut history = history();
    history.flushed();
    let flushed = history.file.len();
    let state_then = history.state().clone();
    history.batch(None, None, vec![push(2, 60), push(2, 70)]);
    for begin in flushed..history.file.len() {
        for zeros in [1, history.file.len() - begin, 4096] {
            let mut file = history.file[..begin].to_vec();
            file.resize(begin + zeros, 0);
            let found = recover(IDENTITY, &file).unwrap();
            assert_eq!(state(found), state_then, "zeros from {begin}");
        }
    }
    // The same happens to a new file that was being written. The old file then counts.
    for Stage { name, files, acknowledged, .. } in stages() {
        let (begun, whole) = (&files[1], &files[0]);
        if !name.starts_with("second file started") {
            continue;
        }
        for kept in [0, 1, begun.len() / 2, begun.len().saturating_sub(1)] {
            let mut torn = begun[..kept].to_vec();
            torn.resize(begun.len(), 0);
            let found = node::wal::recover(IDENTITY, [whole, &torn]).unwrap();
            assert_eq!(Held::of(&found), acknowledged, "{name}, {kept} kept");
        }
    }
}

/// A batch takes several records if its entries are long.
#[test]
fn the_longest_entries_fit() {
    let items = vec![i64::MIN; ITEMS_AT_ONCE_MAX];
    let command = Command::Write {
        session: SessionId { index: u64::MAX, nonce: u64::MAX },
        sequence: Sequence(u64::MAX),
        write: Write::push(QueueId(u64::MAX), items).unwrap(),
    };
    let entry = Entry { term: Term(u64::MAX), payload: Payload::Command(command) };
    let log = vec![entry; 300];
    let (mut writer, mut file) = (Writer::new(IDENTITY, 0, 0), Vec::new());
    writer.batch(None, None, &log, &mut file);
    assert!(file.len() > 3_000_000 && recover(IDENTITY, &file).unwrap().log == log);
}

proptest! {
    /// The limits of messages and records rely on this estimate.
    #[test]
    fn no_command_is_longer_than_its_estimate(command in strategies::command()) {
        let version_bytes = 1;
        prop_assert!(codec::encode(&command).len() - version_bytes <= Replica::wire_bytes(&command));
    }
}

#[test]
fn a_log_of_other_members_is_refused() {
    let identity = |members: [u8; 3]| Identity::new(NodeId(1), &members.map(NodeId), Epoch(0));
    let read = |written, started| {
        let mut file = Vec::new();
        Writer::new(identity(written), 0, 0).whole(None, HardState::default(), &[], &mut file);
        recover(identity(started), &file).map(drop).map_err(|damage| damage.what.to_string())
    };
    let sets = [[1, 2, 3], [1, 2, 4], [1, 2, 55], [1, 2, 56], [1, 3, 56], [1, 2, 99]];
    for written in sets {
        for started in sets {
            assert_eq!(read(written, started).is_ok(), written == started, "{written:?}, {started:?}");
        }
    }
    let why = "it belongs to a cluster of the nodes 1, 2, 3, and this is a cluster of the nodes 1, 2, 4";
    assert_eq!(read(sets[0], sets[1]), Err(why.to_owned()));
}

/// A disk has lost the emptying of a file, and the power fails while the node writes this file again.
#[test]
fn records_of_an_earlier_generation_never_come_back() {
    let mut writer = Writer::new(IDENTITY, 0, 0);
    let [oldest, current, newest] = [1, 2, 3].map(|term| {
        let snapshot = Snapshot {
            last_included_index: LogIndex(term),
            last_included_term: Term(term),
            data: vec![term as u8; 40],
        };
        let mut file = Vec::new();
        writer.whole(Some(&snapshot), voted(term, 1).unwrap(), &[push(term, 7)], &mut file);
        file
    });
    for written in 0..=newest.len() {
        let torn = [&newest[..written], &oldest[written..]].concat();
        let found = node::wal::recover(IDENTITY, [&torn, &current]).unwrap();
        let term = found.hard_state.term.0;
        assert!(term >= 2, "after {written} bytes");
        assert_eq!((found.snapshot_index().0, found.log), (term, vec![push(term, 7)]));
    }
}

#[test]
fn a_first_write_that_ends_within_the_header_may_also_have_a_wrong_bit() {
    let identity = node::wal::Identity::new(NodeId(1), &[NodeId(1)], node::Epoch(0));
    let mut whole = Vec::new();
    Writer::after(identity, &Default::default()).batch(Some(HardState::default()), None, &[], &mut whole);
    for position in 0..48 {
        let mut file = whole[..48].to_vec();
        file[position] ^= 0x10;
        assert_eq!(node::wal::recover(identity, [&file, &[]]).unwrap().valid_bytes, 0);
    }
}
