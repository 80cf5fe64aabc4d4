//! Encodes and decodes appends, their usual replies and their records without serde.
//!
//! These are almost all that a node sends and writes, and serde needs several times as long for them. The bytes are exactly those of
//! postcard, and the types' `Serialize` defines them. Postcard handles every other value, and all bytes that this module does not accept.
//! So a new operation needs no case here. `cargo xtask speed` measures the simulator, for which this module exists.
//!
//! In WebAssembly, the size of the code counts for more, so postcard handles everything there.

use ftqueue::{Command, Items, QueueId, Sequence, SessionId, Write};
use raft_core::{
    AppendEntries, AppendEntriesReply, AppendOutcome, Entry, Instant, LogIndex, Message, NodeId, Payload, ReadRound,
    Term,
};

use super::{Envelope, append_value};
use crate::Epoch;
use crate::protocol::{MessageId, PROTOCOL_VERSION};

/// Whether this target uses the module.
pub(crate) const IS_USED: bool = !cfg!(target_family = "wasm");

// The positions of variants in their enums.
const APPEND_ENTRIES: u8 = 2;
const APPEND_ENTRIES_REPLY: u8 = 3;
const MATCHED: u8 = 0;
const COMMAND: u8 = 1;
const WRITE: u8 = 1;
const PUSH: u8 = 1;
const POP: u8 = 2;
const PUSH_ALL: u8 = 3;

/// Appends a frame to `bytes`.
pub(super) fn append_envelope(envelope: &Envelope, bytes: &mut Vec<u8>) {
    let Envelope { message: MessageId { from, boot, number }, epoch, sent_at, deliver_at, frame } = envelope;
    bytes.extend_from_slice(&[PROTOCOL_VERSION, from.0]);
    append_numbers([u64::from(*boot), *number, epoch.0, sent_at.0, deliver_at.0], bytes);
    match frame {
        Message::AppendEntries(AppendEntries {
            term,
            prev_log_index,
            prev_log_term,
            entries,
            leader_commit,
            read_round,
        }) => {
            bytes.push(APPEND_ENTRIES);
            append_numbers([term.0, prev_log_index.0, prev_log_term.0], bytes);
            append_entries(entries, bytes);
            append_numbers([leader_commit.0, read_round.0], bytes);
        }
        Message::AppendEntriesReply(AppendEntriesReply {
            term,
            outcome: AppendOutcome::Matched { match_index },
            read_round,
        }) => {
            bytes.push(APPEND_ENTRIES_REPLY);
            append_numbers([term.0, MATCHED.into(), match_index.0, read_round.0], bytes);
        }
        _ => append_value(frame, bytes),
    }
}

/// Appends a list of entries to `bytes`.
pub(crate) fn append_entries(entries: &[Entry<Command>], bytes: &mut Vec<u8>) {
    append_number(entries.len() as u64, bytes);
    for entry in entries {
        let Payload::Command(Command::Write { session, sequence, write }) = &entry.payload else {
            append_value(entry, bytes);
            continue;
        };
        append_number(entry.term.0, bytes);
        bytes.extend_from_slice(&[COMMAND, WRITE]);
        append_numbers([session.index, session.nonce, sequence.0], bytes);
        match *write {
            Write::Push { qid, item } => append_numbers([PUSH.into(), qid.0, sign_last(item)], bytes),
            Write::Pop { qid } => append_numbers([POP.into(), qid.0], bytes),
            Write::PushAll { qid, ref items } => {
                append_numbers([PUSH_ALL.into(), qid.0, items.as_slice().len() as u64], bytes);
                for item in items.as_slice() {
                    append_number(sign_last(*item), bytes);
                }
            }
            _ => append_value(write, bytes),
        }
    }
}

/// Returns an item with its sign as the lowest bit, so that a small negative item is short too.
fn sign_last(item: i64) -> u64 {
    (item << 1 ^ item >> 63) as u64
}

#[inline(always)]
fn append_numbers<const N: usize>(numbers: [u64; N], bytes: &mut Vec<u8>) {
    for number in numbers {
        append_number(number, bytes);
    }
}

/// The highest bit of each byte. It says that another byte of the number follows.
const CONTINUES: u64 = 0x8080_8080_8080_8080;

