//! What keys do, on different keyboards and with the focus in different places.

use serde_json::Value;
use tests::{Page, drive, eventually, throughout, wait_until};

use crate::tidying::{close_dialog, new_queue};
use crate::time::{back_to_now, look, now_us, past, presses, says};
use crate::typing::a_number_is_typed_digit_by_digit_while_time_runs;

const ESCAPE: &str = "\u{e00c}";

/// Moves the focus to the panel *Cluster*.
fn in_cluster(page: &Page) {
    page.click(".ring-foot > span");
}

/// Presses a key where the focus is. `fields` are the fields of its event, so it can come from the keyboard of any
/// country.
fn goes_down(page: &Page, fields: &str) {
    page.eval(&format!(
        "document.activeElement.dispatchEvent(new KeyboardEvent('keydown', {{ bubbles: true, cancelable: true, {fields} }}));"
    ));
}

/// Returns how often each node was started.
fn boots(page: &Page) -> Vec<u32> {
    page.status().nodes.iter().map(|node| node.boot).collect()
}

/// Checks that no node crashes or restarts.
fn nothing_happens(page: &Page, before: &[u32]) {
    throughout(0.5, || {
        let status = page.status();
        assert!(status.nodes.iter().all(|node| node.role != "crashed"), "{status:?}");
    });
    assert_eq!(boots(page), before);
}

#[test]
fn keys_control_the_nodes_now_and_in_the_past_until_they_are_switched_off() {
    drive("", |page| {
        keys_do_what_the_mouse_does(page);
        an_instant_that_is_none_is_refused(page);
        the_past_is_paused_and_resumed_by_key_and_a_script_is_told_where_it_asked(page);
        one_switch_turns_single_keys_off(page);
    });
}

/// Firefox runs this test too, so its steps use no command that only Chromium has.
#[test]
fn a_key_acts_only_where_the_focus_is() {
    drive("", |page| {
        digits_crash_nobody_from_elsewhere(page);
        enter_and_escape_that_end_a_composition_are_the_input_methods(page);
        a_tooltips_key_works_where_the_tooltip_is(page);
        a_key_is_what_it_types_and_acts_once(page);
        a_number_is_typed_digit_by_digit_while_time_runs(page);
    });
}

fn keys_do_what_the_mouse_does(page: &Page) {
    page.leader_within(5.0);
    in_cluster(page);
    page.press("2");
    wait_until(2.0, "2 crashes Node 2", || page.status().node(2).role == "crashed");
    page.press("2");
    wait_until(5.0, "2 starts Node 2", || page.status().node(2).role != "crashed");
    page.press("p");
    wait_until(2.0, "P pauses the node that has the focus", || page.status().node(2).paused);
    page.press("p");
    page.press("i");
    wait_until(2.0, "I isolates it", || page.status().node(2).isolated);
    page.press("i");
    wait_until(2.0, "and lets it rejoin", || !page.status().node(2).isolated);
    page.press("/");
    assert_eq!(page.eval("return document.activeElement.getAttribute('aria-label')"), "Command");
    page.eval("document.activeElement.blur()");
    page.press("?");
    let help = page.text("dialog[open]");
    assert!(help.contains("Keys"), "{help}");
    close_dialog(page);
}

/// Digits that are typed elsewhere do not affect the nodes.
fn digits_crash_nobody_from_elsewhere(page: &Page) {
    page.leader_within(5.0);
    let before = boots(page);
    page.press("push 1 1");
    page.click(".commands h3");
    page.press("push 1 2");
    page.click("[aria-label=Command]");
    page.press("push 1 3");
    nothing_happens(page, &before);
    assert_eq!(page.eval("return document.querySelector('[aria-label=Command]').value"), "push 1 3");
    // Digits on a card do nothing either.
    page.open_card(1);
    page.press("2");
    nothing_happens(page, &before);
    page.press(ESCAPE); // This closes the card.
    page.click("[aria-label=Command]");
    page.press(ESCAPE); // This empties the command line.
}

