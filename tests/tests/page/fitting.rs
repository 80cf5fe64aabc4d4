//! Texts and controls stay whole in low and narrow windows, and with a large font.

use tests::{Page, drive, drive_with_large_font, wait_until};

use crate::learning::says;
use crate::opening::recorder_is_there;
use crate::time::{look, now_us};

/// Asserts that these elements show text, and that neither an element nor the window cuts any of it off.
#[track_caller]
pub(crate) fn is_whole(page: &Page, selector: &str) {
    let cut = page.eval(&format!(
        "const cut = [];
         let seen = 0;
         for (const element of document.querySelectorAll({selector:?})) {{
           const texts = document.createTreeWalker(element, NodeFilter.SHOW_TEXT);
           for (let text; text = texts.nextNode();) {{
             const range = new Range();
             range.selectNode(text);
             const box = range.getBoundingClientRect();
             if (!box.width) continue;
             seen += 1;
             const frames = [new DOMRect(0, 0, innerWidth, innerHeight)];
             for (let around = text.parentElement; around; around = around.parentElement) {{
               const {{ overflow, position }} = getComputedStyle(around);
               if (overflow !== 'visible') frames.push(around.getBoundingClientRect());
               if (position === 'fixed') break;
             }}
             const cuts = (frame) => Math.max(frame.left - box.left, box.right - frame.right, frame.top - box.top - 2, box.bottom - frame.bottom - 2) > 0.5;
             if (frames.some(cuts)) cut.push(text.data);
           }}
         }}
         return seen ? cut.join(' | ') : 'there is no text';"
    ));
    assert_eq!(cut, "", "{selector} is cut");
}

/// Asserts that an element is shown, and overlaps no other control, nor a panel in which one can scroll below it.
#[track_caller]
pub(crate) fn covers_no_control(page: &Page, selector: &str) {
    let covered = page.eval(&format!(
        "const element = document.querySelector({selector:?}), a = element.getBoundingClientRect();
         const controls = [...document.querySelectorAll('button:not(.skip), summary, input, select, main .panel')];
         const covered = controls.filter((control) => {{
           const b = control.getBoundingClientRect();
           const overlap = Math.min(a.right - b.left, b.right - a.left, a.bottom - b.top, b.bottom - a.top);
           return overlap > 1 && !element.contains(control) && control.checkVisibility({{ visibilityProperty: true }});
         }});
         return a.width ? covered.map((control) => control.className || control.textContent).join() : 'it is hidden';"
    ));
    assert_eq!(covered, "", "below {selector}");
}

/// Asserts that each list of the timeline's bar has room for its chosen text, beside its arrow.
#[track_caller]
fn choices_are_whole(page: &Page) {
    let cut = page.eval(
        "const lists = [...document.querySelectorAll('.bar select')].filter((list) => list.checkVisibility());
         const cut = lists.filter((list) => {
           const alone = list.cloneNode();
           alone.append(list.selectedOptions[0].cloneNode(true));
           Object.assign(alone.style, { position: 'fixed', width: 'auto' });
           list.after(alone);
           const needed = alone.offsetWidth;
           alone.remove();
           return needed > list.offsetWidth;
         });
         return lists.length ? cut.map((list) => list.selectedOptions[0].text).join() : 'there is no list';",
    );
    assert_eq!(cut, "");
}

/// Returns the contrast (WCAG) between the panel and the link from Node 1 to Node 2.
fn contrast_of_a_link(page: &Page) -> f64 {
    let contrast = page.eval(
        "const canvas = document.querySelector('.ring-stage canvas'), stage = canvas.getBoundingClientRect();
         const [a, b] = [...document.querySelectorAll('.node')].map((node) => node.getBoundingClientRect());
         const scale = canvas.width / stage.width;
         const x = ((a.left + a.right + b.left + b.right) / 4 - stage.left) * scale;
         const y = ((a.top + a.bottom + b.top + b.bottom) / 4 - stage.top) * scale;
         const copy = new OffscreenCanvas(16, 16).getContext('2d');
         copy.fillStyle = getComputedStyle(document.querySelector('.panel.cluster')).backgroundColor;
         copy.fillRect(0, 0, 16, 16);
         copy.drawImage(canvas, Math.round(8 - x), Math.round(8 - y));
         const { data } = copy.getImageData(0, 0, 16, 16), lights = [];
         const linear = (value) => value <= 10 ? value / 3294.6 : ((value / 255 + 0.055) / 1.055) ** 2.4;
         for (let at = 0; at < data.length; at += 4) {
           lights.push(0.05 + 0.2126 * linear(data[at]) + 0.7152 * linear(data[at + 1]) + 0.0722 * linear(data[at + 2]));
         }
         return Math.max(...lights) / Math.min(...lights);",
    );
    contrast.as_f64().expect("a number")
}