/// Appends seven bits in each byte, the lowest first.
#[inline(always)]
fn append_number(mut number: u64, bytes: &mut Vec<u8>) {
    if number < 1 << 7 {
        return bytes.push(number as u8);
    }
    if number >= 1 << 56 {
        bytes.extend_from_slice(&(spread(number) | CONTINUES).to_le_bytes());
        number >>= 56;
    }
    // Writing a whole word and dropping its unused bytes needs no branch for the length.
    let word = spread(number);
    let unused = word.leading_zeros() / 8;
    let (end, continues) = (bytes.len() + 8 - unused as usize, CONTINUES >> 8 >> (8 * unused));
    bytes.extend_from_slice(&(word | continues).to_le_bytes());
    bytes.truncate(end);
}

/// Returns the lowest 56 bits, seven of them in each byte.
#[inline(always)]
fn spread(number: u64) -> u64 {
    let halves = number & 0x0fff_ffff | (number & 0x00ff_ffff_f000_0000) << 4;
    let quarters = halves & 0x0000_3fff_0000_3fff | (halves & 0x0fff_c000_0fff_c000) << 2;
    quarters & 0x007f_007f_007f_007f | (quarters & 0x3f80_3f80_3f80_3f80) << 1
}

/// Decodes a frame. Returns `None` if it is malformed, or has a message that only postcard decodes.
pub(super) fn decode_envelope(bytes: &[u8]) -> Option<Envelope> {
    let mut reader = Reader(bytes.strip_prefix(&[PROTOCOL_VERSION])?);
    let message = MessageId { from: NodeId(reader.byte()?), boot: reader.short_number()?, number: reader.number()? };
    let (epoch, sent_at, deliver_at) = (reader.number()?, reader.number()?, reader.number()?);
    let frame = match reader.byte()? {
        APPEND_ENTRIES => Message::AppendEntries(AppendEntries {
            term: Term(reader.number()?),
            prev_log_index: LogIndex(reader.number()?),
            prev_log_term: Term(reader.number()?),
            entries: reader.entries()?,
            leader_commit: LogIndex(reader.number()?),
            read_round: ReadRound(reader.number()?),
        }),
        APPEND_ENTRIES_REPLY => Message::AppendEntriesReply(AppendEntriesReply {
            term: Term(reader.number()?),
            outcome: {
                reader.expect([MATCHED])?;
                let match_index = LogIndex(reader.number()?);
                AppendOutcome::Matched { match_index }
            },
            read_round: ReadRound(reader.number()?),
        }),
        _ => return None,
    };
    reader.0.is_empty().then_some(Envelope {
        message,
        epoch: Epoch(epoch),
        sent_at: Instant(sent_at),
        deliver_at: Instant(deliver_at),
        frame,
    })
}

