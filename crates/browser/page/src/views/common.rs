//! The parts that the views of all features are built from.

pub(crate) mod canvas;
pub(crate) mod dialog;
pub(crate) mod field;
pub(crate) mod figure;
pub(crate) mod focus;
pub(crate) mod folding;
pub(crate) mod log_terms;
pub(crate) mod menu;
pub(crate) mod notice;
pub(crate) mod screen;
pub(crate) mod widgets;
