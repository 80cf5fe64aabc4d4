//! Tests the disk of a node with files that give wrong answers, and with a full disk.

use std::collections::VecDeque;

use node::Epoch;
use node::disk::{Disk, DiskError, RawFile, Refusal};
use node::wal::{Identity, Writer};
use node::{Node, NodeConfig, NodeOutbox, OpenDisk};
use raft_core::{Config, HardState, Instant, NodeId, Rule, Rules, Term, Timing};

/// A file in memory. It first gives the prepared answers, and correct ones after that.
#[derive(Debug, Default)]
struct File {
    bytes: Vec<u8>,
    answers: VecDeque<Answer>,
    /// The number of bytes that a flush leaves in the file.
    left_by_flush: Option<usize>,
    writes: u32,
    /// The bytes that are on the disk.
    flushed: Vec<u8>,
    /// The largest size of the file, if the disk is limited.
    room: Option<usize>,
    /// The next call that fails because the disk is full.
    refuses: Option<Call>,
    /// A flush failed: from this offset on, the data is only in a cache.
    dropped: Option<usize>,
}

/// A call that can fail because the disk is full.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Call {
    Truncate,
    Flush,
}

/// What a write does, and which count it returns.
#[derive(Clone, Copy, Debug)]
struct Answer {
    written: usize,
    returned: f64,
}

impl File {
    fn answering(answers: &[Answer]) -> File {
        File { answers: answers.iter().copied().collect(), ..File::default() }
    }
}

impl RawFile for File {
    fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
        self.writes += 1;
        if let Some(room) = self.room.filter(|room| at as usize + bytes.len() > *room) {
            // The disk still writes as much as it has space for.
            let (at, end) = (at as usize, room.max(at as usize));
            self.bytes.resize(self.bytes.len().max(end), 0);
            self.bytes[at..end].copy_from_slice(&bytes[..end - at]);
            return Err(full());
        }
        if self.dropped.is_some_and(|dropped| at as usize <= dropped) {
            self.dropped = None;
        }
        let honest = Answer { written: bytes.len(), returned: bytes.len() as f64 };
        let answer = self.answers.pop_front().unwrap_or(honest);
        let (at, written) = (at as usize, answer.written.min(bytes.len()));
        if written > 0 {
            self.bytes.resize(self.bytes.len().max(at + written), 0);
            self.bytes[at..at + written].copy_from_slice(&bytes[..written]);
        }
        Ok(answer.returned)
    }

    fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
        let there = &self.bytes[at as usize..];
        let count = there.len().min(into.len());
        into[..count].copy_from_slice(&there[..count]);
        Ok(count as f64)
    }

    fn size(&mut self) -> Result<f64, Refusal> {
        Ok(self.bytes.len() as f64)
    }

    fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
        self.finds_room(Call::Truncate)?;
        self.bytes.truncate(bytes as usize);
        Ok(())
    }

    fn flush(&mut self, _end: u64) -> Result<(), Refusal> {
        if let Err(refusal) = self.finds_room(Call::Flush) {
            self.dropped.get_or_insert(self.flushed.len());
            return Err(refusal);
        }
        let there = self.bytes.len();
        self.flushed = self.bytes[..self.dropped.unwrap_or(there).min(there)].to_vec();
        if let Some(left) = self.left_by_flush {
            self.bytes.truncate(left);
        }
        Ok(())
    }
}

impl File {
    fn finds_room(&mut self, call: Call) -> Result<(), Refusal> {
        match self.refuses.take_if(|refused| *refused == call) {
            Some(_) => Err(full()),
            None => Ok(()),
        }
    }
}

fn full() -> Refusal {
    Refusal::NoRoom("the disk is full".to_owned())
}

fn disk(file: File) -> Disk<File> {
    Disk::new([file, File::default()]).expect("these files know their size")
}

fn promise(file: File) -> Result<Disk<File>, DiskError> {
    let mut disk = disk(file);
    disk.append(b"promised")?;
    disk.flush()?;
    Ok(disk)
}

/// A browser with a full disk has returned −8 for a write.
#[test]
fn an_impossible_count_is_an_error() {
    for returned in [4_294_967_288.0, -8.0, 9.0, f64::NAN, f64::INFINITY, 2.5] {
        let answer = Answer { written: 0, returned };
        match promise(File::answering(&[answer])) {
            Err(DiskError::Implausible { bytes_max: 8, .. }) => {}
            other => panic!("{returned} gives {other:?}"),
        }
    }
}

