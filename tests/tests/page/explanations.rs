//! Words explain themselves, and the things to try are answered.

use tests::{Page, drive, eventually};

use crate::opening::recorder_is_there;

const F2: &str = "\u{e032}";
const ESCAPE: &str = "\u{e00c}";
const POPOVER: &str = "#word-popover:popover-open";

#[track_caller]
fn shows(page: &Page, selector: &str, text: &str) {
    eventually(20.0, text, || page.text(selector).contains(text).then_some(()));
}

/// Sends pointer events to a place of an element. A negative `y` counts from its bottom.
fn point(page: &Page, pointer: &str, events: &[&str], selector: &str, (x, y): (i32, i32)) {
    page.eval(&format!(
        "const element = document.querySelector({selector:?}), {{ left, top, bottom }} = element.getBoundingClientRect();
         for (const name of {events:?}) element.dispatchEvent(new PointerEvent(name, {{
           clientX: left + {x}, clientY: ({y} < 0 ? bottom : top) + {y}, pointerType: {pointer:?}, isPrimary: true, bubbles: true,
         }}));"
    ));
}

#[test]
fn words_and_marks_explain_themselves_on_hover_tap_and_focus() {
    drive("?nodes=3", |page| {
        page.resize(1440, 900);
        page.leader_within(20.0);
        recorder_is_there(page);
        page.value_of("create_queue 7");
        page.click_named("Help");
        page.type_into(".word-search input", "no-op");
        shows(page, ".word-search", "Found: 1");
        shows(page, ".word-list", "changes nothing");
        page.click_text("#help-dialog button", "Close");

        point(page, "mouse", &["pointermove"], ".logs-view canvas", (120, 30));
        shows(page, POPOVER, "changes nothing");
        point(page, "mouse", &["pointermove"], ".timeline-view canvas", (1_000, -55));
        shows(page, POPOVER, "I am still here");
        let covers_inspector = page.eval(
            "const box = (selector) => document.querySelector(selector).getBoundingClientRect();
             return box('#word-popover').right > box('.panel.side').left",
        );
        assert_eq!(covers_inspector, false);
        point(page, "touch", &["pointerdown", "pointerup"], ".cluster h2", (25, 16));
        shows(page, POPOVER, "Several computers");
        page.press(ESCAPE);
        assert_eq!(page.text(POPOVER), "");

        page.eval("document.querySelector('.link').focus()");
        shows(page, POPOVER, "network connection");
        page.press(F2);
        eventually(20.0, "the next word", || {
            Some(page.text(POPOVER)).filter(|text| text.contains("F2") && !text.contains("network connection"))
        });
    });
}

#[test]
fn a_question_is_answered_and_keeps_its_tick_on_a_phone() {
    drive("?nodes=3&election_min=1000&election_max=2000", |page| {
        page.become_phone();
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 42 43 44");
        shows(page, ".sheet", "Enter pop 1");
        page.value_of("pop 1");
        shows(page, ".sheet", "pop took 42");
        page.click_text(".sheet button", "Next hint");
        shows(page, ".sheet", "Is anything lost?");
        page.crash(page.leader_within(20.0));
        shows(page, ".sheet", "Nothing is lost: 43 and 44 are on 2 of 3 nodes.");

        page.click(".sheet [aria-label='No more hints']");
        page.reload();
        page.leader_within(20.0);
        page.click(".sheet .try-closed button");
        shows(page, ".done[data-task=crash]", "43 and 44");
        page.click_text("#hints-dialog button", "Reset the ticks");
        shows(page, "#hints-title", "0/11");
        page.click("[data-task=share] button");
        shows(page, ".sheet", "Copy link");
    });
}

#[test]
fn the_hint_about_two_leaders_switches_check_quorum_off_first() {
    drive("?nodes=3", |page| {
        page.leader_within(20.0);
        page.click(".side [data-do=hints]");
        page.click("[data-task=two-leaders] button");
        page.click_text(".side button", "Switch it off");
        shows(page, ".side .try-next", "Leader alone");
        page.click("details.partitions summary");
        page.click_text("details.partitions button", "Leader alone");
        shows(page, ".side .try-next", "has only 1 of the 2 nodes");
    });
}
