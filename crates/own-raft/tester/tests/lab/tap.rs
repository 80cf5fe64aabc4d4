//! Writes the lines that the tap would record of a story.

use serde_json::{Value, json};
use tester::{LabTest, Lead};

/// The lines of the tap for three nodes. The nodes are given by their parts: 0 is the one that leads or stands first.
pub(crate) struct Tap {
    lines: Vec<String>,
    now_us: u64,
    /// The node that has the part 0.
    first: u64,
}

impl Tap {
    pub(crate) fn new(first: u64) -> Tap {
        let mut tap = Tap { lines: Vec::new(), now_us: 0, first };
        for part in 0..3 {
            tap.add(part, "start", json!({ "node": tap.node(part), "nodes": 3 }));
        }
        tap
    }

    pub(crate) fn node(&self, part: u64) -> u64 {
        (self.first + part) % 3
    }

    pub(crate) fn add(&mut self, part: u64, kind: &str, mut line: Value) {
        self.now_us += 100;
        (line["us"], line["life"], line["kind"]) = (self.now_us.into(), self.node(part).into(), kind.into());
        self.lines.push(line.to_string());
    }

    pub(crate) fn wait(&mut self, ms: u64) {
        self.now_us += 1_000 * ms;
        self.add(0, "tick", json!({}));
    }

    /// Crashes a node and starts it again. For simplicity, it keeps the number of its life.
    pub(crate) fn restart(&mut self, part: u64) {
        self.add(part, "crash", json!({}));
        self.add(part, "start", json!({ "node": self.node(part), "nodes": 3 }));
    }

    /// Makes a call. Without a reply, its handler never returns.
    pub(crate) fn call(&mut self, (from, to): (u64, u64), method: &str, body: Value, reply: Option<Value>) {
        let call = self.lines.len();
        self.add(from, "call", json!({ "call": call, "node": self.node(to), "method": method, "body": body }));
        self.add(to, "handle", json!({ "call": call }));
        if let Some(reply) = reply {
            self.add(to, "reply", json!({ "call": call, "body": reply }));
            self.add(from, "return", json!({ "call": call }));
        }
    }

    pub(crate) fn ask(&mut self, link: (u64, u64), term: u64, is_granted: bool) {
        let request = json!({ "Term": term, "LastLogIndex": 0, "LastLogTerm": 0 });
        self.call(link, "RequestVote", request, Some(json!({ "Term": term, "VoteGranted": is_granted })));
    }

    pub(crate) fn stand(&mut self, part: u64, term: u64, is_granted: bool) {
        (1..3).for_each(|other| self.ask((part, (part + other) % 3), term, is_granted));
    }

    /// Sends the entries of term 1 after `previous` up to `last`, and gets a reply of this term.
    pub(crate) fn append(&mut self, to: u64, (previous, last): (u64, u64), commit: u64, (term, is_ok): (u64, bool)) {
        let entries = Vec::from_iter((previous + 1..=last).map(|index| json!({ "Term": 1, "Command": 100 + index })));
        let request = json!({ "Term": 1, "PrevLogIndex": previous, "PrevLogTerm": previous.min(1), "Entries": entries, "LeaderCommit": commit });
        self.call((0, to), "AppendEntries", request, Some(json!({ "Term": term, "Success": is_ok })));
    }

    pub(crate) fn apply(&mut self, part: u64) {
        self.add(part, "apply", json!({ "body": { "CommandValid": true, "CommandIndex": 1, "Command": 101 } }));
    }

    pub(crate) fn start(&mut self, leads: bool) {
        self.add(0, "command", json!({ "body": 101, "index": 1, "term": 1, "on": leads }));
    }

    /// Elects part 0, and lets it do something ten times a second, for three seconds.
    pub(crate) fn lead(&mut self, round: impl Fn(&mut Tap, u64)) {
        self.stand(0, 1, true);
        (1..3).for_each(|to| self.append(to, (0, 0), 0, YES));
        for number in 0..30 {
            self.wait(100);
            round(self, number);
        }
    }

    pub(crate) fn each_term(&mut self, round: impl Fn(&mut Tap, u64)) {
        for term in 1..10 {
            round(self, term);
            self.wait(300);
        }
    }

    /// Ends the test with these lines of Go.
    pub(crate) fn end(mut self, printed: &str) -> LabTest {
        self.lines.push(format!("=== RUN T\n{printed}"));
        LabTest::of_lines(&self.lines.join("\n"))
    }

    pub(crate) fn stall(self, verdict: &str) -> Option<Lead> {
        let test = self.end(&format!("--- FAIL: Other\n--- {verdict}: T"));
        assert_eq!(test.records.iter().filter(|it| it.kind == "stall").count(), usize::from(test.stall.is_some()));
        test.stall
    }
}

pub(crate) const YES: (u64, bool) = (1, true);
pub(crate) const NO: (u64, bool) = (1, false);
