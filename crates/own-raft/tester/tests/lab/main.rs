//! Tests recordings of a lab with orders of events that only a race produces, and with each kind of stall.

mod entries;
mod stalls;
mod tap;

use tester::LabTest;

/// Reads lines after the starts of three nodes, whose lives have their numbers. Each line is a life, a kind and further fields.
fn recorded(lines: &[(u8, &str, &str)]) -> LabTest {
    let starts = (0..3).map(|node| format!(r#"{{"life":{node},"kind":"start","node":{node},"nodes":3}}"#));
    let lines = lines.iter().map(|(life, kind, fields)| format!(r#"{{"life":{life},"kind":"{kind}",{fields}}}"#));
    LabTest::of_lines(&starts.chain(lines).chain(["=== RUN Red".to_owned()]).collect::<Vec<_>>().join("\n"))
}

#[test]
fn a_killed_instance_that_still_applies_is_a_clue() {
    let apply = r#""body":{"CommandValid":true,"CommandIndex":5,"Command":7}"#;
    let test = recorded(&[(9, "start", r#""node":1"#), (1, "apply", apply)]);
    assert!(test.stall.unwrap().text.starts_with("A killed instance of n1"));
}

#[test]
fn a_vote_counts_only_if_its_reply_comes_before_the_crash() {
    let mut lines = [
        (0, "call", r#""call":1,"node":1,"method":"RequestVote","body":{"Term":1}"#),
        (1, "handle", r#""call":1"#),
        (1, "crash", r#""us":0"#),
        (1, "reply", r#""call":1,"body":{"Term":1,"VoteGranted":true}"#),
        (9, "start", r#""node":1"#),
        (2, "call", r#""call":2,"node":1,"method":"RequestVote","body":{"Term":1}"#),
        (9, "handle", r#""call":2"#),
        (9, "reply", r#""call":2,"body":{"Term":1,"VoteGranted":true}"#),
    ];
    assert_eq!(recorded(&lines).first_mistake(), Ok(None));
    lines.swap(2, 3);
    assert!(recorded(&lines).first_mistake().unwrap().unwrap().text.contains("second vote"));
}

#[test]
fn commands_with_indexes_of_their_own_are_compared_only_between_nodes() {
    let entries = r#""Entries":[{"Term":1,"Command":"no-op"},{"Term":1,"Command":7}]"#;
    let append =
        |commit| format!(r#""call":1,"node":1,"body":{{"Term":1,"PrevLogIndex":0,"LeaderCommit":{commit},{entries}}}"#);
    let lines = [
        (0, "call", &*append(0)),
        (1, "handle", r#""call":1"#),
        (0, "call", &append(2)),
        (0, "apply", r#""body":{"CommandValid":true,"CommandIndex":1,"Command":7}"#),
        (1, "apply", r#""body":{"CommandValid":true,"CommandIndex":1,"Command":8}"#),
    ];
    assert_eq!(recorded(&lines[..4]).first_mistake(), Ok(None));
    assert!(recorded(&lines).first_mistake().unwrap().unwrap().text.contains("differs"));
}

/// Returns the fields of an append to a node, with one entry.
fn append(to: u8, term: u8, (index, previous_term): (u8, u8), entry_term: u8) -> String {
    let body = format!(
        r#""Term":{term},"PrevLogIndex":{index},"PrevLogTerm":{previous_term},"Entries":[{{"Term":{entry_term}}}]"#
    );
    format!(r#""node":{to},"body":{{{body}}}"#)
}

const NOTHING: &str = r#""us":0"#;

#[test]
fn an_append_that_arrives_from_a_crashed_node_counts_for_its_receiver() {
    let test = recorded(&[
        (0, "call", &append(1, 1, (0, 0), 1)),
        (1, "handle", NOTHING),
        (0, "crash", NOTHING),
        (0, "call", &append(2, 1, (0, 0), 1)),
        (2, "handle", NOTHING),
        (1, "call", &append(2, 2, (1, 1), 2)),
        (2, "handle", NOTHING),
        (2, "reply", r#""body":{"Term":2,"Success":true}"#),
    ]);
    assert_eq!(test.first_mistake(), Ok(None));
    assert_eq!(test.records.iter().filter(|it| it.node == "n0" && it.kind == "role").count(), 1);
}

#[test]
fn a_leader_may_show_late_that_it_has_lost_an_entry_before_its_term() {
    let test = recorded(&[
        (0, "call", &append(1, 1, (0, 0), 1)),
        (0, "call", &append(1, 3, (2, 2), 3)),
        (0, "call", &append(1, 3, (0, 0), 2)),
    ]);
    assert_eq!(test.first_mistake(), Ok(None));
}

#[test]
fn the_first_stack_counts_however_many_daemons_die_before_it() {
    for daemons in 1..4 {
        let ends = "fatal error: unlock of unlocked mutex\n".repeat(daemons);
        let stack = |line: u8| format!("goroutine 3 [running]:\nraft.(*Raft).Vote()\n\t/lab/raft.go:{line} +0x2\n");
        let test = LabTest::of_lines(&format!("=== RUN T\n{ends}{}{ends}{}", stack(7), stack(9)));
        assert_eq!(test.go_reports[0].evidence, ["raft.go:7 in Vote"]);
    }
}
