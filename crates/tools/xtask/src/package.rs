//! Builds the packages for machines without Rust: an archive for any Linux, a Debian package, a zip file of the site, and the site as one file.
//!
//! The first two have the same tree (`bin`, `share`). The archive is unpacked into `~/.local` or `/usr/local`; the package into `/usr`.

mod debian;
pub(crate) mod licences;

use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::UNIX_EPOCH;

use anyhow::{Context, Result, bail};
use site::files::{self, copy, write};
use site::licences::THIRD_PARTY;
use site::workspace::{Workspace, output, run};

use crate::packages;

/// Where the packages go, in the target folder.
const FOLDER: &str = "package";
/// Files that `ftq` itself prints: the arguments, and the path below `share`.
const PRINTED: [(&[&str], &str); 4] = [
    (&["man"], "man/man1/ftq.1"),
    (&["completions", "bash"], "bash-completion/completions/ftq"),
    (&["completions", "zsh"], "zsh/site-functions/_ftq"),
    (&["completions", "fish"], "fish/vendor_completions.d/ftq.fish"),
];
/// The folder of the licences.
const DOC: &str = "share/doc/ftq";
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The paths of the packages.
#[derive(Clone, Debug)]
pub struct Packages {
    /// `ftq-VERSION-PROCESSOR-linux.tar.gz`.
    pub archive: PathBuf,
    /// `ftq_VERSION_PROCESSOR.deb`.
    pub debian: PathBuf,
    /// `ftq-VERSION-site.zip`.
    pub site: PathBuf,
    /// `ftqueue.html`.
    pub page: PathBuf,
}

/// The maintainer and the time of the packages.
struct Origin {
    /// A name and an email address.
    maintainer: String,
    /// The time of all files, in seconds since 1970.
    seconds: u64,
}

impl Origin {
    /// Takes the time and the address from the current commit, so the same commit always gives the same packages.
    /// `DEBEMAIL` names another address.
    fn of(workspace: &Workspace) -> Origin {
        let of_commit = |format: &str| {
            let mut git = Command::new("git");
            git.args(["log", "-1", format]).current_dir(&workspace.root);
            output(&mut git).ok().map(|line| line.trim().to_owned())
        };
        let address = env::var("DEBEMAIL").ok().or_else(|| of_commit("--format=%ae"));
        let address = address.unwrap_or_else(|| "nobody@ftqueue.invalid".to_owned());
        let seconds = of_commit("--format=%ct").and_then(|seconds| seconds.parse().ok());
        Origin {
            maintainer: format!("The FTQueue authors <{address}>"),
            seconds: seconds.unwrap_or_else(|| UNIX_EPOCH.elapsed().unwrap_or_default().as_secs()),
        }
    }
}

/// Builds the packages around a static `program`, which contains the page in the folder `site`.
///
/// # Errors
/// A crate's licence is not allowed, or a tool fails.
pub fn make(workspace: &Workspace, program: &Path, site: &Path) -> Result<Packages> {
    packages::ensure("zip")?;
    licences::check(workspace)?;
    let folder = workspace.target.join(FOLDER);
    files::remove(&folder)?;
    let origin = Origin::of(workspace);
    let tree = folder.join(format!("ftq-{VERSION}-{}-linux", env::consts::ARCH));
    copy(program, &tree.join("bin/ftq"))?;
    // Debian demands this. A panic names its file and line without the symbols.
    let mut strip = Command::new("strip");
    strip.arg("--remove-section=.comment").arg(tree.join("bin/ftq"));
    run(&mut strip, "removing the symbols of ftq")?;
    for (arguments, path) in PRINTED {
        let path = tree.join("share").join(path);
        fs::create_dir_all(path.parent().unwrap_or(&tree))?;
        write(&path, &output(Command::new(program).args(arguments))?)?;
    }
    licences::write(workspace, &tree.join(DOC))?;
    let page = folder.join(site::saved::FILE);
    copy(&site.join(site::saved::FILE), &page)?;
    Ok(Packages {
        page,
        archive: archive(&tree, &origin)?,
        debian: debian::make(&tree, &origin, &folder)?,
        site: zip_site(site, &folder)?,
    })
}

