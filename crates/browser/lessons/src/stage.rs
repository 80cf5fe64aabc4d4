//! The run on which a script is played.

use std::collections::BTreeMap;

use netem::LinkSettings;
use node::Epoch;
use node::protocol::NodeEvent;
use node::wal::{Identity, Writer};
use node::{Node, NodeConfig, NodeOutbox};
use page_protocol::{Evidence, GivenLogs};
use raft_core::{Config, Duration, Event, Instant, NodeId, Options, Timing};
use sim::World;
use sim::check::WrongStep;
use sim::checked_run::CheckedRun;
use trace::tape::{NodeSegment, TAPE_BYTES_MAX, Tape, TapeSegment};
use trace::{RunEvent, RunEventKind, SimulatedFault, UserAction};

use crate::lesson::Setup;
use crate::moment::{Member, Moment, Past};

/// The longest time between two instants at which conditions are evaluated, and between two checks of the clients' answers.
const LOOK_EVERY: Duration = Duration::from_millis(20);
/// The limits of a simulated run. They bound the time for which a file from anybody keeps the recorder busy.
const LAST_INSTANT: Instant = Instant(120_000_000);
const EVENTS_MAX: u64 = 150_000;
const ACTIONS_MAX: usize = 2_000;
/// The most entries of all logs, summed over all instants. Conditions and checks take longer when the logs are long.
const ENTRIES_SEEN_MAX: u64 = 20_000_000;

/// Actions with their instants, in order.
pub type TimedActions = Vec<(Instant, UserAction)>;

/// A run that a script moves through, forward only.
pub trait Stage {
    /// Returns the instant that the script has reached.
    fn now(&self) -> Instant;

    /// Returns the run at that instant.
    fn moment(&self) -> Moment<'_>;

    /// Starts to count events again.
    fn mark(&mut self);

    /// Moves to the next instant at which something happens, but not beyond `until`. Returns false if it cannot move.
    fn advance(&mut self, until: Instant) -> bool;

    /// Moves to an instant, or as far as possible.
    fn skip_to(&mut self, at: Instant) {
        while self.advance(at) {}
    }

    /// Carries out an action now.
    ///
    /// # Errors
    /// This run accepts no action, or no further one.
    fn act(&mut self, action: &UserAction) -> Result<(), &'static str>;
}

impl Setup {
    /// Returns basic Raft with these logs on its disks.
    pub fn of(logs: GivenLogs) -> Setup {
        Setup { nodes: logs.nodes.len() as u8, logs, ..Setup::default() }
    }

    /// Returns the founders.
    pub fn members(&self) -> Vec<NodeId> {
        (1..=self.nodes).map(NodeId).collect()
    }

    /// Returns the tape of the cluster before any node starts. A script's run is a branch from its instant 0.
    pub fn first_disks(&self) -> Vec<NodeSegment> {
        let at = Instant(0);
        let mut options = Options::of(self.features);
        for (id, priority) in self.members().into_iter().zip(self.priorities) {
            options.set_priority(id, priority);
        }
        let given = given_logs::disks(&self.logs);
        let disk = |id: NodeId| {
            let raft = Config {
                id,
                members: self.members(),
                timing: Timing::default(),
                seed: 0,
                rules: self.rules,
                compact_after: self.compact_after,
            };
            let peers = self.members().into_iter().filter(|peer| *peer != id);
            let config = NodeConfig {
                options: options.clone(),
                raft,
                boot: 0,
                epoch: Epoch::default(),
                links: peers.map(|peer| (peer, LinkSettings::default())).collect(),
            };
            let mut file = Vec::new();
            if let Some(disk) = given.get(usize::from(id.0) - 1) {
                let identity = Identity::new(id, &self.members(), config.epoch);
                Writer::new(identity, 0, 0).whole(None, disk.hard_state, &disk.log, &mut file);
            }
            let booted = Node::boot(config, [&file, &[]], at, &mut NodeOutbox::default());
            let starts_as = booted.ok().map(|(node, _)| node.save());
            NodeSegment { node: id, boot: 0, segment: TapeSegment::Down { at, starts_as } }
        };
        self.members().into_iter().map(disk).collect()
    }
}

/// A simulated cluster with the checkers. It runs exactly as a branch with the same seed and actions does.
#[derive(Debug)]
pub struct Simulation {
    world: World<'static>,
    checked: CheckedRun,
    /// For each member that has been down, the node that would have started from its disk.
    disks: BTreeMap<NodeId, Node>,
    past: Past,
    /// The wins and commits so far.
    evidence: Evidence,
    judged_at: Instant,
    entries_seen: u64,
    actions: TimedActions,
}

/// Why the world and the tape return no errors.
const OWN_RUN: &str = "a world without a checker finds no violation, and its tape can be rebuilt";

