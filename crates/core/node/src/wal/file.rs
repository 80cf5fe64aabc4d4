//! Reads the records of one log file.

use ftqueue::Command;
use raft_core::{Entry, HardState, LogIndex, Snapshot};

use super::header::{self, Header};
use super::{
    Flaw, HEADER_BYTES, Identity, RECORD_BODY_BYTES_MAX, RECORD_HEAD_BYTES, RECORD_MAGIC, RECORD_VERSION, ReadRecord,
    Record,
};
use crate::codec;

/// The contents of a file.
#[derive(Debug)]
pub(super) enum Contents {
    /// Nothing in it was ever acknowledged: it is empty, or has the remains of a first write that a crash interrupted.
    Empty,
    /// A complete log.
    Whole(Found),
    /// A log without its seal: the node was still writing it.
    Unsealed(Header, Found),
    /// Records without a readable header.
    Headless {
        /// What is wrong with the header.
        flaw: Flaw,
        /// Whether a record confirms that some of the file was flushed.
        confirmed: bool,
    },
    /// The file is damaged or belongs to another node. Contains the header, if it is valid, and the number of the damaged record, its offset
    /// and its flaw.
    Unusable(Option<Header>, (u64, u64, Flaw)),
}

impl Contents {
    /// Returns the generation, if the file has a valid header of this node.
    pub(super) fn generation(&self) -> Option<u8> {
        match self {
            Contents::Empty | Contents::Headless { .. } | Contents::Unusable(None, _) => None,
            Contents::Whole(found) => Some(found.generation),
            Contents::Unsealed(header, _) | Contents::Unusable(Some(header), _) => Some(header.generation),
        }
    }
}

/// The state that the records of a file describe.
#[derive(Debug, Default)]
pub(super) struct Found {
    pub(super) hard_state: HardState,
    pub(super) snapshot: Option<Snapshot>,
    pub(super) log: Vec<Entry<Command>>,
    pub(super) generation: u8,
    pub(super) is_version_3: bool,
    pub(super) valid_bytes: u64,
    /// How many of them a record confirms as flushed.
    pub(super) confirmed_bytes: u64,
    pub(super) records: u64,
    /// Whether the file is complete without the other one.
    sealed: bool,
}

/// Reads a file.
pub(super) fn read(identity: Identity, file: &[u8]) -> Contents {
    let header = match header::check(identity, file) {
        Ok(header) => header,
        Err(flaw @ (Flaw::NotALog | Flaw::HeaderChecksum)) => return read_headless(file, flaw),
        Err(flaw) => return Contents::Unusable(None, (0, 0, flaw)),
    };
    match read_records(header, file) {
        Ok(found) if found.sealed => Contents::Whole(found),
        Ok(found) => Contents::Unsealed(header, found),
        Err(damage) => Contents::Unusable(Some(header), damage),
    }
}

/// Finds out whether anything in a file without a readable header can have been acknowledged. That is possible if the file has an intact
/// record. If it has none, and starts like an interrupted first write, no flush was ever finished.
fn read_headless(file: &[u8], flaw: Flaw) -> Contents {
    let mut has_records = false;
    for record in intact_records(file, None, 0) {
        has_records = true;
        if record.acknowledged > 0 {
            return Contents::Headless { flaw, confirmed: true };
        }
    }
    if has_records {
        return Contents::Headless { flaw, confirmed: false };
    }
    if header::is_torn(file) { Contents::Empty } else { Contents::Unusable(None, (0, 0, flaw)) }
}

