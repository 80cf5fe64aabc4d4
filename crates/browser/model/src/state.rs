//! What the page knows, and what a person has chosen. Nothing here needs a browser, so native tests cover all of it.

pub mod folds;
pub mod glossary;
pub mod inside;
pub mod keys;
pub mod learn;
pub mod logs;
pub mod notices;
pub mod numbers;
pub mod panel;
pub mod questions;
pub mod queue;
pub mod ring;
pub mod rules;
pub mod settings;
pub mod stage;
