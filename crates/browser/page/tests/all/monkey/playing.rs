//! The player by the clock, in challenges, in a what-if, and under quick clicks.

use lessons::Lesson;
use model::Command;
use model::player::PlayerCommand;
use page_protocol::{Bookmark, LessonView, Request};
use raft_core::{NodeId, Role};
use story::Tempo;
use trace::UserAction;

use super::page::Page;
use super::site::LESSONS;
use super::steps::FRAME_MS;

/// Lets the page play until it stops, and returns what `look` finds in each frame.
fn watch<T>(page: &mut Page, look: impl Fn(&Page) -> T) -> Vec<T> {
    let mut frames = Vec::new();
    while frames.len() < 3 || page.model.plays_past() || page.awaits_recorder() {
        assert!(frames.len() < 800, "it plays for more than 20 s");
        page.frame(FRAME_MS);
        frames.push(look(page));
    }
    frames
}

fn lesson(page: &Page) -> &LessonView {
    page.model.lesson().as_ref().unwrap()
}

/// Opens a lesson at a pace.
fn with_lesson(name: &str, tempo: Tempo) -> (Page, Lesson) {
    let file = LESSONS.iter().find(|file| file.name.contains(name)).unwrap();
    let mut page = Page::calm(0, 1);
    page.send(Command::SetTempo(tempo));
    page.send(Command::OpenLesson(file.clone(), Bookmark::default()));
    let is_elsewhere = |page: &Page| page.model.lesson().iter().any(|view| view.is_elsewhere);
    assert!(!watch(&mut page, is_elsewhere).contains(&true));
    (page, Lesson::read(&file.text, None).unwrap())
}

#[test]
fn play_continues_a_situation_and_its_branch_until_a_person_looks_elsewhere() {
    for delay_ms in [0, 30, 70] {
        let (mut page, _) = with_lesson("split-vote", Tempo::Full);
        page.delays.recorder_ms = delay_ms;
        let (run, from) = (page.model.shown_run(), page.model.shown_at());
        page.send(PlayerCommand::RunOrStopClock);
        page.wait(3_000.0);
        assert!((2_600.0..=3_000.0).contains(&page.model.shown_at().since(from).as_millis_f64()));
        page.send(UserAction::Crash(NodeId(2)));
        page.wait(1_000.0);
        assert!(page.model.shown_run() != run && page.model.plays_past());
        // The recorder takes a click on its timeline without the player.
        page.send(Request::LookAt(Some(from)));
        page.wait(500.0);
        assert_eq!((page.model.shown_at(), page.model.plays_past()), (from, false));
    }
}

#[test]
fn play_moves_by_exactly_the_wall_time_that_has_passed() {
    let (mut page, _) = with_lesson("split-vote", Tempo::Full);
    let from = page.model.shown_at();
    page.send(PlayerCommand::RunOrStopClock);
    // The move goes to the recorder and back in frames that are too short for another one.
    for ms in [400.0, 1.0, 1.0] {
        page.frame(ms);
    }
    assert_eq!(page.model.shown_at().since(from).0, 400_000);
    assert!(page.model.plays_past());
}

#[test]
fn a_solved_challenge_shows_the_entry_for_a_while_before_it_is_erased() {
    let (mut page, file) = with_lesson("erase-an-entry", Tempo::Full);
    let (actions, _) = lessons::model_solution(&file, &file.steps[0], file.setup.seed).unwrap();
    actions.into_iter().for_each(|(_, action)| page.send(action));
    let frames = watch(&mut page, |page| {
        let (cluster, task) = (page.model.shown(), lesson(page).task.as_ref().unwrap());
        // The client sends its push again, to the next leader.
        let has_push = cluster
            .nodes()
            .flat_map(|node| &node.log)
            .any(|entry| entry.term.0 == 1 && entry.to_string().contains("push 1 42"));
        let has_candidate = cluster.nodes().any(|node| node.role() == Some(Role::Candidate));
        (has_push, has_candidate, task.reached as usize == task.goals.len())
    });
    assert!(frames.iter().filter(|(has_push, ..)| *has_push).count() as f64 * FRAME_MS >= 1_500.0);
    assert!(frames.iter().filter(|(_, has_candidate, _)| *has_candidate).count() as f64 * FRAME_MS >= 500.0);
    assert!(frames.iter().all(|(has_push, _, is_solved)| !(*has_push && *is_solved)));
    assert!(frames.last().is_some_and(|(.., is_solved)| *is_solved));
}

#[test]
fn a_challenge_plays_what_an_action_caused_and_returns_to_its_instant() {
    for tempo in [Tempo::Quick, Tempo::Full] {
        let (mut page, _) = with_lesson("make-it-unavailable", tempo);
        let leader = |page: &Page| page.model.shown().leader().map(|node| node.id.0);
        let crash = |id: u8| UserAction::Crash(NodeId(id));
        let (at, first) = (page.model.shown_at(), leader(&page).unwrap());
        page.send(crash(first));
        assert!(watch(&mut page, leader).into_iter().flatten().any(|id| id != first), "the election is shown");
        assert_eq!((page.model.shown_at(), leader(&page)), (at, None), "{tempo:?}");

        page.send(crash(first % 5 + 1));
        page.wait(300.0);
        assert!(page.model.shown_at() > at);
        page.send(crash((first + 1) % 5 + 1));
        page.wait(100.0);
        let attempt = lesson(&page).bookmark.attempt.iter();
        assert_eq!(Vec::from_iter(attempt.map(|(acted, _)| *acted)), [at; 3]);
    }
}

