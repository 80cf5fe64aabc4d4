//! Each story runs with every node in every part: once with its mistake, which must be named, and once without.

use serde_json::{Value, json};

use crate::tap::{Tap, YES};

/// Sends an append from a leader, and lets the follower accept it. Each entry is a term and a command.
fn append(tap: &mut Tap, link: (u64, u64), term: u64, previous: (u64, u64), entries: &[(u64, Value)], commit: u64) {
    let entries = Vec::from_iter(entries.iter().map(|(term, it)| json!({ "Term": term, "Command": it })));
    let (index, previous_term) = previous;
    let request = json!({ "Term": term, "PrevLogIndex": index, "PrevLogTerm": previous_term, "Entries": entries, "LeaderCommit": commit });
    tap.call(link, "AppendEntries", request, Some(json!({ "Term": term, "Success": true })));
}

fn start(tap: &mut Tap, part: u64, term: u64, index: u64, command: u64) {
    tap.add(part, "command", json!({ "body": command, "index": index, "term": term, "on": true }));
}

fn apply(tap: &mut Tap, part: u64, command: u64) {
    tap.add(part, "apply", json!({ "body": { "CommandValid": true, "CommandIndex": 1, "Command": command } }));
}

/// The leader applies its command before or after an append has carried it.
fn applies_early(tap: &mut Tap, is_wrong: bool) {
    tap.start(true);
    if is_wrong {
        tap.apply(0);
    }
    tap.append(1, (0, 1), 0, YES);
    if !is_wrong {
        tap.apply(0);
    }
}

/// A deposed leader gets a heartbeat behind its own entry, with or without the new leader's entry before.
fn keeps_own_entry(tap: &mut Tap, is_wrong: bool) {
    tap.start(true);
    tap.ask((1, 2), 2, true);
    start(tap, 1, 2, 1, 202);
    // The tester offers its first command again.
    start(tap, 1, 2, 2, 101);
    append(tap, (1, 2), 2, (0, 0), &[(2, json!(202))], 0);
    if !is_wrong {
        append(tap, (1, 0), 2, (0, 0), &[(2, json!(202))], 0);
    }
    append(tap, (1, 0), 2, (1, 2), &[], 1);
    apply(tap, 0, if is_wrong { 101 } else { 202 });
}

/// A follower applies an entry, restarts, and leads with or without it.
fn forgets_entry(tap: &mut Tap, is_wrong: bool) {
    tap.start(true);
    tap.append(1, (0, 1), 0, YES);
    tap.append(1, (1, 1), 1, YES);
    tap.apply(1);
    tap.restart(1);
    start(tap, 1, 2, if is_wrong { 1 } else { 2 }, 202);
}

/// A story, the words of its mistake, and the part of the node that makes it.
type Case = (fn(&mut Tap, bool), &'static str, u64);

#[test]
fn a_command_that_is_applied_without_the_right_is_the_first_wrong_step() {
    let cases: [Case; 3] = [
        (applies_early, "commits entry 1 without a majority", 0),
        (keeps_own_entry, "does not check the previous entry", 0),
        (forgets_entry, "loses entries in a crash", 1),
    ];
    for (first, (story, words, part)) in (0..3).flat_map(|first| cases.map(|case| (first, case))) {
        for is_wrong in [true, false] {
            let mut tap = Tap::new(first);
            tap.stand(0, 1, true);
            tap.append(1, (0, 0), 0, YES);
            story(&mut tap, is_wrong);
            let beginning = format!("n{} {words}", tap.node(part));
            let mistake = tap.end("--- PASS: T").first_mistake().unwrap();
            let is_named = mistake.as_ref().map(|it| it.text.starts_with(&beginning));
            assert_eq!(is_named, is_wrong.then_some(true), "{beginning}: {mistake:?}");
        }
    }
}

#[test]
fn a_command_that_appends_carry_in_another_form_is_not_missed() {
    for encoded in [json!("ZQ=="), json!({ "Wrapped": 101 })] {
        let mut tap = Tap::new(0);
        tap.stand(0, 1, true);
        tap.start(true);
        append(&mut tap, (0, 1), 1, (0, 0), &[(1, encoded)], 0);
        tap.apply(0);
        assert_eq!(tap.end("--- PASS: T").first_mistake(), Ok(None));
    }
}
