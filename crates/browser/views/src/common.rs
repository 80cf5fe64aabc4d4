//! The parts that the views of all features are built from.

pub mod canvas;
pub mod dialog;
pub mod field;
pub(crate) mod focus;
pub mod folding;
pub mod log_terms;
pub mod menu;
pub mod notice;
pub mod screen;
pub mod widgets;
