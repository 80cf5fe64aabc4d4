//! Finds out whether the crash of a leader has lost anything: compares what it had committed with its successor's log.

use cluster::protocol::QueueSummary;
use ftqueue::Command;
use raft_core::{Entry, LogIndex, NodeId, Payload, Term};

use super::{HintClaim, Seen};
use crate::state::cluster::{Cluster, Node};

/// How many of the latest committed entries are compared. Logs that agree there agree before, too (§5.3).
const COMPARED_MAX: usize = 64;
/// The most items that an answer names.
const NAMED_MAX: usize = 6;

/// What a leader had committed when it was last seen.
#[derive(Debug)]
pub(super) struct Committed {
    leader: NodeId,
    boot: u32,
    term: Term,
    index: LogIndex,
    /// The latest entries, the last one first.
    entries: Vec<(LogIndex, Entry<Command>)>,
    /// A person's queue that has items.
    queue: Option<QueueSummary>,
}

/// Returns the leader and its commit index, once it has committed an entry of its own term. Before that, it does not
/// know what is committed (§8).
pub(super) fn settled_leader(cluster: &Cluster) -> Option<(&Node, LogIndex)> {
    let leader = cluster.leader()?;
    let index = leader.status.as_ref()?.commit_index;
    let is_own = leader
        .entry(index)
        .map_or(index == leader.last_index(), |entry| entry.term == leader.term());
    (is_own && index > LogIndex::ZERO).then_some((leader, index))
}

/// Keeps `known` up to date. Returns the answer when its leader has crashed and a successor is at work.
pub(super) fn look(known: &mut Option<Committed>, seen: &Seen) -> Option<Vec<HintClaim>> {
    let (leader, index) = settled_leader(seen.live)?;
    let mut answer = None;
    if let Some(before) = known {
        if !seen
            .live
            .node(before.leader)
            .is_some_and(|node| node.is_removed() || (node.is_up() && node.boot == before.boot))
        {
            // A stale leader is no successor.
            let follows = |node: &Node| node.is_up() && node.term() == leader.term();
            if !seen.live.tally(&follows).is_enough() {
                return None;
            }
            answer = Some(before.judge(leader, seen));
        } else if (before.term, before.index) == (leader.term(), index) {
            return None;
        }
    }
    let latest = (1..=index.0).rev().take(COMPARED_MAX).map(LogIndex);
    *known = Some(Committed {
        leader: leader.id,
        boot: leader.boot,
        term: leader.term(),
        index,
        entries: latest
            .filter_map(|index| Some((index, leader.entry(index)?.clone())))
            .collect(),
        queue: leader
            .queues
            .queues
            .iter()
            .find(|queue| queue.label != seen.load_label && queue.size > 0)
            .cloned(),
    });
    answer
}

impl Committed {
    fn lacked_by<'a>(&'a self, node: &'a Node) -> impl Iterator<Item = &'a (LogIndex, Entry<Command>)> {
        self.entries
            .iter()
            .filter(|(index, entry)| *index > node.snapshot_index && node.entry(*index) != Some(entry))
    }

    fn is_on(&self, node: &Node) -> bool {
        node.last_index() >= self.index && self.lacked_by(node).next().is_none()
    }

    fn judge(&self, leader: &Node, seen: &Seen) -> Vec<HintClaim> {
        let verdict = if !self.is_on(leader) {
            self.loss(leader)
        } else if seen.panel.verdict.violation.is_some() {
            HintClaim::KeptButViolated(self.index)
        } else {
            self.copies(leader, seen.live)
        };
        vec![verdict, HintClaim::TookOver(self.leader, leader.id, leader.term())]
    }

    fn loss(&self, leader: &Node) -> HintClaim {
        let pushed = self.lacked_by(leader).find_map(|(index, entry)| match &entry.payload {
            Payload::Command(Command::Write { write, .. }) => {
                Some(HintClaim::Lost(*index, Some(*write.pushes()?.1.last()?)))
            }
            _ => None,
        });
        let index = self.lacked_by(leader).next().map_or(self.index, |(index, _)| *index);
        pushed.unwrap_or(HintClaim::Lost(index, None))
    }

    fn copies(&self, leader: &Node, cluster: &Cluster) -> HintClaim {
        // A client may have taken items meanwhile.
        let is_named = |queue: &&QueueSummary| queue.items.len() <= NAMED_MAX && leader.queues.queues.contains(queue);
        HintClaim::Kept {
            index: self.index,
            items: (self.queue.as_ref().filter(is_named)).map_or(Vec::new(), |queue| queue.items.clone()),
            copies: (cluster.members_only())
                .filter(|node| node.is_up() && self.is_on(node))
                .count(),
            all: cluster.members_only().count(),
        }
    }
}
