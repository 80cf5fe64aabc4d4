//! Reads from the state file what a node had promised, and tells the operator if its folder was [put back](node::put_back).

use node::Node;
use node::guards::StoredCopy;
use node::put_back::{Lack, Promise};
use raft_core::LogIndex;

use crate::activity::state_file;
use crate::config::{ClusterConfig, StorageKind};
use crate::store::Store;
use crate::waiting::{Reason, lacking};

/// Returns the promise of a node that has just booted, held against its data.
///
/// # Errors
/// The data lacks a part of it, and nothing would keep the node from voting.
pub(super) fn promise_at_boot(config: &ClusterConfig, node: &Node) -> Result<Promise, String> {
    let data = StoredCopy::of(&node.view());
    let state = Store::of(config)
        .last_state(data.node)
        .filter(|_| config.storage != StorageKind::Memory);
    let promise = state.map_or_else(Promise::default, |state| state.promise_against(data));
    if !config.features.rejoin_as_learner
        && data.last_entry().1 == LogIndex::ZERO
        && promise.last.index > LogIndex::ZERO
    {
        tracing::warn!(
            "{} has lost its data, which reached entry {}. With rejoin_as_learner = false it votes at once, so acknowledged operations can be lost",
            data.node,
            promise.last.index
        );
    }
    let Some(lack) = promise.lack else {
        return Ok(promise);
    };
    if !config.features.rejoin_as_learner {
        return Err(format!(
            "the folder of {} was put back from an earlier copy, and lacks {}. With rejoin_as_learner = false, the node would vote at once, \
             which can lose acknowledged operations. Start it with its latest folder, or with rejoin_as_learner = true. If you have put back \
             the folders of all nodes, delete {} instead",
            data.node,
            lacking(lack),
            state_file(&config.folder, data.node).display()
        ));
    }
    tracing::warn!("{}", Reason::PutBack(lack, None));
    Ok(promise)
}

/// Logs that the node goes on without a leader.
pub(super) fn log_going_on(lack: Lack) {
    match lack {
        Lack::Entry(missing) => tracing::warn!(
            "every voter has answered, and none has entry {}. So this node goes on with the best log that is left. Operations that only the \
             replaced folders had are lost",
            missing.index
        ),
        Lack::History => tracing::warn!(
            "every voter has answered from the history of this folder, so this node goes on in it. Operations that only the replaced \
             folders had are lost"
        ),
        Lack::Vote => tracing::info!("every voter has answered, so this node goes on with the best log among them"),
    }
}
