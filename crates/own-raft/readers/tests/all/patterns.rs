//! Logs in any wording: guessed patterns, a file of patterns, and marked parts of a line.

use observed::{Guarantee, Kind, Verdict};
use readers::{Files, Mark, Patterns};

use crate::{assert_sound, judgement, leaders, proof, run_of, sample, texts, try_read, with};

#[test]
fn a_file_of_patterns_shows_who_broke_which_rule() {
    let runs = try_read(&texts(&sample("course")), None).unwrap().runs;
    assert_eq!((&*runs[0].title, &*runs[1].title), ("Test (3A): first election", "Test (3B): a leader comes back"));
    assert_sound(&runs[0]);
    assert_eq!(leaders(&runs[1]), "1 S2, 2 S1");
    assert_eq!(proof(&runs[1], Guarantee::LeaderAppendOnly), ("S1".to_owned(), vec![17, 16]));
    assert_eq!(proof(&runs[1], Guarantee::StateMachineSafety), ("S1".to_owned(), vec![19, 12]));
    let failure = runs[1].events.last().unwrap();
    assert!(matches!(failure.kind, Kind::Failure(..)) && runs[1].clock.text(failure.at_us) == "3.900 s");
}

#[test]
fn a_leader_that_reports_its_new_role_late_has_dropped_nothing() {
    let mut files = texts(&sample("course"));
    files[0].1 = files[0].1.replace("S1 T2 sends heartbeats", "S1 T3 follows");
    let run = try_read(&files, None).unwrap().runs.remove(1);
    assert_eq!(judgement(&run, Guarantee::LeaderAppendOnly).verdict, Verdict::Held);
}

#[test]
fn the_usual_wordings_are_guessed() {
    let runs = try_read(&texts(&sample("course/two-tests.log")), None).unwrap().runs;
    assert_eq!((leaders(&runs[1]), runs[1].evidence.is_guessed), ("1 S2, 2 S1".to_owned(), true));
    let states = |name: &str, role: &str| {
        format!("1798268456.5 {name} role=follower term=0\n1798268457.5 {name} role={role} term=4\n")
    };
    assert_eq!(leaders(&run_of(&[("n1.log", states("n1", "follower")), ("n2.log", states("n2", "leader"))])), "4 n2");
    let mixed = "2025/01/02 03:04:05.1 [Server 1] starting election, term 2\n2025/01/02 03:04:05.2 [Server 2] term 2: ok\n\
                 2025/01/02 03:04:05.3 [Server 1] Switching to leader\n";
    assert_eq!(leaders(&run_of(&[("out.txt", mixed)])), "0 1");
}

#[test]
fn a_guess_proves_nothing_until_a_person_or_the_tester_confirms_it() {
    let text = "000100 LEAD S0 became leader at term 2\n000200 LEAD S1 became leader at term 2\n";
    let reading = try_read(&[("out.log", text)], None).unwrap();
    assert_eq!(with(&reading.runs[0], Verdict::Broken), []);
    assert!(judgement(&reading.runs[0], Guarantee::ElectionSafety).text.contains("S0 and S1 are both leaders"));
    let confirmed = try_read(&[("out.log", text)], Some(&reading.patterns.unwrap().confirmed())).unwrap();
    assert_eq!(proof(&confirmed.runs[0], Guarantee::ElectionSafety).1, [2, 1]);
    let run = run_of(&[("out.log", format!("{text}    config.go:9: term 2 has 2 (>1) leaders\n"))]);
    assert_eq!(proof(&run, Guarantee::ElectionSafety).1, [2, 1, 3]);
}

