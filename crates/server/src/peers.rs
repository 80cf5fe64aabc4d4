//! Opens connections to nodes, and sends frames to peers.
//!
//! A frame that cannot be delivered is dropped, as on any network: Raft sends it again. So a peer that does not keep up slows nobody. The end
//! that opened a connection sends a ping every second, because a broken network does not report itself: without it, a node that was cut off
//! for long would stay unreachable for as long again after the repair.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use cluster::codec::{self, FRAME_BYTES_MAX, MESSAGE_BYTES_MAX};
use futures_util::StreamExt;
use raft_core::NodeId;
use tokio::net::TcpStream;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::{Interval, MissedTickBehavior, interval, sleep, timeout};
use tokio_tungstenite::tungstenite::{self, Bytes, Message, protocol::WebSocketConfig};
use tokio_tungstenite::{WebSocketStream, client_async_with_config};

use crate::config::{ClusterConfig, Member};
use crate::directory::Directory;
use crate::handshake::{ClientHandshake, ConnectionRole, Greeting, Introduction, Refusal};
use crate::metrics::FrameCounters;
use crate::sockets::{READ_BYTES, feed_and_flush, is_socket_end};
use crate::system;
use crate::tls::Stream;

/// The time for opening a connection, including TLS and the handshake.
const CONNECT_MAX: Duration = Duration::from_secs(5);
/// The first pause before the next attempt to reach a peer. Each further pause is twice as long, up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(10);
/// The longest pause. It limits how long the others ignore a restarted node.
const PAUSE_MAX: Duration = Duration::from_millis(250);

/// The number of frames that wait for a peer. Further ones are dropped.
const FRAMES_MAX: usize = 1_024;
/// The time without a frame after which the connection to a node that is no member ends.
const IDLE_MAX: Duration = Duration::from_secs(5);

/// The interval between keep-alive pings.
const PING_INTERVAL: Duration = Duration::from_secs(1);
/// The number of successive pings without any message from the other end, after which the connection counts as dead.
const UNANSWERED_MAX: u8 = 5;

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
    let stream = TcpStream::connect((to.name(), to.port))
        .await
        .map_err(|error| Refusal(error.to_string()))?;
    stream.set_nodelay(true).map_err(|error| Refusal(error.to_string()))?;
    match &config.tls {
        Some(tls) => tls.connect(to.name(), stream).await.map_err(Refusal),
        None => Ok(Box::new(stream)),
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
    let (mut socket, _) = client_async_with_config(address, stream, Some(limits))
        .await
        .map_err(|error| broken(&error))?;
    let (handshake, hello) = ClientHandshake::begin(&config.secret, &config.name, role, to.id, random);
    send(&mut socket, Message::text(hello)).await?;
    let answer = receive_text(&mut socket).await?;
    let proof = handshake.prove_as(&answer, me)?;
    let greeting = Greeting::of(&answer);
    greeting.check(role)?;
    send(&mut socket, Message::text(proof)).await?;
    handshake.finish(&receive_text(&mut socket).await?)?;
    Ok((socket, greeting))
}

