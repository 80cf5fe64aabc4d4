//! Tests that messages survive encoding and decoding, and that anything else is refused.

use std::assert_matches;

use crate::strategies::envelope;
use ftqueue::{Answer, QueueError, QueueId, Read};
use node::Epoch;
use node::codec::{self, DecodeError, Envelope, FRAME_BYTES_MAX, MESSAGE_BYTES_MAX};
use node::protocol::{MessageId, PROTOCOL_VERSION, Reply, Request, RequestId, ToNode};
use proptest::prelude::*;
use raft_core::{Instant, Message, NodeId, RequestVote, Term};

fn vote_request() -> Envelope {
    let vote = RequestVote { term: Term(7), last_log_index: Default::default(), last_log_term: Term(6) };
    Envelope {
        message: MessageId { from: NodeId(3), boot: 1, number: 300 },
        epoch: Epoch(0),
        sent_at: Instant(1_000_000),
        deliver_at: Instant(1_008_000),
        frame: Message::RequestVote(vote),
    }
}

#[test]
fn a_message_begins_with_the_version() {
    assert_eq!(codec::encode(&vote_request())[0], PROTOCOL_VERSION);
}

#[test]
fn another_version_is_refused() {
    let mut bytes = codec::encode(&vote_request());
    bytes[0] += 1;
    let refused = codec::decode_envelope(&bytes).unwrap_err();
    assert_eq!(refused, DecodeError::Version { found: PROTOCOL_VERSION + 1, ours: PROTOCOL_VERSION });
    assert_eq!(
        refused.to_string(),
        format!("version {}, but this build reads version {PROTOCOL_VERSION}", PROTOCOL_VERSION + 1)
    );
}

#[test]
fn bytes_after_the_end_are_refused() {
    let mut bytes = codec::encode(&vote_request());
    bytes.extend([0, 0]);
    assert_eq!(codec::decode_envelope(&bytes), Err(DecodeError::Trailing { bytes: 2 }));
}

#[test]
fn no_bytes_are_refused() {
    assert_eq!(codec::decode::<Reply>(&[]), Err(DecodeError::Empty));
}

#[test]
fn a_frame_that_is_too_long_is_refused_unread() {
    let bytes = vec![PROTOCOL_VERSION; FRAME_BYTES_MAX + 1];
    let refused = codec::decode_envelope(&bytes).unwrap_err();
    assert_eq!(refused, DecodeError::TooLong { bytes: FRAME_BYTES_MAX + 1, bytes_max: FRAME_BYTES_MAX });
    const { assert!(FRAME_BYTES_MAX < MESSAGE_BYTES_MAX) };
}

/// The list claims 2^60 numbers, and none follow. A decoder that trusted the length would run out of memory.
#[test]
fn a_false_length_is_refused() {
    let claim = [0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x80, 0x10];
    let bytes: Vec<u8> = [PROTOCOL_VERSION].into_iter().chain(claim).collect();
    assert_matches!(codec::decode::<Vec<u64>>(&bytes), Err(DecodeError::Malformed));
    assert_matches!(codec::decode::<String>(&bytes), Err(DecodeError::Malformed));
}

#[test]
fn requests_and_replies_survive_the_codec() {
    let request = ToNode::Request { request: RequestId(9), body: Request::Read(Read::Top { qid: QueueId(1) }) };
    assert_eq!(codec::decode::<ToNode>(&codec::encode(&request)), Ok(request));
    for reply in [
        Reply::Answered(Ok(Answer::Item(i64::MIN))),
        Reply::Answered(Err(QueueError::Empty)),
        Reply::NotLeader { leader: Some(NodeId(2)) },
        Reply::Busy,
    ] {
        assert_eq!(codec::decode::<Reply>(&codec::encode(&reply)), Ok(reply));
    }
}

proptest! {
    #[test]
    fn envelopes_survive_the_codec(envelope in envelope()) {
        prop_assert_eq!(codec::decode_envelope(&codec::encode(&envelope)), Ok(envelope));
    }

    #[test]
    fn every_truncation_is_refused(envelope in envelope()) {
        let bytes = codec::encode(&envelope);
        for end in 0..bytes.len() {
            prop_assert!(codec::decode_envelope(&bytes[..end]).is_err(), "cut at {} of {}", end, bytes.len());
        }
    }

    /// A flipped bit can lead to another valid envelope. Checksums are the task of the connection, not of the codec.
    #[test]
    fn flipped_bits_never_panic(envelope in envelope()) {
        let bytes = codec::encode(&envelope);
        for bit in 0..bytes.len() * 8 {
            let mut flipped = bytes.clone();
            flipped[bit / 8] ^= 1 << (bit % 8);
            let _ = codec::decode_envelope(&flipped);
        }
    }

    #[test]
    fn noise_never_panics(mut bytes in proptest::collection::vec(any::<u8>(), 0..300), versioned: bool) {
        if let (true, Some(first)) = (versioned, bytes.first_mut()) {
            *first = PROTOCOL_VERSION;
        }
        let _ = codec::decode_envelope(&bytes);
        let _ = codec::decode::<ToNode>(&bytes);
        let _ = codec::decode::<Reply>(&bytes);
    }
}

proptest! {
    #[test]
    fn the_term_of_any_frame_is_found_without_decoding_the_rest(envelope in envelope()) {
        prop_assert_eq!(codec::term_of(&codec::encode(&envelope)), Some(envelope.frame.term()));
    }
}
