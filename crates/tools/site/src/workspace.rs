//! Finds the workspace and calls cargo in it.

use std::ffi::OsString;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result, bail};

/// The repository's root, and the folder that cargo builds into.
#[derive(Clone, Debug)]
pub struct Workspace {
    /// The folder of the workspace's `Cargo.toml`.
    pub root: PathBuf,
    /// Cargo's target folder, wherever the configuration has put it.
    pub target: PathBuf,
    /// How [`Workspace::program`] gets a program.
    pub programs: Programs,
}

/// How the workspace's own programs are compiled.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Programs {
    /// Each with only the features that it needs, which is the quickest way to one program.
    Alone,
    /// With the features that the whole workspace needs, so that the tests compile nothing again.
    AsForTests,
}

/// Folders under `crates` that neither the recorder nor a node is compiled from. Nor are they from one of [`ONLY_DRAWN`].
const NOT_IN_NODES: [&str; 10] = [
    "browser/model",
    "browser/page",
    "browser/shell",
    "browser/story",
    "cli",
    "own-raft/readers",
    "own-raft/tester",
    "own-raft/viewer",
    "servers",
    "tools",
];

/// The names of the folders that only draw, in the kernel and in each feature.
const ONLY_DRAWN: [&str; 2] = ["styles", "views"];

impl Workspace {
    /// Asks cargo for the workspace that this program belongs to.
    ///
    /// # Errors
    /// Cargo cannot be started, or finds no workspace.
    pub fn find() -> Result<Workspace> {
        // Several clones may share a target folder, so the folder of the running cargo has priority over the one that this program was compiled in.
        let here = std::env::var_os("CARGO_MANIFEST_DIR")
            .map_or_else(|| PathBuf::from(env!("CARGO_MANIFEST_DIR")), PathBuf::from);
        let output = Command::new(cargo_program())
            .args(["metadata", "--format-version=1", "--no-deps"])
            .current_dir(&here)
            .output()
            .context("cargo cannot be started; run this as `cargo xtask …`")?;
        if !output.status.success() {
            bail!("`cargo metadata` failed:\n{}", String::from_utf8_lossy(&output.stderr));
        }
        let metadata: serde_json::Value =
            serde_json::from_slice(&output.stdout).context("`cargo metadata` printed no JSON")?;
        let folder = |key: &str| {
            metadata[key].as_str().map(PathBuf::from).with_context(|| format!("`cargo metadata` has no {key}"))
        };
        Ok(Workspace {
            root: folder("workspace_root")?,
            target: folder("target_directory")?,
            programs: Programs::Alone,
        })
    }

    /// Returns this workspace with another way to get programs.
    pub fn with_programs(&self, programs: Programs) -> Workspace {
        Workspace { programs, ..self.clone() }
    }

    /// Returns a cargo command that runs in the root.
    pub fn cargo(&self, arguments: &[&str]) -> Command {
        let mut command = Command::new(cargo_program());
        command.args(arguments).current_dir(&self.root);
        // Cargo has set these for this program. Some build scripts watch them, such as that of ring, so a plain
        // `cargo test` would compile much again after each command of `xtask`.
        for (name, _) in std::env::vars_os() {
            let text = name.to_string_lossy();
            if text.starts_with("CARGO_PKG_") || text.starts_with("CARGO_MANIFEST_") {
                command.env_remove(name);
            }
        }
        // Under clippy, the build script of `ftq` would otherwise compile the page with clippy's compiler.
        command.env_remove("RUSTC_WORKSPACE_WRAPPER");
        command
    }

    /// Compiles a program of this workspace for this machine, without optimizing it, and returns its path.
    ///
    /// # Errors
    /// It does not compile; the compiler's words are on standard error.
    pub fn program(&self, package: &str, name: &str) -> Result<PathBuf> {
        let selection = match self.programs {
            Programs::Alone => ["--package", package],
            // Cargo adds the features that tests ask for only if it also builds a test or an example. This one is small.
            Programs::AsForTests => ["--example", "maelstrom"],
        };
        run(self.cargo(&["build", "--bin", name]).args(selection), &format!("compiling {name}"))?;
        Ok(self.target.join("debug").join(name).with_extension(std::env::consts::EXE_EXTENSION))
    }

