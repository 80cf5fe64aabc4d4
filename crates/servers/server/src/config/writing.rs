//! Writes `cluster.toml`. The library `toml` writes all keys and values, and this module puts comments between them.

use std::collections::BTreeMap;
use std::net::IpAddr;

use node::joining::without_brackets;
use raft_core::{Feature, NodeId};
use serde::Serialize;

use super::{
    ClusterConfig, ConfigError, Encryption, FAST_FAILOVER, Member, RawTiming, StorageKind, USUAL_TIMING_NODES_MAX,
};
use crate::system;
use crate::tls::Tls;

/// The section that encrypts a cluster with the authority of its secret.
pub(crate) const TLS_FROM_SECRET: &str = "[tls]\nfrom_secret = true\n";

const INTRODUCTION: &str = "\
# The configuration of an FTQueue cluster. All machines need the same file.
# `ftq node --config cluster.toml --id 1` runs node 1, `ftq client --config cluster.toml` sends operations to the cluster.

# Both are random. Nodes refuse everybody who has another name or does not know the secret.
";
const STORAGE_COMMENT: &str = "
# \"sqlite\": a database for each node, which any SQLite tool reads. \"log\": log files, as in the browser.
# \"memory\": no files. A node that restarts has forgotten everything.
";
const FOUNDERS_COMMENT: &str = "
# The founders. Do not add or remove any later: `ftq node --join` and `ftq client members` change the members.

";

/// A founder in a new file. It has no priority, so that the file stays short.
#[derive(Serialize)]
struct Founder<'a> {
    id: usize,
    host: &'a str,
    port: u16,
}

/// Returns the text of `cluster.toml` for a new cluster with a node at each of these hosts and ports.
///
/// The file has a random secret. If other machines reach the nodes, it also has a random `http_token`.
///
/// # Errors
/// The system provides no random numbers.
pub fn new_cluster_toml(
    addresses: &[(String, u16)],
    made_ms: u64,
    storage: StorageKind,
    encryption: Encryption,
) -> Result<String, ConfigError> {
    let mut text = INTRODUCTION.to_owned();
    text += &entry("name", random_hex::<8>()?);
    text += &secret_toml(&random_hex::<32>()?);
    text += "\n# When the cluster was created, in milliseconds since 1970. Its clock starts there.\n";
    text += &entry("made_ms", made_ms);
    text += STORAGE_COMMENT;
    text += &entry("storage", storage);

    let is_loopback = |host: &str| without_brackets(host).parse().is_ok_and(|address: IpAddr| address.is_loopback());
    if !addresses.iter().all(|(host, _)| is_loopback(host)) {
        text += "\n# Programs send this with each HTTP request, as `Authorization: Bearer …`.\n";
        text += &entry("http_token", random_hex::<24>()?);
    }

    // So many processes on one machine take turns, and would receive heartbeats too late.
    let timing = if addresses.len() > USUAL_TIMING_NODES_MAX {
        RawTiming { election_min_ms: 1_000, election_max_ms: 5_000, heartbeat_ms: 300 }
    } else {
        RawTiming { election_min_ms: 150, election_max_ms: 300, heartbeat_ms: 50 }
    };
    text += "\n";
    text += &entry("timing", timing);

    text += "\n# Encrypts all connections, with certificates that the servers derive from the secret.\n";
    let is_remote = |(host, port): &(String, u16)| !Member::at(NodeId::NOBODY, host.clone(), *port).is_local();
    if encryption == Encryption::AcrossMachines && addresses.iter().any(is_remote) {
        text += TLS_FROM_SECRET;
    } else {
        text.extend(TLS_FROM_SECRET.lines().map(|line| format!("# {line}\n")));
    }

    let founders: Vec<_> = (1..).zip(addresses).map(|(id, (host, port))| Founder { id, host, port: *port }).collect();
    text += FOUNDERS_COMMENT;
    text += &entry("node", founders);
    Ok(text)
}

impl ClusterConfig {
    /// Returns the `cluster.toml` for a node that joins, without the secret and any files of certificates.
    pub(crate) fn text_for_joiner(&self) -> String {
        let mut text = entry("name", &self.name);
        if let Some(token) = &self.http_token {
            text += &entry("http_token", token);
        }
        text += &entry("made_ms", self.made_ms);
        text += &entry("storage", self.storage);
        text += &entry("compact_after", self.compact_after);
        text += "\n";
        text += &entry("timing", RawTiming::from(self.timing));

        let features = Feature::ALL.iter().map(|feature| (feature.name(), self.features.has(*feature)));
        let switched_off: BTreeMap<_, _> =
            features.chain([(FAST_FAILOVER, self.fast_failover)]).filter(|(_, is_on)| !is_on).collect();
        text += "\n";
        text += &entry("extensions", switched_off);

        if matches!(self.tls, Some(Tls::FromSecret(_))) {
            text += "\n";
            text += TLS_FROM_SECRET;
        }
        text + FOUNDERS_COMMENT + &entry("node", &self.nodes)
    }
}

/// Returns the keys of a node, as `joined/node-N.toml` has them.
pub fn member_toml(member: &Member) -> String {
    to_toml(member)
}

/// Returns the line with a cluster's secret.
pub(crate) fn secret_toml(secret: &str) -> String {
    entry("secret", secret)
}

/// Returns a file without a secret, for a cluster of which a program knows only one node.
pub(crate) fn contact_toml(contact: &Member) -> String {
    entry("name", "?") + &entry("made_ms", 0) + &entry("node", [contact])
}

/// Returns a key with its value: a line, or a section if the value is a table.
fn entry(key: &str, value: impl Serialize) -> String {
    to_toml(&BTreeMap::from([(key, value)]))
}

fn to_toml(table: &impl Serialize) -> String {
    toml::to_string(table).expect("TOML can hold texts, numbers, and tables of them")
}

fn random_hex<const BYTES: usize>() -> Result<String, ConfigError> {
    let random = system::random::<BYTES>().map_err(ConfigError)?;
    Ok(random.iter().map(|byte| format!("{byte:02x}")).collect())
}
