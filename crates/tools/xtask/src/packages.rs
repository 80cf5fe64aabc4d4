//! Installs Debian packages, on Debian and on systems that are based on it.

use std::fs::File;
use std::path::Path;
use std::process::{Command, Stdio};

use anyhow::{Result, bail};

use crate::tools::find;
use site::workspace::run;

/// A file that every system with Debian packages has. It also serves as a lock.
const DEBIAN_VERSION: &str = "/etc/debian_version";

/// Installs these packages with `apt-get`.
///
/// # Errors
/// `apt-get` fails; the reason is on standard error.
pub(crate) fn install(packages: &[&str]) -> Result<()> {
    // Several threads and jobs install packages, and `apt-get` fails if it already runs.
    let turn = File::open(DEBIAN_VERSION)?;
    turn.lock()?;
    eprintln!("installing {}", packages.join(" and "));
    let apt = |arguments: &[&str]| {
        let mut command = Command::new("apt-get");
        command
            .args(arguments)
            .env("DEBIAN_FRONTEND", "noninteractive")
            .stdin(Stdio::null())
            .stdout(Stdio::null());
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
    if find(program).is_some() {
        return Ok(());
    }
    if !can_install() {
        bail!("`{program}` is missing; install your system's package {program}");
    }
    install(&[program])
}

/// Installs etcd, whose logs a test reads, and Go, in which a test runs an emitter. Without them, these tests say that they skip.
pub(crate) fn add_etcd_and_go() {
    let programs = [("etcd", "etcd-server"), ("go", "golang-go")].into_iter();
    let missing: Vec<&str> = programs
        .filter(|(program, _)| find(program).is_none())
        .map(|(_, package)| package)
        .collect();
    if !missing.is_empty()
        && can_install()
        && let Err(error) = install(&missing)
    {
        eprintln!("{error:#}");
    }
}

/// Reports whether this system uses Debian packages.
pub(crate) fn is_debian() -> bool {
    Path::new(DEBIAN_VERSION).exists()
}

/// Reports whether this program can install Debian packages. Only root can.
pub(crate) fn can_install() -> bool {
    is_debian() && find("apt-get").is_some() && os::is_root()
}