#[test]
fn a_file_that_never_takes_a_byte_is_an_error() {
    let nothing = Answer { written: 0, returned: 0.0 };
    assert_eq!(promise(File::answering(&[nothing; 1000])).unwrap_err(), DiskError::NothingWritten);
    // After two such writes, the disk still tries again.
    let written = promise(File::answering(&[nothing, nothing])).expect("the third write takes all");
    assert_eq!(written.files()[0].bytes, b"promised");
}

#[test]
fn a_write_can_take_several_calls() {
    let part = |written| Answer { written, returned: written as f64 };
    let written = promise(File::answering(&[part(3), part(1)])).expect("all is written at last");
    assert_eq!((&written.files()[0].bytes[..], written.files()[0].writes), (&b"promised"[..], 3));
}

#[test]
fn a_file_that_is_too_short_is_an_error() {
    let half_for_all = Answer { written: 4, returned: 8.0 };
    let (found, expected) = (4, 8);
    let wrong = DiskError::WrongSize { found, expected };
    assert_eq!(promise(File::answering(&[half_for_all])).unwrap_err(), wrong);
    // Another write does not hide the missing bytes.
    let mut gap = disk(File::answering(&[half_for_all]));
    gap.append(b"promised").expect("it says so");
    assert_eq!(gap.append(b"again").unwrap_err(), wrong);
    let cut = File { left_by_flush: Some(5), ..File::default() };
    let found = 5;
    assert_eq!(promise(cut).unwrap_err(), DiskError::WrongSize { found, expected });
}

/// After a failed flush, data can be in a cache only. It must be written again, because another flush alone would not make it durable.
#[test]
fn a_node_that_boots_writes_unconfirmed_data_again() {
    let identity = Identity { node: NodeId(1), members: 3, member_set: node::wal::MemberSet(0b1110), epoch: Epoch(0) };
    let vote = |term| {
        let voted_for = Some(NodeId(1));
        Some(HardState { term: Term(term), voted_for })
    };
    let (mut writer, mut file) = (Writer::new(identity, 0, 0), Vec::new());
    writer.batch(vote(1), None, &[], &mut file);
    let flushed = file.len();
    writer.acknowledge(flushed as u64, &mut file);
    writer.batch(vote(2), None, &[], &mut file);
    let whole = file.len();
    file.extend(b"\nrec a torn end");
    let opened = |rules: Rules| {
        let raft = Config {
            id: NodeId(1),
            members: (1..=3).map(NodeId).collect(),
            timing: Timing::default(),
            seed: 1,
            rules,
            compact_after: 100,
        };
        let config =
            NodeConfig { options: raft_core::Options::BASIC, raft, boot: 1, epoch: Epoch(0), links: Vec::new() };
        let mut out = NodeOutbox::default();
        Node::boot(config, [&file, &[]], Instant(0), &mut out).expect("the log is sound");
        assert!(out.sync.is_some(), "and it is flushed before the node acknowledges anything");
        out.open_disk.expect("a node that boots says where it goes on")
    };
    let open = opened(Rules::default());
    let again = file[flushed..whole].to_vec();
    let keep = whole as u64;
    assert_eq!(open, OpenDisk { file: 0, keep, again });
    // Confirmed data is not written again, so a long log does not slow down the boot.
    let mut disk = disk(File { bytes: file.clone(), ..File::default() });
    disk.resume_at(&open).and_then(|()| disk.flush()).expect("an honest file");
    assert_eq!((&disk.files()[0].bytes[..], disk.files()[0].writes), (&file[..whole], 1));
    let without = opened(Rules::without(Rule::RewriteAfterFailedFlush));
    assert!(without.again.is_empty(), "the rule can be switched off");
}

/// Data that must be on the disk in the end, in this order, however often the disk was full.
const PARTS: [&[u8]; 4] = [b"promised ", b"waits ", b"and waits ", b"and comes"];

#[test]
fn data_waits_while_the_disk_is_full() {
    // The space can end before a write or within one.
    for room in 9..30 {
        let mut disk = disk(File { room: Some(room), ..File::default() });
        disk.append(PARTS[0]).expect("there is room");
        assert_eq!((disk.flush(), disk.out_of_space()), (Ok(true), None));
        for part in &PARTS[1..] {
            disk.append(part).expect("it waits");
        }
        for _ in 0..3 {
            assert_eq!(disk.flush(), Ok(false), "a room of {room}");
            assert_eq!(disk.out_of_space(), Some("the disk is full"));
            assert_eq!(disk.files()[0].flushed, PARTS[0], "only flushed data was reported as flushed");
        }
        disk.files_mut()[0].room = None;
        assert_eq!((disk.flush(), disk.out_of_space()), (Ok(true), None));
        assert_eq!(disk.files()[0].flushed, PARTS.concat(), "a room of {room}");
        disk.append(b"!").expect("it goes on as before");
        assert_eq!(disk.flush(), Ok(true));
        assert_eq!(disk.files()[0].flushed, [&PARTS.concat()[..], b"!"].concat());
    }
}

