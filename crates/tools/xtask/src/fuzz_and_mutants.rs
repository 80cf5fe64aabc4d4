//! Runs the checks that take too long for every change: fuzzing guided by code coverage, and mutation tests.

use std::path::Path;

use anyhow::Result;

use crate::tools;
use site::workspace::{Workspace, run};

/// The fuzz targets. Each is a program of the package `fuzz`.
pub const FUZZ_TARGETS: [&str; 16] = [
    "frame",
    "kept",
    "wal",
    "scenario",
    "command",
    "greeting",
    "cluster-file",
    "http-body",
    "lesson",
    "logs",
    "question",
    "edit",
    "episode",
    "foreign",
    "patterns",
    "maelstrom",
];
/// The crates that `cargo xtask mutants` changes.
const MUTATED: [&str; 2] = ["ftqueue-raft", "ftqueue"];
/// The time limit for the tests of a changed crate, in seconds. A change that causes an endless loop also counts as
/// noticed.
const MUTANT_SECONDS_MAX: &str = "60";

/// The option of the fuzzer with the time limit for one input, in seconds. A decoder that exceeds it has a fault.
const SECONDS_AN_INPUT_MAX: &str = "-timeout=10";
/// The option of the fuzzer with its memory limit, in megabytes. This includes the corpus. A decoder that exceeds it
/// has a fault.
const MEGABYTES_MAX: &str = "-rss_limit_mb=1024";

/// Creates the inputs that the fuzzer starts from, and saves them in `fuzz/corpus`. They come from scenarios and seeds.
pub fn write_corpus(workspace: &Workspace) -> Result<()> {
    // With all packages, cargo uses what it has compiled for the tests.
    let mut command = workspace.cargo(&["test", "--quiet", "--test", "corpus"]);
    command.args(["--", "--ignored", "--exact", "plant_seeds"]);
    run(&mut command, "writing the corpus of the fuzzer (fuzz/corpus)")
}

/// Fuzzes each target for this many seconds. Starts from the saved corpus, and adds the inputs that reach new code.
pub fn fuzz(workspace: &Workspace, targets: &[&str], seconds: u32) -> Result<()> {
    let path = tools::path_with(&tools::ensure_cargo_fuzz(workspace)?)?;
    let package = workspace.root.join("fuzz");
    for target in targets {
        let folder = workspace.target.join("corpus").join(target);
        // An earlier run may have left inputs that are no longer in the saved corpus.
        let _ = std::fs::remove_dir_all(&folder);
        copy_corpus(workspace, "unpack", target, &folder)?;
        let fuzzer = |verb: &str, options: &[&str]| {
            let mut command =
                workspace.cargo(&["fuzz", verb, "--sanitizer", "none", "--features", "libfuzzer", "--fuzz-dir"]);
            command.arg(&package).arg(target).arg(&folder).arg("--").args(options).env("PATH", &path);
            run(&mut command, &format!("fuzzing {target} (the failing input is in fuzz/artifacts)"))
        };
        let limits = [SECONDS_AN_INPUT_MAX, MEGABYTES_MAX];
        let time = format!("-max_total_time={seconds}");
        fuzzer("run", &[&limits[..], &[&time]].concat())?;
        // Only new edges of the code count. If the number of passes through each edge counted too, the corpus would be
        // ten times as large.
        fuzzer("cmin", &["-use_counters=0"])?;
        copy_corpus(workspace, "pack", target, &folder)?;
    }
    Ok(())
}

/// Makes many small changes to the core and the queues, one at a time, and lists those that the tests of their crate do
/// not notice.
pub fn mutants(workspace: &Workspace, options: &[String]) -> Result<()> {
    let path = tools::path_with(&tools::ensure_cargo_mutants(workspace)?)?;
    let mut command = workspace.cargo(&["mutants", "--timeout", MUTANT_SECONDS_MAX, "--output"]);
    command.arg(&workspace.target).env("PATH", path).env(sweep::VARIABLE, "1");
    for package in MUTATED {
        command.args(["--package", package]);
    }
    run(
        command.args(options),
        "`cargo mutants` (mutants.out in the target folder lists the changes that no test noticed)",
    )
}

/// Copies the saved corpus of a target into a folder (`unpack`), or the files of the folder back (`pack`).
fn copy_corpus(workspace: &Workspace, verb: &str, target: &str, folder: &Path) -> Result<()> {
    let mut command = workspace.cargo(&["run", "--quiet", "--package", "fuzz", "--bin", "corpus", "--", verb, target]);
    run(command.arg(folder), &format!("`corpus {verb} {target}`"))
}
