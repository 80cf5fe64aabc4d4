//! Checks that a person can read the story: how many words it has, and how long each sentence stays.

use ftqueue::{Operation, QueueId, Write};
use raft_core::{Duration, Features, Instant, NodeId};
use story::{Claim, Detour, Episode, Place, Reader, Sentence, Story, Suggestion, Tempo, ToldAct};

use super::golden::{calm, follow};
use super::slow_motion::REST;
use super::stage::{Sight, Stage};

/// Calls `test` with five nodes whose queue has one item, for each seed.
pub(super) fn with_an_item(seeds: u64, mut test: impl FnMut(&mut Stage, u64)) {
    for seed in sweep::sample(7, 0..seeds) {
        let mut scenario = calm(5, Features::default());
        scenario.settings.seed = seed;
        let mut stage = Stage::new(&scenario, Sight::default());
        stage.run(REST);
        follow(&mut stage, &Suggestion::Push);
        test(&mut stage, seed);
        assert_eq!(stage.errors, [""; 0], "seed {seed}");
    }
}

pub(super) fn push(item: i64) -> [ToldAct; 1] {
    let qid = QueueId(1);
    [ToldAct::Call(Operation::Write(Write::Push { qid, item }))]
}

fn crash_leader(stage: &mut Stage) {
    follow(stage, &Suggestion::CrashLeader(stage.cluster.leader().unwrap().id));
}

pub(super) fn last_action(story: &Story) -> &Episode {
    story.episodes().iter().rfind(|it| !it.heading.is_empty()).unwrap()
}

fn words(episode: &Episode) -> usize {
    let texts = episode.sentences.iter().map(|told| told.claim.to_string());
    texts.map(|text| text.split(' ').count()).sum()
}

#[test]
fn a_push_has_at_most_25_words_and_an_ordinary_election_50() {
    let mut ordinary = 0;
    with_an_item(40, |stage, seed| {
        for item in 0..seed as i64 % 6 {
            stage.act(push(item));
            stage.run(REST);
        }
        assert!(words(last_action(stage.story())) <= 25, "seed {seed}");
        crash_leader(stage);
        let election = last_action(stage.story());
        let is_contested = |told: &Sentence| {
            matches!(
                told.claim,
                Claim::Competes { .. }
                    | Claim::Refuses { .. }
                    | Claim::Wins { is_retry: true, .. }
                    | Claim::Wins { unwon: Some(_), .. }
            )
        };
        if election.sentences.len() == 5 && !election.sentences.iter().any(is_contested) {
            ordinary += 1;
            assert!(words(election) <= 50, "{election:?}");
        }
    });
    assert!(ordinary >= sweep::size(2, 20), "{ordinary}");
}

#[test]
fn each_sentence_stays_for_a_quarter_of_a_second_a_word() {
    with_an_item(1, |stage, _| {
        crash_leader(stage);
        let (story, election) = (stage.story(), last_action(stage.story()));
        let place = |told| Place { episode: election.number, told };
        let at_pace = |tempo: Tempo| move |told: &Sentence| tempo.wait_ms(&told.claim.to_string());
        let (mut reader, mut wall_ms) = (Reader::new(place(0)), 0.0);
        for (told, sentence) in (1..).zip(&election.sentences) {
            let stays_ms = sentence.claim.to_string().split(' ').count() as f64 * 250.0;
            assert!(reader.read(story, Instant::NEVER, wall_ms, &at_pace(Tempo::Reading)));
            // The next frame is late.
            wall_ms += 10_000.0;
            for wall_ms in [wall_ms, wall_ms + stays_ms - 1.0] {
                assert!(reader.read(story, Instant::NEVER, wall_ms, &at_pace(Tempo::Reading)));
                assert_eq!(reader.place(), place(told));
                reader.note_shown(wall_ms);
            }
            wall_ms += stays_ms;
        }
        assert!(!reader.read(story, Instant::NEVER, wall_ms, &at_pace(Tempo::Reading)));

        // A replay has not reached the later sentences.
        let mut reader = Reader::new(place(0));
        assert!(!reader.read(story, election.sentences[1].at, 0.0, &at_pace(Tempo::Quick)));
        assert_eq!(reader.place(), place(2));
    });
}

#[test]
fn steps_visit_every_sentence_also_those_of_one_instant() {
    with_an_item(1, |stage, _| {
        let follower = stage.cluster.nodes().find(|node| node.id != stage.cluster.leader().unwrap().id);
        let crash = Suggestion::Crash(follower.unwrap().id);
        follow(stage, &crash);
        let story = stage.story();
        let mut back = vec![story.place_at(Instant::NEVER).unwrap()];
        while let Some((place, _)) = story.before(back[back.len() - 1]) {
            assert_eq!(story.after(place).map(|(next, _)| next), back.last().copied());
            back.push(place);
        }
        let sentences = story.episodes().iter().map(|episode| episode.sentences.len());
        assert_eq!(back.len(), sentences.sum::<usize>());
    });
}

#[test]
fn each_of_several_quick_pushes_has_a_heading_and_one_ending() {
    with_an_item(10, |stage, seed| {
        for item in 1..=4 {
            stage.act(push(item));
            stage.run(Duration(seed * 900));
        }
        stage.run(REST);
        for (item, episode) in (1..=4).rev().zip(stage.story().episodes().iter().rev()) {
            assert_eq!(episode.heading, format!("You pushed {item}"));
            let all = stage.story().episodes().iter().flat_map(|it| &it.sentences).map(|told| told.claim.to_string());
            let endings = [format!("“push {item}” is done."), format!("{item} joins the queue on five nodes.")];
            assert_eq!(all.filter(|it| endings.contains(it)).count(), 1, "{episode:?}");
        }
    });
}

#[test]
fn a_push_that_commits_after_the_majority_is_lost_is_told_first_and_with_its_reason() {
    let mut in_time = 0;
    with_an_item(20, |stage, seed| {
        let leader = stage.cluster.leader().unwrap().id;
        let followers: Vec<NodeId> = (1..=5).map(NodeId).filter(|id| *id != leader).collect();
        stage.act([ToldAct::Crash(followers[0]), ToldAct::Crash(followers[1])]);
        stage.act(push(7));
        stage.run(Duration::from_millis(5 + seed));
        stage.act([ToldAct::Crash(followers[2])]);
        stage.run(REST);
        let episode = stage.story().episodes().last().unwrap();
        let claims: Vec<&Claim> = episode.sentences.iter().map(|told| &told.claim).collect();
        assert!(matches!(claims.last(), Some(Claim::NoMajority(_))), "{episode:?}");
        for claim in claims {
            if let Claim::Answered { detour, .. } = claim {
                assert!(matches!(detour, Some(Detour::InTime(_))), "{episode:?}");
                in_time += 1;
            }
        }
    });
    assert!(in_time > 0);
}

#[test]
fn a_push_that_stands_twice_in_the_logs_is_told_as_a_repeat() {
    let mut repeats = 0;
    with_an_item(10, |stage, _| {
        stage.act(push(7));
        stage.run(Duration::from_millis(2));
        crash_leader(stage);
        let leader = stage.cluster.leader().unwrap();
        let is_repeat = |index| model::state::logs::entry::repeated(leader, raft_core::LogIndex(index)).is_some();
        let is_told = (last_action(stage.story()).sentences.iter())
            .any(|told| told.claim.to_string() == "Your client resent 7, but it counts once. Your push is done.");
        assert_eq!(is_told, (1..=leader.last_index().0).any(is_repeat));
        repeats += usize::from(is_told);
    });
    assert!(repeats > 0);
}