/// If a flush fails for any reason, a cache can drop the data. Only another write brings it back.
#[test]
fn data_is_written_again_after_a_flush_that_found_the_disk_full() {
    let mut disk = disk(File::default());
    disk.append(PARTS[0]).and_then(|()| disk.flush()).expect("there is room");
    disk.files_mut()[0].refuses = Some(Call::Flush);
    disk.append(PARTS[1]).expect("it is in a cache");
    assert_eq!(disk.flush(), Ok(false));
    disk.append(PARTS[2]).expect("it waits");
    assert_eq!(disk.flush(), Ok(true));
    assert_eq!(disk.files()[0].flushed, PARTS[..3].concat());
}

#[test]
fn the_old_file_stays_complete_while_the_disk_is_too_full_for_a_snapshot() {
    for call in [Call::Truncate, Call::Flush] {
        for file in [0, 1] {
            let mut disk = disk(File::default());
            disk.append(PARTS[0]).and_then(|()| disk.flush()).expect("there is room");
            disk.files_mut()[file].refuses = Some(call);
            disk.files_mut()[1].room = ((call, file) == (Call::Truncate, 1)).then_some(3);
            disk.switch().expect("it waits");
            disk.append(PARTS[1]).expect("it waits");
            assert_eq!(disk.flush(), Ok(false), "{call:?} of file {file}");
            assert_eq!(disk.files()[0].flushed, PARTS[0], "{call:?} of file {file}");
            disk.append(PARTS[2]).expect("it waits");
            disk.files_mut()[1].room = None;
            assert_eq!(disk.flush(), Ok(true));
            assert_eq!(disk.files()[1].flushed, PARTS[1..3].concat(), "{call:?} of file {file}");
            assert_eq!(disk.files()[0].bytes, b"", "{call:?} of file {file}");
        }
    }
}

#[test]
fn a_boot_on_a_full_disk_removes_nothing_that_may_be_acknowledged() {
    let mut full = disk(File { bytes: b"promised and perhaps torn".to_vec(), room: Some(12), ..File::default() });
    let open = OpenDisk { file: 0, keep: 20, again: b"and perhaps"[..11].to_vec() };
    full.resume_at(&open).expect("it waits");
    assert_eq!(full.flush(), Ok(false));
    assert_eq!(full.files()[0].bytes, b"promised and perhaps");
    full.files_mut()[0].room = None;
    full.append(b".").expect("it waits");
    assert_eq!(full.flush(), Ok(true));
    assert_eq!(full.files()[0].flushed, b"promised and perhaps.");
}

/// If the disk is full, the file that replaces all others can be written again completely.
#[test]
fn replacing_the_files_can_be_retried_on_a_full_disk() {
    let mut full = disk(File { bytes: b"of another time".to_vec(), room: Some(5), ..File::default() });
    let why = "the disk is full".to_owned();
    assert_eq!(full.replace(PARTS[0]), Err(DiskError::NoRoom { why }));
    full.files_mut()[0].room = None;
    assert_eq!(full.replace(PARTS[0]), Ok(()));
    assert_eq!(full.files()[0].flushed, PARTS[0]);
}

/// Only a full disk is retried. After any other failure, the contents of the disk are unknown.
#[test]
fn a_flush_that_fails_for_another_reason_is_an_error() {
    struct Broken(File);
    impl RawFile for Broken {
        fn write_at(&mut self, at: u64, bytes: &[u8]) -> Result<f64, Refusal> {
            self.0.write_at(at, bytes)
        }
        fn read_at(&mut self, at: u64, into: &mut [u8]) -> Result<f64, Refusal> {
            self.0.read_at(at, into)
        }
        fn size(&mut self) -> Result<f64, Refusal> {
            self.0.size()
        }
        fn truncate(&mut self, bytes: u64) -> Result<(), Refusal> {
            self.0.truncate(bytes)
        }
        fn flush(&mut self, _end: u64) -> Result<(), Refusal> {
            Err(Refusal::Failed("a cable".to_owned()))
        }
    }
    let mut disk = Disk::new([File::default(), File::default()].map(Broken)).expect("these files know their size");
    disk.append(PARTS[0]).expect("there is room");
    let (what, why) = ("flush the log", "a cable".to_owned());
    assert_eq!(disk.flush(), Err(DiskError::Refused { what, why }));
}