fn a_key_is_what_it_types_and_acts_once(page: &Page) {
    page.leader_within(5.0);
    in_cluster(page);
    let before = boots(page);
    // The keys of 3 and 6 on a French keyboard, without Shift.
    goes_down(page, "key: '\"', code: 'Digit3'");
    goes_down(page, "key: '-', code: 'Digit6'");
    nothing_happens(page, &before);
    let slower = page.status().rate;
    assert!(slower < 1.0, "- is slower: {slower}");
    goes_down(page, "key: '0', code: 'Digit0'");
    assert_eq!(page.status().rate, 1.0);
    // A digit of the numeric pad, which is then held.
    goes_down(page, "key: '3', code: 'Numpad3'");
    wait_until(2.0, "3 crashes Node 3", || page.status().node(3).role == "crashed");
    for _ in 0..5 {
        goes_down(page, "key: '3', code: 'Numpad3', repeat: true");
    }
    throughout(0.5, || assert_eq!(page.status().node(3).role, "crashed"));
    // Caps Lock is on.
    let theme = || page.eval("return document.querySelector('#theme-button').getAttribute('aria-label')");
    let shown = theme();
    goes_down(page, "key: 'T', code: 'KeyT'");
    wait_until(2.0, "another theme", || theme() != shown);
    // Shift and 7 on a German keyboard.
    goes_down(page, "key: '/', code: 'Digit7', shiftKey: true");
    let name = "return document.activeElement.getAttribute('aria-label')";
    assert_eq!(page.eval(name), "Command");
    // The held key types nothing in the command line, but other keys do.
    let typed = |fields: &str| {
        page.eval(&format!(
            "return document.activeElement.dispatchEvent(new KeyboardEvent('keydown', {{ bubbles: true, cancelable: true, {fields} }}));"
        ))
    };
    assert_eq!(typed("key: '/', code: 'Digit7', shiftKey: true, repeat: true"), false);
    assert_eq!(typed("key: 'p'"), true);
    assert_eq!(typed("key: 'p', repeat: true"), true);
    // Enter opens a dialog once. While it is held, it does not press the button that has the focus there.
    page.eval(
        "[...document.querySelectorAll('header button')].find((button) => button.innerText === 'Settings').focus()",
    );
    assert_eq!(typed("key: 'Enter'"), true, "the browser presses it");
    page.eval("document.activeElement.click()");
    assert!(page.text("dialog[open]").starts_with("Settings"));
    assert_eq!(page.eval("return document.activeElement.id"), "settings-title", "the focus is on the title");
    page.eval("document.querySelector('dialog[open] .dialog-buttons button').focus()");
    assert_eq!(typed("key: 'Enter', repeat: true"), false);
    close_dialog(page);
    page.restart(3);
}

/// Needs a console without results, and a cluster without queues.
fn enter_and_escape_that_end_a_composition_are_the_input_methods(page: &Page) {
    page.leader_within(5.0);
    let line = || page.eval("return document.querySelector('[aria-label=Command]').value");
    page.type_into("[aria-label=Command]", "create_queue 7");
    for key in ["Enter", "Escape"] {
        goes_down(page, &format!("key: '{key}', isComposing: true"));
        goes_down(page, &format!("key: '{key}', keyCode: 229"));
        assert_eq!(line(), "create_queue 7", "{key}");
    }
    assert!(page.text("[aria-label=Results]").starts_with("Each operation gets a line"));
    goes_down(page, "key: 'Enter'");
    page.shows_within(10.0, "[aria-label=Results]", "queue 1");
    assert_eq!(line(), "");
}

fn one_switch_turns_single_keys_off(page: &Page) {
    page.leader_within(5.0);
    page.click_text("button", "Settings");
    page.click_named("Single-letter keys");
    page.click_text("dialog[open] button", "Close");
    let off = |page: &Page| {
        let before = boots(page);
        in_cluster(page);
        page.press("1l?");
        nothing_happens(page, &before);
        assert_eq!(page.text("dialog[open]"), "");
    };
    off(page);
    // The setting is stored for the next visit.
    page.go("?nodes=3");
    page.leader_within(5.0);
    off(page);
    page.click_text("button", "Settings");
    page.click_named("Single-letter keys");
    page.click_text("dialog[open] button", "Close");
    in_cluster(page);
    page.press("1");
    wait_until(2.0, "1 crashes Node 1", || page.status().node(1).role == "crashed");
}

