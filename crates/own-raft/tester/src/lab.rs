//! Runs the `go test` of the Raft lab of MIT 6.824 and 6.5840, and records each test as a run.
//!
//! `overlay` adds the tap to copies of the lab's files. `output` follows what the tests print. `recording` turns the tap's lines into
//! a transcript, which is translated like that of any other program. `contract` and `entries` judge what nodes tell the tester.
//! `findings` puts together what all of these tell.
//!
//! *Architecture Invariant:* nothing here writes to the lab's folders, and the tap concludes nothing.

mod contract;
mod entries;
mod findings;
mod go_reports;
mod hooks;
mod mistake;
mod output;
mod overlay;
mod recording;
mod stacks;

use std::ffi::OsString;
use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, Read};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::thread;
use std::time::Duration;

use os::ProcessGroup;
use tempfile::TempDir;

use crate::fields::Fields;
pub use findings::LabTest;
pub use mistake::Mistake;
use output::{Output, Printed};
use overlay::Layout;
use recording::Recording;
use stacks::Sources;

/// The pause between two looks at the output.
const PAUSE: Duration = Duration::from_millis(20);
/// A longer line of the output is read in parts.
const LINE_BYTES_MAX: u64 = 1 << 20;
/// The name of the tapped program of a node.
const DAEMON: &str = "raft1d";
/// The most bytes of the output in an error.
const QUOTED_BYTES_MAX: u64 = 2_000;

/// A student's lab, ready to be tested.
#[derive(Debug)]
pub struct Lab {
    layout: Layout,
    scratch: TempDir,
    /// The folder for the sockets of daemons. It is in `/tmp`, like those of the course, because their paths must be short.
    _sockets: Option<TempDir>,
    overlay: PathBuf,
    fields: Fields,
}

impl Lab {
    /// Finds the lab in a folder, and prepares its tapped copies.
    ///
    /// # Errors
    /// The folder has no lab in a known layout.
    pub fn find(folder: &Path, fields: Fields) -> Result<Lab, String> {
        let layout = Layout::find(folder)?;
        let scratch = TempDir::with_prefix("ftq-tap-").map_err(scratch_error)?;
        let sockets =
            layout.daemon().map(|_| TempDir::with_prefix_in("ftq-", "/tmp")).transpose().map_err(scratch_error)?;
        let overlay = layout.write_overlay(scratch.path(), sockets.as_ref().unwrap_or(&scratch).path())?;
        Ok(Lab { layout, scratch, _sockets: sockets, overlay, fields })
    }

    /// Returns the file with all that the latest `go test` has printed.
    pub fn output(&self) -> PathBuf {
        self.scratch.path().join("output")
    }

    /// Runs `go test` once. `goes_on` gets each test when it has ended, and `None` many times a second. It ends the tests by returning false.
    ///
    /// # Errors
    /// Go is missing, the lab does not compile, or no test runs.
    pub fn test(&self, arguments: &[OsString], goes_on: &mut dyn FnMut(Option<LabTest>) -> bool) -> Result<(), String> {
        refuse_what_hides_the_tap(arguments)?;
        if !self.build_daemon(arguments, goes_on)? {
            return Ok(());
        }
        let mut go = self.start(self.test_command(arguments))?;
        let mut lines = BufReader::new(File::open(self.output()).map_err(scratch_error)?);
        let (mut output, mut line, mut status) = (Output::default(), Vec::new(), None);
        let (folder, mut has_tests) = (self.layout.raft.display().to_string(), false);
        let has_succeeded = loop {
            (&mut lines).take(LINE_BYTES_MAX).read_until(b'\n', &mut line).map_err(scratch_error)?;
            let mut ended = Vec::new();
            if line.ends_with(b"\n") || line.len() as u64 >= LINE_BYTES_MAX {
                ended = output.add(&String::from_utf8_lossy(&line), &folder);
                line.clear();
            } else if let Some(has_succeeded) = status {
                break has_succeeded;
            } else {
                thread::sleep(PAUSE);
                let exit = go.leader.try_wait().map_err(|error| format!("go test: {error}"))?;
                status = exit.map(|exit| exit.success());
            }
            has_tests |= !ended.is_empty();
            if !self.hand_out(&ended, goes_on)? {
                return Ok(());
            } else if !goes_on(None) {
                // A person who ends a test that hangs wants to know where.
                let running = Vec::from_iter(output.interrupt("you have interrupted the test"));
                return self
                    .hand_out(&running, &mut |test| test.filter(|it| it.hangs).is_none_or(|it| goes_on(Some(it))))
                    .map(drop);
            }
        };
        // Daemons outlive a tester that has died.
        drop(go);
        let ended = output.finish(has_succeeded);
        if !has_tests && ended.is_empty() {
            return Err(self.why_no_test(has_succeeded));
        }
        self.hand_out(&ended, goes_on).map(drop)
    }

