//! Describes the conditions of an evaluation, for people who repeat it.

use std::env;
use std::path::Path;
use std::thread;
use std::time::{SystemTime, UNIX_EPOCH};

use serde::Serialize;

use crate::Build;
use crate::out::counted;

/// The conditions. Values that the system does not report are empty or 0.
#[derive(Debug, Serialize)]
pub(super) struct Conditions {
    /// The command line.
    pub(super) command: String,
    /// The version of the program, with its commit.
    pub(super) version: &'static str,
    /// The commit of its sources.
    pub(super) commit: &'static str,
    /// Whether the program is a release build, which is faster.
    pub(super) is_release: bool,
    /// The start of the evaluation, in seconds since 1970.
    pub(super) began_s: u64,
    pub(super) processor: String,
    pub(super) processors: usize,
    pub(super) memory_bytes: u64,
    pub(super) system: String,
}

impl Conditions {
    /// Collects the current conditions.
    pub(super) fn collect(build: &Build) -> Conditions {
        let machine = os::machine();
        Conditions {
            command: command(),
            version: build.version,
            commit: build.commit,
            is_release: !cfg!(debug_assertions),
            began_s: SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_secs()),
            processor: machine.processor.unwrap_or_default(),
            processors: thread::available_parallelism().map_or(1, Into::into),
            memory_bytes: machine.memory_bytes.unwrap_or(0),
            system: format!("{} {}", env::consts::OS, machine.release.unwrap_or_default()),
        }
    }

    /// Describes the program.
    pub(super) fn program(&self) -> String {
        let mut text = format!("ftq {}", self.version);
        if !self.is_release {
            text += ", a debug build, which is slower than a release";
        }
        text
    }

    /// Describes the machine.
    pub(super) fn machine(&self) -> String {
        let memory = match self.memory_bytes {
            0 => String::new(),
            bytes => format!(", {:.0} GB of memory", bytes as f64 / 1e9),
        };
        let processors = counted(self.processors as u64, "processor");
        match self.processor.as_str() {
            "" => format!("{processors}{memory}, {}", self.system),
            model => format!("{processors} ({model}){memory}, {}", self.system),
        }
    }
}

/// Returns the command line of this process, quoted for a shell.
fn command() -> String {
    let args = env::args_os().skip(1).map(|arg| os::quote(&arg.to_string_lossy()));
    let quoted = args.collect::<Vec<_>>().join(" ");
    let program = env::args_os().next().unwrap_or_default();
    let name = Path::new(&program).file_name().unwrap_or_default().to_string_lossy().into_owned();
    format!("{name} {quoted}")
}
