//! What the open lesson asks of the player and of the live cluster.

pub mod cues;
pub mod task_features;
