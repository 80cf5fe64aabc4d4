//! Searches in which founders lose their disks, and cannot tell that from a first start.

use explore::{Bounds, End, Milestone, Mistakes, Report, Start, search};
use raft_core::{EmptyDisk, NodeId};

use crate::replaced_disks::after_first_election;
use crate::{BYTES_MAX, case};

/// Searches after two of three nodes have lost the first entry, which is committed.
fn after_two_wipes(wiped: [u8; 2], lost_disk: EmptyDisk) -> Report {
    let start = after_first_election(case("wipe").cluster).with_lost_disk(lost_disk);
    let bounds = Bounds { terms: 1, wipes: 0, ..case("wipe").bounds };
    search(&start.wiped(&wiped.map(NodeId)), &bounds, BYTES_MAX, |_| true)
}

#[test]
fn an_empty_majority_starts_a_second_history_only_if_it_does_not_wait_for_all() {
    for wiped in [[1, 2], [2, 3]] {
        let hasty = after_two_wipes(wiped, EmptyDisk::Unknown);
        assert!(matches!(hasty.end, End::Violated(_)), "{wiped:?}: {hasty:?}");
        let patient = after_two_wipes(wiped, EmptyDisk::UnknownUntilAllAnswer);
        assert_eq!(patient.end, End::Complete, "{wiped:?}");
        assert!(!patient.milestones.contains_key(&Milestone::Election), "{patient:?}");
    }
}

/// Each founder begins with the permission to start with a majority. A wiped one has lost it.
#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn a_founder_can_lose_its_disk_during_the_first_election() {
    const STATES: u64 = 5_000_000;
    let mut cluster = case("founding").cluster;
    cluster.features.pre_vote = false;
    let start = Start::empty(cluster, Mistakes::default()).unwrap();
    let bounds = Bounds { wipes: 1, ..case("founding").bounds };
    let start = start.with_lost_disk(EmptyDisk::UnknownUntilAllAnswer);
    let report = search(&start, &bounds, BYTES_MAX, |progress| progress.states < STATES);
    println!("{:?} {:?}", report.end, report.progress);
    assert!(!matches!(report.end, End::Violated(_)), "{report:#?}");
    assert!(report.milestones.contains_key(&Milestone::Election), "{report:?}");
}
