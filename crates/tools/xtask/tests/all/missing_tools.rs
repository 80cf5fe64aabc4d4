//! Checks that `cargo xtask test` names a missing browser before it compiles anything.

use std::process::Command;

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn a_missing_chromium_is_named_at_once_with_the_groups_that_need_none() {
    // Without a PATH, there is no browser, and no program that installs one.
    let mut xtask = Command::new(env!("CARGO_BIN_EXE_xtask"));
    xtask.arg("test").env("PATH", "").env("CARGO", env!("CARGO"));
    let output = xtask.output().unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.code(), Some(1));
    assert!(error.contains("chromedriver is missing"), "{error}");
    assert!(error.contains("test --only native\n"), "{error}");
    assert_eq!(String::from_utf8_lossy(&output.stdout), "", "no stage has begun");
}
