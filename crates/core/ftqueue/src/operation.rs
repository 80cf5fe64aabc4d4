//! The operations of clients, with their syntax and their help.
//!
//! Add a new variant at the end of [`Write`] or [`Read`], because logs and messages store its position. People can type
//! it once it is in [`Operation::HELP`].

use std::{fmt, slice};

use serde::{Deserialize, Serialize};

use crate::Items;

/// The label of a queue, from [`crate::LABEL_MIN`] to [`crate::LABEL_MAX`]. The client that creates the queue chooses it, and others
/// find the queue by it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Label(pub i64);

/// The id of a queue, from 1. The machine assigns it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct QueueId(pub u64);

/// An operation of a client. `Display` formats it as a person types it, and `FromStr` parses this text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Operation {
    /// An operation that changes a queue. It needs a log entry.
    Write(Write),
    /// An operation that changes nothing. It needs no log entry.
    Read(Read),
}

impl Operation {
    /// The help for all operations, in the order in which a new user needs them.
    pub const HELP: &'static [OperationHelp] = &[CREATE_QUEUE, GET_QID, PUSH, POP, TOP, QSIZE];

    /// Returns the help for this operation.
    pub fn help(&self) -> &'static OperationHelp {
        match self {
            Operation::Write(Write::CreateQueue { .. }) => &CREATE_QUEUE,
            Operation::Write(Write::Push { .. } | Write::PushAll { .. }) => &PUSH,
            Operation::Write(Write::Pop { .. }) => &POP,
            Operation::Read(Read::GetQid { .. }) => &GET_QID,
            Operation::Read(Read::Top { .. }) => &TOP,
            Operation::Read(Read::Qsize { .. }) => &QSIZE,
        }
    }

    /// Returns the queue that the operation names by its id; `None` if it names a label.
    pub fn qid(&self) -> Option<QueueId> {
        match self {
            Operation::Write(write) => write.qid(),
            Operation::Read(Read::Top { qid } | Read::Qsize { qid }) => Some(*qid),
            Operation::Read(Read::GetQid { .. }) => None,
        }
    }

    /// Directs the operation to another queue, if it names one by its id.
    pub fn set_qid(&mut self, to: QueueId) {
        if let Operation::Write(Write::Push { qid, .. } | Write::PushAll { qid, .. } | Write::Pop { qid })
        | Operation::Read(Read::Top { qid } | Read::Qsize { qid }) = self
        {
            *qid = to;
        }
    }
}

/// Operations that change a queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Write {
    /// `create_queue LABEL` → queue id
    CreateQueue {
        /// The label, which no other queue may have.
        label: Label,
    },
    /// `push QID ITEM` → ok
    Push {
        /// The queue.
        qid: QueueId,
        /// The item to add at its end.
        item: i64,
    },
    /// `pop QID` → the first item, which it removes
    Pop {
        /// The queue.
        qid: QueueId,
    },
    /// `push QID ITEM ITEM…` → ok. It adds all items, one after the other, or none.
    PushAll {
        /// The queue.
        qid: QueueId,
        /// The items to add at its end.
        items: Items,
    },
}

impl Write {
    /// Returns the queue that the write changes; `None` if it creates one.
    pub fn qid(&self) -> Option<QueueId> {
        match *self {
            Write::Push { qid, .. } | Write::PushAll { qid, .. } | Write::Pop { qid } => Some(qid),
            Write::CreateQueue { .. } => None,
        }
    }

    /// Returns the queue and the items of a push, or `None` for other operations.
    pub fn pushes(&self) -> Option<(QueueId, &[i64])> {
        match self {
            Write::Push { qid, item } => Some((*qid, slice::from_ref(item))),
            Write::PushAll { qid, items } => Some((*qid, items.as_slice())),
            Write::CreateQueue { .. } | Write::Pop { .. } => None,
        }
    }

    /// Returns the push of these items, or `None` if there are none or too many.
    pub fn push(qid: QueueId, items: Vec<i64>) -> Option<Write> {
        match items[..] {
            [item] => Some(Write::Push { qid, item }),
            _ => Items::new(items).map(|items| Write::PushAll { qid, items }),
        }
    }
}

