//! Connects the `Model` to the browser: it passes on events, and carries out effects on Workers,
//! storage, clipboard and address.
//!
//! `host` holds the model. Everything else here calls it, and only `effects` and `later_effects` call everything
//! else.

#![cfg(target_arch = "wasm32")]

pub mod address;
pub mod browser;
pub mod effects;
pub mod episodes;
pub mod features;
pub mod frames;
pub mod host;
pub mod language;
pub mod later_effects;
pub mod layout;
pub mod lesson;
pub mod nodes;
pub mod recorder;
pub mod replies;
pub mod saved_page;
pub mod script_api;
mod script_values;
mod searchers;
pub mod sharing;
pub mod signals;
pub mod site_data;
pub mod stored_settings;
pub mod typed_text;
