//! Tests the checks of the rules on recorded runs, and on short exchanges of messages.

use observed::published::{Reader, Record};
use observed::{Run, Verdict, wrong_step};
use serde_json::{Value, json};
use tester::Fields;

fn run_of(records: &[Record]) -> Run {
    let mut reader = Reader::default();
    assert!(records.iter().all(|record| reader.add_own(record)));
    reader.finish().unwrap()
}

/// Returns a run of `crates/cli/tests/raft_node.py` with this bug: the file of `ftq test`, packed with zlib.
fn recorded(bug: &str) -> Run {
    let packed = std::fs::read(format!("{}/tests/recorded/{bug}.jsonl.zz", env!("CARGO_MANIFEST_DIR"))).unwrap();
    let bytes = miniz_oxide::inflate::decompress_to_vec_zlib(&packed).unwrap();
    let records = serde_json::Deserializer::from_slice(&bytes).into_iter();
    run_of(&records.collect::<Result<Vec<_>, _>>().unwrap())
}

#[test]
fn each_planted_bug_is_named_in_its_recorded_run() {
    for (bug, rule, text) in [
        ("kept-vote", "new term frees", "refuses its vote"),
        ("beyond", "last new entry", "was not committed"),
        ("old-term", "of its own term", "Figure 8"),
        ("cut-log", "conflicts", "An append with fewer entries"),
        ("recount", "majority", "has arrived twice"),
        ("two-votes", "majority", "2 of 5 votes"),
    ] {
        let step = wrong_step(&recorded(bug)).expect(bug);
        assert!(step.rule.contains(rule) && step.text.contains(text), "{bug}: {step:?}");
    }
    let run = recorded("stale");
    assert_eq!(wrong_step(&run), None);
    assert!(observed::judge(&run).iter().any(|it| it.verdict == Verdict::Broken && it.text.contains("stale read")));
}

/// The messages of five nodes. Each arrives at once.
#[derive(Default)]
struct Exchange(String);

impl Exchange {
    /// Sends a request to some nodes, which answer with the same term.
    fn call(mut self, from: u8, all: &[u8], request: &Value, is_ok: bool) -> Exchange {
        for to in all {
            let answer = json!({ "term": request["term"], "success": is_ok });
            for (from, to, body) in [(from, *to, request), (*to, from, &answer)] {
                self.0 +=
                    &format!("{}\n", json!({ "src": format!("n{from}"), "dest": format!("n{to}"), "body": body }));
            }
        }
        self
    }

    fn ask(self, from: u8, to: &[u8], term: u64, last: u64, is_ok: bool) -> Exchange {
        self.call(from, to, &json!({ "term": term, "last_log_index": last, "last_log_term": last.min(1) }), is_ok)
    }

    /// Sends a log from its start: the terms of its entries.
    fn append(self, from: u8, to: &[u8], term: u64, log: &[u64], commit: u64) -> Exchange {
        let entries: Vec<Value> = log.iter().map(|term| json!({ "term": term })).collect();
        self.call(from, to, &json!({ "term": term, "prev_log_index": 0, "prev_log_term": 0, "entries": entries, "leader_commit": commit }), true)
    }

    fn records(&self) -> Vec<Record> {
        tester::of_lines(&self.0, &Fields::default())
    }
}

fn elected() -> Exchange {
    Exchange::default().ask(0, &[1, 2, 3, 4], 1, 0, true)
}

fn said(records: &[Record]) -> String {
    wrong_step(&run_of(records)).map(|step| step.text).unwrap_or_default()
}

#[test]
fn an_old_entry_may_be_committed_if_no_leader_can_replace_it() {
    let commits = |first: &[u8], second: &[u8], log: &[u64]| {
        let heir = elected().append(0, first, 1, &[1], 0).ask(1, &[2, 3], 2, 1, true);
        said(&heir.append(1, second, 2, log, 0).append(1, second, 2, log, 1).records())
    };
    assert!(commits(&[1], &[2, 3], &[1]).contains("Figure 8"));
    assert_eq!(commits(&[1], &[2, 3, 4], &[1]), "", "all nodes have it");
    assert_eq!(commits(&[1], &[2, 3], &[1, 2]), "", "an own entry follows it");
    assert_eq!(commits(&[1, 2], &[2, 3], &[1]), "", "a majority had it in its own term");
}

#[test]
fn the_votes_of_an_earlier_term_do_not_count() {
    assert!(said(&elected().append(0, &[1], 2, &[], 0).records()).contains("term 2 with at most 1 of 5 votes"));
}

#[test]
fn only_one_of_two_free_voters_may_refuse_the_other() {
    let rounds = |grants| {
        (1..5).fold(elected(), |it, round| it.ask(1, &[2], 2 * round, 0, false).ask(2, &[1], 2 * round + 1, 0, grants))
    };
    assert!(said(&rounds(false).records()).contains("refuses its vote"));
    assert_eq!(said(&rounds(true).records()), "");
    // Each wins in turn, and so can have the better log next time.
    let silent_winners = (1..5).fold(elected(), |it, round| {
        let it = it.ask(1, &[2], 2 * round, 0, false).ask(1, &[3, 4], 2 * round, 0, true);
        it.ask(2, &[1], 2 * round + 1, 0, false).ask(2, &[3, 4], 2 * round + 1, 0, true)
    });
    assert_eq!(said(&silent_winners.records()), "");
    // Each has voted for itself, but the request that shows this comes after the refusal.
    let split = (2..10).fold(elected(), |it, term| it.ask(1, &[2], term, 0, false).ask(2, &[1], term, 0, false));
    assert_eq!(said(&split.records()), "");
}

#[test]
fn a_restart_must_keep_the_log_unless_the_data_is_lost() {
    let after = |kind| {
        let accepted = elected().append(0, &[2], 1, &[1], 0).append(0, &[1], 1, &[1, 1, 1], 0);
        let position = accepted.records().len();
        let mut records = accepted.ask(1, &[2], 2, 1, true).records();
        records.insert(position, Record::new(0, "n1", kind));
        said(&records)
    };
    assert!(after("start").ends_with("ends at entry 1. It has restarted in between."));
    assert_eq!(after("wipe"), "");
}

#[test]
fn a_follower_must_not_apply_an_entry_of_its_own() {
    let deposed = elected().ask(1, &[2, 3], 2, 0, true).append(1, &[2, 3], 2, &[2], 0).append(1, &[0], 2, &[], 1);
    let applies = |own: &str| {
        let apply = |node, command: &str| Record {
            index: Some(1),
            command: Some(command.into()),
            ..Record::new(1_000, node, "apply")
        };
        said(&[deposed.records(), vec![apply("n1", "new"), apply("n0", own)]].concat())
    };
    assert!(applies("old").starts_with("n0 applies its own entry 1"));
    assert_eq!(applies("new"), "");
}

#[test]
fn a_second_vote_counts_in_the_tally_of_two_leaders() {
    let first = Exchange::default().ask(0, &[2, 3], 1, 0, true).append(0, &[3], 1, &[], 0);
    let run = run_of(&first.ask(1, &[2, 4], 1, 0, true).append(1, &[4], 1, &[], 0).records());
    assert_eq!(observed::judge(&run)[0].text, "n0 and n1 are both leaders of term 1. n2 has voted for n0 and for n1.");
    assert!(wrong_step(&run).unwrap().text.starts_with("n2 gives a second vote"));
}
