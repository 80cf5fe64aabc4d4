//! Collects the licences of everything that `ftq` and its page are made of.
//!
//! cargo-deny lists the crates of each program, and refuses a licence that `deny.toml` does not allow. The texts come
//! from the sources of the crates, so those of bundled C libraries and fonts are included.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use serde_json::Value;
use site::files;
use site::tools::WASM_TARGET;
use site::workspace::Workspace;

use crate::static_program;
use crate::tools::{self, output};

/// The project's own licences.
const OWN: [&str; 2] = ["LICENSE-APACHE", "LICENSE-MIT"];
/// The file with the licences of all other code.
pub(super) const THIRD_PARTY: &str = "THIRD-PARTY-LICENSES.txt";
/// The notices of Rust's standard library, in the toolchain.
const OF_RUST: &str = "share/doc/rust/COPYRIGHT-library.html";

/// The name of a licence file begins with one of these words.
const LICENCE_FILES: [&str; 6] = ["license", "licence", "unlicense", "copying", "copyright", "notice"];
/// Nothing in these folders of a crate is compiled into a program.
const NOT_COMPILED: [&str; 4] = ["tests", "benches", "examples", "scripts"];

/// Code that no crate brings a licence file for: its name, its licence and its authors.
const NOT_CRATES: [[&str; 3]; 4] = [
    [
        "the standard library of Rust",
        "MIT OR Apache-2.0",
        "The Rust Project Developers",
    ],
    [
        "musl, the C library",
        "MIT",
        "Rich Felker and the other contributors to musl",
    ],
    [
        "libunwind of LLVM",
        "Apache-2.0 WITH LLVM-exception",
        "The LLVM Project contributors",
    ],
    ["SQLite", "public domain", "The SQLite developers"],
];

/// Writes the licences of the project and of all other code into `folder`.
///
/// # Errors
/// A crate has a licence that `deny.toml` does not allow, or no text of its licence is known.
pub fn write(workspace: &Workspace, folder: &Path) -> Result<()> {
    for name in OWN {
        files::copy(&workspace.root.join(name), &folder.join(name))?;
    }
    let mut rustc = Command::new("rustc");
    let toolchain = output(rustc.args(["--print", "sysroot"]).current_dir(&workspace.root))?;
    // Only the toolchains of rustup have this file. The list below names the library in any case.
    let of_rust = Path::new(toolchain.trim()).join(OF_RUST);
    if of_rust.is_file() {
        files::copy(&of_rust, &folder.join("RUST-LIBRARY-LICENSES.html"))?;
    }
    files::write(&folder.join(THIRD_PARTY), &third_party(workspace)?)
}

/// Returns the text of [`THIRD_PARTY`].
fn third_party(workspace: &Workspace) -> Result<String> {
    let metadata = output(&mut workspace.cargo(&["metadata", "--format-version=1", "--locked", "--all-features"]))?;
    let metadata: Value = serde_json::from_str(&metadata)?;
    let packages = metadata["packages"]
        .as_array()
        .context("`cargo metadata` has no packages")?;
    let used = used_crates(workspace, packages)?;
    let mut notices = Notices::new(workspace)?;
    for [name, licence, authors] in NOT_CRATES {
        notices.add(name, licence, authors, Vec::new())?;
    }
    // The project's own packages have no source.
    for package in packages.iter().filter(|package| package["source"].is_string()) {
        let name = format!("{} {}", text(&package["name"]), text(&package["version"]));
        if !used.contains(&name) {
            continue;
        }
        let authors: Vec<_> = package["authors"].as_array().into_iter().flatten().map(text).collect();
        let authors = if authors.is_empty() {
            format!("The authors of {}", text(&package["name"]))
        } else {
            authors.join(", ")
        };
        let sources = Path::new(text(&package["manifest_path"])).with_file_name("");
        notices.add(&name, text(&package["license"]), &authors, licence_files(&sources)?)?;
    }
    Ok(notices.into_text())
}

