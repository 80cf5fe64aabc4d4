//! The schedule of an edited or ablated run: everything that was done to it since it first left Raft. It can run again
//! with other rules.
//!
//! Branches and scenarios repeat exactly. Of real nodes, only the inputs are known: the schedule takes the faults and
//! calls from them, and the simulator supplies its own delays and random timeouts.

use std::collections::BTreeSet;
use std::rc::Rc;

use node::protocol::Request;
use node::{Node, NodeInput, Step};
use page_protocol::RunId;
use raft_core::{Duration, Instant, NodeId, Options, Rule, Rules};
use recorder::Recording;
use recorder::run::{Mark, Run};
use recorder::task::Yielder;
use sim::{Move, Scenario};
use trace::tape::{InFlightFrame, NodeSegment, Origin, TapeSegment};
use trace::{ClientEvent, InProgress, SimulatedFault, UserAction};

/// The longest part of a recorded run that is repeated, in microseconds, and the most client calls in it.
const RECORDED_US_MAX: u64 = 300_000_000;
const CALLS_MAX: usize = 1_000;
/// How much virtual time is simulated between two pauses.
const SLICE: Duration = Duration::from_millis(500);
/// How long a recorded run is repeated beyond its violation.
const AFTERMATH: Duration = Duration::from_millis(2_000);
/// An equal request about the members or the leader within this time counts as a retry.
const RETRY_WITHIN: Duration = Duration::from_millis(1_000);

/// A start, and the branches that follow it, each from the one before.
#[derive(Clone)]
pub(super) struct Schedule {
    start: Start,
    legs: Vec<Leg>,
    /// Whether the schedule gives the very same run again if the rules stay the same.
    pub(super) is_exact: bool,
}

#[derive(Clone)]
enum Start {
    /// The first leg branches from this run, with these messages in flight and this work in progress.
    Run(RunId, Vec<InFlightFrame>, Option<InProgress>),
    /// A scenario of this name runs first.
    Scenario(String, Box<Scenario>),
}

/// One branch of a schedule.
#[derive(Clone)]
struct Leg {
    name: String,
    from: Instant,
    until: Instant,
    seed: u64,
    /// Whether it continues what was in progress. Branches of earlier versions do not.
    takes_over: bool,
    /// An act of a branch has its mark, so that the story tells it in the same way.
    acts: Vec<(Instant, UserAction, Option<Mark>)>,
}

/// Returns the schedule of such a run up to an instant.
pub(super) fn schedule_of<'a>(recording: &'a Recording, run: &'a Run, mut until: Instant) -> Schedule {
    let mut legs = Vec::new();
    let mut run = recording.run_at(run, until);
    let (start, is_exact) = loop {
        if let Some(scenario) = &run.scenario {
            break (Start::Scenario(run.name.clone(), Box::new(scenario.clone())), true);
        }
        let from = run.left();
        let parent = run.branched_from.and_then(|(parent, _)| recording.runs.get(&parent));
        let (Some(branch), Some(parent)) = (&run.branch, parent.filter(|parent| parent.first() <= from)) else {
            // The live run never ends, and what matters is its violation.
            let violated = run.ablated_violation().filter(|at| legs.is_empty() && *at > run.first());
            let leg = recorded_leg(run, violated.map_or(until, |at| until.min(at + AFTERMATH)));
            let frames = run.checked_run.tape.frames_in_flight(leg.from);
            let in_progress = Some(run.in_progress(leg.from));
            legs.push(leg);
            break (Start::Run(run.id, frames, in_progress), false);
        };
        legs.push(Leg {
            name: run.name.clone(),
            from,
            until,
            seed: branch.seed,
            takes_over: branch.in_progress.is_some(),
            acts: (branch.acts.iter().zip(&branch.marks))
                .filter(|((at, _), _)| *at <= until)
                .map(|((at, act), mark)| (*at, act.clone(), Some(*mark)))
                .collect(),
        });
        if parent.rules_off(from).is_empty() && parent.edits_at(from).is_empty() {
            break (Start::Run(parent.id, branch.frames.clone(), branch.in_progress.clone()), true);
        }
        run = parent;
        until = from;
    };
    legs.reverse();
    Schedule { start, legs, is_exact }
}

