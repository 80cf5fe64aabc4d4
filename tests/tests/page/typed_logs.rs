//! The dialog *Set up logs*.

use tests::{Page, drive, eventually};
use thirtyfour::Key;

use crate::learning::says;
use crate::time::{past, presses};

const DIALOG: &str = "#logs-dialog";

fn value_of(page: &Page, selector: &str) -> String {
    let value = page.eval(&format!("return document.querySelector('{selector}').value"));
    value.as_str().unwrap().to_owned()
}

fn retype(page: &Page, text: &str) {
    page.eval("const field = document.querySelector('#logs-text'); field.focus(); field.select();");
    page.press(text);
}

/// Waits until the dialog has closed and this run is shown. Returns the last instant of the run.
fn shows_run(page: &Page, name: &str) -> u64 {
    eventually(20.0, name, || {
        let is_closed = page.eval("return !document.querySelector('dialog[open]')") == true;
        Some(past(page)).filter(|shown| is_closed && shown["name"] == name)?["end_us"].as_u64()
    })
}

#[test]
fn typed_logs_are_judged_changed_and_sent_as_a_link() {
    let mut link = String::new();
    drive("?nodes=3", |page| {
        page.leader_within(10.0);
        page.click("[data-do=set-up-logs]");
        says(page, DIALOG, "Can be elected now: (a), (c), (d)");
        says(page, DIALOG, "up to index 9, are safe");

        page.click("[data-cell='6 4']");
        says(page, ".setup-chosen", "Entry 4 of term 2 is doomed");

        retype(page, "1 x");
        says(page, "#logs-refusal", "“x” is no number");
        retype(page, "<i>: 1 2; B: 1 3; C: 1 4");
        says(page, DIALOG, "No node can have won term 4");
        assert_eq!(page.status().up().count(), 3, "the typed digits have crashed no node");

        page.click("[data-cell='1 2']");
        page.press(char::from(Key::Down).to_string());
        says(page, ".setup-chosen", "Entry 2 of term 4 is part of the contradiction");
        page.click_text(".setup-edits button", "Lower its term");
        says(page, DIALOG, "up to index 2, are safe");
        page.click_text(".setup-edits button", "Cut from here");
        says(page, DIALOG, "Can be elected now: <i>, B");
        page.click("[data-do=undo-logs]");
        says(page, DIALOG, "Can be elected now: B, C");
        link = value_of(page, "#logs-dialog input[readonly]");
    });
    let (_, logs) = link.split_once('#').unwrap();
    assert_eq!(logs, "logs=%3Ci%3E:1+2;B:1+3;C:1+3");
    drive(&format!("?nodes=1#{logs}"), |page| {
        says(page, DIALOG, "Can be elected now: B, C");
        assert_eq!(value_of(page, "#logs-text"), "<i>: 1 2\nB: 1 3\nC: 1 3");
        retype(page, "X: 7");
        says(page, DIALOG, "Can be elected now: X");
        page.reload();
        page.click("[data-do=set-up-logs]");
        says(page, DIALOG, "Can be elected now: X");
    });
}

#[test]
fn an_entry_is_overwritten_in_its_run_and_workers_start_from_the_logs() {
    drive("?view=simple&nodes=1#logs=1+2+4+down;1+2;1+2;1;1+3", |page| {
        says(page, DIALOG, "These logs can occur");
        page.click("[data-cell='1 2']");
        says(page, ".setup-chosen", "can still become leader: S5");
        page.click("[data-do=overwrite-entry]");
        let end = shows_run(page, "Loss of entry 2");
        says(page, ".pace-state", "A recorded run");
        says(page, ".seat:has([data-node='5']) .node-name", "S5");
        says(page, ".log-table[data-terms] [data-copy='5']", "S5");
        page.click("[data-do=slow-skip]");
        let last = eventually(60.0, "the end of the play", || Some(past(page)).filter(|shown| shown["at_us"] == end));
        assert_eq!(last["leader"], 5);
        says(page, ".story-log", "becomes leader");
        page.click("[data-do=layout]");
        page.reduce_motion();

        page.click("[data-do=set-up-logs]");
        page.click("[data-do=run-logs]");
        shows_run(page, "From the logs");
        presses(page, "go-live");
        presses(page, "go-live now");
        eventually(20.0, "the cluster beside", || {
            let name = page.try_eval("return (await ftqueue.status()).cluster").ok()?;
            name.as_str()?.starts_with("beside-").then_some(())
        });
        page.wait();
        page.leader_within(20.0);
        let status = page.status();
        assert_eq!(Vec::from_iter(status.up().map(|node| node.id)), [2, 3, 4, 5]);
        assert!(status.term > 4, "the leader of term 4 is among the given logs");
    });
}
