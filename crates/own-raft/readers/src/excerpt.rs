//! Reduces files to what their runs are made of, so that a link to an outage doesn't pass on the passwords in its logs.
//!
//! No list of secret-looking words could be complete, so the readers decide: a file, a line or a word is left out if
//! the same runs are still read without it. That holds for every format, and for any patterns. Lines keep their
//! numbers.
//!
//! A quotation is no reason to keep a word. Warnings and errors keep their level, and lose their message.

mod outline;
mod words;

use std::collections::{BTreeSet, HashMap, HashSet};

use self::outline::Outline;
use self::words::{Mask, Slots, shape_of};
use crate::files::Files;
use crate::patterns::Patterns;

/// How many lines with each kind of word the sample has. The search tries the sample first, because large files are
/// slow to read.
const EXAMPLES: usize = 3;

/// A file while it is reduced.
#[derive(Clone)]
struct Part<'a> {
    name: &'a str,
    /// The remaining lines, with their numbers.
    lines: Vec<(u32, &'a str)>,
    /// Whether the last of these has no line break, which tells the readers that it may be cut off.
    is_cut: bool,
    /// Whether any line has an event. A file without one can still matter, as runs are named by their files only if
    /// there are several.
    has_events: bool,
}

/// Returns the part of the files that their runs need, with the patterns that have read them. Without any run, that is
/// nothing.
pub fn excerpt(files: &Files, patterns: Option<&Patterns>) -> Files {
    let Some((whole, used)) = Outline::with_lines(files, patterns).filter(|(outline, _)| !outline.is_empty()) else {
        return Files::default();
    };
    let is_same = |files: &Files| Outline::of(files, patterns).as_ref() == Some(&whole);
    let parts = needed_lines(files, &used, is_same);
    let parts = without_unused_names(without_common_folders(parts, is_same), is_same);

    let slots = Slots::of(&parts);
    let shown = whole.words();
    let sample = slots.sample(&parts, EXAMPLES);
    let sample_slots = slots.in_other(&sample);
    let mut masks = vec![Mask::None; slots.count()];
    let of_sample = Outline::of(&sample_slots.masked(&sample, &masks), patterns);
    for mask in [Mask::Dots, Mask::Filler] {
        let with = |hidden: &[bool]| {
            let chosen = masks.iter().zip(hidden);
            chosen.map(|(earlier, is_hidden)| if *is_hidden { mask } else { *earlier }).collect::<Vec<_>>()
        };
        let open: Vec<_> =
            (0..masks.len()).filter(|slot| masks[*slot] == Mask::None && !slots.has_only(*slot, &shown)).collect();
        let in_sample = spare(masks.len(), &open, |hidden| {
            Outline::of(&sample_slots.masked(&sample, &with(hidden)), patterns) == of_sample
        });
        let open: Vec<_> = open.into_iter().filter(|slot| in_sample[*slot]).collect();
        masks = with(&spare(masks.len(), &open, |hidden| is_same(&slots.masked(&parts, &with(hidden)))));
    }

    let mut reduced = slots.masked(&parts, &masks);
    let rules = patterns.map(|patterns| patterns.text().lines().filter(|line| !line.trim_start().starts_with('#')));
    reduced.patterns = rules.map(|lines| lines.flat_map(|line| [line, "\n"]).collect());
    reduced.is_excerpt = true;
    reduced
}

