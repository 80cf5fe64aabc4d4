//! The answer quotes what the lines complain of, and claims no more than they state or prove.

use observed::{Level, Run, Verdict};

use crate::outages::told;
use crate::{leaders, run_of, sample, texts, try_read, with};

fn excerpt(name: &str) -> Run {
    run_of(&texts(&sample(&format!("excerpts/{name}.log"))))
}

fn guessed(name: &str) -> Vec<Run> {
    try_read(&texts(&sample(&format!("guess/{name}.log"))), None).unwrap().runs
}

fn complaints(run: &Run) -> Vec<(Level, usize, &str)> {
    run.complaints.iter().map(|it| (it.level, it.count, &*it.text)).collect()
}

#[test]
fn a_panic_comes_first_and_equal_errors_are_quoted_once() {
    let run = excerpt("etcd-panic");
    assert!(
        told(&run).starts_with("“etcd-panic” has a fatal line: “raft: tocommit(9000) is out of range"),
        "{}",
        told(&run)
    );
    assert_eq!((run.complaints.len(), run.complaints[0].count), (1, 1));
    let run = excerpt("only-errors");
    assert_eq!(complaints(&run)[0], (Level::Error, 3, "raft: Failed to get log at index 700: log not found"));
    assert_eq!(complaints(&run)[1].1, 2);
}

