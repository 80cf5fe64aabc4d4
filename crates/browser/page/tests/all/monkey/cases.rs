//! Single visits to the real model, for what a monkey would hardly reach.

use model::load::{LoadCommand, Plan};
use model::player::PlayerCommand;
use model::{Command, Reply, ScriptCall};
use page_protocol::{LIVE, Request};
use raft_core::{LogIndex, NodeId, Standing, Term};
use story::{Claim, Tempo};
use trace::UserAction;

use super::page::Page;
use super::rollbacks::{check_link, lines, story_of_file};
use super::steps::last_own_episode;

fn at_full_speed(seed: u64) -> Page {
    let mut page = Page::calm(seed, 5);
    page.send(Command::SetTempo(Tempo::Full));
    page.send(Command::Push);
    page.wait(1_000.0);
    page
}

#[test]
fn a_split_vote_is_one_episode_and_leaves_the_extensions_as_they_were() {
    for seed in 0..sweep::size(4, 100) {
        let mut page = at_full_speed(seed);
        let (features, is_in_branch) = (page.model.options().features, seed % 2 == 1);
        if is_in_branch {
            let at = page.model.now();
            page.wait(500.0);
            page.send(PlayerCommand::LookAt(LIVE, at));
            page.wait_for_recorder();
        }
        page.send(Command::SplitVote);
        page.wait(4_000.0);
        assert_eq!(page.model.shown_run() != LIVE, is_in_branch);
        assert_eq!(page.model.options().features, features, "seed {seed}");
        let episodes = page.model.shown_story().episodes();
        let own = episodes.iter().filter(|episode| !episode.heading.is_empty());
        let [_, split] = Vec::from_iter(own)[..] else { panic!("seed {seed}: {episodes:#?}") };
        let told = Vec::from_iter(split.sentences.iter().map(|told| told.claim.to_string())).join(" ");
        assert!(split.heading.starts_with("You fired the timer"), "{}", split.heading);
        assert!(told.contains("had no winner"), "seed {seed}: {told}");
    }
}

#[test]
fn pushes_during_an_election_keep_their_order_through_a_cut_a_repair_and_a_restart() {
    for seed in 0..sweep::size(6, 300) {
        let mut page = at_full_speed(seed);
        page.send(Command::CrashOrStart(page.model.live().leader().unwrap().id));
        let lines = ["1", "2", "3"].map(|item| Command::Enter(vec![item.to_owned()]));
        let alone = page.dice.node(page.model.live(), |node| node.runs()).unwrap();
        let faults = [Command::IsolateOrRejoin(alone), Command::RepairAll, Command::StartAll];
        for (command, longest_ms) in lines.into_iter().chain(faults).zip([30, 30, 200, 900, 100, 1]) {
            page.send(command);
            let ms = page.dice.below(longest_ms);
            page.frame(ms as f64);
        }
        page.wait_until("all answers", |page| page.model.clients().are_idle());
        page.wait(500.0);
        assert_eq!(page.model.shown_queue().unwrap().items, [42, 1, 2, 3], "seed {seed}");
    }
}

#[test]
fn a_node_that_is_started_during_its_wipe_comes_back_empty_and_breaks_no_guarantee() {
    for seed in 0..sweep::size(4, 100) {
        let mut page = at_full_speed(seed);
        page.delays.recorder_ms = 100;
        let id = page.dice.node(page.model.live(), |node| node.runs()).unwrap();
        page.send(UserAction::Wipe(id));
        page.send(UserAction::Start(id));
        page.wait(4_000.0);
        let node = page.model.live().node(id).unwrap();
        assert!(node.is_up() && !node.is_rejoining(), "seed {seed}");
        assert_eq!(page.model.panel().verdict.violation, None, "seed {seed}");
    }
}

