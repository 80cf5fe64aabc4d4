//! The simulated world: nodes, disks, links and clients under one virtual clock, and the faults among them.
//!
//! A world starts from a scenario and carries out its plan, or continues a recorded run from one of its instants
//! ([`World::from_tape`]). In both cases a person can act on it ([`World::act`]).
//!
//! **Links.** A frame passes two links: one that its sender simulates, and one of the world. In a scenario, the nodes'
//! own links are perfect, and the world's links decide when a frame arrives. So a frame can arrive after its receiver
//! has crashed and restarted. In a branch, as in a run of Workers, the world's links are perfect, and frames in flight
//! wait at their receiver, where a person can act on them.
//!
//! **Clocks.** A clock that runs too fast or too slow is simulated by changing the timers of its node. Nothing else in
//! a node depends on its clock.

mod acts;
mod admin;
mod alterations;
mod branch;
mod clients;
mod due;
mod edited;
mod events;
mod faults;
mod histories;
mod in_progress;
mod leadership;
mod liveness;
mod members;
mod moves;
mod nodes;
mod recovery;
mod reports;
mod reseed;
mod rollback;
mod why_stalled;
mod wipes;

use std::borrow::Cow;

use netem::{Fate, Link, LinkSettings};
use node::Epoch;
use node::admin::Admin;
use node::protocol::{AdminRequest, NodeEvent, Reply, Request, RequestId};
use node::slow_disks::SlowDisks;
use node::{Node, NodeConfig, NodeOutbox};
use raft_core::{Config, Duration, EmptyDisk, Instant, LogIndex, NodeId, Options, Refusal};
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use trace::tape::NodeSegment;
use trace::{Faults, RunEvent};

use self::events::Event;
pub use self::in_progress::SentWrite;
use crate::check::{
    Call, Checker, ConfigurationKey, Conflicts, Guarantee, History, HistoryChecker, StepChecker, Violation,
};
use crate::clients::SimClient;
use crate::coverage::Coverage;
use crate::disk::{SimulatedDisk, UnflushedTail};
use crate::event_queue::EventQueue;
use crate::fault::{Fault, FaultSpec};
use crate::fault_kind::FaultKind;
use crate::hash::Hash;
use crate::leader_time::LeaderTime;
use crate::scenario::{FIRST_FAULT, Scenario};
use crate::settings::{Histories, Settings, Wipes};

/// The random stream of disks and of messages between clients and nodes, separate from that of the plan.
const WORLD_STREAM: u64 = 2;
/// The factor of all seeds, so that consecutive seeds have nothing in common.
const SEED_STRIDE: u64 = 0x9e37_79b9_7f4a_7c15;

/// The client number in the requests of faults. The rest of a request's id is the number of its fault.
const FAULTS_NUMBER: u16 = node::admin::ADMIN_NUMBER - 1;

/// The client number in the requests of [`World::request_now`].
const DIRECT_NUMBER: u16 = FAULTS_NUMBER - 1;

/// The first number of faults that a person causes. It is above the numbers of any plan and of any run that this one
/// continues.
const FAULTS_BY_HAND_FROM: usize = 1 << 24;

