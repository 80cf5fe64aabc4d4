//! Replays one node from a stored state to the next.

use std::collections::VecDeque;

use node::protocol::NodeEvent;
use node::record::Step;
use node::{Node, NodeOutbox};
use raft_core::Instant;

use super::{Incarnation, apply};

/// A stored state of a node, and the node's steps up to the next one.
#[derive(Clone, Copy, Debug)]
pub struct Stretch<'a> {
    incarnation: &'a Incarnation,
    /// The position of the state.
    state: usize,
}

impl<'a> Stretch<'a> {
    pub(super) fn new(incarnation: &'a Incarnation, state: usize) -> Stretch<'a> {
        Stretch { incarnation, state }
    }

    /// Returns the instant of the state.
    pub fn at(&self) -> Instant {
        self.incarnation.states[self.state].at
    }

    /// Reports whether the node starts here, or its recording does.
    pub fn is_first(&self) -> bool {
        self.state == 0
    }

    /// Returns the instant at which the node stopped, if it has.
    pub fn stopped(&self) -> Option<Instant> {
        self.incarnation.ended
    }

    /// Loads the state. Returns `None` if it cannot be decoded.
    pub fn replay(&self) -> Option<StretchReplay<'a>> {
        let Incarnation { states, segments, done, .. } = self.incarnation;
        let state = &states[self.state];
        Some(StretchReplay {
            incarnation: self.incarnation,
            node: Node::load(&state.chunks.bytes()).ok()?,
            done: state.after,
            end: states.get(self.state + 1).map_or(*done, |next| next.after),
            segment: segments.partition_point(|segment| segment.first + segment.count <= state.after),
            decoded: VecDeque::new(),
            outbox: NodeOutbox::default(),
            events: Vec::new(),
        })
    }
}

/// A node within a [`Stretch`]. Call [`StretchReplay::advance`] for each step, and look at the node and its events in between.
#[derive(Debug)]
pub struct StretchReplay<'a> {
    incarnation: &'a Incarnation,
    node: Node,
    /// The number of the next step within the incarnation, and that of the first step of the next stretch.
    done: usize,
    end: usize,
    /// The position of the next segment to decode.
    segment: usize,
    decoded: VecDeque<Step>,
    outbox: NodeOutbox,
    events: Vec<(Instant, NodeEvent)>,
}

impl StretchReplay<'_> {
    /// Returns the next step, unless the stretch has ended.
    pub fn next_step(&mut self) -> Option<&Step> {
        while self.decoded.is_empty() && self.done < self.end {
            let segment = self.incarnation.segments.get(self.segment)?;
            self.segment += 1;
            let replayed = self.done.saturating_sub(segment.first);
            self.decoded.extend(segment.steps().into_iter().skip(replayed));
        }
        self.decoded.front().filter(|_| self.done < self.end)
    }

    /// Carries out the next step, unless it is later than `until`. Returns whether it did.
    pub fn advance(&mut self, until: Instant) -> bool {
        let is_due = self.next_step().is_some_and(|step| step.at() <= Some(until));
        let Some(step) = self.decoded.pop_front_if(|_| is_due) else {
            return false;
        };
        apply(&mut self.node, step, &mut self.outbox);
        self.outbox.clear();
        self.events.clear();
        self.node.take_events(&mut self.events);
        self.done += 1;
        true
    }

    /// Returns the node after the last step.
    pub fn node(&self) -> &Node {
        &self.node
    }

    /// Returns what the node reported in the last step.
    pub fn events(&self) -> impl DoubleEndedIterator<Item = &NodeEvent> {
        self.events.iter().map(|(_, event)| event)
    }

    /// Ends the replay, and returns the node after the last step.
    pub fn into_node(self) -> Node {
        self.node
    }
}
