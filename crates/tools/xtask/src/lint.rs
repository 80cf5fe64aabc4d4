//! The group `lint`.

use std::process::Command;
use std::{env, fs};

use anyhow::{Error, Result, ensure};
use site::compile::{Profile, shared_target};
use site::tools::{WASM_TARGET, ensure_target};
use site::workspace::{Workspace, run};

use crate::tools;

/// The folders whose files have the macro `view!`.
const VIEWS: [&str; 2] = ["crates/browser/views", "crates/features"];

/// Checks that the sources are formatted.
pub(crate) fn formatting(workspace: &Workspace) -> Result<()> {
    run(&mut workspace.cargo(&["fmt", "--all", "--check"]), "`cargo fmt --check` (run `cargo fmt --all`)")?;
    let leptosfmt = tools::ensure_leptosfmt(workspace)?;
    let name = format!("`leptosfmt --check` (run `{} {}`)", leptosfmt.display(), VIEWS.join(" "));
    run(Command::new(&leptosfmt).args(["--check", "--quiet"]).args(VIEWS).current_dir(&workspace.root), &name)
}

/// Runs clippy on all native code, with its tests and examples.
pub(crate) fn native(workspace: &Workspace) -> Result<()> {
    // `--all-targets` leaves out a target with `test = false`.
    for targets in [&["--all-targets"][..], &["--test", "page"]] {
        deny_warnings(workspace.cargo(&["clippy"]).args(targets))?;
    }
    Ok(())
}

/// Runs clippy on the code that only a browser has: the views, the hosts, and the tests in a Worker.
pub(crate) fn wasm(workspace: &Workspace) -> Result<()> {
    ensure_target(workspace, WASM_TARGET)?;
    // Only the site for visitors splits its modules.
    ["", "page/split,recorder-worker/split"].into_iter().try_for_each(|features| wasm_with(workspace, features))
}

fn wasm_with(workspace: &Workspace, features: &str) -> Result<()> {
    let mut clippy = workspace.cargo(&["clippy", "--target", WASM_TARGET, "--lib", "--test", "browser"]);
    for package in ["page", "recorder-worker", "viewer", "worker"] {
        clippy.args(["--package", package]);
    }
    clippy.args(["--features", features]);
    // The site of the journeys has this profile and folder, so cargo compiles the macros once for both.
    clippy.args(["--profile", Profile::Installed.name()]);
    deny_warnings(clippy.env("CARGO_TARGET_DIR", shared_target(workspace)))
}

fn deny_warnings(clippy: &mut Command) -> Result<()> {
    run(clippy.args(["--keep-going", "--", "--deny", "warnings"]), "clippy")
}

/// Checks the links and the markup in comments.
pub(crate) fn comments(workspace: &Workspace) -> Result<()> {
    // With an example, dependencies have the features of the tests, and clippy has already checked them.
    let mut doc = workspace.cargo(&["doc", "--no-deps", "--keep-going", "--lib", "--examples"]);
    run(doc.env("RUSTDOCFLAGS", "--deny warnings"), "rustdoc")
}

/// Checks the workflows of GitHub.
pub(crate) fn workflows(workspace: &Workspace) -> Result<()> {
    let actionlint = match tools::actionlint(workspace) {
        Ok(actionlint) => actionlint,
        Err(remedy) => return skip("the check of the workflows", &remedy),
    };
    // Without names, actionlint would look for the folder `.git`, which a copy of the sources lacks.
    let folder = workspace.root.join(".github").join("workflows");
    let workflows = site::files::list(&folder)?;
    run(Command::new(actionlint).args(workflows).current_dir(folder), "actionlint")
}

/// Checks the types of the scripts that `scripts/tsconfig.json` lists.
pub(crate) fn scripts(workspace: &Workspace) -> Result<()> {
    let mut checker = match tools::typescript(workspace) {
        Ok(checker) => checker,
        Err(remedy) => return skip("the check of the scripts", &remedy),
    };
    let folder = workspace.root.join("crates/tools/xtask/scripts");
    run(checker.arg("--project").arg(folder), "TypeScript")
}

/// Skips a check whose tool is missing, except in CI, where nobody would notice.
fn skip(check: &str, remedy: &Error) -> Result<()> {
    ensure!(env::var_os("CI").is_none(), "CI must run {check}; {remedy}");
    println!("skipping {check}; to run it, {remedy}");
    Ok(())
}

/// Checks that `ftqueue-raft` can be published.
pub(crate) fn library(workspace: &Workspace) -> Result<()> {
    // A package has only the files of its own folder, and not every checkout keeps symbolic links.
    for name in ["LICENSE-APACHE", "LICENSE-MIT"] {
        let text = |folder| fs::read(workspace.root.join(folder).join(name));
        ensure!(text("crates/raft-core")? == text(".")?, "copy {name} to crates/raft-core");
    }
    let mut package = workspace.cargo(&["package", "--package", "ftqueue-raft", "--allow-dirty"]);
    // Cargo's folder `package` is also that of `cargo xtask package`.
    package.arg("--target-dir").arg(workspace.target.join("library"));
    run(&mut package, "cargo package")
}
