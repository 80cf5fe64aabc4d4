//! Runs for logs that a person has typed.

use node::codec;
use node::protocol::MessageAction;
use page_protocol::{
    Answer, ExportKind, FromRecorder, LogCell, LogsReport, LogsRun, Question, Request, Shown, ToRecorder,
};
use raft_core::Role;
use set_up::messages::{JudgeLogs, RunLogs};
use test_kit::page::{Page, answers, catalogue, notices, refusal, shown};
use test_kit::part;
use translation::Translator;

const FIGURE_7: &str = "1 1 1 4 4 5 5 6 6 6 down; 1 1 1 4 4 5 5 6 6; 1 1 1 4; 1 1 1 4 4 5 5 6 6 6 6
    1 1 1 4 4 5 5 6 6 6 7 7; 1 1 1 4 4 4 4; 1 1 1 2 2 2 3 3 3 3 3";
const FIGURE_8: &str = "1 2 4; 1 2; 1 2; 1; 1 3";

fn ask(page: &mut Page, question: Question) -> Vec<FromRecorder> {
    page.receive(ToRecorder::Ask { number: 0, question });
    page.frame()
}

fn run(page: &mut Page, text: &str, wanted: LogsRun) -> Shown {
    let said = ask(page, Question::from(&RunLogs(text.to_owned(), wanted)));
    assert_eq!(refusal(&said), None);
    shown(&said).unwrap()
}

/// Checks that the shown run is judged safe, and that its link shows the same state.
fn assert_safe_and_linked(page: &mut Page, hash: u64) {
    let verdict = part!(page, Verdict);
    assert_eq!((verdict.violation, verdict.wrong_step, verdict.unjudged), (None, None, None));
    assert_eq!(verdict.calls_unjudged, None);
    assert!(!page.make_text(ExportKind::Svg).contains("not judged"));
    let mut reader = Page::new(3, 0);
    reader.open_link(&page.make_text(ExportKind::Link));
    let said = reader.frame();
    assert_eq!((notices(&said), shown(&said).unwrap().hash), (Vec::new(), hash));
}

#[test]
fn in_a_run_from_figure_7_exactly_a_c_and_d_win_if_they_stand_first() {
    let mut page = Page::after(1);
    for (row, wins) in (1..).zip([true, false, true, true, false, false]) {
        let start = run(&mut page, FIGURE_7, LogsRun::Start(Some(row)));
        assert_eq!(start.at.0, 0);
        let later = page.look(100_000);
        assert_eq!(later.nodes[row].status.as_ref().unwrap().role == Role::Leader, wins, "row {row}");
        assert!(!later.nodes[0].runs);
        let hash = page.look(2_000_000).hash;
        assert_safe_and_linked(&mut page, hash);
    }
}

#[test]
fn the_runs_for_figure_8_are_safe_and_have_links() {
    let mut page = Page::after(1);
    let overwrite = |index| LogsRun::Overwrite(LogCell { row: 1, index });
    let commit = |row, index| LogsRun::Commit(LogCell { row, index });
    for wanted in [LogsRun::History, overwrite(2), commit(1, 2), LogsRun::Start(None)] {
        let hash = run(&mut page, FIGURE_8, wanted).hash;
        assert_safe_and_linked(&mut page, hash);
    }
    for (text, wanted, why) in [
        (FIGURE_8, overwrite(1), "No run overwrites"),
        (FIGURE_8, overwrite(9), "No run overwrites"),
        (FIGURE_7, commit(6, 4), "No run commits"),
        ("2 1", LogsRun::Start(None), "never fall"),
    ] {
        let said = ask(&mut page, Question::from(&RunLogs(text.to_owned(), wanted)));
        assert!(refusal(&said).unwrap().contains(why), "{said:?}");
    }
}

#[test]
fn the_way_to_the_logs_ends_with_what_was_typed_also_in_a_link() {
    let mut page = Page::after(1);
    let text = "1 1 term 3 vote 1 commit 2; 1 1 term 3 vote 2 commit 1; 1 term 3 vote none crashed";
    let end = run(&mut page, text, LogsRun::History).end;
    let last = page.look(end.0);
    let nodes = last.nodes.iter().map(|node| {
        let status = node.status.as_ref().unwrap();
        (node.runs, status.term.0, status.voted_for.map(|id| id.0), status.commit_index.0)
    });
    assert_eq!(nodes.collect::<Vec<_>>(), [(true, 3, Some(1), 2), (true, 3, Some(2), 1), (false, 3, None, 0)]);
    assert_safe_and_linked(&mut page, last.hash);
}

#[test]
fn the_way_to_the_logs_shows_its_messages_in_flight_and_refuses_to_change_them() {
    let mut page = Page::after(1);
    let id = run(&mut page, FIGURE_8, LogsRun::History).run;
    let in_flight = (5_000..100_000).step_by(10_000).find_map(|us| {
        let mut nodes = page.look(us).nodes.into_iter();
        nodes.find_map(|node| Some((node.id, *node.arriving.first()?)))
    });
    let (to, arriving) = in_flight.expect("a request for a vote is on its way");
    page.wants(Request::Grab(to, arriving.message));
    let said = page.wants(Request::AlterMessage(MessageAction::Drop));
    assert!(notices(&said).concat().contains("follows a script"), "{said:?}");
    assert_eq!(page.look(arriving.arrives.0).run, id);
}

#[test]
fn every_sentence_about_logs_is_translated() {
    let mut page = Page::after(1);
    let translator = Translator::new(catalogue());
    for text in [
        FIGURE_7,
        "1 1; 1 term 2 vote 3; 1 term 5",
        "2 1",
        "1 1 3; 1 2 3",
        "1 1 3; 1 3",
        "1 2; 1 3; 1 4",
        "1; 2",
        "2 term 1",
        "1 commit 2",
        "2; term 1",
        "1 2 commit 2; 1 2; 1 3",
        "1; 2; 3; 4; 5; 6; 7; 8",
        "1 2 term 2 vote 1; 1 term 2 vote 2; 1 term 2 vote 2",
        "1 2 term 2 commit 1; 1 term 2; 1 term 1",
        "1 term 2 vote 2; 1 term 1; 1",
        "1 term 2 vote none; 1 term 1",
        "1 1 term 2 vote 2; 1 term 2; 1 term 1",
        "1 2 vote 1; 1 1 term 2; 1 term 1",
        "1 2 4; 1 2 4; 1 2 term 3 commit 2; 1 2 4; 1 3",
        "1 term 2 vote 1 commit 1; 1 term 2 vote 2 commit 1",
        "",
        "1 x",
        "1 - 1",
        "1 term",
        "1 vote x",
        "a; a",
    ] {
        let sentences = match answers(&ask(&mut page, Question::from(&JudgeLogs(text.to_owned())))).remove(0).1 {
            Answer::Bytes(bytes) => {
                let report: LogsReport = codec::decode(&bytes).unwrap();
                let ballots = report.candidates.into_iter().flat_map(|candidate| candidate.ballots);
                ballots.map(|(_, why)| why).chain(report.notes).chain([report.why]).collect()
            }
            Answer::Refused(why) => vec![why],
            other => panic!("{other:?}"),
        };
        for sentence in sentences {
            assert!(translator.translate(&sentence).is_complete, "{sentence}");
        }
    }
}
