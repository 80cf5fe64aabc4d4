//! Links to episodes and dares, and the progress in a dare, that people stored with earlier releases.

use std::assert_matches;

use learn::state::progress;
use node::codec::decode;
use page_protocol::Harm;
use raft_core::{Instant, Rule};
use serde_json::Value;
use story::requests::{Link, Pair, Passage};
use story::what_if::Change;
use what_if::messages::{Compare, LinkedWhatIf};

use crate::dares::steps;
use crate::sharing::{reader, story};
use crate::tab::Tab;
use crate::told_lessons;
use crate::told_runs::text;

/// The releases with links to episodes.
const WITH_EPISODES: [&str; 3] = ["253b8432", "a5220e04", "2bcf36b9"];
/// The release with a dare.
const WITH_DARE: &str = "a5220e04";

/// Returns a file of a release. The `README.md` in the folder of the release describes each.
fn read(release: &str, name: &str) -> String {
    let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../../tests/released");
    std::fs::read_to_string(format!("{folder}/{release}/{name}")).unwrap()
}

fn read_json(release: &str, name: &str) -> Value {
    serde_json::from_str(&read(release, name)).unwrap()
}

/// Returns a tab that has opened the link in a file, without a notice.
fn open_link(release: &str, name: &str) -> Tab {
    reader(&Link { fragment: read(release, name).trim_end().to_owned(), from: Instant(0) })
}

/// Returns the two runs of the link in a file, and how they differ.
fn comparison(release: &str, name: &str) -> (Pair, Change) {
    let mut tab = open_link(release, name);
    let linked: Option<(Passage, Change)> = decode(&tab.ask(&LinkedWhatIf)).unwrap();
    let (passage, change) = linked.expect("the link has a what-if");
    (decode(&tab.ask(&Compare(passage, change))).unwrap(), change)
}

#[test]
fn links_to_an_episode_and_a_what_if_have_their_winners() {
    for release in WITH_EPISODES {
        let winners = read_json(release, "winners.json");
        let (real, other) = (&winners["episode"], &winners["what-if"]);
        let told = text(&story(&mut open_link(release, "episode-link.txt")));
        let election = format!("Node {real} gets 3 of 5 votes and becomes leader.");
        assert!(told.contains(&election), "{release}: {told}");

        let (pair, _) = comparison(release, "what-if-link.txt");
        let difference = format!("Node {other} leads instead of Node {real}.");
        assert_eq!(pair.ending.differences(), [difference], "{release}");
        assert_eq!(pair.ending.common().unwrap(), "In both, 42 is kept.", "{release}");
    }
}

#[test]
fn the_link_of_a_dare_plays_both_runs_up_to_the_step_that_the_rule_refuses() {
    let (pair, change) = comparison(WITH_DARE, "dare-link.txt");
    assert_eq!(change, Change::With(Rule::FullMajority));
    let ([without, with], stop) = (steps(&pair, change), pair.stop.unwrap());
    assert!(with[stop].starts_with("The rule says no"), "{with:#?}");
    assert!(stop > 0 && without[stop].contains("no majority has"), "{without:#?}");
    assert_matches!(pair.ending.real.harm, Some(Harm::Lost { item: 7, .. }));
    assert_eq!(pair.ending.other.harm, None);
}

#[test]
fn a_dare_that_was_won_counts_as_won() {
    let keys = read_json(WITH_DARE, "dare-local-storage.json");
    let stored = keys["ftqueue-lesson-half-is-enough"].as_str().unwrap();
    let bookmark = progress::restored("half-is-enough", stored).expect("the bookmark is read");
    let tab = told_lessons::open_at("413-half-is-enough", bookmark);
    assert_eq!(progress::text(&tab.lesson.about, &tab.lesson.bookmark), "★ solved in 3");
    assert_matches!(tab.lesson.dare().unwrap().harm, Some(Harm::Lost { item: 7, .. }));
}
