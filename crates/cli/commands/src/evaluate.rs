//! `ftq evaluate`: compares scenarios under load, and writes a report with tables and plots.
//!
//! `runner` runs the turns of all scenarios. `live` measures one turn of real nodes, in `processes` or `containers`, and `simulated` one in virtual time. Both
//! return a `Measurement`. `series` calculates the mean of all turns and its range. `report`, `tables` and `plots` show the results, and do not depend on where
//! the nodes ran. Real nodes are measured only from outside: by their `/metrics`, and by what the system reports.
//!
//! `ramp` searches the highest throughput, with the steps that `ramp_steps` measures. `load` sends the pushes of both turns and steps.

mod chart;
mod conditions;
mod containers;
mod live;
mod load;
mod machine;
mod measurement;
mod pdf_page;
mod plots;
mod processes;
mod ramp;
mod ramp_steps;
mod ramp_words;
mod render;
mod report;
mod runner;
mod scenario;
mod series;
mod simulated;
mod tables;
mod text;

use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use self::conditions::Conditions;
use self::render::Renderer;
use self::report::{Evaluation, Results};
use self::runner::EvaluationRunner;
use self::scenario::{Comparison, Plan, Scenario};
use crate::Build;
use crate::exit::Exit;
use crate::progress::Line;
use crate::signals::Signals;
use crate::{files, folder_lock, out};

const EXAMPLES: &str = "Examples:
  ftq evaluate                              takes about three minutes
  ftq evaluate nodes --quick                compares 3, 5 and 9 nodes
  ftq evaluate leader --against simulator   the same figures on every machine

A scenario pushes at a fixed rate. To find the highest throughput of real nodes,
the rate rises until over 1 % of the answers take longer than 250 ms.

A file for --scenarios has 2 to 4 scenarios. The second one here has only the
required keys:
  [[scenario]]
  name = \"three in memory\"
  nodes = 3                # default: 5
  storage = \"memory\"       # or \"log\"; default: \"sqlite\"
  pushes_per_s = 200
  items = 10               # items of each push; default: 1
  leader_dies = true       # kills the leader halfway; default: false

  [[scenario]]
  name = \"defaults\"
  pushes_per_s = 200

  [[highest_throughput]]   # optional, for up to 4 clusters
  nodes = 3
  storage = \"log\"

The report has report.html, report.pdf, the plots as PDF, PNG and SVG, and all
figures as CSV and JSON. A sample run of each scenario is saved with the logs of
its nodes.";

#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Evaluate {
    /// The scenarios to compare
    #[arg(value_enum, default_value_t = Comparison::Messages)]
    comparison: Comparison,
    /// Compares the scenarios of this file instead
    #[arg(long, value_name = "FILE", conflicts_with = "comparison")]
    scenarios: Option<PathBuf>,
    /// Where the nodes run; several values are separated by commas
    #[arg(long, value_enum, value_delimiter = ',', default_value = "processes")]
    against: Vec<Against>,
    /// How often each scenario runs, 2 to 30
    #[arg(long, value_name = "N", default_value_t = 5, value_parser = clap::value_parser!(u16).range(2..=30))]
    turns: u16,
    /// How long each turn pushes, 1 to 600 seconds
    #[arg(long, value_name = "N", default_value_t = 10, value_parser = clap::value_parser!(u16).range(1..=600))]
    seconds: u16,
    /// Runs only 3 turns of 3 seconds
    #[arg(long, conflicts_with_all = ["turns", "seconds"])]
    quick: bool,
    /// The folder for the report
    ///
    /// The nodes use the disk of this folder. An older report in it is replaced, other files are
    /// refused.
    #[arg(long, value_name = "DIR", verbatim_doc_comment, default_value = "ftqueue-evaluation")]
    out: PathBuf,
    /// The container image for `compose`
    #[arg(long, value_name = "NAME", default_value = "ftqueue")]
    image: String,
}

impl Evaluate {
    /// Returns the words of this command that need Unix. Only the simulator works on every system.
    pub(crate) fn part_for_unix(&self) -> Option<&'static str> {
        self.against.iter().find_map(|against| match against {
            Against::Processes => Some("evaluate --against processes"),
            Against::Compose => Some("evaluate --against compose"),
            Against::Simulator => None,
        })
    }
}

/// Where the nodes run.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
enum Against {
    /// As processes of this machine
    Processes,
    /// In the simulator, which gives the same figures on every machine
    Simulator,
    /// In containers, with Docker Compose; `cargo xtask image` builds the image
    Compose,
}

