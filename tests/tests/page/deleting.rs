//! Deletes runs and restores them. No other button may appear under the pointer.

use tests::{Page, drive, eventually, wait_until};

use crate::tidying::new_queue;
use crate::time::{back_to_now, look, now_us, past, presses};

/// Returns the names of the runs.
fn runs(page: &Page) -> String {
    page.text("[aria-label=Runs]")
}

/// Checks that a click in the middle of this button would press the same button before and after `act`.
fn stays_under_the_pointer(page: &Page, button: &str, act: impl FnOnce()) {
    let at = page.eval(&format!(
        "const box = document.querySelector({button:?}).getBoundingClientRect();
         return [box.left + box.width / 2, box.top + box.height / 2];"
    ));
    act();
    let pressed =
        page.eval(&format!("return document.elementFromPoint(...{at})?.closest('button')?.dataset.do ?? null"));
    let does = page.eval(&format!("return document.querySelector({button:?})?.dataset.do ?? null"));
    assert_eq!(pressed, does, "another button is now in the place of {button}");
}

#[test]
fn a_deleted_branch_comes_back() {
    drive("?nodes=3", a_click_twice_deletes_no_branch_and_what_is_deleted_comes_back);
}

fn a_click_twice_deletes_no_branch_and_what_is_deleted_comes_back(page: &Page) {
    page.leader_within(5.0);
    new_queue(page);
    let then = now_us(page);
    look(page, then);
    page.choose(1, "Crash");
    wait_until(10.0, "a branch", || runs(page).contains("Branch 1"));
    // The list has the branch before the page shows it, and a click on a disabled button is lost.
    wait_until(10.0, "the buttons of the branch", || page.text("[data-do='delete 1']:enabled") == "Delete");
    let end = past(page)["end_us"].clone();
    stays_under_the_pointer(page, "[data-do=extend]", || {
        page.click("[data-do=extend]");
        wait_until(10.0, "a longer branch", || past(page)["end_us"] != end);
    });
    let end = past(page)["end_us"].clone();
    page.click("[data-do=extend]");
    wait_until(10.0, "a branch that is longer again", || past(page)["end_us"] != end);
    assert!(runs(page).contains("Branch 1"));
    let shown = past(page);

    page.click("[data-do='delete 1']");
    let said = eventually(10.0, "a notice", || {
        Some(page.text(".offers")).filter(|said| said.contains("Deleted: the branch from"))
    });
    assert!(!runs(page).contains("Branch 1"), "{said}");
    page.click("[data-do=undelete]");
    wait_until(10.0, "the branch", || runs(page).contains("Branch 1"));
    let again = eventually(10.0, "its instant", || Some(past(page)).filter(|past| !past.is_null()));
    assert_eq!((&again["hash"], &again["run"]), (&shown["hash"], &shown["run"]));
    presses(page, "show 0");
    back_to_now(page);
}
