//! Tests `ftq edit` as people and scripts use it.

use crate::command::{ftq, json, refused, temporary};

fn printed(arguments: &[&str]) -> String {
    String::from_utf8(ftq(arguments).stdout).unwrap()
}

#[test]
fn without_an_edit_it_lists_the_lines() {
    let (code, answer) = json(&["edit", "--json"]);
    assert_eq!((code, answer["lines"].as_array().unwrap().len()), (0, 20));
    assert!(printed(&["edit"]).contains("  copies_needed = voters / 2 + 1\n  arguments: voters\n"));
}

#[test]
fn an_unsafe_edit_is_told_and_its_run_is_labelled_wherever_it_is_shown() {
    let path = temporary("edited.ftq");
    let path = path.to_str().unwrap();
    let (code, answer) = json(&["edit", "copies_needed=1", "--trace", path, "--json"]);
    assert_eq!((code, &answer["verdict"]), (1, &"unsafe".into()), "{answer}");
    assert_eq!(answer["edits"][0], "copies_needed = 1");
    let (code, replayed) = json(&["replay", path, "--json"]);
    assert_eq!((code, &replayed["violations"][0]), (1, &answer["violation"]));
    assert_eq!(replayed["edits"], answer["edits"]);

    // A shell splits an edit without quotation marks into words.
    let text = printed(&["edit", "copies_needed", "=", "1", "--trace", path]);
    let marked = text.lines().find(|line| line.starts_with('>')).expect(&text);
    assert!(marked.ends_with("copies_needed(voters = 3): 1. Raft says 2."), "{text}");
    for arguments in [&["replay", path][..], &["export", path, "--to", "jsonl"]] {
        assert!(printed(arguments).contains("edited: copies_needed = 1"), "{arguments:?}");
    }
}

#[test]
fn a_mistake_is_marked_in_its_edit() {
    let why = refused(&["edit", "votes_needed = 2", "copies_needed = voter"]);
    assert!(why.contains("Did you mean “voters”?"), "{why}");
    assert!(why.ends_with("\ncopies_needed = voter\n                ^^^^^\n"), "{why}");
}

#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn a_stall_names_its_condition_and_a_harmless_edit_its_bounds_and_cost() {
    let path = temporary("stuck.ftq");
    let path = path.to_str().unwrap();
    let (code, answer) = json(&["edit", "copies_needed = voters", "--trace", path, "--json"]);
    assert_eq!((code, &answer["verdict"]), (1, &"stuck".into()), "{answer}");
    assert_eq!(answer["condition"], "when one node is down");
    assert_eq!(json(&["replay", path, "--json"]).1["violations"][0], answer["violation"]);

    let (code, answer) = json(&["edit", "retry_index = refused", "--trace", path, "--json"]);
    assert_eq!((code, &answer["verdict"]), (0, &"nothing found".into()), "{answer}");
    assert_eq!(answer["searched"]["states"][0]["complete"], true);
    let costs = answer["searched"]["costs"].as_array().unwrap();
    let is_dearer = |cost: &serde_json::Value| cost["edited"]["messages"].as_u64() > cost["raft"]["messages"].as_u64();
    assert!(costs.iter().any(is_dearer), "{answer}");
}
