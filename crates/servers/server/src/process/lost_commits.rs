//! Warns if committed entries are gone. Raft allows that only if a disk has forgotten what it had acknowledged.
//!
//! For example, Nodes 1 and 2 commit entry 9. Node 1 stops, and a person puts back yesterday's folder of Node 2, with its state file.
//! Nodes 2 and 3 now elect a leader without entry 9. When Node 1 returns, its commit index is 0 again, so it drops the entry like any other
//! that conflicts. Only its state file still says that the entry was committed.

use node::protocol::{NodeEvent, Report};
use raft_core::{Event, IgnoreReason, LogIndex};

const CAUSE: &str =
    "Acknowledged operations can be lost. This happens if an earlier copy of a node's folder is put back";

/// Returns a warning if a report shows that the leader lacks a committed entry. The node had committed up to `committed` before its start.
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