#[test]
fn each_way_to_write_a_level_is_read_and_a_quoted_level_is_not() {
    let leads = "2031-03-04 10:00:00.000000 I | raft: aaaa1111aaaa1111 became leader at term 2\n";
    for (line, expected) in [
        (
            r#"{"level":"warn","msg":"dropped a message","error":"pipe is full"}"#,
            Some((Level::Warning, "dropped a message: pipe is full")),
        ),
        (
            r#"{"@level":"error","@message":"cannot save","error":"no space"}"#,
            Some((Level::Error, "cannot save: no space")),
        ),
        (r#"a1 | {"level":"fatal","msg":"cannot open the log"}"#, Some((Level::Panic, "cannot open the log"))),
        ("[2031-03-04 10:00:01,000] ERROR [Log] disk 7 is gone", Some((Level::Error, "[Log] disk 7 is gone"))),
        ("[7] 2031/03/04 10:00:01.1 [WRN] slow consumer", Some((Level::Warning, "slow consumer"))),
        ("2031-03-04 10:00:01.000000 W | wal: broken tail", Some((Level::Warning, "wal: broken tail"))),
        ("thread 'raftstore-1' panicked at 'bad index'", Some((Level::Panic, "panicked at 'bad index'"))),
        (r#"{"level":"fatal","ts":"2031-03-04T10:00:01Z","msg":"cannot sa"#, Some((Level::Panic, "cannot sa"))),
        ("==> Error starting agent: no disk", Some((Level::Error, "==> Error starting agent: no disk"))),
        (
            "etcd.service: Main process exited, code=killed, status=9/KILL",
            Some((Level::Panic, "Main process exited, code=killed, status=9/KILL")),
        ),
        ("2031-03-04T10:00:01.000Z [INFO]  agent: a client said: [ERROR] panic: oh", None),
    ] {
        let run = run_of(&[("own.log", format!("{leads}{line}\n"))]);
        assert_eq!(complaints(&run), Vec::from_iter(expected.map(|(level, text)| (level, 1, text))), "{line}");
        let has_ended = expected.is_some_and(|(level, _)| level == Level::Panic) && !line.starts_with("a1 |");
        assert_eq!(told(&run).contains("has stopped as the leader"), has_ended, "{}", told(&run));
    }
}

#[test]
fn a_cause_is_named_only_if_a_line_states_it() {
    for (name, stated, guessed) in [
        ("vault-shutdown", "v1 stepped down, and its lines do not say why.", "had not stepped down"),
        ("vault-init", "no recognised line says why", "crash"),
        ("hand-over-to-first-leader", "11 handed the leadership over to 12.", "first leader"),
        ("kraft-silent-voters", "3 has not answered a request of 1", "1 has not answered"),
        ("etcd-without-election", "These are lines of etcd, without an election.", "pattern"),
    ] {
        let told = told(&excerpt(name));
        assert!(told.contains(stated) && !told.contains(guessed), "{name}: {told}");
    }
}

#[test]
fn nothing_is_held_or_explained_on_a_guess_and_no_term_is_borrowed() {
    for name in ["json-holds-a-suspicion", "peer-term-taken-as-own", "borrowed-term"] {
        for run in guessed(name) {
            assert_eq!(with(&run, Verdict::Held), [], "{name}");
            assert!(observed::reigns(&run).iter().all(|it| it.reason.is_empty() && it.leaderless.is_none()), "{name}");
            assert!(run.notices.iter().any(|it| it.contains("ftq lab")), "{name}");
        }
    }
    let mut files = readers::Files::default();
    files.add("out.log", std::fs::read(sample("guess/two-runs-without-headers.log")).unwrap()).unwrap();
    let reading = readers::read(&files, None, |_| true).unwrap();
    let doubt = reading.patterns.unwrap().doubt(&files, &reading.runs).unwrap();
    assert!(doubt.sentence.contains("probably have several runs"));
    assert_eq!(leaders(&guessed("borrowed-term")[1]), "0 0");
    crate::assert_sound(&guessed("peer-term-taken-as-own")[0]);
}

#[test]
fn a_complaint_is_quoted_from_a_log_of_no_known_format_and_a_panic_from_a_file_of_its_own() {
    let two_tests = std::fs::read_to_string(sample("guess/borrowed-term.log")).unwrap();
    let log = format!("app ERROR disk full\n{two_tests}\nwarning: term changed\n");
    let runs = try_read(&[("out.log", log)], None).unwrap().runs;
    assert_eq!(
        Vec::from_iter(runs.iter().map(complaints)),
        [[(Level::Error, 1, "disk full")], [(Level::Warning, 1, "term changed")]]
    );

    let leads = "2031-03-04 10:00:00.000000 I | raft: aaaa1111aaaa1111 became leader at term 2\n";
    let others = [("n1.stderr", "panic: no room\n"), ("notes.txt", "Look for panic: or ERROR here.\n")];
    let files = [("n1.log", leads)].into_iter().chain(others);
    let run = run_of(&Vec::from_iter(files.map(|(name, text)| (name, text.to_owned()))));
    assert_eq!(complaints(&run), [(Level::Panic, 1, "panic: no room")]);
    assert!(told(&run).contains("has a fatal line"));
}

#[test]
fn a_follower_that_is_quiet_may_have_a_leader() {
    let line = |second: u32, text: &str| format!("2031-03-04T10:00:{second:02}.000Z [INFO]  raft: {text}\n");
    let enters =
        |second, role: &str| line(second, &format!("entering {role} state: node=\"Node at 10.0.0.1:8300 [{role}]\""));
    let loses = |second, leader: u32| {
        let lost = format!("heartbeat timeout reached, starting election: last-leader-addr=10.0.0.{leader}:8300");
        line(second, &lost) + &enters(second, "candidate")
    };
    let told_of = |log: String| told(&run_of(&[("own.log", log)]));
    let before = enters(0, "leader") + &enters(5, "follower");

    // Only the loss tells that node 2 has led in between.
    let told = told_of(before.clone() + &loses(40, 2) + &enters(42, "candidate"));
    assert!(told.starts_with("In these lines, nobody has led for 2.0 s"), "{told}");
    assert!(told.contains("The last leader that they name is 10.0.0.2:8300."), "{told}");
    let told = told_of(before + &loses(40, 2) + &enters(44, "follower"));
    assert!(told.starts_with("These lines do not show who leads"), "{told}");
}

#[test]
fn a_panic_outside_a_test_ends_the_reign_of_the_node_whose_file_has_it() {
    let log = |node: u32, role: &str| format!("10:00:0{node}.000 node {node} became {role} in term 2\n");
    for fatal in ["panic: no room", "fatal error: out of memory", "10:00:09.000 [FATAL] no disk"] {
        for (dead, still_leads) in [(1, false), (2, true)] {
            let files = [(1, "leader"), (2, "follower")].map(|(node, role)| {
                let end = if node == dead { fatal } else { "" };
                (format!("n{node}.log"), format!("{}{end}\n", log(node, role)))
            });
            let told = told(&run_of(&files));
            assert!(told.starts_with(&format!("“n{dead}” has a fatal line")), "{told}");
            assert!(!told.contains("The test has failed"), "{told}");
            assert_eq!(told.contains("leads term 2"), still_leads, "{told}");
        }
    }
}

#[test]
fn a_test_of_the_course_without_debug_lines_points_to_the_lab_and_offers_no_empty_patterns() {
    for end in ["  ... Passed --   3.0  3   60\nPASS", "--- FAIL: TestVote (5.00s)\nFAIL"] {
        let mut files = readers::Files::default();
        let log = format!("Test (2A): a vote ...\n{end}\n");
        files.add("out.log", log.into_bytes()).unwrap();
        let reading = readers::read(&files, None, |_| true).unwrap();
        let mut notices = reading.runs.iter().flat_map(|run| &run.notices).chain(&reading.notices);
        assert!(notices.any(|it| it.contains("ftq lab")), "{end}");
        assert_eq!(reading.patterns.unwrap().doubt(&files, &reading.runs), None);
    }
}

#[test]
fn given_patterns_read_a_line_of_any_level() {
    let patterns =
        "node: node {node}\nterm: term {term}\nleader: became leader\nfollower: became follower\nstop: goes down\n";
    for level in ["[INFO]", "[ERROR]", "[FATAL]", "level=fatal", "fatal error:"] {
        let log = format!(
            "10:00:01.000 node 1 became leader in term 2\n10:00:02.000 node 2 became follower in term 2\n10:00:03.000 {level} node 1 goes down\n"
        );
        let runs = try_read(&[("out.log", log)], Some(patterns)).unwrap().runs;
        assert!(observed::reigns(&runs[0])[0].ended.is_some(), "{level}");
    }
}
