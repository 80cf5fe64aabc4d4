//! The sheet *Rules*: lines that a person edits, and rules that a person switches off.

use tests::{Page, drive, eventually, wait_until};

use crate::fitting::covers_no_control;
use crate::learning::says;
use crate::time::{look, past};

/// Opens the sheet, and unfolds the row of a line or of a switch.
pub(crate) fn unfold(page: &Page, name: &str) {
    page.click(".top [data-do=rules]");
    page.click(&format!("[data-rule={name}] > button"));
}

fn switch_off(page: &Page, rule: &str) {
    unfold(page, rule);
    page.click("[data-do=switch-rule]");
}

#[test]
fn a_branch_without_a_rule_violates_a_guarantee_and_the_page_names_the_rule() {
    drive("?nodes=3", |page| {
        let says = |selector: &str, text: &str| {
            let script = format!(
                "return [...document.querySelectorAll('{selector}')].some(it => it.textContent.includes('{text}'))"
            );
            wait_until(60.0, text, || page.eval(&script) == true);
        };
        page.leader_within(30.0);
        says(".verdicts", "safe");
        let guarantees = page.eval("return document.querySelector('.checked-guarantees').textContent");
        assert!(guarantees.to_string().contains("commit index decreases only when it restarts"), "{guarantees}");
        switch_off(page, "wait_for_fsync");
        says(".runs", "rule off");
        wait_until(30.0, "the mark of the shown branch", || page.text(".top > .ablated") == "rule off");
        page.resize(1440, 900);
        covers_no_control(page, ".top > .ablated");

        page.submit("create_queue 7");
        says(".missing-rule", "The rule “wait for the flush”");
        wait_until(30.0, "the instant of the violation", || !past(page).is_null());

        page.click(".missing-rule [data-do=same-moves]");
        says("#side-by-side[open]", "wait for the flush");
        page.click("[data-do=pair-close]");

        page.click("[data-do=now]");
        says(".mode", "Live");
        wait_until(30.0, "no mark on the live run", || page.text(".top > .ablated").is_empty());
        page.counts_within(30.0, "2 needed");
        switch_off(page, "full_majority");
        page.counts_within(30.0, "1 needed");
        let halved = eventually(30.0, "the instant of the branch", || past(page)["at_us"].as_u64());
        look(page, 1_000);
        page.counts_within(30.0, "2 needed");
        look(page, halved);
        page.counts_within(30.0, "1 needed");
    });
}

#[test]
fn the_page_names_and_shows_the_first_step_that_breaks_a_rule() {
    drive("?nodes=3", |page| {
        let leader = page.leader_within(30.0);
        says(page, ".verdicts", "safe");
        switch_off(page, "pre_vote_keeps_term");
        says(page, ".runs", "rule off");
        page.choose(leader, "Crash");
        says(page, ".missing-rule", "breaks the rule “keep the term in a pre-vote”");
        says(page, ".verdicts", "wrong step");

        page.click("[data-do=wrong-step]");
        let shown_us = eventually(30.0, "the instant of the step", || past(page)["at_us"].as_u64());
        says(page, ".missing-rule", &format!("The step at {:.6} s", shown_us as f64 / 1e6));
    });
}
