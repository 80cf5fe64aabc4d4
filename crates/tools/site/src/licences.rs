//! Collects the licence notices of the code in the page and in `ftq`. Most licences demand that every copy carries
//! them.
//!
//! Cargo lists the crates of a program. The texts come from the sources of these crates, so those of bundled C
//! libraries and fonts are included.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use serde_json::Value;

use crate::files;
use crate::tools::WASM_TARGET;
use crate::workspace::{Workspace, output};

/// The folder of a site that has the licences. It is beside `index.html`, and has the same address in every build.
pub const FOLDER: &str = "licenses";
/// The file with the notices of all libraries. The page links to it, and a saved page contains it.
pub const THIRD_PARTY: &str = "THIRD-PARTY-LICENSES.txt";
/// The project's own licences.
const OWN: [&str; 2] = ["LICENSE-APACHE", "LICENSE-MIT"];
/// The notices of Rust's standard library, in the toolchain.
const OF_RUST: &str = "share/doc/rust/COPYRIGHT-library.html";

/// The name of a licence file begins with one of these words.
const LICENCE_FILES: [&str; 6] = ["license", "licence", "unlicense", "copying", "copyright", "notice"];
/// Nothing in these folders of a crate is compiled into a program.
const NOT_COMPILED: [&str; 4] = ["tests", "benches", "examples", "scripts"];

/// Code that is in every program, and that no crate brings a licence file for: its name, its licence and its authors.
const IN_EVERY_PROGRAM: [[&str; 3]; 2] = [
    ["FTQueue", "MIT OR Apache-2.0", "The FTQueue authors"],
    ["the standard library of Rust", "MIT OR Apache-2.0", "The Rust Project Developers"],
];

/// A program that is handed out, as cargo builds it.
#[derive(Clone, Copy, Debug)]
pub struct Program<'a> {
    /// The packages of the workspace that it is made of.
    pub packages: &'a [&'a str],
    /// Their features, as in `page/split`.
    pub features: &'a [&'a str],
    /// The compiler's name for its platform.
    pub target: &'a str,
    /// The code that its toolchain links in, or that a crate bundles without a licence file: its name, its licence and
    /// its authors.
    pub other_code: &'a [[&'a str; 3]],
}

/// The WebAssembly modules of the page.
pub const PAGE: Program<'static> = Program {
    packages: &["page", "recorder-worker", "viewer"],
    features: &["page/split", "recorder-worker/split"],
    target: WASM_TARGET,
    other_code: &[["dlmalloc, the allocator of Rust in WebAssembly", "MIT OR Apache-2.0", "Alex Crichton"]],
};

