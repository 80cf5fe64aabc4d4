//! Opens connections to nodes, and keeps them alive.
//!
//! The end that opened a connection sends a ping every second, because a broken network does not report itself: without it, a node that was
//! cut off for long would stay unreachable for as long again after the repair.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use futures_util::stream::FuturesUnordered;
use node::codec::{FRAME_BYTES_MAX, MESSAGE_BYTES_MAX};
use tokio::net::{TcpStream, lookup_host};
use tokio::time::{Interval, MissedTickBehavior, interval, timeout};
use tokio_tungstenite::tungstenite::http::StatusCode;
use tokio_tungstenite::tungstenite::{self, Bytes, Message, protocol::WebSocketConfig};
use tokio_tungstenite::{WebSocketStream, client_async_with_config};

use crate::config::{ClusterConfig, Member};
use crate::handshake::{ClientHandshake, ConnectionRole, Greeting, Introduction, Refusal};
use crate::sockets::{READ_BYTES, feed_and_flush, is_socket_end};
use crate::system;
use crate::tls::Stream;

/// The time for opening a connection, including TLS and the handshake.
const CONNECT_MAX: Duration = Duration::from_secs(5);
/// The time after which the next address of a node is tried beside one that has not answered (RFC 8305).
const NEXT_ADDRESS_AFTER: Duration = Duration::from_millis(250);
/// The interval between keep-alive pings.
const PING_INTERVAL: Duration = Duration::from_secs(1);
/// The number of successive pings without any message from the other end, after which the connection counts as dead.
const UNANSWERED_MAX: u8 = 5;

/// The start of the error for an address at which another HTTP server answers, such as a front end.
pub(crate) const NO_NODE: &str = "the server at this address is no node";

/// Why a node refuses a connection without encryption.
pub(crate) const USES_TLS: &str = "it uses TLS. All machines need the same cluster.toml";

/// A connection that this process opened.
pub(crate) type Socket = WebSocketStream<Box<dyn Stream>>;

/// Connects to a node and performs the handshake.
///
/// # Errors
/// The node cannot be reached, refuses the connection, or does not answer in time.
pub(crate) async fn connect(config: &ClusterConfig, to: &Member, role: ConnectionRole) -> Result<Socket, Refusal> {
    Ok(connect_and_greet(config, to, role, None).await?.0)
}

/// Connects like [`connect`]. Also returns what the node says about itself.
pub(crate) async fn connect_and_greet(
    config: &ClusterConfig,
    to: &Member,
    role: ConnectionRole,
    me: Option<Introduction>,
) -> Result<(Socket, Greeting), Refusal> {
    let connected = timeout(CONNECT_MAX, try_to_connect(config, to, role, me)).await;
    connected.unwrap_or_else(|_| Err(Refusal(format!("no answer within {} s", CONNECT_MAX.as_secs()))))
}

/// Opens a connection to a node, encrypted if the cluster uses TLS. The caller limits the time.
///
/// # Errors
/// The node cannot be reached, or its certificate is refused.
pub(crate) async fn open_stream(config: &ClusterConfig, to: &Member) -> Result<Box<dyn Stream>, Refusal> {
    let stream = match &config.own_port {
        Some((address, local)) if *address == to.address() => TcpStream::connect(local).await,
        _ => TcpStream::connect((to.name(), to.port)).await,
    };
    let stream = stream.map_err(|error| Refusal(error.to_string()))?;
    stream.set_nodelay(true).map_err(|error| Refusal(error.to_string()))?;
    match &config.tls {
        Some(tls) => tls.connect(to.name(), stream).await.map_err(Refusal),
        None => Ok(Box::new(stream)),
    }
}

/// Returns the addresses of a host, as far as this machine knows them.
pub(crate) async fn ips_of(node: &Member) -> BTreeSet<IpAddr> {
    match timeout(CONNECT_MAX, lookup_host((node.name(), node.port))).await {
        Ok(Ok(found)) => found.map(|address| address.ip().to_canonical()).collect(),
        _ => BTreeSet::new(),
    }
}

async fn try_to_connect(
    config: &ClusterConfig,
    to: &Member,
    role: ConnectionRole,
    me: Option<Introduction>,
) -> Result<(Socket, Greeting), Refusal> {
    let random = system::random().map_err(Refusal)?;
    let stream = open_stream(config, to).await?;
    let address = format!("ws://{}/cluster", to.address());
    let bytes_max = match role {
        ConnectionRole::Observer => MESSAGE_BYTES_MAX,
        ConnectionRole::Peer(_) | ConnectionRole::Client => FRAME_BYTES_MAX,
    };
    let mut limits = WebSocketConfig::default().read_buffer_size(READ_BYTES);
    (limits.max_message_size, limits.max_frame_size) = (Some(bytes_max), Some(bytes_max));
    let (mut socket, _) =
        client_async_with_config(address, stream, Some(limits)).await.map_err(|error| match error {
            tungstenite::Error::Http(answer) if answer.status() == StatusCode::UPGRADE_REQUIRED => {
                Refusal(USES_TLS.to_owned())
            }
            // A proxy answers with 502 and the like for a node that hangs.
            tungstenite::Error::Http(answer) if answer.status().is_client_error() => {
                Refusal(format!("{NO_NODE}: {}", answer.status()))
            }
            error => broken(&error),
        })?;
    let (handshake, hello) = ClientHandshake::begin(&config.secret, &config.name, role, to.id, random);
    send(&mut socket, Message::text(hello)).await?;
    let answer = receive_text(&mut socket).await?;
    let proof = handshake.prove_as(&answer, me)?;
    send(&mut socket, Message::text(proof)).await?;
    let greeting = Greeting::from_message(&receive_text(&mut socket).await?)?;
    Ok((socket, greeting))
}

