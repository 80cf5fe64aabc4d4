//! Checks that the story names causes, and tells each result when it comes.

use std::collections::BTreeSet;

use model::state::stage::live_story::StoryInput;
use raft_core::{Duration, Feature, Features, NodeId, Timing};
use story::journal::{ActionId, Author, JournalAction, Record};
use story::{Claim, Episode, Headline, Suggestion, ToldAct, headline};
use trace::ClientEvent;

use super::golden::{calm, follow};
use super::reading::{last_action, push, with_an_item};
use super::slow_motion::REST;
use super::stage::{Sight, Stage, split};
use super::{check_texts, faults_of_form};

fn text(episode: &Episode) -> String {
    let sentences: Vec<String> = episode.sentences.iter().map(|told| told.claim.to_string()).collect();
    sentences.join(" ")
}

fn leader(stage: &Stage) -> NodeId {
    stage.cluster.leader().unwrap().id
}

/// Returns the node that stands so many places after the leader.
fn follower(stage: &Stage, places: u8) -> NodeId {
    NodeId((leader(stage).0 + places - 1) % 5 + 1)
}

#[test]
fn a_push_gets_its_ending_if_a_follower_crashes_or_starts_meanwhile() {
    for (late_ms, pause_ms) in [(0, 0), (0, 10), (40, 0), (40, 10), (90, 0)] {
        let (scenario, late) = (calm(5, Features::default()), Duration::from_millis(late_ms));
        let mut stage = Stage::new(&scenario, Sight { late, ..Sight::default() });
        stage.run(REST);
        follow(&mut stage, &Suggestion::Push);
        let id = follower(&stage, 1);
        for (item, action, summary) in [
            (7, ToldAct::Crash(id), "Nothing is lost: 42 and 7 are on four nodes."),
            (36, ToldAct::Start(id), "Nothing is lost: 42, 7 and 36 are on five nodes."),
        ] {
            stage.act(push(item));
            stage.run(Duration::from_millis(pause_ms));
            stage.act([action]);
            stage.run(REST);
            let story = text(last_action(stage.story()));
            assert!(story.contains(&format!("“push {item}” is done.")) && story.ends_with(summary), "{late}: {story}");
        }
        assert_eq!(stage.errors, [""; 0]);
    }
}

#[test]
fn a_push_also_gets_its_ending_if_its_leader_crashes() {
    with_an_item(5, |stage, _| {
        stage.act(push(7));
        stage.act([ToldAct::Crash(leader(stage))]);
        stage.run(Duration(2 * REST.0));
        let own = text(last_action(stage.story()));
        assert!(own.contains(" is done."), "{own}");
    });
}

#[test]
fn a_push_that_has_waited_gets_its_ending_when_the_majority_returns() {
    with_an_item(5, |stage, seed| {
        let down = [1, 2, 3].map(|places| follower(stage, places));
        stage.act(down.map(ToldAct::Crash));
        stage.run(Duration(2 * REST.0));
        stage.act(push(7));
        stage.run(Duration(2 * REST.0));
        stage.act(down.map(ToldAct::Start));
        stage.run(Duration(2 * REST.0));
        let own = text(last_action(stage.story()));
        assert!(own.contains(" is done."), "seed {seed}: {own}");
    });
}

#[test]
fn slow_votes_are_named_and_the_suggested_timers_bring_a_leader() {
    let leads = |stage: &Stage| matches!(headline(&stage.cluster), Headline::Leads { .. });
    for seed in 0..5 {
        // Stretched timers end the failures by themselves in some seeds.
        let mut scenario = calm(5, Features::default().with(Feature::StretchTimeouts, false));
        let settings = &mut scenario.settings;
        (settings.seed, settings.delay_us, settings.jitter_us) = (seed, 1_000_000, 0);
        let stage = &mut Stage::new(&scenario, Sight::default());
        follow(stage, &Suggestion::LengthenTimers(2_000));
        stage.run_until(Duration(60 * REST.0), leads);
        stage.set_timing(Timing::default());
        stage.act([ToldAct::Crash(leader(stage))]);
        stage.run_until(Duration(30 * REST.0), |stage| !stage.story().is_open());
        let story = text(last_action(stage.story()));
        let cause = "No leader yet: votes need 2000 ms to return, but the timeout is 300 ms.";
        assert!(story.ends_with(cause), "seed {seed}: {story}");
        let next = stage.story().suggestion(&stage.cluster).unwrap();
        assert_eq!(next, Suggestion::LengthenTimers(2_000));
        check_texts(&BTreeSet::from([cause.to_owned(), next.label(), next.question()]));

        follow(stage, &next);
        assert_ne!(stage.story().suggestion(&stage.cluster), Some(next));
        stage.run_until(Duration(60 * REST.0), leads);
        assert!(leads(stage), "seed {seed}");
        assert_eq!(stage.errors, [""; 0], "seed {seed}");
    }
}

