//! Tests the simulated operator, with all safeguards and without each.

use std::ops::Range;

use sim::operator::{Harm, Safeguard, run};

fn check(seeds: Range<u64>) {
    for seed in seeds {
        let outcome = run(seed, None);
        assert!(outcome.harm.is_none() && outcome.items > 0, "seed {seed}: {outcome:#?}");
    }
}

#[test]
fn no_slip_does_harm_without_a_warning() {
    check(0..sweep::size(40, 2_000));
}

#[test]
fn a_copy_waits_for_a_learner_that_has_become_a_voter() {
    check(9_021..9_022);
}

#[test]
fn a_process_stops_counting_when_the_log_moves_its_member_elsewhere() {
    check(16_331..16_332);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn no_slip_does_harm_in_seeds_up_to_11_000() {
    check(2_000..11_000);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn no_slip_does_harm_in_seeds_up_to_20_000() {
    check(11_000..20_000);
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn no_slip_does_harm_in_seeds_up_to_30_000() {
    check(20_000..30_000);
}

#[test]
fn each_safeguard_is_missed_within_2000_seeds() {
    let is_loss: fn(&Harm) -> bool = |harm| matches!(harm, Harm::Lost(_));
    let is_split: fn(&Harm) -> bool = |harm| matches!(harm, Harm::TwoSides(_));
    // Each search begins at a seed that has shown the harm before.
    for (safeguard, known, is_its_harm) in [
        (Safeguard::DiskIdentity, 1921, is_loss),
        (Safeguard::RestoreAsks, 125, is_split),
        (Safeguard::DoubtedCopies, 1106, is_loss),
        (Safeguard::TestedGreetings, 1730, |harm| matches!(harm, Harm::WrongAddress(_))),
        (Safeguard::FoundersNotice, 91, is_split),
        (Safeguard::NeighbourFolders, 1, is_loss),
        (Safeguard::CopiesRejoin, 214, is_loss),
        (Safeguard::StateFile, 154, is_loss),
        (Safeguard::WatchedFolders, 18, |harm| *harm == Harm::Unstored),
        (Safeguard::NoticedCopies, 13, is_loss),
        (Safeguard::AllFounders, 29, is_loss),
    ] {
        let seed = (known..2_000)
            .chain(0..known)
            .find(|seed| run(*seed, Some(safeguard)).harm.as_ref().is_some_and(is_its_harm));
        println!("without {safeguard:?}: seed {seed:?}");
        assert!(seed.is_some(), "{safeguard:?}");
    }
}
