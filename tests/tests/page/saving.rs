//! Saves and exports a run, and opens the saved run on another page.

use std::path::{Path, PathBuf};

use serde_json::Value;
use tests::{drive, eventually};

use crate::opening::{a_png_has_a_background_in_any_mode, a_run_of_three_opens_on_a_page_of_five, recorder_is_there};
use crate::site::nothing_comes_from_another_origin;
use crate::time::{back_to_now, look, now_us, opens, past, presses};

pub(crate) fn downloads(name: &str) -> PathBuf {
    let folder = tests::shared_path(name);
    let _ = std::fs::remove_dir_all(&folder);
    std::fs::create_dir_all(&folder).unwrap();
    folder
}

pub(crate) fn downloaded(folder: &Path, suffix: &str) -> Vec<u8> {
    eventually(20.0, suffix, || {
        let files = std::fs::read_dir(folder).ok()?.flatten();
        let found = files.map(|file| file.path()).find(|path| path.to_string_lossy().ends_with(suffix))?;
        std::fs::read(found).ok().filter(|bytes| !bytes.is_empty())
    })
}

/// Saves every export of a run and of its picture.
#[test]
fn runs_are_saved_opened_and_exported() {
    let (mut kept, mut shown) = (Vec::new(), Value::Null);
    drive("?nodes=3", |page| {
        let leader = page.leader_within(5.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 42");
        page.crash(leader);
        page.other_leader_within(5.0, leader);
        let folder = downloads("exports");
        page.download_to(&folder);
        for (does, suffix, begins) in [
            ("make jsonl", ".jsonl", "{"),
            ("make shiviz", ".shiviz.txt", ""),
            ("make chrome", ".chrome.json", ""),
            ("make history", ".edn", "{"),
            ("make svg", ".svg", "<svg"),
            ("make test", ".rs", "//!"),
        ] {
            presses(page, does);
            let text = String::from_utf8(downloaded(&folder, suffix)).unwrap();
            assert!(text.starts_with(begins) && text.len() > 200, "{does}: {text:.200}");
        }
        presses(page, "make png");
        assert!(downloaded(&folder, ".png").starts_with(b"\x89PNG"));
        shown = look(page, now_us(page) - 300_000);
        presses(page, "make file");
        kept = downloaded(&folder, ".ftqr");
        back_to_now(page);
        a_png_has_a_background_in_any_mode(page);
        let _ = std::fs::remove_dir_all(&folder);
    });
    // Another page opens the saved run.
    drive("", |page| {
        page.leader_within(5.0);
        recorder_is_there(page);
        a_run_of_three_opens_on_a_page_of_five(page);
        opens(page, "run.ftqr", &kept);
        let again = eventually(20.0, "the run", || Some(past(page)).filter(|past| past["at_us"] == shown["at_us"]));
        assert_eq!(again["hash"], shown["hash"]);
        nothing_comes_from_another_origin(page);
    });
}
