//! Keeps the time before a restore apart from the time after it.
//!
//! `ftq store restore` begins a new epoch. The epoch of a server is the upper half of its term, so every message and every entry carries it, and a
//! node without data learns it from the others. A node with data ignores the messages of all other epochs: its entries and its snapshot belong to
//! another history, in which other commands were committed.
//!
//! A restore draws its epoch at random, because the disks that knew the earlier epochs may be lost. The epoch also contains a checksum of the restored
//! log, so a machine with another backup cannot join it.

use raft_core::{LogIndex, Term};

use crate::codec;

/// The number of epochs. With more, a term would not be exact in JavaScript.
const EPOCHS: u64 = 1 << 21;
/// The number of different checksums in epochs.
const CHECKSUMS: u64 = 211;

/// Returns an epoch above 0 for a log with this checksum.
pub fn drawn(random: u64, checksum: u32) -> u64 {
    (1 + random % (EPOCHS / CHECKSUMS - 1)) * CHECKSUMS + u64::from(checksum) % CHECKSUMS
}

/// Reports whether an epoch can have been drawn for a log with this checksum.
pub fn fits(epoch: u64, checksum: u32) -> bool {
    (CHECKSUMS..EPOCHS).contains(&epoch) && epoch % CHECKSUMS == u64::from(checksum) % CHECKSUMS
}

/// Decides which frames reach a node in one turn.
#[derive(Debug)]
pub struct EpochGuard {
    epoch: u64,
    /// Whether the node has no entries, and cannot have received any in this turn.
    is_empty: bool,
}

impl EpochGuard {
    /// Starts a turn of a node with this term and this last entry.
    pub fn new(term: Term, last_index: LogIndex) -> EpochGuard {
        EpochGuard { epoch: term.epoch(), is_empty: last_index == LogIndex::ZERO }
    }

    /// Checks whether the node may receive a frame.
    ///
    /// # Errors
    /// The sender is in another epoch. The error says what helps.
    pub fn check(&mut self, frame: &[u8]) -> Result<(), String> {
        // The node itself counts the frames that cannot be read. A sender in term 0 has no data, and learns the epoch from the answer.
        let Some(theirs) = codec::term_of(frame).filter(|term| *term > Term(0)).map(Term::epoch) else {
            return Ok(());
        };
        if std::mem::take(&mut self.is_empty) {
            self.epoch = self.epoch.max(theirs);
        }
        compare(self.epoch, theirs)
    }
}

/// Checks that another node is in our epoch.
///
/// # Errors
/// It is in another. The error says what helps.
pub fn compare(ours: u64, theirs: u64) -> Result<(), String> {
    if theirs == ours {
        return Ok(());
    }
    Err(format!(
        "in epoch {theirs}, and this node is in epoch {ours}, so it has another history: they were not restored or recovered together. Run `ftq store restore` or \
         `ftq store recover` only for the nodes of cluster.toml that were left out, with the same copies and the --epoch of the others. Stop \
         each node that joined before that, move its node-N, joined and members.json away, and run `ftq node --join` again"
    ))
}
