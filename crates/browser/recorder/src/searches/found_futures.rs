//! Gives the shown instant to a search for futures, and opens what it has found as a branch.

use std::collections::BTreeMap;

use ftqueue::Operation;
use node::codec;
use page_protocol::{Answer, FutureStart, LIVE, RunId};
use raft_core::Instant;
use trace::ClientEvent;
use trace::tape::{Origin, TapeSegment};

use super::fault_search::{Fork, Goal, Recipe, Start};
use crate::recording::Recording;
use crate::run::{GOES_ON, Run};

/// The number of earlier writes whose loss a search notices. A cluster loses the end of its log first.
const EARLIER_WRITES_MAX: usize = 8;
/// The largest state from which a search starts, in bytes. Each future copies it.
const STATE_BYTES_MAX: usize = 8 * 1024 * 1024;

/// Answers with an encoded [`FutureStart`], or with the reason why this goal cannot be searched for.
pub(crate) fn send_future_start(recording: &mut Recording, number: u32, goal: &str) {
    let start = future_start(recording, goal).map(|start| codec::encode(&start));
    recording.answer(number, start.map_or_else(Answer::Refused, Answer::Bytes));
}

fn future_start(recording: &Recording, goal: &str) -> Result<FutureStart, String> {
    let goal = Goal::parse(goal)?;
    let (shown, mut at) = recording.shown();
    if shown.id == LIVE && recording.view.at.is_none() && recording.rate > 0.0 {
        // Inputs for later instants are still on their way.
        at = shown.checked_run.tape.covered().max(shown.first());
    }
    let run = recording.run_at(shown, at);
    if !run.checked_run.has_started() {
        return Err("Nothing is recorded yet. Try again in a moment.".to_owned());
    }
    let tape = &run.checked_run.tape;
    let cluster = tape.cluster_at(at);
    let count = cluster.nodes.len() as i64;
    if let Some(id) = goal.nodes.iter().find(|id| !(1..=count).contains(*id)) {
        return Err(format!("there is no node {id}; nodes are numbered from 1 to {count}"));
    }
    let mut segments = Vec::new();
    for (id, node) in &cluster.nodes {
        if let Some(node) = node {
            if goal.needs_earlier_writes && node.view().snapshot.is_some() {
                return Err("The nodes have snapshots, in which the search cannot see single writes. Search for a violated guarantee instead.".to_owned());
            }
            let origin = Origin::State(node.save());
            segments.push((*id, node.boot_number(), TapeSegment::Began { origin, at }));
        } else if let Some(disk) = tape.disk(*id, at) {
            segments.extend(disk.segments(at).into_iter().map(|segment| (*id, 0, segment)));
        }
    }
    let state = codec::encode(&Start {
        fork: Fork { run: run.id, hash: cluster.hash(), from: run.continuation(at) },
        first_action: run.first_action(at),
        members: tape.members_at(at),
        segments,
        answered: if goal.needs_earlier_writes { answered_writes(recording, run, at) } else { Vec::new() },
        commit: run.checked_run.last_commit(at),
        violation: recording.verdict().violation.and_then(|first| (first.at <= at).then(|| first.to_string())),
    });
    if state.len() > STATE_BYTES_MAX {
        return Err("The logs and queues are too large for a search. Choose an earlier instant.".to_owned());
    }
    Ok(FutureStart { name: shown.name.clone(), at, state })
}

/// Returns the latest writes that had succeeded by an instant.
fn answered_writes(recording: &Recording, run: &Run, at: Instant) -> Vec<(Operation, ftqueue::Answer)> {
    let latest_first = recording.lineage(run, at).flat_map(|(run, until)| {
        let continued = run.branch.iter().flat_map(|branch| &branch.in_progress).flat_map(|work| &work.calls);
        let mut open: BTreeMap<_, _> = continued.map(|call| (call.client, call.operation.clone())).collect();
        let mut answered = Vec::new();
        for (_, client, event) in run.client_events().filter(|(at, ..)| *at <= until) {
            match event {
                ClientEvent::Invoked(operation) => drop(open.insert(client, operation)),
                ClientEvent::Returned(result) => {
                    let write = open.remove(&client).filter(|it| matches!(it, Operation::Write(_)));
                    answered.extend(write.zip(result.ok()));
                }
                _ => {}
            }
        }
        answered.into_iter().rev()
    });
    latest_first.take(EARLIER_WRITES_MAX).collect()
}

/// Shows a found future as a branch, at the instant at which its goal holds.
pub(crate) fn open_future(recording: &mut Recording, recipe: &[u8]) {
    let recipe = codec::decode::<Recipe>(recipe).map_err(|why| why.to_string());
    match recipe.and_then(|recipe| Ok((branch_of_future(recording, &recipe)?, recipe.goal.0))) {
        Ok((id, at)) => {
            recording.show(id);
            recording.look(Some(at));
        }
        Err(why) => recording.notify(why),
    }
}

/// Returns the branch of a future, and creates it unless it was opened before.
fn branch_of_future(recording: &mut Recording, recipe: &Recipe) -> Result<RunId, String> {
    const GONE: &str =
        "The instant from which this future continues has changed or is no longer available. Search again.";
    let Recipe { fork, seed, actions, goal: (at, hash) } = recipe;
    let is_same = |run: &&Run| {
        let branch = run.branch.as_ref().filter(|_| run.left() == fork.from.at);
        branch.is_some_and(|it| it.seed == *seed && it.acts == *actions)
            && run.end() >= *at
            && recording.hash_at(run, *at) == *hash
    };
    if let Some(run) = recording.runs.values().find(is_same) {
        return Ok(run.id);
    }
    // A rollback gives the live run another number.
    let mut parents = recording.runs.get(&fork.run).into_iter().chain(recording.runs.values());
    let has_fork = |run: &&Run| {
        (run.first()..=run.end()).contains(&fork.from.at) && recording.hash_at(run, fork.from.at) == fork.hash
    };
    let id = RunId(recording.next_run);
    let mut run = Run::branch(
        parents.find(has_fork).ok_or(GONE)?,
        id,
        fork.from.at,
        fork.from.frames.clone(),
        fork.from.in_progress.clone(),
        *seed,
    );
    run.extend(fork.from.at);
    for (at, action) in actions {
        run.extend(*at);
        run.act(action);
    }
    run.extend(*at);
    if run.checked_run.tape.cluster_at(*at).hash() != *hash {
        return Err(GONE.to_owned());
    }
    run.extend(*at + GOES_ON);
    Ok(recording.add_computed_branch(run))
}