/// Checks the licences of `ftq` and of all WebAssembly modules. Returns the name and version of each of their crates.
fn used_crates(workspace: &Workspace, packages: &[Value]) -> Result<BTreeSet<String>> {
    let program = tools::ensure_cargo_deny(workspace)?;
    let mut used = BTreeSet::new();
    for (name, target, features) in [
        (
            "ftq",
            &*static_program::target(),
            &["--features", "evaluate,aws-lc"][..],
        ),
        ("page", WASM_TARGET, &["--features", "split"]),
        ("recorder", WASM_TARGET, &[]),
        ("viewer", WASM_TARGET, &[]),
    ] {
        let is_wanted = |package: &&Value| package["name"] == name && package["source"].is_null();
        let package = packages
            .iter()
            .find(is_wanted)
            .with_context(|| format!("the workspace has no package {name}"))?;
        let deny = |arguments: &[&str]| {
            let mut deny = Command::new(&program);
            deny.args(["--locked", "--exclude-dev", "--no-default-features", "--target", target])
                .args(["--manifest-path", text(&package["manifest_path"])])
                .args(features)
                .args(arguments);
            output(deny.current_dir(&workspace.root))
        };
        deny(&["check", "licenses"])?;
        let listed = deny(&["list", "--format", "json", "--layout", "crate"])?;
        // Each key has a name, a version and a source.
        let listed: BTreeMap<String, Value> = serde_json::from_str(&listed)?;
        used.extend(
            listed
                .keys()
                .map(|key| key.split(' ').take(2).collect::<Vec<_>>().join(" ")),
        );
    }
    Ok(used)
}

/// Returns the licence files among the sources of a crate: their paths in the crate, and their texts.
fn licence_files(sources: &Path) -> Result<Vec<(PathBuf, String)>> {
    let is_licence = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
        LICENCE_FILES.iter().any(|word| name.starts_with(word))
            && !name.ends_with(".rs")
            && !NOT_COMPILED.iter().any(|folder| path.starts_with(folder))
    };
    let read = |path: PathBuf| {
        let text = String::from_utf8_lossy(&fs::read(sources.join(&path))?).into_owned();
        Ok((path, text))
    };
    files::list(sources)?.into_iter().filter(is_licence).map(read).collect()
}

/// A list of libraries, and the texts of their licences. Equal texts are stored once.
struct Notices {
    list: String,
    /// The users of each text.
    texts: BTreeMap<String, Vec<String>>,
    /// The MIT licence without its copyright line.
    mit: String,
    apache: String,
}

impl Notices {
    fn new(workspace: &Workspace) -> Result<Notices> {
        let mit = files::read(&workspace.root.join("LICENSE-MIT"))?;
        let terms = mit.find("Permission").context("LICENSE-MIT is not the MIT licence")?;
        Ok(Notices {
            list: String::new(),
            texts: BTreeMap::new(),
            mit: mit[terms..].to_owned(),
            apache: files::read(&workspace.root.join("LICENSE-APACHE"))?,
        })
    }

    /// Adds a library. If its sources have no licence file at the top, it also gets the standard text of its licence.
    fn add(&mut self, name: &str, licence: &str, authors: &str, mut files: Vec<(PathBuf, String)>) -> Result<()> {
        let _ = writeln!(self.list, "{name}: {licence}");
        let has_own_text = files.iter().any(|(path, _)| path.components().count() == 1);
        if !has_own_text && licence != "public domain" {
            let allows = |wanted| !licence.contains(" AND ") && licence.split([' ', '/']).any(|word| word == wanted);
            let standard = if allows("MIT") {
                format!("Copyright (c) {authors}\n\n{}", self.mit)
            } else if allows("Apache-2.0") {
                self.apache.clone()
            } else {
                bail!("{name} has no licence file, and xtask has no standard text for {licence}");
            };
            files.push(("standard text".into(), standard));
        }
        for (path, text) in files {
            let users = self
                .texts
                .entry(text.replace('\r', "").trim_matches('\n').to_owned())
                .or_default();
            users.push(format!("{name} ({})", path.display()));
        }
        Ok(())
    }

    fn into_text(self) -> String {
        let mut all = format!(
            "ftq and its page are made with the libraries in this list, which includes those that only the build uses.\n\
             The texts of their licences follow the list.\n\n{}",
            self.list
        );
        let mut texts: Vec<_> = self
            .texts
            .iter()
            .map(|(text, users)| (users.join("\n"), text))
            .collect();
        texts.sort();
        let rule = "=".repeat(80);
        for (users, text) in texts {
            let _ = write!(all, "\n{rule}\n{users}\n{rule}\n\n{text}\n");
        }
        all
    }
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_library_without_a_licence_file_gets_a_standard_text_or_is_refused() {
        let mut notices = Notices::new(&Workspace::find().unwrap()).unwrap();
        let font = vec![("fonts/LICENSE".into(), "The font's terms".to_owned())];
        notices.add("one 1.0", "Apache-2.0/MIT", "Ada", font).unwrap();
        for licence in ["Zlib", "MIT AND Zlib", "MIT-0"] {
            assert!(
                notices.add("other 1.0", licence, "Ada", Vec::new()).is_err(),
                "{licence}"
            );
        }
        let text = notices.into_text();
        assert!(
            text.contains("Copyright (c) Ada\n\nPermission is hereby granted"),
            "{text}"
        );
        assert!(
            text.contains("one 1.0 (fonts/LICENSE)") && text.contains("The font's terms"),
            "{text}"
        );
    }
}
