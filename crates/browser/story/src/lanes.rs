//! What the folded timeline draws of a run: the roles of each node over time, and the messages that mattered.
//!
//! For the live run, the page collects this from the reports of the nodes, so the timeline needs no recorder.

use std::collections::VecDeque;

use node::protocol::MessageSummary;
use raft_core::{Duration, Instant, NodeId, Role, Term};
use serde::{Deserialize, Serialize};

use super::client_talks::ClientTalks;
use super::cluster::{Cluster, Node};
use super::flights::{Flight, Flights};
use super::message_words::{Meaning, meaning};

/// The most changes of one node, and the most messages. Beyond this, the oldest are dropped.
const CHANGES_MAX: usize = 1_000;
const MESSAGES_MAX: usize = 4_000;
/// An election that no episode tells yet may have begun this long ago.
const UNTOLD_MAX: Duration = Duration::from_millis(5_000);

/// How the lane of a node looks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Look {
    /// The node does not run.
    Down,
    /// It runs in this term.
    Runs(Term),
    /// It leads this term.
    Leads(Term),
}

/// The past of a run, in short.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub struct Lanes {
    /// For each node, its looks with the instants at which they began.
    changes: Vec<VecDeque<(Instant, Look)>>,
    /// In the order in which they were sent.
    messages: VecDeque<Flight>,
    /// The messages of a person's client.
    pub talks: ClientTalks,
}

impl Lanes {
    /// Stores how a node looks from this instant on, if that has changed.
    pub fn follow(&mut self, node: &Node, at: Instant) {
        let look = match node.role() {
            Some(Role::Leader) => Look::Leads(node.term()),
            Some(_) => Look::Runs(node.term()),
            None => Look::Down,
        };
        self.change(usize::from(node.id.0), at, look);
    }

    fn change(&mut self, position: usize, at: Instant, look: Look) {
        if self.changes.len() <= position {
            self.changes.resize_with(position + 1, VecDeque::new);
        }
        let changes = &mut self.changes[position];
        let (since, before) = changes.back().copied().unwrap_or((Instant(0), Look::Down));
        if look != before {
            changes.drain(..changes.len().saturating_sub(CHANGES_MAX - 1));
            changes.push_back((at.max(since), look));
        }
    }

    /// Reports whether a message belongs to an election. Each election becomes an episode, even if nobody caused it.
    pub fn elects(summary: &MessageSummary) -> bool {
        matches!(
            summary,
            MessageSummary::PreVote { .. }
                | MessageSummary::PreVoteAnswer { .. }
                | MessageSummary::RequestVote { .. }
                | MessageSummary::Vote { .. }
        )
    }

    /// Stores a message that has just been sent, if it matters.
    pub fn add(&mut self, flight: &Flight, cluster: &Cluster, read_since: Option<Instant>) {
        if matches!(meaning(flight, cluster, read_since), Meaning::Says(_)) {
            self.messages.drain(..self.messages.len().saturating_sub(MESSAGES_MAX - 1));
            let earlier = self.messages.partition_point(|known| known.sent <= flight.sent);
            self.messages.insert(earlier, *flight);
        }
    }

    /// If room is short, drops the messages that were sent after `told_until`, and that no further episode will show.
    /// Nodes without a majority ask for votes for ever.
    pub(crate) fn make_room_after(&mut self, told_until: Instant, now: Instant) {
        if self.messages.len() >= MESSAGES_MAX - 1 {
            let before = Instant(now.0.saturating_sub(UNTOLD_MAX.0));
            self.messages.retain(|flight| flight.sent <= told_until || flight.sent >= before);
        }
    }

    /// Gives the messages that are in flight at an instant their present fates. Drops those that a person holds.
    pub(crate) fn correct(&mut self, flights: &Flights, at: Instant) {
        for flight in flights.between(at, at) {
            let first = self.messages.partition_point(|known| known.sent < flight.sent);
            let mut then = (self.messages.range(first..)).take_while(|known| known.sent == flight.sent);
            match then.position(|known| known.id == flight.id) {
                Some(later) if flight.ends == Instant::NEVER => drop(self.messages.remove(first + later)),
                Some(later) => self.messages[first + later] = *flight,
                None => {}
            }
        }
    }

    /// Returns these lanes up to an instant, followed by those of another run.
    pub(crate) fn continued(&self, at: Instant, other: Lanes) -> Lanes {
        let mut lanes = self.clone();
        lanes.roll_back(at);
        lanes.messages.extend(other.messages.into_iter().filter(|flight| flight.sent >= at));
        lanes.talks = self.talks.continued(at, other.talks);
        for (position, changes) in other.changes.into_iter().enumerate() {
            for (since, look) in changes.into_iter().filter(|(since, _)| *since >= at) {
                lanes.change(position, since, look);
            }
        }
        lanes
    }

    /// Drops everything after this instant, and the client's messages, because its calls end.
    pub fn roll_back(&mut self, at: Instant) {
        self.talks = ClientTalks::default();
        self.messages.retain(|flight| flight.sent <= at);
        for changes in &mut self.changes {
            changes.retain(|(since, _)| *since <= at);
        }
    }

    /// Returns the looks of a node, each with its first and last instant.
    pub fn spans(&self, node: NodeId, now: Instant) -> impl Iterator<Item = (Instant, Instant, Look)> {
        let changes = self.changes.get(usize::from(node.0)).into_iter().flatten();
        let ends = changes.clone().skip(1).map(|(at, _)| *at).chain([now]);
        changes.zip(ends).map(|((since, look), until)| (*since, until, *look))
    }

    /// Returns when the first stored message from this instant on was sent.
    pub fn first_message(&self, from: Instant) -> Option<Instant> {
        let later = self.messages.partition_point(|flight| flight.sent < from);
        self.messages.get(later).map(|flight| flight.sent)
    }

    /// Adds the stored messages that were sent from `since` on, and were in flight `at` an instant. The recorder knows a
    /// message only from the moment at which its receiver had it, so it lacks the lost ones, and the late ones of a busy
    /// machine.
    pub fn complete(&self, flights: &mut Flights, since: Instant, at: Instant) {
        let sent = self.messages.partition_point(|flight| flight.sent <= at);
        for flight in self.messages.range(..sent).filter(|flight| flight.sent >= since && flight.ends > at) {
            if !flights.between(at, at).any(|known| known.id == flight.id) {
                flights.insert(*flight);
            }
        }
    }

    /// Returns the stored messages.
    pub fn messages(&self) -> impl Iterator<Item = &Flight> {
        self.messages.iter()
    }
}
