//! The logic of the command line on the page and in `ftq client`: parsing, completion and history.

use std::collections::VecDeque;

use ftqueue::{Argument, COMMAND_BYTES_MAX, Label, Operation, OperationHelp, QueueId};

/// The largest number of lines in a history.
pub const HISTORY_LINES_MAX: usize = 200;
/// The longest line that a history stores, in bytes.
pub const HISTORY_LINE_BYTES_MAX: usize = 1_024;
/// The largest number of completions that are offered at once.
pub const COMPLETIONS_MAX: usize = 20;
/// The spaces with which documents separate the thousands of a number.
const GROUPING_SPACES: [char; 4] = ['\u{a0}', '\u{2007}', '\u{2009}', '\u{202f}'];
/// The minus of documents. Keyboards type a hyphen instead.
const MINUS: char = '\u{2212}';

/// A possible completion of the last word of a line.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Completion {
    /// The complete line, with a space at the end if another word must follow.
    pub line: String,
    /// The completed word.
    pub word: String,
    /// An explanation of the word.
    pub help: String,
}

/// Returns the completions of the last word of a line: names of operations, or labels and ids of the known queues. A word that is already
/// complete is included, with the space that follows it.
pub fn completions(line: &str, queues: &[(Label, QueueId)]) -> Vec<Completion> {
    if line.len() > COMMAND_BYTES_MAX {
        return Vec::new();
    }
    let start =
        line.rfind(char::is_whitespace).map_or(0, |at| at + line[at..].chars().next().map_or(1, char::len_utf8));
    let (before, typed) = line.split_at(start);
    let mut words = before.split_whitespace();
    let candidates = match words.next() {
        None => names(),
        Some(name) => OperationHelp::named(name).map_or_default(|operation| {
            let position = words.count();
            let last = position + 1 == operation.arguments.len();
            let space = if last { "" } else { " " };
            let argument = operation.arguments.get(position);
            argument.map_or_default(|argument| arguments(operation, *argument, queues, space))
        }),
    };
    let typed = typed.to_ascii_lowercase();
    candidates
        .into_iter()
        .filter(|(word, _, _)| word.starts_with(&typed))
        .take(COMPLETIONS_MAX)
        .map(|(word, space, help)| Completion { line: format!("{before}{word}{space}"), word, help })
        .collect()
}

/// Extends the line by everything that all completions have in common, as the Tab key does. Returns `None` if that adds nothing.
pub fn complete(line: &str, completions: &[Completion]) -> Option<String> {
    let (first, rest) = completions.split_first()?;
    let common = rest.iter().fold(first.line.as_str(), |common, other| {
        let same = common.chars().zip(other.line.chars()).take_while(|(a, b)| a == b);
        &common[..same.map(|(a, _)| a.len_utf8()).sum()]
    });
    (common.len() > line.len() || rest.is_empty() && common != line).then(|| common.to_owned())
}

/// Returns the operation of a line once its name is complete, so that its usage can be shown.
pub fn operation(line: &str) -> Option<&'static OperationHelp> {
    OperationHelp::named(line.split_whitespace().next()?)
}

/// Returns a line without its comment, which begins with `#`, and without the space around the rest. An empty line has no operation.
pub fn without_comment(line: &str) -> &str {
    line.split_once('#').map_or(line, |(before, _)| before).trim()
}

/// Parses a command, such as `push 1 42` or `push(1, 42)`. Pasted text can have signs that other programs put in place of a minus or of a space.
///
/// # Errors
/// Returns what is wrong with it. A number with spaces between its thousands is refused, because it could also be
/// several numbers.
pub fn parse(line: &str) -> Result<Operation, String> {
    if let Some(word) = line.split_ascii_whitespace().find(|word| has_groups(word)) {
        return Err(format!(
            "“{word}” could be one number or several: type one number without spaces, and ordinary spaces between several"
        ));
    }
    let line = line.replace(MINUS, "-");
    let line = words_of_call(&line).unwrap_or(line);
    line.parse().map_err(|error: ftqueue::ParseError| error.to_string())
}

