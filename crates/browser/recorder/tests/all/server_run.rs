//! Tests the recording of server processes, with simulated nodes and short chapters.

use node::codec;
use raft_core::{Instant, NodeId, Rule, Standing};
use recorder::{ReplayedRun, ServerRun};
use sim::World;
use test_kit::page::{busy_scenario, live_run};
use trace::UserAction;
use trace::tape::{NodeSegment, TapeSegment};

use crate::members::make;

fn record(run: &mut ServerRun, segments: Vec<NodeSegment>) {
    for segment in segments.iter().filter(|segment| matches!(segment.segment, TapeSegment::Began { .. })) {
        run.starts(segment.node, segment.boot);
    }
    for NodeSegment { node, boot, segment } in segments {
        match segment {
            TapeSegment::Ended { .. } => run.ended(node, boot),
            segment => run.add(node, boot, &codec::encode(&segment)),
        }
    }
    run.replay();
}

/// Records three nodes, with actions at certain seconds. Returns the file after each second.
fn files(seconds: u32, actions: &[(u64, UserAction)]) -> Vec<Vec<u8>> {
    let mut scenario = busy_scenario(3, seconds, 100);
    scenario.settings.compact_after = 64;
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    let mut run = ServerRun::new((1..=3).map(NodeId).collect(), 64 * 1024);
    let mut files = Vec::new();
    for tenth in 1..=u64::from(seconds) * 10 {
        world.run_until(Instant(tenth * 100_000), |_| false).unwrap();
        record(&mut run, world.take_segments());
        assert_eq!((run.why_stopped(), run.violation()), (None, None));
        for (_, action) in actions.iter().filter(|(second, _)| second * 10 == tenth) {
            world.act(action).unwrap();
        }
        if tenth % 10 == 0 {
            files.push(run.file().unwrap().concat());
        }
    }
    files
}

/// One node restarts, and another stays down.
#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn the_file_always_opens_on_the_end_of_the_run_and_stops_growing() {
    let (crash, start) = (|id| UserAction::Crash(NodeId(id)), |id| UserAction::Start(NodeId(id)));
    let files = files(90, &[(5, crash(1)), (6, start(1)), (20, crash(2))]);
    for (file, second) in files.iter().zip(1..) {
        let run = ReplayedRun::of(file).unwrap();
        let verdict = run.verdict();
        assert_eq!((verdict.violation, verdict.unjudged), (None, None), "after {second} s");
        assert_eq!(run.hash(), run.kept_hash(), "after {second} s");
        assert!(run.at_us() > (second - 1) * 1_000_000, "after {second} s");
    }
    let largest = |files: &[Vec<u8>]| files.iter().map(Vec::len).max().unwrap();
    let (early, late) = (largest(&files[..45]), largest(&files[45..]));
    assert!(late < early * 5 / 4, "{early} bytes, then {late}");
}

/// The checkers start again with each chapter, and must still notice nodes that break a rule.
#[test]
fn the_file_shows_a_violation() {
    let scenario = sim::ablations::ordinary(Rule::CompareLogsBeforeVoting, 0);
    let mut world = World::new(&scenario).unwrap();
    world.record_inputs();
    let mut run = ServerRun::new((1..=scenario.settings.nodes).map(NodeId).collect(), 1_024);
    let found = (1..=6_000).find_map(|hundredth| {
        let result = world.run_until(Instant(hundredth * 10_000), |_| false);
        record(&mut run, world.take_segments());
        result.err()
    });
    let found = found.expect("the simulator finds a violation").to_string();
    assert_eq!(run.violation().map(|(_, text)| text).as_ref(), Some(&found));
    assert_eq!(ReplayedRun::of(&run.file().unwrap().concat()).unwrap().violations(), [found]);
}

#[test]
fn a_node_that_joins_is_recorded_or_ends_the_recording() {
    let acts = [(10, make([4], Standing::Voter)), (20, make([1], Standing::Outside))];
    for is_recorded in [true, false] {
        let mut run = ServerRun::new((1..=3).map(NodeId).collect(), 1_024);
        for mut segments in live_run(80, &acts) {
            segments.retain(|segment| !matches!(segment.segment, TapeSegment::Down { .. }));
            segments.retain(|segment| is_recorded || segment.node != NodeId(4));
            record(&mut run, segments);
            let file = ReplayedRun::of(&run.file().unwrap().concat()).unwrap();
            assert_eq!((run.violation(), file.verdict().violation), (None, None));
            assert_eq!(file.hash(), file.kept_hash());
        }
        assert_eq!(run.why_stopped().is_none(), is_recorded);
    }
}
