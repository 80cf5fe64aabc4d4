//! Notices when a task is done, and answers its question from what the nodes reported.

use raft_core::{LogIndex, NodeId, Role};

use super::leader_crash::{self, Committed, settled_leader};
use super::{Measured, Seen, Task};
use crate::state::availability::availability;
use crate::state::behind::SnapshotWatch;
use crate::state::cluster::{Cluster, Node, RunState};
use crate::state::election::tally;
use crate::state::quorum::Tally;

/// What was seen before.
#[derive(Debug, Default)]
pub(super) struct Watch {
    committed: Option<Committed>,
    /// The end of the leader's log while a node was last down. `None` once all have caught up.
    missed: Option<LogIndex>,
    snapshots: SnapshotWatch,
    /// Only a later `pop`, link or load than these earns a tick.
    popped: Option<(u64, i128)>,
    links: u32,
    load: Option<u64>,
}

impl Watch {
    /// Returns the answer if the task is done now.
    pub(super) fn answer(&mut self, task: Task, seen: &Seen) -> Option<Vec<String>> {
        let live = seen.live;
        match task {
            Task::Queue => {
                let (_, item) = seen.popped.filter(|_| seen.popped > self.popped)?;
                Some(vec![format!("The oldest one: pop took {item} out of the queue.")])
            }
            Task::Crash => leader_crash::look(&mut self.committed, seen),
            Task::Election => Some(election(live, live.leader().filter(|_| seen.inspects_leader)?)),
            // A cluster that has never worked is only starting.
            Task::Unavailable => self.committed.as_ref().and_then(|_| unavailable(live)),
            Task::Uncommitted => uncommitted(live),
            Task::Restart => {
                let index = self.caught_up(live)?;
                Some(vec![format!(
                    "Yes. All nodes run again, and each has applied the leader's log up to entry {index}."
                )])
            }
            Task::TwoLeaders => two_leaders(seen),
            Task::Compare => {
                let outcome = seen.panel.comparison.as_ref()?.outcome.clone()?;
                Some(vec![outcome])
            }
            Task::Share => {
                let (links, length) = seen.panel.links;
                (links > self.links).then(|| {
                    vec![format!("The run itself, packed into a link of {length} characters. No server stores it. If a chat cuts the link off, use Share ▸ Save run.")]
                })
            }
            Task::Latency => match seen.loads[..] {
                [last, before, ..] if Some(last.number) > self.load && last.loss_percent != before.loss_percent => {
                    Some(vec![latency(before), latency(last)])
                }
                _ => None,
            },
            Task::Snapshot => {
                let node = live.node(self.snapshots.look(live)?)?;
                Some(vec![format!(
                    "The leader had deleted entries that {} lacked, and sent a snapshot instead. It replaces entries 1 to {}.",
                    node.id, node.snapshot_index
                )])
            }
        }
    }

    /// Notes what later answers compare with.
    pub(super) fn remember(&mut self, seen: &Seen) {
        let live = seen.live;
        self.popped = seen.popped;
        self.links = seen.panel.links.0;
        self.load = seen.loads.first().map(|load| load.number);
        // A node that was never started has not crashed.
        if live.members_only().any(|node| !node.runs() && node.status.is_some()) {
            self.missed = Some(live.leader().map_or(live.commit_index(), Node::last_index));
        } else if self.caught_up(live).is_some() {
            self.missed = None;
        }
    }

    pub(super) fn forget_cluster(&mut self) {
        (self.committed, self.missed, self.snapshots) = Default::default();
    }

    /// Returns the last entry that all nodes have applied, if they have caught up after a crash.
    fn caught_up(&self, live: &Cluster) -> Option<LogIndex> {
        let missed = self.missed?;
        let (leader, _) = settled_leader(live)?;
        let applied = |node: &Node| Some(node.status.as_ref().filter(|_| node.is_up())?.last_applied);
        let least = live.members_only().map(applied).min()??;
        let agrees = |node: &Node| {
            node.entry(least)
                .zip(leader.entry(least))
                .is_none_or(|(own, leaders)| own == leaders)
        };
        (least >= missed.min(leader.last_index()) && live.members_only().all(agrees)).then_some(least)
    }
}

