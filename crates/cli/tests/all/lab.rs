//! Tests `ftq lab` with a small lab of our own, in the layouts of the course.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;
use tempfile::TempDir;
use test_kit::process::{Run as _, command};
use walkdir::WalkDir;

use crate::command::{assert_prints_as_in, json_of, temporary};
use crate::tools::ftq_command;

const TESTER: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../own-raft/tester");
/// The files of the lab in which all nodes share a process, and those that the one with daemons has instead of the last two.
const FILES: [&str; 7] = [
    "go.mod",
    "raft/raft.go",
    "raft/raft_test.go",
    "raft/persister.go",
    "raft/compare.go",
    "raft/config.go",
    "labrpc/labrpc.go",
];
const OF_DAEMONS: [&str; 6] = [
    "daemons/labrpc/labrpc.go",
    "daemons/main/raft1d.go",
    "daemons/raft1/server.go",
    "daemons/raft1/test.go",
    "daemons/tester1/daemons.go",
    "daemons/tester1/sockrpc/sockrpc.go",
];

fn source(file: &str) -> String {
    fs::read_to_string(format!("{TESTER}/tests/small-lab/{file}")).unwrap()
}

fn lab_of(files: &[&str], changes: &[(&str, &str)]) -> TempDir {
    let folder = TempDir::with_prefix("a lab ").unwrap();
    let change = |text: String| changes.iter().fold(text, |text, (old, new)| text.replace(old, new));
    for file in files {
        let path = folder.path().join(change(format!("src/{file}")));
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, change(source(file))).unwrap();
    }
    folder
}

/// Returns a folder with the lab below `src`, after these replacements in its paths and its code.
fn lab_with(changes: &[(&str, &str)]) -> TempDir {
    lab_of(&FILES, changes)
}

/// Returns the lab in the layout of 2026, after these replacements.
fn lab_with_daemons(changes: &[(&str, &str)]) -> TempDir {
    let moves = [("src/daemons/", "src/"), ("src/raft/", "src/raft1/")];
    lab_of(&[&FILES[..5], &OF_DAEMONS].concat(), &[&moves, changes].concat())
}

/// Returns the path and the content of each file below `src`.
fn files_of(lab: &TempDir) -> Vec<(PathBuf, Vec<u8>)> {
    let all = WalkDir::new(lab.path().join("src")).sort_by_file_name().into_iter();
    all.map(|entry| entry.unwrap().into_path()).map(|path| (path.clone(), fs::read(path).unwrap_or_default())).collect()
}

#[track_caller]
fn assert_says(result: &Value, expected: &[(&str, &str)]) {
    for (place, words) in expected {
        let text =
            result.pointer(&format!("/tests/{place}")).map(|it| it.as_str().map_or(it.to_string(), str::to_owned));
        assert!(text.is_some_and(|text| text.contains(words)), "{place} lacks {words:?}: {result:#}");
    }
}

