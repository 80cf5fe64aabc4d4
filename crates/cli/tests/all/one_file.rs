//! Tests `ftq export --to html`. The tests of the page open such a file.

use std::fs;

use crate::command::{ftq, refused};

#[test]
fn a_run_becomes_a_page_and_a_site_that_lacks_a_file_is_named() {
    let folder = tempfile::tempdir().unwrap();
    let path = |name: &str| folder.path().join(name).display().to_string();
    let (site, out) = (path(""), path("run.html"));
    let run = concat!(env!("CARGO_MANIFEST_DIR"), "/../../tests/kept/failure.ftq");
    let export = ["export", run, "--to", "html", "--site", &site, "--out", &out];
    fs::write(path("index.html"), "<script src=\"start.js\"></script>").unwrap();
    assert!(refused(&export).contains("lacks saved-files.json"));
    assert!(!fs::exists(&out).unwrap());

    fs::write(path("saved-files.json"), "[]").unwrap();
    fs::write(path("saved-head.txt"), "<body>").unwrap();
    let output = ftq(&export);
    assert_eq!(output.status.code(), Some(1), "the run violates a guarantee");
    assert!(String::from_utf8_lossy(&output.stderr).contains("larger file"));
    let html = fs::read_to_string(&out).unwrap();
    assert!(html.starts_with("<body>") && html.contains("data-file=\"saved-run\""));
}
