//! Tests `ftq explore` as people and scripts use it.

use std::path::Path;

use crate::command::{ftq, json, refused, temporary};

#[test]
fn a_complete_search_names_its_bounds_and_what_it_leaves_out() {
    let arguments = ["explore", "snapshot", "--terms", "1"];
    let (code, answer) = json(&[&arguments[..], &["--json"]].concat());
    assert_eq!((code, &answer["complete"]), (0, &true.into()), "{answer}");
    assert_eq!((&answer["bounds"]["terms"], &answer["snapshot_after"]), (&1.into(), &1.into()));
    assert!(answer["seen"]["snapshot"].as_u64() > answer["seen"]["election"].as_u64(), "{answer}");
    assert!(answer["collision_chance"].as_f64().is_some_and(|chance| chance > 0.0 && chance < 1e-6));

    let text = String::from_utf8(ftq(&arguments).stdout).unwrap();
    let states = answer["states"].to_string();
    assert!(text.replace(',', "").starts_with(&format!("complete: {states} states")), "{text}");
    for said in [
        "--terms 1 --commands 1",
        "seen: a follower installs a snapshot",
        "left out: ",
        "between two deadlines",
        "three questions",
        "fingerprint",
    ] {
        assert!(text.contains(said), "{said} is not in {text}");
    }
}

#[test]
fn a_violation_is_saved_as_a_run_from_which_another_search_can_start() {
    let path = temporary("explored.ftq");
    let path = path.to_str().unwrap();
    let (code, answer) = json(&["explore", "--ablate", "compare_logs_before_voting", "--trace", path, "--json"]);
    let violation = &answer["violation"];
    assert_eq!((code, &violation["property"]), (1, &"Leader Completeness".into()), "{answer}");
    let (code, replayed) = json(&["replay", path, "--until", "violation", "--json"]);
    assert_eq!((code, &replayed["violations"][0]), (1, &violation["simulator"]));
    assert_eq!(replayed["ablated"], answer["ablated"]);

    // A step takes 20 ms, and the tenth commits.
    let again = temporary("explored again.ftq");
    let (code, continued) =
        json(&["explore", "--from", path, "--at", "0.2", "--trace", again.to_str().unwrap(), "--json"]);
    let steps = |answer: &serde_json::Value| answer["violation"]["steps"].as_array().unwrap().len();
    assert_eq!(code, 1, "{continued}");
    assert!(steps(&continued) < steps(&answer), "{continued}");

    let end = violation["simulator"]["at"].to_string();
    let why = refused(&["explore", "--from", path, "--at", &end]);
    assert!(why.contains("must start earlier: Leader Completeness"), "{why}");
}

/// The command of the manual.
#[test]
#[ignore = "slow: cargo xtask test --only sweeps"]
fn figure_8_follows_from_a_file_of_the_repository() {
    let from = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/searches/figure-8.ftq");
    let trace = temporary("figure 8.ftq");
    let mut arguments = vec!["explore", "--from", from.to_str().unwrap(), "--trace", trace.to_str().unwrap()];
    arguments.extend("--at 0.014 --commands 0 --crashes 1 --ablate commit_own_term_only --json".split(' '));
    let (code, answer) = json(&arguments);
    assert_eq!((code, &answer["violation"]["property"]), (1, &"Leader Completeness".into()), "{answer}");
}

#[test]
fn a_changed_case_that_misses_its_subject_says_so_and_succeeds() {
    for (flags, name, words) in [
        ("snapshot --terms 1 --snapshot-after 9", "snapshot", "a follower installs a snapshot"),
        ("members --nodes 1", "change", "a change of the members is complete"),
    ] {
        let arguments: Vec<&str> = ["explore"].into_iter().chain(flags.split(' ')).collect();
        let text = String::from_utf8(ftq(&arguments).stdout).unwrap();
        assert!(text.contains(&format!("not seen: {words}")), "{text}");
        let (code, answer) = json(&[&arguments[..], &["--json"]].concat());
        assert_eq!((code, &answer["not_seen"]), (0, &vec![name].into()), "{answer}");
    }
}