#[test]
fn marked_parts_become_patterns() {
    let text = "17 <ada> epoch#3 crowned after 2 ballots\n25 <bob> epoch#4 crowned after 3 ballots\n30 <bob> ü idle\n";
    let reading = try_read(&[("out.log", text)], None).unwrap();
    assert!(reading.runs.is_empty());
    let (mut patterns, line) = (reading.patterns.unwrap(), text.lines().next().unwrap());
    for (name, marked) in [("time", "17"), ("node", "ada"), ("term", "3"), ("leader", "crowned after 2")] {
        let (name, before, marked) =
            (name.to_owned(), line.split(marked).next().unwrap().to_owned(), marked.to_owned());
        patterns = Patterns::parse(&patterns.with_mark(&Mark { name, before, marked }).unwrap()).unwrap();
    }
    let run = try_read(&[("out.log", text)], Some(patterns.text())).unwrap().runs.remove(0);
    assert_eq!(
        (leaders(&run), run.span()),
        ("3 ada, 4 bob".to_owned(), (17_000_000, 25_000_000)),
        "{}",
        patterns.text()
    );
    let mut files = Files::default();
    files.add("out.log", text.into()).unwrap();
    let samples = patterns.samples(&files);
    let named: Vec<_> = samples[0].spans.iter().filter_map(|span| Some((span.name.as_deref()?, &*span.text))).collect();
    assert_eq!(named, [("time", "17"), ("node", "ada"), ("term", "3"), ("leader", "crowned after 2")]);
    assert!(samples[2].names.is_empty());
}

#[test]
fn a_wrong_pattern_is_named_with_its_line() {
    for (line, said) in [
        ("became leader", "must begin with a name"),
        ("king: crowned", "“king”"),
        ("vote: votes", "“for”"),
        ("term: {term} {term}", "only once"),
        ("unit: fast", "unit: 0.1 ms"),
        ("version: 2", "version: 1"),
    ] {
        let problem = Patterns::parse(&format!("# mine\n{line}\n")).unwrap_err().to_string();
        assert!(problem.starts_with("Line 2 ") && problem.contains(said), "{problem}");
    }
}

#[test]
fn each_turn_of_a_loop_of_tests_is_a_run() {
    let turn = |node| format!("10:00:0{node}.1 S{node} T1 became leader\nPASS\nok  \t6.5840/raft\t3.0s\n");
    let patterns = "node: S{node}\nterm: T{term}\nleader: became leader\n";
    let runs = try_read(&[("loop.log", turn(0) + &turn(1))], Some(patterns)).unwrap().runs;
    assert_eq!(Vec::from_iter(runs.iter().map(leaders)), ["1 S0", "1 S1"]);
}

#[test]
fn the_guess_knows_negations_votes_and_the_logs_of_go() {
    let lines = [
        "10:00:00.1 S0 T2 from=Candidate to=Leader",
        "10:00:00.2 S1 T2 failed to become leader",
        "10:00:00.3 S2 T2 voted for 0",
        "10:00:00.4 S2 T2 voted for 1",
        "10:00:00.5 S0 T2 has [{0 <nil>} {1 7} {2 8}]",
        "10:00:00.6 S0 T2 has [{0 <nil>} {1 7} {1 9}]",
        "10:00:00.7 S0 T2 applies index 2 command 9",
        "10:00:00.8 S2 T2 applies index 2 command 8",
    ];
    let run = run_of(&[("mine.log", lines.join("\n") + "\n")]);
    assert_eq!(leaders(&run), "2 S0");
    for guarantee in [Guarantee::OneVoteATerm, Guarantee::LeaderAppendOnly, Guarantee::StateMachineSafety] {
        let judgement = judgement(&run, guarantee);
        assert!(judgement.verdict == Verdict::Unknown && judgement.finding.is_some(), "{judgement:?}");
    }
}

#[test]
fn a_marked_log_and_one_of_its_entries_show_a_replaced_entry() {
    for (first, a, b, x) in [
        ("", "1:a", "1:b", "1:x"),
        ("log=", "{1 7}", "{1 8}", "{1 9}"),
        ("", "{Term:1 Command:10}", "{Term:1 Command:20}", "{Term:1 Command:30}"),
        ("", "1", "1", "2"),
    ] {
        let text = format!(
            "S1 T2 became leader\nS1 T2 now has {first}[{a} {b}]\nS1 T2 sends [{b}]\nS1 T2 now has {first}[{a} {x}]\nS1 T2 became leader\n"
        );
        let mut patterns = "node: S{node}\nterm: T{term}\nleader: became leader\n".to_owned();
        for (name, marked) in [("log", format!("{first}[{a} {b}]")), ("entry", a.to_owned())] {
            let (name, before) = (name.to_owned(), "S1 T2 now has ".to_owned());
            let mark = Mark { name, before, marked };
            patterns = Patterns::parse(&patterns).unwrap().with_mark(&mark).unwrap();
        }
        let runs = try_read(&[("out.log", text)], Some(&patterns)).unwrap().runs;
        assert_eq!(proof(&runs[0], Guarantee::LeaderAppendOnly).1, [4, 2], "{patterns}");
    }
}

