//! Checks the rules for files in `CONTRIBUTING.md` for all crates.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use walkdir::WalkDir;

use crate::circles::{circles, upward_imports};
use crate::modules::{Code, Modules};

/// The layers of the page, from top to bottom. A layer may only import from layers that come later in this list.
const PAGE_LAYERS: [&str; 5] = ["start", "views", "shell", "model", "state"];
/// The maximum number of lines of a source file, without its tests.
const LINES_MAX: usize = 600;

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
fn imports_never_go_up_the_layers_of_the_page() {
    let sources = sources("browser/page");
    let modules = modules(&sources);
    for layer in PAGE_LAYERS {
        assert!(modules.contains(&[layer.to_owned()]), "crates/browser/page/src has no {layer}");
    }
    let up = upward_imports(&modules, &PAGE_LAYERS).join("\n");
    assert!(
        up.is_empty(),
        "in crates/browser/page/src, imports must follow the order {}\n\n{up}",
        PAGE_LAYERS.join(" -> ")
    );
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
fn nothing_of_the_manual_is_compiled_into_the_product() {
    for (file, text) in crates().iter().flat_map(|name| sources(name)) {
        let code = text.split("\nmod tests {").next().unwrap();
        assert!(!code.contains("../docs/"), "{file} includes a file of the manual");
    }
}

/// Returns the folders of all crates, as paths in `crates`.
fn crates() -> Vec<String> {
    let folders = WalkDir::new(folder()).max_depth(2).into_iter().map(|entry| entry.unwrap().into_path());
    let crates = folders.filter(|path| path.join("Cargo.toml").exists());
    crates.map(|path| path.strip_prefix(folder()).unwrap().display().to_string()).collect()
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
