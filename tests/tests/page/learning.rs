//! The gallery, lessons and challenges: by keyboard, by touch, and in a frame.

use tests::{Page, drive, eventually, wait_until};

use crate::opening::recorder_is_there;
use crate::policy::serve_text;

/// WebDriver's characters for keys.
const TAB: &str = "\u{e004}";
const ENTER: &str = "\u{e007}";
const PAGE_DOWN: &str = "\u{e00f}";
const LEFT: &str = "\u{e012}";
const RIGHT: &str = "\u{e014}";

/// With these timeouts, a busy machine causes no election during a task.
const CALM: &str = "?election_min=900&election_max=1400";

/// Waits until an element shows a text.
#[track_caller]
pub(crate) fn says(page: &Page, selector: &str, text: &str) {
    page.shows_within(30.0, selector, text);
}

/// Does something, and waits until an element has had a text since. That text may come and go between two looks.
#[track_caller]
pub(crate) fn says_in_passing(page: &Page, selector: &str, text: &str, act: impl FnOnce()) {
    page.eval(&format!(
        "const element = document.querySelector({selector:?});
         window.hasSaid = false;
         new MutationObserver((_, watch) => {{
           window.hasSaid = element.textContent.includes({text:?});
           if (hasSaid) watch.disconnect();
         }}).observe(element, {{ childList: true, characterData: true, subtree: true }});"
    ));
    act();
    wait_until(20.0, &format!("“{text}” in {selector}"), || page.eval("return hasSaid") == true);
}

/// The button of the gallery that lists all cards.
pub(crate) const ALL_CARDS: &str = "[data-all=lessons]";

/// Waits until the gallery has all its lessons. The tools below them move until then.
#[track_caller]
pub(crate) fn path_is_whole(page: &Page) {
    says(page, "#gallery", "Understand it");
}

fn has_focus(page: &Page, selector: &str) -> bool {
    page.eval(&format!("return document.activeElement.matches({selector:?})")) == true
}

/// Waits until the lesson shows a text and has the focus.
#[track_caller]
fn reads(page: &Page, text: &str) {
    says(page, ".lesson", text);
    wait_until(30.0, "the focus in the lesson", || has_focus(page, ".lesson-body"));
}

/// Presses Tab or Shift+Tab until an element has the focus, and then a key. Beyond the end of the page, Firefox would
/// move the focus to its own controls.
#[track_caller]
fn press_on(page: &Page, selector: &str, key: &str) {
    let is_before = page.eval(&format!(
        "return !!(document.activeElement.compareDocumentPosition(document.querySelector({selector:?})) & Node.DOCUMENT_POSITION_PRECEDING)"
    )) == true;
    let found = (0..150).any(|_| {
        let is_there = has_focus(page, selector);
        match (is_there, is_before) {
            (true, _) => page.press(key),
            (false, true) => page.press_with_shift(TAB),
            (false, false) => page.press(TAB),
        }
        is_there
    });
    assert!(found, "Tab never reaches {selector}");
}

fn is_visible(page: &Page, selector: &str) -> bool {
    page.eval(&format!("return document.querySelector({selector:?}).checkVisibility()")) == true
}

