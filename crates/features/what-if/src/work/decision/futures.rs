//! Runs futures with other seeds, and counts those that have the outcome.

use std::collections::BTreeMap;
use std::ops::Range;

use ftqueue::{Sequence, SessionId};
use node::codec;
use node::protocol::{Arriving, MessageId};
use raft_core::{Instant, NodeId};
use recorder::run::{Continuation, EVENTS_AT_ONCE_MAX};
use serde::{Deserialize, Serialize};
use sim::World;
use sim::check::KnownCommit;
use sim::checked_run::CheckedRun;
use trace::tape::{NodeSegment, TAPE_BYTES_MAX, TapeSegment};
use trace::{RunEventKind, UserAction};

use super::outcome::{Goal, Outcome};
use super::watch::{Watch, has_lost, wins};

/// What all futures of a question share.
#[derive(Serialize, Deserialize)]
pub(super) struct Setup {
    pub(super) outcome: Outcome,
    /// The last instant of each future.
    pub(super) until: Instant,
    pub(super) plan: Plan,
}

/// The actions and faults of a run.
#[derive(Serialize, Deserialize)]
pub(super) enum Plan {
    /// Those of a branch or of real nodes, up to the outcome.
    Actions(Vec<(Instant, Action)>),
    Scenario {
        file: Vec<u8>,
        /// An instant of its plan, before which no future begins.
        from: Instant,
        /// Whether the outcome comes when the simulator repairs and checks the cluster.
        is_after_plan: bool,
    },
}

#[derive(Serialize, Deserialize)]
pub(super) enum Action {
    Act(UserAction),
    /// A branch begins, whose clients have no sessions yet.
    NewClients,
}

/// Some futures that begin at one instant.
#[derive(Serialize, Deserialize)]
pub(super) struct Batch {
    pub(super) at: Instant,
    /// Each number gives another seed.
    pub(super) numbers: Range<u32>,
    /// An encoded [`Start`], unless the run is a scenario.
    pub(super) start: Vec<u8>,
}

/// The result of a batch.
#[derive(Serialize, Deserialize)]
pub struct Tally {
    pub(super) at: Instant,
    pub(super) tried: u32,
    pub(super) hits: u32,
    /// The virtual time of all these futures, in microseconds.
    pub(super) simulated_us: u64,
}

/// An instant of a branch or of real nodes.
#[derive(Serialize, Deserialize)]
pub(super) struct Start {
    pub(super) state: Excerpt,
    /// The time before it, if the futures need the checkers.
    pub(super) past: Option<Excerpt>,
    /// The last commit, which can be older than `past`.
    pub(super) commit: Option<KnownCommit>,
    pub(super) from: Continuation,
    pub(super) sessions: Vec<(SessionId, Sequence)>,
}

/// A part of a tape. It begins with the states at `from`.
#[derive(Serialize, Deserialize)]
pub(super) struct Excerpt {
    pub(super) from: Instant,
    pub(super) members: Vec<NodeId>,
    pub(super) segments: Vec<NodeSegment>,
}

/// Runs the futures of one question. Create it from the answer to [`crate::messages::BeginDecision`],
/// and pass it each batch.
pub struct OtherSeeds {
    setup: Setup,
    /// The world of a scenario at the first instant. A tape lacks its faults, disks and checkers.
    simulation: Option<World<'static>>,
}

impl OtherSeeds {
    /// Prepares the futures of a setup.
    ///
    /// # Errors
    /// The bytes are no setup.
    pub fn new(setup: &[u8]) -> Result<OtherSeeds, String> {
        let setup: Setup = codec::decode(setup).map_err(|why| why.to_string())?;
        let mut simulation = None;
        if let Plan::Scenario { file, from, .. } = &setup.plan {
            let mut scenario = sim::file::read(file).map_err(|why| why.to_string())?;
            scenario.faults.retain(|fault| fault.at <= setup.outcome.at);
            scenario.operations.retain(|(at, ..)| *at <= setup.outcome.at);
            simulation = Some(sim::run_up_to(&scenario, *from, |_| true).0.detached());
        }
        Ok(OtherSeeds { setup, simulation })
    }

