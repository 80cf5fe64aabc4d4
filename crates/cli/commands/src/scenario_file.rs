//! Reads a saved simulation, for all commands that take one.

use std::io::{self, ErrorKind};
use std::path::Path;

use sim::{Scenario, file};

use crate::files;

/// The first bytes of a run that the page or `ftq cluster` has recorded.
pub(crate) const RECORDED: &[u8] = b"FTQR";

/// Reads a saved simulation.
///
/// # Errors
/// The file cannot be read, or is something else. The error names it.
pub(crate) fn read(file: &Path) -> Result<Scenario, String> {
    let bytes = files::read(file, file::FILE_BYTES_MAX).map_err(|error| unreadable(file, &error))?;
    parse(file, &bytes)
}

/// Returns the error for the file of a run that cannot be read.
pub(crate) fn unreadable(file: &Path, error: &io::Error) -> String {
    let advice = match error.kind() {
        ErrorKind::NotFound => ". `ftq sim --trace FILE` saves a run, and `ftq fuzz` one that violates a guarantee",
        _ => "",
    };
    format!("{}: {error}{advice}", file.display())
}

/// Parses the bytes of a file like [`read`].
pub(crate) fn parse(file: &Path, bytes: &[u8]) -> Result<Scenario, String> {
    let path = file.display();
    if bytes.starts_with(RECORDED) {
        return Err(format!(
            "{path}: this run was recorded by the page or by `ftq cluster`. Open it with `ftq open`, or write its events with `ftq export`"
        ));
    }
    file::read(bytes).map_err(|error| format!("{path}: {error}"))
}
