//! The write-ahead log: everything that a node must find after a crash, in files that are only appended to.
//!
//! **Files.** A node has two files and uses one of them. When a snapshot replaces the start of the log, the node writes the snapshot, the
//! term and vote, and the rest of the log to the other file, then a *seal*. Once that is flushed, it empties the first file. So one file is
//! always complete: a newer file without its seal does not count. The *generation* in the header says which file is newer.
//!
//! **Records.** A file is a header (see `header.rs`) and then records, each with a frame of its own:
//!
//! | bytes | content |
//! |---|---|
//! | 4 | [`RECORD_MAGIC`], with which a reader finds the next record after a damaged one |
//! | 4 | length of the body |
//! | 8 | *acknowledged*: how many bytes of this file were known to be flushed when the record was written |
//! | 4 | CRC-32 of the record's offset in the file, the length, the acknowledged bytes and the body, combined with the generation of the file |
//! | … | the body: [`RECORD_VERSION`] and a [`Record`] in postcard |
//!
//! A batch (term and vote, truncation, new entries) is one record, so it is found completely or not at all.
//!
//! The generation in the checksum matters if a disk loses the emptying of a file: old records then do not fit the new header. Files of version 3
//! lack it. A node continues such a file in version 3, and writes the next file in the current version.
//!
//! **Markers.** After each flush, the node appends a marker, which is flushed with the next batch. A record is *confirmed* if a later record
//! or marker says that it was flushed. [`recover`] treats damage accordingly:
//!
//! - A damaged record that is confirmed was acknowledged: the node may have voted or accepted entries because of it. The node refuses to start.
//! - A damaged record that is not confirmed is the end of an interrupted write. Nobody received an acknowledgement, so it is dropped.
//! - One intact copy of the header is enough. If both are damaged, the file is refused as long as anything shows that it was in use. Zeros, or
//!   the torn start that a crash leaves of a first write, count as an empty file.
//!
//! **Intact but not confirmed.** Such data may come from a cache after a flush that failed, because operating systems forget such pages silently.
//! So a node that boots writes it again in its place before the first flush (see [`Recovered::confirmed_bytes`]). It does not cut the data off
//! first: it may have been acknowledged, and only the marker was lost.
//!
//! **Undetectable.** The log cannot notice that a file was shortened after a flush, or that the last flush was damaged together with its marker.
//! In both cases the disk has lost data that it reported as flushed. A crash alone cannot cause this. A server notices both, because it
//! also stores the flushed length in another file.

use ftqueue::Command;
use raft_core::{Entry, HardState, LogIndex, Machine as _, NodeId, Payload, Snapshot, Term};
use serde::{Deserialize, Serialize};

use crate::codec::{self, direct};
use crate::{Epoch, Replica};
use file::{Contents, Found};
use header::Header;

mod damage;
mod file;
mod header;
mod members;

pub use damage::{Damage, Flaw};
pub use members::MemberSet;

/// The version of the file.
pub const WAL_VERSION: u8 = 4;
/// The version of the body of a record.
pub const RECORD_VERSION: u8 = 3;
/// The first bytes of a file.
pub const FILE_MAGIC: [u8; 8] = *b"ftqueue\n";
/// The length of the file's header with both copies.
pub const HEADER_BYTES: usize = 64;
/// The first bytes of a record.
pub const RECORD_MAGIC: [u8; 4] = *b"\nrec";
/// The length of a record's head.
pub const RECORD_HEAD_BYTES: usize = 20;
/// The longest body of a record, in bytes.
pub const RECORD_BODY_BYTES_MAX: usize = 1024 * 1024;
/// The largest number of entries in one record. A longer batch takes several records, and the first contains the term, the vote and the
/// truncation. A crash between them leaves a shorter batch, which has the same effect as a shorter append.
pub const RECORD_ENTRIES_MAX: usize = 4096;

/// The largest total size of the entries in one record. The longest entry is much shorter.
const RECORD_ENTRY_BYTES_MAX: usize = 512 * 1024;
/// The largest size of an entry without its command.
const ENTRY_BYTES_MAX: usize = 12;