/// Operations that only read.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Read {
    /// `get_qid LABEL` → queue id
    GetQid {
        /// The queue's label.
        label: Label,
    },
    /// `top QID` → the first item, which stays in the queue
    Top {
        /// The queue.
        qid: QueueId,
    },
    /// `qsize QID` → number of items
    Qsize {
        /// The queue.
        qid: QueueId,
    },
}

impl fmt::Display for Operation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Operation::Write(write) => write.fmt(f),
            Operation::Read(read) => read.fmt(f),
        }
    }
}

impl fmt::Display for Write {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Write::CreateQueue { label } => write!(f, "create_queue {label}"),
            Write::Push { qid, item } => write!(f, "push {qid} {item}"),
            Write::Pop { qid } => write!(f, "pop {qid}"),
            Write::PushAll { qid, items } => write!(f, "push {qid} {items}"),
        }
    }
}

impl fmt::Display for Read {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Read::GetQid { label } => write!(f, "get_qid {label}"),
            Read::Top { qid } => write!(f, "top {qid}"),
            Read::Qsize { qid } => write!(f, "qsize {qid}"),
        }
    }
}

/// The help for an operation, and its syntax.
#[derive(Debug, Eq)]
pub struct OperationHelp {
    /// The name of the operation.
    pub name: &'static str,
    /// The arguments after the name, in order.
    pub arguments: &'static [Argument],
    /// The name and the arguments, as a person types them.
    pub usage: &'static str,
    /// A sentence that says what the operation does.
    pub help: &'static str,
    /// A valid line.
    pub example: &'static str,
    /// Builds the operation from those values that `arguments` lists. Returns `None` if there are too many items.
    pub(crate) build: fn(Label, QueueId, Vec<i64>) -> Option<Operation>,
}

impl PartialEq for OperationHelp {
    fn eq(&self, other: &OperationHelp) -> bool {
        self.name == other.name
    }
}

/// A kind of argument.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Argument {
    /// The label of a queue.
    Label,
    /// The id of a queue.
    Qid,
    /// An item. If the usage ends with `…`, more items may follow.
    Item,
}

const CREATE_QUEUE: OperationHelp = OperationHelp {
    name: "create_queue",
    arguments: &[Argument::Label],
    usage: "create_queue LABEL",
    help: "Creates an empty queue with a new label, and returns the queue's id.",
    example: "create_queue 7",
    build: |label, _, _| Some(Operation::Write(Write::CreateQueue { label })),
};
const GET_QID: OperationHelp = OperationHelp {
    name: "get_qid",
    arguments: &[Argument::Label],
    usage: "get_qid LABEL",
    help: "Returns the id of the queue with this label.",
    example: "get_qid 7",
    build: |label, _, _| Some(Operation::Read(Read::GetQid { label })),
};
const PUSH: OperationHelp = OperationHelp {
    name: "push",
    arguments: &[Argument::Qid, Argument::Item],
    usage: "push QID ITEM…",
    help: "Adds one or more items at the end of a queue: all of them or none.",
    example: "push 1 42",
    build: |_, qid, items| Write::push(qid, items).map(Operation::Write),
};
const POP: OperationHelp = OperationHelp {
    name: "pop",
    arguments: &[Argument::Qid],
    usage: "pop QID",
    help: "Removes the first item of a queue, and returns it.",
    example: "pop 1",
    build: |_, qid, _| Some(Operation::Write(Write::Pop { qid })),
};
const TOP: OperationHelp = OperationHelp {
    name: "top",
    arguments: &[Argument::Qid],
    usage: "top QID",
    help: "Returns the first item of a queue without removing it.",
    example: "top 1",
    build: |_, qid, _| Some(Operation::Read(Read::Top { qid })),
};
const QSIZE: OperationHelp = OperationHelp {
    name: "qsize",
    arguments: &[Argument::Qid],
    usage: "qsize QID",
    help: "Returns the number of items in a queue.",
    example: "qsize 1",
    build: |_, qid, _| Some(Operation::Read(Read::Qsize { qid })),
};
