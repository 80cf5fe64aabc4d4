//! After rollbacks, the story has the past of the live run and all its endings, and a file tells the same.

use model::player::PlayerCommand;
use model::{Command, LinkKind};
use node::codec;
use page_protocol::{ConfirmableAction, ExportKind, LIVE, Request, ToRecorder};
use raft_core::{Instant, NodeId, Standing};
use share::messages::LinkToPassage;
use story::requests::{Link, Passage};
use story::{Claim, Episode, Story, Tempo};
use trace::UserAction;

use super::page::Page;
use super::properties::reader;
use crate::story::endings::missing_endings;

fn confirm(page: &mut Page, action: ConfirmableAction) {
    let epoch = page.model.home().epoch;
    page.send(Request::Confirm(action));
    page.wait_until("the next epoch", |page| page.model.home().epoch != epoch);
    page.wait(2_000.0);
}

fn look_at(page: &mut Page, at: Instant) {
    page.send(PlayerCommand::LookAt(page.model.shown_run(), at));
    page.wait_for_recorder();
}

pub(super) fn lines(story: &Story) -> Vec<String> {
    let mut lines = Vec::new();
    for episode in story.episodes() {
        lines.push(format!("{} {}", episode.began, episode.title));
        lines.extend(episode.sentences.iter().map(|told| told.claim.to_string()));
    }
    lines
}

pub(super) fn story_of_file(page: &mut Page) -> Vec<String> {
    page.send(Request::Export(ExportKind::File));
    page.wait_until("the file", |page| !page.downloads.is_empty());
    let (name, bytes) = page.downloads.remove(0);
    let reader = reader(Command::OpenRun(ToRecorder::OpenFile { name, bytes }));
    assert_eq!(reader.model.notices(), &[]);
    lines(reader.model.shown_story())
}

/// Checks that a link to some episodes of the live run has their headings and sentences.
#[track_caller]
pub(super) fn check_link(page: &mut Page, (first, last): (usize, usize), seed: u64) {
    let all = page.model.live_story().episodes().to_vec();
    let passage = Passage::of(LIVE, &all, (first, last), page.model.now()).unwrap();
    let link: Option<Link> = codec::decode(&page.ask_about_episodes(&LinkToPassage(passage))).unwrap();
    let link = link.unwrap();
    let text = link.fragment.split_once('=').unwrap().1.to_owned();
    let reader = reader(Command::OpenLink(LinkKind::Episode, text));
    assert_eq!(reader.model.notices(), &[], "seed {seed}");
    let of_link = reader.model.shown_story().episodes();
    for live in &all[first..=last] {
        let is_same = |told: &Episode| (&told.heading, &told.sentences) == (&live.heading, &live.sentences);
        assert!(
            of_link.iter().any(is_same),
            "seed {seed}: {} {:#?} {:#?}",
            live.title,
            lines(page.model.live_story()),
            lines(reader.model.shown_story())
        );
    }
}

/// Leaves two pushes and a change unfinished, and returns an instant at which they are.
fn begin_without_leader(page: &mut Page, item: u64) -> Instant {
    let leader = page.model.live().leader().unwrap().id;
    let other = page.dice.node(page.model.live(), |node| node.id != leader).unwrap();
    let is_voter = page.model.live().configuration().standing(other) == Standing::Voter;
    let goal = if is_voter { Standing::Learner } else { Standing::Voter };
    page.send(Command::CrashOrStart(leader));
    for command in [
        Command::Enter(vec![item.to_string()]),
        Command::Enter(vec![(item + 1).to_string()]),
        Command::SetStanding(other, goal),
    ] {
        page.frame(10.0);
        page.send(command);
    }
    let ms = 1 + page.dice.below(50);
    page.frame(ms as f64);
    let at = page.model.now();
    page.wait(2_000.0);
    at
}

#[test]
fn a_rollback_ends_the_open_calls_and_the_file_has_the_whole_story() {
    for seed in 0..sweep::size(3, 30) {
        let mut page = Page::calm(seed, 5);
        page.send(Command::SetTempo(Tempo::Full));
        page.send(Command::Push);
        page.wait(1_000.0);
        for round in 1..=2 {
            let at = begin_without_leader(&mut page, 100 * round);
            let before = lines(page.model.live_story());
            look_at(&mut page, at);
            let is_in_branch = (seed + round) % 3 == 0;
            if is_in_branch {
                page.send(Command::StartAll);
                page.wait(500.0);
                look_at(&mut page, Instant(at.0 + 20_000));
                assert_ne!(page.model.shown_run(), LIVE);
            }
            confirm(&mut page, ConfirmableAction::GoLive);
            let episodes = page.model.live_story().episodes();
            let later = episodes.iter().filter(|episode| episode.began >= at);
            let has_start = later.clone().any(|episode| episode.heading.starts_with("You started"));
            assert_eq!(has_start, is_in_branch, "seed {seed}");
            let sentences = later.flat_map(|episode| &episode.sentences);
            let ended = sentences.filter(|told| matches!(told.claim, Claim::Abandoned { .. }));
            assert_eq!(ended.count(), 2, "seed {seed}: {:#?}", lines(page.model.live_story()));
            if (seed + round) % 3 == 1 {
                confirm(&mut page, ConfirmableAction::UndoGoingBack);
                let restored = lines(page.model.live_story());
                assert!(restored.starts_with(&before), "seed {seed}: {before:#?} {restored:#?}");
            }
            page.send(Command::StartAll);
            page.wait(2_000.0);
        }
        let story = page.model.live_story();
        assert_eq!(missing_endings(story.episodes(), page.model.live()), [""; 0]);
        let live = lines(story);
        let of_file = story_of_file(&mut page);
        assert!(live == of_file, "seed {seed}: {live:#?} {of_file:#?}");
    }
}

