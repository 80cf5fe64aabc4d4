//! Fetches the settings of a cluster from one of its nodes, for a node or a client without a `cluster.toml`.

use std::path::{Path, PathBuf};

use raft_core::NodeId;

use super::BACKENDS_MAX;
use crate::admin::Probe;
use crate::config::{ClusterConfig, Member, TLS_FROM_SECRET, contact_toml, secret_toml};
use crate::handshake::{OTHER_SECRET, Refusal};
use crate::tls::{NO_TLS, OTHER_AUTHORITY};
use crate::{dial, system};

/// The environment variable with the cluster's secret, for a node or a client without a `cluster.toml`.
pub const SECRET_VARIABLE: &str = "FTQUEUE_SECRET";

/// What helps with a cluster on other machines that is not encrypted.
const PLAIN_ADVICE: &str = "To use a cluster without encryption, add --no-tls";

/// How a program without a `cluster.toml` gets into a cluster.
#[derive(Clone, Debug)]
pub struct Entrance {
    /// A file with the cluster's secret. By default, the secret is in [`SECRET_VARIABLE`].
    pub secret_file: Option<PathBuf>,
    /// Whether the person has said that the cluster is not encrypted.
    pub no_tls: bool,
}

/// Returns the configuration that the first of these nodes to answer has, in place of the missing `file`. Writes nothing.
///
/// # Errors
/// No node answers, or the secret is not that of their cluster.
pub fn fetch_config(contacts: &[(String, u16)], entrance: &Entrance, file: &Path) -> Result<ClusterConfig, String> {
    let contacts = contacts.iter().map(|(host, port)| Member::at(NodeId::NOBODY, host.clone(), *port));
    let contacts: Vec<Member> = contacts.collect();
    let ask = async |contact: &Member| {
        let fetched = fetch(contact, entrance, file).await;
        fetched.map_err(|why| Refusal(format!("the node at {} cannot be asked: {why}", contact.address())))
    };
    let ((_, config), _) = system::block_on(dial::connect_to_any(&contacts, &ask))?.map_err(|why| why.0)?;
    Ok(config)
}

/// Returns the text for the missing `file`, and its meaning.
pub(super) async fn fetch(
    contact: &Member,
    entrance: &Entrance,
    file: &Path,
) -> Result<(String, ClusterConfig), String> {
    let (text, source) = match &entrance.secret_file {
        Some(file) => (system::read_short(file)?, file.display().to_string()),
        None => (std::env::var(SECRET_VARIABLE).unwrap_or_default(), SECRET_VARIABLE.to_owned()),
    };
    let secret = secret_toml(&secret_in(&text));
    let folder = system::folder_of(file);
    let parse = |text: &str| ClusterConfig::parse(text, folder).map_err(|error| error.to_string());
    let advice =
        "Copy the line `secret = \"…\"` from the cluster.toml of a member into a file, and name it with --secret-file";
    let placeholder = Member { id: NodeId(1), ..contact.clone() };
    let stand_in = secret.clone() + &contact_toml(&placeholder);
    let plain = parse(&stand_in).map_err(|_| format!("{source} is too short for a secret. {advice}"))?;
    let has_secret = !plain.secret.is_empty();
    // A secret that has no authority cannot be that of an encrypted cluster.
    let encrypted = parse(&(stand_in + TLS_FROM_SECRET)).ok();
    let asked = match encrypted {
        _ if entrance.no_tls => ask(plain, contact).await,
        Some(encrypted) => match ask(encrypted, contact).await {
            // A cluster of one machine has no TLS, and this connection never leaves the machine.
            Err(why) if why.0 == NO_TLS && contact.is_local() => ask_again(&plain, contact).await,
            asked => asked,
        },
        None if contact.is_local() => ask(plain, contact).await,
        None => {
            return Err(format!("{source} does not have the secret of an encrypted cluster. {advice}. {PLAIN_ADVICE}"));
        }
    };
    let files_advice =
        format!("If the cluster has certificates from files, copy its cluster.toml to {}", file.display());
    let settings = asked.map_err(|why| match why.0.as_str() {
        NO_TLS => format!("it does not use TLS. {PLAIN_ADVICE}"),
        dial::USES_TLS if entrance.no_tls => "it uses TLS: leave --no-tls out".to_owned(),
        OTHER_SECRET | dial::USES_TLS if !has_secret => format!("the cluster has a secret. {advice}"),
        OTHER_SECRET => format!("{source} does not have the secret of this cluster. {advice}"),
        OTHER_AUTHORITY | dial::USES_TLS => {
            format!("{source} does not have the secret of this cluster. {advice}. {files_advice}")
        }
        _ => why.0,
    })?;
    let text = secret + &settings;
    let config = parse(&text)?;
    Ok((text, config))
}

/// Asks a node for its settings, with a configuration that has only the secret and the kind of encryption.
async fn ask(mut stand_in: ClusterConfig, contact: &Member) -> Result<String, Refusal> {
    stand_in.name.clear();
    Probe::open(&stand_in, contact).await?.0.settings().await
}

/// Asks a contact that has just answered. A load balancer can pass the next connections to backends that are down.
async fn ask_again(stand_in: &ClusterConfig, contact: &Member) -> Result<String, Refusal> {
    for _ in 1..BACKENDS_MAX {
        match ask(stand_in.clone(), contact).await {
            Err(why) if why.0 != OTHER_SECRET => {}
            answer => return answer,
        }
    }
    ask(stand_in.clone(), contact).await
}

/// Returns the secret in a text: the value of its key `secret`, as in `cluster.toml`, or else the text itself.
fn secret_in(text: &str) -> String {
    #[derive(serde::Deserialize)]
    struct WithSecret {
        secret: String,
    }
    let lines = text.replace("\r\n", "\n").replace('\r', "\n");
    toml::from_str(&lines).map_or_else(|_| text.trim_end().to_owned(), |file: WithSecret| file.secret)
}
