//! `ftq ablations`: switches off one rule of Raft at a time, and searches for a run that violates a guarantee.

mod known;

use std::path::PathBuf;
use std::sync::Mutex;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::thread;
use std::time::Duration;

use raft_core::Rule;
use serde_json::{Value, json};
use sim::ablations::{Hunt, Search, hunt};

use crate::exit::Exit;
use crate::flag_values::{JOBS_MAX, rule};
use crate::progress::Line;
use crate::seeds::processors;
use crate::signals::Signals;
use crate::{files, help, out};

#[derive(Debug, clap::Args)]
#[command(after_help = help::rules())]
pub(crate) struct Ablations {
    /// Tests only this rule
    #[arg(long, value_name = "RULE", value_parser = rule)]
    rule: Option<Rule>,
    /// Gives up on a rule after this many seeds
    #[arg(long, default_value_t = 2_000, allow_negative_numbers = true, value_parser = clap::value_parser!(u64).range(1..))]
    seeds_max: u64,
    /// The number of rules at the same time, 1 to 256 (default: the number of processors)
    #[arg(long, allow_negative_numbers = true, value_parser = clap::value_parser!(u16).range(1..=JOBS_MAX))]
    jobs: Option<u16>,
    /// Searches for nothing, and only repeats the runs of a table that `--table` wrote: in a second instead of minutes
    #[arg(long, value_name = "FILE", conflicts_with_all = ["rule", "seeds_max", "table", "json"])]
    known: Option<PathBuf>,
    /// Also writes the result to this file, as a table in Markdown
    #[arg(long, value_name = "FILE")]
    table: Option<PathBuf>,
    /// Prints one JSON object
    #[arg(long)]
    json: bool,
}

/// The interval at which the main thread updates the progress, in wall time.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Runs the command.
///
/// # Errors
/// A file or standard output cannot be written.
pub(crate) fn ablations(args: &Ablations) -> Result<Exit, String> {
    if let Some(table) = &args.known {
        return known::check(table, args.jobs);
    }
    if let Some(path) = &args.table {
        files::check_writable(path)?;
    }
    let signals = Signals::listen()?;
    let rules: Vec<Rule> =
        Rule::ALL.iter().copied().filter(|rule| args.rule.is_none_or(|only| only == *rule)).collect();
    let mut hunts = hunt_all(args, &rules, &signals);
    hunts.sort_by_key(|hunt| hunt.rule);
    let is_complete = hunts.len() == rules.len() && !hunts.iter().any(Hunt::cut_short);
    let written = match &args.table {
        Some(path) if is_complete => files::write(path, format!("{HEAD}\n{}", table(&hunts)).as_bytes()).map(drop),
        Some(path) => {
            out::warn(&format!("{} was not written, because the table is incomplete", path.display()));
            Ok(())
        }
        None => Ok(()),
    };
    if args.json {
        let mut object = json!({
            "ablations": hunts.iter().map(to_json).collect::<Vec<_>>(),
            "interrupted": !is_complete,
        });
        if let Err(why) = &written {
            object["error"] = why.as_str().into();
        }
        out::print_json(object)?;
    } else {
        out::print(&table(&hunts))?;
    }
    written?;
    let missed: Vec<&str> =
        hunts.iter().filter(|hunt| hunt.caught().is_none() && !hunt.cut_short()).map(|hunt| hunt.rule.name()).collect();
    if !missed.is_empty() {
        out::warn(&format!("no run violated a guarantee without these rules: {}", missed.join(", ")));
    }
    Ok(match signals.exit_code() {
        _ if !missed.is_empty() => Exit::Violation,
        Some(code) if !is_complete => Exit::Interrupted(code),
        _ => Exit::Clean,
    })
}

