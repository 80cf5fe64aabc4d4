//! The group `simulation`: fixed seeds, new seeds, and the runs without a rule.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result};
use site::workspace::{Workspace, run};

/// The table of runs that violate a guarantee because a rule is switched off.
const ABLATIONS: &str = "docs/reference/ablations.md";

/// The seeds of every simulation.
const FIXED_SEEDS: &str = "0..1000";
/// The number of further seeds. They are new each time.
const FRESH_SEEDS: u64 = 250;
/// The length of the phase with faults, in seconds of virtual time.
const RUN_SECONDS: &str = "60";

/// Runs the group with the program `ftq`, and shows its output.
pub(crate) fn run_in_foreground(workspace: &Workspace, ftq: &Path) -> Result<()> {
    simulate(workspace, |arguments| {
        println!("ftq {}", arguments.join(" "));
        Ok(Command::new(ftq))
    })
}

/// Runs the group with the lowest priority, so that it takes no time from other tests. [`print_log`] shows its output.
pub(crate) fn run_in_background(workspace: &Workspace, ftq: &Path) -> Result<()> {
    let path = log_path(workspace);
    let log = File::create(&path).with_context(|| format!("{} cannot be written", path.display()))?;
    simulate(workspace, |arguments| {
        writeln!(&log, "ftq {}", arguments.join(" "))?;
        let mut command = Command::new("nice");
        command.args(["-n", "19"]).arg(ftq);
        command.stdout(log.try_clone()?).stderr(log.try_clone()?);
        Ok(command)
    })
}

/// Prints the output of [`run_in_background`].
pub(crate) fn print_log(workspace: &Workspace) {
    print!("{}", fs::read_to_string(log_path(workspace)).unwrap_or_default());
}

fn log_path(workspace: &Workspace) -> PathBuf {
    workspace.target.join("simulation.log")
}

/// `program` announces the arguments of a command, and returns the `ftq` that will get them.
fn simulate(workspace: &Workspace, program: impl Fn(&[&str]) -> Result<Command>) -> Result<()> {
    let seconds_now = std::time::SystemTime::now()
        .duration_since(std::time::UNIX_EPOCH)
        .map_or(0, |since| since.as_secs());
    let fresh = format!("{}..{}", seconds_now * FRESH_SEEDS, (seconds_now + 1) * FRESH_SEEDS);
    let failure = workspace.target.join("failure.ftq");
    let failure = failure.to_string_lossy();
    let ftq =
        |arguments: &[&str], what: &str| run(program(arguments)?.args(arguments).current_dir(&workspace.root), what);
    for seeds in [FIXED_SEEDS, &fresh] {
        let mut arguments = vec!["fuzz", "--seeds", seeds, "--seconds", RUN_SECONDS, "--trace", &failure];
        // A new seed can have so many faults that its cluster is mostly unavailable.
        if seeds == FIXED_SEEDS {
            arguments.push("--must-serve");
        }
        ftq(
            &arguments,
            "`ftq fuzz` (it says above what failed, and how to repeat it)",
        )?;
    }
    // Without --known, `ftq ablations` would search for these runs again, which takes minutes.
    ftq(&["ablations", "--known", ABLATIONS], "`ftq ablations`")
}
