//! Decides whether a goal of the search for a future can follow an instant, within bounds.

use explore::{Bounds, Goal, Reach, Start, reach};
use page_protocol::{FutureFault, FutureQuestion, Possibility};
use raft_core::{LogIndex, NodeId};

use super::limits::{BYTES_MAX, named};
use crate::searches::fault_search::Outset;

/// The most states that the searches for one question visit together.
pub const STATES_MAX: u32 = 3_000_000;
/// The most nodes. With one message in flight, more nodes can elect no leader, so nearly every goal would be impossible.
const NODES_MAX: u8 = 3;
/// The largest state of a node, in bytes. The search copies it in each step, and checks its memory only after thousands of them.
const NODE_BYTES_MAX: usize = 8 * 1024;
/// The new terms and the commands of each search. Each has all runs of those before it.
const WIDENING: [(u8, u8); 4] = [(1, 0), (1, 1), (2, 1), (3, 1)];

/// Searches all states after the one in a [`page_protocol::FutureStart`], within wider and wider bounds, until it has visited
/// `states_max` of them. An *impossible* names the widest bounds whose search was complete. These have all crashes that the question
/// allows.
///
/// Calls `report` many times a second, with the number of states so far.
pub fn possibility(state: &[u8], question: &FutureQuestion, states_max: u32, report: impl FnMut(u32)) -> Possibility {
    decide(state, question, states_max, report).unwrap_or_else(Possibility::Undecided)
}

fn decide(
    state: &[u8],
    question: &FutureQuestion,
    states_max: u32,
    mut report: impl FnMut(u32),
) -> Result<Possibility, String> {
    const TOO_MANY: &str = "There are too many states to search all of them. That may succeed with 1 fault, without crashes, or without extensions.";
    let goal = goal_of(&question.goal).ok_or("The search of all states cannot judge this goal.")?;
    let outset = Outset::new(state, question)?;
    let (world, committed) = (outset.world(), outset.committed());
    let nodes = world.settings().nodes;
    if nodes > NODES_MAX {
        return Err("A search of all states needs a cluster of at most three nodes.".to_owned());
    }
    if world.nodes().any(|node| node.save().len() > NODE_BYTES_MAX) {
        return Err("The logs and queues are too large for a search of all states.".to_owned());
    }
    if matches!(goal, Goal::Violation)
        && world.nodes().all(|node| node.view().commit_index < committed)
        && committed > LogIndex::ZERO
    {
        return Err("The search of all states cannot start here: no running node knows of the last commit.".to_owned());
    }
    // As in a random future, a node starts again only if crashes are allowed.
    let may_crash = question.kinds.contains(&FutureFault::Crash);
    let stays_down = |id: &NodeId| !may_crash && world.nodes().all(|node| node.view().id != *id);
    let left_down: Vec<NodeId> = (1..=nodes).map(NodeId).filter(stays_down).collect();
    let start = Start::of_world(outset.world_at_rest(&left_down), &left_down).ok_or(
        "The search of all states cannot start here: a node is paused, or lacks a rule for reads, clients or files.",
    )?;

    let (mut visited, mut widest) = (0, None);
    for (terms, commands) in WIDENING {
        let bounds = Bounds {
            terms,
            commands,
            crashes: if may_crash { question.faults } else { 0 },
            messages: 1,
            writes: 0,
            wipes: 0,
            changes: 0,
            transfers: 0,
        };
        let (end, progress) = reach(&start, &bounds, goal, BYTES_MAX, |progress| {
            report(visited + progress.states as u32);
            visited + (progress.states as u32) < states_max
        });
        let (bounds, states) = (named(&start, &bounds), progress.states as u32);
        match end {
            Reach::Never => widest = Some(Possibility::Impossible { bounds, states }),
            Reach::By { steps, .. } => {
                let future = outset.play(&steps, &left_down);
                let why = "The search of all states has found steps to the goal, but a branch cannot repeat them.";
                return Ok(Possibility::Possible(future.ok_or(why)?));
            }
            Reach::Unknown => break,
        }
        visited += states;
    }
    Ok(widest.ok_or(TOO_MANY)?)
}

/// Returns the goal of the search that means the same as a condition. The search has no clock and no clients, so most have none.
fn goal_of(condition: &str) -> Option<Goal> {
    let condition = condition.trim().trim_end_matches('.').to_lowercase();
    let words: Vec<&str> = condition.split_whitespace().collect();
    Some(match words.join(" ").as_str() {
        "a guarantee is violated" => Goal::Violation,
        "a term had two leaders" => Goal::TwoLeadersInATerm,
        "at least two nodes lead" => Goal::TwoLeaders,
        "a node dropped entries" => Goal::DroppedEntries,
        other => Goal::Leads(NodeId(other.strip_circumfix("node ", " leads")?.parse().ok()?)),
    })
}
