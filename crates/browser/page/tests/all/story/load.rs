//! Routine under a load does not push the person's episodes out of the story or a link.

use model::state::stage::live_story::StoryInput;
use raft_core::{Duration, Instant, NodeId};
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use story::journal::{ActionId, Author, JournalAction, Record};
use story::requests::Passage;
use story::{Episode, Teller, ToldAct};

use super::one_story::{begin_visit, check_file_and_links, visited};
use super::stage::{Sight, Stage};
use super::{Dice, check_texts, faults_of_form};

/// Reports whether two episodes in a row sum up a load.
pub(crate) fn repeats_sums(episodes: &[Episode]) -> bool {
    episodes.windows(2).any(|pair| pair.iter().all(Episode::is_load))
}

fn action(author: Author, act: ToldAct) -> Record {
    Record::Action(JournalAction::new(ActionId(1), author, act))
}

fn second(count: u64) -> Instant {
    Instant(count * 1_000_000)
}

#[test]
fn hours_of_load_are_one_episode_which_tells_the_first_failure() {
    let mut teller = Teller::new(Instant(0), 1);
    teller.add(second(1), action(Author::Person, ToldAct::Crash(NodeId(1))));
    for sum in 1..=5_000 {
        teller.add(second(5 * sum), Record::Load(505, u32::from(sum >= 4_000)));
        teller.tell_before(second(5 * sum + 1));
    }
    let all = teller.story.episodes();
    assert_eq!((all.len(), all[0].author), (2, Some(Author::Person)));
    let expected = [
        "505 earlier requests are done.",
        "5050 earlier requests are done.",
        "50500 earlier requests are done.",
        "505000 earlier requests are done.",
        "2020000 earlier requests have ended, 1 of them without success.",
    ];
    assert_eq!(Vec::from_iter(all[1].sentences.iter().map(|told| told.claim.to_string())), expected);
}

#[test]
fn routine_pushes_no_episode_of_the_person_out_of_the_story_or_a_link() {
    for seed in 0..sweep::size(2, 50) {
        let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
        let (mut teller, mut clicks) = (Teller::new(Instant(0), 1), Vec::new());
        for at in (1..1_500).map(second) {
            let author = if dice.below(4 + seed % 2 * 100) == 0 { Author::Person } else { Author::Script };
            clicks.extend((author == Author::Person).then_some(at));
            teller.add(at, action(author, ToldAct::FireTimer(NodeId(1))));
            teller.add(at + Duration(dice.below(900_000)), Record::Load(505, 0));
        }
        teller.tell_before(second(1_500));
        let all = teller.story.episodes();
        let own = all.iter().filter(|episode| episode.author == Some(Author::Person));
        assert_eq!(
            Vec::from_iter(own.map(|episode| episode.began)),
            clicks[clicks.len().saturating_sub(200)..],
            "seed {seed}"
        );
        for (shown, episode) in all.iter().enumerate() {
            let last_click = all[..shown].iter().rposition(Episode::is_by_person);
            let expected = if episode.is_load() { last_click } else { Some(shown) };
            if let Some(expected) = expected {
                assert_eq!(Passage::to_share(all, shown), (expected, expected), "seed {seed}");
            }
        }
        let listed = story::last_episodes(all, 20).filter(|episode| episode.is_by_person());
        assert_eq!(listed.count(), clicks.len().min(20), "seed {seed}");
        assert!(all.len() <= 400, "seed {seed}");
    }
}

#[test]
fn under_load_the_live_run_its_file_and_its_links_tell_the_same() {
    for seed in 0..sweep::size(2, 60) {
        let (mut dice, scenario) = (Dice(ChaCha8Rng::seed_from_u64(seed)), visited(seed));
        let stage = &mut Stage::new(&scenario, Sight::default());
        let founding = begin_visit(stage);
        for step in 0..60 {
            stage.run(Duration::from_millis(1 + dice.below(200)));
            if !stage.story().is_open() {
                let failed = usize::from(dice.below(20) == 0);
                stage.diary.load_done += 505 - failed;
                stage.diary.load_failed += failed;
                stage.live.take(stage.page_now(), StoryInput::Record(Record::Load(505, failed as u32)));
            }
            stage.run(Duration::from_millis(1));
            if step % 25 == 15 {
                // An election without an episode of its cause also begins between two sums.
                stage.author = if step == 15 { Author::Person } else { Author::Page };
                stage.act(stage.cluster.leader().map(|leader| ToldAct::Crash(leader.id)));
            }
        }
        stage.run(Duration::from_millis(100));
        let all = stage.story().episodes();
        assert!(!repeats_sums(all), "seed {seed}: {all:#?}");
        assert_eq!(stage.errors, [""; 0], "seed {seed}");
        assert_eq!(faults_of_form(all), [""; 0], "seed {seed}");
        check_texts(&stage.texts);
        let count = all.len();
        check_file_and_links(stage, founding, count, seed);
    }
}
