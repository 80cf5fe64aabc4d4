//! Measures the memory and the start of servers that hold many items.

use std::path::Path;
use std::time::Instant;

use ftqueue::{Answer, ITEMS_AT_ONCE_MAX, ITEMS_MAX, Label, Operation, QueueId, Read, Write};
use serde::Serialize;
use server::config::StorageKind;
use tempfile::TempDir;

use super::ours::Ours;
use super::{RunningCluster as _, median};
use crate::signals::Signals;

/// The measured numbers of items.
pub(super) const ITEMS: [usize; 2] = [ITEMS_MAX / 10, ITEMS_MAX];
/// The number of queues that share the items.
const QUEUES: usize = 10;
/// How often all nodes are killed and started.
const STARTS: usize = 7;

/// The figures of a cluster on SQLite that holds this many items.
#[derive(Debug, Serialize)]
pub(super) struct Full {
    pub(super) items: usize,
    /// The most memory of a node, after the last push or after a start, in bytes. Only Linux reports it.
    pub(super) node_bytes: Option<u64>,
    /// The median time from the start of all nodes to the first answer, with the election, in milliseconds.
    pub(super) start_ms: u64,
}

/// Fills a new cluster in a folder below `dir`, with pushes of the largest size, and measures it.
///
/// # Errors
/// The cluster cannot be started, does not answer, or has lost items, or a signal has arrived.
pub(super) fn measure(dir: &Path, items: usize, signals: &Signals) -> Result<Full, String> {
    let folder = TempDir::new_in(dir).map_err(|error| format!("{}: {error}", dir.display()))?;
    let mut cluster = Ours::start(folder.path(), StorageKind::Sqlite, signals)?;
    // The cluster starts with the first queue.
    for label in 2..=QUEUES as i64 {
        cluster.submit(Operation::Write(Write::CreateQueue { label: Label(label) }))?;
    }
    for push in 0..items / ITEMS_AT_ONCE_MAX {
        let (qid, first) = (QueueId((push % QUEUES + 1) as u64), 10_000_000 + push * ITEMS_AT_ONCE_MAX);
        let write = Write::push(qid, (first as i64..).take(ITEMS_AT_ONCE_MAX).collect());
        cluster.submit(Operation::Write(write.ok_or("a push has too many items")?))?;
    }
    let memory = |cluster: &Ours| {
        let processes = cluster.processes().into_iter();
        processes.filter_map(os::resident_bytes).max()
    };
    let (mut node_bytes, mut starts) = (memory(&cluster), Vec::new());
    for _ in 0..STARTS {
        cluster.kill_all();
        let since = Instant::now();
        cluster.start_all()?;
        let qid = QueueId(QUEUES as u64);
        let size = cluster.submit(Operation::Read(Read::Qsize { qid }))?.result;
        starts.push(since.elapsed().as_millis() as u64);
        if size != Ok(Answer::Size((items / QUEUES) as u64)) {
            return Err(format!("after a start, a queue has another size: {size:?}"));
        }
        node_bytes = node_bytes.max(memory(&cluster));
    }
    Ok(Full { items, node_bytes, start_ms: median(&starts).unwrap_or_default() })
}
