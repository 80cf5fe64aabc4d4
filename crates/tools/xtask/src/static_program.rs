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
    /// Optimized, with all commands and all kinds of keys for TLS.
    Release,
    /// For tests: not optimized, and without `ftq evaluate` and aws-lc. This takes a third of the time.
    Tests,
}

impl Program {
    fn profile(self) -> &'static str {
        match self {
            Program::Release => "release",
            Program::Tests => "unoptimized",
        }
    }
}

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
    let features = match program {
        Program::Release => "page,evaluate,aws-lc",
        Program::Tests => "page",
    };
    let mut build = workspace.cargo(&["build", "--package", "ftq", "--bin", "ftq", "--target", &target]);
    build
        .args(["--no-default-features", "--features", features])
        .args(["--profile", program.profile()])
        .env("FTQUEUE_SITE", site);
    run(&mut build, "compiling ftq")?;
    Ok(path(workspace, program))
}

/// Returns the path that [`compile`] writes the program to.
fn path(workspace: &Workspace, program: Program) -> PathBuf {
    workspace.target.join(target()).join(program.profile()).join("ftq")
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