#[test]
fn a_lesson_by_keyboard_alone() {
    drive(CALM, |page| {
        recorder_is_there(page);
        let has_fetched =
            "return performance.getEntriesByType('resource').some(({ name }) => name.endsWith('lessons.json'))";
        assert_eq!(page.eval(has_fetched), false);
        press_on(page, ".top .learn", ENTER);
        path_is_whole(page);
        assert_eq!(page.eval(has_fetched), true);
        says(page, "#gallery [data-do=next-card]", "Begin: Five copies of one queue");
        page.find("[data-lesson=five-copies][aria-current=step]");
        page.find("[data-lesson=half-is-enough] .still-wall");
        press_on(page, ALL_CARDS, ENTER);
        says(page, "#gallery", "A split vote and its end");
        press_on(page, "[data-lesson=when-the-leader-fails]", ENTER);
        reads(page, "1 of 5");

        page.press(RIGHT);
        reads(page, "Which node will take over?");
        press_on(page, ".answers button:nth-of-type(2)", ENTER);
        reads(page, "The run says otherwise. Node 2 would have needed");
        says(page, ".headline", &page.text(".answers .right"));

        page.press(RIGHT);
        reads(page, "3 of 5");
        press_on(page, ".answers button:nth-of-type(2)", ENTER);
        reads(page, "Right.");

        page.reload();
        reads(page, "Right.");
        page.press(LEFT);
        reads(page, "Node 2 would have needed");
        page.press(RIGHT);
        reads(page, "3 of 5");
        page.press(RIGHT);
        reads(page, "4 of 5");
        press_on(page, ".answers input", &RIGHT.repeat(5));
        press_on(page, ".answers button", ENTER);
        reads(page, "later than you chose");

        page.press(RIGHT);
        reads(page, "Make another node take over");
        let leader: String = page.text(".goal").chars().filter(char::is_ascii_digit).collect();
        press_on(page, &format!(".node[data-node='{leader}']"), ENTER);
        says(page, ".goal.reached + .goal.reached", "Another node leads");
        assert!(!page.text(".lesson").contains("Solved."));
        page.press(ENTER);
        says(page, ".lesson", "Solved.");
        page.click(".top .learn");
        says(page, "[data-lesson=when-the-leader-fails]", "✓ done");
        says(page, "#gallery", "You have finished 1 of 12 lessons.");
        assert_eq!(page.eval("return document.querySelector('[data-lesson=figure-8]') === null"), true);
        page.type_into("#gallery input[type=search]", "previous term");
        says(page, "#gallery", "Found: 8");
        assert!(is_visible(page, "[data-lesson=figure-8]") && !is_visible(page, "[data-lesson=five-copies]"));

        // The next visit goes on from there.
        page.click(".gallery-close");
        page.click(".lesson .close");
        wait_until(30.0, "an address without the lesson", || {
            page.eval("return location.href.includes('when-the-leader-fails')") == false
        });
        page.reload();
        says(page, ".welcome-back", "Go on: Five copies of one queue");
        page.click(".welcome-back button");
        says(page, ".lesson", "One computer");
    });
}

#[test]
fn a_challenge_and_a_question_by_touch_on_a_phone() {
    drive("", |page| {
        page.become_phone();
        recorder_is_there(page);
        page.tap(".top .learn");
        page.tap(ALL_CARDS);
        page.tap("[data-lesson=make-it-unavailable]");
        for (actions, node) in [2, 3, 4].into_iter().enumerate() {
            says(page, ".lesson", &format!("Your actions: {actions}"));
            assert!(!page.text(".lesson").contains("Solved."));
            page.tap(&format!(".node[data-node='{node}']"));
        }
        says(page, ".lesson", "Your best: 3");
        // The challenge would refuse it.
        assert_eq!(page.eval("return document.querySelector('[data-do=add-node]:not([hidden])') === null"), true);
        page.tap("[data-do=lesson-undo]");
        page.counts_within(30.0, "3 of 5 run");
        page.tap("[data-do=best-run]");
        page.counts_within(30.0, "unavailable");

        page.tap(".top .learn");
        page.tap(ALL_CARDS);
        says(page, "[data-lesson=make-it-unavailable]", "solved in 3");
        page.tap("[data-lesson=when-the-leader-fails]");
        says(page, ".lesson", "1 of 5");
        page.tap("[data-do=lesson-next]");
        says(page, ".answers", "Node 3");
        page.tap(".node[data-node='3']");
        says(page, ".reply", "Right.");
        let with_scroll_bar =
            "const root = document.documentElement; return root.scrollWidth + innerWidth - root.clientWidth";
        assert_eq!(page.eval(with_scroll_bar), 380);

        // `tests/all/situations.rs` of the crate `page` checks the steps of this situation.
        page.tap(".top .learn");
        page.tap(ALL_CARDS);
        page.tap("[data-lesson=bug-etcd-stale-leader]");
        says(page, ".lesson", "In 2014");
        assert_eq!(
            page.eval("return document.querySelector('.lesson-tools a').href"),
            "https://github.com/etcd-io/etcd/issues/741"
        );
        let is_hidden = || page.eval("return document.querySelector('.lesson-features .warn').hidden") == true;
        assert!(is_hidden());
        page.tap("[data-do=lesson-next]");
        wait_until(30.0, "the label", || !is_hidden());
    });
}