impl Against {
    fn key(self) -> &'static str {
        match self {
            Against::Processes => "processes",
            Against::Simulator => "simulator",
            Against::Compose => "compose",
        }
    }

    /// Returns the words that end a line of progress.
    fn place(self) -> &'static str {
        match self {
            Against::Processes => "(nodes as processes)",
            Against::Simulator => "(nodes in the simulator)",
            Against::Compose => "(nodes in containers)",
        }
    }

    fn environment(self) -> &'static str {
        match self {
            Against::Processes => "Nodes as processes of this machine",
            Against::Simulator => "Nodes in the simulator",
            Against::Compose => "Nodes in containers of this machine",
        }
    }

    /// Returns two notes for the report: about the environment, and about the saved runs.
    fn about(self) -> [String; 2] {
        let files =
            |what: &str| format!("A sample run of each scenario was saved. It is not part of these figures. {what}");
        match self {
            Against::Processes => [
                String::new(),
                files("Open its run.ftq with `ftq open`. The logs of its nodes are in the same folder:"),
            ],
            Against::Simulator => [
                simulated::conditions(),
                files("Open its run.ftq with `ftq open`. The logs of its nodes are in the same folder:"),
            ],
            Against::Compose => [
                "The nodes run the program of the image, which can differ from the program that measured them"
                    .to_owned(),
                files("Runs in containers are not recorded, so there are only the logs of its nodes:"),
            ],
        }
    }
}

/// Runs the command.
///
/// # Errors
/// A scenario is not possible, the nodes cannot be started, or the folder cannot be written.
pub(crate) fn evaluate(args: &Evaluate, build: &Build) -> Result<Exit, String> {
    let signals = Signals::listen()?;
    let conditions = Conditions::collect(build);
    let (title, plan) = match &args.scenarios {
        Some(file) => (format!("The scenarios of {}", file.display()), Plan::read(file)?),
        None => (args.comparison.title().to_owned(), args.comparison.plan()),
    };
    let scenarios = &plan.scenarios;
    let (turns, seconds) = if args.quick { (3, 3) } else { (args.turns, args.seconds) };
    let lasts = Duration::from_secs(seconds.into());
    scenarios.iter().try_for_each(|scenario| scenario.check(lasts))?;
    let is_same = |scenario: &Scenario| scenario.storage == scenarios[0].storage;
    if args.against.contains(&Against::Simulator) && !scenarios.iter().all(is_same) {
        return Err(
            "the simulator does not distinguish kinds of storage: leave it out for scenarios that differ in their storage".to_owned(),
        );
    }
    if args.against.contains(&Against::Compose) {
        containers::check_image(&args.image)?;
    }
    let names = scenarios.iter().map(|scenario| scenario.name.as_str());
    let renderer = Renderer::new(&names.chain([title.as_str(), &conditions.command]).collect::<Vec<_>>())?;
    if let Some(warning) = renderer.warning() {
        out::warn(&warning);
    }
    let _lock = folder_lock::lock(&args.out, "an evaluation", "--out")?;
    prepare_folder(&args.out)?;
    let mut runner = EvaluationRunner { args, signals: &signals, lasts, line: Line::new() };
    let mut results = Vec::new();
    for (position, against) in args.against.iter().enumerate() {
        if args.against[..position].contains(against) {
            continue;
        }
        let (series, saved_runs) = runner.run(*against, scenarios, turns)?;
        if series.iter().any(|series| series.turns.is_empty()) {
            break;
        }
        let ramps = runner.ramps(*against, &plan.highest_throughput)?;
        let lacks_ramps = *against == Against::Simulator && !plan.highest_throughput.is_empty();
        results.push(Results {
            key: against.key(),
            environment: against.environment(),
            about: against.about(),
            plots: plots::of_scenarios(&series)?,
            ramp_plots: plots::of_ramps(&ramps)?,
            ramps,
            why_no_ramps: lacks_ramps.then_some(ramp_words::NOT_SIMULATED),
            series,
            saved_runs,
        });
    }
    runner.line.clear();
    if results.is_empty() {
        out::warn("there is no report, because no turn of all scenarios was completed");
        // If the folder was empty, it is empty again.
        let _ = fs::remove_dir_all(args.out.join(RUNS));
        return Ok(signals.exit_code().map_or(Exit::Clean, Exit::Interrupted));
    }
    let evaluation = Evaluation {
        is_interrupted: signals.received(),
        title,
        conditions,
        turns: results.iter().map(|results| results.series[0].turns.len() as u16).min().unwrap_or(0),
        seconds: lasts.as_secs_f64(),
        results,
    };
    write(&evaluation, &plan, &renderer, &args.out)?;
    let report = args.out.join("report.html");
    out::print(&format!("{}\nThe report:  {}\n", evaluation.summary(), report.display()))?;
    Ok(signals.exit_code().map_or(Exit::Clean, Exit::Interrupted))
}

