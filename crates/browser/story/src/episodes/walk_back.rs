//! Tells how a leader walks back through a log that conflicts with its own, until both agree (§5.3).
//!
//! The story follows one node at a time. Its refusals and the leader's steps take turns, and each index is lower than the one before.

use raft_core::{AppendRefusal, Event, Instant, LogIndex, NodeId};

use super::claim::Claim;
use super::scene::{Rank, Telling};
use crate::cluster::{Cluster, Node};

/// The most sentences about walks in one episode.
const STEPS_MAX: usize = 8;

impl Telling<'_> {
    /// Drafts the step of a walk, if the event is one. Reports whether it did.
    pub(super) fn draft_walk(&mut self, at: Instant, node: &Node, event: &Event) -> bool {
        let cluster = self.cluster;
        let told = self.episode.sentences.iter().map(|told| &told.claim);
        let all = told.chain(self.drafts.iter().map(|draft| &draft.3));
        let steps = Vec::from_iter(all.filter(|claim| claim.walker().is_some()));
        let walker = steps.last().and_then(|last| last.walker());
        let is_over = |id| cluster.node(id).zip(cluster.leader()).is_none_or(|(it, leader)| !conflicts(it, leader));
        let is_refusal = matches!(event, Event::AppendRefused { .. });
        // Nobody could follow a walk whose beginning was not told.
        let may_begin = is_refusal && !self.scene.refusers.contains(&node.id) && walker.is_none_or(is_over);
        let claim = next_step(if may_begin { &[] } else { &steps }, may_begin, node.id, event, cluster)
            .filter(|_| steps.len() < STEPS_MAX);
        if is_refusal && !self.scene.refusers.contains(&node.id) {
            self.scene.refusers.push(node.id);
        }
        claim.map(|it| self.draft(at, node.term(), Rank::Detail, usize::MAX, it)).is_some()
    }
}

/// Returns the statement about an event of a node, if that goes on with the `steps` of a walk, or `may_begin` one.
pub(super) fn next_step(
    steps: &[&Claim],
    may_begin: bool,
    id: NodeId,
    event: &Event,
    cluster: &Cluster,
) -> Option<Claim> {
    match (event, steps.last()) {
        _ if steps.len() >= STEPS_MAX => None,
        (&Event::AppendRefused { leader, reason }, last) => {
            let (index, terms) = match reason {
                AppendRefusal::Mismatch { prev_log_index, prev_log_term, our_term } if our_term != prev_log_term => {
                    (prev_log_index, Some((our_term, prev_log_term)))
                }
                // A log that is only short needs no walk.
                AppendRefusal::Gap { prev_log_index, .. } if conflicts(cluster.node(id)?, cluster.node(leader)?) => {
                    (prev_log_index, None)
                }
                _ => return None,
            };
            let is_next = match last {
                Some(&&Claim::GoesBack { node, index: asked, .. }) => node == id && index <= asked,
                Some(_) => false,
                None => may_begin && cluster.are_linked(id, leader),
            };
            is_next.then_some(Claim::Differs { node: id, leader, index, terms })
        }
        (&Event::Backtracked { follower, next_index, .. }, Some(&&Claim::Differs { node, leader, index, .. }))
            if (follower, id) == (node, leader) && next_index <= index =>
        {
            let index = next_index.prev();
            Some(Claim::GoesBack { leader, node, index })
        }
        _ => None,
    }
}

/// Reports whether two logs have different entries at the last index that both have.
fn conflicts(one: &Node, other: &Node) -> bool {
    let index: LogIndex = one.last_index().min(other.last_index());
    (one.entry(index).zip(other.entry(index))).is_some_and(|(own, theirs)| own.term != theirs.term)
}
