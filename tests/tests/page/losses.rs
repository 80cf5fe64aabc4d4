//! Wiped disks: the verdict after they have cost an answered write, and recoveries.

use tests::{Page, Site, drive, drive_site, eventually, wait_until};

use crate::fitting::is_whole;
use crate::learning::says;
use crate::opening::recorder_is_there;

/// Pushes 99, and waits until Node 1 has it.
fn push_to_first_node(page: &Page) {
    recorder_is_there(page);
    page.value_of("create_queue 7");
    page.value_of("push 1 99");
    wait_until(20.0, "Node 1 has the push", || {
        let status = page.status();
        status.node(1).commit_index == status.commit_index
    });
}

fn is_checked(page: &Page) {
    wait_until(30.0, "the recorder checks all nodes and the calls", || {
        page.submit("qsize 1");
        page.text(".verdict").contains("linearizable")
    });
}

/// Wipes the disk of a node in either layout, and waits until it is empty.
fn wipe(page: &Page, id: u8) {
    page.right_click(&format!("[aria-label^='Node {id},']"));
    page.unfold_card(id);
    page.press_on_card("Wipe disk…");
    page.click_text("dialog[open] button", "Wipe disk");
    wait_until(20.0, "the disk is empty", || page.status().node(id).term == 0);
}

fn wipe_and_start(page: &Page, id: u8) {
    wipe(page, id);
    eventually(20.0, "the wiped node starts", || page.try_eval(&format!("await ftqueue.restart({id})")).ok());
}

#[test]
fn a_lost_push_is_red_and_names_the_wiped_disk() {
    drive("?nodes=3&rejoin_as_learner=0", |page| {
        recorder_is_there(page);
        page.value_of("create_queue 7");
        is_checked(page);
        page.crash(3);
        page.value_of("push 1 99");
        page.crash(1);
        wipe_and_start(page, 2);
        page.restart(3);
        for (width, place) in
            [(1440, ".verdict.bad"), (1366, ".verdict.bad"), (1024, ".violation"), (380, ".violation")]
        {
            page.resize(width, 900);
            let said = eventually(30.0, "the lost write", || {
                Some(page.text(place)).filter(|said| said.contains("push 1 99 was answered ok and is gone"))
            });
            assert!(said.contains("the disk of Node 2 was wiped"), "{said}");
            is_whole(page, place);
            is_whole(page, ".verdict.bad");
        }
    });
}

#[test]
fn a_cluster_with_two_wiped_disks_of_three_waits_until_a_person_recovers_it() {
    drive("?view=simple&nodes=3", |page| {
        push_to_first_node(page);
        page.crash(3);
        (2..=3).for_each(|id| wipe_and_start(page, id));
        let shows = |text: &str| page.shows_within(30.0, ".offers", text);
        shows("Voters without their data: 2 of 3");
        wait_until(20.0, "Node 1 asks for votes in vain", || page.status().node(1).role == "pre-candidate");
        says(page, ".headline", "too few nodes have their data");
        says(page, ".story-log", "The cluster waits for a recovery.");
        page.eval("await ftqueue.timings()");
        page.click("[data-do=recover]");
        shows("All nodes will start again with the log of Node 1");
        is_whole(page, ".offer.question");
        page.become_phone();
        is_whole(page, ".offer.question");
        page.click("[data-do='recover now']");
        page.shows_within(30.0, ".notices", "a new history");
        page.leader_within(20.0);
        says(page, ".story-log", "The cluster was recovered");
        page.reload();
        page.leader_within(20.0);
        assert_eq!(page.pop_all(1), [99]);
    });
}

/// Wipes two disks of three, and waits for the offer of a recovery.
fn lose_majority(page: &Page) {
    push_to_first_node(page);
    page.crash(3);
    (2..=3).for_each(|id| wipe_and_start(page, id));
    says(page, ".offers", "Voters without their data: 2 of 3");
}

#[test]
fn after_a_reload_the_headline_and_the_story_say_why_the_cluster_waits() {
    drive("?view=simple&nodes=3", |page| {
        lose_majority(page);
        page.reload();
        says(page, ".headline", "too few nodes have their data");
        says(page, ".story-log", "Data is lost on 2 of 3 nodes");
        says(page, ".ring-foot", "has lost its disk. No leader can be elected.");
    });
}

#[test]
fn the_workbench_says_that_a_cluster_waits_for_a_recovery() {
    drive("?nodes=3", |page| {
        lose_majority(page);
        escape_closes_the_question_before_a_recovery(page);
        the_buttons_of_the_top_line_share_one_row_on_a_phone_while_the_cluster_waits(page);
        after_a_reload_a_cluster_that_waits_is_not_called_safe(page);
    });
}

fn after_a_reload_a_cluster_that_waits_is_not_called_safe(page: &Page) {
    page.reload();
    says(page, ".verdicts", "not judged: most voters have lost their disks");
}

fn escape_closes_the_question_before_a_recovery(page: &Page) {
    page.click("[data-do=recover]");
    says(page, ".offers", "Members afterwards: Nodes 1, 2, 3.");
    page.press("\u{e00c}"); // Escape
    says(page, ".offers", "Voters without their data: 2 of 3");
}

fn the_buttons_of_the_top_line_share_one_row_on_a_phone_while_the_cluster_waits(page: &Page) {
    says(page, ".verdicts", "not judged");
    page.become_phone();
    let top = |selector: &str| page.eval(&format!("return document.querySelector('{selector}').offsetTop"));
    assert_eq!(top(".layout-button"), top(".gear"));
    page.resize(1440, 900);
}

#[test]
fn a_reload_does_not_hide_that_all_disks_were_wiped() {
    drive("?nodes=3", |page| {
        push_to_first_node(page);
        (1..=3).for_each(|id| wipe(page, id));
        page.reload();
        says(page, ".notices", "No log was left");
        page.leader_within(20.0);
        says(page, ".verdicts", "not judged: the cluster was recovered");
    });
}

#[test]
fn a_removed_node_shows_its_log_after_a_recovery_from_it() {
    drive("?nodes=3", |page| {
        push_to_first_node(page);
        let has_ended = || page.eval("return (await ftqueue.status()).nodes[0].up") == false;
        page.eval("await ftqueue.removeNode(1)");
        wait_until(20.0, "the Worker of Node 1 ends", has_ended);
        let last = page.status().node(1).last_index;
        page.crash(2);
        page.crash(3);
        (2..=3).for_each(|id| wipe_and_start(page, id));
        says(page, ".offers", "Voters without their data");
        page.click("[data-do=recover]");
        says(page, ".offers", "with the log of Node 1. Members afterwards: Nodes 2, 3.");
        page.click("[data-do='recover now']");
        says(page, ".notices", "a new history");
        page.leader_within(20.0);
        wait_until(20.0, "Node 1 is out again, with its log", || {
            has_ended() && page.status().node(1).last_index >= last
        });
        assert_eq!(page.pop_all(1), [99]);
    });
}

#[test]
fn logs_in_the_tab_need_no_recovery_after_the_crash_of_a_majority() {
    drive_site(&Site::over_plain_http(), "?nodes=3", |page| {
        push_to_first_node(page);
        page.crash(2);
        page.crash(3);
        page.restart(2);
        page.leader_within(20.0);
        page.restart(3);
        assert_eq!(page.pop_all(1), [99]);
        assert_eq!(page.text(".verdict.bad, .notices"), "");
        assert_eq!(page.eval("return (await ftqueue.status()).epoch"), 0);
    });
}
