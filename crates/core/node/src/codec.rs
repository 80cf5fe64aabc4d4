//! Encodes and decodes all messages: between nodes, clients, the page and the recorder.
//!
//! A message is [`PROTOCOL_VERSION`] and then the value in postcard. The decoder trusts nothing:
//!
//! - It refuses messages longer than [`MESSAGE_BYTES_MAX`] without reading them.
//! - A false length inside a message cannot make it allocate more than a constant factor of the input. postcard passes on the length of a
//!   sequence only if that many bytes follow, serde reserves at most 1 MiB for it, and texts are copied from the input itself.

pub(crate) mod direct;

use std::convert::Infallible;
use std::fmt;

use ftqueue::Command;
use postcard::ser_flavors::Flavor;
use raft_core::{Instant, LogIndex, Message, Term};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

use crate::Epoch;
use crate::mark::Heading;
use crate::protocol::{MessageId, PROTOCOL_VERSION};

/// The longest message that is decoded, in bytes. The longest that a node sends describes full queues and a long log.
pub const MESSAGE_BYTES_MAX: usize = 256 * 1024 * 1024;

/// The longest frame that a node accepts from another, in bytes. It is well above the longest append that a leader sends.
pub const FRAME_BYTES_MAX: usize = 1024 * 1024;

/// The first byte of a frame that has the mark of its sender before the [`Envelope`].
const MARKED: u8 = 0x80 | PROTOCOL_VERSION;
/// The first byte of a frame that starts with the disk for which it is meant, in 8 bytes.
const ADDRESSED: u8 = 0x40 | PROTOCOL_VERSION;

/// The memory that a new message starts with, in bytes. It is enough for an append of one or two entries.
pub(crate) const USUAL_BYTES: usize = 128;

/// A message between nodes, with the time at which it arrives. The sender's link chooses this time at once, and the receiver holds the
/// message until then.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Envelope {
    /// The id of the message. A duplicate has the same id.
    pub message: MessageId,
    /// The sender's epoch. Nodes of other epochs drop the message.
    pub epoch: Epoch,
    /// The sender's virtual time when it sent the message.
    pub sent_at: Instant,
    /// The virtual time at which it arrives.
    pub deliver_at: Instant,
    /// The message of the core.
    pub frame: Message<Command>,
}

/// Why a message was refused.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DecodeError {
    /// It has no bytes.
    Empty,
    /// It has too many bytes.
    TooLong {
        /// Its length.
        bytes: usize,
        /// The largest length that is allowed.
        bytes_max: usize,
    },
    /// Its format has another version.
    Version {
        /// The version of the message.
        found: u8,
        /// The version that this build reads.
        ours: u8,
    },
    /// It does not encode a value.
    Malformed,
    /// There are bytes after the value.
    Trailing {
        /// Their number.
        bytes: usize,
    },
    /// The parts of the value contradict each other.
    Unsound,
}

/// Encodes a value.
///
/// # Panics
/// Never for the types of this crate: postcard refuses only sequences of unknown length.
pub fn encode<T: Serialize + ?Sized>(value: &T) -> Vec<u8> {
    encode_as(PROTOCOL_VERSION, value)
}

/// Decodes a value that takes up all of `bytes`.
///
/// # Errors
/// See [`DecodeError`].
pub fn decode<T: DeserializeOwned>(bytes: &[u8]) -> Result<T, DecodeError> {
    decode_as(PROTOCOL_VERSION, MESSAGE_BYTES_MAX, bytes)
}

/// Decodes a frame from another node.
///
/// # Errors
/// See [`DecodeError`].
pub fn decode_envelope(bytes: &[u8]) -> Result<Envelope, DecodeError> {
    decode_unmarked(split_heading(bytes).1)
}

/// Returns the heading of a frame, and the rest of the frame.
#[inline]
pub(crate) fn split_heading(bytes: &[u8]) -> (Heading, &[u8]) {
    let (mut heading, mut bytes) = (Heading::default(), bytes);
    if let [ADDRESSED, rest @ ..] = bytes
        && let Some((disk, rest)) = rest.split_first_chunk()
    {
        (heading.disk, bytes) = (LogIndex(u64::from_le_bytes(*disk)), rest);
    }
    if bytes.first() == Some(&MARKED)
        && let Ok((mark, rest)) = decode_start(MARKED, FRAME_BYTES_MAX, bytes)
    {
        (heading.mark, bytes) = (Some(mark), rest);
    }
    (heading, bytes)
}

/// Decodes what follows the heading of a frame.
pub(crate) fn decode_unmarked(bytes: &[u8]) -> Result<Envelope, DecodeError> {
    if direct::IS_USED
        && bytes.len() <= FRAME_BYTES_MAX
        && let Some(envelope) = direct::decode_envelope(bytes)
    {
        return Ok(envelope);
    }
    decode_as(PROTOCOL_VERSION, FRAME_BYTES_MAX, bytes)
}

/// Encodes a frame for another node, and appends it to `bytes`.
pub(crate) fn append_envelope(heading: Heading, envelope: &Envelope, bytes: &mut Vec<u8>) {
    if heading.disk > LogIndex::ZERO {
        bytes.push(ADDRESSED);
        bytes.extend_from_slice(&heading.disk.0.to_le_bytes());
    }
    if let Some(mark) = heading.mark {
        append_as(MARKED, &mark, bytes);
    }
    if direct::IS_USED {
        direct::append_envelope(envelope, bytes);
    } else {
        append_as(PROTOCOL_VERSION, envelope, bytes);
    }
}

