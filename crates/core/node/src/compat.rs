//! Replays the runs that earlier releases have recorded. You can skip this module to understand the node.

pub(crate) mod restored_with_name;
pub(crate) mod snapshot_versions;
