//! Hashes that change with each operation, so that copies of the machine can be compared at once, however large they are.

/// Odd, so that it has an inverse among 64-bit integers.
const BASE: u64 = 0x9e37_79b9_7f4a_7c15;
/// `BASE * BASE_INVERSE == 1`, wrapping.
const BASE_INVERSE: u64 = inverse(BASE);

/// The hash of a queue. It depends only on the current items, not on earlier ones.
///
/// For the items `x1 … xn`, it is the polynomial `x1·Bⁿ⁻¹ + … + xn`. Both ends can change without reading the other items.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct FifoHash {
    sum: u64,
    /// `BASE` to the power of the number of items.
    power: u64,
}

impl FifoHash {
    /// The hash of an empty queue.
    pub(crate) const EMPTY: FifoHash = FifoHash { sum: 0, power: 1 };

    /// Adds an item at the end.
    pub(crate) fn push(&mut self, item: i64) {
        self.sum = self.sum.wrapping_mul(BASE).wrapping_add(mix(item as u64));
        self.power = self.power.wrapping_mul(BASE);
    }

    /// Removes the first item, which must be `item`.
    pub(crate) fn pop(&mut self, item: i64) {
        self.power = self.power.wrapping_mul(BASE_INVERSE);
        self.sum = self.sum.wrapping_sub(mix(item as u64).wrapping_mul(self.power));
    }

    /// Returns the hash of the current items.
    pub(crate) fn value(self) -> u64 {
        mix(self.sum ^ mix(self.power))
    }
}

/// The hash of a few words, of which some may still be missing. A value whose first words never change keeps their hash, and adds only
/// the others after a change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct WordHash(u64);

impl WordHash {
    /// Starts the hash of `count` words with the first of them.
    pub(crate) fn start<const N: usize>(count: usize, first: [u64; N]) -> WordHash {
        WordHash(WordHash(mix(count as u64)).finish(first))
    }

    /// Returns the hash of all words, of which these are the last.
    pub(crate) fn finish<const N: usize>(self, last: [u64; N]) -> u64 {
        last.iter().fold(self.0, |hash, word| mix(hash ^ mix(*word)).wrapping_add(BASE))
    }
}

/// Returns the hash of a few words in this order.
pub(crate) fn hash_words<const N: usize>(words: [u64; N]) -> u64 {
    WordHash::start(N, words).0
}

/// Mixes the bits of a word, so that every bit affects all others. Different words have different results.
fn mix(word: u64) -> u64 {
    let mut x = word.wrapping_add(BASE);
    x = (x ^ (x >> 32)).wrapping_mul(0xd6e8_feb8_6659_fd93);
    x = (x ^ (x >> 29)).wrapping_mul(0xa076_1d64_78bd_642f);
    x ^ (x >> 32)
}

/// Returns the inverse of an odd number, wrapping. It uses Newton's iteration: an odd number is its own inverse in the lowest three
/// bits, and each round doubles the number of correct bits.
const fn inverse(odd: u64) -> u64 {
    let mut x = odd;
    let mut round = 0;
    while round < 5 {
        x = x.wrapping_mul(2u64.wrapping_sub(odd.wrapping_mul(x)));
        round += 1;
    }
    x
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn the_inverse_is_one() {
        assert_eq!(BASE.wrapping_mul(BASE_INVERSE), 1);
    }

    proptest! {
        #[test]
        fn only_what_is_left_counts(before: Vec<i64>, left: Vec<i64>) {
            let mut grown = FifoHash::EMPTY;
            before.iter().chain(&left).for_each(|item| grown.push(*item));
            before.iter().for_each(|item| grown.pop(*item));
            let mut fresh = FifoHash::EMPTY;
            left.iter().for_each(|item| fresh.push(*item));
            prop_assert_eq!(grown, fresh);
        }

        #[test]
        fn different_contents_differ(one: Vec<i64>, other: Vec<i64>) {
            let hash = |items: &[i64]| {
                let mut hash = FifoHash::EMPTY;
                items.iter().for_each(|item| hash.push(*item));
                hash.value()
            };
            prop_assert_eq!(hash(&one) == hash(&other), one == other);
        }
    }
}
