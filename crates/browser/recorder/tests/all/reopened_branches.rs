//! A link contains only the start and the actions of a branch. The rebuilt branch must be the same, whatever the nodes had stored.

use page_protocol::ExportKind;
use raft_core::{Instant, NodeId};
use sim::World;
use test_kit::page::{Page, notices, scenario, shown};
use test_kit::runs::members;
use trace::UserAction::{self, Crash, Start, Wipe};
use trace::tape::{Durability, NodeSegment, Origin, TapeSegment};

/// The node that crashes and restarts in the live run.
const RESTARTED: NodeId = NodeId(1);

/// Returns what three Workers with this storage post. One of them starts at 0.2 s, and is down from 1 to 2 s and from 3 s on.
fn posted_with(storage: Durability) -> Vec<NodeSegment> {
    let scenario = scenario(3, 4);
    let mut world = World::new(&scenario).unwrap();
    // A Worker begins with its disk, not with a state.
    for id in members(3) {
        world.act(&Crash(id)).unwrap();
    }
    world.record_inputs();
    let stop = if storage.forgets() { Wipe } else { Crash };
    let mut posted = Vec::new();
    for tenth in 0..40 {
        let acts = match tenth {
            0 => vec![Start(NodeId(2)), Start(NodeId(3))],
            2 | 20 => vec![Start(RESTARTED)],
            10 | 30 => vec![stop(RESTARTED)],
            _ => Vec::new(),
        };
        acts.iter().for_each(|act| world.act(act).unwrap());
        world.run_until(Instant((tenth + 1) * 100_000), |_| false).unwrap();
        posted.extend(world.take_segments());
    }
    // A Worker reports a loss only when it starts.
    posted.retain(|posted| !matches!(posted.segment, TapeSegment::Down { .. }));
    for posted in &mut posted {
        if let TapeSegment::Began { origin: Origin::Disk { durability, .. }, .. } = &mut posted.segment {
            *durability = storage;
        }
    }
    posted
}

/// Opens the link of `page` on another page, and checks that it shows the state with this hash.
fn reopened(page: &mut Page, hash: u64, case: &str) -> Page {
    let mut reader = Page::new(3, 0);
    reader.open_link(&page.make_text(ExportKind::Link));
    let said = reader.frame();
    assert_eq!(notices(&said), Vec::<&str>::new(), "{case}");
    assert_eq!(shown(&said).unwrap().hash, hash, "{case}");
    reader
}

#[test]
fn a_branch_is_the_same_in_its_link_and_in_a_link_of_that() {
    for storage in [Durability::Kept, Durability::Memory, Durability::Cleared] {
        let posted = posted_with(storage);
        for at_us in sweep::sample(4, [100_000, 900_000, 1_500_000, 2_000_000, 2_500_000, 3_500_000]) {
            for act in [Start(RESTARTED), Crash(NodeId(2)), UserAction::Recover] {
                let case = format!("{storage:?}, {act} at {at_us} µs");
                let mut page = Page::new(3, 4);
                page.post(posted.iter().cloned());
                page.look(at_us);
                page.act(act);
                let hash = page.look(at_us + 1_000_000).hash;
                let mut reader = reopened(&mut page, hash, &case);
                reopened(&mut reader, hash, &case);
            }
        }
    }
}

#[test]
fn a_branch_is_the_same_in_its_link_if_an_earlier_wipe_is_reported_late() {
    let mut page = Page::new(3, 4);
    page.post(posted_with(Durability::Kept));
    page.look(3_500_000);
    page.act(Start(RESTARTED));
    let hash = page.look(3_500_001).hash;
    let (node, at) = (RESTARTED, Instant(3_400_000));
    page.receive(page_protocol::ToRecorder::Wiped { node, at });
    reopened(&mut page, hash, "a late wipe");
}
