//! Carries out a scenario from its start to its verdict.
//!
//! 1. The cluster runs with faults, for the time that the scenario sets.
//! 2. A majority becomes healthy, and all other faults stay. The cluster must commit.
//! 3. Everything is repaired. The cluster must elect a leader, agree, and answer every client.
//! 4. Every queue is emptied. All nodes must hold what the log produces.
//! 5. The clients' answers are checked for linearizability, and every item is accounted for.
//!
//! A scenario with [moves](crate::Move) ends with these, after the first step.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use ftqueue::{Operation, QueueId, Write};
use node::slow_disks::SlowMajority;
use raft_core::{Duration, Features, Instant};
use trace::tape::NodeSegment;
use trace::{RunEvent, RunEventKind};

use crate::check::{Guarantee, StepChecker, Violation, WrongStep};
use crate::coverage::Coverage;
use crate::leader_time::LeaderTime;
use crate::lineages::TWO_HISTORIES;
use crate::scenario::Scenario;
use crate::settings::Settings;
use crate::world::{SentWrite, World};

/// The shortest time that a cluster gets to agree and to answer its clients after the last fault.
const CONVERGES_WITHIN: Duration = Duration::from_millis(30_000);
/// The time grows with slow timers and slow disks: it suffices for this many elections and this many flushes in
/// sequence.
const ELECTIONS_MAX: u64 = 20;
const FLUSHES_MAX: u64 = 20;
/// The shortest time that a cluster gets for each further operation after that.
const ANSWERS_WITHIN: Duration = Duration::from_millis(2_000);
/// That time also suffices for this many flushes and round trips.
const TRIPS_MAX: u64 = 4;
/// Virtual time between two reports of progress.
const PROGRESS_EVERY: Duration = Duration::from_millis(1_000);

/// Why a run with moves has no verdict on answers and agreement.
const ENDS_WITH_MOVES: &str = "the run ends with its last planned step";

/// How far a run has come.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Progress {
    /// The virtual time.
    pub now: Instant,
    /// Number of events: inputs of nodes, client operations and faults.
    pub events: u64,
    /// Bytes that nodes have sent to each other.
    pub sent_bytes: u64,
}

impl Progress {
    fn of(world: &World<'_>) -> Progress {
        Progress { now: world.now(), events: world.events(), sent_bytes: world.sent_bytes() }
    }
}

/// The result of a run, with the verdict of the checkers.
///
/// `linearizable` and `converged` are `None` if the run ended early or the checkers could not decide. In the latter case,
/// `unjudged` and `convergence_unjudged` have the reason.
#[derive(Clone, Debug)]
pub struct RunOutcome {
    /// Virtual time that passed.
    pub virtual_time: Duration,
    /// Number of events: inputs of nodes, client operations and faults.
    pub events: u64,
    /// Number of terms that had a leader.
    pub elections: u64,
    /// Number of operations that were answered, with those that emptied the queues at the end.
    pub answered: u64,
    /// Number of nodes that founded the cluster.
    pub nodes: u8,
    /// Number of operations that clients were given while there were faults.
    pub asked: u64,
    /// Number of operations that were answered by the time the repaired cluster agreed.
    pub acknowledged: u64,
    /// If a wipe left no working majority: the numbers of operations that were due and answered before that.
    pub served_until_loss: Option<(u64, u64)>,
    /// Number of faults that began.
    pub faults: u64,
    /// How often each kind of fault took effect.
    pub coverage: Coverage,
    /// How long the cluster had a leader while there were faults.
    pub leader_time: LeaderTime,
    /// The time from when a majority was healthy to the next commit, if that was checked.
    pub commit_time: Option<Duration>,
    /// Whether the cluster had to wait at the end, and was recovered.
    pub was_recovered: bool,
    /// The first violated guarantee. A [direct](Guarantee::is_direct) check counts only if no other fails.
    pub violation: Option<Violation>,
    /// The first step that breaks a rule of Raft, unless a guarantee was violated by then.
    pub wrong_step: Option<WrongStep>,
    /// The first vote for a worse log. It need not do harm, so the run continues.
    pub worse_vote: Option<Violation>,
    /// Whether one order of operations explains all answers to clients.
    pub linearizable: Option<bool>,
    /// Why not all answers were judged.
    pub unjudged: Option<String>,
    /// Whether the cluster agreed and answered after the last fault.
    pub converged: Option<bool>,
    /// Why the cluster is not blamed for failing to agree, such as timers that are too short for its disks.
    pub convergence_unjudged: Option<String>,
    /// Whether flushes took longer than the election timeout on so many nodes that the others were no majority, and for
    /// how long.
    pub slow_disks: Option<SlowMajority>,
    /// Hash of everything that happened.
    pub trace_hash: u64,
    /// Hash of the final state.
    pub state_hash: u64,
}

