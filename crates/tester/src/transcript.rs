//! Everything that a test sees, in the order in which it happens.

use observed::published::Record;
use serde_json::{Map, Value};

use crate::fields::{Fields, Rpc};

/// A message that a node has sent to a node.
#[derive(Clone, Debug)]
pub(crate) struct Sent {
    /// The node that has written it. `src` can name a client.
    pub(crate) from: usize,
    pub(crate) to: usize,
    pub(crate) msg_id: Option<u64>,
    pub(crate) in_reply_to: Option<u64>,
    pub(crate) rpc: Rpc,
}

impl Sent {
    pub(crate) fn new(from: usize, to: usize, body: &Map<String, Value>, fields: &Fields) -> Sent {
        Sent {
            from,
            to,
            msg_id: body.get("msg_id").and_then(Value::as_u64),
            in_reply_to: body.get("in_reply_to").and_then(Value::as_u64),
            rpc: fields.recognise(body),
        }
    }
}

#[derive(Clone, Debug)]
pub(crate) enum Item {
    Sent(Sent),
    /// The message at this position of the transcript was written to its receiver.
    Delivered(usize),
    /// This node was killed. It may have lost everything.
    Killed(usize),
    /// A call, a fault or a line of a node's log.
    Record(Box<Record>),
}

/// The items with their times, in microseconds since the start.
pub(crate) type Transcript = Vec<(u64, Item)>;

/// Returns the name of a node in messages.
pub(crate) fn name(node: usize) -> String {
    format!("n{node}")
}

/// Returns the node with this name, among so many.
pub(crate) fn node_named(name: &str, nodes: usize) -> Option<usize> {
    name.strip_prefix('n')?.parse().ok().filter(|node| *node < nodes)
}
