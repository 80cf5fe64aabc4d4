//! Transfers the leadership before a planned stop, so that clients need not wait for an election timeout.

use std::sync::{Arc, OnceLock};
use std::time::Duration;

use cluster::host::{AdminRequest, Reply, Request};
use tokio::time::sleep;

use crate::connections::{ConnectionContext, ask_node};
use crate::os;

/// The longest delay of a stop. Container engines and service managers kill a slow process.
const TRANSFER_MAX: Duration = Duration::from_millis(1_500);
/// The pause between checks. After the transfer, the network thread has this time to send the last replies.
const PAUSE: Duration = Duration::from_millis(20);

/// Lets another thread prepare the end of the process. Clones belong to the same node.
#[derive(Clone, Default)]
pub struct PlannedStop(pub(super) Arc<OnceLock<Arc<ConnectionContext>>>);

impl PlannedStop {
    /// Makes another node the leader if this one leads. Returns when the process can end.
    pub fn hand_over(&self) {
        let Some(context) = self.0.get().filter(|context| context.clients.is_leading()) else {
            return;
        };
        let _ = os::block_on(async {
            tokio::select! {
                () = transfer(context) => sleep(PAUSE).await,
                () = others_have_stopped(context) => {}
                () = sleep(TRANSFER_MAX) => {}
            }
        });
    }
}

async fn transfer(context: &ConnectionContext) {
    loop {
        match ask_node(
            context,
            Request::Admin(Box::new(AdminRequest::TransferLeadership(None))),
        )
        .await
        {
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
