//! The page of FTQueue: puts the kernel and the [`features`] together.
//!
//! The page starts one Web Worker for each node, sends them what a person does, and draws what they report. It decides
//! nothing about Raft, and it shows nothing that a node has not reported.
//!
//! | crate | job |
//! |---|---|
//! | `views` | read the model, and send it commands |
//! | `shell` | passes on the browser's events, and carries out the model's effects |
//! | `model` | the state machine that decides everything. It needs no browser, so the tests of this crate run it natively |
//!
//! Every visitor downloads these crates, so they are written for size. `cargo xtask dist` prints their weight.

pub mod features;
#[cfg(target_arch = "wasm32")]
mod lazy_views;
#[cfg(target_arch = "wasm32")]
mod start;
