//! The handshake that starts each connection to a node. It authenticates both ends before anything else is sent.
//!
//! 1. The client sends what it wants ([`ConnectionRole`]) and a random number.
//! 2. The node answers with a random number of its own, and proves that it knows the cluster's secret.
//! 3. The client proves the same.
//! 4. The node accepts the client and introduces itself, or refuses it with a reason.
//!
//! A proof is an HMAC over both numbers, the side, and everything that the client claimed. So no proof can be used a second time, by the
//! other side, or for another purpose. The messages are JSON, so that a node can refuse another version with a readable reason.
//!
//! With its proof, each end names its revision of the messages. Both then use only what the lower revision has.

use std::fmt;

use hmac::{Hmac, KeyInit, Mac};
use node::joining::greeting::Credentials;
use node::protocol::PROTOCOL_VERSION;
use raft_core::NodeId;
use serde::{Deserialize, Serialize};
use sha2::Sha256;

/// The maximum length of a message of the handshake, in bytes.
pub const HANDSHAKE_BYTES_MAX: usize = 4 * 1024;

/// The revision of the messages within [`PROTOCOL_VERSION`]. Revision 1 has added the extensions of Raft, and the members for clients. Revision 2 has
/// added the extension `quiet_commit`, whose switch only a page receives. Revision 3 has added the entry that raises the limit of queues.
/// Revision 4 has added a revision of the core, which only a page receives, in the state of the node. Revision 5 has added the name of the history.
/// Revision 6 has added the identity of disks, and the [`Credentials`] of both ends.
/// Revision 7 has added the [relay](crate::relay), and an option of the core that only a page receives.
/// Revision 8 has added an input of the node that only a page receives.
const REVISION: u8 = 8;

/// Why a page cannot observe a node. Their messages differ between revisions.
pub(crate) const OTHER_REVISION: &str = "page and node have different versions: install the same ftq";

/// Why a client refuses a node whose proof is wrong.
pub(crate) const OTHER_SECRET: &str = "the node does not know the cluster's secret";

/// Why a node refuses a client whose `cluster.toml` has another name.
pub(crate) const OTHER_CLUSTER: &str = "the client belongs to another cluster";

/// What the other end has said about itself with its proof.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Greeting {
    /// Whether it can read requests and entries that open sessions with keys.
    pub(crate) knows_keys: bool,
    revision: u8,
    pub(crate) peer: Option<Introduction>,
    /// Why the node does not accept the caller as its peer.
    pub(crate) objection: Option<Objection>,
}

/// Why a node does not accept a process as its peer.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum Objection {
    /// They belong to different clusters or histories.
    Stranger(String),
    /// Another process counts as this member.
    Displaced(String),
    /// The same, and that process runs.
    Second(String),
}

impl From<Objection> for Refusal {
    fn from((Objection::Stranger(why) | Objection::Displaced(why) | Objection::Second(why)): Objection) -> Refusal {
        Refusal(why)
    }
}

/// What a node says about itself to a program that knows the secret.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Introduction {
    pub(crate) host: String,
    pub(crate) port: u16,
    pub(crate) founders: Vec<NodeId>,
    #[serde(default)]
    pub(crate) credentials: Option<Box<Credentials>>,
}

impl Greeting {
    /// Returns the greeting in a message with a proof.
    pub(crate) fn of(proof: &str) -> Greeting {
        match parse(proof) {
            Ok(Answer::Proof {
                keys, revision, peer, ..
            }) => Greeting {
                knows_keys: keys,
                revision,
                peer,
                objection: None,
            },
            _ => Greeting::default(),
        }
    }

    /// Adds what a node has said in its last message.
    pub(crate) fn complete(&mut self, last: &str) {
        if let Ok(Answer::Introduced { peer, objection }) = parse(last) {
            (self.peer, self.objection) = (Some(peer), objection);
        }
    }

    /// Returns the node's last message to the caller with this greeting.
    pub(crate) fn answer(&self, me: Introduction, objection: Option<Objection>) -> String {
        match objection {
            _ if self.knows_disks() => text(&Answer::Introduced { peer: me, objection }),
            Some(objection) => refused(&objection.into()),
            None => welcome(),
        }
    }

    /// Returns the credentials of the other end, unless it has an earlier version.
    pub(crate) fn credentials(&self) -> Option<&Credentials> {
        self.peer.as_ref()?.credentials.as_deref()
    }

    /// Returns the number of the process at the other end, unless it has an earlier version.
    pub(crate) fn process(&self) -> Option<u64> {
        self.credentials().map(|credentials| credentials.process)
    }

