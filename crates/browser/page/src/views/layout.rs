//! The frame around the features: it fetches their views, and puts each in its place.

pub(crate) mod confirmations;
pub(crate) mod header;
pub(crate) mod lazy_views;
pub(crate) mod notices;
pub(crate) mod page;
mod question_mounts;
pub(crate) mod side;
pub(crate) mod splitter;
pub(crate) mod translated_document;
