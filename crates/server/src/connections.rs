//! Accepts connections to this node: frames from peers, requests from clients, pages that observe the node, and HTTP.
//!
//! Nothing is parsed before its length is limited, and no frame or request is processed before the [handshake](crate::handshake) has shown that
//! the other end knows the cluster's secret.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::future::pending;
use std::io;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::mpsc::SyncSender;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use axum::Router;
use axum::extract::State;
use axum::extract::ws::{Message, WebSocket, WebSocketUpgrade};
use axum::http::{HeaderMap, HeaderValue, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use cluster::codec::{self, FRAME_BYTES_MAX};
use cluster::host::{Reply, Request, RequestId, ToNode};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use raft_core::{NodeId, Standing};
use tokio::net::TcpListener;
use tokio::sync::{Semaphore, watch};
use tokio::time::{sleep, timeout};

use crate::activity;
use crate::api;
use crate::client_connections::{ClientConnection, ClientConnections};
use crate::config::ClusterConfig;
use crate::directory::Directory;
use crate::handshake::{self, ConnectionRole, Greeting, Refusal, ServerHandshake};
use crate::keyed_requests::KeyedRequests;
use crate::metrics::{self, Metrics};
use crate::observers::Observers;
use crate::obstacles;
use crate::os;
use crate::platform::Arrival;
use crate::roster::{ASK_ROSTER, ASK_SETTINGS, WAITS};
use crate::sockets::{READ_BYTES, SEND_MAX, has_left, left, receive, send, send_all};
use crate::tls::{Identity, Stream};
use crate::to_client::{PROBE, ToClient};

/// The time that the other end has for the handshake.
const HANDSHAKE_MAX: Duration = Duration::from_secs(5);
/// The places for connections that use HTTP or have not authenticated yet.
const PLACES: Places = Places {
    all: 640,
    reserved: 128,
    idle: 448,
    request_max: Duration::from_secs(5),
};
/// The time that a connection has for its first request while places are scarce.
const CROWDED_REQUEST_MAX: Duration = Duration::from_secs(1);
/// The pause after the system refused to accept a connection.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// The shortest interval between two log lines about failures of TLS. Each client tries again several times a second.
const LOG_INTERVAL: Duration = Duration::from_secs(60);
/// The number of requests of one client that wait for a reply. A client with more is disconnected.
const UNANSWERED_MAX: usize = 4_096;

const REMOVED: &str = "this node was removed from the cluster";

/// The context of all connections.
pub(crate) struct ConnectionContext {
    pub(crate) config: Arc<ClusterConfig>,
    pub(crate) me: NodeId,
    /// The queue of the run loop.
    pub(crate) node: SyncSender<Arrival>,
    pub(crate) clients: ClientConnections,
    pub(crate) keys: KeyedRequests,
    pub(crate) metrics: Metrics,
    pub(crate) observers: Observers,
    /// The certificate of the node, if connections are encrypted.
    pub(crate) tls: Option<Arc<Identity>>,
    pub(crate) directory: Arc<Directory>,
    /// Whether the node has read its data.
    pub(crate) has_booted: AtomicBool,
    /// While the node cannot write to its disk, the reason.
    pub(crate) out_of_space: watch::Sender<Option<String>>,
}

/// The limits for open connections of a server. They do not count connections that have become WebSockets.
///
/// Peers must always reach a node: if HTTP used all places, a restarted node could not take part in elections. Whether a connection is from a peer
/// is known only after its first request, so some places stay free for it.
#[derive(Clone, Copy)]
struct Places {
    /// The number of open connections. Further ones wait.
    all: usize,
    /// If fewer places are free, the server refuses operations over HTTP, and closes connections that have sent no request.
    reserved: usize,
    /// If more connections are open, the server closes each after its answer, so that others get a turn.
    idle: usize,
    /// The time that a connection has to send the head of a request, also of the next one.
    request_max: Duration,
}

/// Accepts connections for ever, encrypted with `tls` if it is given. A connection without requests is closed soon.
pub(crate) async fn serve(listener: TcpListener, tls: Option<Arc<Identity>>, routes: Router) {
    serve_within(PLACES, listener, tls, routes).await;
}

async fn serve_within(places: Places, listener: TcpListener, tls: Option<Arc<Identity>>, routes: Router) {
    let permits = Arc::new(Semaphore::new(places.all));
    let logged = Arc::new(Mutex::new(None));
    loop {
        let permit = Arc::clone(&permits).acquire_owned().await;
        let stream = match listener.accept().await {
            Ok((stream, _)) => stream,
            Err(error) => {
                // For example because this process has too many open files.
                tracing::warn!("a connection was not accepted: {error}");
                sleep(ACCEPT_PAUSE).await;
                continue;
            }
        };
        let _ = stream.set_nodelay(true);
        let (routes, tls) = (TowerToHyperService::new(routes.clone()), tls.clone());
        let (permits, logged) = (Arc::clone(&permits), Arc::clone(&logged));
        let has_asked = Arc::new(AtomicBool::new(false));
        let displaced = displaced(places, Arc::clone(&permits), Arc::clone(&has_asked));
        let served = async move {
            let stream: Box<dyn Stream> = match tls {
                None => Box::new(stream),
                Some(tls) => match timeout(places.request_max, tls.acceptor().accept(stream)).await {
                    Ok(Ok(stream)) => Box::new(stream),
                    // The client does not use TLS, or does not trust the certificate of this node.
                    Ok(Err(error)) => return log_tls_failure(&error, &logged),
                    Err(_) => return,
                },
            };
            let service = service_fn(move |request: hyper::Request<Incoming>| {
                has_asked.store(true, Ordering::Relaxed);
                let free = permits.available_permits();
                let is_refused = free < places.reserved && request.uri().path().starts_with("/v1/");
                let answer = (!is_refused).then(|| routes.call(request));
                async move {
                    let mut response = match answer {
                        Some(answer) => answer.await?,
                        None => api::overloaded(),
                    };
                    if free < places.all - places.idle && response.status() != StatusCode::SWITCHING_PROTOCOLS {
                        let close = HeaderValue::from_static("close");
                        response.headers_mut().insert(header::CONNECTION, close);
                    }
                    Ok::<_, Infallible>(response)
                }
            });
            let mut http = http1::Builder::new();
            http.timer(TokioTimer::new()).header_read_timeout(places.request_max);
            // This returns as soon as the connection has become a WebSocket.
            let _ = http
                .serve_connection(TokioIo::new(stream), service)
                .with_upgrades()
                .await;
        };
        tokio::spawn(async move {
            tokio::select! {
                // A request that has arrived counts, even if this process was too busy to read it in time.
                biased;
                () = served => {}
                () = displaced => {}
            }
            drop(permit);
        });
    }
}

/// Waits until a connection without any request must give up its place, which a peer may need.
async fn displaced(places: Places, permits: Arc<Semaphore>, has_asked: Arc<AtomicBool>) {
    loop {
        sleep(CROWDED_REQUEST_MAX).await;
        if has_asked.load(Ordering::Relaxed) {
            return pending().await;
        }
        if permits.available_permits() < places.reserved {
            return;
        }
    }
}

/// Logs that TLS has failed, unless the last such line, at `logged`, is recent. Ignores a probe that only opens the port.
fn log_tls_failure(error: &io::Error, logged: &Mutex<Option<Instant>>) {
    let mut logged = logged.lock().unwrap_or_else(PoisonError::into_inner);
    if !has_left(error) && logged.is_none_or(|at| at.elapsed() >= LOG_INTERVAL) {
        *logged = Some(Instant::now());
        tracing::info!("a connection was refused, because TLS failed: {error}");
    }
}

/// Returns the routes of a node, except those of the queues ([`crate::api`]).
pub(crate) fn routes(context: Arc<ConnectionContext>) -> Router {
    let metrics_text = |State(context): State<Arc<ConnectionContext>>| async move {
        ([(header::CONTENT_TYPE, metrics::CONTENT_TYPE)], context.metrics.text())
    };
    Router::new()
        .route("/cluster", get(upgrade))
        .route("/metrics", get(metrics_text))
        .route("/health", get(health))
        .route("/health/ready", get(ready))
        .route("/health/state", get(state))
        .with_state(context)
}

/// Reports that the process runs. A full disk is mentioned, but it is not a failure: a restarted process would have the same disk.
async fn health(State(context): State<Arc<ConnectionContext>>) -> String {
    let out_of_space = context.out_of_space.borrow();
    match &*out_of_space {
        None if context.directory.is_removed() => format!("ok, but {REMOVED}\n"),
        None => ok_with_warning(&context.directory),
        Some(why) => format!("ok, but this node cannot write to its disk and acknowledges no new writes: {why}\n"),
    }
}

/// Returns `ok`, and what an operator should look at. Of two epochs, a node cannot tell which is meant, so it stays ready.
fn ok_with_warning(directory: &Directory) -> String {
    let warning = directory
        .why_waiting()
        .or_else(|| obstacles::summary(directory.book.epochs.others()));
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

/// Reports whether the node takes part in the cluster: it follows a leader, or leads a majority.
async fn ready(State(context): State<Arc<ConnectionContext>>) -> Response {
    match check_ready(&context).await {
        Ok(()) => ok_with_warning(&context.directory).into_response(),
        not_ready => api::readiness(not_ready),
    }
}

async fn check_ready(context: &ConnectionContext) -> Result<(), String> {
    context.tls.as_deref().map_or(Ok(()), Identity::check_valid)?;
    context.directory.why_waiting().map_or(Ok(()), Err)?;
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
    let why = match reply.ok().flatten() {
        Some(Reply::NotLeader { leader: None }) if is_rejoining => {
            "this node knows no leader, and does not vote yet because it started without data"
        }
        Some(Reply::NotLeader { leader: None } | Reply::Lost { leader: None }) => "this node knows no leader",
        Some(_) if is_rejoining => "this node started without data, and still catches up",
        Some(_) if is_outside => "this node is not a member as far as its log says",
        Some(_) => return Ok(()),
        None if !context.has_booted.load(Ordering::Relaxed) => "this node still reads its data",
        None if context.clients.is_leading() => "this node leads, but no majority has confirmed this in time",
        None => "this node is paused, or too busy to answer",
    };
    let mut peers = context.directory.book.epochs.others();
    peers.extend(context.directory.unreachable.all());
    Err(obstacles::explained(why, obstacles::summary(peers)))
}

/// Returns the obstacle of a node that cannot write, and what helps.
fn cannot_write(why: &str) -> String {
    format!("it cannot write to its disk: {why}. It continues by itself when the cause is removed")
}

/// Sends the node a request, as a client does. Returns the reply, or `None` if the node does not keep up.
pub(crate) async fn ask_node(context: &ConnectionContext, body: Request) -> Option<Reply> {
    let mut client = context.clients.open();
    let message = ToNode::Request {
        request: client.next_request(),
        body,
    };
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
    headers: HeaderMap,
    upgrade: WebSocketUpgrade,
) -> Response {
    // Browsers send this header. No web page may connect to a node directly.
    if headers.contains_key(header::ORIGIN) {
        return (StatusCode::FORBIDDEN, "web pages cannot connect to a node\n").into_response();
    }
    upgrade
        .read_buffer_size(READ_BYTES)
        .max_message_size(FRAME_BYTES_MAX)
        .max_frame_size(FRAME_BYTES_MAX)
        .on_upgrade(|socket| async move {
            if let Err(why) = serve_socket(&context, socket).await
                && why != left()
            {
                tracing::info!("a connection ended: {why}");
            }
        })
}

async fn serve_socket(context: &ConnectionContext, mut socket: WebSocket) -> Result<(), Refusal> {
    let role = timeout(HANDSHAKE_MAX, perform_handshake(context, &mut socket)).await;
    let role = role.unwrap_or_else(|_| Err(Refusal("the handshake took too long".to_owned())));
    let (role, greeting) = match role {
        Ok(greeted) => greeted,
        Err(why) => {
            // The connection ends, whether the other end reads the reason or not.
            let _ = timeout(SEND_MAX, socket.send(Message::text(handshake::refused(&why)))).await;
            return Err(why);
        }
    };
    match role {
        ConnectionRole::Peer(peer) => {
            let received = receive_frames(context, peer, socket).await;
            let _ = context.node.try_send(Arrival::Closed(peer));
            received
        }
        ConnectionRole::Client => serve_client(context, context.clients.open(), &greeting, socket).await,
        ConnectionRole::Observer => context.observers.serve(&context.node, socket).await,
    }
}

async fn perform_handshake(
    context: &ConnectionContext,
    socket: &mut WebSocket,
) -> Result<(ConnectionRole, Greeting), Refusal> {
    let ConnectionContext { config, me, .. } = context;
    let random = os::random().map_err(Refusal)?;
    let hello = receive_text(socket).await?;
    let (handshake, answer) = ServerHandshake::answer(&config.secret, &config.name, *me, random, &hello)?;
    send(socket, Message::text(answer)).await?;
    let proof = receive_text(socket).await?;
    let role = handshake.check(&proof)?;
    let greeting = Greeting::of(&proof);
    greeting.check(role)?;
    if let ConnectionRole::Peer(peer) = role {
        context.directory.admit(peer, &greeting)?;
        context.keys.set_peer(peer, greeting.knows_keys);
    }
    send(socket, Message::text(handshake::welcome())).await?;
    Ok((role, greeting))
}

async fn receive_text(socket: &mut WebSocket) -> Result<String, Refusal> {
    match receive(socket).await {
        Some(Ok(Message::Text(text))) => Ok(text.as_str().to_owned()),
        Some(Ok(_)) => Err(Refusal(
            "the other end does not use the handshake of FTQueue".to_owned(),
        )),
        Some(Err(why)) => Err(why),
        None => Err(left()),
    }
}

/// Passes the frames of a peer to the node until the peer leaves.
async fn receive_frames(context: &ConnectionContext, peer: NodeId, mut socket: WebSocket) -> Result<(), Refusal> {
    loop {
        match receive(&mut socket).await {
            // If the node does not keep up, frames are lost, as on any network.
            Some(Ok(Message::Binary(frame))) => {
                let _ = context.node.try_send(Arrival::Frame(peer, frame.to_vec()));
            }
            Some(Ok(Message::Close(_))) | None => return Ok(()),
            Some(Ok(_)) => {}
            Some(Err(error)) => return Err(Refusal(format!("{peer}: {error}"))),
        }
    }
}

/// Passes the requests of a client to the node, and the replies to the client, until the client leaves.
async fn serve_client(
    context: &ConnectionContext,
    mut client: ClientConnection<'_>,
    greeting: &Greeting,
    mut socket: WebSocket,
) -> Result<(), Refusal> {
    // By the id of a request inside the node: the client's own id.
    let mut waiting = BTreeMap::new();
    let mut replies = Vec::new();
    let mut out_of_space = context.out_of_space.subscribe();
    if out_of_space.borrow().is_some() {
        out_of_space.mark_changed();
    }
    let mut news = context.directory.news.subscribe();
    news.mark_changed();
    let mut waits = context.directory.waits.subscribe();
    waits.mark_changed();
    loop {
        tokio::select! {
            // The handshake has succeeded, because `ftq health` must not get a waiting node restarted.
            Ok(()) = waits.changed() => {
                if let Some(why) = context.directory.why_waiting() {
                    return send(&mut socket, Message::text(format!("{WAITS}{why}"))).await;
                }
            }
            Ok(()) = news.changed(), if greeting.has_extensions() => {
                if let Some(roster) = context.directory.roster() {
                    send(&mut socket, Message::text(serde_json::to_string(&roster).unwrap_or_default())).await?;
                }
            }
            Ok(()) = out_of_space.changed() => {
                // A text message has the obstacle of the node, or is empty when that is gone. Clients may ignore it.
                let obstacle = out_of_space.borrow_and_update().as_deref().map(cannot_write);
                send(&mut socket, Message::text(obstacle.unwrap_or_default())).await?;
            }
            count = client.messages.recv_many(&mut replies, UNANSWERED_MAX) => {
                if count == 0 {
                    return Err(Refusal("a client does not read its replies".to_owned()));
                }
                let messages = replies.drain(..).filter_map(|message| match message {
                    ToClient::Reply { request, reply } => Some(ToClient::Reply { request: waiting.remove(&request)?, reply }),
                    ToClient::Leading { .. } => Some(message),
                });
                send_all(&mut socket, messages.map(|message| Message::binary(codec::encode(&message)))).await?;
            }
            received = receive(&mut socket) => match received {
                Some(Ok(Message::Binary(bytes))) => {
                    let decoded: Result<(RequestId, Request), _> = codec::decode(&bytes);
                    let (client_id, body) = decoded.map_err(|error| Refusal(format!("a client's request: {error}")))?;
                    if waiting.len() >= UNANSWERED_MAX {
                        return Err(Refusal(format!("a client has {UNANSWERED_MAX} requests without a reply")));
                    }
                    let request = client.next_request();
                    let message = ToNode::Request { request, body: context.keys.prepare(body, Instant::now()) };
                    // If the node does not keep up, the request is dropped, and the client sends it again.
                    if context.node.try_send(Arrival::Message(Box::new(message), None)).is_ok() {
                        waiting.insert(request, client_id);
                    }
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
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::{SocketAddr, TcpStream};

    use super::*;

    const WITHIN: Duration = Duration::from_secs(60);

    /// Starts a server with these routes.
    fn start(places: Places, routes: Router) -> SocketAddr {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let address = listener.local_addr().unwrap();
        os::spawn("network", move || {
            os::network().unwrap().block_on(async {
                let listener = TcpListener::from_std(listener).unwrap();
                serve_within(places, listener, None, routes).await;
            });
        })
        .unwrap();
        address
    }

    /// Sends a request with further headers, and returns the connection.
    fn ask(address: SocketAddr, path: &str, headers: &str) -> TcpStream {
        let mut stream = TcpStream::connect(address).unwrap();
        stream.set_read_timeout(Some(WITHIN)).unwrap();
        write!(stream, "GET {path} HTTP/1.1\r\nHost: a\r\n{headers}\r\n").unwrap();
        stream
    }

    /// Returns the lines of an answer before its body.
    fn head(stream: &TcpStream) -> Vec<String> {
        let lines = BufReader::new(stream).lines().map(Result::unwrap);
        lines.take_while(|line| !line.is_empty()).collect()
    }

    #[test]
    fn http_requests_keep_no_peer_out() {
        let places = Places {
            all: 16,
            reserved: 8,
            idle: 4,
            ..PLACES
        };
        // No operation is ever answered.
        let routes = Router::new().route("/v1/queues", get(pending::<()>));
        let address = start(places, routes.route("/cluster", get(|| async { "ok" })));
        // The first ones stay open until the end of the test.
        let open: Vec<TcpStream> = (0..40).map(|_| ask(address, "/v1/queues", "")).collect();
        let refused = head(&open[39]);
        assert_eq!(refused[0], "HTTP/1.1 503 Service Unavailable");
        let peer = head(&ask(address, "/cluster", ""));
        assert_eq!(peer[0], "HTTP/1.1 200 OK");
        for answer in [refused, peer] {
            assert!(answer.contains(&"connection: close".to_owned()), "{answer:?}");
        }
    }

    /// A new connection for each request costs more than the request.
    #[test]
    fn a_few_hundred_clients_keep_their_connections() {
        let address = start(PLACES, Router::new().route("/v1/queues", get(|| async { "ok" })));
        let mut open = Vec::new();
        for _ in 0..300 {
            let client = ask(address, "/v1/queues", "");
            let answer = head(&client);
            assert!(!answer.contains(&"connection: close".to_owned()), "{answer:?}");
            open.push(client);
        }
    }

    #[test]
    fn silent_connections_keep_no_peer_out() {
        let places = Places {
            all: 16,
            reserved: 8,
            idle: 4,
            request_max: 2 * WITHIN,
        };
        let address = start(places, Router::new().route("/cluster", get(|| async { "ok" })));
        let _silent: Vec<TcpStream> = (0..20).map(|_| TcpStream::connect(address).unwrap()).collect();
        assert_eq!(head(&ask(address, "/cluster", ""))[0], "HTTP/1.1 200 OK");
    }

    /// Every program leaves like this when it ends, so it is no error.
    #[test]
    fn a_client_may_leave_without_closing_its_connection() {
        let (sender, received) = std::sync::mpsc::channel();
        let receive_one = move |upgrade: WebSocketUpgrade| async move {
            upgrade.on_upgrade(move |mut socket| async move {
                let _ = sender.send(receive(&mut socket).await);
            })
        };
        let address = start(PLACES, Router::new().route("/cluster", get(receive_one)));
        let upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                       Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
        let client = ask(address, "/cluster", upgrade);
        assert_eq!(head(&client)[0], "HTTP/1.1 101 Switching Protocols");
        drop(client);
        let received = received.recv_timeout(WITHIN).unwrap();
        assert!(received.is_none(), "{received:?}");
    }
}
