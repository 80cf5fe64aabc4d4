//! Runs the benchmarks, keeps the result of each as JSON, and writes the figures of the manual and the README from these files.

mod tables;

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use anyhow::{Context, Result};
use clap::ValueEnum;
use serde_json::{Value, json};
use site::files::{self, read, write};
use site::workspace::{Programs, Workspace, run};

use crate::{bench, packages, speed};

/// The lines around a text that this command writes.
const BEGIN: &str = "<!-- `cargo xtask performance` writes from here -->\n";
const END: &str = "<!-- to here -->\n";

/// The documents with figures, and the folder with the result of the latest run of each part.
const MANUAL: &str = "docs/reference/performance.md";
const README: &str = "README.md";
const RUNS: &str = "docs/reference/performance";

/// A part of the product. All figures of a part come from one run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, ValueEnum)]
pub enum Part {
    /// The core beside raft-rs and OmniPaxos
    Core,
    /// Server processes beside etcd
    Servers,
    /// The speed of the simulator, and how it and a node grow
    Simulator,
    /// The page in Chromium
    Page,
    /// Large logs of other Rafts on the page
    Logs,
    /// Messages and bytes of a simulated cluster under load
    Load,
}

impl Part {
    fn file(self, root: &Path) -> PathBuf {
        let value = self.to_possible_value().expect("no part is hidden");
        root.join(RUNS).join(value.get_name()).with_extension("json")
    }

    fn latest_run(self, root: &Path) -> Result<Value> {
        let file = self.file(root);
        serde_json::from_str(&read(&file)?).with_context(|| format!("{} is no JSON", file.display()))
    }

    /// Runs the benchmarks of this part in an empty folder, and returns their results.
    fn measure(self, workspace: &Workspace, folder: &Path) -> Result<Value> {
        let as_for_tests = workspace.with_programs(Programs::AsForTests);
        let program = match self {
            // These figures do not depend on the speed of `ftq`.
            Part::Logs | Part::Load => as_for_tests.program("ftq", "ftq")?,
            _ => speed::compile_this_commit(workspace)?,
        };
        let cargo = |line: &str| workspace.cargo(&Vec::from_iter(line.split(' ')));
        let ftq = |line: &str| {
            let mut command = Command::new(&program);
            command.args(line.split(' ')).current_dir(folder);
            command
        };
        let evaluate = |what: &str, flags: &str| {
            run(&mut ftq(&format!("evaluate {what} --out {what}{flags}")), "`ftq evaluate`")?;
            scenarios(&folder.join(what).join("evaluation.json"))
        };
        let figures = folder.join("figures.txt");
        if matches!(self, Part::Core | Part::Servers) {
            run(&mut cargo("build --quiet --release --bin ftq-peers"), "compiling ftq-peers")?;
        }
        Ok(match self {
            Part::Core => json!({ "bench": json_of(&mut ftq("bench core --peers --json"))? }),
            Part::Servers => {
                packages::ensure_from("etcd", "etcd-server")?;
                let bench = json_of(&mut ftq("bench servers --json"))?;
                json!({ "bench": bench, "load": evaluate("messages", "")?.first() })
            }
            Part::Simulator => json!({
                "events_per_s": speed::events_a_second(&program)?,
                "scale": json_of(&mut cargo("run --quiet --release --package sim --example scale -- --json"))?,
            }),
            Part::Page => {
                bench::figures(&as_for_tests, &program, &figures)?;
                json!({ "figures": numbers(&read(&figures)?) })
            }
            Part::Logs => {
                bench::figures_of_large_logs(&as_for_tests, &figures)?;
                json!({ "figures": numbers(&read(&figures)?) })
            }
            Part::Load => {
                let mut all = evaluate("messages", " --against simulator")?;
                all.extend(evaluate("payloads", " --against simulator")?);
                json!({ "scenarios": all })
            }
        })
    }
}

