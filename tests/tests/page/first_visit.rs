//! The tasks of a first visit by keyboard alone, and the heartbeat that the first screen shows.

use tests::{Page, drive, wait_until};

use crate::dares::{MOVES, waits_with};
use crate::learning::{path_is_whole, says};
use crate::simple_layout::first_screen;
use crate::slow_motion::story_of;

/// With these timers, a busy machine causes no election.
const CALM: &str = "?view=simple&election_min=1000&election_max=2000&heartbeat=300";
const KEYS_MAX: usize = 15;
const TAB: &str = "\u{e004}";
const ENTER: &str = "\u{e007}";

/// Goes to a control with Tab or Shift+Tab, and presses Enter there. Returns the number of keys.
#[track_caller]
fn keys_for(page: &Page, selector: &str) -> usize {
    page.find(selector);
    for tabs in 0..2 * KEYS_MAX {
        let way = page.eval(&format!(
            "const order = document.activeElement.compareDocumentPosition(document.querySelector({selector:?}));
             return order && (order & Node.DOCUMENT_POSITION_PRECEDING ? -1 : 1);"
        ));
        match way.as_i64() {
            Some(-1) => page.press_with_shift(TAB),
            Some(1) => page.press(TAB),
            _ => {
                page.press(ENTER);
                return tabs + 1;
            }
        }
    }
    panic!("Tab does not reach {selector}");
}

fn takes_few_keys(task: &str, act: fn(&Page) -> usize) {
    drive(CALM, |page| {
        page.resize(1440, 900);
        first_screen(page);
        page.recorder_within(30.0);
        let keys = act(page);
        println!("{task}: {keys} keys");
        assert!(keys <= KEYS_MAX, "{task} takes {keys} keys");
    });
}

#[test]
fn a_keyboard_finds_what_prev_log_index_points_at() {
    takes_few_keys("prevLogIndex", |page| {
        let mut keys = keys_for(page, ".top .skip") + keys_for(page, "[data-do=suggestion]");
        story_of(page, "You pushed 42");
        keys += keys_for(page, ".cluster .skip") + keys_for(page, ".episode.current .message-button");
        says(page, "#inside", "prevLogIndex");
        keys
    });
}

#[test]
fn a_keyboard_splits_the_vote() {
    takes_few_keys("a split vote", |page| {
        let keys = keys_for(page, ".top .gear") + keys_for(page, "dialog [data-do=split-vote]");
        page.shows_within(90.0, ".story", "had no winner");
        keys
    });
}

#[test]
fn a_keyboard_wins_the_first_dare() {
    takes_few_keys("the first dare", |page| {
        let mut keys = keys_for(page, ".top .learn");
        path_is_whole(page);
        keys += keys_for(page, "[data-lesson=half-is-enough]");
        waits_with(page, "Your move.");
        for (button, (_, words)) in ["cut", "dare-push", "repair"].into_iter().zip(MOVES) {
            keys += keys_for(page, &format!(".guide [data-do={button}]"));
            waits_with(page, words);
        }
        keys
    });
}

#[test]
fn heartbeats_travel_at_rest_until_pause() {
    drive(CALM, |page| {
        let moving = "return document.getAnimations().filter((it) => it.effect.target.matches('.beat i')).length";
        first_screen(page);
        wait_until(30.0, "a heartbeat to each follower", || page.eval(moving) == 4);
        page.set_time_running(false);
        assert_eq!(page.eval(moving), 0);
        page.set_time_running(true);
        wait_until(30.0, "the next heartbeats", || page.eval(moving) == 4);
    });
}
