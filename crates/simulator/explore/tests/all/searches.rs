//! Searches from empty disks.

use explore::{Bounds, CASES, Cluster, End, Milestone, Mistakes, Start, search};
use raft_core::Rule;
use sim::check::Guarantee;

use crate::{BYTES_MAX, case, confirmed, searched};

fn start(name: &str) -> Start {
    Start::empty(case(name).cluster, Mistakes::default()).unwrap().with_direct_checks()
}

fn one_term(name: &str) -> Bounds {
    Bounds { terms: 1, ..case(name).bounds }
}

/// The whole cases take minutes.
#[test]
fn a_small_form_of_each_case_is_complete_and_gets_to_its_subject() {
    use Milestone::*;
    let forms: [(_, _, _, &[Milestone]); 8] = [
        ("basic", 1, 1, &[Election, Commit]),
        ("crash", 1, 1, &[Election, Commit, Restart]),
        ("pre-vote", 1, 1, &[Election, Commit, PreVote, StepDown]),
        ("transfer", 2, 0, &[Election, Overwrite, Transfer]),
        ("members", 1, 0, &[Election, Change]),
        ("snapshot", 1, 1, &[Election, Commit, Snapshot]),
        ("wipe", 1, 0, &[Election, Rejoin]),
        ("founding", 1, 0, &[Election, PreVote]),
    ];
    assert!(CASES.iter().map(|case| case.name).eq(forms.map(|(name, ..)| name)));
    for (name, terms, commands, seen) in sweep::sample(6, forms) {
        let report = searched(&start(name), Bounds { terms, commands, ..case(name).bounds });
        assert_eq!(report.end, End::Complete, "{name}");
        assert_eq!(Vec::from_iter(report.milestones.into_keys()), seen, "{name}");
    }
}

/// This also shows that the core treats all ids alike. Otherwise the search would miss states.
#[test]
fn the_states_of_a_symmetric_search_stand_for_all_states() {
    let two_messages = Bounds { messages: 2, commands: 0, ..one_term("basic") };
    let without_command = |name| Bounds { commands: 0, ..one_term(name) };
    for (name, bounds) in sweep::sample(
        6,
        [
            ("basic", two_messages),
            ("crash", without_command("crash")),
            ("pre-vote", without_command("pre-vote")),
            ("transfer", one_term("transfer")),
            ("snapshot", one_term("snapshot")),
            ("wipe", without_command("wipe")),
        ],
    ) {
        let some = searched(&start(name), bounds);
        let all = searched(&start(name).without_symmetry(), bounds);
        assert_eq!((&some.end, &all.end), (&End::Complete, &End::Complete));
        assert_eq!(some.progress.represented, all.progress.states, "{name}");
        assert_eq!((some.progress.depth, some.milestones), (all.progress.depth, all.milestones));
        assert!(some.progress.states * 5 < all.progress.states, "{name}");
    }
}

#[test]
fn the_result_is_the_same_on_any_number_of_threads() {
    let mistakes = Mistakes { ablate: Some(Rule::CompareLogsBeforeVoting), ..Mistakes::default() };
    let start = Start::empty(case("basic").cluster, mistakes).unwrap();
    let result_with = |threads| {
        let pool = rayon::ThreadPoolBuilder::new().num_threads(threads).build().unwrap();
        let report = pool.install(|| searched(&start, case("basic").bounds));
        (report.progress, report.end)
    };
    let one = result_with(1);
    assert!(one.0.states > 1_000 && matches!(one.1, End::Violated(_)), "{one:?}");
    assert_eq!(result_with(3), one);
}

#[test]
fn without_a_rule_the_shortest_violation_is_found_and_the_simulator_agrees() {
    use Guarantee::*;
    for (rule, name, guarantee, steps) in [
        (Rule::VoteOnce, "basic", OneVoteATerm, 4),
        (Rule::VoteKeptInTerm, "basic", OneVoteATerm, 6),
        (Rule::LeaderKeepsItsVote, "basic", OneVoteATerm, 8),
        (Rule::PersistVote, "crash", RecoveredWhole, 3),
        (Rule::CompareLogsBeforeVoting, "basic", LeaderCompleteness, 14),
        (Rule::FullMajority, "basic", CommittedIsDurable, 3),
        (Rule::NewerTermStepsDown, "basic", ElectionSafety, 11),
        (Rule::RefuseStaleAppend, "basic", LeaderCompleteness, 17),
        (Rule::CheckPreviousEntry, "basic", LogMatching, 10),
        (Rule::CheckPreviousEntryOfHeartbeats, "basic", CommittedIsDurable, 18),
        (Rule::DropTailOnConflict, "basic", LogMatching, 12),
        (Rule::AcknowledgeOnlyWhatMatched, "basic", CommittedIsDurable, 16),
        (Rule::CommitBoundedByMatch, "basic", StateMachineSafety, 16),
        (Rule::WaitForFsync, "basic", AcknowledgedIsDurable, 2),
        (Rule::CommitByBothMajorities, "members", CommittedIsDurable, 13),
        (Rule::CatchUpAfterWipe, "wipe", ElectionSafety, 7),
    ] {
        let mistakes = Mistakes { ablate: Some(rule), ..Mistakes::default() };
        let start = Start::empty(case(name).cluster, mistakes).unwrap();
        let (found, violation) = confirmed(searched(&start, case(name).bounds));
        assert_eq!(
            (found.violation.guarantee, violation.guarantee, found.steps.len()),
            (guarantee, guarantee, steps),
            "{rule:?}: {:#?}",
            found.steps
        );
    }
}

#[test]
fn a_search_stops_at_its_limits() {
    let (start, bounds) = (start("crash"), case("crash").bounds);
    let bytes_max = 20_000_000;
    let full = search(&start, &bounds, bytes_max, |_| true);
    assert_eq!(full.end, End::OutOfMemory);
    assert!(full.progress.states > 10_000, "{full:?}");
    assert!(full.progress.bytes < bytes_max * 11 / 10, "{full:?}");

    // A state of this cluster can have tens of thousands of steps.
    let wide = Start::empty(Cluster { nodes: 9, ..case("basic").cluster }, Mistakes::default()).unwrap();
    let full = search(&wide, &Bounds { messages: 6, ..bounds }, bytes_max, |_| true);
    assert_eq!(full.end, End::OutOfMemory);
    assert!(full.progress.bytes < bytes_max * 13 / 10, "{full:?}");

    let stopped = search(&start, &bounds, BYTES_MAX, |progress| progress.depth < 5);
    assert_eq!((stopped.end, stopped.progress.depth), (End::Stopped, 5));
}
