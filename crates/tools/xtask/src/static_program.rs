//! Compiles `ftq` as a static program, which runs on any Linux with the same kind of processor and needs no libraries.

use std::env;
use std::path::{Path, PathBuf};

use anyhow::{Result, bail};
use site::tools::ensure_target;
use site::workspace::{Workspace, run};

use crate::packages;
use crate::tools::find;

/// How the program is compiled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Program {
    /// Optimized, with all commands.
    Release,
    /// For tests: not optimized, and without `ftq evaluate`. This takes a third of the time.
    Tests,
}

/// The workspace optimizes these crates even for tests, because native tests simulate hours. Tests of the static program do not need that.
const NOT_OPTIMIZED: [&str; 15] = [
    "raft-core",
    "ftqueue",
    "netem",
    "cluster",
    "commands",
    "trace",
    "sim",
    "timeline",
    "recorder",
    "explore",
    "given-logs",
    "lessons",
    "translation",
    "observed",
    "foreign",
];

/// Returns what a person has to install before the program can be compiled. Returns `None` if nothing is missing, or if [`compile`] can install it.
pub fn to_install() -> Option<String> {
    (!has_musl() && !packages::can_install()).then(how_to_get_musl)
}

/// Compiles the program with the page of the folder `site` inside, and returns its path.
///
/// # Errors
/// It does not compile, or musl's compiler is missing.
pub fn compile(workspace: &Workspace, program: Program, site: &Path) -> Result<PathBuf> {
    let target = target();
    ensure_target(workspace, &target)?;
    if !has_musl() {
        if !packages::can_install() {
            bail!("the C compiler of musl is missing; {}", how_to_get_musl());
        }
        packages::install(&["musl-tools"])?;
    }
    let mut build = workspace.cargo(&["build", "--package", "ftq", "--bin", "ftq", "--target", &target]);
    build
        .args(["--no-default-features", "--features"])
        .env("FTQUEUE_SITE", site);
    let folder = match program {
        Program::Release => {
            build.args(["page,evaluate", "--release"]);
            "release"
        }
        Program::Tests => {
            build.args(["page", "--config", "profile.dev.debug=false"]);
            for package in NOT_OPTIMIZED {
                build.arg("--config");
                build.arg(format!("profile.dev.package.{package}.opt-level=0"));
            }
            "debug"
        }
    };
    run(&mut build, "compiling ftq")?;
    Ok(workspace.target.join(&target).join(folder).join("ftq"))
}

/// Returns the compiler's name for the platform of the program.
pub(crate) fn target() -> String {
    format!("{}-unknown-linux-musl", env::consts::ARCH)
}

fn has_musl() -> bool {
    find("musl-gcc").is_some()
}

fn how_to_get_musl() -> String {
    if packages::is_debian() {
        "run `sudo apt-get install musl-tools`".to_owned()
    } else {
        "install musl, with its compiler musl-gcc".to_owned()
    }
}