async fn receive_text(socket: &mut Socket) -> Result<String, Refusal> {
    match socket.next().await {
        Some(Ok(Message::Text(text))) => Ok(text.as_str().to_owned()),
        Some(Ok(_)) => Err(Refusal(
            "the other end does not use the handshake of FTQueue".to_owned(),
        )),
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

/// Connects to a node at the first of these addresses that works, and also returns this address. Returns the error of the first if none works.
pub(crate) async fn connect_to_any(
    config: &ClusterConfig,
    addresses: &[Member],
    role: ConnectionRole,
    me: Option<Introduction>,
) -> Result<(Socket, Greeting, Member), Refusal> {
    let mut first = None;
    for node in addresses {
        match connect_and_greet(config, node, role, me.clone()).await {
            Ok((socket, greeting)) => return Ok((socket, greeting, node.clone())),
            Err(why) => first = first.or(Some(why)),
        }
    }
    Err(first.unwrap_or_else(|| Refusal("its address is unknown".to_owned())))
}

/// The queues of frames for other nodes. Each has a task that connects and sends.
pub(crate) struct Peers {
    directory: Arc<Directory>,
    counters: FrameCounters,
    network: Handle,
    queues: BTreeMap<NodeId, mpsc::Sender<Vec<u8>>>,
}

impl Peers {
    pub(crate) fn new(directory: Arc<Directory>, counters: FrameCounters, network: Handle) -> Peers {
        Peers {
            directory,
            counters,
            network,
            queues: BTreeMap::new(),
        }
    }

    /// Returns the queue for a node, and starts to connect if there is none.
    pub(crate) fn open(&mut self, peer: NodeId) -> &mpsc::Sender<Vec<u8>> {
        if self.queues.get(&peer).is_none_or(mpsc::Sender::is_closed) {
            let (queue, frames) = mpsc::channel(FRAMES_MAX);
            self.network.spawn(send_frames(
                Arc::clone(&self.directory),
                peer,
                frames,
                self.counters.clone(),
            ));
            self.queues.insert(peer, queue);
        }
        &self.queues[&peer]
    }

    /// Sends a frame. A peer that does not keep up loses frames, so it slows nobody.
    pub(crate) fn send(&mut self, peer: NodeId, frame: &[u8]) {
        if self.open(peer).try_send(frame.to_vec()).is_err() {
            self.counters.lost.inc();
        }
    }
}

/// Sends frames to a node, as long as it is a member or there are frames for it. Connects again whenever the connection breaks.
async fn send_frames(
    directory: Arc<Directory>,
    peer: NodeId,
    mut frames: mpsc::Receiver<Vec<u8>>,
    counters: FrameCounters,
) {
    let (config, role) = (&directory.book.config, ConnectionRole::Peer(directory.me.id));
    // A restarted node should hear from the leader before its election timeout.
    let pause_max = Duration::from_micros(config.timing.heartbeat.0).clamp(PAUSE_MIN, PAUSE_MAX);
    let (mut pause, mut used) = (PAUSE_MIN, Instant::now());
    while !frames.is_closed() && (directory.is_member(peer) || used.elapsed() < IDLE_MAX) {
        let addresses = directory.addresses(peer);
        let ended = match connect_to_any(config, &addresses, role, Some(directory.introduction())).await {
            Ok((socket, greeting, at)) => {
                tracing::debug!(peer = peer.0, "connected to {peer}");
                pause = PAUSE_MIN;
                directory.unreachable.set(peer, None);
                directory.set_version(peer, &greeting);
                directory.set_reached(peer, Some(at));
                match deliver(socket, &directory, &addresses[0], &greeting, &mut frames, &counters).await {
                    Some(why) => why,
                    None => break,
                }
            }
            Err(why) => why,
        };
        directory.set_reached(peer, None);
        if directory.unreachable.set(peer, Some(&ended.0)) {
            tracing::info!(peer = peer.0, "no connection to {peer}: {ended}");
        }
        sleep(pause).await;
        pause = (pause * 2).min(pause_max);
        if !frames.is_empty() {
            used = Instant::now();
        }
        drop_waiting(&mut frames, &counters);
    }
    directory.set_reached(peer, None);
    directory.unreachable.set(peer, None);
}

/// Reports whether a peer without the extensions can read a frame.
///
/// The core makes no other frames for a peer whose version it knows. But it learns the version only from the first connection, and the members can
/// have changed before.
fn is_basic(frame: &[u8], have_members_changed: bool) -> bool {
    use raft_core::Message as Raft;
    codec::decode_envelope(frame).is_ok_and(|envelope| match envelope.frame {
        Raft::AppendEntries(append) => append.entries.iter().all(|entry| entry.configuration().is_none()),
        Raft::InstallSnapshot(part) => part.data.is_empty() || !have_members_changed,
        Raft::RequestVote(_)
        | Raft::RequestVoteReply(_)
        | Raft::AppendEntriesReply(_)
        | Raft::InstallSnapshotReply(_) => true,
        _ => false,
    })
}

/// Drops the frames that waited while there was no connection: they are too old to matter.
fn drop_waiting(frames: &mut mpsc::Receiver<Vec<u8>>, counters: &FrameCounters) {
    while frames.try_recv().is_ok() {
        counters.lost.inc();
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
        KeepAlive {
            interval,
            unanswered: 0,
        }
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
    match feed_and_flush(socket, messages).await {
        Ok(sent) => sent.map_err(|error| broken(&error)),
        Err(_) => Err(Refusal("the other end does not read".to_owned())),
    }
}

/// Sends frames over one connection. Returns why it broke, or `None` if it is no longer needed.
async fn deliver(
    mut socket: Socket,
    directory: &Directory,
    peer: &Member,
    greeting: &Greeting,
    frames: &mut mpsc::Receiver<Vec<u8>>,
    counters: &FrameCounters,
) -> Option<Refusal> {
    let (mut keep_alive, mut used) = (KeepAlive::new(), Instant::now());
    let mut waiting = Vec::new();
    loop {
        tokio::select! {
            () = keep_alive.due() => {
                if !directory.is_member(peer.id) && used.elapsed() > IDLE_MAX {
                    return None;
                }
                if directory.addresses(peer.id).first().is_some_and(|now| now.address() != peer.address()) {
                    return Some(Refusal("it has another address now".to_owned()));
                }
                if let Err(why) = keep_alive.ping(&mut socket).await {
                    return Some(why);
                }
            }
            count = frames.recv_many(&mut waiting, FRAMES_MAX) => {
                if count == 0 {
                    return None;
                }
                used = Instant::now();
                waiting.retain(|frame| greeting.has_extensions() || is_basic(frame, directory.has_changed()));
                let (sent, bytes) = (waiting.len(), waiting.iter().map(|frame| frame.len() as u64).sum());
                counters.lost.inc_by((count - sent) as u64);
                if let Err(why) = send_all(&mut socket, waiting.drain(..).map(Message::binary)).await {
                    counters.lost.inc_by(sent as u64);
                    return Some(why);
                }
                counters.bytes.inc_by(bytes);
            }
            message = socket.next() => match message {
                // The peer sends its frames over a connection of its own: only pongs and the end arrive here.
                Some(Ok(message)) if !message.is_close() => keep_alive.received(),
                Some(Err(error)) => return Some(broken(&error)),
                _ => return Some(Refusal("the other end closed the connection".to_owned())),
            },
        }
    }
}