#[test]
fn a_script_beyond_the_limit_of_waiting_calls_is_refused_at_once_and_the_others_after_half_a_minute() {
    let mut page = Page::calm(0, 1);
    page.send(Command::CrashOrStart(NodeId(1)));
    let call = |page: &mut Page| Command::Script(page.ticket(), ScriptCall::Submit("qsize 1".to_owned())).into();
    let calls = Vec::from_iter((0..10_005).map(|_| call(&mut page)));
    page.run_task(calls);
    let count = |page: &Page, words: &str| {
        let says = |replies: &&Vec<Reply>| matches!(&replies[..], [Reply::Outcome(only)] if only.text.contains(words));
        page.replies.values().filter(says).count()
    };
    assert_eq!(count(&page, "Overloaded"), 5);
    (0..62).for_each(|_| page.frame(500.0));
    assert_eq!(count(&page, "no answer within 30 s: no node runs"), 10_000);
    page.send(Command::GiveUp);
    assert!(page.replies.values().all(|replies| replies.len() == 1));
    page.wait(500.0);
    assert!(last_own_episode(&page.model).is_some() && page.model.clients().are_idle());
}

#[test]
fn a_change_that_is_cancelled_before_a_leader_has_it_gets_its_ending() {
    for seed in 0..sweep::size(4, 60) {
        let mut page = at_full_speed(seed);
        let leader = page.model.live().leader().unwrap().id;
        let mut others = page.model.members();
        others.retain(|id| *id != leader);
        for id in [leader, others[0], others[1]] {
            page.send(Command::CrashOrStart(id));
        }
        page.wait(1_000.0);
        let (id, goal) = [(others[2], Standing::Learner), (NodeId(6), Standing::Voter)][seed as usize % 2];
        page.send(Command::SetStanding(id, goal));
        page.wait(1_000.0);
        page.send(Command::CancelChange);
        page.wait(1_000.0);
        page.send(Command::StartAll);
        page.wait(4_000.0);
        assert_ne!(page.model.live().configuration().standing(id), goal, "seed {seed}");

        let live = lines(page.model.live_story());
        let ending = live.iter().position(|line| line.starts_with("The change is cancelled."));
        let ending = ending.unwrap_or_else(|| panic!("seed {seed}: {live:#?}"));
        let is_awaited = |line: &String| line.contains("not finished");
        assert!(!live[ending..].iter().any(is_awaited), "seed {seed}: {live:#?}");
        assert_eq!(story_of_file(&mut page), live, "seed {seed}");
        let mut episodes = page.model.live_story().episodes().iter();
        let cancelled = episodes.position(|it| it.title == "change cancelled").unwrap();
        check_link(&mut page, (cancelled, cancelled), seed);
    }
}

#[test]
fn a_cancelled_change_that_the_leader_gets_anyway_is_told_as_done() {
    for seed in 0..sweep::size(2, 30) {
        let mut page = at_full_speed(seed);
        let leader = page.model.live().leader().unwrap().id;
        let id = page.dice.node(page.model.live(), |node| node.id != leader).unwrap();
        page.send(Command::SetStanding(id, Standing::Learner));
        page.send(Command::CancelChange);
        page.wait(3_000.0);
        assert_eq!(page.model.live().configuration().standing(id), Standing::Learner);
        let story = page.model.live_story();
        let mut sentences = story.episodes().iter().flat_map(|episode| &episode.sentences);
        let is_done = sentences.any(|told| matches!(told.claim, Claim::Members { node, .. } if node == id));
        let live = lines(story);
        assert!(is_done, "seed {seed}: {live:#?}");
        assert_eq!(story_of_file(&mut page), live, "seed {seed}");
    }
}

fn save_note(page: &mut Page, note: &str) {
    let at = page.model.now();
    page.wait(200.0);
    page.send(PlayerCommand::LookAt(LIVE, at));
    page.wait_for_recorder();
    page.send(Request::Note(note.to_owned()));
    page.wait(2_500.0);
    assert!(page.model.panel().retained.is_saved);
}

fn reload(page: &mut Page) {
    page.reload();
    page.wait_until("the recorder", |page| page.model.panel().is_there);
    page.wait(1_000.0);
}