/// Returns the nodes that can confirm the entries of this leader, itself included.
fn supporters(cluster: &Cluster, leader: &Node) -> Vec<NodeId> {
    let supports = |node: &&Node| {
        node.runs() && !node.paused && node.term() <= leader.term() && cluster.are_linked(leader.id, node.id)
    };
    cluster.nodes().filter(supports).map(|node| node.id).collect()
}

fn election(cluster: &Cluster, leader: &Node) -> Vec<String> {
    let (id, term) = (leader.id, leader.term());
    let Some(Tally { count: votes, all, .. }) = tally(leader) else {
        return vec![format!("{id} won {term} with a majority of the voters of that time.")];
    };
    if let Some((before, _)) = leader.chosen_by.filter(|(_, asked_in)| asked_in.next() == term) {
        return vec![format!(
            "{before} asked {id} to take over. It still needed votes, and won {term} with {votes} of {all}."
        )];
    }
    let mut answer = vec![format!(
        "{id} asked for votes, and won {term} with {votes} of {all} votes."
    )];
    for node in cluster
        .nodes()
        .filter(|node| node.id != leader.id && node.term() == leader.term())
    {
        if node.role() == Some(Role::Leader) {
            answer.push(format!("{} won the same term, which Raft's rules forbid.", node.id));
        } else if node
            .status
            .as_ref()
            .is_some_and(|status| status.voted_for == Some(node.id))
        {
            answer.push(format!(
                "{} asked, too, but got too few votes: each node has only one.",
                node.id
            ));
        }
    }
    if answer.len() == 1 {
        answer.push("The others in this term never asked: they heard of it before they became candidates.".to_owned());
    }
    answer
}

fn unavailable(cluster: &Cluster) -> Option<Vec<String>> {
    if availability(cluster).is_available || cluster.nodes().any(|node| node.power == RunState::Starting) {
        return None;
    }
    let Tally { needed, all, .. } = cluster.tally(&Node::is_up);
    Some(vec![format!(
        "When fewer than {needed} of the {all} nodes work and reach each other: that is no majority. The top line then says unavailable, and pushes wait."
    )])
}

fn uncommitted(cluster: &Cluster) -> Option<Vec<String>> {
    let leader = cluster.leader()?;
    let status = leader.status.as_ref()?;
    let index = cluster.commit_index().next();
    let stored = status.progress.iter().filter(|known| known.match_index >= index);
    let holders: Vec<NodeId> = stored.map(|known| known.id).chain([leader.id]).collect();
    let Tally {
        count: copies, needed, ..
    } = cluster.tally(&|node| holders.contains(&node.id));
    // An entry that is still on its way to a node is not stuck.
    let is_stuck = status.durable_index >= index
        && copies < needed
        && supporters(cluster, leader).iter().all(|id| holders.contains(id));
    is_stuck.then(|| {
        vec![format!(
            "Entry {index} is on {copies} of the {needed} disks that a majority needs, and the leader cannot reach the nodes that lack it. So it stays dashed in the logs."
        )]
    })
}

fn two_leaders(seen: &Seen) -> Option<Vec<String>> {
    let new = seen.live.leader()?;
    let old = seen
        .live
        .nodes()
        .find(|node| node.role() == Some(Role::Leader) && node.id != new.id)?;
    let supporters = supporters(seen.live, old);
    let Tally {
        count: reached, needed, ..
    } = seen.live.tally_for(old, &|node| supporters.contains(&node.id));
    let verdict = if old.term() == new.term() {
        "Yes, these are: both lead the same term, which Raft's rules forbid.".to_owned()
    } else if seen.panel.verdict.violation.is_some() {
        "They may be, because this run has violated a guarantee. The red verdict says which.".to_owned()
    } else if reached < needed {
        format!(
            "No: {} has only {reached} of the {needed} nodes that it needs to commit a new write.",
            old.id
        )
    } else {
        return None;
    };
    Some(vec![
        verdict,
        format!(
            "{} leads {}, and {} believes that it leads {}.",
            new.id,
            new.term(),
            old.id,
            old.term()
        ),
    ])
}

fn latency(load: Measured) -> String {
    format!(
        "With {} % loss, half of the answers came within {:.0} ms, and 95 of 100 within {:.0} ms.",
        load.loss_percent, load.p50_ms, load.p95_ms
    )
}
