//! Questions about the figures of the paper, and cases that are easy to get wrong.

use given_logs::{check, disks, parse, report, starting_state};
use page_protocol::{Ballot, Fate, LogsReport};

use crate::{Log, assert_witnesses_replay, given, safe_lengths};

const FIGURE_7: &str = "leader: 1 1 1 4 4 5 5 6 6 6 down
    (a) 1 1 1 4 4 5 5 6 6
    (b) 1 1 1 4
    (c) 1 1 1 4 4 5 5 6 6 6 6
    (d) 1 1 1 4 4 5 5 6 6 6 7 7
    (e) 1 1 1 4 4 4 4
    (f) 1 1 1 2 2 2 3 3 3 3 3";

fn about(text: &str) -> LogsReport {
    report(&parse(text).unwrap())
}

#[test]
fn in_figure_7_a_c_and_d_can_be_elected() {
    let report = about(FIGURE_7);
    let results = report.candidates.iter().map(|it| (it.votes, it.can_win));
    let expected = [(0, false), (4, true), (2, false), (5, true), (6, true), (3, false), (1, false)];
    assert_eq!(Vec::from_iter(results), expected);
    let of_a = report.candidates[1].ballots.iter().map(|(ballot, why)| (*ballot, why.as_str()));
    let expected = [
        (Ballot::Silent, "has crashed"),
        (Ballot::Yes, "its own vote"),
        (Ballot::Yes, "last term 6 > 4"),
        (Ballot::No, "length 9 < 11"),
        (Ballot::No, "last term 6 < 7"),
        (Ballot::Yes, "last term 6 > 4"),
        (Ballot::Yes, "last term 6 > 3"),
    ];
    assert_eq!(Vec::from_iter(of_a), expected);
}

#[test]
fn a_given_term_or_vote_only_delays_a_vote() {
    let ballots = &about("1 1; 1 term 2 vote S3; 1 term 5").candidates[0].ballots;
    assert_eq!(ballots[1], (Ballot::Later, "has voted in term 2".to_owned()));
    assert_eq!(ballots[2], (Ballot::Later, "is already in term 5".to_owned()));
}

#[test]
fn no_node_starts_where_it_could_win_a_used_term() {
    let terms = |text| Vec::from_iter(disks(&parse(text).unwrap()).iter().map(|disk| disk.hard_state.term.0));
    assert_eq!(terms(FIGURE_7), [7; 7]);
    assert_eq!(terms("1 2; 1 2; 1"), [2, 2, 1]);
    assert_eq!(terms("1 2; 1 term 2 vote S1; 1"), [2, 2, 1]);
}

#[test]
fn possible_logs_have_these_safe_entries_and_runs_for_all_others() {
    let cases: [(&str, &[usize]); 12] = [
        ("1 1 1 2 3 3 3 3; 1 1 1 2 3; 1 1 1 2 3 3 3 3; 1 1; 1 1 1 2 3 3 3", &[7, 5, 7, 2, 7]),
        (FIGURE_7, &[9, 9, 4, 9, 9, 5, 3]),
        // Figure 8, from (a) to (e).
        ("1 2; 1 2; 1; 1; 1", &[1; 5]),
        ("1 2; 1 2; 1; 1; 1 3", &[1; 5]),
        ("1 2 4; 1 2; 1 2; 1; 1 3", &[1; 5]),
        ("1 3; 1 3; 1 3; 1 3; 1 3", &[2; 5]),
        ("1 2 4; 1 2 4; 1 2 4; 1; 1 3", &[3, 3, 3, 1, 1]),
        // The leader of term 4 has left no entry.
        ("1 2; 1 2; 1 2; 1; 1 3", &[1; 5]),
        // All nodes that can win now have the first entry. But the first node can shorten the others' logs, and then the last wins.
        ("1 2 4; 1 5; 1 5; -; 3", &[0; 5]),
        // The same, but the second node has to overwrite the third one first.
        ("1 2 5; 1 4; 1 2 5; -; 3", &[0; 5]),
        // The first two have their entry from a node whose entry of term 4 is gone.
        ("1; 1; 2; 3; 5 6; 5 7; 5 6", &[0; 7]),
        ("-; -; -", &[0; 3]),
    ];
    for (text, safe) in cases {
        let report = about(text);
        assert_eq!((report.can_occur, &safe_lengths(&report)[..]), (Some(true), safe), "{text}: {}", report.why);
        assert_witnesses_replay(&report);
    }
}

