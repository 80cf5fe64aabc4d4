//! Messages in flight, each with the data that a format needs at its arrival: a vector clock, or the ends of an arrow.

use std::collections::{BTreeMap, BTreeSet};

use netem::Fate;
use node::protocol::{DropReason, MessageAction, MessageId, NodeEvent};
use raft_core::{Instant, NodeId};

/// The most overdue messages that are remembered. More can only wait for a node that is down or paused for minutes.
const OVERDUE_MAX: usize = 100_000;

/// The messages that may still arrive, each with its data. A message is dropped when
///
/// - its last copy has arrived,
/// - its receiver crashes after the time of arrival, or
/// - more than [`OVERDUE_MAX`] messages are overdue, and it is the one that is overdue for longest.
#[derive(Debug)]
pub(super) struct InFlight<T> {
    messages: BTreeMap<MessageId, Travelling<T>>,
    /// By the arrival of the last copy; [`Instant::NEVER`] while a person holds the message.
    by_arrival: BTreeSet<(Instant, MessageId)>,
    overdue_max: usize,
}

#[derive(Debug)]
struct Travelling<T> {
    to: NodeId,
    arrives: Instant,
    copies: u32,
    carried: T,
}

/// A message that will not arrive any more.
#[derive(Debug)]
pub(super) struct Missed<T> {
    /// The message.
    pub(super) message: MessageId,
    /// Its receiver.
    pub(super) to: NodeId,
    /// The time at which it should have arrived.
    pub(super) arrives: Instant,
    /// Its data.
    pub(super) carried: T,
}

impl<T: Clone> InFlight<T> {
    pub(super) fn new() -> InFlight<T> {
        InFlight { messages: BTreeMap::new(), by_arrival: BTreeSet::new(), overdue_max: OVERDUE_MAX }
    }

    /// Adds a message that is sent, unless its link loses it.
    pub(super) fn send(&mut self, message: MessageId, to: NodeId, fate: Fate, carried: T) {
        let Fate::Arrives { at_us, again_at_us } = fate else {
            return;
        };
        let arrives = Instant(again_at_us.unwrap_or(at_us).max(at_us));
        let travelling = Travelling { to, arrives, copies: 1 + u32::from(again_at_us.is_some()), carried };
        self.by_arrival.insert((arrives, message));
        if let Some(before) = self.messages.insert(message, travelling)
            && before.arrives != arrives
        {
            self.by_arrival.remove(&(before.arrives, message));
        }
    }

    /// Notes the arrival of a copy. Returns the data of the message, if its sending was seen.
    pub(super) fn arrive(&mut self, message: MessageId) -> Option<T> {
        let travelling = self.messages.get_mut(&message)?;
        if travelling.copies > 1 {
            travelling.copies -= 1;
            return Some(travelling.carried.clone());
        }
        self.forget(message).map(|missed| missed.carried)
    }

    /// Returns the data of a message.
    pub(super) fn carried(&mut self, message: MessageId) -> Option<&mut T> {
        self.messages.get_mut(&message).map(|travelling| &mut travelling.carried)
    }

    /// Notes that a person held, released, duplicated, dropped or delivered a message.
    pub(super) fn alter(&mut self, message: MessageId, action: MessageAction, at: Instant) {
        let Some(travelling) = self.messages.get_mut(&message) else {
            return;
        };
        let before = travelling.arrives;
        match action {
            MessageAction::Hold => travelling.arrives = Instant::NEVER,
            MessageAction::Release if before == Instant::NEVER => travelling.arrives = at,
            MessageAction::Duplicate => travelling.copies += 1,
            // A drop is reported by another event. A released or delivered message arrives at once.
            MessageAction::Drop | MessageAction::Deliver | MessageAction::Release => {}
        }
        if travelling.arrives != before {
            let after = travelling.arrives;
            self.by_arrival.remove(&(before, message));
            self.by_arrival.insert((after, message));
        }
    }

    /// Notes that a node crashed. Returns the messages that were waiting or held for it, by their time of arrival.
    pub(super) fn crash(&mut self, node: NodeId, at: Instant) -> Vec<Missed<T>> {
        // A message that arrives at this very instant may find the node running again.
        let overdue = self.by_arrival.range(..(at, MESSAGE_MIN));
        let held = self.by_arrival.range((Instant::NEVER, MESSAGE_MIN)..);
        let gone: Vec<MessageId> = overdue
            .chain(held)
            .map(|(_, message)| *message)
            .filter(|message| self.messages[message].to == node)
            .collect();
        gone.into_iter().filter_map(|message| self.forget(message)).collect()
    }

