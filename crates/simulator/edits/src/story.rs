//! Chooses the events that tell a found run.

use node::protocol::NodeEvent;
use raft_core::{Event, Instant};
use sim::Scenario;
use trace::{RunEvent, RunEventKind};

/// Returns the elections, entries, commits, faults and calls of a run, up to its violation.
pub fn main_events(scenario: &Scenario) -> Vec<RunEvent> {
    let mut events = Vec::new();
    sim::run_observed(scenario, |_| true, |event| events.extend(is_main(&event.what).then_some(event)));
    // The label of the run is a fault at its first instant.
    events.retain(|event| event.at > Instant(0));
    events.sort_by_key(|event| event.at);
    events
}

fn is_main(event: &RunEventKind) -> bool {
    match event {
        RunEventKind::Reported { event: NodeEvent::Raft(event), .. } => matches!(
            event,
            Event::BecameCandidate { .. }
                | Event::VoteGranted { .. }
                | Event::BecameLeader { .. }
                | Event::Appended { .. }
                | Event::Truncated { .. }
                | Event::CommitAdvanced { .. }
                | Event::SnapshotInstalled { .. }
        ),
        RunEventKind::Started { boot, .. } => *boot > 1,
        RunEventKind::FaultBegan { .. } | RunEventKind::Invoked { .. } | RunEventKind::Returned { .. } => true,
        _ => false,
    }
}
