//! Other programs can read the exports of the live run and of a branch.

use ftqueue::{Answer, Label, Operation, QueueError, QueueId, Read, Write};
use page_protocol::{ExportKind, ToRecorder};
use raft_core::{Instant, NodeId};
use test_kit::exports::chrome::Chrome;
use test_kit::exports::history::Processes;
use test_kit::exports::json_lines::JsonLines;
use test_kit::exports::shiviz::Shiviz;
use test_kit::exports::{Counts, read};
use test_kit::page::Page;
use trace::{ClientEvent, UserAction};

/// Returns a page after six seconds of three nodes and two clients, one of which gave up a call.
fn seen() -> Page {
    let mut page = Page::after(6);
    let create = Operation::Write(Write::CreateQueue { label: Label(7) });
    let push = Operation::Write(Write::Push { qid: QueueId(1), item: i64::MIN });
    let top = Operation::Read(Read::Top { qid: QueueId(1) });
    let asked = [
        (1_000_000, 0, ClientEvent::Invoked(create)),
        (1_010_000, 0, ClientEvent::Returned(Ok(Answer::Qid(QueueId(1))))),
        (1_020_000, 0, ClientEvent::Invoked(push.clone())),
        (1_030_000, 1, ClientEvent::Invoked(top.clone())),
        (1_040_000, 1, ClientEvent::Returned(Err(QueueError::Empty))),
        (2_000_000, 0, ClientEvent::GaveUp),
        (2_000_000, 0, ClientEvent::Invoked(top)),
        (2_010_000, 0, ClientEvent::Returned(Ok(Answer::Item(i64::MIN)))),
        (3_990_000, 1, ClientEvent::Invoked(push)),
    ];
    let asked = asked.map(|(at, client, asked)| (Instant(at), client, asked));
    page.receive(ToRecorder::ClientEvents(asked.to_vec()));
    page
}

/// Reads all four formats of the shown run and checks them against each other.
pub(crate) fn is_read(page: &mut Page) -> Counts {
    let lines = page.make_text(ExportKind::JsonLines);
    let counts = Counts::of_lines(&lines);
    read::<JsonLines>(&lines, &counts);
    read::<Shiviz>(&page.make_text(ExportKind::Shiviz), &counts);
    read::<Chrome>(&page.make_text(ExportKind::Chrome), &counts);
    read::<Processes>(&page.make_text(ExportKind::History), &counts);
    counts
}

#[test]
fn the_live_run_and_a_branch_of_it_are_read_with_both_ends_of_every_message() {
    let mut page = seen();
    let live = is_read(&mut page);
    assert!(live.received > 300 && live.invoked == 5, "{live:?}");

    // Messages in flight at that instant were sent in the live run and arrive in the branch.
    page.look(4_000_000);
    page.act(UserAction::Crash(NodeId(1)));
    page.act(UserAction::Submit(Operation::Write(Write::CreateQueue { label: Label(8) })));
    page.act(UserAction::Start(NodeId(1)));
    let branch = is_read(&mut page);
    assert!(branch.invoked > live.invoked, "{branch:?}");
    let text = page.make_text(ExportKind::JsonLines);
    let began = text.lines().filter(|line| line.contains("\"kind\":\"started\""));
    assert_eq!(began.count(), 3 + 1, "a node that continues in a branch does not start there");
}
