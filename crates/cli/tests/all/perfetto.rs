//! Tests `ftq export --to perfetto` with Perfetto's own classes.

use std::path::{Path, PathBuf};

use serde_json::Value;
use test_kit::process::Run as _;

use crate::tools::{ftq_command, python};

/// One run has seven minutes without faults and more messages than 16 bits can count, the other a minute with many faults.
#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn perfettos_classes_read_long_runs_with_both_ends_of_every_arrow() {
    let quiet = ["--seed", "5", "--nodes", "4", "--seconds", "420", "--faults", "none", "--rate", "1"];
    let counts = read_back("quiet", &quiet);
    assert!(counts.taken > 65_536, "{counts:?}");
    let busy = [
        "--seed",
        "5",
        "--nodes",
        "5",
        "--seconds",
        "60",
        "--faults",
        // With the first two faults, old messages arrive again, for which there is no arrow. The others start slices
        // without a change of the role.
        "all,-old-messages,-go-back,-members,-rejoin",
        "--rate",
        "100",
    ];
    let counts = read_back("busy", &busy);
    assert!(counts.lost > 100 && counts.taken > 1_000, "{counts:?}");
}

/// The number of events in a run, counted in its JSON Lines.
#[derive(Debug, Default, PartialEq)]
struct EventCounts {
    nodes: u64,
    /// Copies of messages that links deliver.
    arrivals: u64,
    /// Messages that nodes received.
    taken: u64,
    /// Messages that links lost.
    lost: u64,
    /// Operations that clients submitted.
    submitted: u64,
    /// Faults that started.
    faults: u64,
    /// Times that a node changed its role.
    roles: u64,
}

impl EventCounts {
    fn count(&mut self, line: &Value) {
        let fact = &line["fact"];
        match line["kind"].as_str() {
            Some("invoked") => self.submitted += 1,
            Some("fault_began") => self.faults += 1,
            Some("started") => {
                self.nodes = self.nodes.max(line["node"].as_u64().unwrap());
                self.roles += 1;
            }
            _ => {}
        }
        if let Some(arrives) = fact["Sent"]["fate"].get("Arrives") {
            self.arrivals += 1 + u64::from(!arrives["again_at_us"].is_null());
        } else if fact["Sent"]["fate"].is_string() {
            self.lost += 1;
        }
        let is_dropped = fact["Dropped"]["message"].is_object();
        self.taken += u64::from(is_dropped || fact.get("Received").is_some());
        let became = ["BecameFollower", "BecamePreCandidate", "BecameCandidate", "BecameLeader"];
        self.roles += u64::from(became.iter().any(|role| fact["Raft"].get(role).is_some()));
    }
}

/// Simulates a run, exports it, and compares what Perfetto's classes read with the JSON Lines of the run.
fn read_back(name: &str, settings: &[&str]) -> EventCounts {
    let folder = PathBuf::from(env!("CARGO_TARGET_TMPDIR"));
    let file = folder.join(format!("perfetto-{name}.ftq"));
    let packets = folder.join(format!("perfetto-{name}.pftrace"));
    let file = file.to_str().unwrap();
    ftq_command(&["sim", "--trace", file]).args(settings).succeed();
    ftq_command(&["export", file, "--to", "perfetto", "--out"]).arg(&packets).succeed();

    let reader = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/perfetto_reader.py");
    let read = python().arg(reader).arg(&packets).succeed();
    let read: Value = serde_json::from_str(&read).unwrap();

    let counts = count_json_lines(file);
    let number = |value: &Value| value.as_u64().unwrap_or(0);
    let fates = &read["fates"];
    assert_eq!(read["nodes"].as_array().unwrap().len() as u64, counts.nodes);
    assert_eq!(number(&read["flows"]), counts.arrivals);
    assert_eq!(number(&fates["taken"]), counts.taken, "{fates}");
    assert_eq!(number(&fates["lost"]) + number(&fates["cut"]), counts.lost, "{fates}");
    assert_eq!(number(&fates["taken"]) + number(&fates["not received"]), counts.arrivals, "{fates}");
    let slices = &read["slices"];
    assert_eq!(number(&slices["client"]), counts.submitted);
    assert_eq!(number(&slices["fault"]), counts.faults);
    assert_eq!(number(&slices["node"]), counts.roles);
    for file in [Path::new(file), &packets] {
        std::fs::remove_file(file).unwrap();
    }
    counts
}

fn count_json_lines(file: &str) -> EventCounts {
    let mut counts = EventCounts::default();
    for line in ftq_command(&["export", file, "--to", "jsonl"]).succeed().lines() {
        counts.count(&serde_json::from_str(line).unwrap());
    }
    counts
}
