//! Operations that a person or a script submits, with valid and with invalid input.

use serde_json::json;
use tests::{Page, drive, throughout, wait_until};

use crate::tidying::{new_queue, restart_crashed_nodes};

#[test]
fn operations_are_answered_or_refused_with_the_reason() {
    drive("?nodes=3", |page| {
        typed_commands_stay_among_the_results(page);
        six_operations(page);
        the_size_of_a_log_is_told_and_shown(page);
        bad_input_is_named_and_changes_nothing(page);
        a_command_waits_for_a_majority(page);
    });
}

fn six_operations(page: &Page) {
    let qid = page.value_of("create_queue 6");
    assert_eq!(page.value_of("get_qid 6"), qid);
    assert!(page.submit(&format!("push {qid} 42")).ok);
    assert!(page.submit(&format!("push {qid} -9223372036854775808")).ok);
    assert_eq!(page.value_of(&format!("qsize {qid}")), 2);
    assert_eq!(page.value_of(&format!("top {qid}")), 42);
    assert_eq!(page.value_of(&format!("pop {qid}")), 42);
    let least = page.submit(&format!("pop {qid}"));
    assert_eq!(least.value, json!("-9223372036854775808"));
    assert_eq!(least.text, "-9223372036854775808");
    assert!(page.submit(&format!("push {qid} 4 5 6")).ok);
    assert_eq!(page.value_of(&format!("qsize {qid}")), 3);
    assert_eq!(page.pop_all(qid), [4, 5, 6]);
}

fn bad_input_is_named_and_changes_nothing(page: &Page) {
    let qid = page.value_of("create_queue 7");
    page.value_of(&format!("push {qid} 1"));
    let before = page.status();

    // Malformed operations are explained and not sent. `node::command_line` tests more of them.
    for (command, named) in [("", ""), ("psh 1 42", "psh"), ("<b>push</b>", "<b>push</b>")] {
        let outcome = page.submit(command);
        assert!(!outcome.ok && outcome.tries == 0, "{command:?}: {outcome:?}");
        let error = outcome.error.unwrap_or_default();
        assert!(!error.is_empty() && error.contains(named), "{command:?}: {error}");
    }
    // Well-formed operations that are impossible: the cluster agrees on the error.
    let empty = page.value_of("create_queue 8");
    for (command, named) in [
        ("create_queue 7".to_owned(), format!("{qid}")),
        ("get_qid 9".to_owned(), "label".to_owned()),
        ("pop 99".to_owned(), "queue".to_owned()),
        ("top 99".to_owned(), "queue".to_owned()),
        (format!("pop {empty}"), "empty".to_owned()),
        (format!("top {empty}"), "empty".to_owned()),
    ] {
        let outcome = page.submit(&command);
        assert!(!outcome.ok && outcome.tries > 0, "{command}: {outcome:?}");
        assert!(outcome.text.contains(&named), "{command}: {outcome:?}");
    }
    assert_eq!(page.value_of(&format!("qsize {qid}")), 1);
    assert_eq!(page.value_of(&format!("qsize {empty}")), 0);
    assert_eq!(page.status().term, before.term);

    // These are no operations at all.
    let error = page.try_eval("await ftqueue.submit(42)").unwrap_err();
    assert!(error.contains("push 1 42"), "the message has an example: {error}");
    for call in ["crash(9)", "crash('x')", "restart(0)", "restart()"] {
        let error = page.try_eval(&format!("await ftqueue.{call}")).unwrap_err();
        assert!(error.contains("1 to 3"), "{call}: {error}");
    }
    page.crash(1);
    let error = page.try_eval("await ftqueue.crash(1)").unwrap_err();
    assert!(error.contains("not running"), "{error}");
    restart_crashed_nodes(page);
}

/// Needs a console without results, and a cluster without queues.
fn typed_commands_stay_among_the_results(page: &Page) {
    const ENTER: char = '\u{e007}';
    const UP: char = '\u{e013}';
    page.leader_within(5.0);
    let command_line = "[aria-label=Command]";
    let results = |what: &str| {
        page.shows_within(10.0, "[aria-label=Results]", what);
    };
    page.type_into(command_line, format!("create_queue 5{ENTER}"));
    results("queue 1");
    page.type_into(command_line, format!("pop 1{ENTER}"));
    results("empty");
    page.type_into(command_line, format!("push 1 nonsense{ENTER}"));
    results("nonsense");
    // The line before the last one again.
    page.type_into(command_line, format!("{UP}{UP}{ENTER}"));
    wait_until(5.0, "the command again", || page.text("[aria-label=Results]").matches("pop 1").count() >= 2);
    assert_eq!(page.names("[role=log]"), ["Results", "What happens"]);
}

fn the_size_of_a_log_is_told_and_shown(page: &Page) {
    page.leader_within(5.0);
    wait_until(5.0, "Node 1 has all earlier writes", || {
        let status = page.status();
        status.node(1).commit_index == status.commit_index
    });
    let bytes = || page.status().node(1).disk_bytes;
    let before = bytes();
    new_queue(page);
    wait_until(5.0, "a longer log", || bytes() > before);
    page.open_card(1);
    wait_until(10.0, "its size in the card", || {
        let size = format!("{} bytes", bytes());
        page.text("#inside .node-details").contains(&size)
    });
}

fn a_command_waits_for_a_majority(page: &Page) {
    page.leader_within(5.0);
    let qid = new_queue(page);
    page.crash(1);
    page.crash(2);
    page.crash(3);
    page.eval(&format!("window.late = ftqueue.submit('push {qid} 5')"));
    page.restart(1);
    wait_until(5.0, "the node finds no leader", || page.status().node(1).role.contains("candidate"));
    throughout(1.0, || {
        let late = page.eval("return await Promise.race([window.late, 'under way'])");
        assert_eq!(late, "under way");
    });
    page.restart(2);
    let outcome = page.eval("return await window.late");
    assert_eq!(outcome["ok"], true, "{outcome}");
    assert!(outcome["tries"].as_u64() > Some(1), "{outcome}");
    assert_eq!(page.value_of(&format!("qsize {qid}")), 1, "it was applied once");
}
