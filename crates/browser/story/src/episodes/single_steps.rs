//! Tells each new entry of a run that consists of single steps, such as the way to given logs. No client explains its entries.

use raft_core::{Duration, LogIndex, NodeId, Role};

use super::claim::Claim;
use super::log_ends::log_ends;
use super::scene::{Rank, Telling};
use crate::cluster::Cluster;
use crate::journal::ToldAct;

/// With so slow a heartbeat, no timer runs out by itself: a search or a script makes each step.
const HEARTBEAT_OF_STEPS: Duration = Duration::from_millis(40_000);
/// The most sentences of each kind in one episode.
const SENTENCES_MAX: usize = 32;

impl Telling<'_> {
    /// Reports whether the episode is such a step. An action of the person gets its usual story.
    pub(super) fn is_stepwise(&self) -> bool {
        self.timing.heartbeat >= HEARTBEAT_OF_STEPS && !self.episode.is_by_person()
    }

    /// Drafts sentences about the entries that nodes have added, copied or lost since the last update.
    pub(super) fn draft_entries(&mut self) {
        if !self.is_stepwise() {
            return;
        }
        let mut new = log_ends(self.cluster);
        let before = std::mem::replace(&mut self.scene.log_ends, new.clone());
        if let ToldAct::Start(id) = self.scene.gesture.first
            && let Some(node) = self.cluster.node(id).filter(|node| node.is_up())
            && let Some(index) = node.recovery.as_ref().map(|found| found.last_index.next())
            && node.last_index() < index
            && before.iter().any(|entry| (entry.0, entry.1) == (id, index))
        {
            self.draft(self.now, node.term(), Rank::Detail, 1, Claim::Forgets { node: id, index });
        }
        new.retain(|entry| before.binary_search(entry).is_err());
        for entries in new.chunk_by(|one, next| one.0 == next.0) {
            let ((node, first, _), (_, last, term)) = (entries[0], entries[entries.len() - 1]);
            let Some(status) = self.cluster.node(node).and_then(|it| it.status.as_ref()) else {
                continue;
            };
            let claim = match status.leader {
                _ if status.role == Role::Leader => Claim::Adds { leader: node, first, last, term },
                Some(leader) => Claim::Copies {
                    node,
                    leader,
                    first,
                    last,
                    elsewhere: other_index(self.cluster, (node, first), leader),
                },
                None => continue,
            };
            self.draft(self.now, status.term, Rank::Detail, SENTENCES_MAX, claim);
        }
    }
}

/// Returns the later index at which a leader has an entry of a node, unless it has it at the same one.
fn other_index(cluster: &Cluster, (node, index): (NodeId, LogIndex), leader: NodeId) -> Option<LogIndex> {
    let (entry, leader) = (cluster.node(node)?.entry(index)?, cluster.node(leader)?);
    let mut indexes = (index.0..=leader.last_index().0).map(LogIndex);
    indexes.find(|own| leader.entry(*own) == Some(entry)).filter(|own| *own != index)
}
