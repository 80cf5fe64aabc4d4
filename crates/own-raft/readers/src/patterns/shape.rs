//! Splits a line into its numbers and the texts between them. This needs no knowledge of its language.

use std::ops::Range;

/// The most numbers of a line that count.
const SLOTS_MAX: usize = 24;
/// The highest number that can be a node without a known word before it.
pub(super) const NODE_MAX: u64 = 15;

/// Parts of the words for a won election.
pub(super) const WINS: [&str; 8] = ["win", "won", "elected", "majorit", "bec", "promot", "成为", "当选"];

/// A number or a time in a line.
pub(super) struct Slot {
    pub(super) range: Range<usize>,
    /// Its value, if it can be a node or a term. A time, a fraction and the line of a source file have none.
    pub(super) value: Option<u64>,
}

/// The start of a line, up to its first list.
pub(super) struct Shape<'a> {
    pub(super) slots: Vec<Slot>,
    /// The text before each slot, and the text after the last.
    pub(super) texts: Vec<&'a str>,
}

impl<'a> Shape<'a> {
    /// Splits a line whose time stands at `time`.
    pub(super) fn of(line: &'a str, time: Option<Range<usize>>) -> Shape<'a> {
        let (mut slots, mut texts, mut start) = (Vec::new(), Vec::new(), 0);
        let end_of_digits = |at: usize| at + line[at..].bytes().take_while(u8::is_ascii_digit).count();
        let mut has_prose = false;
        loop {
            let time = time.clone().filter(|time| time.start >= start);
            let digit = line[start..].find(|it: char| it.is_ascii_digit()).map(|at| start + at);
            let at = digit.into_iter().chain(time.as_ref().map(|it| it.start)).min();
            let text = &line[start..at.unwrap_or(line.len())];
            let end = at.map_or(line.len(), end_of_digits);
            let has_next = |sign: char| line[end..].starts_with(sign) && end_of_digits(end + 1) > end + 1;
            has_prose |= is_prose(text);
            let list = ["[{", "[]"].into_iter().filter_map(|it| text.find(it)).min();
            let list = list.or((text.ends_with(['[', '{']) && has_next(' ')).then(|| text.len() - 1));
            let list = list.filter(|_| has_prose);
            let Some(at) = at.filter(|_| list.is_none() && slots.len() < SLOTS_MAX) else {
                texts.push(&text[..list.unwrap_or(text.len())]);
                return Shape { slots, texts };
            };
            let is_negative = text.strip_suffix('-').is_some_and(|it| it.ends_with([' ', ':', '=', '[']));
            let (range, value) = match time {
                Some(time) if time.start == at => (time, None),
                _ if has_next('.') => (at..end_of_digits(end + 1), None),
                _ if end > at + 1 && line[..at].ends_with('/') && line[at..].starts_with('0') => (at..end, None),
                _ if is_negative => (at - 1..end, None),
                _ if [".go:", ".rs:", ".py:", ".cc:", ".java:"].iter().any(|it| text.ends_with(it)) => (at..end, None),
                _ => (at..end, line[at..end].parse().ok()),
            };
            texts.push(&line[start..range.start]);
            start = range.end;
            slots.push(Slot { range, value });
        }
    }

    /// Returns the texts that tell the kind of the line. Fields such as `done=true` after its last words do not.
    pub(super) fn wording(&self) -> &[&'a str] {
        let last = self.texts.iter().rposition(|text| is_prose(text));
        &self.texts[..last.map_or(self.texts.len(), |last| last + 1)]
    }

    /// Returns the first slot that can be a node, if the line begins as `Leader 2 sends` does.
    pub(super) fn speaking_leader(&self) -> Option<usize> {
        let slot = self.slots.iter().position(|it| it.value.is_some_and(|it| it <= NODE_MAX))?;
        words(self.texts[slot]).eq(["leader"]).then_some(slot)
    }

    /// Returns the last word before a slot and the signs between them, such as `peer` and `#`.
    pub(super) fn label(&self, slot: usize) -> (&'a str, &'a str) {
        let text = self.texts[slot];
        let (head, signs) = text.split_at(text.trim_end_matches(|it: char| !it.is_alphabetic()).len());
        let is_ascii = head.ends_with(|it: char| it.is_ascii());
        let before = head.trim_end_matches(|it: char| (it.is_alphabetic() || it == '_') && it.is_ascii() == is_ascii);
        (&head[before.len()..], signs)
    }
}

/// Reports whether a text has more than names and values of fields.
fn is_prose(text: &str) -> bool {
    let is_word = |word: &str| word.bytes().filter(u8::is_ascii_alphabetic).count() > 2 && !word.contains([':', '=']);
    !text.is_ascii() || text.contains("eader") || text.contains("EADER") || text.split([' ', ',', '\t']).any(is_word)
}

/// Returns the words of a text that are in ASCII, in lower case.
pub(super) fn words(text: &str) -> impl DoubleEndedIterator<Item = String> {
    let words = text.split(|it: char| !it.is_ascii_alphabetic() && it != '\'');
    words.filter(|it| !it.is_empty()).map(str::to_ascii_lowercase)
}

/// Reports whether a word says that something has not happened, or has happened to another node.
pub(super) fn is_denial(word: &str) -> bool {
    const WHOLE: [&str; 14] = [
        "not",
        "no",
        "cannot",
        "cant",
        "never",
        "unable",
        "false",
        "if",
        "whether",
        "before",
        "another",
        "lost",
        "lose",
        "insufficient",
    ];
    const STARTS: [&str; 8] = ["fail", "try", "tries", "want", "wait", "know", "learn", "attempt"];
    WHOLE.contains(&word) || word.ends_with("n't") || STARTS.iter().any(|start| word.starts_with(start))
}
