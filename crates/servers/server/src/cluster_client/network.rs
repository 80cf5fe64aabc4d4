//! Keeps a connection from the clients of this process to every node.

use std::collections::BTreeSet;
use std::time::Duration;

use futures_util::StreamExt;
use node::codec;
use node::protocol::{Request, RequestId};
use raft_core::NodeId;
use tokio::sync::mpsc::{self, Receiver, Sender};
use tokio::time::{sleep, timeout};
use tokio_tungstenite::tungstenite::Message;

use crate::address_book::AddressBook;
use crate::config::Member;
use crate::dial::{self, KeepAlive, Socket};
use crate::handshake::{self, Greeting, Refusal};
use crate::roster::{Roster, WAITS};
use crate::to_client::ToClient;
use crate::{admin, relay};

/// The number of requests that wait for a connection. Further ones are dropped, and the clients send them again.
const REQUESTS_MAX: usize = 4_096;
/// The pause between attempts to reach a node.
const PAUSE: Duration = Duration::from_millis(100);
/// The pause between attempts to reach a former member. It can come back, for example after a restore.
const FORMER_PAUSE: Duration = Duration::from_secs(2);

/// Why the clients cannot use a node.
#[derive(Clone, PartialEq, Eq)]
pub(super) struct Outage {
    pub(super) cause: Cause,
    /// The reason, for a person.
    pub(super) text: String,
}

/// The kinds of outages.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Cause {
    /// The connection has failed, or the node has refused it.
    NoConnection,
    /// The node runs, but must not boot.
    Waits,
    /// The roster of the node contradicts the address book.
    OtherHistory,
}

impl Cause {
    fn with(self, text: impl Into<String>) -> Outage {
        let text = text.into();
        Outage { cause: self, text }
    }
}

impl From<Refusal> for Outage {
    fn from(Refusal(text): Refusal) -> Outage {
        Cause::NoConnection.with(text)
    }
}

/// An event of the network.
pub(super) enum NetworkEvent {
    /// There is a further node, with this queue of requests. Sent before all other events of the node.
    Found(NodeId, Sender<(RequestId, Request)>),
    /// A node can be reached.
    Connected(NodeId),
    /// A node cannot be reached, with the reason. Sent after each failed attempt.
    Disconnected(NodeId, Outage),
    /// A connected node reports why it cannot serve, or that it can again.
    Obstacle(NodeId, Option<String>),
    /// A message from a node.
    Message(NodeId, ToClient),
}

/// Opens a connection to every node that is or becomes known, and opens it again whenever it breaks. Never returns.
///
/// Calls `handle` for each event. When `handle` returns false, the connection ends for good.
pub(super) async fn connect_to_all(
    book: AddressBook,
    handle: impl Fn(NetworkEvent) -> bool + Clone + Send + Sync + 'static,
) {
    let (mut known, mut changes) = (BTreeSet::new(), book.changes());
    let mut contacts = std::pin::pin!(admin::follow_contacts(&book));
    loop {
        for node in book.ids().into_iter().filter(|node| known.insert(*node)) {
            let (queue, requests) = mpsc::channel(REQUESTS_MAX);
            handle(NetworkEvent::Found(node, queue));
            tokio::spawn(keep_connected(book.clone(), node, requests, handle.clone()));
        }
        tokio::select! {
            // The book itself keeps this channel open.
            _ = changes.changed() => {}
            () = &mut contacts => {}
        }
    }
}

/// Keeps a connection to a node until the clients are gone.
async fn keep_connected(
    book: AddressBook,
    node: NodeId,
    mut requests: Receiver<(RequestId, Request)>,
    handle: impl Fn(NetworkEvent) -> bool,
) {
    let is_still_needed = |why| {
        book.note_leader(node, None);
        handle(NetworkEvent::Disconnected(node, why))
    };
    loop {
        let ((socket, greeting), reached) = tokio::select! {
            direct = connect_directly(&book, node, |why| is_still_needed(why.into())) => match direct {
                Some((connection, at)) => (connection, Some(at)),
                None => return,
            },
            relayed = relay::to_leader(&book, Some(node)) => (relayed, None),
        };
        let Some(likeliest) = book.addresses(node).into_iter().next().or(reached.clone()) else {
            continue;
        };
        // Requests from before are too old: the clients send them again.
        while requests.try_recv().is_ok() {}
        let ended = tokio::select! {
            ended = exchange_messages(socket, &book, &likeliest, &mut requests, &handle) => match ended {
                Some(why) => why,
                None => return,
            },
            () = wait_for_other_process(&book, &likeliest, &greeting), if reached.as_ref().is_some_and(|at| *at != likeliest) => {
                Cause::NoConnection.with("another process of it answers now")
            }
            _ = connect_directly(&book, node, |_| true), if reached.is_none() => {
                Cause::NoConnection.with("it answers without a relay now")
            }
        };
        if !is_still_needed(ended) {
            return;
        }
        pause(&book, node).await;
    }
}

