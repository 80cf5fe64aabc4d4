//! Continues a recorded run from one of its instants: a branch.

use std::borrow::Cow;
use std::collections::BTreeMap;

use netem::LinkSettings;
use node::{Node, NodeInput, NodeOutbox};
use raft_core::{COMPACT_AFTER_ENTRIES, Duration, EmptyDisk, Instant, NodeId, Options, Revision, Rules, Timing};
use trace::SimulatedFault;
use trace::tape::{DiskState, InFlightFrame, Tape, mark_wiped};

use super::acts::members::usual_link;
use super::events::Event;
use super::{World, position};
use crate::check::HistoryChecker;
use crate::disk::SimulatedDisk;
use crate::fault_kind::FaultKinds;
use crate::scenario::Scenario;
use crate::settings::{Settings, Wipes};

/// The duration of a flush, in microseconds: about that of a Worker's disk.
const FLUSH_US: u64 = 700;
/// The number of clients.
const CLIENTS: u16 = 4;
/// The number of the first client. It is above those of all clients of live runs, and a multiple of [`CLIENTS`].
const CLIENTS_FROM: u16 = 4_096;

impl World<'static> {
    /// Creates a world from the state of a run at an instant: running nodes, the disks of all members, and `frames`,
    /// the messages in flight ([`Tape::frames_in_flight`]).
    ///
    /// The world has no plan; a person acts on it ([`World::act`]). All new randomness comes from `seed`, so the same
    /// frames, and the same actions at the same instants, give the same run.
    ///
    /// If the run's nodes left the network to their world, as in a scenario, pass `links`: the nodes then simulate
    /// links with these settings.
    ///
    /// The world records its node inputs like a run of Workers ([`World::take_segments`]), and reports separately what
    /// clients and persons do ([`World::take_events`]). It has no checker; the recorder of its inputs checks them.
    pub fn from_tape(
        tape: &Tape,
        at: Instant,
        frames: Vec<InFlightFrame>,
        seed: u64,
        links: Option<LinkSettings>,
    ) -> World<'static> {
        World::from_tape_after(tape, at, frames, seed, links, &[])
    }

    /// Creates a world like [`World::from_tape`], in which the lasting ones of these earlier faults continue. A tape does
    /// not know them.
    pub fn from_tape_after(
        tape: &Tape,
        at: Instant,
        frames: Vec<InFlightFrame>,
        seed: u64,
        links: Option<LinkSettings>,
        faults: &[SimulatedFault],
    ) -> World<'static> {
        let moment = tape.cluster_at(at);
        let now = moment.at;
        let mut disks: Vec<Option<DiskState>> =
            (moment.nodes.iter()).map(|(id, node)| node.is_none().then(|| tape.disk(*id, now)).flatten()).collect();
        let running = || moment.nodes.iter().filter_map(|(_, node)| node.as_ref());
        let ids: Vec<NodeId> = moment.nodes.iter().map(|(id, _)| *id).collect();
        let stopped = disks.iter().flatten().map(|disk| &disk.starts_as);
        let usual =
            usual_link(running().flat_map(Node::links).chain(stopped.flat_map(Node::links))).unwrap_or_default();
        for (id, disk) in ids.iter().zip(&mut disks) {
            if let Some(DiskState { starts_as, forgot }) = disk {
                if let Some(running) = running().next() {
                    adopt_settings(starts_as, running, forgot.is_some(), now);
                }
                // The other members know how its links changed while it was down.
                let cut = moment.cut_from(*id, Some(starts_as));
                set_links(starts_as, now, (&ids, usual), |peer, link| LinkSettings {
                    cut: cut.contains(&peer),
                    ..links.unwrap_or(link)
                });
            }
        }
        let nodes = moment.nodes.iter().map(|(_, node)| node.as_ref());
        let known = nodes.chain(disks.iter().map(|disk| disk.as_ref().map(|disk| &disk.starts_as)));
        let scenario = Scenario {
            settings: Settings {
                // The node on a wiped disk has none.
                edits: tape.ablations.edits_at(now),
                ..settings(seed, ids.len() as u8, known.flatten().next())
            },
            faults: Vec::new(),
            operations: Vec::new(),
            moves: Vec::new(),
        };
        let mut world = World::without_nodes(Cow::Owned(scenario), CLIENTS_FROM);
        world.now = now;
        faults.iter().for_each(|fault| world.inherit(fault));
        (world.reported, world.reports_nodes, world.history_checker) =
            (Some(Vec::new()), false, HistoryChecker::watched());
        world.segments = Some(Vec::new());
        for ((id, node), disk) in moment.nodes.into_iter().zip(disks) {
            match (node, disk) {
                (Some(mut node), _) => {
                    set_links(&mut node, now, (&ids, usual), |_, link| LinkSettings {
                        cut: link.cut,
                        ..links.unwrap_or(link)
                    });
                    world.add_running_node(id, node);
                }
                (None, Some(disk)) => world.add_stopped_node(id, disk),
                // The contents of its disk are unknown.
                (None, None) => world.slots[position(id)].lost = true,
            }
        }
        let frames = frames.into_iter().filter(|frame| ids.contains(&frame.from) && ids.contains(&frame.to));
        for InFlightFrame { from, to, bytes } in frames {
            world.schedule(now, Event::Frame { from, to, bytes, by: None });
        }
        world
    }

    /// Lets nodes without data guess, as in the branches of earlier releases. Call this before the first action.
    pub fn let_nodes_guess(&mut self) {
        self.scenario.to_mut().settings.lost_disk = EmptyDisk::WipedGuessing;
        for slot in self.slots.iter_mut().filter(|slot| slot.node.is_none()) {
            if slot.config.options.empty_disk == EmptyDisk::Wiped {
                slot.config.options.empty_disk = EmptyDisk::WipedGuessing;
            }
        }
    }

    fn add_running_node(&mut self, id: NodeId, mut node: Node) {
        self.copy_disk_of(id, &mut node);
        if let Some(write) = node.awaited() {
            let done_at = self.flush_time(id);
            let disk = &mut self.slots[position(id)].disk;
            disk.flush(write, self.now, done_at, node.view().term);
        }
        self.slots[position(id)].node = Some(node);
        self.record_state(position(id));
    }

    fn add_stopped_node(&mut self, id: NodeId, mut disk: DiskState) {
        let segments = disk.segments(self.now);
        self.copy_disk_of(id, &mut disk.starts_as);
        for segment in segments {
            self.record_segment(position(id), segment);
        }
        for caller in &mut self.callers {
            caller.client.node_down(self.now, id);
        }
    }

    /// Gives a member a copy of this node's disk, and its configuration for later boots.
    fn copy_disk_of(&mut self, id: NodeId, node: &mut Node) {
        let slot = &mut self.slots[position(id)];
        slot.boot = node.boot_number();
        slot.config = node.config_for(slot.boot, 0);
        let (file, flushed) = node.copy_disk();
        slot.disk = SimulatedDisk::holding(file, flushed, &slot.config.raft.rules);
        self.epoch = self.epoch.max(slot.config.epoch);
    }
}

