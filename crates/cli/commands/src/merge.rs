//! `ftq merge`: merges the results of `ftq fuzz --part` from several machines, as if one machine had run all seeds.

use std::collections::BTreeMap;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use serde::Deserialize;
use serde_json::json;
use sim::{CommitTimes, LeaderTime};

use crate::exit::Exit;
use crate::files;
use crate::out::{self, counted};
use crate::seed_range::SeedRange;

#[derive(Debug, clap::Args)]
#[command(after_help = "Example:\n  ftq merge part-*.json")]
pub(crate) struct Merge {
    /// Files with the output of `ftq fuzz --json`, or `-` for standard input
    ///
    /// Each file can have several parts. Lines that are not JSON objects are skipped, so you can
    /// pass collected logs.
    #[arg(required = true, value_name = "FILE")]
    files: Vec<PathBuf>,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

/// The maximum length of a file, in bytes. The results of any sensible number of parts are shorter.
const BYTES_MAX: usize = 64 * 1024 * 1024;

/// The JSON object of one part, with the keys that are needed here.
#[derive(Debug, Deserialize)]
#[serde(rename = "Part")]
struct PartReport {
    seeds: String,
    /// The seeds of all parts together. `None`: the seeds were not divided.
    part_of: Option<String>,
    runs: u64,
    events: u64,
    virtual_seconds: f64,
    unjudged: u64,
    #[serde(default)]
    leader_time: LeaderTime,
    #[serde(default)]
    runs_by_commit_ms: CommitTimes,
    coverage: BTreeMap<String, u64>,
    uncovered: Vec<String>,
    seed: Option<String>,
    #[serde(default)]
    violations: Vec<String>,
    repeat: Option<String>,
}

impl PartReport {
    fn seeds(&self) -> Result<SeedRange, String> {
        self.seeds.parse()
    }
}

/// Runs the command.
///
/// # Errors
/// A file cannot be read, or the parts are not one complete range. The error says which part is missing or there twice.
pub(crate) fn merge(args: &Merge) -> Result<Exit, String> {
    let mut parts = Vec::new();
    for file in &args.files {
        for (line, number) in read(file)?.lines().zip(1..) {
            // Collected logs also have lines of other programs.
            if line.trim_start().starts_with('{') {
                let part: PartReport = serde_json::from_str(line).map_err(|error| {
                    format!("{}, line {number} is not the output of `ftq fuzz --json`: {error}", file.display())
                })?;
                parts.push((part.seeds()?, part));
            }
        }
    }
    parts.sort_by_key(|(seeds, _)| seeds.first);
    let (Some((first, _)), Some((last, _))) = (parts.first(), parts.last()) else {
        return Err("the input has no results: use the output of `ftq fuzz --json`".to_owned());
    };
    let all = SeedRange { first: first.first, last: last.last };
    for pair in parts.windows(2) {
        let [(one, _), (next, _)] = pair else { continue };
        if one.last.checked_add(1) != Some(next.first) {
            let what = if next.first <= one.last { "overlap" } else { "are not next to each other" };
            return Err(format!("the parts {one} and {next} {what}: a part is there twice, or missing"));
        }
    }
    if let Some(whole) = parts[0].1.part_of.as_ref().filter(|whole| **whole != all.to_string()) {
        return Err(format!("the parts are only the seeds {all} of {whole}: a part is missing"));
    }
    let sum = |of: fn(&PartReport) -> u64| parts.iter().map(|(_, part)| of(part)).sum::<u64>();
    let (runs, events, unjudged) = (sum(|part| part.runs), sum(|part| part.events), sum(|part| part.unjudged));
    // The sum of whole microseconds is exactly the time of one machine that runs all seeds.
    let virtual_us = sum(|part| (part.virtual_seconds * 1e6).round() as u64);
    let virtual_seconds = virtual_us as f64 / 1e6;
    let mut leader_time = LeaderTime::default();
    parts.iter().for_each(|(_, part)| leader_time.add(part.leader_time));
    let mut commit_times = CommitTimes::default();
    parts.iter().for_each(|(_, part)| commit_times.merge(&part.runs_by_commit_ms));
    let mut coverage: BTreeMap<&str, u64> = BTreeMap::new();
    for (kind, count) in parts.iter().flat_map(|(_, part)| &part.coverage) {
        *coverage.entry(kind).or_default() += count;
    }
    let is_uncovered = |kind: &&String| parts.iter().all(|(_, part)| part.uncovered.contains(kind));
    let uncovered: Vec<&String> = parts[0].1.uncovered.iter().filter(is_uncovered).collect();
    // The parts are sorted, so this is the lowest seed that failed.
    let failed = parts.iter().find(|(_, part)| part.seed.is_some()).map(|(_, part)| part);
    let is_complete = failed.is_some() || u128::from(runs) == all.count();
    if args.json {
        out::print_json(json!({
            "seeds": all.to_string(),
            "parts": parts.len(),
            "runs": runs,
            "events": events,
            "virtual_seconds": virtual_seconds,
            "unjudged": unjudged,
            "leader_time": leader_time,
            "median_commit_ms": commit_times.percentile_ms(50),
            "p99_commit_ms": commit_times.percentile_ms(99),
            "runs_by_commit_ms": commit_times,
            "coverage": coverage,
            "uncovered": uncovered,
            "seed": failed.and_then(|part| part.seed.as_ref()),
            "violations": failed.map(|part| &part.violations),
            "repeat": failed.and_then(|part| part.repeat.as_ref()),
        }))?;
    } else {
        let mut text = format!(
            "{} of seeds {all} in {}: {virtual_seconds:.0} s of virtual time and {}\n{leader_time}\n{commit_times}\n",
            counted(runs, "run"),
            counted(parts.len() as u64, "part"),
            counted(events, "event")
        );
        for (kind, count) in &coverage {
            text += &format!("  {kind:<20} {count:>10}\n");
        }
        match failed {
            None => text += "no guarantee was violated\n",
            Some(part) => {
                let seed = part.seed.as_deref().unwrap_or_default();
                text += &format!("seed {seed} failed: {}\n", part.violations.join("; "));
                if let Some(repeat) = &part.repeat {
                    text += &format!("repeat it on the machine of that part: {repeat}\n");
                }
            }
        }
        out::print(&text)?;
    }
    if failed.is_some() {
        return Ok(Exit::Violation);
    }
    if !uncovered.is_empty() {
        let uncovered: Vec<&str> = uncovered.into_iter().map(String::as_str).collect();
        out::warn(&format!("these faults never took effect: {}", uncovered.join(", ")));
        return Ok(Exit::Violation);
    }
    if !is_complete {
        out::warn("some seeds did not run, because a part was interrupted or reached its time limit");
        return Ok(Exit::Refused);
    }
    Ok(Exit::Clean)
}

fn read(file: &Path) -> Result<String, String> {
    let failed = |error: std::io::Error| {
        let advice = match error.kind() {
            std::io::ErrorKind::NotFound => ". `ftq fuzz --seeds 0..100 --part 0/2 --json > part-0.json` writes a part",
            _ => "",
        };
        format!("{}: {error}{advice}", file.display())
    };
    let mut bytes = Vec::new();
    if file == Path::new("-") {
        let read = std::io::stdin().take(BYTES_MAX as u64).read_to_end(&mut bytes);
        read.map_err(failed)?;
    } else {
        bytes = files::read(file, BYTES_MAX).map_err(failed)?;
    }
    // The `>` of Windows PowerShell writes UTF-16.
    Ok(encoding_rs::UTF_8.decode(&bytes).0.into_owned())
}
