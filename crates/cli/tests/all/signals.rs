//! Tests how commands end: after a signal, with a full disk, or when nobody reads their output. They must print what they found, with the right exit code.

use std::fs::{self, File, OpenOptions};
use std::io;
use std::path::{Path, PathBuf};
use std::process::Output;

use serde_json::Value;
use test_kit::process::{Process, Run as _, closed_pipe, command, send};
use test_kit::waiting::{WITHIN, eventually, wait_until};

use crate::command::{ftq, json, json_of};
use crate::tools::{FTQ, ftq_command};

/// Returns an empty folder for one test.
fn folder(name: &str) -> PathBuf {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("ends").join(name);
    let _ = fs::remove_dir_all(&folder);
    fs::create_dir_all(&folder).unwrap();
    folder
}

fn start(arguments: &[&str]) -> Process {
    ftq_command(arguments).start()
}

/// Sends a signal to a command, and returns its output.
#[track_caller]
fn interrupt(child: Process, signal: &str) -> Output {
    send(signal, child.id());
    child.finish()
}

/// Waits until a file exists.
#[track_caller]
fn wait_for(path: &Path) {
    wait_until(text(path), || path.exists());
}

/// Waits until the command handles signals, and has then worked for a while.
fn wait_until_it_works(child: &Process) {
    /// A tenth of a second, in the ticks of `/proc`.
    const WORK: u64 = 10;
    let read = |name: &str| fs::read_to_string(format!("/proc/{}/{name}", child.id())).unwrap();
    eventually(WITHIN, "the command handles signals", || {
        let status = read("status");
        let caught = status.lines().find_map(|line| line.strip_prefix("SigCgt:"))?;
        // SIGTERM is the fifteenth.
        (u64::from_str_radix(caught.trim(), 16).ok()? >> 14 & 1 == 1).then_some(())
    });
    // The fourteenth field is the processor time.
    let worked = || read("stat").split(' ').nth(13).unwrap().parse::<u64>().unwrap();
    let before = worked();
    wait_until("the command works", || worked() >= before + WORK);
}

fn text(path: &Path) -> &str {
    path.to_str().unwrap()
}