/// Reads the records. An error has the number of the damaged record, its offset and its flaw.
fn read_records(header: Header, file: &[u8]) -> Result<Found, (u64, u64, Flaw)> {
    let mut found = Found { generation: header.generation, sealed: header.generation == 0, ..Found::default() };
    if file.len() < HEADER_BYTES {
        return Ok(found); // A crash interrupted the second copy of the header. The file starts again.
    }
    found.is_version_3 = header.is_version_3;
    let salt = Some(header.salt());
    let mut partial = None;
    let mut offset = HEADER_BYTES;
    while offset < file.len() {
        let record_number = found.records + 1;
        let damage = |what| (record_number, offset as u64, what);
        match read_record(file, salt, offset) {
            Ok(framed) => {
                let record = decode_record(&framed).map_err(damage)?;
                replay(record, &mut found, &mut partial).map_err(damage)?;
                found.records += 1;
                found.confirmed_bytes = found.confirmed_bytes.max(framed.acknowledged);
                offset = framed.end;
            }
            Err(flaw) if is_confirmed(file, salt, offset) => return Err(damage(flaw)),
            Err(_) => break,
        }
    }
    found.valid_bytes = offset as u64;
    Ok(found)
}

/// A record with an intact frame.
struct Framed<'a> {
    offset: usize,
    acknowledged: u64,
    body: &'a [u8],
    end: usize,
}

/// Reads the record at an offset. `salt` is that of the file's header; without a readable header, any generation fits.
fn read_record(file: &[u8], salt: Option<u32>, offset: usize) -> Result<Framed<'_>, Flaw> {
    let rest = &file[offset..];
    let magic_bytes = rest.len().min(RECORD_MAGIC.len());
    if rest[..magic_bytes] != RECORD_MAGIC[..magic_bytes] {
        return Err(Flaw::NoRecord);
    }
    let Some((head, rest)) = rest.split_first_chunk::<RECORD_HEAD_BYTES>() else {
        return Err(Flaw::Incomplete { lacking: (RECORD_HEAD_BYTES - rest.len()) as u64 });
    };
    let length = u32::from_le_bytes([head[4], head[5], head[6], head[7]]);
    let acknowledged =
        u64::from_le_bytes([head[8], head[9], head[10], head[11], head[12], head[13], head[14], head[15]]);
    if length as usize > RECORD_BODY_BYTES_MAX {
        return Err(Flaw::TooLong { bytes: length });
    }
    let Some(body) = rest.get(..length as usize) else {
        return Err(Flaw::Incomplete { lacking: length as u64 - rest.len() as u64 });
    };
    let checksum = u32::from_le_bytes([head[16], head[17], head[18], head[19]]);
    let found = checksum ^ record_checksum(offset as u64, length, acknowledged, body);
    if salt.map_or(found > header::SALT_MAX, |salt| found != salt) {
        return Err(Flaw::Checksum);
    }
    Ok(Framed { offset, acknowledged, body, end: offset + RECORD_HEAD_BYTES + body.len() })
}

/// Decodes the first record, and returns it with the remaining bytes. Does not check the checksum, because that depends on the record's
/// offset in the file.
pub(super) fn first_record(bytes: &[u8]) -> Result<(ReadRecord, &[u8]), Flaw> {
    let (head, rest) = bytes.split_first_chunk::<RECORD_HEAD_BYTES>().ok_or(Flaw::NoRecord)?;
    let length = u32::from_le_bytes([head[4], head[5], head[6], head[7]]);
    let whole = rest.split_at_checked(length as usize);
    let (body, rest) = whole.filter(|_| head[..4] == RECORD_MAGIC).ok_or(Flaw::NoRecord)?;
    let record = codec::decode_as(RECORD_VERSION, RECORD_BODY_BYTES_MAX, body).map_err(Flaw::Undecodable)?;
    Ok((record, rest))
}

/// Returns the numbers that the checksum of a record covers before the body. They include the offset, so a copy of the record elsewhere in
/// the file is invalid.
fn checked_numbers(offset: u64, length: u32, acknowledged: u64) -> [u8; RECORD_HEAD_BYTES] {
    let mut numbers = [0; RECORD_HEAD_BYTES];
    numbers[..8].copy_from_slice(&offset.to_le_bytes());
    numbers[8..12].copy_from_slice(&length.to_le_bytes());
    numbers[12..].copy_from_slice(&acknowledged.to_le_bytes());
    numbers
}

