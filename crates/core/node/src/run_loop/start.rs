//! Starts a node in its host, from its disk or from a past state.

use super::{Platform, RunLoop, WholeState};
use crate::clock::Clock;
use crate::node::{BootError, Node, NodeConfig, NodeOutbox};
use crate::protocol::{Boot, Recovery, Remedy};
use crate::record::{Durability, Origin, TapeSegment};
use crate::storage::{Storage, StorageReadError};
use crate::wal::Flaw;

/// Boots a node from its storage, or lets it continue from the state in `boot.resume`. Call [`RunLoop::carry_out`] before its first turn.
///
/// # Errors
/// The storage cannot be read, or the node refuses to start. See [`StorageReadError`].
pub fn start<P: Platform>(
    boot: &Boot,
    mut disk: P::Storage,
    durability: Durability,
    mut platform: P,
) -> Result<(RunLoop<P>, Recovery), StorageReadError> {
    let started_ms = platform.wall_ms();
    let [first, second] = disk.read()?;
    let mut clock = Clock::new(boot.clock);
    let mut outbox = NodeOutbox::default();
    let now = clock.now(platform.wall_ms());
    let config = NodeConfig::from(boot);
    let booted = Node::boot(config.clone(), [&first, &second], now, &mut outbox);
    let (mut node, mut recovery) = booted.map_err(|error| boot_refusal(&error))?;
    recovery.wall_ms = platform.wall_ms() - started_ms;
    let mut origin = Origin::Disk { config: Box::new(config), files: [first, second], durability };
    if let Some(state) = boot.resume.as_ref().and_then(|resume| resume.state.as_ref()) {
        let refused = |why: String| StorageReadError::Refused(why, Remedy::Reload);
        let WholeState { load, save, .. } = platform.whole_state();
        node = load(state).map_err(|error| refused(error.to_string()))?;
        if node.epoch() != boot.epoch {
            let (found, expected) = (node.epoch(), boot.epoch);
            let why = format!("the state to continue from belongs to {found}, but the cluster is in {expected}");
            return Err(refused(why));
        }
        node.set_boot(boot.boot);
        origin = Origin::State(save(&node));
        // The log file already contains all writes of the state, including those that it still waits for.
        outbox = NodeOutbox { open_disk: outbox.open_disk.take(), sync: node.awaited(), ..NodeOutbox::default() };
    }
    if platform.is_recorded() {
        node.record();
        platform.record(&TapeSegment::Began { origin, at: now });
    }
    Ok((RunLoop::new(node, clock, disk, platform, outbox), recovery))
}

/// Returns the reason with the advice that fits. Only data that cannot be repaired may be wiped.
fn boot_refusal(error: &BootError) -> StorageReadError {
    const OTHER_VERSION: &str = ". Use the version of FTQueue that wrote this data";
    const OTHER_OWNER: &str = ". Use the configuration that belongs to this data";
    const OTHER_MEMBERS: &str = ". Use the configuration that belongs to this data. To change the members, use `ftq node --join` \
                                 and `ftq client members`";
    let (remedy, advice) = match error {
        BootError::Log(damage) => match damage.what {
            Flaw::Version { .. } | Flaw::Undecodable(_) => (Remedy::Restart, OTHER_VERSION),
            // A rollback has replaced this history, so the cluster does not need it any more.
            Flaw::OtherEpoch { found, ours } if found < ours => (Remedy::Wipe, ""),
            Flaw::OtherCluster { .. } | Flaw::OtherMembers { .. } => (Remedy::Restart, OTHER_MEMBERS),
            _ if damage.what.is_damage() => (Remedy::Wipe, ""),
            _ => (Remedy::Restart, OTHER_OWNER),
        },
        BootError::Core(raft_core::BootError::Log) => (Remedy::Wipe, ""),
        // The log has a checksum for each part of the snapshot, so the snapshot is as another version wrote it.
        BootError::Core(raft_core::BootError::Snapshot) => (Remedy::Restart, OTHER_VERSION),
        BootError::Core(raft_core::BootError::Members | raft_core::BootError::Timing(_)) => (Remedy::Restart, ""),
    };
    StorageReadError::Refused(format!("{error}{advice}"), remedy)
}
