//! Runs server processes under load and faults. An ignored test of the package `ftq` drives them.

use std::env::consts::ARCH;
use std::fs;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result};
use site::workspace::{Workspace, run};

use crate::packages;

/// The name of the test.
pub const TEST: &str = "endurance::servers";

/// Compiles the test, runs five nodes for so many minutes, and prints the result. The seed determines the faults; without one, the test takes a new one.
///
/// # Errors
/// The machine lacks libfaketime, or a check fails.
pub fn servers(workspace: &Workspace, minutes: u32, seed: Option<u64>) -> Result<()> {
    if faketime().is_none() && packages::can_install() {
        packages::install(&["libfaketime"])?;
    }
    let library = faketime().context("clocks cannot be moved: install the package libfaketime")?;
    // With all packages, cargo uses what it has compiled for `cargo test`.
    let mut command = workspace.cargo(&["test", "--quiet", "--test", "all", "--"]);
    command
        .args(["--ignored", "--nocapture", "--exact", TEST])
        .env("FTQUEUE_FAKETIME", library)
        .env("FTQUEUE_MINUTES", minutes.to_string())
        .envs(seed.map(|seed| ("FTQUEUE_SEED", seed.to_string())));
    run(&mut command, "the endurance test of servers")
}

/// Returns what a person must do before the test can run on this machine, if anything.
pub fn to_prepare(workspace: &Workspace) -> Option<&'static str> {
    if !can_mount(workspace) {
        return Some("be root on Linux, because the test mounts small disks");
    }
    (faketime().is_none() && !packages::can_install()).then_some("install the package libfaketime")
}

/// Reports whether this process may mount a disk.
pub(crate) fn can_mount(workspace: &Workspace) -> bool {
    let folder = workspace.target.join("small-disk");
    let succeeds = |command: &mut Command| command.arg(&folder).output().is_ok_and(|output| output.status.success());
    fs::create_dir_all(&folder).is_ok()
        && succeeds(Command::new("mount").args(["-t", "tmpfs", "-o", "size=4k", "tmpfs"]))
        && succeeds(&mut Command::new("umount"))
}

/// Returns the library that moves the clock of a process, in its variant for programs with threads.
fn faketime() -> Option<PathBuf> {
    let folders = [&format!("/usr/lib/{ARCH}-linux-gnu"), "/usr/lib64", "/usr/lib", "/usr/local/lib"];
    let files = folders.map(|folder| PathBuf::from(folder).join("faketime/libfaketimeMT.so.1"));
    files.into_iter().find(|file| file.is_file())
}
