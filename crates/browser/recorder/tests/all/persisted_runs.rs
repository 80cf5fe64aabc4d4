//! Branches, notes and opened runs are restored on the next visit.

use node::epoch_record::EpochRecord;
use page_protocol::{ExportKind, Request, RunId, RunSummary};
use raft_core::NodeId;
use recorder::FileCommand;
use test_kit::page::{Page, notices, shown};
use test_kit::part;
use trace::UserAction;

/// Returns a page of three nodes that has files, with these files from an earlier visit.
fn visit(seconds: u32, earlier: Vec<Vec<u8>>) -> Page {
    let mut page = Page::after(seconds);
    page.recording.set_directory(Some("ftqueue/cluster-1".to_owned()));
    page.recording.set_epoch_record(Ok(EpochRecord::default()), Vec::new());
    page.restore_earlier_runs(earlier);
    finish(&mut page);
    page
}

fn finish(page: &mut Page) {
    while page.work(1 << 16) {}
}

/// Returns the file for the next visit, if one is written.
fn written(page: &mut Page) -> Option<Vec<u8>> {
    page.judge();
    finish(page);
    let commands = page.recording.take_file_commands().into_iter();
    let mut bytes = commands.filter_map(|command| match command {
        FileCommand::Keep { bytes, .. } => Some(bytes),
        _ => None,
    });
    let bytes = bytes.next_back()?;
    page.kept(Ok(()));
    Some(bytes)
}

fn runs(page: &mut Page) -> Vec<RunSummary> {
    page.frame();
    part!(page, Runs)
}

fn names(page: &mut Page) -> Vec<String> {
    runs(page).into_iter().map(|run| run.name).collect()
}

#[test]
fn a_reload_keeps_branches_and_notes() {
    let mut page = visit(9, Vec::new());
    assert_eq!(written(&mut page), None, "there is nothing to save");
    page.look(4_000_000);
    page.act(UserAction::Crash(NodeId(1)));
    page.wants(Request::Note("here".to_owned()));
    page.look(5_000_000);
    page.act(UserAction::Crash(NodeId(2)));
    let there = page.look(5_500_000);
    page.wants(Request::Rename("both down".to_owned()));
    let file = written(&mut page).expect("something has changed");
    assert_eq!(written(&mut page), None, "nothing has, since");
    page.frame();
    assert!(page.panel_text().contains("is_saved: true"));

    let mut next = visit(2, vec![file.clone(), b"torn".to_vec()]);
    let said = next.frame();
    assert_eq!((notices(&said), shown(&said)), (Vec::new(), None), "the present is shown");
    assert_eq!(names(&mut next), ["Live", "Earlier visit", "Branch 1", "both down"]);
    let all = runs(&mut next);
    assert_eq!(all[2].notes.len(), 1);
    assert_eq!(all[3].branched_from.unwrap().0, all[2].id);
    assert_eq!(next.look_in(all[3].id.0, 5_500_000).hash, there.hash);
    assert_eq!(written(&mut next), None, "unchanged runs are not written again");
    // A new branch gets a new name and is saved with the others.
    next.wants(Request::Show(RunId(0)));
    next.look(1_000_000);
    next.act(UserAction::Crash(NodeId(3)));
    let file = written(&mut next).unwrap();
    let mut third = visit(2, vec![file]);
    let kept = names(&mut third);
    assert_eq!(kept[..4], ["Live", "Earlier visit", "Branch 1", "both down"]);
    assert_eq!(kept[4], "Earlier visit 2");
    assert!(kept[5].starts_with("Branch ") && kept[5] != "Branch 1", "{kept:?}");
}

#[test]
fn deleted_runs_stay_deleted_after_a_reload() {
    let mut page = visit(6, Vec::new());
    page.look(4_000_000);
    page.act(UserAction::Crash(NodeId(1)));
    let file = written(&mut page).unwrap();
    let mut next = visit(2, vec![file]);
    let earlier = runs(&mut next)[1].id;
    next.wants(Request::Delete(earlier));
    let file = written(&mut next).unwrap();
    assert_eq!(names(&mut visit(2, vec![file])), ["Live"]);
}

/// The link stays in the page's address, so every reload opens it again.
#[test]
fn a_link_in_the_address_opens_once() {
    let mut sender = Page::after(5);
    sender.look(3_000_000);
    sender.act(UserAction::Crash(NodeId(1)));
    let link = sender.make_text(ExportKind::Link);
    let mut files = Vec::new();
    for _ in 0..3 {
        let mut page = Page::after(2);
        page.open_link(&link);
        page.recording.set_directory(Some("ftqueue/cluster-1".to_owned()));
        page.recording.set_epoch_record(Ok(EpochRecord::default()), Vec::new());
        page.restore_earlier_runs(files.clone());
        finish(&mut page);
        assert_eq!(names(&mut page), ["Live", "Opened run", "Branch 1"]);
        files.extend(written(&mut page));
    }
}

/// The page starts whatever the disk contains, and uses the intact copy.
#[test]
fn a_damaged_copy_is_ignored() {
    let mut page = visit(6, Vec::new());
    page.look(4_000_000);
    page.act(UserAction::Crash(NodeId(1)));
    let file = written(&mut page).unwrap();
    let mut flipped = file.clone();
    *flipped.last_mut().unwrap() ^= 1;
    assert_eq!(names(&mut visit(2, vec![flipped.clone()])), ["Live"]);
    assert_eq!(names(&mut visit(2, vec![flipped, file])).len(), 3);
}

/// A changed file can have the right checksum. Runs that cannot be restored from it are missing, and everything else works.
#[test]
fn a_forged_file_disturbs_nothing() {
    /// The length of magic number, version, number and checksum.
    const HEAD_BYTES: usize = 17;
    let mut page = visit(3, Vec::new());
    page.look(2_000_000);
    page.act(UserAction::Crash(NodeId(1)));
    let file = written(&mut page).unwrap();
    for position in (HEAD_BYTES..file.len()).step_by((file.len() / 97).max(1)) {
        let mut lie = file.clone();
        lie[position] = lie[position].wrapping_add(129);
        let checksum = crc32fast::hash(&lie[HEAD_BYTES..]).to_le_bytes();
        lie[HEAD_BYTES - 4..HEAD_BYTES].copy_from_slice(&checksum);
        let mut next = visit(1, vec![lie]);
        assert_eq!(names(&mut next)[0], "Live", "byte {position}");
        let now = next.look(500_000);
        assert_eq!(now.nodes.len(), 3, "byte {position}");
    }
}

/// A branch that is created before the earlier ones are restored is saved like any other.
#[test]
fn a_branch_created_during_the_restore_is_saved() {
    let mut page = visit(6, Vec::new());
    page.look(4_000_000);
    page.act(UserAction::Crash(NodeId(1)));
    let file = written(&mut page).unwrap();
    let mut next = Page::after(4);
    next.recording.set_directory(Some("ftqueue/cluster-1".to_owned()));
    next.recording.set_epoch_record(Ok(EpochRecord::default()), Vec::new());
    next.restore_earlier_runs(vec![file]);
    next.look(2_000_000);
    next.act(UserAction::Crash(NodeId(2)));
    finish(&mut next);
    let file = written(&mut next).expect("the new branch is not on the disk");
    let names = names(&mut visit(2, vec![file]));
    assert_eq!(names.iter().filter(|name| name.starts_with("Branch")).count(), 2, "{names:?}");
}