/// Returns the settings of a branch, with the founders, timers, rules and options of this node.
fn settings(seed: u64, nodes: u8, node: Option<&Node>) -> Settings {
    let config = node.map(|node| node.config_for(0, 0).raft);
    let (timing, rules, compact_after) = config
        .map_or((Timing::default(), Rules::default(), COMPACT_AFTER_ENTRIES), |config| {
            (config.timing, config.rules, config.compact_after)
        });
    let options = node.map_or(Options::BASIC, |node| node.options().clone());
    Settings {
        seed,
        nodes,
        timing,
        delay_us: 0,
        jitter_us: 0,
        flush_us: (FLUSH_US, FLUSH_US),
        clients: CLIENTS,
        clients_are_told: true,
        queues: 1,
        rate: 0,
        duration: Duration(u64::MAX),
        faults: FaultKinds::default(),
        fault_interval: Duration::default(),
        rules,
        compact_after,
        features: options.features,
        priorities: options.priorities,
        spares: node.map_or(0, |node| nodes.saturating_sub(node.members().len() as u8)),
        // A person wipes the disks of a branch, as on the page.
        wipes: Wipes::Harmless,
        lost_disk: EmptyDisk::Wiped,
        connections_close: false,
        histories: crate::Histories::One,
        founders_stand: false,
        checks_liveness: false,
        revision: Revision::default(),
        edits: node.map(|node| node.core().edits().clone()).unwrap_or_default(),
        runs_to_harm: false,
        checks_all_running: false,
        timeouts_spared: 0,
    }
}

/// Gives a node that is down the rules and options of a running one. They may have changed since its crash.
fn adopt_settings(node: &mut Node, running: &Node, is_wiped: bool, now: Instant) {
    let mut outbox = NodeOutbox::default();
    node.handle_input(now, NodeInput::SetRules(running.rules()), &mut outbox);
    let mut options = running.options().clone();
    options.empty_disk = node.options().empty_disk;
    if is_wiped {
        mark_wiped(&mut options, EmptyDisk::Wiped);
    }
    if options != *node.options() {
        node.handle_input(now, NodeInput::SetOptions(Box::new(options)), &mut outbox);
    }
}

/// Changes the links that a node simulates. If it has none to one of `ids` yet, that link starts from `usual`.
fn set_links(
    node: &mut Node,
    now: Instant,
    (ids, usual): (&[NodeId], LinkSettings),
    behave: impl Fn(NodeId, LinkSettings) -> LinkSettings,
) {
    let peers = ids.iter().filter(|id| **id != node.view().id);
    let links: BTreeMap<NodeId, LinkSettings> = peers.map(|peer| (*peer, usual)).chain(node.links()).collect();
    for (peer, link) in links {
        let settings = behave(peer, link);
        node.handle_input(now, NodeInput::SetLink { peer, settings }, &mut NodeOutbox::default());
    }
}
