//! Each step of Raft fails once, with every node in every part, and the stall must name that step and that node.

use serde_json::{Value, json};
use tester::{LabTest, Lead};

/// The lines of the tap for three nodes. The nodes are given by their parts: 0 is the one that leads or stands first.
struct Tap {
    lines: Vec<String>,
    now_us: u64,
    /// The node that has the part 0.
    first: u64,
}

impl Tap {
    fn new(first: u64) -> Tap {
        let mut tap = Tap {
            lines: Vec::new(),
            now_us: 0,
            first,
        };
        for part in 0..3 {
            tap.add(part, "start", json!({ "node": tap.node(part), "nodes": 3 }));
        }
        tap
    }

    fn node(&self, part: u64) -> u64 {
        (self.first + part) % 3
    }

    fn add(&mut self, part: u64, kind: &str, mut line: Value) {
        self.now_us += 100;
        (line["us"], line["life"], line["kind"]) = (self.now_us.into(), self.node(part).into(), kind.into());
        self.lines.push(line.to_string());
    }

    fn wait(&mut self, ms: u64) {
        self.now_us += 1_000 * ms;
        self.add(0, "tick", json!({}));
    }

    /// Makes a call. Without a reply, its handler never returns.
    fn call(&mut self, (from, to): (u64, u64), method: &str, body: Value, reply: Option<Value>) {
        let call = self.lines.len();
        self.add(
            from,
            "call",
            json!({ "call": call, "node": self.node(to), "method": method, "body": body }),
        );
        self.add(to, "handle", json!({ "call": call }));
        if let Some(reply) = reply {
            self.add(to, "reply", json!({ "call": call, "body": reply }));
            self.add(from, "return", json!({ "call": call }));
        }
    }

    fn ask(&mut self, link: (u64, u64), term: u64, is_granted: bool) {
        let request = json!({ "Term": term, "LastLogIndex": 0, "LastLogTerm": 0 });
        self.call(
            link,
            "RequestVote",
            request,
            Some(json!({ "Term": term, "VoteGranted": is_granted })),
        );
    }

    fn stand(&mut self, part: u64, term: u64, is_granted: bool) {
        (1..3).for_each(|other| self.ask((part, (part + other) % 3), term, is_granted));
    }

    /// Sends the entries of term 1 after `previous` up to `last`, and gets a reply of this term.
    fn append(&mut self, to: u64, (previous, last): (u64, u64), commit: u64, (term, is_ok): (u64, bool)) {
        let entries = Vec::from_iter((previous + 1..=last).map(|index| json!({ "Term": 1, "Command": 100 + index })));
        let request = json!({ "Term": 1, "PrevLogIndex": previous, "PrevLogTerm": previous.min(1), "Entries": entries, "LeaderCommit": commit });
        self.call(
            (0, to),
            "AppendEntries",
            request,
            Some(json!({ "Term": term, "Success": is_ok })),
        );
    }

    fn apply(&mut self, part: u64) {
        self.add(
            part,
            "apply",
            json!({ "body": { "CommandValid": true, "CommandIndex": 1, "Command": 101 } }),
        );
    }

    fn start(&mut self, leads: bool) {
        self.add(0, "command", json!({ "body": 101, "index": 1, "term": 1, "on": leads }));
    }

    /// Elects part 0, and lets it do something ten times a second, for three seconds.
    fn lead(&mut self, round: impl Fn(&mut Tap, u64)) {
        self.stand(0, 1, true);
        (1..3).for_each(|to| self.append(to, (0, 0), 0, YES));
        for number in 0..30 {
            self.wait(100);
            round(self, number);
        }
    }

    fn each_term(&mut self, round: impl Fn(&mut Tap, u64)) {
        for term in 1..10 {
            round(self, term);
            self.wait(300);
        }
    }

    fn stall(mut self, verdict: &str) -> Option<Lead> {
        self.lines.push(format!("=== RUN T\n--- FAIL: Other\n--- {verdict}: T"));
        let test = LabTest::of_lines(&self.lines.join("\n"));
        assert_eq!(
            test.records.iter().filter(|it| it.kind == "stall").count(),
            usize::from(test.stall.is_some())
        );
        test.stall
    }
}

const YES: (u64, bool) = (1, true);
const NO: (u64, bool) = (1, false);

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
            tap.call(
                (part, (part + other) % 3),
                "AppendEntries",
                json!({ "Term": term }),
                Some(reply),
            );
        }
        tap.wait(after_ms);
    }
}

/// What goes wrong, the words of its stall, and the part of the node that it names.
type Case = (fn(&mut Tap), &'static str, Option<u64>);

#[rustfmt::skip]
const CASES: [Case; 23] = [
    (|tap| { (1..3).for_each(|part| tap.add(part, "crash", json!({}))); tap.wait(3_000) }, "No majority is connected: only 1 of 3", Some(0)),
    (|tap| tap.wait(3_000), "Nobody stands", None),
    (|tap| { tap.stand(0, 1, true); tap.ask((1, 0), 2, true); tap.wait(100); tap.add(0, "state", json!({ "term": 1, "on": true })) }, "still says that it leads term 1", Some(0)),
    (|tap| tap.lead(|tap, _| tap.call((0, 1), "AppendEntries", json!({ "Term": 0 }), Some(json!({ "Term": 1, "Success": false })))), "an append with the term 0", Some(0)),
    (|tap| { tap.apply(1); tap.add(1, "crash", json!({})) }, "has never saved its state", Some(1)),
    (|tap| tap.each_term(|tap, term| tap.stand(0, term, true)), "has 3 of 3 votes in term 9, but sends no append", Some(0)),
    (|tap| tap.each_term(|tap, term| tap.stand(0, term, false)), "although no message shows a better log or another vote", Some(1)),
    (|tap| tap.each_term(|tap, term| (0..3).for_each(|part| tap.stand(part, term, false))), "in 9 terms, several nodes stand at once", None),
    (|tap| tap.each_term(|tap, _| (0..3).for_each(|part| tap.stand(part, 1, false))), "Each election needs a new term", None),
    (|tap| take_turns(tap, 40), "only 40 ms after an append", Some(2)),
    (|tap| take_turns(tap, 400), "after 400 ms without an append", Some(2)),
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
        assert!(
            stall.text.contains(words) && (node.is_none() || stall.node() == node),
            "{words}: {stall:?}"
        );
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
        assert_eq!(
            tap.stall("PASS")
                .is_some_and(|it| it.text.contains("6 are elected one after another")),
            is_shown
        );
    }
}