/// After a click on a button of the timeline, the keys of the panel work. Escape closes an open list.
fn a_tooltips_key_works_where_the_tooltip_is(page: &Page) {
    page.leader_within(5.0);
    new_queue(page);
    page.recorder_within(10.0);
    says(page, "goal", "2");
    page.click("[data-do='go before']");
    let committed = eventually(5.0, "a commit", || Some(past(page)).filter(|past| !past.is_null()));
    goes_down(page, "key: 'E', shiftKey: true");
    wait_until(5.0, "the election before", || past(page)["at_us"].as_u64() < committed["at_us"].as_u64());
    assert_eq!(page.text("dialog[open]"), "", "E does not open the settings");
    page.click("[data-do=now]");
    wait_until(5.0, "the present", || past(page).is_null());
    page.eval("document.querySelector('[role=slider][aria-label=Timeline]').focus()");
    page.press("e");
    wait_until(5.0, "an election", || !past(page).is_null());
    page.click(".filters summary");
    page.press(ESCAPE);
    assert_eq!(page.eval("return document.querySelector('.filters').open"), false);
    page.press("o");
    assert!(page.text("dialog[open]").starts_with("Settings"));
    close_dialog(page);
    back_to_now(page);
}

fn the_past_is_paused_and_resumed_by_key_and_a_script_is_told_where_it_asked(page: &Page) {
    page.leader_within(5.0);
    let qid = new_queue(page);
    page.recorder_within(10.0);
    let then = now_us(page);
    wait_until(10.0, "a little time", || now_us(page) > then + 300_000);
    look(page, then);
    let outcome = page.submit(&format!("push {qid} 5"));
    assert!(!outcome.ok && outcome.value.is_null(), "{outcome:?}");
    assert!(outcome.text.contains("Live is shown at"), "{outcome:?}");
    let branch = page.branch_within(10.0);
    let outcome = page.submit(&format!("push {qid} 6"));
    let named = format!("Branch {} is shown at", branch["run"]);
    assert!(!outcome.ok && outcome.text.contains(&named), "{outcome:?}");

    let is_paused = |shown: &Value| shown["nodes"][1]["paused"] == true;
    page.eval("document.querySelector('[data-node=\"2\"]').focus()");
    for paused in [true, false, true] {
        page.press("p");
        wait_until(10.0, "P pauses it, or resumes it", || is_paused(&past(page)) == paused);
    }
    assert!(!page.status().node(2).paused, "the live node is not affected");
    presses(page, "show 0");
    back_to_now(page);
    assert_eq!(page.value_of(&format!("qsize {qid}")), 0, "the present is not affected");
}

fn an_instant_that_is_none_is_refused(page: &Page) {
    page.leader_within(5.0);
    page.recorder_within(10.0);
    let then = now_us(page);
    wait_until(10.0, "a little time", || now_us(page) > then + 300_000);
    page.eval(&format!("await ftqueue.look(' {} ')", then as f64 / 1000.0));
    wait_until(5.0, "the instant", || past(page)["at_us"] == then);
    for what in ["'soon'", "''", "' '", "'12 s'", "NaN", "Infinity", "{}", "[]", "true"] {
        let error = page.try_eval(&format!("await ftqueue.look({what})")).unwrap_err();
        assert!(error.contains("milliseconds of virtual time"), "{what}: {error}");
    }
    assert_eq!(past(page)["at_us"], then, "nothing else is shown");
    let error = page.try_eval("await ftqueue.look(3600000)").unwrap_err();
    assert!(error.contains("3600.000000 s has not come yet: it is "), "the message has the current time: {error}");
    // The page waits for an instant that comes soon.
    let soon = now_us(page) + 500_000;
    look(page, soon);
    page.eval("await ftqueue.look(null)");
    wait_until(5.0, "the present", || past(page).is_null());
}
