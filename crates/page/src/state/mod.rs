//! What the page knows, and what a person has chosen. Nothing here needs a browser, so native tests cover all of it.

pub mod alterations;
pub mod availability;
pub mod captions;
pub mod client_trail;
pub mod commands;
pub mod cues;
pub mod election;
pub mod entry;
pub mod excerpt;
pub mod exhaustive;
pub mod fault_search;
pub mod folded_axis;
pub mod glossary;
pub mod keys;
pub mod lasso;
pub mod latencies;
pub mod lateness;
pub mod learning_path;
pub mod legend;
pub mod log_edits;
pub mod log_table;
#[cfg(test)]
mod member_tests;
pub mod needs;
pub mod no_queues;
pub mod notices;
pub mod numbers;
pub mod pace;
pub mod panel;
pub mod paper;
pub mod player;
pub mod progress;
pub mod questions;
pub mod queue_items;
pub mod results;
pub mod rules;
pub mod selection;
pub mod settings;
pub mod step_form;
pub mod task_features;
pub mod variant;
pub mod verdict;
pub mod why;
pub mod words;

pub use story::{self, behind, cluster, flights, lanes, members, message_words, quorum, recovery, write_words};