    /// Returns the flag for the race detector, if each node is a process. The course's Makefile switches it on then.
    fn race_flag<'a>(&self, arguments: &'a [OsString]) -> Option<&'a str> {
        let mut given = arguments.iter().filter_map(|it| it.to_str());
        let given =
            given.rfind(|it| it.trim_start_matches('-').split('=').next() == Some("race") && it.starts_with('-'));
        self.layout.daemon().map(|_| given.unwrap_or("-race"))
    }

    /// Builds the tapped program of a node, if the lab has one. Reports whether the tests are still wanted.
    fn build_daemon(
        &self,
        arguments: &[OsString],
        goes_on: &mut dyn FnMut(Option<LabTest>) -> bool,
    ) -> Result<bool, String> {
        let Some(source) = self.layout.daemon() else {
            return Ok(true);
        };
        let mut command = Command::new("go");
        command.args(["build", "-overlay"]).arg(&self.overlay).args(self.race_flag(arguments));
        command.arg("-o").arg(self.scratch.path().join(DAEMON)).arg(source);
        let mut go = self.start(command)?;
        while goes_on(None) {
            match go.leader.try_wait().map_err(|error| format!("go build: {error}"))? {
                Some(exit) if exit.success() => return Ok(true),
                Some(_) => return Err(self.why_no_test(false)),
                None => thread::sleep(PAUSE),
            }
        }
        Ok(false)
    }

    fn test_command(&self, arguments: &[OsString]) -> Command {
        let mut command = Command::new("go");
        // The vet of older versions cannot read an overlay. The tap follows one network at a time.
        command.args(["test", "-v", "-vet=off", "-count=1", "-parallel=1"]);
        // These override GOFLAGS.
        command.args(["-json=false", "-cover=false", "-overlay"]);
        command.arg(&self.overlay).args(self.race_flag(arguments)).args(arguments);
        command
    }

    /// Starts Go in the student's folder, with its output in [`Lab::output`].
    fn start(&self, mut command: Command) -> Result<ProcessGroup, String> {
        // A pipe would stall the nodes while a test is judged.
        let output = File::create(self.output()).map_err(scratch_error)?;
        // Go takes its folder from PWD, and the overlay has the paths without symbolic links.
        command.current_dir(&self.layout.raft).env("PWD", &self.layout.raft);
        command
            .envs(self.layout.environment())
            .env("FTQUEUE_LAB_RECORDINGS", self.scratch.path())
            .env("FTQUEUE_LAB_DAEMON", self.scratch.path().join(DAEMON));
        // A killed Go leaves its work folder behind.
        command.env("GOTMPDIR", self.scratch.path());
        command.stdin(Stdio::null()).stdout(output.try_clone().map_err(scratch_error)?).stderr(output);
        ProcessGroup::start(&mut command, "FTQUEUE_LAB").map_err(|error| match error.kind() {
            io::ErrorKind::NotFound => "Go is not installed, or `go` is not in PATH. ftq lab runs your own `go test`: install Go from https://go.dev/dl".to_owned(),
            _ => format!("go cannot be started: {error}"),
        })
    }

    fn why_no_test(&self, has_succeeded: bool) -> String {
        if has_succeeded {
            return "go test has run no test. `go test -list .` prints the names that -run can match".to_owned();
        }
        let mut printed = Vec::new();
        if let Err(error) =
            File::open(self.output()).and_then(|file| file.take(QUOTED_BYTES_MAX).read_to_end(&mut printed))
        {
            return scratch_error(error);
        }
        match String::from_utf8_lossy(&printed).trim_end() {
            printed if printed.contains("not defined: -overlay") => {
                "this Go is too old: ftq lab needs Go 1.16 or later".to_owned()
            }
            printed => format!("go test has failed before its first test:\n{printed}"),
        }
    }

    /// Reads the recordings of these tests, and passes them on. Reports whether more are wanted.
    fn hand_out(&self, tests: &[Printed], goes_on: &mut dyn FnMut(Option<LabTest>) -> bool) -> Result<bool, String> {
        for test in tests {
            for position in 0..test.networks.len().max(1) {
                let mut recording = Recording::default();
                if let Some(network) = test.networks.get(position) {
                    let path = self.scratch.path().join(network.to_string());
                    recording =
                        Recording::read(BufReader::new(File::open(&path).map_err(scratch_error)?), &self.fields);
                    fs::remove_file(path).map_err(scratch_error)?;
                }
                let (is_last, sources) = (position + 1 >= test.networks.len(), Sources(self.layout.raft.clone()));
                if !goes_on(Some(LabTest::new(test, is_last, &recording, &sources))) {
                    return Ok(false);
                }
            }
        }
        Ok(true)
    }
}

fn refuse_what_hides_the_tap(arguments: &[OsString]) -> Result<(), String> {
    let flags = arguments.iter().filter_map(|it| Some(it.to_str()?.strip_prefix('-')?.trim_start_matches('-')));
    for flag in flags.filter(|flag| !flag.ends_with("=false")) {
        if flag == "json" || flag.starts_with("json=") {
            return Err("ftq lab reads the plain output of go test. For JSON, put --json before the --".to_owned());
        } else if flag.starts_with("cover") {
            return Err(format!(
                "with -{flag}, Go compiles your files without the tap, so nothing would be recorded. Leave it out"
            ));
        }
    }
    Ok(())
}

fn scratch_error(error: io::Error) -> String {
    format!("the folder for temporary files cannot be used: {error}")
}
