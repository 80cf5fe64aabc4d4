//! Long runs are opened in small steps: with a progress, and they can be cancelled.

use page_protocol::{ExportKind, FromRecorder, Request, RunId, Shown};
use raft_core::NodeId;
use sim::file;
use test_kit::page::{Page, notices, percent, scenario, shown};
use trace::UserAction;

/// Returns a run with two nested branches as a file, and what that shows.
fn kept() -> (Vec<u8>, Shown) {
    let mut page = Page::after(6);
    for (us, node) in [(4_000_000, 1), (5_000_000, 2)] {
        page.look(us);
        page.act(UserAction::Crash(NodeId(node)));
    }
    let last = page.wants(Request::Note("here".to_owned()));
    (page.make(ExportKind::File), shown(&last).unwrap())
}

/// Returns a page after so many seconds that opens files in small steps.
fn patient(seconds: u32) -> Page {
    let mut page = Page::after(seconds);
    page.recording.work_in_steps();
    page
}

/// Works until nothing is being opened. Returns the messages and the percentages of the progress bar.
fn all(page: &mut Page) -> (Vec<FromRecorder>, Vec<u32>) {
    let (mut said, mut percents) = (Vec::new(), Vec::new());
    while page.is_busy() {
        page.work(1);
        let frame = page.frame();
        percents.extend(percent(&frame));
        said.extend(frame);
    }
    (said, percents)
}

#[test]
fn files_opened_in_steps_show_their_progress_and_the_same_run() {
    let (run, there) = kept();
    let scenario = file::write(&scenario(3, 60)).unwrap();
    for (name, bytes) in [("run.ftqr", run), ("minute.ftq", scenario)] {
        let mut at_once = Page::after(1);
        at_once.open(name, bytes.clone());
        let expected = shown(&at_once.frame()).unwrap();
        let mut page = patient(1);
        page.open(name, bytes.clone());
        assert!(shown(&page.frame()).is_none(), "nothing of it is shown yet");
        let (said, percents) = all(&mut page);
        assert!(percents.is_sorted() && percents.len() > 3, "{name}: {percents:?}");
        assert_eq!(notices(&said), Vec::<&str>::new());
        let now = shown(&said).unwrap();
        assert_eq!((now.run, now.at, now.hash), (expected.run, expected.at, expected.hash), "{name}");
        assert_eq!(percent(page.recording.panel()), None, "the progress bar is gone");
        if name == "run.ftqr" {
            assert_eq!((now.at, now.hash), (there.at, there.hash));
        }
    }
}

#[test]
fn opening_can_be_cancelled() {
    let scenario = file::write(&scenario(3, 60)).unwrap();
    let mut page = patient(1);
    page.frame();
    let before = page.panel_text();
    page.open("minute.ftq", scenario.clone());
    page.work(1);
    page.work(1);
    page.frame();
    assert!(page.panel_text().contains("Opening(Some(Progress { title: \"minute.ftq\""));
    page.wants(Request::CancelOpening);
    assert_eq!(page.panel_text(), before, "everything is as it was");
    assert!(!page.is_busy());
    page.open("other.ftq", scenario.clone());
    all(&mut page);
    assert!(page.panel_text().contains("other.ftq"));
}

/// A person can drop several files at once.
#[test]
fn files_open_one_after_the_other() {
    let (run, _) = kept();
    let scenario = file::write(&scenario(3, 60)).unwrap();
    let mut page = patient(1);
    page.open("cancelled.ftq", scenario.clone());
    page.open("minute.ftq", scenario);
    page.open("Lesson 3.ftqr", run.clone());
    page.open("Lesson 4.ftqr", run.clone());
    page.work(1);
    page.wants(Request::CancelOpening);
    let (said, _) = all(&mut page);
    assert_eq!(notices(&said), Vec::<&str>::new());
    let runs = said.iter().rev().find_map(|message| match message {
        FromRecorder::Runs(runs) => Some(runs.iter().map(|run| run.name.clone()).collect::<Vec<String>>()),
        _ => None,
    });
    let branches = ["Branch 1", "Branch 2"];
    let mut expected = vec!["Live", "minute.ftq"];
    for name in ["Lesson 3", "Lesson 4"] {
        expected.push(name);
        expected.extend(branches);
    }
    assert_eq!(runs.unwrap_or_default(), expected);
    // Only so many bytes wait.
    let large = vec![0; recorder::FILE_BYTES_MAX];
    page.open("first.ftqr", run);
    page.open("large.ftqr", large.clone());
    page.open("too much.ftqr", large);
    let refused = page.frame();
    assert!(notices(&refused)[0].contains("too much.ftqr was not opened, because first.ftqr is"));
}

/// A branch that is created while a file opens gets another number than the runs of the file.
#[test]
fn a_branch_can_be_created_while_a_file_opens() {
    let (run, there) = kept();
    let mut page = patient(2);
    page.open("run.ftqr", run.clone());
    page.work(1);
    page.look(1_000_000);
    assert_eq!(page.act(UserAction::Crash(NodeId(1))).run, RunId(1));
    let (said, _) = all(&mut page);
    let now = shown(&said).unwrap();
    assert_eq!((now.run, now.at, now.hash), (RunId(4), there.at, there.hash));
    assert_eq!(notices(&said), Vec::<&str>::new());
    // Each branch continues from its own parent.
    let mut down = |run| -> Vec<u8> {
        let shown = shown(&page.wants(Request::Show(RunId(run)))).unwrap();
        let down = shown.nodes.iter().filter(|node| !node.runs);
        down.map(|node| node.id.0).collect()
    };
    assert_eq!([4, 3, 2].map(&mut down), [vec![1, 2], vec![1], vec![]]);
    assert_eq!(shown(&page.wants(Request::Show(RunId(1)))).unwrap().name, "Branch 1");
}

/// An error is reported, however late it is found.
#[test]
fn a_damaged_file_changes_nothing() {
    let (mut run, _) = kept();
    *run.last_mut().unwrap() ^= 1;
    let mut page = patient(1);
    page.open("run.ftqr", run.clone());
    let mut said = page.frame();
    said.extend(all(&mut page).0);
    assert!(notices(&said)[0].contains("run.ftqr cannot be opened"), "{said:?}");
    assert_eq!(shown(&said), None);
}
