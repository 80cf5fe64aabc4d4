//! A store for the states of nodes, which have much in common.
//!
//! The state of a node changes little within a second, and the logs of five nodes are nearly equal. The store cuts each
//! state into chunks, at places that the content determines, and stores equal chunks once.

use std::collections::BTreeSet;
use std::rc::Rc;

use fastcdc::v2020::FastCDC;

const CHUNK_BYTES_MIN: usize = 256;
const CHUNK_BYTES_AVERAGE: usize = 1024;
const CHUNK_BYTES_MAX: usize = 4096;
/// The memory that a chunk takes in addition to its bytes.
const CHUNK_OVERHEAD_BYTES: usize = 48;

/// The chunks of all stored states, and the memory that the tape takes.
#[derive(Debug)]
pub(super) struct Store {
    is_enabled: bool,
    chunks: BTreeSet<Rc<[u8]>>,
    bytes: usize,
}

/// A stored state.
#[derive(Clone, Debug)]
pub(super) struct StoredChunks {
    chunks: Vec<Rc<[u8]>>,
}

impl Store {
    /// Starts an empty store. If `is_enabled` is false, the owner stores nothing in it.
    pub(super) fn new(is_enabled: bool) -> Store {
        Store { is_enabled, chunks: BTreeSet::new(), bytes: 0 }
    }

    /// Reports whether anything is to be stored.
    pub(super) fn is_enabled(&self) -> bool {
        self.is_enabled
    }

    /// Stores a state.
    pub(super) fn add(&mut self, bytes: &[u8]) -> StoredChunks {
        let cut = |from: usize, length: usize| &bytes[from..from + length];
        let mut chunks = Vec::new();
        if bytes.len() <= CHUNK_BYTES_MIN {
            chunks.push(self.intern(bytes));
        } else {
            for chunk in FastCDC::new(bytes, CHUNK_BYTES_MIN, CHUNK_BYTES_AVERAGE, CHUNK_BYTES_MAX) {
                chunks.push(self.intern(cut(chunk.offset, chunk.length)));
            }
        }
        self.bytes += Store::list_bytes(&chunks);
        StoredChunks { chunks }
    }

    fn intern(&mut self, bytes: &[u8]) -> Rc<[u8]> {
        if let Some(chunk) = self.chunks.get(bytes) {
            return Rc::clone(chunk);
        }
        let chunk: Rc<[u8]> = bytes.into();
        self.bytes += bytes.len() + CHUNK_OVERHEAD_BYTES;
        self.chunks.insert(Rc::clone(&chunk));
        chunk
    }

    /// Returns how many bytes are stored, including those that the owner counted with [`Store::add_bytes`].
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Counts bytes that the owner stores outside of this store.
    pub(super) fn add_bytes(&mut self, bytes: usize) {
        self.bytes += bytes;
    }

    /// No longer counts so many bytes.
    pub(super) fn subtract_bytes(&mut self, bytes: usize) {
        self.bytes = self.bytes.saturating_sub(bytes);
    }

    /// Releases a state. The next [`Store::sweep`] frees its chunks.
    pub(super) fn release(&mut self, state: StoredChunks) {
        self.subtract_bytes(Store::list_bytes(&state.chunks));
    }

    /// Frees the chunks that no state uses any more.
    pub(super) fn sweep(&mut self) {
        let mut bytes = self.bytes;
        self.chunks.retain(|chunk| {
            let is_needed = Rc::strong_count(chunk) > 1;
            if !is_needed {
                bytes = bytes.saturating_sub(chunk.len() + CHUNK_OVERHEAD_BYTES);
            }
            is_needed
        });
        self.bytes = bytes;
    }

    fn list_bytes(chunks: &[Rc<[u8]>]) -> usize {
        size_of_val(chunks)
    }
}

impl StoredChunks {
    /// Returns the bytes of the state.
    pub(super) fn bytes(&self) -> Vec<u8> {
        self.chunks.concat()
    }

    /// Returns the length of the state, in bytes.
    pub(super) fn len(&self) -> usize {
        self.chunks.iter().map(|chunk| chunk.len()).sum()
    }
}
