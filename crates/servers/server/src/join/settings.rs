//! Fetches the settings of a cluster from one of its nodes, for a node or a client without a `cluster.toml`.

use std::path::Path;

use raft_core::NodeId;

use crate::admin::Probe;
use crate::config::{ClusterConfig, Member, quoted};
use crate::handshake::{OTHER_SECRET, Refusal};
use crate::{dial, system};

/// The environment variable with the cluster's secret, for a node or a client without a `cluster.toml`.
pub const SECRET_VARIABLE: &str = "FTQUEUE_SECRET";

/// Returns the configuration that the first of these nodes to answer has, in place of the missing `file`. Writes nothing.
///
/// # Errors
/// No node answers, or the secret is not that of their cluster.
pub fn fetch_config(
    contacts: &[(String, u16)],
    secret_file: Option<&Path>,
    file: &Path,
) -> Result<ClusterConfig, String> {
    let contacts = contacts
        .iter()
        .map(|(host, port)| Member::at(NodeId::NOBODY, host.clone(), *port));
    let contacts: Vec<Member> = contacts.collect();
    let ask = async |contact: &Member| {
        let fetched = fetch(contact, secret_file, file).await;
        fetched.map_err(|why| Refusal(format!("the node at {} cannot be asked: {why}", contact.address())))
    };
    let ((_, config), _) = system::block_on(dial::connect_to_any(&contacts, &ask))?.map_err(|why| why.0)?;
    Ok(config)
}

/// Returns the text for the missing `file`, and its meaning.
pub(super) async fn fetch(
    contact: &Member,
    secret_file: Option<&Path>,
    file: &Path,
) -> Result<(String, ClusterConfig), String> {
    let (text, source) = match secret_file {
        Some(file) => (system::read_short(file)?, file.display().to_string()),
        None => (
            std::env::var(SECRET_VARIABLE).unwrap_or_default(),
            SECRET_VARIABLE.to_owned(),
        ),
    };
    let secret = format!("secret = {}\n", quoted(&secret_in(&text)));
    let folder = system::folder_of(file);
    let parse = |text: &str| ClusterConfig::parse(text, folder).map_err(|error| error.to_string());
    let advice =
        "Copy the line `secret = \"…\"` from the cluster.toml of a member into a file, and name it with --secret-file";
    let placeholder = Member {
        id: NodeId(1),
        ..contact.clone()
    };
    let unknown = format!("{secret}name = \"?\"\nmade_ms = 0\n[[node]]\n{}", placeholder.to_toml());
    let mut unknown = parse(&unknown).map_err(|_| format!("{source} is too short for a secret. {advice}"))?;
    unknown.name.clear();
    let asked = async { Probe::open(&unknown, contact).await?.0.settings().await };
    let settings = asked.await.map_err(|why| match why.0.as_str() {
        OTHER_SECRET if unknown.secret.is_empty() => format!("the cluster has a secret. {advice}"),
        OTHER_SECRET => format!("{source} does not have the secret of this cluster. {advice}"),
        _ => format!(
            "{why}. If the cluster uses TLS, copy its cluster.toml to {}",
            file.display()
        ),
    })?;
    let text = secret + &settings;
    let config = parse(&text)?;
    Ok((text, config))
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
