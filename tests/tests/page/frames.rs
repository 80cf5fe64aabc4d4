//! The page and its lessons where they get little: a frame, a sandbox, no storage, a slow machine.

use tests::{Site, drive, drive_site, drive_without_site_data, eventually, wait_until};

use crate::learning::{says, says_in_passing};
use crate::policy::serve_text;
use crate::shared_page::IDLE;
use crate::time::presses;

#[test]
fn a_frame_with_the_smallest_sandbox_searches_and_leaves_the_history_alone() {
    drive(IDLE, |page| {
        let frame = |more: &str| {
            serve_text(format!(
                "<iframe sandbox='allow-scripts allow-same-origin {more}' width=1200 height=780
               src='{}?nodes=1&learn=forgotten-vote&embed=lesson'></iframe>",
                page.address()
            ))
        };
        page.load(&frame(""));
        let steps = page.eval("return history.length");
        page.in_frame(|| {
            says(page, ".lesson", "1 of 4");
            page.click("[data-do=lesson-next]");
            says(page, ".lesson", "2 of 4");
            page.click("[data-do=now]");
            says(page, ".mode", "Live");
            page.click("[aria-controls=future]");
            page.find(".what-if-offers");
            page.click(".whole-page");
            says(page, ".notices", "may not open a tab");
            presses(page, "make svg");
            says(page, ".notices", "blocks downloads");
        });
        assert_eq!(page.eval("return history.length"), steps);

        page.load(&serve_text(format!(
            "<iframe sandbox='allow-scripts allow-same-origin' width=1200 height=780
               src='{}?nodes=1&verdict=persist_vote'></iframe>",
            page.address()
        )));
        page.in_frame(|| says(page, "#story .change-answer", "Unsafe."));

        page.load(&frame("allow-popups allow-popups-to-escape-sandbox"));
        page.in_frame(|| {
            says(page, ".lesson", "of 4");
            page.eval("const open = window.open; window.open = () => window.tab = open.call(window)");
            page.click(".whole-page");
            wait_until(20.0, "the lesson in a tab", || {
                page.eval("return window.tab?.location.search.includes('learn=forgotten-vote')") == true
            });
            page.eval("window.tab.close()");
        });
    });
}

#[test]
fn a_task_that_needs_disks_is_set_where_the_browser_stores_nothing() {
    drive_without_site_data("?nodes=3&learn=when-the-power-fails", |page| {
        says(page, ".lesson", "1 of 6");
        wait_until(60.0, "the last step", || {
            page.eval("document.querySelector('[data-do=lesson-next]:not(.leaves)')?.click()");
            page.text(".lesson").contains("6 of 6")
        });
        page.find(".goal");
        assert_eq!(page.text(".no-disks"), "");
    });
}

#[test]
fn a_sign_stands_in_for_a_lesson_until_it_arrives() {
    // The recorder, which plays lessons, starts only when the test lets it.
    let script = "await new Promise((go) => { new BroadcastChannel('tests').onmessage = go; });";
    drive_site(
        &Site::with_scripts("held-recorder", &[("recorder.js", script)]),
        "?nodes=1&learn=forgotten-vote",
        |page| {
            says(page, ".lesson-opening", "Opening the lesson…");
            wait_until(30.0, "the lesson", || {
                page.eval("new BroadcastChannel('tests').postMessage(0)");
                page.text(".lesson").contains("1 of 4")
            });
            assert_eq!(page.text(".lesson-opening"), "");
        },
    );
}

#[test]
fn a_frame_of_a_course_has_its_three_nodes_and_push_and_the_logs_in_view() {
    drive("?view=simple", |page| {
        crate::simple_layout::first_screen(page);
        page.eval("document.querySelector('[data-do=embed]').click()");
        page.click("[data-do=frame-nodes] [value='3']");
        let code = eventually(10.0, "the code of the frame", || {
            let code = page.eval("return document.querySelector('#embed-dialog textarea').value");
            code.as_str().filter(|code| code.contains("embed=page&amp;nodes=3")).map(str::to_owned)
        });
        page.resize(1200, 900);
        page.load(&serve_text(format!("<div style='width: 700px'>{code}</div>")));
        page.in_frame(|| {
            crate::simple_layout::first_screen(page);
            assert_eq!(page.names(".node[data-node]").len(), 3);
            says_in_passing(page, ".pace-state", "Slow motion", || page.click("[data-do=push]"));
            says(page, ".log-rows", "42");
            crate::fitting::is_whole(page, ".node, .sentence, [data-do=push], .log-rows b");
        });
    });
}