/// Carries out a scenario.
///
/// Calls `progress` after each second of virtual time; the run ends early when it returns false.
pub fn run(scenario: &Scenario, progress: impl FnMut(Progress) -> bool) -> RunOutcome {
    carry_out(&mut started(World::new(scenario)), progress, |_| ())
}

/// Carries out a scenario like [`run()`], and passes every event to `on_event`.
pub fn run_observed(
    scenario: &Scenario,
    progress: impl FnMut(Progress) -> bool,
    on_event: impl FnMut(RunEvent),
) -> RunOutcome {
    carry_out(&mut started(World::watched(scenario)), progress, on_event)
}

/// Carries out a scenario like [`run_observed`], with a [`RunEventKind::State`] after each step of a node.
pub fn run_with_states(
    scenario: &Scenario,
    progress: impl FnMut(Progress) -> bool,
    on_event: impl FnMut(RunEvent),
) -> RunOutcome {
    let mut world = started(World::watched(scenario));
    world.reports_states = true;
    carry_out(&mut world, progress, on_event)
}

/// Carries out a scenario like [`run_observed`], with a [`RunEventKind::Changed`] for each step that changes a node.
pub fn run_with_changes(
    scenario: &Scenario,
    progress: impl FnMut(Progress) -> bool,
    on_event: impl FnMut(RunEvent),
) -> RunOutcome {
    let mut world = started(World::watched(scenario));
    world.node_watch = Some(trace::NodeWatch::default());
    carry_out(&mut world, progress, on_event)
}

/// Carries out a scenario up to `last`, or to its end if that comes first.
///
/// Returns the world as it is then, and the result so far.
pub fn run_up_to(
    scenario: &Scenario,
    last: Instant,
    progress: impl FnMut(Progress) -> bool,
) -> (World<'_>, RunOutcome) {
    let mut world = started(World::new(scenario));
    world.ends_at(last);
    let outcome = carry_out(&mut world, progress, |_| ());
    (world, outcome)
}

/// Carries out the rest of a scenario up to `last`, in a copy of a world that has not passed the end of its plan. The seed changes after
/// the instant `after`, which may be in any later step of the run.
pub fn run_with_other_seed(
    world: &World<'_>,
    (after, seed): (Instant, u64),
    last: Instant,
    on_event: impl FnMut(RunEvent),
) -> RunOutcome {
    let mut world = world.copy();
    world.watch_other_seed(after, seed);
    world.ends_at(last);
    carry_out(&mut world, |_| true, on_event)
}

/// Carries out a scenario like [`run_observed`], with a `progress` that may pause, so that a page stays responsive.
pub async fn run_observed_async(
    scenario: &Scenario,
    mut progress: impl AsyncFnMut(Progress) -> bool,
    on_event: impl FnMut(RunEvent),
) -> RunOutcome {
    let mut world = started(World::watched(scenario));
    let progress = async |world: &mut World<'_>| progress(Progress::of(world)).await;
    carry_out_in(&mut world, progress, on_event).await
}

/// Why a run ended early.
enum Cut {
    Broken(Violation),
    /// `progress` returned false, or the instant came up to which the caller wanted the run.
    Stopped,
}

impl From<Violation> for Cut {
    fn from(violation: Violation) -> Cut {
        Cut::Broken(violation)
    }
}

