//! Runs the clients, and describes the cluster in texts.

use ftqueue::QueueId;
use raft_core::{Duration, Instant, Role};
use rand::Rng;

use super::{Event, NodeSlot, World};

/// The longest delay of a message between a client and a node, in microseconds.
const CLIENT_DELAY_US_MAX: u64 = 2_000;

impl World<'_> {
    pub(super) fn client_works(&mut self, client: usize) {
        let mut requests = std::mem::take(&mut self.requests);
        let known = self.callers[client].key();
        self.answered += self.callers[client].work(self.now, &mut self.history_checker.history, &mut requests);
        if self.segments.is_some() && self.callers[client].key() != known {
            self.note_sent_write(client);
        }
        if let (Some(reported), Some(of_clients)) = (&mut self.reported, &mut self.history_checker.history.reported) {
            reported.append(of_clients);
        }
        for (to, request, body) in requests.drain(..) {
            if let Some(at) = self.client_way() {
                self.schedule(at, Event::Request { to, request, body });
            }
        }
        self.requests = requests;
    }

    /// Returns when a message between a client and a node arrives, or `None` if it is lost.
    pub(super) fn client_way(&mut self) -> Option<Instant> {
        let lost_per_mille = self.effects.dropped_per_mille.map(u64::from);
        let (loss, delay) = (self.random.next_u64(), self.random.next_u64());
        if lost_per_mille.is_some_and(|per_mille| loss % 1000 < per_mille) {
            return None;
        }
        Some(self.now + Duration(delay % CLIENT_DELAY_US_MAX))
    }

    /// Returns the queues and their sizes, as the node knows them that has applied most entries.
    pub(crate) fn queue_sizes(&self) -> Vec<(QueueId, usize)> {
        let knows_most = self.nodes().max_by_key(|node| node.view().last_applied);
        knows_most.map_or(Vec::new(), |node| {
            node.queues()
                .queues()
                .map(|queue| (queue.qid, queue.items.len()))
                .collect()
        })
    }

    /// Describes why the cluster has not converged: the state of every node, and the clients that still wait.
    pub(crate) fn unsettled(&self) -> String {
        let busy = self.callers.iter().filter(|caller| !caller.is_idle()).count();
        format!(
            "the cluster did not recover after the last fault; clients that still wait: {busy}; {}",
            self.describe_nodes()
        )
    }

    pub(crate) fn describe_nodes(&self) -> String {
        let node = |slot: &NodeSlot| match &slot.node {
            None if slot.lost => format!("{} is lost for good", slot.id),
            None => format!("{} is down", slot.id),
            Some(node) => {
                let view = node.view();
                let role = match view.role {
                    Role::Leader => "leader",
                    Role::PreCandidate => "pre-candidate",
                    Role::Candidate => "candidate",
                    Role::Follower => "follower",
                };
                format!(
                    "{} is a {role} in {} and has committed {} of {} entries",
                    slot.id,
                    view.term,
                    view.commit_index,
                    view.last_index()
                )
            }
        };
        self.slots.iter().map(node).collect::<Vec<_>>().join("; ")
    }
}
