//! Translates finished English texts at the moment of display, so the code that writes them needs no language.
//!
//! ```
//! use translation::{Catalogue, Translator};
//!
//! let file = "Node {number}\n= Knoten {number}\nVoted for {node}\n= Hat {node} gewählt";
//! let translator = Translator::new(Catalogue::parse(file).unwrap());
//! assert_eq!(translator.text("Node 1: Voted for Node 3."), "Knoten 1: Hat Knoten 3 gewählt.");
//! ```
//!
//! The page and the viewer share only this crate, so it also makes their links: see [`link::Link`].

#![deny(clippy::disallowed_methods, clippy::disallowed_types, clippy::disallowed_macros)]

mod catalogue;
pub mod link;
mod matcher;
pub mod saved_page;
mod template;
mod translator;

pub use catalogue::{Catalogue, CatalogueError, Entry};
pub use template::Template;
pub use translator::{Translation, Translator};
