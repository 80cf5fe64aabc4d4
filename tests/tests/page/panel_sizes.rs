//! Only a person changes the size of a panel.

use serde_json::Value;
use tests::{Page, Site, drive, wait_until};

use crate::opening::recorder_is_there;
use crate::simple_layout::EVERYTHING;
use crate::time::{back_to_now, look, now_us, presses};

/// Returns every panel with its place and size. Of the top line, it has all but the notes that come and go.
fn sizes(page: &Page) -> Value {
    page.eval(
        "return [...document.querySelectorAll('main > *, section[aria-label], .top > :not(.circumstances)')].filter((e) => e.offsetParent).map((e) => {
           const { x, y, width, height } = e.getBoundingClientRect();
           return `${e.getAttribute('aria-label') ?? e.className}: ${[x, y, width, height].map(Math.round)}`;
         }).filter((text) => !text.startsWith('Inside'))",
    )
}

#[test]
fn no_panel_moves_whatever_happens() {
    for (width, height) in [(1440, 900), (1024, 768)] {
        drive("", |page| {
            page.resize(width, height);
            let leader = page.leader_within(10.0);
            recorder_is_there(page);
            let before = sizes(page);
            assert!(before.as_array().is_some_and(|panels| panels.len() > 8), "{before}");
            let same = |when: &str| assert_eq!(sizes(page), before, "{when}, at {width} × {height}");
            page.value_of("create_queue 7");
            page.value_of("push 1 42");
            same("after a push");
            for id in 1..=3 {
                page.crash(id);
            }
            page.counts_within(10.0, "unavailable");
            same("with three nodes down");
            for id in 1..=3 {
                page.restart(id);
            }
            page.leader_within(10.0);
            page.open_card(leader);
            same("with a node inspected");
            look(page, now_us(page) - 300_000);
            same("in the past");
            page.choose(4, "Crash");
            page.shows_within(10.0, ".mode", "Branch");
            same("in a branch");
            presses(page, "show 0");
            back_to_now(page);
            page.click_text("[role=tab]", "Story");
            page.click_text("summary", "Load");
            page.click_text("button", "Start load");
            // A person has opened this list, so the panel has grown.
            let with_list = sizes(page);
            wait_until(20.0, "logs that are longer than their panel", || page.status().commit_index > 60);
            assert_eq!(sizes(page), with_list, "under load, at {width} × {height}");
            page.click(".load summary");
            same("under load");
        });
    }
}

#[test]
fn nothing_moves_while_the_page_opens_or_gets_a_second_badge() {
    drive("", |page| {
        nothing_jumps_while_the_page_opens(page);
        a_second_badge_moves_no_panel_on_a_phone(page);
        a_part_of_the_document_shows_nothing_that_will_move(page);
    });
}

/// The frame of the page is there before its code, and the views fit into it.
fn nothing_jumps_while_the_page_opens(page: &Page) {
    for (width, height) in [(1440, 900), (1024, 768), (380, 800)] {
        page.resize(width, height);
        page.reload();
        page.leader_within(10.0);
        recorder_is_there(page);
        let shifts = page.eval(
            "if (!PerformanceObserver.supportedEntryTypes.includes('layout-shift')) return { sum: 0 };
             const observer = new PerformanceObserver(() => {});
             observer.observe({ type: 'layout-shift', buffered: true });
             const shifts = observer.takeRecords().filter((shift) => !shift.hadRecentInput);
             const move = ({ node, previousRect: from, currentRect: to }) => `${node?.className || node?.nodeName} by ${to.x - from.x}, ${to.y - from.y}`;
             return { sum: shifts.reduce((sum, { value }) => sum + value, 0), moved: shifts.flatMap(({ sources }) => sources.map(move)) };",
        );
        assert!(shifts["sum"].as_f64() < Some(0.02), "{shifts} at {width} × {height}");
    }
}

/// A browser may paint at any point while it reads the document. On a busy machine, Chromium sometimes does.
fn a_part_of_the_document_shows_nothing_that_will_move(page: &Page) {
    let without_views = Site::without("only-the-frame", "start.js");
    for (width, height, layout) in [(380, 800, EVERYTHING), (1440, 900, EVERYTHING), (380, 800, "")] {
        page.resize(width, height);
        page.load(&without_views.address());
        let moved = page.eval(&format!(
            "document.documentElement.dataset.unfolded = '{layout}';
             const elements = [...document.body.querySelectorAll('*')];
             const place = (element) => element.getBoundingClientRect().x + ', ' + element.getBoundingClientRect().y;
             const isSeen = (element) => element.checkVisibility({{ visibilityProperty: true }});
             if (!isSeen(document.querySelector('canvas'))) return ['the whole document shows no ring'];
             const places = elements.map(place), moved = new Set();
             while (elements.length) {{
               elements.pop().remove();
               elements.forEach((it, index) => isSeen(it) && place(it) !== places[index] && moved.add(it.className || it.nodeName));
             }}
             return [...moved];"
        ));
        assert_eq!(moved, serde_json::json!([]), "{layout} at {width} × {height}");
    }
}

/// On a busy machine, a second badge says how far the checks are behind.
fn a_second_badge_moves_no_panel_on_a_phone(page: &Page) {
    page.resize(380, 800);
    page.leader_within(20.0);
    recorder_is_there(page);
    let moved = page.eval(
        "const top = () => document.querySelector('main').getBoundingClientRect().top, before = top();
         const badge = Object.assign(document.createElement('button'), { className: 'verdict', textContent: 'checked up to 12 s ago' });
         document.querySelector('.verdicts').append(badge);
         return top() - before;",
    );
    assert_eq!(moved, 0);
}
