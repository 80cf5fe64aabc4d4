//! Instants that a person selects before the recorder has reached them.

use std::collections::VecDeque;
use std::iter;

use node::record::Step;
use page_protocol::{Answer, ExportKind, FromRecorder, Question, Request, RunId, Seen, ToRecorder};
use raft_core::{Instant, NodeId};
use test_kit::page::{Page, answers, posted, posted_in, scenario, shown};
use test_kit::runs::members;
use trace::UserAction;
use trace::tape::{NodeSegment, TapeSegment};

/// The selected instant.
const AT: Instant = Instant(4_500_000);
/// The instant that is shown before it, in microseconds.
const BEFORE: u64 = 4_000_000;

/// Records and replays the posted inputs up to an instant.
fn comes_to(page: &mut Page, posted: &mut VecDeque<NodeSegment>, until: Instant) {
    let is_later = |posted: &NodeSegment| match &posted.segment {
        TapeSegment::Began { at, .. } | TapeSegment::Ended { at } | TapeSegment::Down { at, .. } => *at > until,
        TapeSegment::Steps(steps) => steps.iter().filter_map(Step::at).any(|at| at > until),
    };
    let come = iter::from_fn(|| posted.pop_front_if(|next| !is_later(next)));
    page.post(come);
}

/// Selects the instant as a script does, and requests a link to it.
fn looks_and_links(page: &mut Page) -> Vec<FromRecorder> {
    page.receive(ToRecorder::Ask { number: 0, question: Question::Look(Some(AT)) });
    page.wants(Request::Export(ExportKind::Link))
}

/// Returns the link, if it was created.
fn link(said: &[FromRecorder]) -> Option<&str> {
    said.iter().find_map(|message| match message {
        FromRecorder::Link(base64) => Some(base64.as_str()),
        _ => None,
    })
}

/// The page shows and shares exactly the selected instant, even if the recorder has to wait for its inputs.
#[test]
fn the_shown_and_shared_instant_is_the_selected_one() {
    let mut whole = Page::after(6);
    // The list of changes refers to this instant.
    whole.look(BEFORE);
    let expected = whole.look(AT.0);

    let (mut page, mut posted) = (Page::new(3, 6), posted(3, 6).into());
    comes_to(&mut page, &mut posted, Instant(4_200_000));
    page.look(BEFORE);
    let said = looks_and_links(&mut page);
    assert!(shown(&said).unwrap().at < AT, "the recorder has not reached it");
    assert!(answers(&said).is_empty() && link(&said).is_none(), "{said:?}");
    comes_to(&mut page, &mut posted, Instant::NEVER);
    let said = page.frame_at(2.0);
    let found = shown(&said).unwrap();
    assert_eq!((found.at, found.hash), (expected.at, expected.hash));
    assert_eq!(found.nodes, expected.nodes, "with what has changed since the instant before");
    assert_eq!(answers(&said).len(), 1);

    let mut other = Page::new(3, 6);
    other.open_link(link(&said).expect("the link is made now"));
    let opened = shown(&other.frame()).unwrap();
    assert_eq!((opened.at, opened.hash), (expected.at, expected.hash));
}

/// The recorder can learn of messages in flight at the start of a branch after it created the branch. They belong neither to the branch nor to a
/// link of it.
#[test]
fn a_link_reopens_a_branch_that_started_just_now() {
    let come_to = 4_200_000;
    let mut far = scenario(3, 6);
    far.settings.delay_us = 30_000;
    let far = posted_in(&far, 6);
    for before_us in (0..20_000).step_by(sweep::size(5_000, 1_000)) {
        let (mut page, mut posted) = (Page::new(3, 6), far.clone().into());
        comes_to(&mut page, &mut posted, Instant(come_to));
        page.look(come_to - before_us);
        page.receive(ToRecorder::Act(UserAction::Crash(NodeId(1))));
        comes_to(&mut page, &mut posted, Instant::NEVER);
        // If the instant was incomplete, the action waited for it.
        let said = [page.frame_at(2.0), page.frame_at(3.0)].concat();
        let branch = shown(&said).expect("a branch is shown");
        assert_eq!(branch.run, RunId(1), "{before_us} µs before");
        let end = page.look(branch.end.0);

        let mut other = Page::new(3, 6);
        other.open_link(link(&page.wants(Request::Export(ExportKind::Link))).expect("a link"));
        let opened = shown(&other.frame()).unwrap();
        assert_eq!((opened.at, opened.hash), (end.at, end.hash), "{before_us} µs before");
    }
}

/// While time stands still, no more inputs arrive. After a moment, the known part counts as the whole instant.
#[test]
fn an_incomplete_instant_counts_as_complete_after_a_moment() {
    let (mut page, mut posted) = (Page::new(3, 6), posted(3, 6).into());
    comes_to(&mut page, &mut posted, Instant(4_200_000));
    assert!(answers(&looks_and_links(&mut page)).is_empty());
    let said = page.frame_at(5_000.0);
    assert!(shown(&said).is_some());
    assert!(answers(&said).len() == 1 && link(&said).is_some(), "{said:?}");
    // Later inputs do not change it any more.
    comes_to(&mut page, &mut posted, Instant::NEVER);
    page.judge();
    assert_eq!(shown(&page.frame_at(5_001.0)), None);
}

