//! Reports what happens in a world: the inputs of its nodes, for a recorder, and events, for observers.

use netem::Fate;
use node::protocol::NodeEvent;
use node::{Node, NodeOutbox};
use raft_core::{NodeId, Role};
use trace::tape::{NodeSegment, Origin, TapeSegment};
use trace::{NodeState, RunEvent, RunEventKind};

use super::World;

impl World<'_> {
    /// Starts to record all node inputs, until [`World::take_segments`]. Call it before anything happens.
    pub fn record_inputs(&mut self) {
        self.segments = Some(Vec::new());
        for position in 0..self.slots.len() {
            self.record_state(position);
        }
    }

    /// Records the present state of a member, running or not.
    pub(super) fn record_state(&mut self, position: usize) {
        let Some(node) = &mut self.slots[position].node else {
            return self.record_disk(position);
        };
        let origin = Origin::State(node.save());
        node.record();
        self.record_segment(position, TapeSegment::Began { origin, at: self.now });
    }

    /// Returns the node inputs since the last call.
    pub fn take_segments(&mut self) -> Vec<NodeSegment> {
        for position in 0..self.slots.len() {
            self.record_steps(position);
        }
        self.segments.as_mut().map(std::mem::take).unwrap_or_default()
    }

    /// Returns the events since the last call, if the world is watched.
    pub fn take_events(&mut self) -> impl Iterator<Item = RunEvent> {
        self.reported.iter_mut().flat_map(|reported| reported.drain(..))
    }

    pub(super) fn record_segment(&mut self, position: usize, segment: TapeSegment) {
        let slot = &self.slots[position];
        if let Some(segments) = &mut self.segments {
            segments.push(NodeSegment { node: slot.id, boot: slot.boot, segment });
        }
    }

    pub(super) fn record_steps(&mut self, position: usize) {
        let steps = self.slots[position].node.as_mut().map(Node::take_steps);
        if let Some(steps) = steps.filter(|steps| !steps.is_empty()) {
            self.record_segment(position, TapeSegment::Steps(steps));
        }
    }

    /// Records the contents of the disk of a member that is down.
    pub(super) fn record_disk(&mut self, position: usize) {
        let slot = &self.slots[position];
        if self.segments.is_none() || slot.node.is_some() || slot.lost {
            return;
        }
        let disk = slot.restored_disk.as_ref().unwrap_or(&slot.disk);
        let config = self.config(slot.id, slot.boot);
        let booted = Node::boot(config, disk.files(), self.now, &mut NodeOutbox::default());
        // With a damaged log, no node starts until a person empties the disk.
        let starts_as = booted.ok().map(|(mut node, _)| {
            self.edit(&mut node, &mut NodeOutbox::default());
            node.save()
        });
        self.record_segment(position, TapeSegment::Down { at: self.now, starts_as });
    }

    pub(super) fn report(&mut self, what: impl FnOnce() -> RunEventKind) {
        if let Some(reported) = &mut self.reported {
            reported.push(RunEvent { at: self.now, what: what() });
        }
    }

    /// Reports an event of a node, unless a recorder derives those from the inputs.
    pub(super) fn report_node(&mut self, what: impl FnOnce() -> RunEventKind) {
        if self.reports_nodes {
            self.report(what);
        }
    }

    /// Reports how a node that starts differs from what it was, if changes are reported.
    pub(super) fn report_start_change(&mut self, started: &Node) {
        let node = started.view().id;
        let change = self.node_watch.as_mut().and_then(|watch| watch.changes(started));
        if let Some(change) = change {
            self.report(|| RunEventKind::Changed { node, change });
        }
    }

    /// Reports what a node reported about itself. The world decided the fate of each message that passed the node's own
    /// links; messages that were not sent are lost.
    pub(super) fn report_events(&mut self, node: NodeId) {
        let Some(reported) = self.reported.as_mut().filter(|_| self.reports_nodes) else {
            return self.fates.clear();
        };
        if let Some(watch) = &mut self.node_watch
            && let Some(running) = &self.slots[super::position(node)].node
            && let Some(change) = watch.changes(running)
        {
            let what = RunEventKind::Changed { node, change };
            reported.push(RunEvent { at: self.now, what });
        }
        let mut fates = self.fates.drain(..);
        for (at, event) in &mut self.node_events {
            if let NodeEvent::Sent { fate, .. } = event
                && let Fate::Arrives { at_us: due_us, again_at_us } = *fate
            {
                *fate = fates.next().unwrap_or(Fate::Lost);
                // The node's own link can delay it, too.
                if let Fate::Arrives { at_us, .. } = fate {
                    *at_us = due_us.max(*at_us);
                }
                // A message that the node's own link duplicated was sent twice.
                again_at_us.and_then(|_| fates.next());
            }
            reported.push(RunEvent { at: *at, what: RunEventKind::Reported { node, event: event.clone() } });
        }
        let running = self.slots.iter().filter(|slot| self.reports_states && slot.id == node);
        for view in running.flat_map(|slot| &slot.node).map(Node::view) {
            let state = NodeState {
                term: view.term,
                voted_for: view.is_rejoining.then_some(NodeId::NOBODY).or(view.voted_for),
                leads: view.role == Role::Leader,
                last_index: view.last_index(),
            };
            reported.push(RunEvent { at: self.now, what: RunEventKind::State { node, state } });
        }
    }
}
