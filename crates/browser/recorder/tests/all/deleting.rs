//! Deleting runs and restoring them.

use page_protocol::{Request, RunId, Shown};
use raft_core::NodeId;
use test_kit::page::{Page, fill, notices, shown};
use trace::UserAction;

/// Returns a page that shows the second of two nested branches: they start at 4 s and at 5 s.
fn with_branches() -> (Page, Shown) {
    let mut page = Page::after(6);
    for (us, node) in [(4_000_000, 1), (5_000_000, 2)] {
        page.look(us);
        page.act(UserAction::Crash(NodeId(node)));
    }
    let there = page.look(5_500_000);
    assert_eq!(there.run, RunId(2));
    (page, there)
}

/// Carries out a request and returns the panel after it.
fn panel_after(page: &mut Page, request: Request) -> String {
    page.wants(request);
    page.panel_text()
}

#[test]
fn undo_restores_a_run_with_its_branches_and_the_view() {
    let (mut page, there) = with_branches();
    page.wants(Request::Show(RunId(1)));
    let gone = panel_after(&mut page, Request::Delete(RunId(1)));
    assert!(!gone.contains("Branch 1") && !gone.contains("Branch 2"), "{gone}");
    assert!(gone.contains("Deleted: the branch from 4.000 s, and 1 branch of it."), "{gone}");
    let back = panel_after(&mut page, Request::Undelete);
    assert!(back.contains("Branch 1") && back.contains("Branch 2"), "{back}");
    assert!(back.contains("Deleted(None)"), "{back}");
    let again = shown(&page.wants(Request::Show(RunId(2)))).unwrap();
    assert_eq!((again.run, again.at, again.hash), (there.run, there.at, there.hash));
}

/// A person deletes a branch, and then the one that it continues from.
#[test]
fn each_of_two_deletions_is_undone() {
    let (mut page, there) = with_branches();
    assert_eq!(shown(&page.wants(Request::Delete(RunId(2)))).unwrap().run, RunId(1));
    let gone = panel_after(&mut page, Request::Delete(RunId(1)));
    assert!(gone.contains("Deleted: the branch from 4.000 s."), "{gone}");
    let first = panel_after(&mut page, Request::Undelete);
    assert!(first.contains("Deleted: the branch from 5.000 s."), "{first}");
    let again = shown(&page.wants(Request::Undelete)).unwrap();
    assert_eq!((again.run, again.at, again.hash), (there.run, there.at, there.hash));
    assert!(page.panel_text().contains("Deleted(None)"), "nothing more is to be undone");
    // A permanent deletion cannot be undone.
    page.wants(Request::Delete(RunId(2)));
    assert!(panel_after(&mut page, Request::ForgetDeleted).contains("Deleted(None)"));
    assert!(!panel_after(&mut page, Request::Undelete).contains("Branch 2"));
}

/// Returns what the page says when a person undoes the latest deletion while there are too many runs.
fn refusal(page: &mut Page) -> Option<String> {
    let said = page.wants(Request::Undelete);
    let refusal = notices(&said).into_iter().find(|text| text.contains("the maximum is 32"));
    refusal.map(str::to_owned)
}

#[test]
fn the_link_to_an_episode_or_a_what_if_needs_no_room() {
    for name in ["episode-link.txt", "what-if-link.txt", "dare-link.txt"] {
        let address = String::from_utf8(crate::released::saved(&format!("2bcf36b9/{name}"))).unwrap();
        let link = address.trim_end().rsplit_once('=').unwrap().1;
        let mut page = Page::after(6);
        page.open_link(link);
        let last = fill(&mut page, 31);
        assert_ne!(last, RunId(0), "{name}");
        page.open_link(link);
        let said = page.frame();
        assert_eq!(notices(&said), Vec::<&str>::new(), "{name}");
        assert!(shown(&said).unwrap().run > last, "{name}");
    }
}

/// The person deletes another run to make room. This later deletion must not take the place of the first one.
#[test]
fn a_deleted_run_that_does_not_fit_is_restored_when_there_is_room() {
    let (mut page, there) = with_branches();
    page.wants(Request::Delete(RunId(2)));
    let last = fill(&mut page, 30);
    assert_eq!(last, RunId(32));
    let why = refusal(&mut page).expect("there are 32 runs");
    assert!(why.contains("Delete 1 that you do not need"), "{why}");
    let panel = panel_after(&mut page, Request::Delete(last));
    assert!(panel.contains("Deleted: the branch from 5.000 s."), "{panel}");
    assert_eq!(refusal(&mut page), None);
    let again = shown(&page.wants(Request::Show(RunId(2)))).unwrap();
    assert_eq!((again.run, again.at, again.hash), (there.run, there.at, there.hash));
    let panel = page.panel_text();
    assert!(panel.contains("Deleted: the branch from 1.000 s."), "{panel}");
    assert!(refusal(&mut page).is_some(), "now the other one does not fit");
}

/// A run is never restored before the one that it continues from.
#[test]
fn a_run_waits_for_the_run_that_it_continues_from() {
    let (mut page, _) = with_branches();
    page.wants(Request::Delete(RunId(2)));
    fill(&mut page, 30);
    assert!(refusal(&mut page).is_some());
    let panel = panel_after(&mut page, Request::Delete(RunId(1)));
    assert!(panel.contains("Deleted: the branch from 4.000 s."), "{panel}");
    assert_eq!(refusal(&mut page), None);
    assert!(page.panel_text().contains("Deleted: the branch from 5.000 s."));
}
