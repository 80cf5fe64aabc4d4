//! Tests `ftq evaluate`: the exact figures in the simulator, and with processes which scenario is faster.

use std::fs;
use std::path::Path;
use std::process::Command;

use serde_json::Value;
use test_kit::process::Run as _;

use crate::tools::{ftq_command, python};

fn evaluate(args: &[&str], out: &Path) -> Command {
    let mut command = ftq_command(&["evaluate", "--quick", "--out"]);
    command.arg(out).args(args);
    command
}

#[test]
#[ignore = "needs Python: cargo xtask test --only tools"]
fn the_pdf_has_real_text() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("leader");
    evaluate(&["leader", "--against", "simulator"], &out).succeed();
    let script = "import sys, pypdf\nfor page in pypdf.PdfReader(sys.argv[1]).pages: print(page.extract_text())";
    let text = python().args(["-c", script]).arg(out.join("report.pdf")).succeed();
    for part in [
        "With and without the loss of the leader",
        "milliseconds from when a push was due",
        "leader lost",
    ] {
        assert!(text.contains(part), "{part:?} is not in\n{text}");
    }
}

#[test]
fn in_the_simulator_figures_are_the_same_on_every_machine() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("leader");
    evaluate(&["leader", "--against", "simulator"], &out).succeed();
    let figures = fs::read_to_string(out.join("figures.csv")).unwrap();
    let kept = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/kept/evaluation.csv");
    assert_eq!(
        figures,
        fs::read_to_string(kept).unwrap(),
        "if you changed the core or the measurements on purpose, run `cargo xtask kept-runs`"
    );

    // The page needs no other files.
    let page = fs::read_to_string(out.join("report.html")).unwrap();
    assert_eq!(page.matches("<svg ").count(), 4);
    for foreign in ["<script", "src=", "http://127", "url("] {
        assert!(!page.contains(foreign), "{foreign}");
    }

    // The saved run can be replayed.
    let run = out.join("runs/simulator-leader-lost/run.ftq");
    let replayed = ftq_command(&["replay", "--at", "3"]).arg(&run).succeed();
    assert!(replayed.contains("leader"));
    // A folder with other files is refused.
    let refused = evaluate(&["--against", "simulator"], folder.path()).run();
    assert_eq!(refused.status.code(), Some(2));
    assert!(out.join("report.html").is_file());
}

/// By how much depends on the machine, so the test only compares.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn small_pushes_to_memory_are_faster_than_big_ones_to_disks() {
    let folder = tempfile::tempdir().unwrap();
    let scenarios = folder.path().join("mine.toml");
    let text = "[[scenario]]\nname = \"small\"\nstorage = \"memory\"\npushes_per_s = 50\n\n\
                [[scenario]]\nname = \"big\"\nitems = 1000\npushes_per_s = 50\n";
    fs::write(&scenarios, text).unwrap();
    let out = folder.path().join("out");
    evaluate(&["--scenarios", scenarios.to_str().unwrap()], &out).succeed();
    let data: Value = serde_json::from_slice(&fs::read(out.join("evaluation.json")).unwrap()).unwrap();
    let scenarios = &data["results"][0]["scenarios"];
    let figure = |scenario: usize, name: &str| scenarios[scenario]["figures"][name]["mean"].as_f64().unwrap();
    for name in ["p50_ms", "wire_kb_per_push", "disk_kb_per_push"] {
        assert!(figure(1, name) > figure(0, name), "{name}: {scenarios:#}");
    }
    assert_eq!([0, 1].map(|scenario| figure(scenario, "unanswered")), [0.0, 0.0]);
    for scenario in ["processes-small", "processes-big"] {
        let kept = out.join("runs").join(scenario);
        assert!(
            kept.join("run.ftq").is_file() && kept.join("node-5.log").is_file(),
            "{scenario}"
        );
    }
}
