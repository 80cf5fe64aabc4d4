//! Checks the ports of `ftq cluster` before any node starts, and says what helps if they are taken.

use std::io;
use std::net::TcpListener;
use std::path::Path;
use std::sync::Arc;

use server::config::{self, ClusterConfig, StorageKind};
use server::{cluster_client, join};

use crate::{cluster_file, out};

/// Checks that a majority of the nodes can listen. A cluster that was created while this one was stopped has the same ports.
///
/// # Errors
/// Other programs have too many of the ports.
pub(super) fn check(file: &Path, config: &Arc<ClusterConfig>) -> Result<(), String> {
    let taken = config.nodes.iter().filter(|node| {
        let listener = TcpListener::bind((node.loopback(), node.port));
        listener.is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse) && !join::runs(config, node.id)
    });
    let taken = Vec::from_iter(taken.map(|node| node.port.to_string()));
    if 2 * taken.len() < config.nodes.len() {
        return Ok(());
    }
    // With other ports, a copy would still have the name, the secret and the history of its original.
    if config.nodes.iter().all(|node| !join::runs(config, node.id)) && cluster_client::any_founder_answers(config) {
        return Err(format!(
            "no node was started, because this folder is a copy of a cluster that runs. These commands make a separate cluster with its data:\n{}",
            commands_to_separate(config)?
        ));
    }
    Err(format!(
        "no node was started, because another program or cluster uses {} of this one: {}. Stop it, or enter free ports in {}; the data remains",
        out::counted(taken.len() as u64, "port"),
        taken.join(", "),
        file.display()
    ))
}

/// Returns the commands that restore the data of a folder into a new cluster beside it.
fn commands_to_separate(config: &ClusterConfig) -> Result<String, String> {
    let copy = config
        .folder
        .canonicalize()
        .map_err(|error| format!("{}: {error}", config.folder.display()))?;
    let mut folders = (1..u32::MAX).map(|number| copy.with_file_name(format!("separate-{number}")));
    let folder = folders.find(|folder| !folder.exists()).unwrap_or_default();
    let free = config::free_addresses(config.nodes.len()).map_err(|error| error.to_string())?;
    let addresses = Vec::from_iter(free.iter().map(|(host, port)| format!("{host}:{port}")));
    let (file, storage) = (out::quoted(&folder.join(cluster_file::FILE)), config.storage);
    let mut commands = format!(
        "  ftq configure --config {file} --storage {storage} {}\n",
        addresses.join(" ")
    );
    if storage != StorageKind::Memory {
        commands += &format!("  ftq store restore --config {file} --from {}\n", out::quoted(&copy));
    }
    Ok(commands + &format!("  ftq cluster --dir {}", out::quoted(&folder)))
}
