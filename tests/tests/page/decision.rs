//! Asks when an election of the live cluster was decided, on Workers that end with the question.

use tests::{Page, drive, eventually};

use crate::time::{now_us, past, recorded_leader};

const DECIDE: &str = "[data-do=decide]";
const RESULT: &str = ".decision-result";

fn wait_for(page: &Page, selector: &str, text: &str) {
    eventually(120.0, text, || page.text(selector).contains(text).then_some(()));
}

/// Crashes the leader, and waits until the tab offers the election of its successor.
fn elect_another(page: &Page) {
    let old = recorded_leader(page);
    page.crash(old);
    let new = page.other_leader_within(10.0, old);
    page.click("[aria-controls=future]");
    wait_for(page, ".decision option:checked", &format!("Node {new} wins"));
}

#[test]
fn the_curve_of_an_election_has_a_rise_and_can_be_cancelled() {
    drive("?nodes=3", |page| {
        elect_another(page);
        page.eval(
            "window.running = new Set();
             window.Worker = class extends Worker {
               constructor(address, options) { super(address, options); running.add(this); }
               terminate() { super.terminate(); running.delete(this); }
             };",
        );
        let workers = || page.eval("return running.size");
        page.click(DECIDE);
        wait_for(page, RESULT, "The likelihood rises from");
        page.click("[data-do='show decision']");
        assert!(!past(page).is_null());
        wait_for(page, DECIDE, "Find out");
        assert_eq!(workers(), 0);

        page.click(".decision option[value='30s']");
        page.eval(
            "const button = document.querySelector('[data-do=decide]');
             button.click();
             while (running.size == 0) await new Promise(requestAnimationFrame);
             button.click();",
        );
        wait_for(page, RESULT, "Cancelled before");
        assert_eq!(workers(), 0);
        page.click("[data-do='remove curve']");
        wait_for(page, ".decision", "with other luck");
    });
}

#[test]
#[ignore = "it measures the futures a second, and prints them"]
fn speed_of_futures() {
    drive("?nodes=5", |page| {
        eventually(60.0, "ten seconds of the run", || {
            (now_us(page) > 10_000_000).then_some(())
        });
        elect_another(page);
        for seconds in [10, 2] {
            page.click(&format!(".decision option[value='{seconds}s']"));
            page.click(DECIDE);
            wait_for(page, DECIDE, "Cancel");
            wait_for(page, DECIDE, "Find out");
            println!("looking back {seconds} s: {}", page.text(RESULT));
        }
    });
}