    /// Reports whether the other end can read [`ftqueue::Command::AdmitDisk`], and frames that name a disk.
    pub(crate) fn knows_disks(&self) -> bool {
        self.revision >= 6
    }

    /// Reports whether the other end passes a client on to the leader.
    pub(crate) fn can_relay(&self) -> bool {
        self.revision >= 7
    }

    /// Reports whether the other end knows the extensions of Raft.
    pub(crate) fn has_extensions(&self) -> bool {
        self.revision >= 1
    }

    /// Reports whether the other end can read [`ftqueue::Command::RaiseQueueLimit`].
    pub(crate) fn can_raise_queue_limit(&self) -> bool {
        self.revision >= 3
    }

    /// Reports whether the other end can read [`ftqueue::Command::NameHistory`], and frames with the name.
    pub(crate) fn knows_names(&self) -> bool {
        self.revision >= 5
    }

    /// Checks that the other end can have a connection for this purpose.
    pub(crate) fn check(&self, role: ConnectionRole) -> Result<(), Refusal> {
        if role == ConnectionRole::Observer && self.revision != REVISION {
            return Err(Refusal(OTHER_REVISION.to_owned()));
        }
        Ok(())
    }
}

/// The secret that all members and clients of a cluster know. Without one, every program that reaches a node may connect.
#[derive(Clone)]
pub struct Secret(Vec<u8>);

impl Secret {
    /// Returns the secret with these bytes. No bytes: the cluster has no secret.
    pub fn new(bytes: Vec<u8>) -> Secret {
        Secret(bytes)
    }

    /// Reports whether the cluster has no secret.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl fmt::Debug for Secret {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a secret")
    }
}

/// The purpose of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ConnectionRole {
    /// This node of the cluster sends frames.
    Peer(NodeId),
    /// A client sends requests.
    Client,
    /// A page observes and controls the node, as it does with a Web Worker.
    Observer,
}

/// A random number that is used once.
type Nonce = [u8; 16];

/// The first message of the client.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Hello {
    /// The version of all messages after the handshake.
    ftqueue: u8,
    /// The name of the client's cluster.
    cluster: String,
    caller: ConnectionRole,
    /// The node that the client wants to reach.
    to: NodeId,
    nonce: Nonce,
}

/// All later messages of the handshake.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
enum Answer {
    Proof {
        nonce: Nonce,
        proof: [u8; 32],
        /// Whether the sender knows sessions with keys. Earlier versions neither send nor read this field.
        #[serde(default)]
        keys: bool,
        /// The sender's [`REVISION`]. Revision 0 neither sends nor reads this field and the next.
        #[serde(default)]
        revision: u8,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        peer: Option<Introduction>,
    },
    Welcome,
    /// The last message to a caller of revision 6 or later.
    Introduced {
        peer: Introduction,
        objection: Option<Objection>,
    },
    Refused(String),
}

/// Why a connection was refused or has ended, for a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal(pub String);

/// The client's side of a handshake: [`ClientHandshake::begin`], [`ClientHandshake::prove`], [`ClientHandshake::finish`].
pub struct ClientHandshake<'a> {
    secret: &'a Secret,
    hello: Hello,
}

/// The node's side of a handshake: [`ServerHandshake::answer`], [`ServerHandshake::check`], then [`welcome`] or [`refused`].
pub struct ServerHandshake<'a> {
    secret: &'a Secret,
    hello: Hello,
    nonce: Nonce,
}

impl<'a> ClientHandshake<'a> {
    /// Starts a handshake with node `to`. Returns the first message. `random` must be new for each handshake.
    pub fn begin(
        secret: &'a Secret,
        cluster: &str,
        caller: ConnectionRole,
        to: NodeId,
        random: Nonce,
    ) -> (ClientHandshake<'a>, String) {
        let hello = Hello {
            ftqueue: PROTOCOL_VERSION,
            cluster: cluster.to_owned(),
            caller,
            to,
            nonce: random,
        };
        let message = text(&hello);
        (ClientHandshake { secret, hello }, message)
    }

    /// Checks the proof in the node's answer. Returns the client's own proof, to be sent next.
    ///
    /// # Errors
    /// The node does not know the secret, or refuses the connection.
    pub fn prove(&self, answer: &str) -> Result<String, Refusal> {
        self.prove_as(answer, None)
    }

    /// Returns the proof like [`ClientHandshake::prove`], with the introduction of a peer.
    pub(crate) fn prove_as(&self, answer: &str, peer: Option<Introduction>) -> Result<String, Refusal> {
        let Answer::Proof { nonce, proof, .. } = parse_answer(answer)? else {
            return Err(unexpected());
        };
        let expected = proof_of(self.secret, Side::Node, &self.hello, &nonce);
        expected
            .verify_slice(&proof)
            .map_err(|_| Refusal(OTHER_SECRET.to_owned()))?;
        let proof = bytes_of(proof_of(self.secret, Side::Caller, &self.hello, &nonce));
        Ok(text(&Answer::Proof {
            nonce,
            proof,
            keys: true,
            revision: REVISION,
            peer,
        }))
    }

