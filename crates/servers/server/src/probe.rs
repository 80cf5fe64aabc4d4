//! Asks a node of this machine whether it is ready, with or without TLS.

use std::error::Error;
use std::time::Duration;

use axum::body::{Body, to_bytes};
use hyper::{Request, header};
use hyper_util::rt::TokioIo;
use raft_core::NodeId;
use tokio::time::timeout;

use crate::config::{ClusterConfig, Member};
use crate::{dial, system};

/// The time for the connection and the answer.
const PATIENCE: Duration = Duration::from_secs(5);
/// The maximum length of the answer, in bytes. It can have a sentence for each node.
const ANSWER_BYTES_MAX: usize = 64 * 1024;

/// Checks `/health/ready` of a node of this machine.
///
/// # Errors
/// The node cannot be reached or is not ready. The error has the reason.
pub fn check_ready(config: &ClusterConfig, id: NodeId) -> Result<(), String> {
    let node = config.local_member(id).map_err(|error| error.to_string())?;
    match system::network()?.block_on(async { timeout(PATIENCE, ask(config, &node)).await }) {
        Ok(answer) => answer.map_err(|error| error.to_string()),
        Err(_) => Err(format!("no answer within {} s", PATIENCE.as_secs())),
    }
}

async fn ask(config: &ClusterConfig, node: &Member) -> Result<(), Box<dyn Error>> {
    let stream = dial::open_stream(config, node).await?;
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(stream)).await?;
    tokio::spawn(connection);
    let request = Request::get("/health/ready").header(header::HOST, node.address());
    let answer = sender.send_request(request.body(String::new())?).await?;
    if answer.status().is_success() {
        return Ok(());
    }
    let body = to_bytes(Body::new(answer.into_body()), ANSWER_BYTES_MAX).await?;
    Err(String::from_utf8_lossy(&body).trim_start_matches("not ready: ").trim_end().into())
}
