//! Tests `ftq` as scripts use it: exit codes, JSON keys and errors.

use std::path::PathBuf;
use std::process::Output;

use serde_json::Value;
use test_kit::process::Run as _;

use crate::tools::ftq_command;

/// The words of the system for a path in a missing folder.
const NOT_FOUND: &str = if cfg!(windows) { "os error 3" } else { "No such file" };

#[track_caller]
pub(crate) fn ftq(arguments: &[&str]) -> Output {
    ftq_command(arguments).run()
}

#[track_caller]
pub(crate) fn json(arguments: &[&str]) -> (i32, Value) {
    json_of(&ftq(arguments))
}

/// Reports whether a text is the expected one, in which `…` stands for anything. Line breaks count as spaces.
pub(crate) fn fits(printed: &str, expected: &str) -> bool {
    let [printed, expected] =
        [printed, expected].map(|text| format!("^{}$", Vec::from_iter(text.split_whitespace()).join(" ")));
    expected.split('…').try_fold(&*printed, |rest, part| Some(rest.split_once(part)?.1)).is_some()
}

/// Runs the command of the first block `console` that begins with these words, and compares what it prints with the rest of the block.
#[track_caller]
pub(crate) fn assert_prints_as_in(page: &str, start: &str, ftq: impl FnOnce(&[&str]) -> Output) {
    let block = page.split("```").find_map(|block| block.strip_prefix("console\n$ ftq ")?.strip_prefix(start));
    let (arguments, expected) = block.unwrap().split_once('\n').unwrap();
    let output = ftq(&Vec::from_iter(arguments.split_whitespace()));
    let printed = String::from_utf8_lossy(&output.stdout);
    assert!(fits(&printed, expected), "{expected}\n{printed}");
}

/// Returns the exit code, and the object on standard output.
#[track_caller]
pub(crate) fn json_of(output: &Output) -> (i32, Value) {
    let object = serde_json::from_slice(&output.stdout);
    let object = object.unwrap_or_else(|error| panic!("standard output must be one object ({error}): {output:?}"));
    (output.status.code().expect("it ended by itself"), object)
}

/// Runs a command that must fail with exit code 2 and without any standard output. Returns its standard error.
#[track_caller]
pub(crate) fn refused(arguments: &[&str]) -> String {
    let output = ftq(arguments);
    assert_eq!(output.status.code(), Some(2), "{arguments:?}");
    assert!(output.stdout.is_empty(), "{arguments:?}");
    String::from_utf8(output.stderr).expect("errors are text")
}

pub(crate) fn temporary(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_TARGET_TMPDIR")).join(name)
}

#[test]
fn sim_prints_all_keys_and_the_same_run_again() {
    let arguments = ["sim", "--seed", "7", "--nodes", "3", "--seconds", "5", "--json"];
    let (code, figures) = json(&arguments);
    assert_eq!(code, 0);
    let keys = [
        "seed",
        "nodes",
        "virtual_seconds",
        "wall_seconds",
        "speedup",
        "events",
        "elections",
        "ops_acked",
        "faults",
        "violations",
        "linearizable",
        "converged",
        "trace_hash",
        "state_hash",
    ];
    for key in keys {
        assert!(figures.get(key).is_some(), "{key} is missing in {figures}");
    }
    assert_eq!((&figures["seed"], &figures["nodes"]), (&"7".into(), &3.into()));
    let (_, again) = json(&arguments);
    assert_eq!((&figures["trace_hash"], &figures["state_hash"]), (&again["trace_hash"], &again["state_hash"]));
}

#[test]
fn a_violation_is_exit_code_1_and_can_be_replayed() {
    let file = temporary("failing.ftq");
    let path = file.to_str().unwrap();
    let sim = ["sim", "--seed", "3", "--seconds", "20", "--ablate", "check_previous_entry", "--trace", path, "--json"];
    let (code, figures) = json(&sim);
    assert_eq!(code, 1, "{figures}");
    assert_eq!(figures["violations"].as_array().unwrap().len(), 1);
    let (code, replayed) = json(&["replay", path, "--json"]);
    assert_eq!((code, &replayed["trace_hash"]), (1, &figures["trace_hash"]));
    let printed = ftq(&["replay", path, "--until", "violation"]);
    let printed = String::from_utf8(printed.stdout).unwrap();
    assert!(printed.contains("Node 1") && printed.contains("violated at"), "{printed}");
    let shown = ftq(&["replay", path, "--at", "1.5"]);
    assert!(String::from_utf8(shown.stdout).unwrap().contains("\"commit_index\""));
    // The exit code of an export tells of the violation, too.
    for format in ["jsonl", "shiviz", "chrome", "perfetto", "history"] {
        let exported = ftq(&["export", path, "--to", format]);
        assert_eq!(exported.status.code(), Some(1), "{format}");
        assert!(exported.stdout.len() > 1_000, "{format}");
    }
    let out = temporary("failing.jsonl");
    let written = ftq(&["export", path, "--to", "jsonl", "--out", out.to_str().unwrap()]);
    assert!(written.stdout.is_empty());
    assert!(std::fs::read_to_string(out).unwrap().contains("\"kind\":\"violated\""));
}

