//! The order of the searches for a rule that is switched off, until one finds harm.
//!
//! 1. The trouble in which the switch is known to stall. The search for harm goes on after that.
//! 2. Plays, which give the shortest runs: known ones, and then random ones.
//! 3. Short runs with the faults that the rule is about.
//! 4. The known run.
//!
//! After a wrong step, a run goes on by itself. If that does no harm, an opponent plays on from this step.

use raft_core::{Duration, Features, Instant, NodeId, Rule};
use sim::check::Violation;
use sim::{Fault, FaultKind, FaultSpec, Scenario, ScenarioOptions, Settings, UnflushedTail};

use crate::climb::{Climb, End};
use crate::known_plans::known_plans;
use crate::known_stalls::KnownStall;
use crate::opponent::Opponent;
use crate::plan::Opening;
use crate::stalls::{stall_in, with_short_wait};
use crate::subject::{Subject, up_to_harm};
use crate::verdict::{Effort, Stall, Verdict, Way, is_harm, is_stall};

/// The number of plans from empty disks.
const PLANS: u64 = 4_000;
/// The number of seeds, and the length of their time with faults.
const SEEDS: u64 = 600;
const SECONDS: u32 = 4;
/// The average time between two of their faults.
const FAULT_INTERVAL: Duration = Duration::from_millis(150);
/// So many seeds are tried before their results are looked at.
const SEEDS_AT_ONCE: u64 = 20;
/// The most seeds from whose wrong step an opponent plays on, and the number of its plans there.
const WRONG_STEPS_MAX: usize = 100;
const PLANS_AFTER: u64 = 16;
/// The number of plans from the wrong step of a reduced run.
const PLANS_AFTER_REDUCED: u64 = 200;

