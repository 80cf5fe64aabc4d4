//! Provides what the tests of the group `tools` need besides Rust.

use std::net::TcpListener;

use anyhow::{Context, Result, bail, ensure};
use site::workspace::Workspace;

use crate::{endurance, packages, tools};

/// The reason of a test that needs a program, the program, and its Debian package.
const PROGRAMS: [(&str, &str, &str); 11] = [
    ("needs bash", "bash", "bash"),
    ("needs curl", "curl", "curl"),
    ("needs etcd", "etcd", "etcd-server"),
    ("needs Git", "git", "git"),
    ("needs Go", "go", "golang-go"),
    ("needs kubectl", "kubectl", "kubernetes-client"),
    ("needs OpenSSL", "openssl", "openssl"),
    ("needs rsync", "rsync", "rsync"),
    ("needs script", "script", "bsdutils"),
    ("needs setsid", "setsid", "util-linux"),
    ("needs sqlite3", "sqlite3", "sqlite3"),
];

/// Installs what the tests with this reason need, if it is missing.
///
/// # Errors
/// This machine cannot run these tests. The message says what helps.
pub(crate) fn provide(workspace: &Workspace, reason: &str) -> Result<()> {
    match reason {
        "needs Python" => tools::ensure_python_packages(workspace),
        "needs Go and Python" => provide(workspace, "needs Go").and_then(|()| provide(workspace, "needs Python")),
        "needs GNU tar" => packages::ensure("tar").and_then(|()| packages::ensure("gzip")),
        "needs IPv6" => TcpListener::bind("[::1]:0").map(drop).context("this machine has no IPv6"),
        "needs root" => {
            ensure!(endurance::can_mount(workspace), "be root on Linux, with the right to mount disks");
            packages::ensure_from("ip", "iproute2")
        }
        _ => match PROGRAMS.iter().find(|(known, ..)| *known == reason) {
            Some((_, program, package)) => packages::ensure_from(program, package),
            None => bail!("add this reason to {}", file!()),
        },
    }
}
