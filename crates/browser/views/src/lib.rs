//! The views of the kernel. Each draws what the model knows, and passes on what a person does.
//!
//! Text and everything that can have the focus is HTML, written with Leptos. Pictures with thousands of parts are drawn
//! on canvases. The recorder draws the timeline on its own canvas.
//!
//! The first election needs no views: `www/index.html` has an empty place for every panel, and `ring::painter` draws
//! the nodes. `layout` puts all other views in their places afterwards. The features add theirs through `later`.

#![cfg(target_arch = "wasm32")]
// The component macro declares everything that it writes `pub`, whatever the component itself declares.
#![allow(unreachable_pub)]

pub mod cards;
pub mod common;
pub mod glossary;
pub(crate) mod keys;
pub mod later;
pub mod layout;
pub mod licences;
pub mod open_file;
pub mod queue;
pub mod ring;
pub mod rules;
pub(crate) mod settings;
pub mod stage;
pub(crate) mod timeline;
