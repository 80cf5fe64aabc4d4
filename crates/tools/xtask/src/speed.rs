//! Measures the simulator: compared with an earlier commit, and natively compared with a browser.

use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail};

use crate::tools;
use crate::worker_tests::wasm_pack_test;
use site::workspace::{Workspace, run};

/// The earlier commit for the comparison.
const BASELINE: &str = "e3649d1";

/// The run with all faults: its seed and number of nodes. The Worker's test `events_a_second` simulates the same run.
const WITH_FAULTS: (&str, &str) = ("3", "5");
/// The other runs that both commits simulate: the seed and the number of nodes of each, and its faults.
const OTHER_RUNS: [((&str, &str), &str); 5] =
    [(("11", "5"), "all"), (("3", "3"), "none"), (("3", "5"), "none"), (("11", "5"), "none"), (("3", "9"), "none")];
/// How often each commit simulates each run. The commits take turns, so a change in the machine's speed affects both.
const ROUNDS: usize = 7;

/// The speed of both commits in one run.
struct Comparison {
    /// The median events a second of the earlier commit.
    baseline: f64,
    /// The median events a second of this commit.
    here: f64,
    /// The median of the ratios of all pairs: two runs, one right after the other.
    ratio: f64,
    /// The number of events of the earlier commit and of this one. They differ if the core has changed.
    events: (f64, f64),
}

/// The result of [`figures`].
struct Figures {
    /// The release `ftq` of this commit, without a page.
    ftq: PathBuf,
    /// The release `ftq` of the earlier commit.
    baseline_ftq: PathBuf,
    /// The speeds with five nodes, all faults and checks, and 100 operations a second.
    with_faults: Comparison,
}

/// Compiles this commit and the earlier one, and compares their speeds in the run with all faults.
fn figures(workspace: &Workspace) -> Result<Figures> {
    let ftq = compile_this_commit(workspace)?;
    let baseline_ftq = compile_baseline(workspace)?;
    let with_faults = compare(&baseline_ftq, &ftq, WITH_FAULTS, "all")?;
    Ok(Figures { ftq, baseline_ftq, with_faults })
}

/// Returns the median speed of `ftq` with five nodes, all faults and checks, and 100 operations a second.
pub(crate) fn events_a_second(ftq: &Path) -> Result<f64> {
    let speeds = (0..ROUNDS).map(|_| Ok(simulate(ftq, WITH_FAULTS, "all")?.events_a_second()));
    Ok(median(&mut speeds.collect::<Result<Vec<f64>>>()?))
}

/// Measures the simulator and prints the results.
pub fn speed(workspace: &Workspace) -> Result<()> {
    let ftq = compile_this_commit(workspace)?;
    let native = match figures(workspace) {
        Ok(figures) => {
            print_comparisons(&figures)?;
            figures.with_faults.here
        }
        Err(why) => {
            println!("not compared with {BASELINE}: {why:#}");
            events_a_second(&ftq)?
        }
    };
    println!("\nwith all faults, seed {}, {} nodes:", WITH_FAULTS.0, WITH_FAULTS.1);
    println!("native  {native:>12.0} events a second");
    let wasm = measure_in_browser(workspace)?;
    println!("wasm    {wasm:>12.0} events a second");
    println!("ratio   {:>12.2}", wasm / native);
    Ok(())
}

/// Compares the commits in the other runs too, and prints a table of all runs.
fn print_comparisons(figures: &Figures) -> Result<()> {
    println!("events a second (600 s, median of {ROUNDS} pairs):");
    println!("seed  nodes  faults  {BASELINE:>12}  {:>12}  ratio  events", "this commit");
    print_row(WITH_FAULTS, "all", &figures.with_faults);
    let mut product = figures.with_faults.ratio;
    for (scenario, faults) in OTHER_RUNS {
        let comparison = compare(&figures.baseline_ftq, &figures.ftq, scenario, faults)?;
        print_row(scenario, faults, &comparison);
        product *= comparison.ratio;
    }
    let mean = product.powf(1.0 / (1 + OTHER_RUNS.len()) as f64);
    println!("geometric mean of the ratios: {mean:.2}");
    Ok(())
}

fn print_row((seed, nodes): (&str, &str), faults: &str, comparison: &Comparison) {
    let events = match comparison.events {
        (before, now) if before == now => format!("{now:.0}"),
        (before, now) => format!("{before:.0} and {now:.0}"),
    };
    println!(
        "{seed:>4}  {nodes:>5}  {faults:>6}  {:>12.0}  {:>12.0}  {:>5.2}  {events}",
        comparison.baseline, comparison.here, comparison.ratio
    );
}

