//! The example node of `raft-core`, in the dialects of other programs. The tests of this crate run it.
//!
//! Flags: `--camel` (fields in camel case), `--pairs` (entries as `[command, term]`), `--short` (fields that need a mapping file),
//! `--no-ids` (answers between nodes lack `in_reply_to`), `--paper` (no extensions), and the example's `--without RULE`.

// Its own crate formats it.
#[rustfmt::skip]
#[path = "../../../raft-core/examples/maelstrom.rs"]
#[allow(dead_code, reason = "this program has a `main` of its own")]
mod example;

use std::sync::LazyLock;

use serde_json::{Value, json};

static FLAGS: LazyLock<Vec<String>> = LazyLock::new(|| std::env::args().collect());

/// Each field in the example, in camel case, and as a letter.
const FIELDS: [[&str; 3]; 8] = [
    ["last_log_index", "lastLogIndex", "i"],
    ["last_log_term", "lastLogTerm", "j"],
    ["granted", "voteGranted", "g"],
    ["prev_log_index", "prevLogIndex", "p"],
    ["prev_log_term", "prevLogTerm", "q"],
    ["leader_commit", "leaderCommit", "c"],
    ["entries", "Entries", "e"],
    ["term", "Term", "t"],
];

fn has(flag: &str) -> bool {
    FLAGS.iter().any(|given| given == flag)
}

fn rename(line: &mut Value, is_outgoing: bool) {
    let dialect = if has("--short") { 2 } else { usize::from(has("--camel")) };
    let Some(body) = line["body"].as_object_mut() else {
        return;
    };
    for names in FIELDS {
        let (old, new) = if is_outgoing { (names[0], names[dialect]) } else { (names[dialect], names[0]) };
        if let Some(value) = body.remove(old) {
            body.insert(new.to_owned(), value);
        }
    }
}

fn change_entries(line: &mut Value, change: fn(&Value) -> Value) {
    let entries = line["body"].get_mut("entries").and_then(Value::as_array_mut);
    entries.filter(|_| has("--pairs")).into_iter().flatten().for_each(|entry| *entry = change(entry));
}

fn incoming(mut line: Value) -> Value {
    rename(&mut line, false);
    change_entries(&mut line, |pair| json!({ "payload": pair[0], "term": pair[1] }));
    line
}

fn outgoing(mut line: Value) {
    change_entries(&mut line, |entry| json!([entry["payload"], entry["term"]]));
    rename(&mut line, true);
    if has("--no-ids") && line["dest"].as_str().is_some_and(|dest| dest.starts_with('n')) {
        line["body"]["in_reply_to"] = Value::Null;
    }
    println!("{line}");
}

fn main() {
    let (rules, features) = example::settings();
    let features = if has("--paper") { raft_core::Features::NONE } else { features };
    example::serve(rules, features, &example::read_lines(incoming), &mut outgoing);
}
