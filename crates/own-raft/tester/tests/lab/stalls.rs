//! Each step of Raft fails once, with every node in every part, and the stall must name that step and that node.

use serde_json::json;

use crate::tap::{NO, Tap, YES};

/// Copies entry 1, and then sends heartbeats with a commit index.
fn copy(tap: &mut Tap, round: u64, commit: u64) {
    (1..3).for_each(|to| tap.append(to, (round.min(1), 1), commit.min(round), YES));
}

fn heartbeats(tap: &mut Tap) {
    (1..3).for_each(|to| tap.append(to, (0, 0), 0, YES));
}

/// Lets the nodes win in turn, each so long after an append of the one before.
fn take_turns(tap: &mut Tap, after_ms: u64) {
    for term in 1..7 {
        let part = (term - 1) % 3;
        tap.stand(part, term, true);
        for other in 1..3 {
            let reply = json!({ "Term": term, "Success": true });
            tap.call((part, (part + other) % 3), "AppendEntries", json!({ "Term": term }), Some(reply));
        }
        tap.wait(after_ms);
    }
}

/// What goes wrong, the words of its stall, and the part of the node that it names.
type Case = (fn(&mut Tap), &'static str, Option<u64>);

#[rustfmt::skip]
const CASES: [Case; 26] = [
    (|tap| { (1..3).for_each(|part| tap.add(part, "crash", json!({}))); tap.wait(3_000) }, "No majority is connected: only 1 of 3", Some(0)),
    (|tap| tap.wait(3_000), "Nobody starts an election", None),
    (|tap| { tap.stand(0, 1, true); tap.ask((1, 0), 2, true); tap.wait(100); tap.add(0, "state", json!({ "term": 1, "on": true })) }, "still says that it leads term 1", Some(0)),
    (|tap| tap.lead(|tap, _| tap.call((0, 1), "AppendEntries", json!({ "Term": 0 }), Some(json!({ "Term": 1, "Success": false })))), "an append with the term 0", Some(0)),
    (|tap| { tap.apply(1); tap.add(1, "crash", json!({})) }, "has never saved its state", Some(1)),
    (|tap| tap.each_term(|tap, term| tap.stand(0, term, true)), "has 3 of 3 votes in term 9, but sends no append", Some(0)),
    (|tap| tap.each_term(|tap, term| tap.stand(0, term, false)), "although no message shows a better log or another vote", Some(1)),
    (|tap| tap.each_term(|tap, term| (0..3).for_each(|part| tap.stand(part, term, false))), "in 9 terms, several nodes start an election at once", None),
    (|tap| tap.each_term(|tap, _| (0..3).for_each(|part| tap.stand(part, 1, false))), "Each election needs a new term", None),
    (|tap| take_turns(tap, 40), "only 40 ms after an append", Some(2)),
    (|tap| take_turns(tap, 400), "after 400 ms without a message", Some(2)),
    (|tap| { tap.add(2, "crash", json!({})); (1..7).for_each(|term| { tap.ask((term % 2, 1 - term % 2), term, true); tap.call((term % 2, 1 - term % 2), "AppendEntries", json!({ "Term": term }), Some(json!({ "Term": term, "Success": true }))); tap.wait(400) }) }, "no heartbeat may wait for it", Some(0)),
    (|tap| tap.lead(|tap, _| { tap.add(0, "command", json!({ "body": 101, "index": -1, "term": 1, "on": true })); heartbeats(tap) }), "says that it leads, but returns index -1", Some(0)),
    (|tap| tap.lead(|tap, round| { if round == 0 { tap.add(0, "command", json!({ "body": 101, "index": 1, "term": -1, "on": true })) } copy(tap, round, 1); if round == 1 { (0..3).for_each(|part| tap.apply(part)) } }), "returns the term -1", Some(0)),
    (|tap| tap.lead(|tap, _| tap.append(1, (0, 0), 0, (5, false))), "although a reply has told it of term 5", Some(0)),
    (|tap| tap.lead(|tap, _| { tap.start(false); heartbeats(tap) }), "its Start says that it does not lead", Some(0)),
    (|tap| tap.lead(|tap, _| { tap.add(2, "state", json!({ "term": 0 })); heartbeats(tap) }), "stays in term 0", Some(2)),
    (|tap| tap.lead(|tap, _| tap.append(1, (0, 0), 0, YES)), "has sent nothing to", Some(0)),
    (|tap| tap.lead(|tap, _| { tap.append(1, (0, 0), 0, YES); tap.append(2, (4, 5), 0, NO) }), "tries the same entry again and again", Some(2)),
    (|tap| tap.lead(|tap, round| { tap.append(1, (0, 0), 0, YES); tap.append(2, (50 - round, 50), 0, NO) }), "lowers nextIndex too slowly", Some(2)),
    (|tap| tap.lead(|tap, _| { tap.append(1, (0, 0), 0, YES); tap.call((0, 2), "InstallSnapshot", json!({ "Term": 1, "LastIncludedIndex": 9 }), Some(json!({ "Term": 1 }))) }), "has sent 30 snapshots", Some(0)),
    (|tap| tap.lead(|tap, round| { if round == 0 { tap.start(true) } heartbeats(tap) }), "has taken a command, but no append has it", Some(0)),
    (|tap| tap.lead(|tap, round| { tap.append(1, (round.min(1), 1), 0, YES); tap.append(2, (0, 0), 0, YES) }), "end at entry 0", Some(0)),
    (|tap| tap.lead(|tap, round| copy(tap, round, 0)), "Nothing is committed: 3 of 3 nodes have entry 1", Some(0)),
    (|tap| tap.lead(|tap, round| { copy(tap, round, 1); if round == 1 { tap.apply(0); tap.apply(1) } }), "knows that entry 1 is committed, but has applied only up to 0", Some(2)),
    (|tap| { tap.call((0, 1), "RequestVote", json!({ "Term": 1 }), None); tap.wait(6_000) }, "its RequestVote has not returned for 6.0 s", Some(1)),
];

#[test]
fn the_first_step_that_fails_is_named_with_its_node() {
    for (first, (go_wrong, words, part)) in (0..3).flat_map(|first| CASES.map(|case| (first, case))) {
        let mut tap = Tap::new(first);
        go_wrong(&mut tap);
        let node = part.map(|part| format!("n{}", tap.node(part)));
        let stall = tap.stall("FAIL").expect(words);
        assert!(stall.text.contains(words) && (node.is_none() || stall.node() == node), "{words}: {stall:?}");
    }
}

#[test]
fn a_cluster_that_works_has_no_stall_even_if_its_test_is_red() {
    let mut tap = Tap::new(0);
    tap.lead(|tap, round| {
        match round {
            0 => tap.start(true),
            2 => (0..3).for_each(|part| tap.apply(part)),
            _ => {}
        }
        copy(tap, round, 1);
    });
    assert_eq!(tap.stall("FAIL"), None);
}

#[test]
fn a_green_test_shows_only_the_elections_that_a_busy_machine_cannot_explain() {
    for (after_ms, is_shown) in [(40, true), (400, false)] {
        let mut tap = Tap::new(0);
        take_turns(&mut tap, after_ms);
        assert_eq!(tap.stall("PASS").is_some_and(|it| it.text.contains("6 are elected one after another")), is_shown);
    }
}

#[test]
fn a_panic_soon_after_a_restart_names_that_restart() {
    for (first, (after_ms, is_named)) in (0..3).flat_map(|first| [(10, true), (5_000, false)].map(|it| (first, it))) {
        let mut tap = Tap::new(first);
        tap.add(1, "snapshot", json!({ "index": 9 }));
        tap.restart(1);
        tap.wait(after_ms);
        let node = format!("n{}", tap.node(1));
        let stall = tap.end("panic: runtime error: index out of range [-9]").stall;
        let names = |it: &tester::Lead| it.node() == Some(node) && it.text.contains("snapshot up to index 9");
        assert_eq!(stall.as_ref().map(names), is_named.then_some(true), "{stall:?}");
    }
}

fn snapshot(tap: &mut Tap, link: (u64, u64), term: u64) {
    let request = json!({ "Term": term, "LastIncludedIndex": 9 });
    tap.call(link, "InstallSnapshot", request, Some(json!({ "Term": term })));
}

#[test]
fn a_snapshot_counts_as_a_message_of_the_leader() {
    // The parts to which each leader sends one append before its snapshots.
    let appended: [&[u64]; 3] = [&[], &[2], &[1, 2]];
    for (first, appended) in (0..3).flat_map(|first| appended.map(|parts| (first, parts))) {
        for (pause_ms, words) in [(50, "only 50 ms after a snapshot"), (400, "after 400 ms without a message")] {
            let mut tap = Tap::new(first);
            for term in 1..7 {
                let link = |other: u64| ((term - 1) % 3, (term - 1 + other) % 3);
                tap.stand((term - 1) % 3, term, true);
                // A run without any append may only have other names for its fields.
                for other in if term == 1 { &[1, 2] } else { appended } {
                    let reply = json!({ "Term": term, "Success": true });
                    tap.call(link(*other), "AppendEntries", json!({ "Term": term }), Some(reply));
                }
                for _ in 0..400 / pause_ms {
                    snapshot(&mut tap, link(1), term);
                    tap.wait(pause_ms);
                }
            }
            let text = tap.stall("FAIL").expect(words).text;
            assert!(text.contains(words), "{appended:?}: {text}");
            assert_eq!(text.contains("Heartbeats must"), pause_ms == 400, "{text}");
        }
    }
}

#[test]
fn a_leader_that_sends_only_snapshots_leads() {
    let mut tap = Tap::new(0);
    tap.stand(0, 1, true);
    heartbeats(&mut tap);
    tap.stand(0, 2, true);
    for _ in 0..30 {
        (1..3).for_each(|to| snapshot(&mut tap, (0, to), 2));
        tap.wait(100);
    }
    let text = tap.stall("FAIL").unwrap().text;
    assert!(text.contains("has sent 30 snapshots"), "{text}");
}

#[test]
fn no_stall_denies_the_work_that_was_done_before_it() {
    let takes_second: fn(&mut Tap) = |tap| {
        tap.add(0, "command", json!({ "body": 102, "index": 2, "term": 1, "on": true }));
    };
    type Round = fn(&mut Tap);
    let endings: [(Round, Round, &str); 4] = [
        (|_| {}, |_| {}, "has sent nothing to"),
        (|_| {}, |tap| tap.append(1, (1, 1), 1, YES), "has sent nothing to"),
        (takes_second, |tap| copy(tap, 1, 1), "but no append has it"),
        (takes_second, |tap| (1..3).for_each(|to| tap.append(to, (1, 2), 1, YES)), "still have the commit index 1"),
    ];
    for (first, (once, then, words)) in (0..3).flat_map(|first| endings.map(|ending| (first, ending))) {
        let mut tap = Tap::new(first);
        tap.lead(|tap, round| {
            match round {
                0 => tap.start(true),
                2 => (0..3).for_each(|part| tap.apply(part)),
                5 => once(tap),
                _ => {}
            }
            if round < 5 { copy(tap, round, 1) } else { then(tap) }
        });
        let text = tap.stall("FAIL").expect(words).text;
        assert!(text.contains(words) && !text.contains("Nothing is"), "{text}");
    }
}

#[test]
fn a_command_that_is_encoded_in_its_entry_counts_as_sent() {
    let mut tap = Tap::new(0);
    tap.lead(|tap, round| {
        if round == 0 {
            tap.add(0, "command", json!({ "body": "plain", "index": 1, "term": 1, "on": true }));
        }
        copy(tap, round, 0);
    });
    let text = tap.stall("FAIL").unwrap().text;
    assert!(text.starts_with("Nothing is committed"), "{text}");
}
