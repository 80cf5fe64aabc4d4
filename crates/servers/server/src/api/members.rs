//! Lists and changes the members of the cluster over HTTP.

use std::sync::Arc;
use std::time::Duration;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use raft_core::{NodeId, Standing};
use serde::Deserialize;
use utoipa::ToSchema;

use super::problem::{Problem, Problems};
use super::{Api, PATIENCE, read_body};
use crate::admin::{self, MemberRequest, MemberRequestError, Newcomer};
use crate::config::DEFAULT_PORT;
use crate::roster::Roster;
use crate::shutdown::STOPS;

/// The time for which an answer waits for a leader to list the members, or for the end of an accepted change.
const WAIT_MAX: Duration = Duration::from_secs(3);

/// The nodes to add.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewMembers {
    /// The nodes.
    #[schema(min_items = 1)]
    nodes: Vec<NewMember>,
    /// Whether they stay learners. Otherwise they become voters when they have caught up.
    #[serde(default)]
    learner: bool,
}

/// A node to add.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct NewMember {
    /// The name or the address at which others reach it.
    host: String,
    /// Its port; by default 7101.
    #[schema(minimum = 1, maximum = 65_535)]
    port: Option<u16>,
    /// Its number; by default a free one.
    #[schema(minimum = 1, maximum = 99)]
    id: Option<u8>,
    /// Its priority in elections; by default 50.
    #[schema(maximum = 100)]
    priority: Option<u8>,
}

/// Members of the cluster.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct MemberIds {
    /// Their numbers.
    #[schema(value_type = Vec<u32>, min_items = 1)]
    ids: Vec<NodeId>,
}

/// The next leader.
#[derive(Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(super) struct Successor {
    /// Its number; by default the best other voter.
    id: Option<u8>,
}

/// Lists the members.
#[utoipa::path(
    get, path = "/v1/members",
    responses((status = 200, description = "The members. Without a `leader`, they can be outdated", body = Roster), Problems)
)]
pub(super) async fn list_members(State(api): State<Arc<Api>>) -> Result<Response, Problem> {
    let roster = api.shutdown.until_closing(admin::list(&api.book, WAIT_MAX)).await;
    let roster = roster.ok_or_else(|| Problem::unavailable(STOPS))?;
    Ok(axum::Json(roster?).into_response())
}

/// Adds nodes. Start each with `ftq node --join HOST --id N`.
#[utoipa::path(
    post, path = "/v1/members/add", request_body = NewMembers,
    responses(
        (status = 200, description = "The change has ended", body = Roster),
        (status = 202, description = "The change is committed, and waits for nodes to catch up", body = Roster),
        Problems
    )
)]
pub(super) async fn add_members(State(api): State<Arc<Api>>, request: Request) -> Result<Response, Problem> {
    let NewMembers { nodes, learner } = read_body(&api, request).await?;
    let nodes = nodes.into_iter().map(|node| Newcomer {
        id: node.id.map(NodeId),
        address: Some((node.host, node.port.unwrap_or(DEFAULT_PORT))),
        priority: node.priority,
    });
    let wanted = MemberRequest::Add(nodes.collect(), if learner { Standing::Learner } else { Standing::Voter });
    carry_out(&api, wanted).await
}

/// Removes members.
#[utoipa::path(
    post, path = "/v1/members/remove", request_body = MemberIds,
    responses(
        (status = 200, description = "The change has ended", body = Roster),
        (status = 202, description = "The change is committed, and waits for nodes to catch up", body = Roster),
        Problems
    )
)]
pub(super) async fn remove_members(State(api): State<Arc<Api>>, request: Request) -> Result<Response, Problem> {
    let MemberIds { ids } = read_body(&api, request).await?;
    carry_out(&api, MemberRequest::Remove(ids)).await
}

/// Makes learners voters.
#[utoipa::path(
    post, path = "/v1/members/promote", request_body = MemberIds,
    responses(
        (status = 200, description = "The change has ended", body = Roster),
        (status = 202, description = "The change is committed, and waits for nodes to catch up", body = Roster),
        Problems
    )
)]
pub(super) async fn promote_members(State(api): State<Arc<Api>>, request: Request) -> Result<Response, Problem> {
    let MemberIds { ids } = read_body(&api, request).await?;
    carry_out(&api, MemberRequest::Promote(ids)).await
}

/// Makes another voter the leader.
#[utoipa::path(
    post, path = "/v1/members/transfer", request_body = Successor,
    responses((status = 200, description = "The node leads", body = Roster), Problems)
)]
pub(super) async fn transfer_leadership(State(api): State<Arc<Api>>, request: Request) -> Result<Response, Problem> {
    let Successor { id } = read_body(&api, request).await?;
    carry_out(&api, MemberRequest::Transfer(id.map(NodeId))).await
}

async fn carry_out(api: &Api, wanted: MemberRequest) -> Result<Response, Problem> {
    let change = async {
        let goals = admin::submit(&api.book, &wanted, PATIENCE).await?;
        admin::follow(&api.book, &goals, WAIT_MAX, |_| {}).await
    };
    let ended = api.shutdown.until_closing(change).await;
    let (roster, has_ended) = ended.unwrap_or_else(|| Err(MemberRequestError::Unknown(STOPS.to_owned())))?;
    let status = if has_ended { StatusCode::OK } else { StatusCode::ACCEPTED };
    Ok((status, axum::Json(roster)).into_response())
}