/// Returns the checksum of a record.
fn record_checksum(offset: u64, length: u32, acknowledged: u64, body: &[u8]) -> u32 {
    let mut checksum = crc32fast::Hasher::new();
    checksum.update(&checked_numbers(offset, length, acknowledged));
    checksum.update(body);
    checksum.finalize()
}

/// Fills in the head of a record that has its body, for its offset in the file.
pub(super) fn fill_head(record: &mut [u8], salt: u32, offset: u64, acknowledged: u64) {
    let length = (record.len() - RECORD_HEAD_BYTES) as u32;
    // The numbers are as long as the head. In its place, one pass covers them and the body, which is faster for short records.
    record[..RECORD_HEAD_BYTES].copy_from_slice(&checked_numbers(offset, length, acknowledged));
    let checksum = salt ^ crc32fast::hash(record);
    record[..4].copy_from_slice(&RECORD_MAGIC);
    record[4..8].copy_from_slice(&length.to_le_bytes());
    record[8..16].copy_from_slice(&acknowledged.to_le_bytes());
    record[16..RECORD_HEAD_BYTES].copy_from_slice(&checksum.to_le_bytes());
}

fn decode_record(framed: &Framed<'_>) -> Result<ReadRecord, Flaw> {
    if framed.acknowledged > framed.offset as u64 {
        return Err(Flaw::ConfirmsAhead { bytes: framed.acknowledged });
    }
    codec::decode_as(RECORD_VERSION, RECORD_BODY_BYTES_MAX, framed.body).map_err(Flaw::Undecodable)
}

/// Applies a record to the state. `partial` is a snapshot of which more parts follow.
fn replay(record: ReadRecord, found: &mut Found, partial: &mut Option<Snapshot>) -> Result<(), Flaw> {
    match record {
        Record::Acknowledged => Ok(()),
        Record::Sealed => {
            found.sealed = true;
            Ok(())
        }
        Record::Snapshot { last_included_index, last_included_term, data, done } => {
            let is_first = found.records == 0 && found.generation > 0;
            let mut snapshot = match partial.take() {
                Some(partial) => partial,
                None if is_first => Snapshot { last_included_index, last_included_term, data: Vec::new() },
                None => return Err(Flaw::MisplacedSnapshot),
            };
            snapshot.data.extend(data);
            *if done { &mut found.snapshot } else { partial } = Some(snapshot);
            Ok(())
        }
        Record::Batch { hard_state, truncate_from, append } => {
            let base = found.snapshot.as_ref().map_or(0, |snapshot| snapshot.last_included_index.0);
            if let Some(from) = truncate_from {
                let last = LogIndex(base.saturating_add(found.log.len() as u64));
                if from.0 <= base || from > last.next() {
                    return Err(Flaw::TruncatesBeyond { from, last });
                }
                found.log.truncate((from.0 - base - 1) as usize);
            }
            found.hard_state = hard_state.unwrap_or(found.hard_state);
            found.log.extend(append);
            Ok(())
        }
    }
}

/// Reports whether a later record confirms that the byte at offset `damaged` was flushed.
fn is_confirmed(file: &[u8], salt: Option<u32>, damaged: usize) -> bool {
    intact_records(file, salt, damaged + 1).any(|record| record.acknowledged > damaged as u64)
}

/// Returns the intact records after an offset. No length can be trusted there, so each byte is a possible start.
fn intact_records(file: &[u8], salt: Option<u32>, from: usize) -> impl Iterator<Item = Framed<'_>> {
    let mut offset = from;
    std::iter::from_fn(move || {
        while let Some(found) =
            file.get(offset..).and_then(|rest| rest.iter().position(|byte| *byte == RECORD_MAGIC[0]))
        {
            offset += found;
            match read_record(file, salt, offset) {
                Ok(framed) => {
                    offset = framed.end;
                    return Some(framed);
                }
                Err(_) => offset += 1,
            }
        }
        None
    })
}
