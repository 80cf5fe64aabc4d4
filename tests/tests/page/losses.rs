//! Wiped disks: the verdict after they have cost an answered write, and recoveries.

use tests::{Page, Site, drive, drive_site, eventually};

use crate::fitting::is_whole;
use crate::learning::says;
use crate::opening::recorder_is_there;

/// Pushes 99, and waits until Node 1 has it.
fn push_to_first_node(page: &Page) {
    recorder_is_there(page);
    page.value_of("create_queue 7");
    page.value_of("push 1 99");
    eventually(20.0, "Node 1 has the push", || {
        let status = page.status();
        (status.node(1).commit_index == status.commit_index).then_some(())
    });
}

fn is_checked(page: &Page) {
    eventually(30.0, "the recorder checks all nodes and the calls", || {
        page.submit("qsize 1");
        page.text(".verdict").contains("linearizable").then_some(())
    });
}

fn wipe_and_start(page: &Page, id: u8) {
    page.choose(id, "Wipe disk…");
    page.click_text("dialog[open] button", "Wipe disk");
    eventually(20.0, "the wiped node starts", || {
        page.try_eval(&format!("await ftqueue.restart({id})")).ok()
    });
}

#[test]
fn a_lost_push_from_before_a_reload_is_named() {
    drive("?nodes=3", |page| {
        page.leader_within(20.0);
        page.value_of("create_queue 7");
        page.value_of("push 1 99");
        page.reload();
        recorder_is_there(page);
        is_checked(page);
        (1..=3).for_each(|id| {
            page.crash(id);
        });
        (1..=3).for_each(|id| wipe_and_start(page, id));
        eventually(30.0, "the lost write", || {
            page.text(".verdicts")
                .contains("push 1 99 was committed and is gone")
                .then_some(())
        });
    });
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
        for (width, place) in [
            (1440, ".verdict.bad"),
            (1366, ".verdict.bad"),
            (1024, ".violation"),
            (380, ".violation"),
        ] {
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
        for id in [2, 3] {
            page.right_click(&format!("[aria-label^='Node {id},']"));
            page.click_text(&format!("#menu-{id} [role=menuitem]"), "Wipe disk…");
            page.click_text("dialog[open] button", "Wipe disk");
            eventually(20.0, "a start", || {
                page.try_eval(&format!("await ftqueue.restart({id})")).ok()
            });
        }
        let shows = |text: &str| eventually(30.0, text, || page.text(".offers").contains(text).then_some(()));
        shows("Voters without their data: 2 of 3");
        eventually(20.0, "Node 1 asks for votes in vain", || {
            (page.status().node(1).role == "pre-candidate").then_some(())
        });
        says(page, ".headline", "too few nodes have their data");
        page.eval("await ftqueue.timings()");
        page.click("[data-do=recover]");
        shows("All nodes will start again with the log of Node 1");
        page.click("[data-do='recover now']");
        eventually(30.0, "the notice", || {
            page.text(".notices").contains("a new history").then_some(())
        });
        page.leader_within(20.0);
        page.reload();
        page.leader_within(20.0);
        assert_eq!(page.pop_all(1), [99]);
    });
}

#[test]
fn logs_in_memory_are_recovered_without_a_question() {
    drive_site(&Site::over_plain_http(), "?nodes=3", |page| {
        push_to_first_node(page);
        page.crash(2);
        page.crash(3);
        page.restart(2);
        eventually(30.0, "the notice", || {
            page.text(".notices").contains("the log of Node 1").then_some(())
        });
        page.leader_within(20.0);
        page.restart(3);
        assert_eq!(page.pop_all(1), [99]);
        assert_eq!(page.text(".verdict.bad"), "");
    });
}
