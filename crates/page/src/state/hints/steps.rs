//! Says what to do next for a task, from whatever state the cluster is in.

use cluster::protocol::QueueSummary;

use super::{Seen, Task};
use crate::state::availability::availability;
use crate::state::behind::{behind, is_reached};
use crate::state::cluster::{Cluster, Node};

/// The next thing to do for a task.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Step {
    /// The instruction.
    pub text: String,
    /// The button that it names.
    pub offer: Option<Offer>,
}

/// A button beside a step.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Offer {
    /// Runs a fast load.
    FillLog,
    /// Switches check-quorum off for this visit.
    KeepLeader,
}

impl<T: Into<String>> From<T> for Step {
    fn from(text: T) -> Step {
        Step {
            text: text.into(),
            offer: None,
        }
    }
}

/// Returns the next step of an open task.
pub fn step(task: Task, seen: &Seen) -> Step {
    let live = seen.live;
    let is_available = availability(live).is_available;
    let has_leader = live.leader().is_some();
    let all_run = live.members_only().all(Node::runs);
    let text = match task {
        Task::Share => "Choose Share ▸ Copy link in the top line.",
        Task::Compare => compare(seen),
        _ if seen.shows_past => "First press Back to live in the top line.",
        Task::Uncommitted | Task::TwoLeaders | Task::Snapshot if live.configuration().voters().count() < 3 => {
            "This needs at least three nodes. Press Add node at the ring."
        }
        Task::Uncommitted | Task::TwoLeaders if live.options.features.check_quorum => return keep_leader(live),
        Task::Uncommitted if has_leader && !is_available => {
            return format!(
                "Enter push {} 45 in the console, and watch the logs.",
                own_queue(seen).map_or("1".to_owned(), |queue| queue.qid.to_string())
            )
            .into();
        }
        Task::Uncommitted if !has_leader && !all_run => {
            "Without a leader, a push makes no entry. Press Start all, and then crash only followers."
        }
        Task::Restart | Task::TwoLeaders | Task::Latency if !all_run => "Press Start all above the ring.",
        _ if !is_available && !all_run => "Press Start all above the ring.",
        // A repair would close the gap that this task needs.
        Task::Snapshot if is_available && !has_leader => "Let time run until a leader is elected.",
        Task::Snapshot if wants_entries(live) => return fill(seen),
        Task::Snapshot if is_available && behind(live).is_some() => return bring_back(live),
        _ if live.members_only().any(|node| node.paused) => "First resume the paused nodes, in their menus (⋯).",
        Task::TwoLeaders if is_available && live.leader().is_some_and(|leader| live.is_isolated(leader.id)) => {
            "Let time run until a leader is elected."
        }
        _ if live.members_only().any(|node| !node.cut.is_empty()) => {
            "First repair the network: choose Links ▸ All reach all above the ring."
        }
        _ if !has_leader => "Let time run until a leader is elected.",
        Task::Queue => match own_queue(seen) {
            None => "Enter create_queue 7 in the console.",
            Some(QueueSummary {
                label, qid, size: 0, ..
            }) => {
                return format!(
                    "The queue with label {label} got the id {qid}. Enter push {qid} 42 43 44 to add three items."
                )
                .into();
            }
            Some(QueueSummary { qid, .. }) => {
                return format!("Enter pop {qid} in the console to take one item.").into();
            }
        },
        Task::Crash => "Press the filled node with the ★ on the ring.",
        Task::Election => "Open the leader's menu (⋯) on the ring, and choose Inspect.",
        Task::Unavailable if live.options.features.check_quorum => {
            "Press followers to crash them, until the top line says unavailable."
        }
        Task::Unavailable | Task::Uncommitted => {
            "Press followers to crash them, until the top line says unavailable. Leave the leader (★) running."
        }
        Task::Restart => "Press a follower to crash it, and then press it again to start it.",
        Task::TwoLeaders => "Choose Links ▸ Leader alone above the ring.",
        Task::Latency if seen.is_loading => "Wait a few seconds, and then press Stop load.",
        Task::Latency if seen.loads.first().is_some_and(|load| load.loss_percent == 0.0) => {
            "Now press “Again, 10 % loss” under Load in the console."
        }
        Task::Latency => "Open Load in the console, and press Start load.",
        Task::Snapshot => "Press a follower to crash it.",
    };
    text.into()
}

/// Reports whether further entries bring a node that is down, paused or cut off closer to needing a snapshot.
pub fn wants_entries(live: &Cluster) -> bool {
    // An election under load only interrupts the entries.
    live.leader()
        .is_none_or(|leader| !live.members_only().all(|node| is_reached(live, leader, node)))
        && availability(live).is_available
        && !behind(live).is_some_and(|behind| behind.needs_snapshot)
}

/// Returns the fullest queue that a person has created.
fn own_queue<'a>(seen: &Seen<'a>) -> Option<&'a QueueSummary> {
    let own = seen
        .live
        .leader()?
        .queues
        .queues
        .iter()
        .filter(|queue| queue.label != seen.load_label);
    own.max_by_key(|queue| queue.size)
}

fn compare(seen: &Seen) -> &'static str {
    if seen.panel.shown().is_some_and(|run| run.branched_from.is_some()) {
        "This is a branch: what would have happened. Press Compare above the timeline."
    } else if seen.shows_past && seen.panel.on_the_way.as_ref().is_some_and(|all| all.grabbed.is_some()) {
        "The message is on its way. Press Drop it in the inspector."
    } else {
        "Type “granted” into the search above the timeline, and press Enter. This finds a vote."
    }
}

/// Says how a leader without a majority stays long enough for a person to watch it.
fn keep_leader(live: &Cluster) -> Step {
    Step {
        text: "With check-quorum, a leader without a majority steps down too fast to watch. Switch it off first."
            .to_owned(),
        offer: (!live.are_processes()).then_some(Offer::KeepLeader),
    }
}

fn fill(seen: &Seen) -> Step {
    if seen.is_filling {
        return "Wait until the leader deletes old entries. The line below the ring counts what the node lacks.".into();
    }
    Step {
        text: "Press Fill the log. It runs a fast load until the leader deletes old entries.".to_owned(),
        offer: Some(Offer::FillLog),
    }
}

/// Says how a node that needs a snapshot gets it.
fn bring_back(live: &Cluster) -> Step {
    match behind(live)
        .and_then(|behind| live.node(behind.node))
        .zip(live.leader())
    {
        Some((node, _)) if !node.runs() => format!(
            "The leader has deleted entries that {} lacks. Press that node to start it.",
            node.id
        )
        .into(),
        Some((node, _)) if node.paused => "First resume the paused nodes, in their menus (⋯).".into(),
        Some((&Node { id, .. }, leader)) if !live.are_linked(leader.id, id) => {
            format!("The leader has deleted entries that {id} lacks. Now choose Links ▸ All reach all above the ring.")
                .into()
        }
        _ => "Let time run until the snapshot has arrived.".into(),
    }
}