/// Returns the work that runs a schedule without edits, and with the rules in `restored` always on; `None` if its start
/// is no longer available.
///
/// The work returns runs without numbers, each a branch of the one before.
pub(super) fn repeat(
    recording: &Recording,
    schedule: &Schedule,
    restored: &[Rule],
) -> Option<impl AsyncFnOnce(Rc<Yielder>) -> Vec<Run> + use<>> {
    let restore = |rules: Rules| restored.iter().fold(rules, |rules, rule| rules.with(*rule, true));
    let Schedule { start, mut legs, .. } = schedule.clone();
    let edits = |act: &UserAction| matches!(act, UserAction::Simulate(SimulatedFault::Edit(_)));
    legs.iter_mut().for_each(|leg| leg.acts.retain(|(_, act, _)| !edits(act)));
    for (_, act, _) in legs.iter_mut().flat_map(|leg| &mut leg.acts) {
        if let UserAction::SetRules(rules) = act {
            *rules = restore(*rules);
        }
    }
    let (scenario, mut first) = match start {
        Start::Scenario(name, mut scenario) => {
            scenario.settings.rules = restore(scenario.settings.rules);
            scenario.settings.remove_edits();
            for (_, next) in &mut scenario.moves {
                if let Move::TakeOver(rules, _) = next {
                    *rules = restore(*rules);
                }
            }
            (Some((name, scenario)), None)
        }
        Start::Run(id, frames, in_progress) => {
            let leg = legs.first_mut()?;
            let parent = recording
                .runs
                .get(&id)
                .filter(|parent| parent.first() <= leg.from && parent.edits_at(leg.from).is_empty())?;
            let rules = recording.rules_at(parent, &parent.checked_run.tape.cluster_at(leg.from));
            if restore(rules) != rules {
                leg.acts.insert(0, (leg.from, UserAction::SetRules(restore(rules)), None));
            }
            (None, Some(Run::branch(parent, RunId(0), leg.from, frames, in_progress, leg.seed)))
        }
    };
    Some(async move |yielder: Rc<Yielder>| {
        let mut runs: Vec<Run> = Vec::new();
        if let Some((name, scenario)) = scenario {
            let members: Vec<NodeId> = (1..=scenario.settings.nodes).map(NodeId).collect();
            runs.push(Run::of_scenario(&members, RunId(0), name, *scenario, &yielder).await);
        }
        for leg in &legs {
            let next = runs.last().map(|parent| {
                let frames = parent.checked_run.tape.frames_in_flight(leg.from);
                let in_progress = leg.takes_over.then(|| parent.in_progress(leg.from));
                Run::branch(parent, RunId(0), leg.from, frames, in_progress, leg.seed)
            });
            let Some(mut run) = first.take().or(next) else { break };
            yielder.continue_from(yielder.done());
            let share = (1.0 / legs.len() as f64).min(1.0 - yielder.done());
            leg.carry_out(&mut run, &yielder, share).await;
            runs.push(run);
        }
        runs
    })
}

impl Leg {
    /// Carries out the actions in a new branch.
    async fn carry_out(&self, run: &mut Run, yielder: &Yielder, share: f64) {
        run.name.clone_from(&self.name);
        let whole = self.until.since(self.from).0.max(1) as f64;
        let mut reached = self.from;
        let acts = self.acts.iter().map(|(at, act, mark)| (*at, Some((act, *mark))));
        for (at, act) in acts.chain([(self.until, None)]) {
            loop {
                reached = at.clamp(reached, reached + SLICE);
                run.extend(reached);
                yielder.pause(share * reached.since(self.from).0 as f64 / whole).await;
                if reached >= at {
                    break;
                }
            }
            match act {
                Some((act, Some(mark))) => run.act_with(mark, act),
                Some((act, None)) => run.act(act),
                None => {}
            }
        }
    }
}

/// Returns what was done to recorded nodes up to `until`, from just before a rule was first off, or from as early as
/// the limits allow.
fn recorded_leg(run: &Run, until: Instant) -> Leg {
    let tape = &run.checked_run.tape;
    let calls = run.client_events().filter_map(|(at, _, event)| match event {
        ClientEvent::Invoked(operation) if at <= until => Some((at, UserAction::Submit(operation))),
        _ => None,
    });
    let acts: Vec<(Instant, UserAction)> = calls.collect();
    // The page marks a change of the rules a moment before it reaches the nodes.
    let marked = run.fault_events().filter(|(_, key, _)| key == trace::rules::FAULT).map(|(at, ..)| at.0);
    let ablated = tape.ablations.until(until).into_iter().map(|(_, at)| at.0).chain(marked).min();
    let bounds = [
        Instant(ablated.unwrap_or(0).saturating_sub(1)),
        Instant(until.0.saturating_sub(RECORDED_US_MAX)),
        acts.iter().rev().nth(CALLS_MAX).map_or(Instant(0), |(at, _)| *at),
        run.event_index.first(),
    ];
    let from = bounds.into_iter().fold(run.first(), Instant::max).min(until);
    Leg {
        name: run.name.clone(),
        from,
        until,
        seed: from.0,
        takes_over: true,
        acts: (with_recorded_actions(run, acts, from, until).into_iter()).map(|(at, act)| (at, act, None)).collect(),
    }
}