#[test]
fn an_episode_waits_for_its_call_while_earlier_ones_are_answered() {
    with_an_item(1, |stage, _| {
        let call = |act| JournalAction::new(ActionId(0), Author::Person, act);
        let line = Vec::from_iter(
            (0..10).flat_map(push).map(|act| (stage.live.act(stage.world.now(), call(act.clone())), call(act))),
        );
        stage.live.end_gesture();
        for (turn, (id, action)) in (1..10).zip(line) {
            let now = stage.world.now() + Duration::from_millis(200 * turn);
            for record in [
                Record::Begun(id, 9, action.call().unwrap().clone()),
                Record::Client(9, ClientEvent::Returned(Ok(ftqueue::Answer::Pushed))),
            ] {
                stage.live.take(now, StoryInput::Record(record));
            }
            stage.live.teller.tell_before(now + Duration(1));
            assert!(stage.story().is_open(), "after {turn} answers");
        }
    });
}

#[test]
fn a_split_vote_is_told() {
    let mut splits = 0;
    with_an_item(60, |stage, seed| {
        let term = stage.cluster.term().0 + 1;
        follow(stage, &Suggestion::CrashLeader(leader(stage)));
        let story = text(last_action(stage.story()));
        let is_split = stage.cluster.term().0 > term;
        assert_eq!(story.contains("had no winner."), is_split, "seed {seed}: {story}");
        splits += usize::from(is_split);
    });
    assert!(splits > 0 || !sweep::is_deep());
}

#[test]
fn a_node_that_has_missed_ten_pushes_shows_the_gap_and_gets_them() {
    with_an_item(5, |stage, seed| {
        let id = follower(stage, 1);
        follow(stage, &Suggestion::Crash(id));
        assert_eq!(stage.story().suggestion(&stage.cluster), Some(Suggestion::PushMany(id, 10)));
        for item in 0..10 {
            stage.act(push(item));
            stage.run(Duration::from_millis(if item % 2 == 0 { 1 } else { 200 }));
            if item == 1 {
                assert_eq!(stage.story().suggestion(&stage.cluster), Some(Suggestion::PushMany(id, 8)));
            }
        }
        assert_eq!(stage.story().suggestion(&stage.cluster), Some(Suggestion::Start(id)));
        follow(stage, &Suggestion::Start(id));
        let story = text(last_action(stage.story()));
        let how = format!("So the leader finds the gap. {id} has caught up. The leader sent the 10 pushes that");
        assert!(story.contains(&how), "seed {seed}: {story}");
    });
}

#[test]
fn a_second_leader_is_told_with_the_reason_why_it_is_harmless() {
    let mut believers = 0;
    with_an_item(20, |stage, _| {
        stage.act(split(&stage.cluster, &[leader(stage), follower(stage, 1)]));
        stage.run(REST);
        for told in &last_action(stage.story()).sentences {
            if let Claim::StillBelieves { .. } = told.claim {
                assert!(told.claim.to_string().ends_with("it can commit nothing new."));
                believers += 1;
            }
        }
        assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
    });
    assert!(believers > 0);
}

#[test]
fn a_lost_majority_names_its_rule_and_a_call_that_is_given_up_is_no_answer() {
    with_an_item(1, |stage, _| {
        stage.act([1, 2, 3].map(|places| ToldAct::Crash(follower(stage, places))));
        assert!(text(last_action(stage.story())).ends_with("New writes wait: at most 2 may fail."));
        assert!(text(last_action(stage.story())).contains("more than half of all voters. Here that takes 3 nodes."));
        stage.act(push(7));
        stage.run(REST);
        stage.act([ToldAct::GiveUp]);
        let last = last_action(stage.story());
        assert_eq!(last.heading, "You gave up");
        assert!(matches!(last.sentences[0].claim, Claim::Answered { result: Err(_), .. }), "{last:?}");
        check_texts(&stage.texts);
    });
}

#[test]
fn the_headline_counts_rivals_and_says_when_only_a_missing_rule_lets_a_node_lead() {
    let (leader, count, all) = (NodeId(1), 3, 7);
    let details = [Headline::Leads { leader, count, all }, Headline::Election(leader, 3)].map(|it| it.detail());
    assert_eq!(details, ["3 of 7 nodes are enough only because Raft is changed.", "3 nodes want to lead."]);
    check_texts(&details.into());
}

#[test]
fn an_episode_waits_for_its_call_while_a_busy_page_creates_the_queue() {
    with_an_item(1, |stage, _| {
        let [act] = push(7);
        stage.live.take(stage.world.now(), StoryInput::Act(Author::Person, act));
        stage.live.end_gesture();
        stage.run(Duration(10 * REST.0));
        assert!(stage.story().is_open());
    });
}
