//! The messages from a node to a connected client.

use ftqueue::{Label, Read};
use node::protocol::{Reply, RequestId};
use raft_core::Term;
use serde::{Deserialize, Serialize};

/// A read that needs a leader. Its answer does not matter. No queue can have its label, so the debug file can tell it from the reads of clients.
pub(crate) const PROBE: Read = Read::GetQid {
    label: Label(i32::MIN as i64),
};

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
}
