//! The interface between the core and its host: the inputs of a step, and the outbox with everything that the host must do.

use serde::{Deserialize, Serialize};

use crate::{Change, Entry, Event, LogIndex, Message, NodeId, Refusal, Snapshot, Term, Timing};

/// An input of a node, for [`crate::Raft::step`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Input<C> {
    /// Time has passed. This has an effect only at or after [`crate::Raft::deadline`].
    Tick,
    /// A message has arrived from a peer.
    Receive {
        /// The sender.
        from: NodeId,
        /// The message.
        message: Message<C>,
    },
    /// The host has made this write durable, and all writes that were requested before it.
    Persisted(PersistId),
    /// A client of this node wants to commit a command. The answers are [`Outcome`]s in the outbox.
    Propose {
        /// The host's number for the request, which the core returns with each outcome.
        ticket: Ticket,
        /// The command.
        command: C,
    },
    /// A client of this node wants to read. The answer is an [`Outcome`] in the outbox.
    Read {
        /// The host's number for the request, which the core returns with the outcome.
        ticket: Ticket,
    },
    /// A person has changed the timing. The node restarts its timer with it.
    SetTiming(Timing),
    /// The running timer ends now, because a person wants to see the effect. Timers decide when a node acts, never what is true, so
    /// this cannot break a guarantee.
    Expire,
    /// A client wants to change the members. [`Outcome::Done`] says that the plan is committed; from then on, any leader carries it out.
    /// [`Outcome::ReadReady`] says that the members already had these goals.
    ChangeMembers {
        /// The host's number for the request.
        ticket: Ticket,
        /// The change.
        change: Box<Change>,
    },
    /// A client wants another leader. [`Outcome::Done`] says that the successor leads, [`Outcome::ReadReady`] that `to` already led.
    TransferLeadership {
        /// The host's number for the request.
        ticket: Ticket,
        /// The successor; `None` lets the leader choose.
        to: Option<NodeId>,
    },
    /// The connection from this peer has closed. If that is the leader, the node soon asks for pre-votes, instead of waiting for its election
    /// timeout. A host need not report this, and a wrong report breaks no guarantee.
    Disconnected(NodeId),
    /// The host has learned that the node may have lost data after all. The node votes again only after a leader has admitted it, unless its
    /// [`crate::EmptyDisk`] says that it is new.
    Rejoin,
}

/// The host's number for a request. The core returns it with each outcome, and never sends it to another node.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Ticket(pub u64);

/// Everything that a step requires from its host.
///
/// The host starts the writes of `persist` in their order. It may send the `messages` at once: none of them depends on a write
/// that the host has not yet reported as durable. Each step appends to the fields, so one outbox can collect several steps.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Outbox<C, O> {
    /// Writes to make durable, in this order.
    pub persist: Vec<Persist<C>>,
    /// Messages to send, each with its receiver.
    pub messages: Vec<(NodeId, Message<C>)>,
    /// Answers to proposals and reads of this node's clients.
    pub outcomes: Vec<(Ticket, Outcome<O>)>,
    /// Everything that happened, with the reasons.
    pub events: Vec<Event>,
}

/// The id of a write.
///
/// It says where the log ended. If the write finishes late, after another leader's entries have replaced the written ones, the
/// core therefore does not count these as durable.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct PersistId {
    /// The number of the write, counted from 1 at each boot.
    pub sequence: u64,
    /// The node's term when it requested the write.
    pub term: Term,
    /// The index of the last entry when the node requested the write.
    pub last_index: LogIndex,
    /// The term of that entry.
    pub last_term: Term,
}

/// One atomic write: the host makes all of it durable, or none of it. Its parts take effect in the order of the fields.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Persist<C> {
    /// The id, which the host returns in [`Input::Persisted`].
    pub id: PersistId,
    /// A snapshot that replaces everything on the disk. The same write contains the term, the vote and all entries after the
    /// snapshot, so the earlier contents of the disk are no longer needed.
    pub snapshot: Option<Snapshot>,
    /// The term and vote, if they changed.
    pub hard_state: Option<HardState>,
    /// The index from which on the host must drop the entries on the disk.
    pub truncate_from: Option<LogIndex>,
    /// Entries to append at the end of the log.
    pub append: Vec<Entry<C>>,
}

/// The persistent state of a node apart from its log (figure 2). The host writes it as one record.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HardState {
    /// The highest term that the node has seen. It never decreases.
    pub term: Term,
    /// The candidate that the node voted for in that term.
    pub voted_for: Option<NodeId>,
}

/// The answer to a proposal or a read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome<O> {
    /// The proposal is in the leader's log, but not yet committed. Another outcome follows, but a leader that is cut off may never
    /// learn it. So a client needs a timeout of its own.
    Accepted {
        /// The index of its entry.
        index: LogIndex,
        /// The term of its entry.
        term: Term,
    },
    /// The proposal was committed, and the machine has applied it.
    Applied {
        /// The index of its entry.
        index: LogIndex,
        /// The answer of the machine.
        output: O,
    },
    /// The host may answer the read, from the state that the machine has right after this step (§8).
    ReadReady {
        /// The index of the last entry that the machine has applied.
        applied: LogIndex,
    },
    /// This node is not the leader, and did nothing. The client should ask the leader.
    NotLeader {
        /// The leader, if this node knows it.
        leader: Option<NodeId>,
    },
    /// Another leader's entry or snapshot replaced the proposal, or this node stopped being leader before it could answer.
    /// The command may still have been committed. The client should try again.
    Lost {
        /// The new leader, if this node knows it.
        leader: Option<NodeId>,
    },
    /// The node has too many requests in progress, or a change that this one must wait for, and did nothing.
    /// The client should try again later.
    Busy,
    /// The plan of a change of the members is committed, or the leadership is transferred.
    Done,
    /// The members stay as they are, or the leadership was not transferred.
    Refused(Refusal),
}

impl<C, O> Default for Outbox<C, O> {
    fn default() -> Self {
        Outbox { persist: Vec::new(), messages: Vec::new(), outcomes: Vec::new(), events: Vec::new() }
    }
}

impl<C, O> Outbox<C, O> {
    /// Reports whether the outbox is empty.
    pub fn is_empty(&self) -> bool {
        self.persist.is_empty() && self.messages.is_empty() && self.outcomes.is_empty() && self.events.is_empty()
    }

    /// Empties the outbox and keeps its memory for later steps.
    pub fn clear(&mut self) {
        self.persist.clear();
        self.messages.clear();
        self.outcomes.clear();
        self.events.clear();
    }
}
