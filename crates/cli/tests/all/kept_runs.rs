//! Tests that the saved runs in `tests/kept` still have the same results. The browser tests check the same for the page.

use std::path::{Path, PathBuf};

use serde_json::Value;

use crate::command::ftq;

/// The advice for a run with another result.
const ADVICE: &str =
    "the result differs from that of the saved run. If you changed the core on purpose, run `cargo xtask kept-runs`";

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/kept")
}

fn kept_runs() -> Vec<Value> {
    let manifest = std::fs::read(folder().join("manifest.json")).unwrap();
    serde_json::from_slice(&manifest).unwrap()
}

#[test]
fn saved_runs_have_the_same_results() {
    let runs = kept_runs();
    assert!(!runs.is_empty());
    for kept in runs {
        let file = folder().join(kept["name"].as_str().unwrap());
        let replayed = ftq(&["replay", file.to_str().unwrap(), "--json"]);
        let figures: Value = serde_json::from_slice(&replayed.stdout)
            .unwrap_or_else(|_| panic!("{}: {}\n{ADVICE}", kept["name"], String::from_utf8_lossy(&replayed.stderr)));
        let hashes = (&figures["trace_hash"], &figures["state_hash"]);
        assert_eq!(hashes, (&kept["hashes"]["trace"], &kept["hashes"]["state"]), "{}: {ADVICE}", kept["name"]);
    }
}

/// Otherwise, nobody could create the file again.
#[test]
fn a_saved_run_is_the_one_that_its_seed_draws() {
    for kept in kept_runs() {
        let args: Vec<&str> = kept["made_by"].as_str().unwrap().split_whitespace().skip(1).collect();
        if args[0] != "sim" {
            continue;
        }
        let name = kept["name"].as_str().unwrap();
        let again = Path::new(env!("CARGO_TARGET_TMPDIR")).join(format!("again-{name}"));
        let made = ftq(&[&args[..], &["--trace", again.to_str().unwrap()]].concat());
        assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
        let (kept, again) = (std::fs::read(folder().join(name)).unwrap(), std::fs::read(again).unwrap());
        assert!(kept == again, "{name}: {ADVICE}");
    }
}