/// Packs the site into a zip file in `folder`, and returns the file's path.
fn zip_site(site: &Path, folder: &Path) -> Result<PathBuf> {
    let name = format!("ftq-{VERSION}-site");
    let tree = folder.join(&name);
    site::layout::publish(site, &tree)?;
    let zipped = tree.with_added_extension("zip");
    let mut zip = Command::new("zip");
    // `-X` leaves out the owners of the files.
    zip.args(["--quiet", "--recurse-paths", "-X"]).arg(&zipped).arg(&name);
    run(zip.current_dir(folder), "packing with zip")?;
    files::remove(&tree)?;
    Ok(zipped)
}

/// Packs the folder `tree` into an archive beside it, and returns the archive's path.
fn archive(tree: &Path, origin: &Origin) -> Result<PathBuf> {
    let (folder, name) = tree.parent().zip(tree.file_name()).context("the tree has no name")?;
    // The archive lists no folders. Otherwise, tar would set the modes of the user's existing folders, such as `~/.local/share`.
    let paths: Vec<_> = files::list(tree)?.iter().map(|path| Path::new(name).join(path)).collect();
    let archive = tree.with_added_extension("tar.gz");
    pack(folder, &paths, origin, &archive)?;
    Ok(archive)
}

/// Packs these paths of `folder`. The archive does not depend on who packs it, or when.
fn pack(folder: &Path, paths: &[PathBuf], origin: &Origin, archive: &Path) -> Result<()> {
    let mut tar = Command::new("tar");
    tar.args(["--owner=0", "--group=0", "--numeric-owner", "--mode=u=rwX,go=rX", "--sort=name"])
        .arg(format!("--mtime=@{}", origin.seconds))
        .args(["--gzip", "--create", "--file"])
        .arg(archive)
        .arg("--directory")
        .arg(folder);
    run(tar.args(paths), "packing with GNU tar")
}

/// Unpacks the archive into an empty folder, and checks the packages.
///
/// # Errors
/// A package cannot be unpacked, the two contain different programs, a file or licence is missing, or lintian reports an error.
pub fn check(packages: &Packages, into: &Path) -> Result<()> {
    files::remove(into)?;
    fs::create_dir_all(into)?;
    let mut tar = Command::new("tar");
    tar.args(["--strip-components=1", "--extract", "--file"]).arg(&packages.archive);
    run(tar.arg("--directory").arg(into), "unpacking the archive")?;
    let debian = into.join("debian");
    fs::create_dir_all(&debian)?;
    let mut ar = Command::new("ar");
    run(ar.arg("x").arg(&packages.debian).current_dir(&debian), "unpacking the Debian package")?;
    let mut tar = Command::new("tar");
    run(tar.args(["--extract", "--file", "data.tar.gz"]).current_dir(&debian), "unpacking the package's files")?;
    let third_party = Path::new(DOC).join(THIRD_PARTY);
    for path in [Path::new("bin/ftq"), &third_party] {
        if fs::read(debian.join("usr").join(path))? != fs::read(into.join(path))? {
            bail!("{} differs between the Debian package and the archive", path.display());
        }
    }
    check_notices(&files::read(&into.join(&third_party))?)?;
    let zipped = output(Command::new("zip").arg("--show-files").arg(&packages.site))?;
    for file in ["index.html", site::saved::FILE, &format!("licenses/{THIRD_PARTY}")] {
        if !zipped.contains(&format!("-site/{file}\n")) {
            bail!("the zip file of the site has no {file}");
        }
    }
    debian::check(&packages.debian)
}

