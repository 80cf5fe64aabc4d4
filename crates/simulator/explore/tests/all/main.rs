//! Tests the search. They are one program, because each further program would need a long time to link.

mod deep_cases;
mod founding;
mod harms;
mod put_back;
mod random_runs;
mod replaced_disks;
mod searches;
mod without_rules;

use explore::{Bounds, CASES, Case, Counterexample, End, Report, Start, search};
use sim::check::Violation;

/// More memory than any of these searches needs.
const BYTES_MAX: usize = 2 << 30;

fn case(name: &str) -> Case {
    *CASES.iter().find(|case| case.name == name).unwrap()
}

fn searched(start: &Start, bounds: Bounds) -> Report {
    search(start, &bounds, BYTES_MAX, |_| true)
}

/// Returns the violation of a search, and what the simulator finds in its saved run.
#[track_caller]
fn confirmed(report: Report) -> (Counterexample, Violation) {
    let End::Violated(found) = report.end else {
        panic!("no violation: {report:?}");
    };
    let saved = sim::file::read(&sim::file::write(&found.scenario).unwrap()).unwrap();
    let violation = sim::run(&saved, |_| true).violation;
    let violation = violation.unwrap_or_else(|| panic!("the simulator finds nothing: {found:#?}"));
    (*found, violation)
}