    /// Runs a batch. Returns the result for [`crate::messages::NextBatch`], also if the batch fails.
    pub fn run(&self, batch: &[u8]) -> Vec<u8> {
        let batch = codec::decode(batch).map_err(|why| why.to_string());
        codec::encode(&batch.and_then(|batch| self.tally(batch)))
    }

    fn tally(&self, Batch { at, numbers, start }: Batch) -> Result<Tally, String> {
        let tried = numbers.len() as u32;
        let mut hits = 0;
        let mut simulated_us = 0;
        let mut count = |is_hit: bool, end: Instant| {
            hits += u32::from(is_hit);
            simulated_us += end.since(at).0;
        };
        // No two instants share their seed, so that their errors are independent.
        let seeds = numbers.map(|number| (at.0 << 16) ^ u64::from(number));
        let is_after_plan = matches!(self.setup.plan, Plan::Scenario { is_after_plan: true, .. });
        if is_after_plan && let Some(first) = self.simulation.as_ref() {
            for (is_hit, end) in seeds.map(|seed| self.finish_scenario(first, (at, seed))) {
                count(is_hit, end);
            }
        } else if let Some(first) = &self.simulation {
            let mut world = first.copy();
            // The outcome comes later, so the run has no violation up to here.
            world.run_until(at, |_| false).map_err(|why| why.to_string())?;
            for seed in seeds {
                let mut future = world.copy();
                future.change_seed(seed);
                count(self.continue_scenario(&mut future)?, future.now());
            }
        } else {
            let start: Start = codec::decode(&start).map_err(|why| why.to_string())?;
            let state = start.state.replay();
            let past = start.past.as_ref().map(Excerpt::replay);
            for seed in seeds {
                let mut future = start.from.world(&state.tape, seed, |_| None);
                // A branch's seed does not reach the nodes that run already.
                future.change_seed(seed);
                count(self.continue_tape(&mut future, &start, past.as_ref())?, future.now());
            }
        }
        Ok(Tally { at, tried, hits, simulated_us })
    }

    /// Reports whether a future of a scenario has the outcome.
    fn continue_scenario(&self, world: &mut World) -> Result<bool, String> {
        let needs_checkers = matches!(self.setup.outcome.goal, Goal::Breaks(_));
        let known = self.follow(world)?;
        Ok(known.unwrap_or_else(|| needs_checkers && world.judge_answers().is_err()))
    }

    /// Reports whether a future has the outcome after the plan of a scenario, and when it ends. The simulator's last
    /// steps cannot be entered in the middle, so each future repeats the run from `first` until its seed changes.
    fn finish_scenario(&self, first: &World, reseed: (Instant, u64)) -> (bool, Instant) {
        let goal = &self.setup.outcome.goal;
        let needs_checkers = matches!(goal, Goal::Breaks(_));
        // Some guarantees are checked only at the very end.
        let last = if needs_checkers { Instant::NEVER } else { self.setup.until };
        let mut has_won = None;
        let ended = sim::run_with_other_seed(first, reseed, last, |event| {
            if has_won.is_none()
                && let RunEventKind::Reported { node, event: reported } = &event.what
            {
                has_won = if event.at > reseed.0 { wins(goal, *node, reported) } else { None };
            }
        });
        let is_hit = has_won.unwrap_or(needs_checkers && ended.violation.is_some());
        (is_hit, Instant(ended.virtual_time.0))
    }

    /// Reports whether a future of a branch or of real nodes has the outcome.
    fn continue_tape(&self, world: &mut World, start: &Start, past: Option<&CheckedRun>) -> Result<bool, String> {
        let at = start.state.from;

        world.set_sessions(&start.sessions);
        if let Some(known) = self.follow(world)? {
            return Ok(known);
        }
        let is_lost = match &self.setup.outcome.goal {
            Goal::Lost(lost) | Goal::Breaks(Some(lost)) => has_lost(world, at, lost),
            _ => false,
        };
        Ok(is_lost || past.is_some_and(|past| is_violated(world, past, start)))
    }