fn check_notices(notices: &str) -> Result<()> {
    // One of each kind: a crate of the program, of the page and of the recorder, two C libraries and a font.
    for library in ["\nrustls ", "\nleptos ", "\nfastcdc ", "\nmusl", "(LICENSE-BoringSSL)", "Bitstream Vera"] {
        if !notices.contains(library) {
            bail!("{THIRD_PARTY} does not name {}", library.trim());
        }
    }
    Ok(())
}

/// Installs `ftq` into an empty folder with the README's `cargo install` command.
///
/// # Errors
/// It does not compile, or a second installation compiles it again.
pub fn install(workspace: &Workspace, into: &Path) -> Result<()> {
    files::remove(into)?;
    let command = command_in(workspace, "README.md", "cargo install")?;
    let arguments: Vec<_> = command.split_whitespace().skip(1).collect();
    let mut cargo = workspace.cargo(&arguments);
    cargo.env("CARGO_INSTALL_ROOT", into);
    let program = workspace.target.join("release").join("ftq");
    let mut install = || {
        run(&mut cargo, "`cargo install`")?;
        anyhow::Ok(fs::metadata(&program)?.modified()?)
    };
    if install()? != install()? {
        bail!(
            "a second build compiled `ftq` again: its build script watches a path that is missing, or that the build writes"
        );
    }
    Ok(())
}

/// Returns the first line of a document that begins with these words, without its comment.
fn command_in(workspace: &Workspace, document: &str, beginning: &str) -> Result<String> {
    let text = files::read(&workspace.root.join(document))?;
    let line = text.lines().find(|line| line.starts_with(beginning));
    let line = line.with_context(|| format!("{document} has no command that begins with `{beginning}`"))?;
    Ok(line.split('#').next().unwrap_or(line).trim().to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_install_command_of_the_readme_names_the_package_in_this_clone() {
        let workspace = Workspace::find().unwrap();
        let command = command_in(&workspace, "README.md", "cargo install").unwrap();
        let folder = command.strip_prefix("cargo install --locked --path ").expect(&command);
        let manifest = files::read(&workspace.root.join(folder).join("Cargo.toml")).unwrap();
        assert!(manifest.starts_with("[package]\nname = \"ftq\"\n"), "{manifest}");
    }

    #[cfg(target_os = "linux")]
    #[test]
    #[ignore = "needs GNU tar: cargo xtask test --only tools"]
    fn the_tar_command_of_the_manual_keeps_the_modes_of_existing_folders() {
        use std::os::unix::fs::PermissionsExt;

        let workspace = Workspace::find().unwrap();
        let command = command_in(&workspace, "docs/reference/command-line.md", "mkdir -p ~/.local && tar").unwrap();
        let folder = workspace.target.join("tmp").join("archive");
        files::remove(&folder).unwrap();
        let tree = folder.join(format!("ftq-{VERSION}-x86_64-linux"));
        for path in ["bin/ftq", "share/man/man1/ftq.1"] {
            copy(&workspace.root.join("README.md"), &tree.join(path)).unwrap();
        }
        archive(&tree, &Origin::of(&workspace)).unwrap();

        let (new_home, used_home) = (folder.join("new"), folder.join("used"));
        let private = [".local", ".local/bin", ".local/share"].map(|path| used_home.join(path));
        for path in &private {
            fs::create_dir_all(path).unwrap();
            fs::set_permissions(path, fs::Permissions::from_mode(0o700)).unwrap();
        }
        for home in [new_home, used_home] {
            let mut shell = Command::new("sh");
            output(shell.args(["-c", &command]).env("HOME", &home).current_dir(&folder)).unwrap();
            assert!(home.join(".local/bin/ftq").is_file());
            assert!(home.join(".local/share/man/man1/ftq.1").is_file());
        }
        for path in &private {
            assert_eq!(fs::metadata(path).unwrap().permissions().mode() & 0o777, 0o700, "{}", path.display());
        }
    }
}
