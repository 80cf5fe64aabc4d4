//! The number, the address and the priority of a server.

use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

use raft_core::{MEMBERS_MAX, NodeId, PRIORITY_DEFAULT, PRIORITY_MAX};
use serde::{Deserialize, Serialize};

/// The maximum length of a host's name, in bytes (RFC 1035).
const HOST_BYTES_MAX: usize = 253;

/// A node of the cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Member {
    /// The number of the node, 1 to [`MEMBERS_MAX`].
    #[serde(deserialize_with = "node_id")]
    pub id: NodeId,
    /// The name or the address at which others reach it, as the file has it. [`Member::name`] and [`Member::address`] return it in the form that
    /// connections need.
    pub host: String,
    /// Its port, for peers, clients and HTTP.
    pub port: u16,
    /// Its priority, 0 to [`PRIORITY_MAX`]. The voter with the highest one starts the first election.
    #[serde(default = "priority")]
    pub priority: u8,
}

impl Member {
    /// Returns a node with the default priority.
    pub fn at(id: NodeId, host: String, port: u16) -> Member {
        Member { id, host, port, priority: PRIORITY_DEFAULT }
    }

    /// Checks that all values are possible.
    ///
    /// # Errors
    /// One is not. The error names it.
    pub fn check(&self) -> Result<(), String> {
        let why = if !(1..=MEMBERS_MAX).contains(&usize::from(self.id.0)) {
            format!("id must be 1 to {MEMBERS_MAX}")
        } else if !is_host(&self.host) {
            "host must be a name or an address, like 127.0.0.1".to_owned()
        } else if self.port == 0 {
            "port must be 1 to 65535".to_owned()
        } else if self.priority > PRIORITY_MAX {
            format!("priority must be 0 to {PRIORITY_MAX}")
        } else {
            return Ok(());
        };
        Err(format!("node {}: {why}", self.id.0))
    }

    /// Reports whether only its own machine reaches the node at this host.
    pub fn is_local(&self) -> bool {
        self.name().eq_ignore_ascii_case("localhost") || self.name().parse() == Ok(self.loopback())
    }

    /// Returns the host for sockets and certificates. They expect an IPv6 address without brackets.
    pub fn name(&self) -> &str {
        without_brackets(&self.host)
    }

    /// Returns the address on which the node listens by default: its host if that is a loopback address, else 127.0.0.1.
    pub fn loopback(&self) -> IpAddr {
        let own = self.name().parse().ok().filter(IpAddr::is_loopback);
        own.unwrap_or(Ipv4Addr::LOCALHOST.into())
    }

    /// Returns the host and the port as a URL contains them. There, an IPv6 address has brackets.
    pub fn address(&self) -> String {
        let (name, port) = (self.name(), self.port);
        if name.contains(':') { format!("[{name}]:{port}") } else { format!("{name}:{port}") }
    }

    /// Reports whether two nodes share their number or their address, but not both.
    pub(super) fn conflicts_with(&self, other: &Member) -> bool {
        (self.id == other.id) != (self.address() == other.address())
    }
}

/// Reports whether this is a name, an IPv4 address, or an IPv6 address with or without brackets.
pub fn is_host(host: &str) -> bool {
    let is_letter = |letter: char| letter.is_ascii_alphanumeric() || ".-_".contains(letter);
    let is_name = (1..=HOST_BYTES_MAX).contains(&host.len()) && host.chars().all(is_letter);
    is_name || without_brackets(host).parse::<Ipv6Addr>().is_ok()
}

/// Returns a host without the brackets that an IPv6 address can have.
pub fn without_brackets(host: &str) -> &str {
    let inside = host.strip_circumfix('[', ']');
    inside.unwrap_or(host)
}

fn priority() -> u8 {
    PRIORITY_DEFAULT
}

fn node_id<'de, D: serde::Deserializer<'de>>(from: D) -> Result<NodeId, D::Error> {
    let id = u64::deserialize(from)?;
    match u8::try_from(id) {
        Ok(id) if (1..=MEMBERS_MAX).contains(&usize::from(id)) => Ok(NodeId(id)),
        _ => Err(serde::de::Error::custom(format!("id = {id} is not possible: use 1 to {MEMBERS_MAX}"))),
    }
}
