//! The page of FTQueue. It starts one Web Worker for each node, sends them what a person does, and draws what they
//! report.
//!
//! The page decides nothing about Raft, and it shows nothing that a node has not reported. It exchanges typed messages
//! with the Workers, encoded as bytes: no command is text, and nobody sends HTML.
//!
//! Imports go one way, `start → views → shell → model → state`:
//!
//! - [`start`](self) opens the page. It is the only file that knows all others.
//! - `views` read the model, and send it commands.
//! - `shell` passes on the browser's events, and carries out the model's effects on Workers, storage, clipboard and address.
//! - [`model`] is the state machine that decides everything. It needs no browser, so a native test runs the same code.
//! - [`state`] has the values and plain functions that these use.
//!
//! A feature has the same name in each layer.
//!
//! Every visitor downloads this crate, so it is written for size. `cargo xtask dist` prints its weight.

// The component macro declares everything that it writes `pub`, whatever the component itself declares.
#![cfg_attr(target_arch = "wasm32", allow(unreachable_pub))]

pub mod model;
pub mod state;

#[cfg(target_arch = "wasm32")]
mod shell;
#[cfg(target_arch = "wasm32")]
mod start;
#[cfg(target_arch = "wasm32")]
mod views;
