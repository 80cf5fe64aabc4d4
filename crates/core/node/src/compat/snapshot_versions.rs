//! Labels a snapshot with the earliest version of the format that can hold it.
//!
//! Recorded runs contain snapshots and their checksums, so a replay must produce the bytes that an earlier release wrote.

use ftqueue::FtQueue;

/// The version of a snapshot that names no disk.
const WITHOUT_DISKS: u8 = 5;
/// The version of a snapshot whose history has no name, either.
const WITHOUT_NAME: u8 = 4;
/// The version of a snapshot whose limit of queues is not raised, either.
const WITH_FIRST_LIMIT: u8 = 3;
/// The version of a snapshot that also has no keys.
pub(crate) const OLDEST: u8 = 2;

/// Returns the version for a snapshot of these queues, or `None` if only the current version can hold them.
pub(crate) fn earlier_for(queues: &FtQueue) -> Option<u8> {
    if queues.has_disks() {
        None
    } else if queues.history().is_some() {
        Some(WITHOUT_DISKS)
    } else if queues.is_queue_limit_raised() {
        Some(WITHOUT_NAME)
    } else if queues.key_count() > 0 {
        Some(WITH_FIRST_LIMIT)
    } else {
        Some(OLDEST)
    }
}