/// The largest part of a snapshot in one record, in bytes.
pub const RECORD_SNAPSHOT_BYTES_MAX: usize = 512 * 1024;

/// The bytes of the two files.
pub type Files<'a> = [&'a [u8]; 2];

/// The node and cluster that a log belongs to. A node refuses any other log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Identity {
    /// The node.
    pub node: NodeId,
    /// The number of members of its cluster.
    pub members: u8,
    /// The epoch of the cluster.
    pub epoch: Epoch,
    /// Which nodes are the members. Not serialized: a saved node has the list of its members.
    #[serde(skip)]
    pub member_set: MemberSet,
}

impl Identity {
    /// Returns the identity of a node in a cluster of these members, which must be in rising order.
    pub fn new(node: NodeId, members: &[NodeId], epoch: Epoch) -> Identity {
        Identity {
            node,
            members: u8::try_from(members.len()).unwrap_or(u8::MAX),
            epoch,
            member_set: MemberSet::of(members),
        }
    }
}

/// A record as it is read.
pub type ReadRecord = Record<Vec<Entry<Command>>>;

/// The content of a record. `L` is a list of entries: a slice when written, a vector when read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Record<L> {
    /// An atomic change. The fields apply in this order.
    Batch {
        /// The term and vote, if they changed.
        hard_state: Option<HardState>,
        /// Drop the entries from here on.
        truncate_from: Option<LogIndex>,
        /// Then append these.
        append: L,
    },
    /// A marker. Its head says how many bytes have been flushed.
    Acknowledged,
    /// A part of the snapshot at the start of a file.
    Snapshot {
        /// The last entry that the snapshot replaces.
        last_included_index: LogIndex,
        /// The term of that entry.
        last_included_term: Term,
        /// The bytes of the part.
        #[serde(with = "codec::in_one_piece")]
        data: Vec<u8>,
        /// Whether this is the last part.
        done: bool,
    },
    /// The seal: everything before it replaces the other file.
    Sealed,
}

/// Encodes the records of a node. Each function appends the bytes for the file in use to `out`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct Writer {
    identity: Identity,
    generation: u8,
    /// The length of the file with all bytes that were encoded.
    written: u64,
    /// The length that is known to be flushed.
    acknowledged: u64,
    /// Whether nothing had been acknowledged before this file was started.
    is_first: bool,
    /// Whether anything was acknowledged, in this file or an earlier one.
    has_acknowledged: bool,
    /// Whether the file in use has version 3. Not serialized: a saved node continues in a new file.
    #[serde(skip)]
    is_version_3: bool,
}

impl Writer {
    /// Continues a file of the current version and this generation after `valid_bytes`. An empty file first gets its header.
    pub fn new(identity: Identity, generation: u8, valid_bytes: u64) -> Writer {
        Writer {
            identity,
            generation,
            written: valid_bytes,
            acknowledged: 0,
            is_first: true,
            has_acknowledged: valid_bytes > 0,
            is_version_3: false,
        }
    }

    /// Continues the file that [`recover`] found.
    pub fn after(identity: Identity, found: &Recovered) -> Writer {
        Writer { is_version_3: found.is_version_3, ..Writer::new(identity, found.generation, found.valid_bytes) }
    }

    /// Sets the members for files that are started from now on.
    pub(crate) fn set_members(&mut self, members: &[NodeId]) {
        self.identity.member_set = MemberSet::of(members);
    }

    /// Sets the epoch for files that are started from now on.
    pub(crate) fn set_epoch(&mut self, epoch: Epoch) {
        self.identity.epoch = epoch;
    }

    /// Starts the other file with a snapshot and everything after it. `out` must not contain bytes of the old file.
    pub fn start_new_file(
        &mut self,
        snapshot: &Snapshot,
        hard_state: HardState,
        append: &[Entry<Command>],
        out: &mut Vec<u8>,
    ) {
        *self = Writer {
            is_first: !self.has_acknowledged,
            has_acknowledged: self.has_acknowledged,
            ..Writer::new(self.identity, next_generation(self.generation), 0)
        };
        let mut rest = &snapshot.data[..];
        loop {
            let (data, after) = rest.split_at(rest.len().min(RECORD_SNAPSHOT_BYTES_MAX));
            rest = after;
            let part = Record::Snapshot {
                last_included_index: snapshot.last_included_index,
                last_included_term: snapshot.last_included_term,
                data: data.to_vec(),
                done: rest.is_empty(),
            };
            self.write_record(&part, out);
            if rest.is_empty() {
                break;
            }
        }
        self.batch(Some(hard_state), None, append, out);
        self.write_record(&Record::Sealed, out);
    }

