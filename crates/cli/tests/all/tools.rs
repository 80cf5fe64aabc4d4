//! Finds `ftq`, and the tools that some tests need. Tests install nothing: `cargo xtask test --only tools` does.

use std::env;
use std::path::Path;
use std::process::Command;

use test_kit::process::command;

/// The path of `ftq`.
pub(crate) const FTQ: &str = env!("CARGO_BIN_EXE_ftq");

/// Returns the command of `ftq` with these arguments.
pub(crate) fn ftq_command(arguments: &[&str]) -> Command {
    let mut command = command(FTQ);
    command.args(arguments);
    command
}

/// Returns the folder of the Python packages.
pub(crate) fn python_packages() -> String {
    env::var("FTQUEUE_PYTHON").expect("`cargo xtask test --only tools` installs the packages, and sets FTQUEUE_PYTHON")
}

/// Returns the command of a Python that finds these packages.
pub(crate) fn python() -> Command {
    let mut python = command("python3");
    python.env("PYTHONPATH", python_packages());
    python
}

/// Returns a line that begins with `ftq`, as a person types it into a shell in this folder.
pub(crate) fn typed(line: &str, folder: &Path) -> Command {
    let arguments = line.trim().strip_prefix("ftq ").expect(line);
    let mut shell = command("sh");
    shell.args(["-c", &format!("exec \"$0\" {arguments}"), FTQ]).current_dir(folder);
    shell
}
