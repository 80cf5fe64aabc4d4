//! The verdict about a part of a run does not depend on the order in which the inputs of its members arrive.

use raft_core::{Instant, NodeId};
use sim::checked_run::CheckedRun;
use test_kit::page::seeded_run;
use test_kit::runs::members;
use trace::UserAction;
use trace::tape::{NodeSegment, TAPE_BYTES_MAX, TapeSegment};

/// A reader orders segments by their first instants. So a long one of the leader can come before the start of a node that answers in it.
#[test]
fn a_part_in_which_a_node_starts_is_safe_in_any_order_of_its_members() {
    let [one, two, three] = [1, 2, 3].map(NodeId);
    let actions = [(3, UserAction::Crash(one)), (3, UserAction::Crash(two)), (12, UserAction::Start(two))];
    for seed in 0..sweep::size(2, 20) {
        let mut whole = CheckedRun::new(&members(3), TAPE_BYTES_MAX);
        let feed = |run: &mut CheckedRun, segments: Vec<NodeSegment>| {
            for NodeSegment { node, boot, segment } in segments {
                run.add_segment(node, boot, segment).unwrap();
                while run.replay_next(&mut drop) {}
            }
        };
        feed(&mut whole, seeded_run(3, seed, 30, &actions).concat());
        let from = Instant(1_100_000);
        for last in [two, three] {
            let mut segments = Vec::from_iter(whole.tape.segments(from, Instant(3_000_000)));
            segments.sort_by_key(|it| match it.segment {
                TapeSegment::Began { at, .. } | TapeSegment::Down { at, .. } if at == from => 0,
                _ => 1 + u8::from(it.node == last),
            });
            let mut part = CheckedRun::new(&members(3), TAPE_BYTES_MAX);
            feed(&mut part, segments);
            let report = part.report();
            assert_eq!((report.violations, report.unjudged), (Vec::new(), None), "seed {seed}");
            assert_eq!(report.committed, whole.report().committed, "seed {seed}");
        }
    }
}
