//! Messages in flight, as the nodes report them. The ring draws them.
//!
//! This list is short-lived: the recorder stores the whole history.

use std::collections::VecDeque;

use cluster::host::{DropReason, Fact, MessageAction, MessageId, MessageSummary};
use netem::Fate;
use raft_core::{Duration, Instant, NodeId, Term};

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
}

/// A message in flight.
#[derive(Clone, Copy, Debug)]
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

impl Flight {
    /// Reports whether it is a heartbeat. These are drawn small, because there are many.
    pub fn is_heartbeat(&self) -> bool {
        matches!(self.summary, MessageSummary::Heartbeat { .. })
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

    /// Returns a label of one or two words for the ring.
    pub fn label(&self) -> String {
        let held = if self.ends == Instant::NEVER { " held" } else { "" };
        self.summary.label() + held
    }
}

impl Flights {
    /// Updates the list from something that a node reported at `at`. Ignores facts that are not about messages.
    pub fn record(&mut self, at: Instant, fact: &Fact, is_up: impl Fn(NodeId) -> bool) {
        match fact {
            Fact::Sent {
                message,
                to,
                summary,
                fate,
            } => {
                // The flight time of a held message says nothing about the others.
                let mut others = self
                    .messages
                    .iter()
                    .rev()
                    .filter(|flight| flight.ends != Instant::NEVER);
                let usual = others.next().map_or(FLIGHT_DEFAULT, |last| last.ends.since(last.sent));
                let (ends, arrives) = match fate {
                    Fate::Arrives { at_us, .. } => (Instant(*at_us), is_up(*to)),
                    Fate::Lost | Fate::Cut => (at + usual, false),
                };
                self.insert(Flight {
                    id: *message,
                    to: *to,
                    sent: at,
                    due: ends,
                    ends,
                    arrives,
                    summary: *summary,
                });
            }
            Fact::Altered { message, surgery } => match (self.known(*message), surgery) {
                (Some(flight), MessageAction::Hold) => {
                    flight.ends = Instant::NEVER;
                    self.longest = Instant::NEVER.since(Instant(0));
                }
                (Some(flight), MessageAction::Release) => flight.ends = flight.due.max(at),
                (Some(flight), MessageAction::Deliver) => flight.ends = at,
                _ => {}
            },
            Fact::Dropped {
                message: Some(message),
                why: DropReason::Cut | DropReason::ByHand,
                ..
            } => {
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
        self.messages.insert(earlier.map_or(0, |place| place + 1), flight);
        if self.messages.len() > MESSAGES_MAX {
            self.messages.pop_front();
        }
    }

    /// Returns the messages that are in flight at `at` and will arrive, unless someone holds them.
    pub fn arriving(&self, at: Instant) -> impl Iterator<Item = &Flight> {
        self.between(at, at)
            .filter(move |flight| flight.arrives && flight.ends > at)
    }

    /// Describes how many messages were in flight at some time between `since` and `at`.
    pub fn counted(&self, since: Instant, at: Instant) -> String {
        let (mut messages, mut heartbeats) = (0, 0);
        for flight in self.between(since, at).filter(|flight| flight.ends > since) {
            if flight.is_heartbeat() {
                heartbeats += 1;
            } else {
                messages += 1;
            }
        }
        let some = |count: usize, what: &str| match count {
            0 => None,
            1 => Some(format!("1 {what}")),
            _ => Some(format!("{count} {what}s")),
        };
        let parts = [some(messages, "message"), some(heartbeats, "heartbeat")];
        match parts.into_iter().flatten().collect::<Vec<_>>() {
            none if none.is_empty() => "no messages in flight".to_owned(),
            parts => format!("{} in flight", parts.join(", ")),
        }
    }

    /// Marks all messages to `node` as lost, because it stopped at `at`.
    pub fn stopped(&mut self, node: NodeId, at: Instant) {
        for flight in self
            .messages
            .iter_mut()
            .filter(|flight| flight.to == node && flight.ends > at)
        {
            flight.arrives = false;
        }
    }

    /// Returns the messages that were in flight at some time between `from` and `until`, oldest first.
    pub fn between(&self, from: Instant, until: Instant) -> impl Iterator<Item = &Flight> {
        let earliest = from.0.saturating_sub(self.longest.0);
        let first = self.messages.partition_point(|flight| flight.sent.0 < earliest);
        let begun = self
            .messages
            .range(first..)
            .take_while(move |flight| flight.sent <= until);
        begun.filter(move |flight| flight.ends >= from)
    }
}