    /// Starts a file with this complete state. All of it counts as flushed. `out` must not contain bytes of another file.
    pub fn whole(
        &mut self,
        snapshot: Option<&Snapshot>,
        hard_state: HardState,
        log: &[Entry<Command>],
        out: &mut Vec<u8>,
    ) {
        match snapshot {
            Some(snapshot) => self.start_new_file(snapshot, hard_state, log, out),
            None => {
                *self = Writer::new(self.identity, 0, 0);
                self.batch(Some(hard_state), None, log, out);
            }
        }
        // Without a marker, damage in this data would look like an interrupted write, and the node would start empty.
        self.acknowledge(self.written, out);
    }

    /// Appends a batch to `out`.
    pub fn batch(
        &mut self,
        hard_state: Option<HardState>,
        truncate_from: Option<LogIndex>,
        append: &[Entry<Command>],
        out: &mut Vec<u8>,
    ) {
        let (first, mut rest) = split_for_record(append);
        self.write_record(&Record::Batch { hard_state, truncate_from, append: first }, out);
        while !rest.is_empty() {
            let (append, later) = split_for_record(rest);
            rest = later;
            self.write_record(&Record::Batch { hard_state: None, truncate_from: None, append }, out);
        }
    }

    /// Notes that the first `bytes` of the file are flushed. Appends a marker, unless an earlier record already says so.
    pub fn acknowledge(&mut self, bytes: u64, out: &mut Vec<u8>) {
        let bytes = bytes.min(self.written);
        if bytes > self.acknowledged {
            self.acknowledged = bytes;
            self.has_acknowledged = true;
            self.write_record(&Record::Acknowledged, out);
        }
    }

    /// Returns the node and cluster that the log belongs to.
    pub fn identity(&self) -> Identity {
        self.identity
    }

    /// Returns the generation of the file. The newer of two files has the next generation.
    pub fn generation(&self) -> u8 {
        self.generation
    }

    /// Returns the length of the file after all encoded bytes are appended.
    pub fn written(&self) -> u64 {
        self.written
    }

    fn write_record(&mut self, record: &Record<&[Entry<Command>]>, out: &mut Vec<u8>) {
        let header = Header {
            identity: self.identity,
            generation: self.generation,
            is_first: self.is_first,
            is_version_3: self.is_version_3,
        };
        if self.written == 0 {
            out.extend_from_slice(&header.bytes());
            self.written = HEADER_BYTES as u64;
        }
        let start = out.len();
        // The head contains the length of the body, so the body is encoded first.
        out.extend_from_slice(&[0; RECORD_HEAD_BYTES]);
        encode_body(record, out);
        let framed = &mut out[start..];
        debug_assert!(framed.len() <= RECORD_HEAD_BYTES + RECORD_BODY_BYTES_MAX, "RECORD_ENTRIES_MAX entries fit");
        file::fill_head(framed, header.salt(), self.written, self.acknowledged);
        self.written += framed.len() as u64;
    }
}

/// Appends the body of a record to `out`.
fn encode_body(record: &Record<&[Entry<Command>]>, out: &mut Vec<u8>) {
    // The position of the variant, and 0 for each `None`.
    match record {
        Record::Batch { hard_state: None, truncate_from: None, append } if direct::IS_USED => {
            out.extend_from_slice(&[RECORD_VERSION, 0, 0, 0]);
            direct::append_entries(append, out);
        }
        Record::Acknowledged if direct::IS_USED => out.extend_from_slice(&[RECORD_VERSION, 1]),
        _ => codec::append_as(RECORD_VERSION, record, out),
    }
}

