//! The file that saves branches, notes and opened runs for the next visit of the page, in the cluster's directory.
//!
//! ```text
//! "FTQV", version (1 byte), number (8 bytes), checksum of the rest (4 bytes),
//! the rest: a list of [`KeptRoot`] in postcard
//! ```
//!
//! There are two such files, written in turn, so an interrupted write leaves the other one intact. The one with the higher number is in force.

use node::bounded_decode::take_within;
use page_protocol::RunId;
use raft_core::Instant;
use serde::{Deserialize, Serialize};

const MAGIC: [u8; 4] = *b"FTQV";
const VERSION: u8 = 1;
/// The maximum length of the file, in bytes, and how much memory its decoded content may take.
pub(crate) const VISIT_BYTES_MAX: usize = 16 * 1024 * 1024;
const MEMORY_BYTES_MAX: usize = 2 * VISIT_BYTES_MAX;

/// A run that is no branch, with all branches that continue from it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeptRoot {
    /// The run that it continues from: the index of its root in the list, its number in that file, and the instant.
    pub(crate) branched_from: Option<(u32, RunId, Instant)>,
    /// The run and its branches as a run file: see [`super`].
    pub(crate) file: Vec<u8>,
}

/// Returns the bytes of the file with this number.
pub(crate) fn write(number: u64, roots: &[KeptRoot]) -> Vec<u8> {
    let body = postcard::to_vec(roots).unwrap_or_default();
    let checksum = crc32fast::hash(&body).to_le_bytes();
    [&MAGIC[..], &[VERSION], &number.to_le_bytes(), &checksum, &body].concat()
}

/// Returns the number and the runs of a file, or `None` if it is incomplete or damaged.
pub(crate) fn read(bytes: &[u8]) -> Option<(u64, Vec<KeptRoot>)> {
    let rest = bytes.strip_prefix(&MAGIC)?.strip_prefix(&[VERSION])?;
    let (number, rest) = rest.split_first_chunk()?;
    let (checksum, body) = rest.split_first_chunk()?;
    if *checksum != crc32fast::hash(body).to_le_bytes() {
        return None;
    }
    let (roots, rest) = take_within::<Vec<KeptRoot>>(body, MEMORY_BYTES_MAX).ok()?;
    rest.is_empty().then_some((u64::from_le_bytes(*number), roots))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn incomplete_and_damaged_files_are_ignored() {
        let roots = vec![KeptRoot { branched_from: Some((0, RunId(1), Instant(7))), file: vec![1, 2, 3] }];
        let file = write(9, &roots);
        assert_eq!(read(&file), Some((9, roots)));
        for end in 0..file.len() {
            assert_eq!(read(&file[..end]), None, "cut at {end}");
        }
        for bit in (13 * 8)..file.len() * 8 {
            let mut flipped = file.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(read(&flipped), None, "bit {bit}");
        }
    }
}
