//! Connects the page with nodes that were started separately, on this machine or elsewhere.

use std::time::Duration;

use axum::extract::ws::{self, WebSocket};
use futures_util::StreamExt;
use futures_util::future::join_all;
use tokio::net::TcpStream;
use tokio::task::spawn_blocking;
use tokio::time::{Instant, sleep, timeout};
use tokio_tungstenite::tungstenite::Message;

use super::RemoteStart;
use crate::config::{ClusterConfig, Member};
use crate::controller;
use crate::dial::{self, KeepAlive, Socket};
use crate::handshake::{ConnectionRole, Refusal};
use crate::observers::KILL;
use crate::sockets::close;

/// The time that a stopped node has to start.
const START_MAX: Duration = Duration::from_secs(20);
/// The time that a node has to accept a connection before it counts as stopped.
const PROBE_MAX: Duration = Duration::from_millis(500);
/// The pause between attempts to reach a node that starts.
const PAUSE: Duration = Duration::from_millis(100);

/// Attaches the page to a node, until the page or the node ends. A node that has joined has no `start`.
pub(super) async fn attach(config: &ClusterConfig, node: &Member, start: Option<&RemoteStart>, mut page: WebSocket) {
    let why = match connect(config, node, start).await {
        Ok(node) => exchange_messages(node, &mut page).await,
        Err(Refusal(why)) => Some(why),
    };
    if let Some(why) = why {
        close(page, &why).await;
    }
}

/// Returns the numbers of the nodes at whose address something accepts connections.
pub(super) async fn reachable(nodes: &[Member]) -> Vec<u8> {
    let probes = nodes.iter().map(|node| async move {
        let connected = timeout(PROBE_MAX, TcpStream::connect((node.name(), node.port))).await;
        matches!(connected, Ok(Ok(_))).then_some(node.id.0)
    });
    join_all(probes).await.into_iter().flatten().collect()
}

/// Connects to a node. If it does not run, asks the controller to start it. Without a controller, waits for the node, unless there is a command
/// that a person can run.
///
/// # Errors
/// The node does not run. The error says how to start it.
async fn connect(config: &ClusterConfig, node: &Member, start: Option<&RemoteStart>) -> Result<Socket, Refusal> {
    match dial::connect(config, node, ConnectionRole::Observer).await {
        Err(why) if !why.is_from_other_release() => {}
        connected => return connected,
    }
    let start =
        start.ok_or_else(|| Refusal(format!("to start it, run  ftq node --id {}  on its machine", node.id.0)))?;
    let (file, id) = (start.config.clone(), node.id);
    let started = spawn_blocking(move || controller::start(&file, id)).await;
    match (started, &start.command) {
        (Ok(Some(Err(why))), _) => return Err(Refusal(format!("the controller could not start it: {why}"))),
        (Ok(None), Some(command)) => {
            let command = command.replace("{}", &id.0.to_string());
            return Err(Refusal(format!("to start it, run  {command}  in a terminal")));
        }
        _ => {}
    }
    let since = Instant::now();
    loop {
        match dial::connect(config, node, ConnectionRole::Observer).await {
            Err(_) if since.elapsed() < START_MAX => sleep(PAUSE).await,
            Err(Refusal(why)) => {
                let why = format!("{} does not answer ({why}). Start the node on that machine", node.address());
                return Err(Refusal(why));
            }
            Ok(socket) => return Ok(socket),
        }
    }
}

/// Forwards messages between the page and the node. Returns why the node has gone, or `None` if the page has closed.
async fn exchange_messages(mut node: Socket, page: &mut WebSocket) -> Option<String> {
    let mut keep_alive = KeepAlive::new();
    let mut is_killed = false;
    let why = loop {
        let sent = tokio::select! {
            () = keep_alive.due() => keep_alive.ping(&mut node).await,
            received = node.next() => match received {
                Some(Ok(Message::Binary(message))) => {
                    keep_alive.received();
                    page.send(ws::Message::binary(message)).await.ok()?;
                    Ok(())
                }
                Some(Ok(Message::Close(frame))) => {
                    let why = frame.map(|frame| frame.reason.as_str().to_owned());
                    break why.unwrap_or_else(|| "its process has ended".to_owned());
                }
                Some(Ok(_)) => {
                    keep_alive.received();
                    Ok(())
                }
                // A killed process does not close its connection properly.
                Some(Err(_)) | None => break "its process has ended, or the network is down".to_owned(),
            },
            received = page.recv() => match received? {
                Ok(ws::Message::Binary(message)) => dial::send(&mut node, Message::binary(message)).await,
                Ok(ws::Message::Text(message)) if message.as_str() == KILL => {
                    is_killed = true;
                    dial::send(&mut node, Message::text(KILL)).await
                }
                Ok(ws::Message::Close(_)) | Err(_) => return None,
                Ok(_) => Ok(()),
            },
        };
        if let Err(Refusal(why)) = sent {
            break why;
        }
    };
    Some(if is_killed { "killed".to_owned() } else { why })
}
