//! `ftq fuzz`: simulates many runs, until one violates a guarantee.

use std::path::{Path, PathBuf};
use std::time::Instant;

use raft_core::Rule;
use serde_json::{Value, json};
use sim::check::Violation;
use sim::shrink::Shrunk;
use sim::{Coverage, FaultKind, FaultKinds, SECONDS_MAX, ScenarioOptions};

use crate::exit::Exit;
use crate::extension_flags::ExtensionFlags;
use crate::flag_values::{JOBS_MAX, minutes, rule};
use crate::out::counted;
use crate::progress::Line;
use crate::saved_failure::{SavedFailure, save};
use crate::seed_range::{RangePart, SeedRange};
use crate::seeds::{self, Failure, Totals, processors};
use crate::signals::Signals;
use crate::{files, help, out};

const EXAMPLES: &str = "Examples:
  ftq fuzz --seeds 0..1000
  ftq fuzz --seeds 0..1000000 --minutes 30
  ftq fuzz --seeds 0..80000 --part 0/8 --json > part-0.json
                                runs the first of eight parts, for `ftq merge`";

#[derive(Debug, clap::Args)]
#[command(after_help = help::with_faults(EXAMPLES))]
pub(crate) struct Fuzz {
    /// The seeds to run
    ///
    /// `A..B` excludes B, `A..=B` includes it. The result is the same on any number of threads.
    #[arg(long, value_name = "A..B|A..=B")]
    seeds: SeedRange,
    /// Runs only part I of N of the seeds, for `ftq merge`
    ///
    /// On eight machines, use 0/8 to 7/8.
    #[arg(long, value_name = "I/N")]
    part: Option<RangePart>,
    /// The length of each run's phase with faults, in seconds of virtual time
    #[arg(long, default_value_t = 60, allow_negative_numbers = true, value_parser = clap::value_parser!(u32).range(1..=i64::from(SECONDS_MAX)))]
    seconds: u32,
    /// The kinds of faults in every run (default: each seed draws some)
    ///
    /// `crash,drop` has two kinds, `all,-pause` every kind except `pause`. All kinds are below.
    #[arg(long, value_name = "all|none|LIST", value_parser = FaultKinds::parse)]
    faults: Option<FaultKinds>,
    /// The number of runs at the same time, 1 to 256 (default: the number of processors)
    #[arg(long, allow_negative_numbers = true, value_parser = clap::value_parser!(u16).range(1..=JOBS_MAX))]
    jobs: Option<u16>,
    /// Starts no new run after this many minutes
    #[arg(long, allow_negative_numbers = true, value_parser = minutes)]
    minutes: Option<f64>,
    /// Also fails if the clusters were mostly unavailable
    ///
    /// This is so if the median run acknowledged less than half of its operations, or any run
    /// less than a tenth. Runs of one or two nodes do not count.
    #[arg(long)]
    must_serve: bool,
    #[command(flatten)]
    extensions: ExtensionFlags,
    /// A rule of Raft to switch off in every run: see `ftq ablations --help`
    #[arg(long, value_name = "RULE", value_parser = rule)]
    ablate: Option<Rule>,
    /// The file for the reduced run, if one violates a guarantee
    ///
    /// The run as it was found is saved next to it, by default as failure.original.ftq.
    #[arg(long, value_name = "FILE", default_value = "failure.ftq")]
    trace: PathBuf,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

/// A run that violated a guarantee, with its saved files.
struct Found<'a> {
    failure: &'a Failure,
    /// The violation of the original run.
    violation: &'a Violation,
    saved: SavedFailure,
}

impl Fuzz {
    /// Returns the kinds of faults and the extensions that should have taken effect, and did not. An extension needs certain faults, so it is
    /// only expected if the seeds draw everything.
    fn uncovered(&self, coverage: &Coverage) -> Vec<&'static str> {
        let flags = self.extensions;
        let kinds = self.faults.unwrap_or_else(FaultKinds::all).possible_with(flags.features.unwrap_or_default());
        let draws_all = self.faults.is_none() && flags.features.is_none() && flags.priorities.is_none();
        let unused = coverage.of_extensions().filter(|(_, count)| draws_all && *count == 0);
        coverage.lacking(kinds).into_iter().map(FaultKind::name).chain(unused.map(|(name, _)| name)).collect()
    }

    /// Returns the seeds of this machine's part.
    fn seeds(&self) -> Result<SeedRange, String> {
        self.part.map_or(Ok(self.seeds), |part| self.seeds.part(part))
    }
}

