//! Exports of a long run are created in small steps: they have a progress, can be cancelled, and have the same content as without steps.

use node::codec;
use page_protocol::{Answer, ExportKind, FromRecorder, Question, Request, ToRecorder};
use raft_core::{Instant, NodeId};
use recorder::FilePart;
use test_kit::page::{Page, answers, made, percent, posted, refusal};
use trace::UserAction;

const TRACE: ToRecorder = ToRecorder::Ask { number: 0, question: Question::Trace };

/// Returns all requests that take long.
fn long() -> impl Iterator<Item = ToRecorder> {
    let products = [
        ExportKind::JsonLines,
        ExportKind::Shiviz,
        ExportKind::Chrome,
        ExportKind::History,
        ExportKind::File,
        ExportKind::Link,
    ];
    let activity = ToRecorder::Do(Request::SaveActivity(NodeId(1)));
    products.map(exports).into_iter().chain([TRACE, activity])
}

fn exports(product: ExportKind) -> ToRecorder {
    ToRecorder::Do(Request::Export(product))
}

/// Returns a page that shows an instant of a one-minute run, or of a branch of a branch of it.
fn a_minute(branches: bool) -> Page {
    let mut page = Page::after(60);
    page.look(40_000_000);
    if branches {
        page.act(UserAction::Crash(NodeId(1)));
        page.look(41_000_000);
        page.act(UserAction::Crash(NodeId(2)));
    }
    page
}

/// Works until all exports are done. Returns the messages, the parts of files and the percentages of the progress bar.
fn all(page: &mut Page) -> (Vec<FromRecorder>, Vec<FilePart>, Vec<u32>) {
    let (mut said, mut parts) = (page.frame(), page.files.take_parts());
    let mut percents: Vec<u32> = percent(&said).into_iter().collect();
    while page.is_busy() {
        page.work(1);
        let frame = page.frame();
        percents.extend(percent(&frame));
        said.extend(frame);
        parts.extend(page.files.take_parts());
    }
    (said, parts, percents)
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn exports_in_steps_show_their_progress_and_have_the_same_content() {
    for branches in [false, true] {
        let (mut at_once, mut page) = (a_minute(branches), a_minute(branches));
        page.recording.work_in_steps();
        for what in long() {
            let expected = at_once.made_by(what.clone());
            page.receive(what.clone());
            let (said, parts, percents) = all(&mut page);
            assert!(made(&said, &parts) == Some(expected), "{what:?}, branches: {branches}: the content differs");
            assert!(percents.len() > 3, "{what:?}, branches: {branches}: {percents:?}");
            // A link can need several tries. The progress never goes back in between.
            assert!(percents.is_sorted() && *percents.last().unwrap() <= 100, "{what:?}: {percents:?}");
            assert_eq!(percent(page.recording.panel()), None, "{what:?}: the progress bar is gone");
        }
    }
}

/// The live run continues during an export, which contains only what was there at the request.
#[test]
fn an_export_ends_where_the_run_was_at_the_request() {
    let posted = posted(3, 70);
    let (minute, later) = posted.split_at(posted.len() * 6 / 7);
    let mut page = Page::new(3, 70);
    page.post(minute.iter().cloned());
    page.recording.work_in_steps();
    page.receive(exports(ExportKind::JsonLines));
    let before = page.ask(Question::Timings);
    for posted in later.iter().cloned() {
        page.recording.add_segment(posted.node, posted.boot, posted.segment);
    }
    page.work(1 << 20);
    assert!(page.is_busy(), "the export is still in progress");
    let after = page.ask(Question::Timings);
    assert_ne!(after, before, "the recorder continues to record the nodes");
    let (said, parts, _) = all(&mut page);
    let made = String::from_utf8(made(&said, &parts).unwrap()).unwrap();
    let at = |line: &str| line.split(['{', ':', ',']).nth(2)?.parse().ok();
    let times: Vec<u64> = made.lines().filter_map(at).collect();
    assert!(times.is_sorted());
    let last = *times.last().unwrap();
    assert!((59_000_000..=60_000_000).contains(&last), "{last}");
}

#[test]
fn an_export_can_be_cancelled() {
    let mut page = a_minute(false);
    page.recording.work_in_steps();
    for what in long() {
        page.receive(what.clone());
        assert!(page.is_busy(), "{what:?}");
        page.wants(Request::Export(ExportKind::History));
        assert!(page.panel_text().contains("Exporting(Some("));
        page.work(1);
        let refused = refusal(&page.wants(Request::CancelExport));
        let is_trace = refused.is_some_and(|why| why.starts_with("the trace was cancelled"));
        assert_eq!(is_trace, what == TRACE, "{what:?}");
        // The next export is created, and contains nothing of the cancelled one.
        let (_, parts, _) = all(&mut page);
        let is_cancelled = |part: &FilePart| *part == FilePart::Nothing;
        let position = parts.iter().position(is_cancelled).map_or(0, |position| position + 1);
        assert!(parts[..position].iter().all(|part| !matches!(part, FilePart::End { .. })), "{what:?}");
        let history = String::from_utf8(made(&[], &parts[position..]).unwrap()).unwrap();
        assert!(history.is_empty() || history.starts_with("{:index 0"), "{what:?}");
        assert_eq!(percent(page.recording.panel()), None, "{what:?}");
    }
}

#[test]
fn the_file_for_a_saved_page_is_that_of_save_run_and_is_not_downloaded() {
    const RUN_FILE: ToRecorder = ToRecorder::Ask { number: 7, question: Question::RunFile };
    for branches in [false, true] {
        let mut page = a_minute(branches);
        let expected = Answer::Bytes(codec::encode(&(Instant(0), page.make(ExportKind::File))));
        page.recording.work_in_steps();
        page.receive(RUN_FILE);
        let (said, parts, _) = all(&mut page);
        assert!(answers(&said) == [(7, expected)] && parts.is_empty(), "branches: {branches}");

        page.receive(RUN_FILE);
        let refused = refusal(&page.wants(Request::CancelExport));
        assert!(refused.is_some_and(|why| why.contains("was cancelled")));
    }
}

#[test]
fn the_queue_of_exports_is_limited() {
    let mut page = a_minute(false);
    page.recording.work_in_steps();
    let refused = (0..20).filter(|_| {
        page.receive(TRACE);
        refusal(&page.recording.take_out()).is_some_and(|why| why.contains("exports are already waiting"))
    });
    assert_eq!(refused.count(), 4);
    for _ in 0..16 {
        page.wants(Request::CancelExport);
    }
    assert!(!page.is_busy());
}