/// Tries to connect to a node, for as long as `continues` returns true for each failure. Also returns the address that has answered.
async fn connect_directly(
    book: &AddressBook,
    node: NodeId,
    continues: impl Fn(Refusal) -> bool,
) -> Option<((Socket, Greeting), Member)> {
    loop {
        let addresses = book.addresses(node);
        let connect = |at| dial::connect_and_greet(&book.config, at, handshake::ConnectionRole::Client, None);
        // Behind a firewall, an attempt ends only with its timeout. Meanwhile, a contact can turn out to be this node.
        let has_further_address = async {
            while book.addresses(node).iter().all(|at| addresses.contains(at)) {
                sleep(PAUSE).await;
            }
        };
        tokio::select! {
            connected = dial::connect_to_any(&addresses, connect) => match connected {
                Ok(connection) => return Some(connection),
                Err(why) => continues(why).then_some(())?,
            },
            () = has_further_address => continue,
        }
        pause(book, node).await;
    }
}

/// Waits before the next attempt to reach a node, unless the members change.
async fn pause(book: &AddressBook, node: NodeId) {
    let mut changes = book.changes();
    let _ = timeout(if book.is_member(node) { PAUSE } else { FORMER_PAUSE }, changes.changed()).await;
}

/// Returns when another process than the connected one answers at an address. A replaced process may still run at a former address.
async fn wait_for_other_process(book: &AddressBook, at: &Member, connected: &Greeting) {
    let mut pause = PAUSE;
    loop {
        match dial::connect_and_greet(&book.config, at, handshake::ConnectionRole::Client, None).await {
            Ok((_, other)) if other.node.process() != connected.node.process() => return,
            Ok(_) => std::future::pending().await,
            Err(_) => sleep(pause).await,
        }
        pause = FORMER_PAUSE.min(pause * 2);
    }
}

/// Sends requests and receives replies over one connection. Returns why it broke, or `None` if the clients are gone.
async fn exchange_messages(
    mut socket: Socket,
    book: &AddressBook,
    at: &Member,
    requests: &mut Receiver<(RequestId, Request)>,
    handle: &impl Fn(NetworkEvent) -> bool,
) -> Option<Outage> {
    let (node, mut keep_alive) = (at.id, KeepAlive::new());
    // The clients hear of the node only when its roster has shown that it shares their history.
    let (mut roster, mut events) = (None::<Roster>, vec![NetworkEvent::Connected(node)]);
    let mut waiting = Vec::new();
    loop {
        let is_known = roster.is_some();
        if let Some(Err(why)) = roster.as_ref().map(|roster| book.check(roster)) {
            return Some(Cause::OtherHistory.with(why));
        }
        if is_known {
            events.drain(..).all(handle).then_some(())?;
        }
        tokio::select! {
            () = keep_alive.due() => {
                if book.addresses(node).first().is_some_and(|now| now.address() != at.address()) {
                    return Some(Cause::NoConnection.with("it has another address now"));
                }
                if let Err(why) = keep_alive.ping(&mut socket).await {
                    return Some(why.into());
                }
            }
            count = requests.recv_many(&mut waiting, REQUESTS_MAX), if is_known => {
                if count == 0 {
                    return None;
                }
                // The node of this process may have received its first entries meanwhile.
                if let Some(Err(why)) = roster.as_ref().map(|roster| book.check(roster)) {
                    return Some(Cause::OtherHistory.with(why));
                }
                let messages = waiting.drain(..).map(|request| Message::binary(codec::encode(&request)));
                if let Err(why) = dial::send_all(&mut socket, messages).await {
                    return Some(why.into());
                }
            }
            received = socket.next() => match received {
                Some(Ok(Message::Binary(bytes))) => match codec::decode(&bytes) {
                    Ok(message) => {
                        keep_alive.received();
                        events.push(NetworkEvent::Message(node, message));
                    }
                    Err(error) => return Some(Cause::NoConnection.with(format!("the node sent an unreadable message: {error}"))),
                },
                Some(Ok(Message::Text(text))) if text.starts_with('{') => {
                    if let Ok(latest) = serde_json::from_str(&text) {
                        book.learn(&latest);
                        book.note_leader(node, latest.leader);
                        roster = Some(latest);
                    }
                }
                Some(Ok(Message::Text(why))) => {
                    if why.starts_with(WAITS) {
                        return Some(Cause::Waits.with(why.as_str()));
                    }
                    let why = (!why.is_empty()).then(|| why.as_str().to_owned());
                    events.push(NetworkEvent::Obstacle(node, why));
                }
                Some(Ok(message)) if !message.is_close() => keep_alive.received(),
                Some(Err(error)) => return Some(dial::broken(&error).into()),
                _ => return Some(Cause::NoConnection.with("the node closed the connection")),
            },
        }
    }
}
