//! Chooses the tests that run in Chromium's headless shell.
//!
//! The shell has the same engine as the browser, but no window and no tab strip. So it needs far less processor time. It never hides,
//! freezes or discards a page. Tests about that, about several tabs, about quotas and failures of the storage, and all benchmarks
//! use the whole browser.

use std::path::PathBuf;

use xtask::engines::Engine;

/// The files of `tests/page` whose tests need only a page that is shown.
const FILES: &[&str] = &[
    "accessible",
    "controls",
    "cut",
    "deleting",
    "edits",
    "elections",
    "explanations",
    "extensions",
    "fitting",
    "geometry",
    "german",
    "history",
    "input",
    "keys",
    "lazy_loading",
    "learning",
    "long",
    "losses",
    "manual",
    "members",
    "messages",
    "opening",
    "own_raft",
    "panel_sizes",
    "policy",
    "promises",
    "released",
    "reload",
    "rollback",
    "rules",
    "saving",
    "searches",
    "servers",
    "simple_layout",
    "slow_motion",
    "small_screens",
    "tab_order",
    "teaching",
    "time",
    "translated",
    "typed_logs",
    "typing",
    "what_if",
    "why",
    "words",
];

/// Returns the shell, if the running test may use it and this machine has it.
pub(crate) fn for_this_test() -> Option<PathBuf> {
    // Rust's test harness names each thread after its test.
    let thread = std::thread::current();
    let (file, _) = thread.name()?.split_once("::")?;
    Engine::of_environment().shell().filter(|_| FILES.contains(&file))
}