/// Returns `push 1 42` for `push(1, 42)`, and `None` for a line that is no call.
fn words_of_call(line: &str) -> Option<String> {
    let (name, rest) = line.split_once('(')?;
    let (arguments, _) = rest.split_once(')').filter(|(_, end)| matches!(end.trim(), "" | ";"))?;
    // In `push(1, 1,000)`, the last comma stays, so the line is refused instead of pushing two items.
    let comma = if arguments.contains(", ") { ", " } else { "," };
    Some(format!("{name} {}", arguments.replace(comma, " ")))
}

/// Reports whether a word contains a number such as `1 000`, with a space that does not end the word.
fn has_groups(word: &str) -> bool {
    let is_digit = |letter: char| letter.is_ascii_digit();
    let mut groups = word.split(GROUPING_SPACES);
    let mut ends_with_digit = groups.next().is_some_and(|first| first.ends_with(is_digit));
    groups.any(|group| {
        let follows_digit = std::mem::replace(&mut ends_with_digit, group.ends_with(is_digit));
        follows_digit && group.len() == 3 && group.chars().all(is_digit)
    })
}

/// The lines that were entered. The arrow keys move through them with [`History::up`] and [`History::down`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct History {
    lines: VecDeque<String>,
    /// The line that is shown, counted from the oldest. `None`: the draft.
    shown: Option<usize>,
    /// The line that was typed and not entered yet.
    draft: String,
}

impl History {
    /// Creates a history from saved lines, the oldest first. Omits lines that the history would not have stored.
    pub fn restore(lines: impl IntoIterator<Item = String>) -> History {
        let mut history = History::default();
        lines.into_iter().for_each(|line| history.enter(&line));
        history
    }

    /// Returns the lines, the oldest first.
    pub fn lines(&self) -> impl ExactSizeIterator<Item = &str> {
        self.lines.iter().map(String::as_str)
    }

    /// Adds a line that was entered. Ignores empty lines, lines that are too long, and repetitions of the last line.
    pub fn enter(&mut self, line: &str) {
        self.shown = None;
        self.draft.clear();
        let line = line.trim();
        if line.is_empty() || line.len() > HISTORY_LINE_BYTES_MAX || self.lines.back().is_some_and(|last| last == line)
        {
            return;
        }
        if self.lines.len() == HISTORY_LINES_MAX {
            self.lines.pop_front();
        }
        self.lines.push_back(line.to_owned());
    }

    /// Moves to the previous line and returns it, if there is one. `line` is the current text of the command line. If it is a draft, it is
    /// stored, and [`History::down`] returns to it.
    pub fn up(&mut self, line: &str) -> Option<&str> {
        let before = self.shown.unwrap_or(self.lines.len()).checked_sub(1)?;
        if self.shown.is_none() {
            self.draft = line.to_owned();
        }
        self.shown = Some(before);
        self.lines.get(before).map(String::as_str)
    }

    /// Moves to the next line and returns it. The draft follows the last line. Returns `None` if the draft is already shown.
    pub fn down(&mut self) -> Option<&str> {
        let after = self.shown? + 1;
        if after < self.lines.len() {
            self.shown = Some(after);
            self.lines.get(after).map(String::as_str)
        } else {
            self.shown = None;
            Some(&self.draft)
        }
    }
}