fn started<'a>(world: Result<World<'a>, Violation>) -> World<'a> {
    world.unwrap_or_else(|violation| unreachable!("a cluster that has done nothing violates no guarantee: {violation}"))
}

fn carry_out(
    world: &mut World<'_>,
    mut progress: impl FnMut(Progress) -> bool,
    mut on_event: impl FnMut(RunEvent),
) -> RunOutcome {
    carry_out_with(world, &mut progress, &mut on_event)
}

/// Is not generic, so the phases of a run are compiled once and optimized, and not again for each caller.
fn carry_out_with<'a>(
    world: &mut World<'a>,
    progress: &mut dyn FnMut(Progress) -> bool,
    on_event: &mut dyn FnMut(RunEvent),
) -> RunOutcome {
    let mut progress = |world: &mut World<'a>| progress(Progress::of(world));
    run_to_completion(carry_out_in(world, async |world: &mut World<'a>| progress(world), on_event))
}

/// Returns the direct check that a run has failed. In an ablated run, only those of the extensions count.
fn failed_direct_check(world: &World<'_>) -> Option<Violation> {
    if world.runs_to_harm() {
        return None;
    }
    let StepChecker { first, first_direct, .. } = &world.step_checker;
    let has_extensions = world.settings().features != Features::NONE;
    let of_extensions = first_direct.clone().filter(|_| has_extensions);
    of_extensions.or_else(|| first.clone().filter(|_| !world.scenario.is_ablated()).map(Violation::from))
}

/// Returns the result of a run whose callbacks never pause.
fn run_to_completion(run: impl Future<Output = RunOutcome>) -> RunOutcome {
    match pin!(run).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(outcome) => outcome,
        Poll::Pending => unreachable!("the callbacks never pause"),
    }
}

async fn carry_out_in<'a>(
    world: &mut World<'a>,
    mut progress: impl AsyncFnMut(&mut World<'a>) -> bool,
    mut on_event: impl FnMut(RunEvent),
) -> RunOutcome {
    let mut outcome = RunOutcome {
        virtual_time: Duration(0),
        events: 0,
        elections: 0,
        answered: 0,
        nodes: world.settings().founders(),
        asked: 0,
        acknowledged: 0,
        served_until_loss: None,
        faults: 0,
        coverage: Coverage::default(),
        leader_time: LeaderTime::default(),
        commit_time: None,
        was_recovered: false,
        violation: None,
        wrong_step: None,
        worse_vote: None,
        linearizable: None,
        unjudged: None,
        converged: None,
        convergence_unjudged: None,
        slow_disks: None,
        trace_hash: 0,
        state_hash: 0,
    };
    let ended = phases(world, &mut outcome, async |world: &mut World<'a>| {
        world.take_events().for_each(&mut on_event);
        progress(world).await
    })
    .await;
    outcome.wrong_step.clone_from(&world.step_checker.first);
    outcome.worse_vote.clone_from(&world.step_checker.worse_vote);
    outcome.violation = match ended {
        Err(Cut::Broken(violation)) => Some(violation),
        _ => failed_direct_check(world),
    };
    outcome.leader_time = world.leader_time();
    world.take_events().for_each(&mut on_event);
    if let Some(violation) = &outcome.violation {
        on_event(RunEvent { at: violation.at, what: RunEventKind::Violated { text: violation.to_string() } });
    }
    outcome.virtual_time = Duration(world.now().0);
    outcome.events = world.events();
    if !outcome.was_recovered {
        (outcome.elections, outcome.answered) = (world.elections(), world.answered());
    }
    outcome.asked = world.submitted();
    if outcome.converged.is_none() && outcome.convergence_unjudged.is_none() {
        outcome.acknowledged = world.answered();
    }
    outcome.served_until_loss = world.served_until_loss;
    outcome.faults = world.faults_begun();
    outcome.coverage = world.coverage;
    let settings = world.settings();
    let (members, shortest) = (usize::from(settings.nodes), settings.timing.election_min);
    outcome.slow_disks = world.slow_disks.seen(world.now(), members, shortest);
    outcome.trace_hash = world.trace_hash();
    outcome.state_hash = world.state_hash();
    outcome
}

