//! The story of the live run tells what the recorder's checkers find in it.

use page::model::Command;
use page_protocol::{Finding, Harm};
use raft_core::{Rule, Rules};
use story::{Claim, Tempo};
use trace::UserAction;

use super::page::Page;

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
        assert_eq!(told, found, "seed {seed}");
        let is_conflict = |finding: &&Finding| matches!(finding, Finding::Harm(Harm::TwoCommits { .. }));
        assert!(matches!(told[0], Finding::WrongStep { .. }), "seed {seed}: {told:?}");
        assert!(told.iter().any(is_conflict), "seed {seed}: {told:?}");
    }
}
