//! `ftq ablations --known`: repeats only the runs that a table names.
//!
//! A search needs thousands of seeds for some rules. The table of the last search says which seed was the first to violate a guarantee, so one run a rule
//! shows that the checkers still catch it.

use std::path::Path;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::{fs, thread};

use raft_core::Rule;
use sim::ablations::KnownRun;
use sim::run;

use crate::exit::Exit;
use crate::out;
use crate::seeds::processors;

/// Repeats the runs of a table that `ftq ablations --table` wrote.
///
/// # Errors
/// The file is no such table, or lacks a rule.
pub(super) fn check(table: &Path, jobs: Option<u16>) -> Result<Exit, String> {
    let text = fs::read_to_string(table).map_err(|error| format!("{}: {error}", table.display()))?;
    let rows: Vec<KnownRun> = text.lines().filter_map(KnownRun::read).collect();
    let is_there = |rule: &&Rule| rows.iter().any(|row| row.rule == **rule);
    if let Some(missing) = Rule::ALL.iter().find(|rule| !is_there(rule)) {
        return Err(format!(
            "{} has no run for {}: `ftq ablations --table` writes the whole table",
            table.display(),
            missing.name()
        ));
    }
    let next = AtomicUsize::new(0);
    let differing = || {
        let mut found = Vec::new();
        while let Some(row) = rows.get(next.fetch_add(1, Ordering::Relaxed)) {
            let violated = run(&row.scenario(), |_| true).violation.map(|violation| violation.guarantee.name());
            if violated != Some(row.guarantee.as_str()) {
                let violated = violated.unwrap_or("nothing");
                found.push(format!("{}: {violated}, not {}", row.rule.name(), row.guarantee));
            }
        }
        found
    };
    let found: Vec<String> = thread::scope(|scope| {
        let threads: Vec<_> = (0..processors(jobs)).map(|_| scope.spawn(differing)).collect();
        threads
            .into_iter()
            .flat_map(|thread| thread.join().unwrap_or_else(|panic| std::panic::resume_unwind(panic)))
            .collect()
    });
    if found.is_empty() {
        out::print(&format!("all {} rules are caught, each by the run of the table\n", rows.len()))?;
        return Ok(Exit::Clean);
    }
    out::warn(&format!(
        "these runs violate other guarantees than {} says; if the simulator has changed, search again with `ftq ablations --table`:\n{}",
        table.display(),
        found.join("\n")
    ));
    Ok(Exit::Violation)
}
