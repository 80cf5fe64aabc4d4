//! Options, actions and tapes of simulated runs.

use raft_core::NodeId;
use sim::checked_run::CheckedRun;
use sim::{FaultKinds, ScenarioOptions, World};
use trace::tape::{NodeSegment, TAPE_BYTES_MAX, Tape};
use trace::{RunEvent, UserAction};

pub fn members(nodes: u8) -> Vec<NodeId> {
    (1..=nodes).map(NodeId).collect()
}

pub fn submit(operation: &str) -> UserAction {
    UserAction::Submit(operation.parse().unwrap())
}

/// Returns the options of a run with `rate` operations a second. Its faults are the default ones.
pub fn sized(nodes: u8, seconds: u32, rate: u32) -> ScenarioOptions {
    ScenarioOptions { nodes: Some(nodes), seconds: Some(seconds), rate: Some(rate), ..ScenarioOptions::default() }
}

pub fn without_faults(nodes: u8, seconds: u32, rate: u32) -> ScenarioOptions {
    ScenarioOptions { faults: Some(FaultKinds::default()), ..sized(nodes, seconds, rate) }
}

pub fn with_every_fault(nodes: u8, seconds: u32, rate: u32) -> ScenarioOptions {
    ScenarioOptions { every_fault: true, ..sized(nodes, seconds, rate) }
}

/// Returns a tape with these segments. It has not replayed them yet.
pub fn tape_with(members: &[NodeId], segments: impl IntoIterator<Item = NodeSegment>) -> Tape {
    let mut tape = Tape::new(members, TAPE_BYTES_MAX);
    for NodeSegment { node, boot, segment } in segments {
        tape.add_segment(node, boot, segment).unwrap();
    }
    tape
}

pub fn add_segments(checked_run: &mut CheckedRun, segments: impl IntoIterator<Item = NodeSegment>) {
    for NodeSegment { node, boot, segment } in segments {
        checked_run.add_segment(node, boot, segment).unwrap();
    }
}

/// Lets the checkers judge the new steps and calls of a world, as the recorder does.
pub fn check_steps(world: &mut World<'_>, checked_run: &mut CheckedRun, mut observe: impl FnMut(RunEvent)) {
    add_segments(checked_run, world.take_segments());
    if !checked_run.has_started() {
        checked_run.start_known_members(&mut observe);
    }
    while checked_run.replay_next(&mut observe) {}
    checked_run.set_history(world.history());
    checked_run.judge_calls(&mut observe);
}
