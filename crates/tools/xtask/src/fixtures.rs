//! Writes the kept runs again: the saved runs that tests open.
//!
//! A manifest has the command that makes each run, and the hashes of the result. After a change to the core, the same
//! command makes a different run, so the tests need new files and new hashes.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};
use serde_json::{Value, json};

use site::workspace::{Workspace, run};

/// The folder of the kept runs, relative to the root of the workspace.
pub const FOLDER: &str = "tests/kept";
/// The file in this folder that lists the command and the hashes of each run.
pub const MANIFEST: &str = "manifest.json";

/// Makes every kept run again, updates its hashes, and prints which runs have changed.
///
/// # Errors
/// A run cannot be made, or the manifest cannot be read or written.
pub fn make(workspace: &Workspace) -> Result<()> {
    let ftq = workspace.program("ftq", "ftq")?;
    let folder = workspace.root.join(FOLDER);
    let manifest = folder.join(MANIFEST);
    let text = fs::read_to_string(&manifest).with_context(|| format!("{} cannot be read", manifest.display()))?;
    let mut runs: Value =
        serde_json::from_str(&text).with_context(|| format!("{} is not valid JSON", manifest.display()))?;
    for kept in runs.as_array_mut().context("the manifest is not a list")? {
        let name = kept["name"].as_str().context("a kept run has no name")?.to_owned();
        let hashes = make_one(&ftq, &folder.join(&name), kept).with_context(|| format!("{name} cannot be made"))?;
        let is_same = kept["hashes"] == hashes;
        println!("{name}: {}", if is_same { "unchanged" } else { "changed" });
        kept["hashes"] = hashes;
    }
    save_evaluation(workspace, &ftq, &folder)?;
    fs::write(&manifest, format!("{runs:#}\n")).with_context(|| format!("{} cannot be written", manifest.display()))
}

/// Runs an evaluation in the simulator and saves its figures. They are the same on every machine.
fn save_evaluation(workspace: &Workspace, ftq: &Path, folder: &Path) -> Result<()> {
    let out = workspace.target.join("evaluation");
    let mut evaluation = Command::new(ftq);
    evaluation.args(["evaluate", "leader", "--against", "simulator", "--quick", "--out"]);
    run(evaluation.arg(&out), "`ftq evaluate`")?;
    let (from, to) = (out.join("figures.csv"), folder.join("evaluation.csv"));
    fs::copy(&from, &to).with_context(|| format!("{} cannot be written", to.display()))?;
    Ok(())
}

/// Makes the file of one run with the command in `made_by`, and returns the hashes of the run.
fn make_one(ftq: &Path, file: &Path, kept: &Value) -> Result<Value> {
    let line = kept["made_by"].as_str().context("the manifest has no `made_by` for this run")?;
    // If the command writes no file, an old one must not pass for the new one.
    let _ = fs::remove_file(file);
    json_output(Command::new(ftq).args(line.split_whitespace().skip(1)).arg("--json").arg("--trace").arg(file))?;
    // `ftq fuzz` also saves the run as it was found. The tests only use the reduced run.
    let original: PathBuf = file.with_extension("original.ftq");
    let _ = fs::remove_file(original);
    let figures = json_output(Command::new(ftq).arg("replay").arg(file).arg("--json"))?;
    Ok(json!({ "trace": figures["trace_hash"], "state": figures["state_hash"] }))
}

/// Runs a command of `ftq` and returns the JSON object that it prints. A violated guarantee is no error, because some
/// runs are kept for their violation.
fn json_output(command: &mut Command) -> Result<Value> {
    let output = command.output().context("ftq cannot be started")?;
    if !matches!(output.status.code(), Some(0 | 1)) {
        bail!("{}", String::from_utf8_lossy(&output.stderr).trim());
    }
    serde_json::from_slice(&output.stdout).context("ftq printed no JSON")
}
