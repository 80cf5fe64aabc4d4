//! Short connections that ask nodes about the members, and find the leader.

use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

use futures_util::StreamExt;
use futures_util::future::join_all;
use futures_util::stream::FuturesUnordered;
use node::codec;
use node::guards::Running;
use node::protocol::{Reply, Request, RequestId};
use raft_core::{NodeId, Term};
use tokio::time::{sleep, timeout, timeout_at};
use tokio_tungstenite::tungstenite::Message;

use crate::address_book::AddressBook;
use crate::call_back::{ASK_CALL, Call};
use crate::config::{ClusterConfig, Member};
use crate::dial::{self, Socket};
use crate::handshake::{ConnectionRole, Refusal};
use crate::relay;
use crate::roster::{ASK_ROSTER, ASK_SETTINGS, Roster, WAITS};
use crate::to_client::{PROBE, ToClient};

/// The time that a node has to answer, unless its timers are slower.
const ANSWER_MAX: Duration = Duration::from_secs(5);

/// The first pause between two questions to a contact. Each further one is twice as long, up to [`CONTACT_PAUSE_MAX`].
const CONTACT_PAUSE_MIN: Duration = Duration::from_millis(100);
const CONTACT_PAUSE_MAX: Duration = Duration::from_secs(5);

/// A connection to one node.
pub(crate) struct Probe {
    socket: Socket,
    patience: Duration,
}

impl Probe {
    /// Connects to a node. Returns the connection with the members that the node knows.
    pub(crate) async fn open(config: &ClusterConfig, node: &Member) -> Result<(Probe, Roster), Refusal> {
        let socket = dial::connect(config, node, ConnectionRole::Client).await?;
        Probe::over(config, socket).await
    }

    async fn over(config: &ClusterConfig, socket: Socket) -> Result<(Probe, Roster), Refusal> {
        let patience = ANSWER_MAX.max(2 * Duration::from_micros(config.timing.election_max.0));
        let mut probe = Probe { socket, patience };
        let roster = probe.next_roster().await?;
        Ok((probe, roster))
    }

    /// Returns the `cluster.toml` for a node that joins, without the secret.
    pub(crate) async fn settings(&mut self) -> Result<String, Refusal> {
        dial::send(&mut self.socket, Message::text(ASK_SETTINGS)).await?;
        self.receive(|message| Some(message.to_text().ok()?.strip_prefix(ASK_SETTINGS)?.to_owned())).await
    }

    /// Asks the node for a call. Returns why the call has failed, if it has.
    pub(crate) async fn call_back(&mut self, call: &Call) -> Result<Option<String>, Refusal> {
        dial::send(&mut self.socket, Message::text(call.request())).await?;
        self.receive(|message| {
            let why = message.to_text().ok()?.strip_prefix(ASK_CALL)?;
            Some((!why.is_empty()).then(|| why.to_owned()))
        })
        .await
    }

    /// Sends a request, and returns the reply.
    pub(super) async fn request(&mut self, request: Request) -> Result<Reply, Refusal> {
        dial::send(&mut self.socket, Message::binary(codec::encode(&(RequestId(0), request)))).await?;
        self.receive(|message| match codec::decode(&message.into_data()) {
            Ok(ToClient::Reply { reply, .. }) => Some(reply),
            _ => None,
        })
        .await
    }

    /// Returns the present members, if a majority confirms that the node leads.
    pub(super) async fn confirmed_roster(&mut self) -> Option<Roster> {
        let Ok(Reply::Answered(_)) = self.request(Request::Read(PROBE)).await else {
            return None;
        };
        dial::send(&mut self.socket, Message::text(ASK_ROSTER)).await.ok()?;
        self.next_roster().await.ok().filter(Roster::is_from_leader)
    }

    async fn next_roster(&mut self) -> Result<Roster, Refusal> {
        self.receive(|message| {
            let text = message.to_text().ok()?;
            match text.strip_prefix(WAITS) {
                Some(why) => Some(Err(Refusal(why.to_owned()))),
                None => serde_json::from_str(text).ok().map(Ok),
            }
        })
        .await?
    }

    /// Returns the first message that `parse` accepts.
    async fn receive<T>(&mut self, parse: impl Fn(Message) -> Option<T>) -> Result<T, Refusal> {
        let socket = &mut self.socket;
        let received = timeout(self.patience, async move {
            while let Some(message) = socket.next().await {
                if let Some(parsed) = parse(message.map_err(|error| dial::broken(&error))?) {
                    return Ok(parsed);
                }
            }
            Err(Refusal("the node closed the connection".to_owned()))
        });
        received.await.unwrap_or_else(|_| Err(Refusal("the node does not answer".to_owned())))
    }
}

