//! The format raft-events, as other programs write it.

use observed::{Guarantee, Verdict};
use readers::Problem;

use crate::{assert_sound, judgement, leaders, proof, run_of, try_read};

/// Returns a file from rows of a node, a kind and further fields.
fn file(rows: &[(&str, &str, &str)]) -> [(&'static str, String); 1] {
    let line = |(node, kind, fields): &(&str, &str, &str)| {
        format!("{{\"version\":1,\"node\":\"{node}\",\"kind\":\"{kind}\"{fields}}}\n")
    };
    [("run.jsonl", rows.iter().map(line).collect())]
}

#[test]
fn only_three_fields_are_needed_and_names_are_free() {
    let run = run_of(&file(&[
        ("<b>ü", "start", ""),
        ("<b>ü", "tea", ""),
        ("<b>ü", "role", r#","role":"leader","term":3,"mine":[]"#),
    ]));
    assert_eq!((leaders(&run), run.events.len()), ("3 <b>ü".to_owned(), 3));
    let numbered = "12:00:00 INFO {\"version\":1,\"node\":7,\"kind\":\"role\",\"role\":\"Leader\",\"term\":1,\"time\":\"2025-01-01T00:00:00Z\"}";
    assert_eq!(leaders(&run_of(&[("log", numbered)])), "1 7");
    let later = try_read(&[("run.jsonl", r#"{"version":2,"node":"a","kind":"role","role":7}"#)], None);
    assert_eq!(later.unwrap_err(), Problem::Version("run.jsonl".to_owned(), 2));
}

#[test]
fn each_guarantee_of_logs_can_break() {
    let leader = |term: &'static str| ("a", "role", term);
    let (first, second) = (leader(r#","role":"leader","term":1"#), ("b", "role", r#","role":"leader","term":2"#));
    let two = ("a", "append", r#","index":1,"entries":[{"term":1,"command":"x"},{"term":1,"command":{"b":1,"a":2}}]"#);
    let one = ("b", "append", r#","index":1,"entries":[{"term":1,"command":"x"}]"#);
    let (commit, new) = (("a", "commit", r#","index":2"#), ("b", "append", r#","index":2,"entries":[{"term":2}]"#));
    let same = ("b", "append", r#","index":2,"entries":[{"term":1,"command":{"a":2,"b":1}}]"#);
    assert_sound(&run_of(&file(&[first, two, one, same, commit, second])));

    let run = run_of(&file(&[first, two, commit, one, second, new, ("b", "commit", r#","index":2"#)]));
    assert_eq!(proof(&run, Guarantee::LeaderCompleteness), ("b".to_owned(), vec![5, 3]));
    assert_eq!(proof(&run, Guarantee::StateMachineSafety), ("b".to_owned(), vec![7, 3]));
    let run = run_of(&file(&[first, two, ("a", "truncate", r#","index":2"#)]));
    assert_eq!(proof(&run, Guarantee::LeaderAppendOnly).1, [3, 2]);
    let run = run_of(&file(&[two, ("b", "append", r#","index":1,"entries":[{"term":1,"command":"y"}]"#)]));
    assert_eq!(proof(&run, Guarantee::LogMatching).1, [2, 1]);

    // A line that cannot be read may have had the missing entry.
    let run = run_of(&file(&[first, two, commit, one, ("b", "append", r#","index":"two""#), second]));
    assert_eq!(judgement(&run, Guarantee::LeaderCompleteness).verdict, Verdict::Unknown);
    assert!(run.notices[0].contains("The first is line 5"), "{:?}", run.notices);
}

#[test]
fn files_with_the_same_nodes_are_separate_runs() {
    let (leads, follows) = (r#","role":"leader","term":1"#, r#","role":"follower","term":1"#);
    let text = |rows: &[(&str, &str, &str)]| file(rows)[0].1.clone();
    let each = |files: &[(&str, String)]| Vec::from_iter(try_read(files, None).unwrap().runs.iter().map(leaders));
    let whole = |one, other| text(&[(one, "role", leads), (other, "role", follows)]);
    assert_eq!(each(&[("x", whole("a", "b")), ("y", whole("b", "a"))]), ["1 a", "1 b"]);
    let own = |node, role| text(&[(node, "role", role)]);
    let folders =
        [("x/a", own("a", leads)), ("x/b", own("b", follows)), ("y/a", own("a", follows)), ("y/b", own("b", leads))];
    assert_eq!(each(&folders), ["1 a", "1 b"]);
    let starts = [("a-1", own("a", follows)), ("a-2", own("a", leads)), ("b-1", own("b", leads))];
    assert_eq!(each(&starts), ["1 a, 1 b"]);
}

#[test]
fn a_stop_without_a_start_and_a_whole_fraction_break_nothing() {
    assert_sound(&run_of(&file(&[
        ("a", "start", ""),
        ("a", "commit", r#","index":3"#),
        ("a", "stop", ""),
        ("a", "commit", r#","index":1"#),
        ("a", "apply", r#","index":1,"command":1"#),
        ("b", "apply", r#","index":1,"command":1.0"#),
    ])));
}

#[test]
fn a_leader_that_learns_of_a_higher_term_has_this_reason() {
    let run = run_of(&file(&[
        ("a", "role", r#","role":"leader","term":1,"time":0"#),
        ("b", "role", r#","role":"candidate","term":2,"time":1"#),
        ("a", "role", r#","role":"follower","term":2,"time":2,"inferred":true"#),
        ("b", "role", r#","role":"leader","term":2,"time":3"#),
    ]));
    let reign = observed::reigns(&run).remove(1);
    assert_eq!(reign.reason, "a stepped down, because it learned of the higher term 2.");
    assert_eq!(reign.leaderless.map(|it| (it.us, it.is_exact)), Some((2_000_000, false)));
}

#[test]
fn a_record_that_is_not_understood_lets_nothing_hold() {
    let run = run_of(&file(&[
        ("a", "role", r#","role":"leader","term":2"#),
        ("b", "role", r#","role":"leader","term":"2""#),
    ]));
    assert_eq!(judgement(&run, Guarantee::ElectionSafety).verdict, Verdict::Unknown);
}

#[test]
fn a_commit_is_not_judged_without_the_lines_of_all_voters() {
    let rows = [
        ("", "all_messages", r#","voters":3"#),
        ("a", "role", r#","role":"leader","term":1"#),
        ("a", "append", r#","index":1,"entries":[{"term":1}]"#),
        ("a", "send", r#","to":"b","id":1,"index":1,"previous_term":0,"entry_terms":[1]"#),
        ("a", "commit", r#","index":1"#),
        ("c", "start", ""),
        ("b", "start", ""),
    ];
    let verdict = |rows| judgement(&run_of(&file(rows)), Guarantee::CommitByMajority).verdict;
    assert_eq!([verdict(&rows), verdict(&rows[..6])], [Verdict::Broken, Verdict::Unknown]);
}

#[test]
fn a_quote_is_the_own_message_of_the_program() {
    let lines = [
        r#"{"version":1,"node":"a","kind":"send","to":"c","id":1,"original":"from a"}"#,
        r#"{"version":1,"node":"b","kind":"send","to":"c","id":1,"original":"from b"}"#,
        r#"{"version":1,"node":"c","kind":"receive","from":"a","id":1}"#,
        "any line",
    ];
    let mut files = readers::Files::default();
    files.add("run", lines.join("\n").into_bytes()).unwrap();
    let quotes = (1..=5).filter_map(|number| files.quote(observed::Line { file: 0, number }));
    assert_eq!(quotes.collect::<Vec<_>>(), ["from a", "from b", "from a", "any line"]);
}
