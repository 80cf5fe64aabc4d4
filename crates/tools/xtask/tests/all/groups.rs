//! Checks that each test belongs to a group, and that the workflows run each group.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

use serde_json::Value;
use site::workspace::Workspace;
use xtask::group::{self, Group};
use xtask::page_tests::{CRASHES, IN_FIREFOX, IN_WEBKIT, INSTALLED, JOURNEYS, SERVED};
use xtask::test_list::{self, Test};

/// The tests of the page, and those in a Worker.
const PAGE: &str = "tests/tests/page";
const WORKER: &str = "crates/browser/worker/tests/browser";

/// The beginnings of the reasons of functions that use the harness of tests, but are no checks.
const NO_CHECKS: [&str; 3] = ["a measurement", "it writes ", "another test runs it"];
/// The commands for checks that need a person's input: a folder of logs that may not be published, or a length of time.
const WITH_INPUT: [&str; 2] = [": cargo xtask foreign", ": cargo xtask endure --minutes"];

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(3).unwrap()
}

fn read(path: impl AsRef<Path>) -> String {
    fs::read_to_string(root().join(path)).unwrap()
}

fn tests() -> Vec<Test> {
    let tests = test_list::all(root()).unwrap();
    assert!(tests.len() > 1_000, "only {} tests were found", tests.len());
    tests
}

/// Returns the name of a test in a program whose modules are files.
fn full_name(test: &Test) -> String {
    format!("{}::{}", test.file.file_stem().unwrap().display(), test.name)
}

#[test]
fn each_ignored_test_names_a_group_that_runs_it() {
    let is_run = |test: &Test| match test.deep_group().map(|(_, group)| group) {
        Some(Group::Sweeps | Group::Clusters | Group::Tools | Group::Long | Group::Containers) => {
            !test.file.starts_with(PAGE) && !test.file.starts_with(WORKER)
        }
        Some(Group::Endurance) => full_name(test) == xtask::endurance::TEST,
        Some(Group::Package) => full_name(test) == INSTALLED,
        Some(Group::Install) => full_name(test) == SERVED,
        Some(Group::Crashes) => full_name(test) == CRASHES,
        Some(_) => false,
        None => test.ignored.as_ref().is_none_or(|reason| {
            NO_CHECKS.iter().any(|it| reason.starts_with(it)) || WITH_INPUT.iter().any(|it| reason.contains(it))
        }),
    };
    let forgotten = Vec::from_iter(tests().into_iter().filter(|test| !is_run(test)));
    assert!(forgotten.is_empty(), "no group runs these tests; docs/internals/tests.md has the reasons: {forgotten:#?}");
}

/// Groups select their ignored tests by the names of the functions.
#[test]
fn ignored_tests_with_the_same_name_have_the_same_reason() {
    let mut reasons = BTreeMap::new();
    for test in tests().into_iter().filter(|test| test.ignored.is_some()) {
        let first = reasons.entry(test.name.clone()).or_insert(test.ignored.clone());
        assert_eq!(*first, test.ignored, "rename {test:?}");
    }
}

/// Finds a file that no `mod` names, a target with `test = false`, and a test in a module that only the browser has.
#[test]
fn each_test_is_compiled_into_a_program_that_a_group_runs() {
    let workspace = Workspace::find().unwrap();
    let metadata = workspace.cargo(&["metadata", "--format-version=1", "--no-deps"]).output();
    let metadata: Value = serde_json::from_slice(&metadata.unwrap().stdout).unwrap();
    let count = |key: &str| metadata[key].as_array().unwrap().len();
    assert_eq!(count("workspace_default_members"), count("workspace_members"));
    let mut compiled = BTreeSet::new();
    for package in metadata["packages"].as_array().unwrap() {
        for target in package["targets"].as_array().unwrap() {
            let file = Path::new(target["src_path"].as_str().unwrap()).strip_prefix(&workspace.root).unwrap();
            if (target["test"] == true && target["required-features"].is_null()) || file.starts_with(PAGE) {
                add_with_modules(file, file.parent().unwrap(), &mut compiled);
            }
        }
    }
    let forgotten = Vec::from_iter(tests().into_iter().filter(|test| !compiled.contains(&test.file)));
    assert!(forgotten.is_empty(), "no test program contains {forgotten:#?}");
}

/// Adds a source file, and the files in `folder` that it declares as modules. Only the tests in a Worker may be for WebAssembly.
fn add_with_modules(file: &Path, folder: &Path, files: &mut BTreeSet<PathBuf>) {
    files.insert(file.to_owned());
    let mut is_compiled = true;
    for line in read(file).lines().filter(|line| !line.trim_start().starts_with("//")) {
        let name = line.split_once("mod ").and_then(|(_, rest)| rest.strip_suffix(';'));
        if let Some(module) = name.filter(|_| is_compiled).map(|name| folder.join(name)) {
            let places = [module.with_extension("rs"), module.join("mod.rs")];
            if let Some(file) = places.iter().find(|file| root().join(file).is_file()) {
                add_with_modules(file, &module, files);
            }
        }
        is_compiled = file.starts_with(WORKER) || !(line.starts_with("#[cfg(target_") && line.contains("wasm"));
    }
}

/// The harness runs nothing for a name that no test has, and reports no error.
#[test]
fn each_name_in_a_list_of_the_page_has_a_test() {
    let of_page = tests().into_iter().filter(|test| test.file.starts_with(PAGE));
    let is_ignored = BTreeMap::from_iter(of_page.map(|test| (full_name(&test), test.ignored.is_some())));
    for name in [JOURNEYS, IN_FIREFOX, IN_WEBKIT].concat() {
        assert_eq!(is_ignored.get(name), Some(&false), "{name}");
    }
    for name in [INSTALLED, SERVED, CRASHES] {
        assert_eq!(is_ignored.get(name), Some(&true), "{name}");
    }
}

#[test]
fn ci_and_the_deep_workflow_run_each_group() {
    let (ci, deep) = (read(".ci/run"), read(".github/workflows/deep.yml"));
    for group in group::all() {
        let is_run = match group {
            Group::Native => ci.contains(" cargo test "),
            _ if group::CI.contains(group) => ci.contains(&format!(" --only {}", group.name())),
            _ => deep.contains(&format!("- {}\n", group.name())),
        };
        assert!(is_run, "{group:?}");
    }
    assert!(deep.contains("uses: ./.github/workflows/ci.yml"));
    assert!(read(".github/workflows/release.yml").contains("uses: ./.github/workflows/deep.yml"));
}