async fn phases<'a>(
    world: &mut World<'a>,
    outcome: &mut RunOutcome,
    mut progress: impl AsyncFnMut(&mut World<'a>) -> bool,
) -> Result<(), Cut> {
    let end = world.first_move().unwrap_or(Instant(world.settings().duration.0));
    while world.now() < end {
        let until = (world.now() + PROGRESS_EVERY).min(end);
        world.run_until(until, |_| false)?;
        settle_answers(world)?;
        if !progress(world).await || (world.has_ended() && world.first_move() != Some(world.now())) {
            return Err(Cut::Stopped);
        }
    }
    if world.first_move().is_some() {
        outcome.unjudged = Some(ENDS_WITH_MOVES.to_owned());
        outcome.convergence_unjudged.clone_from(&outcome.unjudged);
        return Ok(world.carry_out_moves()?);
    }
    if world.settings().checks_liveness {
        outcome.commit_time = world.check_liveness()?;
        if world.has_ended() {
            return Err(Cut::Stopped);
        }
    }
    world.heal()?;
    let bound = converges_within(world.settings());
    let agrees = settles_within(world, bound, &mut progress).await?;
    outcome.acknowledged = world.answered();
    if world.has_two_histories() {
        outcome.convergence_unjudged = Some(TWO_HISTORIES.to_owned());
        outcome.unjudged.clone_from(&outcome.convergence_unjudged);
        return Ok(());
    }
    outcome.converged = Some(agrees);
    let is_drained = agrees && drain(world, &mut progress).await?;
    if world.runs_to_harm() {
        // A majority has committed, so a node that stays behind is neither harm nor a stall.
        outcome.converged = Some(is_drained);
        return Ok(judge(world, outcome)?);
    }
    if is_drained {
        return Ok(finish(world, outcome)?);
    }
    outcome.convergence_unjudged = world.why_stalled();
    if outcome.convergence_unjudged.is_some() {
        outcome.converged = None;
        judge(world, outcome)?;
        let can_recover = world.lost_majority().is_some() && world.timers_too_short().is_none();
        if can_recover && world.settings().checks_liveness {
            (outcome.elections, outcome.answered) = (world.elections(), world.answered());
            outcome.was_recovered = true;
            world.check_recovery(bound)?;
        }
        return Ok(());
    }
    outcome.converged = Some(false);
    Err(world.violation(Guarantee::Converges, world.unsettled()).into())
}

/// Judges the answers that are final. Clients of two histories get answers that no single queue can give.
fn settle_answers(world: &mut World<'_>) -> Result<(), Violation> {
    if world.has_two_histories() {
        return Ok(());
    }
    world.history_checker.settle(world.now(), Instant::NEVER)
}

/// Returns the time that a cluster gets to agree. Slow timers and slow disks extend it.
fn converges_within(settings: &Settings) -> Duration {
    if settings.timeouts_spared > 0 {
        return Duration(settings.commits_within() * settings.timing.election_max.0);
    }
    let elections = ELECTIONS_MAX.saturating_mul(settings.timing.election_max.0);
    let flushes = FLUSHES_MAX.saturating_mul(settings.flush_us.1);
    CONVERGES_WITHIN.max(Duration(elections.saturating_add(flushes)))
}

/// Returns the time that a cluster gets to answer one operation.
fn answers_within(settings: &Settings) -> Duration {
    let round_trip = 2 * (settings.delay_us + settings.jitter_us);
    ANSWERS_WITHIN.max(Duration(TRIPS_MAX * (settings.flush_us.1 + round_trip)))
}

