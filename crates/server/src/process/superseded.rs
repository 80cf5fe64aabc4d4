//! Stops a node that has joined from serving, when the founders were restored or recovered without it.
//!
//! The restored founders send nothing to the nodes that had joined, and these may still have a majority of their own. So such a node asks.

use std::fs;
use std::sync::Arc;
use std::time::Duration;

use futures_util::future::join_all;
use raft_core::{LogIndex, Term};
use tokio::time::{sleep, timeout};

use crate::admin::Probe;
use crate::config::StorageKind;
use crate::directory::Directory;
use crate::system;

/// The file in the folder of the node. It has the epoch that was superseded, so the node knows it while the founders are down.
const FILE: &str = "superseded";
/// The time for which a node waits for the founders before it serves. Their machines may be gone for good.
const FIRST_ANSWER_MAX: Duration = Duration::from_secs(1);
/// The pause between two questions to the founders, and the time for their answers.
const INTERVAL: Duration = Duration::from_secs(10);

/// Asks the founders once, and starts the thread that keeps asking them. The directory must have the status of the node.
pub(super) fn watch(directory: &Arc<Directory>) -> Result<(), String> {
    if directory.book.config.member(directory.me.id).is_ok() {
        return Ok(());
    }
    let (network, directory) = (system::network()?, Arc::clone(directory));
    network.block_on(check(&directory, FIRST_ANSWER_MAX));
    system::spawn("founders", move || {
        network.block_on(async {
            while directory.why_waiting().is_none() {
                sleep(INTERVAL).await;
                check(&directory, INTERVAL).await;
            }
        })
    })
}

/// Makes the node stop serving if its epoch was superseded.
async fn check(directory: &Directory, patience: Duration) {
    let config = &directory.book.config;
    let Some(status) = directory.status().filter(|status| status.last_index > LogIndex::ZERO) else {
        return;
    };
    let (ours, file) = (status.term.epoch(), config.folder_of(directory.me.id).join(FILE));
    if !system::read_short(&file).is_ok_and(|text| text.trim() == ours.to_string()) {
        let epochs = epochs_of_founders(directory, patience).await;
        let has_majority = |epoch| 2 * epochs.iter().filter(|other| *other == epoch).count() > config.nodes.len();
        // No restore leads to epoch 0, and only a person restores.
        let is_restored = epochs
            .iter()
            .any(|epoch| ![0, ours].contains(epoch) && has_majority(epoch));
        if !is_restored || config.storage == StorageKind::Memory {
            return;
        }
        if let Err(error) = fs::write(&file, format!("{ours}\n")) {
            tracing::warn!("{} cannot be written: {error}", file.display());
        }
    }
    let why = format!(
        "this node serves nobody, because the founders were restored or recovered without it. Its data is unchanged. Stop it, delete its \
         node-{}, joined and members.json, and run `ftq node --join` again. To continue its history instead, stop the founders, delete {}, \
         and start it again",
        directory.me.id.0,
        file.display()
    );
    tracing::warn!("{why}");
    directory.waits.send_replace(Some(why));
}

/// Returns the epoch of each founder that has entries and answers in time.
async fn epochs_of_founders(directory: &Directory, patience: Duration) -> Vec<u64> {
    let config = &directory.book.config;
    let answers = config.nodes.iter().map(|founder| async move {
        let (_, roster) = timeout(patience, Probe::open(config, founder)).await.ok()?.ok()?;
        // The check records another history for the log and for `/health`.
        let _ = directory.book.check(&roster);
        roster.has_entries().then(|| Term(roster.term).epoch())
    });
    join_all(answers).await.into_iter().flatten().collect()
}