/// Writes the licences of the project, and those of all other code in these programs, into `folder`.
///
/// # Errors
/// Cargo fails, or no text of a crate's licence is known.
pub fn write(workspace: &Workspace, programs: &[Program<'_>], folder: &Path) -> Result<()> {
    for name in OWN {
        files::copy(&workspace.root.join(name), &folder.join(name))?;
    }
    let mut rustc = Command::new("rustc");
    let toolchain = output(rustc.args(["--print", "sysroot"]).current_dir(&workspace.root))?;
    // Only the toolchains of rustup have this file. The notices name the library in any case.
    let of_rust = Path::new(toolchain.trim()).join(OF_RUST);
    if of_rust.is_file() {
        // A copy would keep the permissions of a read-only toolchain, and the next build could not replace it.
        files::write(&folder.join("RUST-LIBRARY-LICENSES.html"), &files::read(&of_rust)?)?;
    }
    files::write(&folder.join(THIRD_PARTY), &third_party(workspace, programs)?)
}

/// Reports whether a file of a site is one of the licences that the page itself never loads.
pub fn is_never_loaded(path: &Path) -> bool {
    path.starts_with(FOLDER) && !path.ends_with(THIRD_PARTY)
}

/// Returns the text of [`THIRD_PARTY`].
fn third_party(workspace: &Workspace, programs: &[Program<'_>]) -> Result<String> {
    let mut notices = Notices::new(workspace)?;
    let other_code = programs.iter().flat_map(|program| program.other_code);
    for [name, licence, authors] in IN_EVERY_PROGRAM.iter().chain(other_code) {
        notices.add(name, licence, authors, Vec::new())?;
    }
    let mut crates = BTreeMap::new();
    for program in programs {
        crates.extend(crates_in(workspace, program)?);
    }
    // The project's own packages have no source.
    for (name, package) in crates.iter().filter(|(_, package)| package["source"].is_string()) {
        let authors: Vec<_> = package["authors"].as_array().into_iter().flatten().map(text).collect();
        let authors =
            if authors.is_empty() { format!("The authors of {}", text(&package["name"])) } else { authors.join(", ") };
        let sources = Path::new(text(&package["manifest_path"])).with_file_name("");
        notices.add(name, text(&package["license"]), &authors, licence_files(&sources)?)?;
    }
    Ok(notices.into_text())
}

/// Returns cargo's description of each crate that is linked into a program, by its name and version.
fn crates_in(workspace: &Workspace, program: &Program<'_>) -> Result<BTreeMap<String, Value>> {
    let features = program.features.join(",");
    // `cargo metadata` alone would add the features and dependencies that only other packages of the workspace ask for.
    let mut tree = workspace.cargo(&["tree", "--edges=normal,no-proc-macro", "--prefix=none", "--format={p}"]);
    tree.args(["--target", program.target, "--features", &features]);
    tree.args(program.packages.iter().flat_map(|package| ["--package", package]));
    let tree = output(&mut tree)?;
    let name_and_version = |line: &str| {
        let (name, rest) = line.split_once(" v")?;
        Some(format!("{name} {}", rest.split(' ').next()?))
    };
    let linked: BTreeSet<String> = tree.lines().filter_map(name_and_version).collect();

    let mut metadata = workspace.cargo(&["metadata", "--format-version=1"]);
    metadata.args(["--filter-platform", program.target, "--features", &features]);
    let metadata: Value = serde_json::from_str(&output(&mut metadata)?)?;
    let mut crates = BTreeMap::new();
    for package in metadata["packages"].as_array().into_iter().flatten() {
        let name = format!("{} {}", text(&package["name"]), text(&package["version"]));
        if linked.contains(&name) {
            crates.insert(name, package.clone());
        }
    }
    let missing: Vec<_> = linked.iter().filter(|name| !crates.contains_key(*name)).collect();
    ensure!(missing.is_empty(), "`cargo metadata` does not describe {missing:?}");
    Ok(crates)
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
                bail!("{name} has no licence file, and the build has no standard text for {licence}");
            };
            files.push(("standard text".into(), standard));
        }
        for (path, text) in files {
            let users = self.texts.entry(text.replace('\r', "").trim_matches('\n').to_owned()).or_default();
            users.push(format!("{name} ({})", path.display()));
        }
        Ok(())
    }

    fn into_text(self) -> String {
        let mut all = format!(
            "This copy of FTQueue contains the code in this list. The texts of the licences follow the list.\n\n{}",
            self.list
        );
        let mut texts: Vec<_> = self.texts.iter().map(|(text, users)| (users.join("\n"), text)).collect();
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
    fn each_library_of_the_page_is_listed_with_the_text_of_its_licence() {
        let notices = third_party(&Workspace::find().unwrap(), &[PAGE]).unwrap();
        let (list, texts) = notices.split_once("\n====").unwrap();
        let names: Vec<_> = list.lines().filter_map(|line| Some(line.split_once(": ")?.0)).collect();
        for name in &names {
            assert!(texts.contains(&format!("\n{name} (")), "{name} has no text");
        }
        let has = |library: &str| names.iter().any(|name| name.split(' ').next() == Some(library));
        // One library of each module, and one that only the split page has.
        for library in ["leptos", "fastcdc", "clojure-reader", "wasm_split_helpers"] {
            assert!(has(library), "{library} is missing in {names:?}");
        }
        assert!(!has("rustls") && !has("proptest"), "{names:?}");
    }

    #[test]
    fn a_library_without_a_licence_file_gets_a_standard_text_or_is_refused() {
        let mut notices = Notices::new(&Workspace::find().unwrap()).unwrap();
        let font = vec![("fonts/LICENSE".into(), "The font's terms".to_owned())];
        notices.add("one 1.0", "Apache-2.0/MIT", "Ada", font).unwrap();
        for licence in ["Zlib", "MIT AND Zlib", "MIT-0"] {
            assert!(notices.add("other 1.0", licence, "Ada", Vec::new()).is_err(), "{licence}");
        }
        let text = notices.into_text();
        assert!(text.contains("Copyright (c) Ada\n\nPermission is hereby granted"), "{text}");
        assert!(text.contains("one 1.0 (fonts/LICENSE)") && text.contains("The font's terms"), "{text}");
    }
}
