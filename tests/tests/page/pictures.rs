//! Takes screenshots of the page in each mode, theme and size: `cargo xtask pictures` writes them.

use std::path::PathBuf;

use tests::{Page, drive, wait_until};

use crate::learning::says;
use crate::opening::recorder_is_there;
use crate::simple_layout::first_screen;
use crate::slow_motion::is_slow;
use crate::time::{back_to_now, look, now_us, presses};

const SIZES: [(u32, u32); 4] = [(1440, 900), (1024, 768), (380, 800), (2560, 1440)];

/// Returns the folder for the pictures.
pub(crate) fn folder() -> PathBuf {
    let folder = PathBuf::from(std::env::var_os("FTQUEUE_PICTURES").expect("xtask says where they go"));
    std::fs::create_dir_all(&folder).expect("a folder can be made");
    folder
}

#[test]
#[ignore = "it writes pictures: cargo xtask pictures"]
fn of_the_simple_layout() {
    let folder = folder();
    for (theme, language) in [("light", "en"), ("dark", "en"), ("light", "de"), ("dark", "de")] {
        let query = format!("?view=simple&theme={theme}&lang={language}");
        drive(&query, |page| {
            let take = |state: &str| {
                for (width, height) in [(380, 800), (1024, 768), (1920, 1080), (1440, 900)] {
                    page.resize(width, height);
                    page.eval(
                        "for (let i = 0; i < 8; i++) await new Promise(requestAnimationFrame);
                         for (const animation of document.getAnimations()) animation.finish();",
                    );
                    page.picture(&folder.join(format!("simple-{state}-{theme}-{language}-{width}.png")));
                }
            };
            let ends = || wait_until(60.0, "the end of slow motion", || !is_slow(page));
            // Stops time a moment after something has appeared.
            let take_at = |state: &str, selector: &str| {
                page.eval(&format!(
                    "while (!document.querySelector({selector:?})) await new Promise(requestAnimationFrame);
                     await new Promise((later) => setTimeout(later, 250));
                     document.querySelector('[data-do=slow-pause]').click();"
                ));
                take(state);
                page.click("[data-do=slow-pause]");
                ends();
            };
            first_screen(page);
            take("first");
            page.value_of("create_queue 7");
            page.click("[data-do=push]");
            take_at("push", ".entries i:not(.firm, .earlier, :empty)");
            page.click(".node.leader");
            take_at("election", ".node.candidate");
            take("story");
            for _ in 0..2 {
                page.click(".node.follower");
                page.eval("for (let i = 0; i < 3; i++) await new Promise(requestAnimationFrame)");
                ends();
            }
            take("no-majority");
            page.go(&format!("{query}&learn=when-the-leader-fails"));
            says(page, ".lesson-head", "5");
            page.click("[data-do=lesson-next]");
            page.find(".answers");
            take("lesson");
        });
    }
}

#[test]
#[ignore = "it writes pictures: cargo xtask pictures"]
fn of_all_that_is_shown() {
    let folder = folder();
    for theme in ["dark", "light"] {
        drive(&format!("?theme={theme}"), |page| {
            let take = |mode: &str| {
                for (width, height) in SIZES {
                    page.resize(width, height);
                    // After a change of the size, everything is drawn within a few frames.
                    page.eval("for (let i = 0; i < 8; i++) await new Promise(requestAnimationFrame)");
                    page.picture(&folder.join(format!("{mode}-{theme}-{width}.png")));
                }
                page.resize(1440, 900);
            };
            busy(page);
            take("live");
            let crashed_us = now_us(page);
            look(page, crashed_us - 150_000);
            take("past");
            let leader = page.eval("return (await ftqueue.past()).leader").as_u64().unwrap_or(1);
            page.choose(leader as u8, "Crash");
            page.shows_within(10.0, ".mode", "Branch");
            take("branch");
            presses(page, "show 0");
            back_to_now(page);
        });
    }
}

/// Prepares a cluster with queues, a crash and a second leader.
fn busy(page: &Page) {
    page.resize(1440, 900);
    let leader = page.leader_within(10.0);
    recorder_is_there(page);
    for command in ["create_queue 7", "push 1 42", "push 1 7", "push 1 19", "create_queue 9", "pop 1"] {
        page.value_of(command);
    }
    page.crash(leader);
    page.other_leader_within(10.0, leader);
    for command in ["push 1 5", "push 2 3", "top 1"] {
        page.value_of(command);
    }
}
