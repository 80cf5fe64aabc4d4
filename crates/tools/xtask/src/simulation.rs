//! The group `simulation`: fixed seeds, new seeds, and the runs without a rule.

use std::process::Command;

use anyhow::Result;
use site::workspace::{Workspace, run};

/// The table of runs that violate a guarantee because a rule is switched off.
const ABLATIONS: &str = "docs/reference/ablations.md";

/// The seeds of every simulation.
const FIXED_SEEDS: &str = "0..1000";
/// The number of further seeds. They are new each time.
const FRESH_SEEDS: u64 = 250;
/// The length of the phase with faults, in seconds of virtual time.
const RUN_SECONDS: &str = "60";

/// Runs the group, and prints each command before its output.
pub(crate) fn run_all(workspace: &Workspace) -> Result<()> {
    let program = workspace.program("ftq", "ftq")?;
    let seconds_now =
        std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).map_or(0, |since| since.as_secs());
    let fresh = format!("{}..{}", seconds_now * FRESH_SEEDS, (seconds_now + 1) * FRESH_SEEDS);
    let failure = workspace.target.join("failure.ftq");
    let failure = failure.to_string_lossy();
    let ftq = |arguments: &[&str], what: &str| {
        println!("ftq {}", arguments.join(" "));
        run(Command::new(&program).args(arguments).current_dir(&workspace.root), what)
    };
    for seeds in [FIXED_SEEDS, &fresh] {
        let mut arguments = vec!["fuzz", "--seeds", seeds, "--seconds", RUN_SECONDS, "--trace", &failure];
        // A new seed can have so many faults that its cluster is mostly unavailable.
        if seeds == FIXED_SEEDS {
            arguments.push("--must-serve");
        }
        ftq(&arguments, "`ftq fuzz` (it says above what failed, and how to repeat it)")?;
    }
    // Without --known, `ftq ablations` would search for these runs again, which takes minutes.
    ftq(&["ablations", "--known", ABLATIONS], "`ftq ablations`")
}
