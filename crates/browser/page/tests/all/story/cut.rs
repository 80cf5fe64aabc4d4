//! Calls on the two sides of a cut.

use ftqueue::Label;
use model::state::stage::live_story::StoryInput;
use model::state::stage::queue_items::coming_queue;
use node::protocol::NodeEvent;
use raft_core::{Duration, Instant, NodeId};
use rand::SeedableRng;
use rand::rngs::ChaCha8Rng;
use story::journal::{ActionId, Author, JournalAction, Record};
use story::{Suggestion, ToldAct};

use super::diary::Called;
use super::reading::{last_action, push, with_an_item};
use super::slow_motion::REST;
use super::stage::{Stage, repair, split};
use super::{Dice, check_texts, faults_of_form};

/// Cuts the leader and the next node off. Returns the leader and a node of the other side.
fn cut(stage: &mut Stage) -> (NodeId, NodeId) {
    let leader = stage.cluster.leader().unwrap().id;
    let after = |steps: u8| NodeId((leader.0 + steps - 1) % 5 + 1);
    stage.act(split(&stage.cluster, &[leader, after(1)]));
    (leader, after(2))
}

fn push_beside(stage: &mut Stage, id: NodeId, item: i64) {
    stage.beside = Some(id);
    stage.act(push(item));
}

/// Lets the last action end, and returns its heading and sentences.
fn told(stage: &mut Stage) -> String {
    stage.run(Duration(2 * REST.0));
    let episode = last_action(stage.story());
    let sentences = episode.sentences.iter().map(|told| format!(" {}", told.claim));
    format!("{}:{}", episode.heading, sentences.collect::<String>())
}

fn items<'a>(stage: &'a Stage, id: NodeId) -> &'a [i64] {
    &stage.cluster.node(id).unwrap().queues.queues[0].items
}

#[test]
fn a_push_on_the_small_side_is_overwritten_sent_again_and_committed_once() {
    with_an_item(30, |stage, seed| {
        let (old, other) = cut(stage);
        let next = |stage: &Stage, id| stage.story().suggestion_at_cut(&stage.cluster, id);
        assert_eq!(next(stage, old), Some(Suggestion::Push));

        push_beside(stage, old, 7);
        let story = told(stage);
        assert_eq!(stage.live.journal.viewpoint(Instant::NEVER).tickets[0].name, "push 7");
        let start = format!(
            "You pushed 7 on the small side: {old} stores 7 and sends copies. {old} reaches only 2 of 5 nodes. It cannot commit 7."
        );
        assert!(story.starts_with(&start), "seed {seed}: {story}");
        assert!(story.ends_with("on its side, 2 of 5 is no majority."), "seed {seed}: {story}");
        assert_eq!(next(stage, old), Some(Suggestion::ChangeSides));
        let all = stage.story().episodes();
        let of_cut = all.iter().position(|it| it.title == "links cut").unwrap();
        assert_eq!(
            [of_cut - 1, of_cut].map(|it| story::requests::Passage::end_of_election(all, it)),
            [of_cut - 1, of_cut + 1]
        );

        push_beside(stage, other, 19);
        let story = told(stage);
        assert!(story.starts_with("You pushed 19 on the large side:"), "seed {seed}: {story}");
        assert!(story.ends_with("19 joins the queue on three nodes."), "seed {seed}: {story}");
        assert_eq!((items(stage, old), items(stage, other)), (&[42][..], &[42, 19][..]));
        assert_eq!(next(stage, other), None);

        stage.act(repair(&stage.cluster));
        let story = told(stage);
        let (_, rest) = story.split_once("overwrites 7").unwrap_or_else(|| panic!("seed {seed}: {story}"));
        assert!(rest.contains("The new leader lacked 7. Your client resent it."), "seed {seed}: {story}");
        assert!(rest.ends_with("42, 19 and 7 are on five nodes."), "seed {seed}: {story}");
        assert_eq!(stage.live.journal.viewpoint(Instant::NEVER).tickets, []);
        assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
        check_texts(&stage.texts);
    });
}

