//! The player by the clock, in challenges, in a what-if, and under quick clicks.

use lessons::Lesson;
use page::state::stage::player::{Command, Surroundings};
use page_protocol::{LearnRequest, LessonFile, Request, ToRecorder};
use raft_core::{Features, NodeId, Role};
use rand::SeedableRng;
use story::{Act, Suggestion, Tempo};
use trace::UserAction;

use super::simulated_page::Page;
use crate::story::golden::{calm, follow};
use crate::story::stage::{Sight, Stage, isolation, repair, start_all};
use crate::story::{Dice, reading::push, slow_motion::REST};

const FRAME_MS: f64 = 25.0;

fn wait(page: &Page, ms: f64) {
    (0..(ms / FRAME_MS) as usize).for_each(|_| page.frame(FRAME_MS));
}

/// Lets the page play until it stops, and returns what `look` finds in each frame.
fn watch<T>(page: &Page, look: impl Fn() -> T) -> Vec<T> {
    let mut frames = Vec::new();
    while frames.len() < 3 || page.player().plays_past() || page.awaits_recorder() {
        assert!(frames.len() < 800, "it plays for more than 20 s");
        page.frame(FRAME_MS);
        frames.push(look());
    }
    frames
}

/// Opens a lesson at a pace.
fn with_lesson(name: &str, tempo: Tempo, test: impl FnOnce(&Page, &Lesson)) {
    let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../../../www/texts/en/lessons")).unwrap();
    let path = folder
        .map(|it| it.unwrap().path())
        .find(|path| path.to_string_lossy().contains(name))
        .unwrap();
    let (text, scenario) = (std::fs::read_to_string(path).unwrap(), calm(1, Features::default()));
    let (lesson, page) = (
        Lesson::read(&text, None).unwrap(),
        Page::new(Stage::new(&scenario, Sight::default()), false),
    );
    page.tempo.set(tempo);
    page.send(ToRecorder::Learn(LearnRequest::Open(
        LessonFile {
            text,
            ..LessonFile::default()
        },
        Default::default(),
    )));
    assert!(!watch(&page, || page.lesson.borrow().is_elsewhere).contains(&true));
    test(&page, &lesson);
}

fn act_in_challenge(page: &Page, action: UserAction) {
    page.player().begin_challenge_action(false);
    page.send(ToRecorder::Act(action));
}

#[test]
fn play_continues_a_situation_and_its_branch_until_a_person_looks_elsewhere() {
    for delay_ms in [0.0, 30.0, 70.0] {
        with_lesson("split-vote", Tempo::Full, |page, _| {
            page.delay_ms.set(delay_ms);
            let (run, from) = (page.shown_run(), page.shown_at());
            page.player().command(Command::RunOrStopClock);
            wait(page, 3_000.0);
            assert!((2_600.0..=3_000.0).contains(&page.shown_at().since(from).as_millis_f64()));
            page.act(&|_| vec![Act::Crash(NodeId(2))]);
            wait(page, 1_000.0);
            assert!(page.shown_run() != run && page.player().plays_past());
            // The recorder takes a click on its timeline without the player.
            page.request(Request::LookAt(Some(from)));
            wait(page, 500.0);
            assert_eq!((page.shown_at(), page.player().plays_past()), (from, false));
        });
    }
}

#[test]
fn play_moves_by_exactly_the_wall_time_that_has_passed() {
    with_lesson("split-vote", Tempo::Full, |page, _| {
        let from = page.shown_at();
        page.player().command(Command::RunOrStopClock);
        // The move goes to the recorder and back in frames that take no time.
        for ms in [400.0, 0.0, 0.0] {
            page.frame(ms);
        }
        assert_eq!(page.shown_at().since(from).0, 400_000);
        assert!(page.player().plays_past());
    });
}

