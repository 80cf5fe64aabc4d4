//! Reads and writes `cluster.toml`: the founders of a cluster, and the settings that all of them share. `docs/reference/cluster-toml.md` describes every key.

mod joined;
mod writing;

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::str::FromStr;

pub use node::joining::Member;
use node::joining::is_host;
use raft_core::{COMPACT_AFTER_ENTRIES, Duration, Feature, Features, MEMBERS_MAX, NodeId, Timing};
use serde::{Deserialize, Serialize};

pub(crate) use self::writing::{TLS_FROM_SECRET, contact_toml, secret_toml};
pub use self::writing::{member_toml, new_cluster_toml};
use crate::handshake::Secret;
use crate::system;
use crate::tls::{Tls, TlsSection};

/// The minimum length of a secret and of a token, in characters.
const SECRET_LENGTH_MIN: usize = 16;
/// The port of a node unless another one is named, and the first port that [`free_addresses`] tries.
pub const DEFAULT_PORT: u16 = 7101;
/// The one extension that the process switches, and not the core.
const FAST_FAILOVER: &str = "fast_failover";

/// Whether a new cluster uses TLS.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Encryption {
    /// It does, unless all its nodes have loopback addresses.
    AcrossMachines,
    /// It does not.
    Off,
}

/// The configuration of a cluster.
#[derive(Clone, Debug)]
pub struct ClusterConfig {
    /// The name of the cluster, 1 to 64 bytes. Nodes refuse connections for another name.
    pub name: String,
    /// The secret that all members and clients know. Empty: none, so nodes only listen on their own machine.
    pub secret: Secret,
    /// The token that programs send with HTTP requests. `None`: only programs of the same machine may send requests.
    pub http_token: Option<String>,
    /// The certificates for encrypted connections. `None`: connections are not encrypted.
    pub tls: Option<Tls>,
    /// When the cluster was created, in milliseconds since 1970. Its virtual time starts there.
    pub made_ms: u64,
    /// The kind of storage of all nodes.
    pub storage: StorageKind,
    /// The durations of the timers.
    pub timing: Timing,
    /// The number of applied entries after which a node takes a snapshot, at least 1.
    pub compact_after: u64,
    /// The extensions of Raft that the nodes use.
    pub features: Features,
    /// Whether a follower starts an election early when the connection from its leader closes.
    pub fast_failover: bool,
    /// The founders, in rising order of their ids. The log has the present members.
    pub nodes: Vec<Member>,
    /// The folder with the data of the nodes. By default the folder of `cluster.toml`.
    pub folder: PathBuf,
    /// The hosts and ports of nodes that can tell where the members are. They are not from the file.
    pub contacts: Vec<(String, u16)>,
    /// The address of the node of this process, and the socket at which the process reaches it. Behind a NAT, only other machines can
    /// use that address.
    pub own_port: Option<(String, std::net::SocketAddr)>,
}

/// The storage of everything that a node must find after a crash.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase", try_from = "String")]
pub enum StorageKind {
    /// An SQLite database, which any SQLite tool reads.
    #[default]
    Sqlite,
    /// Two log files, as Web Workers use them.
    Log,
    /// Memory. A node that restarts has forgotten its votes and entries, so the guarantees of Raft do not hold.
    Memory,
}

impl fmt::Display for StorageKind {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            StorageKind::Sqlite => "sqlite",
            StorageKind::Log => "log",
            StorageKind::Memory => "memory",
        })
    }
}

impl FromStr for StorageKind {
    type Err = String;

    fn from_str(text: &str) -> Result<StorageKind, String> {
        match text.to_ascii_lowercase().as_str() {
            "sqlite" => Ok(StorageKind::Sqlite),
            "log" => Ok(StorageKind::Log),
            "memory" => Ok(StorageKind::Memory),
            _ => Err(format!("unknown storage {text:?}: use sqlite, log or memory")),
        }
    }
}

