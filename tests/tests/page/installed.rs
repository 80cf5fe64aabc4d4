//! The two ways in which the README starts the page: from a clone, and from an installed program in an empty home.

use std::time::{Duration, Instant};

use test_kit::process::{Run as _, command, serving};
use test_kit::waiting::eventually;
use tests::{Page, drive_address};

/// The time for the compiler.
const BUILD_MAX: Duration = Duration::from_secs(30 * 60);

fn stores_an_item(page: &Page) {
    page.leader_within(30.0);
    page.submit("create_queue 7");
    page.submit("push 1 42");
    assert_eq!(page.value_of("top 1"), 42);
}

#[test]
#[ignore = "compiles the page: cargo xtask test --only install"]
fn the_first_command_of_the_readme_shows_a_leader() {
    let readme = include_str!("../../../README.md");
    let line = readme.lines().find_map(|line| line.strip_prefix("cargo ")).unwrap();
    let started = Instant::now();
    let mut serve = command(env!("CARGO"))
        .args(line.split('#').next().unwrap().split_whitespace())
        .args(["--no-open", "--port", "0"])
        .current_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
        .start();
    let mut wait_for = |text: &str| {
        eventually(BUILD_MAX, text, || (serve.printed().contains(text) || serve.ended().is_some()).then_some(()));
        let line = serve.line(text);
        println!("after {} s: {line}", started.elapsed().as_secs());
        line
    };
    drive_address(&wait_for("http://127.0.0.1:"), |page| {
        stores_an_item(page);
        // The recorder is compiled while the page already runs.
        wait_for("built in ");
        tests::wait_until(60.0, "the recorder judges the run", || page.text(".verdict").contains("safe"));
    });
}

/// `cargo xtask test --only package` runs it with the program of the archive, `--only install` with that of `cargo install`.
#[test]
#[ignore = "needs an installed ftq: cargo xtask test --only package"]
fn an_installed_program_shows_a_leader() {
    let program = std::env::var_os("FTQUEUE_INSTALLED").expect("it names the installed ftq");
    let home = std::env::temp_dir().join(format!("ftqueue-home-{}", std::process::id()));
    std::fs::create_dir_all(&home).expect("a folder for temporary files");
    let (mut ftq, address) = serving(
        command(program)
            .args(["open", "--no-browser", "--port", "0"])
            .env_clear()
            .env("HOME", &home)
            .current_dir(&home),
    );
    drive_address(&address, stores_an_item);
    ftq.kill();
    let _ = std::fs::remove_dir_all(home);
}
