//! Groups and counts the lines of level *warning* or worse. It quotes them, and concludes nothing.

use std::cmp::Reverse;
use std::collections::{BTreeMap, HashMap};
use std::sync::LazyLock;

use aho_corasick::{AhoCorasick, AhoCorasickKind, MatchKind};
use observed::{Clock, Complaint, Level, Line, Run};
use serde_json::{Map, Value};

use crate::files::Files;
use crate::names::short_names;
use crate::values::{after, shortened};

/// The most groups of one log. Beyond them, only a panic begins a new one.
const GROUPS_MAX: usize = 1_000;

/// How the levels are written. The first mark in a line counts, so the harmless levels are here, too.
#[rustfmt::skip]
const MARKS: [(Option<Level>, &[&str]); 4] = [
    (None, &[
        "[INFO]", "[INF]", "[DEBUG]", "[DBG]", "[TRACE]", "[TRC]", " INFO ", " INFO: ", " DEBUG ", " TRACE ", " I | ", " N | ", " D | ",
        "level=info", "level=debug", r#"level":"info"#, r#"level":"debug"#, r#"level":"trace"#,
    ]),
    (Some(Level::Warning), &[
        "[WARN]", "[WARNING]", "[WRN]", " WARN ", " WARN: ", " WARNING ", " W | ", "level=warning", "level=warn", r#"level":"warn"#,
        "warning: ",
    ]),
    (Some(Level::Error), &[
        "[ERROR]", "[ERR]", " ERROR ", " ERROR: ", " CRITICAL ", " E | ", "level=error", r#"level":"error"#, r#"level":"dpanic"#,
        "==> Error", "labgob error", "Traceback (most recent call last)",
    ]),
    (Some(Level::Panic), &[
        "[FATAL]", "[FTL]", "[PANIC]", " FATAL ", " C | ", "level=fatal", "level=panic", r#"level":"fatal"#, r#"level":"panic"#,
        "panic: ", "fatal error: ", "' panicked at ", "Main process exited, code=killed", "Main process exited, code=dumped",
    ]),
];

/// Finds all marks. `.1` has the level of each.
static ANY_MARK: LazyLock<(AhoCorasick, Vec<Option<Level>>)> = LazyLock::new(|| {
    let all = || MARKS.iter().flat_map(|(level, marks)| marks.iter().map(move |mark| (*level, *mark)));
    let mut builder = AhoCorasick::builder();
    builder.kind(Some(AhoCorasickKind::DFA)).match_kind(MatchKind::LeftmostLongest);
    let searcher = builder.build(all().map(|(_, mark)| mark)).expect("the marks are short");
    (searcher, all().map(|(level, _)| level).collect())
});

/// Returns the level of a line that complains, and its message with the reason.
pub(crate) fn read(line: &str) -> Option<(Level, String)> {
    let unwrapped = within_docker(line);
    let line = unwrapped.as_deref().unwrap_or(line);
    let mark = ANY_MARK.0.find(line)?;
    let level = ANY_MARK.1[mark.pattern()]?;
    let plain = || match &line[mark.range()] {
        "' panicked at " => &line[mark.start() + 2..],
        // A line of JSON that is cut off.
        it if it.starts_with("level\"") => after(line, "msg\":\"").or(after(line, "message\":\"")).unwrap_or(line),
        // Several words are a part of the message.
        it if it == "panic: " || it.split_whitespace().filter(|word| word.len() > 1).count() > 1 => {
            &line[mark.start()..]
        }
        _ => &line[mark.end()..],
    };
    let text = of_json(line).unwrap_or_else(|| plain().to_owned());
    Some((level, shortened(&text).to_owned()))
}

/// Returns the line that one of Docker's files has wrapped in JSON.
fn within_docker(line: &str) -> Option<String> {
    let start = line.ends_with("\"}").then(|| line.find("{\"log\":\""))??;
    let object: Map<String, Value> = serde_json::from_str(&line[start..]).ok()?;
    Some(object.get("log")?.as_str()?.to_owned())
}

/// Returns the position of the level of a line, also of a harmless one.
pub(crate) fn level_position(line: &str) -> Option<usize> {
    ANY_MARK.0.find(line).map(|mark| mark.start())
}

/// Reports whether a line says that its process ends.
pub(crate) fn is_panic(line: &str) -> bool {
    let mark = ANY_MARK.0.find(line);
    mark.is_some_and(|mark| ANY_MARK.1[mark.pattern()] == Some(Level::Panic))
}

