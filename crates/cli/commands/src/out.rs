//! Prints results on standard output, and messages for people on standard error.
//!
//! Unlike the macros of the standard library, these functions do not panic if nobody reads the output or a disk is full. In a server, [`announce`] and
//! [`warn`] do not wait for the reader either.

use std::io::{self, ErrorKind, Write, stdout};
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};

use raft_core::Duration;
use serde_json::{Number, Value, json};
pub(crate) use server::output::{announce, warn};
use sim::check::Violation;

/// The largest whole number that no reader of JSON rounds.
const EXACT_MAX: u64 = (1 << 53) - 1;

/// Whether this process has started to print a JSON object.
static HAS_PRINTED_JSON: AtomicBool = AtomicBool::new(false);

/// Prints text on standard output. A reader that closes the pipe is no error: the rest is dropped.
///
/// # Errors
/// Standard output cannot be written, for example because its disk is full.
pub(crate) fn print(text: &str) -> Result<(), String> {
    check_written(write(text))
}

/// Prints text that exists nowhere else.
///
/// # Errors
/// Standard output cannot be written, or nobody reads it.
pub(crate) fn deliver(text: &str) -> Result<(), String> {
    write(text).map_err(|error| format!("standard output: {error}"))
}

fn write(text: &str) -> io::Result<()> {
    let mut out = stdout().lock();
    out.write_all(text.as_bytes()).and_then(|()| out.flush())
}

/// Converts the result of a write to standard output. A closed pipe is no error.
///
/// # Errors
/// As [`print()`].
pub(crate) fn check_written(written: io::Result<()>) -> Result<(), String> {
    match written {
        Err(error) if error.kind() != ErrorKind::BrokenPipe => Err(format!("standard output: {error}")),
        _ => Ok(()),
    }
}

/// Prints a JSON object on standard output. Whole numbers that some readers would round become text.
///
/// # Errors
/// As [`print()`].
pub(crate) fn print_json(mut value: Value) -> Result<(), String> {
    large_numbers_to_text(&mut value);
    HAS_PRINTED_JSON.store(true, Ordering::Relaxed);
    print(&format!("{value}\n"))
}

/// Returns a violation as a JSON object.
pub(crate) fn violation_to_json(violation: &Violation) -> Value {
    json!({
        "property": violation.guarantee.name(),
        "at": violation.at.0 as f64 / 1e6,
        "node": violation.node.map(|node| node.0),
        "detail": violation.detail,
    })
}

/// Reports whether this process has printed a JSON object, or a part of one.
pub(crate) fn has_printed_json() -> bool {
    HAS_PRINTED_JSON.load(Ordering::Relaxed)
}

/// Returns a count with its noun: `1 node`, `2 nodes`.
pub(crate) fn counted(count: impl Into<u64>, name: &str) -> String {
    match count.into() {
        1 => format!("1 {name}"),
        count => match name.strip_suffix('y') {
            Some(stem) => format!("{count} {stem}ies"),
            None => format!("{count} {name}s"),
        },
    }
}

/// Returns a duration as text: in milliseconds below a second, else in seconds.
pub(crate) fn span(span: Duration) -> String {
    if span.0 < 1_000_000 { format!("{:.0} ms", span.as_millis_f64()) } else { format!("{:.1} s", span.0 as f64 / 1e6) }
}

/// Returns a path as it must be written in a command line that a person copies into a shell.
pub(crate) fn quoted(path: &Path) -> String {
    let path = path.to_string_lossy();
    // Without `./`, the command would take such a name for a flag.
    let path = if path.starts_with('-') { format!("./{path}") } else { path.into_owned() };
    os::quote(&path)
}

fn large_numbers_to_text(value: &mut Value) {
    match value {
        Value::Number(number) if is_rounded(number) => *value = Value::String(number.to_string()),
        Value::Array(values) => values.iter_mut().for_each(large_numbers_to_text),
        Value::Object(values) => values.values_mut().for_each(large_numbers_to_text),
        _ => {}
    }
}

fn is_rounded(number: &Number) -> bool {
    let far = number.as_u64().or_else(|| number.as_i64().map(i64::unsigned_abs));
    far.is_some_and(|far| far > EXACT_MAX)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_and_durations_read_well() {
        assert_eq!([0_u64, 1, 2].map(|count| counted(count, "node")), ["0 nodes", "1 node", "2 nodes"]);
        assert_eq!([31_000, 999_000, 1_000_000].map(|us| span(Duration(us))), ["31 ms", "999 ms", "1.0 s"]);
    }

    #[test]
    #[cfg_attr(windows, ignore = "needs Unix")]
    fn a_path_in_a_command_line_is_quoted() {
        for (path, written) in [
            ("x.ftq", "x.ftq"),
            ("my run.ftq", "'my run.ftq'"),
            ("it's; rm -r.ftq", "\"it's; rm -r.ftq\""),
            ("-x.ftq", "./-x.ftq"),
        ] {
            assert_eq!(quoted(Path::new(path)), written);
        }
    }

    #[test]
    fn large_whole_numbers_become_text() {
        let mut value = json!({ "a": [u64::MAX, 1_u64 << 53, (1_u64 << 53) - 1], "b": { "c": i64::MIN }, "d": 0.5 });
        large_numbers_to_text(&mut value);
        assert_eq!(
            value.to_string(),
            r#"{"a":["18446744073709551615","9007199254740992",9007199254740991],"b":{"c":"-9223372036854775808"},"d":0.5}"#
        );
    }
}