/// Returns the arguments of a search that finds a violation at once.
fn finds<'a>(trace: &'a str, more: &[&'a str]) -> Vec<&'a str> {
    let mut arguments =
        vec!["fuzz", "--seeds", "0..200", "--seconds", "20", "--ablate", "persist_vote", "--trace", trace, "--json"];
    arguments.extend(more);
    arguments
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn the_report_of_fuzz_is_that_of_the_saved_run() {
    let folder = folder("reported");
    let (small, original) = (folder.join("my run.ftq"), folder.join("my run.original.ftq"));
    let (code, found) = json(&finds(text(&small), &[]));
    assert_eq!(code, 1, "{found}");
    for (file, reported) in [(&small, &found), (&original, &found["original"])] {
        let (code, replayed) = json(&["replay", text(file), "--json"]);
        assert_eq!(code, 1);
        assert_eq!(
            (&replayed["violations"][0], &replayed["trace_hash"]),
            (&reported["violation"], &reported["trace_hash"])
        );
    }
    let (_, replayed) = json(&["replay", text(&original), "--until", "violation", "--json"]);
    assert!(replayed["told"].as_array().unwrap().len() > 10, "{replayed}");
    // The length is that up to the violation, not only that of the load.
    assert_eq!(found["shrunk"]["seconds"], found["violation"]["at"]);
    assert!(found["shrunk"]["load_seconds"].as_f64() <= found["shrunk"]["seconds"].as_f64(), "{found}");
    let (reported, first) = (&found["violation"], &found["original"]["violation"]);
    assert_eq!((&reported["property"], &reported["node"]), (&first["property"], &first["node"]));
    assert_eq!(found["notes"], serde_json::json!([]));
    // Both commands work in a shell.
    for line in [&found["repeat"], &found["original"]["repeat"]] {
        let line = line.as_str().unwrap().replacen("ftq", FTQ, 1);
        let pasted = command("sh").args(["-c", &line]).run();
        assert_eq!(pasted.status.code(), Some(1), "{line}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn fuzz_prints_the_command_that_shows_the_run_on_the_page() {
    let folder = folder("looked at");
    let saved = folder.join("my run.ftq");
    let mut arguments = finds(text(&saved), &[]);
    arguments.retain(|argument| *argument != "--json");
    let printed = String::from_utf8(ftq(&arguments).stdout).unwrap();
    assert!(printed.contains(&format!("look at it: ftq open '{}'\n", text(&saved))), "{printed}");
}

#[test]
fn the_result_is_the_same_on_any_number_of_threads() {
    let folder = folder("threads");
    let trace = folder.join("x.ftq");
    let result_with = |jobs: &str| {
        let (code, mut found) = json(&finds(text(&trace), &["--jobs", jobs]));
        assert_eq!(code, 1);
        found["wall_seconds"] = 0.into();
        found
    };
    let one = result_with("1");
    assert!(one["seed"].is_string(), "{one}");
    assert_eq!(one["shrunk"]["cut_short_by"], Value::Null, "{one}");
    assert_eq!(result_with("2"), one);
    assert_eq!(result_with("7"), one);
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn after_ctrl_c_a_search_of_all_states_says_how_far_it_came() {
    let child = start(&["explore", "--terms", "9", "--jobs", "1", "--json"]);
    wait_until_it_works(&child);
    let (code, answer) = json_of(&interrupt(child, "INT"));
    assert_eq!((code, &answer["stopped_by"]), (130, &"signal".into()), "{answer}");
    assert!(answer["states"].as_u64() > Some(0) && answer["complete"] == false, "{answer}");
}

/// The signals are those of a time limit, of a closed terminal and of Ctrl-C.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn after_a_signal_the_result_so_far_is_printed() {
    let folder = folder("signals");
    for (signal, code) in [("TERM", 143), ("HUP", 129), ("INT", 130)] {
        let trace = folder.join("nothing.ftq");
        let child = start(&["fuzz", "--seeds", "0..1000000", "--seconds", "5", "--trace", text(&trace), "--json"]);
        wait_until_it_works(&child);
        let (ended, figures) = json_of(&interrupt(child, signal));
        assert_eq!((ended, &figures["interrupted"]), (code, &true.into()), "{signal}: {figures}");
        assert!(!trace.exists());
    }
    let child = start(&["sim", "--seconds", "80000", "--json"]);
    wait_until_it_works(&child);
    let (ended, figures) = json_of(&interrupt(child, "TERM"));
    assert_eq!((ended, &figures["linearizable"]), (143, &Value::Null));
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 0, "nothing is left behind");
}

/// It must not report unfinished work as a finding.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn every_command_says_that_a_signal_interrupted_it() {
    let folder = folder("commands");
    let (long, table) = (folder.join("long.ftq"), folder.join("table.md"));
    fs::write(&table, "what was there").unwrap();
    let hunt = ["ablations", "--jobs", "1", "--rule", "commit_own_term_only", "--json"];
    for arguments in [
        // The simulation saves its whole scenario when it starts.
        &["sim", "--seconds", "10000", "--rate", "20", "--trace", text(&long), "--json"][..],
        &[&hunt[..], &["--table", text(&table)]].concat(),
        &["bench", "core", "--json"],
        &["replay", text(&long), "--json"],
        &["replay", text(&long), "--at", "5999", "--json"],
        &["replay", text(&long), "--until", "violation", "--json"],
    ] {
        let child = start(arguments);
        wait_for(&long);
        wait_until_it_works(&child);
        let ended = interrupt(child, "TERM");
        let (code, object) = json_of(&ended);
        assert_eq!((code, &object["interrupted"]), (143, &true.into()), "{object}");
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(said.contains("interrupted by a signal"), "{said}");
        assert!(!said.contains("no run violated a guarantee"), "{said}");
        if let Some(hunt) = object["ablations"].get(0) {
            assert_eq!((&hunt["cut_short"], &hunt["property"]), (&true.into(), &Value::Null));
            assert!(said.contains("table.md was not written"), "{said}");
        }
    }
    assert_eq!(fs::read_to_string(&table).unwrap(), "what was there");
}

/// Devices and pipes do not report their length.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn an_endless_file_is_refused_with_little_memory() {
    for line in
        ["replay /dev/zero", "replay /dev/zero --at 1", "export /dev/zero --to jsonl", "replay /dev/stdin < /dev/zero"]
    {
        let shell = format!("ulimit -v 200000; exec '{FTQ}' {line}");
        let ended = command("sh").args(["-c", &shell]).start().finish();
        let said = String::from_utf8_lossy(&ended.stderr);
        assert_eq!(ended.status.code(), Some(2), "{line}: {said}");
        assert!(said.contains("longer than a run") && said.lines().count() == 1, "{line}: {said}");
    }
}

/// The run is saved before it is reduced.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_signal_during_the_reduction_loses_nothing() {
    let folder = folder("shrinking");
    // On a busy machine, the reduction can end before the signal arrives. Then it is tried again.
    let mut tries = (0..50).map(|number| {
        let trace = folder.join(format!("{number}.ftq"));
        let child = start(&[
            "fuzz",
            "--seeds",
            "0..200",
            "--seconds",
            "300",
            "--ablate",
            "persist_vote",
            "--trace",
            text(&trace),
            "--json",
        ]);
        wait_for(&folder.join(format!("{number}.original.ftq")));
        let (code, found) = json_of(&interrupt(child, "INT"));
        assert_eq!(code, 1, "{found}");
        assert!(found["seed"].is_string() && found["file"] == text(&trace), "{found}");
        assert_eq!(ftq(&["replay", text(&trace)]).status.code(), Some(1));
        found["shrunk"]["cut_short_by"] == "a signal"
    });
    assert!(tries.any(|was_cut_short| was_cut_short));
}

