//! The story of the live run tells what the recorder's checkers find in it.

use model::Command;
use model::player::PlayerCommand;
use page_protocol::{Finding, Harm};
use raft_core::{Features, Rule};
use story::{Claim, Sentence, Tempo};
use trace::UserAction;

use super::page::Page;
use super::rollbacks::{check_link, lines, story_of_file};

#[test]
fn the_live_story_tells_the_wrong_step_and_the_harm_once_and_in_order() {
    for seed in 0..sweep::size(2, 40) {
        let mut page = Page::calm(seed, 3);
        page.send(Command::SetTempo(Tempo::Full));
        page.send(Command::Push);
        page.wait(1_000.0);
        let leader = page.model.shown().leader().unwrap().id;
        page.break_nodes(Rule::FullMajority);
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
        assert!(told.iter().all(|told| rest.any(|found| found == told)), "seed {seed}: {told:?} {found:?}");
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
        page.break_nodes(Rule::FullMajority);
        for push in 1..=4 {
            page.wait(500.0);
            page.send(Command::Push);
            page.wait(1_500.0);
            // The page goes back to a first violation, and a click there would make a branch.
            page.send(PlayerCommand::ShowPresent);
            page.wait_for_recorder();
            let own = page.model.live_story().episodes().iter().filter(|it| it.is_by_person());
            assert_eq!(own.count(), 1 + push, "seed {seed}");
            let episode = page.model.live_story().episodes().last().unwrap();
            let is_wrong_step = |told: &&Sentence| matches!(told.claim, Claim::Found(Finding::WrongStep { .. }));
            let count = episode.sentences.iter().filter(is_wrong_step).count();
            assert_eq!(count, 1, "seed {seed}, push {push}: {episode:#?}");
        }
        // Two checkers can find such a step, each with its own words. Which is first depends on the order in which inputs arrive.
        let in_short = |lines: Vec<String>| {
            Vec::from_iter(lines.iter().map(|line| line.split(" commits ").next().unwrap().to_owned()))
        };
        assert_eq!(in_short(lines(page.model.live_story())), in_short(story_of_file(&mut page)), "seed {seed}");
    }
}

/// The leader rightly counts a copy that it was told of. A link can begin after that copy is gone.
#[test]
fn a_link_calls_no_commit_wrong_whose_copy_was_wiped_before_it_begins() {
    for seed in 0..sweep::size(4, 100) {
        let mut page = Page::calm(seed, 5);
        page.send(Command::SetTempo(Tempo::Full));
        page.send(UserAction::SetFeatures(Features::NONE));
        page.send(Command::Push);
        page.wait(1_000.0);
        let (leader, committed) = (page.model.live().leader().unwrap().id, page.model.live().commit_index());
        let followers = Vec::from_iter(page.model.live().members().into_iter().filter(|id| *id != leader));
        followers[1..].iter().for_each(|id| page.send(UserAction::SetPaused(*id, true)));
        page.send(Command::Push);
        page.wait(50.0);
        page.send(UserAction::Wipe(followers[0]));
        page.wait(100.0);
        page.send(UserAction::Start(followers[0]));
        page.frame(1.0 + (seed % 4) as f64);
        assert_eq!(page.model.live().commit_index(), committed, "seed {seed}");
        page.send(UserAction::SetPaused(followers[1], false));
        page.wait(2_000.0);
        let episodes = page.model.live_story().episodes();
        let position = episodes.iter().rposition(|episode| episode.author.is_some()).unwrap();
        check_link(&mut page, (position, position), seed);
    }
}
