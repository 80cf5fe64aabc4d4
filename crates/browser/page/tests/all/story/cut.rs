//! Calls on the two sides of a cut.

use ftqueue::Label;
use node::protocol::NodeEvent;
use page::state::stage::queue_items::coming_queue;
use raft_core::{Duration, Instant, NodeId};
use story::{Act, Suggestion};

use super::reading::{last_action, push, with_an_item};
use super::slow_motion::REST;
use super::stage::{Stage, repair, split};
use super::{check_texts, faults_of_form};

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
        assert!(
            story.ends_with("on your side, 2 of 5 is no majority."),
            "seed {seed}: {story}"
        );
        assert_eq!(next(stage, old), Some(Suggestion::ChangeSides));
        let all = stage.story().episodes();
        let of_cut = all.iter().position(|it| it.title == "links cut").unwrap();
        assert_eq!(
            [of_cut - 1, of_cut].map(|it| story::requests::Passage::end_of_election(all, it)),
            [of_cut - 1, of_cut + 1]
        );

        push_beside(stage, other, 19);
        let story = told(stage);
        assert!(
            story.starts_with("You pushed 19 on the large side:"),
            "seed {seed}: {story}"
        );
        assert!(
            story.ends_with("19 joins the queue on three nodes."),
            "seed {seed}: {story}"
        );
        assert_eq!((items(stage, old), items(stage, other)), (&[42][..], &[42, 19][..]));
        assert_eq!(next(stage, other), None);

        stage.act(repair(&stage.cluster));
        let story = told(stage);
        let (_, rest) = story
            .split_once("overwrites 7")
            .unwrap_or_else(|| panic!("seed {seed}: {story}"));
        assert!(
            rest.contains("The new leader lacked 7. Your client resent it."),
            "seed {seed}: {story}"
        );
        assert!(
            rest.ends_with("42, 19 and 7 are on five nodes."),
            "seed {seed}: {story}"
        );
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
        stage.run_until(Duration(5 * REST.0), |stage| {
            stage.cluster.leader_beside(other).is_some()
        });
        stage.run(Duration::from_millis(seed));
        stage.act(repair(&stage.cluster));
        let story = told(stage);
        assert!(
            story.contains("overwrites 7") && story.contains("Your client resent it."),
            "seed {seed}: {story}"
        );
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
        let why = "You pushed 7 on the small side: No leader here takes “push 7”: 2 of 5 nodes cannot elect one.";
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
            stage.act([Act::Call(format!("create_queue {label}").parse().unwrap())]);
            assert_eq!(coming(stage, NodeId(1)), Some(Label(label)));
        }
        told(stage);
        assert_eq!(coming(stage, NodeId(1)), None);

        let (old, other) = cut(stage);
        stage.beside = Some(old);
        stage.act([Act::Call("create_queue 10".parse().unwrap())]);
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
            stage
                .diary
                .events
                .iter()
                .filter(|(.., event)| matches!(event, NodeEvent::Requested { .. }))
                .count()
        };
        let (first, tries) = (told(stage), requests(stage));
        assert_eq!(told(stage), first);
        assert!(requests(stage) > tries);
        assert_eq!(stage.live.journal.viewpoint(Instant::NEVER).tickets.len(), 1);
    });
}
