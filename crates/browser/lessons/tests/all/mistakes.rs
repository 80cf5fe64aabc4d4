//! A file that is wrong, or that its run contradicts, is refused with the number of the line.

use lessons::{FILE_BYTES_MAX, Lesson};

use crate::files::checked;

const START: &str = "title: T\nstep: S\ndo: start all\nwait: the cluster agrees\n";

/// Asserts that these lines, after [`START`], are refused at the one that begins with `>`.
#[track_caller]
fn assert_refused(lines: &[&str], why: &str) {
    let text = [START, &lines.join("\n")].concat();
    let marked = text.lines().position(|line| line.starts_with('>')).unwrap() + 1;
    let error = checked(&text.replace('>', "")).unwrap_err();
    assert!(error.line == marked && error.why.contains(why), "{error}");
}

#[test]
fn a_dead_condition_fails() {
    assert_refused(&["do: crash all", ">wait: a node leads"], "does not hold");
    assert_refused(&["do: crash the leader", ">check: a node leads"], "does not hold");
    assert_refused(&["do: crash the leader", ">check: no node leads for 2000 ms"], "does not hold");
    assert_refused(&["step: Later", ">check: a node was elected"], "does not hold");
}

#[test]
fn what_does_not_exist_cannot_be_named() {
    assert_refused(&[">say: Node {a candidate}"], "does not exist");
    assert_refused(&[">do: crash node 6"], "does not exist");
    assert_refused(&[">light: entry 9"], "no log has");
}

#[test]
fn a_wrong_expected_answer_fails() {
    assert_refused(&["ask: Q", ">right: A", "if: no node leads"], "choice is wrong");
    assert_refused(&["ask: Q", "right: A", "if: a node leads", ">wrong: B", "if: all run"], "choice is right");
    assert_refused(&[">step: S", "ask: Q", "answer: a candidate"], "does not exist");
    assert_refused(&[">step: S", "ask: Q", "answer: all except the running nodes"], "does not exist");
}

#[test]
fn a_task_needs_a_solution_that_makes_the_difference() {
    let solution = "solution: S\ndo: crash node 1";
    assert_refused(&["task: T", ">goal: G", "if: node 2 is down", solution], "does not reach");
    assert_refused(&[">task: T", "goal: G", "if: a node leads", solution], "without any action");
    assert_refused(&[">task: T", "allow: links", "goal: G", "if: node 1 is down", solution], "cannot use");
    assert_refused(&[">task: T", "goal: G", "if: node 1 is down"], "“solution:”");
    assert_refused(
        &["task: T", "goal: G", "if: a node crashed", ">goal: Again", "if: a node crashed", solution],
        "does not reach",
    );
}

#[test]
fn a_line_that_cannot_be_read_is_explained() {
    assert_refused(&[">do: crash the laeder"], "“laeder”");
    assert_refused(&[">wait: the leader"], "fits no pattern");
    assert_refused(&[">say: {the term"], "not closed");
    assert_refused(&["", "# A comment", ">Hello"], "must begin with a key");
    assert_refused(&[">nodes: 3"], "cannot stand here");
    assert_refused(&["ask: Q", ">right: A"], "“if:”");
}

#[test]
fn a_lesson_over_a_recorded_run_is_not_checked_against_another_run() {
    let error = checked("title: T\nrun: abc\nstep: S\ncheck: no node leads").unwrap_err();
    assert!(error.why.contains("recorded run"), "{error}");
}

#[test]
fn a_translation_has_the_same_texts_and_no_script() {
    let line = |translation| Lesson::read(START, Some(translation)).unwrap_err().line;
    assert_eq!(line("title: U"), 2);
    assert_eq!(line("title: U\nstep: V\ndo: crash all"), 3);
    let lesson = Lesson::read(START, Some("title: U\nstep: V")).unwrap();
    assert_eq!([&lesson.about.title, &lesson.steps[0].title], ["U", "V"]);
}

#[test]
fn files_have_limits() {
    assert!(checked(&"#".repeat(FILE_BYTES_MAX + 1)).unwrap_err().why.contains("256 KiB"));
    assert!(checked(&["nodes: 10\n", START].concat()).unwrap_err().why.contains("1 to 9"));
    assert_refused(&[&"say: S\n".repeat(1_996), ">say: S"], "2,000 lines");
    assert_refused(&[&format!(">wait: {}all run", "not ".repeat(39))], "40 words");
    assert_refused(&[&format!(">say: {}", "{all,all}".repeat(4_000))], "10,000 words");
}

#[test]
fn runs_have_limits() {
    assert_refused(&[">do: push 201 items to queue 1"], "impossible");
    assert_refused(&[&"do: crash all\n".repeat(399), ">do: crash all"], "2,000 actions");
    assert_refused(&["do: crash all", ">check: all are down for 18446744073709551615 ms"], "and 120.0");
}

#[test]
fn a_run_with_long_logs_ends_early() {
    let pushes = "do: push 200 items to queue 1\n".repeat(9);
    assert_refused(&["do: create_queue 7", &pushes, ">wait: an answered push is lost"], "reaches a limit");
}