async fn receive_text(socket: &mut Socket) -> Result<String, Refusal> {
    match socket.next().await {
        Some(Ok(Message::Text(text))) => Ok(text.as_str().to_owned()),
        Some(Ok(_)) => Err(Refusal("the other end does not use the handshake of FTQueue".to_owned())),
        Some(Err(error)) => Err(broken(&error)),
        None => Err(Refusal("the other end closed the connection".to_owned())),
    }
}

/// Returns why a connection has ended, for a person.
pub(crate) fn broken(error: &tungstenite::Error) -> Refusal {
    if is_socket_end(error) {
        return Refusal("the other end closed the connection".to_owned());
    }
    Refusal(error.to_string())
}

/// Returns the first connection that `connect` opens to one of these addresses, and the address. Returns the error of the first if all fail.
pub(crate) async fn connect_to_any<'a, T, F: Future<Output = Result<T, Refusal>>>(
    addresses: &'a [Member],
    connect: impl Fn(&'a Member) -> F,
) -> Result<(T, Member), Refusal> {
    let (mut untried, mut open) = (0..addresses.len(), FuturesUnordered::new());
    let mut failure = Refusal("its address is unknown".to_owned());
    let (mut failed, began) = (Vec::new(), Instant::now());
    let attempt = |position: usize| {
        let connected = connect(&addresses[position]);
        async move { (position, connected.await) }
    };
    loop {
        open.extend(untried.next().map(&attempt));
        match timeout(NEXT_ADDRESS_AFTER, open.next()).await {
            Ok(Some((position, Ok(connection)))) => return Ok((connection, addresses[position].clone())),
            Ok(Some((position, Err(why)))) => {
                if position == 0 {
                    failure = why;
                }
                failed.extend((began.elapsed() < CONNECT_MAX).then_some(position));
            }
            Ok(None) => return Err(failure),
            // A silent former address must not delay the next attempt at one that has failed at once.
            Err(_) if untried.is_empty() => open.extend(failed.drain(..).map(&attempt)),
            Err(_) => {}
        }
    }
}

/// Detects that the other end of a connection is gone.
///
/// Await [`KeepAlive::due`], then call [`KeepAlive::ping`]. Call [`KeepAlive::received`] for every message from the other end.
pub(crate) struct KeepAlive {
    interval: Interval,
    /// The number of pings since the last message from the other end.
    unanswered: u8,
}

impl KeepAlive {
    pub(crate) fn new() -> KeepAlive {
        let mut interval = interval(PING_INTERVAL);
        interval.set_missed_tick_behavior(MissedTickBehavior::Delay);
        KeepAlive { interval, unanswered: 0 }
    }

    /// Waits until the next ping is due.
    pub(crate) async fn due(&mut self) {
        self.interval.tick().await;
    }

    /// Sends a ping.
    ///
    /// # Errors
    /// The other end has not answered for long, or the connection is broken.
    pub(crate) async fn ping(&mut self, socket: &mut Socket) -> Result<(), Refusal> {
        if self.unanswered == UNANSWERED_MAX {
            return Err(Refusal("the other end does not answer".to_owned()));
        }
        self.unanswered += 1;
        send(socket, Message::Ping(Bytes::new())).await
    }

    /// Records that the other end has sent something.
    pub(crate) fn received(&mut self) {
        self.unanswered = 0;
    }
}

/// Sends a message.
///
/// # Errors
/// The connection is broken, or the other end does not read.
pub(crate) async fn send(socket: &mut Socket, message: Message) -> Result<(), Refusal> {
    send_all(socket, [message]).await
}

/// Sends messages, with as few writes as possible.
///
/// # Errors
/// The connection is broken, or the other end does not read.
pub(crate) async fn send_all(socket: &mut Socket, messages: impl IntoIterator<Item = Message>) -> Result<(), Refusal> {
    feed_and_flush(socket, messages, broken).await
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;

    use raft_core::NodeId;

    use super::*;

    #[test]
    fn a_silent_address_holds_up_no_other() {
        let addresses = ["silent", "restarts"].map(|host| Member::at(NodeId(1), host.to_owned(), 1));
        let has_failed = &Cell::new(false);
        let connect = async |at: &Member| match at.name() {
            "silent" => std::future::pending().await,
            _ if has_failed.replace(true) => Ok(()),
            _ => Err(Refusal("refused".to_owned())),
        };
        let connected =
            system::block_on(async { timeout(Duration::from_secs(60), connect_to_any(&addresses, &connect)).await });
        assert_eq!(connected, Ok(Ok(Ok(((), addresses[1].clone())))));
    }
}
