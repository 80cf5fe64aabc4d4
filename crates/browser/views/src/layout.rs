//! The frame around the features: it puts each view in its place.

pub(crate) mod confirmations;
pub mod frame;
pub(crate) mod header;
pub(crate) mod notices;
pub mod page;
pub(crate) mod side;
pub(crate) mod splitter;
pub mod translated_document;
