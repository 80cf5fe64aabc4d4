//! Runs a long check as a list of named stages, and prints a summary of their results and times.
//!
//! A stage that fails does not stop the later ones.

use std::fmt;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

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

/// The number of slowest tests in the summary.
const SLOWEST_SHOWN: usize = 10;

/// The stages that will run.
///
/// Call [`StageList::add`] for each stage, then [`StageList::run`].
#[derive(Default)]
pub struct StageList<'a> {
    stages: Vec<(&'static str, Work<'a>)>,
}

type Work<'a> = Box<dyn FnOnce(&mut Tally) -> Result<()> + 'a>;

impl<'a> StageList<'a> {
    /// Adds a stage at the end. The closure adds the results of its tests to the tally.
    pub fn add(&mut self, name: &'static str, work: impl FnOnce(&mut Tally) -> Result<()> + 'a) {
        self.stages.push((name, Box::new(work)));
    }

    /// Runs the stages in their order, and returns their results. Prints a heading before each stage.
    pub fn run(self) -> Stages {
        let names: Vec<_> = self.stages.iter().map(|(name, _)| *name).collect();
        let started = Instant::now();
        let mut stages = Stages::default();
        for (position, (name, work)) in self.stages.into_iter().enumerate() {
            println!("\n{}", heading(&names, position, started.elapsed()));
            stages.run(name, work);
        }
        stages
    }
}

/// Returns the heading of the stage at `position`: its name, and the stages that remain.
fn heading(names: &[&str], position: usize, elapsed: Duration) -> String {
    let remaining = match &names[position + 1..] {
        [] => "this is the last stage".to_owned(),
        [last] => format!("1 stage remains: {last}"),
        rest => format!("{} stages remain: {}", rest.len(), rest.join(", ")),
    };
    format!(
        "=== stage {} of {}: {}\n{} min so far; {remaining}",
        position + 1,
        names.len(),
        names[position],
        elapsed.as_secs() / 60
    )
}

/// The results of the stages that have run. Print the value to get the summary.
#[derive(Debug, Default)]
pub struct Stages {
    finished: Vec<Stage>,
}

#[derive(Debug)]
struct Stage {
    name: &'static str,
    took: Duration,
    tally: Tally,
    error: Option<String>,
}

impl Stages {
    /// Runs the stage and stores its result.
    fn run(&mut self, name: &'static str, stage: Work) {
        let started = Instant::now();
        let mut tally = Tally::default();
        let error = stage(&mut tally).err().map(|error| format!("{error:#}"));
        if let Some(error) = &error {
            eprintln!("error: {error}");
        }
        self.finished.push(Stage {
            name,
            took: started.elapsed(),
            tally,
            error,
        });
    }

    /// Reports whether every stage has passed.
    pub fn all_passed(&self) -> bool {
        self.finished.iter().all(|stage| stage.error.is_none())
    }
}

impl fmt::Display for Stages {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let width = self.finished.iter().map(|stage| stage.name.len()).max().unwrap_or(0);
        writeln!(f, "=== summary")?;
        for Stage {
            name,
            took,
            tally,
            error,
        } in &self.finished
        {
            let outcome = if error.is_none() { "ok" } else { "FAILED" };
            write!(f, "{name:<width$}  {outcome:<6}  {:>6.1} s", took.as_secs_f64())?;
            match (tally.passed, tally.failed) {
                (0, 0) => writeln!(f)?,
                (passed, failed) => writeln!(f, "  {passed} passed, {failed} failed")?,
            }
            for failure in &tally.failures {
                writeln!(f, "{:width$}  failed: {failure}", "")?;
            }
            for line in tally.panics.iter().flatten().filter(|line| !line.is_empty()) {
                writeln!(f, "{:width$}  {line}", "")?;
            }
            if let Some(error) = error {
                writeln!(f, "{:width$}  {}", "", error.lines().next().unwrap_or_default())?;
            }
        }
        let mut times: Vec<_> = self.finished.iter().flat_map(|stage| &stage.tally.times).collect();
        times.sort_by(|one, other| other.0.total_cmp(&one.0));
        if !times.is_empty() {
            writeln!(f, "the slowest tests:")?;
        }
        for (seconds, name) in times.iter().take(SLOWEST_SHOWN) {
            writeln!(f, "  {seconds:>6.1} s  {name}")?;
        }
        let took: Duration = self.finished.iter().map(|stage| stage.took).sum();
        write!(
            f,
            "{:<width$}  {:<6}  {:>6.1} s",
            "all",
            if self.all_passed() { "ok" } else { "FAILED" },
            took.as_secs_f64()
        )
    }
}

