//! Messages in flight, as the nodes report them. The ring draws them.
//!
//! This list is short-lived: the recorder stores the whole history.

use std::collections::VecDeque;
use std::fmt::{self, Display, Formatter};

use netem::Fate;
use node::protocol::{Arriving, DropReason, MessageAction, MessageId, MessageSummary, NodeEvent};
use raft_core::{Duration, Instant, NodeId, Term};
use serde::{Deserialize, Serialize};

/// The most messages that are remembered.
pub const MESSAGES_MAX: usize = 4_096;
/// The flight time that is drawn for a lost message while no other message has arrived to compare it with.
const FLIGHT_DEFAULT: Duration = Duration::from_millis(10);

/// Messages in flight, ordered by the time at which they were sent.
#[derive(Debug, Default)]
pub struct Flights {
    messages: VecDeque<Flight>,
    /// The longest flight so far. A search by sending time starts this much earlier, so it misses no message.
    longest: Duration,
    /// The last instant at which a node may have sent messages that it never reported.
    pub(crate) unheard_until: Instant,
}

/// A message in flight.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub struct Flight {
    /// The identity of the message.
    pub id: MessageId,
    /// The receiver.
    pub to: NodeId,
    /// When it was sent.
    pub sent: Instant,
    /// When it was due to arrive, as decided when it was sent.
    pub due: Instant,
    /// When it arrives. [`Instant::NEVER`] while a person holds it. For a lost message, when it would have arrived.
    pub ends: Instant,
    /// Whether it will arrive.
    pub arrives: bool,
    /// Its content in short.
    pub summary: MessageSummary,
}

/// The claim that so many messages were in flight.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Traffic {
    /// The messages other than heartbeats.
    pub messages: usize,
    /// The heartbeats.
    pub heartbeats: usize,
    /// When.
    pub period: Period,
}

/// The time in which messages were counted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Period {
    /// The shown instant.
    Instant,
    /// The last second.
    Second,
    /// As much of the last second as the page remembers.
    PartOfSecond,
}

impl Traffic {
    fn of<'a>(flights: impl Iterator<Item = &'a Flight>, period: Period) -> Traffic {
        let (all, heartbeats) = flights
            .fold((0, 0), |(all, heartbeats), flight| (all + 1, heartbeats + usize::from(flight.is_heartbeat())));
        Traffic { messages: all - heartbeats, heartbeats, period }
    }
}

impl Display for Traffic {
    fn fmt(&self, f: &mut Formatter<'_>) -> fmt::Result {
        let some = |count: usize, what: &str| match count {
            0 => None,
            1 => Some(format!("1 {what}")),
            _ => Some(format!("{count} {what}s")),
        };
        let parts = match self.period {
            Period::Instant => [some(self.messages, "message"), some(self.heartbeats, "heartbeat")],
            // The line has no room for both numbers then.
            _ => [some(self.messages + self.heartbeats, "message"), None],
        };
        let parts = parts.into_iter().flatten().collect::<Vec<_>>().join(", ");
        match self.period {
            Period::Instant if parts.is_empty() => f.write_str("no messages in flight"),
            Period::Instant => write!(f, "{parts} in flight"),
            Period::Second if parts.is_empty() => f.write_str("no messages in the last second"),
            Period::Second => write!(f, "{parts} in the last second"),
            Period::PartOfSecond => write!(f, "more than {MESSAGES_MAX} messages in the last second"),
        }
    }
}

impl Flight {
    /// Returns a message that its receiver has, and that is not due yet.
    pub fn to(receiver: NodeId, arriving: &Arriving) -> Flight {
        Flight {
            id: arriving.message,
            to: receiver,
            sent: arriving.sent,
            due: arriving.arrives,
            ends: arriving.arrives,
            arrives: true,
            summary: arriving.summary,
        }
    }

    /// Reports whether it is a heartbeat. These are drawn small, because there are many.
    pub fn is_heartbeat(&self) -> bool {
        matches!(self.summary, MessageSummary::Heartbeat { .. })
    }

    /// Reports whether it waits until somebody releases it.
    pub fn is_held(&self) -> bool {
        self.arrives && self.ends == Instant::NEVER
    }

    /// Reports whether it is a reply.
    pub fn is_reply(&self) -> bool {
        !matches!(
            self.summary,
            MessageSummary::RequestVote { .. }
                | MessageSummary::Heartbeat { .. }
                | MessageSummary::Append { .. }
                | MessageSummary::PreVote { .. }
                | MessageSummary::TimeoutNow { .. }
                | MessageSummary::Rejoin { .. }
                | MessageSummary::Snapshot { .. }
        )
    }

    /// Returns the term of its sender.
    pub fn term(&self) -> Term {
        self.summary.term()
    }
}

