//! The live cluster: its Workers, its clients, and the tab that owns it.

pub(crate) mod cluster_slot;
pub(crate) mod keeper;
pub(crate) mod other_cluster;
pub(crate) mod previous_page;
pub(crate) mod workers;