impl TryFrom<String> for StorageKind {
    type Error = String;

    fn try_from(text: String) -> Result<StorageKind, String> {
        text.parse()
    }
}

/// Why a configuration is refused, and what would be right, in one line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ConfigError(String);

/// The contents of the file, before they are checked.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct RawConfig {
    name: String,
    made_ms: u64,
    secret: Option<String>,
    secret_file: Option<PathBuf>,
    http_token: Option<String>,
    tls: Option<TlsSection>,
    #[serde(default)]
    storage: StorageKind,
    #[serde(default = "compact_after")]
    compact_after: u64,
    #[serde(default)]
    timing: RawTiming,
    #[serde(default)]
    extensions: BTreeMap<String, bool>,
    #[serde(rename = "node", default)]
    nodes: Vec<Member>,
}

#[derive(Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct RawTiming {
    election_min_ms: u64,
    election_max_ms: u64,
    heartbeat_ms: u64,
}

impl Default for RawTiming {
    fn default() -> RawTiming {
        Timing::default().into()
    }
}

impl From<Timing> for RawTiming {
    fn from(timing: Timing) -> RawTiming {
        let ms = |duration: Duration| duration.0 / 1_000;
        RawTiming {
            election_min_ms: ms(timing.election_min),
            election_max_ms: ms(timing.election_max),
            heartbeat_ms: ms(timing.heartbeat),
        }
    }
}

impl ClusterConfig {
    /// Reads `cluster.toml`.
    ///
    /// # Errors
    /// The file cannot be read, or has an impossible value. The error names the place, and says what would be right.
    pub fn read(path: &Path) -> Result<ClusterConfig, ConfigError> {
        let text = system::read_short(path).map_err(ConfigError)?;
        let folder = system::folder_of(path);
        ClusterConfig::parse(&text, folder).map_err(|error| ConfigError(format!("{}, {error}", path.display())))
    }

    /// Parses the contents of a `cluster.toml` in `folder`.
    ///
    /// # Errors
    /// As [`ClusterConfig::read`].
    pub fn parse(text: &str, folder: &Path) -> Result<ClusterConfig, ConfigError> {
        // TOML does not end a line at a lone carriage return.
        let text = &text.replace("\r\n", "\n").replace('\r', "\n");
        let raw: RawConfig = toml::from_str(text).map_err(|error| {
            let start = error.span().map_or(0, |span| span.start);
            let line = text.get(..start).unwrap_or(text).matches('\n').count() + 1;
            let mut letters =
                text.lines().nth(line - 1).unwrap_or_default().chars().take_while(|letter| *letter != '#');
            if let Some(space) = letters.find(|letter| letter.is_whitespace() && !letter.is_ascii()).map(u32::from) {
                return ConfigError(format!("line {line} has a special space (U+{space:04X}): type an ordinary one"));
            }
            let what: Vec<&str> = error.message().lines().collect();
            ConfigError(format!("line {line}: {}", what.join(" ")))
        })?;
        let secret = match (&raw.secret, &raw.secret_file) {
            (Some(_), Some(_)) => return refused("the file has both secret and secret_file: remove one of them"),
            (Some(secret), None) => secret.clone(),
            (None, Some(file)) => {
                let file = folder.join(file);
                let read = system::read_short(&file);
                let read = read.map_err(|why| ConfigError(format!("secret_file {why}")))?;
                read.trim_end().to_owned()
            }
            (None, None) => String::new(),
        };
        if !secret.is_empty() && secret.chars().count() < SECRET_LENGTH_MIN {
            return refused(&format!("secret: use at least {SECRET_LENGTH_MIN} characters, or remove it"));
        }
        let RawTiming { election_min_ms, election_max_ms, heartbeat_ms } = raw.timing;
        let ms = |ms: u64| Duration(ms.saturating_mul(1_000));
        let timing = Timing {
            election_min: ms(election_min_ms),
            election_max: ms(election_max_ms),
            heartbeat: ms(heartbeat_ms),
        };
        timing.check().map_err(|error| ConfigError(format!("timing: {error}")))?;
        if raw.http_token.as_ref().is_some_and(|token| {
            token.len() < SECRET_LENGTH_MIN || !token.bytes().all(|letter| letter.is_ascii_graphic())
        }) {
            return refused(&format!("http_token: use at least {SECRET_LENGTH_MIN} ASCII characters, without spaces"));
        }
        if raw.compact_after == 0 {
            return refused("compact_after: use at least 1");
        }
        if raw.name.is_empty() || raw.name.len() > 64 {
            return refused("name: use 1 to 64 bytes");
        }
        let mut nodes = raw.nodes;
        check_nodes(&nodes)?;
        nodes.sort_unstable_by_key(|node| node.id);
        let tls = raw.tls.map(|section| section.check(&secret, folder)).transpose();
        let tls = tls.map_err(|error| ConfigError(format!("tls: {error}")))?;
        let secret = match &tls {
            Some(Tls::FromSecret(authority)) => authority.handshake_secret(),
            _ => secret.into_bytes(),
        };
        Ok(ClusterConfig {
            name: raw.name,
            secret: Secret::new(secret),
            http_token: raw.http_token,
            tls,
            made_ms: raw.made_ms,
            storage: raw.storage,
            timing,
            compact_after: raw.compact_after,
            features: features(&raw.extensions)?,
            fast_failover: raw.extensions.get(FAST_FAILOVER) != Some(&false),
            nodes,
            folder: folder.to_owned(),
            contacts: Vec::new(),
            own_port: None,
        })
    }

