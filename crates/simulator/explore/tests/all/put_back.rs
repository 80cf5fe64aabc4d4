//! Searches in which a person puts earlier copies of folders back. The simulator has no move for that, so it cannot confirm these runs.
//!
//! No search may lose a committed entry that some disk still has.

use explore::{Bounds, Cluster, End, Milestone, Mistakes, Report, Start, StateFile, search, walk};
use raft_core::{Duration, Instant, NodeId};
use rand::rngs::ChaCha8Rng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};
use sim::check::Guarantee;
use sim::{Move, Scenario};

use crate::replaced_disks::after_first_election;
use crate::{BYTES_MAX, case};

/// The numbers of moves after which the folders are copied: when all logs are equal, and when only Node 1 has entry 2.
const EQUAL_LOGS: usize = 0;
const UNEQUAL_LOGS: usize = 2;

/// When the folders were copied, which are put back, whether a node then goes on without a leader, and whether one is elected.
const SLIPS: [(usize, &[u8], bool, bool); 5] = [
    (EQUAL_LOGS, &[1], false, true),
    (EQUAL_LOGS, &[2], false, true),
    // Node 2 has every entry, so a person must recover the cluster.
    (EQUAL_LOGS, &[1, 3], false, false),
    // Entry 3 is gone, but Node 3 still has entry 2.
    (EQUAL_LOGS, &[1, 2], true, true),
    (UNEQUAL_LOGS, &[1, 2, 3], true, true),
];

fn cluster() -> Cluster {
    let mut cluster = case("wipe").cluster;
    cluster.features.change_members = true;
    cluster
}

fn bounds(terms: u8, wipes: u8) -> Bounds {
    Bounds { terms, wipes, ..case("wipe").bounds }
}

/// Returns the end of a run, with copies from the instant `copied_at`.
fn with_copies(run: &Scenario, copied_at: Instant, state_file: StateFile) -> Start {
    let start_at = |at| Start::saved(run.clone(), at, Mistakes::default()).unwrap();
    start_at(run.moves.last().unwrap().0).with_copies(&start_at(copied_at), state_file)
}

/// Returns the state after Node 1 has committed entry 2 on all nodes, and entry 3 only with Node 2.
fn after_two_commits(copied_after: usize, state_file: StateFile) -> Start {
    let [one, two, three] = [1, 2, 3].map(NodeId);
    let proposal = |nonce| [Move::Propose(one, nonce), Move::Flush(one)];
    let copy = |follower, number| {
        let delivery = |from, to| Move::Deliver { from, to, number };
        [delivery(one, follower), Move::Flush(follower), delivery(follower, one)]
    };
    let moves = [&proposal(1)[..], &proposal(2), &copy(two, 0), &copy(three, 0), &copy(two, 1)].concat();
    let mut run = walk(&after_first_election(cluster()), &bounds(0, 0), 0, |_| 0).scenario;
    let began = run.moves.last().unwrap().0;
    let after = |count: usize| began + Duration::from_millis(count as u64);
    run.moves.extend((1..).map(after).zip(moves));
    with_copies(&run, after(copied_after), state_file)
}

fn search_for(steps: u32, start: &Start, bounds: Bounds) -> Report {
    search(start, &bounds, BYTES_MAX, |progress| progress.depth < steps)
}

fn check_slips(steps: u32) {
    for (copied_after, nodes, goes_on, elects) in SLIPS {
        let nodes = Vec::from_iter(nodes.iter().copied().map(NodeId));
        let start = after_two_commits(copied_after, StateFile::Current).put_back(&nodes);
        // A node that goes on needs a term for that, and another for the election.
        let report = search_for(steps, &start, bounds(if nodes.len() == 1 { 1 } else { 2 }, 0));
        println!("{nodes:?}: {:?}", report.progress);
        let is_sound = report.end == End::Complete || (report.end == End::Stopped && steps < u32::MAX);
        let seen = [Milestone::GoOn, Milestone::Election].map(|milestone| report.milestones.contains_key(&milestone));
        assert!(is_sound && seen == [goes_on, elects], "{nodes:?}: {report:#?}");
    }
}

