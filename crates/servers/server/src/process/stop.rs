//! Prepares the planned stop of a node. It answers its clients, and transfers its leadership so that they need not wait for an election timeout.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use node::protocol::{AdminRequest, Reply, Request};
use tokio::time::sleep;

use crate::connections::{ConnectionContext, ask_node};
use crate::shutdown::RESULTS_MAX;

/// The time for accepted operations when the supervisor stops all nodes. The supervisor needs the rest of its own time for the recorded run.
const ALL_NODES_RESULTS_MAX: Duration = Duration::from_millis(300);
/// The least time for which the node still takes part. If all nodes stop at once, the operations that the others have accepted need its disk.
const LINGER: Duration = Duration::from_millis(100);
/// The pause between checks.
const PAUSE: Duration = Duration::from_millis(20);

/// Lets another thread prepare the end of the process. Clones belong to the same node.
#[derive(Clone, Default)]
pub struct PlannedStop(pub(super) Arc<OnceLock<Arc<ConnectionContext>>>);

impl PlannedStop {
    /// Answers all accepted requests, and makes another node the leader if this one leads. Returns when the process can end.
    pub fn finish(&self) {
        if let Some(context) = self.0.get() {
            context.shutdown.finish_with(RESULTS_MAX, async {
                tokio::join!(hand_over(context), linger());
            });
        }
    }

    /// Answers all accepted requests while the other nodes stop, too. Returns when the process can end.
    pub(super) fn finish_with_all_nodes(&self) {
        if let Some(context) = self.0.get() {
            context.shutdown.finish_with(ALL_NODES_RESULTS_MAX, linger());
        }
    }
}

async fn linger() {
    sleep(LINGER).await;
}

async fn hand_over(context: &ConnectionContext) {
    if context.clients.is_leading() {
        tokio::select! {
            () = transfer(context) => {}
            () = others_have_stopped(context) => {}
        }
    }
}

async fn transfer(context: &ConnectionContext) {
    loop {
        match ask_node(context, Request::Admin(Box::new(AdminRequest::TransferLeadership(None)))).await {
            Some(Reply::Busy) | None => sleep(PAUSE).await,
            Some(Reply::Admin(Err(why))) => return tracing::info!("this node stops without a successor: {why}"),
            Some(_) => return tracing::info!("this node has handed over its leadership, and stops"),
        }
    }
}

/// Waits until too few nodes can be reached for an election, as when the whole cluster stops.
async fn others_have_stopped(context: &ConnectionContext) {
    loop {
        let (status, unreachable) = (context.directory.status(), context.directory.unreachable.all());
        if status.is_none_or(|status| !status.configuration.is_majority(|id| !unreachable.contains_key(&id))) {
            return;
        }
        sleep(PAUSE).await;
    }
}