/// A word, the space after it, and its explanation.
type Candidate = (String, &'static str, String);

fn names() -> Vec<Candidate> {
    Operation::HELP
        .iter()
        .map(|operation| (operation.name.to_owned(), " ", format!("{}: {}", operation.usage, operation.help)))
        .collect()
}

fn arguments(
    operation: &OperationHelp,
    argument: Argument,
    queues: &[(Label, QueueId)],
    space: &'static str,
) -> Vec<Candidate> {
    let creates = operation.name == "create_queue";
    match argument {
        Argument::Label if creates => vec![(free_label(queues).to_string(), space, "a free label".to_owned())],
        Argument::Label => {
            queues.iter().map(|(label, qid)| (label.to_string(), space, format!("label of queue {qid}"))).collect()
        }
        Argument::Qid => {
            queues.iter().map(|(label, qid)| (qid.to_string(), space, format!("queue with label {label}"))).collect()
        }
        Argument::Item => Vec::new(),
    }
}

/// Returns the smallest label from 1 that no known queue has.
fn free_label(queues: &[(Label, QueueId)]) -> i64 {
    (1..).find(|label| queues.iter().all(|(taken, _)| taken.0 != *label)).unwrap_or(1)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    const QUEUES: &[(Label, QueueId)] =
        &[(Label(1), QueueId(1)), (Label(7), QueueId(2)), (Label(70), QueueId(3)), (Label(2), QueueId(12))];

    proptest! {
        #[test]
        fn a_call_means_the_same_as_its_words(
            name in prop::sample::select(&["push", "create_Queue", "Pop", "qSize"][..]),
            numbers in prop::collection::vec("-?[1-9][0-9]{0,4}", 0..4),
            comma in " ?, ?",
            end in ";? ?",
        ) {
            let call = format!("{name}({}){end}", numbers.join(&comma));
            prop_assert_eq!(parse(&call), parse(&format!("{name} {}", numbers.join(" "))));
        }
    }

    #[test]
    fn an_unclear_call_is_refused() {
        for line in ["push(1, 1,000)", "push(1, 42", "push(1, 42) 43", "pop(1); pop(1)"] {
            assert!(parse(line).is_err(), "{line}");
        }
    }

    fn words(line: &str) -> Vec<String> {
        completions(line, QUEUES).into_iter().map(|completion| completion.word).collect()
    }

    fn tab(line: &str) -> Option<String> {
        complete(line, &completions(line, QUEUES))
    }

    #[test]
    fn a_number_with_a_space_between_its_thousands_is_never_two_items() {
        for space in GROUPING_SPACES {
            for typed in ["push 1 1_000", "push 1 12_345_678", "push 1 −1_000", "push_1_1_000"] {
                let line = typed.replace('_', &space.to_string());
                let refused = parse(&line).expect_err("it could be two items");
                assert!(refused.contains("one number or several"), "{line:?}: {refused}");
            }
            // These can only be spaces between words.
            let line = "push_1_42 7".replace('_', &space.to_string());
            assert_eq!(parse(&line), "push 1 42 7".parse().map_err(|_| String::new()), "{line:?}");
        }
        assert!(parse("push 1 1 000").is_ok(), "ordinary spaces separate items");
    }

    #[test]
    fn the_refusal_of_a_malformed_operation_names_its_cause() {
        for (command, named) in [
            ("", ""),
            ("psh 1 42", "psh"),
            ("push", "push"),
            ("push 1", "push"),
            ("push 1 2 x", "x"),
            ("pop 1 2", "pop"),
            ("push 1 forty-two", "forty-two"),
            ("push 1 9223372036854775808", "9223372036854775808"),
            ("create_queue -99999999999999999999", "-99999999999999999999"),
            ("pop 1; pop 1", "1;"),
            ("<b>push</b>", "<b>push</b>"),
        ] {
            let error = parse(command).expect_err(command);
            assert!(!error.is_empty() && error.contains(named), "{command:?}: {error}");
        }
    }

    #[test]
    fn the_minus_of_documents_is_a_minus() {
        assert_eq!(parse("push 1 −5"), "push 1 -5".parse().map_err(|_| String::new()));
        assert!(parse("push 1 5−").is_err());
    }

    #[test]
    fn names_are_completed() {
        assert_eq!(words(""), ["create_queue", "get_qid", "push", "pop", "top", "qsize"]);
        assert_eq!(words("p"), ["push", "pop"]);
        assert_eq!(words("  PO"), ["pop"]);
        assert_eq!(tab("  PO").as_deref(), Some("  pop "));
        assert_eq!(tab("p"), None);
        assert_eq!(tab("push").as_deref(), Some("push "));
        assert_eq!(tab("x"), None);
    }

    #[test]
    fn labels_and_ids_are_completed_where_they_belong() {
        assert_eq!(words("get_qid "), ["1", "7", "70", "2"]);
        assert_eq!(words("get_qid 7"), ["7", "70"]);
        assert_eq!(words("pop "), ["1", "2", "3", "12"]);
        assert_eq!(words("push 1"), ["1", "12"]);
        assert_eq!(tab("push 12").as_deref(), Some("push 12 "));
        assert_eq!(tab("push 3").as_deref(), Some("push 3 "));
        assert_eq!(tab("pop 3"), None);
        assert_eq!(words("push 1 "), [""; 0]);
        assert_eq!(words("pop 1 "), [""; 0]);
        assert_eq!(words("nonsense "), [""; 0]);
        assert_eq!(words("create_queue "), ["3"]);
    }

    #[test]
    fn the_operation_of_a_line_is_known_once_its_name_is_complete() {
        assert_eq!(operation("pus"), None);
        assert_eq!(operation(" Push 1").map(|operation| operation.usage), Some("push QID ITEM…"));
    }

    #[test]
    fn a_comment_is_no_part_of_an_operation() {
        for (line, operation) in
            [(" push 1 5\r", "push 1 5"), ("pop 1 # the oldest", "pop 1"), ("# a title", ""), (" \t", "")]
        {
            assert_eq!(without_comment(line), operation, "{line:?}");
        }
    }

    #[test]
    fn a_draft_is_stored_while_earlier_lines_are_shown() {
        let mut history = History::default();
        assert_eq!(history.up("draft"), None);
        ["push 1 1", "pop 1", "pop 1", "  ", "top 1"].into_iter().for_each(|line| history.enter(line));
        assert_eq!(history.lines().collect::<Vec<_>>(), ["push 1 1", "pop 1", "top 1"]);
        assert_eq!(history.down(), None);
        assert_eq!(history.up("my draft"), Some("top 1"));
        assert_eq!(history.up("top 1"), Some("pop 1"));
        assert_eq!(history.up("pop 1"), Some("push 1 1"));
        assert_eq!(history.up("push 1 1"), None);
        assert_eq!(history.down(), Some("pop 1"));
        assert_eq!(history.down(), Some("top 1"));
        assert_eq!(history.down(), Some("my draft"));
        assert_eq!(history.down(), None);
        assert_eq!(history.up("another draft"), Some("top 1"));
        history.enter("qsize 1");
        assert_eq!(history.up(""), Some("qsize 1"));
        assert_eq!(history.down(), Some(""));
    }

    #[test]
    fn the_oldest_lines_are_forgotten() {
        let history = History::restore((0..HISTORY_LINES_MAX + 5).map(|item| format!("push 1 {item}")));
        assert_eq!(history.lines().len(), HISTORY_LINES_MAX);
        assert_eq!(history.lines().next(), Some("push 1 5"));
        assert_eq!(History::restore(["x".repeat(HISTORY_LINE_BYTES_MAX + 1)]), History::default());
    }

    proptest! {
        #[test]
        fn any_line_can_be_completed(line in any::<String>()) {
            let all = completions(&line, QUEUES);
            prop_assert!(all.len() <= COMPLETIONS_MAX);
            let _ = (complete(&line, &all), operation(&line));
        }

        #[test]
        fn a_completion_starts_with_the_typed_text(line in "(?i:push|pop|get_qid|t|cr)?[ \t\u{2003}]{0,2}[0-9]{0,2}") {
            for completion in completions(&line, QUEUES) {
                prop_assert!(completion.line.to_lowercase().starts_with(&line.to_lowercase()));
                prop_assert!(completion.line.trim_end().ends_with(&completion.word));
            }
        }
    }
}
