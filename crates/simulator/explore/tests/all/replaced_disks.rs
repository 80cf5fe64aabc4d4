//! Searches in which a replaced disk comes back. The simulator has no move for that, so it cannot confirm these runs.

use explore::{Bounds, Cluster, End, Milestone, Mistakes, OldDisk, Report, Start, search, walk};
use raft_core::{Instant, NodeId};
use sim::Move;
use sim::check::Guarantee;

use crate::{BYTES_MAX, case};

/// Returns the state after Node 1 was elected and all nodes have stored its first entry.
pub(crate) fn after_first_election(cluster: Cluster) -> Start {
    let [one, two, three] = [1, 2, 3].map(NodeId);
    let delivery = |from, to, number| Move::Deliver { from, to, number };
    let moves = [
        Move::FireTimer(one),
        Move::Flush(one),
        delivery(one, two, 0),
        Move::Flush(two),
        delivery(two, one, 0),
        Move::Flush(one),
        delivery(one, two, 1),
        Move::Flush(two),
        delivery(two, one, 1),
        delivery(one, three, 1),
        Move::Flush(three),
        delivery(three, one, 0),
    ];
    let empty = Start::empty(cluster, Mistakes::default()).unwrap();
    let mut scenario = walk(&empty, &case("wipe").bounds, 0, |_| 0).scenario;
    scenario.moves.extend((1..).map(|number| Instant(number * 1_000)).zip(moves));
    Start::saved(scenario, Instant(12_000), Mistakes::default()).unwrap()
}

/// Searches one further term, in which Node 3 can be replaced.
fn search_with(has_identity: bool, steps: u32) -> Report {
    let bounds = Bounds { terms: 1, ..case("wipe").bounds };
    let start = after_first_election(case("wipe").cluster).with_old_disk(OldDisk { node: NodeId(3), has_identity });
    search(&start, &bounds, BYTES_MAX, |progress| progress.depth < steps)
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn a_replaced_disk_loses_a_commit_only_without_an_identity() {
    /// The length of the run in which the old disk gets a vote that is meant for the new one.
    const STEPS: u32 = 18;
    let End::Violated(found) = search_with(false, STEPS).end else {
        panic!("no violation");
    };
    assert_eq!(found.violation.guarantee, Guarantee::LeaderCompleteness, "{:#?}", found.steps);
    assert_eq!(search_with(true, STEPS).end, End::Stopped);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn no_state_with_an_identity_has_a_violation() {
    let report = search_with(true, u32::MAX);
    assert_eq!(report.end, End::Complete);
    assert!(report.milestones.contains_key(&Milestone::Rejoin), "{report:?}");
}
