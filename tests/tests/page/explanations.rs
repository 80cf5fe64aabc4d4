//! Words explain themselves.

use tests::{Page, drive, eventually};

use crate::opening::recorder_is_there;

const F2: &str = "\u{e032}";
const ESCAPE: &str = "\u{e00c}";
const POPOVER: &str = "#word-popover:popover-open";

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
        page.shows_within(20.0, ".word-search", "Found: 1");
        page.shows_within(20.0, ".word-list", "changes nothing");
        page.click_text("#help-dialog button", "Close");

        point(page, "mouse", &["pointermove"], ".entries .no-op", (8, 8));
        page.shows_within(20.0, POPOVER, "changes nothing");
        point(page, "mouse", &["pointermove"], ".timeline-view canvas", (800, -55));
        page.shows_within(20.0, POPOVER, "I am still here");
        let covers_card = page.eval(
            "const box = (selector) => document.querySelector(selector).getBoundingClientRect();
             return box('#word-popover').right > box('.side').left",
        );
        assert_eq!(covers_card, false);
        point(page, "touch", &["pointerdown", "pointerup"], ".log-key span", (25, 8));
        page.shows_within(20.0, POPOVER, "no crash can undo");
        page.press(ESCAPE);
        assert_eq!(page.text(POPOVER), "");

        page.eval("document.querySelector('.link').focus()");
        page.shows_within(20.0, POPOVER, "network connection");
        page.press(F2);
        eventually(20.0, "the next word", || {
            Some(page.text(POPOVER)).filter(|text| text.contains("F2") && !text.contains("network connection"))
        });
    });
}
