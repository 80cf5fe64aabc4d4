//! Notices nodes that their peers reach, and that a new client would not.

use std::time::Duration;

use node::protocol::{AdminRequest, Reply, Request};
use tokio::time::{sleep, timeout};

use crate::connections::{ConnectionContext, ask_node};
use crate::dial;
use crate::directory::Directory;
use crate::handshake::ConnectionRole;
use crate::unavailable::UnavailableNodes;

/// The interval between two checks.
const INTERVAL: Duration = Duration::from_secs(1);
/// The time for a transfer of the leadership.
const TRANSFER_MAX: Duration = Duration::from_secs(5);

/// Hands the leadership over when the certificate becomes invalid. It stops after one success, because those of all nodes may be.
pub(super) async fn hand_over_without_certificate(context: &ConnectionContext) {
    let Some(tls) = &context.tls else { return };
    let mut has_handed_over = false;
    loop {
        sleep(INTERVAL).await;
        if tls.check_valid().is_ok() {
            has_handed_over = false;
        } else if context.clients.is_leading() && !has_handed_over {
            let request = Request::Admin(Box::new(AdminRequest::TransferLeadership(None)));
            let reply = timeout(TRANSFER_MAX, ask_node(context, request)).await;
            has_handed_over = matches!(reply, Ok(Some(Reply::Admin(Ok(())) | Reply::Lost { .. })));
            // Each attempt holds up the writes of the connected clients.
            sleep(TRANSFER_MAX).await;
        }
    }
}

/// Warns of each peer that answers, but not at the address that it gives to clients.
pub(super) async fn check_claimed_addresses(directory: &Directory) {
    let checked = UnavailableNodes::default();
    loop {
        sleep(INTERVAL).await;
        for reached in directory.reached() {
            let claimed = directory.latest(reached.id).filter(|it| it.address() != reached.address());
            if checked.set(reached.id, claimed.as_ref())
                && let Some(claimed) = claimed
                && let Err(why) = dial::connect(&directory.book.config, &claimed, ConnectionRole::Client).await
            {
                let (id, reached, claimed) = (reached.id, reached.address(), claimed.address());
                tracing::warn!(
                    "{id} answers at {reached}, but not at {claimed}, which it names as its address: {why}. Check its cluster.toml"
                );
            }
        }
    }
}