/// Decodes only the id of the message in a frame. Returns `None` if the frame does not start with one.
pub fn message_of(bytes: &[u8]) -> Option<MessageId> {
    let (&version, body) = split_heading(bytes).1.split_first()?;
    let (message, _) = postcard::take_from_bytes(body).ok()?;
    (version == PROTOCOL_VERSION).then_some(message)
}

/// Decodes only the instant at which a frame was sent.
pub(crate) fn sent_at(bytes: &[u8]) -> Option<Instant> {
    /// The fields of an [`Envelope`] up to that instant.
    type Start = (MessageId, Epoch, Instant);
    let ((.., sent_at), _): (Start, _) =
        decode_start(PROTOCOL_VERSION, FRAME_BYTES_MAX, split_heading(bytes).1).ok()?;
    Some(sent_at)
}

/// Decodes only the term of the message in a frame. Every kind of message starts with it.
pub fn term_of(bytes: &[u8]) -> Option<Term> {
    /// The fields of an [`Envelope`] before its message, the kind of the message, and its term.
    type Start = (MessageId, Epoch, Instant, Instant, u32, Term);
    let ((.., term), _): (Start, _) = decode_start(PROTOCOL_VERSION, FRAME_BYTES_MAX, split_heading(bytes).1).ok()?;
    Some(term)
}

/// Encodes a value of a format with a version of its own.
pub(crate) fn encode_as<T: Serialize + ?Sized>(version: u8, value: &T) -> Vec<u8> {
    let mut bytes = Vec::with_capacity(USUAL_BYTES);
    append_as(version, value, &mut bytes);
    bytes
}

/// Encodes a value and appends it to `bytes`.
pub(crate) fn append_as<T: Serialize + ?Sized>(version: u8, value: &T, bytes: &mut Vec<u8>) {
    bytes.push(version);
    append_value(value, bytes);
}

/// Encodes a value without a version, and appends it to `bytes`.
fn append_value<T: Serialize + ?Sized>(value: &T, bytes: &mut Vec<u8>) {
    let buffer = Buffer(std::mem::take(bytes));
    *bytes = postcard::serialize_with_flavor(value, buffer).expect("every sequence here knows its length");
}

/// The output of postcard, which mostly writes a few bytes at a time.
struct Buffer(Vec<u8>);

impl Flavor for Buffer {
    type Output = Vec<u8>;
    type PushError = Infallible;
    type FinalizeError = Infallible;

    fn try_push(&mut self, byte: u8) -> Result<(), Infallible> {
        self.0.push(byte);
        Ok(())
    }

    fn try_extend(&mut self, bytes: &[u8]) -> Result<(), Infallible> {
        // Most writes are numbers of a few bytes. A fixed length avoids the overhead of a general copy.
        match *bytes {
            [a] => self.0.push(a),
            [a, b] => self.0.extend_from_slice(&[a, b]),
            [a, b, c] => self.0.extend_from_slice(&[a, b, c]),
            [a, b, c, d] => self.0.extend_from_slice(&[a, b, c, d]),
            [a, b, c, d, e] => self.0.extend_from_slice(&[a, b, c, d, e]),
            [a, b, c, d, e, f, g, h, i, j] => self.0.extend_from_slice(&[a, b, c, d, e, f, g, h, i, j]),
            _ => self.0.extend_from_slice(bytes),
        }
        Ok(())
    }

    fn finalize(self) -> Result<Vec<u8>, Infallible> {
        Ok(self.0)
    }
}

/// Decodes a value of a format with a version of its own.
pub(crate) fn decode_as<T: DeserializeOwned>(version: u8, bytes_max: usize, bytes: &[u8]) -> Result<T, DecodeError> {
    match decode_start(version, bytes_max, bytes)? {
        (value, []) => Ok(value),
        (_, rest) => Err(DecodeError::Trailing { bytes: rest.len() }),
    }
}

/// Decodes the value at the start of `bytes`, and returns it with the remaining bytes.
pub(crate) fn decode_start<T: DeserializeOwned>(
    version: u8,
    bytes_max: usize,
    bytes: &[u8],
) -> Result<(T, &[u8]), DecodeError> {
    if bytes.len() > bytes_max {
        return Err(DecodeError::TooLong { bytes: bytes.len(), bytes_max });
    }
    let Some((&found, body)) = bytes.split_first() else {
        return Err(DecodeError::Empty);
    };
    if found != version {
        return Err(DecodeError::Version { found, ours: version });
    }
    postcard::take_from_bytes(body).map_err(|_| DecodeError::Malformed)
}

/// Encodes and decodes a `Vec<u8>` in one piece, for `#[serde(with)]`. The bytes are those of a plain `Vec<u8>`, which serde handles one by
/// one.
pub(crate) mod in_one_piece {
    use serde::{Deserialize, Deserializer, Serializer};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8], serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_bytes(bytes)
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<u8>, D::Error> {
        <&[u8]>::deserialize(deserializer).map(<[u8]>::to_vec)
    }
}

impl fmt::Display for DecodeError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DecodeError::Empty => write!(f, "no bytes"),
            DecodeError::TooLong { bytes, bytes_max } => {
                write!(f, "{bytes} bytes, but at most {bytes_max} are allowed")
            }
            DecodeError::Version { found, ours } => write!(f, "version {found}, but this build reads version {ours}"),
            DecodeError::Malformed => write!(f, "not a message of FTQueue"),
            DecodeError::Trailing { bytes } => write!(f, "{bytes} bytes after the end of the message"),
            DecodeError::Unsound => write!(f, "its parts contradict each other"),
        }
    }
}

impl std::error::Error for DecodeError {}
