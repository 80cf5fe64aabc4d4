//! Finds the reads that a node answers without a write that was committed before they arrived. This takes a rule that is off.

use ftqueue::{Answer, Operation, Read, Write};
use node::protocol::{NodeEvent, Reply, RequestId};
use raft_core::{LogIndex, NodeId, Role};
use serde::{Deserialize, Serialize};

use super::claim::Claim;
use super::ledger::{Ledger, WriteId, write_id};
use crate::cluster::{Cluster, Node};

/// Older reads than these go untold.
const READS_MAX: usize = 16;

/// A read that waits at a leader which has not applied a committed write to its queue.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct EndangeredRead {
    node: NodeId,
    request: RequestId,
    operation: Operation,
    /// The write, and where it was committed.
    write: Write,
    id: WriteId,
    index: LogIndex,
}

/// Follows such reads from their arrival to their answer.
#[derive(Debug, Default)]
pub(super) struct StaleReads {
    pub(super) waiting: Vec<EndangeredRead>,
    /// The reads with a reply since the last update.
    answered: Vec<(EndangeredRead, Reply)>,
}

impl StaleReads {
    /// Notes an event of a node. The cluster does not have its report yet.
    pub(super) fn observe(&mut self, id: NodeId, event: &NodeEvent, ledger: &Ledger, cluster: &Cluster) {
        match event {
            NodeEvent::Requested { request, operation: Some(operation @ Operation::Read(read)) }
                if !cluster.follows_raft() =>
            {
                self.waiting.retain(|it| (it.node, it.request) != (id, *request));
                let Some(node) = cluster.node(id).filter(|node| node.role() == Some(Role::Leader)) else {
                    return;
                };
                let missed = ledger.writes_lacked(cluster, &|index, write| !has_applied(node, index, write));
                // Queues are numbered in the order of their creation.
                let mut creations = missed.iter().filter(|(.., write)| write.qid().is_none());
                let absent = operation.qid().and_then(|qid| qid.0.checked_sub(node.queues.count + 1));
                let creation = absent.and_then(|earlier| creations.nth(earlier as usize)).copied();
                // Only a pop changes the first item of a queue that has one.
                let last =
                    (missed.into_iter().filter(|(.., write)| concerns(write, read))).max_by_key(|(index, _, write)| {
                        (matches!(read, Read::Top { .. }) && write.pushes().is_none(), *index)
                    });
                // The node may apply the creation in time, and still miss the last write.
                for (index, write_id, write) in creation.into_iter().chain(last) {
                    self.waiting.drain(..self.waiting.len().saturating_sub(READS_MAX - 1));
                    self.waiting.push(EndangeredRead {
                        node: id,
                        request: *request,
                        operation: operation.clone(),
                        write: write.clone(),
                        id: write_id,
                        index,
                    });
                }
            }
            NodeEvent::Replied { request, reply } => {
                let reads = self.waiting.extract_if(.., |it| (it.node, it.request) == (id, *request));
                let is_missed = |read: &EndangeredRead| {
                    cluster.node(id).is_some_and(|node| !has_applied(node, read.index, read.id))
                };
                self.answered.extend(reads.filter(is_missed).map(|read| (read, *reply)));
            }
            _ => {}
        }
    }

    /// Returns the reads that waited before the present update.
    pub(super) fn recall(&self) -> Vec<EndangeredRead> {
        let answered = self.answered.iter().map(|(read, _)| read);
        self.waiting.iter().chain(answered).cloned().collect()
    }

    /// Ends an update.
    pub(super) fn forget_answers(&mut self) {
        self.answered.clear();
    }

    /// Returns the statements about the first stale answer since the last update.
    pub(super) fn find(&self, cluster: &Cluster) -> Vec<Claim> {
        let mut all = self.answered.iter().filter_map(|(read, reply)| read.claims(*reply, cluster));
        all.next().unwrap_or_default()
    }
}

impl EndangeredRead {
    /// Returns the statements about its reply, if that is a stale answer.
    fn claims(&self, reply: Reply, cluster: &Cluster) -> Option<Vec<Claim>> {
        let Reply::Answered(result) = reply else { return None };
        let (node, index, own) = (self.node, self.index, cluster.node(self.node)?);
        let stale = Claim::ReadsStale { node, operation: self.operation.clone(), result };
        if matches!(result, Ok(Answer::Item(_))) && self.write.pushes().is_some() {
            return None;
        }
        if !has_applied(own, index, self.id) {
            let write = self.write.clone();
            return Some(vec![Claim::Unapplied { node, index, write }, stale]);
        }
        // Without this rule, a node answers first, and applies the write in the same step.
        let queue = own.queues.queues.iter().find(|queue| Some(queue.qid) == self.operation.qid())?;
        let is_current = match result {
            Ok(Answer::Size(size)) => size == queue.size,
            Ok(Answer::Item(item)) => queue.items.first() == Some(&item),
            _ => queue.size == 0,
        };
        (!is_current && !cluster.rules.apply_before_read).then(|| vec![stale])
    }
}

/// Reports whether a node has applied the write that was committed at an index, there or in an entry that repeats it.
fn has_applied(node: &Node, index: LogIndex, id: WriteId) -> bool {
    let applied = node.status.as_ref().map_or(0, |status| status.last_applied.0);
    let has_at = |index: u64| index <= applied && node.entry(LogIndex(index)).and_then(write_id) == Some(id);
    index <= node.snapshot_index || has_at(index.0) || (node.snapshot_index.0 + 1..=applied).rev().any(has_at)
}

/// Reports whether a write can change the answer to a read.
fn concerns(write: &Write, read: &Read) -> bool {
    match (read, write) {
        (Read::GetQid { label }, Write::CreateQueue { label: created }) => label == created,
        (Read::GetQid { .. }, _) => false,
        (Read::Top { qid } | Read::Qsize { qid }, _) => write.qid() == Some(*qid),
    }
}
