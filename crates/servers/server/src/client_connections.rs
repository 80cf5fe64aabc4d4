//! Connects each reply of the node with the client that waits for it.
//!
//! Clients number their requests as they like, so two of them may use the same number. Inside the node, a request therefore has another id:
//! the number of its connection, and a counter.

use std::collections::BTreeMap;
use std::sync::{Mutex, MutexGuard, PoisonError};

use ftqueue::FtQueue;
use node::protocol::{Reply, RequestId, ToNode};
use raft_core::Term;
use tokio::sync::mpsc;

use crate::to_client::{KeyNote, ToClient};

/// The number of messages that wait for a client. If more accumulate, the client does not read, and its connection is closed.
const MESSAGES_MAX: usize = 4_096;
/// The bits of a request's id that count the requests of one connection. No connection lives long enough to use them all.
const REQUEST_BITS: u32 = 40;

/// All client connections of a node.
#[derive(Default)]
pub(crate) struct ClientConnections {
    inner: Mutex<Inner>,
}

#[derive(Default)]
struct Inner {
    /// The number of connections so far. It numbers the next one.
    opened: u64,
    open: BTreeMap<u64, mpsc::Sender<ToClient>>,
    /// The term in which the node is the leader, if it is.
    leading: Option<Term>,
}

/// One client connection. It is unregistered when this value is dropped.
pub(crate) struct ClientConnection<'a> {
    all: &'a ClientConnections,
    number: u64,
    requests: u64,
    /// The messages for the client. The channel closes if the client does not read them.
    pub(crate) messages: mpsc::Receiver<ToClient>,
}

impl ClientConnections {
    /// Registers a new connection.
    pub(crate) fn open(&self) -> ClientConnection<'_> {
        let (sender, messages) = mpsc::channel(MESSAGES_MAX);
        let mut inner = self.inner();
        inner.opened += 1;
        let number = inner.opened;
        if let Some(term) = inner.leading {
            let _ = sender.try_send(ToClient::Leading { term });
        }
        inner.open.insert(number, sender);
        ClientConnection { all: self, number, requests: 0, messages }
    }

    /// Sends a reply to the client that made the request. Does not wait for a client that has left or does not read.
    pub(crate) fn reply(&self, request: RequestId, reply: Reply) {
        self.send(request, ToClient::Reply { request, reply });
    }

    /// Sends a [`KeyNote`] to the client of a request that reaches a leader with these queues, if a note applies.
    pub(crate) fn note_key(&self, message: &ToNode, queues: &FtQueue) {
        if let ToNode::Request { request, ref body } = *message
            && let Some(note) = KeyNote::of(body, queues)
            && self.is_leading()
        {
            self.send(request, ToClient::KeyNote { request, note });
        }
    }

    fn send(&self, request: RequestId, message: ToClient) {
        let mut inner = self.inner();
        let number = request.0 >> REQUEST_BITS;
        if let Some(sender) = inner.open.get(&number)
            && sender.try_send(message).is_err()
        {
            inner.open.remove(&number);
        }
    }

    /// Tells all clients that the node leads this term. `None`: the node is not the leader.
    pub(crate) fn set_leading(&self, term: Option<Term>) {
        let mut inner = self.inner();
        if inner.leading == term {
            return;
        }
        inner.leading = term;
        if let Some(term) = term {
            inner.open.retain(|_, sender| sender.try_send(ToClient::Leading { term }).is_ok());
        }
    }

    /// Reports whether the node is the leader.
    pub(crate) fn is_leading(&self) -> bool {
        self.inner().leading.is_some()
    }

    /// Locks the connections. A panic while they are locked leaves them usable, because they are plain data.
    fn inner(&self) -> MutexGuard<'_, Inner> {
        self.inner.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl ClientConnection<'_> {
    /// Returns the id of the client's next request inside the node.
    pub(crate) fn next_request(&mut self) -> RequestId {
        self.requests += 1;
        RequestId(self.number << REQUEST_BITS | self.requests)
    }
}

impl Drop for ClientConnection<'_> {
    fn drop(&mut self) {
        self.all.inner().open.remove(&self.number);
    }
}
