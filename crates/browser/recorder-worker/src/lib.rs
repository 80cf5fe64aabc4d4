//! Puts the recorder and the features together, and runs them in Web Workers.
//!
//! One Worker drives the [`recorder::Recorder`]. Each search has further Workers, which load the same module.

mod features;
#[cfg(target_arch = "wasm32")]
mod host;
#[cfg(target_arch = "wasm32")]
mod seed_search;
#[cfg(target_arch = "wasm32")]
mod verdict_search;

pub use features::features;
