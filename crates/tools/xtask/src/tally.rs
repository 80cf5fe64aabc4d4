//! Runs a test program, and reads the results of its tests from its output.

use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, bail};

/// The results of a stage's tests, read from their output.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Tally {
    /// Tests that passed.
    pub passed: usize,
    /// Tests that failed.
    pub failed: usize,
    /// The names of the failed tests.
    pub failures: Vec<String>,
    /// The first lines of each panic that failed a test.
    pub panics: Vec<Vec<String>>,
    /// The time of each test in seconds, and its name.
    pub times: Vec<(f64, String)>,
}

/// The summary shows so many lines of a panic, with so many characters each. A CI service may keep only the end of a log.
const PANIC_LINES: usize = 4;
const PANIC_CHARACTERS: usize = 500;

/// A test program hangs if it prints nothing for so long. The slowest test takes a fifth of this on a busy machine.
const SILENCE_MAX: Duration = Duration::from_secs(10 * 60);

/// Runs a command that runs tests. Prints its output as it arrives, and adds the results of the tests to `tally`.
///
/// # Errors
/// The command cannot be started, fails or hangs. The message begins with `what`.
pub(crate) fn run_tests(command: &mut Command, what: &str, tally: &mut Tally) -> Result<()> {
    run_tests_within(SILENCE_MAX, command, what, tally)
}

fn run_tests_within(silence_max: Duration, command: &mut Command, what: &str, tally: &mut Tally) -> Result<()> {
    let mut child = command
        .stdout(Stdio::piped())
        .spawn()
        .with_context(|| format!("{what}: `{}` cannot be started", command.get_program().display()))?;
    let output = child.stdout.take().context("the output of the tests is not piped")?;
    let (sender, lines) = mpsc::channel();
    thread::spawn(move || {
        let mut read = BufReader::new(output).split(b'\n').map_while(Result::ok);
        read.try_for_each(|line| sender.send(String::from_utf8_lossy(&line).into_owned()))
    });
    let has_hung = loop {
        match lines.recv_timeout(silence_max) {
            Ok(line) => {
                println!("{line}");
                tally.count(&line);
            }
            Err(end) => break end == RecvTimeoutError::Timeout,
        }
    };
    if has_hung {
        os::end_child(&mut child);
    }
    let status = child
        .wait()
        .with_context(|| format!("{what}: its exit status cannot be read"))?;
    if has_hung {
        bail!("{what} was ended: it printed nothing for {} s", silence_max.as_secs());
    }
    if !status.success() {
        bail!("{what} failed ({status})");
    }
    Ok(())
}

impl Tally {
    /// Adds what a line of output reports. The line comes from the test runner of cargo or of wasm-bindgen.
    pub(crate) fn count(&mut self, line: &str) {
        let line = line.trim();
        if let Some((test, seconds)) = timed(line) {
            self.times.push((seconds, test.to_owned()));
        }
        if line.starts_with("thread '") && line.contains(" panicked at ") {
            self.panics.push(Vec::new());
        }
        if let Some(panic) = self.panics.last_mut().filter(|panic| panic.len() < PANIC_LINES) {
            panic.push(line.chars().take(PANIC_CHARACTERS).collect());
        }
        if let Some(result) = line.strip_prefix("test result: ") {
            self.passed += number_before(result, " passed");
            self.failed += number_before(result, " failed");
        } else if let Some(name) = line
            .strip_prefix("test ")
            .and_then(|rest| rest.split(" ... FAIL").next().filter(|name| *name != rest))
        {
            self.failures.push(name.trim().to_string());
        }
    }
}

/// Returns the name and the seconds of a finished test, from a line such as `test name ... ok <1.234s>`.
fn timed(line: &str) -> Option<(&str, f64)> {
    let (test, time) = line.strip_prefix("test ")?.strip_suffix("s>")?.rsplit_once('<')?;
    Some((test.split(" ... ").next()?, time.parse().ok()?))
}

/// Returns the number directly before `word`, or 0 if there is none.
fn number_before(text: &str, word: &str) -> usize {
    let before = text.split(word).next().unwrap_or_default();
    before
        .rsplit(|c: char| !c.is_ascii_digit())
        .next()
        .and_then(|digits| digits.parse().ok())
        .unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_test_program_that_hangs_is_ended() {
        let mut hangs = Command::new("sh");
        hangs.args(["-c", "sleep 1000; sleep 1000"]);
        let outcome = run_tests_within(Duration::from_secs(1), &mut hangs, "it", &mut Tally::default());
        assert_eq!(
            outcome.unwrap_err().to_string(),
            "it was ended: it printed nothing for 1 s"
        );
    }

    #[test]
    fn results_are_read_from_the_output_of_test_runners() {
        let mut tally = Tally::default();
        for line in [
            "test wal::tests::torn_tail ... ok",
            "test ring::tests::angles ... FAILED <1.250s>",
            "test result: FAILED. 41 passed; 1 failed; 0 ignored; 0 measured; 0 filtered out; finished in 0.31s",
            "test result: ok. 7 passed; 0 failed; 2 ignored; 0 filtered out; finished in 1.02s",
            "test log ... FAIL: it says why",
        ] {
            tally.count(line);
        }
        let failures = vec!["ring::tests::angles".to_string(), "log".to_string()];
        assert_eq!(
            tally,
            Tally {
                passed: 48,
                failed: 1,
                failures,
                panics: Vec::new(),
                times: vec![(1.25, "ring::tests::angles".to_string())],
            }
        );
    }
}