/// Runs a command that runs tests. Prints its output as it arrives, and adds the results of the tests to `tally`.
///
/// # Errors
/// The command cannot be started, or fails. The message begins with `what`.
pub fn run_tests(command: &mut Command, what: &str, tally: &mut Tally) -> Result<()> {
    let mut child = command
        .stdout(Stdio::piped())
        .spawn()
        .with_context(|| format!("{what}: `{}` cannot be started", command.get_program().display()))?;
    let output = child.stdout.take().context("the output of the tests is not piped")?;
    for line in BufReader::new(output).split(b'\n') {
        let line = line.with_context(|| format!("{what}: its output cannot be read"))?;
        let line = String::from_utf8_lossy(&line);
        println!("{line}");
        tally.count(&line);
    }
    let status = child
        .wait()
        .with_context(|| format!("{what}: its exit status cannot be read"))?;
    if !status.success() {
        bail!("{what} failed ({status})");
    }
    Ok(())
}

impl Tally {
    /// Adds what a line of output reports. The line comes from the test runner of cargo or of wasm-bindgen.
    fn count(&mut self, line: &str) {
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

/// Makes the test programs of `cargo test` print how long each test takes, and passes them `options`.
///
/// Rust's test harness prints times only with unstable options, which the variable `RUSTC_BOOTSTRAP` allows. Only the
/// test programs get this variable, through cargo's `runner` setting. If the compiler saw it, cargo would compile
/// everything again.
pub fn with_times(command: &mut Command, options: &[&str]) {
    let runner = format!("CARGO_TARGET_{}_RUNNER", env!("XTASK_TARGET"));
    command.env(runner, "env RUSTC_BOOTSTRAP=1");
    command
        .args(["--", "-Zunstable-options", "--report-time"])
        .args(options);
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
    fn a_heading_names_the_stage_and_those_that_remain() {
        let names = ["clippy", "native tests", "simulation"];
        let headings = [0, 1, 2].map(|position| heading(&names, position, Duration::from_secs(100 * position as u64)));
        assert_eq!(
            headings,
            [
                "=== stage 1 of 3: clippy\n0 min so far; 2 stages remain: native tests, simulation",
                "=== stage 2 of 3: native tests\n1 min so far; 1 stage remains: simulation",
                "=== stage 3 of 3: simulation\n3 min so far; this is the last stage",
            ]
        );
    }

    #[test]
    fn later_stages_run_after_a_failure() {
        let mut plan = StageList::default();
        plan.add("first", |_| bail!("it broke"));
        plan.add("second", |_| Ok(()));
        let stages = plan.run();
        let results: Vec<_> = stages
            .finished
            .iter()
            .map(|stage| (stage.name, stage.error.as_deref()))
            .collect();
        assert_eq!(results, [("first", Some("it broke")), ("second", None)]);
        assert!(!stages.all_passed());
    }

    #[test]
    fn the_summary_repeats_the_beginning_of_a_panic() {
        let output = "before\nthread 'a' (7) panicked at a.rs:1:2:\nassertion failed\n  left: 1\n right: 2\nafter";
        let mut plan = StageList::default();
        plan.add("tests", |tally| {
            output.lines().for_each(|line| tally.count(line));
            bail!("it broke")
        });
        let summary = plan.run().to_string();
        let shown: Vec<_> = output.lines().map(|line| summary.contains(line.trim())).collect();
        assert_eq!(shown, [false, true, true, true, true, false], "{summary}");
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