/// A simulated cluster with its disks, links and clients, at one instant.
///
/// 1. Create it with [`World::new`] or [`World::from_tape`].
/// 2. Let time pass with [`World::run_until`], or carry out single events with [`World::step`]. Each returns the first
///    violation that a checker finds.
/// 3. Call [`World::heal`] to end all faults.
///
/// A world that records its nodes' inputs ([`World::record_inputs`]) collects them until [`World::take_segments`]. A watched
/// world collects its events until [`World::take_events`].
#[derive(Debug)]
pub struct World<'a> {
    pub(crate) scenario: Cow<'a, Scenario>,
    now: Instant,
    /// The last instant that the world reaches.
    last: Instant,
    slots: Vec<NodeSlot>,
    /// The links from each node to each other.
    links: Vec<Link>,
    /// For each link, the latest arrival of a message so far, in microseconds.
    latest_us: Vec<u64>,
    /// Some earlier messages, to be sent again.
    old_frames: Vec<OldFrame>,
    remembers_frames: bool,
    /// The thousandths of messages that are delayed very long, and the shortest delay in microseconds.
    heavy_tail: Option<(u16, u64)>,
    /// The messages since the scenario's moves have begun.
    held_frames: Option<Box<moves::HeldFrames>>,
    callers: Vec<SimClient>,
    /// The calls that wait for all clients of their side, each with a node of that side. The oldest comes first.
    line: Vec<(NodeId, crate::clients::Order)>,
    /// The client that changes the members or the leader.
    admin: Admin,
    /// Its requests that have ended: when, and with which result.
    admin_results: Vec<(Instant, AdminRequest, Result<(), Refusal>)>,
    /// The replies to [`World::request_now`] that have arrived.
    pub(crate) direct_replies: Vec<(RequestId, Reply)>,
    /// Whether a person has made all answers to clients get lost.
    loses_answers: bool,
    /// Whether a person has made removed leaders step down early.
    steps_down_early: bool,
    /// Events whose time is known: frames, requests, replies, restarts and the ends of faults.
    scheduled: EventQueue<Event>,
    due: due::DeadlineCache,
    next_fault: usize,
    next_operation: usize,
    /// Faults that have begun and not ended: their indexes in the scenario, and their specs. A fault aimed at the
    /// leader names the node that it hit.
    active: Vec<(usize, Fault)>,
    effects: faults::Effects,
    /// Whether all faults are over for good.
    healed: bool,
    /// The present epoch of the cluster.
    epoch: Epoch,
    /// The state to which a present fault will roll everything back.
    checkpoint: Option<Box<rollback::Checkpoint>>,
    /// The memory of the calls that the last rollback has undone. The next checkpoint uses it.
    spare_calls: Vec<Call>,
    random: ChaCha8Rng,
    /// The outbox that all node inputs share; `None` while it is in use.
    outbox: Option<Box<NodeOutbox>>,
    node_events: Vec<(Instant, NodeEvent)>,
    /// The fates of the frames that the last node sent, in their order.
    fates: Vec<Fate>,
    /// Events since the last [`World::take_events`], if the world is watched.
    reported: Option<Vec<RunEvent>>,
    /// Whether these events include those of nodes. A recorder does not need them: it derives them from the nodes'
    /// inputs.
    reports_nodes: bool,
    /// Node inputs since the last [`World::take_segments`], if they are recorded.
    segments: Option<Vec<NodeSegment>>,
    /// The writes that clients sent since the last [`World::take_sent_writes`], if inputs are recorded.
    sent_writes: Vec<SentWrite>,
    /// Whether the events include the state of each node after each of its steps.
    pub(crate) reports_states: bool,
    /// `Some` if the events include how each step changes its node.
    pub(crate) node_watch: Option<trace::NodeWatch>,
    /// The node that the last event touched.
    touched: Option<NodeId>,
    requests: Vec<(NodeId, RequestId, Request)>,
    trace: Hash,
    events: u64,
    sent_bytes: u64,
    answered: u64,
    faults_begun: u64,
    /// Faults that a person caused.
    faults_by_hand: Faults,
    /// Checks each touched node after every event. `None` in a branch, where the recorder checks the run.
    checker: Option<Checker>,
    /// Takes the place of `checker` in an edited scenario, and outlasts it in any other that runs to harm.
    conflicts: Option<Box<Conflicts>>,
    /// `None` if the run can have only one history.
    history_watch: Option<Box<histories::HistoryWatch>>,
    /// The members that the clients know.
    told_members: Vec<NodeId>,
    /// The committed configuration that they were last compared with.
    told_of: Option<ConfigurationKey>,
    /// When the world next looks for a leader.
    next_sample: Instant,
    /// The deadline by which the repaired cluster must have a leader, until it has one.
    leader_due: Option<leadership::LeaderDue>,
    leader_time: LeaderTime,
    /// The check of liveness, while it runs. No fault begins or ends then.
    trial: Option<Box<liveness::Trial>>,
    /// The numbers of operations that were due and answered when a wipe first left no working majority.
    pub(crate) served_until_loss: Option<(u64, u64)>,
    pub(crate) step_checker: StepChecker,
    pub(crate) history_checker: HistoryChecker,
    pub(crate) coverage: Coverage,
    pub(crate) slow_disks: SlowDisks,
}

