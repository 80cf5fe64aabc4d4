//! Packs the content of a file (deflate) and unpacks it.
//!
//! The content is a list of frames. The length of each frame comes first, in 4 bytes; a length of 0 follows the last frame. Frames are packed as
//! they arrive and unpacked one by one, so neither side has the whole unpacked run in memory.

use std::rc::Rc;

use miniz_oxide::deflate::core::{
    CompressorOxide, TDEFLFlush, TDEFLStatus, compress_to_output, create_comp_flags_from_zip_params,
};
use miniz_oxide::inflate::stream::{InflateState, inflate};
use miniz_oxide::{DataFormat, MZFlush, MZStatus};
use serde::Serialize;

use super::{FILE_BYTES_MAX, RUN_BYTES_MAX, RunFileError};

/// The compression level. The highest one pays off: a file is sent more often than it is created.
const LEVEL: u8 = 9;

/// Packs frames. Call [`FrameWriter::put`] for each, then [`FrameWriter::end`].
pub(super) struct FrameWriter {
    compressor: Box<CompressorOxide>,
    packed: Vec<u8>,
    /// The number of unpacked bytes so far.
    total: usize,
    /// The value of `total` at the last flush.
    flushed: usize,
}

impl FrameWriter {
    pub(super) fn new() -> FrameWriter {
        FrameWriter::with_level(LEVEL)
    }

    pub(super) fn with_level(level: u8) -> FrameWriter {
        let flags = create_comp_flags_from_zip_params(level.into(), 0, 0);
        FrameWriter { compressor: Box::new(CompressorOxide::new(flags)), packed: Vec::new(), total: 0, flushed: 0 }
    }

    /// Adds a frame.
    ///
    /// # Errors
    /// The file would exceed the limits for opening it.
    pub(super) fn put(&mut self, value: &impl Serialize) -> Result<(), RunFileError> {
        let bytes = postcard::to_vec(value).expect("every sequence here knows its length");
        let length = u32::try_from(bytes.len()).unwrap_or(u32::MAX);
        self.pack(&length.to_le_bytes(), TDEFLFlush::None)?;
        self.pack(&bytes, TDEFLFlush::None)
    }

    /// Returns the number of unpacked bytes so far.
    pub(super) fn unpacked_bytes(&self) -> usize {
        self.total
    }

    /// Packs everything so far, up to the end of a byte.
    pub(super) fn flush(&mut self) -> Result<(), RunFileError> {
        if self.flushed < self.total {
            self.pack(&[], TDEFLFlush::Sync)?;
            self.flushed = self.total;
        }
        Ok(())
    }

    /// Returns the bytes that were packed since the last call, if there are any.
    pub(super) fn take_packed(&mut self) -> Option<Rc<[u8]>> {
        (!self.packed.is_empty()).then(|| std::mem::take(&mut self.packed).into())
    }

    /// Ends the list and returns the packed bytes.
    pub(super) fn end(mut self) -> Result<Vec<u8>, RunFileError> {
        self.pack(&[0; 4], TDEFLFlush::Finish)?;
        Ok(self.packed)
    }

    fn pack(&mut self, mut bytes: &[u8], flush: TDEFLFlush) -> Result<(), RunFileError> {
        self.total += bytes.len();
        loop {
            let packed = &mut self.packed;
            let (status, taken) = compress_to_output(&mut self.compressor, bytes, flush, |some| {
                packed.extend_from_slice(some);
                true
            });
            bytes = &bytes[taken..];
            if self.total > RUN_BYTES_MAX || self.packed.len() > FILE_BYTES_MAX {
                return Err(RunFileError::TooLarge);
            }
            match (status, flush) {
                (TDEFLStatus::Done, _) => return Ok(()),
                (TDEFLStatus::Okay, TDEFLFlush::None | TDEFLFlush::Sync) if bytes.is_empty() => return Ok(()),
                (TDEFLStatus::Okay, _) => {}
                (TDEFLStatus::BadParam | TDEFLStatus::PutBufFailed, _) => return Err(RunFileError::TooLarge),
            }
        }
    }
}

/// Unpacks frames. Call [`FrameReader::next`] until it returns `None`.
pub(super) struct FrameReader<'a> {
    /// The packed bytes that remain.
    packed: &'a [u8],
    /// The number of packed bytes at the start.
    length: usize,
    inflating: Box<InflateState>,
    /// Unpacked bytes that no frame has used yet.
    unpacked: Vec<u8>,
    /// The number of unpacked bytes so far.
    total: usize,
    is_at_end: bool,
}

impl<'a> FrameReader<'a> {
    pub(super) fn new(packed: &'a [u8]) -> FrameReader<'a> {
        FrameReader {
            packed,
            length: packed.len(),
            inflating: InflateState::new_boxed(DataFormat::Raw),
            unpacked: Vec::new(),
            total: 0,
            is_at_end: false,
        }
    }

    /// Returns the share of the bytes that has been read, from 0 to 1.
    pub(super) fn done(&self) -> f64 {
        1.0 - self.packed.len() as f64 / self.length.max(1) as f64
    }

    /// Returns the next frame, or `None` after the last one. It allocates memory only for bytes that exist, whatever length the file claims.
    ///
    /// # Errors
    /// The frame is longer than `bytes_max`, the end of the list is missing, or something follows it.
    pub(super) fn next(&mut self, bytes_max: usize) -> Result<Option<Vec<u8>>, RunFileError> {
        let length = self.take(4)?;
        let length = length.iter().rev().fold(0, |word, byte| word << 8 | usize::from(*byte));
        if length > bytes_max {
            return Err(RunFileError::TooLarge);
        }
        if length > 0 {
            return self.take(length).map(Some);
        }
        self.unpack()?;
        if self.is_at_end && self.unpacked.is_empty() && self.packed.is_empty() {
            Ok(None)
        } else {
            Err(RunFileError::Wrong("something comes after its end"))
        }
    }

    fn take(&mut self, count: usize) -> Result<Vec<u8>, RunFileError> {
        while self.unpacked.len() < count {
            if self.is_at_end {
                return Err(RunFileError::Wrong("its end is missing"));
            }
            self.unpack()?;
        }
        let rest = self.unpacked.split_off(count);
        Ok(std::mem::replace(&mut self.unpacked, rest))
    }

    fn unpack(&mut self) -> Result<(), RunFileError> {
        const CHUNK_BYTES: usize = 32 * 1024;
        if self.is_at_end {
            return Ok(());
        }
        let mut chunk = [0; CHUNK_BYTES];
        let result = inflate(&mut self.inflating, self.packed, &mut chunk, MZFlush::None);
        let status = result.status.map_err(|_| RunFileError::Damaged)?;
        self.is_at_end = status == MZStatus::StreamEnd;
        self.packed = &self.packed[result.bytes_consumed..];
        self.unpacked.extend_from_slice(&chunk[..result.bytes_written]);
        self.total += result.bytes_written;
        if self.total > RUN_BYTES_MAX {
            return Err(RunFileError::TooLarge);
        }
        Ok(())
    }
}