#[test]
fn a_link_and_a_file_have_the_episode_of_a_recovery() {
    for seed in 0..sweep::size(3, 30) {
        let mut page = Page::calm(seed, 3);
        page.delays.recorder_ms = seed % 2 * 100;
        page.send(Command::SetTempo(Tempo::Full));
        page.send(Command::Push);
        page.wait(1_000.0);
        for id in [1, 2].map(NodeId) {
            page.send(UserAction::Wipe(id));
            page.wait(300.0);
        }
        page.send(Command::StartAll);
        page.wait(4_000.0);
        confirm(&mut page, ConfirmableAction::Recover);
        page.send(Command::Push);
        page.wait(1_000.0);
        let episodes = page.model.live_story().episodes();
        let recovery = episodes.iter().position(|it| it.title == "recovery").unwrap();
        let last = episodes.len() - 1;
        check_link(&mut page, (recovery, recovery), seed);
        check_link(&mut page, (recovery, last), seed);
        let (live, of_file) = (lines(page.model.live_story()), story_of_file(&mut page));
        assert!(live == of_file, "seed {seed}: {live:#?} {of_file:#?}");
    }
}

#[test]
fn a_rollback_to_just_before_a_click_drops_what_that_click_has_cut_short() {
    for seed in 0..sweep::size(2, 30) {
        let mut page = Page::calm(seed, 3);
        page.send(Command::SetTempo(Tempo::Full));
        page.send(Command::Push);
        page.frame(1.0);
        page.send(Command::Push);
        page.wait(1_000.0);
        let second = page.model.live_story().episodes().last().unwrap().began;
        look_at(&mut page, Instant(second.0 - 1));
        confirm(&mut page, ConfirmableAction::GoLive);
        assert_eq!(lines(page.model.live_story()), story_of_file(&mut page), "seed {seed}");
    }
}

#[test]
fn a_node_that_is_down_since_a_rollback_is_shown_with_its_log_until_its_wipe() {
    let mut page = Page::calm(0, 3);
    page.send(Command::SetTempo(Tempo::Full));
    let id = NodeId(2);
    page.send(Command::CrashOrStart(id));
    page.wait(1_000.0);
    let at = page.model.now();
    look_at(&mut page, at);
    let log = |page: &Page| page.model.live().node(id).unwrap().log.clone();
    let before = log(&page);
    assert_ne!(before, []);
    confirm(&mut page, ConfirmableAction::GoLive);
    assert_eq!(log(&page), before);
    page.send(UserAction::Wipe(id));
    page.wait(1_000.0);
    let at = page.model.now();
    look_at(&mut page, at);
    assert!(page.model.shows_past());
    assert_eq!(page.model.shown().node(id).unwrap().log, []);
}

#[test]
fn a_rollback_to_the_instant_of_a_click_on_links_leaves_the_nodes_as_they_are_shown() {
    for (seed, clicks) in [(0, 1), (1, 2), (2, 3)] {
        let mut page = Page::calm(seed, 3);
        page.send(Command::SetTempo(Tempo::Full));
        for _ in 0..clicks {
            page.wait(500.0);
            page.send(Command::IsolateOrRejoin(NodeId(2)));
        }
        page.wait(500.0);
        let mut episodes = page.model.live_story().episodes().iter();
        let clicked = episodes.rfind(|episode| episode.is_by_person()).unwrap().began;
        look_at(&mut page, clicked);
        confirm(&mut page, ConfirmableAction::GoLive);
        assert_eq!(page.model.live().is_isolated(NodeId(2)), clicks % 2 == 1);
        for (node, _) in page.recording().true_nodes(page.model.now()) {
            let shown = page.model.live().node(node.view().id).unwrap();
            assert_eq!(node.cut_outbound(), shown.cut, "{clicks} clicks, {}", shown.id);
        }
    }
}

#[test]
fn a_rollback_to_a_branch_that_has_crashed_its_leader_is_no_violation() {
    let mut page = Page::calm(0, 3);
    page.send(Command::SetTempo(Tempo::Full));
    page.send(Command::Push);
    page.wait(1_000.0);
    let mut sentences = page.model.live_story().episodes().last().unwrap().sentences.iter();
    let commit = sentences.find(|told| matches!(told.claim, Claim::Committed { .. })).unwrap();
    let (at, leader) = (commit.at, page.model.live().leader().unwrap().id);
    look_at(&mut page, at);
    page.send(Command::CrashOrStart(leader));
    page.wait_for_recorder();
    look_at(&mut page, at);
    confirm(&mut page, ConfirmableAction::GoLive);
    assert_eq!(page.model.panel().verdict.violation, None);
}