    /// Returns the node with this number.
    ///
    /// # Errors
    /// There is no such node. The error lists those that exist.
    pub fn member(&self, id: NodeId) -> Result<&Member, ConfigError> {
        self.nodes.iter().find(|node| node.id == id).ok_or_else(|| {
            let ids: Vec<String> = self.nodes.iter().map(|node| node.id.0.to_string()).collect();
            ConfigError(format!("there is no node {}: cluster.toml has {}", id.0, ids.join(", ")))
        })
    }

    /// Returns a node with the host at which its own machine reaches it.
    pub(crate) fn local_member(&self, id: NodeId) -> Result<Member, ConfigError> {
        let mut node = self.node(id)?;
        // A certificate from a file is valid only for the name.
        if !matches!(self.tls, Some(Tls::Files(_))) {
            node.host = node.loopback().to_string();
        }
        Ok(node)
    }

    /// Checks that a node may listen on this address.
    pub(crate) fn check_listen(&self, listen: IpAddr) -> Result<(), String> {
        if listen.is_loopback() || !self.secret.is_empty() {
            return Ok(());
        }
        Err(format!(
            "other machines can reach {listen}, so the cluster needs a secret: add secret = \"…\" to cluster.toml"
        ))
    }

    /// Returns the numbers of the founders, in rising order.
    pub fn members(&self) -> Vec<NodeId> {
        self.nodes.iter().map(|node| node.id).collect()
    }

    /// Reports whether the founders have different hosts.
    pub fn has_several_hosts(&self) -> bool {
        self.nodes.iter().any(|node| node.name() != self.nodes[0].name())
    }

    /// Returns the folder with the data of a node.
    pub fn folder_of(&self, id: NodeId) -> PathBuf {
        self.folder.join(format!("node-{}", id.0))
    }
}

/// The largest new cluster with the usual timers. Larger ones get slower timers.
const USUAL_TIMING_NODES_MAX: usize = 15;

/// Returns addresses for the nodes of a new cluster on this machine: 127.0.0.1, with ports that are free now.
///
/// # Errors
/// The machine has too few free ports.
pub fn free_addresses(nodes: usize) -> Result<Vec<(String, u16)>, ConfigError> {
    free_addresses_from(DEFAULT_PORT, nodes)
}