    /// Runs a future with the actions that are still to come. Returns whether it has the outcome, if a single step
    /// shows that.
    fn follow(&self, world: &mut World) -> Result<Option<bool>, String> {
        let began = world.now();
        let events_max = world.events() + EVENTS_AT_ONCE_MAX;
        let actions = self.setup.plan.actions();
        let actions = &actions[actions.partition_point(|(at, _)| *at <= began)..];
        let mut watch = Watch::new(&self.setup.outcome.goal, world);
        let mut substitutes = BTreeMap::new();
        let actions = actions.iter().map(|(at, action)| (*at, Some(action)));
        for (at, action) in actions.chain([(self.setup.until, None)]) {
            loop {
                let stepped = world.step(at);
                if let Some(known) = watch.look(world, stepped.is_err()) {
                    return Ok(Some(known));
                }
                if world.events() >= events_max {
                    return Err("Too much happens in this time. Look back less far.".to_owned());
                }
                if stepped == Ok(false) {
                    break;
                }
            }
            let mut done = world.run_until(at, |_| false).map(drop);
            match action {
                Some(Action::Act(act)) => {
                    let act = aimed(world, act, &mut substitutes);
                    done = done.and(world.act(&act));
                }
                Some(Action::NewClients) => world.set_sessions(&[]),
                None => {}
            }
            if let Some(known) = watch.look(world, done.is_err()) {
                return Ok(Some(known));
            }
        }
        Ok(None)
    }
}

impl Plan {
    /// Returns the actions. A scenario has none, because its world carries out its plan.
    pub(super) fn actions(&self) -> &[(Instant, Action)] {
        match self {
            Plan::Actions(actions) => actions,
            Plan::Scenario { .. } => &[],
        }
    }
}

impl Excerpt {
    /// Returns the part as a run that is replayed to its end.
    fn replay(&self) -> CheckedRun {
        let segments = self.segments.clone();
        replayed(&self.members, self.from, segments, |run| run.start_known_members(&mut drop))
    }
}

/// Replays and checks segments. `start` gets the run when it has the states at `from`, and must not yet know the nodes
/// that boot later.
fn replayed(
    members: &[NodeId],
    from: Instant,
    segments: Vec<NodeSegment>,
    start: impl Fn(&mut CheckedRun),
) -> CheckedRun {
    let is_first = |recorded: &NodeSegment| match recorded.segment {
        TapeSegment::Began { at, .. } | TapeSegment::Down { at, .. } => at <= from,
        _ => false,
    };
    let (first, later): (Vec<_>, Vec<_>) = segments.into_iter().partition(is_first);
    let mut run = CheckedRun::new(members, TAPE_BYTES_MAX);
    add_all(&mut run, first);
    start(&mut run);
    add_all(&mut run, later);
    while run.replay_next(&mut drop) {}
    run
}

fn add_all(run: &mut CheckedRun, segments: Vec<NodeSegment>) {
    for NodeSegment { node, boot, segment } in segments {
        // A branch leaves out a boot that cannot be rebuilt, too.
        let _ = run.add_segment(node, boot, segment);
    }
}

/// Reports whether the checkers find a violation in a future that has ended. `past` leads to its first instant.
fn is_violated(world: &mut World, past: &CheckedRun, start: &Start) -> bool {
    let at = start.state.from;
    let segments = world.take_segments();
    let mut run = replayed(&start.state.members, at, segments, |run| {
        run.start_after(past, at);
        run.remember_commit(start.commit);
    });
    run.set_history(world.history());
    run.judge_calls(&mut drop);
    !run.report().violations.is_empty()
}

/// Returns an action for this future. If its message is not in flight here, it takes the next one on the same link.
fn aimed(world: &World, act: &UserAction, substitutes: &mut BTreeMap<MessageId, MessageId>) -> UserAction {
    let UserAction::AlterMessage { to, message, action } = *act else {
        return act.clone();
    };
    let receiver = world.nodes().filter(|node| node.view().id == to);
    let on_link = receiver.flat_map(|node| node.arriving()).filter(|arriving| arriving.message.from == message.from);
    let wanted = substitutes.get(&message).copied().unwrap_or(message);
    let found = on_link.min_by_key(|it: &Arriving| (it.message != wanted, it.arrives));
    let substitute = found.map_or(wanted, |arriving| arriving.message);
    substitutes.insert(message, substitute);
    UserAction::AlterMessage { to, message: substitute, action }
}