/// The bytes that are not decoded yet.
struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    #[inline(always)]
    fn entries(&mut self) -> Option<Vec<Entry<Command>>> {
        /// The length of the shortest pop.
        const ENTRY_BYTES_MIN: usize = 8;
        let count = self.short_number()? as usize;
        // A false count must not reserve more memory than the bytes can fill.
        let mut entries = Vec::with_capacity(count.min(self.0.len() / ENTRY_BYTES_MIN));
        for _ in 0..count {
            let term = Term(self.number()?);
            self.expect([COMMAND, WRITE])?;
            let (index, nonce, sequence) = (self.number()?, self.number()?, self.number()?);
            let (kind, qid) = (self.byte()?, QueueId(self.number()?));
            let write = match kind {
                PUSH => Write::Push { qid, item: self.item()? },
                POP => Write::Pop { qid },
                PUSH_ALL => Write::PushAll { qid, items: self.items()? },
                _ => return None,
            };
            let payload = Payload::Command(Command::Write {
                session: SessionId { index, nonce },
                sequence: Sequence(sequence),
                write,
            });
            entries.push(Entry { term, payload });
        }
        Some(entries)
    }

    #[inline(always)]
    fn items(&mut self) -> Option<Items> {
        let count = self.short_number()? as usize;
        let mut items = Vec::with_capacity(count.min(self.0.len()));
        for _ in 0..count {
            items.push(self.item()?);
        }
        Items::new(items)
    }

    /// Undoes [`sign_last`].
    #[inline(always)]
    fn item(&mut self) -> Option<i64> {
        let number = self.number()?;
        Some((number >> 1) as i64 ^ -((number & 1) as i64))
    }

    #[inline(always)]
    fn expect<const N: usize>(&mut self, expected: [u8; N]) -> Option<()> {
        self.0 = self.0.strip_prefix(&expected)?;
        Some(())
    }

    #[inline(always)]
    fn byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    /// Decodes a number of at most four bytes. It fits every type of 32 bits or more.
    #[inline(always)]
    fn short_number(&mut self) -> Option<u32> {
        let before = self.0.len();
        let number = self.number()?;
        (before - self.0.len() <= 4).then_some(number as u32)
    }

    #[inline(always)]
    fn number(&mut self) -> Option<u64> {
        let mut number = 0;
        for position in 0..9 {
            let byte = self.byte()?;
            number |= u64::from(byte & 0x7f) << (7 * position);
            if byte < 0x80 {
                return Some(number);
            }
        }
        let highest_bit = self.byte().filter(|byte| *byte <= 1)?;
        Some(number | u64::from(highest_bit) << 63)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;
    use crate::codec;

    /// Numbers of every length, and those at which the length changes.
    fn number() -> impl Strategy<Value = u64> {
        prop_oneof![
            (any::<u64>(), 0..64).prop_map(|(number, shift)| number >> shift),
            (0..64, 0..2u64).prop_map(|(shift, less)| (1u64 << shift) - less),
        ]
    }

    /// An append of pushes and pops, or a reply that matches.
    fn usual_envelope() -> impl Strategy<Value = Envelope> {
        let entry = (prop::array::uniform6(number()), 0..4).prop_map(|([term, index, nonce, n, qid, item], kind)| {
            let (qid, item) = (QueueId(qid), item as i64);
            let write = match kind {
                0 => Write::Pop { qid },
                1 => Write::Push { qid, item },
                2 => Write::Push { qid, item: !item },
                _ => Write::push(qid, vec![item, !item, 0]).expect("three items are allowed"),
            };
            let (session, sequence) = (SessionId { index, nonce }, Sequence(n));
            let payload = Payload::Command(Command::Write { session, sequence, write });
            let term = Term(term);
            Entry { term, payload }
        });
        let entries = prop::option::of(prop::collection::vec(entry, 0..4));
        (any::<u8>(), 0..1u32 << 28, prop::array::uniform9(number()), entries).prop_map(|(from, boot, n, entries)| {
            let (term, index, read_round) = (Term(n[0]), LogIndex(n[1]), ReadRound(n[2]));
            let frame = match entries {
                Some(entries) => Message::AppendEntries(AppendEntries {
                    term,
                    prev_log_index: index,
                    prev_log_term: Term(n[3]),
                    entries,
                    leader_commit: LogIndex(n[4]),
                    read_round,
                }),
                None => Message::AppendEntriesReply(AppendEntriesReply {
                    term,
                    outcome: AppendOutcome::Matched { match_index: index },
                    read_round,
                }),
            };
            let (from, number) = (NodeId(from), n[5]);
            Envelope {
                message: MessageId { from, boot, number },
                epoch: Epoch(n[6]),
                sent_at: Instant(n[7]),
                deliver_at: Instant(n[8]),
                frame,
            }
        })
    }

    proptest! {
        #![proptest_config(ProptestConfig::with_cases(4096))]

        #[test]
        fn usual_frames_have_the_bytes_of_postcard(envelope in usual_envelope()) {
            let mut bytes = Vec::new();
            append_envelope(&envelope, &mut bytes);
            prop_assert_eq!(&bytes, &codec::encode(&envelope));
            prop_assert_eq!(decode_envelope(&bytes), Some(envelope));
        }

        #[test]
        fn a_changed_frame_is_accepted_only_as_postcard_decodes_it(
            envelope in usual_envelope(),
            changes in prop::collection::vec((any::<prop::sample::Index>(), any::<u8>(), 0..3), 1..3),
        ) {
            let mut bytes = codec::encode(&envelope);
            for (position, byte, kind) in changes {
                let position = position.index(bytes.len());
                match kind {
                    0 => bytes[position] = byte,
                    1 => bytes.insert(position + 1, byte),
                    _ => bytes.truncate(position + 1),
                }
            }
            if let Some(decoded) = decode_envelope(&bytes) {
                prop_assert_eq!(codec::decode(&bytes), Ok(decoded));
            }
        }
    }
}
