//! Builds the Debian package, and checks it with lintian.

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::Result;
use site::files::{self, copy, write};
use site::licences::THIRD_PARTY;
use site::workspace::{output, run};

use super::{Origin, VERSION, pack};
use crate::packages;

/// The findings of lintian that are intended.
const INTENDED: &str = "# The program runs on any Linux, so it contains its libraries.
ftq: statically-linked-binary
ftq: embedded-library
";

/// Builds the package from the tree of the archive, and returns its path in `folder`.
///
/// A package is an `ar` archive with the version of the format, the description and the files: see deb(5).
pub(super) fn make(tree: &Path, origin: &Origin, folder: &Path) -> Result<PathBuf> {
    let parts = folder.join("debian");
    let (control, data) = (parts.join("control"), parts.join("data"));
    lay_out(tree, origin, &data.join("usr"))?;
    let paths = files::list(&data)?;
    let mut bytes = 0;
    for path in &paths {
        bytes += fs::metadata(data.join(path))?.len();
    }
    let description = format!(
        "Package: ftq\nVersion: {VERSION}\nArchitecture: {}\nMaintainer: {}\nInstalled-Size: {}\nSection: education\nPriority: optional\n\
         Description: real Raft cluster that you can crash, watch and rewind\n \
         The command \"ftq open\" shows five nodes in the browser, \"ftq cluster\" runs\n \
         them as servers, and \"ftq fuzz\" simulates them under every fault.\n",
        architecture(),
        origin.maintainer,
        bytes.div_ceil(1024),
    );
    fs::create_dir_all(&control)?;
    write(&control.join("control"), &description)?;
    let sums = output(Command::new("md5sum").args(&paths).current_dir(&data))?;
    write(&control.join("md5sums"), &sums)?;
    write(&parts.join("debian-binary"), "2.0\n")?;
    pack(&control, &[".".into()], origin, &parts.join("control.tar.gz"))?;
    pack(&data, &[".".into()], origin, &parts.join("data.tar.gz"))?;
    let package = folder.join(format!("ftq_{VERSION}_{}.deb", architecture()));
    let mut ar = Command::new("ar");
    ar.arg("rcD").arg(&package).args(["debian-binary", "control.tar.gz", "data.tar.gz"]);
    run(ar.current_dir(&parts), "packing with ar")?;
    files::remove(&parts)?;
    Ok(package)
}

/// Copies the tree of the archive to `usr`, with the changes that Debian's policy demands.
fn lay_out(tree: &Path, origin: &Origin, usr: &Path) -> Result<()> {
    for path in files::list(tree)? {
        // Debian's zsh reads completions from another folder.
        let there = path.to_string_lossy().replace("zsh/site-functions", "zsh/vendor-completions");
        copy(&tree.join(&path), &usr.join(there))?;
    }
    let doc = usr.join("share/doc/ftq");
    let copyright = format!(
        "FTQueue is under the MIT licence or the Apache License 2.0, at your option.\n\
         The text of the Apache License is in /usr/share/common-licenses/Apache-2.0.\n\
         The licences of the libraries in ftq are in /usr/share/doc/ftq/{THIRD_PARTY}.\n\n{}",
        files::read(&doc.join("LICENSE-MIT"))?
    );
    write(&doc.join("copyright"), &copyright)?;
    let date = format!("--date=@{}", origin.seconds);
    let changelog = format!(
        "ftq ({VERSION}) unstable; urgency=medium\n\n  * Release {VERSION}. The Git history lists the changes.\n\n -- {}  {}",
        origin.maintainer,
        output(Command::new("date").args(["--utc", "--rfc-email", &date]))?
    );
    write(&doc.join("changelog"), &changelog)?;
    let mut gzip = Command::new("gzip");
    gzip.args(["--best", "--no-name", "share/doc/ftq/changelog", "share/man/man1/ftq.1"]);
    run(gzip.current_dir(usr), "compressing the manual page")?;
    let overrides = usr.join("share/lintian/overrides");
    fs::create_dir_all(&overrides)?;
    write(&overrides.join("ftq"), INTENDED)
}

/// Checks the package with lintian. Skips the check, with a message, if lintian is missing and cannot be installed.
///
/// # Errors
/// Lintian reports an error.
pub(super) fn check(package: &Path) -> Result<()> {
    if let Err(error) = packages::ensure("lintian") {
        println!("skipping the check of the Debian package: {error:#}");
        return Ok(());
    }
    let mut lintian = Command::new("lintian");
    run(lintian.args(["--allow-root", "--fail-on", "error"]).arg(package), "lintian")
}

/// Returns Debian's name for this machine's processor.
fn architecture() -> &'static str {
    match env::consts::ARCH {
        "x86_64" => "amd64",
        "aarch64" => "arm64",
        other => other,
    }
}
