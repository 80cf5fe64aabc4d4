//! Logs as people type and paste them.

use given_logs::{parse, parse_with_notes};
use page_protocol::GivenNode;

use crate::logs_in;

#[test]
fn every_usual_form_gives_the_same_logs() {
    for (text, first_name) in [
        ("1 1 4\n1 2\n-", "S1"),
        ("\u{feff}1,1,4\r\n1, 2\r\n[]\r\n\r\n", "S1"),
        ("\t1\t2\t3\n1\t1\t1\t4\n2\t1\t2\n3\t", "1"),
        ("leader 1 1 4\nfollower 1 2\nfollower", "leader"),
        ("Figure 8 (c)\nLogs:\nLeader (term 8): 1 1 4\nFollower 1: 1 2\nFollower 2:", "Leader"),
        ("A:\n1 1 4\nB:\n1 2\nC:\n-", "A"),
        ("A;1;1;4\nB;1;2;\nC;;;", "A"),
        ("1. 1 1 4\n2. 1 2\n3. -", "1"),
        ("S1: 1 1 4; S2: 1 2; S3:", "S1"),
        ("1: 1 1 4\n2: 1 2\n3: empty", "1"),
        ("(a) 1 1 4\n(b) 1\u{a0}2\n(c)", "(a)"),
        ("a) 1 1 4\rb) 1 2\rc) –", "a)"),
        ("Server 1 1 1 4\nServer 2 1 2\nServer 3", "Server 1"),
        ("A = [1, 1, 4]\nB = [1, 2]\nC = []", "A"),
        ("(1, 1, 4)\n(1, 2)\n(empty)", "S1"),
        ("\t1\t2\t3\nNode 1\t1\t1\t4\nNode 2\t1\t2\t\nNode 3\t\t\t", "Node 1"),
        (
            "| Server | 1 | 2 | 3 |\n|---|:-:|---|---|\n| **S1** | 1 | 1 | 4 |\n| S2 | 1 | 2 | |\n| S3 | - | - | - |",
            "S1",
        ),
        ("\"index\",1,2,3\n\"S1\",1,1,4\n\"S2\",1,2,\n\"S3\",,,", "S1"),
        ("S1 & 1 & 1 & 4 \\\\\nS2 & 1 & 2 & \\\\\nS3 & & & \\\\", "S1"),
        ("log index 1 2 3\nleader for term 8 1 1 4\n(a) 1 2\n(b)", "leader"),
    ] {
        let given = parse(text).unwrap_or_else(|why| panic!("{text}: {why}"));
        assert_eq!(logs_in(&given), [vec![1, 1, 4], vec![1, 2], vec![]], "{text}");
        assert_eq!(given.nodes[0].name, first_name);
        assert_eq!(parse(&given.to_string()), Ok(given));
    }
    assert_eq!(parse("1 2 3\n1 2").unwrap().nodes.len(), 2, "without names, no row is a heading");
}

#[test]
fn terms_votes_commit_indexes_and_crashes_follow_the_log() {
    let expected = GivenNode {
        name: "S1".to_owned(),
        log: vec![1, 2],
        term: Some(3),
        vote: Some(1),
        has_not_voted: false,
        commit: Some(1),
        is_down: true,
    };
    for line in [
        "1 2 term 3 vote 2 commit 1 down",
        "S1 1 2 (term: 3, voted for Node 2, commit index 1, crashed)",
        "S1: currentTerm=3 votedFor=node2 commitIndex=1 log=[1,2] down",
    ] {
        let given = parse(&format!("{line}\nNode 2: 1 votedFor=null")).unwrap();
        assert_eq!((&given.nodes[0], given.nodes[1].vote), (&expected, None), "{line}");
        assert!(given.nodes[1].has_not_voted);
        assert_eq!(parse(&given.to_string()), Ok(given));
    }
}

#[test]
fn an_error_names_its_line_and_its_cause() {
    for (text, words) in [
        (" \n", "one line for each of 1 to 9 nodes"),
        (&"1\n".repeat(10), "one line for each of 1 to 9 nodes"),
        ("1\n\n11144", "Line 3: “11144” is no number from 1 to 99"),
        ("10 11 12\nS1: 3\nS2: 3 3 4", "begins at index 10"),
        ("index 1 2\nterm 1 1", "Line 2: “1” cannot stand here"),
        ("index 1\nS1 1\nindex 1", "Line 3: “index” cannot be the name"),
        ("S1: (1,1) (2,2)", "pairs of numbers"),
        ("T1 T1 T2", "“T1” is no number"),
        ("1 0", "“0” is no number from 1"),
        ("1 x←3", "“x←3” is no number"),
        ("1 _ 2", "no gaps"),
        ("S1\t1\t\t2", "no gaps"),
        ("1 term", "A value must follow “term”"),
        ("1 vote S9", "no node has this name"),
        ("a: 1\n(A) 1", "Line 2: Two nodes are called “(A)”"),
        (&"1 ".repeat(25), "at most 24 entries"),
        ("Consider the following logs of five servers", "too long for the name"),
        (&"1".repeat(1_000_000), "far longer"),
    ] {
        let why = parse(text).unwrap_err();
        assert!(why.contains(words), "{why}");
    }
}

#[test]
fn a_line_that_could_be_meant_otherwise_gets_a_note() {
    let notes = |text| parse_with_notes(text).unwrap().1.join(" ");
    assert_eq!(notes("1 2 3\nS2: 1 2"), "Line 1 was skipped as a heading.");
    assert!(notes("1 2 3\n1 1 2").starts_with("The first line was read as a log."));
    assert_eq!(notes("1 1 3\n1 1 2"), "");
}