/// The answers of nodes that are not the leader.
#[derive(Default)]
pub(crate) struct Search {
    pub(crate) rosters: BTreeMap<NodeId, Roster>,
    pub(crate) obstacles: BTreeMap<NodeId, String>,
}

impl Search {
    /// Asks all known nodes once, and all nodes that they name. Returns the connection to the leader with its members.
    pub(crate) async fn find_leader(&mut self, book: &AddressBook) -> Option<(Probe, Roster)> {
        let (mut asked, mut open) = (BTreeSet::new(), FuturesUnordered::new());
        let mut contacts = FuturesUnordered::new();
        for contact in book.contacts() {
            contacts.push(async move { ask_contact(book, &contact).await });
        }
        loop {
            for id in book.ids() {
                for node in book.addresses(id) {
                    if asked.insert((id, node.address())) {
                        open.push(async move { (id, ask(book, &node).await) });
                    }
                }
            }
            let answer = tokio::select! {
                Some(answer) = open.next() => answer,
                // The book now has the nodes that the contact names.
                Some(_) = contacts.next() => continue,
                else => return None,
            };
            match answer {
                (id, Ok((leader, roster))) => {
                    book.learn(&roster);
                    self.obstacles.remove(&id);
                    match leader {
                        Some(leader) => return Some((leader, roster)),
                        None => drop(self.rosters.insert(id, roster)),
                    }
                }
                (id, Err(why)) => self.obstacles.extend(book.is_member(id).then_some((id, why.0))),
            }
        }
    }
}

/// Waits until a follower that a [`Search`] has found passes this process on to the leader. Returns the connection with its members.
pub(super) async fn leader_behind_follower(book: &AddressBook) -> (Probe, Roster) {
    loop {
        let (socket, _) = relay::to_leader(book, None).await;
        if let Ok((mut probe, _)) = Probe::over(&book.config, socket).await
            && let Some(roster) = probe.confirmed_roster().await
            && book.check(&roster).is_ok()
        {
            book.learn(&roster);
            return (probe, roster);
        }
    }
}

/// Asks the node at an address for the members, and enters them in the book. Returns them, or why the node has not answered.
pub(crate) async fn ask_contact(book: &AddressBook, contact: &Member) -> Result<Roster, String> {
    let answer = Probe::open(&book.config, contact).await;
    let answer = answer.map(|(_, roster)| roster).map_err(|why| why.0);
    book.note_answer(contact, answer.as_ref().map_err(String::as_str));
    answer
}

/// Returns those of these nodes that answer in time, whatever their history is.
pub(crate) async fn running(book: &AddressBook, nodes: &[Member], patience: Duration) -> Vec<Running> {
    let until = tokio::time::Instant::now() + patience;
    let answers = nodes.iter().map(|node| async move {
        let connected = dial::connect(&book.config, node, ConnectionRole::Client);
        let socket = timeout_at(until, connected).await.ok()?.ok()?;
        let asked = timeout_at(until, Probe::over(&book.config, socket)).await;
        let roster = asked.ok().and_then(Result::ok).map(|(_, roster)| roster).filter(Roster::has_entries);
        // The check records another history for the log and for `/health`.
        let _ = roster.as_ref().map(|roster| book.check(roster));
        Some(Running {
            node: node.clone(),
            epoch: roster.as_ref().map(|roster| Term(roster.term).epoch()),
            has_leader: roster.as_ref().is_some_and(|roster| roster.leader.is_some()),
            founders: roster.map(|roster| roster.founders).unwrap_or_default(),
        })
    });
    join_all(answers).await.into_iter().flatten().collect()
}

/// Asks the contacts of the book again and again, because the members can move. Never returns.
pub(crate) async fn follow_contacts(book: &AddressBook) {
    let follow = |contact: Member| async move {
        let mut pause = CONTACT_PAUSE_MIN;
        loop {
            // The book has the failure.
            let _ = ask_contact(book, &contact).await;
            sleep(pause).await;
            pause = CONTACT_PAUSE_MAX.min(2 * pause);
        }
    };
    let _: Vec<()> = join_all(book.contacts().into_iter().map(follow)).await;
    std::future::pending().await
}

/// Returns the members that a node knows, and the connection if it is the leader.
async fn ask(book: &AddressBook, node: &Member) -> Result<(Option<Probe>, Roster), Refusal> {
    let (mut probe, roster) = Probe::open(&book.config, node).await?;
    book.check(&roster).map_err(Refusal)?;
    book.note_leader(node.id, roster.leader);
    if roster.is_from_leader()
        && let Some(confirmed) = probe.confirmed_roster().await
    {
        return Ok((Some(probe), confirmed));
    }
    Ok((None, Roster { leader: None, ..roster }))
}
