//! The header of a log file. It names the owner of the log and the epoch, and tells which of the two files is newer. The file has two copies
//! of it, each with a checksum.
//!
//! | bytes | content |
//! |---|---|
//! | 8 | [`FILE_MAGIC`] |
//! | 1 | [`WAL_VERSION`] |
//! | 1 | the node |
//! | 1 | the number of members of its cluster |
//! | 1 | the generation |
//! | 8 | the epoch |
//! | 1 | 1 if nothing had been acknowledged in the other file when this one was started |
//! | 7 | the members, as a [`MemberSet`] |
//! | 4 | CRC-32 of all before |

use raft_core::NodeId;

use super::{FILE_MAGIC, Flaw, HEADER_BYTES, Identity, MemberSet, WAL_VERSION};
use crate::Epoch;

/// The length of one copy of the header.
pub(super) const COPY_BYTES: usize = HEADER_BYTES / 2;
/// The offset of the checksum in a copy.
const CHECKSUM_AT: usize = COPY_BYTES - 4;
/// The length of the header until version 2, which had one copy, and the offset of its checksum.
const OLD_HEADER_BYTES: usize = 16;
const OLD_CHECKSUM_AT: usize = 12;

/// The earliest version that is read.
const VERSION_3: u8 = 3;
/// The highest result of [`Header::salt`].
pub(super) const SALT_MAX: u32 = 256;

/// The content of a header.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Header {
    pub(super) identity: Identity,
    /// The newer of two files has the next generation.
    pub(super) generation: u8,
    /// Whether nothing had been acknowledged in the other file when this one was started.
    pub(super) is_first: bool,
    pub(super) is_version_3: bool,
}

impl Header {
    /// Returns the number that is combined with the checksum of each record in this file.
    pub(super) fn salt(&self) -> u32 {
        if self.is_version_3 { 0 } else { u32::from(self.generation) + 1 }
    }

    /// Returns the bytes of both copies.
    pub(super) fn bytes(&self) -> [u8; HEADER_BYTES] {
        let mut copy = [0; COPY_BYTES];
        copy[..8].copy_from_slice(&FILE_MAGIC);
        copy[8] = if self.is_version_3 { VERSION_3 } else { WAL_VERSION };
        copy[9] = self.identity.node.0;
        copy[10] = self.identity.members;
        copy[11] = self.generation;
        copy[12..20].copy_from_slice(&self.identity.epoch.0.to_le_bytes());
        copy[20] = u8::from(self.is_first);
        copy[21..CHECKSUM_AT].copy_from_slice(&self.identity.member_set.0.to_le_bytes()[..7]);
        let checksum = crc32fast::hash(&copy[..CHECKSUM_AT]);
        copy[CHECKSUM_AT..].copy_from_slice(&checksum.to_le_bytes());
        let mut both = [0; HEADER_BYTES];
        both[..COPY_BYTES].copy_from_slice(&copy);
        both[COPY_BYTES..].copy_from_slice(&copy);
        both
    }

    /// Decodes a copy without checking its checksum.
    fn of(copy: &[u8; COPY_BYTES]) -> Header {
        let mut epoch = [0; 8];
        epoch.copy_from_slice(&copy[12..20]);
        let mut members = [0; 8];
        members[..7].copy_from_slice(&copy[21..CHECKSUM_AT]);
        Header {
            identity: Identity {
                node: NodeId(copy[9]),
                members: copy[10],
                epoch: Epoch(u64::from_le_bytes(epoch)),
                member_set: MemberSet(u64::from_le_bytes(members)),
            },
            generation: copy[11],
            is_first: copy[20] == 1,
            is_version_3: copy[8] == VERSION_3,
        }
    }
}

/// Reads the header from its first intact copy.
///
/// # Errors
/// No copy is intact, or another version of FTQueue wrote the file.
pub(super) fn read(file: &[u8]) -> Result<Header, Flaw> {
    let mut has_magic = false;
    for at in [0, COPY_BYTES] {
        let Some(copy) = file.get(at..).and_then(|rest| rest.first_chunk::<COPY_BYTES>()) else {
            continue;
        };
        let is_ours = copy[..8] == FILE_MAGIC;
        has_magic |= is_ours;
        if is_ours && crc32fast::hash(&copy[..CHECKSUM_AT]).to_le_bytes() == copy[CHECKSUM_AT..] {
            return match copy[8] {
                VERSION_3 | WAL_VERSION => Ok(Header::of(copy)),
                found => Err(Flaw::Version { found }),
            };
        }
    }
    Err(match file.first_chunk::<OLD_HEADER_BYTES>() {
        Some(old) if is_old(old) => Flaw::Version { found: old[8] },
        _ if has_magic => Flaw::HeaderChecksum,
        _ => Flaw::NotALog,
    })
}

/// Reads the header and checks that the log belongs to this node, cluster and epoch.
///
/// # Errors
/// No copy of the header is intact, or the log has another owner.
pub(super) fn check(ours: Identity, file: &[u8]) -> Result<Header, Flaw> {
    let header = read(file)?;
    let found = header.identity;
    if found.node != ours.node {
        return Err(Flaw::OtherNode { found: found.node, ours: ours.node });
    }
    if found.members != ours.members {
        return Err(Flaw::OtherCluster { members: found.members, ours: ours.members });
    }
    if ![MemberSet::UNKNOWN, ours.member_set].contains(&found.member_set) {
        return Err(Flaw::OtherMembers { found: found.member_set, ours: ours.member_set });
    }
    if found.epoch != ours.epoch {
        return Err(Flaw::OtherEpoch { found: found.epoch, ours: ours.epoch });
    }
    Ok(header)
}

/// Reports whether the file starts like a header whose write was interrupted by a crash: with its first bytes, and then zeros or nothing.
pub(super) fn is_torn(file: &[u8]) -> bool {
    // A file that ends within the header has no record, so a wrong bit in it loses nothing.
    let wrong_bits: u32 = file.iter().zip(FILE_MAGIC).map(|(found, magic)| (found ^ magic).count_ones()).sum();
    if file.len() < HEADER_BYTES && wrong_bits <= 1 {
        return true;
    }
    let mut start = [0; HEADER_BYTES];
    let there = file.len().min(HEADER_BYTES);
    start[..there].copy_from_slice(&file[..there]);
    let copy = start.first_chunk().expect("two copies are longer than one");
    let whole = Header::of(copy).bytes();
    let same = start.iter().zip(&whole).take_while(|(a, b)| a == b).count();
    start[same..].iter().all(|byte| *byte == 0)
}

fn is_old(header: &[u8; OLD_HEADER_BYTES]) -> bool {
    header[..8] == FILE_MAGIC
        && header[8] < VERSION_3
        && crc32fast::hash(&header[..OLD_CHECKSUM_AT]).to_le_bytes() == header[OLD_CHECKSUM_AT..]
}