/// Runs until no client waits and all nodes agree, for at most `bound`. Returns whether they do.
///
/// Reports progress on the way, because this phase can take as long as the run before it.
async fn settles_within<'a>(
    world: &mut World<'a>,
    bound: Duration,
    progress: &mut impl AsyncFnMut(&mut World<'a>) -> bool,
) -> Result<bool, Cut> {
    let end = world.now() + bound;
    loop {
        let until = (world.now() + PROGRESS_EVERY).min(end);
        world.withdraw_lost();
        let has_settled = world.run_until(until, |world| world.is_idle() && world.has_converged())?;
        settle_answers(world)?;
        let continues = progress(world).await;
        if has_settled || until == end {
            return Ok(has_settled);
        }
        if !continues || world.has_ended() {
            return Err(Cut::Stopped);
        }
    }
}

/// Pops every queue until it is empty. Returns whether all pops were answered in time.
async fn drain<'a>(world: &mut World<'a>, progress: &mut impl AsyncFnMut(&mut World<'a>) -> bool) -> Result<bool, Cut> {
    let sizes: Vec<(QueueId, usize)> = world.queue_sizes();
    let mut pops: u64 = 0;
    for (qid, size) in sizes {
        // Abandoned pops may still arrive. One more pop shows that the queue is empty.
        for _ in 0..=size {
            // The clients take turns, and there are far fewer of them than this type counts.
            world.submit(pops as u16, Operation::Write(Write::Pop { qid }));
            pops += 1;
        }
    }
    let bound = Duration(answers_within(world.settings()).0 * (1 + pops));
    settles_within(world, bound, progress).await
}

/// Checks what only a finished run can show: equal queues on all members, the clients' answers, and where every item
/// went.
fn finish(world: &mut World<'_>, outcome: &mut RunOutcome) -> Result<(), Violation> {
    let members = world.leading_node().map(|leader| leader.view().configuration);
    let is_member = |id| members.is_none_or(|members| members.member(id).is_some());
    for node in world.nodes().filter(|node| is_member(node.view().id)) {
        let same = world.history_checker.queues().map(|items| items.copied().collect::<Vec<i64>>());
        let held = node.queues().queues().map(|queue| queue.items.iter().copied().collect::<Vec<i64>>());
        if !same.eq(held) {
            let id = node.view().id;
            let detail = format!("{id} has other items in its queues than its log produces");
            return Err(world.violation(Guarantee::AppliedOnce, detail));
        }
    }
    judge(world, outcome)?;
    world.history_checker.account(world.now())
}

/// Checks the answers to clients for linearizability.
fn judge(world: &mut World<'_>, outcome: &mut RunOutcome) -> Result<(), Violation> {
    let judged = world.history_checker.judge(world.now(), Instant::NEVER);
    outcome.unjudged = world.history_checker.judged().unjudged.clone();
    outcome.linearizable = outcome.unjudged.is_none().then_some(judged.is_ok());
    judged
}

/// Carries out a scenario like [`run_observed`], and passes each second's node inputs to `save`. A
/// [`trace::tape::Tape`] rebuilds any instant from them.
///
/// Ends early after `events_max` events.
pub fn run_recorded(
    scenario: &Scenario,
    events_max: u64,
    on_event: impl FnMut(RunEvent),
    mut save: impl FnMut(Vec<NodeSegment>),
) -> RunOutcome {
    run_to_completion(run_recorded_async(scenario, events_max, on_event, async |segments, _, _| save(segments)))
}

/// Carries out a scenario like [`run_recorded`], with a `save` that may pause and also gets the writes that clients have sent.
pub async fn run_recorded_async(
    scenario: &Scenario,
    events_max: u64,
    on_event: impl FnMut(RunEvent),
    mut save: impl AsyncFnMut(Vec<NodeSegment>, Vec<SentWrite>, Progress),
) -> RunOutcome {
    let mut world = started(World::watched(scenario));
    world.record_inputs();
    let outcome = carry_out_in(
        &mut world,
        async |world: &mut World<'_>| {
            let progress = Progress::of(world);
            save(world.take_segments(), world.take_sent_writes(), progress).await;
            progress.events < events_max
        },
        on_event,
    )
    .await;
    let progress = Progress::of(&world);
    save(world.take_segments(), world.take_sent_writes(), progress).await;
    outcome
}
