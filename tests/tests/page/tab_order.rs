//! Every control can be reached: with the Tab key, in reading order; and with a finger on a phone.

use serde_json::{Value, json};
use tests::{Page, drive, wait_until};

use crate::opening::recorder_is_there;
use crate::tidying::new_queue;
use crate::time::{back_to_now, look, now_us};

/// The usable controls in the order of the document. In a group with arrow keys, only one control is a stop.
const CONTROLS: &str = "
    const controls = [...document.querySelectorAll('button, select, input, summary, a[href], [tabindex=\"0\"]')]
      .filter((element) => element.tabIndex >= 0 && !element.disabled && element.checkVisibility({ visibilityProperty: true }));
    const name = (element) => `${element.tagName} ${element.getAttribute('aria-label') ?? element.textContent.trim().slice(0, 40)}`;";

#[test]
fn the_tab_key_and_a_finger_reach_every_control() {
    drive("?nodes=3", |page| {
        tab_goes_through_every_control_in_the_order_of_reading(page);
        a_finger_reaches_every_control_of_a_phone(page);
        what_is_chosen_on_a_phone_can_be_acted_on_where_it_is_seen(page);
    });
}

fn tab_goes_through_every_control_in_the_order_of_reading(page: &Page) {
    page.leader_within(5.0);
    recorder_is_there(page);
    new_queue(page);
    // In the past, no control appears or disappears meanwhile.
    look(page, now_us(page) - 100_000);
    wait_until(5.0, "the past", || page.text(".mode").contains("Past") && page.text(".verdicts").contains("safe"));
    let controls = page.eval(&format!("{CONTROLS} window.controls = controls; return controls.map(name);"));
    let controls: Vec<String> = serde_json::from_value(controls).unwrap();
    page.eval("document.activeElement.blur()");
    let mut walked = Vec::new();
    for _ in 0..controls.len() {
        page.press("\u{e004}");
        let here = page.eval(
            "const { left, top, right, bottom } = document.activeElement.getBoundingClientRect();
             const isSeen = right > 0 && bottom > 0 && left < innerWidth && top < innerHeight && right > left && bottom > top;
             return [window.controls.indexOf(document.activeElement), isSeen];",
        );
        walked.push(here);
    }
    let all: Vec<Value> = (0..controls.len()).map(|place| json!([place, true])).collect();
    assert_eq!(walked, all, "{controls:#?}");
    back_to_now(page);
}

/// Returns the controls that a finger would miss: lower than 44 pixels, outside the window, or covered by something
/// else.
fn missed(page: &Page) -> Value {
    page.eval(&format!(
        "{CONTROLS}
         const missed = [];
         for (const element of controls) {{
           if (element.matches('[tabindex]:not(button)')) continue; // This is a scrollable area.
           if (element.matches('.skip')) continue; // Only a keyboard reveals it.
           element.scrollIntoView({{ block: 'nearest', inline: 'nearest' }});
           const {{ left, top, width, height }} = element.getBoundingClientRect();
           const [x, y] = [left + width / 2, top + height / 2];
           const hit = document.elementFromPoint(x, y);
           const reach = getComputedStyle(element, '::before').position === 'absolute' ? 26 : 0;
           const isSmall = height + reach < 43.5 && !element.matches('.link, .node, input[type=range], input[type=checkbox]');
           if (isSmall || !hit || !(element.contains(hit) || hit.closest('label')?.contains(element)))
             missed.push(`${{name(element)}}: ${{Math.round(width)}} × ${{Math.round(height)}} at ${{Math.round(x)}}, ${{Math.round(y)}}, under ${{hit?.outerHTML.slice(0, 60)}}`);
         }}
         return missed;"
    ))
}

fn a_finger_reaches_every_control_of_a_phone(page: &Page) {
    page.become_phone();
    page.leader_within(5.0);
    recorder_is_there(page);
    new_queue(page);
    page.click_text("summary", "Load");
    assert_eq!(missed(page), json!([]));
}

/// On a phone, a card is a sheet below the ring.
fn what_is_chosen_on_a_phone_can_be_acted_on_where_it_is_seen(page: &Page) {
    page.leader_within(5.0);
    page.eval("scrollTo(0, 0)");
    page.open_card(2);
    crate::fitting::is_whole(page, ".node, #inside h3");
    page.click_text("#inside .card-actions button", "Crash");
    wait_until(5.0, "it is crashed", || page.status().node(2).role == "crashed");
    page.shows_within(5.0, "#inside", "Disk");
    let has_term = |half: &str| page.text(half).lines().any(|line| line == "currentTerm");
    assert!(has_term("#inside .durable") && !has_term("#inside .volatile"), "a crash keeps the term");
    page.click("[data-do=close-card]");
    page.shows_within(5.0, ".story", "You crashed");
    wait_until(5.0, "a suggestion", || {
        // The suggestion depends on whether that node has led.
        let next = page.eval("return document.querySelector('.of-tour').textContent").to_string();
        next.contains("Start Node 2") || next.contains("What if Node 2 misses them?")
    });
}