/// Searches for all rules on several threads. After a signal, the result lacks some rules, and others are cut short.
fn hunt_all(args: &Ablations, rules: &[Rule], signals: &Signals) -> Vec<Hunt> {
    let next = AtomicUsize::new(0);
    let hunts = Mutex::new(Vec::new());
    let work = || {
        while let Some(rule) = rules.get(next.fetch_add(1, Ordering::Relaxed)) {
            if signals.received() {
                return;
            }
            let found = hunt(*rule, args.seeds_max, || !signals.received());
            hunts.lock().unwrap_or_else(|poisoned| poisoned.into_inner()).push(found);
        }
    };
    thread::scope(|scope| {
        let threads: Vec<_> = (0..processors(args.jobs)).map(|_| scope.spawn(work)).collect();
        let mut line = Line::new();
        while threads.iter().any(|thread| !thread.is_finished()) {
            thread::sleep(POLL_INTERVAL);
            let done = hunts.lock().map_or(0, |hunts| hunts.len());
            line.update(|| format!("{done} of {} rules", rules.len()));
        }
    });
    hunts.into_inner().unwrap_or_else(|poisoned| poisoned.into_inner())
}

/// The text above the table in `docs/reference/ablations.md`, which `--table` writes.
const HEAD: &str = "# Ablations

This table shows what breaks without each rule of Raft that has a switch.
`ftq ablations --table docs/reference/ablations.md` writes it: the command switches off one rule at a time and runs seeds
from 0 on, until a run violates a [guarantee](../internals/correctness.md#guarantees).

- *seeds needed*: with the faults that `ftq fuzz` draws. The rules up to `refuse_damaged_log` are tested without
  the extensions and their faults, because the extensions make the situations rare that need these rules.
- *in a special mixture*: with faults chosen for this rule, if the ordinary ones did not show it, or if only a
  [direct check](../internals/correctness.md#direct-checks) failed.

For example, *not in 100* beside *3* means that a hundred ordinary runs stayed correct without the rule, and that the third run
with the chosen faults did not. `ftq ablations --rule RULE` repeats one row.
";

fn table(hunts: &[Hunt]) -> String {
    let mut text = String::from(
        "| rule | broken without it | seeds needed | in a special mixture | Raft |\n|---|---|---:|---:|---|\n",
    );
    for hunt in hunts {
        let broken = match hunt.caught() {
            Some((_, violation)) => violation.guarantee.name(),
            None if hunt.cut_short() => "the search was interrupted",
            None => "no violation was found",
        };
        text.push_str(&format!(
            "| `{}` | {broken} | {} | {} | {} |\n",
            hunt.rule.name(),
            needed(&hunt.ordinary),
            hunt.special.as_ref().map_or_default(needed),
            hunt.rule.paper()
        ));
    }
    text
}

/// Returns the number of seeds that a search needed.
fn needed(search: &Search) -> String {
    match search.caught {
        Some(_) => search.seeds.to_string(),
        None => format!("not in {}", search.seeds),
    }
}

fn to_json(hunt: &Hunt) -> Value {
    json!({
        "rule": hunt.rule.name(),
        "property": hunt.caught().map(|(_, violation)| violation.guarantee.name()),
        "detail": hunt.caught().map(|(_, violation)| violation.detail.clone()),
        "seed": hunt.caught().map(|(seed, _)| seed.to_string()),
        "seeds": hunt.ordinary.seeds,
        "is_ordinary": hunt.ordinary.caught.is_some(),
        "cut_short": hunt.cut_short(),
        "special_seeds": hunt.special.as_ref().map(|search| search.seeds),
        "paper": hunt.rule.paper(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const WRITTEN: &str = include_str!("../../../../docs/reference/ablations.md");

    #[test]
    fn the_table_in_the_docs_has_this_head_and_the_page_has_its_rows() {
        let rows = WRITTEN.strip_prefix(&format!("{HEAD}\n{}", table(&[]))).expect(HEAD);
        let file = "../../features/rules/src/work/known_runs.txt";
        let file = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join(file);
        if std::fs::read_to_string(&file).unwrap() != rows {
            std::fs::write(&file, rows).unwrap();
            panic!("{} was outdated, and has been rewritten: commit it", file.display());
        }
    }
}