/// Deletes an older report in the folder.
///
/// # Errors
/// The folder has other files, which are not touched, or the system refuses.
fn prepare_folder(folder: &Path) -> Result<(), String> {
    let failed = |error: std::io::Error| format!("{}: {error}", folder.display());
    let is_empty = fs::read_dir(folder).map_err(failed)?.next().is_none();
    if is_empty {
        return Ok(());
    }
    let is_ours = |name: &str| OURS.contains(&name) || name.starts_with(".tmp");
    let mut names = fs::read_dir(folder).map_err(failed)?.flatten().map(|entry| entry.file_name());
    if !names.all(|name| is_ours(&name.to_string_lossy())) {
        return Err(format!("{} has other files: choose another folder with --out", folder.display()));
    }
    for old in [RUNS, PLOTS].map(|name| folder.join(name)).iter().filter(|old| old.exists()) {
        fs::remove_dir_all(old).map_err(failed)?;
    }
    // The new report replaces all other files, but may lack this one.
    let ramps = folder.join(tables::RAMPS);
    if ramps.exists() {
        fs::remove_file(ramps).map_err(failed)?;
    }
    Ok(())
}

/// The files and folders of a report. An interrupted evaluation can also leave folders that start with `.tmp`, and so does the lock on Windows.
const OURS: [&str; 12] = [
    RUNS,
    PLOTS,
    DATA,
    SCENARIOS,
    "report.html",
    "report.pdf",
    "figures.csv",
    "turns.csv",
    "latencies.csv",
    "over_time.csv",
    "messages.csv",
    tables::RAMPS,
];
const DATA: &str = "evaluation.json";
const SCENARIOS: &str = "scenarios.toml";
const RUNS: &str = "runs";
const PLOTS: &str = "plots";

/// Writes all files of the report.
fn write(evaluation: &Evaluation, plan: &Plan, renderer: &Renderer, folder: &Path) -> Result<(), String> {
    let write = |name: &str, bytes: &[u8]| files::write(&folder.join(name), bytes).map(drop);
    let plots = folder.join(PLOTS);
    fs::create_dir_all(&plots).map_err(|error| format!("{}: {error}", plots.display()))?;
    let first_page = evaluation.first_page();
    let mut pages = vec![first_page.as_str()];
    for results in &evaluation.results {
        for plot in results.ramp_plots.iter().chain(&results.plots) {
            let name = format!("{PLOTS}/{}-{}", results.key, plot.name);
            write(&format!("{name}.svg"), plot.svg.as_bytes())?;
            write(&format!("{name}.png"), &renderer.png(&plot.svg)?)?;
            write(&format!("{name}.pdf"), &renderer.pdf([plot.svg.as_str()])?)?;
            pages.push(&plot.svg);
        }
    }
    write("report.pdf", &renderer.pdf(pages)?)?;
    write("report.html", evaluation.html().as_bytes())?;
    write(SCENARIOS, plan.to_toml()?.as_bytes())?;
    for (name, table) in evaluation.tables()? {
        write(name, &table)?;
    }
    let data = serde_json::to_string_pretty(&evaluation.to_json()).map_err(|error| error.to_string())?;
    write(DATA, data.as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_file_in_the_help_works_as_it_is_printed() {
        let printed = crate::help::wrap(EXAMPLES);
        assert_eq!(printed.trim_end(), EXAMPLES, "a line is too long");
        let file = printed.lines().skip_while(|line| !line.contains("[[scenario]]"));
        let file: Vec<&str> = file.take_while(|line| line.is_empty() || line.starts_with(' ')).collect();
        let plan = Plan::parse(file.join("\n").as_bytes()).unwrap();
        assert_eq!((plan.scenarios.len(), plan.highest_throughput.len()), (2, 1));
        for scenario in plan.scenarios {
            scenario.check(Duration::from_secs(10)).unwrap();
        }
    }
}
