//! Tests `ftq evaluate`: the exact figures in the simulator, and with processes which scenario is faster and where the latency breaks.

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
    for part in ["With and without the loss of the leader", "milliseconds from when a push was due", "leader lost"] {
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
        assert!(kept.join("run.ftq").is_file() && kept.join("node-5.log").is_file(), "{scenario}");
    }
}

/// Writes a file with two small scenarios, the first with this name, and with more text at its end.
fn scenarios_in(folder: &Path, name: &str, more: &str) -> String {
    let scenario =
        |name| format!("[[scenario]]\nname = \"{name}\"\nnodes = 1\nstorage = \"memory\"\npushes_per_s = 50\n");
    let file = folder.join("mine.toml");
    fs::write(&file, scenario(name) + &scenario("other") + more).unwrap();
    file.to_str().unwrap().to_owned()
}

/// The figure depends on the machine, so the test checks that it follows from the steps, and that all files agree.
#[test]
#[ignore = "runs in real time: cargo xtask test --only clusters"]
fn the_rate_rises_until_the_latency_breaks() {
    let folder = tempfile::tempdir().unwrap();
    let clusters = [1, 3].map(|nodes| format!("[[highest_throughput]]\nnodes = {nodes}\nstorage = \"memory\"\n"));
    let file = scenarios_in(folder.path(), "one", &clusters.concat());
    let out = folder.path().join("out");
    let mut command = ftq_command(&["evaluate", "--turns", "2", "--seconds", "1", "--scenarios", &file, "--out"]);
    let printed = command.arg(&out).args(["--against", "processes,simulator"]).succeed();
    let read = |name: &str| fs::read_to_string(out.join(name)).unwrap();
    let data: Value = serde_json::from_str(&read("evaluation.json")).unwrap();
    let ramps = data["results"][0]["highest_throughput"].as_array().unwrap();
    assert_eq!(ramps.len(), 2);
    for (ramp, name) in ramps.iter().zip(["1 node, memory: ", "3 nodes, memory: "]) {
        let steps = ramp["steps"].as_array().unwrap();
        let (kept_up, failed) = steps.split_at(steps.partition_point(|step| step["keeps_up"] == true));
        let answers = kept_up.iter().map(|step| step["answers_per_s"].as_f64().unwrap());
        assert_eq!(ramp["answers_per_s"].as_f64(), answers.reduce(f64::max), "{ramp:#}");
        let breaks = |step: &Value| step["unanswered"] != 0 || step["p99_ms"].as_f64().unwrap() > 250.0;
        assert!(!kept_up.iter().any(breaks) && failed.iter().all(breaks), "{ramp:#}");
        assert_eq!(failed.is_empty(), ramp["limit"] == "bound", "{ramp:#}");
        let rows = read("highest_throughput.csv");
        let of_cluster = format!("processes,{},memory,", ramp["nodes"]);
        assert_eq!(rows.matches(&of_cluster).count(), steps.len());
        for text in [&printed, &read("report.html"), &read("plots/processes-highest-throughput.svg")] {
            assert!(text.contains(name), "{text}");
        }
    }
    assert!(out.join("plots/processes-highest-throughput.png").is_file());
    assert_eq!(read("scenarios.toml").matches("[[highest_throughput]]").count(), 2);
    assert_eq!(data["results"][1].get("highest_throughput"), None);
    assert!(printed.contains("The simulator has no highest throughput"), "{printed}");

    // The next report in this folder keeps nothing of the search.
    evaluate(&["--against", "simulator"], &out).succeed();
    assert!(!out.join("highest_throughput.csv").exists());
}

#[test]
#[cfg_attr(not(target_os = "linux"), ignore = "needs Linux")]
fn a_name_without_a_font_gets_advice_and_stays_text() {
    let folder = tempfile::tempdir().unwrap();
    let file = scenarios_in(folder.path(), "节点 <b>", "");
    let (out, fonts) = (folder.path().join("out"), folder.path().join("fonts.conf"));
    let only_this_folder = format!("<fontconfig><dir>{}</dir></fontconfig>", folder.path().display());
    fs::write(&fonts, only_this_folder).unwrap();
    let mut command = evaluate(&["--scenarios", &file, "--against", "simulator"], &out);
    let ended = command.env("FONTCONFIG_FILE", fonts).run();
    let said = String::from_utf8_lossy(&ended.stderr);
    assert!(ended.status.success(), "{said}");
    assert!(said.contains("can draw “点节”") && said.contains("Install a font"), "{said}");
    for name in ["report.html", "plots/simulator-latency.svg"] {
        let text = fs::read_to_string(out.join(name)).unwrap();
        assert!(text.contains("节点 &lt;b&gt;") && !text.contains("节点 <b>"), "{name}");
    }
}

#[test]
#[cfg_attr(windows, ignore = "needs Unix")]
fn an_endless_file_is_refused_before_anything_is_written() {
    let folder = tempfile::tempdir().unwrap();
    let out = folder.path().join("out");
    let refused = evaluate(&["--scenarios", "/dev/zero"], &out).run();
    let said = String::from_utf8_lossy(&refused.stderr);
    assert!(said.contains("/dev/zero: it is longer than 1 MiB"), "{said}");
    assert_eq!((refused.status.code(), out.exists()), (Some(2), false));
}
