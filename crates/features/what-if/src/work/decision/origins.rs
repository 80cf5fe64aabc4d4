//! Takes from a run what its futures need: what was done to it, and its state at an instant.

use std::collections::BTreeMap;

use ftqueue::{Sequence, SessionId};
use node::codec;
use raft_core::{Duration, Instant, Timing};
use recorder::Recording;
use recorder::run::Run;
use sim::Scenario;
use trace::{ClientEvent, InProgress, SimulatedFault, UserAction};

use super::futures::{Action, Excerpt, Plan, Setup, Start};
use super::outcome::{Goal, Outcome, running_at};
use crate::work::schedule::recorded_actions;

/// A future may reach the outcome later than the run did, by so many of the longest election timeouts, and at most by
/// this time.
const LATE_TIMEOUTS: u64 = 2;
const LATE_MAX: Duration = Duration::from_millis(10_000);
/// How much of the run before a future its checkers see, in microseconds.
const REMEMBERED_US: u64 = 5_000_000;
/// The largest state from which futures start, in bytes. The recorder stores one for each instant of the curve.
const START_BYTES_MAX: usize = 2 * 1024 * 1024;

/// Returns the first instant at which futures begin, and why it is less than `seconds` before the outcome, if it is.
pub(super) fn first_instant(
    recording: &Recording,
    run: &Run,
    outcome: Instant,
    seconds: u8,
) -> Result<(Instant, Option<&'static str>), String> {
    let mut from = Instant(outcome.0.saturating_sub(u64::from(seconds) * 1_000_000));
    let mut limit = None;
    let simulated = recording.lineage(run, outcome).skip(1).find(|(part, _)| part.scenario.is_some());
    if let Some((_, left)) = simulated.filter(|(_, left)| from < *left) {
        from = left;
        limit = Some("The curve begins where the branch leaves the simulation, whose faults end there.");
    }
    let stored = recording.first_known(run).max(run.event_index.first());
    if from < stored || from == Instant(0) {
        from = from.max(stored);
        limit = Some("The stored run has no earlier instant.");
    }
    if from >= outcome {
        return Err("No instant before this outcome can be continued.".to_owned());
    }
    Ok((from, limit))
}

/// Returns what all futures of a question share.
pub(super) fn setup(recording: &Recording, run: &Run, from: Instant, outcome: &Outcome) -> Result<Setup, String> {
    let plan = match &recording.run_at(run, outcome.at).scenario {
        Some(scenario) => plan_of_scenario(scenario, from, outcome)?,
        None => Plan::Actions(actions(recording, run, from, outcome.at)),
    };
    let nodes = running_at(recording, run, outcome.at);
    let timeouts = nodes.iter().map(|node| node.config_for(0, 0).raft.timing.election_max);
    let longest = timeouts.max().unwrap_or(Timing::default().election_max);
    Ok(Setup { outcome: outcome.clone(), until: outcome.at + Duration(longest.0 * LATE_TIMEOUTS).min(LATE_MAX), plan })
}

fn plan_of_scenario(scenario: &Scenario, from: Instant, outcome: &Outcome) -> Result<Plan, String> {
    let first_move = scenario.moves.first().map(|(at, _)| *at);
    if first_move.is_some_and(|at| outcome.at >= at) {
        return Err("This part of the run prescribes every step, so chance has no part in the outcome.".to_owned());
    }
    let end = first_move.unwrap_or(Instant(scenario.settings.duration.0));
    let is_after_plan = outcome.at > end;
    if is_after_plan && matches!(outcome.goal, Goal::Overwritten(_)) {
        return Err("The entry is overwritten while the simulator repairs the cluster. Futures cannot follow single entries there.".to_owned());
    }
    Ok(Plan::Scenario { file: sim::file::write(scenario)?, from: from.min(end), is_after_plan })
}

/// Returns what was done to a run and to those that it continues, in order, from after `from` up to `until`.
fn actions(recording: &Recording, run: &Run, from: Instant, until: Instant) -> Vec<(Instant, Action)> {
    let mut actions = Vec::new();
    for (part, until) in recording.lineage(run, until).take_while(|(_, until)| *until > from) {
        let acts = match &part.branch {
            Some(branch) => branch.acts.clone(),
            None => recorded_actions(part, from.max(part.left()), until),
        };
        let fork = part.branch.as_ref().map(|_| (part.left(), Action::NewClients));
        let acts = acts.into_iter().map(|(at, act)| (at, Action::Act(act)));
        let all = fork.into_iter().chain(acts);
        actions.splice(..0, all.filter(|(at, _)| *at > from && *at <= until));
    }
    actions
}

/// Returns an instant of a run's own tape as an encoded [`Start`]. A scenario needs none, because the Worker runs it up
/// to there.
pub(super) fn start(run: &Run, at: Instant, goal: &Goal) -> Result<Vec<u8>, String> {
    if run.scenario.is_some() {
        return Ok(Vec::new());
    }
    let tape = &run.checked_run.tape;
    let excerpt =
        |from: Instant| Excerpt { from, members: tape.members_at(from), segments: tape.reader(from, at).collect() };
    // An excerpt does not say that a log was cut, so its checkers would blame the node.
    let altered = tape.ablations.alterations_until(at).next_back();
    let first = altered.map_or(Instant(0), |(made, _)| made).max(run.first());
    let remembered = Instant(at.0.saturating_sub(REMEMBERED_US)).max(first);
    let own = run.branch.iter().flat_map(|branch| &branch.acts);
    let lost_answers = own.filter_map(|(when, act)| match act {
        UserAction::Simulate(fault @ SimulatedFault::LostAnswers(_)) if *when <= at => Some(fault.clone()),
        _ => None,
    });
    let mut from = run.continuation(at);
    from.faults.extend(lost_answers);
    let start = codec::encode(&Start {
        state: excerpt(at),
        past: matches!(goal, Goal::Breaks(_)).then(|| excerpt(remembered)),
        commit: run.checked_run.last_commit(at),
        sessions: from.in_progress.iter().flat_map(|work| idle_sessions(run, at, work)).collect(),
        from,
    });
    if start.len() > START_BYTES_MAX {
        return Err("The logs and queues are too large to copy them for thousands of futures.".to_owned());
    }
    Ok(start)
}

/// Returns the sessions of the clients without a call, each with the number of its next write. Without them, a write
/// would need a commit more than in the run, and would never reach the log of a leader that is cut off.
fn idle_sessions(run: &Run, at: Instant, work: &InProgress) -> Vec<(SessionId, Sequence)> {
    let mut sessions = BTreeMap::new();
    for (_, client, event) in run.client_events().filter(|(when, ..)| *when <= at) {
        match event {
            ClientEvent::Sent(session, last) => sessions.insert(client, (session, Sequence(last.0.saturating_add(1)))),
            ClientEvent::GaveUp | ClientEvent::Cancelled => sessions.remove(&client),
            ClientEvent::Invoked(_) | ClientEvent::Returned(_) => None,
        };
    }
    sessions.retain(|client, _| work.calls.iter().all(|call| call.client != *client));
    sessions.into_values().collect()
}