impl Flights {
    /// Updates the list from something that a node reported at `at`. Ignores events that are not about messages.
    pub fn record(&mut self, at: Instant, event: &NodeEvent, is_up: impl Fn(NodeId) -> bool) {
        match event {
            NodeEvent::Sent { message, to, summary, fate } => {
                // The flight time of a held message says nothing about the others.
                let mut others = self.messages.iter().rev().filter(|flight| flight.ends != Instant::NEVER);
                let usual = others.next().map_or(FLIGHT_DEFAULT, |last| last.ends.since(last.sent));
                let (ends, arrives) = match fate {
                    Fate::Arrives { at_us, .. } => (Instant(*at_us), is_up(*to)),
                    Fate::Lost | Fate::Cut => (at + usual, false),
                };
                self.insert(Flight { id: *message, to: *to, sent: at, due: ends, ends, arrives, summary: *summary });
            }
            NodeEvent::Altered { message, action } => match (self.known(*message), action) {
                (Some(flight), MessageAction::Hold) => {
                    flight.ends = Instant::NEVER;
                    self.longest = Instant::NEVER.since(Instant(0));
                }
                (Some(flight), MessageAction::Release) => flight.ends = flight.due.max(at),
                (Some(flight), MessageAction::Deliver) => flight.ends = at,
                _ => {}
            },
            NodeEvent::Dropped { message: Some(message), why: DropReason::Cut | DropReason::ByHand, .. } => {
                if let Some(flight) = self.known(*message) {
                    (flight.ends, flight.arrives) = (at, false);
                }
            }
            _ => {}
        }
    }

    fn known(&mut self, message: MessageId) -> Option<&mut Flight> {
        self.messages.iter_mut().rev().find(|flight| flight.id == message)
    }

    /// Adds a message.
    pub fn insert(&mut self, flight: Flight) {
        self.longest = self.longest.max(flight.ends.since(flight.sent));
        // Reports of different nodes arrive interleaved and only slightly late, so the place is near the end.
        let earlier = self.messages.iter().rposition(|known| known.sent <= flight.sent);
        self.messages.insert(earlier.map_or(0, |position| position + 1), flight);
        if self.messages.len() > MESSAGES_MAX {
            let oldest = self.messages.iter().position(|flight| !flight.is_held());
            self.messages.remove(oldest.unwrap_or(0));
        }
    }

    /// Returns the messages that are in flight at `at` and will arrive, unless someone holds them.
    pub fn arriving(&self, at: Instant) -> impl Iterator<Item = &Flight> {
        self.between(at, at).filter(move |flight| flight.arrives && flight.ends > at)
    }

    /// Counts the messages that the ring shows at an instant at which time stands still.
    pub fn at(&self, at: Instant) -> Traffic {
        let drawn = self.between(at, at).filter(|flight| flight.ends > flight.sent);
        Traffic::of(drawn, Period::Instant)
    }

    /// Counts the messages of the second before an instant. While time runs, a count of one instant is outdated before
    /// anybody can read it.
    pub fn lately(&self, at: Instant) -> Traffic {
        let since = Instant(at.0.saturating_sub(Duration::from_millis(1_000).0));
        let period = if self.has_forgotten(since) { Period::PartOfSecond } else { Period::Second };
        Traffic::of(self.between(since, at), period)
    }

    /// Reports whether messages that were sent from an instant on may be missing from the list.
    pub(crate) fn has_forgotten(&self, since: Instant) -> bool {
        self.unheard_until > since || (self.messages.len() == MESSAGES_MAX && self.messages[0].sent > since)
    }

    /// Returns twice the flight time of the fastest message between two instants, rounded down to ten milliseconds.
    pub(crate) fn round_trip_ms(&self, from: Instant, until: Instant) -> Option<u64> {
        let arriving = self.between(from, until).filter(|flight| flight.arrives && flight.due != Instant::NEVER);
        arriving.map(|flight| flight.due.since(flight.sent).0 / 5_000 * 10).min()
    }

    /// Marks all messages to `node` as lost, because it stopped at `at`.
    pub fn stopped(&mut self, node: NodeId, at: Instant) {
        for flight in self.messages.iter_mut().filter(|flight| flight.to == node && flight.ends > at) {
            flight.arrives = false;
        }
    }

    /// Returns the messages that were in flight at some time between `from` and `until`, oldest first.
    pub fn between(&self, from: Instant, until: Instant) -> impl Iterator<Item = &Flight> {
        let earliest = from.0.saturating_sub(self.longest.0);
        let first = self.messages.partition_point(|flight| flight.sent.0 < earliest);
        let begun = self.messages.range(first..).take_while(move |flight| flight.sent <= until);
        begun.filter(move |flight| flight.ends >= from)
    }
}
