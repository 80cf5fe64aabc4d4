//! The browser's *back* and *forward* buttons, and links that are put into the address of an open page.

use tests::{Page, drive, eventually, wait_until};

use crate::learning::{ALL_CARDS, says};
use crate::opening::recorder_is_there;
use crate::shared_page::back_to_live;
use crate::time::{look, makes_link, now_us, presses};

fn shows(page: &Page, what: &str) {
    page.shows_within(10.0, ".mode", what);
}

#[test]
fn the_address_and_its_history_follow_what_is_shown() {
    drive("?nodes=3", |page| {
        recorder_is_there(page);
        back_and_forward_go_among_what_was_shown(page);
        a_link_that_was_copied_is_not_what_a_reload_shows(page);
        a_link_opens_in_the_tab_that_has_the_page(page);
    });
}

fn back_and_forward_go_among_what_was_shown(page: &Page) {
    let at = now_us(page) - 200_000;
    look(page, at);
    shows(page, "Past");
    says(page, ".runs [aria-pressed=true]", "its past");
    page.choose(1, "Crash");
    shows(page, "Branch 1");
    let steps = page.eval("return history.length");
    let goes = |by: i32| page.eval(&format!("history.go({by})"));
    goes(-1);
    shows(page, "Past");
    goes(-1);
    shows(page, "Live");
    goes(2);
    shows(page, "Branch 1");
    assert_eq!(page.eval("return history.length"), steps, "to go among them makes no step");
    back_to_live(page);
}

fn a_link_opens_in_the_tab_that_has_the_page(page: &Page) {
    let leader = page.leader_within(10.0);
    recorder_is_there(page);
    // The playhead's flag rounds to the nearest millisecond, and so must the clock.
    let ms = now_us(page) / 1_000 - 100;
    look(page, ms * 1_000 - 400);
    says(page, ".bar .time", &format!("{}.{:03} s", ms / 1_000, ms % 1_000));
    let link = makes_link(page);
    presses(page, "now");
    shows(page, "Live");
    let (_, hash) = link.split_once('#').expect("a link has the run behind it");
    page.eval(&format!("history.replaceState(null, '', '?nodes=3'); location.hash = '{hash}'"));
    eventually(20.0, "the run of the link", || {
        page.eval("return (await ftqueue.past())?.run ?? 0").as_u64().filter(|run| *run > 0)
    });
    assert_eq!(page.status().leader, Some(leader), "the page's own cluster runs on");
    back_to_live(page);
}

/// After copying a link and returning to the present, a reload shows the present, not the instant of the link.
fn a_link_that_was_copied_is_not_what_a_reload_shows(page: &Page) {
    page.value_of("create_queue 7");
    look(page, now_us(page) - 100_000);
    shows(page, "Past");
    assert!(makes_link(page).contains("#run="));
    presses(page, "now");
    shows(page, "Live");
    wait_until(5.0, "an address without it", || page.eval("return location.hash") == "");
    page.reload();
    page.leader_within(10.0);
    shows(page, "Live");
    assert_eq!(page.value_of("get_qid 7"), 1);
}

#[test]
fn back_returns_to_the_lesson_before_and_to_the_gallery() {
    drive("?nodes=1", |page| {
        let goes = |by: i32| page.eval(&format!("history.go({by})"));
        let is_hidden =
            |selector: &str| page.eval(&format!("return document.querySelector({selector:?}).hidden")) == true;
        let steps = || page.eval("return history.length").as_u64().expect("a number");
        recorder_is_there(page);
        let before = steps();
        page.click(".top .learn");
        page.click("[data-lesson=when-the-leader-fails]");
        says(page, ".lesson", "1 of 5");
        // The second click arrives when the button has become “Show answer”.
        page.click("[data-do=lesson-next]");
        says(page, "[data-do=lesson-next]", "Show answer");
        page.eval("document.querySelector('[data-do=lesson-next]').dispatchEvent(new MouseEvent('click', { bubbles: true, detail: 2 }))");
        page.click(".answers button");
        says(page, ".reply", "The run says otherwise");

        page.click(".top .learn");
        page.click(ALL_CARDS);
        page.click("[data-lesson=forgotten-vote]");
        says(page, ".lesson", "1 of 4");
        assert_eq!(steps(), before + 4, "the gallery and each lesson are one step");
        goes(-2);
        says(page, ".lesson", "2 of 5");
        goes(-1);
        says(page, "#gallery", "2 of 5");
        assert!(!is_hidden("#gallery"));
        goes(-1);
        shows(page, "Live");
        wait_until(10.0, "neither gallery nor lesson", || is_hidden("#gallery") && is_hidden(".lesson"));
        goes(4);
        says(page, ".lesson", "1 of 4");
        assert_eq!(page.eval("return new URLSearchParams(location.search).get('learn')"), "forgotten-vote");
        assert_eq!(steps(), before + 4);
    });
}
