//! The standard output and the standard error of a server. Each has a thread of its own, so a reader that pauses holds up nothing.
//!
//! Call [`start`] first, and [`finish`] or [`finish_with_error`] before the process ends. Without [`start`], the functions write at once.

use std::backtrace::{Backtrace, BacktraceStatus};
use std::io::{self, Write, stderr, stdout};
use std::sync::{LazyLock, OnceLock};
use std::time::{Duration, Instant};
use std::{panic, thread};

use prometheus_client::metrics::counter::Counter;
use serde_json::json;
use tracing_subscriber::fmt::format::Writer;
use tracing_subscriber::fmt::time::{FormatTime as _, SystemTime};

use crate::outlet::{Outlet, gap_notice};

/// The number of lines that wait for the reader of an output.
pub(crate) const LINES_MAX: u64 = 1_024;
/// The time that the readers have for the last lines.
const LAST_LINES_MAX: Duration = Duration::from_secs(1);
/// The time that the reader has for the error with which the process ends. Then a service manager must get the chance to restart it.
const LAST_ERROR_MAX: Duration = Duration::from_secs(10);
/// The start of a line for people on standard error.
pub(crate) const PREFIX: &str = "ftq: ";

/// The number of lines that both outputs have left out.
pub(crate) static OMITTED: LazyLock<Counter> = LazyLock::new(Counter::default);
static OUTPUTS: OnceLock<Outputs> = OnceLock::new();

struct Outputs {
    standard: Outlet<String>,
    error: Outlet<String>,
}

/// The format of the log on standard error.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Log {
    /// There is no log, only the lines of [`warn`].
    Off,
    /// Lines for people.
    Text,
    /// One JSON object in each line.
    Json,
}

/// Starts the threads that write, and sends the log and panics to them.
///
/// # Errors
/// The system starts no thread.
pub fn start(log: Log) -> Result<(), String> {
    let outputs = Outputs {
        standard: open("standard output", stdout(), Log::Off)?,
        error: open("standard error", stderr(), log)?,
    };
    if OUTPUTS.set(outputs).is_err() {
        return Ok(());
    }
    panic::set_hook(Box::new(report_panic));
    let subscriber = tracing_subscriber::fmt().with_writer(|| LogWriter).with_target(false);
    match log {
        Log::Off => {}
        Log::Text => subscriber.with_ansi(false).init(),
        Log::Json => subscriber.json().init(),
    }
    Ok(())
}

/// Prints whole lines on standard output. A server must not end because nobody can read them, so errors are ignored.
pub fn announce(text: &str) {
    match OUTPUTS.get() {
        Some(outputs) => outputs.standard.send(text.to_owned(), lines_in(text)),
        None => drop(stdout().write_all(text.as_bytes())),
    }
}

/// Prints a line for people on standard error.
pub fn warn(text: &str) {
    write_error(format!("{PREFIX}{text}\n"));
}

/// Waits until the readers have the last lines, for a second at most.
pub fn finish() {
    if let Some(outputs) = OUTPUTS.get() {
        let deadline = Instant::now() + LAST_LINES_MAX;
        outputs.error.drain(deadline);
        outputs.standard.drain(deadline);
    }
}

/// Prints why the process ends, and waits until the reader has it, for ten seconds at most.
pub fn finish_with_error(why: &str) {
    let Some(outputs) = OUTPUTS.get() else {
        return warn(why);
    };
    outputs.error.send_last(format!("{PREFIX}{why}\n"), lines_in(why));
    outputs.error.drain(Instant::now() + LAST_ERROR_MAX);
    outputs.standard.drain(Instant::now() + LAST_LINES_MAX);
}

fn report_panic(panic: &panic::PanicHookInfo<'_>) {
    let (thread, trace) = (thread::current(), Backtrace::capture());
    let mut why = format!(
        "thread '{}' panicked at {}: {}",
        thread.name().unwrap_or_default(),
        panic.location().map(ToString::to_string).unwrap_or_default(),
        panic.payload_as_str().unwrap_or_default()
    );
    if trace.status() == BacktraceStatus::Captured {
        why += &format!("\n{trace}");
    }
    finish_with_error(&why);
}

