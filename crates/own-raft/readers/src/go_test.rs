//! Recognises the lines that the tests of MIT 6.5840 and `go test` print themselves.

use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, AhoCorasickKind};
use observed::Guarantee;

use crate::values::shortened;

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

/// The start of the last line of a green test.
pub(crate) const PASSED: &str = "  ... Passed";

const STARTS: [&str; 3] = ["Test (", "Test: ", "=== RUN"];
const TWO_LEADERS: &str = "(>1) leaders";
const TWO_COMMANDS: &str = "committed values do not match";

/// Finds a part of each line of the tester. One such search is much faster than one for each part, and most lines have none.
static ANY_PART: LazyLock<AhoCorasick> = LazyLock::new(|| {
    let others = [TWO_LEADERS, TWO_COMMANDS, "PASS", "FAIL", "ok  \t", "config.go:", "test.go:"];
    let parts = FAILURES.into_iter().chain(STARTS).chain(others);
    let searcher = AhoCorasick::builder().kind(Some(AhoCorasickKind::DFA)).build(parts);
    searcher.expect("the parts are short")
});

pub(crate) enum TesterLine<'a> {
    /// A test begins, with new nodes.
    Begins(&'a str),
    /// The program of the tests ends. A loop may start it again.
    Ends,
    Passes,
    Fails(&'a str, Option<Guarantee>),
}

/// Reports whether the message of a failed test could also be a remark, which Go prints in the same form.
pub(crate) fn may_be_remark(message: &str) -> bool {
    message.contains(".go:") && !FAILURES.iter().any(|words| message.contains(words))
}

/// Reports whether a text is the output of tests. All nodes of a test print into the same file.
pub(crate) fn has_tests(text: &str) -> bool {
    ["Test (", "=== RUN", "--- FAIL", "... Passed"].iter().any(|it| text.contains(it))
}

/// Reports whether a text has a test of the course.
pub(crate) fn is_of_course(text: &str) -> bool {
    text.starts_with("Test (") || text.contains("\nTest (")
}

/// Reports whether a text has tests of the course, and no line of a node. No pattern can find anything in it.
pub(crate) fn lacks_debug_lines(text: &str) -> bool {
    let is_place = |line: &str| line.trim_start().starts_with('/') && line.contains(".go:");
    is_of_course(text) && (text.lines()).all(|line| line.trim().is_empty() || is_place(line) || is_of_no_node(line))
}

/// Reports whether a line is from Go itself or from the tester, such as a frame of a stack.
pub(crate) fn is_of_no_node(line: &str) -> bool {
    let starts = ["goroutine ", "created by ", "exit status ", "FAIL\t", "\t/", "\tTest", "labgob ", PASSED];
    let is_frame =
        line.contains(".(*") && line.ends_with(')') || ["(0x", "({0x", " +0x"].iter().any(|it| line.contains(it));
    is_frame || starts.iter().any(|start| line.starts_with(start)) || recognise(line).is_some()
}

pub(crate) fn recognise(line: &str) -> Option<TesterLine<'_>> {
    ANY_PART.find(line)?;
    let text = shortened(line);
    // The line can be glued to a debug line, or have the prefix of a CI.
    let mut starts = STARTS.into_iter().filter_map(|start| line.find(start));
    // A debug line that a person has added to a test lacks the dots.
    let is_title = |at: usize| at == 0 || line[at..].starts_with('=') || line[at..].contains("...");
    if let Some(at) = starts.find(|at| is_title(*at) && !line[..*at].ends_with(char::is_alphabetic)) {
        let name = line[at..].split("...").next().unwrap_or_default();
        return Some(TesterLine::Begins(shortened(name)));
    }
    if ["PASS", "FAIL"].contains(&text) || line.starts_with("ok  \t") {
        return Some(TesterLine::Ends);
    }
    if text.starts_with("--- PASS") {
        return Some(TesterLine::Passes);
    }
    let guarantee = if line.contains(TWO_LEADERS) {
        Some(Guarantee::ElectionSafety)
    } else if line.contains("apply error") && line.contains("!=") || line.contains(TWO_COMMANDS) {
        Some(Guarantee::StateMachineSafety)
    } else {
        None
    };
    let is_of_test_file = (line.starts_with("    ") && (text.starts_with("config.go:") || text.contains("test.go:")))
        && text.contains(": ");
    let is_failure = guarantee.is_some() || is_of_test_file || FAILURES.iter().any(|words| line.contains(words));
    is_failure.then_some(TesterLine::Fails(text, guarantee))
}
