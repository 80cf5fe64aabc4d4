//! Tells the commits that a reader does not expect: those of a replaced leader, and those of a leader that reaches no majority.

use raft_core::{LogIndex, NodeId, Role};

use super::claim::Claim;
use super::ledger::write_at;
use super::news::Step;
use super::scene::{Rank, Telling};
use crate::cluster::{Cluster, Node};
use crate::diagnosis::{is_reached, may_follow, works};
use crate::quorum::Tally;

impl Telling<'_> {
    /// Drafts the first such commit of the episode. In a run of single steps, drafts each commit.
    pub(super) fn draft_commits(&mut self) {
        for step in std::mem::take(&mut self.news.commits) {
            let is_stepwise = self.is_stepwise();
            let is_first = self.told(&|told| matches!(told, Claim::Commits { .. })) == 0;
            if step.at >= self.scene.began
                && (is_stepwise || is_first)
                && let Some(leader) = self.cluster.node(step.leader)
            {
                for claim in commit_claims(self.cluster, leader, &step, is_stepwise || self.scene.awaits_commit) {
                    self.draft(step.at, leader.term(), Rank::Turn, usize::MAX, claim);
                }
            }
        }
    }
}

/// Returns the statements about a commit, if its leader is replaced or the commit `is_wanted` anyway.
pub(super) fn commit_claims(cluster: &Cluster, leader: &Node, step: &Step, is_wanted: bool) -> Vec<Claim> {
    let won_later = |node: &&Node| node.is_up() && node.role() == Some(Role::Leader) && node.term() > leader.term();
    let has_later_entry = |node: &Node| {
        let durable = node.status.as_ref().and_then(|status| node.entry(status.durable_index));
        durable.is_some_and(|entry| entry.term > leader.term())
    };
    let successor = cluster.nodes().find(won_later);
    let is_replaced = successor.is_some() || cluster.nodes().any(has_later_entry);
    let Some(status) = leader.status.as_ref().filter(|_| is_replaced || is_wanted) else {
        return Vec::new();
    };
    // These copies were counted by other members, or the node has gone on to another term.
    if status.role != Role::Leader || status.configuration.is_joint || status.configuration_index >= step.first {
        return Vec::new();
    }
    let mut indexes = (step.first.0..=step.last.0).map(LogIndex);
    let index = indexes.rfind(|it| write_at(leader, *it).is_some()).unwrap_or(step.last);
    let tally = Tally::of(&status.configuration, &|id| step.copies.contains(&id));
    let mut claims = vec![Claim::Commits {
        leader: leader.id,
        index,
        write: write_at(leader, index).cloned(),
        copies: tally.count,
        all: tally.all,
        is_replaced,
    }];
    let is_absent = |id: &&NodeId| cluster.node(**id).is_some_and(|node| !is_reached(cluster, leader, node));
    claims.extend(step.copies.iter().find(is_absent).map(|node| Claim::CountsAbsent {
        leader: leader.id,
        node: *node,
        index,
    }));
    let has_it = |node: &&Node| node.entry(index).is_some() && node.entry(index) == leader.entry(index);
    claims.extend(successor.filter(has_it).map(|node| Claim::SuccessorHas { node: node.id, index }));
    claims
}

/// Returns the last entry that a node has confirmed to a leader.
pub(super) fn confirmed_by(leader: &Node, id: NodeId) -> LogIndex {
    let mut known = leader.status.iter().flat_map(|status| &status.progress);
    known.find(|it| it.id == id).map_or(LogIndex::ZERO, |it| it.match_index)
}

/// Reports whether a leader will commit an entry of its term, with the earlier confirmations and the nodes that it reaches now.
pub(super) fn will_commit(cluster: &Cluster, leader: &Node) -> bool {
    let Some(status) = leader.status.as_ref().filter(|it| it.role == Role::Leader && works(leader)) else {
        return false;
    };
    let mut open = (status.commit_index.0 + 1..=status.last_index.0).map(LogIndex);
    let own = open.find(|index| leader.entry(*index).is_some_and(|entry| entry.term == status.term));
    own.is_some_and(|index| {
        let counts = |node: &Node| {
            confirmed_by(leader, node.id) >= index
                || (works(node) && !node.is_rejoining() && may_follow(cluster, leader, node))
        };
        cluster.tally_for(leader, &counts).is_enough()
    })
}
