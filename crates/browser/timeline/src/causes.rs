//! Finds causes and effects: the causal past and future of an event, the acknowledgements behind a commit, and the life of a log entry.

use std::collections::BTreeMap;

use node::protocol::MessageSummary;
use raft_core::{Instant, LogIndex, NodeId, Role};
use trace::NonVoter;

use crate::event_index::{EventIndex, Flight, FlightEnd, Mark, MarkKind};

/// How far a cone reaches in both directions, in microseconds. Beyond this, everything is related to everything.
const REACH_US: u64 = 2_000_000;
/// The most messages that are examined in each direction.
const LOOKED_AT_MAX: usize = 20_000;

/// The causal past and future of an event: on each node, everything until one instant, and everything from another one on.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Cone {
    past: BTreeMap<NodeId, Instant>,
    future: BTreeMap<NodeId, Instant>,
}

impl Cone {
    /// Returns the cone of an event on `node` at `past`. For a message, the past ends with its sending, and the future
    /// begins with its arrival at `to`.
    pub fn of(event_index: &EventIndex, (node, past): (NodeId, Instant), (to, future): (NodeId, Instant)) -> Cone {
        let mut cone = Cone::default();
        cone.past.insert(node, past);
        cone.future.insert(to, future);
        let lists = [&event_index.informative, &event_index.routine];
        // A node that receives a message from inside the future belongs to it from then on. One pass in the order of sending is enough.
        let mut after: Vec<Flight> = Vec::new();
        let mut before: Vec<Flight> = Vec::new();
        for list in lists {
            let window = event_index.window(list, future, Instant(future.0 + REACH_US));
            after.extend(list.range(window).take(LOOKED_AT_MAX));
            let window = event_index.window(list, Instant(past.0.saturating_sub(REACH_US)), past);
            before.extend(list.range(window).rev().take(LOOKED_AT_MAX));
        }
        let arrives = |flight: &&Flight| flight.end == FlightEnd::Arrives;
        after.sort_by_key(|flight| flight.sent);
        for flight in after.iter().filter(arrives) {
            if cone.future.get(&flight.id.from).is_some_and(|from| *from <= flight.sent) {
                let known = cone.future.entry(flight.to).or_insert(flight.ends);
                *known = (*known).min(flight.ends);
            }
        }
        before.sort_by_key(|flight| std::cmp::Reverse(flight.ends));
        for flight in before.iter().filter(arrives) {
            if cone.past.get(&flight.to).is_some_and(|until| flight.ends <= *until) {
                let known = cone.past.entry(flight.id.from).or_insert(flight.sent);
                *known = (*known).max(flight.sent);
            }
        }
        cone
    }

    /// Reports whether an event on a node at an instant is in the past or in the future.
    pub fn has(&self, node: NodeId, at: Instant) -> bool {
        self.past.get(&node).is_some_and(|until| at <= *until) || self.future.get(&node).is_some_and(|from| at >= *from)
    }

    /// Reports whether a message is in the past or in the future.
    pub fn has_flight(&self, flight: &Flight) -> bool {
        let led = self.past.get(&flight.to).is_some_and(|until| flight.ends <= *until);
        let followed = self.future.get(&flight.id.from).is_some_and(|from| flight.sent >= *from);
        led || followed
    }

    /// Returns the instant until which everything on a node is in the past.
    pub fn past(&self, node: NodeId) -> Option<Instant> {
        self.past.get(&node).copied()
    }

    /// Returns the instant from which everything on a node is in the future.
    pub fn future(&self, node: NodeId) -> Option<Instant> {
        self.future.get(&node).copied()
    }
}

/// Returns the voters that a leader counted for a commit. The commit itself can put another configuration in force.
fn voters_of<'a>(event_index: &'a EventIndex, commit: &Mark) -> &'a [NodeId] {
    event_index.voters(commit.node, Instant(commit.at.0.saturating_sub(1)))
}

/// Returns the acknowledgements that let a leader commit: for each other voter, the first one that covers the entry and arrived in time.
pub fn quorum(event_index: &EventIndex, commit: &Mark) -> Vec<Flight> {
    let MarkKind::Committed { to } = commit.kind else {
        return Vec::new();
    };
    // The leader may step down at the instant of the commit.
    let mut spans = event_index.spans(commit.node, commit.at, commit.at);
    let Some(reign) = spans.find(|span| span.role == Role::Leader) else {
        return Vec::new();
    };
    // A commit can wait for its last acknowledgement for any time. If the first one was lost, a routine one counts.
    let latest_first = [&event_index.informative, &event_index.routine].into_iter().flat_map(|list| {
        let sent = list.before(reign.from.min(commit.at))..list.until(commit.at);
        list.range(sent).rev().take(LOOKED_AT_MAX)
    });
    let voters = voters_of(event_index, commit);
    let mut first: BTreeMap<NodeId, Flight> = BTreeMap::new();
    for flight in latest_first {
        let covers = flight.summary.term() == reign.term
            && matches!(flight.summary, MessageSummary::Matched { match_index, .. } if match_index >= to);
        let counted = flight.to == commit.node && flight.end == FlightEnd::Arrives && flight.ends <= commit.at;
        let was_rejoining = || {
            event_index
                .span_at(flight.id.from, flight.sent)
                .is_some_and(|span| span.non_voter == Some(NonVoter::Rejoining))
        };
        if covers && counted && voters.contains(&flight.id.from) && !was_rejoining() {
            let known = first.entry(flight.id.from).or_insert(flight);
            if flight.ends < known.ends {
                *known = flight;
            }
        }
    }
    first.into_values().collect()
}

/// Returns the events of an entry on each node, by time: appended, flushed, committed, learned to be committed, removed.
pub fn life(event_index: &EventIndex, index: LogIndex) -> Vec<Mark> {
    let mut life = Vec::new();
    for &node in event_index.members() {
        let mut unsynced = false;
        let mut is_known = false;
        let all = event_index.fine.iter().chain(event_index.commits.iter()).chain(event_index.rare.iter());
        let mut marks: Vec<Mark> = all.filter(|mark| mark.node == node).collect();
        marks.sort_by_key(|mark| mark.at);
        for mark in marks {
            match mark.kind {
                MarkKind::Appended { first, last } if (first..=last).contains(&index) => {
                    (unsynced, is_known) = (true, false);
                    life.push(mark);
                }
                MarkKind::Synced { .. } if unsynced => {
                    unsynced = false;
                    life.push(mark);
                }
                MarkKind::Committed { to } | MarkKind::Learned { to } if to >= index && !is_known => {
                    is_known = true;
                    life.push(mark);
                }
                MarkKind::Truncated { from } if from <= index => {
                    unsynced = false;
                    life.push(mark);
                }
                _ => {}
            }
        }
    }
    life.sort_by_key(|mark| mark.at);
    life
}
