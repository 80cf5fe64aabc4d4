//! Stores the state of a node without the keys of its random generators, which follow from its seed.
//!
//! The logs are nearly equal, so deflate stores them once, as long as the state of a node fits into its window of 32 KiB.

use node::Node;
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use serde::{Deserialize, Serialize};

/// What separates the seeds of a node's links. It belongs to the format, so it stays even if nodes should use another.
const SEED_STRIDE: u64 = 0x9E37_79B9_7F4A_7C15;
/// Stands for the generator of the core. Any other number is the peer of a link.
const CORE: u8 = 0;

#[derive(Serialize, Deserialize)]
pub(super) struct ShortState {
    seed: u64,
    /// The bytes before each key, and its generator.
    pieces: Vec<(Vec<u8>, u8)>,
    rest: Vec<u8>,
}

impl ShortState {
    /// Shortens a saved node. A key that does not follow from its seed stays.
    pub(super) fn of(mut state: &[u8]) -> Option<ShortState> {
        let node = Node::load(state).ok()?;
        let (seed, mut pieces) = (node.core().config().seed, Vec::new());
        for generator in [CORE].into_iter().chain(node.links().map(|(peer, _)| peer.0)) {
            let key = key(seed, generator);
            if let Some(position) = state.windows(key.len()).position(|bytes| bytes == key) {
                pieces.push((state[..position].to_vec(), generator));
                state = &state[position + key.len()..];
            }
        }
        Some(ShortState { seed, pieces, rest: state.to_vec() })
    }

    /// Returns the saved node again.
    pub(super) fn bytes(&self) -> Vec<u8> {
        let mut bytes = Vec::new();
        for (before, generator) in &self.pieces {
            bytes.extend(before.iter().chain(&key(self.seed, *generator)));
        }
        bytes.extend(&self.rest);
        bytes
    }
}

fn key(seed: u64, generator: u8) -> [u8; 32] {
    let strides = if generator == CORE { 0 } else { u64::from(generator) + 1 };
    ChaCha8Rng::seed_from_u64(seed.wrapping_add(SEED_STRIDE.wrapping_mul(strides))).get_seed()
}
