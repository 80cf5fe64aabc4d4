//! Tests `ftq lab` with a small lab of our own, in the layouts of the course.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;
use test_kit::process::{Run as _, command};

use crate::command::{json_of, temporary};
use crate::tools::ftq_command;

const TESTER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../own-raft/tester");
const FILES: [&str; 5] = [
    "go.mod",
    "labrpc/labrpc.go",
    "raft/raft.go",
    "raft/config.go",
    "raft/raft_test.go",
];

fn source(file: &str) -> String {
    fs::read_to_string(format!("{TESTER}/tests/small-lab/{file}")).unwrap()
}

/// Returns a folder with the lab below `src`, after these replacements in its paths and its code.
fn lab_with(changes: &[(&str, &str)]) -> TempDir {
    let folder = TempDir::with_prefix("a lab ").unwrap();
    let change = |text: String| changes.iter().fold(text, |text, (old, new)| text.replace(old, new));
    for file in FILES {
        let path = folder.path().join(change(format!("src/{file}")));
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, change(source(file))).unwrap();
    }
    folder
}

fn ftq_lab(folder: &Path, arguments: &[&str]) -> Command {
    let mut ftq = ftq_command(&["lab", "--out", "runs"]);
    ftq.args(arguments)
        .current_dir(folder)
        .env("GOCACHE", temporary("go-cache"));
    ftq
}

fn verdicts(result: &Value) -> Vec<&str> {
    let tests = result["tests"].as_array().unwrap_or_else(|| panic!("{result}"));
    tests.iter().map(|test| test["verdict"].as_str().unwrap()).collect()
}

#[track_caller]
fn assert_refuses(ftq: &mut Command, words: &str) {
    let output = ftq.run();
    let said = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(2) && said.contains(words), "{output:?}");
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn a_correct_lab_is_recorded_and_not_accused_in_each_layout() {
    let newer = [("raft/config.go", "raft/server.go"), ("src/raft/", "src/raft1/")];
    let without_module = [("go.mod", "unused"), ("lab/labrpc", "../labrpc")];
    for changes in [&[][..], &newer, &without_module] {
        let lab = lab_with(changes);
        let (code, result) = json_of(&ftq_lab(lab.path(), &["--json", "--", "-run", "Correct"]).run());
        assert_eq!((code, verdicts(&result)), (0, vec!["ok"; 4]), "{result}");
        let run = fs::read_to_string(lab.path().join("runs/TestCorrect.jsonl")).unwrap();
        for kind in [
            "start", "fault", "heal", "vote", "append", "commit", "apply", "snapshot",
        ] {
            assert!(run.contains(&format!(r#""kind":"{kind}""#)), "{kind}: {run}");
        }
    }
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn each_planted_bug_is_named_with_its_message_and_no_file_changes() {
    let lab = lab_with(&[]);
    let (code, result) = json_of(&ftq_lab(lab.path(), &["--json", "--", "-run", "Bug"]).run());
    assert_eq!(
        (code, verdicts(&result)),
        (1, vec!["wrong", "fail", "wrong", "wrong", "fail"]),
        "{result}"
    );
    for (place, words) in [
        ("0/wrong_step/text", "n0 commits entry 2 without a majority"),
        ("0/wrong_step/message", r#""LeaderCommit":2"#),
        ("1/failure", "two commands at index 1"),
        ("1/wrong_step/rule", "at least as up to date"),
        ("1/wrong_step/message", r#"RequestVote {"Term":2,"Candidate":2,"#),
        ("2/wrong_step/text", "n1 gives a second vote in term 1"),
        ("3/wrong_step/text", "has not stored its term"),
        ("4/failure", "index out of range"),
        ("4/failure", "(raft.go:"),
    ] {
        let text = result.pointer(&format!("/tests/{place}")).and_then(Value::as_str);
        assert!(text.is_some_and(|text| text.contains(words)), "{place}: {result}");
    }
    let (code, text) = ftq_lab(lab.path(), &["-run", "BugVote"]).code_and_text();
    assert!(
        code == 1 && text.contains("WRONG  TestBugVote") && text.contains("RequestVote {"),
        "{text}"
    );
    for file in FILES {
        assert_eq!(
            fs::read_to_string(lab.path().join("src").join(file)).unwrap(),
            source(file)
        );
    }
    let count = |folder| fs::read_dir(lab.path().join(folder)).unwrap().count();
    assert_eq!(["src", "src/labrpc", "src/raft"].map(count), [3, 1, 3]);
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn rounds_end_at_a_red_test_and_a_run_without_tests_is_refused() {
    let lab = lab_with(&[]);
    let mut ftq = ftq_lab(lab.path(), &["--json", "--rounds", "5", "--", "-run", "SecondRound"]);
    let (code, result) = json_of(&ftq.env("ROUND_MARK", lab.path().join("mark")).run());
    assert_eq!((code, verdicts(&result)), (1, vec!["ok", "fail"]));
    assert_refuses(&mut ftq_lab(lab.path(), &["-run", "Nothing"]), "has run no test");
    fs::write(lab.path().join("src/raft/slip.go"), "package raft\nvar x = y\n").unwrap();
    assert_refuses(&mut ftq_lab(lab.path(), &[]), "slip.go:2");
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn an_unknown_lab_and_a_missing_go_get_a_sentence() {
    for (change, words) in [
        (("src/labrpc/", "src/net/"), "there is no Raft lab in this folder"),
        (("DeleteServer", "Remove"), "labrpc.go has no func DeleteServer"),
        (
            ("raft/raft_test.go", "main/raft1d.go"),
            "each node in a process of its own",
        ),
        (("\n", "\r\n"), "Go is not installed"),
    ] {
        let lab = lab_with(&[change]);
        assert_refuses(ftq_lab(lab.path(), &[]).env("PATH", lab.path()), words);
    }
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn our_go_code_is_formatted_and_vetted() {
    assert_eq!(command("gofmt").args(["-l", TESTER]).succeed(), "");
    let lab = lab_with(&[("type reqMsg struct {", "type reqMsg struct { ftqID int")]);
    fs::copy(format!("{TESTER}/src/lab/tap.go"), lab.path().join("src/labrpc/tap.go")).unwrap();
    let mut vet = command("go");
    vet.args(["vet", "./..."]).current_dir(lab.path().join("src"));
    vet.env("GOCACHE", temporary("go-cache")).succeed();
}