    /// Returns the names of the folders in `crates/features`. Each has a package of the same name.
    ///
    /// # Errors
    /// The folder cannot be read.
    pub fn features(&self) -> Result<Vec<String>> {
        let folders = std::fs::read_dir(self.root.join("crates/features")).context("the features cannot be listed")?;
        folders.map(|folder| Ok(folder?.file_name().display().to_string())).collect()
    }

    /// Returns the files and folders that the site is built from. No build writes into them.
    pub fn site_sources(&self) -> [PathBuf; 6] {
        let names = ["crates", "www", ".cargo", "Cargo.toml", "Cargo.lock", "rust-toolchain.toml"];
        names.map(|name| self.root.join(name))
    }

    /// Returns a hash of the sources that nodes and the recorder are compiled from. Page, nodes and recorder carry it and compare it when they
    /// meet, so that no two builds talk to each other.
    ///
    /// # Errors
    /// The sources cannot be read.
    pub fn build_hash(&self) -> Result<String> {
        let mut hasher = blake3::Hasher::new();
        for name in ["Cargo.toml", "Cargo.lock", "rust-toolchain.toml"] {
            hash_file(&mut hasher, &self.root, &self.root.join(name))?;
        }
        let others = NOT_IN_NODES.map(|name| self.root.join("crates").join(name));
        let entries = walkdir::WalkDir::new(self.root.join("crates")).sort_by_file_name().into_iter();
        for entry in entries.filter_entry(|entry| !ONLY_DRAWN.iter().any(|name| entry.file_name() == *name)) {
            let entry = entry.context("the sources cannot be read")?;
            if entry.file_type().is_file() && !others.iter().any(|other| entry.path().starts_with(other)) {
                hash_file(&mut hasher, &self.root, entry.path())?;
            }
        }
        Ok(hasher.finalize().to_hex()[..16].to_string())
    }
}

/// Runs a command whose output goes straight to the terminal.
///
/// # Errors
/// It cannot be started, or fails.
pub fn run(command: &mut Command, what: &str) -> Result<()> {
    let status =
        command.status().with_context(|| format!("{what}: `{}` cannot be started", command.get_program().display()))?;
    if !status.success() {
        bail!("{what} failed ({status}); its output is above");
    }
    Ok(())
}

/// Runs a command and returns its standard output.
///
/// # Errors
/// It cannot be started, or fails. The message then has its standard error.
pub fn output(command: &mut Command) -> Result<String> {
    let program = command.get_program().display().to_string();
    let output = command.stdin(Stdio::null()).output();
    let output = output.with_context(|| format!("`{program}` cannot be started"))?;
    if !output.status.success() {
        bail!("`{program}` failed:\n{}", String::from_utf8_lossy(&output.stderr));
    }
    Ok(String::from_utf8_lossy_owned(output.stdout))
}

fn cargo_program() -> OsString {
    std::env::var_os("CARGO").unwrap_or_else(|| "cargo".into())
}

fn hash_file(hasher: &mut blake3::Hasher, root: &Path, path: &Path) -> Result<()> {
    let bytes = std::fs::read(path).with_context(|| format!("{} cannot be read", path.display()))?;
    let name = path.strip_prefix(root).unwrap_or(path).to_string_lossy().replace('\\', "/");
    for part in [name.as_bytes(), &bytes] {
        hasher.update(&(part.len() as u64).to_le_bytes());
        hasher.update(part);
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Cargo runs the build script of `ftq` again at every build if a watched path is missing, or if the build writes into it.
    #[test]
    fn the_sources_of_the_site_exist_and_contain_no_output() {
        let workspace = Workspace::find().unwrap();
        for source in workspace.site_sources() {
            assert!(source.exists(), "{} is missing", source.display());
            assert!(!workspace.target.starts_with(&source) && !source.starts_with(&workspace.target));
        }
    }
}
