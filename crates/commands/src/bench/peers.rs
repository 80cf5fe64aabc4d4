//! Starts the program `ftq-peers`, which has the libraries of other systems.

use std::io::ErrorKind;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};

/// The name of the program.
pub(super) const PEERS: &str = "ftq-peers";

/// Starts the program with a pipe for its output.
///
/// # Errors
/// It cannot be started. The error continues a sentence about the work that needs it.
pub(super) fn start(arguments: &[&str]) -> Result<Child, String> {
    let mut command = Command::new(program().unwrap_or(PathBuf::from(PEERS)));
    command
        .args(arguments)
        .stdout(Stdio::piped())
        .spawn()
        .map_err(|error| match error.kind() {
            ErrorKind::NotFound => missing(),
            _ => format!("needs {PEERS}, which cannot be started: {error}"),
        })
}

/// Checks that the program is installed. The error is that of [`start`].
pub(super) fn check() -> Result<(), String> {
    program().map(drop).ok_or_else(missing)
}

/// Finds the program in the folder of `ftq`, or on the PATH.
fn program() -> Option<PathBuf> {
    let beside = std::env::current_exe().map(|ftq| ftq.with_file_name(PEERS));
    let path = std::env::var_os("PATH").unwrap_or_default();
    let on_path = std::env::split_paths(&path).map(|folder| folder.join(PEERS));
    beside.into_iter().chain(on_path).find(|file| file.is_file())
}

fn missing() -> String {
    format!(
        "needs the program {PEERS}, in the folder of ftq or on the PATH. In a clone of FTQueue, install it with \
         `cargo install --path crates/peers`"
    )
}