/// Returns the lines with events, and those that they depend on, such as a list of members. Files without any are left
/// out.
fn needed_lines<'a>(
    files: &'a Files,
    used: &HashSet<observed::Line>,
    is_same: impl Fn(&Files) -> bool,
) -> Vec<Part<'a>> {
    // The other lines are tried by their kind, of which there are few.
    let mut kinds: HashMap<(u32, u64), usize> = HashMap::new();
    let mut kind_of = |file: u32, number: u32, text: &str| {
        let next = kinds.len();
        (!used.contains(&observed::Line { file, number })).then(|| *kinds.entry((file, shape_of(text))).or_insert(next))
    };
    let mut kinds_of_lines: Vec<Vec<Option<usize>>> = Vec::new();
    for (position, file) in (0..).zip(&files.all) {
        let lines = (1..).zip(file.text().lines());
        kinds_of_lines.push(lines.map(|(number, text)| kind_of(position, number, text)).collect());
    }
    let without = |dropped: &[bool]| {
        let parts = files.all.iter().zip(&kinds_of_lines).map(|(file, kinds)| {
            let lines = (1..).zip(file.text().lines()).zip(kinds);
            let kept = lines.filter(|(_, kind)| !kind.is_some_and(|kind| dropped[kind]));
            let lines: Vec<_> = kept.map(|(line, _)| line).collect();
            Part {
                name: &file.name,
                has_events: kinds.contains(&None),
                is_cut: !file.text().ends_with('\n') && lines.last().is_some_and(|(number, _)| *number == file.lines()),
                lines,
            }
        });
        parts.filter(|part| !part.lines.is_empty()).collect::<Vec<_>>()
    };
    let all: Vec<_> = (0..kinds.len()).collect();
    without(&spare(all.len(), &all, |dropped| is_same(&unmasked(&without(dropped)))))
}

/// Shortens the names of the files, which begin with the sender's folders.
fn without_common_folders<'a>(mut parts: Vec<Part<'a>>, is_same: impl Fn(&Files) -> bool) -> Vec<Part<'a>> {
    loop {
        let split = |part: &Part<'a>| part.name.split_once(['/', '\\']);
        let folders: BTreeSet<_> = parts.iter().map(|part| split(part).map(|(folder, _)| folder)).collect();
        if folders.len() != 1 || folders.contains(&None) {
            return parts;
        }
        let mut shorter = parts.clone();
        for part in &mut shorter {
            part.name = split(part).map_or(part.name, |(_, rest)| rest);
        }
        if !is_same(&unmasked(&shorter)) {
            return parts;
        }
        parts = shorter;
    }
}

/// Hides the names of the files that have no events.
fn without_unused_names<'a>(parts: Vec<Part<'a>>, is_same: impl Fn(&Files) -> bool) -> Vec<Part<'a>> {
    let renamed = |is_hidden: &[bool]| {
        let mut renamed = parts.clone();
        for (part, _) in renamed.iter_mut().zip(is_hidden).filter(|(_, is_hidden)| **is_hidden) {
            part.name = "…";
        }
        renamed
    };
    let unused: Vec<usize> = (0..parts.len()).filter(|part| !parts[*part].has_events).collect();
    renamed(&spare(parts.len(), &unused, |is_hidden| is_same(&unmasked(&renamed(is_hidden)))))
}

/// Returns which of `count` things can be left out together. It tries the `candidates` all at once, and then by halves.
/// `may_lack` gets a flag for each thing.
fn spare(count: usize, candidates: &[usize], mut may_lack: impl FnMut(&[bool]) -> bool) -> Vec<bool> {
    let mut lacking = vec![false; count];
    let mut groups = vec![candidates];
    while let Some(group) = groups.pop() {
        let mut tried = lacking.clone();
        for thing in group {
            tried[*thing] = true;
        }
        if group.is_empty() || may_lack(&tried) {
            lacking = tried;
        } else if group.len() > 1 {
            let (first, second) = group.split_at(group.len() / 2);
            groups.extend([first, second]);
        }
    }
    lacking
}

fn unmasked(parts: &[Part<'_>]) -> Files {
    written(parts, |line, text| text.push_str(line))
}

/// Returns the parts as the receiver opens them. `write` appends each line to the text of its file.
fn written(parts: &[Part<'_>], mut write: impl FnMut(&str, &mut String)) -> Files {
    let mut files = Files::default();
    for part in parts {
        let mut text = String::new();
        let mut previous = 0;
        for (number, line) in &part.lines {
            text.extend((previous + 1..*number).map(|_| '\n'));
            write(line, &mut text);
            text.push('\n');
            previous = *number;
        }
        if part.is_cut {
            text.pop();
        }
        // A file that exceeds a limit is left out. The runs then differ, so the search rejects this try.
        let _ = files.add_text(part.name, text);
    }
    files
}