#[test]
fn the_commands_of_the_player_move_through_a_what_if() {
    let mut page = Page::calm(0, 1);
    let mut after = |command: PlayerCommand, ms| {
        page.send(command);
        page.wait(ms);
        page.model.comparison().map(|shown| (shown.step, shown.is_playing))
    };
    let compare = PlayerCommand::Compare(vec![1_000.0, 2_000.0, 1_000.0]);
    assert_eq!(after(compare, 2_900.0), Some((1, true)));
    assert_eq!(after(PlayerCommand::PlayOrPause, 3_000.0), Some((1, false)));
    assert_eq!(after(PlayerCommand::Next, 3_000.0), Some((2, false)));
    assert_eq!(after(PlayerCommand::PlayOrPause, 3_000.0), Some((3, false)));
    assert_eq!(after(PlayerCommand::PlayOrPause, 100.0), Some((0, true)));
    assert_eq!(after(PlayerCommand::Previous, 100.0), Some((0, false)));
    assert_eq!(after(PlayerCommand::Skip, 100.0), Some((3, false)));
    assert_eq!(after(PlayerCommand::ShowPresent, 100.0), None);
}

/// Returns a page of five nodes on which a person has pushed once.
fn with_an_item(seed: u64) -> Page {
    let mut page = Page::calm(seed, 5);
    page.watch_consequence(Command::Push);
    page
}

fn crash_of_leader(page: &Page) -> Command {
    Command::CrashOrStart(page.model.live().leader().unwrap().id)
}

#[test]
fn the_story_catches_up_within_ten_seconds_after_ten_clicks_in_ten_seconds() {
    let mut seconds = Vec::new();
    for seed in 0..sweep::size(4, 100) {
        let mut page = with_an_item(seed);
        for _ in 0..10 {
            page.wait(1_000.0);
            let (choice, cluster) = (page.dice.below(8), page.model.live());
            page.send(match (choice, cluster.leader()) {
                (0, Some(leader)) => Command::CrashOrStart(leader.id),
                (1, Some(leader)) if !cluster.is_isolated(leader.id) => Command::IsolateOrRejoin(leader.id),
                (2, _) if cluster.nodes().any(|node| !node.runs()) => Command::StartAll,
                (3, _) if page.model.has_cuts() => Command::RepairAll,
                _ => Command::Push,
            });
        }
        let (clicked, earlier, mut turn) = (page.wall_ms, page.model.shown_place(), None);
        while page.model.slowed().is_some() && page.wall_ms - clicked < 60_000.0 {
            page.frame(FRAME_MS);
            let place = page.model.shown_place().unwrap();
            if let Some((_, since)) = turn.take_if(|(shown, _)| *shown != place) {
                assert!(page.wall_ms - since >= 900.0, "seed {seed}: a turn is hardly seen");
            }
            let sentence = page.model.live_story().sentence(place);
            if Some(place) > earlier && sentence.is_some_and(|told| told.claim.is_turn()) {
                turn.get_or_insert((place, page.wall_ms));
            }
        }
        seconds.push((page.wall_ms - clicked) / 1e3);
    }
    println!("at most {} s", seconds.iter().copied().fold(0.0, f64::max));
    assert!(seconds.iter().all(|took| *took <= 10.0), "{seconds:?}");
}

#[test]
fn a_routine_that_was_told_twice_takes_one_sentence_and_a_surprise_is_told_in_full() {
    let (mut pushes, mut elections) = (Vec::new(), Vec::new());
    for seed in 0..sweep::size(1, 30) {
        // The first seeds go on to the fortieth time.
        let times = if seed < 2 { sweep::size(6, 40) } else { 6 };
        let mut page = with_an_item(seed);
        for time in 2..=times {
            page.wait(3_000.0);
            let watched = page.watch_consequence(Command::Push);
            let all = watched.episode.sentences.len();
            if time == 2 {
                assert_eq!(watched.shown.len(), all, "seed {seed}");
            } else {
                assert_eq!((watched.shown, all), (vec![3], 3), "seed {seed}, push {time}");
                pushes.push(watched.seconds);
            }
        }
        for time in 1..=times {
            page.wait(3_000.0);
            let watched = page.watch_consequence(crash_of_leader(&page));
            let (shown, usual) = (watched.shown, watched.episode.usual_sentences());
            let all = watched.episode.sentences.len();
            if time <= 2 {
                assert_eq!(shown, Vec::from_iter(1..=all), "seed {seed}");
            } else if usual == all {
                assert_eq!(shown, [all], "seed {seed}, election {time}");
                elections.push(watched.seconds);
            } else {
                let unusual = Vec::from_iter(usual + 1..=all);
                assert!(shown.ends_with(&unusual), "seed {seed}: {shown:?}");
            }
            page.wait(3_000.0);
            page.watch_consequence(Command::StartAll);
        }
    }
    let most = |seconds: &[f64]| seconds.iter().copied().fold(0.0, f64::max);
    println!("a known push takes at most {} s, a known election {} s", most(&pushes), most(&elections));
    assert!(most(&pushes) <= 2.0 && most(&elections) <= 5.0 && !elections.is_empty());
}

#[test]
fn next_shows_the_next_sentence_at_once_while_a_replay_plays() {
    let mut page = with_an_item(0);
    page.send(Command::SetTempo(Tempo::Full));
    page.send(crash_of_leader(&page));
    page.wait(2_000.0);
    page.send(Command::SetTempo(Tempo::Reading));
    let episode = page.model.live_story().episodes().last().unwrap().clone();
    page.send(PlayerCommand::Replay(episode.number));
    for told in 1..=episode.sentences.len() {
        page.wait(200.0);
        assert_eq!(page.model.shown_place().unwrap().told, told);
        page.send(PlayerCommand::Next);
    }
}
