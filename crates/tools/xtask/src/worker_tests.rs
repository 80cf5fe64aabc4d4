//! The group `wasm`: `wasm-pack test` runs the node's tests in a Worker of a real browser.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
use site::tools::{WASM_TARGET, ensure_target};
use site::workspace::{Workspace, run};

use crate::engines::Engine;
use crate::tools;

/// Runs the tests.
pub(crate) fn run_all(workspace: &Workspace) -> Result<()> {
    ensure_target(workspace, WASM_TARGET)?;
    Engine::Chromium.ensure(workspace)?;
    let mut command = wasm_pack_test(workspace, &tools::ensure_wasm_tools(workspace)?, &[])?;
    run(command.args(["--profile", "unoptimized"]), "wasm-pack test")
}

/// Returns the command for the tests in a Worker. Cargo gets the arguments that the caller adds.
pub(crate) fn wasm_pack_test(workspace: &Workspace, tools: &[PathBuf], options: &[&str]) -> Result<Command> {
    let path = tools::path_with(tools)?;
    // Some systems look up a program in the PATH of this process, and not in the PATH that the command sets.
    let program = tools
        .iter()
        .map(|folder| folder.join("wasm-pack"))
        .find(|program| program.is_file())
        .unwrap_or_else(|| "wasm-pack".into());
    let mut command = Command::new(program);
    command
        .args(["test", "--headless", "--chrome", "--mode", "no-install"])
        .args(options)
        .arg(Path::new("crates").join("browser").join("worker"));
    command.current_dir(&workspace.root).env("PATH", path);
    Ok(command)
}