#[test]
fn a_correct_log_is_sound_if_it_is_reversed_sorted_or_followed_by_another() {
    let patterns = &texts(&sample("course/two-tests.patterns"))[0].1;
    let log = |leader: u32| {
        [
            "002000 LEAD S9 T1 became a leader",
            "003000 LOG2 S9 T1 log is [1:a]",
            "003000 LOG1 S9 T1 log is [1:a 1:b]",
            "003500 LOG1 S9 T1 log is [1:a 1:b 1:c]",
            "050000 LEAD S9 T1 became a leader",
            "050000 TIMR S2 T1 waits",
        ]
        .map(|line| line.replace("S9", &format!("S{leader}")) + "\n")
    };
    let (mut reversed, mut sorted) = (log(0), log(0));
    reversed.reverse();
    sorted.sort();
    let second = "001000 TIMR S0 T0 waits\n".to_owned() + &log(1).concat();
    for (text, expected) in [
        (reversed.concat(), vec!["1 S0"]),
        (sorted.concat(), vec!["1 S0"]),
        (log(0).concat() + &second, vec!["1 S0", "1 S1"]),
    ] {
        let runs = try_read(&[("out.log", &text)], Some(patterns)).unwrap().runs;
        assert_eq!(Vec::from_iter(runs.iter().map(leaders)), expected, "{text}");
        runs.iter().for_each(assert_sound);
    }
}

#[test]
fn a_red_test_is_the_same_behind_a_ci_and_as_json_of_go() {
    let lines = [
        "000100 LEAD S0 became leader in T2",
        "000200 LEAD S1 became leader in T2",
        "    config.go:9: term 2 has 2 (>1) leaders",
    ];
    let wrappers: [fn(&str) -> String; 2] = [
        |line| format!("2025-01-01T00:00:01.1234567Z {line}\n"),
        |line| {
            let line = line.replace('>', "\\u003e");
            format!("{{\"Time\":\"2025-01-01T00:00:00Z\",\"Action\":\"output\",\"Output\":\"{line}\\n\"}}\n")
        },
    ];
    for wrap in wrappers {
        let run = run_of(&[("out.log", lines.map(wrap).concat())]);
        assert_eq!((proof(&run, Guarantee::ElectionSafety).1, run.span()), (vec![2, 1, 3], (10_000, 20_000)));
    }
}

#[test]
fn nodes_whose_clocks_differ_do_not_make_a_log_look_reversed() {
    let turn = |number: usize| {
        let (time, log) = (100_000 + 30 * number, "1:a ".repeat(2 * number));
        format!(
            "{time} LEAD S0 T1 became a leader\n{time} LOG1 S0 T1 log is [{log}]\n{time} LOG1 S0 T1 log is [{log}1:a]\n\
             {} TIMR S1 T1 waits\n{} TIMR S2 T1 waits\n",
            time - 100,
            time - 200
        )
    };
    let (text, patterns) = (String::from_iter((4..12).map(turn)), texts(&sample("course/two-tests.patterns")));
    let runs = try_read(&[("out.log", text)], Some(&patterns[0].1)).unwrap().runs;
    assert_eq!(judgement(&runs[0], Guarantee::LeaderAppendOnly).verdict, Verdict::Held);
}

#[test]
fn a_second_list_in_a_line_is_no_part_of_the_log() {
    let patterns = "node: S{node}\nlog: log = [{log}]\nentry: {term}:{command}\n";
    let runs = try_read(&[("own.log", "S1 log = [1:a 2:b], sent = [2:b]\n")], Some(patterns)).unwrap().runs;
    assert_eq!(observed::Cursor::default().at(&runs[0], i64::MAX)[0].last, Some(2));
}
