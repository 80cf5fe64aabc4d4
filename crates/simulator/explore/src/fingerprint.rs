//! Fingerprints that are equal for all renamings of a state.
//!
//! Each node and each message has a random key. The sum of these keys is a hash of one state. A fingerprint combines the hashes of all
//! renamings of the state, in a way that ignores their order. So the search never has to rename a state to recognize it.

use xxhash_rust::xxh3::xxh3_64;

/// The number of renamings whose keys are added at once: all renamings of three nodes.
const GROUP: usize = 6;

/// The keys of one part of a state under some renamings.
pub(crate) type Keys = [u64; GROUP];

/// The kinds of parts that have keys.
#[derive(Clone, Copy)]
pub(crate) enum Part {
    Node,
    Message,
}

/// The keys of all parts of one kind, by the positions of these parts.
pub(crate) struct KeyTable {
    part: Part,
    groups: usize,
    keys: Vec<Keys>,
}

impl KeyTable {
    pub(crate) fn new(part: Part, renamings: usize) -> KeyTable {
        KeyTable { part, groups: renamings.div_ceil(GROUP), keys: Vec::new() }
    }

    pub(crate) fn groups(&self) -> usize {
        self.groups
    }

    pub(crate) fn bytes(&self) -> usize {
        size_of_val(&self.keys[..])
    }

    /// Adds the next part. `images` has its number under each renaming. Too few renamings for a group are repeated, with other keys.
    pub(crate) fn push(&mut self, images: &[u32]) {
        let key = |at: usize| {
            let words = [self.part as u32, images[at % images.len()], (at / images.len()) as u32];
            xxh3_64(words.map(u32::to_le_bytes).as_flattened())
        };
        let groups = (0..self.groups).map(|group| std::array::from_fn(|at| key(group * GROUP + at)));
        self.keys.extend(groups);
    }

    /// Adds a group of the keys of a part to `sums`.
    #[inline]
    pub(crate) fn add_to(&self, sums: &mut Keys, position: usize, group: usize) {
        for (sum, key) in sums.iter_mut().zip(&self.keys[position * self.groups + group]) {
            *sum = sum.wrapping_add(*key);
        }
    }
}

/// Adds the hashes of some renamings to a fingerprint.
#[inline]
pub(crate) fn combine(fingerprint: u64, hashes: Keys) -> u64 {
    /// An odd number with well-mixed bits: 2⁶⁴ divided by the golden ratio.
    const FACTOR: u128 = 0x9e37_79b9_7f4a_7c15;
    // Each hash is scrambled first. A plain sum would forget which parts were renamed together.
    hashes.into_iter().fold(fingerprint, |sum, hash| {
        let product = u128::from(hash) * FACTOR;
        sum.wrapping_add(product as u64 ^ (product >> 64) as u64)
    })
}