    /// Checks the node's last message.
    ///
    /// # Errors
    /// The node refuses the connection.
    pub fn finish(&self, answer: &str) -> Result<(), Refusal> {
        match parse_answer(answer)? {
            Answer::Welcome | Answer::Introduced { .. } => Ok(()),
            _ => Err(unexpected()),
        }
    }
}

impl<'a> ServerHandshake<'a> {
    /// Processes the client's first message at node `me`. Returns the answer, with the node's proof. `random` must be new for each handshake.
    ///
    /// # Errors
    /// The client wants another cluster or another node, or has another version.
    pub fn answer(
        secret: &'a Secret,
        cluster: &str,
        me: NodeId,
        random: Nonce,
        hello: &str,
    ) -> Result<(ServerHandshake<'a>, String), Refusal> {
        /// The part of [`Hello`] that every version has.
        #[derive(Deserialize)]
        struct Version {
            ftqueue: u8,
        }
        let Version { ftqueue: version } = parse(hello)?;
        if version != PROTOCOL_VERSION {
            return Err(Refusal(format!(
                "the client uses version {version} of the protocol, but this node uses {PROTOCOL_VERSION}: install the same ftq on both"
            )));
        }
        let hello: Hello = parse(hello)?;
        // A node that joins knows only an address, and perhaps not the name of the cluster.
        let wants_any = hello.to == NodeId::NOBODY && hello.caller == ConnectionRole::Client;
        if hello.cluster != cluster && !(wants_any && hello.cluster.is_empty()) {
            return Err(Refusal(OTHER_CLUSTER.to_owned()));
        }
        if hello.to != me && !wants_any {
            return Err(Refusal(format!(
                "the client wants {}, but this is {me}: check the ports in cluster.toml",
                hello.to
            )));
        }
        let proof = bytes_of(proof_of(secret, Side::Node, &hello, &random));
        let answer = text(&Answer::Proof {
            nonce: random,
            proof,
            keys: true,
            revision: REVISION,
            peer: None,
        });
        let handshake = ServerHandshake {
            secret,
            hello,
            nonce: random,
        };
        Ok((handshake, answer))
    }

    /// Checks the client's proof. Returns the purpose of the connection.
    ///
    /// # Errors
    /// The client does not know the secret.
    pub fn check(&self, proof: &str) -> Result<ConnectionRole, Refusal> {
        let Answer::Proof { proof, .. } = parse(proof)? else {
            return Err(Refusal("the client sent no proof that it knows the secret".to_owned()));
        };
        proof_of(self.secret, Side::Caller, &self.hello, &self.nonce)
            .verify_slice(&proof)
            .map_err(|_| Refusal("the client does not know the cluster's secret".to_owned()))?;
        Ok(self.hello.caller)
    }
}

/// Returns the node's last message of a successful handshake.
pub fn welcome() -> String {
    text(&Answer::Welcome)
}

/// Returns the node's last message of a handshake that failed. The reason must not contain anything secret.
pub fn refused(why: &Refusal) -> String {
    text(&Answer::Refused(why.0.clone()))
}

/// The side that proves. A proof of one side is not valid for the other.
#[derive(Clone, Copy)]
enum Side {
    Caller,
    Node,
}

fn proof_of(secret: &Secret, side: Side, hello: &Hello, nonce: &Nonce) -> Hmac<Sha256> {
    let mut mac = Hmac::<Sha256>::new_from_slice(&secret.0).expect("an HMAC takes keys of any length");
    mac.update(match side {
        Side::Caller => b"caller",
        Side::Node => b"node  ",
    });
    mac.update(nonce);
    mac.update(text(hello).as_bytes());
    mac
}

fn bytes_of(mac: Hmac<Sha256>) -> [u8; 32] {
    mac.finalize().into_bytes().into()
}

fn unexpected() -> Refusal {
    Refusal("the server does not answer like a node of FTQueue".to_owned())
}

fn parse_answer(text: &str) -> Result<Answer, Refusal> {
    match parse(text)? {
        Answer::Refused(why) => Err(Refusal(format!("the node refuses the connection: {why}"))),
        answer => Ok(answer),
    }
}

