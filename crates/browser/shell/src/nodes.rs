//! The live cluster: its Workers, its clients, and the tab that owns it.

pub mod cluster_slot;
pub(crate) mod keeper;
pub mod other_cluster;
pub mod previous_page;
pub(crate) mod workers;
