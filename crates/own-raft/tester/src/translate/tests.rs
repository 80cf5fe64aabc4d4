//! Tests the translation with messages in unusual styles.

use super::*;

/// Returns a run in which n0 sends two appends with these names for three fields, and n1 relays them.
fn run([index, term, commit]: [&str; 3]) -> Transcript {
    let line = |from, to, body: &str| format!(r#"{{"src":"n{from}","dest":"n{to}","body":{{"term":1,{body}}}}}"#);
    let mut lines = vec![line(0, 1, r#""last_log_index":0,"last_log_term":0"#), line(1, 0, r#""granted":true"#)];
    for at in 0..2 {
        let append =
            format!(r#""leader_id":"n0","{index}":{at},"{term}":{at},"{commit}":{at},"entries":[{{"term":1}}]"#);
        lines.extend([line(0, 1, &append), line(1, 0, r#""success":true"#), line(1, 2, &append)]);
    }
    transcript_of(&lines.join("\n"), &Fields::default())
}

fn count(transcript: &Transcript, fits: fn(&Record) -> bool) -> usize {
    translate(transcript, NODES).into_iter().filter(fits).count()
}

#[test]
fn a_node_that_relays_an_append_does_not_lead() {
    let run = run(["prev_log_index", "prev_log_term", "leader_commit"]);
    assert_eq!(count(&run, |it| it.role == Some(Role::Leader)), 1);
}

#[test]
fn short_and_mistyped_names_are_read() {
    for names in [["prev_index", "prev_term", "commit"], ["PrevLogIdnex", "PrveLogTerm", "CommitIndex"]] {
        let run = run(names);
        assert_eq!(count(&run, |it| it.kind == "append"), 4);
        assert_eq!((count(&run, |it| it.kind == "commit"), unread(&run)), (2, None));
    }
}

#[test]
fn unread_fields_are_named_and_not_taken_as_zero() {
    let run = run(["prev_index", "before", "safe"]);
    let said = unread(&run).unwrap();
    assert!(said.contains(": prev_log_term, leader_commit.") && said.contains("--fields"), "{said}");
    assert_eq!(count(&run, |it| it.kind == "append"), 0);
}

#[test]
fn an_empty_request_after_a_restart_shows_no_forgotten_term() {
    let failures = |to: usize, terms: &[u64]| {
        let mut run = run(["prev_log_index", "prev_log_term", "leader_commit"]);
        run.push((100, Item::Crashed(1)));
        for term in terms {
            let body = serde_json::json!({ "term": term, "last_log_index": 0, "last_log_term": 0 });
            let request = Sent::new(1, to, body.as_object().unwrap(), &Fields::default());
            run.push((101, Item::Sent(request)));
        }
        count(&run, |it| it.kind == "failure")
    };
    assert_eq!([failures(1, &[1]), failures(0, &[0]), failures(0, &[1]), failures(0, &[0, 1])], [0, 0, 1, 1]);
}