fn ftq_lab(folder: &Path, arguments: &[&str]) -> Command {
    let mut ftq = ftq_command(&["lab", "--out", "runs"]);
    ftq.args(arguments).current_dir(folder).env("GOCACHE", temporary("go-cache"));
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
    for lab in [lab_with(&[]), lab_with(&newer), lab_with(&without_module), lab_with_daemons(&[])] {
        let (code, result) = json_of(&ftq_lab(lab.path(), &["--json", "--", "-run", "Correct"]).run());
        assert_eq!((code, verdicts(&result)), (0, vec!["ok"; 4]), "{result}");
        let run = fs::read_to_string(lab.path().join("runs/TestCorrect.jsonl")).unwrap();
        for kind in ["start", "fault", "heal", "vote", "append", "commit", "apply", "snapshot", "note"] {
            assert!(run.contains(&format!(r#""kind":"{kind}""#)), "{kind}: {run}");
        }
    }
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn each_planted_bug_is_named_with_its_message_and_no_file_changes() {
    for lab in [lab_with(&[]), lab_with_daemons(&[])] {
        let (before, folder) = (files_of(&lab), lab.path());
        let (code, result) = json_of(&ftq_lab(folder, &["--json", "--", "-run", "Bug"]).run());
        assert_eq!((code, verdicts(&result)), (1, vec!["wrong", "fail", "wrong", "wrong", "fail"]), "{result}");
        assert_says(
            &result,
            &[
                ("0/wrong_step/text", "n0 commits entry 2 without a majority"),
                ("0/wrong_step/message", r#""CommandIndex":2"#),
                ("1/failure", "two commands at index 1"),
                ("1/wrong_step/rule", "at least as up to date"),
                ("1/wrong_step/message", r#"RequestVote {"Term":2,"Candidate":2,"#),
                ("2/wrong_step/text", "n1 gives a second vote in term 1"),
                ("3/wrong_step/text", "has not stored its term"),
                ("4/failure", "index out of range"),
                ("4/failure", "(raft.go:"),
                ("4/go_reports/0/node", "n2"),
                ("4/go_reports/0/evidence/0", "in termAt: func (r *Raft) termAt"),
                ("4/go_reports/0/evidence/1", "in AppendEntries: if r.hears"),
                ("4/go_reports/0/evidence", "PrevLogIndex"),
            ],
        );
        let (code, text) = ftq_lab(folder, &["-run", "BugVote"]).code_and_text();
        assert!(code == 1 && text.contains("WRONG  TestBugVote") && text.contains("RequestVote {"), "{text}");
        assert!(text.lines().count() <= 25, "{text}");
        assert!(files_of(&lab) == before);
        assert_eq!(processes_in(folder), 0);
    }
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn a_node_that_ends_its_own_process_is_shown_with_its_message_and_its_line() {
    let exit = [
        (r#"log.Fatalf("node %d gives up", r.me)"#, r#"os.Exit(len("{ os.Exit(1) }"))"#),
        ("\"encoding/gob\"\n\t\"log\"", "\"encoding/gob\"\n\t\"os\""),
    ];
    for (changes, message, line) in [
        (&[][..], "node 1 gives up", "in RequestVote: log.Fatalf("),
        (&exit, "your code calls os.Exit", "in RequestVote: os.Exit(len("),
    ] {
        for lab in [lab_with(changes), lab_with_daemons(changes)] {
            let (code, result) = json_of(&ftq_lab(lab.path(), &["--json", "--", "-run", "Fatal"]).run());
            assert_eq!((code, verdicts(&result)), (1, vec!["fail"]), "{result}");
            assert_says(
                &result,
                &[("0/go_reports/0/text", message), ("0/go_reports/0/node", "n1"), ("0/go_reports/0/evidence/0", line)],
            );
        }
    }
}

/// Returns the number of processes that work in a folder. Only Linux tells.
fn processes_in(folder: &Path) -> usize {
    let all = fs::read_dir("/proc").into_iter().flatten().flatten();
    all.filter(|it| fs::read_link(it.path().join("cwd")).is_ok_and(|cwd| cwd.starts_with(folder))).count()
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn what_a_node_tells_the_tester_is_judged_too() {
    for lab in [lab_with(&[]), lab_with_daemons(&[])] {
        let (code, result) = json_of(&ftq_lab(lab.path(), &["--json", "--", "-run", "Slip|NoNode"]).run());
        let expected = ["wrong", "wrong", "fail", "wrong", "wrong", "fail", "fail", "ok", "unseen"];
        assert_eq!((code, verdicts(&result)), (1, expected.to_vec()), "{result}");
        assert_says(
            &result,
            &[
                ("0/wrong_step/text", "applies index 1 twice"),
                (
                    "1/wrong_step/text",
                    "n1 has accepted the entries up to 4, but then asks for votes with a log that ends at entry 1",
                ),
                ("2/stall/text", "n1 could win, but never asks"),
                ("2/clues/0", "n1 rightly refuses"),
                ("3/wrong_step/text", "returns index 1 for two commands"),
                ("4/wrong_step/text", "n0 saves its state without its snapshot"),
                ("4/wrong_step/evidence", "r.disk.Save(state.Bytes(), r.snapshot)"),
                ("5/stall/text", "The log is not trimmed"),
                ("6/stall/text", "n1 says that it leads term 1"),
                ("7/tester_warnings/0", "warning: the term has changed"),
            ],
        );
        let saved = lab.path().join("runs/TestSlipRefusals.jsonl");
        let (_, checked) = json_of(&ftq_command(&["check", "--json"]).arg(saved).run());
        assert_eq!(checked["runs"][0]["stall"]["text"], result["tests"][2]["stall"]["text"]);
    }
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn a_hang_and_a_race_show_the_students_lines() {
    for lab in [lab_with(&[]), lab_with_daemons(&[])] {
        let (code, result) =
            json_of(&ftq_lab(lab.path(), &["--json", "--", "-race", "-timeout", "10s", "-run", "Hang"]).run());
        assert_eq!((code, verdicts(&result)), (1, vec!["fail"]), "{result}");
        assert_says(
            &result,
            &[
                ("0/stall/text", "n1 hangs: its RequestVote has not returned"),
                ("0/stall/evidence", "in RequestVote: select {}"),
            ],
        );
        assert_eq!(result["tests"][0]["warnings"], serde_json::json!([]));
        assert_eq!(processes_in(lab.path()), 0);
        let (code, result) = json_of(&ftq_lab(lab.path(), &["--json", "--", "-race", "-run", "Race"]).run());
        assert_eq!(code, 1, "{result}");
        assert_says(
            &result,
            &[("0/go_reports/0/text", "data race"), ("0/go_reports/0/evidence/1", "in race: count++")],
        );
    }
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn a_run_that_records_nothing_is_never_ok() {
    let lab = lab_with(&[]);
    for flags in ["-json", "-cover"] {
        let mut ftq = ftq_lab(lab.path(), &["--json", "--", "-run", "BugVote"]);
        let (code, result) = json_of(&ftq.env("GOFLAGS", flags).run());
        assert_eq!((code, verdicts(&result)), (1, vec!["wrong"]), "{flags}");
    }
    assert_refuses(&mut ftq_lab(lab.path(), &["-cover", "-run", "BugVote"]), "nothing would be recorded");
    assert_refuses(&mut ftq_lab(lab.path(), &["-run", "NoNode"]), "no RPC was recorded");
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
        (("raft/raft_test.go", "main/raft1d.go"), "labrpc.go has no call of callf"),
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
    let lab = lab_with(&[("type reqMsg struct {", "type reqMsg struct { ftqID int64")]);
    for name in ["tap.go", "tap_node.go", "tap_values.go"] {
        fs::copy(format!("{TESTER}/src/lab/{name}"), lab.path().join("src/labrpc").join(name)).unwrap();
    }
    for lab in [lab, lab_with_daemons(&[])] {
        let mut vet = command("go");
        vet.args(["vet", "./..."]).current_dir(lab.path().join("src"));
        vet.env("GOCACHE", temporary("go-cache")).succeed();
    }
}

#[test]
#[ignore = "needs Go: cargo xtask test --only tools"]
fn the_walk_through_of_a_red_test_has_its_output() {
    let (page, lab) = (include_str!("../../../../docs/learn/raft-lab.md"), lab_with_daemons(&[]));
    assert_prints_as_in(page, "lab --out runs", |arguments| ftq_lab(&lab.path().join("src"), arguments).run());
}
