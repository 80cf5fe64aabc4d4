//! Checks the rules for files in `CONTRIBUTING.md` for all crates.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use walkdir::WalkDir;

use crate::circles::circles;
use crate::modules::{Code, Modules};

/// The crates that put the kernel and the features together.
const ASSEMBLIES: [&str; 2] = ["browser/page", "browser/recorder-worker"];
/// The maximum number of lines of a source file, without its tests.
const LINES_MAX: usize = 600;
/// The same for a crate of the page.
const CRATE_LINES_MAX: usize = 15_000;

#[test]
fn no_files_of_a_crate_import_each_other_in_a_circle() {
    let mut found = Vec::new();
    for name in crates() {
        for circle in circles(&modules(&sources(&name))) {
            found.push(format!("crates/{name}/src:\n{circle}\n"));
        }
    }
    assert!(found.is_empty(), "files import each other in a circle\n\n{}", found.join("\n"));
}

#[test]
fn the_plain_values_of_the_page_import_nothing_of_its_state_machine() {
    for (file, text) in sources("browser/model").iter().filter(|(file, _)| file.starts_with("state")) {
        let mut imports = text.split("use crate::").skip(1);
        assert!(imports.all(|import| import.starts_with("state::")), "{file} imports from the model");
    }
}

#[test]
fn only_the_two_crates_that_put_the_page_together_import_a_feature() {
    let all = crates();
    let features = all.iter().filter_map(|name| name.strip_prefix("features/")).map(|name| name.replace('/', "-"));
    let features: Vec<String> = features.collect();
    let is_kernel = |name: &&String| name.starts_with("browser/") && !ASSEMBLIES.contains(&name.as_str());
    for name in all.iter().filter(is_kernel) {
        let manifest = fs::read_to_string(folder().join(name).join("Cargo.toml")).unwrap();
        let tables = manifest.split("\n[").filter(|table| !table.lines().next().unwrap().contains("dev-dependencies"));
        for key in tables.flat_map(str::lines).filter_map(|line| line.split(['.', ' ']).next()) {
            assert!(!features.iter().any(|feature| feature == key), "crates/{name} imports the feature {key}");
        }
    }
}

#[test]
fn no_source_file_is_too_long() {
    let mut found = Vec::new();
    for name in crates() {
        for (file, text) in sources(&name) {
            let lines = Code::new(&text).lines;
            if lines > LINES_MAX {
                found.push(format!("crates/{name}/src/{file} has {lines} lines without its tests"));
            }
        }
    }
    assert!(found.is_empty(), "more than {LINES_MAX} lines\n\n{}", found.join("\n"));
}

#[test]
fn no_crate_of_the_page_is_too_large() {
    for name in crates().iter().filter(|name| name.starts_with("browser/") || name.starts_with("features/")) {
        let lines: usize = sources(name).values().map(|text| Code::new(text).lines).sum();
        println!("crates/{name} has {lines} lines without its tests");
        assert!(lines <= CRATE_LINES_MAX, "crates/{name} has {lines} lines without its tests");
    }
}

#[test]
fn nothing_of_the_manual_is_compiled_into_the_product() {
    for (file, text) in crates().iter().flat_map(|name| sources(name)) {
        let code = text.split("\nmod tests {").next().unwrap();
        assert!(!code.contains("../docs/"), "{file} includes a file of the manual");
    }
}

/// Returns the folders of all crates, as paths in `crates`.
fn crates() -> Vec<String> {
    let folders = WalkDir::new(folder()).max_depth(3).into_iter().map(|entry| entry.unwrap().into_path());
    let crates = folders.filter(|path| path.join("Cargo.toml").exists() && path.join("src").is_dir());
    crates.map(|path| path.strip_prefix(folder()).unwrap().display().to_string().replace('\\', "/")).collect()
}

fn folder() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/../.."))
}

/// Returns the text of each source file of a crate, without its tests, by the file's path in `src`.
fn sources(name: &str) -> BTreeMap<String, String> {
    let src = folder().join(name).join("src");
    let entries = WalkDir::new(&src).into_iter();
    let entries = entries.filter_entry(|entry| entry.file_name() != "tests" && entry.file_name() != "tests.rs");
    let paths = entries.map(|entry| entry.unwrap().into_path());
    let files = paths.filter(|path| path.extension().is_some_and(|extension| extension == "rs"));
    let inside = |path: &Path| path.strip_prefix(&src).unwrap().to_str().unwrap().replace('\\', "/");
    files.map(|path| (inside(&path), fs::read_to_string(&path).unwrap())).collect()
}

fn modules(sources: &BTreeMap<String, String>) -> Modules {
    Modules::read(sources.iter().map(|(file, text)| (file.as_str(), text.as_str())))
}
