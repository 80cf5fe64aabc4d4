//! The Workers: one for each node, and the links between them.
//!
//! The page connects every pair of Workers, and then takes no part in their traffic. So it cannot delay their messages.

use netem::LinkSettings;
use node::batch::Batch;
use node::protocol::{Boot, ToNode};
use raft_core::{Instant, NodeId};
use story::journal::Author;

use super::Model;
use super::effect::Effect;

/// What the page knows of the Workers.
#[derive(Default)]
pub(super) struct Fleet {
    /// One for each node that the cluster has had, in ascending order. A rollback can undo the last ones, which then only remember
    /// their boots.
    slots: Vec<Slot>,
    /// Each direction of each link.
    links: Vec<Link>,
    /// The nodes whose files are being deleted, each with the author of a start that waits for that.
    pub(super) wipes: Vec<(NodeId, Option<Author>)>,
}

#[derive(Default)]
struct Slot {
    /// The number of the node's latest boot.
    boot: u32,
    /// How many segments that boot had posted to the recorder when it sent its last message. Server processes do not say.
    segments: u32,
    worker: Option<Worker>,
}

#[derive(Default)]
struct Worker {
    /// Whether its node was booted, so that it can be connected to others.
    is_booted: bool,
    /// The last instant up to which it was asked to report.
    asked_until: Instant,
    /// The last such instant that it has confirmed.
    reported_until: Instant,
}

#[derive(Clone, Copy)]
struct Link {
    from: NodeId,
    to: NodeId,
    settings: LinkSettings,
}

impl Fleet {
    fn slot(&self, id: NodeId) -> Option<&Slot> {
        self.slots.get(usize::from(id.0).checked_sub(1)?)
    }

    fn slot_mut(&mut self, id: NodeId) -> Option<&mut Slot> {
        self.slots.get_mut(usize::from(id.0).checked_sub(1)?)
    }

    fn worker(&self, id: NodeId) -> Option<&Worker> {
        self.slot(id)?.worker.as_ref()
    }

    fn worker_mut(&mut self, id: NodeId) -> Option<&mut Worker> {
        self.slot_mut(id)?.worker.as_mut()
    }

    fn numbered_slots(&self) -> impl Iterator<Item = (NodeId, &Slot)> {
        (1..=u8::MAX).map(NodeId).zip(&self.slots)
    }

    /// Reports whether the node has a Worker.
    pub(super) fn is_running(&self, id: NodeId) -> bool {
        self.worker(id).is_some()
    }

    /// Returns the number of the node's latest boot.
    pub(super) fn boot_number(&self, id: NodeId) -> u32 {
        self.slot(id).map_or(0, |slot| slot.boot)
    }

    /// Sets that number, for hosts that count boots themselves.
    pub(super) fn set_boot_number(&mut self, id: NodeId, boot: u32) {
        if let Some(slot) = self.slot_mut(id) {
            slot.boot = boot;
        }
    }

    /// Returns the latest boot of each node that the cluster has had.
    pub(super) fn boots(&self) -> Vec<(NodeId, u32)> {
        self.numbered_slots().map(|(id, slot)| (id, slot.boot)).collect()
    }

    /// Returns how many segments the node's latest boot is known to have posted to the recorder.
    pub(super) fn segments_posted(&self, id: NodeId) -> u32 {
        self.slot(id).map_or(0, |slot| slot.segments)
    }

    pub(super) fn note_segments(&mut self, id: NodeId, segments: u32) {
        if let Some(slot) = self.slot_mut(id) {
            slot.segments = segments;
        }
    }

    /// Returns each running node with the number of its boot and of its segments.
    pub(super) fn segments_of_running(&self) -> Vec<(NodeId, u32, u32)> {
        let running = self.numbered_slots().filter(|(_, slot)| slot.worker.is_some());
        running.map(|(id, slot)| (id, slot.boot, slot.segments)).collect()
    }

    /// Notes that a node has reported everything up to an instant.
    pub(super) fn note_reported(&mut self, id: NodeId, until: Instant) {
        if let Some(worker) = self.worker_mut(id) {
            worker.reported_until = until;
        }
    }

    /// Returns the settings of one direction of a link.
    pub(super) fn link(&self, from: NodeId, to: NodeId) -> Option<LinkSettings> {
        let link = self.links.iter().find(|link| (link.from, link.to) == (from, to));
        link.map(|link| link.settings)
    }

    /// Returns the nodes to which this node's messages are cut off.
    pub(super) fn cut_from(&self, id: NodeId) -> Vec<NodeId> {
        let cut = self.links.iter().filter(|link| link.from == id && link.settings.cut);
        cut.map(|link| link.to).collect()
    }
}

impl Model {
    /// Adds or drops nodes of the live cluster, so that their numbers are 1 to `count`. Dropped nodes must not run.
    pub(super) fn set_node_count(&mut self, count: usize) {
        self.live.set_node_count(count);
        let slots = &mut self.fleet.slots;
        slots.resize_with(count.max(slots.len()), Slot::default);
        let links = &mut self.fleet.links;
        links.retain(|link| usize::from(link.from.max(link.to).0) <= count);
        let linked = links.iter().map(|link| link.from.0).max().unwrap_or(0);
        let settings = self.settings.link();
        for id in (linked + 1..=count as u8).map(NodeId) {
            for peer in (1..id.0).map(NodeId) {
                for (from, to) in [(id, peer), (peer, id)] {
                    self.fleet.links.push(Link { from, to, settings });
                }
                self.send_to_node(peer, ToNode::SetLink { peer: id, settings });
            }
        }
        self.clients.set_nodes(self.live.members());
        self.follow_sides();
        self.drop_selection_of_missing_node();
        self.touch();
    }