/// Nothing shows what such copies lack, so they go on whenever all voters have answered.
fn check_copies_with_their_state_files(steps: u32) {
    for (copied_after, nodes) in [(EQUAL_LOGS, &[1, 3][..]), (UNEQUAL_LOGS, &[1, 2, 3])] {
        let nodes: Vec<NodeId> = nodes.iter().copied().map(NodeId).collect();
        let start = after_two_commits(copied_after, StateFile::Copied).put_back(&nodes);
        let report = search_for(steps, &start, bounds(2, 0));
        assert!(!matches!(report.end, End::Violated(_)), "{nodes:?}: {report:#?}");
        assert!(report.milestones.contains_key(&Milestone::Election), "{report:?}");
    }
}

#[test]
fn copies_go_on_with_the_best_log_that_is_left() {
    check_copies_with_their_state_files(15);
}

#[test]
fn an_earlier_folder_loses_a_commit_only_without_a_state_file() {
    const STEPS: u32 = 6;
    let end_with = |state_file| search_for(STEPS, &after_two_commits(EQUAL_LOGS, state_file), bounds(1, 1)).end;
    let End::Violated(found) = end_with(StateFile::Missing) else {
        panic!("no violation");
    };
    assert_eq!(found.violation.guarantee, Guarantee::LeaderCompleteness, "{found:#?}");
    assert_eq!(end_with(StateFile::Current), End::Stopped);
    assert_eq!(end_with(StateFile::Late), End::Stopped);
    assert_eq!(end_with(StateFile::Copied), End::Stopped);
}

#[test]
fn nodes_go_on_without_a_leader_only_if_the_missing_entry_is_gone() {
    check_slips(15);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn no_state_after_a_slip_has_a_violation() {
    check_slips(u32::MAX);
    check_copies_with_their_state_files(u32::MAX);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn one_folder_can_be_put_back_at_any_step() {
    for state_file in [StateFile::Current, StateFile::Late, StateFile::Copied] {
        let report = search_for(u32::MAX, &after_two_commits(EQUAL_LOGS, state_file), bounds(1, 1));
        println!("{state_file:?}: {:?}", report.progress);
        assert_eq!(report.end, End::Complete);
        assert!(report.milestones.contains_key(&Milestone::Rejoin), "{report:?}");
    }
}

/// The runs before the slip have elections, commands and changes of the members. A node can also restart after it.
#[test]
fn any_folders_can_be_put_back_after_a_random_run() {
    let first = after_first_election(cluster());
    let before = Bounds { commands: 3, changes: 2, messages: 3, ..bounds(1, 0) };
    let after = Bounds { crashes: 1, ..bounds(3, 0) };
    let (states, mut has_gone_on) = (sweep::size(20_000, 200_000), false);
    for seed in 0..sweep::size(4, 60) {
        let mut random = ChaCha8Rng::seed_from_u64(seed);
        let run = walk(&first, &before, 150, |choices| random.random_range(0..choices)).scenario;
        let since_first = run.moves.iter().skip_while(|(_, next)| !matches!(next, Move::Flush(NodeId(3))));
        let instants = Vec::from_iter(since_first.map(|(at, _)| *at));
        let copied_at = *instants[..instants.len() / 2].choose(&mut random).unwrap();
        let count = random.random_range(1..=3);
        let nodes = Vec::from_iter([1, 2, 3].map(NodeId).sample(&mut random, count).copied());
        for state_file in [StateFile::Current, StateFile::Copied] {
            let start = with_copies(&run, copied_at, state_file).put_back(&nodes);
            let report = search(&start, &after, BYTES_MAX, |progress| progress.states < states);
            assert!(!matches!(report.end, End::Violated(_)), "seed {seed}: {report:#?}");
            has_gone_on |= report.milestones.contains_key(&Milestone::GoOn);
        }
    }
    assert!(has_gone_on);
}
