//! The story of the live run tells what the recorder's checkers find in it.

use page::model::Command;
use page_protocol::{Finding, Harm};
use raft_core::{Rule, Rules};
use story::{Claim, Sentence, Tempo};
use trace::UserAction;

use super::page::Page;
use super::rollbacks::{lines, story_of_file};

#[test]
fn the_live_story_tells_the_wrong_step_and_the_harm_once_and_in_order() {
    for seed in 0..sweep::size(2, 40) {
        let mut page = Page::calm(seed, 3);
        page.send(Command::SetTempo(Tempo::Full));
        page.send(Command::Push);
        page.wait(1_000.0);
        let leader = page.model.shown().leader().unwrap().id;
        page.send(UserAction::SetRules(Rules::without(Rule::FullMajority)));
        page.wait(300.0);
        page.send(Command::IsolateOrRejoin(leader));
        page.send(Command::Push);
        page.wait(5_000.0);
        let episodes = page.model.live_story().episodes();
        let sentences = Vec::from_iter(episodes.iter().flat_map(|episode| &episode.sentences));
        assert!(sentences.is_sorted_by_key(|told| told.at), "seed {seed}: {episodes:#?}");
        let told = Vec::from_iter(sentences.iter().filter_map(|told| match &told.claim {
            Claim::Found(finding) => Some(finding),
            _ => None,
        }));
        let found = Vec::from_iter(page.model.panel().verdict.findings.iter().map(|(_, finding)| finding));
        // An episode leaves out the repetitions of a wrong step.
        let mut rest = found.iter();
        assert!(
            told.iter().all(|told| rest.any(|found| found == told)),
            "seed {seed}: {told:?} {found:?}"
        );
        let is_told = |found: &&Finding| match found {
            Finding::WrongStep { check, .. } => {
                (told.iter()).any(|told| matches!(told, Finding::WrongStep { check: own, .. } if own == check))
            }
            Finding::Harm(_) => told.contains(found),
        };
        assert!(found.iter().all(is_told), "seed {seed}: {told:?} {found:?}");
        let is_conflict = |finding: &&Finding| matches!(finding, Finding::Harm(Harm::TwoCommits { .. }));
        assert!(matches!(told[0], Finding::WrongStep { .. }), "seed {seed}: {told:?}");
        assert!(told.iter().any(is_conflict), "seed {seed}: {told:?}");
    }
}

#[test]
fn each_click_that_leads_to_a_wrong_step_tells_it() {
    for seed in 0..sweep::size(2, 40) {
        let mut page = Page::calm(seed, 3);
        page.send(Command::SetTempo(Tempo::Full));
        page.send(Command::Push);
        page.wait(1_000.0);
        page.send(UserAction::SetRules(Rules::without(Rule::FullMajority)));
        for push in 1..=4 {
            page.wait(500.0);
            page.send(Command::Push);
            page.wait(1_500.0);
            let episode = page.model.live_story().episodes().last().unwrap();
            let is_wrong_step = |told: &&Sentence| matches!(told.claim, Claim::Found(Finding::WrongStep { .. }));
            let count = episode.sentences.iter().filter(is_wrong_step).count();
            assert_eq!(count, 1, "seed {seed}, push {push}: {episode:#?}");
        }
        // Two checkers can find such a step, each with its own words. Which is first depends on the order in which inputs arrive.
        let in_short = |lines: Vec<String>| {
            Vec::from_iter(
                lines
                    .iter()
                    .map(|line| line.split(" commits ").next().unwrap().to_owned()),
            )
        };
        assert_eq!(
            in_short(lines(page.model.live_story())),
            in_short(story_of_file(&mut page)),
            "seed {seed}"
        );
    }
}
