//! Warns if committed entries are gone. Raft allows that only if a disk has forgotten what it had acknowledged.
//!
//! For example, Nodes 1 and 2 commit entry 9. Node 1 stops, and a person puts back yesterday's folder of Node 2. Nodes 2 and 3 now
//! elect a leader without entry 9. When Node 1 returns, its commit index is 0 again, so it drops the entry like any other that
//! conflicts. Only its state file still says that the entry was committed.

use node::Node;
use node::protocol::{NodeEvent, Report};
use raft_core::{Event, IgnoreReason, LogIndex};

use super::prepare::state_of;
use crate::directory::Directory;

const CAUSE: &str =
    "Acknowledged operations can be lost. This happens if an earlier copy of a node's folder is put back";

/// Returns the last entry that the node knew to be committed before it started. Warns if its data lacks this entry.
pub(super) fn committed_before(directory: &Directory, node: &Node) -> LogIndex {
    let view = node.view();
    // A node without data and a restored one are meant to lack entries.
    let has_data = view.last_index() > LogIndex::ZERO && !view.is_rejoining;
    let committed = match state_of(&directory.book.config, view.id) {
        Some(state) if has_data && state.term.epoch() == view.term.epoch() => state.committed_on_disk,
        _ => LogIndex::ZERO,
    };
    if committed <= view.last_index() {
        return committed;
    }
    tracing::warn!(
        "the data of this node ends with entry {}, but it had committed entry {}. If you have put back the folders of all nodes, \
         do nothing. Otherwise it can elect a leader that lacks acknowledged operations: run `ftq store backup` before you start a \
         stopped node, then stop this one, move node-{} away, and start it again",
        view.last_index().0,
        committed.0,
        view.id.0
    );
    LogIndex::ZERO
}

/// Returns a warning if a report shows that the leader lacks a committed entry. `committed` is from [`committed_before`].
pub(super) fn warning(report: &Report, committed: LogIndex) -> Option<String> {
    report.events.iter().find_map(|(_, event)| match event {
        NodeEvent::Raft(Event::Truncated { from, .. }) if *from <= committed => Some(format!(
            "this node has dropped the committed entries {} to {}, because its leader lacks them. {CAUSE}. A restart of this node ends the warning",
            from.0, committed.0
        )),
        NodeEvent::Raft(Event::Ignored { reason: IgnoreReason::ContradictsCommitted { index }, .. }) => Some(format!(
            "this node does not follow its leader, which lacks the committed entry {}. {CAUSE}. Run `ftq store backup` here to keep \
             them. Then restart this node: it drops them, and follows",
            index.0
        )),
        _ => None,
    })
}
