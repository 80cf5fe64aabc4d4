//! The handshake that starts each connection to a node. It authenticates both ends before anything else is sent.
//!
//! 1. The client sends what it wants ([`ConnectionRole`]) and a random number.
//! 2. The node answers with a random number of its own, and proves that it knows the cluster's secret.
//! 3. The client proves the same.
//! 4. The node accepts the client and introduces itself, or refuses it with a reason.
//!
//! A proof is an HMAC over both numbers, the side, and everything that the client claimed. So no proof can be used a second time, by the
//! other side, or for another purpose. The messages are JSON, so that a node can refuse another version with a readable reason.

use std::fmt;

use hmac::{Hmac, KeyInit, Mac};
use node::joining::greeting::Credentials;
use raft_core::NodeId;
use serde::{Deserialize, Serialize};
use sha2::Sha256;

/// The maximum length of a message of the handshake, in bytes.
pub const HANDSHAKE_BYTES_MAX: usize = 4 * 1024;

/// The version of everything that programs send each other. Raise it in each release that changes a message.
///
/// It is not [`node::protocol::PROTOCOL_VERSION`], because that byte also opens each saved state of a node.
const PROTOCOL: u8 = 4;

/// The words with which every release refuses the protocol of another.
const OTHER_PROTOCOL: &str = "of the protocol, but this node uses";

/// Why a client refuses a node whose proof is wrong.
pub(crate) const OTHER_SECRET: &str = "the node does not know the cluster's secret";

/// Why a node refuses a client whose `cluster.toml` has another name.
pub(crate) const OTHER_CLUSTER: &str = "the client belongs to another cluster";

/// The last message of a node in a handshake.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Greeting {
    pub(crate) node: Introduction,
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
    pub(crate) credentials: Box<Credentials>,
}

impl Introduction {
    /// Returns the random number that the process has drawn at its start.
    pub(crate) fn process(&self) -> u64 {
        self.credentials.process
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
        /// Only a caller that is a node introduces itself here.
        peer: Option<Introduction>,
    },
    Introduced(Greeting),
    Refused(String),
}

/// Why a connection was refused or has ended, for a person.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Refusal(pub String);

impl Refusal {
    /// Reports whether a node of another release has refused the connection. Only its text can say so.
    pub(crate) fn is_from_other_release(&self) -> bool {
        self.0.contains(OTHER_PROTOCOL)
    }
}

/// The client's side of a handshake: [`ClientHandshake::begin`], then [`ClientHandshake::prove`].
pub struct ClientHandshake<'a> {
    secret: &'a Secret,
    hello: Hello,
}

/// The node's side of a handshake: [`ServerHandshake::answer`], [`ServerHandshake::check`], then a greeting or
/// [`refused`].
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
        let hello = Hello { ftqueue: PROTOCOL, cluster: cluster.to_owned(), caller, to, nonce: random };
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
        expected.verify_slice(&proof).map_err(|_| Refusal(OTHER_SECRET.to_owned()))?;
        let proof = bytes_of(proof_of(self.secret, Side::Caller, &self.hello, &nonce));
        Ok(text(&Answer::Proof { nonce, proof, peer }))
    }
}

impl Greeting {
    /// Returns the greeting as the node's last message.
    pub(crate) fn into_message(self) -> String {
        text(&Answer::Introduced(self))
    }

    /// Reads the node's last message.
    ///
    /// # Errors
    /// The node refuses the connection.
    pub(crate) fn from_message(answer: &str) -> Result<Greeting, Refusal> {
        match parse_answer(answer)? {
            Answer::Introduced(greeting) => Ok(greeting),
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
        if version != PROTOCOL {
            return Err(Refusal(format!(
                "the client uses version {version} {OTHER_PROTOCOL} {PROTOCOL}. Different releases don't run together: \
                 stop all nodes, install the same ftq on every machine, and start them again"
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
        let answer = text(&Answer::Proof { nonce: random, proof, peer: None });
        let handshake = ServerHandshake { secret, hello, nonce: random };
        Ok((handshake, answer))
    }

    /// Checks the client's proof. Returns the purpose of the connection.
    ///
    /// # Errors
    /// The client does not know the secret.
    pub fn check(&self, proof: &str) -> Result<ConnectionRole, Refusal> {
        self.check_caller(proof).map(|(role, _)| role)
    }

    /// Checks the proof like [`ServerHandshake::check`]. Also returns what a peer has said about itself.
    pub(crate) fn check_caller(&self, proof: &str) -> Result<(ConnectionRole, Option<Introduction>), Refusal> {
        let Answer::Proof { proof, peer, .. } = parse(proof)? else {
            return Err(Refusal("the client sent no proof that it knows the secret".to_owned()));
        };
        proof_of(self.secret, Side::Caller, &self.hello, &self.nonce)
            .verify_slice(&proof)
            .map_err(|_| Refusal("the client does not know the cluster's secret".to_owned()))?;
        Ok((self.hello.caller, peer))
    }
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
        assert_eq!(refused("theirs", "", ""), "client: the node does not know the cluster's secret");
        assert_eq!(refused("ours", "\"ours\"", "\"theirs\""), "node: the client belongs to another cluster");
        let other_node = refused("ours", "\"to\":3", "\"to\":4");
        assert!(other_node.starts_with("node: the client wants Node 4, but this is Node 3"));
        let version = format!("\"ftqueue\":{PROTOCOL}");
        let other_version = refused("ours", &version, "\"ftqueue\":99");
        assert!(other_version.starts_with("node: the client uses version 99"));
        // The proof covers what the client claimed.
        assert!(refused("ours", "{\"peer\":1}", "{\"peer\":2}").contains("does not know the cluster's secret"));
    }

    #[test]
    fn each_other_protocol_is_refused_with_the_steps_of_an_upgrade() {
        let ours = secret("ours");
        for version in (0..=u8::MAX).filter(|version| *version != PROTOCOL) {
            let hello = format!("{{\"ftqueue\":{version}}}");
            let refusal = ServerHandshake::answer(&ours, "ours", THREE, [2; 16], &hello).err().unwrap();
            assert!(refusal.is_from_other_release() && refusal.0.contains("stop all nodes"));
        }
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
        assert!(later.check(&answer).is_err(), "the node's proof is not valid for the client");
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
