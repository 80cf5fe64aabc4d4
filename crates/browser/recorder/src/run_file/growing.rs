//! Packs node inputs as they arrive, so that a file can be put together at any time without packing them again.
//!
//! Deflate blocks can follow each other if each ends at a byte and refers to nothing before its own section (RFC 1951, 3.2.3). So the sections
//! form one ordinary run file.

use std::rc::Rc;

use trace::tape::{NodeSegment, TapeSegment};

use super::frames::FrameWriter;
use super::writing::in_parts;
use super::{FILE_BYTES_MAX, Head, PART_BYTES_MAX, RUN_BYTES_MAX, RunFileError, RunFilePart, Seen, start_of};

/// The compression level. It is low because the nodes need the processor.
const LEVEL: u8 = 2;

/// Packed segments that follow each other in a file.
pub(crate) struct Section {
    frames: FrameWriter,
    /// The packed bytes, in small blocks. One block that grows would leave ever larger holes in the memory of the process.
    blocks: Vec<Rc<[u8]>>,
    seen: Seen,
    /// Whether a reader would refuse the section. It then takes no more segments.
    is_too_large: bool,
}

impl Section {
    pub(crate) fn new() -> Section {
        Section {
            frames: FrameWriter::with_level(LEVEL),
            blocks: Vec::new(),
            seen: Seen::default(),
            is_too_large: false,
        }
    }

    /// Appends a segment.
    pub(crate) fn push(&mut self, segment: NodeSegment) {
        if let TapeSegment::Steps(steps) = &segment.segment {
            self.seen.steps += steps.len();
        }
        for segment in in_parts(segment) {
            let before = self.frames.unpacked_bytes();
            self.seen.parts += 1;
            self.is_too_large = self.is_too_large
                || self.frames.put(&RunFilePart::Segments(segment)).is_err()
                || self.frames.unpacked_bytes() - before > PART_BYTES_MAX;
            self.blocks.extend(self.frames.take_packed());
        }
    }
}

/// Returns the bytes of a file with these sections, in blocks.
///
/// # Errors
/// The file would exceed the limits for opening it.
pub(crate) fn join<'a>(
    head: &Head,
    sections: impl Iterator<Item = &'a mut Section>,
) -> Result<Vec<Rc<[u8]>>, RunFileError> {
    let mut first = FrameWriter::with_level(LEVEL);
    first.put(head)?;
    let (mut seen, mut unpacked) = (Seen::default(), first.unpacked_bytes() + size_of::<u32>());
    first.flush()?;
    let mut file = Vec::from_iter(first.take_packed());
    for section in sections {
        seen.parts += section.seen.parts;
        seen.steps += section.seen.steps;
        unpacked += section.frames.unpacked_bytes();
        if section.is_too_large || unpacked > RUN_BYTES_MAX {
            return Err(RunFileError::TooLarge);
        }
        section.frames.flush()?;
        section.blocks.extend(section.frames.take_packed());
        file.extend_from_slice(&section.blocks);
    }
    seen.check_limits()?;
    file.push(FrameWriter::with_level(LEVEL).end()?.into());
    file.insert(0, start_of(&file).into());
    (file.iter().map(|block| block.len()).sum::<usize>() <= FILE_BYTES_MAX)
        .then_some(file)
        .ok_or(RunFileError::TooLarge)
}
