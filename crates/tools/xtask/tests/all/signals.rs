//! Checks that `cargo xtask` leaves no compiler behind when it receives SIGTERM.

use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use std::{fs, thread};

/// Stands in for cargo. It answers questions about the workspace, and otherwise starts a compiler that never finishes.
const CARGO: &str = r#"#!/bin/sh
[ "$1" = metadata ] && exec "$REAL_CARGO" "$@"
sleep 1000 &
echo $! >> "$0.compilers"
wait
"#;

#[track_caller]
fn eventually<T>(what: &str, mut look: impl FnMut() -> Option<T>) -> T {
    let until = Instant::now() + Duration::from_secs(60);
    loop {
        if let Some(found) = look() {
            return found;
        }
        assert!(Instant::now() < until, "not within a minute: {what}");
        thread::sleep(Duration::from_millis(20));
    }
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn sigterm_ends_the_compilers_and_starts_no_further_stage() {
    let folder = Path::new(env!("CARGO_TARGET_TMPDIR")).join("sigterm");
    site::files::remove(&folder).unwrap();
    fs::create_dir_all(&folder).unwrap();
    let cargo = folder.join("cargo");
    fs::write(&cargo, CARGO).unwrap();
    #[cfg(unix)]
    fs::set_permissions(&cargo, std::os::unix::fs::PermissionsExt::from_mode(0o755)).unwrap();
    let compilers = || fs::read_to_string(cargo.with_extension("compilers")).unwrap_or_default();

    // The first stage of this group calls cargo, and so would the later ones.
    let mut xtask = Command::new(env!("CARGO_BIN_EXE_xtask"))
        .args(["test", "--only", "lint"])
        .envs([("CARGO", cargo.as_path()), ("REAL_CARGO", Path::new(env!("CARGO")))])
        .stdout(Stdio::null())
        .spawn()
        .unwrap();
    let compiler = eventually("a compiler starts", || compilers().strip_suffix('\n').map(String::from));
    assert!(os::resident_bytes(compiler.parse().unwrap()).is_some());
    let kill = format!("kill -TERM {}", xtask.id());
    assert!(Command::new("sh").args(["-c", &kill]).status().unwrap().success());

    let status = eventually("xtask ends", || xtask.try_wait().unwrap());
    assert_eq!(os::resident_bytes(compiler.parse().unwrap()), None);
    assert_eq!((status.code(), compilers().lines().count()), (Some(128 + 15), 1));
}