#[test]
fn fuzz_saves_a_reduced_run_and_prints_how_to_repeat_it() {
    let file = temporary("found.ftq");
    let path = file.to_str().unwrap();
    let arguments =
        ["fuzz", "--seeds", "0..20", "--seconds", "10", "--ablate", "persist_vote", "--trace", path, "--json"];
    let (code, found) = json(&arguments);
    assert_eq!(code, 1);
    for key in ["runs", "events", "virtual_seconds", "violations", "coverage", "uncovered"] {
        assert!(found.get(key).is_some(), "{key} is missing in {found}");
    }
    assert!(found["repeat"].as_str().unwrap().contains("ftq replay"), "{found}");
    assert_eq!(ftq(&["replay", path]).status.code(), Some(1));
}

#[test]
fn fuzz_fails_if_a_fault_never_took_effect() {
    let (code, found) = json(&["fuzz", "--seeds", "0..1", "--seconds", "2", "--json"]);
    assert_eq!((code, found["violations"].as_array().unwrap().len()), (1, 0));
    assert!(!found["uncovered"].as_array().unwrap().is_empty());
}

#[test]
fn an_ablation_has_its_guarantee_and_its_place_in_the_paper() {
    let (code, found) = json(&["ablations", "--rule", "vote_once", "--json"]);
    assert_eq!(code, 0);
    let only = &found["ablations"][0];
    assert_eq!(
        (&only["rule"], &only["property"], &only["paper"]),
        (&"vote_once".into(), &"One Vote a Term".into(), &"§5.2".into())
    );
}

#[test]
fn errors_say_what_helps() {
    for (arguments, expected) in [
        (&["sim", "--nodes", "16"][..], "1..=15"),
        (&["sim", "--faults", "crsh"], "use all, none, or a list of drop,"),
        (&["sim", "--ablate", "nothing"], "use one of vote_once"),
        (&["fuzz", "--seeds", "7"], "write it like 0..1000"),
        (&["fuzz", "--seeds", "9..3"], "the first must be less than the end"),
        (&["fuzz", "--seeds", "9..=8"], "the first must not be greater than the last"),
        (&["sim", "--faults", "none,crash"], "none cannot be combined"),
        (&["sim", "--faults=-pause"], "as in all,-pause"),
        (&["sim", "--seconds", "0"], "1..=86400"),
        (&["sim", "--seed", "-1"], "invalid"),
        (&["sim", "--rate", "4000000"], "0..="),
        (&["fuzz", "--seeds", "0..1", "--seconds", "nan"], "invalid"),
        (&["fuzz", "--seeds", "0..1", "--jobs", "200000"], "1..=256"),
        (&["fuzz", "--seeds", "0..1", "--jobs", "0"], "1..=256"),
        (&["fuzz", "--seeds", "0..1", "--jobs", "-1"], "1..=256"),
        (&["fuzz", "--seeds", "0..1", "--minutes", "nan"], "more than 0 and at most 525600"),
        (&["fuzz", "--seeds", "0..1", "--minutes", "-1"], "more than 0 and at most 525600"),
        (&["fuzz", "--seeds", "0..1", "--minutes", "inf"], "more than 0 and at most 525600"),
        (&["fuzz", "--seeds", "0..18446744073709551616"], "write it like 0..1000"),
        (&["ablations", "--jobs", "200000"], "1..=256"),
        (&["ablations", "--seeds-max", "0"], "1.."),
        (&["replay", "x.ftq", "--at", "nan"], "use a time in seconds, 0 to"),
        (&["replay", "x.ftq", "--at", "-1"], "use a time in seconds, 0 to"),
        (&["replay", "x.ftq", "--at", "1", "--until", "violation"], "cannot be used with"),
        (&["replay", "/nowhere/at-all.ftq"], NOT_FOUND),
        (&["export", "/nowhere/at-all.ftq", "--to", "chrome"], NOT_FOUND),
        (&["export", "x.ftq", "--to", "pdf"], "use one of jsonl, shiviz"),
        (&["frobnicate"], "unrecognized subcommand"),
    ] {
        let error = refused(arguments);
        assert!(error.contains(expected), "{arguments:?}: {error}");
    }
    let file = temporary("foreign.ftq");
    std::fs::write(&file, "hello").unwrap();
    assert!(refused(&["replay", file.to_str().unwrap()]).contains("this is not a run of FTQueue"));
}

