//! Serves the connections to this node: frames from peers, requests from clients, and pages that observe the node.
//!
//! Nothing is parsed before its length is limited, and no frame or request is processed before the [handshake](crate::handshake) has shown that
//! the other end knows the cluster's secret.

use std::collections::BTreeMap;
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::AtomicBool;
use std::sync::mpsc::SyncSender;
use std::time::{Duration, Instant};

use axum::extract::State;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use axum::{Extension, Router};
use node::codec::{self, FRAME_BYTES_MAX};
use node::protocol::{Reply, Request, RequestId, ToNode};
use raft_core::NodeId;
use tokio::sync::watch;
use tokio::time::timeout;

use crate::call_back::{self, ASK_CALL};
use crate::client_connections::{ClientConnection, ClientConnections};
use crate::config::ClusterConfig;
use crate::directory::Directory;
use crate::greetings;
use crate::handshake::{self, ConnectionRole, Greeting, Introduction, Objection, Refusal, ServerHandshake};
use crate::keyed_requests::KeyedRequests;
use crate::lag::Lag;
use crate::metrics::{self, Metrics};
use crate::observers::Observers;
use crate::platform::Arrival;
use crate::relay::{self, ASK_RELAY};
use crate::repeats::Repeats;
use crate::roster::{ASK_ROSTER, ASK_SETTINGS, WAITS};
use crate::shutdown::{GRACE, Shutdown};
use crate::sockets::{READ_BYTES, SEND_MAX, left, receive, send, send_all};
use crate::stalls::StallWatch;
use crate::system;
use crate::tls::Identity;
use crate::to_client::ToClient;
use crate::unavailable::UnavailableNodes;

/// The time that the other end has for the handshake.
const HANDSHAKE_MAX: Duration = Duration::from_secs(5);
/// The number of requests of one client that wait for a reply. A client with more is disconnected.
const UNANSWERED_MAX: usize = 4_096;

/// The context of all connections.
pub(crate) struct ConnectionContext {
    pub(crate) config: Arc<ClusterConfig>,
    pub(crate) me: NodeId,
    /// The queue of the run loop.
    pub(crate) node: SyncSender<Arrival>,
    pub(crate) clients: ClientConnections,
    pub(crate) keys: KeyedRequests,
    pub(crate) lag: Lag,
    pub(crate) stalls: StallWatch,
    /// The last warning that the leader lacks committed entries.
    pub(crate) lost_commits: watch::Sender<Option<String>>,
    pub(crate) shutdown: Shutdown,
    pub(crate) metrics: Metrics,
    pub(crate) observers: Observers,
    /// The certificate of the node, if connections are encrypted.
    pub(crate) tls: Option<Arc<Identity>>,
    pub(crate) directory: Arc<Directory>,
    /// Why the last connection of each peer was refused.
    pub(crate) refused: UnavailableNodes,
    /// Whether the node has read its data.
    pub(crate) has_booted: AtomicBool,
    /// While the node cannot write to its disk, the reason.
    pub(crate) out_of_space: watch::Sender<Option<String>>,
}

/// Returns the routes for WebSockets and for the metrics.
pub(crate) fn routes(context: Arc<ConnectionContext>) -> Router {
    let metrics_text = |State(context): State<Arc<ConnectionContext>>| async move {
        ([(header::CONTENT_TYPE, metrics::CONTENT_TYPE)], context.metrics.text())
    };
    Router::new()
        .route("/cluster", get(upgrade).layer(Extension(Repeats::default())))
        .route("/metrics", get(metrics_text))
        .with_state(context)
}

/// Returns the obstacle of a node that cannot write, and what helps.
pub(crate) fn cannot_write(why: &str) -> String {
    format!("it cannot write to its disk: {why}. It continues by itself when the cause is removed")
}

/// Sends the node a request, as a client does. Returns the reply, or `None` if the node does not keep up.
pub(crate) async fn ask_node(context: &ConnectionContext, body: Request) -> Option<Reply> {
    let mut client = context.clients.open();
    let message = ToNode::Request { request: client.next_request(), body };
    context.node.try_send(Arrival::Message(Box::new(message), None)).ok()?;
    loop {
        if let ToClient::Reply { reply, .. } = client.messages.recv().await? {
            return Some(reply);
        }
    }
}

/// Makes an HTTP connection a WebSocket, for a peer, a client or an observer.
async fn upgrade(
    State(context): State<Arc<ConnectionContext>>,
    Extension(reasons): Extension<Repeats>,
    headers: HeaderMap,
    upgrade: WebSocketUpgrade,
) -> Response {
    // Browsers send this header. No web page may connect to a node directly.
    if headers.contains_key(header::ORIGIN) {
        return (StatusCode::FORBIDDEN, "web pages cannot connect to a node\n").into_response();
    }
    upgrade.read_buffer_size(READ_BYTES).max_message_size(FRAME_BYTES_MAX).max_frame_size(FRAME_BYTES_MAX).on_upgrade(
        |socket| async move {
            if let Err(why) = serve_socket(&context, socket).await
                && why != left()
                && reasons.is_due(&why.0, Instant::now())
            {
                tracing::info!("a connection ended: {why}");
            }
        },
    )
}

