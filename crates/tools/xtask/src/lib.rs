//! Implements the commands of `cargo xtask`.
//!
//! The package `tests` uses [`engines`] to find the browsers that it drives, and [`server`] to serve the site.

pub mod bench;
pub mod browser;
pub mod changes;
pub mod checks;
pub mod endurance;
pub mod engines;
pub mod fixtures;
pub mod foreign;
pub mod fuzz_and_mutants;
pub mod group;
pub mod image;
mod lint;
mod native_tests;
mod needs;
pub mod package;
mod packages;
pub mod page_tests;
pub mod performance;
pub mod progress;
pub mod server;
mod simulation;
pub mod spec;
pub mod speed;
pub mod stage;
pub mod static_program;
pub mod test_list;
pub mod tools;
pub mod trunk;
mod worker_tests;