/// Returns the verdict on Raft without a rule, or `None` if `goes_on` has stopped the work. The `known` run lacks this rule, and violates
/// a guarantee. Like [`judge`](crate::judge), it calls `goes_on` many times a second.
pub fn judge_without(rule: Rule, known: &Scenario, mut goes_on: impl FnMut(Effort<'_>) -> bool) -> Option<Verdict> {
    let mut climb = Climb::new(Subject::Without(rule), features_for(rule), &mut goes_on);
    let ended = try_all(&mut climb, rule, known);
    climb.verdict(ended)
}

fn try_all(climb: &mut Climb<'_>, rule: Rule, known: &Scenario) -> Result<(), End> {
    climb.begin(Way::Situations, 0.0);
    try_known_stall(climb, rule)?;
    climb.begin(Way::Plays, 0.2);
    climb.try_plans(&known_plans(rule, features_for(rule)))?;
    // The candidates of the plays ask for no pre-votes.
    if !features_for(rule).pre_vote {
        climb.try_plays(PLANS)?;
    }
    climb.begin(Way::Seeds, 0.6);
    let mut wrong_steps = try_seeds(climb, rule)?;

    climb.begin(Way::Seeds, 0.2);
    let Some(violation) = climb.reporting(|goes_on| sim::run(known, |_| goes_on()).violation)? else {
        return Ok(());
    };
    if is_stall(&violation) {
        return climb.keep(known.clone(), &violation);
    }
    climb.try_runs(vec![up_to_harm(known.clone())], 0.0)?;
    // A short run with the same wrong step is reduced further, and sooner.
    wrong_steps.retain(|(_, other)| other.guarantee == violation.guarantee);
    wrong_steps.push((known.clone(), violation));
    let Some((run, violation)) = wrong_steps.into_iter().min_by_key(|(_, violation)| violation.at) else {
        return Ok(());
    };
    let is_same = |other: &Violation| other.guarantee == violation.guarantee;
    let wrong_step = climb.reduced(&run, &violation, |smaller| violation_of(smaller).filter(is_same))?;
    climb.try_plays_after(&wrong_step, PLANS_AFTER_REDUCED)?;
    climb.note_wrong_step(wrong_step);
    Ok(())
}

fn try_known_stall(climb: &mut Climb<'_>, rule: Rule) -> Result<(), End> {
    let Some(known) = KnownStall::of(rule) else {
        return Ok(());
    };
    let found = climb.reporting(|goes_on| {
        let mut runs = known.runs(rule, features_for(rule));
        let found = runs.find_map(|run| stall_in(&run, Way::Situations, goes_on))?;
        Some(with_short_wait(found, goes_on))
    })?;
    let condition = known.condition.to_owned();
    climb.stall = found.map(|finding| Stall { condition, finding });
    Ok(())
}

fn violation_of(run: &Scenario) -> Option<Violation> {
    sim::run(run, |_| true).violation
}

/// Tries the seeds, and returns the first few runs with a wrong step from which no harm was found.
fn try_seeds(climb: &mut Climb<'_>, rule: Rule) -> Result<Vec<(Scenario, Violation)>, End> {
    (climb.searched.seeds, climb.searched.seconds) = (SEEDS, SECONDS);
    let mut wrong_steps = Vec::new();
    for first in (0..SEEDS).step_by(SEEDS_AT_ONCE as usize) {
        let part = first as f64 / SEEDS as f64;
        let runs = Vec::from_iter((first..first + SEEDS_AT_ONCE).map(|seed| run_of(seed, rule)));
        let violations = climb.on_threads(&runs, (4, part), violation_of)?;
        for (run, violation) in runs.into_iter().zip(violations) {
            match violation {
                Some(violation) if is_stall(&violation) => climb.keep(run, &violation)?,
                Some(violation) => {
                    climb.try_runs(vec![up_to_harm(run.clone())], part)?;
                    if wrong_steps.len() < WRONG_STEPS_MAX {
                        play_on(climb, &run, &violation)?;
                        wrong_steps.push((run, violation));
                    }
                }
                None => {}
            }
        }
    }
    Ok(wrong_steps)
}

/// Lets an opponent play on from a wrong step. If that does harm, it reduces the run before this step, too.
fn play_on(climb: &mut Climb<'_>, run: &Scenario, violation: &Violation) -> Result<(), End> {
    let leads_to_harm = |run: &Scenario, violation: &Violation| {
        let opening = Opening::after(run.clone(), violation.at);
        (0..PLANS_AFTER).any(|seed| Opponent::plan_after(seed, &opening).carry_out().harm.as_ref().is_some_and(is_harm))
    };
    climb.searched.plans += PLANS_AFTER;
    if !leads_to_harm(run, violation) {
        return Ok(());
    }
    let before_harm = |it: &Scenario| violation_of(it).filter(|found| !is_stall(found) && leads_to_harm(it, found));
    let reduced = climb.reduced(run, violation, before_harm)?;
    climb.try_plays_after(&reduced, PLANS_AFTER_REDUCED)
}

/// Returns the extensions without which a rule decides nothing.
fn features_for(rule: Rule) -> Features {
    use Rule::*;
    let is_of_pre_votes = matches!(rule, PreVoteKeepsTerm | NoVoteWhileLed);
    Features {
        pre_vote: is_of_pre_votes,
        check_quorum: is_of_pre_votes,
        change_members: (CommitByBothMajorities..=KeepLastVoter).contains(&rule),
        rejoin_as_learner: rule == CatchUpAfterWipe,
        ..Features::NONE
    }
}

/// Returns the faults that a rule is about, beside crashes and a split network.
fn faults_for(rule: Rule) -> &'static [FaultKind] {
    use FaultKind::*;
    use Rule::*;
    match rule {
        IgnoreLateFsync => &[LateFlush, SlowFlush, LostTail],
        HardStateInOneRecord => &[CrashInPersist, TornWrite],
        RewriteAfterFailedFlush => &[FailedFlush, LostTail, Crash],
        BelieveOnlyPlausibleCounts => &[Miscount, Crash],
        RefuseDamagedLog => &[FlipAcknowledged],
        RefuseOtherEpoch | SessionCarriesNonce => &[GoBack],
        ConfirmLeadershipBeforeRead | OnlyAcceptanceConfirms | OwnReadTokens => &[Pause, OneWayCut, HeavyTail],
        ApplyBeforeRead => &[SlowFlush],
        TransferHasDeadline => &[Transfer],
        CatchUpAfterWipe => &[Rejoin],
        _ if features_for(rule).change_members => &[Members],
        _ => &[Drop, OldMessages],
    }
}

/// Returns the run of a seed.
fn run_of(seed: u64, rule: Rule) -> Scenario {
    let features = features_for(rule);
    let ordinary = [FaultKind::Partition, FaultKind::LeaderCrash];
    let options = ScenarioOptions {
        nodes: Some(if features.change_members { 5 } else { 3 }),
        seconds: Some(SECONDS),
        faults: Some(faults_for(rule).iter().copied().chain(ordinary).collect()),
        every_fault: true,
        rate: Some(30),
        ablate: Some(rule),
        features: Some(features),
        ..ScenarioOptions::default()
    };
    let mut run =
        Scenario::of(Settings { fault_interval: FAULT_INTERVAL, queues: 1, ..Settings::drawn(seed, options) });
    // A node that loses an entry does harm only if a bare majority has it.
    if seed % 2 == 1 {
        let (node, tail) = (NodeId(run.settings.nodes), UnflushedTail::Lost);
        let (lasts, what) = (run.settings.duration, FaultSpec::Crash { node, tail });
        run.faults.insert(0, Fault { at: Instant(1), lasts, what });
    }
    run
}