#[test]
fn a_file_that_cannot_be_written_is_refused_before_any_work() {
    let folder = folder("refused");
    for path in ["/nowhere/x.ftq", text(&folder)] {
        let ended = start(&["fuzz", "--seeds", "0..100000", "--trace", path]).finish();
        assert_eq!(ended.status.code(), Some(2));
        assert!(ended.stdout.is_empty());
        let said = String::from_utf8_lossy(&ended.stderr);
        assert!(said.contains("cannot be written") && !said.contains(".ftq-"), "{said}");
    }
    let table = ftq(&["ablations", "--rule", "vote_once", "--table", "/nowhere/table.md"]);
    assert_eq!((table.status.code(), table.stdout.len()), (Some(2), 0));
}

/// The disk can become full during the search.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_violation_is_reported_even_if_its_run_cannot_be_saved() {
    let (code, found) = json(&finds("/dev/full", &[]));
    assert_eq!(code, 1);
    assert_eq!((&found["file"], &found["violation"]), (&Value::Null, &found["original"]["violation"]));
    let repeat = found["repeat"].as_str().unwrap();
    assert!(repeat.starts_with("ftq sim --seed "), "{repeat}");
    let args: Vec<&str> = repeat.split(' ').skip(1).collect();
    assert_eq!(ftq(&args).status.code(), Some(1));
    assert!(found["notes"][0].as_str().unwrap().contains("was not written"), "{found}");
}

#[test]
fn the_largest_seeds_can_be_run() {
    let folder = folder("range");
    let trace = folder.join("x.ftq");
    for (seeds, written, runs) in [
        ("18446744073709551614..18446744073709551615", "18446744073709551614..18446744073709551615", 1),
        ("18446744073709551614..=18446744073709551615", "18446744073709551614..=18446744073709551615", 2),
        ("3..=4", "3..5", 2),
    ] {
        let child = start(&["fuzz", "--seeds", seeds, "--seconds", "1", "--trace", text(&trace), "--json"]);
        let (_, figures) = json_of(&child.finish());
        assert_eq!((&figures["runs"], &figures["seeds"]), (&runs.into(), &written.into()));
    }
}

/// Returns commands that print something.
fn commands(saved: &str) -> Vec<Vec<&str>> {
    let mut commands = vec![
        vec!["--help"],
        vec!["--version"],
        vec!["fuzz", "--help"],
        vec!["sim", "--seconds", "2"],
        vec!["sim", "--seconds", "2", "--json"],
        vec!["replay", saved],
        vec!["replay", saved, "--json"],
        vec!["replay", saved, "--until", "violation"],
        vec!["replay", saved, "--until", "violation", "--json"],
        vec!["replay", saved, "--at", "1"],
        vec!["replay", saved, "--at", "1", "--json"],
        vec!["ablations", "--rule", "vote_once"],
        vec!["ablations", "--rule", "vote_once", "--json"],
    ];
    commands.extend(exports(saved));
    commands
}

/// Returns the commands that export a run, one for each format.
fn exports(saved: &str) -> Vec<Vec<&str>> {
    vec![
        vec!["export", saved, "--to", "jsonl"],
        vec!["export", saved, "--to", "shiviz"],
        vec!["export", saved, "--to", "chrome"],
        vec!["export", saved, "--to", "perfetto"],
        vec!["export", saved, "--to", "history"],
    ]
}