/// The instant at which a node crashes in [`with_silent_node`].
const CRASH: Instant = Instant(2_000_000);

/// Returns a page with the inputs of a run in which Node 1 crashed, and the message about this crash, which the recorder has not received.
fn with_silent_node() -> (Page, ToRecorder) {
    let scenario = scenario(3, 6);
    let mut world = sim::World::new(&scenario).unwrap();
    world.record_inputs();
    world.run_until(CRASH, |_| false).unwrap();
    world.act(&UserAction::Crash(NodeId(1))).unwrap();
    world.run_until(Instant(5_000_000), |_| false).unwrap();
    let is_input = |posted: &NodeSegment| matches!(posted.segment, TapeSegment::Began { .. } | TapeSegment::Steps(_));
    let (inputs, ends): (Vec<_>, Vec<_>) = world.take_segments().into_iter().partition(is_input);
    let mut page = Page::new(3, 6);
    page.post(inputs);
    let NodeSegment { node, boot, .. } = ends[0];
    (page, ToRecorder::Ended { node, boot, at: CRASH })
}

/// The host passes on a crash only after the last inputs of the node. In a busy browser, that takes seconds.
#[test]
fn a_branch_waits_for_an_announced_crash() {
    let (mut page, ended) = with_silent_node();
    let ToRecorder::Ended { node, boot, at } = ended else { unreachable!() };
    page.recording.ends_soon(node, boot, at);
    page.look(AT.0);
    page.receive(ToRecorder::Act(UserAction::Crash(NodeId(2))));
    page.frame_at(5_000.0);
    page.receive(ended);
    page.post([]);
    page.frame_at(5_001.0);
    let branch = page.look_in(1, AT.0 + 1);
    assert_eq!(branch.run, RunId(1));
    assert_eq!(branch.nodes.iter().map(|node| node.runs).collect::<Vec<_>>(), [false, false, true]);
}

#[test]
fn a_link_reopens_a_branch_whose_past_has_changed() {
    let (mut page, ended) = with_silent_node();
    page.look(AT.0);
    page.act(UserAction::Crash(NodeId(2)));
    page.receive(ended);
    page.post([]);
    let sent = page.look(AT.0 + 1_000_000);
    let mut other = Page::new(3, 6);
    other.open_link(&page.make_text(ExportKind::Link));
    let opened = shown(&other.frame()).unwrap();
    assert_eq!((opened.at, opened.hash), (sent.at, sent.hash));
}

/// Asks about the present as the page does, which has heard of all these segments. Returns the recorder's messages.
fn asks(page: &mut Page, heard: &[NodeSegment], question: &str) -> Vec<FromRecorder> {
    let count = |id| heard.iter().filter(|it| it.node == id).count() as u32;
    let segments = members(3).into_iter().map(|id| (id, heard[0].boot, count(id)));
    page.receive(ToRecorder::Seen(Seen { at: Some(Instant(6_000_000)), segments: segments.collect() }));
    let question = Question::Why(question.to_owned(), true);
    page.receive(ToRecorder::Ask { number: 0, question });
    page.frame()
}

/// The page is ahead of the recorder, because inputs are on their way or not replayed yet.
#[test]
fn a_question_about_the_present_is_answered_for_what_the_page_has_seen() {
    let (all, question) = (posted(3, 6), "commit index of node 2");
    let expected = answers(&asks(&mut Page::after(6), &all, question));
    assert_eq!(expected.len(), 1);

    let (mut page, mut posted) = (Page::new(3, 6), all.clone().into());
    comes_to(&mut page, &mut posted, AT);
    assert_eq!(answers(&asks(&mut page, &all, question)), []);
    for NodeSegment { node, boot, segment } in posted {
        page.recording.add_segment(node, boot, segment);
    }
    assert_eq!(answers(&page.frame_at(2.0)), [], "they are not replayed yet");
    page.post([]);
    assert_eq!(answers(&page.recording.take_out()), expected);
}

#[test]
fn a_question_is_answered_after_a_moment_if_inputs_do_not_come() {
    let all = posted(3, 6);
    let (mut page, mut posted) = (Page::new(3, 6), all.clone().into());
    comes_to(&mut page, &mut posted, AT);
    assert_eq!(answers(&asks(&mut page, &all, "term of node 2")), []);
    assert_eq!(answers(&page.frame_at(5_000.0)).len(), 1);
}

#[test]
fn a_question_waits_for_an_announced_crash() {
    let (mut page, ended) = with_silent_node();
    let ToRecorder::Ended { node, boot, at } = ended else { unreachable!() };
    page.recording.ends_soon(node, boot, at);
    let question = Question::Why("role of node 1".to_owned(), true);
    page.receive(ToRecorder::Ask { number: 0, question });
    assert_eq!(answers(&[page.frame(), page.frame_at(5_000.0)].concat()), []);
    page.receive(ended);
    page.post([]);
    let Answer::Json(json) = answers(&page.frame_at(5_001.0)).remove(0).1 else { panic!("the question has an answer") };
    assert!(String::from_utf8_lossy(&json).contains("Why does Node 1 not run?"));
}
