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
/// Other programs have too many of the ports, or the folder is a copy of a cluster that runs.
pub(super) fn check(file: &Path, config: &Arc<ClusterConfig>) -> Result<(), String> {
    let is_half = |count: usize| 2 * count >= config.nodes.len();
    let copied = config.nodes.iter().filter(|node| join::check_edited_address(config, node).is_err());
    if is_half(copied.count()) {
        return refuse_copy(config);
    }
    let taken = config.nodes.iter().filter(|node| {
        let listener = TcpListener::bind((node.loopback(), node.port));
        listener.is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse) && !join::runs(config, node.id)
    });
    let taken = Vec::from_iter(taken.map(|node| node.port.to_string()));
    if !is_half(taken.len()) {
        // Members on other machines may still admit these nodes, so they start.
        if is_half(config.nodes.iter().filter(|node| join::is_outdated_copy(config, node.id)).count()) {
            out::warn(&format!(
                "this folder is a copy whose original has run since, so its nodes do not vote. {}",
                commands_to_separate(config)?
            ));
        }
        return Ok(());
    }
    // With other ports, a copy would still have the name, the secret and the history of its original.
    if config.nodes.iter().all(|node| !join::runs(config, node.id)) && cluster_client::any_founder_answers(config) {
        return refuse_copy(config);
    }
    Err(format!(
        "no node was started, because another program or cluster uses {} of this one: {}. Stop it, or enter free ports in {}; the data remains",
        out::counted(taken.len() as u64, "port"),
        taken.join(", "),
        file.display()
    ))
}

fn refuse_copy(config: &ClusterConfig) -> Result<(), String> {
    Err(format!(
        "no node was started, because this folder is a copy of a cluster that runs. {}",
        commands_to_separate(config)?
    ))
}

/// Returns the commands that restore the data of a folder into a new cluster beside it.
fn commands_to_separate(config: &ClusterConfig) -> Result<String, String> {
    let copy = config.folder.canonicalize().map_err(|error| format!("{}: {error}", config.folder.display()))?;
    let mut folders = (1..u32::MAX).map(|number| copy.with_file_name(format!("separate-{number}")));
    let folder = folders.find(|folder| !folder.exists()).unwrap_or_default();
    let free = config::free_addresses(config.nodes.len()).map_err(|error| error.to_string())?;
    let addresses = Vec::from_iter(free.iter().map(|(host, port)| format!("{host}:{port}")));
    let (file, storage) = (out::quoted(&folder.join(cluster_file::FILE)), config.storage);
    let mut commands = format!(
        "These commands make a separate cluster with its data:\n  ftq configure --config {file} --storage {storage} {}\n",
        addresses.join(" ")
    );
    if storage != StorageKind::Memory {
        commands += &format!("  ftq store restore --config {file} --from {}\n", out::quoted(&copy));
    }
    Ok(commands + &format!("  ftq cluster --dir {}", out::quoted(&folder)))
}