/// Returns the message of a line of JSON, and its reason.
fn of_json(line: &str) -> Option<String> {
    let object: Map<String, Value> = serde_json::from_str(&line[line.find("{\"")?..]).ok()?;
    let text = |keys: &[&str]| keys.iter().find_map(|key| object.get(*key)?.as_str());
    let message = text(&["msg", "@message", "message"])?;
    Some(match text(&["error", "err", "reason", "cause"]) {
        Some(reason) => format!("{message}: {reason}"),
        None => message.to_owned(),
    })
}

/// Returns a message without each word that has a digit. Go prints a panic twice: through its logger, and with the stack.
fn shape(text: &str) -> String {
    let words = text.split(|sign: char| !sign.is_alphanumeric());
    let words = words.filter(|word| !word.is_empty() && !word.contains(|sign: char| sign.is_ascii_digit()));
    Vec::from_iter(words.skip_while(|word| ["panic", "raft"].contains(word))).join(" ")
}

/// The complaints of one log, or of several.
#[derive(Clone, Default)]
pub(crate) struct Complaints(HashMap<(Level, String), Complaint>);

impl Complaints {
    /// Adds the next line of a log.
    pub(crate) fn add(&mut self, (level, text): (Level, String), file: &str, line: Line, at_us: Option<i64>) {
        let complaint = Complaint { level, count: 1, files: vec![file.to_owned()], line, at_us, text };
        self.merge((level, shape(&complaint.text)), complaint);
    }

    /// Adds those of another log.
    pub(crate) fn absorb(&mut self, other: &Complaints) {
        let mut all = Vec::from_iter(other.0.clone());
        all.sort_by_key(|(_, it)| it.line);
        all.into_iter().for_each(|(key, complaint)| self.merge(key, complaint));
    }

    fn merge(&mut self, key: (Level, String), mut new: Complaint) {
        let has_room = self.0.len() < GROUPS_MAX || new.level == Level::Panic && self.0.len() < 2 * GROUPS_MAX;
        if let Some(known) = self.0.get_mut(&key) {
            let is_echo = new.level == Level::Panic
                && new.line.file == known.line.file
                && new.line.number.abs_diff(known.line.number) == 1;
            known.count += if is_echo { 0 } else { new.count };
            new.files.retain(|file| !known.files.contains(file));
            known.files.append(&mut new.files);
            if !is_echo && new.at_us >= known.at_us {
                (known.text, known.line, known.at_us) = (new.text, new.line, new.at_us);
            }
        } else if has_room {
            self.0.insert(key, new);
        }
    }

    /// Returns them with the worst level first, and within a level the most frequent.
    pub(crate) fn sorted(self) -> Vec<Complaint> {
        let mut all = Vec::from_iter(self.0.into_values());
        all.sort_by_key(|it| (Reverse((it.level, it.count, it.at_us)), it.line));
        all
    }
}

/// Adds what these files complain of, which no reader of a server has read.
///
/// A line belongs to the run that began last before it in its file, or else to the first one there. A file without a run can be anything,
/// such as the standard error of a server. Only its panics count, and they count for a run that is alone.
///
/// `time_of` returns the time of a line, as the patterns read it.
pub(crate) fn add_to_runs(runs: &mut [Run], files: &Files, numbers: &[u32], time_of: impl Fn(&str) -> Option<i64>) {
    let mut starts: BTreeMap<Line, usize> = BTreeMap::new();
    for (position, run) in runs.iter().enumerate() {
        let mut firsts: BTreeMap<u32, Line> = BTreeMap::new();
        for line in run.events.iter().map(|event| event.line) {
            firsts.entry(line.file).and_modify(|first| *first = line.min(*first)).or_insert(line);
        }
        starts.extend(firsts.into_values().map(|line| (line, position)));
    }
    let mut found: BTreeMap<usize, Complaints> = BTreeMap::new();
    for (&file, name) in numbers.iter().zip(short_names(files, numbers)) {
        let at = |number| Line { file, number };
        for (number, text) in (1..).zip(files.all[file as usize].text().lines()) {
            let Some(complaint) = read(text) else { continue };
            let before = starts.range(at(0)..=at(number)).next_back();
            let start = before.or_else(|| starts.range(at(0)..=at(u32::MAX)).next());
            let owner = match start {
                Some((_, owner)) => *owner,
                None if runs.len() == 1 && complaint.0 == Level::Panic && text.starts_with(&complaint.1) => 0,
                None => continue,
            };
            let at_us = start.filter(|_| runs[owner].clock != Clock::Order).and_then(|_| time_of(text));
            found.entry(owner).or_default().add(complaint, &name, at(number), at_us);
        }
    }
    for (owner, mut all) in found {
        for known in runs[owner].complaints.iter() {
            all.merge((known.level, shape(&known.text)), known.clone());
        }
        runs[owner].complaints = all.sorted().into();
    }
}
