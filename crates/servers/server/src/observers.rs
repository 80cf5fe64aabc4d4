//! Lets a page observe this node over the network: in a container, on another machine, or wherever no supervisor shows the node.
//!
//! The page exchanges the same messages with the node as with a Web Worker. The node never waits for the page. Without a supervisor, nothing
//! keeps unread messages when the node is killed. So the page can lack the last moments before a crash.

use std::sync::mpsc::SyncSender;

use axum::extract::ws::{Message, WebSocket};
use node::batch::Batch;
use node::clock::{Clock, ClockSetting};
use node::codec::{self, MESSAGE_BYTES_MAX};
use node::protocol::{FromNode, ToNode};
use tokio::sync::{Mutex, mpsc};

use crate::config::ClusterConfig;
use crate::handshake::Refusal;
use crate::platform::{Arrival, WallClock, arrivals};
use crate::sockets::{close, receive, send};
use crate::supervision::{self, Kind};
use crate::system;

/// The text message with which a page crashes the node.
pub(crate) const KILL: &str = "kill";
/// The exit code that shells report for a process that was killed with SIGKILL.
const KILLED: i32 = 137;
/// The number of messages that wait for a page. Further ones wait in the node.
const MESSAGES_MAX: usize = 256;

/// The access of pages to this node.
pub(crate) struct Observers {
    /// Whether a supervisor started the node. It shows the node on its own page.
    is_supervised: bool,
    made_ms: u64,
    /// The number of the node's boot. Nobody counts the boots of a node that was started manually, so it is the age of the cluster in tenths of
    /// a second.
    pub(crate) boot: u32,
    /// Locked by the page that is attached. There is one at a time, because each sets the clock and the links.
    attached: Mutex<()>,
}

impl Observers {
    pub(crate) fn new(is_supervised: bool, config: &ClusterConfig) -> Observers {
        let (now_ms, made_ms) = (WallClock::start().now_ms(), config.made_ms as f64);
        // If the clock of this machine is behind the creation time, each boot still needs a number of its own.
        let age_ms = if now_ms < made_ms { now_ms } else { now_ms - made_ms };
        Observers {
            is_supervised,
            made_ms: config.made_ms,
            boot: (age_ms / 100.0 % f64::from(u32::MAX)) as u32,
            attached: Mutex::new(()),
        }
    }

    /// Serves a page after its handshake, until the page or the node ends.
    ///
    /// # Errors
    /// The connection broke, or the page does not read.
    pub(crate) async fn serve(&self, node: &SyncSender<Arrival>, mut socket: WebSocket) -> Result<(), Refusal> {
        if self.is_supervised {
            close(socket, "ftq cluster shows this node, on its own page").await;
            return Ok(());
        }
        let Ok(_attached) = self.attached.try_lock() else {
            close(socket, "another page shows this node. Close it, and reload this one").await;
            return Ok(());
        };
        send(&mut socket, Message::binary(ready_message(self.made_ms, self.boot))).await?;
        let served = exchange_messages(node, &mut socket).await;
        // If the node has ended, its process ends soon, too.
        let _ = node.send(Arrival::Message(Box::new(ToNode::PageDetached), None));
        served
    }
}

/// Forwards messages between the page and the node.
async fn exchange_messages(node: &SyncSender<Arrival>, socket: &mut WebSocket) -> Result<(), Refusal> {
    let refused = |error: std::io::Error| Refusal(format!("the system provides no socket for the page: {error}"));
    let (mut output, port) = os::socket_pair().map_err(refused)?;
    let mut port = Some(port);
    let (sender, mut messages) = mpsc::channel(MESSAGES_MAX);
    system::spawn("observer", move || {
        while let Ok(Some(message)) = supervision::read_message(&mut output, MESSAGE_BYTES_MAX) {
            if sender.blocking_send(message).is_err() {
                break;
            }
        }
    })
    .map_err(Refusal)?;
    loop {
        tokio::select! {
            message = messages.recv() => match message {
                Some(message) => send(socket, Message::binary(message)).await?,
                None => return Err(Refusal("the page does not read".to_owned())),
            },
            received = receive(socket) => match received {
                Some(Ok(Message::Binary(message))) => {
                    let batch: Batch<ToNode> =
                        codec::decode(&message).map_err(|error| Refusal(format!("a message of the page: {error}")))?;
                    // The node empties its queue within a moment, unless it is about to end.
                    for arrival in arrivals(batch, &mut port) {
                        let _ = node.try_send(arrival);
                    }
                }
                // Like a crash, this writes and sends nothing more. A signal would not end the first process of a container.
                Some(Ok(Message::Text(message))) if message.as_str() == KILL => std::process::exit(KILLED),
                Some(Ok(Message::Close(_))) | None => return Ok(()),
                Some(Ok(_)) => {}
                Some(Err(why)) => return Err(why),
            },
        }
    }
}

/// Returns the first message to a page, [`FromNode::Ready`], which a Web Worker sends when its code runs. `made_ms` is the creation time of the
/// cluster.
pub(crate) fn ready_message(made_ms: u64, boot: u32) -> Vec<u8> {
    let wall_ms = WallClock::start().now_ms();
    let ready = FromNode::Ready { build: String::new(), wall_ms, boot: Some(boot) };
    let now = Clock::new(ClockSetting::starting_at(made_ms as f64)).now(wall_ms);
    let mut message = vec![Kind::Output as u8];
    message.extend_from_slice(&codec::encode(&Batch::of(now, ready)));
    message
}
