//! `cargo xtask foreign`: checks the readers against real files of other Rafts, which may not be in this repository.

use std::path::Path;

use anyhow::{Context, Result};
use site::workspace::{Workspace, run};

/// Runs the tests in `crates/own-raft/readers/tests/all/folder.rs` on a folder.
///
/// # Errors
/// The folder is missing, or a file of it is not read as expected.
pub fn check(workspace: &Workspace, folder: &Path) -> Result<()> {
    let folder = folder.canonicalize().with_context(|| format!("{} cannot be read", folder.display()))?;
    let mut tests = workspace.cargo(&["test", "--package", "readers", "--test", "all", "--"]);
    tests.args(["folder::", "--ignored", "--nocapture", "--test-threads=1"]);
    run(tests.env("FTQUEUE_FOREIGN", folder), "the check of the folder")
}