#[test]
fn a_solved_challenge_shows_the_entry_for_a_while_before_it_is_erased() {
    with_lesson("erase-an-entry", Tempo::Full, |page, lesson| {
        let (actions, _) = lessons::model_solution(lesson, &lesson.steps[0], lesson.setup.seed).unwrap();
        actions
            .into_iter()
            .for_each(|(_, action)| act_in_challenge(page, action));
        let frames = watch(page, || {
            let (cluster, task) = (page.shown(), page.lesson.borrow().task.clone().unwrap());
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
    });
}

#[test]
fn a_challenge_plays_what_an_action_caused_and_returns_to_its_instant() {
    for tempo in [Tempo::Quick, Tempo::Full] {
        with_lesson("make-it-unavailable", tempo, |page, _| {
            let leader = || page.shown().leader().map(|node| node.id.0);
            let crash = |id: u8| act_in_challenge(page, UserAction::Crash(NodeId(id)));
            let (at, first) = (page.shown_at(), leader().unwrap());
            crash(first);
            assert!(
                watch(page, leader).into_iter().flatten().any(|id| id != first),
                "the election is shown"
            );
            assert_eq!((page.shown_at(), leader()), (at, None), "{tempo:?}");

            crash(first % 5 + 1);
            wait(page, 300.0);
            assert!(page.shown_at() > at);
            crash((first + 1) % 5 + 1);
            wait(page, 100.0);
            assert_eq!(
                Vec::from_iter(page.lesson.borrow().bookmark.attempt.iter().map(|(acted, _)| *acted)),
                [at; 3]
            );
        });
    }
}

#[test]
fn the_commands_of_the_player_move_through_a_what_if() {
    let scenario = calm(1, Features::default());
    let page = Page::new(Stage::new(&scenario, Sight::default()), false);
    let after = |command, ms| {
        page.player().command(command);
        wait(&page, ms);
        page.player().comparison().map(|it| (it.step, it.is_playing))
    };
    assert_eq!(
        after(Command::Compare(vec![1_000.0, 2_000.0, 1_000.0]), 2_900.0),
        Some((1, true))
    );
    assert_eq!(after(Command::PlayOrPause, 3_000.0), Some((1, false)));
    assert_eq!(after(Command::Next, 3_000.0), Some((2, false)));
    assert_eq!(after(Command::PlayOrPause, 3_000.0), Some((3, false)));
    assert_eq!(after(Command::PlayOrPause, 100.0), Some((0, true)));
    assert_eq!(after(Command::Previous, 100.0), Some((0, false)));
    assert_eq!(after(Command::Skip, 100.0), Some((3, false)));
    assert_eq!(after(Command::ShowPresent, 100.0), None);
}

fn with_an_item(seed: u64, test: impl FnOnce(&Page)) {
    let mut scenario = calm(5, Features::default());
    scenario.settings.seed = seed;
    let mut stage = Stage::new(&scenario, Sight::default());
    stage.run(REST);
    follow(&mut stage, &Suggestion::Push);
    test(&Page::new(stage, false));
}

#[test]
fn the_story_catches_up_within_ten_seconds_after_ten_clicks_in_ten_seconds() {
    let mut seconds = Vec::new();
    for seed in 0..sweep::size(4, 100) {
        let mut dice = Dice(SeedableRng::seed_from_u64(seed));
        with_an_item(seed, |page| {
            for item in 0..10 {
                wait(page, 1_000.0);
                let choice = dice.below(8);
                page.act(&|cluster| {
                    let leader = cluster.leader().map(|leader| leader.id);
                    let acts = match (choice, leader) {
                        (0, Some(id)) => vec![Act::Crash(id)],
                        (1, Some(id)) => isolation(cluster, id),
                        (2, _) => start_all(cluster),
                        (3, _) => repair(cluster),
                        _ => Vec::new(),
                    };
                    if acts.is_empty() { push(item).to_vec() } else { acts }
                });
            }
            let (clicked, earlier, mut turn) = (page.wall_ms(), page.player().shown_place(), None);
            while page.player().slowed().is_some() && page.wall_ms() - clicked < 60_000.0 {
                page.frame(FRAME_MS);
                let place = page.player().shown_place().unwrap();
                if let Some((_, since)) = turn.take_if(|(shown, _)| *shown != place) {
                    assert!(page.wall_ms() - since >= 900.0, "seed {seed}: a turn is hardly seen");
                }
                if Some(place) > earlier
                    && page
                        .live_story()
                        .sentence(place)
                        .is_some_and(|told| told.claim.is_turn())
                {
                    turn.get_or_insert((place, page.wall_ms()));
                }
            }
            seconds.push((page.wall_ms() - clicked) / 1e3);
        });
    }
    println!("at most {} s", seconds.iter().copied().fold(0.0, f64::max));
    assert!(seconds.iter().all(|took| *took <= 10.0), "{seconds:?}");
}

/// Acts, and returns the seconds until slow motion ends, the sentences that the stage has shown, and those of the episode.
fn watched(page: &Page, gesture: &dyn Fn(&story::cluster::Cluster) -> Vec<Act>) -> (f64, Vec<usize>, story::Episode) {
    wait(page, 3_000.0);
    page.act(gesture);
    let (clicked, mut shown) = (page.wall_ms(), Vec::new());
    let is_own = |episode: &&story::Episode| episode.author == Some(story::journal::Author::Person);
    let last = || page.live_story().episodes().iter().rfind(is_own).cloned().unwrap();
    while page.player().slowed().is_some() {
        page.frame(FRAME_MS);
        let place = page.player().shown_place().unwrap();
        shown.extend((place.told > 0).then_some(place));
    }
    let episode = last();
    shown.retain(|place| place.episode == episode.number);
    shown.dedup();
    let shown = shown.iter().map(|place| place.told).collect();
    ((page.wall_ms() - clicked) / 1e3, shown, episode)
}

#[test]
fn a_routine_that_was_told_twice_takes_one_sentence_and_a_surprise_is_told_in_full() {
    let (mut pushes, mut elections) = (Vec::new(), Vec::new());
    for seed in 0..sweep::size(2, 60) {
        with_an_item(seed, |page| {
            // The stage has pushed once already.
            let (_, shown, episode) = watched(page, &|_| push(1).to_vec());
            assert_eq!(shown.len(), episode.sentences.len(), "seed {seed}");
            let (seconds, shown, known) = watched(page, &|_| push(2).to_vec());
            assert_eq!((shown, known.sentences.len()), (vec![3], 3), "seed {seed}");
            pushes.push(seconds);

            for crash in 0..4 {
                let (seconds, shown, episode) =
                    watched(page, &|cluster| vec![Act::Crash(cluster.leader().unwrap().id)]);
                let (usual, all) = (episode.usual_sentences(), episode.sentences.len());
                if crash < 2 {
                    assert_eq!(shown, Vec::from_iter(1..=all), "seed {seed}");
                } else if usual == all {
                    assert_eq!(shown, [all], "seed {seed}");
                    elections.push(seconds);
                } else {
                    assert!(
                        shown.ends_with(&Vec::from_iter(usual + 1..=all)),
                        "seed {seed}: {shown:?}"
                    );
                }
                watched(page, &start_all);
            }
        });
    }
    let most = |seconds: &[f64]| seconds.iter().copied().fold(0.0, f64::max);
    println!(
        "a known push takes at most {} s, a known election {} s",
        most(&pushes),
        most(&elections)
    );
    assert!(most(&pushes) <= 2.0 && most(&elections) <= 5.0 && !elections.is_empty());
}

#[test]
fn next_shows_the_next_sentence_at_once_while_a_replay_plays() {
    with_an_item(0, |page| {
        page.tempo.set(Tempo::Full);
        page.act(&|cluster| vec![Act::Crash(cluster.leader().unwrap().id)]);
        wait(page, 2_000.0);
        page.tempo.set(Tempo::Reading);
        let episode = page.live_story().episodes().last().unwrap().clone();
        page.player().command(Command::Replay(episode.number));
        for told in 1..=episode.sentences.len() {
            wait(page, 200.0);
            assert_eq!(page.player().shown_place().unwrap().told, told);
            page.player().command(Command::Next);
        }
    });
}
