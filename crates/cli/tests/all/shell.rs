//! Tests what shells and `man` get from `ftq`: completion scripts, the manual page, and help that fits the terminal.

use std::fs;
use std::path::Path;

use tempfile::TempDir;
use test_kit::process::{Run as _, command};

use crate::tools::{FTQ, ftq_command};

/// Returns what the completion script offers in `folder` for the last of these words. If it offers nothing, `bash` offers names of files.
fn offered(script: &Path, folder: &Path, words: &[&str]) -> Vec<String> {
    // The script also calls `compopt`, which only works after Tab and otherwise prints an error.
    const COMPLETE: &str = r#"
        source "$0"
        function=$(complete -p ftq | sed 's/.*-F \([^ ]*\).*/\1/')
        COMP_WORDS=("$@")
        COMP_CWORD=$(($# - 1))
        "$function" ftq "${COMP_WORDS[COMP_CWORD]}" "${COMP_WORDS[COMP_CWORD - 1]}"
        for word in "${COMPREPLY[@]}"; do echo "$word"; done
    "#;
    let output =
        command("bash").args(["--norc", "-c", COMPLETE]).arg(script).arg("ftq").args(words).current_dir(folder).run();
    let lines = String::from_utf8(output.stdout).unwrap();
    lines.lines().map(str::to_owned).collect()
}

#[test]
#[ignore = "needs bash: cargo xtask test --only tools"]
fn bash_completes_names_of_files() {
    let folder = TempDir::new().unwrap();
    let script = folder.path().join("ftq.bash");
    fs::write(&script, ftq_command(&["completions", "bash"]).succeed()).unwrap();
    fs::write(folder.path().join("my run.ftq"), "").unwrap();
    let offered = |words: &[&str]| offered(&script, folder.path(), words);
    for command in ["open", "replay", "export", "merge"] {
        assert_eq!(offered(&[command, ""]), Vec::<String>::new(), "{command}");
        assert!(offered(&[command, "--"]).contains(&"--help".to_owned()), "{command}");
    }
    // A name with a space is one word.
    for flag in [&["client", "--config"][..], &["sim", "--trace"], &["export", "--out"], &["store", "show", "--config"]]
    {
        assert_eq!(offered(&[flag, &["my"]].concat()), ["my run.ftq"], "{flag:?}");
    }
    // Commands without a file offer their flags.
    assert!(offered(&["cluster", ""]).contains(&"--nodes".to_owned()));
    assert_eq!(offered(&["clu"]), ["cluster"]);
}

#[test]
fn the_manual_page_keeps_the_columns_of_examples() {
    /// A terminal has 80 columns, and `man` indents text by 7.
    const WIDTH: usize = 73;
    let page = ftq_command(&["man"]).succeed();
    let mut tables = Vec::new();
    let mut is_table = false;
    for line in page.lines() {
        match line {
            ".nf" => is_table = true,
            ".fi" => is_table = false,
            line if is_table => tables.push(line.replace('\\', "")),
            line => assert!(!line.starts_with(' '), "man would wrap this line: {line}"),
        }
    }
    for start in ["  ftq open  ", "  ftq sim --seed 7  ", "  129, 130, 143  "] {
        assert!(tables.iter().any(|line| line.starts_with(start)), "{start:?}: {tables:#?}");
    }
    for line in tables {
        assert!(line.len() <= WIDTH, "{line}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn help_fits_a_small_terminal() {
    for command in [
        "",
        "open",
        "cluster",
        "client",
        "configure",
        "node",
        "page",
        "front",
        "credentials",
        "health",
        "store",
        "store show",
        "store backup",
        "store recover",
        "controller",
        "sim",
        "fuzz",
        "merge",
        "ablations",
        "replay",
        "export",
        "bench core",
        "bench servers",
        "completions",
        "evaluate",
    ] {
        for flag in ["-h", "--help"] {
            let arguments: Vec<&str> = command.split_whitespace().chain([flag]).collect();
            for line in ftq_command(&arguments).succeed().lines() {
                assert!(line.chars().count() <= 80, "{arguments:?}: {line}");
            }
        }
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_simulation_that_cannot_fit_into_memory_is_refused() {
    let line = "ulimit -v 4000000; exec \"$0\" sim --seconds 86400 --rate 10000";
    let (code, printed) = command("sh").args(["-c", line, FTQ]).code_and_text();
    assert!(code == 2 && printed.contains("lower --seconds or --rate"), "{printed}");
}
