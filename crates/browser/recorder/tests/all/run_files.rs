//! Runs that are saved on one page and opened on another.

use page_protocol::{COLOURS, ExportKind, FromRecorder, Gesture, Request, ToRecorder};
use raft_core::{Instant, NodeId};
use recorder::{BUILD, ReplayedRun};
use test_kit::page::{Page, notices, posted, shown};
use trace::UserAction;

/// Returns a page after three seconds of so many nodes.
fn page_of(nodes: u8) -> Page {
    let mut page = Page::new(nodes, 3);
    page.post(posted(nodes, 3));
    page
}

/// The page can have fewer or more nodes than the run.
#[test]
fn a_run_of_any_number_of_nodes_is_shown_whole_on_any_page() {
    for (run, nodes) in [(3, 5), (7, 3), (1, 9), (9, 1)] {
        let mut page = page_of(nodes);
        page.open("run.ftqr", page_of(run).make(ExportKind::File));
        let said = page.frame();
        assert_eq!(shown(&said).unwrap().nodes.len(), usize::from(run));
        assert_eq!(notices(&said), Vec::<&str>::new());
        let lanes = page.recording.panel().iter().find_map(|part| match part {
            FromRecorder::TimelineView(view) => Some(view.members.len()),
            _ => None,
        });
        assert_eq!(lanes, Some(usize::from(run)), "lanes, and timers that may be fired");
    }
}

/// A person can export the test before or after saving the file, while the run continues.
#[test]
fn the_exported_test_passes_whenever_it_is_exported() {
    let posted = posted(3, 3);
    let (sooner, later) = posted.split_at(posted.len() / 2);
    let mut page = Page::new(3, 3);
    page.post(sooner.iter().cloned());
    let before = page.make_text(ExportKind::Test);
    let file = page.make(ExportKind::File);
    page.post(later.iter().cloned());
    let after = page.make_text(ExportKind::Test);
    let files = [file, page.make(ExportKind::File)];
    assert_ne!(files[0], files[1], "the run has continued");
    // The test depends only on its file.
    assert_eq!(before, after);
    assert!(after.starts_with("//!") && after.contains("include_bytes!(\"ftqueue-live.ftqr\")"), "{after}");
    assert!(after.contains("assert_eq!(run.hash(), run.kept_hash()"), "{after}");
    for file in files {
        let run = ReplayedRun::of(&file).unwrap();
        assert_eq!(run.hash(), run.kept_hash());
        assert_eq!(run.hash_at(run.at_us()), run.hash());
        assert_ne!(run.hash(), run.hash_at(run.at_us() / 2), "a hash tells instants apart");
    }
}

/// Changes a file as if `build` had saved it with another state.
fn falsified(file: &[u8], build: &str) -> Vec<u8> {
    let hash = ReplayedRun::of(file).unwrap().kept_hash();
    let [is, other] = [hash, hash ^ 1].map(|hash| postcard::to_vec(&hash).unwrap());
    let mut body = recorder::body_of(file).unwrap();
    let position = body.windows(is.len()).position(|some| some == is).unwrap();
    body[position..position + is.len()].copy_from_slice(&other);
    let file = recorder::with_head(&body);
    let packed = &file[6 + BUILD.len()..];
    [&file[..5], &[build.len() as u8], build.as_bytes(), packed].concat()
}

/// The page shows a run that it cannot rebuild exactly, with a notice that says so. A run of `ftq cluster` does not name its build.
#[test]
fn a_notice_says_that_another_state_was_rebuilt_than_the_saved_one() {
    let file = page_of(3).make(ExportKind::File);
    let own = if BUILD == "unknown" { "does not say which build" } else { "this very build" };
    for (build, says) in [("c0ffee", "comes from build c0ffee"), ("unknown", "does not say which build"), (BUILD, own)]
    {
        let mut reader = page_of(5);
        reader.open("run.ftqr", falsified(&file, build));
        let said = reader.frame();
        let [notice] = notices(&said)[..] else { panic!("{said:?}") };
        assert!(notice.contains(says) && notice.contains("what you see can differ from what was saved"), "{notice}");
        assert!(shown(&said).is_some(), "it is shown all the same");
    }
}

