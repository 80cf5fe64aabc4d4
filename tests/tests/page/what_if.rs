//! *What if…* and *Copy link*, with the runs of real Workers.

use tests::{Page, drive, eventually};

use crate::learning::says;
use crate::simple_layout::first_screen;
use crate::slow_motion::{nodes, set_pace, story_of};

/// Returns the part of the link in the dialog from `#` on, and closes the dialog.
pub(crate) fn copied(page: &Page) -> String {
    let link = eventually(30.0, "the link", || {
        let address = page.eval("return document.querySelector('#link-dialog[open] input')?.value");
        Some(format!("#{}", address.as_str()?.split_once('#')?.1))
    });
    page.click_text("#link-dialog button", "Close");
    link
}

pub(crate) fn link_to_last_episode(page: &Page) -> String {
    page.click("#files summary");
    page.click("[data-do=copy-link]");
    says(page, "#link-dialog", "It plays one episode");
    says(page, "#link-dialog", "works only on this computer");
    copied(page)
}

pub(crate) fn ending(page: &Page) -> String {
    page.click("#side-by-side[open] [data-do=pair-skip]");
    says(page, ".pair-ending", "In both, 42 is kept.");
    page.text(".pair-ending")
}

#[test]
fn an_election_has_a_what_if_and_the_links_to_both_play_for_a_reader() {
    // With these timers, a busy machine causes no election.
    drive("?view=simple&election_min=1000&election_max=2000&heartbeat=300", |page| {
        first_screen(page);
        set_pace(page, "off");
        page.click("[data-do=push]");
        let push = (story_of(page, "You pushed 42"), link_to_last_episode(page));
        let old = nodes(page, "leader")[0];
        page.click(&format!("[data-node='{old}']"));
        let election = (story_of(page, "You crashed the leader"), link_to_last_episode(page));
        let winner = nodes(page, "leader")[0];

        page.click(".cluster [data-do=what-if]");
        says(page, "[data-do=offer]", "had been first?");
        page.click_named(&format!("Let Node {old} win"));
        says(page, ".what-if-hindrance", "it is crashed");
        page.click("[data-do=offer]");
        let difference = ending(page);
        assert!(difference.contains(&format!("leads instead of Node {winner}.")), "{difference}");
        page.click("[data-do=pair-link]");
        let what_if = copied(page);
        page.click("[data-do=pair-go-on]");
        eventually(20.0, "the other leader", || {
            difference.starts_with(&format!("Node {} ", nodes(page, "leader").first()?)).then_some(())
        });

        page.go(&format!("?view=simple&nodes=1{what_if}"));
        assert_eq!(ending(page), difference);
        page.click("[data-do=pair-close]");
        for (story, link) in [push, election] {
            assert!(link.len() <= 4_000, "{}", link.len());
            page.eval(&format!("location.hash = '{link}'"));
            story.split_inclusive('.').for_each(|sentence| says(page, ".story-log", sentence.trim()));
            // A notice would say that the states differ.
            assert_eq!(page.text(".notices"), "");
        }
        assert_eq!(page.status().up().count(), 0, "the reader's own nodes rest");
        says(page, ".introduction", "FTQueue shows Raft");
        says(page, ".introduction", "Your turn");
        page.click("[data-do=back-to-now]");
        page.leader_within(30.0);
        says(page, ".introduction", "Back to the shared run");
        page.click("[data-do=back-to-shared]");
        says(page, ".story-log", "You crashed the leader");
    });
}

#[test]
fn the_what_if_of_a_split_vote_is_tried_in_the_live_cluster() {
    drive("?view=simple&election_min=1000&election_max=2000&heartbeat=300", |page| {
        first_screen(page);
        set_pace(page, "off");
        page.click(".node.leader");
        story_of(page, "You crashed the leader");
        page.click(".cluster [data-do=what-if]");
        says(page, ".what-if-offers", "had been split?");
        page.click_text("[data-do=offer]", "What if the votes had been split?");
        page.click("#side-by-side[open] [data-do=pair-tie]");
        says(page, ".story-log", "had no winner");
    });
}

#[test]
fn the_card_of_a_node_splits_the_vote() {
    drive("?view=simple&election_min=1000&election_max=2000&heartbeat=300", |page| {
        first_screen(page);
        set_pace(page, "off");
        page.right_click("[data-node='1']");
        page.press_on_card("Split the vote");
        says(page, ".story-log", "had no winner");
    });
}