fn open(name: &str, mut output: impl Write + Send + 'static, log: Log) -> Result<Outlet<String>, String> {
    Outlet::start(name, LINES_MAX, OMITTED.clone(), move |text: &String, gap| {
        if gap > 0 {
            output.write_all(gap_line(gap, log).as_bytes())?;
        }
        output.write_all(text.as_bytes())?;
        output.flush()
    })
}

/// Returns the line that stands in the place of missing ones, in the format of its neighbours.
pub(crate) fn gap_line(lines: u64, log: Log) -> String {
    let (notice, mut time) = (gap_notice(lines), String::new());
    // Writing to a string cannot fail.
    let _ = SystemTime.format_time(&mut Writer::new(&mut time));
    match log {
        Log::Off => format!("{PREFIX}{notice}\n"),
        Log::Text => format!("{time}  WARN {notice}\n"),
        Log::Json => json!({ "timestamp": time, "level": "WARN", "fields": { "message": notice } }).to_string() + "\n",
    }
}

fn write_error(text: String) {
    match OUTPUTS.get() {
        Some(outputs) => {
            let lines = lines_in(&text);
            outputs.error.send(text, lines);
        }
        // If standard error is closed, nothing else is left to report that.
        None => drop(stderr().write_all(text.as_bytes())),
    }
}

fn lines_in(text: &str) -> u64 {
    text.lines().count() as u64
}

/// Takes the log. `tracing` writes each event with one call, and would panic after a failed one.
struct LogWriter;

impl Write for LogWriter {
    fn write(&mut self, bytes: &[u8]) -> io::Result<usize> {
        write_error(String::from_utf8_lossy(bytes).into_owned());
        Ok(bytes.len())
    }

    fn flush(&mut self) -> io::Result<()> {
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::io::{BufRead as _, BufReader, Read as _};
    use std::process::{Command, Stdio};
    use std::{env, process};

    use super::*;

    /// The test runs itself in a second process, which fills its log and panics.
    #[test]
    fn a_panic_reaches_a_reader_that_has_paused() {
        const LINES: u64 = 20 * LINES_MAX;
        if env::var_os("FTQUEUE_TEST_PANICS").is_some() {
            start(Log::Json).unwrap();
            // A release build aborts as soon as the hook returns.
            let hook = panic::take_hook();
            panic::set_hook(Box::new(move |panic| {
                hook(panic);
                process::exit(1)
            }));
            (0..LINES).for_each(|number| tracing::info!("line {number}"));
            announce("the log is full\n");
            panic!("the reason");
        }
        let mut child = Command::new(env::current_exe().unwrap())
            .args(["a_panic_reaches_a_reader_that_has_paused", "--nocapture"])
            .env("FTQUEUE_TEST_PANICS", "1")
            .env("RUST_BACKTRACE", "0")
            .stdout(Stdio::piped())
            .stderr(Stdio::piped())
            .spawn()
            .unwrap();
        let mut announced = BufReader::new(child.stdout.take().unwrap()).lines();
        assert!(announced.any(|line| line.unwrap().ends_with("the log is full")));
        let mut log = String::new();
        child.stderr.take().unwrap().read_to_string(&mut log).unwrap();
        assert_eq!(child.wait().unwrap().code(), Some(1));

        let (log, last) = log.trim_end().rsplit_once('\n').unwrap();
        assert!(last.contains("' panicked at ") && last.ends_with(": the reason"), "{last}");
        let count = |line: &str| {
            let line: serde_json::Value = serde_json::from_str(line).unwrap();
            let (first_word, _) = line["fields"]["message"].as_str().unwrap().split_once(' ').unwrap();
            first_word.parse().unwrap_or(1_u64)
        };
        assert!(log.contains("lines are missing here"));
        assert_eq!(log.lines().map(count).sum::<u64>(), LINES);
    }
}
