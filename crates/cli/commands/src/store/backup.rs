//! `ftq store backup`: copies the data of nodes, and says which copies are not current.

use std::path::Path;
use std::time::Instant;

use raft_core::NodeId;
use server::config::ClusterConfig;
use server::store::Store;

use super::archive;
use crate::out;

/// Copies the data of these nodes to a folder, or to standard output.
///
/// # Errors
/// A node cannot be copied, or no copy is that of a member.
pub(super) fn backup(config: &ClusterConfig, nodes: &[NodeId], to: &Path) -> Result<(), String> {
    let packed = archive::is_stream(to).then(|| archive::prepare_writing(config)).transpose()?;
    let (store, to) = (Store::of(config), packed.as_ref().map_or(to, |folder| folder.path()));
    let present = store.present()?;
    if present.has_leader {
        // The copies should know that the last answered operations are committed. The copy itself reports an error.
        let deadline = Instant::now() + Store::COMMIT_LAG;
        nodes.iter().for_each(|node| drop(store.inspect_settled(*node, deadline)));
    }
    // One damaged node must not prevent the copies of the others.
    let mut failures = Vec::new();
    for &node in nodes {
        if store.lacks_promised(node) {
            out::warn(&format!(
                "the file `promised` of {node} is empty or missing, so its copy may lack acknowledged writes"
            ));
        }
        match store.backup(node, to) {
            Ok(_) if packed.is_some() => {}
            Ok(copy) => out::print(&format!("{node}: {}\n", copy.display()))?,
            // Copies from another time must not be mixed into an earlier backup.
            Err(why) if to.join(format!("node-{}", node.0)).exists() => return Err(why),
            Err(why) => failures.push(why),
        }
    }
    if packed.is_some() {
        archive::write(to)?;
    }
    if !failures.is_empty() {
        return Err(failures.join("; "));
    }
    store.check_current(to, &present)?.iter().for_each(|warning| out::warn(warning));
    Ok(())
}
