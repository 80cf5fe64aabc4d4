//! Finds the intact records of a damaged log file. [`wal`] describes their frames.

use std::collections::BTreeSet;

use ftqueue::Command;
use raft_core::{Entry, LogIndex, Snapshot, Term};

use crate::wal::{
    self, Flaw, HEADER_BYTES, RECORD_BODY_BYTES_MAX, RECORD_HEAD_BYTES, RECORD_MAGIC, RECORD_VERSION, ReadRecord,
    Record,
};
use crate::{codec, history};

/// The highest number that is combined with the checksums of a file: its generation plus 1.
const SALT_MAX: u32 = 256;
/// The length of the body of a marker. Every record with data is longer.
const MARKER_BODY_BYTES: usize = 2;

/// A part of a log file.
#[derive(Debug)]
pub enum Piece {
    /// An intact record, with its offset in the file.
    Record(usize, ReadRecord),
    /// Damaged bytes.
    Gap(Gap),
}

/// The damaged bytes between two intact records, or after the last one.
#[derive(Debug)]
pub struct Gap {
    /// The offset in the file.
    pub(super) offset: usize,
    bytes: Vec<u8>,
    /// The number that the intact records of the file combine with their checksums.
    salt: Option<u32>,
}

/// Splits a file into intact records and gaps. The header may be damaged, too.
///
/// # Errors
/// A record is intact but cannot be decoded, so another version wrote it.
pub fn pieces_of(file: &[u8]) -> Result<Vec<Piece>, Flaw> {
    let (mut pieces, mut end, salt) = (Vec::new(), HEADER_BYTES, salt_in(file));
    let gap = |offset: usize, end: usize| {
        let bytes = file.get(offset..end).filter(|bytes| !bytes.is_empty())?.to_vec();
        Some(Piece::Gap(Gap { offset, bytes, salt }))
    };
    for (offset, frame, _) in frames_in(file).filter(|(_, _, found)| salt == Some(*found)) {
        pieces.extend(gap(end, offset));
        let records = wal::records_in(frame)?.into_iter();
        pieces.extend(records.map(|record| Piece::Record(offset, record)));
        end = offset + frame.len();
    }
    pieces.extend(gap(end, file.len()));
    Ok(pieces)
}

/// Returns the salt of a file: the first that two records have. A wrong bit in a checksum can give one record another salt.
fn salt_in(file: &[u8]) -> Option<u32> {
    let mut seen = BTreeSet::new();
    let repeated = frames_in(file).map(|(_, _, salt)| salt).find(|salt| !seen.insert(*salt));
    repeated.or(seen.first().copied())
}

/// Returns the offset, the bytes and the salt of each record whose checksum is right with some salt.
fn frames_in(file: &[u8]) -> impl Iterator<Item = (usize, &[u8], u32)> {
    let mut from = HEADER_BYTES;
    std::iter::from_fn(move || {
        // No length can be trusted after damage, so each byte is a possible start.
        let (offset, frame, salt) = (from..file.len()).find_map(|offset| {
            let (frame, salt) = frame_at(file, offset)?;
            (salt <= SALT_MAX).then_some((offset, frame, salt))
        })?;
        from = offset + frame.len();
        Some((offset, frame, salt))
    })
}

/// Returns the bytes of the record that seems to start at an offset, and the salt with which its checksum is right.
fn frame_at(file: &[u8], offset: usize) -> Option<(&[u8], u32)> {
    let length = file[offset..].strip_prefix(&RECORD_MAGIC)?.first_chunk()?;
    let length = Some(u32::from_le_bytes(*length) as usize).filter(|length| *length <= RECORD_BODY_BYTES_MAX)?;
    let frame = file.get(offset..offset + RECORD_HEAD_BYTES + length)?;
    let (head, body) = frame.split_first_chunk()?;
    Some((frame, salt_of(offset, head, body)))
}

/// Returns the salt with which the checksum in a head fits this body.
fn salt_of(offset: usize, head: &[u8; RECORD_HEAD_BYTES], body: &[u8]) -> u32 {
    let mut checksum = crc32fast::Hasher::new();
    checksum.update(&(offset as u64).to_le_bytes());
    checksum.update(&(body.len() as u32).to_le_bytes());
    checksum.update(&head[8..16]);
    checksum.update(body);
    checksum.finalize() ^ u32::from_le_bytes([head[16], head[17], head[18], head[19]])
}

/// Returns the nonce of the settled name of a history, if the intact records of a file show it.
pub fn name_in(file: &[Piece]) -> Option<u64> {
    let (mut snapshot, mut commands) = (Vec::new(), Vec::new());
    for piece in file {
        match piece {
            Piece::Record(_, Record::Snapshot { data, .. }) => snapshot.extend_from_slice(data),
            Piece::Record(_, Record::Batch { append, .. }) => commands.extend(append.iter().cloned()),
            _ => {}
        }
    }
    // A later leader may have replaced the first name, and a gap may hide that. So only the last name counts.
    let last = commands.iter().rposition(|entry| history::nonce_in(entry).is_some());
    let entries = &commands[last.unwrap_or(commands.len())..];
    let snapshot = Snapshot { last_included_index: LogIndex::ZERO, last_included_term: Term(0), data: snapshot };
    history::settled_in(Some(&snapshot), entries).map(|id| id.nonce)
}

impl Piece {
    /// Returns the term of the first entry in the piece, or that of its snapshot.
    pub fn entry_term(&self) -> Option<Term> {
        match self {
            Piece::Record(_, Record::Snapshot { last_included_term, .. }) => Some(*last_included_term),
            Piece::Record(_, Record::Batch { append, .. }) => Some(append.first()?.term),
            _ => None,
        }
    }
}

impl Gap {
    /// Returns the length of the body, if the gap is a single record.
    pub(super) fn body_bytes(&self) -> usize {
        self.bytes.len().saturating_sub(RECORD_HEAD_BYTES)
    }

    /// Reports whether the gap is too short for a record with data.
    pub(super) fn is_marker(&self) -> bool {
        self.body_bytes() <= MARKER_BODY_BYTES
    }

    /// Reports whether the gap provably was this record: its body or its checksum is still there.
    pub(super) fn was(&self, record: &Record<&[Entry<Command>]>) -> bool {
        let mut expected = codec::encode(record);
        expected[0] = RECORD_VERSION;
        self.bytes.split_first_chunk().is_some_and(|(head, body)| {
            body.len() == expected.len()
                && (body == expected || self.salt == Some(salt_of(self.offset, head, &expected)))
        })
    }
}
