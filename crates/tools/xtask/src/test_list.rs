//! Finds the tests in the sources, with the reasons why `cargo test` ignores some.
//!
//! A reason ends with the command that runs the test, as in `needs Go: cargo xtask test --only tools`. So the output of
//! `cargo test` tells people how to run it, and no second list can forget it. Neither cargo nor nextest selects by reason.

use std::path::{Path, PathBuf};

use anyhow::Result;
use clap::ValueEnum;
use site::files;

use crate::group::Group;

/// The folders with Rust's sources.
const FOLDERS: [&str; 5] = ["crates", "fuzz/src", "fuzz/tests", "tests/src", "tests/tests"];

/// A function that is marked as a test.
#[derive(Debug, PartialEq, Eq)]
pub struct Test {
    /// Its source file, from the root of the repository.
    pub file: PathBuf,
    /// The name of the function, without its modules.
    pub name: String,
    /// The reason, if the test is ignored on every system. It is empty for a bare `#[ignore]`.
    pub ignored: Option<String>,
}

impl Test {
    /// Returns the first part of the reason and the group, if the reason names a group.
    pub fn deep_group(&self) -> Option<(&str, Group)> {
        let (why, name) = self.ignored.as_ref()?.split_once(": cargo xtask test --only ")?;
        Some((why, Group::from_str(name, false).ok()?))
    }
}

/// Returns all tests of the repository at `root`.
///
/// # Errors
/// A source file cannot be read.
pub fn all(root: &Path) -> Result<Vec<Test>> {
    let mut tests = Vec::new();
    for folder in FOLDERS.map(Path::new) {
        for file in files::list(&root.join(folder))?.iter().map(|path| folder.join(path)) {
            if file.extension().is_some_and(|extension| extension == "rs") {
                tests.extend(in_source(&file, &files::read(&root.join(&file))?));
            }
        }
    }
    Ok(tests)
}

/// Returns the tests of a formatted source file, in which each attribute begins a line.
fn in_source(file: &Path, source: &str) -> Vec<Test> {
    let (mut tests, mut is_test, mut ignored) = (Vec::new(), false, None);
    for line in source.lines().map(str::trim) {
        is_test |= ["#[test]", "#[tokio::test", "#[wasm_bindgen_test"].iter().any(|mark| line.starts_with(mark));
        if line.starts_with("#[ignore") {
            ignored = Some(line.split('"').nth(1).unwrap_or_default().to_owned());
        }
        let is_code = !line.starts_with(['#', '/']);
        if let Some((_, signature)) = line.split_once("fn ").filter(|_| is_test && is_code) {
            tests.push(Test {
                file: file.to_owned(),
                name: signature.split('(').next().unwrap_or(signature).to_owned(),
                ignored: ignored.take(),
            });
            is_test = false;
        }
    }
    tests
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_has_the_group_that_its_reason_names() {
        let source = [
            "#[ignore = \"needs Go: cargo xtask test --only tools\"]\n#[test]\n/// Calls fn b.\nfn a() {}\nfn b() {}",
            "    #[tokio::test]\n    async fn c() {}",
            "#[test]\n#[ignore = \"slow: cargo xtask test --only misspelt\"]\nfn d() {}",
            "#[test]\n#[ignore]\nfn e() {}",
        ];
        let tests = in_source(Path::new("a.rs"), &source.join("\n"));
        let found = tests.iter().map(|test| (&*test.name, test.ignored.is_some(), test.deep_group()));
        assert_eq!(
            Vec::from_iter(found),
            [("a", true, Some(("needs Go", Group::Tools))), ("c", false, None), ("d", true, None), ("e", true, None)]
        );
    }
}