    /// Starts a Worker for a node. Returns the number of the boot.
    pub(super) fn start_worker(&mut self, id: NodeId) -> Result<u32, String> {
        self.check_node(id)?;
        let slot = &mut self.fleet.slots[usize::from(id.0) - 1];
        if slot.worker.is_some() {
            return Err(format!("{id} is running already"));
        }
        let boot = slot.boot + 1;
        *slot = Slot { boot, segments: 0, worker: Some(Worker::default()) };
        self.effect(Effect::StartWorker(id));
        Ok(boot)
    }

    /// Checks that the live cluster has this node.
    pub(super) fn check_node(&self, id: NodeId) -> Result<(), String> {
        if self.live.node(id).is_some() {
            return Ok(());
        }
        let members = self.live.nodes().count();
        Err(format!("there is no node {}; nodes are numbered from 1 to {members}", id.0))
    }

    /// Ends a node's Worker at once. Returns whether there was one.
    pub(super) fn end_worker(&mut self, id: NodeId) -> bool {
        let was_running = self.fleet.slot_mut(id).and_then(|slot| slot.worker.take()).is_some();
        if was_running {
            self.effect(Effect::EndWorker(id));
        }
        was_running
    }

    /// Starts the node in a Worker whose code runs, with its links, and connects it to all others that were booted.
    pub(super) fn boot_worker(&mut self, mut boot: Boot) {
        let (id, sent_at) = (boot.id, self.now);
        let links = self.fleet.links.clone();
        let own = links.iter().filter(|link| link.from == id);
        boot.links = own.map(|link| (link.to, link.settings)).collect();
        self.effect(Effect::Boot { boot: Box::new(boot), sent_at, is_recorded: self.recorder.failure.is_none() });
        for link in links.iter().filter(|link| link.to == id && link.settings.cut) {
            let peer = link.from;
            self.send_to_node(id, ToNode::SetInbound { peer, cut: true });
        }
        for peer in self.members() {
            if self.fleet.worker(peer).is_some_and(|worker| worker.is_booted) {
                let nodes = [id, peer];
                self.effect(Effect::Connect { nodes, sent_at });
            }
        }
        if let Some(worker) = self.fleet.worker_mut(id) {
            worker.is_booted = true;
        }
    }

    /// Sends a message to a node. Does nothing if it does not run.
    pub(super) fn send_to_node(&mut self, id: NodeId, message: ToNode) {
        self.send_all_to_node(id, vec![message]);
    }

    /// Sends several messages to a node at once. Does nothing if it does not run.
    pub(super) fn send_all_to_node(&mut self, id: NodeId, messages: Vec<ToNode>) {
        if self.fleet.is_running(id) {
            let sent_at = self.now;
            self.effect(Effect::ToNode(id, Batch { sent_at, messages }));
        }
    }

    /// Sends a message to every running node.
    pub(super) fn broadcast(&mut self, message: &ToNode) {
        for id in self.members() {
            self.send_to_node(id, message.clone());
        }
    }

    /// Asks the nodes to say when they have reported everything up to now. Leaves out those that were asked at `since` or later.
    pub(super) fn ask_for_reports(&mut self, since: Instant) {
        let now = self.now;
        for id in self.members() {
            if let Some(worker) = self.fleet.worker_mut(id)
                && worker.is_booted
                && worker.asked_until < since
            {
                worker.asked_until = now;
                self.effect(Effect::AskForReports(id, now));
            }
        }
    }

    /// Returns the instant up to which all running nodes have reported.
    pub(super) fn reported_until(&self) -> Instant {
        let up = self.live.nodes().filter(|node| node.is_up());
        let reported = up.filter_map(|node| Some(self.fleet.worker(node.id)?.reported_until));
        reported.min().unwrap_or(self.now)
    }

    /// Changes one direction of a link, and informs both ends.
    pub(super) fn tell_link_ends(&mut self, from: NodeId, to: NodeId, change: &dyn Fn(&mut LinkSettings)) {
        let mut links = self.fleet.links.iter_mut();
        let Some(link) = links.find(|link| link.from == from && link.to == to) else {
            return;
        };
        change(&mut link.settings);
        let (settings, cut) = (link.settings, link.settings.cut);
        self.send_to_node(from, ToNode::SetLink { peer: to, settings });
        self.send_to_node(to, ToNode::SetInbound { peer: from, cut });
    }

    /// Gives all links the settings of the page. Cut links stay cut.
    pub(super) fn apply_link_settings(&mut self) {
        for link in &mut self.fleet.links {
            link.settings = LinkSettings { cut: link.settings.cut, ..self.settings.link() };
        }
        self.send_links(1);
    }

    /// Sends all nodes their links to the nodes from this number on.
    pub(super) fn send_links(&mut self, first: usize) {
        for Link { from, to, settings } in self.fleet.links.clone() {
            if usize::from(to.0) >= first {
                self.send_to_node(from, ToNode::SetLink { peer: to, settings });
            }
        }
    }
}