#[test]
fn the_overwrite_is_also_told_if_the_repair_comes_before_the_second_push_is_done() {
    with_an_item(30, |stage, seed| {
        let (old, other) = cut(stage);
        push_beside(stage, old, 7);
        stage.run(Duration::from_millis(30));
        push_beside(stage, other, 19);
        stage.run_until(Duration(5 * REST.0), |stage| stage.cluster.leader_beside(other).is_some());
        stage.run(Duration::from_millis(seed));
        stage.act(repair(&stage.cluster));
        let story = told(stage);
        assert!(story.contains("overwrites 7") && story.contains("Your client resent it."), "seed {seed}: {story}");
        assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
    });
}

#[test]
fn a_push_on_the_small_side_is_done_later_even_if_the_next_click_cut_its_episode_short() {
    with_an_item(5, |stage, seed| {
        let (old, _) = cut(stage);
        told(stage);
        push_beside(stage, old, 19);
        stage.act(repair(&stage.cluster));
        let story = told(stage);
        assert!(story.contains("“push 19” is done."), "seed {seed}: {story}");
    });
}

#[test]
fn after_the_old_leader_has_stepped_down_the_story_says_why_nobody_takes_a_push() {
    with_an_item(10, |stage, seed| {
        let (old, _) = cut(stage);
        assert!(told(stage).contains(&format!("{old} leads, but its side has only 2 of 5 nodes.")));
        push_beside(stage, old, 7);
        let why =
            "You pushed 7 on the small side: “push 7” finds no leader on its side: 2 of 5 nodes cannot elect one.";
        assert_eq!(told(stage), why, "seed {seed}");
    });
}

#[test]
fn a_click_is_meant_for_a_queue_that_is_still_being_created() {
    with_an_item(1, |stage, _| {
        let coming = |stage: &Stage, beside| {
            let (journal, at) = (&stage.live.journal, Instant::NEVER);
            coming_queue(&stage.cluster, journal.queue_at(at), beside, &journal.open_calls(at))
        };
        for label in [8, 9] {
            stage.act([ToldAct::Call(format!("create_queue {label}").parse().unwrap())]);
            assert_eq!(coming(stage, NodeId(1)), Some(Label(label)));
        }
        told(stage);
        assert_eq!(coming(stage, NodeId(1)), None);

        let (old, other) = cut(stage);
        stage.beside = Some(old);
        stage.act([ToldAct::Call("create_queue 10".parse().unwrap())]);
        assert_eq!([old, other].map(|id| coming(stage, id)), [Some(Label(10)), None]);
    });
}

#[test]
fn the_retries_of_the_client_add_no_sentence_and_no_ticket() {
    with_an_item(3, |stage, _| {
        let (old, _) = cut(stage);
        told(stage);
        push_beside(stage, old, 7);
        let requests = |stage: &Stage| {
            stage.diary.events.iter().filter(|(.., event)| matches!(event, NodeEvent::Requested { .. })).count()
        };
        let (first, tries) = (told(stage), requests(stage));
        assert_eq!(told(stage), first);
        assert!(requests(stage) > tries);
        assert_eq!(stage.live.journal.viewpoint(Instant::NEVER).tickets.len(), 1);
    });
}

#[test]
fn the_caption_about_a_waiting_push_holds_on_both_sides() {
    with_an_item(8, |stage, seed| {
        let (old, other) = cut(stage);
        // The old leader still takes the push, or has stepped down.
        stage.run(Duration(seed % 2 * 2 * REST.0));
        push_beside(stage, old, 7);
        told(stage);
        stage.live.take(stage.page_now(), StoryInput::Record(Record::Place(other)));
        let story = told(stage);
        assert!(story.contains("2 of 5"), "seed {seed}: {story}");
        assert!(!story.contains("your side") && !story.contains(" here "), "seed {seed}: {story}");
    });
}

/// Reports whether a push beside a node can succeed, or fails only because of the cut.
pub(super) fn is_push_worthwhile(stage: &Stage, beside: NodeId) -> bool {
    let runs = |id: &NodeId| stage.diary.truth.present(*id).is_some_and(|state| !state.status.paused);
    let members = stage.cluster.members();
    let running = members.iter().filter(|id| runs(id)).count();
    2 * running > members.len() && stage.diary.side_of(beside).iter().any(runs)
}

