//! Keeps a restored node in its first term until it can tell whether its epoch began without it.

use cluster::codec;
use raft_core::{Message, Term};

/// Reports whether a frame refuses a pre-vote of a node that is still as its restore has left it.
///
/// The node would adopt the term of the refusal, and then no longer know that it may have to rejoin. The refusal does not show whether the
/// epoch has had a leader, but the next request of its sender does.
pub(super) fn is_early_refusal(term: Term, frame: &[u8]) -> bool {
    let is_refusal = |message| matches!(message, Message::PreVoteReply(reply) if !reply.granted);
    term > Term(0)
        && term == Term::first_of_epoch(term.epoch())
        && codec::decode_envelope(frame).is_ok_and(|envelope| is_refusal(envelope.frame))
}