/// Runs the command.
///
/// # Errors
/// The file for a failing run cannot be written, no thread can be started, or standard output cannot be written.
pub(crate) fn fuzz(args: &Fuzz) -> Result<Exit, String> {
    // Without a place for the failing run, the search is useless.
    files::check_writable(&args.trace)?;
    let signals = Signals::listen()?;
    let started = Instant::now();
    let options = ScenarioOptions {
        seconds: Some(args.seconds),
        faults: args.faults,
        every_fault: args.faults.is_some(),
        ablate: args.ablate,
        features: args.extensions.features,
        priorities: args.extensions.priorities,
        ..ScenarioOptions::default()
    };
    let seeds = args.seeds()?;
    let count = seeds.count();
    let mut line = Line::new();
    let totals = seeds::run_all(seeds, options, processors(args.jobs), args.minutes, &signals, |runs| {
        line.update(|| format!("{runs} of {count} runs, {:.0} s", started.elapsed().as_secs_f64()))
    })?;
    line.clear();
    let wall_seconds = started.elapsed().as_secs_f64();
    let found = totals.failure.as_ref().and_then(|failure| {
        let violation = failure.outcome.violation.as_ref()?;
        let saved = save(failure, violation, &args.trace, &signals);
        Some(Found { failure, violation, saved })
    });
    report(args, &totals, found.as_ref(), wall_seconds, &signals)
}

/// Prints the result, and returns how the command ends.
fn report(
    args: &Fuzz,
    totals: &Totals,
    found: Option<&Found<'_>>,
    wall_seconds: f64,
    signals: &Signals,
) -> Result<Exit, String> {
    let uncovered = args.uncovered(&totals.coverage);
    if let Some(found) = found {
        out::warn(&found.summary());
        found.saved.notes.iter().for_each(|note| out::warn(note));
        if totals.may_fail_below {
            out::warn("some lower seeds were not finished, and may fail, too");
        }
    }
    let printed = if args.json {
        let mut object = to_json(args, totals, wall_seconds, &uncovered);
        object["interrupted"] = signals.received().into();
        if let Some(found) = found {
            found.add_to(&mut object, args);
        }
        out::print_json(object)
    } else {
        out::print(&to_text(args, totals, found, wall_seconds))
    };
    if let (Err(_), Some(found)) = (&printed, found) {
        // Standard output cannot be written, but the finding must not get lost.
        out::warn(&format!("{}; repeat it: {}", found.saved.violation, found.repeat(args)));
    }
    printed?;
    if found.is_some() {
        return Ok(Exit::Violation);
    }
    if let Some(code) = signals.exit_code() {
        return Ok(Exit::Interrupted(code));
    }
    if !uncovered.is_empty() {
        out::warn(&format!(
            "these faults never took effect: {}. Try more seeds, or more seconds",
            uncovered.join(", ")
        ));
        return Ok(Exit::Violation);
    }
    if args.must_serve && !totals.service.is_alive() {
        out::warn("the clusters were mostly unavailable, so these runs tested little: see the acknowledged operations");
        return Ok(Exit::Violation);
    }
    Ok(Exit::Clean)
}

impl Found<'_> {
    /// Describes the reduced run in one line.
    fn summary(&self) -> String {
        let SavedFailure { shrunk, stopped_by, .. } = &self.saved;
        let (nodes, faults, operations, _) = shrunk.scenario.size();
        let (seconds, load_seconds) = lengths(shrunk);
        let mut line = format!(
            "seed {} failed; its run was reduced to {}, {}, {} and {:.3} s ({load_seconds:.3} s with load) in {}",
            self.failure.scenario.settings.seed,
            counted(nodes, "node"),
            counted(faults as u64, "fault"),
            counted(operations as u64, "operation"),
            seconds,
            if shrunk.tries == 1 { "1 try".to_owned() } else { format!("{} tries", shrunk.tries) },
        );
        if let Some(what) = stopped_by {
            line.push_str(&format!("; {what} stopped the reduction"));
        }
        line
    }

    /// Returns the command that repeats the reduced run. If it could not be saved, the command repeats the original run.
    fn repeat(&self, args: &Fuzz) -> String {
        let command = self.saved.reduced.as_deref().map(replay_command);
        command.unwrap_or_else(|| self.sim_command(args))
    }

    /// Returns the command that repeats the original run from its seed.
    fn sim_command(&self, args: &Fuzz) -> String {
        let mut line = format!("ftq sim --seed {} --seconds {}", self.failure.scenario.settings.seed, args.seconds);
        if let Some(faults) = args.faults {
            line.push_str(&format!(" --faults {faults}"));
        }
        if let Some(rule) = args.ablate {
            line.push_str(&format!(" --ablate {}", rule.name()));
        }
        line + &args.extensions.typed()
    }

    /// Adds the finding to the JSON object of the command.
    fn add_to(&self, object: &mut Value, args: &Fuzz) {
        let SavedFailure { violation, shrunk, .. } = &self.saved;
        let (nodes, faults, operations, _) = shrunk.scenario.size();
        let (seconds, load_seconds) = lengths(shrunk);
        let path = |path: &Option<std::path::PathBuf>| path.as_ref().map(|path| path.to_string_lossy().into_owned());
        object["seed"] = self.failure.scenario.settings.seed.to_string().into();
        object["violations"] = json!([violation.to_string()]);
        object["violation"] = out::violation_to_json(violation);
        object["trace_hash"] = format!("{:016x}", self.saved.trace_hash).into();
        object["file"] = json!(path(&self.saved.reduced));
        object["repeat"] = self.repeat(args).into();
        object["shrunk"] = json!({
            "nodes": nodes,
            "faults": faults,
            "operations": operations,
            "seconds": seconds,
            "load_seconds": load_seconds,
            "tries": shrunk.tries,
            "cut_short_by": self.saved.stopped_by,
        });
        object["original"] = json!({
            "violation": out::violation_to_json(self.violation),
            "trace_hash": format!("{:016x}", self.failure.outcome.trace_hash),
            "file": path(&self.saved.original),
            "repeat": self.sim_command(args),
        });
        object["notes"] = json!(self.saved.notes);
    }
}