fn has_notice(page: &Page, words: &str) -> bool {
    page.model.notices().iter().any(|notice| notice.text.contains(words))
}

#[test]
fn damaged_files_of_the_saved_visit_stay_until_the_person_deletes_them() {
    let mut page = Page::calm(0, 1);
    save_note(&mut page, "first");
    save_note(&mut page, "second");
    for file in &mut page.site.visits {
        *file.last_mut().unwrap() ^= 1;
    }
    let damaged = page.site.visits.clone();
    let count_kept = |page: &Page| {
        let has = |file: &Vec<u8>, part: &Vec<u8>| file.windows(part.len()).any(|bytes| bytes == part);
        let is_kept = |part: &&Vec<u8>| page.site.visits.iter().any(|file| has(file, part));
        damaged.iter().filter(is_kept).count()
    };
    for note in ["third", "fourth"] {
        reload(&mut page);
        let is_told = has_notice(&page, "cannot be read");
        save_note(&mut page, note);
        assert_eq!((count_kept(&page), is_told), (2, true), "{note}");
    }

    reload(&mut page);
    let question = page.model.panel().confirmation.clone().expect("the page offers to delete them");
    page.send(Request::Confirm(question.action));
    page.wait(2_500.0);
    assert_eq!(page.model.panel().confirmation, None);
    reload(&mut page);
    assert_eq!(page.model.notices(), &[]);
    assert_eq!(page.model.panel().confirmation, None);
    let notes = page.model.panel().runs.iter().flat_map(|run| &run.notes);
    assert_eq!(Vec::from_iter(notes.map(|(_, note)| note)), ["third", "fourth"]);
    save_note(&mut page, "fifth");
    assert_eq!(count_kept(&page), 0);
}

/// The inputs of this load exceed what the recorder replays for a story without clicks.
#[test]
fn the_file_of_a_long_load_tells_the_episodes_of_the_person_before_it() {
    let mut page = at_full_speed(0);
    let plan = Plan { rate: 5_000, ..page.model.load().plan };
    page.send(Command::Load(LoadCommand::SetPlan(plan)));
    page.send(Command::Load(LoadCommand::StartOrStop));
    page.wait(40_000.0);
    page.send(Command::Load(LoadCommand::StartOrStop));
    page.wait(1_000.0);
    let push = last_own_episode(&page.model).unwrap().sentences.iter();
    let push = Vec::from_iter(push.map(|told| told.claim.to_string()));
    let of_file = story_of_file(&mut page);
    assert!(of_file.windows(push.len()).any(|lines| lines == push), "{of_file:#?}");
}

#[test]
fn a_node_that_has_a_term_but_no_entry_breaks_no_guarantee_after_a_reload() {
    for seed in 0..sweep::size(3, 50) {
        let mut page = at_full_speed(seed);
        let id = NodeId(6);
        page.send(Command::SetStanding(id, Standing::Learner));
        let has_term = |page: &Page| page.model.live().node(id).is_some_and(|node| node.term() > Term(0));
        let end_ms = page.wall_ms + 2_000.0;
        while !has_term(&page) && page.wall_ms < end_ms {
            page.frame(0.5);
        }
        assert!(has_term(&page), "seed {seed}");
        // It flushes the term, and its first entries are still on their way.
        page.frame(5.0);
        assert_eq!(page.model.live().node(id).unwrap().last_index(), LogIndex::ZERO);
        // The next page finds its files only when it starts the node, so the checkers begin without it.
        let (key, files) = page.site.logs.pop_last().unwrap();
        assert_eq!(key.1, id);
        page.site.settings.start_all = false;
        reload(&mut page);
        page.site.logs.insert(key, files);
        page.send(UserAction::Start(id));
        page.wait(2_000.0);
        assert!(page.model.live().node(id).unwrap().last_index() > LogIndex::ZERO);
        assert_eq!(page.model.panel().verdict.violation, None, "seed {seed}");
    }
}
