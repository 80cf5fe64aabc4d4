//! Searches of the page: the moment of a decision, and the verdict on a change. Their Workers end with them.

use tests::{Page, drive, wait_until};

use crate::learning::says;
use crate::rules::unfold;
use crate::time::{now_us, past, recorded_leader};

const DECIDE: &str = "[data-do=decide]";
const RESULT: &str = ".decision-result";
const DECISION_SECONDS_MAX: f64 = 120.0;

/// Crashes the leader, and waits until the tab offers the election of its successor.
fn elect_another(page: &Page) {
    let old = recorded_leader(page);
    page.crash(old);
    let new = page.other_leader_within(10.0, old);
    page.click("[aria-controls=future]");
    page.shows_within(DECISION_SECONDS_MAX, ".decision option:checked", &format!("Node {new} wins"));
}

/// Counts the Workers that start from now on. The recorder's has started before.
fn watch_workers(page: &Page) {
    page.eval(
        "await ftqueue.trace();
         window.searching = new Set();
         window.Worker = class extends Worker {
           constructor(address, options) { super(address, options); searching.add(this); }
           terminate() { super.terminate(); searching.delete(this); }
         };",
    );
}

fn workers(page: &Page) -> u64 {
    page.eval("return searching.size").as_u64().unwrap()
}

#[test]
fn the_curve_of_an_election_has_a_rise_and_can_be_cancelled() {
    drive("?nodes=3", |page| {
        elect_another(page);
        watch_workers(page);
        page.click(DECIDE);
        page.shows_within(DECISION_SECONDS_MAX, RESULT, "The likelihood rises from");
        page.click("[data-do='show decision']");
        assert!(!past(page).is_null());
        page.shows_within(DECISION_SECONDS_MAX, DECIDE, "Find out");
        assert_eq!(workers(page), 0);

        page.click(".decision option[value='30s']");
        page.eval(
            "const button = document.querySelector('[data-do=decide]');
             button.click();
             while (searching.size == 0) await new Promise(requestAnimationFrame);
             button.click();",
        );
        page.shows_within(DECISION_SECONDS_MAX, RESULT, "Cancelled before");
        assert_eq!(workers(page), 0);
        page.click("[data-do='remove curve']");
        page.shows_within(DECISION_SECONDS_MAX, ".decision", "with other random draws");
    });
}

#[test]
fn a_switch_opens_its_run_or_is_stopped() {
    drive("?nodes=1", |page| {
        page.leader_within(30.0);
        watch_workers(page);
        unfold(page, "retry_index");
        page.click(".rule-chips button");
        page.click("[data-do=find-out]");
        says(page, ".change-progress", "Trying");
        page.click("[data-do=stop-verdict]");
        says(page, ".change-progress", "The search was stopped.");
        assert_eq!(workers(page), 0);

        page.click("[data-do=close-rules]");
        page.click(".top [data-do=rules]");
        page.type_into("#rules [type=search]", "vote disk");
        page.click("[data-rule=persist_vote] > button");
        assert!(!page.text(".switches").contains("flush"));
        page.click("[data-do=find-out]");
        says(page, "#story .change-answer", "Unsafe.");
        says(page, ".top > .ablated", "rule off");
        assert_eq!(workers(page), 0);
    });
}

#[test]
#[ignore = "a measurement of the futures a second"]
fn speed_of_futures() {
    drive("?nodes=5", |page| {
        wait_until(60.0, "ten seconds of the run", || now_us(page) > 10_000_000);
        elect_another(page);
        for seconds in [10, 2] {
            page.click(&format!(".decision option[value='{seconds}s']"));
            page.click(DECIDE);
            page.shows_within(DECISION_SECONDS_MAX, DECIDE, "Cancel");
            page.shows_within(DECISION_SECONDS_MAX, DECIDE, "Find out");
            println!("looking back {seconds} s: {}", page.text(RESULT));
        }
    });
}