impl Simulation {
    /// Creates the cluster at instant 0, with all members down.
    pub fn new(setup: &Setup) -> Simulation {
        let mut start = Tape::new(&setup.members(), TAPE_BYTES_MAX);
        for NodeSegment { node, boot, segment } in setup.first_disks() {
            start.add_segment(node, boot, segment).expect(OWN_RUN);
        }
        let mut simulation = Simulation {
            world: World::from_tape(&start, Instant(0), Vec::new(), setup.seed, None),
            checked: CheckedRun::new(&setup.members(), TAPE_BYTES_MAX),
            disks: BTreeMap::new(),
            past: Past::default(),
            evidence: Evidence::default(),
            judged_at: Instant(0),
            entries_seen: 0,
            actions: Vec::new(),
        };
        simulation.finish_instant(Instant(0));
        simulation
    }

    /// Returns all actions so far.
    pub fn actions(&self) -> &[(Instant, UserAction)] {
        &self.actions
    }

    /// Returns the first step so far that breaks a rule of Raft.
    pub(crate) fn wrong_step(&self) -> Option<WrongStep> {
        self.checked.report().wrong_step
    }

    /// Carries out all events up to an instant, and checks them.
    fn finish_instant(&mut self, at: Instant) {
        self.world.run_until(at, |world| world.events() >= EVENTS_MAX).expect(OWN_RUN);
        let mut changed_disks = Vec::new();
        for NodeSegment { node, boot, segment } in self.world.take_segments() {
            changed_disks.extend(matches!(segment, TapeSegment::Down { .. }).then_some(node));
            // Without some rule, a disk can hold an impossible state. A branch leaves such a boot out, too.
            let _ = self.checked.add_segment(node, boot, segment);
        }
        let mut events = Vec::new();
        while self.checked.replay_next(&mut |event| events.push(event)) {
            events.drain(..).for_each(|event| self.note_step(&event));
        }
        events.iter().for_each(|event| self.note_step(event));
        let mut note = |event| self.past.note(&event);
        self.world.take_events().for_each(&mut note);
        if at.since(self.judged_at) >= LOOK_EVERY {
            self.judged_at = at;
            self.checked.set_history(self.world.history());
            self.checked.judge_calls(&mut note);
        }
        for id in changed_disks {
            self.disks.extend(self.checked.tape.disk(id, at).map(|disk| (id, disk.starts_as)));
        }
    }

    /// Notes an event of the step that was replayed last.
    fn note_step(&mut self, event: &RunEvent) {
        self.past.note(event);
        let RunEventKind::Reported { node: id, event: NodeEvent::Raft(decision) } = &event.what else {
            return;
        };
        match (decision, self.checked.tape.node(*id)) {
            (Event::BecameLeader { term, .. }, _) => self.evidence.note_win(event.at, *id, *term),
            (Event::CommitAdvanced { from, to, .. }, Some(node)) => {
                self.evidence.note_commit(event.at, node, *from, *to)
            }
            _ => return,
        }
        self.past.conflict = self.past.conflict.or(self.evidence.found().first().map(|(_, harm)| *harm));
    }
}

impl Stage for Simulation {
    fn now(&self) -> Instant {
        self.world.now()
    }

    fn moment(&self) -> Moment<'_> {
        let member = |id| {
            let running = self.world.nodes().find(|node| node.view().id == id);
            Member { id, runs: running.is_some(), node: running.or(self.disks.get(&id)) }
        };
        Moment { at: self.now(), members: self.checked.tape.members().map(member).collect(), past: &self.past }
    }

    fn mark(&mut self) {
        self.past.mark(self.world.now());
    }

    fn advance(&mut self, until: Instant) -> bool {
        let until = until.min(self.now() + LOOK_EVERY).min(LAST_INSTANT);
        if until <= self.now() || self.world.events() >= EVENTS_MAX || self.entries_seen >= ENTRIES_SEEN_MAX {
            return false;
        }
        self.entries_seen += self.world.nodes().map(|node| node.view().last_index().0).sum::<u64>();
        let has_event = self.world.step(until).expect(OWN_RUN);
        self.finish_instant(if has_event { self.now() } else { until });
        true
    }

    fn act(&mut self, action: &UserAction) -> Result<(), &'static str> {
        if self.actions.len() == ACTIONS_MAX {
            return Err("a script can carry out at most 2,000 actions");
        }
        self.world.act(action).expect(OWN_RUN);
        self.actions.push((self.now(), action.clone()));
        if let UserAction::Simulate(SimulatedFault::Call(id, ..) | SimulatedFault::CallInTurn(id, ..)) = action {
            self.past.beside = Some(*id);
        }
        if *action == UserAction::Recover {
            // Another history begins.
            self.evidence = Evidence::default();
        }
        self.finish_instant(self.now());
        Ok(())
    }
}
