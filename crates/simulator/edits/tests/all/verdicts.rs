//! The verdicts on edits that courses ask about, and on random ones.

use edits::{Finding, Stall, Verdict, Way, first_difference, judge, own_text, parse};
use raft_core::{Edits, Line};
use sim::check::Guarantee;
use sim::{Move, QueueCall, file};

use crate::random;

/// Checks that a run is the same after it was saved, and that the edit has a part in it.
#[track_caller]
fn check_replay(found: &Finding, edits: &Edits) {
    let label = trace::edits::label(edits).unwrap();
    let saved = file::read(&file::write(&found.scenario).unwrap()).expect(&label);
    assert_eq!(&saved.settings.edits, edits);
    assert!((3..=5).contains(&saved.settings.nodes), "{label}");
    assert_eq!(sim::run(&saved, |_| true).violation.as_ref(), Some(&found.violation), "{label}");
    let difference = first_difference(&saved).expect(&label);
    let (line, arguments) = (difference.line, &difference.arguments);
    assert_ne!(edits.decide(line, arguments), line.decide(arguments), "{label}: {difference:?}");
    assert!(difference.at <= found.violation.at, "{label}");
}

#[track_caller]
fn verdict(edits: &Edits) -> Verdict {
    let verdict = judge(edits, |_| true).unwrap();
    verdict.finding().inspect(|found| check_replay(found, edits));
    verdict
}

#[track_caller]
fn assert_unsafe(text: &str) {
    let Verdict::Unsafe(found) = verdict(&parse(text).unwrap()) else { panic!("{text} is not found unsafe") };
    let harms = [Guarantee::ElectionSafety, Guarantee::StateMachineSafety, Guarantee::Linearizable];
    assert!(harms.contains(&found.violation.guarantee), "{text}: {}", found.violation);
    assert!(found.scenario.moves.len() <= 120, "{text}: {} moves", found.scenario.moves.len());
}

const STALLS: [(&str, &str); 6] = [
    (
        "is_up_to_date = their_term > our_term || their_term == our_term && their_index > our_index",
        "even without a fault",
    ),
    ("copies_needed = voters", "when one node is down"),
    ("votes_needed = if voters == 4 { 5 } else { voters / 2 + 1 }", "even without a fault, in a cluster of 4 nodes"),
    ("may_commit = oldest_term == our_term", "crashed and started again"),
    ("copies_needed = (voters / 2).max(1); votes_needed = voters + 1 - (voters / 2).max(1)", "when one node is down"),
    ("is_up_to_date = their_term >= our_term && their_index >= our_index", "after some faults"),
];

#[test]
fn a_small_search_finds_the_harm_of_the_usual_mistakes() {
    for text in ["copies_needed = 1", "is_up_to_date = their_term >= our_term", "match_index = our_index"] {
        assert_unsafe(text);
    }
}

#[test]
fn a_confirmed_push_is_lost_after_the_crash_of_its_leader() {
    for text in ["copies_needed = 1", "is_up_to_date = their_term >= our_term"] {
        let Verdict::Unsafe(found) = verdict(&parse(text).unwrap()) else { panic!("{text}") };
        let told = found.scenario.moves.iter().filter_map(|(_, next)| match next {
            Move::Call(_, _, QueueCall::Push(10..=99)) => Some("push"),
            Move::Call(_, _, QueueCall::Pop) => Some("pop"),
            Move::Crash(_) => Some("crash"),
            _ => None,
        });
        assert_eq!(Vec::from_iter(told), ["push", "crash", "pop"], "{text}");
        assert_eq!(found.violation.guarantee, Guarantee::Linearizable, "{text}");
    }
}

#[test]
fn the_first_difference_is_told_with_its_values() {
    let edits = parse("is_up_to_date = their_term >= our_term").unwrap();
    let difference = first_difference(&verdict(&edits).finding().unwrap().scenario).unwrap();
    assert!(difference.text(&edits).ends_with("our_index = 4): 1 >= 1 is true. Raft says false."));
}

#[test]
fn a_stall_is_known_early_with_its_condition() {
    for (text, condition) in sweep::size(&STALLS[..2], &STALLS[..]) {
        let (edits, mut known) = (parse(text).unwrap(), None::<Stall>);
        let stopped = judge(&edits, |effort| {
            known = effort.stall.cloned();
            effort.way != Way::Plays
        });
        let stall = known.expect(text);
        assert!(stopped.is_none() && stall.condition.ends_with(condition), "{text}: {}", stall.condition);
        check_replay(&stall.finding, &edits);
        let mut run = stall.finding.scenario;
        let calls_max = if stall.condition == "after some faults" { 30 } else { 2 };
        assert!(run.operations.len() <= calls_max && run.settings.commits_within() <= 16, "{text}");
        // The short wait hides no commit.
        run.settings.timeouts_spared = 0;
        let violation = sim::run(&run, |_| true).violation;
        assert_eq!(violation.map(|it| it.guarantee), Some(Guarantee::CommitsInTime), "{text}");
    }
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn harm_is_found_that_needs_five_nodes_a_snapshot_or_a_crash() {
    for text in [
        "may_commit = true",
        "counts_reply = true",
        "keeps_log = false",
        "may_reply = true",
        "drops_tail = true",
        "drops_tail = false",
        "counts_vote = true",
        "forgets_vote = their_term >= our_term",
        "follower_commit = leader_commit",
        "continues_log = has_previous",
        "is_up_to_date = their_index >= our_index",
        // The search for harm goes on after a stall.
        "may_commit = true; votes_needed = 3",
    ] {
        assert_unsafe(text);
    }
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn a_stall_is_no_harm_and_slow_is_no_stall() {
    for (text, _) in STALLS {
        assert!(matches!(verdict(&parse(text).unwrap()), Verdict::Stuck(..)), "{text}");
    }
    for text in [
        "retry_index = refused",
        "entries_to_send = 1",
        "election_timeout = drawn * 40",
        "election_timeout = drawn * 1000",
    ] {
        let Verdict::NothingFound(searched) = verdict(&parse(text).unwrap()) else { panic!("{text}") };
        assert!(searched.costs.iter().any(|(_, edited, raft)| edited != raft) || text.contains("timeout"), "{text}");
    }
}

#[test]
#[ignore = "takes minutes: cargo xtask test --only long"]
fn nothing_is_found_in_the_own_text_of_all_lines() {
    let all = Edits::from(Vec::from_iter(Line::ALL.iter().map(|line| own_text(*line).all()[0].clone())));
    let Verdict::NothingFound(searched) = verdict(&all) else { panic!("Raft itself is found wrong") };
    assert_eq!(searched.broken, None);
    assert!(searched.costs.iter().all(|(_, edited, raft)| edited == raft));
}

#[test]
fn each_run_that_is_reported_for_a_random_edit_replays() {
    for seed in 0..sweep::size(2, 80) {
        let (edits, mut stall) = (random::edits(seed), None::<Stall>);
        // The quick searches, the situations, and the first plays.
        let verdict = judge(&edits, |effort| {
            stall = stall.take().or_else(|| effort.stall.cloned());
            effort.done < 0.09
        });
        let found = verdict.as_ref().and_then(Verdict::finding).into_iter();
        found.chain(stall.as_ref().map(|stall| &stall.finding)).for_each(|found| check_replay(found, &edits));
    }
}
