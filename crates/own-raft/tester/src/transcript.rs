//! Everything that a test sees, in the order in which it happens.

use std::fmt;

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
    /// The message as its program has written it, shortened. A client's call has none.
    pub(crate) original: Option<String>,
    /// Whether a thread has sent it that has outlived the crash of its node. It then tells nothing about that node.
    pub(crate) is_after_crash: bool,
}

impl Sent {
    pub(crate) fn new(from: usize, to: usize, body: &Map<String, Value>, fields: &Fields) -> Sent {
        let leader = || node_named(fields.leader(body)?, usize::MAX);
        let rpc = match fields.recognise(body) {
            // A node that relays an append does not lead.
            Rpc::Append(append) if leader().is_some_and(|leader| leader != from) => {
                Rpc::Other { may_have_entries: append.entries.is_none_or(|entries| !entries.is_empty()) }
            }
            rpc => rpc,
        };
        Sent {
            from,
            to,
            msg_id: body.get("msg_id").and_then(Value::as_u64),
            in_reply_to: body.get("in_reply_to").and_then(Value::as_u64),
            is_after_crash: false,
            original: (rpc != Rpc::Forwarded).then(|| shortened(body)),
            rpc,
        }
    }
}

/// Returns a message as JSON, without the middle of long lists and the end of long values.
pub(crate) fn shortened(body: &Map<String, Value>) -> String {
    const FIELDS_MAX: usize = 20;
    const VALUE_BYTES_MAX: usize = 100;
    let field = |(key, value): (&String, &Value)| {
        let cut = |value: &Value| {
            let text = value.to_string();
            let end = text.floor_char_boundary(VALUE_BYTES_MAX);
            format!("{}{}", &text[..end], if end < text.len() { "…" } else { "" })
        };
        let text = match (value.as_array().map(Vec::as_slice), value.as_object()) {
            (Some([first, last]), _) => format!("[{},{}]", cut(first), cut(last)),
            (Some([first, middle @ .., last]), _) => format!("[{},…{} more…,{}]", cut(first), middle.len(), cut(last)),
            (_, Some(inner)) => shortened(inner),
            _ => cut(value),
        };
        format!("{key:?}:{text}")
    };
    let fields = body.iter().take(FIELDS_MAX).map(field);
    let fields: Vec<String> = fields.chain((body.len() > FIELDS_MAX).then(|| "…".to_owned())).collect();
    format!("{{{}}}", fields.join(","))
}

#[derive(Clone, Debug)]
pub(crate) enum Item {
    Sent(Sent),
    /// The message at this position of the transcript was written to its receiver.
    Delivered(usize),
    /// This node was killed. It may have lost everything.
    Killed(usize),
    /// This node has crashed. It keeps what it has stored.
    Crashed(usize),
    Applied(Box<Applied>),
    /// What this node tells the tester of a lab.
    Said(usize, Box<Word>),
    /// A call, a fault or a line of a node's log.
    Record(Box<Record>),
}

/// A command or a snapshot that a node has handed to its state machine.
#[derive(Clone, Debug)]
pub(crate) struct Applied {
    pub(crate) node: usize,
    pub(crate) index: u64,
    /// `None` for a snapshot.
    pub(crate) command: Option<Value>,
    pub(crate) snapshot_term: Option<u64>,
    /// Whether it is a snapshot without a byte.
    pub(crate) is_empty: bool,
    pub(crate) original: String,
}

/// A node's own word about itself.
#[derive(Clone, Debug)]
pub(crate) enum Word {
    /// The result of `GetState`.
    State { term: i64, leads: bool },
    /// The command of `Start`, and its result.
    Start { command: Value, index: i64, term: i64, leads: bool },
    /// `Snapshot` has returned for this index.
    Snapshot(u64),
    /// It saves so many bytes, at a place in its code. Without a size, the saved snapshot stays.
    Saved { state: u64, snapshot: Option<u64>, place: String },
}

impl fmt::Display for Word {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Word::State { term, leads } => write!(f, "GetState() = {term}, {leads}"),
            Word::Start { command, index, term, leads } => write!(f, "Start({command}) = {index}, {term}, {leads}"),
            Word::Snapshot(index) => write!(f, "Snapshot({index})"),
            Word::Saved { state, snapshot: Some(snapshot), .. } => write!(f, "Save({state} bytes, {snapshot} bytes)"),
            Word::Saved { state, .. } => write!(f, "SaveRaftState({state} bytes)"),
        }
    }
}

/// The items with their times, in microseconds since the start.
pub(crate) type Transcript = Vec<(u64, Item)>;

/// Reports whether any node has sent such a message.
pub(crate) fn has_sent(transcript: &Transcript, is_such: impl Fn(&Rpc) -> bool) -> bool {
    transcript.iter().any(|(_, item)| matches!(item, Item::Sent(sent) if is_such(&sent.rpc)))
}

/// Returns the name of a node in messages.
pub(crate) fn name(node: usize) -> String {
    format!("n{node}")
}

/// Returns the node with this name, among so many.
pub(crate) fn node_named(name: &str, nodes: usize) -> Option<usize> {
    name.strip_prefix('n')?.parse().ok().filter(|node| *node < nodes)
}