fn parse<'a, T: Deserialize<'a>>(text: &'a str) -> Result<T, Refusal> {
    let is_short = text.len() <= HANDSHAKE_BYTES_MAX;
    let parsed = is_short.then(|| serde_json::from_str(text).ok()).flatten();
    parsed.ok_or_else(|| Refusal("the other end does not use the handshake of FTQueue".to_owned()))
}

fn text<T: Serialize>(value: &T) -> String {
    serde_json::to_string(value).expect("messages of the handshake are plain data")
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Refusal {}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const THREE: NodeId = NodeId(3);

    fn secret(text: &str) -> Secret {
        Secret::new(text.as_bytes().to_vec())
    }

    /// Performs a handshake, and applies `change` to the client's first message. Returns the role that the node has seen, or the side that
    /// refused, with its reason.
    fn greet(client: &Secret, node: &Secret, change: impl Fn(String) -> String) -> Result<ConnectionRole, String> {
        let (client, hello) = ClientHandshake::begin(client, "ours", ConnectionRole::Peer(NodeId(1)), THREE, [1; 16]);
        let by_node = |why: Refusal| format!("node: {why}");
        let by_client = |why: Refusal| format!("client: {why}");
        let (server, answer) =
            ServerHandshake::answer(node, "ours", THREE, [2; 16], &change(hello)).map_err(by_node)?;
        let proof = client.prove(&answer).map_err(by_client)?;
        let role = server.check(&proof).map_err(by_node)?;
        client.finish(&welcome()).map_err(by_client)?;
        Ok(role)
    }

    #[test]
    fn a_client_with_the_secret_is_accepted() {
        let ours = secret("ours");
        assert_eq!(greet(&ours, &ours, |hello| hello), Ok(ConnectionRole::Peer(NodeId(1))));
    }

    #[test]
    fn a_refusal_has_a_reason() {
        let ours = secret("ours");
        let refused = |client: &str, from: &str, to: &str| {
            greet(&secret(client), &ours, |hello| hello.replace(from, to)).unwrap_err()
        };
        assert_eq!(
            refused("theirs", "", ""),
            "client: the node does not know the cluster's secret"
        );
        assert_eq!(
            refused("ours", "\"ours\"", "\"theirs\""),
            "node: the client belongs to another cluster"
        );
        let other_node = refused("ours", "\"to\":3", "\"to\":4");
        assert!(other_node.starts_with("node: the client wants Node 4, but this is Node 3"));
        let version = format!("\"ftqueue\":{PROTOCOL_VERSION}");
        let other_version = refused("ours", &version, "\"ftqueue\":99");
        assert!(other_version.starts_with("node: the client uses version 99"));
        // The proof covers what the client claimed.
        assert!(refused("ours", "{\"peer\":1}", "{\"peer\":2}").contains("does not know the cluster's secret"));
    }

    #[test]
    fn only_an_observer_needs_the_same_revision() {
        let ours = secret("ours");
        let (_, hello) = ClientHandshake::begin(&ours, "ours", ConnectionRole::Client, THREE, [1; 16]);
        let (_, proof) = ServerHandshake::answer(&ours, "ours", THREE, [2; 16], &hello).unwrap();
        assert_eq!(Greeting::of(&proof).check(ConnectionRole::Observer), Ok(()));
        let earlier = Greeting::of(&proof.replace(&format!(",\"revision\":{REVISION}"), ""));
        assert!(earlier.knows_keys && !earlier.has_extensions());
        assert_eq!(earlier.check(ConnectionRole::Client), Ok(()));
        assert_eq!(earlier.check(ConnectionRole::Observer).unwrap_err().0, OTHER_REVISION);
    }

    /// A program that recorded a handshake cannot use its proofs again.
    #[test]
    fn a_proof_is_valid_once() {
        let ours = secret("ours");
        let (client, hello) = ClientHandshake::begin(&ours, "ours", ConnectionRole::Client, THREE, [1; 16]);
        let (_, answer) = ServerHandshake::answer(&ours, "ours", THREE, [2; 16], &hello).unwrap();
        let proof = client.prove(&answer).unwrap();
        let (later, _) = ServerHandshake::answer(&ours, "ours", THREE, [3; 16], &hello).unwrap();
        assert!(later.check(&proof).is_err());
        assert!(
            later.check(&answer).is_err(),
            "the node's proof is not valid for the client"
        );
    }

    proptest! {
        #[test]
        fn any_text_is_accepted_or_refused(text in ".{0,200}") {
            let ours = secret("ours");
            let _ = ServerHandshake::answer(&ours, "ours", THREE, [2; 16], &text);
            let (client, _) = ClientHandshake::begin(&ours, "ours", ConnectionRole::Client, THREE, [1; 16]);
            prop_assert!(client.prove(&text).is_err());
        }
    }
}
