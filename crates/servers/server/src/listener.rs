//! Accepts the connections of a node or a front end, within limits, and passes their HTTP requests to the routes.

use std::future::pending;
use std::io;
use std::pin::pin;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use axum::Router;
use axum::http::{HeaderValue, StatusCode, header};
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::service::{Service as _, service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::io::AsyncWriteExt as _;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{OwnedSemaphorePermit, Semaphore};
use tokio::time::{sleep, timeout};

use crate::api;
use crate::shutdown::{GRACE, Shutdown};
use crate::sockets::has_left;
use crate::tls::{Identity, Stream};

/// The limits for connections that use HTTP or have not authenticated yet.
const LIMITS: ConnectionLimits =
    ConnectionLimits { all: 640, reserved: 128, idle: 448, request_max: Duration::from_secs(5) };
/// The time that a connection has for its first request while places are scarce.
const CROWDED_REQUEST_MAX: Duration = Duration::from_secs(1);
/// The pause after the system refused to accept a connection.
const ACCEPT_PAUSE: Duration = Duration::from_millis(100);
/// The shortest interval between two log lines about failures of TLS. Each client tries again several times a second.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// The limits for open connections of a server. They do not count connections that have become WebSockets.
///
/// Peers must always reach a node: if HTTP used all places, a restarted node could not take part in elections. Whether a connection is from a peer
/// is known only after its first request, so some places stay free for it.
#[derive(Clone, Copy)]
struct ConnectionLimits {
    /// The number of open connections. Further ones wait.
    all: usize,
    /// If fewer places are free, the server refuses operations over HTTP, and closes connections that have sent no request.
    reserved: usize,
    /// If more connections are open, the server closes each after its answer, so that others get a turn.
    idle: usize,
    /// The time that a connection has to send the head of a request, also of the next one.
    request_max: Duration,
}

/// The context of all connections of a listener.
struct Server {
    limits: ConnectionLimits,
    permits: Arc<Semaphore>,
    tls: Option<Arc<Identity>>,
    routes: Router,
    shutdown: Shutdown,
    /// When the last failure of TLS was logged.
    logged: Mutex<Option<Instant>>,
}

/// Accepts connections until the server closes, encrypted with `tls` if it is given. A connection without requests is closed soon.
///
/// Never returns, because the open connections need this thread until the process ends.
pub(crate) async fn serve(listener: TcpListener, tls: Option<Arc<Identity>>, routes: Router, shutdown: Shutdown) {
    serve_within(LIMITS, listener, tls, routes, shutdown).await;
}

async fn serve_within(
    limits: ConnectionLimits,
    listener: TcpListener,
    tls: Option<Arc<Identity>>,
    routes: Router,
    shutdown: Shutdown,
) {
    let hold = shutdown.hold_connection();
    let server = Arc::new(Server {
        limits,
        permits: Arc::new(Semaphore::new(limits.all)),
        tls,
        routes,
        shutdown,
        logged: Mutex::new(None),
    });
    server.shutdown.until_closing(server.accept(&listener)).await;
    for stream in close(listener, limits.all) {
        server.spawn(stream, None);
    }
    drop(hold);
    pending().await
}

/// Stops listening. Returns up to `count` connections that the system has already opened: it would reset them, and their clients could not tell that
/// nothing was done.
fn close(listener: TcpListener, count: usize) -> Vec<TcpStream> {
    let Ok(listener) = listener.into_std() else {
        return Vec::new();
    };
    let opened = listener.incoming().map_while(Result::ok).take(count);
    let opened = opened.filter(|stream| stream.set_nonblocking(true).is_ok());
    opened.filter_map(|stream| TcpStream::from_std(stream).ok()).collect()
}

impl Server {
    /// Accepts connections for ever.
    async fn accept(self: &Arc<Self>, listener: &TcpListener) {
        loop {
            let permit = Arc::clone(&self.permits).acquire_owned().await;
            match listener.accept().await {
                Ok((stream, _)) => self.spawn(stream, permit.ok()),
                Err(error) => {
                    // For example because this process has too many open files.
                    tracing::warn!("a connection was not accepted: {error}");
                    sleep(ACCEPT_PAUSE).await;
                }
            }
        }
    }

    /// Starts the task of a connection.
    fn spawn(self: &Arc<Self>, stream: TcpStream, permit: Option<OwnedSemaphorePermit>) {
        let _ = stream.set_nodelay(true);
        let (server, hold) = (Arc::clone(self), self.shutdown.hold_connection());
        tokio::spawn(async move {
            let has_asked = AtomicBool::new(false);
            tokio::select! {
                // A request that has arrived counts, even if this process was too busy to read it in time.
                biased;
                () = server.answer(stream, &has_asked) => {}
                () = displaced(server.limits, &server.permits, &has_asked) => {}
            }
            drop((permit, hold));
        });
    }

    /// Answers the requests of a connection until it ends or has become a WebSocket.
    async fn answer(&self, stream: TcpStream, has_asked: &AtomicBool) {
        let limits = self.limits;
        let mut overdue = pin!(async {
            self.shutdown.closing().await;
            sleep(GRACE).await;
        });
        let stream: Box<dyn Stream> = match &self.tls {
            None => Box::new(stream),
            Some(tls) => tokio::select! {
                accepted = timeout(limits.request_max, encrypt(tls, stream)) => match accepted {
                    Ok(Ok(stream)) => stream,
                    // The client does not use TLS, or does not trust the certificate of this node.
                    Ok(Err(error)) => return log_tls_failure(&error, &self.logged),
                    Err(_) => return,
                },
                () = &mut overdue => return,
            },
        };
        let routes = TowerToHyperService::new(self.routes.clone());
        let service = service_fn(move |request: hyper::Request<Incoming>| {
            has_asked.store(true, Ordering::Relaxed);
            let free = self.permits.available_permits();
            let is_refused = free < limits.reserved && request.uri().path().starts_with("/v1/");
            let answer = (!is_refused).then(|| routes.call(request));
            let shutdown = self.shutdown.clone();
            async move {
                let mut response = match answer {
                    Some(answer) => answer.await?,
                    None => api::overloaded(),
                };
                let is_last = free < limits.all - limits.idle || shutdown.has_begun();
                if is_last && response.status() != StatusCode::SWITCHING_PROTOCOLS {
                    let close = HeaderValue::from_static("close");
                    response.headers_mut().insert(header::CONNECTION, close);
                }
                Ok::<_, !>(response)
            }
        });
        let mut http = http1::Builder::new();
        http.timer(TokioTimer::new()).header_read_timeout(limits.request_max);
        let mut connection = pin!(http.serve_connection(TokioIo::new(stream), service).with_upgrades());
        tokio::select! {
            biased;
            _ = &mut connection => return,
            () = overdue => {}
        }
        // This closes an idle connection at once, and any other after its answer.
        connection.as_mut().graceful_shutdown();
        let _ = connection.await;
    }
}

/// Encrypts a connection. A client that sends plain HTTP is only told to use HTTPS.
async fn encrypt(tls: &Identity, mut stream: TcpStream) -> io::Result<Box<dyn Stream>> {
    let mut first = [0];
    stream.peek(&mut first).await?;
    // An HTTP request starts with its method, and TLS with the byte 22.
    if !first[0].is_ascii_uppercase() {
        return tls.accept(stream).await;
    }
    let text = "this server uses TLS: use https://. `ftq credentials --help` has an example\n";
    let answer = format!(
        "HTTP/1.1 426 Upgrade Required\r\nupgrade: TLS/1.3\r\nconnection: upgrade, close\r\ncontent-length: \
         {}\r\n\r\n{text}",
        text.len()
    );
    stream.write_all(answer.as_bytes()).await?;
    stream.shutdown().await?;
    // With an unread request, the system would reset the connection, and the client could miss the answer.
    tokio::io::copy(&mut stream, &mut tokio::io::sink()).await?;
    Err(io::Error::other("the client sent plain HTTP"))
}

/// Waits until a connection without any request must give up its place, which a peer may need.
async fn displaced(limits: ConnectionLimits, permits: &Semaphore, has_asked: &AtomicBool) {
    loop {
        sleep(CROWDED_REQUEST_MAX).await;
        if has_asked.load(Ordering::Relaxed) {
            return pending().await;
        }
        if permits.available_permits() < limits.reserved {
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

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Write as _};
    use std::net::{SocketAddr, TcpStream};

    use axum::extract::WebSocketUpgrade;
    use axum::routing::get;

    use super::*;
    use crate::sockets::receive;
    use crate::system;

    const WITHIN: Duration = Duration::from_secs(60);

    /// Starts a server with these routes.
    fn start(limits: ConnectionLimits, routes: Router) -> SocketAddr {
        let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
        listener.set_nonblocking(true).unwrap();
        let address = listener.local_addr().unwrap();
        system::spawn("network", move || {
            system::network().unwrap().block_on(async {
                let listener = TcpListener::from_std(listener).unwrap();
                serve_within(limits, listener, None, routes, Shutdown::default()).await;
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
        let limits = ConnectionLimits { all: 16, reserved: 8, idle: 4, ..LIMITS };
        // No operation is ever answered.
        let routes = Router::new().route("/v1/queues", get(pending::<()>));
        let address = start(limits, routes.route("/cluster", get(|| async { "ok" })));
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
        let address = start(LIMITS, Router::new().route("/v1/queues", get(|| async { "ok" })));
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
        let limits = ConnectionLimits { all: 16, reserved: 8, idle: 4, request_max: 2 * WITHIN };
        let address = start(limits, Router::new().route("/cluster", get(|| async { "ok" })));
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
        let address = start(LIMITS, Router::new().route("/cluster", get(receive_one)));
        let upgrade = "Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n\
                       Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n";
        let client = ask(address, "/cluster", upgrade);
        assert_eq!(head(&client)[0], "HTTP/1.1 101 Switching Protocols");
        drop(client);
        let received = received.recv_timeout(WITHIN).unwrap();
        assert!(received.is_none(), "{received:?}");
    }
}
