//! The page on small screens, and the screenshot for the documentation.

use std::path::PathBuf;

use tests::{Page, drive, wait_until};

use crate::fitting::a_low_window_shows_all_lanes_and_the_wheel_scrolls;
use crate::tidying::{await_frames, toggle_load_panel};

#[test]
fn the_page_is_usable_in_low_and_narrow_windows() {
    drive("", |page| {
        a_low_window_shows_all_lanes_and_the_wheel_scrolls(page);
        the_command_line_is_always_in_sight(page, 1280, 720);
        results_follow_what_comes_unless_older_ones_are_read(page);
        usable_at_380_pixels(page);
    });
}

fn usable_at_380_pixels(page: &Page) {
    page.resize(380, 800);
    page.leader_within(5.0);
    for place in ["Logs", "Console", "Time", "Cluster"] {
        page.click_text(".places button", place);
        let over = page.eval("return document.documentElement.scrollWidth - document.documentElement.clientWidth");
        assert_eq!(over, 0, "{place} needs no horizontal scrolling");
    }
    page.click("[data-node=\"2\"]");
    wait_until(2.0, "a node can be clicked", || page.status().node(2).role == "crashed");
    page.click_text(".places button", "Console");
    page.type_into("[aria-label=Command]", "create_queue 7\u{e007}");
    page.shows_within(5.0, "[aria-label=Results]", "queue 1");
}

pub(crate) fn the_command_line_is_always_in_sight(page: &Page, width: u32, height: u32) {
    page.resize(width, height);
    page.leader_within(5.0);
    for number in 0..12 {
        page.submit(&format!("push 99 {number}"));
    }
    toggle_load_panel(page);
    let hidden_px = page.eval(
        "const bottom = (name) => document.querySelector(name).getBoundingClientRect().bottom;
         return Math.max(bottom('#command-hint') - bottom('.commands'), bottom('.commands') - innerHeight);",
    );
    let hidden_px = hidden_px.as_f64().unwrap();
    assert!(hidden_px <= 0.5, "{hidden_px} px out of sight at {width} × {height}");
    toggle_load_panel(page);
}

fn results_follow_what_comes_unless_older_ones_are_read(page: &Page) {
    page.resize(1440, 900);
    page.leader_within(5.0);
    let from_end_px = || {
        let px = page.eval(
            "const list = document.querySelector('.results');
             return list.scrollHeight - list.scrollTop - list.clientHeight;",
        );
        px.as_f64().unwrap()
    };
    let ask = |count| {
        for label in 0..count {
            page.submit(&format!("get_qid {label}"));
        }
    };
    ask(30);
    wait_until(2.0, "the newest is in sight", || from_end_px() < 2.0);
    page.eval("document.querySelector('.results').scrollTop = 40");
    await_frames(page);
    ask(5);
    wait_until(2.0, "five more lines below", || from_end_px() > 100.0);
    assert_eq!(page.eval("return document.querySelector('.results').scrollTop"), 40);
    page.type_into("[aria-label=Command]", "get_qid 1\u{e007}");
    wait_until(2.0, "back at the end", || from_end_px() < 2.0);
}

#[test]
fn picture_for_the_docs() {
    let picture =
        std::env::var_os("FTQUEUE_SCREENSHOT").map_or_else(|| tests::shared_path("screenshot.png"), PathBuf::from);
    drive("?theme=dark", |page| {
        page.resize(1440, 1000);
        let first = page.leader_within(5.0);
        let qid = page.value_of("create_queue 7");
        for item in [42, 7, 19, 3] {
            page.value_of(&format!("push {qid} {item}"));
        }
        page.crash(first);
        page.other_leader_within(5.0, first);
        let other = page.value_of("create_queue 8");
        for item in [100, 200] {
            page.value_of(&format!("push {other} {item}"));
        }
        page.value_of(&format!("pop {qid}"));
        wait_until(10.0, "all running nodes have applied the pop", || {
            let status = page.status();
            status.up().all(|node| node.commit_index == status.commit_index)
        });
        page.eval("for (let frame = 0; frame < 3; frame++) await new Promise(requestAnimationFrame);");
        page.picture(&picture);
        let bytes = std::fs::metadata(&picture).expect("a picture").len();
        assert!(bytes > 20_000, "a picture of {bytes} bytes shows nothing");
    });
}
