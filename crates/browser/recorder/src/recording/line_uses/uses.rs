//! Stores the instants at which each line was used, in four bytes for each.

use std::collections::{BTreeMap, BTreeSet};

use raft_core::{Instant, Line, NodeId};

/// The time that a block covers, in microseconds: about 17 seconds.
const BLOCK_US: u64 = 1 << 24;

/// The uses of all lines, by line and by the number of their block.
#[derive(Default)]
pub(super) struct Uses(BTreeMap<(Line, u64), Block>);

/// Uses in ascending order. The lowest byte of each is its node, the others are its time within the block.
#[derive(Default)]
struct Block {
    /// One use for each instant.
    firsts: Vec<u32>,
    /// The uses by further nodes at these instants.
    others: Vec<u32>,
}

fn time(block: u64, packed: u32) -> Instant {
    Instant(block * BLOCK_US + u64::from(packed >> 8))
}

fn within(block: u64, uses: &[u32], from: Instant, until: Instant) -> &[u32] {
    let uses = &uses[..uses.partition_point(|packed| time(block, *packed) <= until)];
    &uses[uses.partition_point(|packed| time(block, *packed) < from)..]
}

impl Uses {
    /// Notes that a node used a line.
    pub(super) fn add(&mut self, line: Line, at: Instant, node: NodeId) {
        let block = self.0.entry((line, at.0 / BLOCK_US)).or_default();
        let packed = (((at.0 % BLOCK_US) as u32) << 8) | u32::from(node.0);
        match block.firsts.binary_search_by_key(&(packed >> 8), |known| known >> 8) {
            Err(position) => block.firsts.insert(position, packed),
            Ok(position) if block.firsts[position] == packed => {}
            Ok(_) => {
                if let Err(position) = block.others.binary_search(&packed) {
                    block.others.insert(position, packed);
                }
            }
        }
    }

    /// Adds the uses of another stretch of time.
    pub(super) fn join(&mut self, other: Uses) {
        for (key, new) in other.0 {
            let block = self.0.entry(key).or_default();
            for (uses, new) in [(&mut block.firsts, new.firsts), (&mut block.others, new.others)] {
                uses.reserve_exact(new.len());
                uses.extend(new);
                uses.sort();
            }
        }
    }

    /// Keeps only the uses from `from` on and before `before`.
    pub(super) fn keep(&mut self, from: Instant, before: Instant) {
        self.0.retain(|&(_, number), block| {
            if number <= from.0 / BLOCK_US || number >= before.0 / BLOCK_US {
                let stays = |packed: &u32| (from..before).contains(&time(number, *packed));
                block.firsts.retain(stays);
                block.others.retain(stays);
            }
            !block.firsts.is_empty()
        });
    }

    /// Returns the number of instants up to `until` that used a line.
    pub(super) fn count(&self, line: Line, until: Instant) -> u64 {
        let blocks = self.blocks(line, Instant(0), until);
        blocks.map(|(number, block)| within(number, &block.firsts, Instant(0), until).len() as u64).sum()
    }

    /// Returns the instants between two others that used a line, in order.
    pub(super) fn between(
        &self,
        line: Line,
        from: Instant,
        until: Instant,
    ) -> impl DoubleEndedIterator<Item = Instant> {
        self.blocks(line, from, until).flat_map(move |(number, block)| {
            let uses = within(number, &block.firsts, from, until);
            uses.iter().map(move |packed| time(number, *packed))
        })
    }

    /// Returns the nodes that used a line between two instants, in ascending order.
    pub(super) fn nodes(&self, line: Line, from: Instant, until: Instant) -> Vec<NodeId> {
        let mut nodes = BTreeSet::new();
        for (number, block) in self.blocks(line, from, until) {
            for uses in [&block.firsts, &block.others] {
                nodes.extend(within(number, uses, from, until).iter().map(|packed| NodeId(*packed as u8)));
            }
        }
        nodes.into_iter().collect()
    }

    fn blocks(&self, line: Line, from: Instant, until: Instant) -> impl DoubleEndedIterator<Item = (u64, &Block)> {
        let keys = (line, from.min(until).0 / BLOCK_US)..=(line, until.0 / BLOCK_US);
        self.0.range(keys).map(|(&(_, number), block)| (number, block))
    }
}
