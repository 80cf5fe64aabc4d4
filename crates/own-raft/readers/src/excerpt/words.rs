//! Splits lines into words, and hides words by their place.

use std::collections::{HashMap, HashSet};
use std::hash::{DefaultHasher, Hash, Hasher};
use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::{Part, written};
use crate::files::Files;

/// Returns the positions of the words in a text. The signs that give a line its structure belong to none, nor does an
/// escape such as `\n`.
pub(super) fn words(text: &str) -> impl Iterator<Item = Range<usize>> {
    static ESCAPE_OR_WORD: LazyLock<Regex> = LazyLock::new(|| {
        Regex::new(r#"\\[nrt"/\\]|(?:\\u|[^\x00-\x20"',:;=()\[\]{}<>|\\@/&?])+"#).expect("the expression is valid")
    });
    let is_escape = |found: &str| found.len() == 2 && found.starts_with('\\');
    let all = ESCAPE_OR_WORD.find_iter(text);
    all.filter(move |found| !is_escape(found.as_str())).map(|found| found.range())
}

fn has_digit(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_digit())
}

/// Returns a number that is the same for lines which differ only in their numbers and ids.
pub(super) fn shape_of(line: &str) -> u64 {
    let mut hasher = DefaultHasher::new();
    let all = line.split(|sign: char| !sign.is_alphanumeric());
    for word in all.filter(|word| !word.is_empty() && !has_digit(word)) {
        word.hash(&mut hasher);
    }
    hasher.finish()
}

/// What stands in place of a word.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Mask {
    /// The word itself.
    None,
    /// `…`
    Dots,
    /// `0` or `x`, where a reader needs some number or word, but does not care which. JSON is such a case.
    Filler,
}

/// A place in a line. The `3` of `term 3` and the `8` of `term 8` have the same one, but that of `pin 3` is another.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
struct Slot<'a> {
    /// The last word before it that has no digit, and the number of words since then.
    after: (&'a str, usize),
    /// The signs just before it.
    signs: &'a str,
    /// The word, unless it has a digit.
    word: Option<&'a str>,
}

/// The slots of some lines. The search hides all words of a slot together.
pub(super) struct Slots<'a> {
    numbers: HashMap<Slot<'a>, usize>,
    /// The different words in each slot.
    contents: Vec<HashSet<&'a str>>,
    /// For each line, the position and the slot of each word.
    lines: Vec<Vec<(Range<usize>, usize)>>,
}

impl<'a> Slots<'a> {
    pub(super) fn of(parts: &[Part<'a>]) -> Slots<'a> {
        Slots::numbered(parts, HashMap::new())
    }

    /// Returns the slots of a part of these lines, under the same numbers.
    pub(super) fn in_other(&self, parts: &[Part<'a>]) -> Slots<'a> {
        Slots::numbered(parts, self.numbers.clone())
    }

    fn numbered(parts: &[Part<'a>], mut numbers: HashMap<Slot<'a>, usize>) -> Slots<'a> {
        let mut contents = Vec::new();
        let mut lines = Vec::new();
        for &(_, line) in parts.iter().flat_map(|part| &part.lines) {
            let mut after = ("", 0);
            let mut end = 0;
            let mut places = Vec::new();
            for place in words(line) {
                let text = &line[place.clone()];
                let word = Some(text).filter(|text| !has_digit(text));
                let signs = &line[end..place.start];
                let next = numbers.len();
                let number = *numbers.entry(Slot { after, signs, word }).or_insert(next);
                contents.resize_with(numbers.len(), HashSet::new);
                contents[number].insert(text);
                after = word.map_or((after.0, after.1 + 1), |word| (word, 0));
                end = place.end;
                places.push((place, number));
            }
            lines.push(places);
        }
        Slots { numbers, contents, lines }
    }

    pub(super) fn count(&self) -> usize {
        self.numbers.len()
    }

    /// Reports whether all words in a slot are among these.
    pub(super) fn has_only(&self, slot: usize, words: &HashSet<String>) -> bool {
        self.contents[slot].iter().all(|word| words.contains(*word))
    }

    /// Returns the first lines of each file that have each slot so many times. They get new numbers.
    pub(super) fn sample(&self, parts: &[Part<'a>], examples: usize) -> Vec<Part<'a>> {
        let mut lines = self.lines.iter();
        let mut sample = Vec::new();
        for part in parts {
            let mut seen = vec![0; self.count()];
            let mut chosen = Vec::new();
            for ((_, line), places) in part.lines.iter().zip(&mut lines) {
                if places.iter().any(|(_, slot)| seen[*slot] < examples) {
                    chosen.push(*line);
                }
                for (_, slot) in places {
                    seen[*slot] += 1;
                }
            }
            sample.push(Part { lines: (1..).zip(chosen).collect(), is_cut: false, ..*part });
        }
        sample
    }

    /// Returns the files with a mask for each slot. `parts` are those that the slots were made of.
    pub(super) fn masked(&self, parts: &[Part<'_>], masks: &[Mask]) -> Files {
        let mut lines = self.lines.iter();
        written(parts, |line, text| {
            let mut end = 0;
            for (place, slot) in lines.next().into_iter().flatten() {
                let word = &line[place.clone()];
                text.push_str(&line[end..place.start]);
                text.push_str(match masks[*slot] {
                    Mask::None => word,
                    Mask::Dots => "…",
                    Mask::Filler if has_digit(word) => "0",
                    Mask::Filler => "x",
                });
                end = place.end;
            }
            text.push_str(&line[end..]);
        })
    }
}
