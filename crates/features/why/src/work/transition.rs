//! A core before and after one input. Both are copies, so the run stays as it is.

use causes::past::{Past, Step};
use ftqueue::Command;
use node::protocol::NodeEvent;
use node::{Node, Replica, codec};
use raft_core::{Event, Input, Instant, Message, NodeId, Outbox, Raft};

/// The core of a node.
pub(super) type Core = Raft<Replica>;

/// What one input has made of a core.
pub(super) struct Transition {
    pub(super) at: Instant,
    pub(super) before: Core,
    pub(super) after: Core,
    /// The input with its sender, if it is a message.
    pub(super) message: Option<(NodeId, Message<Command>)>,
    pub(super) events: Vec<Event>,
    /// Whether a person has ended the timer.
    pub(super) is_by_hand: bool,
    /// Whether an earlier input of the same instant has raised the term.
    pub(super) is_term_new: bool,
}

/// Returns a core that behaves exactly like this one.
pub(super) fn copy(core: &Core) -> Option<Core> {
    let mut copy: Core = codec::decode(&codec::encode(core)).ok()?;
    copy.set_revision(core.revision());
    if !core.edits().is_empty() {
        copy.set_edits(core.edits().clone());
    }
    Some(copy)
}

impl Transition {
    /// Gives a message to a copy of a core.
    pub(super) fn by_message(
        before: Core,
        now: Instant,
        from: NodeId,
        message: Message<Command>,
    ) -> Option<Transition> {
        let mut after = copy(&before)?;
        let mut out = Outbox::default();
        after.take(now, Input::Receive { from, message: message.clone() }, &mut out);
        Some(Transition {
            at: now,
            before,
            after,
            message: Some((from, message)),
            events: out.events,
            is_by_hand: false,
            is_term_new: false,
        })
    }

    /// Returns the part of a recorded step that has the event at a position. `start` is the node before the step.
    pub(super) fn recorded(past: &Past, start: &Node, step: &Step, position: usize) -> Option<Transition> {
        let part = Transition::part_of_step(start, step, position)?;
        let earlier = past.node_at(part.just_before());
        let is_term_new = earlier.is_some_and(|node| node.view().term != part.before.view().term);
        Some(Transition { is_term_new, ..part })
    }

    /// One step can deliver several messages. If two candidates ask at once, the second finds that the vote is given.
    /// So the copy gets the earlier messages first.
    fn part_of_step(start: &Node, step: &Step, position: usize) -> Option<Transition> {
        let mut before = copy(start.core())?;
        let trigger = step.trigger(position + 1);
        for event in &step.events[..=position] {
            if let NodeEvent::Received { message: id } = event {
                let from = id.from;
                let message = start.arriving_message(*id)?.clone();
                // A duplicate has the same id, so only the place in the list tells the two apart.
                if trigger.is_some_and(|trigger| std::ptr::eq(trigger, event)) {
                    return Transition::by_message(before, step.at(), from, message);
                }
                before.take(step.at(), Input::Receive { from, message }, &mut Outbox::default());
            }
        }
        let events = step.events.iter().filter_map(|event| match event {
            NodeEvent::Raft(event) => Some(event.clone()),
            _ => None,
        });
        Some(Transition {
            at: step.at(),
            before,
            after: copy(step.node.core())?,
            message: None,
            events: events.collect(),
            is_by_hand: step.is_by_hand,
            is_term_new: false,
        })
    }

    /// Returns the last instant before this one.
    pub(super) fn just_before(&self) -> Instant {
        Instant(self.at.0.saturating_sub(1))
    }

    /// Returns the node.
    pub(super) fn id(&self) -> NodeId {
        self.before.config().id
    }
}
