//! Finds out from the bytes of SQLite's write-ahead log how many flushes the database must have.
//!
//! After a wrong bit, SQLite ignores the rest of its log. But the later frames are still in the file, and each flush has written the row of the
//! node with its own number. A flush starts only when the one before it is durable. So this row proves all earlier flushes, without a second
//! flush. <https://sqlite.org/fileformat2.html> describes frames, pages and records.

use node::disk::{DiskError, RawFile, refused};

use super::tables::{NodeRow, PAGE_BYTES, Tables};

const HEADER_BYTES: u64 = 32;
const FRAME_HEADER_BYTES: usize = 24;
/// The sizes of pages: in this version, and in databases that earlier ones created. The header also names the size, but it may be what is damaged.
const PAGE_SIZES: [usize; 2] = [PAGE_BYTES, 4_096];
/// The number of frames that are read at once.
const FRAMES_AT_ONCE: usize = 256;
/// The page of the table `node`, which is the first table.
const NODE_PAGE: u32 = 2;
/// The first byte of a page with rows.
const TABLE_LEAF: u8 = 0x0d;

/// Returns the number of the last flush that the log proves to have been durable.
pub(super) fn last_proven_flush(log: &mut dyn RawFile) -> Result<u64, DiskError> {
    let mut highest = 0;
    for frame_bytes in PAGE_SIZES.map(|page_bytes| FRAME_HEADER_BYTES + page_bytes) {
        let (mut part, mut at) = (vec![0; frame_bytes * FRAMES_AT_ONCE], HEADER_BYTES);
        loop {
            let read = log.read_at(at, &mut part);
            let frames = read.map_err(refused("read the log of the database"))? as usize / frame_bytes;
            if frames == 0 {
                break;
            }
            let flushes = part.chunks_exact(frame_bytes).take(frames).filter_map(flush_in);
            highest = flushes.fold(highest, u64::max);
            at += (frames * frame_bytes) as u64;
        }
    }
    Ok(highest.saturating_sub(1))
}

/// Returns the number of the flush that wrote a frame, if the frame has the row of the node with a correct checksum.
fn flush_in(frame: &[u8]) -> Option<u64> {
    let page = frame.get(FRAME_HEADER_BYTES..)?;
    if !frame.starts_with(&NODE_PAGE.to_be_bytes()) || page.first() != Some(&TABLE_LEAF) {
        return None;
    }
    let cell = u16::from_be_bytes(*page.get(8..)?.first_chunk()?);
    Some(Tables::of_row(row_in(page.get(cell.into()..)?)?)?.flushes())
}

/// Reads the cell of the node. Its lengths, its id and its types are all below 128, so each takes one byte.
fn row_in(cell: &[u8]) -> Option<NodeRow> {
    let (&[_length, id, _header_length], rest) = cell.split_first_chunk()?;
    let (types, mut values) = rest.split_first_chunk::<8>()?;
    let mut row = NodeRow::default();
    for (column, serial_type) in row.iter_mut().zip(types) {
        *column = match serial_type {
            0 => None,
            1..=6 => {
                let bytes;
                (bytes, values) = values.split_at_checked([1, 2, 3, 4, 6, 8][usize::from(serial_type - 1)])?;
                let sign = -i64::from(bytes[0] >> 7);
                Some(bytes.iter().fold(sign, |number, byte| number << 8 | i64::from(*byte)))
            }
            8 | 9 => Some(i64::from(serial_type - 8)),
            _ => return None,
        };
    }
    // The record has no value for a column that is the id of the row.
    row[0] = Some(id.into());
    Some(row)
}

#[cfg(test)]
mod tests {
    use rand::rngs::ChaCha8Rng;
    use rand::{RngExt as _, SeedableRng as _};

    use super::*;

    #[test]
    fn random_frames_prove_nothing() {
        let mut rng = ChaCha8Rng::seed_from_u64(1);
        let mut rows = 0;
        for _ in 0..20_000 {
            // Small numbers are valid types, so many cells can be read.
            let mut frame: Vec<u8> = (0..rng.random_range(34..120)).map(|_| rng.random_range(0..11)).collect();
            frame[..4].copy_from_slice(&NODE_PAGE.to_be_bytes());
            frame[FRAME_HEADER_BYTES] = TABLE_LEAF;
            frame[FRAME_HEADER_BYTES + 8] = 0;
            assert_eq!(flush_in(&frame), None);
            rows += usize::from(row_in(&frame).is_some());
        }
        assert!(rows > 1_000, "{rows}");
    }
}
