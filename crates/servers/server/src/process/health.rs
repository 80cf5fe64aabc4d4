//! Answers the questions about the health of a node.

use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Instant;

use axum::Router;
use axum::extract::State;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use node::protocol::{Reply, Request};
use raft_core::Standing;
use tokio::time::timeout;

use crate::api::{self, Api};
use crate::config::StorageKind;
use crate::connections::{ConnectionContext, ask_node, cannot_write};
use crate::shutdown::STOPS;
use crate::tls::Identity;
use crate::to_client::PROBE;
use crate::waiting::Reason;
use crate::{activity, unavailable};

const REMOVED: &str = "this node was removed from the cluster";
const KEEP_THIS_SIDE: &str = ". Each history may have the only copy of acknowledged items, so back up both, and choose one. To keep that of \
    this node, restore nothing: stop the nodes of the other, move their data away, and start them again";

/// Returns the routes below `/health`.
pub(super) fn routes(context: Arc<ConnectionContext>, api: Arc<Api>) -> Router {
    Router::new()
        .route("/health", get(health))
        .route("/health/ready", get(|context| ready(context, api)))
        .route("/health/state", get(state))
        .with_state(context)
}

/// Reports that the process runs. A full disk is mentioned, but it is not a failure: a restarted process would have the same disk.
async fn health(State(context): State<Arc<ConnectionContext>>) -> String {
    let out_of_space = context.out_of_space.borrow();
    match &*out_of_space {
        None if context.directory.is_removed() => format!("ok, but {REMOVED}\n"),
        None => ok_with_warning(&context),
        Some(why) => format!("ok, but this node cannot write to its disk and acknowledges no new writes: {why}\n"),
    }
}

/// Returns `ok`, and what an operator should look at. Of two histories, a node cannot tell which is meant, so it stays ready.
fn ok_with_warning(context: &ConnectionContext) -> String {
    let directory = &context.directory;
    let has_leader = directory.status().is_some_and(|status| status.leader.is_some());
    let remedy = if has_leader && directory.book.config.storage != StorageKind::Memory { KEEP_THIS_SIDE } else { "" };
    let strangers = unavailable::summary(directory.book.histories.others());
    let warning = directory.why_apart().or(strangers.map(|why| why + remedy));
    let warning = context.stalls.warning(Instant::now()).or(warning);
    let warning = warning.or_else(|| directory.why_no_leader());
    let put_back = Some(directory.reason()).filter(|reason| matches!(reason, Reason::PutBack(..)));
    let warning = warning.or(put_back.map(|reason| reason.to_string()));
    let warning = warning.or_else(|| context.lost_commits.borrow().clone());
    let warning = warning.or_else(|| context.tls.as_ref()?.expired_authority());
    warning.map_or_else(|| "ok\n".to_owned(), |why| format!("ok, but {why}\n"))
}

/// Returns the state of the node, as its state file has it.
async fn state(State(context): State<Arc<ConnectionContext>>) -> Response {
    match context.directory.status() {
        Some(status) => axum::Json(activity::State::of(context.me, &status)).into_response(),
        None => api::readiness(Err(context
            .directory
            .why_waiting()
            .unwrap_or_else(|| "this node still reads its data".to_owned()))),
    }
}

/// Reports whether the node takes part in the cluster, and a request over HTTP would get an answer.
async fn ready(State(context): State<Arc<ConnectionContext>>, api: Arc<Api>) -> Response {
    let checked = async {
        check_ready(&context).await?;
        api.check_served().await
    };
    match checked.await {
        Ok(()) => ok_with_warning(&context).into_response(),
        not_ready => api::readiness(not_ready),
    }
}

/// Checks that the node follows a leader closely, or leads a majority.
async fn check_ready(context: &ConnectionContext) -> Result<(), String> {
    if context.shutdown.has_begun() {
        return Err(STOPS.to_owned());
    }
    context.tls.as_deref().map_or(Ok(()), Identity::check_valid)?;
    context.stalls.warning(Instant::now()).map_or(Ok(()), Err)?;
    context.directory.why_apart().map_or(Ok(()), Err)?;
    if let Some(why) = context.out_of_space.borrow().as_deref() {
        return Err(cannot_write(why));
    }
    if context.directory.is_removed() {
        return Err(REMOVED.to_owned());
    }
    let reply = timeout(api::READY_MAX, ask_node(context, Request::Read(PROBE))).await;
    let status = context.directory.status();
    let is_rejoining = status.as_ref().is_some_and(|status| status.is_rejoining);
    let is_outside = status.is_some_and(|status| status.configuration.standing(context.me) == Standing::Outside);
    let no_leader = context.directory.why_no_leader();
    let no_leader = no_leader.unwrap_or_else(|| context.directory.reason().to_string());
    let why = match reply.ok().flatten() {
        Some(Reply::NotLeader { leader: None } | Reply::Lost { leader: None }) => no_leader.as_str(),
        Some(_) if is_rejoining => "this node still catches up, and does not vote yet",
        Some(_) if is_outside => "this node is not a member as far as its log says",
        Some(Reply::NotLeader { .. } | Reply::Lost { .. }) => return context.lag.check(),
        Some(_) => return Ok(()),
        None if !context.has_booted.load(Ordering::Relaxed) => "this node still reads its data",
        None if context.clients.is_leading() => "this node leads, but no majority has confirmed this in time",
        None => "this node is paused, or too busy to answer",
    };
    let mut peers = context.directory.book.histories.others();
    peers.extend(context.directory.unreachable.all());
    Err(unavailable::explained(why, unavailable::summary(peers)))
}
