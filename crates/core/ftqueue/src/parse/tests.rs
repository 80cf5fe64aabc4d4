use proptest::prelude::*;

use super::*;
use crate::{Items, Read, Write};

/// Returns the text of the parsed operation, or of the error.
fn parsed(line: &str) -> String {
    match line.parse::<Operation>() {
        Ok(operation) => operation.to_string(),
        Err(error) => format!("error: {error}"),
    }
}

fn check(line: &str, expected: &str) {
    assert_eq!(parsed(line), expected, "for {line:?}");
}

#[test]
fn case_spaces_and_leading_zeros_do_not_matter() {
    check("push 1 42", "push 1 42");
    check("  PuSh\t1   -42 ", "push 1 -42");
    check("push 1 +7", "push 1 7");
    check("CREATE_QUEUE 0007", "create_queue 7");
    check("create_queue 4294967295", "create_queue 4294967295");
    check("push 18446744073709551615 -9223372036854775808", "push 18446744073709551615 -9223372036854775808");
}

#[test]
fn every_example_is_valid() {
    for help in Operation::HELP {
        let operation: Operation = help.example.parse().expect(help.example);
        assert_eq!(operation.help(), help);
        assert_eq!(operation.to_string(), help.example);
        assert_eq!(help.usage.split(' ').count(), help.arguments.len() + 1);
        assert!(help.usage.starts_with(help.name));
    }
}

#[test]
fn an_unknown_operation_gets_a_suggestion() {
    check("psuh 1 42", "error: there is no operation \"psuh\"; did you mean “push QID ITEM…”?");
    check("create 7", "error: there is no operation \"create\"; did you mean “create_queue LABEL”?");
    check("createqueue 7", "error: there is no operation \"createqueue\"; did you mean “create_queue LABEL”?");
    check("CREATE-QUEUE 7", "error: there is no operation \"CREATE-QUEUE\"; did you mean “create_queue LABEL”?");
    check("size 1", "error: there is no operation \"size\"; did you mean “qsize QID”?");
    check("get 1", "error: there is no operation \"get\"; did you mean “get_qid LABEL”?");
    check("push(1, 42)", "error: there is no operation \"push(1,\"; did you mean “push QID ITEM…”?");
    check("popp 1", "error: there is no operation \"popp\"; did you mean “pop QID”?");
    let names = "the operations are create_queue, get_qid, push, pop, top and qsize";
    check("hello", &format!("error: there is no operation \"hello\"; {names}"));
    check("q", &format!("error: there is no operation \"q\"; {names}"));
    check("42", &format!("error: there is no operation \"42\"; {names}"));
    check("\u{1b}[31m", &format!("error: there is no operation \"\\u{{1b}}[31m\"; {names}"));
}

#[test]
fn missing_and_extra_arguments_get_the_usage() {
    check("push", "error: QID is missing: push QID ITEM…, for example “push 1 42”");
    check("push 1", "error: ITEM is missing: push QID ITEM…, for example “push 1 42”");
    check("create_queue", "error: LABEL is missing: create_queue LABEL, for example “create_queue 7”");
    check("pop 1 2", "error: \"2\" is one word too many: pop QID, for example “pop 1”");
    check("push 1 42 43 -44", "push 1 42 43 -44");
    let most = format!("push 1{}", " 5".repeat(ITEMS_AT_ONCE_MAX));
    check(&most, &most);
    check(&(most + " 6"), "error: one push adds at most 1000 items");
}

#[test]
fn invalid_numbers_and_numbers_out_of_range_have_different_errors() {
    check("push 1 x", "error: ITEM must be a whole number, not \"x\": push QID ITEM…, for example “push 1 42”");
    check("push 1 4.5", "error: ITEM must be a whole number, not \"4.5\": push QID ITEM…, for example “push 1 42”");
    check("push one 4", "error: QID must be a whole number, not \"one\": push QID ITEM…, for example “push 1 42”");
    check("pop -", "error: QID must be a whole number, not \"-\": pop QID, for example “pop 1”");
    let items = "items go from -9223372036854775808 to 9223372036854775807";
    check("push 1 9223372036854775808", &format!("error: 9223372036854775808 is out of range: {items}"));
    check("push 1 -9223372036854775809", &format!("error: -9223372036854775809 is out of range: {items}"));
    check("pop -1", "error: -1 is out of range: queue ids go from 1 to 18446744073709551615");
    check("get_qid 4294967296", "error: 4294967296 is out of range: labels go from 0 to 4294967295");
    check("create_queue -1", "error: -1 is out of range: labels go from 0 to 4294967295");
    check(
        "create_queue 99999999999999999999",
        "error: 99999999999999999999 is out of range: labels go from 0 to 4294967295",
    );
}

