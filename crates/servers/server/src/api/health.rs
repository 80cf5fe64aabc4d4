//! Answers `/health/ready`: whether a server can serve operations now, and if not, why.

use std::sync::Arc;
use std::time::Duration;

use axum::Router;
use axum::http::StatusCode;
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use ftqueue::Operation;
use node::client::Failure;

use super::Api;
use crate::shutdown::STOPS;
use crate::tls::Identity;
use crate::to_client::PROBE;
use crate::unavailable;

/// The time for the answer. Container engines wait for one second, unless they are configured otherwise.
pub(crate) const READY_MAX: Duration = Duration::from_millis(800);

/// Returns the answer to `/health/ready`. An error has the reason why the server is not ready.
pub(crate) fn readiness(ready: Result<(), String>) -> Response {
    match ready {
        Ok(()) => "ok\n".into_response(),
        Err(why) => (StatusCode::SERVICE_UNAVAILABLE, format!("not ready: {why}\n")).into_response(),
    }
}

/// Returns the routes for the health of a front end.
pub(super) fn front_routes(api: Arc<Api>, tls: Option<Arc<Identity>>) -> Router {
    let ready = || async move { readiness(check_front(&api, tls.as_deref()).await) };
    Router::new().route("/health", get(|| async { "ok\n" })).route("/health/ready", get(ready))
}

/// Checks that a front end is ready: its certificate is valid, and a leader answers it.
async fn check_front(api: &Api, tls: Option<&Identity>) -> Result<(), String> {
    if api.shutdown.has_begun() {
        return Err(STOPS.to_owned());
    }
    tls.map_or(Ok(()), Identity::check_valid)?;
    api.check_served().await
}

impl Api {
    /// Checks that a leader answers, on the path that each request takes.
    pub(crate) async fn check_served(&self) -> Result<(), String> {
        let client = self.client()?;
        let result = client.request(Operation::Read(PROBE), None, READY_MAX);
        match result.await.map(|(done, _)| done.result) {
            Ok(Ok(_) | Err(Failure::Queue(_))) => Ok(()),
            _ => Err(unavailable::explained("no leader answers", client.obstacles())),
        }
    }
}
