//! Tests `ftq check` and `ftq test`, and the emitters of the format raft-events.

#[path = "../../../../docs/reference/raft-events/emit.rs"]
mod emitter;

use std::env;
use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::Duration;

use raft_core::Rule;
use serde_json::{Value, json};
use sim::ablations::KnownRun;
use test_kit::process::{Run as _, command};
use test_kit::waiting::eventually;

use crate::command::{ftq, json, refused, temporary};
use crate::deadlines::has_ended;
use crate::tools::{FTQ, ftq_command, python};

/// The time that other programs have for each expected event.
const PATIENCE: Duration = Duration::from_secs(90);

fn in_repository(path: &str) -> String {
    format!("{}/../../{path}", env!("CARGO_MANIFEST_DIR"))
}

fn sample(name: &str) -> String {
    in_repository(&format!("crates/own-raft/readers/tests/samples/{name}"))
}

fn text_of(path: &Path) -> &str {
    path.to_str().unwrap()
}

pub(crate) fn leaders(result: &Value) -> Vec<(u64, String)> {
    let all = result["leaders"].as_array().into_iter().flatten();
    all.map(|it| (it["term"].as_u64().unwrap(), it["node"].as_str().unwrap().to_owned())).collect()
}

pub(crate) fn named(result: &Value, verdict: &str) -> Vec<String> {
    let all = result["guarantees"].as_array().unwrap().iter().filter(|it| it["verdict"] == verdict);
    all.map(|it| it["name"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn check_has_three_exit_codes_and_its_keys() {
    let (code, result) = json(&["check", &sample("etcd-json"), "--json"]);
    assert_eq!((code, leaders(&result)), (0, vec![(2, "n3".to_owned()), (3, "n2".to_owned())]));
    assert_eq!((named(&result, "held").len(), named(&result, "unknown").len()), (4, 6));

    let (log, patterns) = (sample("course/two-tests.log"), sample("course/two-tests.patterns"));
    let (code, result) = json(&["check", &log, "--patterns", &patterns, "--json"]);
    assert_eq!((code, named(&result, "broken").len()), (1, 4), "{result}");
    let text = String::from_utf8(ftq(&["check", &log, "--patterns", &patterns]).stdout).unwrap();
    assert!(
        text.contains("Leader Append-Only, at 3.800 s by S1") && text.contains("two-tests.log:17: 038000"),
        "{text}"
    );

    assert_eq!(leaders(&json(&["check", &sample("tikv"), "--region", "3", "--json"]).1), [(6, "31".to_owned())]);
    assert!(refused(&["check", &sample("tikv"), "--region", "9"]).contains("region 2, region 3"));
    assert!(refused(&["check", &sample("etcd-json"), "--region", "9"]).contains("no regions"));
    assert!(refused(&["check", &in_repository("LICENSE-MIT")]).contains("No line is recognised"));
    assert!(refused(&["check", "nowhere.log"]).contains("nowhere.log: "));
    assert!(refused(&["check", &log, "--patterns", &log]).contains("Line 1 of the patterns"));
    assert_eq!(json(&["check", "nowhere.log", "--json"]).0, 2);
}

#[test]
fn a_guess_is_saved_and_a_log_gives_no_orders_to_the_terminal() {
    let folder = tempfile::tempdir().unwrap();
    let patterns = folder.path().join("my.patterns");
    let log =
        "000100 LEAD S0 became leader in T2 \x1b]0;title\x07\n000200 LEAD S1 became leader in T2 and so on and so on\n";
    let output = ftq_command(&["check", "-", "--save-patterns", text_of(&patterns)]).run_with_input(log);
    let text = String::from_utf8(output.stdout).unwrap();
    assert!(output.status.success() && text.contains("title") && !text.contains(['\x1b', '\x07']), "{text}");
    assert!(fs::read_to_string(&patterns).unwrap().contains("guessed: yes"));
    let again = refused(&["check", &sample("course/two-tests.log"), "--save-patterns", text_of(&patterns)]);
    assert!(again.contains("exists"));
}

/// Checks each line of a file against the published schema.
fn validate(path: &Path) {
    let script = "import json, sys, jsonschema\n\
        schema = json.load(open(sys.argv[1])) | {'additionalProperties': False}\n\
        validator = jsonschema.Draft202012Validator(schema)\n\
        for line in list(open(sys.argv[2]))[:3000]: validator.validate(json.loads(line))";
    let schema = in_repository("docs/reference/raft-events/schema.json");
    python().args(["-c", script, &schema]).arg(path).succeed();
}

/// Writes a run with a violation into a folder. Returns its own file, and its export as raft-events.
fn broken_run_in_both_forms(folder: &Path) -> (PathBuf, PathBuf) {
    let (run, events) = (folder.join("run.ftq"), folder.join("run.jsonl"));
    ftq(&[
        "sim",
        "--seed",
        "0",
        "--ablate",
        "check_previous_entry",
        "--faults",
        "partition,crash",
        "--trace",
        text_of(&run),
    ]);
    assert_eq!(
        ftq(&["export", text_of(&run), "--to", "raft-events", "--out", text_of(&events)]).status.code(),
        Some(1)
    );
    (run, events)
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn our_export_and_the_emitter_in_rust_follow_the_schema() {
    let folder = tempfile::tempdir().unwrap();
    validate(&broken_run_in_both_forms(folder.path()).1);
    validate(&assert_is_judged(&mut emitter_in_rust(), folder.path()));
}

#[test]
fn our_own_run_has_the_same_verdict_in_both_forms() {
    let folder = tempfile::tempdir().unwrap();
    let (run, events) = broken_run_in_both_forms(folder.path());
    let [(own_code, own), (code, read_back)] = [&run, &events].map(|path| json(&["check", text_of(path), "--json"]));
    assert_eq!((own_code, code, leaders(&own)), (1, 1, leaders(&read_back)));
    assert_eq!(named(&own, "broken"), ["Log Matching"]);
    // The simulator's checkers stop at the first violation. The same step has also committed the wrong entry.
    assert!(named(&own, "unknown").contains(&"State Machine Safety".to_owned()));
    assert_eq!(named(&read_back, "broken"), ["Log Matching", "State Machine Safety"]);
}

#[test]
fn a_vote_for_a_worse_log_and_a_commit_without_a_majority_are_broken_in_our_own_run() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("run.ftq");
    let table = include_str!("../../../../docs/reference/ablations.md");
    for (rule, expected) in [
        (Rule::CompareLogsBeforeVoting, ["No Vote for a Worse Log", "Leader Completeness"]),
        (Rule::FullMajority, ["Commit by Majority", "Committed is Durable"]),
    ] {
        let run = table.lines().filter_map(KnownRun::read).find(|run| run.rule == rule);
        fs::write(&path, sim::file::write(&run.unwrap().scenario()).unwrap()).unwrap();
        let (code, result) = json(&["check", text_of(&path), "--json"]);
        assert_eq!(code, 1, "{result}");
        assert_eq!(named(&result, "broken"), expected, "{result}");
    }
}

#[test]
#[ignore = "another test runs it as a program"]
fn emit_in_rust() {
    for node in ["a", "b"] {
        emitter::emit(node, "role", json!({ "role": "leader", "term": 2 }));
    }
}

fn emitter_source(name: &str) -> String {
    fs::read_to_string(in_repository(&format!("docs/reference/raft-events/{name}"))).unwrap()
}

#[test]
fn each_emitter_is_short() {
    for name in ["emit.go", "emit.py", "emit.rs"] {
        assert!(emitter_source(name).lines().count() <= 40, "{name}");
    }
}

/// Runs a program that emits two leaders of one term, and checks the verdict. Returns the file of its events.
#[track_caller]
fn assert_is_judged(program: &mut Command, folder: &Path) -> PathBuf {
    let events = folder.join("events.jsonl");
    program.current_dir(folder).stderr(File::create(&events).unwrap()).succeed();
    let (code, result) = json(&["check", text_of(&events), "--json"]);
    assert_eq!((code, named(&result, "broken")), (1, vec!["Election Safety".to_owned()]));
    assert_eq!(result["runs"][0]["notices"], json!([]));
    events
}

fn emitter_in_rust() -> Command {
    let mut program = command(env::current_exe().unwrap());
    program.args(["--ignored", "--exact", "own_raft::emit_in_rust", "--nocapture"]);
    program
}

#[test]
fn the_events_of_the_emitter_in_rust_are_judged() {
    assert_is_judged(&mut emitter_in_rust(), tempfile::tempdir().unwrap().path());
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn the_events_of_the_emitter_in_python_are_judged() {
    let folder = tempfile::tempdir().unwrap();
    fs::write(folder.path().join("emit.py"), emitter_source("emit.py")).unwrap();
    let main = "from emit import emit\nfor node in 'ab': emit(node, 'role', {'role': 'leader', 'term': 2})";
    validate(&assert_is_judged(command("python3").args(["-c", main]), folder.path()));
}

#[test]
#[ignore = "needs Go and Python: cargo xtask test --only tools"]
fn the_events_of_the_emitter_in_go_are_judged() {
    let folder = tempfile::tempdir().unwrap();
    let main = r#"package main
        func main() { for _, node := range []string{"a", "b"} { Emit(node, "role", Fields{"role": "leader", "term": 2}) } }"#;
    fs::write(folder.path().join("main.go"), main).unwrap();
    fs::write(folder.path().join("emit.go"), emitter_source("emit.go")).unwrap();
    let mut go = command("go");
    // The cache outlasts the test, so Go compiles its standard library only once.
    go.args(["run", "emit.go", "main.go"]).env("GOCACHE", temporary("go-cache"));
    validate(&assert_is_judged(&mut go, folder.path()));
}

#[test]
#[ignore = "needs etcd: cargo xtask test --only tools"]
fn the_logs_of_three_etcd_processes_show_that_the_leader_was_killed() {
    let (folder, data) = (tempfile::tempdir().unwrap(), tempfile::tempdir().unwrap());
    let addresses = crate::servers::Servers::new(6);
    let url = |number: usize| format!("http://{}", addresses.config.nodes[number].address());
    let cluster = (0..3).map(|node| format!("n{node}={}", url(node))).collect::<Vec<_>>().join(",");
    let start = |node: usize| {
        let (peers, clients) = (url(node), url(node + 3));
        let mut etcd = command("etcd");
        etcd.args(["--name", &format!("n{node}"), "--initial-cluster", &cluster]).current_dir(data.path());
        etcd.args(["--listen-peer-urls", &peers, "--initial-advertise-peer-urls", &peers]);
        etcd.args(["--listen-client-urls", &clients, "--advertise-client-urls", &clients]);
        let log = File::create(folder.path().join(format!("n{node}.log"))).unwrap();
        Some(etcd.stderr(log).start())
    };
    let mut servers = [0, 1, 2].map(start);
    let check = || json(&["check", text_of(folder.path()), "--json"]);
    let is_named = |(_, node): &(u64, String)| node.starts_with('n');
    let (term, killed) = eventually(PATIENCE, "an election", || leaders(&check().1).pop().filter(is_named));
    servers[killed[1..].parse::<usize>().unwrap()] = None;
    let is_new =
        |(_, result): &(i32, Value)| leaders(result).pop().is_some_and(|(later, node)| later > term && node != killed);
    let (code, result) = eventually(PATIENCE, "a new leader", || Some(check()).filter(is_new));
    assert!(code == 0 && named(&result, "held").contains(&"Election Safety".to_owned()), "{result}");
    let reasons = result["leaders"].as_array().unwrap().iter().map(|leader| leader["reason"].as_str().unwrap());
    // On a busy machine, the node can have lost its leadership just before it was killed.
    let mut reasons = reasons.filter(|reason| reason.starts_with(&killed));
    assert!(reasons.any(|reason| reason.contains("fell silent") || reason.contains("stepped down")), "{result}");
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn a_raft_in_python_passes_and_its_stale_reads_do_not() {
    let folder = tempfile::tempdir().unwrap();
    let (run, node) = (folder.path().join("run.jsonl"), in_repository("crates/cli/tests/raft_node.py"));
    let test = ["test", "--json", "--rate", "50", "--out", text_of(&run)];
    let (code, result) = json(&[&test[..], &["--", "python3", &node]].concat());
    assert_eq!((code, named(&result, "broken")), (0, vec![]), "{result}");
    for guarantee in ["Election Safety", "Log Matching", "Commit by Majority", "Linearizable"] {
        assert!(named(&result, "held").contains(&guarantee.to_owned()), "{result}");
    }
    validate(&run);
    assert!(fs::read_to_string(&run).unwrap().contains("leads term"), "the run has the nodes' own logs");
    assert_eq!(json(&["check", text_of(&run), "--json"]), (code, result));

    let (code, result) =
        json(&[&test[..], &["--faults", "cut", "--rounds", "20", "--", "python3", &node, "stale"]].concat());
    assert_eq!((code, named(&result, "broken")), (1, vec!["Linearizable".to_owned()]), "{result}");
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn test_refuses_a_program_that_exits_and_an_unknown_fault() {
    let run = temporary("exited.jsonl");
    assert!(refused(&["test", "--out", text_of(&run), "--", "false"]).contains("has exited"));
    assert!(refused(&["test", "--faults", "fire", "--", "true"]).contains("split-vote"));
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn test_takes_the_flags_of_maelstrom() {
    let folder = tempfile::tempdir().unwrap();
    let flags = "test -w lin-kv --bin /bin/sh --node-count 1 --time-limit 0 --concurrency 4n --rate 50.5 --latency 5 \
        --nemesis partition --nemesis-interval 3 --test-count 2 --log-stderr -- -c";
    let mut test = ftq_command(&flags.split(' ').collect::<Vec<_>>());
    test.arg(r#"echo started | tee -a starts >&2; . "$0""#)
        .arg(in_repository("tests/released/fd78344a/programs/registers.sh"));
    test.current_dir(folder.path()).succeed();
    let read = |name| fs::read_to_string(folder.path().join(name)).unwrap();
    assert_eq!(read("starts"), "started\nstarted\n");
    assert!(read("ftq-test.jsonl.stderr").contains(" n0 started\n"));
    assert!(read("ftq-test.jsonl").contains(r#""node":"c4""#));
    assert!(refused(&["test", "--concurrency", "many", "--", "true"]).contains("4n"));
}

#[test]
#[ignore = "needs setsid: cargo xtask test --only tools"]
fn no_child_outlives_a_test() {
    for signal in ["INT", "KILL"] {
        let folder = tempfile::tempdir().unwrap();
        let script = r#"trap '' HUP INT TERM; read -r _; sleep 600 & near=$!; setsid sleep 600 & echo $$ $near $! >> pids
            echo '{"src":"n0","dest":"c0","body":{"type":"init_ok","in_reply_to":1}}'; wait"#;
        let mut test = command(FTQ);
        test.args(["test", "--nodes", "2", "--patience", "600", "--", "sh", "-c", script]).current_dir(folder.path());
        let mut test = test.start();
        let pids = eventually(PATIENCE, "the start", || {
            fs::read_to_string(folder.path().join("pids")).ok().filter(|it| it.lines().count() == 2)
        });
        test.stop(signal);
        eventually(PATIENCE, "the end of all children", || pids.split_whitespace().all(has_ended).then_some(()));
    }
}

#[test]
fn the_outage_of_the_manual_has_its_output() {
    let folder = in_repository("crates/own-raft/readers/tests/samples/etcd-json");
    let page = include_str!("../../../../docs/learn/own-raft.md");
    crate::command::assert_prints_as_in(page, "check", |files| {
        crate::tools::ftq_command(&["check"]).args(files).current_dir(&folder).run()
    });
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn a_commit_beyond_the_match_is_provoked_although_heartbeats_are_rare_among_the_appends() {
    let folder = tempfile::tempdir().unwrap();
    let (run, node) = (folder.path().join("run.jsonl"), in_repository("crates/cli/tests/raft_node.py"));
    let test = ["test", "--json", "--faults", "stale-tail", "--out", text_of(&run)];
    // A heartbeat can also come in time by chance, so one run would prove little.
    for (bug, expected) in [("beyond", 1), ("beyond", 1), ("beyond", 1), ("none", 0)] {
        let (code, result) = json(&[&test[..], &["--", "python3", &node, bug, "match-beat"]].concat());
        assert_eq!(code, expected, "{bug}: {result}");
    }
}

/// Asserts that a fault passes the Raft in Python with a style, and finds a bug that is added to it. Returns the answer about the bug.
fn provoked(flags: &[&str], style: &str, bug: &str) -> Value {
    let folder = tempfile::tempdir().unwrap();
    let run = folder.path().join("run.jsonl");
    let node = in_repository("crates/cli/tests/raft_node.py");
    let test = [&["test", "--json", "--out", text_of(&run)], flags].concat();
    let (code, result) = json(&[&test[..], &["--", "python3", &node, style]].concat());
    assert_eq!(code, 0, "{result}");
    // A busy machine can spoil a round.
    let (code, result) = json(&[&test[..], &["--rounds", "3", "--", "python3", &node, style, bug]].concat());
    assert_eq!(code, 1, "{result}");
    result
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn a_commit_beyond_the_match_is_provoked_although_only_a_new_entry_repairs_a_log() {
    let result = provoked(&["--faults", "stale-tail"], "no-probe", "beyond");
    let rule = result["runs"][0]["wrong_step"]["rule"].as_str().unwrap_or_default();
    assert!(rule.contains("last new entry"), "{result}");
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn the_commit_of_an_old_entry_is_provoked_although_followers_lag() {
    let flags = ["--faults", "figure-8", "--nemesis-interval", "0.5"];
    let result = provoked(&flags, "uneven", "old-term");
    let rule = result["runs"][0]["wrong_step"]["rule"].as_str().unwrap_or_default();
    assert!(rule.contains("of its own term"), "{result}");
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn the_default_faults_find_each_wrong_comparison_of_logs_and_a_store_without_cas() {
    let folder = tempfile::tempdir().unwrap();
    let run = folder.path().join("run.jsonl");
    let node = in_repository("crates/cli/tests/raft_node.py");
    for (bug, words) in [
        ("by-length", "at least as up to date"),
        ("by-term", "at least as up to date"),
        ("by-either", "at least as up to date"),
        ("no-cas", "compare-and-set succeeds"),
    ] {
        let (code, result) = json(&["test", "--json", "--out", text_of(&run), "--", "python3", &node, bug]);
        let rule = result["runs"][0]["wrong_step"]["rule"].as_str().unwrap_or_default();
        assert!(code == 1 && rule.contains(words), "{bug}: {result}");
    }
}

#[test]
fn a_line_has_one_time_in_the_text_and_in_the_json() {
    let folder = tempfile::tempdir().unwrap();
    let log = folder.path().join("n1.log");
    for zone in ["Z", "+0200", "-0330"] {
        let line = |level: &str, time: &str, text: &str| {
            let own = format!(r#"{{"level":"{level}","ts":"2031-03-04T{time}{zone}","msg":"{text}"}}"#);
            format!("Mar 04 {} one etcd[7]: {own}\n", &time[..8])
        };
        let lines = [
            line("info", "10:00:01.250", "aaaaaaaaaaaaaaa1 became leader at term 5"),
            line("warn", "10:00:04.750", "slow fdatasync"),
        ];
        fs::write(&log, lines.concat()).unwrap();
        let (_, result) = json(&["check", text_of(&log), "--json"]);
        let (leader, complaint) = (&result["leaders"][0], &result["complaints"][0]);
        assert_eq!([&leader["at"], &complaint["at"]], ["10:00:01.250", "10:00:04.750"]);
        let between_us = complaint["at_us"].as_i64().unwrap() - leader["at_us"].as_i64().unwrap();
        assert_eq!(between_us, 3_500_000);
        let (_, text) = ftq_command(&["check", text_of(&log)]).code_and_text();
        assert!(text.contains("Once, at 10:00:04.750") && text.contains("last at 10:00:04.750"), "{text}");
    }
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn a_program_that_makes_no_progress_is_told_where_it_stops() {
    let folder = tempfile::tempdir().unwrap();
    let (run, node) = (folder.path().join("run.jsonl"), in_repository("crates/cli/tests/raft_node.py"));
    let test = ["test", "--json", "--patience", "5", "--out", text_of(&run)];
    for (bug, beginning) in [
        ("no-log", "Nothing is replicated"),
        ("no-reply", "Replication stops"),
        ("no-commit", "Nothing is committed"),
        ("no-answer", "Applying stops"),
    ] {
        let (code, result) = json(&[&test[..], &["--", "python3", &node, bug]].concat());
        let stall = result["runs"][0]["stall"]["text"].as_str().unwrap_or_default();
        assert!(code == 2 && stall.starts_with(beginning), "{bug}: {result}");
        assert!(!result.to_string().contains("--fields"), "{bug}: {result}");
    }
}
