//! Adds compilation targets to the toolchain.

use std::fs::{self, File};
use std::path::Path;
use std::process::Command;

use anyhow::{Context, Result, bail};

use crate::workspace::Workspace;

/// The target of the page and its Workers.
pub const WASM_TARGET: &str = "wasm32-unknown-unknown";

/// Adds a target to the toolchain if it is missing.
///
/// # Errors
/// It cannot be added; the message says how to add it.
pub fn ensure_target(workspace: &Workspace, target: &str) -> Result<()> {
    // Several commands can start at once. Two runs of rustup spoil each other's download, and a half-added target looks present.
    let lock = workspace.target.join("rustup.lock");
    let _turn = fs::create_dir_all(&workspace.target)
        .and_then(|()| File::create(&lock))
        .and_then(|file| file.lock().map(|()| file))
        .with_context(|| format!("{} cannot be locked", lock.display()))?;
    let output = Command::new("rustc")
        .args(["--print", "target-libdir", "--target", target])
        .current_dir(&workspace.root)
        .output()
        .context("rustc cannot be started; install Rust from https://rustup.rs")?;
    let folder = String::from_utf8_lossy(&output.stdout);
    if output.status.success() && Path::new(folder.trim()).is_dir() {
        return Ok(());
    }
    eprintln!("adding the target {target} to the toolchain");
    let mut rustup = Command::new("rustup");
    rustup.args(["target", "add", target]).current_dir(&workspace.root);
    if rustup.status().is_ok_and(|status| status.success()) {
        return Ok(());
    }
    bail!(
        "the standard library for {target} is missing; run `rustup target add {target}`, or install your \
         distribution's package of it"
    )
}