fn saved_run(folder: &Path) -> PathBuf {
    let saved = folder.join("saved.ftq");
    let made = ftq(&["sim", "--seconds", "3", "--nodes", "3", "--trace", text(&saved)]);
    assert_eq!(made.status.code(), Some(0));
    saved
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_closed_pipe_is_no_error() {
    let folder = folder("pipes");
    let saved = saved_run(&folder);
    let found = folder.join("found.ftq");
    let mut commands = commands(text(&saved));
    commands.push(finds(text(&found), &[]));
    for arguments in commands {
        let ended = ftq_command(&arguments).stdout(closed_pipe()).run();
        let (code, said) = (ended.status.code(), String::from_utf8(ended.stderr).unwrap());
        assert!(matches!(code, Some(0 | 1)), "{arguments:?}: {code:?}: {said}");
        assert!(!said.contains("panic"), "{arguments:?}: {said}");
    }
    // The exit code still tells of a violation.
    let broken = folder.join("broken.ftq");
    ftq(&["sim", "--seed", "0", "--nodes", "5", "--ablate", "full_majority", "--trace", text(&broken)]);
    for arguments in exports(text(&broken)) {
        let ended = ftq_command(&arguments).stdout(closed_pipe()).run();
        assert_eq!(ended.status.code(), Some(1), "{arguments:?}");
    }
    // The reader can also close the pipe later.
    let (pipe, output) = io::pipe().unwrap();
    let mut export = ftq_command(&["export", text(&saved), "--to", "jsonl"]).stdout(output).start();
    let line = command("head").args(["-n", "1"]).stdin(pipe).succeed();
    assert!(line.starts_with('{'));
    assert_eq!(export.exit_code(), Some(0));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_full_disk_gives_one_line_of_error() {
    let folder = folder("full");
    let saved = saved_run(&folder);
    for arguments in commands(text(&saved)) {
        let full = || OpenOptions::new().write(true).open("/dev/full").unwrap();
        let ended = ftq_command(&arguments).stdout(full()).run();
        let said = String::from_utf8(ended.stderr).unwrap();
        assert_eq!(ended.status.code(), Some(2), "{arguments:?}: {said}");
        assert!(said.lines().count() == 1 && said.contains("No space left"), "{arguments:?}: {said}");
        // If standard error is full, too, the command must not panic.
        let silent = ftq_command(&arguments).stdout(full()).stderr(full()).run();
        assert_eq!(silent.status.code(), Some(2), "{arguments:?}");
    }
    // A violation is then reported on standard error.
    let found = folder.join("found.ftq");
    let full: File = OpenOptions::new().write(true).open("/dev/full").unwrap();
    let ended = ftq_command(&finds(text(&found), &[])).stdout(full).run();
    let said = String::from_utf8(ended.stderr).unwrap();
    assert_eq!(ended.status.code(), Some(2));
    assert!(said.contains("violated at") && said.contains("repeat it: ftq replay"), "{said}");
}

#[test]
fn in_json_seeds_are_text() {
    let folder = folder("objects");
    let saved = folder.join("saved.ftq");
    let seed = "9007199254740993";
    let (code, figures) = json(&["sim", "--seed", seed, "--seconds", "3", "--trace", text(&saved), "--json"]);
    assert_eq!((code, &figures["seed"]), (0, &seed.into()));
    let (_, replayed) = json(&["replay", text(&saved), "--until", "violation", "--json"]);
    assert_eq!(replayed["seed"], seed);
    let (_, shown) = json(&["replay", text(&saved), "--at", "2", "--json"]);
    assert_eq!(shown["nodes"].as_array().map(Vec::len), figures["nodes"].as_u64().map(|nodes| nodes as usize));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn an_export_never_overwrites_its_own_run() {
    let folder = folder("over");
    let saved = saved_run(&folder);
    let before = fs::read(&saved).unwrap();
    let (soft, hard) = (folder.join("soft.ftq"), folder.join("hard.ftq"));
    command("ln").arg("-s").args([&saved, &soft]).succeed();
    fs::hard_link(&saved, &hard).unwrap();
    let other = folder.join("../over/./saved.ftq");
    for out in [&saved, &soft, &hard, &other] {
        let ended = ftq(&["export", text(&saved), "--to", "jsonl", "--out", text(out)]);
        assert_eq!(ended.status.code(), Some(2), "{out:?}");
        assert!(String::from_utf8_lossy(&ended.stderr).contains("is the run itself"));
        assert_eq!(fs::read(&saved).unwrap(), before);
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_file_appears_when_it_is_complete() {
    let folder = folder("whole");
    let saved = folder.join("long.ftq");
    ftq(&["sim", "--seconds", "1", "--trace", text(&saved)]);
    let long = folder.join("longer.ftq");
    let child = start(&["sim", "--seconds", "2000", "--trace", text(&long)]);
    wait_for(&long);
    interrupt(child, "INT");
    let out = folder.join("out.jsonl");
    fs::write(&out, "what was there").unwrap();
    let child = start(&["export", text(&long), "--to", "jsonl", "--out", text(&out)]);
    wait_until("the export writes to another file", || {
        let files = fs::read_dir(&folder).unwrap().flatten();
        let filled = files.filter(|file| file.metadata().is_ok_and(|it| it.len() > 0));
        filled.count() > 3
    });
    assert_eq!(fs::read_to_string(&out).unwrap(), "what was there");
    assert_eq!(interrupt(child, "TERM").status.code(), Some(143));
    assert_eq!(fs::read_to_string(&out).unwrap(), "what was there");
    assert_eq!(ftq(&["export", text(&saved), "--to", "jsonl", "--out", text(&out)]).status.code(), Some(0));
    assert!(fs::read_to_string(&out).unwrap().starts_with('{'));
    assert_eq!(fs::read_dir(&folder).unwrap().count(), 3, "nothing else is left");
}
