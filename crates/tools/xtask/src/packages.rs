//! Installs Debian packages, on Debian and on systems that are based on it.

use std::fs;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Result, bail};

use crate::tools::find;
use site::workspace::run;

/// A file that every system with Debian packages has.
const DEBIAN_VERSION: &str = "/etc/debian_version";

/// Installs these packages with `apt-get`.
///
/// # Errors
/// `apt-get` fails; the reason is on standard error.
pub(crate) fn install(packages: &[&str]) -> Result<()> {
    eprintln!("installing {}", packages.join(" and "));
    let apt = |arguments: &[&str]| {
        let mut command = Command::new("apt-get");
        command.args(arguments).env("DEBIAN_FRONTEND", "noninteractive").stdin(Stdio::null()).stdout(Stdio::null());
        run(&mut command, "installing packages")
    };
    apt(&["update", "--quiet"])?;
    apt(&[&["install", "--quiet", "--yes", "--no-install-recommends"], packages].concat())
}

/// Installs a program from the Debian package of the same name, if the program is missing.
///
/// # Errors
/// It is missing and cannot be installed.
pub(crate) fn ensure(program: &str) -> Result<()> {
    ensure_from(program, program)
}

/// Installs a program from this Debian package, if the program is missing.
///
/// # Errors
/// It is missing and cannot be installed.
pub(crate) fn ensure_from(program: &str, package: &str) -> Result<()> {
    if find(program).is_some() {
        return Ok(());
    }
    if !can_install() {
        bail!("`{program}` is missing; install it, on Debian with `sudo apt-get install {package}`");
    }
    install(&[package])
}

/// Reports whether this system uses Debian packages.
pub(crate) fn is_debian() -> bool {
    Path::new(DEBIAN_VERSION).exists()
}

/// Reports whether this system is Ubuntu, or based on it. Its packages of Chromium and Firefox only install snaps.
pub(crate) fn is_ubuntu() -> bool {
    let release = fs::read_to_string("/etc/os-release").unwrap_or_default();
    release.lines().any(|line| line.starts_with("ID") && line.contains("ubuntu"))
}

/// Reports whether this program can install Debian packages. Only root can.
pub(crate) fn can_install() -> bool {
    is_debian() && find("apt-get").is_some() && os::is_root()
}
