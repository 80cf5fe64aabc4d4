//! Tests that no test hangs, depends on inherited signals, or leaves a process behind.

use std::panic::{self, AssertUnwindSafe};
use std::path::Path;
use std::time::Duration;
use std::{env, fs};

use test_kit::process::{Process, Run as _, command};
use test_kit::waiting::wait_until;

/// Reports whether a process has ended. Its parent need not have noticed that.
pub(crate) fn has_ended(process: &str) -> bool {
    fs::read_to_string(format!("/proc/{process}/stat")).map_or(true, |stat| stat.contains(") Z "))
}

/// Starts a test of this file in another test program, which ignores these signals.
fn start_test(name: &str, ignored: &str) -> Process {
    let script = format!("trap '' {ignored}; exec \"$0\" --exact deadlines::{name} --include-ignored --nocapture");
    let program = env::current_exe().unwrap();
    command("sh").args(["-c", &script]).arg(program).start()
}

/// Starts a shell that waits for a child. Returns it with a line that has the ids of both.
fn start_family() -> (Process, String) {
    let shell = command("sh").args(["-c", "sleep 600 & echo family: $$ $!; wait"]).start();
    let line = shell.line("family: ");
    (shell, line)
}

#[track_caller]
fn wait_for_end_of_family(line: &str) {
    let (shell, child) = line.split_once("family: ").unwrap().1.split_once(' ').unwrap();
    wait_until("the shell and its child end", || has_ended(shell) && has_ended(child));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn signals_end_a_child() {
    for (signal, number) in [("HUP", 1), ("INT", 2), ("QUIT", 3), ("TERM", 15)] {
        let ended = command("sh").args(["-c", "ulimit -c 0; kill -s $0 $$", signal]).run();
        let status = ended.status.to_string();
        assert!(status.starts_with(&format!("signal: {number} ")), "{signal}: {status}");
    }
}

/// `nohup` ignores the first signal, and the background of a script the next two.
#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn signals_end_a_child_even_if_the_test_program_ignores_them() {
    start_test("signals_end_a_child", "HUP INT QUIT TERM").line("test result: ok. 1 passed");
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_missed_deadline_shows_the_output_and_kills_the_group() {
    let (shell, family) = start_family();
    let failure = panic::catch_unwind(AssertUnwindSafe(|| shell.finish_within(Duration::ZERO))).unwrap_err();
    let message = failure.downcast_ref::<String>().unwrap();
    assert!(message.contains("has not ended") && message.contains(&family), "{message}");
    wait_for_end_of_family(&family);
}

#[test]
#[ignore = "another test runs it as a program"]
fn wait_for_a_family() {
    let (mut shell, family) = start_family();
    println!("{family}");
    assert_eq!(shell.exit_code(), Some(0));
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn ctrl_c_ends_the_test_program_and_its_children() {
    let mut tests = start_test("wait_for_a_family", "QUIT");
    let family = tests.line("family: ");
    assert_eq!(tests.stop("INT"), None);
    wait_for_end_of_family(&family);
}

#[test]
fn tests_use_no_call_without_a_deadline() {
    let calls = [
        ("Command::new(", "process::command"),
        (".spawn()", "Run::start"),
        (".output()", "Run::run"),
        (".wait_with_output()", "Process::finish"),
        (".wait()", "Process::exit_code"),
        (".recv()", "recv_timeout"),
        ("ureq::get(", "http::agent"),
        ("ureq::post(", "http::agent"),
    ];
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/all");
    let (mut paths, mut files) = (vec![root.clone()], 0);
    while let Some(path) = paths.pop() {
        if path.is_dir() {
            paths.extend(fs::read_dir(path).unwrap().map(|entry| entry.unwrap().path()));
        } else if path != root.join("deadlines.rs") {
            let source = fs::read_to_string(&path).unwrap();
            for (call, better) in calls {
                assert!(!source.contains(call), "{}: use {better} for {call}", path.display());
            }
            files += 1;
        }
    }
    assert!(files > 30, "only {files} files were read");
}
