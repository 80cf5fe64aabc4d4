//! The messages from a node to a connected client.

use ftqueue::{FtQueue, KEYS_MAX, Label, Read};
use node::protocol::{Reply, Request, RequestId};
use raft_core::Term;
use serde::{Deserialize, Serialize};

/// A read that needs a leader. Its answer does not matter. No queue can have its label, so the debug file can tell it from the reads of clients.
pub(crate) const PROBE: Read = Read::GetQid { label: Label(i32::MIN as i64) };

/// A message from a node to a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ToClient {
    /// The reply to a request.
    Reply {
        /// The client's id of the request.
        request: RequestId,
        /// The reply.
        reply: Reply,
    },
    /// This node is the leader, so the client need not search for it.
    Leading {
        /// The term.
        term: Term,
    },
    /// What the leader knows about the key of a request. It arrives before the reply.
    KeyNote {
        /// The client's id of the request.
        request: RequestId,
        /// The note.
        note: KeyNote,
    },
}

/// Explains the reply to a request with an `Idempotency-Key`.
///
/// It is separate from the reply, because the replies of a node are part of recorded runs, which must replay unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum KeyNote {
    /// The cluster has answered this write before, and repeats that answer.
    Replayed,
    /// The cluster has [`ftqueue::KEYS_MAX`] keys, so a new key has to wait until an old one expires.
    LimitReached,
}

impl KeyNote {
    /// Returns the note for a request that reaches a leader with these queues.
    pub(crate) fn of(request: &Request, queues: &FtQueue) -> Option<KeyNote> {
        match *request {
            Request::Write { session, sequence, .. } if queues.has_answered(session, sequence) => {
                Some(KeyNote::Replayed)
            }
            Request::OpenKeyedSession { .. } if queues.key_count() >= KEYS_MAX => Some(KeyNote::LimitReached),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use ftqueue::Output;

    use super::*;

    #[test]
    fn the_limit_is_noted_exactly_when_the_queues_refuse_a_key() {
        let mut queues = FtQueue::default();
        for key in 1..=KEYS_MAX as u64 + 1 {
            let request = Request::OpenKeyedSession { nonce: key, key, elapsed_ms: 0 };
            let note = KeyNote::of(&request, &queues);
            let is_refused = queues.apply(key, &request.command().unwrap()) == Output::TooManyKeys;
            assert_eq!(note, is_refused.then_some(KeyNote::LimitReached));
            assert_eq!(is_refused, key > KEYS_MAX as u64);
        }
        assert_eq!(KeyNote::of(&Request::OpenSession { nonce: 0 }, &queues), None);
    }
}