#[test]
fn a_link_that_went_through_a_chat_opens_on_what_was_sent() {
    let mut page = page_of(3);
    let hash = page.look(2_000_000).hash;
    let link = page.make_text(ExportKind::Link);
    assert!(link.ends_with(|letter: char| letter.is_ascii_alphanumeric()));
    let (half, rest) = link.split_at(link.len() / 2);
    for sent in [format!("{half}\n{rest}).”"), link.replace('-', "%2D").replace('_', "%5F") + "."] {
        let mut reader = page_of(5);
        reader.open_link(&sent);
        let said = reader.frame();
        assert_eq!(notices(&said), Vec::<&str>::new());
        assert_eq!(shown(&said).unwrap().hash, hash);
    }
    let mut reader = page_of(5);
    for (link, why) in
        [(&link[..link.len() - 40], "its end is missing"), (&"A".repeat(200_000), "longer than any link")]
    {
        reader.open_link(link);
        let said = reader.frame();
        assert!(notices(&said)[0].contains(why), "{said:?}");
        assert_eq!(shown(&said), None, "the present is shown as before");
    }
}

/// Also before the timeline was painted on the page.
#[test]
fn pictures_of_the_present_the_past_and_a_branch_have_a_background() {
    let mut page = page_of(3);
    let mut colours = vec!["#123456".to_owned(); COLOURS.len()];
    colours[0] = "#0d1117".to_owned();
    page.receive(ToRecorder::Timeline(Gesture::Colours(colours)));
    let (width, height, _) = page.recording.picture_size();
    let background = format!(
        "<rect x=\"0.0\" y=\"0.0\" width=\"{width:.1}\" height=\"{height:.1}\" fill=\"#0d1117\" fill-opacity=\"1\"/>"
    );
    let picture = |page: &mut Page| {
        let svg = page.make_text(ExportKind::Svg);
        assert!(svg.starts_with("<svg"), "{svg:.400}");
        assert_eq!(svg.lines().nth(1), Some(background.as_str()), "the background comes first");
        // The host paints a PNG with the same function. It gets each request once.
        page.receive(ToRecorder::Do(Request::Export(ExportKind::Png)));
        assert!(page.files.take_wanted_png().is_some() && page.files.take_wanted_png().is_none());
        svg
    };
    let present = picture(&mut page);
    page.look(2_000_000);
    let past = picture(&mut page);
    page.act(UserAction::Crash(NodeId(2)));
    let branch = picture(&mut page);
    assert!(!past.contains(">2.000 s<"), "the playhead has no flag");
    for picture in [present, past.clone()] {
        assert_eq!(picture.matches("fill=\"#0d1117\" fill-opacity=\"0.45\"").count(), 0, "nothing is pale");
    }
    assert_ne!(past, branch, "the branch is drawn");
}

/// This includes the current leader, and faults that started before the part in the link.
#[test]
fn the_receiver_of_a_link_sees_what_its_sender_saw() {
    let mut page = page_of(3);
    page.receive(ToRecorder::Fault {
        at: Instant(500_000),
        key: "crash 9".to_owned(),
        text: Some("Node 9 crashed".to_owned()),
    });
    page.look(2_900_000);
    page.act(UserAction::Crash(NodeId(1)));
    let hash = page.look(2_950_000).hash;
    let picture = |page: &mut Page| page.make_text(ExportKind::Svg);
    let there = (hash, picture(&mut page));
    let link = page.make_text(ExportKind::Link);
    let mut reader = page_of(5);
    reader.open_link(&link);
    let said = reader.frame();
    assert_eq!(notices(&said), Vec::<&str>::new());
    let here = (shown(&said).unwrap().hash, picture(&mut reader));
    assert_eq!(here.0, there.0);
    for seen in ["Node 9 crashed", "term 1 · Node"] {
        assert_eq!((there.1.contains(seen), here.1.contains(seen)), (true, true), "{seen}");
    }
}
