//! Sends frames to peers.
//!
//! A frame that cannot be delivered is dropped, as on any network: Raft sends it again. So a peer that does not keep up slows nobody.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant};

use futures_util::StreamExt;
use raft_core::NodeId;
use tokio::runtime::Handle;
use tokio::sync::mpsc;
use tokio::time::sleep;
use tokio_tungstenite::tungstenite::Message;

use crate::config::Member;
use crate::dial::{KeepAlive, Socket, broken, connect_to_any, send_all};
use crate::directory::Directory;
use crate::greetings;
use crate::handshake::Refusal;
use crate::metrics::FrameCounters;

/// The first pause before the next attempt to reach a peer. Each further pause is twice as long, up to [`PAUSE_MAX`].
const PAUSE_MIN: Duration = Duration::from_millis(10);
/// The longest pause. It limits how long the others ignore a restarted node.
const PAUSE_MAX: Duration = Duration::from_millis(250);

/// The number of frames that wait for a peer. Further ones are dropped.
const FRAMES_MAX: usize = 1_024;
/// The time without a frame after which the connection to a node that is no member ends.
const IDLE_MAX: Duration = Duration::from_secs(5);

/// The queues of frames for other nodes. Each has a task that connects and sends.
pub(crate) struct Peers {
    directory: Arc<Directory>,
    counters: FrameCounters,
    network: Handle,
    queues: BTreeMap<NodeId, mpsc::Sender<Vec<u8>>>,
}

impl Peers {
    pub(crate) fn new(directory: Arc<Directory>, counters: FrameCounters, network: Handle) -> Peers {
        Peers { directory, counters, network, queues: BTreeMap::new() }
    }

    /// Returns the queue for a node, and starts to connect if there is none.
    pub(crate) fn open(&mut self, peer: NodeId) -> &mpsc::Sender<Vec<u8>> {
        if self.queues.get(&peer).is_none_or(mpsc::Sender::is_closed) {
            let (queue, frames) = mpsc::channel(FRAMES_MAX);
            self.network.spawn(send_frames(Arc::clone(&self.directory), peer, frames, self.counters.clone()));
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
    let config = &directory.book.config;
    // A restarted node should hear from the leader before its election timeout.
    let pause_max = Duration::from_micros(config.timing.heartbeat.0).clamp(PAUSE_MIN, PAUSE_MAX);
    let (mut pause, mut used) = (PAUSE_MIN, Instant::now());
    while !frames.is_closed() && (directory.is_member(peer) || used.elapsed() < IDLE_MAX) {
        let addresses = directory.addresses(peer);
        let ended = match connect_to_any(&addresses, |at| greetings::dial(&directory, at)).await {
            Ok(((socket, process), at)) => {
                tracing::debug!(peer = peer.0, "connected to {peer}");
                pause = PAUSE_MIN;
                directory.unreachable.set(peer, None);
                directory.set_reached(peer, Some(at));
                match deliver(socket, &directory, &addresses[0], process, &mut frames, &counters).await {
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

/// Drops the frames that waited while there was no connection: they are too old to matter.
fn drop_waiting(frames: &mut mpsc::Receiver<Vec<u8>>, counters: &FrameCounters) {
    while frames.try_recv().is_ok() {
        counters.lost.inc();
    }
}

/// Sends frames over one connection. Returns why it broke, or `None` if it is no longer needed.
async fn deliver(
    mut socket: Socket,
    directory: &Directory,
    peer: &Member,
    process: u64,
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
                if let Err(why) = directory.check_counts(peer.id, process) {
                    return Some(why);
                }
                if let Err(why) = keep_alive.ping(&mut socket).await {
                    return Some(why);
                }
            }
            count = frames.recv_many(&mut waiting, FRAMES_MAX) => {
                if count == 0 {
                    return None;
                }
                if let Err(why) = directory.check_counts(peer.id, process) {
                    return Some(why);
                }
                used = Instant::now();
                let bytes = waiting.iter().map(|frame| frame.len() as u64).sum();
                if let Err(why) = send_all(&mut socket, waiting.drain(..).map(Message::binary)).await {
                    counters.lost.inc_by(count as u64);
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