/// Measures these parts, and rewrites the figures in the docs. The other parts keep the figures of their latest runs.
///
/// # Errors
/// A benchmark fails, etcd is missing, or a file cannot be written.
pub fn measure(workspace: &Workspace, parts: &[Part]) -> Result<()> {
    let (root, folder) = (&workspace.root, workspace.target.join("performance"));
    for part in parts {
        files::remove(&folder)?;
        fs::create_dir_all(&folder).with_context(|| format!("{} cannot be created", folder.display()))?;
        let mut result = part.measure(workspace, &folder)?;
        let commit =
            site::workspace::output(Command::new("git").args(["describe", "--always", "--dirty"]).current_dir(root));
        result["commit"] = json!(commit.as_deref().map(str::trim).ok());
        result["machine"] = json!(machine());
        write(&part.file(root), &format!("{result:#}\n"))?;
    }
    let texts = texts(root)?;
    print!("\n{}", texts[0].1);
    for (file, text) in texts {
        write(&root.join(file), &with_figures(&root.join(file), &text)?)?;
    }
    eprintln!("\nwrote these figures into {MANUAL}, and three of them into {README}; their runs are in {RUNS}");
    Ok(())
}

/// Returns the generated text of each document, from the latest runs.
fn texts(root: &Path) -> Result<[(&'static str, String); 2]> {
    let runs = tables::Runs {
        core: Part::Core.latest_run(root)?,
        servers: Part::Servers.latest_run(root)?,
        simulator: Part::Simulator.latest_run(root)?,
        page: Part::Page.latest_run(root)?,
        logs: Part::Logs.latest_run(root)?,
        load: Part::Load.latest_run(root)?,
    };
    Ok([(MANUAL, tables::all(&runs)?), (README, tables::headlines(&runs)?)])
}

/// Describes the processors of this machine.
fn machine() -> String {
    let count = std::thread::available_parallelism().map_or(1, usize::from);
    let model = (os::machine().processor).unwrap_or_else(|| std::env::consts::ARCH.to_owned());
    format!("{count} processors ({model})")
}

/// Runs a benchmark, and returns the JSON that it prints.
fn json_of(command: &mut Command) -> Result<Value> {
    eprintln!("measuring: {command:?}");
    let output = command.stderr(Stdio::inherit()).output();
    let output = output.with_context(|| format!("{command:?} cannot be started"))?;
    serde_json::from_slice(&output.stdout).with_context(|| format!("{command:?} printed no result"))
}

/// Returns each scenario of an evaluation as one object, with its settings and the mean of each figure.
fn scenarios(file: &Path) -> Result<Vec<Value>> {
    let evaluation: Value = serde_json::from_str(&read(file)?)?;
    let all = evaluation["results"][0]["scenarios"].as_array();
    let all = all.with_context(|| format!("{} has no scenarios", file.display()))?;
    let with_means = all.iter().map(|series| {
        let mut scenario = series["scenario"].clone();
        for (key, figure) in series["figures"].as_object().into_iter().flatten() {
            scenario[key] = figure["mean"].clone();
        }
        scenario
    });
    Ok(with_means.collect())
}

/// Reads lines of a key and a number.
fn numbers(text: &str) -> BTreeMap<String, f64> {
    let pairs = text.lines().filter_map(|line| line.split_once(' '));
    let parsed = pairs.filter_map(|(key, number)| Some((key.to_owned(), number.trim().parse().ok()?)));
    parsed.collect()
}

/// Returns the document in `file`, with `text` between its two marking lines.
fn with_figures(file: &Path, text: &str) -> Result<String> {
    let document = read(file)?;
    let around = document.split_once(BEGIN).and_then(|(before, rest)| Some((before, rest.split_once(END)?.1)));
    let (before, after) =
        around.with_context(|| format!("{} lacks the lines {BEGIN:?} and {END:?}", file.display()))?;
    Ok(format!("{before}{BEGIN}\n{text}\n{END}{after}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_documents_have_the_figures_of_the_latest_runs() {
        let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../..");
        for (name, text) in texts(&root).unwrap() {
            let file = root.join(name);
            let found = read(&file).unwrap();
            assert!(
                found == with_figures(&file, &text).unwrap(),
                "{name} differs from the runs in {RUNS}; `cargo xtask performance --no-run` writes this:\n{text}"
            );
            assert_ne!(found, with_figures(&file, "other figures").unwrap());
        }
    }
}