/// Splits entries into those that fit into one record and the rest.
fn split_for_record(append: &[Entry<Command>]) -> (&[Entry<Command>], &[Entry<Command>]) {
    let mut bytes = 0;
    let fit = append.iter().take(RECORD_ENTRIES_MAX).take_while(|entry| {
        bytes += match &entry.payload {
            Payload::Command(command) => Replica::wire_bytes(command) + ENTRY_BYTES_MAX,
            Payload::Configuration(configuration) => configuration.wire_bytes() + 2 * ENTRY_BYTES_MAX,
            Payload::NoOp => ENTRY_BYTES_MAX,
        };
        bytes <= RECORD_ENTRY_BYTES_MAX
    });
    append.split_at(fit.count())
}

/// The contents of the two files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Recovered {
    /// The term and vote.
    pub hard_state: HardState,
    /// The snapshot, if one replaces the start of the log.
    pub snapshot: Option<Snapshot>,
    /// The entries after the snapshot. Without a snapshot, they start at index 1.
    pub log: Vec<Entry<Command>>,
    /// The file to continue in, 0 or 1. Empty the other after the next flush.
    pub file: usize,
    /// The generation of that file.
    pub generation: u8,
    /// Whether that file has version 3.
    pub is_version_3: bool,
    /// How many bytes of that file to keep. Cut off the rest before anything is appended.
    pub valid_bytes: u64,
    /// How many of these bytes a record in the file confirms as flushed. Write the rest again in its place before the next flush.
    pub confirmed_bytes: u64,
    /// How many bytes are dropped: the end of an interrupted write, in this file or at the start of the other.
    pub dropped_bytes: u64,
    /// The number of records in the file, including markers.
    pub records: u64,
}

impl Recovered {
    /// Returns the last entry that the snapshot replaces, or 0 without a snapshot.
    pub fn snapshot_index(&self) -> LogIndex {
        self.snapshot.as_ref().map_or(LogIndex::ZERO, |snapshot| snapshot.last_included_index)
    }
}

/// Returns the identity in the header, if these bytes start with one.
pub fn identity_in(appended: &[u8]) -> Option<Identity> {
    header::read(appended).ok().map(|header| header.identity)
}

/// Returns the generation in the header, if these bytes start with one.
pub fn generation_in(appended: &[u8]) -> Option<u8> {
    header::read(appended).ok().map(|header| header.generation)
}

/// Returns the file with the members of `identity` in its header, or `None` if the header already names members.
///
/// The result can be written over the file. Only the two copies of the header change, and a write that ends early leaves one of them intact.
pub(crate) fn with_members(identity: Identity, file: &[u8]) -> Option<Vec<u8>> {
    let header = header::read(file).ok()?;
    let records = file.get(HEADER_BYTES..)?;
    (header.identity.member_set == MemberSet::UNKNOWN)
        .then(|| [&Header { identity, ..header }.bytes(), records].concat())
}

/// Parses the bytes that a node appends into records, for a storage that is not a log file.
///
/// # Errors
/// The bytes are not complete records.
pub fn records_in(mut appended: &[u8]) -> Result<Vec<ReadRecord>, Flaw> {
    if appended.starts_with(&FILE_MAGIC) {
        appended = appended.get(HEADER_BYTES..).ok_or(Flaw::NotALog)?;
    }
    let mut records = Vec::new();
    while !appended.is_empty() {
        let (record, rest) = file::first_record(appended)?;
        records.push(record);
        appended = rest;
    }
    Ok(records)
}

