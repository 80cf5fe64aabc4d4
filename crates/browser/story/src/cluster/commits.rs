//! Which entries are committed. A node forgets its commit index in a crash, but the entries stay committed.

use raft_core::LogIndex;

use super::{Cluster, Node};

/// What the picture of the logs claims about an entry of a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum EntryMark {
    /// It is committed, and the node has applied it.
    Applied,
    /// It is committed, and the node knows that.
    Committed,
    /// It is committed, but the node is down or has not heard of that.
    CommittedUnawares,
    /// It is on the node's disk, and not committed.
    Uncommitted,
    /// The node has not flushed it, and does not know it to be committed.
    Unflushed,
    /// Some entry is committed at this index, but no log on the page shows whether it is this one.
    Undecided,
}

impl Cluster {
    /// Returns the last entry that any node has known to be committed. It falls only if that node loses the entry.
    pub fn commit_index(&self) -> LogIndex {
        self.nodes().map(Node::last_committed).max().unwrap_or_default()
    }

    /// Returns the mark of a node's entry; `None` if its log has none at this index.
    pub fn mark(&self, node: &Node, index: LogIndex) -> Option<EntryMark> {
        let (entry, status) = (node.entry(index)?, node.status.as_ref()?);
        if node.is_up() && index <= status.last_applied {
            return Some(EntryMark::Applied);
        }
        if node.is_up() && index <= status.commit_index {
            return Some(EntryMark::Committed);
        }
        if !node.has_flushed(index) {
            return Some(EntryMark::Unflushed);
        }
        // Without a rule, two nodes can have committed different entries here.
        let witnesses = || [node].into_iter().chain(self.nodes()).filter(|witness| witness.last_committed() >= index);
        let committed = || witnesses().filter_map(|witness| witness.entry(index));
        Some(if committed().any(|it| it == entry) {
            EntryMark::CommittedUnawares
        } else if committed().next().is_none() && witnesses().next().is_some() {
            EntryMark::Undecided
        } else {
            EntryMark::Uncommitted
        })
    }
}

impl Node {
    /// Returns the last entry that its snapshot replaces.
    pub fn snapshot_end(&self) -> LogIndex {
        (self.status.as_ref()).map_or(self.snapshot_index, |status| status.snapshot_index)
    }

    /// Reports whether its log has an entry that the page lacks. In the past, the page gets only the end of a long log.
    pub fn hides(&self, index: LogIndex) -> bool {
        self.snapshot_end() < index && index <= self.snapshot_index
    }

    /// Reports whether its entry at this index is on its disk. A node can commit and apply an entry before that.
    pub fn has_flushed(&self, index: LogIndex) -> bool {
        self.status.as_ref().is_some_and(|status| index <= status.durable_index)
    }

    /// Returns the last entry of its log that it knows to be committed, or knew before a crash.
    pub fn last_committed(&self) -> LogIndex {
        let known = self.status.as_ref().map(|status| status.commit_index);
        known.unwrap_or_default().max(self.committed)
    }

    /// Forgets which entries are committed, as its disk does not say that.
    pub(crate) fn forget_commits(&mut self) {
        self.committed = LogIndex::ZERO;
        self.status.iter_mut().for_each(|status| status.commit_index = status.snapshot_index);
    }

    /// Notes the commits of the boot that has ended, as far as the entries were flushed and are still on the disk.
    pub(super) fn remember_commits(&mut self, on_disk: LogIndex) {
        let flushed = (self.status.as_ref()).map(|status| status.commit_index.min(status.durable_index));
        self.committed = flushed.unwrap_or_default().max(self.committed).min(on_disk);
    }
}