async fn serve_socket(context: &ConnectionContext, mut socket: WebSocket) -> Result<(), Refusal> {
    let role = timeout(HANDSHAKE_MAX, perform_handshake(context, &mut socket)).await;
    let role = role.unwrap_or_else(|_| Err(Refusal("the handshake took too long".to_owned())));
    let caller = match role {
        Ok(Some(caller)) => caller,
        Ok(None) => return Ok(()),
        Err(why) => {
            // The connection ends, whether the other end reads the reason or not.
            let _ = timeout(SEND_MAX, socket.send(Message::text(handshake::refused(&why)))).await;
            return Err(why);
        }
    };
    match caller {
        Caller::Peer { id: peer, process } => {
            let received = receive_frames(context, peer, process, socket).await;
            if context.config.fast_failover
                && !greetings::is_leader_still_there(&context.directory, peer, process).await
            {
                let _ = context.node.try_send(Arrival::Closed(peer));
            }
            received
        }
        Caller::Client => serve_client(context, context.clients.open(), socket).await,
        Caller::Observer => context.observers.serve(&context.node, socket).await,
    }
}

/// The other end of a connection that the node has accepted.
enum Caller {
    Peer { id: NodeId, process: u64 },
    Client,
    Observer,
}

/// Returns `None` if it has refused a peer.
async fn perform_handshake(context: &ConnectionContext, socket: &mut WebSocket) -> Result<Option<Caller>, Refusal> {
    let ConnectionContext { config, me, .. } = context;
    let random = system::random().map_err(Refusal)?;
    let hello = receive_text(socket).await?;
    let (handshake, answer) = ServerHandshake::answer(&config.secret, &config.name, *me, random, &hello)?;
    send(socket, Message::text(answer)).await?;
    let proof = receive_text(socket).await?;
    let (caller, objection) = match handshake.check_caller(&proof)? {
        (ConnectionRole::Peer(id), Some(peer)) => {
            let process = peer.process();
            (Caller::Peer { id, process }, judge_peer(context, id, &peer).await)
        }
        (ConnectionRole::Peer(id), None) => return Err(Refusal(format!("{id} has not introduced itself"))),
        (ConnectionRole::Client, _) => (Caller::Client, None),
        (ConnectionRole::Observer, _) => (Caller::Observer, None),
    };
    let is_accepted = objection.is_none();
    let node = context.directory.introduction();
    send(socket, Message::text(Greeting { node, objection }.into_message())).await?;
    Ok(is_accepted.then_some(caller))
}

/// Returns why the node does not accept a peer, and logs each new reason.
async fn judge_peer(context: &ConnectionContext, id: NodeId, peer: &Introduction) -> Option<Objection> {
    let objection = greetings::accept(&context.directory, id, peer).await.err();
    let why = objection.clone().map(|objection| Refusal::from(objection).0);
    // A refused peer tries again many times a second.
    if context.refused.set(id, why.as_ref())
        && let Some(why) = why
    {
        tracing::warn!("this node refuses {id}: {why}");
    }
    objection
}

async fn receive_text(socket: &mut WebSocket) -> Result<String, Refusal> {
    match receive(socket).await {
        Some(Ok(Message::Text(text))) => Ok(text.as_str().to_owned()),
        Some(Ok(_)) => Err(Refusal("the other end does not use the handshake of FTQueue".to_owned())),
        Some(Err(why)) => Err(why),
        None => Err(left()),
    }
}

/// Passes the frames of a peer to the node until the peer leaves.
async fn receive_frames(
    context: &ConnectionContext,
    peer: NodeId,
    process: u64,
    mut socket: WebSocket,
) -> Result<(), Refusal> {
    loop {
        match receive(&mut socket).await {
            // If the node does not keep up, frames are lost, as on any network.
            Some(Ok(Message::Binary(frame))) => {
                context.directory.check_counts(peer, process)?;
                let _ = context.node.try_send(Arrival::Frame(peer, frame.to_vec()));
            }
            Some(Ok(Message::Close(_))) | None => return Ok(()),
            Some(Ok(_)) => {}
            Some(Err(error)) => return Err(Refusal(format!("{peer}: {error}"))),
        }
    }
}