/// Reads both files and returns the contents of the one that is valid.
///
/// # Errors
/// An acknowledged record is damaged, or a file does not belong to this node. [`Damage`] says which and where.
pub fn recover(identity: Identity, files: Files<'_>) -> Result<Recovered, Damage> {
    let contents = files.map(|file| file::read(identity, file));
    let newer = newer_of(&contents);
    let older = 1 - newer;
    let bytes = files.map(|file| file.len() as u64);
    let [first, second] = contents;
    let (new, old) = if newer == 0 { (first, second) } else { (second, first) };
    let refused = |file: usize, (record, offset, what): (u64, u64, Flaw)| Damage { file, record, offset, what };
    let no_seal = |found: &Found| (found.records + 1, found.valid_bytes, Flaw::NoSeal);
    // The valid file, its contents, and whether the other is an interrupted start that is dropped.
    let (file, found, drops_other) = match (new, old) {
        // The other file is normally empty, or was just being started. If it has confirmed records, it was in use: it can be the newer one,
        // because its damaged header does not tell.
        (Contents::Whole(_), Contents::Headless { flaw, confirmed: true }) => return Err(refused(older, (0, 0, flaw))),
        (Contents::Whole(found), other) => {
            let drops_other = matches!(other, Contents::Headless { .. } | Contents::Empty);
            (newer, found, drops_other)
        }
        // The newer file was being written, and nothing in it was acknowledged.
        (Contents::Unsealed(..), Contents::Whole(found)) => (older, found, true),
        (Contents::Unsealed(header, _), Contents::Empty) if header.is_first => (older, Found::default(), true),
        (Contents::Unsealed(_, found), Contents::Empty) => return Err(refused(newer, no_seal(&found))),
        (Contents::Unsealed(..), Contents::Unsealed(_, found)) => return Err(refused(older, no_seal(&found))),
        (Contents::Unsealed(..), Contents::Unusable(_, damage)) => return Err(refused(older, damage)),
        (Contents::Unsealed(..), Contents::Headless { flaw, .. }) => return Err(refused(older, (0, 0, flaw))),
        (Contents::Empty, Contents::Empty) => (newer, Found::default(), true),
        (Contents::Unusable(_, damage), _) => return Err(refused(newer, damage)),
        (Contents::Headless { flaw, .. }, _) => return Err(refused(newer, (0, 0, flaw))),
        (Contents::Empty, Contents::Unusable(_, damage)) => return Err(refused(older, damage)),
        (Contents::Empty, Contents::Headless { flaw, .. }) => return Err(refused(older, (0, 0, flaw))),
        // These two do not occur: a file with a valid header counts as newer than one without.
        (Contents::Empty, Contents::Whole(found)) => (older, found, true),
        (Contents::Empty, Contents::Unsealed(_, found)) => return Err(refused(older, no_seal(&found))),
    };
    let dropped = bytes[file] + if drops_other { bytes[1 - file] } else { 0 };
    Ok(Recovered {
        hard_state: found.hard_state,
        snapshot: found.snapshot,
        log: found.log,
        file,
        generation: found.generation,
        is_version_3: found.is_version_3,
        valid_bytes: found.valid_bytes,
        confirmed_bytes: found.confirmed_bytes,
        dropped_bytes: dropped - found.valid_bytes,
        records: found.records,
    })
}

/// Reads the files up to their damage and ignores everything after it. Only for runs that show why this is wrong.
///
/// # Errors
/// There is nothing before the damage.
pub(crate) fn recover_before(identity: Identity, files: Files<'_>, damage: &Damage) -> Result<Recovered, Damage> {
    let sound = usize::try_from(damage.offset).unwrap_or(usize::MAX);
    if damage.record == 0 || sound > files[damage.file].len() {
        return Err(damage.clone());
    }
    let mut before = files;
    before[damage.file] = &files[damage.file][..sound];
    let found = recover(identity, before)?;
    Ok(Recovered { dropped_bytes: files[found.file].len() as u64 - found.valid_bytes, ..found })
}

/// Returns the newer file according to the generations. A file without a valid header may have just been started, so the other counts as
/// newer.
fn newer_of(contents: &[Contents; 2]) -> usize {
    match (contents[0].generation(), contents[1].generation()) {
        (Some(first), Some(second)) => usize::from(second == next_generation(first)),
        (None, Some(_)) => 1,
        (Some(_), None) => 0,
        (None, None) => usize::from(matches!(contents[0], Contents::Empty) && !matches!(contents[1], Contents::Empty)),
    }
}

/// Returns the next generation. After the highest comes 1, because only the first file of a node has generation 0.
fn next_generation(generation: u8) -> u8 {
    generation.checked_add(1).unwrap_or(1)
}