/// Asserts that the texts below the nodes touch neither each other nor the line below the ring.
#[track_caller]
fn labels_are_apart(page: &Page) {
    is_whole(page, ".node-term, .node-caption");
    let touching = page.eval(
        "const boxes = [...document.querySelectorAll('.node-term, .node-caption, .ring-foot')].map((e) => e.getBoundingClientRect());
         return boxes.filter((a) => boxes.some((b) => a !== b && a.left < b.right && b.left < a.right && a.top < b.bottom && b.top < a.bottom)).length;",
    );
    assert_eq!(touching, 0);
}

#[test]
fn a_large_minimum_font_cuts_nothing() {
    drive_with_large_font("", |page| {
        page.resize(1440, 900);
        recorder_is_there(page);
        page.value_of("create_queue 7");
        page.click("[aria-controls=inside]");
        page.shows_within(20.0, "#inside", "Select an entry");
        assert_eq!(page.eval("return getComputedStyle(document.body).fontSize"), "18px");
        is_whole(page, ".headline, .mode, #inside .card-head, #inside .card-actions");
        labels_are_apart(page);
    });
}

#[test]
fn the_lowest_label_of_an_even_ring_is_inside() {
    for nodes in [4, 6] {
        drive(&format!("?nodes={nodes}&start=none&theme=dark"), |page| {
            for (width, height) in [(1440, 900), (1366, 641)] {
                page.resize(width, height);
                labels_are_apart(page);
            }
            wait_until(5.0, "a link that is visible in the dark", || contrast_of_a_link(page) >= 1.4);
        });
    }
}

/// Needs five nodes.
pub(crate) fn a_low_window_shows_all_lanes_and_the_wheel_scrolls(page: &Page) {
    /// The height of the rows below the lanes, in pixels.
    const BELOW_LANES_PX: i64 = 63;
    let hidden_px = || {
        let px = page.eval(
            "const body = document.querySelector('.timeline-body'); return body.scrollHeight - body.clientHeight;",
        );
        px.as_i64().unwrap()
    };
    let zooms = |ctrl: bool| {
        page.eval(&format!(
            "return !document.querySelector('.timeline-view canvas').dispatchEvent(
               new WheelEvent('wheel', {{ deltaY: 50, ctrlKey: {ctrl}, bubbles: true, cancelable: true }}));"
        )) == true
    };
    page.resize(1366, 641);
    recorder_is_there(page);
    wait_until(20.0, "only rows below the lanes are hidden", || (1..=BELOW_LANES_PX).contains(&hidden_px()));
    assert!(!zooms(false) && zooms(true));
    page.resize(1440, 900);
    assert!(zooms(false));
}

#[test]
fn a_phone_shows_whole_texts() {
    drive("?nodes=1&speed=10", |page| {
        page.resize(380, 800);
        is_whole(page, ".tools > button");
        page.become_phone();
        page.leader_within(20.0);
        is_whole(page, ".tools > button");
        page.click("#files summary");
        page.click("[data-do=share-more]");
        is_whole(page, "#files button");
        page.click("#files summary");
        wait_until(30.0, "a time with two digits", || now_us(page) > 11_000_000);
        page.value_of("create_queue 7");
        look(page, 10_500_000);
        page.shows_within(5.0, ".mode", "Past");
        page.eval("document.querySelector('.mode').scrollIntoView()");
        is_whole(page, ".mode");
        choices_are_whole(page);
        let lines = page.eval(
            "const range = new Range();
             range.selectNodeContents(document.querySelector('.mode > span'));
             return range.getClientRects().length;",
        );
        assert!(lines.as_u64() <= Some(2), "the time stays on one line");
    });
}

/// Returns the distance from the bottom of one element down to the top of another, in pixels.
fn gap_px(page: &Page, upper: &str, lower: &str) -> f64 {
    let gap = page.eval(&format!(
        "const box = (selector) => document.querySelector(selector).getBoundingClientRect();
         return box({lower:?}).top - box({upper:?}).bottom;"
    ));
    gap.as_f64().expect("a number")
}

#[test]
fn german_texts_nine_logs_the_legend_and_a_zoomed_lesson_fit() {
    drive("?nodes=9&start=none&lang=de&learn=forgotten-vote", |page| {
        page.resize(720, 450);
        says(page, ".lesson", "1 von 4");
        is_whole(page, ".node, .lesson-foot");
        page.resize(1024, 768);
        is_whole(page, ".mode > button, .verdict, .tools > button, .tools summary");
        assert!(gap_px(page, ".top", ".tools summary") >= 2.0, "the menu of links has one line");

        page.resize(1440, 900);
        page.click(".lesson .close");
        says(page, ".mode", "Live");
        wait_until(10.0, "nine rows without scrolling", || {
            let fits = "const logs = document.querySelector('.log-rows');
                        return logs.scrollHeight > 150 && logs.scrollHeight <= logs.clientHeight";
            page.eval(fits) == true
        });
        page.click("[data-do=legend]");
        says(page, "#legend-dialog", "Heartbeat");
        assert!(gap_px(page, "#legend-dialog", ".timeline-body") >= 0.0);
    });
}