#[test]
fn a_lesson_and_a_panel_work_in_a_frame_of_another_site() {
    drive("?nodes=3&learn=forgotten-vote&hall=on", |page| {
        says(page, ".lesson", "1 of 4");
        page.click("#files summary");
        page.press(PAGE_DOWN);
        says(page, ".lesson", "2 of 4");
        let size = page.eval("return parseFloat(getComputedStyle(document.querySelector('.lesson-body')).fontSize)");
        assert!(size.as_f64() >= Some(18.0), "{size}");
        page.eval("document.querySelector('[data-do=embed]').click()");
        page.click("#embed-dialog [value=lesson]");
        let code = eventually(10.0, "the code of the frame", || {
            let code = page.eval("return document.querySelector('#embed-dialog textarea').value");
            code.as_str().filter(|code| code.contains("embed=lesson")).map(str::to_owned)
        });
        let embed = |code: String| page.load(&serve_text(code).replace("127.0.0.1", "localhost"));

        embed(code.replace("forgotten-vote", "when-the-leader-fails"));
        page.in_frame(|| {
            says(page, ".lesson", "1 of 5");
            page.click("[data-do=lesson-next]");
            says(page, ".lesson", "Which node will take over?");
            assert!(is_visible(page, ".whole-page") && !is_visible(page, ".top .learn"));
        });

        embed(code.replace("embed=lesson", "embed=cluster"));
        page.in_frame(|| {
            says(page, ".ring-foot", "both lead term 2");
            assert!(is_visible(page, ".cluster") && !is_visible(page, ".timeline") && !is_visible(page, ".lesson"));
        });
    });
}

#[test]
fn a_situation_goes_on_in_workers_with_its_roles_and_cuts_but_never_without_a_rule() {
    drive("?nodes=3&learn=forgotten-vote", |page| {
        says(page, ".ring-foot", "both lead term 2");
        says(page, ".run-calls", "pop 1 → 5");
        assert!(!is_visible(page, "[data-do=lesson-live]"));

        page.go("?nodes=3&learn=stale-leader");
        page.click("[data-do=lesson-next]");
        wait_until(30.0, "two leaders", || page.names(".node.leader").len() == 2);
        page.leader_within(20.0);
        page.click("[data-do=lesson-live]");
        page.click("[data-do='go-live now']");
        eventually(30.0, "the second cluster", || {
            let name = page.try_eval("return (await ftqueue.status()).cluster").ok()?;
            name.as_str()?.starts_with("beside-").then_some(())
        });
        // A node that starts from its disk, and reaches nobody, could never lead.
        wait_until(30.0, "two leaders", || page.names(".node.leader").len() == 2);
        says(page, ".mode", "Live");
    });
}

#[test]
fn a_task_switches_pre_vote_off_until_the_lesson_is_closed() {
    drive("?nodes=3&learn=terms-and-votes", |page| {
        says(page, ".lesson-features", "the nodes run without “store the vote on disk”");
        let ring_has = |count: usize| {
            wait_until(30.0, &format!("{count} nodes on the ring"), || page.names(".node[data-node]").len() == count)
        };
        ring_has(5);
        wait_until(30.0, "the label", || is_visible(page, ".lesson-features .warn"));
        while !page.text(".lesson-features").contains("without “pre-vote”") {
            let texts = || [".lesson-head", ".lesson-body"].map(|part| page.text(part));
            let before = texts();
            page.click("[data-do=lesson-next]");
            wait_until(30.0, "the next text", || texts() != before);
        }
        says(page, ".mode", "Live");
        ring_has(3);
        (1..=3).for_each(|id| page.crash(id));
        page.restart(1);
        let becomes = |role: &str| wait_until(30.0, role, || page.status().node(1).role == role);
        becomes("candidate");
        page.click(".lesson .close");
        becomes("pre-candidate");
    });
}

#[test]
fn a_snapshot_is_two_clicks_away_and_a_phone_shows_its_logs_with_the_text() {
    drive("?view=simple&nodes=1", |page| {
        page.resize(1440, 900);
        page.click(".log-table .fold-button");
        page.click("[data-do=see-snapshot]");
        says(page, ".lesson", "Too far behind");
        page.become_phone();
        for position in 1..=4 {
            let before = page.text(".lesson-head b");
            page.click(".top .learn");
            page.click(&format!("[data-sight]:nth-of-type({position})"));
            wait_until(30.0, "another situation", || ![&*before, ""].contains(&&*page.text(".lesson-head b")));
        }
        says(page, "[data-do=lesson-next]", "Show the text");
        page.click("[data-do=lesson-next]");
        page.find(".sentence[data-prompt]");
        crate::fitting::is_whole(page, ".node, .side .log-rows b");
        page.eval("document.querySelector('.side > .log-table').scrollIntoView()");
        crate::fitting::is_whole(page, ".lesson .caption, .side .log-rows b");
    });
}