#[test]
fn impossible_logs_name_their_entries_and_the_rule() {
    for (text, words, cells) in [
        ("1 3 2; 1", "never fall", vec![(0, 2), (0, 3)]),
        ("1 1 3; 1 2 3; 1", "Log Matching", vec![(0, 2), (0, 3), (1, 2), (1, 3)]),
        ("1 1 3; 1 3; 1", "begin at index 3 in one log, and at index 2", vec![(0, 3), (1, 2)]),
        (
            "1 2; 1 3; 1 4",
            "won term 4. The log of its leader ended with entry 1 of term 1",
            vec![(0, 2), (1, 2), (2, 2)],
        ),
        ("1; 2", "began with an empty log, and needed 2 votes", vec![(0, 1), (1, 1)]),
        ("1 2 term 1; 1", "in term 1 has an entry of term 2", vec![(0, 2)]),
        ("1 vote 2; 1 vote 3; 1 vote 1", "got 2 votes", vec![(0, 1), (1, 1), (2, 1)]),
        ("1 commit 2; 1", "before its commit index 2", vec![(0, 1)]),
        ("1 2; 1 term 1; 1 term 1", "got 2 votes", vec![(0, 2)]),
        ("1 2 commit 2; 1 2; 1 3", "committed in an earlier term", vec![(0, 2)]),
        ("1 term 2 vote 2; 1 term 1; 1", "was no candidate in this term", vec![]),
        ("1 term 2 vote none; 1 term 1", "no node can have begun", vec![]),
        ("1 1 term 2 vote 2; 1 term 2; 1 term 1", "its own log was more up to date", vec![]),
        ("1 2 vote 2; term 2 vote 2; 1 term 2 vote 1", "was no candidate", vec![]),
        ("1 2 vote 1; 1 1 term 2; 1 term 1", "No node can have won term 2", vec![(0, 2)]),
        ("1 2 4; 1 2 4; 1 2 term 3 commit 2; 1 2 4; 1 3", "no leader up to its term", vec![(2, 2)]),
    ] {
        let report = about(text);
        assert_eq!(report.can_occur, Some(false), "{text}");
        assert!(report.why.contains(words), "{text}: {}", report.why);
        assert_eq!(Vec::from_iter(report.culprits.iter().map(|it| (it.row, it.index))), cells, "{text}");
    }
    assert_eq!(about("1; 1; 2; 3; 4 5; 4 6; 4 5").can_occur, Some(false), "no term is free for the lost entry");
    assert_eq!(about("1; 2; 3; 4; 5; 6; 7; 8").can_occur, None);
}

#[test]
fn the_run_has_the_given_terms_votes_commit_indexes_and_crashes() {
    for text in [
        "S1: 1 2 4 crashed; S2: 1 2 term 4 vote S1 commit 1; S3: 1 2; S4: 1; S5: 1 3",
        "1 2 term 2 vote 2; 1 2 term 2 vote 2; 1 term 2 vote 2",
        "1 1 term 3 vote 1 commit 2; 1 1 term 3 vote 2 commit 1; 1 term 3 vote none commit 0 crashed",
        "1 1 1 2 3 3 3 3 commit 7; 1 1 1 2 3 commit 4; 1 1 1 2 3 3 3 3 commit 7; 1 1 commit 2; 1 1 1 2 3 3 3 commit 6",
        &FIGURE_7.replace("down", "term 8 vote leader down").replace("7 7", "7 7 commit 9"),
        "1 1 term 4 vote 1",
        // The first node must learn the term from an answer, because an append would raise its commit index.
        "1 1 term 4 vote none commit 1; 1 1 4 term 4 vote 2 commit 2; 1 1 4 term 4 vote 2 commit 2",
        // Two earlier leaders must step down without a restart.
        "1 2 term 6 vote 3 commit 1; 1 4 term 4 vote 3 commit 2; 1 4 term 6 vote 3 commit 2",
        "term 99; -; -",
    ] {
        let report = about(text);
        assert_eq!(report.can_occur, Some(true), "{text}: {}", report.why);
        assert!(!report.why.contains("crash"), "{text}: {}", report.why);
        assert_witnesses_replay(&report);
    }
}

#[test]
fn a_leader_that_lacks_its_own_entry_has_lost_it_in_a_crash() {
    let report = about("S1: 1 2 term 2 vote S1; S2: 1 term 2 vote S2; S3: 1 term 2 vote S2");
    assert_eq!(report.can_occur, Some(true));
    assert!(report.why.starts_with("But only if the leader of term 2"), "{}", report.why);
    assert_witnesses_replay(&report);
}

#[test]
fn run_it_keeps_given_terms_and_a_lesson_needs_no_run_to_them() {
    let start = starting_state(&parse("1 2 term 2; 1 term 2; 1 term 1").unwrap()).unwrap();
    assert_eq!(Vec::from_iter(disks(&start).iter().map(|it| it.hard_state.term.0)), [2, 2, 1]);
    let impossible = parse("1 term 2 vote 2; 1 term 1; 1").unwrap();
    assert!(starting_state(&impossible).is_err() && check(&impossible).is_ok());
}

#[test]
fn in_figure_7_the_entries_of_e_and_f_that_differ_are_doomed() {
    let letter = |fate: &Fate| match fate {
        Fate::Safe => 's',
        Fate::Open { .. } => 'o',
        Fate::Doomed { .. } => 'd',
    };
    let fates = about(FIGURE_7).fates;
    let rows = fates[3..].iter().map(|log| String::from_iter(log.iter().map(letter)));
    assert_eq!(Vec::from_iter(rows), ["sssssssssoo", "sssssssssooo", "sssssdd", "sssdddddddd"]);
}

#[test]
fn the_largest_logs_have_runs_that_fit_into_a_file() {
    let log = |row: u8| -> Log { (0..24).map(|index| 4 + index * 4 + row % 4).collect() };
    let mut largest = given(&Vec::from_iter((0..9).map(log)));
    assert_witnesses_replay(&report(&largest));
    for (row, node) in largest.nodes.iter_mut().enumerate() {
        (node.term, node.commit, node.is_down) = ((row == 3).then_some(99), Some(0), row == 0);
    }
    assert_witnesses_replay(&report(&largest));
}
