//! Inputs of a terminated Worker that never reach the recorder.

use page_protocol::{ExportKind, ToRecorder};
use raft_core::{COMPACT_AFTER_ENTRIES, Instant, NodeId};
use recorder::ReplayedRun;
use sim::World;
use test_kit::page::{Page, scenario};
use trace::UserAction;
use trace::tape::{NodeSegment, TapeSegment};

use crate::members::{assert_clean, verdict};

const CRASH: Instant = Instant(2_000_000);

/// Records a run whose leader crashes. Its last `lost` segments never arrive, and the page does not know of the last `unknown` ones.
/// Returns the page, and the sentence about a gap in this node's inputs.
fn after_crash(lost: usize, unknown: usize) -> (Page, String) {
    let mut scenario = scenario(3, 4);
    // With snapshots, a part of the run could not be judged anyway.
    scenario.settings.compact_after = COMPACT_AFTER_ENTRIES;
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    let (mut segments, mut node) = (Vec::new(), NodeId(0));
    for at in (1..=40).map(|tenth| Instant(tenth * 100_000)) {
        world.run_until(at, |_| false).unwrap();
        if at == CRASH {
            node = world.nodes().find_map(|node| node.view().leader).unwrap();
            world.act(&UserAction::Crash(node)).unwrap();
        }
        segments.extend(world.take_segments());
    }
    let (mut own, others): (Vec<NodeSegment>, Vec<_>) = segments.into_iter().partition(|it| it.node == node);
    own.retain(|it| matches!(it.segment, TapeSegment::Began { .. } | TapeSegment::Steps(_)));
    let (boot, segments) = (own[0].boot, (own.len() - unknown) as u32);
    own.truncate(own.len().saturating_sub(lost));
    let mut page = Page::new(3, 4);
    page.post(own.into_iter().chain(others));
    page.receive(ToRecorder::Posted { node, boot, segments });
    assert_eq!(page.recording.awaits_segments(node, boot), lost > unknown);
    page.receive(ToRecorder::Ended { node, boot, at: CRASH });
    (0..3).for_each(|_| page.judge());
    page.post([]);
    (page, format!("the recording lacks the last inputs of {node}"))
}

#[test]
fn a_crash_whose_inputs_all_arrive_leaves_no_gap() {
    for unknown in [0, 3] {
        assert_clean(&mut after_crash(0, unknown).0);
    }
}

/// In the second case, only the other nodes have seen an effect. In the third, the whole boot is lost.
#[test]
fn lost_inputs_are_named_in_the_verdict_the_export_files_links_and_branches() {
    for (lost, unknown) in [(3, 0), (3, 3), (usize::MAX, 0)] {
        let (mut page, gap) = after_crash(lost, unknown);
        assert!(page.make_text(ExportKind::JsonLines).contains(&gap));
        let mut verdicts = vec![verdict(&mut page)];
        page.look(3_500_000);
        verdicts.push(ReplayedRun::of(&page.make(ExportKind::File)).unwrap().verdict());
        let mut other = Page::new(3, 0);
        other.open_link(&page.make_text(ExportKind::Link));
        verdicts.push(verdict(&mut other));
        page.act(UserAction::FireTimer(NodeId(1)));
        verdicts.push(verdict(&mut page));
        for verdict in verdicts {
            assert_eq!((verdict.violation, verdict.unjudged), (None, Some(gap.clone())), "{lost}, {unknown}");
        }
    }
}
