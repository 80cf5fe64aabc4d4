//! Implements the commands of `cargo xtask`.
//!
//! The package `tests` uses [`engines`] to find the browsers that it drives.

pub mod bench;
pub mod browser;
pub mod checks;
pub mod deep;
pub mod endurance;
pub mod engines;
pub mod image;
pub mod kept;
pub mod package;
mod packages;
pub mod performance;
pub mod server;
mod simulation;
pub mod speed;
pub mod stage;
pub mod static_program;
pub mod tools;