/// Returns such addresses for a cluster that exists only during a measurement. They begin at a random port, because a new cluster of a person
/// can take the usual ones before the nodes listen.
///
/// # Errors
/// The machine has too few free ports, or no random numbers.
pub fn spare_addresses(nodes: usize) -> Result<Vec<(String, u16)>, ConfigError> {
    /// Systems give higher ports to outgoing connections.
    const PORTS: std::ops::Range<u16> = 10_000..25_000;
    let random = u16::from_le_bytes(system::random().map_err(ConfigError)?);
    free_addresses_from(PORTS.start + random % (PORTS.end - PORTS.start), nodes)
}

fn free_addresses_from(first: u16, nodes: usize) -> Result<Vec<(String, u16)>, ConfigError> {
    let addresses: Vec<_> = free_ports(first).take(nodes).map(|port| ("127.0.0.1".to_owned(), port)).collect();
    if addresses.len() < nodes {
        return refused("127.0.0.1 has too few free ports");
    }
    Ok(addresses)
}

/// Returns the ports of this machine that are free now.
fn free_ports(first: u16) -> impl Iterator<Item = u16> {
    (first..=u16::MAX).filter(|port| std::net::TcpListener::bind(("127.0.0.1", *port)).is_ok())
}

fn check_nodes(nodes: &[Member]) -> Result<(), ConfigError> {
    if nodes.is_empty() || nodes.len() > MEMBERS_MAX {
        let count = nodes.len();
        return refused(&format!("node: a cluster has 1 to {MEMBERS_MAX} nodes, not {count}"));
    }
    let (mut ids, mut addresses) = (BTreeSet::new(), BTreeSet::new());
    for node in nodes {
        let Member { id, host, port, .. } = node;
        let id = id.0;
        if !ids.insert(id) {
            return refused(&format!("node: two nodes have the id {id}"));
        }
        node.check().map_err(ConfigError)?;
        if !addresses.insert(node.address()) {
            return refused(&format!("node {id}: another node also has host {host} and port {port}"));
        }
    }
    Ok(())
}

/// Returns the features for the section `[extensions]`.
fn features(switches: &BTreeMap<String, bool>) -> Result<Features, ConfigError> {
    switches.iter().filter(|(name, _)| *name != FAST_FAILOVER).try_fold(
        Features::default(),
        |features, (name, is_on)| {
            let Some(feature) = Feature::ALL.iter().find(|feature| feature.name() == name) else {
                let names: Vec<&str> =
                    Feature::ALL.iter().map(|feature| feature.name()).chain([FAST_FAILOVER]).collect();
                return refused(&format!("extensions: unknown key {name:?}: use {}", names.join(", ")));
            };
            Ok(features.with(*feature, *is_on))
        },
    )
}

/// Parses `HOST` or `HOST:PORT`.
///
/// # Errors
/// The host or the port is not possible.
pub fn parse_address(text: &str) -> Result<(String, Option<u16>), String> {
    // An IPv6 address with a port has brackets around it.
    let (host, port) = match text.rsplit_once(':') {
        Some((host, port)) if !host.contains(':') || host.ends_with(']') => {
            let number = port.parse().ok().filter(|port| *port > 0);
            (host, Some(number.ok_or_else(|| format!("{port:?} is not a port: use 1 to 65535"))?))
        }
        _ => (text, None),
    };
    if !is_host(host) || host.bytes().all(|letter| letter.is_ascii_digit()) {
        return Err("host must be a name or an address, like 127.0.0.1".to_owned());
    }
    Ok((host.to_owned(), port))
}

fn refused<T>(why: &str) -> Result<T, ConfigError> {
    Err(ConfigError(why.to_owned()))
}

fn compact_after() -> u64 {
    COMPACT_AFTER_ENTRIES
}

impl fmt::Display for ConfigError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for ConfigError {}

#[cfg(test)]
mod tests;