/// Without the check, the page would open and fail.
#[test]
fn an_incomplete_run_is_not_opened() {
    let saved = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/released/e68f273");
    for name in ["failure.ftq", "page-run.ftqr"] {
        let run = std::fs::read(saved.join(name)).unwrap();
        let cut = temporary(&format!("cut-{name}"));
        for length in [0, 3, 10, run.len() / 2, run.len() - 1] {
            std::fs::write(&cut, &run[..length]).unwrap();
            let error = refused(&["open", "--no-browser", cut.to_str().unwrap()]);
            let is_named = error.contains("incomplete") || error.contains("its end is missing");
            assert!(is_named && error.contains(name), "{length} bytes: {error}");
        }
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_missing_cluster_is_named_with_the_command_that_starts_it() {
    for (command, rest) in [
        (&["client"][..], &["push", "1", "42"][..]),
        (&["health"], &["--id", "1"]),
        (&["node"], &["--id", "1"]),
        (&["page"], &[]),
        (&["front"], &[]),
        (&["store", "show"], &[]),
        (&["controller"], &[]),
    ] {
        for (file, start) in [
            ("ftqueue-data/cluster.toml", "`ftq cluster`"),
            ("my cluster/cluster.toml", "`ftq cluster --dir 'my cluster'`"),
            ("cluster.toml", "`ftq cluster --dir .`"),
        ] {
            let error = refused(&[command, &["--config", file], rest].concat());
            let expected = format!("there is no cluster: {file} does not exist. Start one with {start}");
            assert!(error.contains(&expected), "{command:?}: {error}");
        }
    }
}

#[test]
fn help_is_printed_for_every_command() {
    for arguments in [
        &["--help"][..],
        &["sim", "--help"],
        &["fuzz", "--help"],
        &["ablations", "--help"],
        &["explore", "--help"],
        &["explain", "--help"],
        &["replay", "--help"],
        &["export", "--help"],
        &["bench", "core", "--help"],
        &["bench", "servers", "--help"],
    ] {
        let output = ftq(arguments);
        assert!(output.status.success() && !output.stdout.is_empty(), "{arguments:?}");
    }
    for (arguments, text) in [
        (&["-h"][..], "Commands for servers:\n  cluster "),
        (&["sim", "--help"], "  duplicate\n      Messages arrive twice."),
        (&["ablations", "--help"], "A node votes once in each term."),
    ] {
        assert!(String::from_utf8_lossy(&ftq(arguments).stdout).contains(text), "{text}");
    }
    let rules = String::from_utf8(ftq(&["ablations", "--help"]).stdout).unwrap();
    assert!(rules.contains("commit_own_term_only") && rules.contains("§5.4.2"), "{rules}");
}

/// Text and JSON mention flushes that take longer than the timers on every node, and not ordinary ones.
#[test]
fn disks_that_are_too_slow_for_the_timers_are_mentioned() {
    let run = |flush: &str| {
        let arguments = ["sim", "--nodes", "3", "--seconds", "5", "--faults", "none", "--election-min", "150"];
        let mut arguments = arguments.to_vec();
        arguments.extend(["--flush", flush]);
        let text = String::from_utf8(ftq(&arguments).stdout).unwrap();
        arguments.push("--json");
        (text, json(&arguments).1)
    };
    let (text, object) = run("160");
    assert!(
        text.contains("flushes of all nodes take up to 160 ms, and the shortest election timeout is 150 ms"),
        "{text}"
    );
    assert_eq!(object["slow_disks"]["nodes"], 3);
    assert_eq!(object["slow_disks"]["longest_flush_ms"], 160.0);
    // Next to the warning, the text says how many operations were answered.
    let answered = &object["ops_acked"];
    assert!(answered.as_u64() > Some(1), "{object}");
    assert!(
        text.contains("elections can fail") && text.contains(&format!("but {answered} operations got an answer")),
        "{text}"
    );
    let (text, object) = run("5");
    assert!(!text.contains("too slow"), "{text}");
    assert_eq!(object["slow_disks"], Value::Null);
}

#[test]
fn timers_that_elect_no_leader_are_refused_with_one_line() {
    for (timers, why) in [
        (["--election-min", "150", "--election-max", "150"], "every election timeout is 150 ms"),
        (["--heartbeat", "150", "--election-max", "300"], "a heartbeat comes every 150 ms"),
        (["--heartbeat", "0", "--election-max", "300"], "the heartbeat interval is 0"),
        (["--election-min", "300", "--election-max", "200"], "is shorter than the shortest"),
        (
            ["--election-min", "150", "--election-max", "18446744073709551615"],
            "--election-max 18446744073709551615: a timer can take at most 60000 ms",
        ),
        (
            ["--election-min", "150", "--election-max", "70000"],
            "--election-max 70000: a timer can take at most 60000 ms",
        ),
        (
            ["--heartbeat", "18446744073709551615", "--election-max", "300"],
            "--heartbeat 18446744073709551615: a timer can take at most 60000 ms",
        ),
    ] {
        let output = ftq(&[&["sim", "--seconds", "1"][..], &timers].concat());
        let error = String::from_utf8(output.stderr).unwrap();
        assert_eq!(output.status.code(), Some(2), "{error}");
        assert!(error.contains(why) && error.trim_end().lines().count() == 1, "{error}");
    }
}

/// Such a history has answers that were undone later, and other checkers do not know that.
#[test]
fn the_history_of_a_run_with_rollbacks_comes_with_a_warning() {
    for (faults, is_warned) in [("go-back", true), ("crash", false)] {
        let file = temporary(&format!("history-{faults}.ftq"));
        let path = file.to_str().unwrap();
        let run = ["sim", "--nodes", "3", "--seconds", "20", "--faults", faults, "--trace", path];
        assert_eq!(ftq(&run).status.code(), Some(0), "{faults}");
        let exported = ftq(&["export", path, "--to", "history"]);
        let error = String::from_utf8(exported.stderr).unwrap();
        assert_eq!(error.contains("this run has rollbacks"), is_warned, "{faults}: {error}");
    }
}

/// Raft promises no agreement if the disks are slower than the timers.
#[test]
fn agreement_is_not_judged_if_the_disks_are_too_slow() {
    let run = ["sim", "--flush", "10000", "--seconds", "5"];
    let (code, object) = json(&[&run[..], &["--json"]].concat());
    assert_eq!((code, &object["violations"]), (0, &Value::Array(Vec::new())), "{object}");
    assert_eq!(object["converged"], Value::Null);
    let why = object["convergence_unjudged"].as_str().unwrap();
    assert!(why.contains("slower than the timers"), "{why}");
    let text = String::from_utf8(ftq(&run).stdout).unwrap();
    assert!(text.contains(&format!("converged: not judged: {why}")), "{text}");
}

/// In such a moment, no node could become a candidate.
#[test]
fn a_moment_of_slow_disks_is_not_mentioned() {
    let run = ["sim", "--seed", "32", "--seconds", "6", "--nodes", "3", "--faults", "slow-flush"];
    let (_, object) = json(&[&run[..], &["--json"]].concat());
    let seconds = object["slow_disks"]["seconds"].as_f64();
    assert!(
        seconds.is_some_and(|seconds| seconds < 0.15),
        "this seed now draws other faults: use one whose disks are slow for a moment: {object}"
    );
    let text = String::from_utf8(ftq(&run).stdout).unwrap();
    assert!(!text.contains("too slow"), "{text}");
}

#[test]
fn a_count_of_one_has_a_singular_noun() {
    let run = ["sim", "--nodes", "1", "--seconds", "1", "--rate", "1", "--faults", "none"];
    let text = String::from_utf8(ftq(&run).stdout).unwrap();
    assert!(text.starts_with("seed 0: 1 node\n") && text.contains("\n1 election, "), "{text}");
}

/// This includes the time after the faults. A later instant is refused.
#[test]
fn replay_shows_any_instant_up_to_the_end() {
    let file = temporary("shown.ftq");
    let path = file.to_str().unwrap();
    let (_, run) = json(&["sim", "--seconds", "2", "--nodes", "3", "--trace", path, "--json"]);
    let end = run["virtual_seconds"].as_f64().unwrap();
    assert!(end > 2.0);
    let shown = |at: f64| json(&["replay", path, "--at", &at.to_string(), "--json"]);
    // Instants are whole microseconds.
    let just_before = (end * 1e6 - 1.0).round() / 1e6;
    for at in [0.0, 1.0, 2.0, just_before, end] {
        let (code, shown) = shown(at);
        assert_eq!((code, &shown["at"]), (0, &at.into()), "{shown}");
    }
    for at in [end + 0.000_001, 1e9] {
        let (code, refused) = shown(at);
        let why = refused["error"].as_str().unwrap();
        assert!(code == 2 && why.contains(&format!("the run ends at {end:.6} s")), "{refused}");
    }
}

#[test]
fn a_run_without_a_violation_has_no_events_before_it() {
    let file = temporary("clean.ftq");
    let path = file.to_str().unwrap();
    ftq(&["sim", "--seconds", "2", "--nodes", "3", "--trace", path]);
    let printed = ftq(&["replay", path, "--until", "violation"]);
    assert!(printed.status.success() && printed.stdout.len() < 1_000, "{}", printed.stdout.len());
    assert!(String::from_utf8(printed.stderr).unwrap().contains("this run violates no guarantee"));
    let (_, printed) = json(&["replay", path, "--until", "violation", "--json"]);
    assert_eq!(printed["told"], Value::Array(Vec::new()));
}

/// The object has only the error.
#[test]
fn with_json_an_error_is_one_object_too() {
    for (arguments, why) in [
        (&["sim", "--nodes", "16"][..], "16 is not in 1..=15"),
        (&["sim", "--election-min", "70000"], "at most 60000 ms"),
        (&["sim", "--seconds", "1", "--trace", "/nowhere/x.ftq"], "cannot be written"),
        (&["replay", "/nowhere/at-all.ftq"], NOT_FOUND),
        (&["replay", "x.ftq", "--at", "-1"], "use a time in seconds, 0 to"),
        (&["fuzz", "--seeds", "7"], "write it like 0..1000"),
        (&["fuzz"], "required arguments were not provided: --seeds"),
        (&["fuzz", "--seeds", "0..9", "--trace", "/nowhere/x.ftq"], "cannot be written"),
        (&["ablations", "--rule", "nothing"], "use one of vote_once"),
        (&["ablations", "--table", "/nowhere/table.md"], "cannot be written"),
        (&["bench", "core", "--nodes", "3"], "unexpected argument"),
        (&["frobnicate"], "unrecognized subcommand"),
    ] {
        let arguments = [arguments, &["--json"]].concat();
        let output = ftq(&arguments);
        let (code, refused) = json_of(&output);
        let message = refused["error"].as_str().unwrap_or_else(|| panic!("{arguments:?}: {refused}"));
        assert!(code == 2 && message.contains(why), "{arguments:?}: {refused}");
        assert_eq!(refused.as_object().map(|object| object.len()), Some(1));
        assert!(!output.stderr.is_empty(), "people can read the error, too");
    }
}

/// Several machines run one part each.
#[test]
fn merged_parts_have_the_result_of_one_machine() {
    let fuzz = |part: &[&str]| {
        let options = ["fuzz", "--seeds", "5..17", "--seconds", "2", "--faults", "none", "--json"];
        json(&[&options[..], part].concat()).1
    };
    let parts = ["0/3", "1/3", "2/3"].map(|part| fuzz(&["--part", part]));
    let file = temporary("parts.json");
    let merge = |parts: &[&Value]| {
        // Collected logs are in any order, with lines of other programs between them.
        let lines = parts.iter().map(|part| format!("{part}\nsomething else\n"));
        std::fs::write(&file, lines.collect::<String>()).unwrap();
        ftq(&["merge", file.to_str().unwrap(), "--json"])
    };
    let merged = merge(&[&parts[2], &parts[0], &parts[1]]);
    assert_eq!(merged.status.code(), Some(0), "{}", String::from_utf8_lossy(&merged.stderr));
    let (merged, whole): (Value, Value) = (serde_json::from_slice(&merged.stdout).unwrap(), fuzz(&[]));
    for key in ["seeds", "runs", "events", "virtual_seconds", "coverage", "unjudged", "seed"] {
        assert_eq!(merged[key], whole[key], "{key}");
    }
    for (parts, why) in [
        (vec![&parts[0], &parts[2]], "the parts 5..9 and 13..17 are not next to each other"),
        (vec![&parts[0], &parts[0], &parts[1]], "the parts 5..9 and 5..9 overlap"),
        (vec![&parts[0], &parts[1]], "the parts are only the seeds 5..13 of 5..17: a part is missing"),
        (vec![], "the input has no results"),
    ] {
        let refused = merge(&parts);
        let error = String::from_utf8_lossy(&refused.stderr).into_owned();
        assert!(refused.status.code() == Some(2) && error.contains(why), "{error}");
    }
}
