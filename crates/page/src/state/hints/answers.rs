//! Notices when a task is done, and answers its question from what the nodes reported.

use raft_core::{LogIndex, NodeId, Role, Term};

use super::leader_crash::{self, Committed, settled_leader};
use super::{HintClaim, Measured, Seen, Task};
use crate::state::availability::{availability, would_follow};
use crate::state::behind::SnapshotWatch;
use crate::state::cluster::{Cluster, Node, RunState};
use crate::state::election::tally;

/// Finds the answers. For each state of the cluster, call [`Watch::answer`] and then [`Watch::remember`].
#[derive(Debug, Default)]
pub struct Watch {
    committed: Option<Committed>,
    /// The end of the leader's log while a node was last down. `None` once all have caught up.
    missed: Option<LogIndex>,
    snapshots: SnapshotWatch,
    /// The latest term in which each node was a candidate, and whether it won. A node forgets that it won in a crash,
    /// and its vote with its disk.
    candidacies: Vec<(NodeId, Term, bool)>,
    /// Only a later `pop`, link or load than these earns a tick.
    popped: Option<(u64, i128)>,
    links: u32,
    load: Option<u64>,
}

impl Watch {
    /// Returns the answer if the task is done now.
    pub fn answer(&mut self, task: Task, seen: &Seen) -> Option<Vec<HintClaim>> {
        let live = seen.live;
        let result = |text| vec![HintClaim::Result(text)];
        match task {
            Task::Queue => {
                let (_, item) = seen.popped.filter(|_| seen.popped > self.popped)?;
                Some(result(format!("The oldest one: pop took {item} out of the queue.")))
            }
            Task::Crash => leader_crash::look(&mut self.committed, seen),
            Task::Election => {
                self.note_candidacies(live);
                Some(self.election(live.leader().filter(|_| seen.inspects_leader)?))
            }
            // A cluster that has never worked is only starting.
            Task::Unavailable => self.committed.as_ref().and_then(|_| unavailable(live)),
            Task::Uncommitted => uncommitted(live),
            Task::Restart => Some(vec![HintClaim::CaughtUp(self.caught_up(live)?)]),
            Task::TwoLeaders => two_leaders(seen),
            Task::Compare => {
                let outcome = seen.panel.comparison.as_ref()?.outcome.clone()?;
                Some(result(outcome))
            }
            Task::Share => {
                let (links, length) = seen.panel.links;
                (links > self.links).then(|| {
                    result(format!("The run itself, packed into a link of {length} characters. No server stores it. If a chat cuts the link off, use Share ▸ Save run."))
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
                Some(vec![HintClaim::GotSnapshot(node.id, node.snapshot_index)])
            }
        }
    }

    /// Notes what later answers compare with.
    pub fn remember(&mut self, seen: &Seen) {
        let live = seen.live;
        self.note_candidacies(live);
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
        (self.committed, self.missed, self.snapshots, self.candidacies) = Default::default();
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

    fn note_candidacies(&mut self, cluster: &Cluster) {
        for node in cluster.nodes() {
            let Some(status) = node.status.as_ref().filter(|it| it.voted_for == Some(node.id)) else {
                continue;
            };
            let (term, leads) = (status.term, status.role == Role::Leader);
            match self.candidacies.iter_mut().find(|(id, ..)| *id == node.id) {
                Some(known) => *known = (node.id, term, leads || (known.1 == term && known.2)),
                None => self.candidacies.push((node.id, term, leads)),
            }
        }
    }

    fn election(&self, leader: &Node) -> Vec<HintClaim> {
        let (id, term) = (leader.id, leader.term());
        let Some(votes) = tally(leader) else {
            return vec![HintClaim::Leads(id, term)];
        };
        if let Some((before, _)) = leader.chosen_by.filter(|(_, asked_in)| asked_in.next() == term) {
            return vec![HintClaim::WonWhenAsked(before, id, term, votes)];
        }
        let mut answer = vec![HintClaim::Won(id, term, votes)];
        for &(rival, _, has_won) in self.candidacies.iter().filter(|it| it.0 != id && it.1 == term) {
            answer.push(if has_won {
                HintClaim::AlsoWon(rival)
            } else {
                HintClaim::AlsoAsked(rival)
            });
        }
        if answer.len() == 1 {
            answer.push(HintClaim::NobodyElseAsked);
        }
        answer
    }
}

fn unavailable(cluster: &Cluster) -> Option<Vec<HintClaim>> {
    let now = availability(cluster);
    if now.is_available || cluster.nodes().any(|node| node.power == RunState::Starting) {
        return None;
    }
    Some(vec![HintClaim::Unavailable(now.claim.working.weakest())])
}

fn uncommitted(cluster: &Cluster) -> Option<Vec<HintClaim>> {
    let leader = cluster.leader()?;
    let (first, last) = (cluster.commit_index().next(), leader.status.as_ref()?.durable_index);
    let stuck = |index: LogIndex| {
        let term = leader.entry(index).filter(|_| first <= last)?.term;
        // A disk can have the entry although its acknowledgement never arrived.
        let has_it = |node: &Node| {
            node.entry(index).is_some_and(|own| own.term == term)
                && node.status.as_ref().is_some_and(|it| it.durable_index >= index)
        };
        // An entry that is still on its way to a node is not stuck.
        let is_reached = |node: &&Node| node.runs() && !node.paused && cluster.are_linked(leader.id, node.id);
        let copies = cluster.tally(&has_it);
        // Of a node that crashed between its boot and its first report, only the length of the log is known.
        let may_have_it =
            |node: &Node| node.status.is_none() && node.recovery.as_ref().is_some_and(|it| it.last_index >= index);
        let is_stuck = !copies.is_enough()
            && cluster.members_only().filter(is_reached).all(has_it)
            && !cluster.members_only().any(may_have_it);
        is_stuck.then(|| vec![HintClaim::Stuck(index, copies)])
    };
    stuck(first).or_else(|| stuck(last))
}

fn two_leaders(seen: &Seen) -> Option<Vec<HintClaim>> {
    let new = seen.live.leader()?;
    let old = seen
        .live
        .nodes()
        .find(|node| node.role() == Some(Role::Leader) && node.id != new.id)?;
    let followers = would_follow(seen.live, old);
    let verdict = if old.term() == new.term() {
        HintClaim::ShareTerm
    } else if seen.panel.verdict.violation.is_some() {
        HintClaim::MayBeDangerous
    } else if !followers.is_enough() {
        HintClaim::Harmless(old.id, followers)
    } else {
        return None;
    };
    Some(vec![
        verdict,
        HintClaim::BothLead([new, old].map(|node| (node.id, node.term()))),
    ])
}

fn latency(load: Measured) -> HintClaim {
    HintClaim::Result(format!(
        "With {} % loss, half of the answers came within {:.0} ms, and 95 of 100 within {:.0} ms.",
        load.loss_percent, load.p50_ms, load.p95_ms
    ))
}
