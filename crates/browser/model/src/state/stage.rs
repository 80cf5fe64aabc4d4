//! The stage: its player, its table of logs, its timeline and its client.

pub mod cut_times;
pub mod folded_axis;
pub mod halves;
pub mod live_story;
pub mod log_table;
pub mod needs;
pub mod pace;
pub mod queue_items;
