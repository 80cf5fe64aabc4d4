//! Finds the message that a sentence is about, so that a person can open it without catching it on the ring.

use node::protocol::MessageSummary;
use raft_core::Duration;
use story::flights::Flight;
use story::lanes::Lanes;
use story::{Claim, Sentence};

/// A message belongs to a sentence only if it leaves or arrives this close to its instant.
const NEAR: Duration = Duration::from_millis(1_000);

/// Returns the message that has caused what a sentence tells, or one that it says is sent.
pub fn message_of(sentence: &Sentence, lanes: &Lanes) -> Option<Flight> {
    let distance = |flight: &Flight| flight.sent.0.abs_diff(sentence.at.0).min(flight.ends.0.abs_diff(sentence.at.0));
    let near = lanes.messages().filter(|flight| distance(flight) <= NEAR.0 && is_meant(sentence, flight));
    near.min_by_key(|flight| (distance(flight), !flight.arrives)).copied()
}

fn is_meant(sentence: &Sentence, flight: &Flight) -> bool {
    use {Claim as C, MessageSummary as M};
    let (from, to, has_arrived) = (flight.id.from, flight.to, flight.arrives && flight.ends <= sentence.at);
    match (&sentence.claim, flight.summary) {
        (C::TimesOut { node, term: None, .. }, M::PreVote { .. }) => from == *node && flight.ends > sentence.at,
        (
            C::TimesOut { node, term: Some(term), .. } | C::Stands { node, term, .. } | C::Competes { node, term },
            M::RequestVote { .. },
        ) => (from, flight.term()) == (*node, *term),
        (C::Written { leader, index, .. } | C::CannotCommit { leader, index, .. }, M::Append { first, last, .. }) => {
            from == *leader && (first..=last).contains(index)
        }
        (C::HandsOver { from: leader, .. }, M::TimeoutNow { .. }) => from == *leader,
        (C::LogEnds { node, .. } | C::Differs { node, .. }, M::Refused { .. }) => from == *node,
        _ if !has_arrived => false,
        (C::Refuses { voter, candidate, .. }, M::RequestVote { .. } | M::PreVote { .. }) => {
            (from, to) == (*candidate, *voter)
        }
        (C::Wins { leader, term, .. }, M::Vote { granted: true, .. }) => (to, flight.term()) == (*leader, *term),
        (C::Committed { leader, index, .. } | C::Commits { leader, index, .. }, M::Matched { match_index, .. }) => {
            to == *leader && match_index >= *index
        }
        (C::GoesBack { leader, node, .. }, M::Refused { .. }) => (from, to) == (*node, *leader),
        (C::Confirmed { leader }, M::Matched { .. }) => to == *leader,
        (C::StepsDown { node, newer: Some(term) }, _) => (to, flight.term()) == (*node, *term),
        (C::Follows { node, leader }, M::Append { .. } | M::Heartbeat { .. }) => (from, to) == (*leader, *node),
        (C::Drops { node, .. } | C::Copies { node, .. } | C::Overwrites { node, .. }, M::Append { .. })
        | (C::GetsSnapshot { node, .. }, M::Snapshot { done: true, .. }) => to == *node,
        (C::CaughtUp { nodes, .. }, M::Append { .. }) => nodes.contains(&to),
        _ => false,
    }
}
