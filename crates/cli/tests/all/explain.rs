//! Tests `ftq explain` as people and scripts use it.

use crate::command::{ftq, json, refused, temporary};

#[test]
fn a_saved_run_is_explained_in_words_and_as_data() {
    let path = temporary("explained.ftq");
    let path = path.to_str().unwrap();
    let simulated = ftq(&["sim", "--seed", "1", "--nodes", "3", "--seconds", "2", "--faults", "none", "--trace", path]);
    assert!(simulated.status.success(), "{simulated:?}");

    let (code, answer) = json(&["explain", path, "slowest", "call", "--json"]);
    assert_eq!(code, 0, "{answer}");
    let causes = answer["causes"].as_array().unwrap();
    let called = causes.iter().find(|cause| cause["text"].as_str().unwrap().starts_with("A client called"));
    let took_us = causes[0]["at_us"].as_u64().unwrap() - called.unwrap()["at_us"].as_u64().unwrap();
    let parts = answer["parts"].as_array().unwrap().iter();
    assert_eq!(parts.map(|part| part["us"].as_u64().unwrap()).sum::<u64>(), took_us);

    let text = ftq(&["explain", path, "Why is entry 1 committed on Node 2?", "--at", "1.9"]).stdout;
    let text = String::from_utf8(text).unwrap();
    assert!(text.starts_with("Why does Node 2 know that entry 1 is committed? (at 1.900 s)"), "{text}");
    for said in ["added the empty entry 1", " → Node ", "its election timer of", "previous change: "] {
        assert!(text.contains(said), "{said} is not in {text}");
    }
    assert!(String::from_utf8(ftq(&["explain", path]).stdout).unwrap().contains("no violation"));

    for (arguments, said) in [
        (&["the", "weather"][..], "commit index of node 2"),
        (&["role of node 9"], "there is no node 9"),
        (&["role of node 1", "--at", "500"], "is not in the run"),
        (&["last call: pop"], "pop"),
    ] {
        let error = refused(&[&["explain", path], arguments].concat());
        assert!(error.contains(said), "{error}");
    }
}