    /// Drops the message that is overdue for longest, if there are too many, and returns it.
    pub(super) fn trim(&mut self, now: Instant) -> Option<Missed<T>> {
        if self.messages.len() <= self.overdue_max {
            return None;
        }
        let (arrives, message) = *self.by_arrival.first()?;
        // Messages that are not overdue are kept, however many there are: links have limits of their own.
        if arrives >= now {
            return None;
        }
        self.forget(message)
    }

    /// Returns all remaining messages, by their time of arrival.
    pub(super) fn drain(&mut self) -> Vec<Missed<T>> {
        let left: Vec<MessageId> = self.by_arrival.iter().map(|(_, message)| *message).collect();
        left.into_iter().filter_map(|message| self.forget(message)).collect()
    }

    fn forget(&mut self, message: MessageId) -> Option<Missed<T>> {
        let Travelling { to, arrives, carried, .. } = self.messages.remove(&message)?;
        self.by_arrival.remove(&(arrives, message));
        Some(Missed { message, to, arrives, carried })
    }
}

const MESSAGE_MIN: MessageId = MessageId { from: NodeId(0), boot: 0, number: 0 };

/// Returns the message whose arrival at its receiver's host this event reports.
pub(super) fn received_message(event: &NodeEvent) -> Option<MessageId> {
    match event {
        NodeEvent::Received { message } => Some(*message),
        // Another message came under this one's name.
        NodeEvent::Dropped { why: DropReason::WrongSender { .. }, .. } => None,
        NodeEvent::Dropped { message, .. } => *message,
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const NODE: NodeId = NodeId(2);

    fn message(number: u64) -> MessageId {
        MessageId { from: NodeId(1), boot: 1, number }
    }

    fn arrives(at_us: u64) -> Fate {
        Fate::Arrives { at_us, again_at_us: None }
    }

    #[test]
    fn messages_that_have_arrived_are_dropped() {
        let mut in_flight = InFlight::new();
        for number in 0..1_000_000 {
            in_flight.send(message(number), NODE, arrives(number + 5), number);
            if number >= 3 {
                assert_eq!(in_flight.arrive(message(number - 3)), Some(number - 3));
            }
        }
        assert_eq!((in_flight.messages.len(), in_flight.by_arrival.len()), (3, 3));
    }

    #[test]
    fn a_message_that_arrives_twice_is_known_twice() {
        let mut in_flight = InFlight::new();
        let twice = Fate::Arrives { at_us: 5, again_at_us: Some(9) };
        in_flight.send(message(1), NODE, twice, 'a');
        in_flight.send(message(2), NODE, arrives(5), 'b');
        in_flight.alter(message(2), MessageAction::Duplicate, Instant(1));
        for number in [1, 2] {
            assert!(in_flight.arrive(message(number)).is_some() && in_flight.arrive(message(number)).is_some());
            assert_eq!(in_flight.arrive(message(number)), None);
        }
    }

    #[test]
    fn lost_messages_are_not_in_flight() {
        let mut in_flight = InFlight::new();
        in_flight.send(message(1), NODE, Fate::Lost, ());
        in_flight.send(message(2), NODE, Fate::Cut, ());
        assert_eq!(in_flight.messages.len(), 0);
    }

    #[test]
    fn a_crash_drops_waiting_messages_but_no_later_ones() {
        let mut in_flight = InFlight::new();
        in_flight.send(message(1), NODE, arrives(10), ());
        in_flight.send(message(2), NodeId(3), arrives(10), ());
        in_flight.send(message(3), NODE, arrives(100), ());
        in_flight.send(message(4), NODE, arrives(20), ());
        in_flight.alter(message(4), MessageAction::Hold, Instant(5));
        let gone: Vec<u64> = in_flight.crash(NODE, Instant(50)).iter().map(|missed| missed.message.number).collect();
        assert_eq!(gone, [1, 4]);
        assert!(in_flight.arrive(message(2)).is_some() && in_flight.arrive(message(3)).is_some());
    }

    #[test]
    fn the_limit_drops_the_longest_overdue_message_and_none_that_may_arrive_in_time() {
        let mut in_flight = InFlight::new();
        in_flight.overdue_max = 2;
        // The message with the lowest name is the last to arrive.
        in_flight.send(message(1), NODE, arrives(1_000), ());
        in_flight.send(message(2), NODE, arrives(30), ());
        in_flight.send(message(3), NODE, arrives(20), ());
        assert_eq!(in_flight.trim(Instant(100)).map(|missed| missed.message), Some(message(3)));
        assert!(in_flight.trim(Instant(100)).is_none());
        in_flight.send(message(4), NODE, arrives(1_000), ());
        in_flight.send(message(5), NODE, arrives(1_000), ());
        assert_eq!(in_flight.trim(Instant(100)).map(|missed| missed.message), Some(message(2)));
        assert!(in_flight.trim(Instant(100)).is_none(), "the others are not overdue");
    }
}
