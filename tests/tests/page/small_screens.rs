//! The page on small screens.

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
    assert_eq!(page.eval("return document.documentElement.scrollWidth - document.documentElement.clientWidth"), 0);
    page.click("[data-node=\"2\"]");
    wait_until(2.0, "a node can be clicked", || page.status().node(2).role == "crashed");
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
    page.type_into("[aria-label=Command]", "p");
    assert_ne!(page.text("#command-hint"), "");
    let hidden_px = page.eval(
        "const bottom = (name) => document.querySelector(name).getBoundingClientRect().bottom;
         return Math.max(bottom('#command-hint') - bottom('.commands'), bottom('.commands') - innerHeight);",
    );
    let hidden_px = hidden_px.as_f64().unwrap();
    assert!(hidden_px <= 0.5, "{hidden_px} px out of sight at {width} × {height}");
    page.press(char::from(thirtyfour::Key::Backspace).to_string());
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