#[test]
fn an_error_shortens_a_long_word() {
    let word = "7x".repeat(5_000);
    for line in [word.clone(), format!("pop {word}"), format!("pop 1 {word}"), format!("pop {}", "7".repeat(9_000))] {
        let error = parsed(&line);
        assert!(error.contains("7…") && error.len() < 200, "{error}");
    }
}

#[test]
fn an_empty_line_and_one_over_the_limit_are_refused() {
    let names = "create_queue, get_qid, push, pop, top or qsize";
    check("", &format!("error: the line is empty: type one of {names}"));
    check(" \t ", &format!("error: the line is empty: type one of {names}"));
    let longest = format!("{:1$}", "pop 1", COMMAND_BYTES_MAX);
    check(&longest, "pop 1");
    check(&(longest + " "), "error: the line has 24577 bytes; a command has at most 24576");
}

fn operation() -> impl Strategy<Value = Operation> {
    let label = || prop_oneof![0..10i64, LABEL_MIN..=LABEL_MAX].prop_map(Label);
    let qid = || prop_oneof![0..10u64, any::<u64>()].prop_map(QueueId);
    prop_oneof![
        label().prop_map(|label| Operation::Write(Write::CreateQueue { label })),
        (qid(), any::<i64>()).prop_map(|(qid, item)| Operation::Write(Write::Push { qid, item })),
        (qid(), prop::collection::vec(any::<i64>(), 2..6)).prop_map(|(qid, items)| {
            let items = Items::new(items).expect("neither too few nor too many");
            Operation::Write(Write::PushAll { qid, items })
        }),
        qid().prop_map(|qid| Operation::Write(Write::Pop { qid })),
        label().prop_map(|label| Operation::Read(Read::GetQid { label })),
        qid().prop_map(|qid| Operation::Read(Read::Top { qid })),
        qid().prop_map(|qid| Operation::Read(Read::Qsize { qid })),
    ]
}

proptest! {
    #[test]
    fn the_text_of_an_operation_can_be_parsed(operation in operation()) {
        prop_assert_eq!(operation.to_string().parse(), Ok(operation.clone()));
        prop_assert_eq!(operation.to_string().to_uppercase().replace(' ', " \t ").parse(), Ok(operation));
    }

    #[test]
    fn any_line_gives_an_operation_or_an_error_with_a_text(line: String) {
        if let Err(error) = line.parse::<Operation>() {
            prop_assert!(error.to_string().len() > 10);
        }
    }

    #[test]
    fn any_line_similar_to_an_operation_does_too(
        line in "(?i:push|pop|top|qsize|get_qid|create_queue|psh|-)?( [0-9a-z+-]{0,22}){0,4}",
    ) {
        match line.parse::<Operation>() {
            Ok(operation) => prop_assert_eq!(operation.to_string().parse(), Ok(operation)),
            Err(error) => prop_assert!(error.to_string().len() > 10),
        }
    }
}

#[test]
fn edits_are_counted() {
    for (from, to, count) in [
        ("push", "push", 0),
        ("psh", "push", 1),
        ("pussh", "push", 1),
        ("pash", "push", 1),
        ("psuh", "push", 1),
        ("upsh", "push", 1),
        ("puhs", "push", 1),
        ("", "pop", 3),
        ("pop", "", 3),
        ("ab", "ba", 1),
        ("abc", "cab", 2),
        ("abcd", "badc", 2),
        ("aab", "aba", 1),
        ("abab", "baba", 2),
        ("xaby", "xbay", 1),
        ("xab", "bax", 2),
        ("ca", "abc", 3),
        ("top", "pot", 2),
        ("qsize", "quiz", 2),
        ("kitten", "sitting", 3),
    ] {
        assert_eq!(edits(from, to), count, "{from:?} to {to:?}");
        assert_eq!(edits(to, from), count, "{to:?} to {from:?}");
    }
}

#[test]
fn suggestions_for_unknown_words() {
    let nearest = |word| OperationHelp::nearest(word).map(|operation| operation.name);
    for (word, name) in [
        ("pu", Some("push")),
        ("queue", Some("create_queue")),
        ("pushing", Some("push")),
        ("size", Some("qsize")),
        ("GET-QID", Some("get_qid")),
        ("push(1", Some("push")),
        ("qsizr", Some("qsize")),
        ("p", None),
        ("xyzzyxyzzy", None),
    ] {
        assert_eq!(nearest(word), name, "{word:?}");
    }
}
