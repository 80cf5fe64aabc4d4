//! The recorder answers every question once, or says why it cannot.

use std::assert_matches;

use node::protocol::Recorded;
use page_protocol::{Answer, ConfirmableAction, Question, Request, ToRecorder};
use raft_core::{Instant, NodeId};
use serde_json::Value;
use test_kit::page::{Page, answers, posted, refusal};
use trace::tape::TapeSegment;

fn check(page: &mut Page, node: u8, boot: u32, steps: u64, number: u32) {
    let recorded = Recorded { boot, steps, fingerprint: 0 };
    let node = NodeId(node);
    page.receive(ToRecorder::Ask { number, question: Question::Check { node, recorded } });
    page.work(1 << 16);
}

/// Of two questions, the second can be answered first.
#[test]
fn each_answer_has_the_number_of_its_question() {
    let posted = posted(3, 2);
    let mut page = Page::new(3, 2);
    let (sooner, later) = posted.split_at(posted.len() / 2);
    page.post(sooner.iter().cloned());
    let of_first = posted.iter().filter(|posted| posted.node == NodeId(1));
    let steps = of_first.map(|posted| match &posted.segment {
        TapeSegment::Steps(steps) => steps.len() as u64,
        _ => 0,
    });
    let steps: u64 = steps.sum();
    let boot = |node: u8| posted.iter().find(|posted| posted.node == NodeId(node)).unwrap().boot;
    check(&mut page, 1, boot(1), steps, 7);
    check(&mut page, 2, boot(2), 1, 8);
    assert_matches!(answers(&page.frame())[..], [(8, Answer::Json(_))]);
    page.post(later.iter().cloned());
    let answers = answers(&page.frame());
    let [(7, Answer::Json(json))] = &answers[..] else { panic!("{answers:?}") };
    assert_eq!(serde_json::from_slice::<Value>(json).unwrap()["steps"], steps);
}

/// The last inputs of a terminated Worker never arrive.
#[test]
fn a_question_about_inputs_that_never_arrive_is_refused() {
    let mut page = Page::after(2);
    check(&mut page, 1, 99, 1, 5);
    assert_eq!(answers(&page.frame_at(1_000.0)), []);
    assert_eq!(answers(&page.frame_at(30_000.0)), []);
    assert!(refusal(&page.frame_at(31_000.0)).unwrap().contains("did not receive all inputs"));
}

/// No more inputs arrive for an undone history.
#[test]
fn a_rollback_refuses_open_questions_at_once() {
    let mut page = Page::after(2);
    page.recording.set_directory(None);
    check(&mut page, 1, 99, 1, 5);
    page.look(1_000_000);
    page.wants(Request::Confirm(ConfirmableAction::GoLive));
    page.receive(ToRecorder::Stopped { boots: Vec::new() });
    assert!(refusal(&page.frame()).unwrap().contains("was rolled back"));
}

#[test]
fn every_question_is_answered_once() {
    let mut page = Page::after(2);
    let others = [Question::Trace, Question::Settled, Question::Timings];
    for (number, question) in (1..).zip(others) {
        page.receive(ToRecorder::Ask { number, question });
        let answers = answers(&page.frame());
        assert!(matches!(answers[..], [(answered, _)] if answered == number), "{answers:?}");
    }
    for (number, at) in (1..).zip([None, Some(Instant(1_000_000)), Some(Instant(0))]) {
        let question = Question::Look(at);
        page.receive(ToRecorder::Ask { number, question });
    }
    let mut answered: Vec<u32> = answers(&page.frame()).iter().map(|(number, _)| *number).collect();
    answered.sort_unstable();
    assert_eq!(answered, [1, 2, 3], "each look has its answer");
}