/// One member, running or not.
#[derive(Debug)]
struct NodeSlot {
    id: NodeId,
    node: Option<Node>,
    disk: SimulatedDisk,
    /// The duration of each flush, if a person has made the disk slow.
    flush_takes: Option<Duration>,
    /// Whether a person has cut its log since its last boot.
    is_cut: bool,
    boot: u32,
    /// The configuration of each boot, except for the boot's number. Its seed is mixed into that of each boot: 0 until the seed changes.
    config: NodeConfig,
    /// Whether the member is lost: it never runs again, unless a person empties its disk.
    lost: bool,
    /// The last entry that was committed when a fault wiped the disk, until the node has it again and votes.
    lacks_until: Option<LogIndex>,
    /// If set, the node crashes at its next write, and this is left of its unflushed data.
    doomed: Option<UnflushedTail>,
    /// The disk for the present epoch, if `disk` has the log of an earlier one. It replaces `disk` when the node has
    /// refused that log.
    restored_disk: Option<SimulatedDisk>,
}

/// A message that was sent: sender, receiver and bytes.
type OldFrame = (NodeId, NodeId, Vec<u8>);

impl<'a> World<'a> {
    /// Creates the world of a scenario, and boots every node.
    ///
    /// # Errors
    /// A checker found a violation at the first boots.
    pub fn new(scenario: &'a Scenario) -> Result<World<'a>, Violation> {
        World::create(scenario, false)
    }

    /// Creates the world of a scenario like [`World::new`], and collects its events until [`World::take_events`].
    ///
    /// # Errors
    /// As for [`World::new`].
    pub fn watched(scenario: &'a Scenario) -> Result<World<'a>, Violation> {
        World::create(scenario, true)
    }

    fn create(scenario: &'a Scenario, watched: bool) -> Result<World<'a>, Violation> {
        let mut world = World::without_nodes(Cow::Borrowed(scenario), 0);
        let checker = world.checker.insert(Checker::new(scenario.settings.nodes));
        if scenario.faults.iter().any(|fault| matches!(fault.what, FaultSpec::Rejoin { .. })) {
            checker.expect_old_snapshots();
        }
        world.reported = watched.then(Vec::new);
        world.conflicts = scenario.settings.runs_to_harm.then(Box::default);
        if world.is_edited() {
            world.begin_edited();
        }
        world.history_checker.history.reported = watched.then(Vec::new);
        for id in world.ids() {
            world.boot_first(id)?;
        }
        Ok(world)
    }

    /// Creates a world in which no node runs yet. `clients_from` is the number of the first client.
    fn without_nodes(scenario: Cow<'a, Scenario>, clients_from: u16) -> World<'a> {
        let settings = &scenario.settings;
        let Settings { seed, nodes, clients, .. } = *settings;
        let members: Vec<NodeId> = (1..=nodes).map(NodeId).collect();
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        random.set_stream(WORLD_STREAM);
        let link = |position: u64| new_link(seed, position);
        let caller = |number: u16| SimClient::new(number, seed.wrapping_add(u64::from(number)), members.clone());
        let mut world = World {
            now: Instant(0),
            last: Instant::NEVER,
            slots: members
                .iter()
                .map(|id| NodeSlot::new(*id, &members[..usize::from(settings.founders())], settings))
                .collect(),
            links: (0..u64::from(nodes) * u64::from(nodes)).map(link).collect(),
            latest_us: vec![0; usize::from(nodes) * usize::from(nodes)],
            old_frames: Vec::new(),
            remembers_frames: settings.faults.has(FaultKind::OldMessages),
            heavy_tail: None,
            held_frames: None,
            callers: (clients_from..clients_from + clients).map(caller).collect(),
            line: Vec::new(),
            admin: Admin::new(seed),
            admin_results: Vec::new(),
            direct_replies: Vec::new(),
            loses_answers: false,
            steps_down_early: false,
            scheduled: EventQueue::new(),
            due: due::DeadlineCache::not_asked(),
            next_fault: 0,
            next_operation: 0,
            active: Vec::new(),
            effects: faults::Effects::default(),
            healed: false,
            epoch: Epoch::default(),
            checkpoint: None,
            spare_calls: Vec::new(),
            random,
            outbox: None,
            node_events: Vec::new(),
            fates: Vec::new(),
            reported: None,
            reports_nodes: true,
            segments: None,
            sent_writes: Vec::new(),
            touched: None,
            requests: Vec::new(),
            trace: Hash::new(),
            events: 0,
            sent_bytes: 0,
            answered: 0,
            faults_begun: 0,
            faults_by_hand: Faults::from(FAULTS_BY_HAND_FROM),
            checker: None,
            conflicts: None,
            history_watch: (settings.histories != Histories::One).then(Box::default),
            told_members: members.clone(),
            told_of: None,
            next_sample: FIRST_FAULT,
            leader_due: None,
            leader_time: LeaderTime::default(),
            trial: None,
            served_until_loss: None,
            step_checker: StepChecker::default(),
            reports_states: false,
            node_watch: None,
            history_checker: HistoryChecker::default(),
            coverage: Coverage::default(),
            slow_disks: SlowDisks::default(),
            scenario,
        };
        world.set_links();
        world
    }

    /// Returns the present instant.
    pub fn now(&self) -> Instant {
        self.now
    }

    /// Sets the last instant that the world reaches.
    pub(crate) fn ends_at(&mut self, last: Instant) {
        self.last = last;
    }

    /// Reports whether the world has reached its last instant. A recorded run has one when a second history begins.
    pub fn has_ended(&self) -> bool {
        self.now >= self.last
    }

    /// Returns the settings of the scenario.
    pub fn settings(&self) -> &Settings {
        &self.scenario.settings
    }

    /// Returns the number of events: inputs of nodes, client operations and faults.
    pub fn events(&self) -> u64 {
        self.events
    }

    /// Returns the number of bytes that nodes have sent to each other.
    pub fn sent_bytes(&self) -> u64 {
        self.sent_bytes
    }

    /// Returns the calls of all clients, except for those that were judged and released.
    pub fn history(&self) -> &History {
        &self.history_checker.history
    }

    /// Returns the number of planned operations that were due so far.
    pub fn submitted(&self) -> u64 {
        self.next_operation as u64
    }

    /// Returns the number of operations that were answered.
    pub fn answered(&self) -> u64 {
        self.answered
    }

    /// Returns the number of planned faults that began.
    pub fn faults_begun(&self) -> u64 {
        self.faults_begun
    }

    /// Returns the faults that a person caused, with those of the run that this one continues.
    pub fn faults_by_hand(&self) -> &Faults {
        &self.faults_by_hand
    }

    /// Returns the number of terms that had a leader, or 0 without a checker.
    pub(crate) fn elections(&self) -> u64 {
        let edited = self.conflicts.as_deref().map(Conflicts::elections);
        edited.or(self.checker.as_ref().map(Checker::elections)).unwrap_or(0)
    }

    /// Returns a hash of everything that happened: every node input with its time, and everything that nodes wrote and
    /// sent.
    pub fn trace_hash(&self) -> u64 {
        self.trace.value()
    }

    /// Returns a hash of the present state: terms, votes, logs and queues.
    pub fn state_hash(&self) -> u64 {
        let mut hash = Hash::new();
        hash.word(self.checker.as_ref().map_or(0, Checker::chain));
        for slot in &self.slots {
            let Some(node) = &slot.node else {
                hash.word(0);
                continue;
            };
            let view = node.view();
            for word in [view.term.0, view.voted_for.map_or(0, |vote| u64::from(vote.0)), view.last_index().0] {
                hash.word(word);
            }
            for word in [view.commit_index.0, view.last_applied.0, node.queues().digest()] {
                hash.word(word);
            }
        }
        hash.value()
    }

    /// Returns the running nodes, by ascending id.
    pub fn nodes(&self) -> impl Iterator<Item = &Node> {
        self.slots.iter().filter_map(|slot| slot.node.as_ref())
    }

    /// Returns the node that the last event touched, if any.
    pub fn touched(&self) -> Option<NodeId> {
        self.touched
    }

    /// Returns what the touched node reported about the last event.
    pub fn node_events(&self) -> &[(Instant, NodeEvent)] {
        &self.node_events
    }

    /// Reports whether no client has an unfinished operation.
    pub fn is_idle(&self) -> bool {
        self.callers.iter().all(SimClient::is_idle) && self.admin.waiting().next().is_none()
    }

    /// Reports whether every member that is not lost runs, all have committed and applied the same log, and one of them
    /// leads. No member may still rejoin, and no change of the members or of the leader may be in progress.
    pub fn has_converged(&self) -> bool {
        let Some(leader) = self.leading_node().map(Node::view) else {
            return false;
        };
        let end = leader.last_index();
        let agrees = |node: &Node| {
            let view = node.view();
            (view.term, view.leader) == (leader.term, Some(leader.id))
                && [view.last_index(), view.commit_index, view.last_applied] == [end; 3]
                && !view.is_rejoining
        };
        let mut members = self.slots.iter().filter(|slot| !slot.lost && leader.configuration.member(slot.id).is_some());
        !leader.configuration.is_changing()
            && leader.transfer_to.is_none()
            && members.all(|slot| slot.node.as_ref().is_some_and(agrees))
    }

    /// Returns the leader of the latest term, if there is one.
    pub(crate) fn leading_node(&self) -> Option<&Node> {
        self.slots[position(self.leader()?)].node.as_ref()
    }

    /// Repairs everything: ends all faults, prevents new ones, and boots every member that is not lost.
    ///
    /// # Errors
    /// A checker found a violation.
    pub fn heal(&mut self) -> Result<(), Violation> {
        self.healed = true;
        self.end_trial();
        self.due.is_stale = true;
        self.coverage.close();
        self.line.clear();
        for caller in &mut self.callers {
            caller.forget_waiting();
        }
        let ending = std::mem::take(&mut self.active);
        self.update_effects();
        for (fault, active) in ending {
            self.fault_ends(fault, active.what)?;
        }
        self.set_links();
        for position in 0..self.slots.len() {
            self.slots[position].doomed = None;
            if self.slots[position].node.is_none() && !self.slots[position].lost {
                self.boot(position)?;
            }
        }
        self.expect_leader();
        Ok(())
    }

    /// Returns a violation by the whole cluster at the present instant.
    #[track_caller]
    pub(crate) fn violation(&self, guarantee: Guarantee, detail: String) -> Violation {
        Violation::new(guarantee, self.now, None, detail)
    }

    /// Gives an operation to a client, which carries it out after those that it already has.
    pub(crate) fn submit(&mut self, client: u16, operation: ftqueue::Operation) {
        self.order(client, crate::clients::Order { operation, label: None, ticket: None });
    }

    fn order(&mut self, client: u16, order: crate::clients::Order) {
        let position = usize::from(client) % self.callers.len();
        self.callers[position].enqueue(order);
        self.client_works(position);
        self.refresh_deadlines(due::Touched::Client(position));
    }
}

impl NodeSlot {
    /// Reports whether the member is lost, or will be at its next start.
    fn is_gone(&self) -> bool {
        self.lost || self.restored_disk.as_ref().unwrap_or(&self.disk).is_damaged()
    }

    fn new(id: NodeId, members: &[NodeId], settings: &Settings) -> NodeSlot {
        // A server that joins cannot know whether a former member had its number.
        let is_unsure = !members.contains(&id) && settings.wipes != Wipes::Harmless;
        let raft = Config {
            id,
            members: members.to_vec(),
            timing: settings.timing,
            seed: 0,
            rules: settings.rules,
            compact_after: settings.compact_after,
        };
        NodeSlot {
            id,
            node: None,
            disk: SimulatedDisk::new(&settings.rules),
            flush_takes: None,
            is_cut: false,
            boot: 0,
            config: NodeConfig {
                options: Options {
                    priorities: settings.priorities.clone(),
                    empty_disk: if is_unsure { settings.lost_disk } else { EmptyDisk::New },
                    ..Options::of(settings.features)
                },
                raft,
                boot: 0,
                epoch: Epoch::default(),
                links: Vec::new(),
            },
            lost: false,
            lacks_until: None,
            doomed: None,
            restored_disk: None,
        }
    }
}

fn position(id: NodeId) -> usize {
    usize::from(id.0) - 1
}

fn new_link(seed: u64, number: u64) -> Link {
    Link::new(LinkSettings::PERFECT, (seed ^ (number << 32)).wrapping_mul(SEED_STRIDE))
}

fn link_position(nodes: usize, from: NodeId, to: NodeId) -> usize {
    position(from) * nodes + position(to)
}