#[test]
fn a_suggested_push_can_succeed_or_fails_because_of_the_cut() {
    let mut pushes = 0;
    with_an_item(60, |stage, seed| {
        let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
        cut(stage);
        while let Some(id) = dice.node(&stage.cluster, |node| node.runs() && !node.paused) {
            for beside in stage.cluster.members() {
                let own = stage.diary.side_of(beside);
                let place = match stage.story().suggestion_at_cut(&stage.cluster, beside) {
                    Some(Suggestion::Push) => beside,
                    Some(Suggestion::ChangeSides) => dice.node(&stage.cluster, |node| !own.contains(&node.id)).unwrap(),
                    _ => continue,
                };
                pushes += 1;
                assert!(is_push_worthwhile(stage, place), "seed {seed}, beside {beside}");
            }
            stage.act(
                dice.pick(&[0, 0, 1]).map(
                    |kind| {
                        if kind == 0 { ToldAct::Crash(id) } else { ToldAct::SetPaused(id, true) }
                    },
                ),
            );
            stage.run(Duration::from_millis(dice.below(600)));
        }
    });
    assert!(pushes > 0);
}

#[test]
fn no_push_is_suggested_to_a_leader_that_nobody_follows() {
    let scenario = super::golden::calm(5, raft_core::Features::default().with(raft_core::Feature::CheckQuorum, false));
    let mut stage = Stage::new(&scenario, super::stage::Sight::default());
    stage.run(REST);
    assert_eq!(stage.story().suggestion(&stage.cluster), Some(Suggestion::Push));
    let settings = netem::LinkSettings { cut: true, ..stage.link };
    // The page knows of no cut, as when all messages get lost.
    for act in stage
        .cluster
        .members()
        .into_iter()
        .flat_map(|id| super::stage::isolation(&stage.cluster, id))
        .collect::<Vec<_>>()
    {
        if let ToldAct::Link { from, to, .. } = act {
            stage.world.act(&trace::UserAction::SetLink { from, to, settings }).unwrap();
        }
    }
    stage.run(REST);
    assert_eq!(stage.story().suggestion(&stage.cluster), None);
}

/// Clicks *Push* while the client of this side is busy.
fn push_in_line(stage: &mut Stage, beside: NodeId, item: i64) {
    let [act] = push(item);
    let action = JournalAction { beside: Some(beside), ..JournalAction::new(ActionId(0), Author::Person, act) };
    let operation = action.call().unwrap().clone();
    let id = stage.live.act(stage.page_now(), action);
    stage.live.end_gesture();
    stage.diary.calls.push(Called { id, at: stage.world.now(), operation, beside: Some(beside), result: None });
}

#[test]
fn a_push_in_line_is_said_to_wait_for_the_first_of_its_side() {
    with_an_item(30, |stage, seed| {
        let mut dice = Dice(ChaCha8Rng::seed_from_u64(seed));
        let (old, other) = cut(stage);
        let mut firsts = vec![(old, 7)];
        if seed % 2 == 1 {
            stage.act([ToldAct::Crash(NodeId(other.0 % 5 + 1))]);
            firsts.push((other, 19));
        }
        for (beside, item) in firsts.clone() {
            push_beside(stage, beside, item);
            stage.run(Duration::from_millis(1 + dice.below(900)));
        }
        let mut expected = Vec::new();
        for item in 100..110 {
            let (beside, first) = dice.pick(&firsts).unwrap();
            push_in_line(stage, beside, item);
            expected.push(format!("“push {item}” waits its turn: “push {first}” has no answer yet."));
            let longest_ms = dice.pick(&[20, 600]).unwrap();
            stage.run(Duration::from_millis(1 + dice.below(longest_ms)));
        }
        stage.run(REST);
        let sentences = stage.story().episodes().iter().flat_map(|episode| &episode.sentences);
        let texts = sentences.map(|told| told.claim.to_string());
        let about_line = Vec::from_iter(texts.filter(|text| text.contains("“push 10")));
        assert_eq!(about_line, expected, "seed {seed}");
        let tickets = stage.live.journal.viewpoint(Instant::NEVER).tickets;
        assert_eq!(tickets.iter().filter(|ticket| ticket.is_in_line).count(), 10);
        assert_eq!(faults_of_form(stage.story().episodes()), [""; 0]);
        check_texts(&stage.texts);
    });
}
