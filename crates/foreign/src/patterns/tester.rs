//! Recognises the lines that the tests of MIT 6.5840 and `go test` print themselves.

use observed::Guarantee;

use crate::scan::shortened;

/// The words with which the message of a failed test begins.
const FAILURES: [&str; 9] = [
    "--- FAIL",
    "apply error",
    "panic: ",
    "Fatal: ",
    "WARNING: DATA RACE",
    "expected one leader",
    "expected no leader",
    "failed to reach agreement",
    "history is not linearizable",
];

pub(super) enum TesterLine<'a> {
    /// A test begins, with new nodes.
    Begins(&'a str),
    /// The program of the tests ends. A loop may start it again.
    Ends,
    Fails(&'a str, Option<Guarantee>),
}

pub(super) fn recognise(line: &str) -> Option<TesterLine<'_>> {
    let text = shortened(line);
    // The line can be glued to a debug line, or have the prefix of a CI.
    let mut starts = ["Test (", "Test: ", "=== RUN"]
        .into_iter()
        .filter_map(|start| line.find(start));
    if let Some(at) = starts.find(|at| !line[..*at].ends_with(char::is_alphabetic)) {
        let name = line[at..].split("...").next().unwrap_or_default();
        return Some(TesterLine::Begins(shortened(name)));
    }
    if ["PASS", "FAIL"].contains(&text) || line.starts_with("ok  \t") {
        return Some(TesterLine::Ends);
    }
    let guarantee = if line.contains("(>1) leaders") {
        Some(Guarantee::ElectionSafety)
    } else if line.contains("apply error") && line.contains("!=") || line.contains("committed values do not match") {
        Some(Guarantee::StateMachineSafety)
    } else {
        None
    };
    let is_of_test_file = (line.starts_with("    ") && (text.starts_with("config.go:") || text.contains("_test.go:")))
        && text.contains(": ");
    let is_failure = guarantee.is_some() || is_of_test_file || FAILURES.iter().any(|words| line.contains(words));
    is_failure.then_some(TesterLine::Fails(text, guarantee))
}