/// Returns the length of a reduced run up to its violation, and the length of its phase with load and faults, in seconds of virtual time. Many violations
/// show only after that phase.
fn lengths(shrunk: &Shrunk) -> (f64, f64) {
    let (violated_at, load) = (shrunk.violation.at, shrunk.scenario.settings.duration);
    (violated_at.0 as f64 / 1e6, violated_at.0.min(load.0) as f64 / 1e6)
}

/// Returns the command that replays a file.
fn replay_command(path: &Path) -> String {
    format!("ftq replay {} --until violation", out::quoted(path))
}

/// Returns a line with the command that shows a saved run on the page.
fn look_command(path: &Path) -> String {
    format!("look at it: ftq open {}\n", out::quoted(path))
}

/// Returns how often each kind of fault, and then each extension, took effect.
fn counts(coverage: &Coverage) -> impl Iterator<Item = (&'static str, u64)> {
    FaultKind::ALL.iter().map(|kind| (kind.name(), coverage.of(*kind))).chain(coverage.of_extensions())
}

fn to_json(args: &Fuzz, totals: &Totals, wall_seconds: f64, uncovered: &[&str]) -> Value {
    let coverage: serde_json::Map<_, _> =
        counts(&totals.coverage).map(|(name, count)| (name.to_owned(), count.into())).collect();
    json!({
        "seeds": args.seeds().unwrap_or(args.seeds).to_string(),
        "part_of": args.part.map(|_| args.seeds.to_string()),
        "runs": totals.runs,
        "events": totals.events,
        "virtual_seconds": totals.virtual_us as f64 / 1e6,
        "wall_seconds": wall_seconds,
        "seed": null,
        "violations": [],
        "unjudged": totals.unjudged,
        "median_acknowledged_per_mille": totals.service.median(),
        "least_acknowledged_per_mille": totals.service.least().map(|(share, _)| share),
        "least_acknowledged_seed": totals.service.least().map(|(_, seed)| seed.to_string()),
        "leader_time": totals.leader_time,
        "median_commit_ms": totals.commit_times.percentile_ms(50),
        "p99_commit_ms": totals.commit_times.percentile_ms(99),
        "runs_by_commit_ms": totals.commit_times,
        "coverage": coverage,
        "uncovered": uncovered,
        "repeat": null,
    })
}

fn to_text(args: &Fuzz, totals: &Totals, found: Option<&Found<'_>>, wall_seconds: f64) -> String {
    let mut text = format!(
        "{} of seeds {}: {:.0} s of virtual time and {} in {wall_seconds:.1} s\n",
        counted(totals.runs, "run"),
        args.seeds().unwrap_or(args.seeds),
        totals.virtual_us as f64 / 1e6,
        counted(totals.events, "event"),
    );
    text.push_str(&format!("{}\n{}\n{}\n", totals.service, totals.leader_time, totals.commit_times));
    // The counts show what a clean result is worth. Above a violation, they would only hide it.
    if found.is_none() {
        for (name, count) in counts(&totals.coverage) {
            text.push_str(&format!("  {name:<20} {count:>10}\n"));
        }
    }
    match found {
        Some(found) => text.push_str(&format!(
            "{}\nrepeat it: {}\n{}repeat the original run, from seed {}: {}\n  {}\n",
            found.saved.violation,
            found.repeat(args),
            found.saved.reduced.as_deref().map(look_command).unwrap_or_default(),
            found.failure.scenario.settings.seed,
            found.saved.original.as_deref().map_or_else(|| found.sim_command(args), replay_command),
            found.violation,
        )),
        None if totals.unjudged > 0 => text.push_str(&format!(
            "no guarantee was violated, but {} not completely judged\n",
            match totals.unjudged {
                1 => "1 of the runs was".to_owned(),
                runs => format!("{runs} of the runs were"),
            }
        )),
        None => text.push_str("no guarantee was violated\n"),
    }
    text
}