/// Passes the requests of a client to the node, and the replies to the client, until the client leaves or the server ends.
async fn serve_client(
    context: &ConnectionContext,
    mut client: ClientConnection<'_>,
    mut socket: WebSocket,
) -> Result<(), Refusal> {
    // By the id of a request inside the node: the client's own id.
    let mut waiting = BTreeMap::new();
    let mut replies = Vec::new();
    let mut out_of_space = context.out_of_space.subscribe();
    if out_of_space.borrow().is_some() {
        out_of_space.mark_changed();
    }
    let mut explanation = context.directory.explanation.subscribe();
    if explanation.borrow().is_some() {
        explanation.mark_changed();
    }
    // A text message has the obstacle of the node, or is empty when that is gone. Clients may ignore it.
    let obstacle = || {
        let full = context.out_of_space.borrow().as_deref().map(cannot_write);
        Message::text(full.or_else(|| context.directory.why_no_leader()).unwrap_or_default())
    };
    let mut news = context.directory.news.subscribe();
    news.mark_changed();
    let mut waits = context.directory.waits.subscribe();
    waits.mark_changed();
    let _hold = context.shutdown.hold_connection();
    let (mut closing, mut is_closing) = (pin!(context.shutdown.closing()), false);
    while !is_closing || !waiting.is_empty() {
        tokio::select! {
            () = &mut closing, if !is_closing => is_closing = true,
            // The handshake has succeeded, because `ftq health` must not get a waiting node restarted.
            Ok(()) = waits.changed() => {
                if let Some(why) = context.directory.why_waiting() {
                    return send(&mut socket, Message::text(format!("{WAITS}{why}"))).await;
                }
            }
            Ok(()) = news.changed() => {
                if let Some(roster) = context.directory.roster() {
                    send(&mut socket, Message::text(serde_json::to_string(&roster).unwrap_or_default())).await?;
                }
            }
            Ok(()) = out_of_space.changed() => send(&mut socket, obstacle()).await?,
            Ok(()) = explanation.changed() => send(&mut socket, obstacle()).await?,
            count = client.messages.recv_many(&mut replies, UNANSWERED_MAX) => {
                if count == 0 {
                    return Err(Refusal("a client does not read its replies".to_owned()));
                }
                let messages = replies.drain(..).filter_map(|message| match message {
                    ToClient::Reply { request, reply } => Some(ToClient::Reply { request: waiting.remove(&request)?, reply }),
                    ToClient::KeyNote { request, note } => {
                        Some(ToClient::KeyNote { request: *waiting.get(&request)?, note })
                    }
                    ToClient::Leading { .. } => Some(message),
                });
                send_all(&mut socket, messages.map(|message| Message::binary(codec::encode(&message)))).await?;
            }
            received = receive(&mut socket) => match received {
                Some(Ok(Message::Binary(bytes))) => {
                    let decoded: Result<(RequestId, Request), _> = codec::decode(&bytes);
                    let (client_id, body) = decoded.map_err(|error| Refusal(format!("a client's request: {error}")))?;
                    if is_closing {
                        // The client then knows that nothing was done, and asks another node.
                        let refusal = ToClient::Reply { request: client_id, reply: Reply::NotLeader { leader: None } };
                        send(&mut socket, Message::binary(codec::encode(&refusal))).await?;
                        continue;
                    }
                    if waiting.len() >= UNANSWERED_MAX {
                        return Err(Refusal(format!("a client has {UNANSWERED_MAX} requests without a reply")));
                    }
                    let request = client.next_request();
                    let body = context.keys.prepare(body, Instant::now());
                    let message = ToNode::Request { request, body };
                    // If the node does not keep up, the request is dropped, and the client sends it again.
                    if context.node.try_send(Arrival::Message(Box::new(message), None)).is_ok() {
                        waiting.insert(request, client_id);
                    }
                }
                Some(Ok(Message::Text(text))) if text.starts_with(ASK_CALL) => {
                    send(&mut socket, Message::text(call_back::answer(&context.config, &text).await)).await?;
                }
                Some(Ok(Message::Text(text))) if text.starts_with(ASK_RELAY) => {
                    drop(client);
                    let leader = NodeId(text[ASK_RELAY.len()..].parse().unwrap_or_default());
                    let addresses = context.directory.addresses(leader);
                    // The client tries again by itself, so a failure needs no line in the log.
                    let _ = context.shutdown.until_closing(relay::serve(&context.config, &addresses, socket)).await;
                    return Ok(());
                }
                Some(Ok(Message::Text(text))) if text.as_str() == ASK_ROSTER => news.mark_changed(),
                Some(Ok(Message::Text(text))) if text.as_str() == ASK_SETTINGS => {
                    send(&mut socket, Message::text(ASK_SETTINGS.to_owned() + &context.config.text_for_joiner())).await?;
                }
                Some(Ok(Message::Close(_))) | None => return Ok(()),
                Some(Ok(_)) => {}
                Some(Err(why)) => return Err(why),
            },
        }
    }
    send(&mut socket, Message::Close(None)).await?;
    // With unread requests, the system would reset the connection, and drop the replies that it has not sent yet.
    let _ = timeout(GRACE, async { while let Some(Ok(_)) = receive(&mut socket).await {} }).await;
    Ok(())
}
