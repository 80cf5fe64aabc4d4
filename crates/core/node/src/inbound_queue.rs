//! Messages in flight to a node. The sender's link has chosen when they arrive; they wait here until then.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use ftqueue::Command;
use raft_core::{Duration, Instant, Message, NodeId};
use serde::{Deserialize, Serialize};

use crate::codec::Envelope;
use crate::mark::Heading;
use crate::protocol::{Arriving, DropReason, MessageAction, MessageId, MessageSummary};

/// The largest total size of messages in flight from one peer, in bytes. Further messages are dropped.
pub const WAITING_BYTES_MAX: usize = 4 * 1024 * 1024;

/// How long after a message its copy arrives, if a person duplicates it.
const DUPLICATE_AFTER: Duration = Duration::from_millis(1);

#[derive(Debug, Default, Serialize, Deserialize)]
pub(crate) struct InboundQueue {
    /// Sorted by time of arrival, and then in the order in which they came. Most messages come in this order, so insertion is cheap.
    waiting: VecDeque<Waiting>,
    /// The total size of the messages from each peer.
    waiting_bytes: BTreeMap<NodeId, usize>,
    /// The peers from which the incoming link is cut.
    cut: BTreeSet<NodeId>,
    /// Messages that a person holds back.
    held: Vec<Waiting>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Waiting {
    sent_at: Instant,
    deliver_at: Instant,
    message: MessageId,
    frame: Message<Command>,
    bytes: usize,
    /// A node saves this after the rest, whose form is released.
    #[serde(skip)]
    heading: Heading,
}

/// A message that is due.
#[derive(Debug)]
pub(crate) struct Due {
    pub(crate) message: MessageId,
    pub(crate) from: NodeId,
    pub(crate) frame: Message<Command>,
    pub(crate) heading: Heading,
    /// Whether the link is cut. The message then does not arrive.
    pub(crate) cut: bool,
}

impl InboundQueue {
    /// Adds a message whose frame has this size in bytes.
    pub(crate) fn push(&mut self, heading: Heading, envelope: Envelope, bytes: usize) -> Result<(), DropReason> {
        let Envelope { message, epoch: _, sent_at, deliver_at, frame } = envelope;
        let waiting_bytes = self.waiting_bytes.entry(message.from).or_default();
        if *waiting_bytes + bytes > WAITING_BYTES_MAX {
            return Err(DropReason::Full);
        }
        *waiting_bytes += bytes;
        self.insert(Waiting { sent_at, deliver_at, message, frame, bytes, heading });
        Ok(())
    }

    fn insert(&mut self, arrival: Waiting) {
        let earlier = self.waiting.iter().rposition(|waiting| waiting.deliver_at <= arrival.deliver_at);
        self.waiting.insert(earlier.map_or(0, |position| position + 1), arrival);
    }

    /// Applies a person's action to a message. Returns false if there is no such message, or if the action does not apply to it.
    pub(crate) fn alter(&mut self, now: Instant, message: MessageId, action: MessageAction) -> bool {
        let waits = self.waiting.iter().position(|waiting| waiting.message == message);
        let is_held = self.held.iter().position(|held| held.message == message);
        let mut arrival = match (waits, is_held, action) {
            (Some(position), _, MessageAction::Duplicate) => {
                let mut again = self.waiting[position].clone();
                again.deliver_at = again.deliver_at + DUPLICATE_AFTER;
                *self.waiting_bytes.entry(message.from).or_default() += again.bytes;
                self.insert(again);
                return true;
            }
            (Some(_), _, MessageAction::Release)
            | (None, Some(_), MessageAction::Hold | MessageAction::Duplicate)
            | (None, None, _) => {
                return false;
            }
            (Some(position), _, _) => match self.waiting.remove(position) {
                Some(arrival) => arrival,
                None => return false,
            },
            (None, Some(position), _) => self.held.remove(position),
        };
        match action {
            MessageAction::Drop => {
                if let Some(waiting_bytes) = self.waiting_bytes.get_mut(&message.from) {
                    *waiting_bytes = waiting_bytes.saturating_sub(arrival.bytes);
                }
            }
            MessageAction::Hold => self.held.push(arrival),
            MessageAction::Release | MessageAction::Duplicate => self.insert(arrival),
            MessageAction::Deliver => {
                arrival.deliver_at = now;
                self.waiting.push_front(arrival);
            }
        }
        true
    }

    /// Returns all messages in flight. Those that a person holds back have no time of arrival.
    pub(crate) fn waiting(&self) -> impl Iterator<Item = Arriving> {
        let describe = |at: Instant, waiting: &Waiting| Arriving {
            message: waiting.message,
            sent: waiting.sent_at,
            arrives: at,
            summary: MessageSummary::from(&waiting.frame),
        };
        let waiting = self.waiting.iter().map(move |waiting| describe(waiting.deliver_at, waiting));
        waiting.chain(self.held.iter().map(move |held| describe(Instant::NEVER, held)))
    }

    /// Returns the content of a message in flight.
    pub(crate) fn content(&self, message: MessageId) -> Option<&Message<Command>> {
        let mut all = self.waiting.iter().chain(&self.held);
        all.find(|waiting| waiting.message == message).map(|waiting| &waiting.frame)
    }

    /// Returns the headings of all messages.
    pub(crate) fn headings(&self) -> impl Iterator<Item = Heading> {
        self.waiting.iter().chain(&self.held).map(|waiting| waiting.heading)
    }

    /// Returns the headings in the same order, to restore those of a queue that was saved.
    pub(crate) fn headings_mut(&mut self) -> impl Iterator<Item = &mut Heading> {
        self.waiting.iter_mut().chain(&mut self.held).map(|waiting| &mut waiting.heading)
    }

    /// Returns when the next message arrives.
    pub(crate) fn next(&self) -> Instant {
        self.waiting.front().map_or(Instant::NEVER, |waiting| waiting.deliver_at)
    }

    /// Removes and returns the next message if it is due.
    pub(crate) fn take_due(&mut self, now: Instant) -> Option<Due> {
        let Waiting { message, frame, bytes, heading, .. } =
            self.waiting.pop_front_if(|waiting| waiting.deliver_at <= now)?;
        let from = message.from;
        if let Some(waiting_bytes) = self.waiting_bytes.get_mut(&from) {
            *waiting_bytes = waiting_bytes.saturating_sub(bytes);
        }
        Some(Due { message, from, frame, heading, cut: self.cut.contains(&from) })
    }

    /// Returns the peers from which the incoming link is cut.
    pub(crate) fn cut(&self) -> impl Iterator<Item = NodeId> {
        self.cut.iter().copied()
    }

    /// Cuts or restores the link from a peer.
    pub(crate) fn set_cut(&mut self, peer: NodeId, cut: bool) {
        if cut {
            self.cut.insert(peer);
        } else {
            self.cut.remove(&peer);
        }
    }
}
