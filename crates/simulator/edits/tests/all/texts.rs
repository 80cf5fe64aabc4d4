//! The text of an edit, and its errors.

use edits::{TEXT_BYTES_MAX, own_text, parse};
use raft_core::{Edit, EditOperation, Edits, Line};
use trace::edits::text;

use crate::random;

fn result(text: &str, arguments: &[u64]) -> u64 {
    parse(text).unwrap().all()[0].decide(arguments)
}

#[test]
fn the_text_of_each_line_decides_as_its_function_does() {
    for &line in Line::ALL {
        let edits = own_text(line);
        assert_eq!(text(&edits.all()[0]), format!("{} = {}", line.name(), line.body()));
        for number in 0..4_u64.pow(4) {
            let value = |(position, (_, kind)): (u32, &(_, _))| match kind {
                raft_core::ValueKind::Bool => number / 4_u64.pow(position) % 2,
                raft_core::ValueKind::Number => number / 4_u64.pow(position) % 4,
            };
            let arguments = Vec::from_iter((0..).zip(line.arguments()).map(value));
            assert_eq!(edits.decide(line, &arguments), line.decide(&arguments), "{line:?} {arguments:?}");
        }
    }
}

#[test]
fn an_edit_is_read_again_from_its_text_and_from_its_bytes() {
    for seed in 0..sweep::size(2_000, 200_000) {
        let edits = random::edits(seed);
        let written = Vec::from_iter(edits.all().iter().map(text)).join("; ");
        assert_eq!(parse(&written), Ok(edits.clone()), "{written}");
        assert_eq!(postcard::from_bytes(&postcard::to_vec(&edits).unwrap()), Ok(edits));
    }
}

#[test]
fn a_body_means_what_it_means_in_rust() {
    for (body, expected) in [
        ("1 + 2 * 3", 7),
        ("voters - 3 - 1", 1),
        ("voters / 2 * 2", 4),
        ("(voters / 6).max(1) + 1", 2),
        ("min(voters, 1_0) % 3", 2),
        ("if voters > 5 { 1 } else if !(voters < 5) && true { 2 } else { 3 }", 2),
        // Where Rust would panic.
        ("1 - voters + 7", 3),
        ("1 - voters", 0),
        ("voters / 0 + voters % 0", 0),
        ("4294967295 * 4294967295 * 4294967295", i64::MAX as u64),
    ] {
        assert_eq!(result(&format!("copies_needed = {body}"), &[5]), expected, "{body}");
    }
    let both = parse("copies_needed = 1\r\n votes_needed=voters;\n").unwrap();
    assert_eq!(Vec::from_iter(both.all().iter().map(text)), ["votes_needed = voters", "copies_needed = 1"]);
}

#[test]
fn an_error_points_at_its_place_and_says_what_helps() {
    for (text, marked, advice) in [
        ("copies_neded = 1", "copies_neded", "Did you mean “copies_needed”?"),
        ("is_up_to_date = their_trem >= our_term", "their_trem", "Did you mean “their_term”?"),
        ("may_commit = True", "True", "Did you mean “true”?"),
        ("may_commit = entry_term = our_term", "=", "“==”"),
        ("may_commit = entry_term ≥ our_term", "≥", "“>=”"),
        ("may_commit = 1 < entry_term < 3", "<", "cannot be chained"),
        ("is_vote_free = has_voted and voted_for_them", "and", "“&&”"),
        ("is_vote_free = not has_voted", "not", "“!”"),
        ("may_commit = entry_term", "entry_term", "needs true or false, but this is a number"),
        ("votes_needed = (voters > 1) + 1", "(voters > 1)", "“+” needs a number"),
        ("votes_needed = if voters > 1 { 1 }", "", "“else” must follow"),
        ("votes_needed = (voters", "", "“)” must follow"),
        ("votes_needed = voters * 0.5", "5", "whole"),
        ("votes_needed = 99999999999", "99999999999", "whole number"),
        ("votes_needed = -1", "-", "A value must follow"),
        ("votes_needed = 1; votes_needed = 2", "votes_needed", "twice"),
        ("votes_needed", "", "“=” must follow"),
        ("", "", "copies_needed = 1"),
    ] {
        let error = parse(text).unwrap_err();
        assert_eq!(&text[error.place.clone()], marked, "{text}: {error}");
        assert!(error.why.contains(advice), "{text}: {error}");
    }
    let text = "votes_needed = 1\ncopies_needed = wähler";
    assert_eq!(parse(text).unwrap_err().pointed_at(text), "copies_needed = wähler\n                ^^^^^^");
}

#[test]
fn the_size_of_an_edit_is_limited() {
    for (part, advice) in
        [("(", "deeply"), ("!", "deeply"), ("if ", "deeply"), ("1.min(", "deeply"), ("1 + ", "64 values")]
    {
        let text = format!("votes_needed = {}1", part.repeat(1_000));
        assert!(parse(&text).unwrap_err().why.contains(advice), "{part}");
    }
    assert!(parse(&" ".repeat(TEXT_BYTES_MAX + 1)).unwrap_err().why.contains("bytes"));
    for operations in
        [vec![], vec![EditOperation::Bool(true)], vec![EditOperation::Argument(1)], vec![EditOperation::If]]
    {
        let stored = postcard::to_vec(&vec![("votes_needed", &operations)]).unwrap();
        assert!(postcard::from_bytes::<Edits>(&stored).is_err());
        assert_eq!(Edit::new(Line::VotesNeeded, operations), None);
    }
}