/// Returns `acts` and the actions that the inputs of recorded nodes show, in order, from after `from` up to `until`.
fn with_recorded_actions(
    run: &Run,
    mut acts: Vec<(Instant, UserAction)>,
    from: Instant,
    until: Instant,
) -> Vec<(Instant, UserAction)> {
    let mut options = Vec::new();
    for NodeSegment { node, segment, .. } in run.checked_run.tape.reader(from, until) {
        match segment {
            TapeSegment::Began { at, origin } => {
                // The settings can have changed while all nodes were down.
                if let Some((rules, started_with)) = settings_of(origin) {
                    acts.push((at, UserAction::SetRules(rules)));
                    options.push((at, started_with));
                }
                acts.push((at, UserAction::Start(node)));
            }
            TapeSegment::Ended { at } => acts.push((at, UserAction::Crash(node))),
            TapeSegment::Down { at, starts_as: None } => acts.push((at, UserAction::Wipe(node))),
            TapeSegment::Down { .. } => {}
            TapeSegment::Steps(steps) => {
                for step in steps {
                    match step {
                        Step::Take(at, NodeInput::SetOptions(new)) => options.push((at, *new)),
                        step => acts.extend(action_of(node, step)),
                    }
                }
            }
        }
    }
    acts.splice(..0, changes_of(options));
    acts.retain(|(at, _)| *at > from);
    acts.sort_by_key(|(at, _)| *at);
    // Each node has recorded the same change.
    let mut rules = None;
    let mut timing = None;
    let mut request = None;
    acts.retain(|(at, act)| match act {
        UserAction::Admin(new) => {
            request.replace((*at, new.clone())).is_none_or(|(sent, last)| last != *new || at.since(sent) > RETRY_WITHIN)
        }
        UserAction::SetRules(new) => rules.replace(*new) != Some(*new),
        UserAction::SetTiming(new) => timing.replace(*new) != Some(*new),
        _ => true,
    });
    acts
}

fn settings_of(origin: Origin) -> Option<(Rules, Options)> {
    match origin {
        Origin::Disk { config, .. } => Some((config.raft.rules, config.options)),
        Origin::State(state) => Node::load(&state).ok().map(|node| (node.rules(), node.options().clone())),
    }
}

/// Returns the actions that give a cluster these options, each at its instant.
fn changes_of(mut options: Vec<(Instant, Options)>) -> Vec<(Instant, UserAction)> {
    options.sort_by_key(|(at, _)| *at);
    let mut acts = Vec::new();
    let mut features = None;
    let mut before = Options::BASIC;
    for (at, new) in options {
        if features.replace(new.features) != Some(new.features) {
            acts.push((at, UserAction::SetFeatures(new.features)));
        }
        let listed: BTreeSet<NodeId> = before.priorities.iter().chain(&new.priorities).map(|(id, _)| *id).collect();
        let changed = listed.into_iter().filter(|id| before.priority(*id) != new.priority(*id));
        acts.extend(changed.map(|id| (at, UserAction::SetPriority(id, new.priority(id)))));
        before = new;
    }
    acts
}

/// Returns the action of a person that caused an input of a node.
fn action_of(node: NodeId, step: Step) -> Option<(Instant, UserAction)> {
    let Step::Take(at, input) = step else { return None };
    let act = match input {
        NodeInput::SetLink { peer, settings } => UserAction::SetLink { from: node, to: peer, settings },
        NodeInput::AlterMessage { message, action } => UserAction::AlterMessage { to: node, message, action },
        NodeInput::SetTiming(timing) => UserAction::SetTiming(timing),
        NodeInput::SetRules(rules) => UserAction::SetRules(rules),
        NodeInput::SetPaused(paused) => UserAction::SetPaused(node, paused),
        NodeInput::FireTimer => UserAction::FireTimer(node),
        NodeInput::Request { body: Request::Admin(request), .. } => UserAction::Admin(*request),
        NodeInput::Tick
        | NodeInput::SetOptions(_)
        | NodeInput::KeepQueueLimit(_)
        | NodeInput::Disconnected(_)
        | NodeInput::NameHistory(_)
        | NodeInput::NameDisks(_)
        | NodeInput::Rejoin
        | NodeInput::GoOnAfter(_)
        | NodeInput::SetRevision(_)
        | NodeInput::SetEdits(_)
        | NodeInput::SetNextIndex(..)
        | NodeInput::StepDownEarly
        | NodeInput::Arrive { .. }
        | NodeInput::Synced { .. }
        | NodeInput::Request { .. }
        | NodeInput::SetInbound { .. } => return None,
    };
    Some((at, act))
}

/// Returns what was done to the nodes of a run that is no branch.
pub(super) fn recorded_actions(run: &Run, from: Instant, until: Instant) -> Vec<(Instant, UserAction)> {
    let mut acts = Vec::new();
    for NodeSegment { node, segment, .. } in run.checked_run.tape.reader(from, until) {
        let TapeSegment::Began { at, origin } = segment else {
            continue;
        };
        // The links of a node can have changed while it was down.
        let links = match origin {
            Origin::Disk { config, .. } => config.links,
            Origin::State(state) => Node::load(&state).map_or_default(|node| node.links().collect()),
        };
        let from = node;
        acts.extend((links.into_iter()).map(|(to, settings)| (at, UserAction::SetLink { from, to, settings })));
    }
    acts.extend(run.all_client_events().filter_map(|(at, _, event)| match event {
        ClientEvent::Invoked(operation) if at > from && at <= until => Some((at, UserAction::Submit(operation))),
        _ => None,
    }));
    with_recorded_actions(run, acts, from, until)
}
