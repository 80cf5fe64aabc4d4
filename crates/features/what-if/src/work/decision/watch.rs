//! Recognizes the outcome in a future.

use std::collections::BTreeMap;

use ftqueue::{Operation, Write};
use node::Node;
use node::protocol::NodeEvent;
use raft_core::{Event, Instant, LogIndex, NodeId, Term};
use sim::World;
use sim::check::{LostWrite, is_write_lost};

use super::outcome::{Goal, write_of};

/// Follows one future. Call [`Watch::look`] after each of its steps; a second look at the same step does no harm.
pub(super) struct Watch<'a> {
    goal: &'a Goal,
    /// For each node: its boot, and the index and term of its last entry with the push that may be overwritten.
    holders: BTreeMap<NodeId, (u32, Option<(LogIndex, Term)>)>,
}

impl<'a> Watch<'a> {
    pub(super) fn new(goal: &'a Goal, world: &World) -> Watch<'a> {
        let holders = BTreeMap::new();
        let mut watch = Watch { goal, holders };
        if let Goal::Overwritten(write) = goal {
            for node in world.nodes() {
                watch.has_removed(node, write, &[]);
            }
        }
        watch
    }

    /// Returns whether the future has the outcome, if the last step has settled that. A simulation ends if it
    /// `is_violated`.
    pub(super) fn look(&mut self, world: &World, is_violated: bool) -> Option<bool> {
        let known = world.touched().and_then(|id| self.look_at(world, id));
        known.or(is_violated.then_some(matches!(self.goal, Goal::Breaks(_))))
    }

    fn look_at(&mut self, world: &World, id: NodeId) -> Option<bool> {
        match self.goal {
            Goal::Wins { .. } => world.node_events().iter().find_map(|(_, event)| wins(self.goal, id, event)),
            Goal::Overwritten(write) => {
                let node = world.nodes().find(|node| node.view().id == id)?;
                self.has_removed(node, write, world.node_events()).then_some(true)
            }
            Goal::Lost(_) | Goal::Breaks(_) => None,
        }
    }

    /// Reports whether a node had an entry with the write at the last look, and has removed it since.
    fn has_removed(&mut self, node: &Node, write: &Write, events: &[(Instant, NodeEvent)]) -> bool {
        let view = node.view();
        let boot = node.boot_number();
        let last_from = |first: LogIndex| {
            (first.0..=view.last_index().0).rev().map(LogIndex).find_map(|index| {
                let entry = view.entry(index)?;
                (write_of(entry) == Some(write)).then_some((index, entry.term))
            })
        };
        let Some((_, held)) = self.holders.get_mut(&view.id).filter(|(known, _)| *known == boot) else {
            self.holders.insert(view.id, (boot, last_from(view.snapshot_index())));
            return false;
        };
        let is_gone = |(index, term): (LogIndex, Term)| {
            index > view.snapshot_index() && view.entry(index).is_none_or(|entry| entry.term != term)
        };
        let has_removed = held.is_some_and(is_gone);
        for (_, event) in events {
            if let NodeEvent::Raft(Event::Appended { first, .. }) = event {
                *held = last_from(*first).or(*held);
            }
        }
        has_removed
    }
}

/// Returns whether the goal's node wins its election, if this event of the node `id` settles that.
pub(super) fn wins(goal: &Goal, id: NodeId, event: &NodeEvent) -> Option<bool> {
    let (Goal::Wins { node, term, previous }, NodeEvent::Raft(Event::BecameLeader { term: won, .. })) = (goal, event)
    else {
        return None;
    };
    // Without some rules, the node can win a term that has had a leader.
    (won > previous || (id == *node && won >= term)).then_some(id == *node)
}

/// Reports whether a future that began at `began` has answered the write, or the run had by then, and whether it is
/// lost now.
pub(super) fn has_lost(world: &World, began: Instant, lost: &LostWrite) -> bool {
    let running: Vec<&Node> = world.nodes().collect();
    if lost.answered <= began {
        return is_write_lost(&running, lost.key, &lost.write);
    }
    // The future's client may send it in another session.
    let operation = Operation::Write(lost.write.clone());
    let calls = world.history().calls().iter();
    let answered = calls
        .filter(|call| call.operation == operation && call.returned.is_some_and(|returned| returned.result.is_ok()));
    (answered.filter_map(|call| call.key)).any(|key| is_write_lost(&running, key, &lost.write))
}
