//! Text that a person types while the page updates itself, and settings in the address.

use tests::{Page, drive, eventually, wait_until};

use crate::tidying::restore_defaults;

const ENTER: char = '\u{e007}';
const TAB: char = '\u{e004}';

/// Selects the whole text of a field, like a triple click.
fn enter_field(page: &Page, name: &str) {
    page.click(&format!("input[aria-label={name:?}]"));
    page.eval("document.activeElement.select?.()");
}

/// Returns the text of the field that has the focus.
fn typed(page: &Page) -> String {
    let value = page.eval("return document.activeElement.value");
    value.as_str().unwrap_or_default().to_owned()
}

fn value_of(page: &Page, name: &str) -> String {
    let value = page.eval(&format!("return document.querySelector('input[aria-label={name:?}]').value"));
    value.as_str().unwrap_or_default().to_owned()
}

/// Waits until the page has drawn many frames.
fn time_runs(page: &Page) {
    let before = page.status().now_ms;
    wait_until(5.0, "time runs", || page.status().now_ms > before + 120.0);
}

#[test]
fn settings_are_checked_in_the_address_and_while_a_person_types() {
    let query = "?nodes=0&speed=1e99&election_min=500&election_max=100&cluster=mine";
    drive(query, |page| {
        an_address_that_asks_for_too_much_is_told_what_holds(page);
        valid_settings_cause_no_notice(page);
        a_number_that_is_refused_is_named_with_its_range(page);
        the_command_line_and_the_speed_are_left_to_who_is_in_them(page);
    });
}

pub(crate) fn a_number_is_typed_digit_by_digit_while_time_runs(page: &Page) {
    page.leader_within(5.0);
    page.click("details.load summary");
    for (name, before) in [("Operations per second", "100"), ("Batch", "1")] {
        assert_eq!(value_of(page, name), before);
        type_slowly(page, name);
    }
    page.click_text("button", "Settings");
    let names = page.names(".settings-groups > div input[type=number]");
    assert_eq!(names.len(), 7, "{names:?}");
    for name in &names {
        type_slowly(page, name);
    }
}

/// Types "250" and leaves the field.
fn type_slowly(page: &Page, name: &str) {
    enter_field(page, name);
    for (digit, text) in [("2", "2"), ("5", "25"), ("0", "250")] {
        page.press(digit);
        time_runs(page);
        assert_eq!(typed(page), text, "{name}");
    }
    page.press(TAB.to_string());
    let holds = match name {
        // Timers that do not fit together are corrected, and a loss of 250 % is impossible.
        "Longest election timeout" => "500",
        "Heartbeat" => "83",
        "Loss" => "0",
        _ => "250",
    };
    assert_eq!(value_of(page, name), holds, "{name}");
}

fn a_number_that_is_refused_is_named_with_its_range(page: &Page) {
    page.leader_within(5.0);
    page.click_text("button", "Settings");
    let refused = || page.text("dialog[open] .refused:not([hidden])");
    for (typed, name, why) in [
        (
            "2",
            "Shortest election timeout",
            "2 is not possible: Shortest election timeout must be a whole number from 10 to 60000 ms. It stays 150.",
        ),
        ("150", "Loss", "150 is not possible: Loss must be a number from 0 to 100 %. It stays 0."),
        (
            "0",
            "Snapshot after",
            "0 is not possible: Snapshot after must be a whole number from 1 to 1000000 entries. It stays 4096.",
        ),
    ] {
        let held = value_of(page, name);
        enter_field(page, name);
        page.press(format!("{typed}{ENTER}"));
        assert_eq!(eventually(2.0, "a reason", || Some(refused()).filter(|said| !said.is_empty())), why);
        page.press(TAB.to_string());
        assert_eq!(value_of(page, name), held, "the field shows the current value");
        enter_field(page, name);
        page.press(format!("20{TAB}"));
        wait_until(2.0, "the reason is gone", || refused().is_empty());
        assert_eq!(value_of(page, name), "20");
    }
    for typed in ["2,5", "1,000"] {
        enter_field(page, "Delay");
        page.press(format!("{typed}{TAB}"));
        assert_eq!(value_of(page, "Delay"), "2.5", "{typed}");
    }
    wait_until(2.0, "a reason", || refused().contains("1.000 can mean two numbers"));
    restore_defaults(page);
}

/// The page does not change the command line while a person types, or the slider while a person moves it.
fn the_command_line_and_the_speed_are_left_to_who_is_in_them(page: &Page) {
    page.leader_within(5.0);
    // Changing the text of a field would end the composition of an input method.
    page.eval(
        "window.written = [];
         const value = Object.getOwnPropertyDescriptor(HTMLInputElement.prototype, 'value');
         Object.defineProperty(HTMLInputElement.prototype, 'value', { ...value, set(text) {
           if (document.activeElement === this) window.written.push([this.ariaLabel, text]);
           value.set.call(this, text);
         } });",
    );
    page.click_named("Command");
    page.press("push 1 4");
    time_runs(page);
    assert_eq!(typed(page), "push 1 4");
    page.click_named("Speed");
    page.press("\u{e012}");
    time_runs(page);
    assert!(page.status().rate < 1.0);
    assert_eq!(page.eval("return window.written"), serde_json::json!([]));
    page.click(".speed-value");
    wait_until(2.0, "the slider follows the speed", || value_of(page, "Speed") == "0");
}

/// `state::settings` tests the sentences for the other settings.
fn an_address_that_asks_for_too_much_is_told_what_holds(page: &Page) {
    let notice = eventually(5.0, "a notice", || Some(page.text(".notices")).filter(|text| !text.is_empty()));
    for said in [
        "nodes=0: Nodes must be a whole number from 1 to 15; 1 is used.",
        "speed=1e99: Speed must be a number from 0.001 to 10; 10 is used.",
        "the longest election timeout, 100 ms, is shorter than the shortest, 500 ms",
        "500 to 1000 ms",
        "cluster: this browser has no such cluster, so the page shows your own.",
    ] {
        assert!(notice.contains(said), "{said} is not in {notice}");
    }
    assert_eq!(page.status().nodes.len(), 1);
    assert_eq!(page.status().rate, 10.0);
}

fn valid_settings_cause_no_notice(page: &Page) {
    page.go("?nodes=3&speed=1&election_min=150&election_max=300&heartbeat=50&theme=dark&keys=on&start=all");
    page.leader_within(10.0);
    assert_eq!(page.text(".notices"), "");
}