/// Compares the speed of this commit with the earlier one in one run.
fn compare(earlier: &Path, here: &Path, scenario: (&str, &str), faults: &str) -> Result<Comparison> {
    let (mut before, mut now, mut ratios) = (Vec::new(), Vec::new(), Vec::new());
    let mut events = (0.0, 0.0);
    for _ in 0..ROUNDS {
        let (earlier, here) = (simulate(earlier, scenario, faults)?, simulate(here, scenario, faults)?);
        before.push(earlier.events_a_second());
        now.push(here.events_a_second());
        ratios.push(here.events_a_second() / earlier.events_a_second());
        events = (earlier.events, here.events);
    }
    Ok(Comparison { baseline: median(&mut before), here: median(&mut now), ratio: median(&mut ratios), events })
}

fn median(figures: &mut [f64]) -> f64 {
    figures.sort_by(f64::total_cmp);
    figures[figures.len() / 2]
}

/// The result of one simulation.
struct Simulation {
    /// The number of simulated events.
    events: f64,
    /// How long the simulation took, in seconds.
    wall_seconds: f64,
}

impl Simulation {
    fn events_a_second(&self) -> f64 {
        self.events / self.wall_seconds
    }
}

/// Simulates 600 seconds with `ftq sim`.
fn simulate(ftq: &Path, (seed, nodes): (&str, &str), faults: &str) -> Result<Simulation> {
    let mut command = Command::new(ftq);
    command.args(["sim", "--seed", seed, "--nodes", nodes, "--faults", faults]);
    let output = output_of(command.args(["--rate", "100", "--seconds", "600", "--json"]))?;
    let figures: serde_json::Value = serde_json::from_str(&output).context("`ftq sim --json` printed no JSON")?;
    let figure = |name: &str| figures[name].as_f64().with_context(|| format!("`ftq sim --json` printed no {name}"));
    Ok(Simulation { events: figure("events")?, wall_seconds: figure("wall_seconds")? })
}

/// Compiles the `ftq` of this commit, and returns its path.
pub(crate) fn compile_this_commit(workspace: &Workspace) -> Result<PathBuf> {
    compile(workspace, workspace.root.clone(), workspace.target.clone())
}

/// Returns the `ftq` of the earlier commit. Compiles it once, in a separate work tree in the target folder.
fn compile_baseline(workspace: &Workspace) -> Result<PathBuf> {
    let tree = workspace.target.join("speed").join(BASELINE);
    if !tree.join("Cargo.toml").is_file() {
        let mut git = Command::new("git");
        git.current_dir(&workspace.root);
        git.args(["worktree", "add", "--force", "--detach", "--quiet"]);
        let output = git.arg(&tree).arg(BASELINE).output().context("git cannot be started")?;
        if !output.status.success() {
            bail!(
                "git cannot check out the commit {BASELINE}; a shallow clone may lack it: {}",
                String::from_utf8_lossy(&output.stderr).trim()
            );
        }
    }
    compile(workspace, tree, workspace.target.join("speed").join("target"))
}

/// Compiles the `ftq` of the work tree `tree` into the folder `target`, and returns its path.
fn compile(workspace: &Workspace, tree: PathBuf, target: PathBuf) -> Result<PathBuf> {
    let mut cargo = workspace.cargo(&["build", "--quiet", "--release", "--bin", "ftq"]);
    run(
        // The simulator needs no page, and without one `ftq` compiles faster.
        cargo.current_dir(tree).env("CARGO_TARGET_DIR", &target).env("FTQUEUE_SITE", ""),
        "compiling ftq",
    )?;
    Ok(target.join("release").join("ftq"))
}

/// Simulates the run `WITH_FAULTS` in a browser, and returns the events a second.
fn measure_in_browser(workspace: &Workspace) -> Result<f64> {
    let tools = tools::ensure_wasm_tools(workspace)?;
    let mut command = wasm_pack_test(workspace, &tools, &["--release"])?;
    command.args(["--", "--include-ignored", "--nocapture", "events_a_second"]);
    let output = output_of(&mut command)?;
    let figure = output
        .split_once("events_per_second=")
        .map(|(_, rest)| rest.split(|letter: char| !letter.is_ascii_digit()).next());
    let figure = figure.flatten().and_then(|figure| figure.parse().ok());
    figure.with_context(|| format!("the measurement in the browser printed no result:\n{output}"))
}

/// Runs a measurement and returns its standard output.
fn output_of(command: &mut Command) -> Result<String> {
    let output = command.output().context("a measurement cannot be started")?;
    let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
    if !output.status.success() {
        bail!("a measurement failed:\n{}{}", text(&output.stdout), text(&output.stderr));
    }
    Ok(text(&output.stdout))
}
