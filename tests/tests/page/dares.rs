//! Dares, as a visitor plays them on the stage. Native tests judge their positions, solutions and comparisons.

use tests::{Page, drive, wait_until};

use crate::geometry::until_arranged;
use crate::learning::says;
use crate::simple_layout::{first_screen, flaws};
use crate::slow_motion::{has_items, is_slow, nodes, set_pace, story_of};
use crate::what_if::copied;

/// The moves that win without the rule of the majority, each with what the page says once time waits again.
pub(crate) const MOVES: [(&str, &str); 3] = [
    ("[data-do=cut]", "The network is cut."),
    ("[data-do=dare-push]", "each side has a leader"),
    ("[data-do=repair]", "lacks it"),
];

/// Waits until the stage stands still, and says this.
#[track_caller]
pub(crate) fn waits_with(page: &Page, words: &str) {
    wait_until(60.0, words, || page.text(".sentence").contains(words) && !is_slow(page));
}

#[test]
fn what_stands_beside_you_covers_nothing_in_a_window_of_any_width() {
    drive("?view=simple&nodes=1&learn=half-is-enough", |page| {
        set_pace(page, "off");
        waits_with(page, "Your move.");
        let mut found = Vec::new();
        for (selector, words) in MOVES {
            page.resize(1440, 900);
            page.click(selector);
            waits_with(page, words);
            // After each leap to a wide window and back, *You* glide a long way.
            for width in (340..=600).step_by(20).zip((640..).step_by(60)).flat_map(<[u32; 2]>::from) {
                page.resize(width, 800);
                until_arranged(page);
                found.extend(flaws(page).iter().map(|flaw| format!("{words}, {width} px: {flaw}")));
            }
        }
        page.find(".tickets .receipt");
        assert!(found.is_empty(), "{found:#?}");
    });
}

#[test]
fn the_filled_button_leads_to_a_lost_item_and_its_comparison_is_a_link() {
    // With these timers, a busy machine causes no election.
    let query = "?view=simple&election_min=1000&election_max=2000&heartbeat=300";
    drive(query, |page| {
        page.resize(1440, 900);
        first_screen(page);
        set_pace(page, "off");
        page.click("[data-do=push]");
        story_of(page, "You pushed 42");
        let old = nodes(page, "leader")[0];
        for heading in ["You crashed the leader", "You started"] {
            page.click(&format!("[data-node='{old}']"));
            story_of(page, heading);
        }
        for (selector, heading) in [("[data-do=cut]", "You cut"), ("[data-do=repair]", "You repaired")] {
            page.click(selector);
            story_of(page, heading);
        }
        says(page, "[data-do=suggestion]", "Take one rule away");
        page.click("[data-do=suggestion]");
        waits_with(page, "Your move.");

        page.click("[data-do=dare-hint]");
        says(page, ".lesson .hint", "Two groups");
        page.click(MOVES[0].0);
        waits_with(page, MOVES[0].1);
        page.click("[data-do=dare-undo]");
        says(page, ".lesson-head", "0 of 10 moves");
        for (selector, words) in MOVES {
            page.click(selector);
            waits_with(page, words);
        }
        says(page, ".dare-progress", "1 of 5 dares won.");
        for (width, height) in [(380, 800), (1024, 768), (1440, 900)] {
            page.resize(width, height);
            until_arranged(page);
            assert_eq!(flaws(page), [""; 0], "{width}");
        }

        page.click("[data-do=dare-compare]");
        says(page, "#side-by-side[open]", "The rule says no");
        page.click("[data-do=pair-link]");
        let link = copied(page);
        page.click("[data-do=pair-close]");
        page.click_named("Close the lesson");
        wait_until(30.0, "the visitor's own cluster", || page.status().up().count() == 5);
        (1..=5).for_each(|id| has_items(page, id, "42"));

        // A reader has not played yet.
        page.eval("localStorage.clear()");
        page.go(&format!("?view=simple&nodes=1{link}"));
        says(page, "#side-by-side[open]", "FTQueue shows Raft");
        page.click("[data-do=pair-skip]");
        page.click("[data-do=pair-dare]");
        waits_with(page, "Your move.");
        page.click("[data-do=dare-show]");
        waits_with(page, "lacks it");
        page.click("[data-do=dare-try]");
        waits_with(page, "Your move.");
    });
}
