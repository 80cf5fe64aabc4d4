//! Tests that `ftq` leads a person from a natural guess to the right command or result.

use std::path::Path;
use std::process::Command;

use test_kit::process::{Run as _, command};

use crate::servers::Servers;
use crate::tools::FTQ;

fn ftq(folder: &Path, line: &str) -> Command {
    let mut command = command(FTQ);
    command.args(line.split_whitespace()).current_dir(folder);
    command
}

/// Returns the exit code of a command, and everything that it prints.
fn run(folder: &Path, line: &str) -> (i32, String) {
    ftq(folder, line).code_and_text()
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn commands_find_the_file_that_configure_has_written() {
    let (folder, address) = (tempfile::tempdir().unwrap(), Servers::new(1).config.nodes[0].address());
    let folder = folder.path();
    assert_eq!(run(folder, &format!("configure {address}")).0, 0);
    let _node = ftq(folder, "node --id 1 --new").start();
    let (code, printed) = run(folder, "client --patience 60 create_queue 7");
    assert_eq!(code, 0, "{printed}");
    // The file of `ftq cluster` comes first.
    std::fs::create_dir(folder.join("ftqueue-data")).unwrap();
    std::fs::write(folder.join("ftqueue-data/cluster.toml"), "wrong").unwrap();
    assert!(run(folder, "client qsize 1").1.contains("ftqueue-data/cluster.toml"));
}

#[test]
fn help_and_guessed_commands_lead_to_the_members() {
    let folder = tempfile::tempdir().unwrap();
    for (line, expected, hint) in [
        ("--help", 0, "ftq node --join"),
        ("--help", 0, "ftq client members"),
        ("members", 2, "`ftq client members`"),
        ("status", 2, "`ftq client members`"),
        ("join one", 2, "`ftq node --join HOST`"),
    ] {
        let (code, printed) = run(folder.path(), line);
        assert!(code == expected && printed.contains(hint), "{line}: {printed}");
    }
}

#[test]
fn no_counters_hide_a_violation() {
    let folder = tempfile::tempdir().unwrap();
    let (code, printed) = run(folder.path(), "fuzz --seeds 0..20 --seconds 10 --ablate persist_vote");
    let before = printed.lines().position(|line| line.starts_with("repeat it: "));
    assert!(code == 1 && before.is_some_and(|lines| lines < 10), "{printed}");
}
