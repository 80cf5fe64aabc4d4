//! Tests simulated servers that join and move.

use sim::joins::run;

#[test]
fn each_machine_becomes_one_member_and_is_found_after_a_move() {
    let runs = (0..sweep::size(20, 300))
        .map(|seed| run(seed, true).unwrap_or_else(|violation| panic!("seed {seed}: {violation}")));
    let runs: Vec<_> = runs.collect();
    assert!(runs.iter().any(|run| run.interrupted_joins > 0 && run.lost_folders > 0));
    assert!(runs.iter().any(|run| run.have_all_moved));
    assert!(runs.iter().any(|run| run.moves > 0 && !run.have_all_moved));
}

#[test]
fn two_machines_get_one_number_if_a_join_takes_an_uncommitted_place() {
    let shares_number = |seed| run(seed, false).is_err_and(|violation| violation.detail.contains("two machines"));
    assert!((0..300).any(shares_number));
}
