//! Notes the last entries of each log, so that a run of single steps can tell which ones are new.

use raft_core::{LogIndex, NodeId, Term};

use crate::cluster::Cluster;

/// So many entries at the end of each log are compared.
const COMPARED_MAX: u64 = 64;

/// The last entries of all logs.
pub(super) type LogEnds = Vec<(NodeId, LogIndex, Term)>;

/// Returns the last entries of all logs, in ascending order.
pub(super) fn log_ends(cluster: &Cluster) -> LogEnds {
    let mut all = Vec::new();
    for node in cluster.nodes() {
        let last = node.last_index().0;
        for index in (last.saturating_sub(COMPARED_MAX)..=last).map(LogIndex) {
            all.extend(node.entry(index).map(|entry| (node.id, index, entry.term)));
        }
    }
    all
}
