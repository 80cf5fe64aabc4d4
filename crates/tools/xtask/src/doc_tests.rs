//! Runs the examples in comments. With lints, rustdoc also checks the comments themselves.
//!
//! `cargo doc` would first check every dependency again, which takes minutes. For doc tests, cargo passes rustdoc the
//! libraries that are already compiled. So with lints, cargo calls this program in place of rustdoc, and this program
//! calls rustdoc twice: for the documentation, and for the tests.

use std::env;
use std::ffi::OsString;
use std::path::Path;
use std::process::Command;

use anyhow::Result;
use site::workspace::{Workspace, run};

/// Is set where cargo calls this program as rustdoc. Names the folder for the documentation.
pub const OUT_VARIABLE: &str = "FTQUEUE_RUSTDOC_OUT";

/// Runs the doc tests of all libraries.
pub(crate) fn run_all(workspace: &Workspace) -> Result<()> {
    let mut cargo = workspace.cargo_linted(&["test", "--no-fail-fast", "--doc"]);
    cargo.arg("--workspace");
    if workspace.lints {
        cargo.env("RUSTDOC", env::current_exe()?);
        cargo.env(OUT_VARIABLE, workspace.target.join("doc"));
    }
    run(&mut cargo, "`cargo test --doc`")
}

/// Stands in for rustdoc. Writes a library's documentation to `out` before its tests run.
///
/// # Errors
/// Rustdoc warns, or a test fails.
pub fn stand_in_for_rustdoc(out: &Path) -> Result<()> {
    let arguments: Vec<OsString> = env::args_os().skip(1).collect();
    if let Some(arguments) = for_documentation(&arguments) {
        let mut rustdoc = Command::new("rustdoc");
        rustdoc
            .args(arguments)
            .args(["--deny", "warnings", "--out-dir"])
            .arg(out);
        run(&mut rustdoc, "rustdoc")?;
    }
    run(Command::new("rustdoc").args(arguments), "rustdoc")
}

/// Returns the arguments of a doc test without those that only tests take. Returns `None` for any other call.
fn for_documentation(arguments: &[OsString]) -> Option<Vec<&OsString>> {
    let (mut kept, mut is_test) = (Vec::new(), false);
    let mut arguments = arguments.iter();
    while let Some(argument) = arguments.next() {
        match argument.to_str() {
            Some("--test") => is_test = true,
            Some("--test-args" | "--test-run-directory") => drop(arguments.next()),
            _ => kept.push(argument),
        }
    }
    is_test.then_some(kept)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_doc_test_has_the_arguments_for_the_documentation() {
        let words = |line: &str| line.split(' ').map(OsString::from).collect::<Vec<_>>();
        let test =
            words("--crate-name sim --test src/lib.rs --test-run-directory sim --extern a=a.rlib --test-args -q");
        let expected = words("--crate-name sim src/lib.rs --extern a=a.rlib");
        assert_eq!(for_documentation(&test), Some(expected.iter().collect()));
        assert_eq!(for_documentation(&words("--version")), None);
    }
}