#[test]
fn the_warnings_fit_the_saved_run_from_which_a_search_starts() {
    let (from, trace) = (temporary("led.ftq"), temporary("led further.ftq"));
    let (from, trace) = (from.to_str().unwrap(), trace.to_str().unwrap());
    for (nodes, flags, warning) in [
        ("3", "--at 2 --terms 0", "[]"),
        ("3", "--at 0 --terms 0", "no leader is elected"),
        ("5", "--at 2 --terms 1 --commands 0 --writes 0", "no further leader"),
        ("3", "wipe --at 2 --terms 1", "the saved run lacks the feature rejoin_as_learner"),
    ] {
        let mut sim = vec!["sim", "--nodes", nodes, "--trace", from];
        sim.extend("--seed 1 --seconds 3 --rate 10 --faults none --features none".split(' '));
        assert!(ftq(&sim).status.success());
        let mut arguments = vec!["explore", "--from", from, "--trace", trace, "--json"];
        arguments.extend(flags.split(' '));
        let (_, answer) = json(&arguments);
        assert!(answer["warnings"].to_string().contains(warning), "{flags}: {answer}");
    }
}

#[test]
fn the_help_lists_only_bounds_as_bounds() {
    let help = String::from_utf8(ftq(&["explore", "-h"]).stdout).unwrap();
    let bounds = help.split("\n\n").find(|part| part.starts_with("Bounds")).unwrap();
    let (_, answer) = json(&["explore", "--terms", "0", "--json"]);
    let flags = bounds.lines().filter_map(|line| line.trim().strip_prefix("--")?.split(' ').next());
    let others: Vec<&str> = flags.filter(|flag| answer["bounds"].get(flag).is_none()).collect();
    assert_eq!(others, [""; 0]);
}

#[test]
fn the_manual_has_every_key_of_the_answer() {
    let manual = include_str!("../../../../docs/reference/command-line.md");
    let row = manual.lines().find(|line| line.starts_with("| `explore` | `complete`")).unwrap();
    let (_, answer) = json(&["explore", "--terms", "0", "--json"]);
    for key in answer.as_object().unwrap().keys() {
        assert!(row.contains(&format!("`{key}`")), "{key}");
    }
}

#[test]
fn a_search_that_a_limit_stops_does_not_succeed() {
    for (limit, name) in [(["--memory", "0.005"], "memory"), (["--minutes", "0.001"], "time")] {
        let (code, answer) = json(&[&["explore", "--terms", "9", "--json"], &limit[..]].concat());
        assert_eq!((code, &answer["complete"]), (3, &false.into()), "{answer}");
        assert_eq!(answer["stopped_by"], name);
    }
}

#[test]
fn an_impossible_search_is_refused_with_its_reason() {
    for (arguments, said) in [
        (&["run.ftq"][..], "For a saved run, use --from"),
        (&["--messages", "0"], "1..=6"),
        (&["--terms", "-1"], "0..=15"),
        (&["--memory", "0"], "more than 0"),
        (&["--nodes", "15", "--spares", "1"], "1 to 15 nodes"),
        (&["--spares", "1"], "change_members"),
        (&["--changes", "1"], "change_members"),
        (&["--ablate", "own_read_tokens"], "ftq fuzz --ablate own_read_tokens"),
        (&["--guess"], "needs --wipes"),
        (&["--at", "1"], "--from"),
        (&["--from", "run.ftq", "--at", "1", "--nodes", "3"], "cannot be used with"),
        (&["--from", "no such run.ftq", "--at", "1"], "no such run.ftq"),
    ] {
        let why = refused(&[&["explore"], arguments].concat());
        assert!(why.contains(said), "{arguments:?}: {why}");
    }
}

#[test]
fn a_result_that_could_mislead_has_a_warning() {
    let path = temporary("warned.ftq");
    for (flags, warning) in [
        (["--nodes", "3"], "[]"),
        (["--nodes", "4"], "no leader is elected"),
        (["--ablate", "commit_by_both_majorities"], "beyond these bounds"),
        (["--wipes", "1"], "Add rejoin_as_learner to --features"),
    ] {
        let small = ["explore", "--terms", "1", "--commands", "0", "--json", "--trace", path.to_str().unwrap()];
        let (_, answer) = json(&[&small[..], &flags].concat());
        assert!(answer["warnings"].to_string().contains(warning), "{answer}");
    }
}
