//! What the page knows, and what a person has chosen. Nothing here needs a browser, so native tests cover all of it.

pub mod availability;
pub mod behind;
pub mod cluster;
pub mod commands;
pub mod election;
pub mod entry;
pub mod flights;
pub mod futures;
pub mod glossary;
pub mod hints;
pub mod keys;
pub mod lasso;
pub mod latencies;
pub mod lateness;
pub mod legend;
pub mod panel;
pub mod paper;
pub mod progress;
pub mod results;
pub mod rules;
pub mod selection;
pub mod settings;
pub mod step_form;
pub mod verdict;
pub mod why;
pub mod words;
