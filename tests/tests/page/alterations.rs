//! The dialog *Alter*, and the branches that it starts.

use tests::{Page, drive, wait_until};

use crate::controls::set;
use crate::deleting::a_click_twice_deletes_no_branch_and_what_is_deleted_comes_back;
use crate::learning::says;
use crate::tidying::{close_dialog, new_queue};
use crate::time::{past, recorded_leader};

/// Opens the dialog, and waits until it has the values of the shown instant.
fn opens(page: &Page, node: u8) {
    page.open_card(node);
    page.click("[aria-controls=future]");
    page.click("[data-do=alter-run]");
    says(page, "#alter-dialog", "Cut the tail of a log");
}

fn back_in_the_present(page: &Page) {
    wait_until(20.0, "the present", || past(page).is_null());
}

/// Chooses election timeouts of 3 to 4 s, with which a busy machine causes no election.
fn keep_the_leader(page: &Page) {
    page.click_text("button", "Settings");
    set(page, "Longest election timeout", 4_000);
    set(page, "Shortest election timeout", 3_000);
    close_dialog(page);
}

#[test]
fn branches_are_deleted_restored_and_altered() {
    drive("?nodes=3", |page| {
        a_click_twice_deletes_no_branch_and_what_is_deleted_comes_back(page);
        keep_the_leader(page);
        each_alteration_starts_a_labelled_branch_and_leaves_the_cluster_alone(page);
    });
}

fn each_alteration_starts_a_labelled_branch_and_leaves_the_cluster_alone(page: &Page) {
    let leader = recorded_leader(page);
    let follower = leader % 3 + 1;
    new_queue(page);
    opens(page, follower);
    page.click_text("#alter-dialog button", "Cancel");
    back_in_the_present(page);

    opens(page, follower);
    let alter = |name: &str, value: &str| {
        page.eval(&format!("document.querySelector('[data-alter={name}] input').select()"));
        page.type_into(&format!("[data-alter={name}] input"), value);
        page.click(&format!("[data-alter={name}] button"));
    };
    alter("next-index", "99");
    assert!(page.text("#alter-dialog").contains("nextIndex"), "the log is shorter, so the dialog stays");
    alter("next-index", "1");
    says(page, ".notice.altered", &format!("nextIndex of Node {leader} for Node {follower} to 1"));
    says(page, ".notice.altered", "No guarantee is violated");
    says(page, ".top > .ablated", "altered");
    says(page, ".runs", "altered");

    opens(page, follower);
    alter("cut-log", "0");
    says(page, ".notice.altered", &format!("whole log of Node {follower}"));
    assert_eq!(past(page)["nodes"][usize::from(follower) - 1]["last_index"], 0);

    opens(page, leader);
    page.click("[data-do=step-down-early]");
    says(page, ".notice.altered", "An early step-down");
    page.click("[data-do='show 0']");
    wait_until(20.0, "the live run has no label", || {
        page.eval("return document.querySelector('.top > .ablated').hidden") == true
    });
    let status = page.status();
    assert_eq!((status.up().count(), status.node(follower).boot), (3, 1));
}

#[test]
fn learn_leads_to_alterations_and_a_phone_keeps_the_ring_in_a_branch() {
    drive("?view=simple&speed=1&nodes=3&election_min=3000&election_max=4000", |page| {
        recorded_leader(page);
        page.click(".top .learn");
        page.type_into("#gallery input[type=search]", "removed leader early");
        says(page, "#gallery [data-part=tools]", "let a removed leader step down early");
        page.click("#gallery [data-do=what-if]");
        page.click(".what-if-tools summary");
        page.click("[data-do=alter-run]");
        page.click("[data-alter=next-index] button");
        says(page, ".notice.altered", "costs messages");
        page.resize(380, 800);
        wait_until(10.0, "the ring", || {
            page.eval("return document.querySelector('.cluster').offsetHeight > 400") == true
        });
        page.click("[data-do=back-to-now]");
        back_in_the_present(page);
    });
}
